/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/tables_fixture.h"

#define DIGEST "SELECT count(*), md5(string_agg(s::text, ',' ORDER BY id)) FROM s"

/* Dropping the ballast makes the commit compact the store, which copies all other rows. */
TEST(temporary_cursors, copies_every_type_and_leaves_open_cursors_alone)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(
        c,
        "CREATE TEMP TABLE s AS SELECT i::int2 AS id, i % 2 = 0 AS b, i / 3.0::real AS r, "
        "(i / 7.0)::real AS r4, i / 8.0 AS n, to_timestamp(i) AS ts, date '2020-01-01' + i AS d, "
        "gen_random_uuid() AS u, jsonb_build_array(i) AS j, ARRAY[i] AS a, '\\x00ff'::bytea AS y, "
        "repeat('x', nullif(i % 4, 0) * 20000) AS t, 1 AS gone FROM generate_series(1, 50) i");
    PREPARE(c, "ALTER TABLE s DROP gone, ADD added text, ALTER id TYPE int; "
               "UPDATE s SET added = 'new', b = NULL WHERE id < 9; DELETE FROM s WHERE id = 20");
    char *before = mem_strdup(session_run(c, DIGEST));
    EXPECT(strncmp(before, "49|", 3) == 0);
    PREPARE(
        c,
        "CREATE TEMP TABLE ballast AS SELECT i, repeat('x', 50000) FROM generate_series(1, 99) i");
    PREPARE(c, "DECLARE c CURSOR WITH HOLD FOR SELECT i FROM ballast");
    size_t used = atomic_load(&f.node.pool.used);
    PREPARE(c, "DROP TABLE ballast");
    EXPECT_RUN(c, "MOVE 98 c; FETCH c; CLOSE c", "MOVE 98\n99\nCLOSE CURSOR");
    EXPECT_RUN(c, DIGEST, before);
    EXPECT(atomic_load(&f.node.pool.used) < used / 2);
    mem_free(before);
    session_fixture_close(&f);
}

TEST(temporary_cursors, counts_as_memory_while_a_cursor_keeps_it)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TEMP TABLE s AS SELECT i, repeat('x', 20000) FROM generate_series(1, 99) i");
    f.node.pool.limit = atomic_load(&f.node.pool.used) + (16 * LIMIT_MIB);
    int count = 0;
    for (bool fits = true; fits && count < 20; count++) {
        char text[128];
        (void)snprintf(
            text, sizeof text,
            "DELETE FROM s WHERE i = %d; DECLARE c%d CURSOR WITH HOLD FOR SELECT i FROM s",
            count + 1, count);
        fits = strstr(session_run(c, text), "ERROR 53200") == NULL;
    }
    EXPECT(count > 2 && count < 20);
    EXPECT(strstr(c->hint, "Close cursors") != NULL);
    PREPARE(c, "DISCARD TEMP");
    EXPECT(atomic_load(&f.node.pool.used) > 8 * LIMIT_MIB);
    PREPARE(c, "CLOSE ALL");
    EXPECT_RUN(c, "SELECT 1", "1");
    EXPECT(atomic_load(&f.node.pool.used) < LIMIT_MIB);
    session_fixture_close(&f);
}
