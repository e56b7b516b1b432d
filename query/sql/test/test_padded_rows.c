/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/kinds_fixture.h"

TEST(padded_rows, a_padded_row_is_null_and_a_row_of_nulls_is_not)
{
    static const char *const cases[][2] = {
        {"SELECT json_agg(x ORDER BY v)::jsonb, count(x.*) FROM t LEFT JOIN (SELECT NULL::int AS "
         "a) x ON v = 1",
         "[{\"a\": null}, null, null]|1"},
        {"SELECT count(x), count(y), count(*) FROM (VALUES (1), (NULL)) x (a) FULL JOIN (SELECT 1 "
         "UNION SELECT NULL) y (a) USING (a)",
         "2|2|3"},
        {"SELECT count(x), max(x::text) FROM t LEFT JOIN LATERAL (SELECT v FROM t i WHERE i.v > "
         "t.v ORDER BY v LIMIT 1) x ON true",
         "2|(3)"},
        {"WITH x AS (SELECT NULL::int) SELECT count(x), count(y) FROM x RIGHT JOIN t ON v = 1 LEFT "
         "JOIN x y ON v > 1",
         "1|2"},
        {"SELECT count(j) FROM t o LEFT JOIN (u RIGHT JOIN t ON false) j ON j.v = o.v + 1", "2"},
    };
    kinds_expect(cases, SQL_COUNT(cases));
}

TEST(padded_rows, every_clause_can_read_the_row)
{
    static const char *const cases[][2] = {
        {"SELECT v FROM t LEFT JOIN (SELECT NULL::int AS a) x ON v = 1 WHERE (SELECT x::text) = "
         "'()'",
         "1"},
        {"SELECT k FROM t LEFT JOIN (SELECT NULL::int AS a) x ON v = 1 WHERE v > 0 GROUP BY k "
         "HAVING count(x) = 0",
         "b"},
        {"SELECT v FROM t LEFT JOIN (SELECT NULL::int AS a) x ON v = 1 WHERE v > 0 ORDER BY "
         "x::text DESC, v",
         "2\n3\n1"},
        {"SELECT count(*) FROM t LEFT JOIN (SELECT NULL::int AS a) x ON v = 1 GROUP BY x::text "
         "ORDER BY 1",
         "1\n2"},
        {"SELECT x FROM t LEFT JOIN (SELECT NULL::int AS a) x ON v = 1 GROUP BY a", "ERROR 42803"},
        {"CREATE VIEW w AS SELECT count(x) FROM t LEFT JOIN (SELECT NULL::int AS a) x ON v = 1; "
         "TABLE w",
         "CREATE VIEW\n1"},
        {"DELETE FROM t USING u LEFT JOIN (SELECT 1) x ON true RETURNING x", "ERROR 0A000"},
    };
    kinds_expect(cases, SQL_COUNT(cases));
}
