/* SPDX-License-Identifier: Apache-2.0 */
/* An operator who recovers at wrong moments, and lost nodes that return at wrong moments. */
#include "node/member/member_internal.h"
#include "sim/disaster_internal.h"

static void run_ms(struct disaster *d, uint64_t low, uint64_t high)
{
    uint64_t end_us = disaster_within_ms(d, low, high);
    while (d->world->now_us < end_us) {
        disaster_tick(d);
    }
}

/* --- recoveries that nobody needs --- */

static bool all_are_healthy(struct disaster *d)
{
    for (size_t i = 0; i < d->world->node_count; i++) {
        const struct node *n = d->nodes[i].node;
        if (!d->nodes[i].is_stranger &&
            (!disaster_answers(n) || !member_status(n->member).healthy)) {
            return false;
        }
    }
    return true;
}

static void await_health(struct disaster *d)
{
    disaster_run_until(d, all_are_healthy, "the first cluster does not become healthy again");
}

/* Repeats the command for longer than a node takes to settle, or remembers a peer's answer. */
static void insist(struct disaster *d, struct disaster_command command)
{
    uint64_t end_us = disaster_within_ms(d, 3000, 5000);
    while (d->world->now_us < end_us) {
        if (!d->is_asking) {
            (void)disaster_operate(d, command);
        }
        disaster_tick(d);
    }
}

/* Any nodes are taken for the survivors, and one node has just been restarted. */
static void recover_healthy_cluster(struct disaster *d)
{
    struct world *w = d->world;
    unsigned endpoints = (unsigned)random_between(&w->random, 1, (1U << w->node_count) - 1);
    disaster_crash(d, &d->nodes[random_below(&w->random, w->node_count)]);
    insist(d, (struct disaster_command){.endpoints = endpoints});
    d->counts->needless++;
}

/* The machine of the first read replica runs the copy, because it dials all other nodes. */
static void recover_old_copy(struct disaster *d)
{
    struct world *w = d->world;
    struct disaster_node *host = &d->nodes[0];
    struct disaster_node *original =
        &d->nodes[random_between(&w->random, w->replica_count, w->node_count - 1)];
    disaster_crash(d, original);
    struct fake_disk *copy = world_copy_disk(original->node->disk, random_u64(&w->random));
    await_health(d);
    for (uint64_t starts = random_below(&w->random, 3); starts > 0; starts--) {
        disaster_crash(d, original);
        await_health(d);
    }
    const struct node *current = original->node;
    uint64_t id = member_hard(current->member)->directory_id;
    uint64_t configuration_index = member_configuration(current->member)->index;

    disaster_crash(d, host);
    struct fake_disk *own = host->node->disk;
    host->node->disk = copy;
    host->is_stranger = true;
    d->drops_older_hellos = disaster_one_in(d, 2);
    insist(d, (struct disaster_command){.endpoints = 1, .original = original->node});
    await_health(d);
    if (member_hard(current->member)->directory_id != id ||
        member_configuration(current->member)->index != configuration_index) {
        world_fail(w, "an old copy of %s has changed the members", current->name);
    }

    disaster_crash(d, host);
    fake_disk_destroy(copy);
    host->node->disk = own;
    host->is_stranger = false;
    d->drops_older_hellos = false;
    d->counts->old_copies++;
}

void disaster_recover_needlessly(struct disaster *d)
{
    d->needs_no_recovery = true;
    if (disaster_one_in(d, 8)) {
        recover_healthy_cluster(d);
        await_health(d);
    }
    if (d->world->replica_count > 0 && disaster_one_in(d, 4)) {
        recover_old_copy(d);
        await_health(d);
    }
    d->needs_no_recovery = false;
}

static bool is_about_to_copy(struct disaster *d)
{
    return disaster_operate(d, (struct disaster_command){.stops_at_seed = true}) ==
           RECOVERY_STEP_SEED;
}

static bool is_cancelled(struct disaster *d)
{
    return disaster_operate(d, (struct disaster_command){.cancels = true}) == RECOVERY_STEP_DONE;
}

void disaster_abandon_recovery(struct disaster *d)
{
    if (!disaster_one_in(d, 6)) {
        return;
    }
    d->is_partition = disaster_one_in(d, 2);
    disaster_set_away(d, true);
    disaster_run_until(d, is_about_to_copy, "the recovery does not begin");
    disaster_set_away(d, false);
    if (disaster_one_in(d, 2)) {
        disaster_crash(d, &d->nodes[0]);
    }
    run_ms(d, 2000, 3000);
    d->needs_no_recovery = true;
    insist(d, (struct disaster_command){0});
    disaster_run_until(d, is_cancelled, "the recovery cannot be cancelled");
    await_health(d);
    d->needs_no_recovery = false;
    d->counts->abandoned++;
}

/* --- lost nodes that return --- */

/* A copy takes no virtual time, and its node has no links. So a late start stands for a long copy. */
void disaster_prolong_copy(struct disaster *d, const struct node *seed)
{
    if (d->was_wiped || d->cluster_count > 1 || !disaster_one_in(d, 2)) {
        return;
    }
    d->nodes[seed->number].start_us = disaster_within_ms(d, 3000, 6000);
    disaster_set_away(d, false);
    d->change_us = d->nodes[seed->number].start_us;
    for (size_t i = 0; i < d->world->node_count; i++) {
        if (d->nodes[i].is_survivor && i != seed->number && disaster_one_in(d, 3)) {
            disaster_crash(d, &d->nodes[i]);
        }
    }
    d->counts->long_copies++;
}

static void switch_empty_voters(struct disaster *d, bool is_on)
{
    for (size_t i = d->world->replica_count; i < d->world->node_count; i++) {
        struct node *n = d->nodes[i].node;
        disaster_crash(d, &d->nodes[i]);
        node_wipe(n);
        d->nodes[i] = (struct disaster_node){.node = n, .is_stranger = true, .is_off = !is_on};
    }
}

static bool empty_voters_serve(struct disaster *d)
{
    const struct node *n = d->nodes[d->world->replica_count].node;
    return disaster_answers(n) && member_status(n->member).healthy;
}

void disaster_start_empty_voters(struct disaster *d)
{
    struct world *w = d->world;
    bool is_away = d->is_away;
    bool are_cut_off = d->cluster_count > 1 && disaster_one_in(d, 2);
    switch_empty_voters(d, false);
    disaster_set_away(d, false);
    run_ms(d, 1000, 2000);
    d->writes = true;
    d->is_partition = are_cut_off;
    disaster_set_away(d, are_cut_off);
    switch_empty_voters(d, true);
    if (are_cut_off) {
        /* Nothing stops them. Each tick then checks that they do not stop the survivors either. */
        disaster_run_until(d, empty_voters_serve, "empty nodes that hear nobody found no cluster");
        disaster_set_away(d, false);
        d->counts->empty_unheard++;
    } else {
        d->counts->empty_heard++;
    }
    run_ms(d, 2000, 4000);
    for (size_t i = w->replica_count; i < w->node_count && !are_cut_off; i++) {
        if (member_hard(w->nodes[i].member)->cluster_id != 0) {
            world_fail(w, "%s hears a survivor, and has founded a second cluster",
                       w->nodes[i].name);
        }
    }
    switch_empty_voters(d, false);
    d->is_partition = false;
    disaster_set_away(d, is_away);
}
