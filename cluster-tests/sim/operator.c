/* SPDX-License-Identifier: Apache-2.0 */
/* The operator's episodes. Each begins and ends with a database that serves. */
#include "sim/operator.h"

#include <inttypes.h>
#include <stdio.h>

#include "node/member/member_internal.h"
#include "proto/wire.h"
#include "sim/client_internal.h"
#include "sim/operator_internal.h"

enum {
    EPISODES = 7,
    /* Longer than any node waits before it dials an address again. */
    DIALED_MS = 3000,
};

unsigned operator_weaken_named(const char *name)
{
    static const struct world_rule rules[] = {
        {"peer-majority", HISTORY_WEAKEN_MAJORITY}, {"disputes", HISTORY_WEAKEN_DISPUTES},
        {"askers", HISTORY_WEAKEN_ASKERS},          {"listens", HISTORY_WEAKEN_LISTENS},
        {"copy-asks", HISTORY_WEAKEN_COPY_ASKS},
    };
    return world_find_rule(rules, sizeof rules / sizeof rules[0], name);
}

static unsigned bit_of(const struct machine *m)
{
    return 1U << m->node->number;
}

/* Starts all machines with the full list, one after the other. */
static void start_all(struct site *s)
{
    struct machine *first = site_any_machine(s);
    for (size_t i = 0; i < MACHINES; i++) {
        machine_start(machine_after(first, i), ALL_PEERS);
        site_run(s, 0, 2000);
    }
}

static void stop_all(struct site *s)
{
    for (size_t i = 0; i < MACHINES; i++) {
        machine_stop(&s->machines[i]);
    }
}

/* Gives 'm' a directory that has run alone, is restored from 'source', or is a copy of it. */
static void give_other_history(struct machine *m, const struct fake_disk *source, bool may_copy)
{
    struct site *s = m->site;
    if (may_copy && site_one_in(s, 3)) {
        machine_give(m, site_copy_disk(s, source));
    } else if (site_one_in(s, 2)) {
        machine_give(m, site_restore_disk(s, source, m->node->name));
    } else {
        machine_give(m, site_empty_disk(s));
        m->is_hidden = true;
        machine_start(m, NO_PEERS);
        site_run(s, 300, 500);
        machine_stop(m);
        m->is_hidden = false;
    }
}

static void run_alone_again(struct site *s)
{
    machine_stop(machine_after(s->own, 1));
    machine_stop(machine_after(s->own, 2));
    machine_start(s->own, NO_PEERS);
}

/* --- episodes of a standalone node --- */

static void join_three_histories(struct site *s)
{
    stop_all(s);
    for (size_t i = 1; i < MACHINES; i++) {
        give_other_history(machine_after(s->own, i), s->own->node->disk, !s->has_had_members);
    }
    start_all(s);
    site_run_with_faults(s);
    run_alone_again(s);
}

/* An empty node joins either history, which then has a majority. */
static void join_two_histories(struct site *s)
{
    struct machine *other = machine_after(s->own, site_one_in(s, 2) ? 1 : 2);
    struct machine *empty = machine_after(other, machine_after(other, 1) == s->own ? 2 : 1);
    stop_all(s);
    give_other_history(other, s->own->node->disk, true);
    machine_give(empty, site_empty_disk(s));
    machine_start(s->own, ALL_PEERS);
    machine_start(other, ALL_PEERS);
    site_run(s, 0, DIALED_MS);
    /* A node that has had members would add it, and the correction would have to remove it. */
    if (!s->has_had_members) {
        machine_start(empty, ALL_PEERS);
    }
    site_run(s, DIALED_MS, 2 * DIALED_MS);
    run_alone_again(s);
}

/* The new node's directory is not empty, which must not disturb the running one. */
static void add_used_directory(struct site *s)
{
    struct machine *other = machine_after(s->own, 1);
    machine_start(s->own, NO_PEERS);
    site_await_service(s);
    give_other_history(other, s->own->node->disk, true);
    s->own->must_serve = true;
    machine_start(other, site_one_in(s, 2) ? ALL_PEERS : bit_of(other) | bit_of(s->own));
    site_run(s, DIALED_MS, 2 * DIALED_MS);
    s->own->must_serve = false;
    machine_stop(other);
}

static void break_only_log(struct site *s)
{
    struct machine *m = s->own;
    bool is_local = member_state(m->node->member) == MEMBER_STANDALONE;
    machine_stop(m);
    struct fake_disk *intact =
        machine_exchange(m, site_break_log(s, m->node->disk, is_local ? "wal" : "raft"));
    s->world->may_refuse = true;
    m->served_count = 0;
    machine_start(m, NO_PEERS);
    site_run(s, 1000, DIALED_MS);
    if (m->served_count == 0) {
        s->counts->refused_starts++;
        machine_give(m, intact);
    } else {
        fake_disk_destroy(intact); /* the harm has hit no record that was needed */
    }
    s->world->may_refuse = false;
    s->world->counts.fail_stops = 0;
    machine_start(m, NO_PEERS);
}

static void change_level(struct site *s)
{
    bool is_local = member_state(s->own->node->member) == MEMBER_STANDALONE;
    site_set_level(s, is_local ? WAL_LEVEL_BYRL : WAL_LEVEL_SYNC);
    machine_start(s->own, s->has_had_members ? ALL_PEERS : NO_PEERS);
}

static void keep_copy(struct site *s)
{
    if (s->old_copy_count < sizeof s->old_copies / sizeof s->old_copies[0]) {
        machine_stop(s->own);
        s->old_copies[s->old_copy_count++] = site_copy_disk(s, s->own->node->disk);
        machine_start(s->own, s->own->node->peer_set);
    }
}

static void grow(struct site *s)
{
    keep_copy(s);
    /* The first node has its final list from the beginning, or gets it at the end. */
    machine_start(s->own, site_one_in(s, 2) ? ALL_PEERS : NO_PEERS);
    for (size_t i = 1; i < MACHINES; i++) {
        struct machine *m = machine_after(s->own, i);
        machine_give(m, site_empty_disk(s));
        machine_start(m, i == 1 && site_one_in(s, 2) ? bit_of(m) | bit_of(s->own) : ALL_PEERS);
        site_set_level(s, WAL_LEVEL_BYRL);
        keep_copy(s);
        site_change(s, MEMBER_PROMOTE, m);
    }
    s->is_cluster = true;
    s->has_had_members = true;
    site_await_service(s);
    start_all(s);
}

/* --- episodes of a cluster --- */

static void replace_disk(struct machine *m)
{
    machine_give(m, site_empty_disk(m->site));
    machine_start(m, ALL_PEERS);
}

static void empty_one(struct site *s)
{
    struct machine *m = site_any_machine(s);
    if (site_one_in(s, 2)) {
        /* Without --peers it cannot ask, and learns of the cluster when a member dials it. */
        machine_give(m, site_empty_disk(s));
        machine_start(m, NO_PEERS);
        site_run(s, 1000, 3 * DIALED_MS);
    }
    replace_disk(m);
}

static void start_recent_copy(struct site *s)
{
    struct machine *m = site_any_machine(s);
    machine_stop(m);
    struct fake_disk *copy = site_copy_disk(s, m->node->disk);
    machine_start(m, ALL_PEERS);
    site_await_service(s);
    site_run(s, DIALED_MS, DIALED_MS);
    machine_give(m, copy);
    machine_start(m, ALL_PEERS);
}

/* The first node gets its directory from before or during the growth back. */
static void start_copy_from_growth(struct site *s)
{
    size_t stage = random_below(&s->world->random, s->old_copy_count);
    struct machine *m = &s->machines[s->world->seed % MACHINES];
    struct fake_disk *current = machine_exchange(m, site_copy_disk(s, s->old_copies[stage]));
    if (stage == 0 && site_one_in(s, 2)) {
        stop_all(s);
        start_all(s);
        site_run_with_faults(s);
    } else {
        machine_start(m, site_one_in(s, 2) ? ALL_PEERS : NO_PEERS);
        site_run(s, DIALED_MS, 3 * DIALED_MS);
    }
    machine_give(m, current);
    machine_start(m, ALL_PEERS);
}

/* A stopped member is filled with a copy of a running one. The third may be down meanwhile, so that
 * it has no link to the original when it meets the copy. */
static void copy_running_member(struct site *s)
{
    struct machine *original = site_any_machine(s);
    struct machine *m = machine_after(original, site_one_in(s, 2) ? 1 : 2);
    struct machine *third = machine_after(m, machine_after(m, 1) == original ? 2 : 1);
    uint64_t id = member_hard(original->node->member)->directory_id;
    bool stops_third = site_one_in(s, 2);
    if (stops_third) {
        machine_stop(third);
    }
    struct fake_disk *current = machine_exchange(m, site_copy_disk(s, original->node->disk));
    machine_start(m, site_one_in(s, 2) ? ALL_PEERS : NO_PEERS);
    site_run(s, 0, DIALED_MS);
    if (stops_third) {
        machine_start(third, ALL_PEERS);
    }
    site_run(s, DIALED_MS, 2 * DIALED_MS);
    if (!original->node->up || member_hard(original->node->member)->directory_id != id) {
        world_fail(s->world, "a copy has evicted %s", original->node->name);
    }
    machine_give(m, current);
    machine_start(m, ALL_PEERS);
}

static void restore_some(struct site *s)
{
    struct fake_disk *current[MACHINES] = {0};
    struct machine *first = site_any_machine(s);
    size_t count = (size_t)random_between(&s->world->random, 1, MACHINES);
    bool stops_all = site_one_in(s, 2);
    if (stops_all) {
        stop_all(s);
    }
    for (size_t i = 0; i < count; i++) {
        struct machine *m = machine_after(first, i);
        machine_stop(m);
        current[i] = machine_exchange(m, site_restore_disk(s, m->node->disk, m->node->name));
        machine_start(m, ALL_PEERS);
        site_run(s, 0, DIALED_MS);
    }
    for (size_t i = count; i < MACHINES && stops_all; i++) {
        machine_start(machine_after(first, i), ALL_PEERS);
    }
    site_run_with_faults(s);
    for (size_t i = 0; i < count; i++) {
        machine_give(machine_after(first, i), current[i]);
        machine_start(machine_after(first, i), ALL_PEERS);
    }
    if (count == 1 && site_one_in(s, 2)) {
        replace_disk(first);
    }
}

static void swap_two(struct site *s)
{
    struct machine *a = site_any_machine(s);
    struct machine *b = machine_after(a, 1);
    for (unsigned times = 0; times < 2; times++) {
        machine_stop(a);
        a->node->disk = machine_exchange(b, a->node->disk);
        machine_start(a, ALL_PEERS);
        machine_start(b, ALL_PEERS);
        site_run_with_faults(s);
    }
}

static void break_one_log(struct site *s)
{
    struct machine *m = site_any_machine(s);
    machine_stop(m);
    machine_give(m, site_break_log(s, m->node->disk, site_one_in(s, 3) ? "wal" : "raft"));
    s->world->may_refuse = true;
    machine_start(m, ALL_PEERS);
    s->world->may_refuse = false;
    if (!m->node->up) {
        s->counts->refused_starts++;
        replace_disk(m);
    }
}

static void give_wrong_peers(struct site *s)
{
    for (size_t i = 0; i < MACHINES; i++) {
        struct machine *m = &s->machines[i];
        machine_start(m, site_one_in(s, 2) ? NO_PEERS : bit_of(m) | bit_of(machine_after(m, 1)));
    }
    site_run_with_faults(s);
    site_await_service(s);
    start_all(s);
}

/* The remaining node keeps its --peers, and must not wait for them. */
static void shrink(struct site *s)
{
    s->own = site_any_machine(s);
    site_transfer(s, s->own);
    for (size_t i = 1; i < MACHINES; i++) {
        site_change(s, MEMBER_REMOVE, machine_after(s->own, i));
        machine_stop(machine_after(s->own, i));
    }
    s->is_cluster = false;
    site_await_service(s);
    machine_start(s->own, ALL_PEERS);
}

/* --- one seed --- */

static const struct episode_kind {
    const char *name;
    void (*play)(struct site *s);
    bool needs_cluster;
} kinds[] = {
    {"three histories", join_three_histories, false},
    {"two histories and an empty node", join_two_histories, false},
    {"a used directory added", add_used_directory, false},
    {"the only log broken", break_only_log, false},
    {"another WAL level", change_level, false},
    {"growth", grow, false},
    {"a directory emptied", empty_one, true},
    {"a recent copy", start_recent_copy, true},
    {"a copy from the growth", start_copy_from_growth, true},
    {"a copy of a running member", copy_running_member, true},
    {"restores", restore_some, true},
    {"directories swapped", swap_two, true},
    {"one log broken", break_one_log, true},
    {"wrong peers", give_wrong_peers, true},
    {"shrinking", shrink, true},
};

enum { KIND_COUNT = sizeof kinds / sizeof kinds[0] };
_Static_assert((int)KIND_COUNT <= (int)OPERATOR_EPISODE_KINDS_MAX, "each kind has a counter");

static void create_database(struct site *s)
{
    struct buf body = {0};
    s->own->is_hidden = true;
    machine_start(s->own, NO_PEERS);
    wire_put_str(&body, 1, "sim");
    site_propose(s, COMMAND_CREATE_DATABASE, buf_bytes(&body));
    buf_reset(&body);
    client_put_definition(&body);
    site_propose(s, COMMAND_CREATE_TABLE, buf_bytes(&body));
    buf_reset(&body);
    wire_put_str(&body, 1, "ts.wal.checkpoint_interval");
    wire_put_str(&body, 2, site_one_in(s, 2) ? "3s" : "1h");
    site_propose(s, COMMAND_SET_SETTING, buf_bytes(&body));
    buf_deinit(&body);
    s->own->is_hidden = false;
    site_await_service(s);
}

static void play_episode(struct site *s, size_t number)
{
    size_t kind = 0;
    bool must_grow = number == EPISODES / 2 && !s->has_had_members;
    do {
        kind = random_below(&s->world->random, KIND_COUNT);
    } while (kinds[kind].needs_cluster != s->is_cluster || (must_grow && kinds[kind].play != grow));
    world_say(s->world, "episode: %s", kinds[kind].name);
    kinds[kind].play(s);
    site_await_service(s);
    s->counts->episodes[kind]++;
}

void operator_play(const struct world_options *options, struct operator_counts *counts)
{
    struct site *s = mem_zalloc(sizeof *s);
    s->world = world_create(&(struct world_options){.versions = WORLD_NEWEST,
                                                    .seed = options->seed,
                                                    .verbose = options->verbose,
                                                    .calm = true,
                                                    .is_operated = true,
                                                    .nodes = MACHINES,
                                                    .weaken = options->weaken,
                                                    .weaken_history = options->weaken_history});
    s->counts = counts;
    for (size_t i = 0; i < MACHINES; i++) {
        s->machines[i] = (struct machine){.site = s, .node = &s->world->nodes[i]};
    }
    s->own = &s->machines[options->seed % MACHINES];
    create_database(s);
    for (size_t i = 0; i < EPISODES; i++) {
        play_episode(s, i);
    }
    world_destroy(s->world);
    for (size_t i = 0; i < s->old_copy_count; i++) {
        fake_disk_destroy(s->old_copies[i]);
    }
    mem_free(s);
}

void operator_print(const struct operator_counts *c)
{
    (void)printf("served writes %" PRIu64 " reads %" PRIu64 "; refused requests %" PRIu64
                 " starts %" PRIu64 "; episodes:",
                 c->writes, c->reads, c->refusals, c->refused_starts);
    for (size_t i = 0; i < KIND_COUNT; i++) {
        (void)printf(" %s %" PRIu64 "%c", kinds[i].name, c->episodes[i],
                     i + 1 < KIND_COUNT ? ',' : '\n');
    }
}
