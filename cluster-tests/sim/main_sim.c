/* SPDX-License-Identifier: Apache-2.0 */
/* simulator [--first N] [--seeds N] [--share I/N] [--nodes N] [--replicas N] [--weaken RULE]
 * [--tables | --rollups | --tier] [--verbose]: runs the simulation for one seed after another (with
 * --share, only shard I of N) and prints the totals; the first violation ends the run. --nodes 1
 * simulates a standalone node. --weaken disables a safety rule (member_weaken.h): some seed should
 * fail. In the environment, TIDEMARK_SIM_SEEDS and TIDEMARK_SIM_FIRST stand for a missing --seeds
 * and --first. --tables runs the SQL clients of shop.c in place of the other transactions,
 * --rollups the materialized views of downsampler.c, and --tier the cold parts of tier/. --replicas
 * adds read replicas to at least three voters. --slow-links delays and limits all links.
 * --ended makes series retire at every chance. --sick plays the episodes of sickness.h, and in
 * every seventh seed adds its faults to the usual ones. --recovery plays disaster.h instead, and
 * --operator plays operator.h. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "node/member/member_weaken.h"
#include "sim/disaster.h"
#include "sim/operator.h"
#include "sim/sickness.h"
#include "sim/tier/tiering.h"
#include "sim/world.h"

enum { SEEDS_DEFAULT = 500 };

/* The version scenario of each seed. There are five entries, so that the choice is independent of
 * choices made by a seed's low bits. */
static const enum world_versions versions[] = {WORLD_NEWEST, WORLD_UPGRADE, WORLD_MIXED,
                                               WORLD_NEWEST, WORLD_MIGRATION};

static void add(struct world_counts *total, const struct world_counts *one)
{
    total->commits += one->commits;
    total->acked_writes += one->acked_writes;
    total->large_writes += one->large_writes;
    total->acked_deletes += one->acked_deletes;
    total->acked_reads += one->acked_reads;
    total->unknown += one->unknown;
    total->crashes += one->crashes;
    total->power_failures += one->power_failures;
    total->damages += one->damages;
    total->lost_tails += one->lost_tails;
    total->repairs += one->repairs;
    total->hurts += one->hurts;
    total->hurts_repaired += one->hurts_repaired;
    total->wipes += one->wipes;
    total->rollbacks += one->rollbacks;
    total->partitions += one->partitions;
    total->elections += one->elections;
    total->checkpoints += one->checkpoints;
    total->paged_checkpoints += one->paged_checkpoints;
    total->merges += one->merges;
    total->fail_stops += one->fail_stops;
    total->full_disks += one->full_disks;
    total->level_changes += one->level_changes;
    total->removed_series += one->removed_series;
    total->ended_records += one->ended_records;
    total->woken_series += one->woken_series;
    total->aging_writes += one->aging_writes;
    total->tag_changes += one->tag_changes;
    total->expiries += one->expiries;
    total->finalizations += one->finalizations;
    total->crossing_snapshots += one->crossing_snapshots;
    total->transactions += one->transactions;
    total->transaction_reads += one->transaction_reads;
    total->transfers += one->transfers;
    total->conflicts += one->conflicts;
    total->vacuums += one->vacuums;
    total->locked_commits += one->locked_commits;
    total->fenced += one->fenced;
    total->clock_leaps += one->clock_leaps;
    total->clock_holds += one->clock_holds;
    total->clock_accepts += one->clock_accepts;
    total->replica_kills += one->replica_kills;
    total->replica_pauses += one->replica_pauses;
    total->replica_wipes += one->replica_wipes;
    total->replica_snapshots += one->replica_snapshots;
    total->episodes += one->episodes;
    total->sick_leader_changes += one->sick_leader_changes;
    total->replica_reads += one->replica_reads;
}

static void print(const char *label, const struct world_counts *c)
{
    (void)printf("%s: commits %" PRIu64 " acked %" PRIu64 " (large %" PRIu64 ") deletes %" PRIu64
                 " reads %" PRIu64 " unknown %" PRIu64 " elections %" PRIu64 " crashes %" PRIu64
                 " (power %" PRIu64 ") lost tails %" PRIu64 " damages %" PRIu64 " repaired %" PRIu64
                 " (running %" PRIu64 " repaired %" PRIu64 ") wipes %" PRIu64 " rollbacks %" PRIu64
                 " partitions %" PRIu64 " checkpoints %" PRIu64 " (merges %" PRIu64
                 " paged %" PRIu64 ") fail-stops %" PRIu64 " full disks %" PRIu64 " levels %" PRIu64
                 " aging %" PRIu64 " (tags %" PRIu64 " expiries %" PRIu64 " removed series %" PRIu64
                 ") finalized %" PRIu64 " (crossed by snapshot %" PRIu64 ") transactions %" PRIu64
                 " (reads %" PRIu64 ") transfers %" PRIu64 " (refused %" PRIu64 " vacuums %" PRIu64
                 ") locked commits %" PRIu64 " (fenced %" PRIu64 ")\n",
                 label, c->commits, c->acked_writes, c->large_writes, c->acked_deletes,
                 c->acked_reads, c->unknown, c->elections, c->crashes, c->power_failures,
                 c->lost_tails, c->damages, c->repairs, c->hurts, c->hurts_repaired, c->wipes,
                 c->rollbacks, c->partitions, c->checkpoints, c->merges, c->paged_checkpoints,
                 c->fail_stops, c->full_disks, c->level_changes, c->aging_writes, c->tag_changes,
                 c->expiries, c->removed_series, c->finalizations, c->crossing_snapshots,
                 c->transactions, c->transaction_reads, c->transfers, c->conflicts, c->vacuums,
                 c->locked_commits, c->fenced);
}

static void print_replicas(const struct world_counts *c)
{
    (void)printf("read replicas: reads %" PRIu64 " snapshots %" PRIu64
                 "; beside the common faults, kills %" PRIu64 " pauses %" PRIu64 " wipes %" PRIu64
                 "\n",
                 c->replica_reads, c->replica_snapshots, c->replica_kills, c->replica_pauses,
                 c->replica_wipes);
}

static void add_shop(struct shop_counts *total, const struct shop_counts *one)
{
    total->acked += one->acked;
    total->violations += one->violations;
    total->failed += one->failed;
    total->unknown += one->unknown;
    total->definitions += one->definitions;
    total->turns += one->turns;
    total->drawn += one->drawn;
    total->contested += one->contested;
    total->outdated += one->outdated;
    total->reruns += one->reruns;
    total->closures += one->closures;
    total->hidden_tables += one->hidden_tables;
    total->states += one->states;
}

static void print_shop(const struct shop_counts *c)
{
    (void)printf("SQL transactions: acked %" PRIu64 " (with definitions %" PRIu64
                 " under the advisory lock %" PRIu64 ") violations refused %" PRIu64
                 " failed %" PRIu64 " unknown %" PRIu64 "; sequence values %" PRIu64
                 " claims contested %" PRIu64 " (older than a checkpoint %" PRIu64
                 ") reruns %" PRIu64 " closures %" PRIu64 " hidden tables %" PRIu64
                 " states checked %" PRIu64 "\n",
                 c->acked, c->definitions, c->turns, c->violations, c->failed, c->unknown, c->drawn,
                 c->contested, c->outdated, c->reruns, c->closures, c->hidden_tables, c->states);
}

static void add_rollups(struct rollup_counts *total, const struct rollup_counts *one)
{
    total->compared += one->compared;
    total->frozen += one->frozen;
    total->unknown += one->unknown;
    total->stored += one->stored;
    total->changes += one->changes;
    total->overtaken += one->overtaken;
    total->expiries += one->expiries;
}

static void print_rollups(const struct rollup_counts *c)
{
    (void)printf("materialized views: changes %" PRIu64 " overtaken refreshes %" PRIu64
                 " expiries %" PRIu64 "; buckets compared %" PRIu64 " (frozen %" PRIu64
                 ") unknown %" PRIu64 " read from stores %" PRIu64 "\n",
                 c->changes, c->overtaken, c->expiries, c->compared, c->frozen, c->unknown,
                 c->stored);
}

/* The tiering totals, and the numbers of seeds that thawed a part and that deleted an object
 * key. */
struct tier_total {
    struct tier_counts sum;
    uint64_t thawing_seeds, deleting_seeds;
};

static void add_tier(struct tier_total *total, const struct tier_counts *one)
{
    struct tier_counts *sum = &total->sum;
    sum->changes += one->changes;
    sum->unknown += one->unknown;
    sum->queries += one->queries;
    sum->audits += one->audits;
    sum->compared += one->compared;
    sum->cooled += one->cooled;
    sum->thawed += one->thawed;
    sum->deleted += one->deleted;
    sum->fetches += one->fetches;
    sum->outages += one->outages;
    sum->late_requests += one->late_requests;
    sum->damaged_objects += one->damaged_objects;
    sum->backups += one->backups;
    sum->restores += one->restores;
    sum->salvages += one->salvages;
    sum->clones += one->clones;
    total->thawing_seeds += one->thawed > 0 ? 1 : 0;
    total->deleting_seeds += one->deleted > 0 ? 1 : 0;
}

/* Prints the tiering totals. Returns false if too few seeds exercised thawing or deletion. */
static bool print_tier(const struct tier_total *t, uint64_t seed_count)
{
    enum { SEEDS_MIN = 8 };
    const struct tier_counts *c = &t->sum;
    (void)printf(
        "tiering: changes %" PRIu64 " (unknown %" PRIu64 ") queries %" PRIu64
        " checkpoints read %" PRIu64 " rows compared %" PRIu64 "; cooled %" PRIu64
        " fetches %" PRIu64 " thawed %" PRIu64 " (in %" PRIu64 " seeds) deleted %" PRIu64
        " (in %" PRIu64 "); outages %" PRIu64 " late requests %" PRIu64 " damaged objects %" PRIu64
        "; backups %" PRIu64 " restores %" PRIu64 " salvages %" PRIu64 " clones %" PRIu64 "\n",
        c->changes, c->unknown, c->queries, c->audits, c->compared, c->cooled, c->fetches,
        c->thawed, t->thawing_seeds, c->deleted, t->deleting_seeds, c->outages, c->late_requests,
        c->damaged_objects, c->backups, c->restores, c->salvages, c->clones);
    if (seed_count >= SEEDS_MIN &&
        (2 * t->thawing_seeds < seed_count || 2 * t->deleting_seeds < seed_count)) {
        (void)puts("FAILED: fewer than half of the seeds have thawed a part or deleted a key");
        return false;
    }
    return true;
}

static uint64_t number_of(const char *text)
{
    char *end = NULL;
    uint64_t v = strtoull(text, &end, 10);
    if (end == text || *end != '\0') {
        (void)fprintf(stderr, "simulator: '%s' is not a number\n", text);
        exit(2);
    }
    return v;
}

struct arguments {
    uint64_t first;
    uint64_t seeds;
    uint64_t share;
    uint64_t shares;
    uint64_t nodes;
    uint64_t replicas;
    unsigned weaken;
    unsigned weaken_state;
    unsigned weaken_sql;
    unsigned weaken_tier;
    unsigned weaken_health;
    unsigned weaken_succession;
    unsigned weaken_history;
    bool recovery;
    bool is_operated;
    bool sick;
    bool tier;
    bool tables;
    bool rollups;
    bool clocks;
    bool slow_links;
    bool ended;
    bool verbose;
};

/* Disables the safety rule 'name'. Returns false if it is unknown or this build cannot disable
 * rules. */
static bool weaken(struct arguments *a, const char *name)
{
    unsigned of_member = world_weaken_named(name);
    unsigned of_state = world_weaken_state_named(name);
    unsigned of_sql = world_weaken_sql_named(name);
    unsigned of_tier = tiering_weaken_named(name);
    unsigned of_health = sickness_weaken_named(name);
    unsigned of_succession = disaster_weaken_named(name);
    unsigned of_history = operator_weaken_named(name);
    a->weaken_history |= of_history;
    a->weaken_succession |= of_succession;
    a->weaken_health |= of_health;
    a->weaken_tier |= of_tier;
    a->weaken |= of_member;
    a->weaken_state |= of_state;
    a->weaken_sql |= of_sql;
    return MEMBER_CAN_WEAKEN != 0 &&
           (of_member | of_state | of_sql | of_tier | of_health | of_succession | of_history) != 0;
}

static bool set_flag(struct arguments *a, const char *name)
{
    const struct {
        const char *name;
        bool *value;
    } flags[] = {
        {"--verbose", &a->verbose},   {"--tables", &a->tables},
        {"--rollups", &a->rollups},   {"--tier", &a->tier},
        {"--clocks", &a->clocks},     {"--slow-links", &a->slow_links},
        {"--ended", &a->ended},       {"--sick", &a->sick},
        {"--recovery", &a->recovery}, {"--operator", &a->is_operated},
    };
    for (size_t i = 0; i < sizeof flags / sizeof flags[0]; i++) {
        if (strcmp(name, flags[i].name) == 0) {
            *flags[i].value = true;
            return true;
        }
    }
    return false;
}

static bool has_possible_size(const struct arguments *a)
{
    uint64_t voters = a->nodes != 0 ? a->nodes : 3;
    return voters <= LIMIT_VOTERS_MAX &&
           (a->replicas == 0 || (voters >= 3 && a->replicas <= WORLD_NODES_MAX - voters));
}

static bool parse(int argc, char **argv, struct arguments *a)
{
    const char *seeds = getenv("TIDEMARK_SIM_SEEDS");
    const char *first = getenv("TIDEMARK_SIM_FIRST");
    *a = (struct arguments){.shares = 1};
    for (int i = 1; i < argc; i++) {
        char *value = i + 1 < argc ? argv[i + 1] : NULL;
        if (set_flag(a, argv[i])) {
            continue;
        }
        if (value == NULL) {
            return false;
        }
        if (strcmp(argv[i], "--first") == 0) {
            first = value;
        } else if (strcmp(argv[i], "--seeds") == 0) {
            seeds = value;
        } else if (strcmp(argv[i], "--nodes") == 0) {
            a->nodes = number_of(value);
        } else if (strcmp(argv[i], "--replicas") == 0) {
            a->replicas = number_of(value);
        } else if (strcmp(argv[i], "--weaken") == 0) {
            if (!weaken(a, value)) {
                return false;
            }
        } else if (strcmp(argv[i], "--share") == 0 && strchr(value, '/') != NULL) {
            a->shares = number_of(strchr(value, '/') + 1);
            *strchr(value, '/') = '\0';
            a->share = number_of(value);
        } else {
            return false;
        }
        i++;
    }
    a->first = first != NULL ? number_of(first) : 1;
    a->seeds = seeds != NULL ? number_of(seeds) : SEEDS_DEFAULT;
    return a->shares > 0 && a->share < a->shares && has_possible_size(a);
}

static struct world_options options_of(const struct arguments *a, uint64_t seed)
{
    bool is_general = !a->tables && !a->rollups && !a->tier && !a->clocks;
    bool upgrades = is_general && a->replicas == 0 && !(a->ended && seed % 5 != 1);
    return (struct world_options){
        .versions =
            upgrades ? versions[seed % (sizeof versions / sizeof versions[0])] : WORLD_NEWEST,
        .seed = seed,
        .weaken = a->weaken,
        .weaken_state = a->weaken_state,
        .slow_links = a->slow_links,
        .verbose = a->verbose,
        .weaken_sql = a->weaken_sql,
        .aging = is_general || a->clocks,
        .clocks = a->clocks,
        .ended = a->ended,
        .transactions = is_general,
        .locks = is_general,
        .tables = a->tables,
        .rollups = a->rollups || (a->clocks && seed % 3 != 0),
        .tier = a->tier,
        .weaken_tier = a->weaken_tier,
        .weaken_health = a->weaken_health,
        .sick = a->sick,
        .nodes = (size_t)a->nodes,
        .replicas = (size_t)a->replicas,
    };
}

/* Seven has no factor in common with the other choices that follow from a seed's number. An episode
 * needs nodes that can tell one slow voter from the others. */
static bool is_episode(const struct arguments *a, uint64_t seed)
{
    bool is_plain = !a->tables && !a->rollups && !a->tier && !a->clocks && !a->slow_links &&
                    !a->ended && a->replicas == 0 && a->nodes != 2;
    return a->sick && is_plain && seed % 7 != 0;
}

static struct world *play(const struct arguments *a, uint64_t seed)
{
    struct world_options options = options_of(a, seed);
    if (is_episode(a, seed)) {
        options = (struct world_options){.versions = WORLD_NEWEST,
                                         .seed = seed,
                                         .weaken = a->weaken,
                                         .weaken_health = a->weaken_health,
                                         .verbose = a->verbose,
                                         .nodes = (size_t)a->nodes,
                                         .calm = true,
                                         .sick = true};
    }
    struct world *w = world_create(&options);
    if (options.calm) {
        char verdict[SICKNESS_VERDICT_SIZE];
        struct episode episode = sickness_draw(w);
        if (!sickness_play(w, &episode, verdict)) {
            world_fail(w, "%s", verdict);
        }
    }
    world_run(w);
    return w;
}

static int play_disasters(const struct arguments *a)
{
    struct disaster_counts counts = {0};
    uint64_t run = 0;
    for (uint64_t seed = a->first + a->share; seed < a->first + a->seeds; seed += a->shares) {
        disaster_play(seed, a->weaken_succession, a->verbose, &counts);
        run++;
    }
    disaster_print(&counts);
    (void)printf("%" PRIu64 " passed, 0 failed\n", run);
    return run > 0 ? 0 : 1;
}

static int play_operators(const struct arguments *a)
{
    struct operator_counts counts = {0};
    uint64_t run = 0;
    for (uint64_t seed = a->first + a->share; seed < a->first + a->seeds; seed += a->shares) {
        struct world_options options = options_of(a, seed);
        options.weaken_history = a->weaken_history;
        operator_play(&options, &counts);
        run++;
    }
    operator_print(&counts);
    (void)printf("%" PRIu64 " passed, 0 failed\n", run);
    return run > 0 ? 0 : 1;
}

int main(int argc, char **argv)
{
    struct arguments a;
    mem_keep_freed();
    if (!parse(argc, argv, &a)) {
        (void)fprintf(
            stderr,
            "usage: simulator [--first N] [--seeds N] [--share I/N] [--nodes N] [--replicas N] "
            "[--weaken RULE (debug builds)] [--tables | --rollups | --tier | --clocks | "
            "--recovery | --operator] "
            "[--slow-links] [--ended] [--sick] [--verbose]\n");
        return 2;
    }
    if (a.recovery) {
        return play_disasters(&a);
    }
    if (a.is_operated) {
        return play_operators(&a);
    }
    struct world_counts total = {0};
    struct shop_counts shop_total = {0};
    struct rollup_counts rollup_total = {0};
    struct tier_total tier_total = {0};
    uint64_t run = 0;
    for (uint64_t seed = a.first + a.share; seed < a.first + a.seeds; seed += a.shares) {
        struct world *w = play(&a, seed);
        add(&total, &w->counts);
        add_tier(&tier_total, &w->tier_counts);
        add_shop(&shop_total, &w->shop_counts);
        add_rollups(&rollup_total, &w->rollup_counts);
        world_destroy(w);
        run++;
    }
    char label[64];
    (void)snprintf(label, sizeof label, "%" PRIu64 " seeds from %" PRIu64, run, a.first);
    print(label, &total);
    if (a.replicas > 0) {
        print_replicas(&total);
    }
    if (a.tables) {
        print_shop(&shop_total);
    }
    if (a.clocks) {
        (void)printf("clocks: leaps %" PRIu64 " holds %" PRIu64 " accepted %" PRIu64 "\n",
                     total.clock_leaps, total.clock_holds, total.clock_accepts);
    }
    if (a.sick) {
        (void)printf("sick nodes: episodes %" PRIu64 " (changes of leader %" PRIu64 ")\n",
                     total.episodes, total.sick_leader_changes);
    }
    if (a.ended) {
        (void)printf("ended series: records checked %" PRIu64 " woken %" PRIu64 "\n",
                     total.ended_records, total.woken_series);
    }
    if (a.rollups || a.clocks) {
        print_rollups(&rollup_total);
    }
    if (a.tier && !print_tier(&tier_total, run)) {
        return 1;
    }
    (void)printf("%" PRIu64 " passed, 0 failed\n", run);
    return run > 0 ? 0 : 1;
}
