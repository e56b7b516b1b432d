/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/join_fixture.h"

#define SUMS "SELECT sum(n + 1), sum(2 + n), sum(n - 3) FROM "

TEST(shifted_sums, each_integer_type_gives_the_sums_as_written)
{
    static const char *const queries[] = {
        SUMS "(SELECT i FROM m) t (n)",
        SUMS "(SELECT x::int FROM m) t (n)",
        SUMS "(SELECT x::int2 FROM m WHERE i < 0) t (n)",
        SUMS "(SELECT i::int8 + 9000000000000000000 FROM m) t (n)",
        "SELECT count(DISTINCT n), min(n) FILTER (WHERE n > 9), sum(n + 5000000000), sum(n + 1 - "
        "8), "
        "sum(n + NULL), sum(7 - n), sum(DISTINCT n + 1) FROM (SELECT x::int2 FROM m) t (n)",
        ("SELECT k, (SELECT sum(i + 1) + sum(i + 2) + sum(i + 3) FROM m WHERE i <> k) "
         "FROM generate_series(1, 3) k"),
    };
    struct sql_fixture f;
    open_with_series(&f, 500);
    for (size_t i = 0; i < SQL_COUNT(queries); i++) {
        expect_rewrite(&f, queries[i], "max(");
        EXPECT_STR(f.error.message, "");
    }
    sql_fixture_close(&f);
}

TEST(shifted_sums, a_row_that_overflows_fails_the_statement)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    EXPECT_SQL(SUMS "(VALUES (2147483645), (-2147483645)) t (n)", "2|4|-6");
    (void)sql_fixture_run(&f, bytes_str(SUMS "(VALUES (0), (2147483646)) t (n)"));
    EXPECT_STR(f.error.message, "integer out of range");
    (void)sql_fixture_run(&f, bytes_str(SUMS "(VALUES (0), (-2147483646)) t (n)"));
    EXPECT_STR(f.error.message, "integer out of range");
    sql_fixture_close(&f);
}
