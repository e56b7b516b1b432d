/* SPDX-License-Identifier: Apache-2.0 */
#include "node/test/live_service.h"
#include "node/test/rule_fixture.h"

TEST(alert_report, a_new_rule_is_listed_before_its_first_run)
{
    static const char *const steps[][2] = {
        {"CREATE ALERT a PAUSED AS SELECT 1 AS value", "C(CREATE ALERT)"},
        {"SHOW RULES", "D(a,paused,0,1m,"},
        {NULL, NULL},
    };
    rule_fixture_play(steps);
}
