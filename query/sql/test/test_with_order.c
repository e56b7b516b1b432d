/* SPDX-License-Identifier: Apache-2.0 */
/* scripts/queries.sql has the cases without tables. */
#include "sql/test/tables_fixture.h"

TEST(with_order, a_part_of_a_recursive_clause_reads_later_parts)
{
    static const char *const cases[][2] = {
        {"WITH RECURSIVE gone AS (DELETE FROM meters WHERE id IN (TABLE stale) RETURNING id), "
         "stale AS (SELECT 3) TABLE gone",
         "3"},
        {"WITH RECURSIVE meters AS (TABLE stale), stale AS (DELETE FROM meters WHERE id = 4 "
         "RETURNING id) TABLE meters",
         "4"},
        {"WITH RECURSIVE a AS (TABLE stale), stale AS (WITH a AS (SELECT 9) INSERT INTO meters "
         "TABLE a RETURNING id) TABLE a",
         "9"},
        {"WITH RECURSIVE a AS (TABLE public.stale), stale AS (SELECT 5) TABLE a", "1"},
        {"CREATE VIEW v AS WITH RECURSIVE a AS (TABLE stale), stale AS (SELECT 5) TABLE a; TABLE v",
         "CREATE VIEW\n5"},
        {"WITH RECURSIVE a AS (TABLE b), b AS (TABLE a) TABLE a", "ERROR 42P01"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "SELECT generate_series(1, 4) id INTO meters; SELECT 1 id INTO stale");
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

/* Release 0.4.0 stored such texts, in which 'a' reads the outer 'b'. */
TEST(with_order, a_stored_view_keeps_its_order)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE VIEW v AS WITH b AS (SELECT 1 k) SELECT k FROM (WITH RECURSIVE a AS (TABLE "
               "b), z AS (SELECT 2 other) TABLE a) s");
    char *name = strstr(stored_table(&f, "v")->declared.query, "z AS");
    REQUIRE(name != NULL);
    *name = 'b';
    EXPECT_RUN(c, "TABLE v", "1");
    session_fixture_close(&f);
}
