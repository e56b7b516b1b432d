/* SPDX-License-Identifier: Apache-2.0 */
/* Typed expressions and the plan of a query: what the binder builds, the optimizer rewrites and
 * the executor runs.
 *
 * Every column of a statement has an id of its own, and exactly one plan node defines it. An
 * expression names columns by id, so it can move through the plan without renumbering.
 *
 * A subquery or a lateral join never reads the columns of the query around it. It has arguments,
 * which are computed for each outer row and stored in outer slots (struct sql_correlation). */
#ifndef TIDEMARK_SQL_PLANNER_SQL_PLAN_H
#define TIDEMARK_SQL_PLANNER_SQL_PLAN_H

#include "base/check.h"
#include "sql/catalog/sql_catalog.h"
#include "sql/planner/scan_plan.h"
#include "sql/types/sql_time.h"

struct sql_statistics;

enum sql_explain_flag {
    SQL_EXPLAIN_JSON = 1,
    SQL_EXPLAIN_ONLY_NODES = 2, /* with SQL_EXPLAIN_JSON: print only the value of the key "Plan" */
    SQL_EXPLAIN_NO_ESTIMATES = 4,
    SQL_EXPLAIN_NO_TIMES = 8,
};

/* A call of an aggregate, a window function or a set-returning function. */
struct sql_plan_call {
    struct sql_expr *call; /* of kind CALL */
    /* The result columns; several only for a function that returns a set of records. */
    struct sql_list results;
    bool distinct;
    struct sql_expr *filter;   /* may be NULL */
    struct sql_list order;     /* struct sql_sort_key: of an aggregate's input, or of the window */
    struct sql_list partition; /* struct sql_expr */
    struct sql_frame frame;
    /* For the frame's start and end: the PRECEDING or FOLLOWING offset, if any. In RANGE mode,
     * 'bounds' holds the sort key plus or minus that offset. */
    struct sql_expr *offsets[2];
    struct sql_expr *bounds[2];
};

/* A query of a WITH clause. */
struct sql_shared {
    const char *name;
    uint32_t index;
    uint32_t references; /* a reference that may run repeatedly counts twice */
    struct sql_plan *plan;
    struct sql_list columns;
};

enum sql_plan_kind {
    /* Reads a stored table as 'scan' describes; 'limit' and 'offset' estimate the rows needed. */
    SQL_PLAN_SCAN,
    SQL_PLAN_VIRTUAL, /* reads the system table 'virtual' */
    /* Outputs the buffered rows of 'with', or else the batch that was given to the cursor. */
    SQL_PLAN_SUPPLIED,
    SQL_PLAN_VALUES,  /* values: 'row_count' rows, one after the other */
    SQL_PLAN_FILTER,  /* keeps the rows that satisfy 'conditions' */
    SQL_PLAN_PROJECT, /* defined[i] = values[i]; the input's columns are not passed on */
    SQL_PLAN_EXPAND,  /* runs the set-returning 'calls' in lockstep; 'counter' numbers their rows */
    /* Computes 'calls', grouped by defined[i] = values[i]; 'counter' is the grouping set in 'sets',
     * from 1. */
    SQL_PLAN_AGGREGATE,
    SQL_PLAN_DISTINCT, /* keeps the first row for each combination of 'values' */
    SQL_PLAN_SORT,     /* sorts by 'order'; 'limit' and 'offset' bound the rows needed */
    SQL_PLAN_LIMIT,    /* applies 'limit' and 'offset'; 'order' is set for WITH TIES */
    /* Joins on values[i] = right_values[i] and 'conditions'; a lateral join has a 'correlation'. */
    SQL_PLAN_JOIN,
    /* UNION ALL: defined[i] is values[i] for left rows, then right_values[i] for right rows. */
    SQL_PLAN_APPEND,
    SQL_PLAN_INTERSECT, /* columns as for APPEND; 'all' keeps duplicates */
    SQL_PLAN_EXCEPT,
    /* The recursive query 'shared', which repeats its right input. Columns are as for APPEND, and
     * 'all' keeps duplicates. */
    SQL_PLAN_RECURSIVE,
    SQL_PLAN_WORKING, /* reads the previous iteration of 'shared', or a batched join's arguments */
    SQL_PLAN_WITH,    /* holds the rows of the WITH query 'shared' while the input runs */
    SQL_PLAN_SHARED,  /* reads the rows of the WITH query 'shared' */
    /* Window 'calls' that share a partition and order, by which the input is sorted. */
    SQL_PLAN_WINDOW,
    /* 'order' holds the other grouping keys, then the bucket; for 'values', see gap_fill.c. */
    SQL_PLAN_GAP_FILL,
    /* Per group of equal 'values', drops some of the rows that rank after 'limit' by 'order'. */
    SQL_PLAN_TOP,
    SQL_PLAN_KIND_END,
};

/* Which input of a join is read first, and passes its keys to scans of the other. */
enum sql_key_source { SQL_KEYS_OF_NONE, SQL_KEYS_OF_LEFT, SQL_KEYS_OF_RIGHT };

/* A join that only tests whether a left row has a match, and outputs no right column. */
enum sql_join_test {
    SQL_TEST_NONE,
    SQL_TEST_SEMI, /* an inner join that outputs the left rows with a match */
    SQL_TEST_ANTI, /* a left join that outputs the left rows without a match */
    /* A left join that outputs all left rows; defined[0] tells whether each has a match. */
    SQL_TEST_MARK,
};

enum { SQL_FILTERED_KEYS_MAX = 32 };

/* A runtime filter, which drops rows that will find no match in a join above it. */
struct sql_key_filter {
    const struct sql_plan *join;
    uint32_t key;
    const struct sql_expr *column;
};

/* Describes a merge join. Both inputs are sorted by the join keys, ascending with nulls last. It is
 * never a right join. A left row has at most one match, because the join is ASOF or the right keys
 * are unique. */
struct sql_merge {
    bool is_used;
    /* For an ASOF join, the comparison between the last pair of keys. Only the nearest row matches.
     * 0 for other joins. */
    uint8_t asof;
    const bool *nulls_match; /* for each key, whether null equals null; NULL means false for all */
};

struct sql_plan {
    enum sql_plan_kind kind;
    uint32_t id;
    struct sql_plan *left; /* the input */
    struct sql_plan *right;
    struct sql_list columns; /* the output columns; the optimizer removes unused ones */
    struct sql_list defined; /* the columns that this node creates, except those of calls */

    struct sql_list values;
    struct sql_list right_values;
    struct sql_list conditions; /* all must be true */
    struct sql_list order;      /* struct sql_sort_key */
    struct sql_list calls;      /* struct sql_plan_call */
    struct sql_list sets;       /* grouping sets: for each, one bool for each key */
    struct sql_list clusters;   /* key columns of an aggregation whose equal values are adjacent */
    /* The time buckets in the grouping keys, if the keys read their time column in no other way. */
    struct sql_list buckets;
    /* The column that numbers rows or grouping sets (see enum sql_plan_kind); may be NULL. */
    struct sql_expr *counter;
    struct sql_expr *limit; /* may be NULL, and so may the offset */
    struct sql_expr *offset;
    size_t row_count;
    bool all;
    bool is_paced; /* the node produces a row only when its reader needs it (effects.h) */
    enum sql_join_kind join;
    enum sql_join_test test;
    enum sql_key_source key_source;
    enum sql_key_source build;   /* the input of a hash join that is expected to be the smaller */
    uint32_t filtered_keys;      /* a bit for each build-side key that a runtime filter uses */
    struct sql_list key_filters; /* struct sql_key_filter, in a filter node */
    double rows;                 /* estimated rows per execution; 0: not estimated yet */
    bool is_ordered; /* join ordering has fixed this join's position, conditions and estimate */
    /* The join replaces a subquery, so conditions that may fail must stay above it. */
    bool is_subquery;
    bool is_estimated;    /* sql_estimate_all() has visited the node for EXPLAIN */
    bool had_no_estimate; /* 'rows' was set only for EXPLAIN, so execution must not depend on it */
    struct sql_merge merge;
    const struct sql_range *range; /* the inequalities by which a join searches; may be NULL */
    /* For a sort: the scan that reads in index order (struct sql_key_order), or NULL. */
    const struct sql_plan *ordered_scan;
    struct sql_correlation correlation;
    struct sql_scan scan;
    const struct sql_virtual_table *virtual;
    struct sql_shared *shared; /* also set for a batched join (joins/batched_subqueries.h) */
    const struct sql_with *with;
};

struct sql_column_info {
    const char *name;
    size_t source;         /* for a table column: its index in the table */
    struct sql_expr *time; /* for a column of a stored table: that table's time column */
    /* For a column of unknown type: the address of its expression, to be coerced later. */
    void **untyped;
    /* The named fields of a record; the array ends with a NULL name. */
    const struct sql_column *fields;
    struct sql_origin origin;       /* set for a column of a view */
    const struct sql_plan *definer; /* the node that has this column in 'defined'; may be NULL */
};

/* Conditions to evaluate on the first rows of some samples of a table (joins/sql_statistics.h). */
struct sql_sample_test {
    const struct table *table;
    struct sql_list columns;
    struct sql_list samples; /* one for each column */
    struct sql_list conditions;
    size_t row_count;
};

/* A bound statement. */
struct sql_program {
    struct sql_arena *arena;
    struct sql_plan *root;
    struct sql_list outputs; /* the result columns */
    struct sql_list infos;   /* struct sql_column_info, by column id */
    struct sql_list tables;  /* struct table: the stored tables that the statement reads */
    /* This and 'count_matches' are set only during optimization. */
    struct sql_statistics *statistics;
    /* Returns the number of sample rows that pass the test, or SIZE_MAX if it is unknown. */
    size_t (*count_matches)(const struct sql_program *p, const struct sql_sample_test *test);
    uint32_t slot_count;
    uint32_t site_count;
    uint32_t plan_count;
    uint32_t shared_count;
    uint32_t subquery_count;
    bool may_define; /* the statement may call functions that change the schema (SQL_DEFINES) */
    bool defines;
    bool wants_history; /* see struct sql_bind_options */
    bool has_history;   /* a scan has history.has_levels */
    /* The statement uses a system table or function that describes stored tables. */
    bool reads_catalog;
    bool is_volatile; /* the statement calls a volatile function */
    bool has_effects; /* the statement calls a function with side effects (SQL_EFFECTS) */
    /* The statement calls a function such as nextval(), so it matters when a row is computed. */
    bool depends_on_order;
    bool goes_by_row; /* nodes with 'is_paced' output one row at a time */
    bool locks_rows;
    bool explain;
    bool analyze;
    unsigned explain_flags; /* enum sql_explain_flag */
    uint64_t planning_us;
};

static inline struct sql_expr *sql_expr_at(struct sql_list list, size_t index)
{
    CHECK(index < list.count);
    CHECK(list.items != NULL);
    return list.items[index];
}

static inline struct sql_column_info *sql_info(const struct sql_program *p,
                                               const struct sql_expr *column)
{
    return p->infos.items[column->id];
}

/* A list of up to two items; NULL items are left out. */
struct sql_list sql_list_of(struct sql_program *p, void *first, void *second);

struct sql_expr *sql_expr_new(struct sql_program *p, enum sql_expr_kind kind, enum sql_type type,
                              struct sql_list args);
struct sql_expr *sql_constant(struct sql_program *p, enum sql_type type, struct sql_datum datum);
struct sql_expr *sql_column_new(struct sql_program *p, const char *name, enum sql_type type);
/* A call with arguments that have the right types already. */
struct sql_expr *sql_call_new(struct sql_program *p, const struct sql_function *f,
                              enum sql_type type, struct sql_list args);
/* Returns a copy of 'e' with 'args' as its arguments. */
struct sql_expr *sql_expr_with(struct sql_program *p, const struct sql_expr *e,
                               struct sql_list args);
/* Whether two values are identical, which is stricter than equal: 1 day differs from 24 hours, and
 * 1 from 1.0. */
bool sql_values_are_same(enum sql_type type, union sql_value x, union sql_value y);
bool sql_expr_equal(const struct sql_expr *a, const struct sql_expr *b);
/* The index of an equal expression in the list, or SIZE_MAX. */
size_t sql_expr_find(struct sql_list list, const struct sql_expr *e);
/* Whether an expression reads no other columns than these. */
bool sql_reads_only(const struct sql_expr *e, struct sql_list columns);
bool sql_is_call(const struct sql_expr *e, const char *name);
/* The expression with values[i] in place of columns[i]; NULL if it reads another column, or if
 * a value should not be computed twice. */
struct sql_expr *sql_substitute(struct sql_program *p, struct sql_expr *e, struct sql_list columns,
                                struct sql_list values);
/* Relabels a column or constant as 'type', which must have the same representation. Returns NULL
 * for other expressions. */
struct sql_expr *sql_retype(struct sql_program *p, struct sql_expr *value, enum sql_type type);
/* Appends the operands of nested ANDs, or the expression itself. */
void sql_split_conjuncts(struct sql_program *p, struct sql_expr *e, struct sql_list *out);

/* Creates a plan node. Its output starts with the columns of its inputs, if its kind passes them
 * through. */
struct sql_plan *sql_plan_new(struct sql_program *p, enum sql_plan_kind kind, struct sql_plan *left,
                              struct sql_plan *right);
/* Recomputes the output columns of a pass-through node after its inputs have changed. */
void sql_renew_columns(struct sql_program *p, struct sql_plan *plan);
/* Adds a column to 'defined' and to the output. */
struct sql_expr *sql_plan_define(struct sql_program *p, struct sql_plan *plan, const char *name,
                                 enum sql_type type);
struct sql_plan *sql_plan_filter(struct sql_program *p, struct sql_plan *input,
                                 struct sql_list conditions);

typedef void sql_expr_visitor(void *context, struct sql_expr **e);

/* Visits the expressions that a node or a call evaluates, but not their arguments. */
void sql_plan_visit(struct sql_plan *plan, sql_expr_visitor *visit, void *context);
void sql_call_visit(struct sql_plan_call *call, sql_expr_visitor *visit, void *context);
/* The traits of all expressions that a node evaluates, and of its calls. */
unsigned sql_plan_traits(struct sql_plan *plan);

#endif
