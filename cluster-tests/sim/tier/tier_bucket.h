/* SPDX-License-Identifier: Apache-2.0 */
/* The object store of a tiered world and of its copies, with its faults.
 *
 * The faults are outages, timeouts with any outcome, requests that arrive seconds later, lost and
 * damaged uploads, and stale listings. A request ends the run if it comes from a thread that must
 * not wait for the store (tsdb/cold/cold_wait.h). The bucket has its own random stream. */
#ifndef TIDEMARK_SIM_TIER_TIER_BUCKET_H
#define TIDEMARK_SIM_TIER_TIER_BUCKET_H

#include "sim/world.h"
#include "testkit/fake_store.h"
#include "tsdb/cold/cold_layout.h"
#include "tsdb/cold/cold_wait.h"

#define TIER_BUCKET_URL "s3://live/sim"

struct key_list {
    struct cold_key *items;
    size_t count;
    size_t capacity;
};

/* A fault that a scripted test sets up for the next upload of a part's first object. */
enum tier_trap { TIER_TRAP_NONE, TIER_TRAP_DELAY, TIER_TRAP_LOSS };

struct tier_bucket {
    struct fake_store store;
    struct world *world;
    struct random random;
    enum tier_trap trap;
    bool is_trap_sprung;
    uint64_t next_us;          /* when the next fault is due */
    uint64_t down_until_us;    /* 0: no random outage is going on */
    struct key_list destroyed; /* keys that have lost an object, queued for tier_checker_store() */
    struct key_list damaged;   /* keys whose objects were damaged after their upload */
    struct buf intact;         /* the earlier content of the damaged object */
    /* Keys whose objects a late request or stale listing may leave behind. */
    struct key_list orphaned;
};

/* The fault settings saved during an inspection, to be restored afterwards. */
struct tier_inspection {
    struct fake_store before;
    struct cold_wait wait;
};

bool key_list_has(const struct key_list *l, const struct cold_key *key);
void key_list_add(struct key_list *l, const struct cold_key *key); /* ignores a duplicate */

struct tier_bucket *tier_bucket_open(struct world *w);
void tier_bucket_close(struct tier_bucket *b);

/* Injects the random faults that are due. */
void tier_bucket_run(struct tier_bucket *b);
/* Ends all faults, and delivers the delayed requests. */
void tier_bucket_heal(struct tier_bucket *b);
void tier_bucket_set_down(struct tier_bucket *b, bool is_down);
/* The first object of the key, or NULL. */
struct fake_object *tier_bucket_find(struct tier_bucket *b, const struct cold_key *key);
/* Corrupts the first object of the key. Call it at most once per world. */
void tier_bucket_damage(struct tier_bucket *b, const struct cold_key *key);

/* Between these two calls the store has no faults, and the caller may read it. */
struct tier_inspection tier_bucket_begin_inspection(struct tier_bucket *b);
void tier_bucket_end_inspection(struct tier_bucket *b, const struct tier_inspection *i);

#endif
