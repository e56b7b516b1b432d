/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/client/roster.h"
#include "cli/test/fake_server.h"
#include "testkit/test.h"

TEST(roster, one_endpoint_leads_to_all_members_and_to_their_difference)
{
    static struct roster r;
    static struct cli cli = {.timeout_ms = 60000, .quiet = true};
    struct fake *f = fake_open(3, false);
    struct err e;
    fake_node_hash(f, 2, "fedcba9876543210");
    fake_start(f);
    struct cluster_options options = {.endpoints = fake_address(f, 0),
                                      .timeout_ms = cli.timeout_ms};
    REQUIRE_OK(cluster_open(&options, &cli.cluster, &e));
    REQUIRE_OK(roster_find(&r, &cli, &e));
    EXPECT_ERR(roster_compare(&r, &(struct roster_patience){cli.timeout_ms, NULL}, &e),
               ERR_CORRUPT);
    EXPECT_UINT(r.hashed_count, 3);
    EXPECT_STR(r.nodes[2].hash, "fedcba9876543210");
    cluster_close(cli.cluster);
    fake_close(f);
}
