/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/dml/earlier_changes.h"

#include "sql/test/kinds_fixture.h"

TEST(earlier_changes, a_written_row_is_spared_whatever_its_values_are)
{
    static const char *const cases[][2] = {
        {"WITH x AS (UPDATE t SET v = v WHERE v = 1) UPDATE t SET v = v + 10" T_ROWS,
         "UPDATE 2\n1a1 1b12 2a13"},
        {"WITH x AS (WITH q AS (SELECT 1) UPDATE t SET v = 1 WHERE k = 'a') DELETE FROM t" T_ROWS,
         "DELETE 1\n1a1 2a1"},
        {"WITH x AS (UPDATE t SET ts = ts + interval '1 day') DELETE FROM t WHERE ts = " DAY(2)
             T_ROWS,
         "DELETE 0\n2a1 3a1"},
        {"WITH d AS (DELETE FROM t RETURNING *), i AS (INSERT INTO t (v, k, ts) SELECT v, k, ts "
         "FROM d) DELETE FROM t" T_ROWS,
         "DELETE 0\n2a1 3a1"},
        {"CREATE TEMP TABLE w AS TABLE t; WITH x AS (UPDATE w SET v = v) DELETE FROM w",
         "SELECT 2\nDELETE 0"},
    };
    kinds_expect(cases, SQL_COUNT(cases));
}

TEST(earlier_changes, setting_a_tag_updates_the_rows_of_its_series)
{
    static const char *const cases[][2] = {
        {"WITH x AS (UPDATE r SET rack = 'r1' WHERE host = 'a') DELETE FROM r WHERE v = 1",
         "DELETE 0"},
        {"WITH x AS (UPDATE r SET rack = 'x' WHERE host = 'a' RETURNING v) UPDATE r SET rack = 'y';"
         "SELECT host, rack FROM r ORDER BY 1",
         "UPDATE 1\na|x\nb|y"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(
        c,
        "CREATE TABLE r (ts timestamptz, v int) TAGS (host text NOT NULL, rack text) PRIMARY "
        "TAGS (host); INSERT INTO r VALUES (" DAY(1) ", 1, 'a', 'r1'), (" DAY(2) ", 2, 'b', 'r2')");
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}
