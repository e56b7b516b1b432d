/* SPDX-License-Identifier: Apache-2.0 */
/* What the join operators share. Each streams one input batch by batch, and pairs its rows with
 * stored rows of the other input.
 *
 *   hash_join.c      any join; join_parts.c divides its inputs on disk if neither fits in memory
 *   join_table.h     finds the partners for the hash join, by keys, ranges or other equalities
 *   merge_join.c     sorted inputs, where a left row has at most one partner
 *   lateral_join.c   a right input that depends on the left row
 *   batched_join.c   the same, with one run of the right input for many left rows */
#ifndef TIDEMARK_SQL_EXECUTOR_JOIN_JOINS_H
#define TIDEMARK_SQL_EXECUTOR_JOIN_JOINS_H

#include "sql/executor/spill/sql_spill.h"
#include "sql/executor/sql_slices.h"

/* An input with at most this many rows counts as small, and is read without alternating. */
enum { SQL_JOIN_SMALL_ROWS = 16 * SQL_LIMIT_BATCH_ROWS };

/* --- join_input.c --- */

enum sql_column_use { SQL_USED_IN_CONDITION = 1, SQL_USED_IN_OUTPUT = 2 };

/* One input of a join. Each row consists of the join keys, followed by the columns that the join
 * needs. */
struct sql_join_input {
    struct sql_operator *join;
    bool is_right;
    bool keeps_unmatched;
    /* Matches are tracked: with 'keeps_unmatched', and on the left of a semi, anti or mark join. */
    bool notes_matches;
    uint32_t key_count;
    struct sql_list values; /* the expressions that make up a row */
    uint8_t *uses;          /* for each item of 'values': bits of enum sql_column_use */

    /* owned; if not NULL, rows are read from it instead of the child operator. */
    struct sql_spill *spill;
    struct sql_zones *zones; /* owned; if not NULL, it has replaced 'spill' (range_zones.h) */
    bool ended;              /* no row is left to read */
    /* Keep the child operator open at its end, because parallel copies use its data
     * (sql_slices.h). */
    bool stays_open;
    struct sql_rows rows;    /* the rows stored in memory */
    int64_t least, greatest; /* bounds of the stored key values, if there is a single key */
    size_t expected;         /* rows to reserve memory for; 0: none */
    size_t replayed;         /* stored rows already returned as batches */
    struct sql_key_table announced;
    const struct sql_reducer *reducer; /* consumes rows on several threads; NULL: read serially */
    struct sql_slices slices;

    struct sql_operator evaluator; /* its scratch arena lives as long as the batch */
    const struct sql_vector *batch;
    size_t count;
};

void sql_join_input_init(struct sql_join_input *in, struct sql_operator *join, bool is_right,
                         struct sql_list keys);
void sql_join_input_deinit(struct sql_join_input *in); /* accepts a zeroed struct */
/* Adds the next batch to the stored rows. False at the end. */
bool sql_join_store(struct sql_join_input *in);
/* For parallel reading: makes the batch that was just pulled the current batch. */
void sql_join_take_pulled(struct sql_join_input *in, size_t count);
/* For parallel reading: these store the batch that was just pulled, and the rows of a parallel
 * copy. */
void sql_join_store_pulled(struct sql_join_input *in, size_t count);
void sql_join_store_copy(struct sql_join_input *in, struct sql_join_input *copy);
/* Moves to the next batch, which comes from the stored rows while there are any. False at the end. */
bool sql_join_advance(struct sql_join_input *in);
/* Returns the stored rows from 'first' on. It frees the current batch. */
const struct sql_vector *sql_join_stored_batch(struct sql_join_input *in, size_t first);
/* Makes the columns of a batch of this input readable for expressions. */
void sql_join_emit_batch(struct sql_join_input *in, const struct sql_vector *batch, size_t count);
/* Frees the stored rows. */
void sql_join_forget(struct sql_join_input *in);
/* Reads and stores the input while it is small. If it ends, publishes its distinct keys to the
 * scans of the other input. */
void sql_join_announce(struct sql_join_input *in);
/* Publishes the keys of an input that was too large for sql_join_announce(), if they are few. All
 * its rows must be stored. */
void sql_join_announce_repeated(struct sql_join_input *in);
/* Adds the keys of all stored rows to a table, and gives their numbers unless 'numbers' is NULL. */
void sql_join_add_keys(struct sql_join_input *in, struct sql_key_table *table, uint32_t *numbers);

/* --- key_sets.c --- */

/* Publishes the keys of 'in' to the key filters below the join's other input. All rows of 'in' must
 * be stored. */
void sql_join_publish_sets(struct sql_join_input *in);

/* --- join_matches.c; see match_index.h --- */

/* Indexes the stored rows, whose key numbers are 'keys'. Returns NULL if no index applies. */
const struct sql_match_index *sql_join_index_matches(struct sql_arena *a,
                                                     struct sql_join_input *build,
                                                     const uint32_t *keys, size_t key_count);
/* Returns the search for the current batch. Returns NULL if 'x' is NULL or cannot serve it. */
struct sql_match_search *sql_join_search_matches(const struct sql_match_index *x,
                                                 struct sql_join_input *probe);

/* --- join_pairs.c --- */

enum sql_partners {
    SQL_PARTNERS_LISTED,
    SQL_PARTNERS_SAME,     /* all pairs have the partner partners[0] */
    SQL_PARTNERS_IN_ORDER, /* pair i has stored row i; 'partners' is unused */
};

/* Rows of the batch of one input, each with a stored row of the other. Both may be SQL_NO_ROW. */
struct sql_pairs {
    size_t count;
    bool is_whole; /* pair i has row i, for the whole batch; 'rows' is unused */
    enum sql_partners form;
    uint32_t rows[SQL_LIMIT_BATCH_ROWS];
    uint32_t partners[SQL_LIMIT_BATCH_ROWS];
};

static inline void sql_pairs_clear(struct sql_pairs *p)
{
    p->count = 0;
    p->is_whole = false;
    p->form = SQL_PARTNERS_LISTED;
}

static inline void sql_pairs_add(struct sql_pairs *p, uint32_t row, uint32_t partner)
{
    p->rows[p->count] = row;
    p->partners[p->count++] = partner;
}

static inline uint32_t sql_pair_row(const struct sql_pairs *p, size_t index)
{
    return p->is_whole ? (uint32_t)index : p->rows[index];
}

static inline uint32_t sql_pair_partner(const struct sql_pairs *p, size_t index)
{
    return p->form == SQL_PARTNERS_IN_ORDER ? (uint32_t)index
                                            : p->partners[p->form == SQL_PARTNERS_SAME ? 0 : index];
}

/* The stored side of some pairs. 'rows' holds the trailing columns of input->values, so it may omit
 * the keys. */
struct sql_stored_side {
    const struct sql_join_input *input;
    const struct sql_rows *rows;
};

/* Keeps the pairs for which the conditions of the join hold. */
void sql_pairs_filter(struct sql_pairs *p, const struct sql_join_input *streamed,
                      struct sql_stored_side stored);
/* The same for only some of the join's conditions. */
void sql_pairs_filter_by(struct sql_pairs *p, const struct sql_join_input *streamed,
                         struct sql_stored_side stored, struct sql_list conditions);
/* Outputs the pairs, and returns their number. */
size_t sql_pairs_emit(const struct sql_pairs *p, const struct sql_join_input *streamed,
                      struct sql_stored_side stored);

/* --- join_parts.c --- */

/* Both inputs, partitioned on disk by their keys. A partition may be partitioned again. Starts
 * zeroed. */
struct sql_join_parts {
    struct sql_join_level *levels;
    unsigned depth; /* the levels in use */
};

void sql_join_parts_deinit(struct sql_join_parts *p);
/* Moves all rows of both inputs to disk, also the stored ones. */
void sql_join_divide(struct sql_join_parts *p, struct sql_join_input inputs[2]);
/* Points the inputs at the next partition that can produce rows. Returns false if there is none. */
bool sql_join_next_part(struct sql_join_parts *p, struct sql_join_input inputs[2]);
/* Whether partitioning again is likely to shrink this partition's smaller input, which has 'count'
 * rows. */
bool sql_join_may_divide(const struct sql_join_parts *p, uint64_t count);

#endif
