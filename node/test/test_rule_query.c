/* SPDX-License-Identifier: Apache-2.0 */
#include "node/test/live_service.h"
#include "node/test/rule_fixture.h"

TEST(rule_query, a_rule_cannot_depend_on_its_session)
{
    static const char *const steps[][2] = {
        {"CREATE TEMP TABLE t (n int)", "C(CREATE TABLE)"},
        {"CREATE ALERT a AS TABLE t", "E(42P17"},
        {"CREATE ALERT a AS SELECT $1::int AS n", "E(42P17"},
        {NULL, NULL},
    };
    rule_fixture_play(steps);
}
