/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/tables_fixture.h"

TEST(dependent_keys, only_the_whole_primary_key_of_its_own_scan_determines_a_text)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE t (a int, b text, name varchar(9), PRIMARY KEY (a, b))");
    PREPARE(c, "INSERT INTO t VALUES (1, 'x', 'p'), (1, 'y', 'q'), (2, 'x', NULL)");
    EXPECT_RUN(c,
               "SELECT name, b, count(*) FROM t RIGHT JOIN generate_series(0, 4) n ON n / 2 = a "
               "GROUP BY name, a, b ORDER BY a, b",
               "p|x|2\nq|y|2\nNULL|x|1\nNULL|NULL|2");
    EXPECT_RUN(c, "SELECT name FROM t GROUP BY a, name ORDER BY 1", "p\nq\nNULL");
    EXPECT_RUN(c, "SELECT count(*) FROM (SELECT FROM t, t u GROUP BY t.a, t.b, t.name, u.name) g",
               "9");
    EXPECT_RUN(c, "SELECT count(*) FROM (SELECT FROM t GROUP BY a, b, ROLLUP (name)) g", "6");
    session_fixture_close(&f);
}
