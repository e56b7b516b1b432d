/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/tables_fixture.h"

TEST(temporary_memory, gives_back_the_memory_of_rows_that_are_gone)
{
    static const char *const removals[] = {"DELETE FROM s", "DELETE FROM s WHERE a <> ''",
                                           "TRUNCATE s"};
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c,
            "CREATE TEMP TABLE s (id int, a text); CREATE TEMP TABLE kept (id serial PRIMARY KEY, "
            "a text, b bool, n numeric); INSERT INTO kept (a, b, n) SELECT nullif(i % 3, 0), "
            "i = 1, i / 4.0 FROM generate_series(1, 1100) i; DELETE FROM kept WHERE id = 2; "
            "ALTER TABLE kept ADD f real");
    size_t used = atomic_load(&f.node.pool.used);
    for (size_t i = 0; i < SQL_COUNT(removals); i++) {
        test_context("%s", removals[i]);
        PREPARE(c, "INSERT INTO s SELECT i, repeat('x', 10000) FROM generate_series(1, 100) i");
        EXPECT(atomic_load(&f.node.pool.used) > used + LIMIT_MIB);
        PREPARE(c, removals[i]);
        EXPECT(atomic_load(&f.node.pool.used) < used + (LIMIT_MIB / 4));
    }
    EXPECT_RUN(c, "SELECT count(*), count(a), sum(b::int), sum(n)::int, count(f) FROM kept",
               "1099|733|1|151387|0");
    EXPECT_RUN(c, "INSERT INTO kept VALUES (1100)", "ERROR 23505");
    EXPECT_RUN(c, "INSERT INTO kept DEFAULT VALUES RETURNING id", "1101");
    session_fixture_close(&f);
}

TEST(temporary_memory, has_a_limit_for_each_session)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    struct buf text = {0};
    buf_printf(&text, "CREATE TEMP TABLE s (id int");
    for (int i = 0; i < 1000; i++) { /* a null takes space too */
        buf_printf(&text, ", c%d int8", i);
    }
    buf_printf(&text, "); INSERT INTO s VALUES (1)%c", 0);
    PREPARE(c, (const char *)text.data);
    buf_deinit(&text);
    f.node.pool.limit = (size_t)1024 * LIMIT_MIB;
    EXPECT_RUN(c, "INSERT INTO s (id) SELECT generate_series(1, 40000)", "ERROR 54000");
    EXPECT_STR(c->message, "the temporary tables of one session may take at most 256 MiB");
    f.node.pool.limit = 64 * LIMIT_MIB;
    EXPECT_RUN(c, "INSERT INTO s (id) SELECT generate_series(1, 10000)", "ERROR 53200");
    EXPECT_RUN(c, "SELECT id FROM s", "1");
    session_fixture_close(&f);
}
