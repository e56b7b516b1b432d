/* SPDX-License-Identifier: Apache-2.0 */
/* What a materialized view stores: the partial aggregates of each series of its source table, in
 * buckets of a fixed width (docs/internals/rollups.md).
 *
 * The buckets are the rows of the view's store, a hidden table with the id, version, retention and
 * series set of the view. A series of the store is called a twin. Its only tag is the id of a series
 * of the source. A row's time is the start of its bucket, and its other columns are words:
 *
 *   bucket:       rows | the words of each measure
 *   COUNT:        values
 *   SUM:          values | low half | high half       of reals: values | sum | overflows
 *   MIN, MAX:     values | extreme
 *   FIRST, LAST:  0 none, 1 a value, 2 a null | value | its time from the start of the bucket
 *   DROPS:        values | the sum of the values before each decrease
 *
 * Only a level of history (history.h) has DROPS, FIRST and LAST of strings, and SUM, MIN and MAX of
 * a long numeric, whose SUM has two words. The column of such a value holds the string. Its measures come and go, so each has the id of its first column in the
 * store. A word that is null reads as 0.
 *
 * A *state view* is computed by SQL's executor, and needs cluster version 4. Its buckets are opaque
 * here, and are cut into pieces that fit a value. Its measures only list the columns that it reads.
 *
 *   bucket:       rows | size of the states | their hash, in two words | piece ...
 *
 *   encoded:  source id | parent id | precision u8 | width i64 | origin i64 | count | measure ...
 *   states:   signature u64 | flags u8 | time unit       after the measures, if precision has bit 7
 *   flags:    1 reads a tag that can change, 2 the time is an integer or a date
 *   measure:  function u8 | with nulls u8 | type u8 | column id
 *   history:  is partial u8 | layout u64 | next word id | word id ...       if precision has bit 6
 *   offset:   months i32 | days i32 | microseconds i64       if the flags of declarations.h say so
 *
 * Numbers without a size are varints. Any thread. */
#ifndef TIDEMARK_TSDB_CATALOG_ROLLUP_DEFINITION_H
#define TIDEMARK_TSDB_CATALOG_ROLLUP_DEFINITION_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"
#include "proto/value_type.h"

struct catalog;
struct table;

/* These limits affect the result of a command, so they must be equal on all nodes. */
enum { ROLLUP_MEASURES_MAX = 256, ROLLUP_LEVELS_MAX = 8 };
enum { ROLLUP_WORDS_MAX = LIMIT_COLUMNS_MAX - 1 };
enum { HISTORY_COLUMNS_MAX = 300, HISTORY_MEASURES_MAX = 6 * (HISTORY_COLUMNS_MAX + 1) };

enum { STATE_WORD_SIZE = 1, STATE_WORD_HASH, STATE_WORD_COUNT = 4 };
enum { ROLLUP_PIECES_MAX = 64, ROLLUP_STATES_SIZE_MAX = ROLLUP_PIECES_MAX * LIMIT_STRING_SIZE_MAX };

enum measure_function {
    MEASURE_COUNT,
    MEASURE_SUM,
    MEASURE_MIN,
    MEASURE_MAX,
    MEASURE_FIRST,
    MEASURE_LAST,
    MEASURE_DROPS,
};

struct rollup_measure {
    enum measure_function function;
    bool with_nulls;      /* FIRST, LAST: a row counts even if its value is null */
    enum value_type type; /* type of the source column */
    uint32_t column_id;   /* in the source table */
    uint32_t word_id; /* of a level of history: the id of the first word's column in the store */
};

/* Describes a level of history. All zero for any other view. */
struct rollup_history {
    bool is_level;
    bool is_partial; /* it lacks columns, because the table has too many; no row may expire */
    uint32_t word_id_next;
    uint64_t layout; /* a hash of the names of the measures' columns, for exports */
};

/* The start_offset of a refresh policy, as an SQL interval. It needs cluster version 4. */
struct rollup_offset {
    bool is_set;
    int32_t months;
    int32_t days;
    int64_t micros;
};

/* Describes a state view, whose buckets the SQL executor computes. All zero if the storage layer
 * computes them. */
struct rollup_states {
    /* Nonzero hash of the types of the grouping keys and aggregate states, computed by SQL. */
    uint64_t signature;
    bool reads_tags; /* a bucket depends on a tag that can change */
    bool has_counted_time;
    /* Unit of an integer or date time column (time_unit.h); 0: it had none when the view was
     * created. */
    int64_t unit_ns;
};

/* The definition of a materialized view. All zero for any other relation. */
struct rollup_definition {
    /* The base table with the raw rows, even if the view is stacked on another. */
    uint64_t source_id;
    uint64_t parent_id; /* the materialized view that this one is stacked on; 0: none */
    uint32_t precision; /* time precision of the source table */
    int64_t width;
    int64_t origin;
    struct rollup_measure *measures; /* owned by the view */
    size_t measure_count;
    struct rollup_states states;
    struct rollup_offset start_offset;
    struct rollup_history history;
};

static inline bool rollup_has_states(const struct rollup_definition *d)
{
    return d->states.signature != 0;
}

/* Returns whether bucket times have a unit, so that the wall clock can tell when a bucket has
 * ended. */
static inline bool rollup_has_clock(const struct rollup_definition *d)
{
    return !d->states.has_counted_time || d->states.unit_ns > 0;
}

static inline bool rollup_measure_is_end(const struct rollup_measure *m)
{
    return m->function == MEASURE_FIRST || m->function == MEASURE_LAST;
}

/* Whether the measure's second word stands for a string. */
static inline bool rollup_measure_has_string(const struct rollup_measure *m)
{
    return m->function != MEASURE_COUNT && value_is_long(m->type);
}

size_t rollup_measure_word_count(const struct rollup_measure *m);
size_t rollup_word_count(const struct rollup_definition *d); /* words per bucket */

/* Returns the position of the measure's first word in a bucket, or 0 if the view does not store the
 * measure. */
size_t rollup_find_word(const struct rollup_definition *d, const struct rollup_measure *wanted);

/* Whether each bucket of that width and origin consists of whole buckets of 'd'. */
bool rollup_divides(const struct rollup_definition *d, int64_t width, int64_t origin);

/* Whether both store the same buckets. Their offsets may differ. */
bool rollup_definitions_equal(const struct rollup_definition *a, const struct rollup_definition *b);

/* Checks that the view's source table, source columns and parent view exist and match its
 * definition. Returns ERR_STATE otherwise. */
MUST_CHECK enum err_code rollup_check_references(const struct catalog *c, const struct table *view,
                                                 struct err *e);

/* --- for table.c and declarations.c --- */

/* Creates the hidden table that stores a view's buckets. The view must already have its series set.
 * The caller owns the result. */
struct table *rollup_store_new(const struct table *view);

void rollup_definition_encode(const struct rollup_definition *d, struct buf *out);
/* d->start_offset.is_set says whether the bytes have an offset. Sets in->bad if they are
 * malformed. */
void rollup_definition_decode(struct cursor *in, struct rollup_definition *d);

#endif
