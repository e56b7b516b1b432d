/* SPDX-License-Identifier: Apache-2.0 */
/* Nodes added, promoted and removed, and leadership handed over, under load. */
#include <stdio.h>
#include <string.h>

#include "cluster-tests/driver/load.h"
#include "testkit/test.h"

enum { ACKS = 100, ROUNDS = 20, GAP_LIMIT_MS = 5000 };

static bool leads(struct cluster *c, void *context)
{
    return cluster_leader(c) == *(const size_t *)context;
}

static void hand_over(struct cluster *c, size_t node)
{
    cluster_change(c, "TransferLeadership", node, leads, &node);
}

static bool is_healthy_of_three(struct cluster *c, void *context)
{
    (void)context;
    struct node_cluster_status status;
    struct err e;
    size_t leader = cluster_leader(c);
    return leader < cluster_size(c) &&
           node_cluster_status_get(cluster_client(c, leader), &status, &e) == ERR_OK &&
           status.count == 3 && status.healthy;
}

/* A fourth and a fifth node join; then the founders leave, the leader last. */
TEST(members, a_cluster_moves_to_other_nodes_under_load)
{
    struct cluster_options options = {.name = "move", .founders = 3, .nodes = 5};
    struct load_options load = {.reads = true};
    struct cluster *c = NULL;
    struct load *l = load_open(&options, &load, &c);
    load_run(l, ACKS);
    for (size_t node = 3; node < 5; node++) {
        cluster_start(c, node, NULL);
        cluster_wait_kind(c, node, "spare");
        load_run(l, ACKS);
        cluster_promote(c, node);
        (void)cluster_wait_healthy(c);
    }
    load_run(l, ACKS);
    for (size_t node = 0; node < 2; node++) {
        size_t leader = cluster_wait_healthy(c);
        if (leader == node) {
            hand_over(c, 3);
            (void)cluster_wait_healthy(c);
        }
        cluster_remove(c, node);
        cluster_kill(c, node);
        load_run(l, ACKS);
    }
    cluster_wait(c, is_healthy_of_three, NULL, 0, "the leader does not show three healthy nodes");
    /* A majority of the new voters is enough. */
    size_t leader = cluster_wait_healthy(c);
    cluster_kill(c, leader);
    load_run(l, ACKS);
    cluster_start(c, leader, NULL);
    (void)cluster_wait_healthy(c);
    load_close_checked(l, "moved to other nodes");
}

/* A removed node's directory may not come back as what it was. */
TEST(members, a_removed_node_comes_back_only_as_a_newcomer)
{
    struct cluster *c = NULL;
    struct load *l = load_open_three("removed", &c);
    size_t leader = cluster_wait_healthy(c);
    size_t node = (leader + 1) % 3;
    struct node_status before = cluster_wait_status(c, node);
    cluster_stop(c, node);
    cluster_remove(c, node);
    load_run(l, ACKS);
    cluster_start(c, node, NULL);
    cluster_wait_kind(c, node, "spare");
    struct node_status after = cluster_wait_status(c, node);
    EXPECT(after.id != before.id);
    cluster_promote(c, node);
    (void)cluster_wait_healthy(c);
    load_close_checked(l, NULL);
}

TEST(members, leadership_is_handed_over_under_load)
{
    struct cluster *c = NULL;
    struct load *l = load_open_three("transfer", &c);
    for (unsigned i = 0; i < cluster_rounds(ROUNDS); i++) {
        size_t to = (cluster_wait_healthy(c) + 1) % 3;
        load_gap_begin(l);
        hand_over(c, to);
        load_run(l, ACKS);
        (void)load_gap_end(l);
    }
    load_expect_gaps(l, "lead handed over", GAP_LIMIT_MS);
    load_close_checked(l, NULL);
}

static bool is_listed_as(struct cluster *c, void *context)
{
    static const char program[] = TEST_PROGRAM_DIR "/tidemark";
    const char *const argv[] = {
        program, "--endpoints", cluster_client_address(c, 0), "node", "list", "--format=csv", NULL};
    struct buf output = {0};
    bool answered = cluster_run(c, argv, &output) == 0;
    buf_put_u8(&output, 0);
    bool listed = answered && strstr((const char *)output.data, context) != NULL;
    buf_deinit(&output);
    return listed;
}

/* By its new addresses, which nobody but itself has said: else a person looks where it was. */
TEST(members, a_node_that_moved_is_found_also_when_it_is_down)
{
    struct cluster_options options = {.name = "moved", .founders = 3};
    struct cluster *c = cluster_open(&options);
    const char *peer = strchr(cluster_peer_address(c, 2), ':');
    const char *client = strchr(cluster_client_address(c, 2), ':');
    char flags[3][128];
    char row[128];
    cluster_start_all(c);
    (void)cluster_wait_healthy(c);
    cluster_stop(c, 2);
    (void)snprintf(flags[0], sizeof flags[0], "--advertise-peer=localhost%s", peer);
    (void)snprintf(flags[1], sizeof flags[1], "--peers=%s,localhost%s", cluster_peer_address(c, 0),
                   peer);
    (void)snprintf(flags[2], sizeof flags[2], "--advertise-client=localhost%s", client);
    cluster_start(c, 2, (const char *const[]){flags[0], flags[1], flags[2], NULL});
    (void)cluster_wait_healthy(c);
    (void)snprintf(row, sizeof row, ",voter,localhost%s,localhost%s", peer, client);
    cluster_wait(c, is_listed_as, row, 0, "it is not listed at its new addresses");
    cluster_kill(c, 2);
    cluster_wait(c, is_listed_as, row, 0, "once down, it is not listed there any more");
    cluster_close(c);
}

struct refusal {
    const char *method;
    const char *name;
    enum err_code code;
    struct err e;
};

/* By the node that leads from before the call until after it, once it has applied all. */
static bool is_answered(struct cluster *c, void *context)
{
    struct refusal *r = context;
    size_t leader = cluster_wait_leader(c);
    struct node_client *client = cluster_client(c, leader);
    r->code = strcmp(r->method, "AddNode") == 0 ? node_add(client, r->name, 0, "127.0.0.1:1", &r->e)
                                                : node_change(client, r->method, r->name, &r->e);
    return r->code != ERR_UNAVAILABLE && cluster_wait_leader(c) == leader;
}

static void expect_refused(struct cluster *c, const char *method, const char *name,
                           enum err_code want, const char *part)
{
    struct refusal r = {.method = method, .name = name};
    test_context("%s %s", method, name);
    cluster_wait(c, is_answered, &r, 0, "the leader does not answer");
    EXPECT_STR(err_name(r.code), err_name(want));
    EXPECT_CONTAINS(r.e.text, part);
}

TEST(members, impossible_changes_are_refused_with_the_reason)
{
    struct cluster *c = NULL;
    struct load *l = load_open_three("impossible", &c);
    struct err e;
    expect_refused(c, "PromoteNode", "nobody", ERR_NOT_FOUND, "nobody");
    expect_refused(c, "RemoveNode", "nobody", ERR_NOT_FOUND, "nobody");
    expect_refused(c, "ReplaceNode", "n1", ERR_NOT_FOUND, "n1");
    expect_refused(c, "TransferLeadership", "nobody", ERR_NOT_FOUND, "nobody");
    expect_refused(c, "RemoveNode", "", ERR_INVALID, "name");
    expect_refused(c, "AddNode", "n9", ERR_INVALID, "directory id");
    size_t leader = 0;
    do { /* a follower names the leader, if that is the same before and after */
        leader = cluster_wait_healthy(c);
        struct node_client *follower = cluster_client(c, (leader + 1) % 3);
        EXPECT(node_change(follower, "RemoveNode", "nobody", &e) != ERR_OK);
    } while (cluster_wait_healthy(c) != leader);
    EXPECT_STR(err_name(e.code), err_name(ERR_UNAVAILABLE));
    EXPECT_STR(cluster_client(c, (leader + 1) % 3)->outcome.leader,
               cluster_client_address(c, leader));
    load_run(l, ACKS);
    load_close_checked(l, NULL);
}
