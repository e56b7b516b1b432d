/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/kinds_fixture.h"

TEST(row_parts, a_subquery_sets_several_columns)
{
    static const char *const cases[][2] = {
        {"UPDATE t SET (v, k) = (SELECT v * 2.0, upper(k)), ts = '2020-01-05Z' WHERE v = 3" T_ROWS,
         "UPDATE 1\n1a1 1b2 5A6"},
        {"UPDATE t SET (v) = (SELECT n FROM u) WHERE v = 6" T_ROWS, "UPDATE 1\n1a1 1b2 5A"},
        {"UPDATE t SET (v, k) = ((SELECT 4), 'c') WHERE v IS NULL" T_ROWS, "UPDATE 1\n1a1 1b2 5c4"},
        {"UPDATE t SET (v, k) = (SELECT g + 1, 'd') FROM generate_series(4, 5) g WHERE v = g "
         "RETURNING v, k, g",
         "5|d|4"},
        {"INSERT INTO u VALUES (1, 'x'); INSERT INTO u VALUES (1, 'y') ON CONFLICT (n) DO UPDATE "
         "SET (n, s) = (SELECT 2, u.s || excluded.s) RETURNING *",
         "INSERT 0 1\n2|xy"},
    };
    kinds_expect(cases, SQL_COUNT(cases));
}

TEST(row_parts, the_subquery_must_fit)
{
    static const char *const cases[][2] = {
        {"UPDATE t SET (v, k) = (SELECT 1)", "ERROR 42601"},
        {"UPDATE t SET (v, k) = (SELECT 1, 'a', 2)", "ERROR 42601"},
        {"UPDATE t SET (v, k) = (SELECT k, k)", "ERROR 42804"},
        {"UPDATE t SET (v, k) = (SELECT v, k FROM t)", "ERROR 21000"},
        {"UPDATE t SET (v, k) = (SELECT v, k FROM t) WHERE v = 9", "UPDATE 0"},
    };
    kinds_expect(cases, SQL_COUNT(cases));
}

TEST(row_parts, the_subquery_runs_once_for_a_row)
{
    static const char *const cases[][2] = {
        {"CREATE SEQUENCE q; UPDATE t SET (v, k) = (SELECT n, n FROM nextval('q') n WHERE v > 0); "
         "SELECT count(DISTINCT v), currval('q') FROM t WHERE k = v::text",
         "CREATE SEQUENCE\nUPDATE 3\n3|3"},
    };
    kinds_expect(cases, SQL_COUNT(cases));
}
