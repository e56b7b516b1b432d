/* SPDX-License-Identifier: Apache-2.0 */
/* The simulator's main loop. It runs all work that is due, and then advances virtual time to the
 * next event. A run injects faults, heals them, waits for convergence, and checks the nodes before
 * and after restarting them all. */
#include "sim/world.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "node/member/member_weaken.h"
#include "sim/clock_leaps.h"
#include "sim/read_replicas.h"
#include "sim/retirer.h"
#include "sim/tier/tier_script.h"
#include "sql/session/sql_trial.h"
#include "tsdb/catalog/ended_set.h"

enum {
    FAULT_SECONDS = 30, /* minimum fault phase; extended until the seed has done enough */
    FAULT_SECONDS_MAX = 150,
    HEAL_SECONDS = 16,
    EPISODE_HEAL_SECONDS = 4, /* after one sickness in a calm world */
    EXTRA_SECONDS = 60,       /* a lagging node that makes no progress for this long is stuck */
    EXTRA_SECONDS_MAX = 600,
    COMMITS_MIN = 1000,
    CRASHES_MIN = 5,
    /* Most seeds of the SQL workload are short, because SQL is expensive and its races need no long
     * history. */
    SHORT_FAULT_SECONDS = 6,
    SHORT_HEAL_SECONDS = 1,
    SHORT_COMMITS_MIN = 120,
    LONG_SEED_PERIOD = 61,
    TIER_FAULT_SECONDS = 12,
    TIER_FAULT_SECONDS_MAX = 30,
};

void world_fail(struct world *w, const char *format, ...)
{
    (void)fflush(stdout);
    (void)fprintf(stderr, "seed %" PRIu64 " FAILED at %" PRIu64 ".%06" PRIu64 " s: ", w->seed,
                  w->now_us / WORLD_SECOND, w->now_us % WORLD_SECOND);
    va_list args;
    va_start(args, format);
    (void)vfprintf(stderr, format, args);
    va_end(args);
    const char *mode = w->tiering != NULL ? " --tier" : "";
    (void)fprintf(stderr, "\nreplay: simulator --first %" PRIu64 " --seeds 1%s", w->seed,
                  w->shop != NULL ? " --tables" : mode);
    if (w->clock_leaps != NULL) {
        (void)fprintf(stderr, " --clocks --nodes %zu", w->node_count - w->replica_count);
    }
    if (w->sick) {
        (void)fprintf(stderr, " --sick --nodes %zu", w->node_count - w->replica_count);
    }
    if (w->retirer != NULL) {
        (void)fputs(" --ended", stderr);
    }
    if (w->downsampler != NULL) {
        (void)fputs(" --rollups", stderr);
    }
    if (w->disaster != NULL) {
        (void)fputs(" --recovery", stderr);
    } else if (w->is_operated) {
        (void)fputs(" --operator", stderr);
    } else if (w->replica_count > 0) {
        (void)fprintf(stderr, " --replicas %zu", w->replica_count);
    }
    (void)fputs(w->slow_links ? " --slow-links --verbose\n" : " --verbose\n", stderr);
    abort();
}

void world_say(struct world *w, const char *format, ...)
{
    if (!w->verbose) {
        return;
    }
    (void)fprintf(stderr, "%9.6f ---- ", (double)w->now_us / (double)WORLD_SECOND);
    va_list args;
    va_start(args, format);
    (void)vfprintf(stderr, format, args);
    va_end(args);
    (void)fputc('\n', stderr);
}

bool world_is_healing(const struct world *w)
{
    return w->now_us >= w->fault_end_us;
}

bool world_is_scripted(const struct world *w)
{
    return w->disaster != NULL || w->is_operated;
}

int64_t world_wall_us(const struct world *w)
{
    if (w->clock_leaps != NULL) { /* far from 1970, so that a clock can be years behind */
        return (WORLD_TIER_EPOCH_S * (int64_t)WORLD_SECOND) + (int64_t)w->now_us;
    }
    return w->tiering == NULL ? (int64_t)w->now_us
                              : (WORLD_TIER_EPOCH_S * (int64_t)WORLD_SECOND) +
                                    ((int64_t)w->now_us * WORLD_TIER_SPEED);
}

struct fake_disk *world_copy_disk(const struct fake_disk *disk, uint64_t entropy_seed)
{
    struct fake_disk *copy = fake_disk_create(entropy_seed);
    struct fake_disk_image *image = fake_disk_snapshot(disk);
    fake_disk_restore(copy, image);
    fake_disk_image_free(image);
    return copy;
}

void world_trace(struct world *w, uint64_t what, uint64_t a, uint64_t b)
{
    const uint64_t values[] = {w->now_us, what, a, b};
    for (size_t i = 0; i < sizeof values / sizeof values[0]; i++) {
        w->trace = (w->trace ^ values[i]) * UINT64_C(0x9E3779B97F4A7C15);
        w->trace ^= w->trace >> 29;
    }
}

static const struct fake_net_options calm_network = {
    .fifo = true,
    .delay_min_us = 200,
    .delay_max_us = 400,
    .connect_timeout_us = 200 * WORLD_MS,
    .break_us = 1000 * WORLD_MS,
};

static struct fake_net_options draw_network(struct random *r)
{
    struct fake_net_options o = {
        /* In order, like TCP; other seeds test the defenses against reordering. */
        .fifo = random_chance(r, 3, 4),
        .delay_min_us = 200,
        .delay_max_us = random_between(r, 500, 8000),
        .slow_max_us = random_between(r, 10, 400) * WORLD_MS,
        .slow_per_million = (uint32_t)random_between(r, 0, 5000),
        .loss_per_million = (uint32_t)random_between(r, 0, 10000),
        .connect_timeout_us = 200 * WORLD_MS,
        .break_us = random_between(r, 300, 3000) * WORLD_MS,
    };
    o.duplicate_per_million = o.fifo ? 0 : (uint32_t)random_between(r, 0, 10000);
    return o;
}

unsigned world_find_rule(const struct world_rule *rules, size_t count, const char *name)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(rules[i].name, name) == 0) {
            return rules[i].rule;
        }
    }
    return 0;
}

unsigned world_weaken_named(const char *name)
{
    static const struct world_rule rules[] = {
        {"votes", WEAKEN_VOTES},
        {"appends", WEAKEN_APPENDS},
        {"rollbacks", WORLD_WEAKEN_ROLLBACKS},
        {"wipes", WORLD_WEAKEN_WIPES},
        {"repair", WORLD_WEAKEN_REPAIR},
        {"apply", WEAKEN_APPLY},
        {"copies", WEAKEN_COPIES},
        {"fail-stop", WEAKEN_FAIL_STOP},
        {"sessions", WEAKEN_SESSIONS},
        {"checkpoints", WEAKEN_CHECKPOINTS},
        {"cuts", WEAKEN_CUTS},
        {"majority", WEAKEN_MAJORITY},
        {"clean-stop", WEAKEN_CLEAN_STOP},
        {"answers", WORLD_WEAKEN_ANSWERS},
        {"room", WEAKEN_ROOM},
        {"leader-gone", WEAKEN_LEADER_GONE},
        {"eras", WEAKEN_ERAS},
        {"alone", WEAKEN_ALONE},
        {"forming", WEAKEN_FORMING},
        {"promises", WEAKEN_PROMISES},
        {"told", WEAKEN_TOLD},
        {"found", WEAKEN_FOUND},
        {"refusals", WEAKEN_REFUSALS},
        {"doubt", WEAKEN_DOUBT},
        {"lost-acks", WEAKEN_LOST_ACKS},
        {"clock", WEAKEN_CLOCK},
        {"changes", WORLD_WEAKEN_CHANGES},
        {"transactions", WORLD_WEAKEN_TRANSACTIONS},
        {"conflicts", WORLD_WEAKEN_CONFLICTS},
    };
    return world_find_rule(rules, sizeof rules / sizeof rules[0], name);
}

unsigned world_weaken_state_named(const char *name)
{
    static const struct world_rule rules[] = {
        {"fencing", TSDB_WEAKEN_FENCING},
        {"fenced-repeats", TSDB_WEAKEN_FENCED_REPEATS},
        {"stored-leases", TSDB_WEAKEN_STORED_LEASES},
        {"time-marks", TSDB_WEAKEN_TIME_TOMBSTONES},
        {"time-conflicts", TSDB_WEAKEN_TIME_CONFLICTS},
        {"row-versions", TSDB_WEAKEN_ROW_VERSIONS},
        {"claims", TSDB_WEAKEN_RESERVATIONS},
        {"old-checks", TSDB_WEAKEN_OLD_CHECKS},
        {"table-versions", TSDB_WEAKEN_TABLE_VERSIONS},
        {"stored-closures", TSDB_WEAKEN_STORED_CLOSURES},
        {"stored-counters", TSDB_WEAKEN_STORED_COUNTERS},
        {"rollup-advance", TSDB_WEAKEN_ROLLUP_ADVANCE},
        {"rollup-clearing", TSDB_WEAKEN_ROLLUP_CLEARING},
        {"rollup-order", TSDB_WEAKEN_ROLLUP_ORDER},
        {"rollup-empty", TSDB_WEAKEN_ROLLUP_EMPTY},
        {"rollup-levels", TSDB_WEAKEN_ROLLUP_LEVELS},
        {"rollup-hold", TSDB_WEAKEN_ROLLUP_HOLD},
        {"rollup-cutoff", TSDB_WEAKEN_ROLLUP_CUTOFF},
        {"rollup-frozen", TSDB_WEAKEN_ROLLUP_FROZEN},
        {"rollup-late", TSDB_WEAKEN_ROLLUP_LATE},
        {"ended-waking", ENDED_WEAKEN_WAKING},
        {"ended-unreadable", ENDED_WEAKEN_UNREADABLE},
        {"ended-written", ENDED_WEAKEN_WRITTEN},
        {"ended-dead", ENDED_WEAKEN_DEAD},
        {"ended-merges", ENDED_WEAKEN_MERGES},
        {"ended-merge-pause", ENDED_WEAKEN_MERGE_PAUSE},
        {"ended-deletes", ENDED_WEAKEN_DELETES},
        {"ended-bounds", ENDED_WEAKEN_BOUNDS},
        {"ended-twins", ENDED_WEAKEN_TWINS},
    };
    return world_find_rule(rules, sizeof rules / sizeof rules[0], name);
}

unsigned world_weaken_sql_named(const char *name)
{
    static const struct world_rule rules[] = {
        {"rechecks", SQL_WEAKEN_RECHECKS},
        {"closures", SQL_WEAKEN_CLOSURES},
    };
    return world_find_rule(rules, sizeof rules / sizeof rules[0], name);
}

static bool is_short(const struct world *w, bool has_shop)
{
    return has_shop && !w->calm && w->seed % LONG_SEED_PERIOD != 0;
}

static void plan_times(struct world *w, const struct world_options *options)
{
    bool is_brief = is_short(w, options->tables);
    uint64_t fault_seconds = is_brief ? SHORT_FAULT_SECONDS : FAULT_SECONDS;
    uint64_t heal_seconds = is_brief || options->tier ? SHORT_HEAL_SECONDS : HEAL_SECONDS;
    w->now_us = options->parent != NULL ? options->parent->now_us : WORLD_SECOND;
    w->fault_end_us =
        w->now_us + ((options->tier ? TIER_FAULT_SECONDS : fault_seconds) * WORLD_SECOND);
    w->end_us = w->fault_end_us + (heal_seconds * WORLD_SECOND);
}

static void open_nodes(struct world *w, const struct world_options *options)
{
    w->data_dir = options->data_dir != NULL ? options->data_dir : "/data";
    for (size_t i = 0; i < w->node_count; i++) {
        node_open(w, i);
        if (options->parent != NULL) {
            fake_disk_destroy(w->nodes[i].disk);
            w->nodes[i].disk = options->disks[i];
            w->cut_max = options->parent->cut_max;
            w->nodes[i].snapshot_index = options->parent->nodes[i].snapshot_index;
        }
    }
    for (size_t i = 0; i < w->node_count && !w->is_operated; i++) {
        node_start(&w->nodes[i]);
    }
}

struct world *world_create(const struct world_options *options)
{
    struct world *w = mem_zalloc(sizeof *w);
    w->seed = options->seed;
    w->weaken = options->weaken;
    w->weaken_state = options->weaken_state;
    w->random = random_seeded(w->seed * 2654435761U + (options->parent != NULL ? 19 : 17));
    w->verbose = options->verbose;
    w->calm = options->calm;
    w->sick = options->sick;
    w->weaken_health = options->weaken_health;
    w->weaken_succession = options->weaken_succession;
    w->weaken_history = options->weaken_history;
    w->is_operated = options->is_operated;
    w->versions = options->versions;
    w->discards = !w->calm && !options->tier && w->seed % 8 == 2;
    w->cache_size = options->cache_size;
    w->grace_ms = w->calm || w->seed % 3 != 0 ? 10000 : 700;
    plan_times(w, options);
    w->replica_count = options->replicas;
    w->node_count = (options->nodes != 0 ? options->nodes : 3) + w->replica_count;
    CHECK(w->node_count <= WORLD_NODES_MAX);
    w->power_fails = w->node_count > 1 || w->seed % 2 == 0;
    w->log_keep = random_between(&w->random, 1, 200);
    w->part_size = random_chance(&w->random, 1, 2) ? random_between(&w->random, 100, 400) : 0;
    w->checkpoint_step = w->seed % 4 == 0 ? 1 + w->seed % 97 : 0;
    /* With the production value, few nodes need a snapshot. */
    w->log_keep = w->seed % 8 == 4 ? 0 : w->log_keep;
    if (options->fixed_sizes) {
        w->log_keep = 1;
        w->part_size = 200;
        w->checkpoint_step = 0;
    }
    struct fake_net_options net = w->calm ? calm_network : draw_network(&w->random);
    w->slow_links = options->slow_links;
    if (w->slow_links) {
        net.delay_min_us = random_between(&w->random, 5, 40) * WORLD_MS;
        net.delay_max_us += net.delay_min_us;
        net.bytes_per_second = (uint64_t)256 * LIMIT_KIB << random_between(&w->random, 0, 5);
    }
    w->net = fake_net_create(w->node_count, random_u64(&w->random), &net);
    upgrader_open(w);
    read_replicas_open(w);
    tiering_open(w, options);
    clock_leaps_open(w, options->clocks);
    open_nodes(w, options);
    clients_open(w);
    leveler_open(w);
    aging_open(w, options->aging);
    retirer_open(w, options->ended);
    archivist_open(w, options->archive);
    ledger_open(w, options->transactions);
    bank_open(w, options->transactions);
    downsampler_open(w, options->rollups);
    lockers_open(w, options->locks);
    shop_open(w, options);
    w->chaos_us = w->calm ? UINT64_MAX : w->now_us + 2 * WORLD_SECOND;
    return w;
}

void world_destroy(struct world *w)
{
    for (size_t i = 0; i < w->node_count; i++) {
        node_close(&w->nodes[i]); /* completes the clients' pending requests */
    }
    clients_close(w);
    leveler_close(w);
    upgrader_close(w);
    read_replicas_close(w);
    clock_leaps_close(w);
    aging_close(w);
    retirer_close(w);
    archivist_close(w);
    ledger_close(w);
    bank_close(w);
    downsampler_close(w);
    lockers_close(w);
    shop_close(w);
    tiering_close(w);
    fake_net_destroy(w->net);
    mem_free(w->leader_of_term);
    mem_free(w->manifest_of_index);
    mem_free(w->term_of_index);
    mem_free(w);
}

static bool deliver(struct world *w)
{
    struct fake_net_event event;
    if (!fake_net_deliver(w->net, w->now_us, &event)) {
        return false;
    }
    node_event(&w->nodes[event.node], &event);
    return true;
}

/* Runs everything that is due at the current time, until nothing is left. */
static void run_due(struct world *w)
{
    bool more = true;
    for (unsigned rounds = 0; more; rounds++) {
        if (rounds > 100000) {
            world_fail(w, "something is due for ever");
        }
        more = deliver(w);
        for (size_t i = 0; i < w->node_count; i++) {
            more |= node_run(&w->nodes[i]);
        }
        more |= !world_is_scripted(w) && clients_run(w);
        more |= connections_run(w);
        more |= shop_run(w);
        more |= tiering_run(w);
        more |= !world_is_scripted(w) && read_replicas_run(w);
    }
}

static uint64_t earliest(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t next_us(struct world *w)
{
    uint64_t at = fake_net_next_us(w->net);
    for (size_t i = 0; i < w->node_count; i++) {
        at = earliest(at, node_next_us(&w->nodes[i]));
    }
    at = earliest(at, connections_next_us(w));
    if (world_is_scripted(w)) {
        return at <= w->now_us ? w->now_us + 1 : at;
    }
    at = earliest(at, clients_next_us(w));
    at = earliest(at, chaos_next_us(w));
    at = earliest(at, leveler_next_us(w));
    at = earliest(at, upgrader_next_us(w));
    at = earliest(at, aging_next_us(w));
    at = earliest(at, retirer_next_us(w));
    at = earliest(at, archivist_next_us(w));
    at = earliest(at, ledger_next_us(w));
    at = earliest(at, bank_next_us(w));
    at = earliest(at, downsampler_next_us(w));
    at = earliest(at, lockers_next_us(w));
    at = earliest(at, shop_next_us(w));
    at = earliest(at, tiering_next_us(w));
    at = earliest(at, read_replicas_next_us(w));
    return at <= w->now_us ? w->now_us + 1 : at;
}

void world_run_for(struct world *w, uint64_t us)
{
    uint64_t until_us = w->now_us + us;
    for (;;) {
        run_due(w);
        if (w->now_us >= until_us) {
            return;
        }
        w->now_us = earliest(next_us(w), until_us);
    }
}

/* Extends the fault phase of a seed that has had too few commits or faults so far. */
static void extend(struct world *w)
{
    const struct world_counts *c = &w->counts;
    bool enough = w->calm || (c->commits >= COMMITS_MIN && c->crashes >= CRASHES_MIN &&
                              (c->damages >= 1 || w->node_count == 1));
    if (is_short(w, w->shop != NULL)) {
        enough = c->commits >= SHORT_COMMITS_MIN && c->crashes >= 1;
    }
    uint64_t limit_us = (1 + FAULT_SECONDS_MAX) * WORLD_SECOND;
    if (w->tiering != NULL) {
        enough = w->calm || (w->tier_counts.cooled >= 4 && c->crashes >= 2);
        limit_us = (1 + TIER_FAULT_SECONDS_MAX) * WORLD_SECOND;
    }
    if (!enough && w->now_us >= w->fault_end_us && w->fault_end_us < limit_us) {
        w->fault_end_us += WORLD_SECOND;
        w->end_us += WORLD_SECOND;
    }
}

static void check_all(struct world *w)
{
    check_end(w);
    upgrader_check_end(w);
    clients_check(w);
    ledger_check_end(w);
    retirer_check_end(w);
    clock_leaps_check_end(w);
    bank_check_end(w);
    downsampler_check_end(w);
    lockers_check_end(w);
    shop_check_end(w);
    tiering_check_end(w);
}

static bool is_settled(const struct world *w)
{
    return clients_are_settled(w) && shop_is_settled(w) && read_replicas_are_settled(w);
}

/* Checks durability: crashes and restarts all nodes, which must recover everything that they had
 * applied. */
static void check_disks(struct world *w)
{
    uint64_t applied = member_status(w->nodes[0].member).applied_index;
    world_say(w, "all start again");
    for (size_t i = 0; i < w->node_count; i++) {
        node_crash(&w->nodes[i], w->power_fails);
        node_start(&w->nodes[i]);
    }
    uint64_t limit_us = w->now_us + EXTRA_SECONDS * WORLD_SECOND;
    while (!is_settled(w) || !check_is_converged(w) ||
           member_status(w->nodes[0].member).applied_index < applied) {
        if (w->now_us >= limit_us) {
            check_end(w); /* reports what has not converged */
            world_fail(w, "not converged %u s after all were started again", EXTRA_SECONDS);
        }
        run_due(w);
        w->now_us = earliest(next_us(w), limit_us);
    }
    check_all(w);
}

/* Returns the deadline for convergence. It moves while the slowest node makes progress, because
 * catching up is slow with small log fragments or checkpoint steps. */
static uint64_t convergence_limit_us(struct world *w)
{
    uint64_t lowest = UINT64_MAX;
    for (size_t i = 0; i < w->node_count && w->now_us >= w->end_us; i++) {
        const struct node *n = &w->nodes[i];
        uint64_t applied = n->up ? member_status(n->member).applied_index : 0;
        lowest = applied < lowest && !n->is_away ? applied : lowest;
    }
    if (lowest != UINT64_MAX && lowest > w->lowest_applied) {
        w->lowest_applied = lowest;
        w->moved_us = w->now_us;
    }
    uint64_t from_us = w->moved_us > w->end_us ? w->moved_us : w->end_us;
    return earliest(from_us + EXTRA_SECONDS * WORLD_SECOND,
                    w->end_us + EXTRA_SECONDS_MAX * WORLD_SECOND);
}

static void run_timed(struct world *w, bool healed)
{
    archivist_run(w);
    lockers_run(w);
    if (!healed) {
        chaos_run(w);
        leveler_run(w);
        upgrader_run(w);
        clock_leaps_run(w);
        aging_run(w);
        retirer_run(w);
        ledger_run(w);
        bank_run(w);
        downsampler_run(w);
    }
}

void world_run(struct world *w)
{
    bool healed = false;
    if (w->calm) {
        w->fault_end_us = w->now_us;
        w->end_us = w->now_us + (w->sick ? EPISODE_HEAL_SECONDS : HEAL_SECONDS) * WORLD_SECOND;
    }
    for (;;) {
        run_due(w);
        if (!healed) {
            extend(w);
        }
        uint64_t limit_us = convergence_limit_us(w);
        if (!healed && world_is_healing(w)) {
            healed = true;
            chaos_heal(w);
            clock_leaps_heal(w);
            upgrader_heal(w);
            read_replicas_heal(w);
            tier_script_end_seed(w);
            continue;
        }
        if (healed && w->now_us >= w->end_us && is_settled(w) && check_is_converged(w)) {
            if (!read_replicas_return(w)) {
                break;
            }
            w->lowest_applied = 0;
            continue;
        }
        if (w->now_us >= limit_us) {
            check_end(w); /* reports what has not converged */
            world_fail(w, "not converged %" PRIu64 " s after the faults ended",
                       (w->now_us - w->fault_end_us) / WORLD_SECOND);
        }
        uint64_t at = next_us(w);
        if (!healed && at > w->fault_end_us) {
            at = w->fault_end_us;
        }
        w->now_us = earliest(at, limit_us);
        run_timed(w, healed);
    }
    check_all(w);
    if (!w->calm) {
        check_disks(w);
    }
}
