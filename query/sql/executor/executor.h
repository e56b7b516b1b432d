/* SPDX-License-Identifier: Apache-2.0 */
/* The executor pulls batches of rows through a tree of operators, one for each plan node. This
 * header joins its files.
 *
 * A batch is not passed as a value. An operator stores one vector for each of its output columns
 * in run->columns, at the id of the column, and returns the number of rows. The vectors stay valid
 * until the operator is pulled again. A reader may overwrite the entries, for example with the
 * rows that pass a filter, so an operator that needs its input twice keeps copies of the entries.
 *
 * The batches of a paced node (planner/effects.h) reach its reader in pieces. pacing.c cuts them.
 *
 * To run a part of the plan again, its operator is closed and opened. */
#ifndef TIDEMARK_SQL_EXECUTOR_EXECUTOR_H
#define TIDEMARK_SQL_EXECUTOR_EXECUTOR_H

#include "sql/planner/sql_plan.h"

struct tsdb_view;
struct sql_store;
struct sql_key_set;

/* The state of one expression. */
struct sql_expr_state {
    struct sql_site site;
    bool known; /* the expression is constant, and 'constant' is its value */
    struct sql_datum constant;
    struct sql_day_result *days; /* see day_results.c; may be NULL */
};

/* What EXPLAIN ANALYZE reports of a plan node. */
struct sql_counts {
    uint64_t rows;
    uint64_t loops;
    uint64_t series;          /* that a scan has listed */
    uint64_t candidates;      /* rows that its indexes have named */
    const struct table *view; /* the materialized view that it has used; may be NULL */
    uint64_t stored_buckets;
    uint64_t computed_buckets;
    uint64_t spilled;    /* bytes written to disk */
    uint64_t elapsed_us; /* with that of its inputs */
};

/* What an operator tells the scans below it. */
struct sql_notice {
    const struct sql_rows *keys; /* of a join: those of its key source, each once; NULL: unknown */
    const struct sql_key_set *sets; /* of a hash join, by key: see filtered_keys; may be NULL */
    bool has_enough;                /* of a scan with a key order: the sort has the rows it needs */
};

/* What a vector holds, according to the code that stored it. */
struct sql_vector_shape {
    enum sql_type type;
    size_t count;
};

/* One execution of a program. */
struct sql_run {
    struct sql_context *context;
    const struct sql_program *program;
    struct tsdb_view *view;
    const struct sql_datum *parameters;
    const struct sql_vector *supplied; /* see sql_cursor_supply() */
    size_t supplied_count;
    struct io *clock; /* not NULL: the operators are timed */
    struct sql_arena arena;
    struct sql_vector *columns;      /* by column id */
    struct sql_vector_shape *shapes; /* the same */
    struct sql_datum *slots;         /* by outer slot */
    struct sql_expr_state *states;   /* by site */
    struct sql_counts *counts;       /* by plan id */
    struct sql_notice *notices;      /* the same */
    struct sql_store **stores;       /* by the index of a query of WITH */
    const struct sql_rows **working; /* the same: the previous repetition of a recursive one */
};

/* What is left of the batch of a paced operator. */
struct sql_held_rows {
    struct sql_vector *vectors; /* for the columns of the plan */
    size_t first;
    size_t count;
};

/* The first member of each operator's struct, which starts as zeros. */
struct sql_operator {
    struct sql_run *run;
    const struct sql_plan *plan;
    struct sql_operator *left;  /* opened by the first sql_pull_left() */
    struct sql_operator *right; /* opened by the first sql_pull_right() */
    struct sql_arena arena;     /* lives as long as the operator */
    struct sql_arena scratch;   /* reset before each batch */
    bool started;               /* next() was called before */
    bool ended;
    /* Rows that the reader is sure to take from now on, if they exist. SIZE_MAX: all; 0: as 1. */
    size_t wanted;
    size_t rows_ahead; /* that are sure to follow its batch */
    struct sql_held_rows held;
};

struct sql_operator_type {
    size_t size;
    size_t (*next)(struct sql_operator *op); /* returns 0 only at the end or after an error */
    void (*close)(struct sql_operator *op);  /* may be NULL */
};

extern const struct sql_operator_type sql_scan_operator;
extern const struct sql_operator_type sql_stored_states_operator;
extern const struct sql_operator_type sql_virtual_operator;
extern const struct sql_operator_type sql_values_operator;
extern const struct sql_operator_type sql_supplied_operator;
extern const struct sql_operator_type sql_filter_operator;
extern const struct sql_operator_type sql_key_filter_operator;
extern const struct sql_operator_type sql_project_operator;
extern const struct sql_operator_type sql_expand_operator;
extern const struct sql_operator_type sql_aggregate_operator;
extern const struct sql_operator_type sql_distinct_operator;
extern const struct sql_operator_type sql_sort_operator;
extern const struct sql_operator_type sql_limit_operator;
extern const struct sql_operator_type sql_join_operator;
extern const struct sql_operator_type sql_merge_join_operator;
extern const struct sql_operator_type sql_lateral_join_operator;
extern const struct sql_operator_type sql_top_operator;
extern const struct sql_operator_type sql_append_operator;
extern const struct sql_operator_type sql_match_operator;
extern const struct sql_operator_type sql_recursive_operator;
extern const struct sql_operator_type sql_working_operator;
extern const struct sql_operator_type sql_with_operator;
extern const struct sql_operator_type sql_sliced_operator;
extern const struct sql_operator_type sql_window_operator;
extern const struct sql_operator_type sql_gap_fill_operator;

/* --- operators.c --- */

void sql_run_init(struct sql_run *run, struct sql_context *c, const struct sql_program *program,
                  struct tsdb_view *view, const struct sql_datum *parameters);
struct sql_operator *sql_operator_open(struct sql_run *run, const struct sql_plan *plan);
void sql_operator_close(struct sql_operator *op); /* NULL is fine */
/* The rows of the next batch; 0 at the end and after an error. */
size_t sql_pull(struct sql_operator *op);
size_t sql_pull_left(struct sql_operator *op);
size_t sql_pull_right(struct sql_operator *op);
size_t sql_pull_left_for(struct sql_operator *op, size_t wanted); /* see op->wanted */

static inline size_t sql_batch_size(size_t rows_left)
{
    return rows_left < SQL_LIMIT_BATCH_ROWS ? rows_left : SQL_LIMIT_BATCH_ROWS;
}

/* The current vectors or the types of a list of columns or expressions, in the scratch arena. */
struct sql_vector *sql_eval_all(struct sql_operator *op, struct sql_list list, size_t count);
enum sql_type *sql_types_of(struct sql_arena *a, struct sql_list list);
/* Rows with one column for each expression of the list. */
void sql_rows_init_for(struct sql_operator *op, struct sql_rows *rows, struct sql_list list);
/* Removes the rows and keeps their capacity. */
void sql_clear_rows(struct sql_rows *rows);
/* Outputs a copy of the next batch of rows, whose columns are plan->defined, and advances. */
size_t sql_emit_defined(struct sql_operator *op, const struct sql_rows *rows, size_t *position);
/* Limit plus offset of the operator's plan; SIZE_MAX: no limit. */
size_t sql_rows_needed(struct sql_operator *op, size_t *offset);

/* --- pacing.c --- */

/* The rows that an operator is sure to take from an input. */
size_t sql_wanted_of_input(const struct sql_operator *op);
/* Keeps the operator's new batch, and outputs the next piece of what it keeps. */
void sql_hold_rows(struct sql_operator *op, size_t count);
size_t sql_release_rows(struct sql_operator *op);
/* Sets 'calls_ahead' in the sites of a projection that has pulled 'count' rows. */
void sql_announce_calls(struct sql_operator *op, size_t count);

/* --- evaluate.c, quantified.c, subquery.c. Results are in op->scratch; after an error they are null. --- */

/* Some rows of the current batch. */
struct sql_selection {
    const uint32_t *rows; /* ascending; NULL: the first 'count' */
    size_t count;
};

static inline struct sql_selection sql_all_rows(size_t count)
{
    return (struct sql_selection){NULL, count};
}

/* One value for each selected row. */
struct sql_vector sql_eval(struct sql_operator *op, const struct sql_expr *e,
                           struct sql_selection s);
/* The same for an expression with arguments and at least one row, without a search for repeats. */
struct sql_vector sql_eval_each_row(struct sql_operator *op, const struct sql_expr *e,
                                    struct sql_selection s);
/* Of an expression without columns. */
struct sql_datum sql_eval_single(struct sql_operator *op, const struct sql_expr *e);
/* The rows for which all conditions are true. 'rows' is NULL only if there is no condition. */
struct sql_selection sql_eval_conditions(struct sql_operator *op, struct sql_list conditions,
                                         size_t count);
struct sql_vector sql_eval_quantified(struct sql_operator *op, const struct sql_expr *e,
                                      struct sql_selection s);
struct sql_vector sql_eval_subquery(struct sql_operator *op, const struct sql_expr *e,
                                    struct sql_selection s);

/* A call whose arguments are loaded row by row. */
struct sql_invocation {
    struct sql_call call;
    union sql_value *args;
    uint8_t *nulls;
    bool has_long_args; /* texts or arrays, whose lengths say how long a call takes */
};

void sql_invocation_init(struct sql_invocation *v, struct sql_operator *op,
                         const struct sql_expr *e, struct sql_arena *arena);
/* False: an argument is null, and the function is not to be called. */
bool sql_invocation_load(struct sql_invocation *v, const struct sql_vector *args, size_t row);
/* Charges a call with the current arguments as work (sql_guard.h). Loading them does that. */
void sql_invocation_charge(const struct sql_invocation *v);
/* Calls function->call(), with the guard paused if the function needs that. */
bool sql_call_function(struct sql_call *call);
/* Calls a scalar function for the loaded arguments. */
struct sql_datum sql_invoke(struct sql_invocation *v);

/* --- batch.c. An operator stores its vectors only through these functions. --- */

/* Stores a vector that has at least 'count' values of that type. */
static inline void sql_emit(struct sql_operator *op, const struct sql_expr *column,
                            struct sql_vector v, enum sql_type type, size_t count)
{
    op->run->columns[column->id] = v;
    op->run->shapes[column->id] = (struct sql_vector_shape){type, count};
}

/* Stores the selected rows of vectors[i] as columns[i]. The vectors are results of expressions,
 * whose types sql_plan_check() has compared with those of the columns. */
void sql_emit_selected(struct sql_operator *op, struct sql_list columns,
                       const struct sql_vector *vectors, const uint32_t *selection, size_t count);
/* Stores column 'index' of 'rows' from the row 'first' on, without a copy. */
void sql_emit_stored(struct sql_operator *op, const struct sql_expr *column,
                     const struct sql_rows *rows, size_t index, size_t first);
/* Stores a copy of some rows of that column. They may be in any order, and may be SQL_NO_ROW. */
void sql_emit_gathered(struct sql_operator *op, const struct sql_expr *column,
                       const struct sql_rows *rows, size_t index, struct sql_selection s);
/* Removes the first rows from the current vectors of the columns. */
void sql_skip_rows(struct sql_operator *op, struct sql_list columns, size_t count);
/* sql_pull() calls these around each batch. The check fails the statement unless each output column
 * has got a vector of its type and of 'count' rows since the beginning. */
void sql_batch_begin(struct sql_operator *op);
bool sql_batch_check(const struct sql_operator *op, size_t count);

/* --- key_table.c: numbers the distinct rows, from 0. Nulls equal each other. --- */

/* See key_array.h. */
struct sql_key_array {
    uint32_t *numbers; /* 1 + the number of the key origin + i; 0: none. NULL: there is no array */
    size_t size;
    uint64_t origin;
    uint32_t null_number; /* the same */
    bool has_bounds;
    int64_t least, greatest; /* of all keys, also while there is no array */
};

/* It has an array or entries. */
struct sql_key_table {
    struct sql_rows keys;
    struct sql_key_array array;
    uint64_t *entries; /* the upper half of the hash, and 1 + the number; 0: free */
    size_t capacity;
};

void sql_key_table_deinit(struct sql_key_table *t); /* the caller initializes 'keys' */
void sql_key_table_clear(struct sql_key_table *t);
/* Sets numbers[i] for each row. A new key is added, or without 'add' gives SQL_NO_ROW. */
void sql_key_table_find(struct sql_key_table *t, const struct sql_vector *keys, size_t count,
                        bool add, uint32_t *numbers);

/* --- streaming.c --- */

/* Adds the rows to the table, and selects those that it did not have. */
struct sql_selection sql_select_new_rows(struct sql_operator *op, struct sql_key_table *seen,
                                         const struct sql_vector *keys, size_t count);

/* --- ordering.c --- */

/* The order of the key columns of some rows. */
struct sql_ordering {
    const struct sql_rows *rows;
    size_t first;         /* the column of the first key */
    struct sql_list keys; /* struct sql_sort_key */
};

int sql_compare_datums(const struct sql_sort_key *key, struct sql_datum a, struct sql_datum b);
int sql_compare_rows(const struct sql_ordering *o, uint32_t a, uint32_t b);
/* Sorts row numbers. Equal rows keep their order. */
void sql_sort_rows(const struct sql_ordering *o, uint32_t *rows, size_t count);
/* Appends the expressions of sort keys to a list. */
void sql_add_key_values(struct sql_arena *a, struct sql_list *list, struct sql_list keys);

/* --- time_grain.c, key_runs.c --- */

/* From the time 'since' on, some buckets change only at origin + n * width, in nanoseconds. */
struct sql_grain {
    int64_t width;  /* 1: nothing is known */
    int64_t origin; /* from 0 to width - 1 */
    int64_t since;
};

struct sql_bucket;

struct sql_grain sql_grain_of(struct sql_operator *op, struct sql_list buckets);
struct sql_grain sql_grain_of_bucket(const struct sql_bucket *bucket);

struct sql_run_finder {
    struct sql_operator *op;
    struct sql_list inputs; /* the columns that the keys read */
    struct sql_list buckets;
    const struct sql_expr *time; /* the column of the buckets, or NULL */
    struct sql_grain grain;
    bool every_row; /* a key is volatile */
};

/* Run i has the rows from starts[i] up to before starts[i + 1]. */
struct sql_runs {
    uint32_t *starts;
    size_t count;
};

/* 'buckets' as in struct sql_plan. */
void sql_run_finder_init(struct sql_run_finder *f, struct sql_operator *op, struct sql_list keys,
                         struct sql_list buckets);
/* Of the current batch, which has rows. Two runs may have equal keys. */
struct sql_runs sql_find_runs(struct sql_run_finder *f, size_t count);

/* --- join/key_sets.c --- */

struct word_set;
/* The integers that pass a filter, and their share of their range. NULL: they are not known. */
const struct word_set *sql_key_filter_words(const struct sql_run *run,
                                            const struct sql_key_filter *filter, double *share);

/* --- sample_test.c --- */

size_t sql_count_matches(const struct sql_program *p, const struct sql_sample_test *test);

/* --- explain.c, explain_expression.c --- */

/* With ANALYZE, call it after the run, which took 'elapsed_us'. */
void sql_explain(struct sql_run *run, uint64_t elapsed_us, struct sql_rows *lines);
void sql_print_expression(const struct sql_run *run, const struct sql_expr *e, struct buf *out);

#endif
