/* SPDX-License-Identifier: Apache-2.0 */
/* What the join operators share. Each streams one input batch by batch, and pairs its rows with
 * stored rows of the other input.
 *
 *   hash_join.c      any join; join_parts.c divides its inputs on disk if neither fits in memory
 *   merge_join.c     sorted inputs, where a left row has at most one partner
 *   lateral_join.c   a right input that depends on the left row */
#ifndef TIDEMARK_SQL_EXECUTOR_JOIN_JOINS_H
#define TIDEMARK_SQL_EXECUTOR_JOIN_JOINS_H

#include "sql/executor/spill/sql_spill.h"
#include "sql/executor/sql_slices.h"

enum { SQL_JOIN_SMALL_ROWS = 16 * SQL_LIMIT_BATCH_ROWS }; /* such an input is read alone */

/* --- join_input.c --- */

enum sql_column_use { SQL_USED_IN_CONDITION = 1, SQL_USED_IN_OUTPUT = 2 };

/* A row of an input has its keys, and then the columns that the join needs. */
struct sql_join_input {
    struct sql_operator *join;
    bool is_right;
    bool keeps_unmatched;
    bool notes_matches; /* such an input, and the left one of a join with a test */
    uint32_t key_count;
    struct sql_list values; /* of a row */
    uint8_t *uses;          /* by value: enum sql_column_use */

    struct sql_spill *spill; /* owned; not NULL: the rows come from there */
    bool ended;              /* no row is left to read */
    bool stays_open;         /* copies of its operator read what that owns (sql_slices.h) */
    struct sql_rows rows;    /* those that were stored */
    int64_t least, greatest; /* of the words of their key, if there is only one */
    size_t expected;         /* rows to reserve memory for; 0: none */
    size_t replayed;         /* stored rows that were in a batch */
    struct sql_key_table announced;
    const struct sql_reducer *reducer; /* takes rows on several threads; NULL: none may */
    struct sql_slices slices;

    struct sql_operator evaluator; /* its scratch arena lives as long as the batch */
    const struct sql_vector *batch;
    size_t count;
};

void sql_join_input_init(struct sql_join_input *in, struct sql_operator *join, bool is_right,
                         struct sql_list keys);
void sql_join_input_deinit(struct sql_join_input *in); /* one of zeros is fine */
/* Adds the next batch to the stored rows. False at the end. */
bool sql_join_store(struct sql_join_input *in);
/* For a reducer: makes the batch that was pulled the current one. */
void sql_join_take_pulled(struct sql_join_input *in, size_t count);
/* For a reducer: stores the batch that was pulled, or takes the rows of a copy. */
void sql_join_store_pulled(struct sql_join_input *in, size_t count);
void sql_join_store_copy(struct sql_join_input *in, struct sql_join_input *copy);
/* Moves to the next batch, which comes from the stored rows while there are any. False at the end. */
bool sql_join_advance(struct sql_join_input *in);
/* Frees the stored rows. */
void sql_join_forget(struct sql_join_input *in);
/* Stores some rows. If these are all, the scans of the other input get their keys. */
void sql_join_announce(struct sql_join_input *in);
/* Adds the keys of all stored rows to a table, and gives their numbers unless 'numbers' is NULL. */
void sql_join_add_keys(struct sql_join_input *in, struct sql_key_table *table, uint32_t *numbers);

/* --- key_sets.c --- */

/* Gives the filters below the other input the keys of this one, whose rows are all stored. */
void sql_join_publish_sets(struct sql_join_input *in);

/* --- join_pairs.c --- */

enum sql_partners {
    SQL_PARTNERS_LISTED,
    SQL_PARTNERS_SAME,     /* the first is listed */
    SQL_PARTNERS_IN_ORDER, /* the first stored rows; none is listed */
};

/* Rows of the batch of one input, each with a stored row of the other. Both may be SQL_NO_ROW. */
struct sql_pairs {
    size_t count;
    bool is_whole; /* the rows are all those of the batch, in order, and are not listed */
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

/* The columns of the stored rows: 'rows' has the last values of a row of 'input'. */
struct sql_stored_side {
    const struct sql_join_input *input;
    const struct sql_rows *rows;
};

/* Keeps the pairs for which the conditions of the join hold. */
void sql_pairs_filter(struct sql_pairs *p, const struct sql_join_input *streamed,
                      struct sql_stored_side stored);
/* Outputs the pairs, and returns their number. */
size_t sql_pairs_emit(const struct sql_pairs *p, const struct sql_join_input *streamed,
                      struct sql_stored_side stored);

/* --- join_parts.c --- */

/* Both inputs, divided by their keys. A part may be divided again. Starts as zeros. */
struct sql_join_parts {
    struct sql_join_level *levels;
    unsigned depth; /* the levels in use */
};

void sql_join_parts_deinit(struct sql_join_parts *p);
/* Moves all rows of both inputs to disk, also the stored ones. */
void sql_join_divide(struct sql_join_parts *p, struct sql_join_input inputs[2]);
/* Lets the inputs read the next part that can give rows. False: there is none. */
bool sql_join_next_part(struct sql_join_parts *p, struct sql_join_input inputs[2]);
/* Whether another division is likely to shrink the smaller input of this part, with 'count' rows. */
bool sql_join_may_divide(const struct sql_join_parts *p, uint64_t count);

#endif
