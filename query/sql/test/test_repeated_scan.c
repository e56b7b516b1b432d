/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/join_fixture.h"

#define EACH(rest) "SELECT a, ARRAY(SELECT i FROM m WHERE " rest ") FROM generate_series(0, 99) a"

TEST(repeated_scan, a_subquery_stops_scanning_and_keeps_the_order_of_its_rows)
{
    struct sql_fixture f;
    open_with_series(&f, 100);
    expect_rewrite(&f, EACH("i = a OR x = a"), "loops=65");
    expect_rewrite(&f, EACH("x = a AND i % 2 = 0 AND i > 3"), "loops=65");
    expect_rewrite(&f, EACH("i % 3 = a % 3 ORDER BY time DESC LIMIT 40"), "loops=65");
    expect_rewrite(&f, EACH("a = 90 OR i = 50 / (90 - a)"), "loops=65");
    sql_fixture_close(&f);
}
