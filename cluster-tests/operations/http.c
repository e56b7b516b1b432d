/* SPDX-License-Identifier: Apache-2.0 */
/* What load balancers, container platforms and Prometheus are told over HTTP by a
 * node that leads, follows, has lost its majority, or was told to stop. */
#include <signal.h>

#include "cluster-tests/driver/load.h"
#include "testkit/exposition.h"
#include "testkit/http_ask.h"
#include "testkit/test.h"

enum { ACKS = 50 };

struct asked {
    size_t node;
    const char *what;
    int status; /* wanted */
    struct buf answer;
};

static bool is_answered(struct cluster *c, void *context)
{
    struct asked *a = context;
    return http_ask(cluster_http_port(c, a->node), a->what, &a->answer) == a->status;
}

/* Waits until the node answers with that status, and expects 'part' in it. */
static void expect_answer(struct cluster *c, struct asked asked, const char *part)
{
    cluster_wait(c, is_answered, &asked, 0, asked.what);
    EXPECT_CONTAINS((const char *)asked.answer.data, part);
    buf_deinit(&asked.answer);
}

static double metric(struct cluster *c, size_t node, const char *series)
{
    struct buf answer = {0};
    char why[EXPOSITION_WHY_SIZE];
    EXPECT_INT(http_ask(cluster_http_port(c, node), "GET /metrics", &answer), 200);
    EXPECT(exposition_is_good(http_ask_body(&answer), why));
    EXPECT_STR(why, "");
    double value = exposition_value(http_ask_body(&answer), series);
    buf_deinit(&answer);
    return value;
}

TEST(http, a_node_says_what_it_is_while_it_leads_follows_waits_and_drains)
{
    struct cluster_options options = {.name = "http", .founders = 3};
    struct cluster *c = cluster_open(&options);
    cluster_start_all(c);
    size_t leader = 0;
    size_t follower = 0;
    double leads = 0;
    double follows = 0;
    do {
        leader = cluster_wait_healthy(c);
        follower = (leader + 1) % 3;
        expect_answer(c, (struct asked){leader, "GET /readyz", 200, {0}}, "ok");
        expect_answer(c, (struct asked){follower, "GET /readyz", 200, {0}}, "ok");
        leads = metric(c, leader, "tidemark_role{role=\"leader\"}");
        follows = metric(c, follower, "tidemark_role{role=\"follower\"}");
    } while (cluster_wait_healthy(c) != leader); /* the lead moved meanwhile */
    EXPECT_DOUBLE(leads, 1);
    EXPECT_DOUBLE(follows, 1);

    /* Without a majority it lives on, and must not be restarted for it. */
    cluster_kill(c, leader);
    cluster_kill(c, (leader + 2) % 3);
    expect_answer(c, (struct asked){follower, "GET /readyz", 503, {0}}, "[-]leader failed: ");
    expect_answer(c, (struct asked){follower, "GET /livez", 200, {0}}, "ok");
    expect_answer(c, (struct asked){follower, "GET /health", 503, {0}}, "\"status\":\"fail\"");
    EXPECT_DOUBLE(metric(c, follower, "tidemark_has_leader"), 0);
    cluster_close(c);
}

/* Writes that no majority can confirm keep the node from ending for a while. */
TEST(http, a_node_that_drains_is_not_ready_but_lives)
{
    struct cluster_options options = {.name = "drain", .founders = 3};
    struct load_options load = {0};
    struct cluster *c = NULL;
    struct load *l = load_open(&options, &load, &c);
    load_run(l, ACKS);
    size_t leader = cluster_wait_leader(c);
    cluster_pause(c, (leader + 1) % 3);
    cluster_pause(c, (leader + 2) % 3);
    process_signal(cluster_process(c, leader), SIGTERM);
    expect_answer(c, (struct asked){leader, "GET /readyz", 503, {0}},
                  "[-]draining failed: the node is stopping");
    expect_answer(c, (struct asked){leader, "GET /livez", 200, {0}}, "ok");
    EXPECT_DOUBLE(metric(c, leader, "tidemark_draining"), 1);
    cluster_kill(c, leader); /* before it ends by itself */
    load_close(l);
}
