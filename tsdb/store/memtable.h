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

/* A million series with two rows each fit in 128 MiB only while these two structs stay small. */
struct memory_chunk {
    _Atomic(struct memory_chunk *) next;
    struct table *table;    /* version of its rows; the memtable has a reference */
    uint64_t index_base;    /* of its first row */
    uint16_t capacity;      /* rows; a multiple of 8 if a column is BOOL */
    _Atomic uint16_t count; /* rows that are whole */
    uint16_t head_words;    /* of 8 bytes, in front of the times */
    uint8_t nulls[];        /* see memory_chunk_nulls() */
};

/* The rows of one series in one memory table. */
struct memory_series {
    uint64_t series_id;
    struct memory_chunk *first;
    struct memory_chunk *last; /* apply lane only, until the table is frozen */
    /* Index of the first row at the time of the one before it, and of the first before that one,
     * counted from 1 for the series' first row; 0: none. Each is set once. */
    _Atomic uint32_t repeated_from;
    _Atomic uint32_t unordered_from;
    enum dedup_rule rule; /* of the memory table, as the series' table takes it */
    uint16_t capacity;    /* as 'last'; rows of all chunks, until those stop growing */
    bool has_directory;   /* see memory_series_directory() */
};

struct memtable;
struct row_directory;
struct row_journal;

/* 'generation' differs from that of every memory table before. The rule holds for its
 * rows among themselves, and for them over older ones elsewhere. */
struct memtable *memtable_new(uint64_t generation, enum dedup_rule rule);
void memtable_close(struct memtable *m); /* NULL is fine */
/* Apply lane only. Prepares it for about as many series and rows as the one before has. */
void memtable_follow(struct memtable *m, const struct memtable *before);

/* Apply lane only. Rows [from, to) of the batch, all of 'series'. */
void memtable_append(struct memtable *m, struct series *series, uint64_t index,
                     const struct write_batch *w, size_t from, size_t to);
/* What an append reads, in this order. Each holds the address of the next. */
enum memtable_stage { MEMTABLE_SERIES, MEMTABLE_CHUNK, MEMTABLE_SLOTS };
/* Apply lane only. Starts to load the memory of that stage for an append to the series. */
void memtable_prefetch(const struct memtable *m, const struct series *series,
                       enum memtable_stage stage);
/* Memory that a write takes at most, strings aside, whatever is given of the columns. */
uint64_t memtable_write_size(size_t column_count, size_t series_count, size_t row_count);
/* Apply lane only, while nobody reads the table: if the newest row of 'series' has
 * the time of row 'at' of the batch, that row takes its place. False: not done, append it
 * (always, where the rule is another one than override).
 * Keeps a row that is written again and again from being kept each time. Never for an ordinary
 * table: its journal and the indexes would miss the change (safety-rules.md N1). */
bool memtable_replace(struct memtable *m, struct series *series, uint64_t index,
                      const struct write_batch *w, size_t at);
size_t memtable_size(const struct memtable *m);        /* bytes; apply lane */
uint64_t memtable_row_count(const struct memtable *m); /* appended; apply lane */
/* All series that have rows, in the order of their first rows. Once the table is frozen. */
size_t memtable_series_count(const struct memtable *m);
struct memory_series *memtable_series_at(const struct memtable *m, size_t position);

/* --- any thread --- */

enum dedup_rule memtable_rule(const struct memtable *m);
/* The rule for the rows of one table in a memory table with that rule. */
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
/* Whether the rows of the state after 'index' came by time, none before the one
 * before it; and whether some of them have the same time. Both may report disorder early, 2^32
 * indexes after the first row. */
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

/* A bit for each row. */
static inline uint8_t *memory_chunk_nulls(const struct memory_chunk *c, size_t place)
{
    return (uint8_t *)(uintptr_t)c->nulls + (((size_t)c->capacity + 7) / 8 * place);
}

/* The log index that wrote a row; of the rows of a series they rise. */
static inline uint64_t memory_chunk_index(const struct memory_chunk *c, size_t row)
{
    return c->index_base + memory_chunk_index_deltas(c)[row];
}

bool memory_chunk_is_null(const struct memory_chunk *c, size_t place, size_t row);
/* Of a whole column: 8 bytes a row, BOOL 1. Not for strings. */
const uint8_t *memory_chunk_values(const struct memory_chunk *c, size_t place);
/* As in rows. Not for strings and bytes, nor for nulls. */
uint64_t memory_chunk_word(const struct memory_chunk *c, size_t place, size_t row);
struct bytes memory_chunk_string(const struct memory_chunk *c, size_t place, size_t row);

#endif
