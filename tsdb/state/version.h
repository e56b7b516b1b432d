/* SPDX-License-Identifier: Apache-2.0 */
/* A version is a consistent snapshot for readers: the catalog, settings, parts and memory tables of
 * one moment. Immutable, except that rows are appended to the memory tables in use, each with its
 * log index.
 *
 *   versions_put() makes a version current; the one before stays for those who
 *   pinned it. Pins are taken by any thread and given back by any thread; the
 *   owner frees what nobody pins in versions_reap(), never a reader.
 *
 * Shared pieces (parts, memory tables) are reference-counted by the owner thread only. */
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
#include "tsdb/store/table_parts.h"
#include "tsdb/store/tombstones.h"

/* One memory table for each VGroup. */
struct memory {
    unsigned references;
    uint64_t generation;
    struct memtable *tables[VGROUP_COUNT];
    struct reservations reservations;
    struct ended_image *ended; /* frozen memory only: the ended files that its checkpoint writes */
};

/* The parts of each VGroup and of the other groups (part.h), newest first. */
struct part_set {
    unsigned references;
    struct part **items[PART_GROUP_COUNT]; /* one reference each */
    size_t counts[PART_GROUP_COUNT];
    struct part **local[PART_GROUP_COUNT]; /* those of 'items' that are not cold */
    size_t local_counts[PART_GROUP_COUNT];
    struct table_parts *by_table[VGROUP_COUNT]; /* an index of 'local' */
    uint64_t index;                             /* index of the checkpoint that produced this set */
    /* The local files of the thawed parts, for compaction and repair. 'items' has these parts as
     * cold ones. One reference each. */
    struct part **thawed;
    size_t thawed_count;
    /* The VGroup and log index range of the merge that the checkpoint has started or continued. */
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
    atomic_uint readers;  /* how many of the pins belong to readers of rows */
    struct version *next; /* list of all versions not yet freed */
    uint64_t number;      /* increases by one with each version */
    struct catalog *catalog;
    struct settings *settings;
    struct access *access;
    struct leases *leases;
    struct part_set *parts;
    struct tombstones *tombstones; /* deletes that hide rows in memory tables and parts */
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
struct part_set *part_set_copy(const struct part_set *s); /* the caller owns the copy */
/* Replaces the part at 'position' of p's VGroup with 'p', which must cover the same index range.
 * Takes over the reference to 'p'. The set must not be shared yet. */
void part_set_replace(struct part_set *s, size_t position, struct part *p);
/* Gives an empty group its parts, newest first, and adds a reference to each. */
void part_set_fill(struct part_set *s, unsigned group, struct part *const *parts, size_t count);
/* The position of the newest part of a group that ends at or before 'index'. */
size_t part_set_position(const struct part_set *s, unsigned group, uint64_t index);
/* The entry of 'thawed' for a cold part; NULL: there is none. */
struct part *part_set_thawed(const struct part_set *s, const struct part_info *cold);
size_t part_set_count(const struct part_set *s); /* number of parts in all VGroups */
uint64_t part_set_size(const struct part_set *s, unsigned group); /* bytes of its files */

struct discarded; /* memory that readers of old versions may still look at */

/* The versions of one tsdb. */
struct versions {
    pthread_mutex_t mutex; /* guards 'current' */
    struct version *current;
    struct version *all;
    uint64_t number_last;
    struct discarded *discarded; /* memory waiting to be freed, in version order */
    struct discarded *discarded_last;
    size_t discarded_size; /* total bytes in 'discarded' */
};

void versions_init(struct versions *v);
/* No version may be pinned. */
void versions_deinit(struct versions *v);
/* Publishes a new current version. Takes over one reference to each member of 'pieces'. Owner
 * thread only. */
void versions_put(struct versions *v, struct version pieces);
/* Copies the current version and adds a reference to each member. The caller modifies the copy and
 * passes it to versions_put(). Owner thread only. */
struct version versions_copy(const struct versions *v);
/* Pins and returns the current version. Any thread. */
struct version *versions_pin(struct versions *v);
void version_unpin(struct version *x);
/* Pins the current version for a reader of rows, including rows that are later added to the active
 * memory tables. Owner thread only. */
struct version *versions_pin_reader(struct versions *v);
void version_unpin_reader(struct version *x); /* any thread */
/* Returns true if the active memory tables have no reader. Owner thread only. */
bool versions_active_is_unread(const struct versions *v);
/* Defers release(memory) until neither the current version nor an older one is pinned. The caller
 * must then publish a new version. 'size' is approximate, in bytes. 'memory' may be NULL. Owner
 * thread only. */
void versions_discard(struct versions *v, void *memory, size_t size, void (*release)(void *memory));
/* Frees the versions that are neither current nor pinned. Owner thread only. */
void versions_reap(struct versions *v);
/* Returns the bytes of memory tables that only older versions keep alive. Includes memory passed to
 * versions_discard() if only readers of rows delay its release. Owner thread only. */
size_t versions_retained(const struct versions *v);
/* Returns the bytes of the parts that only older versions keep alive. Owner thread only. */
uint64_t versions_held_part_size(const struct versions *v);
/* Returns the index of the oldest checkpoint whose parts a version still uses. Owner thread
 * only. */
uint64_t versions_oldest_parts(const struct versions *v);

#endif
