/* SPDX-License-Identifier: Apache-2.0 */
/* Connects the simulator to tiering: gives each node its cold store, and drives the bucket's
 * faults, the workload and the checks. */
#include "sim/tier/tiering.h"

#include "base/mem.h"
#include "node/member/tier/member_tier.h"
#include "sim/tier/tier_copies.h"
#include "tsdb/tier_weaken.h"

enum { VIEW_SECONDS_MAX = 10 }; /* how long an old snapshot may still read a corrupt part */

unsigned tiering_weaken_named(const char *name)
{
    static const struct world_rule rules[] = {
        {"fresh-keys", TIER_WEAKEN_FRESH_KEYS},     {"one-content", TIER_WEAKEN_ONE_CONTENT},
        {"verification", TIER_WEAKEN_VERIFICATION}, {"last-unlink", TIER_WEAKEN_LAST_UNLINK},
        {"late-writes", TIER_WEAKEN_LATE_WRITES},   {"listed-series", TIER_WEAKEN_LISTED_SERIES},
        {"retired-only", TIER_WEAKEN_RETIRED_ONLY}, {"release", TIER_WEAKEN_RELEASE},
        {"store-claims", TIER_WEAKEN_CLAIMS},       {"backups", TIER_WEAKEN_BACKUPS},
        {"borrowing", TIER_WEAKEN_BORROWING},       {"outages", TIER_WEAKEN_OUTAGES},
    };
    return world_find_rule(rules, sizeof rules / sizeof rules[0], name);
}

void tiering_open(struct world *w, const struct world_options *options)
{
    if (!options->tier) {
        return;
    }
    struct tiering *t = mem_zalloc(sizeof *t);
    w->tiering = t;
    t->parent = options->parent;
    t->weaken = options->weaken_tier;
    if (t->parent != NULL) {
        t->bucket = t->parent->tiering->bucket;
        t->ledger = t->parent->tiering->ledger;
    } else {
        /* Forbid waiting for the object store by default. node.c allows it for jobs on LANE_TIER
         * and LANE_COLD. */
        (void)cold_wait_set((struct cold_wait){.is_forbidden = true});
        t->bucket = tier_bucket_open(w);
        t->ledger = mem_zalloc(sizeof *t->ledger);
        t->checker = tier_checker_open(w, t->bucket, t->ledger);
        t->backup = tier_backup_open(w);
    }
    t->clients = tier_clients_open(w, t->ledger);
}

void tiering_close(struct world *w)
{
    struct tiering *t = w->tiering;
    if (t == NULL) {
        return;
    }
    tier_clients_close(t->clients);
    if (t->parent == NULL) {
        tier_backup_close(t->backup);
        tier_checker_close(t->checker);
        tier_ledger_deinit(t->ledger);
        mem_free(t->ledger);
        tier_bucket_close(t->bucket);
        (void)cold_wait_set((struct cold_wait){0});
    }
    mem_free(t);
}

/* --- processes --- */

/* Opens a node's cold store. Scripted tests get no disk cache, which would hide missing objects. */
static struct cold_store *open_cold_store(const struct node *n)
{
    struct world *w = n->world;
    struct tiering *t = w->tiering;
    bool has_cache = !w->calm && w->seed % 4 != 0;
    return cold_store_open(&(struct cold_store_options){
        .io = fake_disk_io(n->disk),
        .stores = &t->bucket->store.stores,
        .url = TIER_BUCKET_URL,
        .cache_dir = has_cache ? w->data_dir : NULL,
        .cache_size = 4096U << (w->seed % 7),
        .piece_size = 128U << (w->seed % 11 % 4),
        .takes_outage_for_damage = tier_is_weakened(t->weaken, TIER_WEAKEN_OUTAGES),
    });
}

void tiering_node_starting(struct node *n, struct member_options *options)
{
    struct world *w = n->world;
    struct tiering *t = w->tiering;
    if (t == NULL) {
        return;
    }
    t->cold[n->number] = open_cold_store(n);
    options->weaken_tier = t->weaken;
    options->tier = (struct member_tier_options){
        .url = TIER_BUCKET_URL,
        .stores = &t->bucket->store.stores,
        .cold = t->cold[n->number],
        .object_size = w->calm ? 128 : 256U << (w->seed % 13 % 4),
        .claim_count = TIERING_CLAIM_COUNT,
        .claim_ms = TIERING_CLAIM_MS,
        .listing_ms = 3000,
        .retry_ms = 30,
        .look_ms = 300,
        .gather_ms = 200,
        .is_thorough = !w->calm && w->seed % 9 != 0, /* otherwise only tier_now() moves parts */
    };
}

void tiering_node_ended(struct node *n)
{
    struct tiering *t = n->world->tiering;
    if (t != NULL) {
        n->world->tier_counts.fetches += cold_store_counts(t->cold[n->number]).request_count;
        cold_store_close(t->cold[n->number]);
        t->cold[n->number] = NULL;
    }
    if (t != NULL && t->backup != NULL) {
        tier_backup_node_ended(t->backup, n);
    }
}

/* --- event loop steps --- */

/* Corrupts an object whose part a stopped node still has on disk. That node verifies its files
 * again at startup, so it keeps the last copy (rule O5). */
static void damage_an_object(struct world *w)
{
    struct tiering *t = w->tiering;
    if (w->calm || w->seed % 4 != 3 || world_is_healing(w) || w->tier_counts.damaged_objects > 0) {
        return;
    }
    for (size_t i = 0; i < w->node_count; i++) {
        const struct node *n = &w->nodes[i];
        bool is_fit = !n->up && !n->hurt && !n->damaged && !n->replaced && !n->is_read_replica;
        const struct cold_key *key = is_fit ? tier_checker_key_on_disk(t->checker, n) : NULL;
        if (key != NULL) {
            tier_bucket_damage(t->bucket, key);
            return;
        }
    }
}

bool tiering_run(struct world *w)
{
    struct tiering *t = w->tiering;
    if (t != NULL && t->parent == NULL) {
        tier_bucket_run(t->bucket);
        damage_an_object(w);
        tier_checker_store(t->checker);
        tier_backup_run(t->backup);
    }
    return t != NULL && tier_clients_run(t->clients);
}

/* Only the clients need a timer. The members' timers wake the simulator often enough for store
 * faults and backups. */
uint64_t tiering_next_us(const struct world *w)
{
    return w->tiering != NULL ? tier_clients_next_us(w->tiering->clients) : UINT64_MAX;
}

/* --- checks --- */

bool tiering_has_damage(const struct world *w)
{
    return w->tiering != NULL && tier_checker_has_damage(w->tiering->checker);
}

bool tiering_may_see_damage(const struct node *n)
{
    const struct tiering *t = n->world->tiering;
    uint64_t hurt_us = t->hurt_us[n->number];
    bool exists = false;
    bool disk_fails = io_exists(fake_disk_io(n->disk), "/", &exists, NULL) != ERR_OK;
    return disk_fails || n->world->tier_counts.damaged_objects > 0 ||
           (hurt_us != 0 && n->world->now_us < hurt_us + (VIEW_SECONDS_MAX * WORLD_SECOND));
}

void tiering_check_step(struct node *n, const struct member_status *s)
{
    struct world *w = n->world;
    struct tiering *t = w->tiering;
    if (t == NULL || t->parent != NULL) {
        return;
    }
    const struct tsdb *db = member_tsdb(n->member);
    uint64_t index = db != NULL ? tsdb_applied_index(db) : 0;
    /* On a standalone node index_max may fall, because the index of an unacknowledged change can be
     * reused. */
    if (index > t->ledger->index_max || (w->node_count == 1 && node_is_serving(n))) {
        t->ledger->index_max = index;
    }
    t->hurt_us[n->number] = n->hurt ? w->now_us : t->hurt_us[n->number];
    tier_checker_store(t->checker);
    tier_checker_node(t->checker, n, s->checkpoint_index);
}

static uint64_t count_fetches(const struct world *w)
{
    uint64_t count = w->tier_counts.fetches;
    for (size_t i = 0; i < w->node_count; i++) {
        count += cold_store_counts(w->tiering->cold[i]).request_count;
    }
    return count;
}

void tiering_check_end(struct world *w)
{
    struct tiering *t = w->tiering;
    if (t != NULL) {
        tier_checker_kept(t->checker);
        tier_checker_deleted(t->checker);
    }
    if (t != NULL && !w->calm && count_fetches(w) == 0) {
        world_fail(w, "no scan has read from the store");
    }
}
