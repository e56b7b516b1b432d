/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/kinds_fixture.h"

TEST(fdw_forms, the_row_id_is_a_tid_under_the_setting)
{
    static const char *const cases[][2] = {
        {"SELECT ctid FROM t WHERE v = 1", "1024"},
        {"SET fdw_compatibility = on", "SET"},
        {"SELECT ctid FROM t WHERE v = 1", "(0,1024)"},
        {"UPDATE t SET v = 9 WHERE ctid = '(0,2048)'" T_ROWS, "UPDATE 1\n1a1 1b9 2a3"},
        {"SELECT ctid, (SELECT t.ctid) FROM t WHERE ctid > '(0,2048)' GROUP BY ctid",
         "(0,3072)|(0,3072)"},
        {"DELETE FROM t WHERE ctid IN (SELECT max(ctid) FROM t)" T_ROWS, "DELETE 1\n1a1 1b9"},
        {"CREATE VIEW w AS SELECT ctid + 1 AS n FROM t; SELECT min(n) FROM w", "CREATE VIEW\n1025"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    kinds_create(c, ORDINARY);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(fdw_forms, a_time_series_table_has_no_tid)
{
    static const char *const cases[][2] = {
        {"SELECT ctid FROM t", "ERROR 42703"},
        {"SET fdw_compatibility = on", "SET"},
        {"SELECT ctid FROM t FOR UPDATE", "ERROR 0A000"},
        {"EXPLAIN ANALYZE SELECT ctid FROM t", "ERROR 0A000"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    kinds_create(c, HYPERTABLE);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(fdw_forms, a_tid_has_a_block_and_an_offset)
{
    static const char *const cases[][2] = {
        {"SELECT '(4294967295,65535)'::tid, '(1,0)'::tid > '(0,9)'", "(4294967295,65535)|t"},
        {"SELECT ''::tid", "ERROR 22P02"},
        {"SELECT '(1,65536)'::tid", "ERROR 22P02"},
        {"SELECT '(4294967296,1)'::tid", "ERROR 22P02"},
        {"SELECT '(1,)'::tid", "ERROR 22P02"},
        {"SELECT '(1,2'::tid", "ERROR 22P02"},
        {"SELECT '(1,2)3'::tid", "ERROR 22P02"},
        {"CREATE TABLE w (a tid)", "ERROR 0A000"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    kinds_create(c, ORDINARY);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}
