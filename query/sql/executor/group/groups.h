/* SPDX-License-Identifier: Apache-2.0 */
/* Hash aggregation and DISTINCT. This header joins their files.
 *
 * Both spill in the same way. When a table has used up its memory, it takes no further keys. Rows
 * with other keys are written to hash partitions. After the input, the table is emptied and filled
 * from one partition at a time, which may overflow again.
 *
 * The states of some aggregates grow with each row. When they have used up the memory, their
 * further rows are held back and sorted by group. They are taken in just before the group is
 * output, so only a few such states are complete at a time. */
#ifndef TIDEMARK_SQL_EXECUTOR_GROUP_GROUPS_H
#define TIDEMARK_SQL_EXECUTOR_GROUP_GROUPS_H

#include "sql/executor/spill/sql_spill.h"

struct sql_sorter;

/* --- overflow.c: the rows whose keys did not fit --- */

struct sql_waiting_partition;

/* It starts as zeros with the first three members set. */
struct sql_overflow {
    struct sql_operator *op;
    struct sql_list columns; /* expressions, for their types */
    size_t key_count;        /* the first columns */
    struct sql_partitions writing;
    struct sql_waiting_partition *waiting; /* a stack */
    size_t waiting_count;
    struct sql_spill *reading; /* NULL: the rows come from the operator's input */
    unsigned depth;            /* of those rows */
};

static inline bool sql_overflow_is_on(const struct sql_overflow *o)
{
    return o->writing.op != NULL;
}

/* Turns it on if the table holds too many bytes. Call it only for a table with keys. */
void sql_overflow_check(struct sql_overflow *o, size_t held);
/* Turns it off, and moves 'reading' to the next partition. False: there is none. */
bool sql_overflow_next(struct sql_overflow *o);
void sql_overflow_deinit(struct sql_overflow *o);
size_t sql_key_table_size(const struct sql_key_table *t); /* in bytes */
/* Removes all keys. A table that was full gives up its memory, or it would still count as full. */
void sql_key_table_empty(struct sql_key_table *t, bool was_full);

/* --- ascent.c --- */

/* The values of an integer key in adjacent rows. It starts as zeros. */
struct sql_ascent {
    bool is_broken; /* a value is null, or below the one before it */
    int64_t first;
    int64_t last;
    uint64_t key_count;
    uint64_t row_count;
};

/* The index of the key to examine. SIZE_MAX: none suits, or the input cannot be read twice. */
size_t sql_ascent_key(const struct sql_operator *op);
/* Both append at least one row. */
void sql_ascent_extend(struct sql_ascent *a, const struct sql_ascent *next);
void sql_ascent_add(struct sql_ascent *a, struct sql_vector keys, size_t count);
/* Whether the key ascends so far, and changes often. */
bool sql_ascent_is_useful(const struct sql_ascent *a);

/* --- distinct.c --- */

/* Finds the first row of each key. */
struct sql_first_rows {
    struct sql_key_table seen;
    struct sql_overflow overflow;
};

void sql_first_rows_init(struct sql_first_rows *f, struct sql_operator *op, struct sql_list columns,
                         size_t key_count);
void sql_first_rows_deinit(struct sql_first_rows *f); /* one of zeros is fine */
/* Selects the first rows among those of a batch, except for those that it puts off. */
struct sql_selection sql_first_rows_add(struct sql_first_rows *f, const struct sql_vector *columns,
                                        size_t count);
/* After the input: selects some of the first rows that were put off, in any order. 'count' is 0
 * at the end. All keys are then forgotten. */
struct sql_selection sql_first_rows_next(struct sql_first_rows *f,
                                         const struct sql_vector **columns);

/* --- accumulator.c: feeds one aggregate --- */

/* Some rows of a batch, divided into runs of one group each. A run may be empty. */
struct sql_grouped {
    struct sql_selection rows;
    const uint32_t *starts; /* as in struct sql_runs, among the selected rows; NULL: one row each */
    const uint32_t *groups; /* by run */
    size_t run_count;
};

/* The states of all groups: for each, one block with the states of all aggregates. */
struct sql_blocks {
    uint8_t *data;
    size_t size; /* of one */
    size_t count;
    size_t capacity;
    struct sql_arena arena; /* of what the aggregates keep */
    struct sql_arena late;  /* the same from held-back rows, for the groups of one output batch */
    struct sql_expr number; /* stands for the number of a group or set in lists of columns */
    bool are_partial;       /* they will be merged into others */
};

struct sql_accumulator {
    struct sql_operator *op;
    const struct sql_plan_call *plan;
    const struct sql_aggregate *methods;
    struct sql_blocks *blocks;
    size_t offset; /* of its state in a block */
    struct sql_invocation invocation;
    bool has_groups;                 /* else there is only one, which is not among the inputs */
    struct sql_list inputs;          /* the group, the sort keys, the arguments */
    struct sql_first_rows firsts;    /* of those, with DISTINCT */
    struct sql_sorter *sorter;       /* of those that are held back */
    const struct sql_vector *sorted; /* the batch that was last read from it */
    size_t sorted_count;
    size_t sorted_next;
    bool has_grown; /* its states have taken memory */
};

/* Adds its state to the size of a block. */
void sql_accumulator_init(struct sql_accumulator *a, struct sql_operator *op,
                          const struct sql_plan_call *plan, struct sql_blocks *blocks);
void sql_accumulator_deinit(struct sql_accumulator *a);
void sql_accumulator_add(struct sql_accumulator *a, struct sql_grouped rows);
bool sql_accumulator_can_merge(const struct sql_accumulator *a);
/* Takes in the groups of a copy. Its group i is group numbers[i] here. */
void sql_accumulator_merge(struct sql_accumulator *a, const struct sql_accumulator *copy,
                           const uint32_t *numbers);
/* Call it after the last rows of the current groups. */
void sql_accumulator_complete(struct sql_accumulator *a);
/* The last group of the next batch of held-back rows. SIZE_MAX: there are none. */
size_t sql_accumulator_horizon(struct sql_accumulator *a);
/* Steps through the held-back rows of the groups before 'end'. Resets the scratch arena. */
void sql_accumulator_catch_up(struct sql_accumulator *a, size_t end);
/* Outputs the results of some groups. */
void sql_accumulator_emit(struct sql_accumulator *a, size_t first, size_t count);

/* Keeps some of the rows. 'kept' has positions among them. */
struct sql_grouped sql_grouped_narrow(struct sql_arena *a, struct sql_grouped g,
                                      struct sql_selection kept);
/* The same rows, each as a run of its own. */
struct sql_grouped sql_grouped_by_row(struct sql_arena *a, struct sql_grouped g);

#endif
