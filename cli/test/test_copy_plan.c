/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/influx/copy_plan.h"

#include "cli/test/copy_fixture.h"
#include "s3/test/live_server.h"

TEST(copy_plan, policies_get_databases_although_the_queries_cannot_be_listed)
{
    static const char *const responses[] = {
        ROWS("[\"_internal\"],[\"d\"]"),
        /* The columns of InfluxDB 1.12. */
        SERIES("\"columns\":[\"name\",\"duration\",\"shardGroupDuration\",\"replicaN\","
               "\"futureWriteLimit\",\"pastWriteLimit\",\"default\"],\"values\":["
               "[\"p\",\"0s\",\"1h0m0s\",1,\"0s\",\"0s\",true],"
               "[\"q\",\"1h30m0s\",\"1h0m0s\",1,\"0s\",\"0s\",false]]"),
        NO_ROWS, NO_ROWS, HEAD("403") "\r\n{\"error\":\"no\"}", NULL};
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
    EXPECT_UINT(server_stop(), 5);
}

#define POLICIES_OF_VERSION_2                                                                      \
    HEAD("200")                                                                                    \
    "X-Influxdb-Version: v2.7.1\r\n\r\n"                                                           \
    "{\"results\":[{\"series\":[{\"columns\":[\"name\",\"duration\",\"default\"],"                 \
    "\"values\":[[\"p\",\"0s\",true],[\"q\",\"0s\",false]]}]}]}\n"
#define REFUSAL HEAD("400") "\r\n{\"code\":\"invalid\",\"message\":\"no\"}"

/* If the survey succeeds, only the second policy has the measurement "m". */
static void expect_survey(const char *const *responses, enum err_code code)
{
    struct copy_source s = {
        .url = server.url, .authorization = "", .ca_file = "", .stall_ms = 30000};
    struct copy_plan plan = {0};
    struct err e;
    server_start(responses);
    EXPECT_ERR(copy_plan_survey(&plan, &s, "d", &e), code);
    EXPECT(plan.lacks_retentions);
    if (code == ERR_OK) {
        REQUIRE_UINT(plan.policy_count, 2);
        REQUIRE_UINT(plan.policies[1].table_count, 1);
        EXPECT_STR(plan.policies[1].tables[0].name, "m");
    }
    copy_source_deinit(&s);
    copy_plan_deinit(&plan);
    (void)server_stop();
}

TEST(copy_plan, each_policy_is_asked_for_its_measurements)
{
    static const char *const by_name[] = {
        POLICIES_OF_VERSION_2,     NO_ROWS, ROWS("[\"m\",\"d\",\"q\"]"),
        ROWS("[\"v\",\"float\"]"), NO_ROWS, NULL};
    static const char *const by_fields[] = {
        POLICIES_OF_VERSION_2,
        NO_ROWS,
        REFUSAL,
        SERIES("\"name\":\"m\",\"values\":[[\"v\",\"float\"],[\"w\",\"float\"]]"),
        ROWS("[\"v\",\"float\"],[\"w\",\"float\"]"),
        NO_ROWS,
        NULL};
    expect_survey(by_name, ERR_OK);
    expect_survey(by_fields, ERR_OK);
}

TEST(copy_plan, a_policy_that_cannot_be_listed_fails_the_survey)
{
    static const char *const responses[] = {POLICIES_OF_VERSION_2, NO_ROWS, REFUSAL, REFUSAL, NULL};
    expect_survey(responses, ERR_INVALID);
}
