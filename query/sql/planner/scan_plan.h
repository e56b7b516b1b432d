/* SPDX-License-Identifier: Apache-2.0 */
/* The part of a plan (sql_plan.h) that describes the scan of a stored table. */
#ifndef TIDEMARK_SQL_PLANNER_SCAN_PLAN_H
#define TIDEMARK_SQL_PLANNER_SCAN_PLAN_H

#include "sql/catalog/sql_catalog.h"
#include "sql/planner/sql_expr.h"

struct sql_sort_key {
    struct sql_expr *value;
    bool descending;
    bool nulls_first;
};

/* A condition that the storage engine evaluates: column, comparison, value. */
struct sql_pushed {
    struct sql_expr *condition;
    size_t source; /* the index of the column in storage order */
    /* If 'value' is NULL: 0 means IS NULL, and all three bits mean IS NOT NULL. */
    uint8_t comparison;
    struct sql_expr *value; /* Constant for all rows, or NULL. An array matches any of its items. */
    /* If set, 'condition' and 'value' are NULL. The column must then equal join key number 'key' of
     * some row of the join's other input. The test applies only if the join has read those rows in
     * time. The bounds of the join's range are numbered after its keys. */
    const struct sql_plan *join;
    uint32_t key;
};

/* A way to find rows of an ordinary table through a declared key or index. It only selects
 * candidates, so its conditions are also evaluated as usual. */
struct sql_key_access {
    const struct constraint *constraint;
    size_t field_count;    /* key fields used: all of them, or only the first */
    struct sql_list tests; /* struct sql_pushed, on these fields */
    int score;             /* a higher score probably selects fewer rows */
};

/* Lets a scan read successive ranges of an index's first field, until the sort above it has enough
 * rows. */
struct sql_key_order {
    const struct constraint *constraint; /* NULL: the scan does not read in index order */
    struct sql_sort_key key;             /* key.value is the indexed column */
};

/* A partial aggregate that the scan computes. The aggregation above the scan combines the partial
 * results. */
struct sql_pushed_aggregate {
    int function; /* enum aggregate_function */
    size_t source;
    bool with_nulls;
    struct sql_expr *count; /* this and the next three are columns of the scan, or NULL */
    struct sql_expr *value;
    /* The high bits of an integer sum, or the overflow count of a float sum. */
    struct sql_expr *carry;
    struct sql_expr *time; /* the time of the row that FIRST or LAST selected */
};

struct rollup_task;

/* Describes one of the two scans that together produce the aggregate states of a materialized view
 * (sql/states/state_views.h). */
struct sql_state_read {
    const struct table *view;
    /* True: this scan reads the stored, up-to-date buckets; false: the remaining table rows. */
    bool is_stored;
    /* The columns of the stored buckets: grouping keys, then aggregate states. */
    struct sql_list fields;
    size_t key_count;
    /* Struct sql_expr: the bucket expressions of a query on the source table. */
    struct sql_list buckets;
    /* Struct sql_expr: the conditions that give a query on the source table its time range. */
    struct sql_list bounds;
    /* If set, the scan covers the series and times of this refresh task. */
    const struct rollup_task *task;
};

/* Describes a scan that reads the buckets of a materialized view, including frozen buckets. */
struct sql_rollup_read {
    const struct table *view; /* NULL: the scan reads no materialized view */
    /* Struct sql_expr: the bucket expressions of the view and of the views that it is built on. */
    struct sql_list buckets;
    int64_t reach; /* nanoseconds by which a row can be later than the bounds of the time range */
    /* The next two fields also apply to a scan of the source table, where 'view' is NULL. */
    const struct sql_state_read *states; /* may be NULL */
    struct sql_list unused_views;        /* texts for EXPLAIN */
};

/* How a scan treats the times whose rows have expired (executor/scan/scan_history.h). */
struct sql_history_read {
    bool is_wanted;  /* a user's query reads the table; internal reads see only rows */
    bool has_levels; /* and the table has KEEP */
    /* The partial aggregates need only the newest row of a series, if it has one. */
    bool newest_suffices;
    const char *obstacle; /* why the aggregation above needs rows; may be NULL */
};

/* Lets a scan return its rows in any order, and omit those that the nodes above would drop. */
struct sql_unordered {
    bool is_allowed;
    struct sql_list conditions;  /* those of the filter above */
    const struct sql_plan *sort; /* a sort with a limit above that filter; may be NULL */
    size_t sort_source;          /* the column that is its first key */
};

/* The work that a table scan pushes down to the storage engine. The 'conditions' and 'order' of the
 * scan's plan node read only tags. They select and sort the series. */
struct sql_scan {
    const struct table *table;
    struct sql_list pushed; /* struct sql_pushed */
    bool newest;            /* only the last row of each series */
    /* With 'newest': the plan uses only the rows with the latest time of all series. */
    bool newest_of_all;
    int time_order; /* 1: ascending; -1: descending; 0: series by series */
    /* With 'time_order': the number of tag sort keys that precede the time. */
    uint32_t leading_keys;
    /* With aggregates, a row stands for the rows of one group of series in one span of time. The
     * timestamp column has a time of that span, within which no bucket changes. */
    struct sql_list aggregates;  /* struct sql_pushed_aggregate */
    struct sql_list tags;        /* the columns that define the groups */
    struct sql_list buckets;     /* struct sql_expr: see sql_bucket_time() */
    struct sql_list listed;      /* struct sql_pushed: = ANY on columns, and keys of joins */
    struct sql_list keys;        /* struct sql_key_access: the usable indexes, best first */
    struct sql_list key_filters; /* the runtime join filters of the filter node above the scan */
    struct sql_key_order key_order;
    struct sql_unordered unordered;
    struct sql_rollup_read rollup;
    struct sql_history_read history;
};

#endif
