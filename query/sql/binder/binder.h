/* SPDX-License-Identifier: Apache-2.0 */
/* The binder resolves the names and types of a syntax tree and builds the plan. This header is
 * shared by its source files.
 *
 * After an error the functions return placeholders, never NULL: a null constant, or a plan of one
 * row. They do little work then, so that the binder ends soon. */
#ifndef TIDEMARK_SQL_BINDER_BINDER_H
#define TIDEMARK_SQL_BINDER_BINDER_H

#include "sql/functions/sql_cast.h"
#include "sql/parser/sql_parser.h"
#include "sql/planner/effects.h"

enum { SQL_VIEW_DEPTH_MAX = 32 }; /* nesting depth of views that read views */

struct sql_notes;
struct sql_outer_with;
struct sql_padding;
struct sql_reference;

/* A column that a FROM clause makes visible. */
struct sql_name {
    const char *table; /* may be NULL */
    const char *name;
    struct sql_expr *value;
    /* A system column such as tableoid, which is found only when named explicitly. */
    bool is_system;
    bool needs_table; /* merged by USING, so only the qualified form table.name finds this column */
    bool is_function; /* the only column of a function, which is also its whole row */
    bool is_omitted;  /* its subquery stands in for a table but lacks it, so any use fails */
    bool padded;      /* an outer join may make its whole row null */
    struct sql_padding *padding; /* the innermost such join (padded_rows.h); may be NULL */
    /* The column's origin; set only if sql_binder.notes is set. */
    const struct sql_reference *reference;
};

/* The call of time_bucket_gapfill() in a SELECT. */
struct sql_gaps {
    struct sql_expr *bucket;    /* time_bucket(width, time [, zone]); NULL: there is no such call */
    struct sql_expr *bounds[2]; /* start and finish, if the call has them */
    bool bounded_by_where;      /* TimescaleDB's form, where WHERE supplies missing bounds */
    struct sql_expr *role;      /* a column with the bits of gap_role.h; made on demand */
};

/* What the clauses of one SELECT collect while they are bound. */
struct sql_block {
    const struct sql_select *select;
    const char *clause; /* the clause that is being bound, for messages */
    /* Kinds of call that the clause allows: SQL_HAS_AGGREGATE, SQL_HAS_WINDOW, SQL_HAS_SET. */
    unsigned allowed;
    struct sql_list aggregates; /* struct sql_plan_call, as are the next two */
    struct sql_list windows;
    struct sql_list sets;
    struct sql_list fills; /* struct sql_plan_call: locf() and interpolate() */
    struct sql_gaps *gaps; /* NULL where time_bucket_gapfill() is not allowed */
};

/* A WITH query that is in scope. */
struct sql_with_entry {
    const struct sql_with *with;
    struct sql_shared *shared;
    uint32_t repeat_level; /* sql_binder.repeat_level at the query's definition */
    uint32_t depth;        /* depth of the query's tree, including the WITH queries that it reads */
    bool defining;         /* the query is still being bound, so a reference to it is recursive */
    uint32_t working_references;
};

struct sql_scope {
    struct sql_scope *parent;
    struct sql_list names; /* struct sql_name */
    /* Collects the outer references that an inner scope makes to this scope. Set while the inner
     * scope is being bound. */
    struct sql_correlation *capture;
    struct sql_with_entry *with;
    struct sql_block *block;
};

/* Choices that depend on the whole statement. A first binding pass determines them, and a second
 * pass applies them. */
struct sql_rules {
    bool rounds_casts; /* a time is rounded to microseconds as soon as it is read from a text */
};

struct sql_binder {
    struct sql_context *context;
    struct sql_arena *arena;
    struct sql_program *program;
    /* Parameter types; SQL_NONE: not seen yet; SQL_UNKNOWN: not inferred yet. */
    enum sql_type *parameters;
    size_t parameter_count;
    size_t parameter_capacity;
    const struct sql_column *targets; /* as in struct sql_bind_options */
    size_t target_count;
    struct sql_outer_with *outer_with; /* as in struct sql_bind_options */
    const struct sql_select *top;
    const struct sql_select *tested; /* the query of the EXISTS that is being bound; may be NULL */
    /* The relation whose stored SQL text is being bound; NULL for the user's own text. */
    const struct table *home;
    /* Collects binding results for each syntax node (sql_notes.h); may be NULL. */
    struct sql_notes *notes;
    uint32_t view_count;  /* number of nested views being bound */
    uint32_t view_levels; /* sum of the syntax tree depths of the views being bound */
    /* Number of enclosing constructs that may run repeatedly, such as subqueries. */
    uint32_t repeat_level;
    uint32_t volatile_count; /* calls of volatile functions so far */
    uint32_t with_depth;     /* the greatest depth of the queries of WITH read so far */
    /* Time and interval constants that may need rounding; see bind_times.c. */
    struct sql_list times;
    bool has_nanoseconds;      /* the query needs nanosecond precision, so nothing is rounded */
    bool has_mutable_constant; /* some constant is the result of a cast that is not immutable */
    /* Casts must round too; rounding 'times' after binding is not enough. */
    bool has_casts_to_round;
    uint32_t marker_count; /* columns that sql_padding_marker() has added */
    struct sql_rules rules;
};

/* A bound query. The names of its columns are in their struct sql_column_info. */
struct sql_result {
    struct sql_plan *plan;
    struct sql_list columns;
};

/* A bound FROM item. */
struct sql_source {
    struct sql_plan *plan;
    struct sql_list names; /* struct sql_name */
};

/* --- bind_types.c --- */

struct sql_expr *sql_bind_null(struct sql_binder *b, enum sql_type type);
struct sql_expr *sql_bind_integer(struct sql_binder *b, enum sql_type type, int64_t value);
struct sql_expr *sql_bind_parameter(struct sql_binder *b, const struct sql_node *node);
/* Fails if no type has that name. */
bool sql_check_type(struct sql_binder *b, struct sql_type_name type, uint32_t position);
/* Returns a copy of 'e' with another type that has the same representation. */
struct sql_expr *sql_relabel(struct sql_binder *b, const struct sql_expr *e, enum sql_type type);
struct sql_expr *sql_coerce(struct sql_binder *b, struct sql_expr *e, enum sql_type type,
                            enum sql_cast_level level);
/* Like sql_coerce(), for the argument of a clause. On a type mismatch, fails with SQLSTATE 42804
 * and names the clause. */
struct sql_expr *sql_require(struct sql_binder *b, struct sql_expr *e, enum sql_type type,
                             const char *clause);
/* Gives an expression whose type is still unknown the type text. */
struct sql_expr *sql_settle(struct sql_binder *b, struct sql_expr *e);
/* The type that both convert to; SQL_NONE if there is none. */
enum sql_type sql_common_type(enum sql_type a, enum sql_type b);
/* Like sql_common_type(), but keeps trailing blanks significant: char(n) with another string type
 * gives text. */
enum sql_type sql_widest_type(enum sql_type a, enum sql_type b);
/* Like sql_common_type(), for the operands of an operator: real with another numeric type gives
 * double precision. */
enum sql_type sql_operand_type(enum sql_type a, enum sql_type b);
/* Converts the expressions to their common type, in place, and returns it. */
enum sql_type sql_unify(struct sql_binder *b, struct sql_list list, const char *construct);

/* --- bind_times.c --- */

bool sql_has_seconds(enum sql_type type); /* a timestamp, a time, an interval or an array of them */
/* Records that the query uses a table or a cast with 'digits' fractional digits of a second. */
void sql_note_time_digits(struct sql_binder *b, int32_t digits);
/* Rounds the time literals of a completely bound query to microseconds, unless the query needs
 * nanoseconds. Returns true if it rounds, in which case parameters must be rounded too. */
bool sql_round_time_literals(struct sql_binder *b);
void sql_round_to_microseconds(struct sql_arena *a, enum sql_type type, struct sql_datum *datum);
/* Applies the rounding rules for times to a conversion. Called for every conversion. 'result' is a
 * constant or a call that nothing else refers to yet. */
void sql_adjust_time_cast(struct sql_binder *b, const struct sql_expr *source,
                          struct sql_expr *result);
/* Applies the special rules for time functions. Called for every resolved call. */
void sql_adjust_time_call(struct sql_binder *b, struct sql_expr **call);

/* --- bind_overload.c --- */

/* Chooses the best overload of 'name' and converts the arguments. 'names' has each argument's name,
 * or NULL for a positional argument, and may itself be NULL. The result is a call unless binding
 * has failed. */
struct sql_expr *sql_resolve(struct sql_binder *b, const char *name, struct sql_list args,
                             const char *const *names, uint32_t position);

/* --- bind_expression.c, bind_comparison.c, bind_call.c, bind_window.c --- */

struct sql_expr *sql_bind_expression(struct sql_binder *b, struct sql_scope *scope,
                                     const struct sql_node *node);
struct sql_list sql_bind_list(struct sql_binder *b, struct sql_scope *scope, struct sql_list nodes);
struct sql_list sql_bind_fields(struct sql_binder *b, struct sql_scope *scope,
                                const struct sql_node *row);
/* Binds the expression of a clause that allows no aggregate, window or set. */
struct sql_expr *sql_bind_clause(struct sql_binder *b, struct sql_scope *scope,
                                 const struct sql_node *node, const char *clause);
struct sql_expr *sql_subquery_expr(struct sql_binder *b, struct sql_subquery *subquery,
                                   enum sql_type type);
struct sql_result sql_bind_subquery(struct sql_binder *b, struct sql_scope *scope,
                                    const struct sql_select *select, struct sql_subquery *subquery);
struct sql_expr *sql_bind_operator(struct sql_binder *b, const char *name, struct sql_expr *left,
                                   struct sql_expr *right, uint32_t position);
/* Binds nodes of the kinds OPERATOR, DISTINCT, BETWEEN, IN, QUANTIFIED and IS. */
struct sql_expr *sql_bind_predicate(struct sql_binder *b, struct sql_scope *scope,
                                    const struct sql_node *node);
struct sql_expr *sql_bind_call(struct sql_binder *b, struct sql_scope *scope,
                               const struct sql_node *node);
struct sql_list sql_bind_order(struct sql_binder *b, struct sql_scope *scope,
                               struct sql_list order);
/* Adds a call to a list of the block, unless an equal one is there, and returns its result. */
struct sql_expr *sql_collect_call(struct sql_binder *b, struct sql_scope *scope,
                                  struct sql_plan_call *call, enum sql_trait kind);
void sql_bind_window(struct sql_binder *b, struct sql_scope *scope, const struct sql_window *window,
                     struct sql_plan_call *call);
bool sql_orders_equal(struct sql_list a, struct sql_list b);
/* Sorts by the expressions of 'partition' and then by the keys of 'order', if there are any. */
struct sql_plan *sql_plan_partition_sort(struct sql_binder *b, struct sql_plan *input,
                                         struct sql_list partition, struct sql_list order);
struct sql_plan *sql_plan_windows(struct sql_binder *b, struct sql_plan *input,
                                  struct sql_list calls);

/* --- bind_names.c, bind_from.c --- */

struct sql_expr *sql_bind_name(struct sql_binder *b, struct sql_scope *scope,
                               const struct sql_node *node);
bool sql_scope_has(const struct sql_scope *scope, const char *name);
/* The scope to which an aggregate belongs: the innermost one whose columns its arguments name. */
struct sql_scope *sql_scope_of_aggregate(struct sql_scope *scope, const struct sql_node *call);
/* Returns the outer reference through which scopes nested in 'owner' read 'value', an expression of
 * 'owner'. */
struct sql_expr *sql_capture(struct sql_binder *b, struct sql_scope *inner,
                             const struct sql_scope *owner, struct sql_expr *value);
/* Binds a whole-row reference: a table name or table.* used as a value. */
struct sql_expr *sql_bind_whole_row(struct sql_binder *b, struct sql_scope *scope,
                                    const struct sql_node *node);
/* The names that * or table.* stands for. */
struct sql_list sql_expand_star(struct sql_binder *b, struct sql_scope *scope,
                                const struct sql_node *node);
const char *sql_column_label(const struct sql_node *node);
struct sql_plan *sql_one_row(struct sql_binder *b);
struct sql_source sql_bind_from(struct sql_binder *b, struct sql_scope *outer,
                                const struct sql_from *from);
/* For a join whose left side is the statement's target table: returns the entries of 'names' that
 * belong to the other side. */
struct sql_list sql_joined_names(struct sql_binder *b, const struct sql_from *join,
                                 struct sql_list names);

/* --- bind_view.c --- */

struct sql_result sql_bind_view(struct sql_binder *b, const struct table *view, uint32_t position);
/* These resolve a relation that the stored SQL text of b->home names, in FROM or in a regclass
 * literal. */
bool sql_find_at_home(struct sql_binder *b, struct sql_table_name name, struct sql_relation *out);
struct sql_expr *sql_bind_home_class(struct sql_binder *b, const struct sql_expr *literal);

/* --- bind_sets.c --- */

struct sql_plan *sql_plan_sets(struct sql_binder *b, struct sql_plan *input, struct sql_list calls);
/* Plans the set-returning 'calls', and the select list above them. */
struct sql_result sql_project_sets(struct sql_binder *b, struct sql_plan *input,
                                   struct sql_list calls, struct sql_list values,
                                   struct sql_list labels);
/* Plans the calls that the keys of GROUP BY contain, and removes them from the list. */
struct sql_plan *sql_plan_sets_of_keys(struct sql_binder *b, struct sql_plan *input,
                                       struct sql_list keys, struct sql_list *calls);
struct sql_expr *sql_record_field(struct sql_binder *b, struct sql_expr *record, size_t index,
                                  enum sql_type type);
/* Appends the fields of a record and their names. Returns false if the value is not a record with
 * named fields. */
bool sql_expand_record(struct sql_binder *b, struct sql_expr *record, struct sql_list *values,
                       struct sql_list *labels);

/* --- bind_group.c, bind_gap_fill.c, bind_gap_bounds.c --- */

struct sql_grouping {
    struct sql_binder *binder;
    struct sql_plan *plan; /* of kind AGGREGATE */
};

/* 'targets' and 'labels' are the select list, to which GROUP BY may refer. */
struct sql_grouping sql_bind_grouping(struct sql_binder *b, struct sql_scope *scope,
                                      struct sql_plan *input, struct sql_list targets,
                                      struct sql_list labels);
bool sql_has_grouping_sets(struct sql_list group);
/* A visitor that replaces the group keys in an expression, and refuses other input columns. */
void sql_regroup(void *grouping, struct sql_expr **e);
/* Binds a call of time_bucket_gapfill(), locf() or interpolate(). Returns NULL for any other
 * function. */
struct sql_expr *sql_bind_fill(struct sql_binder *b, struct sql_scope *scope,
                               const struct sql_node *node);
/* Returns the start (side 0) or the exclusive finish (side 1) of gap filling. That is the argument
 * of time_bucket_gapfill(), or else the tightest bound in the conditions of 'input'. Its value is
 * null if there is no bound. */
struct sql_expr *sql_gap_bound(struct sql_binder *b, const struct sql_gaps *gaps,
                               const struct sql_plan *input, size_t side);
/* Adds the missing buckets above 'input', if a key is a call of time_bucket_gapfill(). */
struct sql_plan *sql_plan_gap_fill(struct sql_binder *b, struct sql_block *block,
                                   struct sql_grouping grouping, struct sql_plan *input);

/* --- bind_select.c, bind_query.c, bind_with.c --- */

/* The index of the column of the select list that a number or a bare name means, or SIZE_MAX. */
size_t sql_find_target(struct sql_binder *b, const struct sql_node *node, struct sql_list targets,
                       struct sql_list labels, const char *clause);
/* Whether the node is KWDB's last(*) or a similar call, which expands to one call for each
 * column. */
bool sql_is_call_for_all_columns(const struct sql_node *node);
struct sql_result sql_bind_plain(struct sql_binder *b, struct sql_scope *outer,
                                 const struct sql_select *select);
/* Sorts and limits the result of VALUES or of a set operation. */
struct sql_result sql_bind_tail(struct sql_binder *b, struct sql_scope *outer,
                                const struct sql_select *select, struct sql_result input);
/* The set operation of 'select' as a plan node of that kind. */
struct sql_result sql_combine(struct sql_binder *b, const struct sql_select *select,
                              enum sql_plan_kind kind, struct sql_result left,
                              struct sql_result right);
/* Binds a query, apart from its WITH clause. */
struct sql_result sql_bind_body(struct sql_binder *b, struct sql_scope *outer,
                                const struct sql_select *select);
/* Binds a complete query. Its columns may still have the type unknown. */
struct sql_result sql_bind_select(struct sql_binder *b, struct sql_scope *outer,
                                  const struct sql_select *select);
struct sql_result sql_project(struct sql_binder *b, struct sql_plan *input, struct sql_list values,
                              struct sql_list labels);
/* Converts the columns to types[i]. Where 'types' or an item is missing, unknown becomes text. */
struct sql_result sql_coerce_result(struct sql_binder *b, struct sql_result result,
                                    const enum sql_type *types, enum sql_cast_level level);
/* The type that a value of type 'from' gets as column 'index' of the statement, or SQL_NONE. */
enum sql_type sql_target_type(struct sql_binder *b, size_t index, enum sql_type from,
                              uint32_t position);
/* Binds a reference to a WITH query. Returns false if no WITH query has that name. */
bool sql_bind_shared(struct sql_binder *b, struct sql_scope *scope, struct sql_table_name name,
                     struct sql_result *out);

/* --- bind_effects.c --- */

/* Removes or guards the calls with effects that PostgreSQL drops when it folds constants. */
struct sql_expr *sql_fold_effects(struct sql_binder *b, struct sql_expr *e);
/* Removes side effects from the select list of a simple EXISTS subquery, because PostgreSQL never
 * evaluates that list. */
void sql_drop_untested_effects(struct sql_binder *b, const struct sql_block *block,
                               struct sql_list values);

/* A select list that is split around a sort. The sort keys are computed before it, and the other
 * values after it. */
struct sql_late_list {
    struct sql_result early; /* projection below the sort; each key keeps its select list index */
    /* The final values, computed from 'early' and the results of set-returning calls. */
    struct sql_list values;
};

/* Moves the volatile inputs of an aggregation below it, if it would compute one twice: for several
 * grouping sets, or as an argument and a sort key. */
void sql_share_volatile_inputs(struct sql_binder *b, struct sql_plan *aggregation);
/* Splits a select list around a sort. 'is_key' has one flag for each value. The arguments of the
 * calls in 'sets' are rewritten to read the columns of the early projection. */
struct sql_late_list sql_postpone_values(struct sql_binder *b, struct sql_plan *input,
                                         struct sql_list values, const bool *is_key,
                                         struct sql_list sets);

/* --- bind_asof.c --- */

/* Turns a join whose conditions are all bound into an ASOF join. */
void sql_bind_asof(struct sql_binder *b, struct sql_plan *join, uint32_t position);

/* --- bind_locking.c --- */

struct sql_locked_table {
    const struct table *table;
    const struct sql_locking *locking;
    struct sql_expr *row; /* identifies the row to lock; see planner/row_locking.h */
    size_t output;        /* index of 'row' among the values of the SELECT */
};

/* Binds the locking clauses, such as FOR UPDATE. Returns a list of struct sql_locked_table. */
struct sql_list sql_bind_lockings(struct sql_binder *b, const struct sql_select *select,
                                  struct sql_source source);
/* Adds a filter above 'input'. If 'columns' has the SELECT's output columns, the filter records the
 * rows to lock. If 'columns' is empty, it implements SKIP LOCKED. */
struct sql_plan *sql_plan_row_locks(struct sql_binder *b, struct sql_plan *input,
                                    struct sql_list locked, struct sql_list columns);

#endif
