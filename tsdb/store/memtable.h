/* SPDX-License-Identifier: Apache-2.0 */
/* The memtable: the rows of one VGroup that are not yet in a part. Each series has a list of
 * columnar chunks, in order of arrival.
 *
 * The apply lane appends, and any thread may read concurrently without a lock. Each row records
 * the log index that wrote it. Indexes never decrease, so the state after index V is a prefix
 * of each series' rows. Late and duplicate rows are stored as they arrive, and readers sort and
 * deduplicate them (memory_source.h).
 *
 *   chunk:  struct | null bits per column | padding | index deltas | times and columns
 *
 * A write that omits most columns of a wide table goes into a sparse chunk, which holds only the
 * written columns. Its struct is followed by their count and ascending positions, each a u16.
 *
 * The rows of ordinary tables are also listed in a journal (row_journal.h).
 *
 * A row is written before the chunk's count includes it. The memory is freed all at once, when
 * the memtable has no more readers. */
#ifndef TIDEMARK_TSDB_STORE_MEMTABLE_H
#define TIDEMARK_TSDB_STORE_MEMTABLE_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "tsdb/catalog/series.h"
#include "tsdb/catalog/table.h"
#include "tsdb/codec/rows.h"
#include "tsdb/store/write_batch.h"

/* Keep memory_chunk and memory_series small, so that a million series with two rows each fit in 128
 * MiB. */
struct memory_chunk {
    _Atomic(struct memory_chunk *) next;
    struct table *table;    /* table version of the chunk's rows; the memtable holds a reference */
    uint64_t index_base;    /* log index of the first row */
    uint16_t capacity;      /* rows */
    _Atomic uint16_t count; /* fully written rows */
    unsigned head_words : 15; /* offset of the times from the chunk's start, in 8-byte words */
    unsigned is_sparse : 1;
    uint16_t head[]; /* the columns of a sparse chunk, and then the null bits */
};

/* The rows of one series in one memory table. */
struct memory_series {
    uint64_t series_id;
    struct memory_chunk *first;
    struct memory_chunk *last; /* only the apply lane may use it until the memtable is frozen */
    /* 'repeated_from' is the log index of the first row with the same time as its predecessor.
     * 'unordered_from' is that of the first row earlier than its predecessor. Both are stored as 1
     * + the offset from the series' first log index, or 0 for none. Each is set once. */
    _Atomic uint32_t repeated_from;
    _Atomic uint32_t unordered_from;
    enum dedup_rule rule; /* the memtable's rule, adjusted for this table by memtable_rule_for() */
    /* Row capacity of all chunks, counted until chunk sizes stop growing; same access rule as
     * 'last'. */
    uint16_t capacity;
    bool has_directory; /* see memory_series_directory() */
    bool has_sparse;    /* some chunk is sparse; same access rule as 'last' */
};

struct memtable;
struct row_directory;
struct row_journal;

/* Creates a memtable. 'generation' must differ from that of all earlier memtables. 'rule' applies
 * to duplicates within the memtable, and between its rows and older rows elsewhere. */
struct memtable *memtable_new(uint64_t generation, enum dedup_rule rule);
void memtable_close(struct memtable *m); /* NULL is fine */
/* Sizes a new memtable for about as many series and rows as 'before' has. Apply lane only. */
void memtable_follow(struct memtable *m, const struct memtable *before);

/* Appends rows [from, to) of the batch, which all belong to 'series'. Apply lane only. */
void memtable_append(struct memtable *m, struct series *series, uint64_t index,
                     const struct write_batch *w, size_t from, size_t to);
/* The chain of objects that an append accesses, for prefetching. Each holds the address of the
 * next. */
enum memtable_stage { MEMTABLE_SERIES, MEMTABLE_CHUNK, MEMTABLE_SLOTS };
/* Apply lane only. Prefetches the memory of that stage for an append to the series. */
void memtable_prefetch(const struct memtable *m, const struct series *series,
                       enum memtable_stage stage);
/* Returns for how many columns memtable_write_size() charges a write that supplies 'written_count'
 * of the table's columns. It never falls when 'written_count' rises. */
size_t memtable_charged_columns(uint32_t cluster_version, size_t column_count,
                                size_t written_count);
/* Returns an upper bound on a write's memory, excluding strings. */
uint64_t memtable_write_size(size_t column_count, size_t series_count, size_t row_count);
/* Overwrites the series' newest row with row 'at' of the batch if both have the same time. This
 * keeps a repeatedly written row from being stored many times. Returns false if the caller must
 * append the row, which is always so unless the rule is DEDUP_OVERRIDE.
 *
 * Apply lane only, while the memtable has no readers. Never use it for an ordinary table, whose
 * journal and indexes would miss the change (safety-rules.md N1). */
bool memtable_replace(struct memtable *m, struct series *series, uint64_t index,
                      const struct write_batch *w, size_t at);
size_t memtable_size(const struct memtable *m);        /* bytes; apply lane */
uint64_t memtable_row_count(const struct memtable *m); /* rows appended; apply lane only */
/* These list the series that have rows, in order of their first rows. The memtable must be
 * frozen. */
size_t memtable_series_count(const struct memtable *m);
struct memory_series *memtable_series_at(const struct memtable *m, size_t position);

/* --- any thread --- */

enum dedup_rule memtable_rule(const struct memtable *m);
/* Returns the deduplication rule that applies to table 't' in a memtable whose general rule is
 * 'rule'. */
enum dedup_rule memtable_rule_for(const struct table *t, enum dedup_rule rule);
/* NULL: the series has no rows here. */
struct memory_series *memtable_find(const struct memtable *m, const struct series *series);
/* NULL: the table has no rows here, or is not an ordinary one. */
struct row_journal *memtable_journal(const struct memtable *m, uint64_t table_id);
/* NULL: the series is not one of an ordinary table. */
const struct row_directory *memory_series_directory(const struct memory_series *s);
/* Rows of a chunk that belong to the state after 'index'. */
size_t memory_chunk_rows(const struct memory_chunk *c, uint64_t index);
struct memory_chunk *memory_chunk_next(const struct memory_chunk *c);
/* These return whether the series' rows as of 'index' arrived in non-decreasing time order, and
 * whether some have the same time. From 2^32 log indexes after the first row on, both may report
 * disorder too early. */
bool memory_series_is_ordered(const struct memory_series *s, uint64_t index);
bool memory_series_repeats(const struct memory_series *s, uint64_t index);
struct memory_chunk *memory_series_first(const struct memory_series *s);

static inline const int64_t *memory_chunk_times(const struct memory_chunk *c)
{
    const void *words = c;
    return (const int64_t *)words + c->head_words;
}

static inline uint32_t *memory_chunk_index_deltas(const struct memory_chunk *c)
{
    return (uint32_t *)(uintptr_t)memory_chunk_times(c) - c->capacity;
}

/* These list the table positions of the columns that the chunk holds. All others are null. */
static inline size_t memory_chunk_column_count(const struct memory_chunk *c)
{
    return c->is_sparse ? c->head[0] : c->table->column_count;
}

static inline size_t memory_chunk_column(const struct memory_chunk *c, size_t slot)
{
    return c->is_sparse ? c->head[1 + slot] : slot;
}

bool memory_chunk_holds(const struct memory_chunk *c, size_t place);
/* Returns the null bitmap of a column that the chunk holds, with one bit per row. */
uint8_t *memory_chunk_nulls(const struct memory_chunk *c, size_t place);

/* Returns the log index that wrote a row. These indexes never decrease within a series. */
static inline uint64_t memory_chunk_index(const struct memory_chunk *c, size_t row)
{
    return c->index_base + memory_chunk_index_deltas(c)[row];
}

bool memory_chunk_is_null(const struct memory_chunk *c, size_t place, size_t row);
/* Returns the value array of a column: 8 bytes per row, or 1 for BOOL. Not for strings. */
const uint8_t *memory_chunk_values(const struct memory_chunk *c, size_t place);
/* Returns a non-null value as a 64-bit word (rows.h). Not for STRING or BYTES. */
uint64_t memory_chunk_word(const struct memory_chunk *c, size_t place, size_t row);
struct bytes memory_chunk_string(const struct memory_chunk *c, size_t place, size_t row);

#endif
