/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/client/cluster_view.h"

#include <stdio.h>

#include "cli/test/fake_server.h"
#include "testkit/test.h"

static struct cluster *cluster_of(const struct fake *first, const struct fake *second)
{
    char endpoints[80];
    (void)snprintf(endpoints, sizeof endpoints, "%s,%s", fake_address(first, 0),
                   fake_address(second, 0));
    struct cluster *c = NULL;
    struct cluster_options options = {.endpoints = endpoints, .timeout_ms = 20000};
    REQUIRE_OK(cluster_open(&options, &c, NULL));
    return c;
}

/* A removed node is a candidate while it keeps running, and a spare after a restart. */
static void expect_members_in_both_orders(Tidemark__V1__Role removed_role,
                                          Tidemark__V1__Role member_role)
{
    static struct cluster_view_missing missing;
    struct fake *removed = fake_open(1, false);
    struct fake *members = fake_open(2, false);
    fake_node_role(removed, 0, removed_role);
    fake_node_role(members, 0, member_role);
    fake_start(removed);
    fake_start(members);
    for (size_t place = 0; place < 2; place++) {
        struct cluster *c =
            place == 0 ? cluster_of(members, removed) : cluster_of(removed, members);
        Tidemark__V1__ClusterStatusResponse *status = NULL;
        struct err e = {0};
        REQUIRE_OK(cluster_view_ask_once(c, &status, &missing, &e));
        EXPECT_UINT(status->n_nodes, 2);
        EXPECT_UINT(missing.count, 0);
        EXPECT_UINT(cluster_endpoints(c)->current, place);
        tidemark__v1__cluster_status_response__free_unpacked(status, NULL);
        cluster_close(c);
    }
    fake_close(removed);
    fake_close(members);
}

TEST(cluster_view, a_removed_node_does_not_speak_for_the_cluster)
{
    expect_members_in_both_orders(TIDEMARK__V1__ROLE__ROLE_SPARE, TIDEMARK__V1__ROLE__ROLE_LEADER);
    expect_members_in_both_orders(TIDEMARK__V1__ROLE__ROLE_CANDIDATE,
                                  TIDEMARK__V1__ROLE__ROLE_LEADER);
}

TEST(cluster_view, without_a_leader_the_newest_configuration_counts)
{
    expect_members_in_both_orders(TIDEMARK__V1__ROLE__ROLE_SPARE,
                                  TIDEMARK__V1__ROLE__ROLE_CANDIDATE);
}

TEST(cluster_view, a_change_goes_to_an_active_member)
{
    struct fake *removed = fake_open(1, false);
    struct fake *members = fake_open(1, false);
    fake_node_role(removed, 0, TIDEMARK__V1__ROLE__ROLE_SPARE);
    fake_start(removed);
    fake_start(members);
    struct cluster *c = cluster_of(removed, members);
    cluster_view_prefer_member(c);
    EXPECT_UINT(cluster_endpoints(c)->current, 1);
    cluster_close(c);
    fake_close(removed);
    fake_close(members);
}
