/* SPDX-License-Identifier: Apache-2.0 */
/* cluster-tests/alerts/test_loading.py has imported rules, and those that are stored already. */
#include "node/test/live_service.h"
#include "node/test/rule_fixture.h"

TEST(rule_load, only_mistakes_that_matter_are_refused)
{
    static const char *const steps[][2] = {
        {"CREATE ALERT a LABELS (s = '{{ x }}') AS PROMQL '1'", "42P17"},
        {"CREATE RULES f (GROUP g (ALERT a LABELS (s = '{{ if 1 }}') AS PROMQL '1'))", "42P17"},
        {"CREATE RULES f (GROUP g (ALERT b ANNOTATIONS (s = '{{ if 1 }}') AS PROMQL '1'))",
         "C(CREATE RULES)"},
        {"CREATE RULES f (GROUP g (RECORD 'a{b}' AS PROMQL '1'))", "42P17"},
        {"CREATE ALERT a PAUSED ANNOTATIONS (s = '{{ if x }}') AS PROMQL '1'", "C(CREATE ALERT)"},
        {"SHOW RULES", "there is no function x"},
        {NULL, NULL},
    };
    rule_fixture_play(steps);
}
