/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/kinds_fixture.h"

TEST(table_sample, sampled_rows_can_be_locked)
{
    static const char *const cases[][2] = {
        {"SELECT v FROM t TABLESAMPLE SYSTEM (100) WHERE v = 1 FOR UPDATE", "1"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    kinds_create(c, ORDINARY);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}
