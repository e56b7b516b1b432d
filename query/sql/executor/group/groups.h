/* SPDX-License-Identifier: Apache-2.0 */
/* Hash aggregation and DISTINCT. This header is shared by their source files.
 *
 * Both spill in the same way. When a table has used up its memory, it takes no further keys. Rows
 * with other keys are written to hash partitions. After the input, the table is emptied and filled
 * from one partition at a time, which may overflow again.
 *
 * The states of some aggregates grow with each row. When they have used up the memory, their
 * further rows are held back and sorted by group. They are aggregated just before the group is
 * output, so only a few such states are complete at a time. */
#ifndef TIDEMARK_SQL_EXECUTOR_GROUP_GROUPS_H
#define TIDEMARK_SQL_EXECUTOR_GROUP_GROUPS_H

#include "sql/executor/spill/sql_spill.h"

struct sql_sorter;

/* --- overflow.c: the rows whose keys did not fit --- */

struct sql_waiting_partition;

/* The spilled rows of a hash table. Initialize the first three members and zero the rest. */
struct sql_overflow {
    struct sql_operator *op;
    struct sql_list columns; /* one expression for each spilled column, used only for its type */
    size_t key_count;        /* number of leading columns that form the key */
    struct sql_partitions writing;
    struct sql_waiting_partition *waiting; /* stack of partitions still to be read */
    size_t waiting_count;
    struct sql_spill *reading; /* NULL: the rows come from the operator's input */
    unsigned depth;            /* how many times the rows being read have been partitioned */
};

static inline bool sql_overflow_is_on(const struct sql_overflow *o)
{
    return o->writing.op != NULL;
}

/* Starts spilling if the table's 'held' bytes exceed the memory budget. Call it only for a table
 * with keys. */
void sql_overflow_check(struct sql_overflow *o, size_t held);
/* Stops spilling, and moves 'reading' to the next partition. Returns false if there is none. */
bool sql_overflow_next(struct sql_overflow *o);
void sql_overflow_deinit(struct sql_overflow *o);
size_t sql_key_table_size(const struct sql_key_table *t); /* in bytes */
/* Grows the keys of a large table fourfold if 'more' do not fit and memory is plentiful, which saves
 * most copying. The caller holds 'extra_size' bytes for each key that there is space for. */
void sql_key_table_reserve_ahead(struct sql_key_table *t, size_t more, size_t extra_size);
/* Removes all keys. A table that was full gives up its memory, or it would still count as full. */
void sql_key_table_empty(struct sql_key_table *t, bool was_full);

/* --- ascent.c --- */

/* Tracks whether an integer key ascends over consecutive rows. It starts zeroed. */
struct sql_ascent {
    bool is_broken; /* a value is null, or below the one before it */
    int64_t first;
    int64_t last;
    uint64_t key_count;
    uint64_t row_count;
};

/* Returns the index of the group key to test for ascending order. Returns SIZE_MAX if no key is
 * suitable, or if the input cannot be read twice. */
size_t sql_ascent_key(const struct sql_operator *op);
/* These extend 'a' by the rows that follow, of which there must be at least one. */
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
void sql_first_rows_deinit(struct sql_first_rows *f); /* accepts a zeroed struct */
/* Selects the batch's rows whose key is new. Rows that are spilled come later, from
 * sql_first_rows_next(). */
struct sql_selection sql_first_rows_add(struct sql_first_rows *f, const struct sql_vector *columns,
                                        size_t count);
/* After the input has ended: returns the next spilled rows whose key is new, in any order. At the
 * end, 'count' is 0 and all keys are forgotten. */
struct sql_selection sql_first_rows_next(struct sql_first_rows *f,
                                         const struct sql_vector **columns);

/* --- accumulator.c: feeds one aggregate --- */

/* Some rows of a batch, divided into runs of one group each. A run may be empty. */
struct sql_grouped {
    struct sql_selection rows;
    /* Start of each run among the selected rows, as in struct sql_runs; NULL: one run per row. */
    const uint32_t *starts;
    const uint32_t *groups; /* group number of each run */
    size_t run_count;
};

/* The states of all groups: for each, one block with the states of all aggregates. */
struct sql_blocks {
    uint8_t *data;
    size_t size; /* bytes of one group's block */
    size_t count;
    size_t capacity;
    struct sql_arena arena; /* memory that the aggregate states allocate */
    struct sql_arena late; /* state memory from buffered rows, for the groups of one output batch */
    struct sql_expr number; /* pseudo-column for the number of a group */
    bool are_partial;       /* the states belong to a parallel copy and will be merged */
};

struct sql_accumulator {
    struct sql_operator *op;
    const struct sql_plan_call *plan;
    const struct sql_aggregate *methods;
    struct sql_blocks *blocks;
    size_t offset; /* byte offset of this aggregate's state in a group's block */
    struct sql_invocation invocation;
    bool has_groups; /* if false, there is a single group, and 'inputs' has no group number */
    struct sql_list inputs;          /* the group, the sort keys, the arguments */
    struct sql_first_rows firsts;    /* removes duplicate inputs, for DISTINCT */
    struct sql_sorter *sorter;       /* buffers and sorts the input rows that are held back */
    const struct sql_vector *sorted; /* the batch that was last read from 'sorter' */
    size_t sorted_count;
    size_t sorted_next;
    bool has_grown; /* the aggregate's states have allocated memory */
};

/* Prepares one aggregate, and reserves space for its state in each group's block. */
void sql_accumulator_init(struct sql_accumulator *a, struct sql_operator *op,
                          const struct sql_plan_call *plan, struct sql_blocks *blocks);
void sql_accumulator_deinit(struct sql_accumulator *a);
void sql_accumulator_add(struct sql_accumulator *a, struct sql_grouped rows);
bool sql_call_can_merge(const struct sql_plan_call *call);
/* Merges the states of the selected groups of a parallel copy, or all its distinct rows. Group i of
 * the copy is group numbers[i] here. */
void sql_accumulator_merge(struct sql_accumulator *a, const struct sql_accumulator *copy,
                           const uint32_t *numbers, struct sql_selection groups);
/* Aggregates rows that have one vector for each item of a->inputs, and need no test for DISTINCT. */
void sql_accumulator_take(struct sql_accumulator *a, const struct sql_vector *inputs,
                          struct sql_selection s);
/* Ends the input of the current groups. Call it after their last rows. */
void sql_accumulator_complete(struct sql_accumulator *a);
/* Returns the highest group number in the next batch of buffered rows, or SIZE_MAX if none are
 * left. */
size_t sql_accumulator_horizon(struct sql_accumulator *a);
/* Aggregates the buffered rows of the groups before 'end'. Resets the scratch arena. */
void sql_accumulator_catch_up(struct sql_accumulator *a, size_t end);
/* Outputs the results of the selected groups, which count from 'first'. */
void sql_accumulator_emit(struct sql_accumulator *a, size_t first, struct sql_selection groups);

/* Returns a subset of the rows of 'g'. 'kept' has positions within g.rows. */
struct sql_grouped sql_grouped_narrow(struct sql_arena *a, struct sql_grouped g,
                                      struct sql_selection kept);
/* Returns the rows of 'g' with each row as its own run. */
struct sql_grouped sql_grouped_by_row(struct sql_arena *a, struct sql_grouped g);

/* --- last_merge.c --- */

/* The parts of an aggregation that hold its groups. */
struct sql_group_table {
    struct sql_key_table *keys;
    struct sql_blocks *blocks;
    struct sql_accumulator *accumulators;
};

/* Merges the last parallel copy of 'op', and may take its memory. Afterwards the groups of 'own' can
 * only be output, and those of 'copy' only freed. */
void sql_merge_last(struct sql_operator *op, struct sql_group_table own,
                    struct sql_group_table copy);

/* --- grouping.c: an aggregation that grouping_sets.c feeds and reads, in place of sql_pull() --- */

/* Call it after sql_operator_open(). 'is_copy': the states are those of a parallel slice. */
void sql_groups_prepare(struct sql_operator *op, bool is_copy);
/* Aggregates the current batch of the plan's input. The groups stay in memory. */
void sql_groups_add(struct sql_operator *op, size_t count);
/* Merges the groups of 'source', which has the same aggregates and at least the same keys. */
void sql_groups_merge(struct sql_operator *op, struct sql_operator *source);
size_t sql_groups_count(const struct sql_operator *op);
size_t sql_groups_size(const struct sql_operator *op); /* in bytes */
/* Outputs the next groups. The first call aggregates the input rows in 'tail'. If that is NULL, the
 * groups stay in memory and can still be merged into others. */
size_t sql_groups_next(struct sql_operator *op, struct sql_spill *tail);

#endif
