/* SPDX-License-Identifier: Apache-2.0 */
/* What a reader needs to stay as it is: catalog, settings, parts and memory
 * tables of one moment. Immutable, except that rows are appended to the memory
 * tables in use, each with its log index.
 *
 *   versions_put() makes a version current; the one before stays for those who
 *   pinned it. Pins are taken by any thread and given back by any thread; the
 *   owner frees what nobody pins in versions_reap(), never a reader.
 *
 * Shared pieces (parts, memory tables) are counted by the owner alone. */
#ifndef TIDEMARK_TSDB_VERSION_H
#define TIDEMARK_TSDB_VERSION_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "tsdb/catalog/catalog.h"
#include "tsdb/catalog/counters.h"
#include "tsdb/settings/settings.h"
#include "tsdb/store/memtable.h"
#include "tsdb/store/part.h"
#include "tsdb/store/reservations.h"
#include "tsdb/store/tombstones.h"

/* One memory table for each VGroup. */
struct memory {
    unsigned references;
    uint64_t generation;
    struct memtable *tables[VGROUP_COUNT];
    struct reservations reservations;
};

/* The parts of each VGroup, the series files and the list files, newest first. */
struct part_set {
    unsigned references;
    struct part **items[PART_GROUP_COUNT]; /* one reference each */
    size_t counts[PART_GROUP_COUNT];
    struct part **local[PART_GROUP_COUNT]; /* those of 'items' that are not cold */
    size_t local_counts[PART_GROUP_COUNT];
    uint64_t index; /* of the checkpoint that it comes from */
    /* The local files of the thawed parts, for compaction and repair. 'items' has these parts as
     * cold ones. One reference each. */
    struct part **thawed;
    size_t thawed_count;
    /* The parts that the checkpoint has decided to merge, or goes on merging. */
    unsigned merge_vgroup;
    uint64_t merge_from;
    uint64_t merge_until; /* 0: none */
};

struct access;
struct leases;
struct rollups;
struct tier_state;
struct undo_list;
struct vacuum_state;

struct version {
    atomic_uint pins;
    atomic_uint readers;  /* pins of those who read rows */
    struct version *next; /* of all that are not freed yet */
    uint64_t number;      /* one more than that of the one before */
    struct catalog *catalog;
    struct settings *settings;
    struct access *access;
    struct leases *leases;
    struct part_set *parts;
    struct tombstones *tombstones; /* deletes that hide rows of what follows, and of parts */
    struct undo_list *undo;
    struct vacuum_state *vacuum;
    struct counters *counters;
    struct rollups *rollups;
    struct tier_state *tier;
    struct memory *frozen; /* being written by a checkpoint, or NULL */
    struct memory *active;
};

struct memory *memory_new(uint64_t generation, enum dedup_rule rule);
struct memory *memory_ref(struct memory *m);
void memory_unref(struct memory *m); /* NULL is fine */
size_t memory_size(const struct memory *m);
uint64_t memory_row_count(const struct memory *m);

struct part_set *part_set_new(void);
struct part_set *part_set_ref(struct part_set *s);
void part_set_unref(struct part_set *s);                  /* NULL is fine */
struct part_set *part_set_copy(const struct part_set *s); /* the caller's */
/* Before others know of the set. Takes the reference to the part, which has the same index range as
 * the one at that position of its VGroup. */
void part_set_replace(struct part_set *s, size_t position, struct part *p);
/* Gives an empty group its parts, newest first, and adds a reference to each. */
void part_set_fill(struct part_set *s, unsigned group, struct part *const *parts, size_t count);
/* The position of the newest part of a group that ends at or before 'index'. */
size_t part_set_position(const struct part_set *s, unsigned group, uint64_t index);
/* The entry of 'thawed' for a cold part; NULL: there is none. */
struct part *part_set_thawed(const struct part_set *s, const struct part_info *cold);
size_t part_set_count(const struct part_set *s);                  /* of the VGroups */
uint64_t part_set_size(const struct part_set *s, unsigned group); /* bytes of its files */

struct discarded; /* memory that readers of old versions may still look at */

/* The versions of one tsdb. */
struct versions {
    pthread_mutex_t mutex; /* of 'current' */
    struct version *current;
    struct version *all;
    uint64_t number_last;
    struct discarded *discarded; /* by version */
    struct discarded *discarded_last;
    size_t discarded_size; /* bytes of all of them */
};

void versions_init(struct versions *v);
/* No version may be pinned. */
void versions_deinit(struct versions *v);
/* Owner. Takes one reference to each piece. */
void versions_put(struct versions *v, struct version pieces);
/* Owner. The current pieces with one more reference each, to change and put. */
struct version versions_copy(const struct versions *v);
/* Any thread. */
struct version *versions_pin(struct versions *v);
void version_unpin(struct version *x);
/* Owner. A pin for one who reads rows, also those that are still to come into
 * the memory tables in use. */
struct version *versions_pin_reader(struct versions *v);
void version_unpin_reader(struct version *x); /* any thread */
/* Owner. Nobody reads the memory tables in use. */
bool versions_active_is_unread(const struct versions *v);
/* Owner. Gives 'memory', of about 'size' bytes, to release() once neither the current version
 * nor one before it is pinned; put another one after it. NULL is fine. */
void versions_discard(struct versions *v, void *memory, size_t size, void (*release)(void *memory));
/* Owner. Frees what is neither current nor pinned. */
void versions_reap(struct versions *v);
/* Owner. Bytes of memory tables that only versions before the current one keep, and of what was
 * discarded, if readers of rows alone keep that. */
size_t versions_retained(const struct versions *v);
/* Owner. Bytes of the parts that only versions before the current one keep. */
uint64_t versions_held_part_size(const struct versions *v);
/* Owner. The oldest checkpoint whose parts a version has. */
uint64_t versions_oldest_parts(const struct versions *v);

#endif
