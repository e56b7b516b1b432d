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
#include "sql/planner/sql_expr.h"
#include "sql/types/sql_time.h"

struct sql_statistics;

enum sql_explain_flag {
    SQL_EXPLAIN_JSON = 1,
    SQL_EXPLAIN_ONLY_NODES = 2, /* with JSON: the value of the key "Plan" */
    SQL_EXPLAIN_NO_ESTIMATES = 4,
    SQL_EXPLAIN_NO_TIMES = 8,
};

struct sql_sort_key {
    struct sql_expr *value;
    bool descending;
    bool nulls_first;
};

/* A call of an aggregate, a window function or a set-returning function. */
struct sql_plan_call {
    struct sql_expr *call;   /* of kind CALL */
    struct sql_list results; /* columns; several only for a set of records */
    bool distinct;
    struct sql_expr *filter;   /* may be NULL */
    struct sql_list order;     /* struct sql_sort_key: of an aggregate's input, or of the window */
    struct sql_list partition; /* struct sql_expr */
    struct sql_frame frame;
    /* Of each edge with an offset: the offset. In RANGE mode also the key plus or minus it. */
    struct sql_expr *offsets[2];
    struct sql_expr *bounds[2];
};

/* A query of a WITH clause. */
struct sql_with_plan {
    const char *name;
    uint32_t index;
    uint32_t references; /* a reference that may run repeatedly counts twice */
    struct sql_plan *plan;
    struct sql_list columns;
};

/* A condition that the storage engine evaluates: column, comparison, value. */
struct sql_pushed {
    struct sql_expr *condition;
    size_t source;          /* the index of the column in storage order */
    uint8_t comparison;     /* without a value: 0 is IS NULL, and all outcomes are IS NOT NULL */
    struct sql_expr *value; /* the same for all rows. An array: any of its items. May be NULL. */
    /* Not NULL: there is neither a condition nor a value. The column must equal key number 'key' of
     * a row of that join's other input, if the join knows these in time. */
    const struct sql_plan *join;
    uint32_t key;
};

/* A way to find rows of an ordinary table through a declared key or index. It only selects
 * candidates, so its conditions are also evaluated as usual. */
struct sql_key_access {
    const struct constraint *constraint;
    size_t field_count;    /* all its fields, or the first */
    struct sql_list tests; /* struct sql_pushed, on these fields */
    int score;             /* a higher one probably finds fewer rows */
};

/* A scan may read in steps by the first field of a key, until the sort above it has enough rows. */
struct sql_key_order {
    const struct constraint *constraint; /* NULL: it does not */
    struct sql_sort_key key;             /* its value is the column */
};

/* An aggregate over some rows of a group. The aggregation above the scan combines these. */
struct sql_pushed_aggregate {
    int function; /* enum aggregate_function */
    size_t source;
    bool with_nulls;
    struct sql_expr *count; /* this and the next three are columns of the scan, or NULL */
    struct sql_expr *value;
    struct sql_expr *carry; /* what the value of a sum cannot hold: its high bits or overflows */
    struct sql_expr *time;  /* of FIRST and LAST */
};

struct rollup_task;

/* Of the two scans that together give the states of a state view (sql/states/state_views.h). */
struct sql_state_read {
    const struct table *view;
    bool is_stored;         /* it gives the clean buckets. The other gives the remaining rows */
    struct sql_list fields; /* columns of the first: the stored keys, and then the states */
    size_t key_count;
    struct sql_list buckets;        /* struct sql_expr: those of a query on the table */
    struct sql_list bounds;         /* the same: its conditions that make the time range */
    const struct rollup_task *task; /* not NULL: the series and the times are those of the task */
};

/* Of a scan that reads the buckets of a materialized view, also the frozen ones. */
struct sql_rollup_read {
    const struct table *view; /* NULL: it does not */
    struct sql_list buckets;  /* struct sql_expr: those of the view and of the views below it */
    int64_t reach; /* nanoseconds by which a row can be later than the bounds of the time range */
    /* The next two are also for a scan of the table, where 'view' is NULL. */
    const struct sql_state_read *states; /* may be NULL */
    struct sql_list unused_views;        /* texts for EXPLAIN */
};

/* What a scan of a stored table leaves to the storage engine. The conditions and the order of the
 * scan's plan node read only tags. They select and sort the series. */
struct sql_scan {
    const struct table *table;
    struct sql_list pushed; /* struct sql_pushed */
    bool newest;            /* only the last row of each series */
    bool newest_of_all;     /* of those, the plan uses only the rows of the latest time */
    int time_order;         /* 1: ascending; -1: descending; 0: series by series */
    uint32_t leading_keys;  /* with a time order: the keys of the series that rank above the time */
    /* With aggregates, a row stands for the rows of one group of series in one span of time. The
     * timestamp column has a time of that span, within which no bucket changes. */
    struct sql_list aggregates;  /* struct sql_pushed_aggregate */
    struct sql_list tags;        /* the columns that define the groups */
    struct sql_list buckets;     /* struct sql_expr: see sql_bucket_time() */
    struct sql_list listed;      /* struct sql_pushed: = ANY on columns, and keys of joins */
    struct sql_list keys;        /* struct sql_key_access, the best first */
    struct sql_list key_filters; /* those of the filter above it */
    struct sql_key_order key_order;
    struct sql_rollup_read rollup;
};

enum sql_plan_kind {
    SQL_PLAN_SCAN,      /* scan; limit and offset estimate the rows that are needed */
    SQL_PLAN_VIRTUAL,   /* virtual */
    SQL_PLAN_SUPPLIED,  /* the kept rows of 'with', or else the batch that the cursor was given */
    SQL_PLAN_VALUES,    /* values: 'row_count' rows, one after the other */
    SQL_PLAN_FILTER,    /* conditions */
    SQL_PLAN_PROJECT,   /* defined[i] = values[i]; the input's columns end here */
    SQL_PLAN_EXPAND,    /* calls of set-returning functions, in lockstep; counter */
    SQL_PLAN_AGGREGATE, /* keys defined[i] = values[i]; calls; sets; counter: the set, from 1 */
    SQL_PLAN_DISTINCT,  /* the first row for each combination of values */
    SQL_PLAN_SORT,      /* order; limit and offset bound the rows that are needed */
    SQL_PLAN_LIMIT,     /* limit, offset; order for WITH TIES */
    SQL_PLAN_JOIN,      /* join, conditions, correlation; values[i] = right_values[i] */
    SQL_PLAN_APPEND,    /* defined[i] is values[i] of the left, then right_values[i] of the right */
    SQL_PLAN_INTERSECT, /* columns as of APPEND; all */
    SQL_PLAN_EXCEPT,
    SQL_PLAN_RECURSIVE, /* columns as of APPEND; all; shared. The right input is repeated. */
    SQL_PLAN_WORKING,   /* the rows of the previous repetition of 'shared' */
    SQL_PLAN_WITH,      /* holds the rows of 'shared' while its input runs */
    SQL_PLAN_SHARED,    /* reads them */
    SQL_PLAN_WINDOW,    /* calls with one partition and order, by which the input is sorted */
    SQL_PLAN_GAP_FILL,  /* order: the other keys, then the bucket. values: see gap_fill.c */
    SQL_PLAN_TOP,       /* drops some rows that rank below the limit by order among equal values */
    SQL_PLAN_KIND_END,
};

/* Which input of a join is read first, and passes its keys to scans of the other. */
enum sql_key_source { SQL_KEYS_OF_NONE, SQL_KEYS_OF_LEFT, SQL_KEYS_OF_RIGHT };

/* A join that only tests whether a left row has a partner, and outputs no right column. */
enum sql_join_test {
    SQL_TEST_NONE,
    SQL_TEST_SEMI, /* an inner join: the rows that have one */
    SQL_TEST_ANTI, /* a left join: those that have none */
    SQL_TEST_MARK, /* a left join: all rows, with the answer in defined[0] */
};

enum { SQL_FILTERED_KEYS_MAX = 32 };

/* Lets a filter drop rows that will find no partner in a join above it. */
struct sql_key_filter {
    const struct sql_plan *join;
    uint32_t key;
    const struct sql_expr *column;
};

/* Of a join whose inputs are both sorted by its keys, ascending and with nulls last. It is no right
 * join. A left row has at most one partner: the join is ASOF, or the right keys are unique. */
struct sql_merge {
    bool is_used;
    /* Not 0: an ASOF join. The last keys have this comparison, and only the nearest row matches. */
    uint8_t asof;
    const bool *nulls_match; /* by key; NULL: for none */
};

struct sql_plan {
    enum sql_plan_kind kind;
    uint32_t id;
    struct sql_plan *left; /* the input */
    struct sql_plan *right;
    struct sql_list columns; /* of its output; the optimizer removes those that nobody reads */
    struct sql_list defined; /* the columns that this node creates, except those of calls */

    struct sql_list values;
    struct sql_list right_values;
    struct sql_list conditions; /* all must be true */
    struct sql_list order;      /* struct sql_sort_key */
    struct sql_list calls;      /* struct sql_plan_call */
    struct sql_list sets;       /* grouping sets: for each, one bool for each key */
    struct sql_list clusters;   /* key columns of an aggregation whose equal values are adjacent */
    struct sql_list buckets;  /* of one column, which the aggregation's keys read in no other way */
    struct sql_expr *counter; /* a column; may be NULL */
    struct sql_expr *limit;   /* may be NULL, and so may the offset */
    struct sql_expr *offset;
    size_t row_count;
    bool all;
    bool is_paced; /* it outputs no row before its reader needs that row (effects.h) */
    enum sql_join_kind join;
    enum sql_join_test test;
    enum sql_key_source key_source;
    enum sql_key_source build;   /* the input of a hash join that is expected to be the smaller */
    uint32_t filtered_keys;      /* a bit for each key of that input that a filter asks for */
    struct sql_list key_filters; /* of a filter: struct sql_key_filter */
    double rows;                 /* estimated, for one run; 0: not yet */
    bool is_ordered;             /* a join whose place, conditions and estimate are final */
    bool is_subquery;     /* a join that stands for one, which guarded the conditions above */
    bool is_estimated;    /* for EXPLAIN */
    bool had_no_estimate; /* before that, so the run must not depend on 'rows' */
    struct sql_merge merge;
    const struct sql_plan *ordered_scan; /* of a sort: see struct sql_key_order; may be NULL */
    struct sql_correlation correlation;
    struct sql_scan scan;
    const struct sql_virtual_table *virtual;
    struct sql_with_plan *shared;
    const struct sql_with *with;
};

struct sql_column_info {
    const char *name;
    size_t source;                   /* of a column of a table: its index there */
    struct sql_expr *time;           /* of a column of a stored table: the timestamp of its row */
    void **untyped;                  /* of a column of type unknown: where its value is */
    const struct sql_column *fields; /* of a record with named fields; ends with a NULL name */
    struct sql_origin origin;        /* of a column of a view */
    const struct sql_plan *definer;  /* that has it in 'defined'; may be NULL */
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
    struct sql_list outputs;           /* columns */
    struct sql_list infos;             /* struct sql_column_info, by column id */
    struct sql_list tables;            /* struct table: the stored tables that it reads */
    struct sql_statistics *statistics; /* this and the next: only while it is optimized */
    /* The rows that pass; SIZE_MAX: unknown. */
    size_t (*count_matches)(const struct sql_program *p, const struct sql_sample_test *test);
    uint32_t slot_count;
    uint32_t site_count;
    uint32_t plan_count;
    uint32_t shared_count;
    uint32_t subquery_count;
    bool may_define; /* it may call functions with SQL_DEFINES */
    bool defines;
    bool reads_catalog;    /* by a virtual table or a function that describes stored tables */
    bool is_volatile;      /* it calls a volatile function somewhere */
    bool has_effects;      /* the same for SQL_EFFECTS */
    bool depends_on_order; /* as in struct sql_query */
    bool goes_by_row;      /* a paced node outputs one row at a time */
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
/* A copy with other arguments. */
struct sql_expr *sql_expr_with(struct sql_program *p, const struct sql_expr *e,
                               struct sql_list args);
/* Values that compare as equal may still behave differently: 1 day and 24 hours, 1 and 1.0. */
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
/* A column or a constant as that type, which has its storage. NULL for another expression. */
struct sql_expr *sql_retype(struct sql_program *p, struct sql_expr *value, enum sql_type type);
/* Appends the operands of nested ANDs, or the expression itself. */
void sql_split_conjuncts(struct sql_program *p, struct sql_expr *e, struct sql_list *out);

/* A node that outputs the columns of its inputs, if its kind passes them on. */
struct sql_plan *sql_plan_new(struct sql_program *p, enum sql_plan_kind kind, struct sql_plan *left,
                              struct sql_plan *right);
/* Sets the output of such a node anew, after its inputs have changed. */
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
