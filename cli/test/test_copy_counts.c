/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/influx/copy_counts.h"

#include "cli/test/copy_fixture.h"
#include "s3/test/live_server.h"

TEST(copy_counts, a_lost_connection_is_not_taken_for_an_empty_table)
{
    struct cli cli = {.quiet = true};
    struct copy_plan plan = plan_of_one_table();
    struct copy_table *t = plan.policies->tables;
    struct copy_run run = {
        .cli = &cli,
        .source = {.url = server.url, .authorization = "", .ca_file = "", .stall_ms = 30000},
        .range = {1, 2}};
    struct sql_connection c = {.cli = &cli, .connected = true, .status = 'I'};
    struct err e;
    char sent[256] = "";
    int fds[2];
    REQUIRE(socketpair(AF_UNIX, SOCK_STREAM, 0, fds) == 0);
    REQUIRE(shutdown(fds[1], SHUT_WR) == 0);
    pg_stream_init(&c.stream, fds[0]);
    server_start((const char *const[]){ROWS("[0,42]"), NULL});

    EXPECT_ERR(copy_counts_take_table(&run, &c, plan.policies, t, &e), ERR_UNAVAILABLE);
    EXPECT_UINT(t->columns[0].source_count, 42);
    REQUIRE(read(fds[1], sent, sizeof sent - 1) > 0);
    EXPECT_CONTAINS(sent + 5, "\"time\" < '1970-01-01T00:00:00.000000003Z'"); /* after the header */

    sql_connection_close(&c);
    (void)close(fds[1]);
    copy_source_deinit(&run.source);
    copy_plan_deinit(&plan);
    EXPECT_UINT(server_stop(), 1);
}
