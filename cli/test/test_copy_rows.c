/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/influx/copy_rows.h"

#include "cli/test/copy_fixture.h"
#include "s3/test/live_server.h"
#include "testkit/scratch_dir.h"

/* No node is needed, because the only row cannot be written. */
TEST(copy_rows, the_state_has_only_complete_steps)
{
    static const char *const responses[] = {
        ROWS("[5,1]"), SERIES("\"tags\":{\"h\":\"a\\\\\"},\"values\":[[5,1]]"),
        HEAD("200") "\r\n{\"results\":[{\"partial\":true}]}\n", NULL};
    struct scratch_dir dir;
    struct err e;
    struct cli cli = {.quiet = true};
    struct copy_plan plan = plan_of_one_table();
    scratch_dir_init(&dir);
    server_start(responses);
    struct cluster_options options = {.endpoints = server.url + strlen("http://")};
    REQUIRE_OK(cluster_open(&options, &cli.cluster, &e));
    struct copy_run run = {
        .cli = &cli,
        .source = {.url = server.url, .authorization = "", .ca_file = "", .stall_ms = 30000},
        .range = {COPY_TIME_MIN, COPY_TIME_MAX},
        .step_values = 10};
    REQUIRE_OK(
        import_rejects_open(&run.report.rejects, scratch_dir_path(&dir, "rejects"), 1, NULL, &e));
    run.state = (struct copy_state){.io = io_posix(), .path = scratch_dir_path(&dir, "state")};

    EXPECT_ERR(copy_rows(&run, plan.policies, plan.policies->tables, &e), ERR_UNAVAILABLE);
    int64_t next = 0;
    EXPECT(copy_state_get(&run.state, copy_rows_key(&run, plan.policies, plan.policies->tables),
                          &next));
    EXPECT_INT(next, INT64_C(60000000005));
    EXPECT_OK(import_rejects_close(&run.report.rejects, &e));
    EXPECT_CONTAINS(scratch_dir_read(&dir, "rejects"), " at 5: line protocol cannot express");

    copy_source_deinit(&run.source);
    copy_state_deinit(&run.state);
    copy_plan_deinit(&plan);
    cluster_close(cli.cluster);
    scratch_dir_deinit(&dir);
    EXPECT_UINT(server_stop(), 3);
}
