/* SPDX-License-Identifier: Apache-2.0 */
#include "node/test/live_service.h"
#include "node/test/rule_fixture.h"

TEST(rule_statements, a_file_is_replaced_whole_or_not_at_all)
{
    static const char *const steps[][2] = {
        {"CREATE RULES f (GROUP g (ALERT a AS PROMQL 'x'))", "C(CREATE RULES)"},
        {"CREATE OR REPLACE RULES f (GROUP g (ALERT b AS PROMQL 'x', ALERT c AS PROMQL '('))",
         "E(42601"},
        {"DROP ALERT a", "E(42809"},
        {"DROP ALERT b", "E(42704"},
        {"CREATE OR REPLACE RULES f (GROUP g (ALERT b AS PROMQL 'x'))", "C(CREATE RULES)"},
        {"DROP ALERT a", "E(42704"},
        {NULL, NULL},
    };
    rule_fixture_play(steps);
}
