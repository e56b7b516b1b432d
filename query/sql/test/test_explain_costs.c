/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/kinds_fixture.h"

TEST(explain_costs, costs_appear_only_under_the_setting)
{
    static const char *const cases[][2] = {
        {"EXPLAIN VALUES (1), (2), (3), (4)", "Values"},
        {"SET fdw_compatibility = on", "SET"},
        {"EXPLAIN VALUES (1), (2), (3), (4)", "Values  (cost=0.01..0.01 rows=4 width=4)"},
        {"EXPLAIN (COSTS off) VALUES (1)", "Values"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    kinds_create(c, ORDINARY);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}
