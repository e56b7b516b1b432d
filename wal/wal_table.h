/* SPDX-License-Identifier: Apache-2.0 */
/* The in-memory map from a log's indexes to their records.
 *
 * Each entry or hole has a 24-byte "place". A dense table (Raft log) has a place for every index
 * from cut + 1 to last. A sparse table (local WAL) allows gaps, and stores the indexes in a
 * parallel array.
 *
 *   cut    entries up to this index are truncated and have no place
 *   last   the last index. During replay it can be below 'cut', because truncated records
 *          still supersede older ones
 *
 * A table belongs to the thread of its log. */
#ifndef TIDEMARK_WAL_WAL_TABLE_H
#define TIDEMARK_WAL_WAL_TABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum wal_place_state {
    WAL_PLACE_WHOLE = 0,
    WAL_PLACE_DAMAGED = 1, /* a hole with a known term; if its LSN is 0, only the term is known */
    WAL_PLACE_UNKNOWN = 2  /* a hole with an unknown term */
};

struct wal_place {
    uint64_t packed; /* lsn << 8 | type << 4 | side << 3 | state */
    uint64_t term;
    uint32_t size; /* payload size */
    uint32_t crc;  /* payload CRC */
};

/* With 'side', the offset within 'lsn' refers to the segment's side file. */
static inline uint64_t wal_place_pack(uint64_t lsn, unsigned type, bool side,
                                      enum wal_place_state state)
{
    return lsn << 8 | (uint64_t)type << 4 | (side ? 8U : 0U) | (uint64_t)state;
}

static inline uint64_t wal_place_lsn(const struct wal_place *p)
{
    return p->packed >> 8;
}

static inline unsigned wal_place_type(const struct wal_place *p)
{
    return (unsigned)(p->packed >> 4) & 15;
}

static inline bool wal_place_side(const struct wal_place *p)
{
    return (p->packed & 8) != 0;
}

static inline enum wal_place_state wal_place_state(const struct wal_place *p)
{
    return (enum wal_place_state)(p->packed & 3);
}

struct wal_table {
    bool sparse;
    uint64_t cut;
    uint64_t last;
    struct wal_place *places;
    uint64_t *indexes; /* sparse only */
    size_t start;      /* position of the first live place */
    size_t count;      /* live places */
    size_t places_capacity;
    size_t indexes_capacity;
};

void wal_table_init(struct wal_table *t, bool sparse, uint64_t cut);
void wal_table_deinit(struct wal_table *t);
/* Empties the table. The next entry is cut + 1. */
void wal_table_reset(struct wal_table *t, uint64_t cut);

/* Replaces everything from 'index' on by this place. Dense: indexes between the
 * last one and this become unknown holes. */
void wal_table_put(struct wal_table *t, uint64_t index, const struct wal_place *place);
/* Removes all entries from 'index' on. */
void wal_table_drop(struct wal_table *t, uint64_t index);
/* Dense only. Extends the table to 'last' with unknown holes. */
void wal_table_extend(struct wal_table *t, uint64_t last);
/* Dense only. Turns the entries in low .. high into unknown holes, attributed to the loss at
 * 'lsn'. */
void wal_table_forget(struct wal_table *t, uint64_t low, uint64_t high, uint64_t lsn);
/* Removes the entries up to 'index', and raises 'last' to at least 'index'. */
void wal_table_cut(struct wal_table *t, uint64_t index);
/* Sparse only. Removes all holes and returns their number. */
size_t wal_table_remove_holes(struct wal_table *t);

/* Returns the place of 'index', or NULL. It is valid until the table changes. */
struct wal_place *wal_table_at(const struct wal_table *t, uint64_t index);

/* Places by position, 0 .. count - 1, in order of index. */
struct wal_place *wal_table_place(const struct wal_table *t, size_t position);
uint64_t wal_table_index(const struct wal_table *t, size_t position);
/* Returns the position of the first place at or above 'index', or t->count if there is none. */
size_t wal_table_seek(const struct wal_table *t, uint64_t index);

#endif
