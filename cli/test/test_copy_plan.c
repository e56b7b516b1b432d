/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/influx/copy_plan.h"

#include "cli/test/copy_fixture.h"
#include "s3/test/live_server.h"

TEST(copy_plan, policies_get_databases_although_the_queries_cannot_be_listed)
{
    static const char *const responses[] = {
        ROWS("[\"_internal\"],[\"d\"]"),
        ROWS("[\"p\",\"0s\",\"1h0m0s\",1,true],[\"q\",\"1h30m0s\",\"1h0m0s\",1,false]"), NO_ROWS,
        HEAD("403") "\r\n{\"error\":\"no\"}", NULL};
    struct copy_source s = {
        .url = server.url, .authorization = "", .ca_file = "", .stall_ms = 30000};
    struct copy_plan plan = {0};
    struct line_mapping mapping;
    struct err e;
    server_start(responses);
    REQUIRE_OK(line_mapping_read("d=new", &mapping, &e));
    REQUIRE_OK(copy_plan_survey(&plan, &s, NULL, &e));
    REQUIRE_OK(copy_plan_finish(&plan, &s, &mapping, 1, &e));
    REQUIRE_UINT(plan.policy_count, 2);
    EXPECT_STR(plan.policies[0].target, "new");
    EXPECT_STR(plan.policies[1].target, "new_q");
    EXPECT_UINT(plan.policies[1].retention_ms, 5400000);
    EXPECT_ERR(plan.queries_failure.code, ERR_PERMISSION);
    copy_source_deinit(&s);
    copy_plan_deinit(&plan);
    EXPECT_UINT(server_stop(), 4);
}
