/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/constraints/series_tags.h"

#include "sql/test/tables_fixture.h"

static void expect_cases(const char *const (*cases)[2], size_t count)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE r (ts timestamptz, v int) TAGS (host text NOT NULL, rack text, site "
               "text) PRIMARY TAGS (host); INSERT INTO r VALUES (1, 1, 'a', 'r1', 's1'), (2, 2, "
               "'b', 'r2', 's2')");
    for (size_t i = 0; i < count; i++) {
        test_context("%s", cases[i][0]);
        EXPECT_RUN(c, cases[i][0], cases[i][1]);
    }
    session_fixture_close(&f);
}

TEST(series_tags, an_insert_returns_the_tags_that_are_stored)
{
    static const char *const cases[][2] = {
        {"INSERT INTO r VALUES (3, 3, 'a', 'x'), (3, 3, 'c', 'first'), (4, 4, 'c', 'second') "
         "RETURNING rack",
         "r1\nfirst\nfirst\nWARNING 01000"},
        {"BEGIN; INSERT INTO r VALUES (3, 3, 'd', 'r4'); INSERT INTO r VALUES (4, 4, 'd') "
         "RETURNING rack; COMMIT",
         "BEGIN\nINSERT 0 1\nr4\nCOMMIT"},
        {"INSERT INTO r VALUES (1, 1, 'a') ON CONFLICT (ts, host) DO UPDATE SET rack = 'set' "
         "RETURNING rack, site",
         "set|s1"},
    };
    expect_cases(cases, SQL_COUNT(cases));
}

TEST(series_tags, a_moved_row_gets_the_tags_of_its_new_series)
{
    static const char *const cases[][2] = {
        {"UPDATE r SET host = 'b' WHERE host = 'a' RETURNING host, rack", "b|r2"},
        {"UPDATE r SET host = 'c' WHERE v = 1 RETURNING host, rack", "c|r2"},
        {"UPDATE r SET host = 'a', rack = 'new' WHERE host = 'b' RETURNING rack, site", "new|s1"},
        {"SELECT host, rack, site FROM r ORDER BY 1", "a|new|s1\nc|r2|s2"},
    };
    expect_cases(cases, SQL_COUNT(cases));
}
