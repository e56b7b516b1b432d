/* SPDX-License-Identifier: Apache-2.0 */
/* cluster-tests/sql-clients/test_analysts.py checks the rows that ranges return. */
#include "sql/test/kinds_fixture.h"

#define FIRST_PAGE "ctid BETWEEN '(0,0)'::tid AND '(1,0)'::tid"

TEST(page_ranges, choose_neither_single_rows_nor_the_rows_of_a_change)
{
    static const char *const refused[] = {
        ("DELETE FROM t WHERE " FIRST_PAGE),
        ("UPDATE t SET v = 0 WHERE " FIRST_PAGE),
        ("DELETE FROM t WHERE v IN (SELECT v FROM t WHERE " FIRST_PAGE ")"),
        "UPDATE t SET v = 0 FROM u WHERE t.ctid = s::tid",
        "COPY (SELECT v FROM t WHERE ctid BETWEEN '(0,1)'::tid AND '(0,1)'::tid) TO STDOUT",
    };
    for (int kind = 0; kind < TESTED_KIND_COUNT; kind++) {
        struct session_fixture f;
        struct session_client *c = session_fixture_open(&f);
        kinds_create(c, kind);
        for (size_t i = 0; i < SQL_COUNT(refused); i++) {
            test_context("kind %d: %s", kind, refused[i]);
            EXPECT_RUN(c, refused[i], kind == ORDINARY ? "ERROR 42883" : "ERROR 42703");
        }
        EXPECT_RUN(c, "DELETE FROM t WHERE ctid IN ('(0,1)')",
                   kind == ORDINARY ? "ERROR 22P02" : "ERROR 42703");
        session_fixture_close(&f);
    }
}
