/* SPDX-License-Identifier: Apache-2.0 */
/* A probe succeeds in a calm world, and waits while the cluster cannot serve it. */
#include "sim/probe.h"
#include "sim/test/scene_case.h"
#include "testkit/test.h"

static unsigned count_successes(struct probe *p, unsigned ms)
{
    unsigned count = 0;
    for (unsigned i = 0; i < ms; i++) {
        count += probe_run(p) == PROBE_SUCCEEDED ? 1 : 0;
        world_run_for(p->node->world, WORLD_MS);
    }
    return count;
}

TEST(probe, succeeds_only_while_the_cluster_works)
{
    for (unsigned kind = 0; kind < PROBE_KIND_COUNT; kind++) {
        struct world *w = open_scene(&(struct world_options){.seed = 1, .versions = WORLD_NEWEST});
        struct node *others[2];
        struct node *first = wait_for_leader(w, others);
        struct probe p = {.node = others[0], .kind = (enum probe_kind)kind};
        EXPECT(count_successes(&p, 500) >= 2);
        probe_stop(&p);
        pause_node(first, true);
        pause_node(others[1], true);
        EXPECT_UINT(count_successes(&p, 500), 0);
        EXPECT(p.step != PROBE_RESTING);
        probe_stop(&p);
        world_destroy(w);
    }
}
