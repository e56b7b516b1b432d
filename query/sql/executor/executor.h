/* SPDX-License-Identifier: Apache-2.0 */
/* The executor pulls batches of rows through a tree of operators, one for each plan node. This
 * header is shared by its source files.
 *
 * A batch is not passed as a value. An operator stores one vector for each of its output columns in
 * run->columns, at the id of the column, and returns the number of rows. The vectors stay valid
 * until the operator is pulled again. A reader may overwrite the entries, for example with the rows
 * that pass a filter, so an operator that needs its input twice keeps copies of the entries.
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
    struct sql_day_result *days; /* cached results by date (day_results.c); may be NULL */
};

/* What EXPLAIN ANALYZE reports of a plan node. */
struct sql_counts {
    uint64_t rows;
    uint64_t loops;
    uint64_t series;          /* series that a scan has listed */
    uint64_t candidates;      /* rows that the scan's indexes have selected */
    const struct table *view; /* the materialized view that the scan has used; may be NULL */
    uint64_t stored_buckets;
    uint64_t computed_buckets;
    uint64_t spilled;    /* bytes written to disk */
    uint64_t elapsed_us; /* includes the time of the node's inputs */
};

/* What an operator tells the scans below it. */
struct sql_notice {
    /* For a join: the distinct keys of its key_source input; NULL: unknown. */
    const struct sql_rows *keys;
    /* For a hash join: the build side's values of each key in plan->filtered_keys; may be NULL. */
    const struct sql_key_set *sets;
    /* For each bound of a range join: the build side's least restrictive value; NULL: unknown. */
    const struct sql_array *extremes[2];
    bool has_enough; /* for a scan in key order: the sort above has all the rows that it needs */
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
    const struct sql_vector *supplied; /* the rows passed to sql_cursor_supply() */
    size_t supplied_count;
    struct sql_target_windows *target; /* see scan/target_windows.h; may be NULL */
    struct io *clock;                  /* not NULL: the operators are timed */
    struct sql_arena arena;
    struct sql_vector *columns;      /* the current vectors, by column id */
    struct sql_vector_shape *shapes; /* type and length of each vector, by column id */
    struct sql_datum *slots;         /* values of outer references, by slot */
    struct sql_expr_state *states;   /* by expression id */
    struct sql_counts *counts;       /* by plan id */
    struct sql_notice *notices;      /* by plan id */
    struct sql_store **stores;       /* rows of each WITH query, by its index */
    /* Previous iteration of each recursive WITH query, by its index. */
    const struct sql_rows **working;
};

/* The rest of a batch that an operator hands to its reader in pieces (pacing.c). */
struct sql_held_rows {
    struct sql_vector *vectors; /* one for each output column of the plan node */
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
    /* Rows that the reader is certain to consume from now on, if they exist. SIZE_MAX means all,
     * and 0 counts as 1. */
    size_t wanted;
    size_t rows_ahead; /* rows that are certain to follow the current batch */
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
extern const struct sql_operator_type sql_grouping_sets_operator;
extern const struct sql_operator_type sql_distinct_operator;
extern const struct sql_operator_type sql_sort_operator;
extern const struct sql_operator_type sql_limit_operator;
extern const struct sql_operator_type sql_join_operator;
extern const struct sql_operator_type sql_merge_join_operator;
extern const struct sql_operator_type sql_lateral_join_operator;
extern const struct sql_operator_type sql_batched_join_operator;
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
/* These fetch the next batch and return its row count, which is 0 at the end and after an error. */
size_t sql_pull(struct sql_operator *op);
size_t sql_pull_left(struct sql_operator *op);
size_t sql_pull_right(struct sql_operator *op);
/* Like sql_pull_left(), and sets the input's 'wanted'. */
size_t sql_pull_left_for(struct sql_operator *op, size_t wanted);

static inline size_t sql_batch_size(size_t rows_left)
{
    return rows_left < SQL_LIMIT_BATCH_ROWS ? rows_left : SQL_LIMIT_BATCH_ROWS;
}

/* For a list of columns or expressions, sql_eval_all() returns their current vectors in the scratch
 * arena, and sql_types_of() returns their types. */
struct sql_vector *sql_eval_all(struct sql_operator *op, struct sql_list list, size_t count);
enum sql_type *sql_types_of(struct sql_arena *a, struct sql_list list);
/* Initializes 'rows' with one column for each expression of the list. */
void sql_rows_init_for(struct sql_operator *op, struct sql_rows *rows, struct sql_list list);
/* Removes the rows and keeps their capacity. */
void sql_clear_rows(struct sql_rows *rows);
/* Outputs a copy of the next batch of rows, whose columns are plan->defined, and advances. */
size_t sql_emit_defined(struct sql_operator *op, const struct sql_rows *rows, size_t *position);
/* Limit plus offset of the operator's plan; SIZE_MAX: no limit. */
size_t sql_rows_needed(struct sql_operator *op, size_t *offset);

/* --- pacing.c --- */

/* Returns how many rows the operator is certain to consume from an input. */
size_t sql_wanted_of_input(const struct sql_operator *op);
/* sql_hold_rows() keeps the operator's new batch, and sql_release_rows() outputs its next piece. */
void sql_hold_rows(struct sql_operator *op, size_t count);
size_t sql_release_rows(struct sql_operator *op);
/* Tells the calls with side effects in a projection how many more calls are certain
 * ('calls_ahead'), after it has pulled 'count' rows. */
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

/* Evaluates 'e', giving one value for each selected row. */
struct sql_vector sql_eval(struct sql_operator *op, const struct sql_expr *e,
                           struct sql_selection s);
/* Like sql_eval(), but does not search for repeated inputs. 'e' must have arguments, and 's' at
 * least one row. */
struct sql_vector sql_eval_each_row(struct sql_operator *op, const struct sql_expr *e,
                                    struct sql_selection s);
/* Evaluates an expression that reads no columns. */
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
    /* Some arguments are texts or arrays, whose lengths determine the cost of a call. */
    bool has_long_args;
};

void sql_invocation_init(struct sql_invocation *v, struct sql_operator *op,
                         const struct sql_expr *e, struct sql_arena *arena);
/* Loads the arguments of one row. Returns false if one is null and the function must therefore not
 * be called. */
bool sql_invocation_load(struct sql_invocation *v, const struct sql_vector *args, size_t row);
/* Charges the cost of a call with the current arguments (sql_guard.h). sql_invocation_load()
 * already does this. */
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
/* Outputs a copy of the selected rows of column 'index' of 'rows'. The row numbers may be in any
 * order, and may be SQL_NO_ROW. */
void sql_emit_gathered(struct sql_operator *op, const struct sql_expr *column,
                       const struct sql_rows *rows, size_t index, struct sql_selection s);
/* Removes the first rows from the current vectors of the columns. */
void sql_skip_rows(struct sql_operator *op, struct sql_list columns, size_t count);
/* sql_pull() calls these around each batch. The check fails the statement unless each output column
 * has got a vector of its type and of 'count' rows since the beginning. */
void sql_batch_begin(struct sql_operator *op);
bool sql_batch_check(const struct sql_operator *op, size_t count);

/* --- key_table.c: numbers the distinct rows, from 0. Nulls equal each other. --- */

/* A directly indexed table for dense integer keys; see key_array.h. */
struct sql_key_array {
    /* numbers[i] is 1 + the number of key origin + i, or 0 if absent; NULL: no array. */
    uint32_t *numbers;
    size_t size;
    uint64_t origin;
    uint32_t null_number; /* 1 + the number of the null key, or 0 if absent */
    bool has_bounds;
    int64_t least, greatest; /* bounds of all keys, tracked even while there is no array */
};

/* Assigns consecutive numbers to distinct keys, using either 'array' or the hash table
 * 'entries'. */
struct sql_key_table {
    struct sql_rows keys;
    struct sql_key_array array;
    uint64_t *entries; /* each has the upper half of a key's hash and 1 + its number; 0: free */
    size_t capacity;
};

void sql_key_table_deinit(struct sql_key_table *t); /* the caller initializes 'keys' */
void sql_key_table_clear(struct sql_key_table *t);
/* Sets numbers[i] to the number of row i's key. An unknown key is added if 'add' is set, and gives
 * SQL_NO_ROW otherwise. */
void sql_key_table_find(struct sql_key_table *t, const struct sql_vector *keys, size_t count,
                        bool add, uint32_t *numbers);

/* --- streaming.c --- */

/* Adds the rows to the table, and selects those that it did not have. */
struct sql_selection sql_select_new_rows(struct sql_operator *op, struct sql_key_table *seen,
                                         const struct sql_vector *keys, size_t count);

/* --- ordering.c --- */

/* A sort order over stored rows, given by their key columns. */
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

/* A time grid on which all boundaries of some bucket expressions lie. From the time 'since' on,
 * they change only at origin + n * width, in nanoseconds. */
struct sql_grain {
    int64_t width;  /* 1: no grid is known */
    int64_t origin; /* from 0 to width - 1 */
    int64_t since;
};

struct sql_bucket;

struct sql_grain sql_grain_of(struct sql_operator *op, struct sql_list buckets);
struct sql_grain sql_grain_of_bucket(const struct sql_bucket *bucket);
/* Whether the bucket expressions change only on the grid, from the time grid.since on. */
bool sql_buckets_fit(struct sql_operator *op, struct sql_list buckets, struct sql_grain grid);

struct sql_run_finder {
    struct sql_operator *op;
    struct sql_list inputs; /* the columns that the keys read */
    struct sql_list buckets;
    const struct sql_expr *time; /* the time column that the bucket expressions read, or NULL */
    struct sql_grain grain;
    bool every_row; /* a key is volatile, so each row is a run of its own */
};

/* Run i has the rows from starts[i] up to before starts[i + 1]. */
struct sql_runs {
    uint32_t *starts;
    size_t count;
};

/* Prepares to find runs of rows with equal 'keys'. 'buckets' are the time bucket expressions, as in
 * struct sql_plan. */
void sql_run_finder_init(struct sql_run_finder *f, struct sql_operator *op, struct sql_list keys,
                         struct sql_list buckets);
/* Divides the current batch, which must not be empty, into runs of equal keys. Different runs may
 * have the same key. */
struct sql_runs sql_find_runs(struct sql_run_finder *f, size_t count);

/* --- join/key_sets.c --- */

struct word_set;
/* Returns the exact set of integer keys that pass a join's key filter, or NULL if it is not known.
 * *share gets the fraction of their range that they cover. */
const struct word_set *sql_key_filter_words(const struct sql_run *run,
                                            const struct sql_key_filter *filter, double *share);

/* --- sample_test.c --- */

size_t sql_count_matches(const struct sql_program *p, const struct sql_sample_test *test);

/* --- explain.c, explain_expression.c --- */

/* Produces the lines of EXPLAIN. With ANALYZE, call it after the run, which took 'elapsed_us'. */
void sql_explain(struct sql_run *run, uint64_t elapsed_us, struct sql_rows *lines);
void sql_print_expression(const struct sql_run *run, const struct sql_expr *e, struct buf *out);

#endif
