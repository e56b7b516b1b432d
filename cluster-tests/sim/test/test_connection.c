/* SPDX-License-Identifier: Apache-2.0 */
/* SQL connections to simulated nodes. */
#include "sim/connection.h"
#include "sim/test/scene_case.h"
#include "testkit/test.h"

static uint64_t trace_of_seed(uint64_t seed, uint64_t *closures)
{
    struct world *w = world_create(
        &(struct world_options){.versions = WORLD_NEWEST, .seed = seed, .tables = true});
    world_run(w);
    EXPECT(w->shop_counts.acked > 10);
    EXPECT(w->shop_counts.violations > 0);
    *closures += w->shop_counts.closures;
    uint64_t trace = w->trace;
    world_destroy(w);
    return trace;
}

TEST(connection, a_seed_replays_exactly_although_sessions_have_threads)
{
    /* A release build has no test switches, so a seed plays differently there. */
    uint64_t closures = 0;
    for (uint64_t seed = 1; seed <= 5 && closures == 0; seed++) {
        EXPECT_UINT(trace_of_seed(seed, &closures), trace_of_seed(seed, &closures));
    }
    EXPECT(closures > 0);
}

static void await(struct world *w, const struct connection *c)
{
    for (uint64_t since_us = w->now_us; connection_is_busy(c);) {
        run_step(w, since_us, WORLD_MS);
    }
}

TEST(connection, a_crash_ends_a_statement_that_waits_for_the_node)
{
    struct world *w = open_scene(&(struct world_options){.versions = WORLD_NEWEST, .seed = 1});
    struct connection *c = connection_open(w, NULL);
    const struct connection_result *r = connection_result(c);
    connection_connect(c, &w->nodes[0], "0");
    await(w, c);
    connection_send(c, "SELECT 7, NULL::int");
    await(w, c);
    EXPECT(r->row_count == 1 && r->rows[0].values[0] == 7 && r->rows[0].values[1] == -1);

    pause_node(&w->nodes[1], true);
    pause_node(&w->nodes[2], true);
    connection_send(c, "CREATE TABLE k (id int)");
    world_run_for(w, 100 * WORLD_MS);
    EXPECT(connection_is_busy(c));
    node_crash(&w->nodes[0], false);
    EXPECT(!connection_is_connected(c));
    EXPECT_STR(r->state, "08006");
    connection_close(c);
    world_destroy(w);
}
