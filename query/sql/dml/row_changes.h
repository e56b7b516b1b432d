/* SPDX-License-Identifier: Apache-2.0 */
/* Declarations shared by DELETE, UPDATE and ON CONFLICT.
 *
 * Each of them reads the rows that it concerns from the transaction's view, and so knows their
 * number. It then adds steps that name the series by key, and single rows by key and time. */
#ifndef TIDEMARK_SQL_CHANGES_ROW_CHANGES_H
#define TIDEMARK_SQL_CHANGES_ROW_CHANGES_H

#include "sql/catalog/sql_stored_type.h"
#include "sql/dml/row_rules.h"
#include "sql/session/sql_statement_kind.h"
#include "sql/session/sql_transaction.h"

/* --- clauses.c: syntax --- */

struct sql_assignments {
    struct sql_list names;  /* names of the assigned columns */
    struct sql_list values; /* struct sql_node */
    uint32_t position;
};

/* Parses [ONLY] table [[AS] alias]. */
struct sql_from *sql_parse_changed_table(struct sql_parser *p);
struct sql_assignments sql_parse_assignments(struct sql_parser *p); /* parses the SET clause */
/* Returns 'values' with each DEFAULT replaced by the default expression of its target. Fails with
 * SQLSTATE 428C9 if a GENERATED ALWAYS column is assigned. */
struct sql_list sql_assigned_values(struct sql_arena *a, const struct sql_targets *targets,
                                    struct sql_list values);
/* The optional WHERE clause; NULL: there is none. */
struct sql_node *sql_parse_change_condition(struct sql_parser *p);

/* A node with up to two arguments. */
struct sql_node *sql_make_node(struct sql_arena *a, enum sql_node_kind kind, const char *text,
                               struct sql_node *first, struct sql_node *second);
struct sql_node *sql_make_name(struct sql_arena *a, const char *name);
struct sql_node *sql_make_count(struct sql_arena *a); /* count(*) */
/* The conjunction of the nodes; NULL if there are none. */
struct sql_node *sql_make_and(struct sql_arena *a, struct sql_list nodes);
/* Builds a FROM item for the rows passed to sql_cursor_supply(). 'table' and 'alias' may be
 * NULL. */
struct sql_from *sql_make_supplied(struct sql_arena *a, const struct table *table,
                                   const char *alias);
/* Builds the cross join "left, right". Returns NULL if 'right' is NULL. */
struct sql_from *sql_make_join(struct sql_arena *a, struct sql_from *left, struct sql_from *right);
/* Fails if a value has a function that changes the number of rows. 'clause' is for the message. */
void sql_check_single_values(struct sql_binding *b, struct sql_from *from, struct sql_list values,
                             const char *clause);
/* (SELECT values FROM from) AS alias (names). 'from' may be NULL. */
struct sql_from *sql_make_subquery(struct sql_arena *a, struct sql_list values,
                                   struct sql_from *from, const char *alias, struct sql_list names);

/* --- conditions.c: what an expression depends on --- */

struct sql_changed_table {
    struct sql_binding *binding;
    const struct table *table;
    struct sql_from *from;
    struct sql_from *others; /* the tables of UPDATE ... FROM or DELETE ... USING; may be NULL */
    bool has_returning;
};

/* The conditions of a WHERE clause, split at AND and grouped by what they select. */
struct sql_condition_parts {
    struct sql_list of_tags; /* conditions that read only tags, or no column */
    struct sql_list starts;  /* lower bounds of the time */
    /* Upper bounds of the time, and any other condition that reads only the time. */
    struct sql_list ends;
    struct sql_list upper_bounds; /* the plain ones among 'ends' */
    struct sql_list inexact;      /* the conditions that are neither of tags nor bounds */
    bool has_others;              /* some conditions read neither only tags nor only the time */
    bool selects_series;          /* a condition of 'of_tags' reads a tag */
    bool has_odd_times;           /* a condition of 'ends' is no upper bound */
    bool is_range;                /* the conditions select some series in one range of times */
    bool is_of_time;              /* all conditions read only the time, and 'ends' is not empty */
    /* is_of_time holds, and the conditions' form shows that they select all rows before some
     * time. */
    bool is_prefix;
};

/* For the functions of this section, the statement must already have been bound once, so that all
 * parameters have types. */
struct sql_condition_parts sql_sort_conditions(const struct sql_changed_table *t,
                                               struct sql_node *where);
/* Adds what the inexact conditions imply to of_tags, starts and upper_bounds. */
void sql_add_implied_conditions(const struct sql_changed_table *t,
                                struct sql_condition_parts *parts);
/* Whether the condition, which may be NULL, may read a tag that is not primary. */
bool sql_may_read_changing_tag(const struct sql_changed_table *t, struct sql_node *where);
/* Whether 'value' reads only tags of the target table. It may also read the tables of FROM or
 * USING. */
bool sql_depends_only_on_tags(const struct sql_changed_table *t, struct sql_node *value);

/* --- stored_values.c: between SQL values and their stored form --- */

/* A row as SQL values. Both arrays are in storage order. */
struct sql_full_row {
    struct sql_datum *datums;
    enum sql_type *types;
};

/* Gives a row to a writer whose targets are 'all'. */
bool sql_write_full_row(struct sql_row_writer *w, const struct sql_targets *all,
                        struct sql_full_row row);
/* Gives all rows of the query to the writer. */
void sql_write_query(struct sql_execution *x, const struct sql_query *query,
                     struct sql_row_writer *w);
/* Like sql_write_query(), and calls 'after_row', if not NULL, after each row. The query stops when
 * the callback returns false. */
void sql_write_query_rows(struct sql_execution *x, const struct sql_query *query,
                          struct sql_row_writer *w, bool (*after_row)(void *self), void *self);

/* Converts tag values of result rows to their stored form. */
struct sql_tag_encoder {
    struct sql_context *context;
    struct sql_targets targets; /* all tags */
    struct sql_row_writer *writer;
    struct buf key;
    struct buf stored;
};

void sql_tag_encoder_init(struct sql_tag_encoder *t, struct sql_arena *a,
                          const struct table *table);
void sql_tag_encoder_deinit(struct sql_tag_encoder *t);
/* The key of the series whose primary tags are in 'columns', in order. Valid until the next call. */
struct bytes sql_tag_encoder_key(struct sql_tag_encoder *t, const struct sql_vector *columns,
                                 size_t row);
/* Appends a new value of the tag at 'place' to the body of a tag change. */
bool sql_tag_encoder_put(struct sql_tag_encoder *t, size_t place, enum sql_type type,
                         struct sql_datum datum, struct buf *body);

/* Adds a step that sets the series' assigned non-key tags to the values in series->tags. */
void sql_set_series_tags(struct sql_execution *x, const struct sql_targets *assigned,
                         const struct write_series *series);

/* Appends a name node for each primary tag of the table, or for each tag. */
void sql_add_tag_names(struct sql_arena *a, const struct table *t, bool only_primary,
                       struct sql_list *out);
/* The first stored time that SQL shows as 'time' or later, and the last as 'time' or earlier. */
int64_t sql_first_stored_time(const struct table *t, int64_t time);
int64_t sql_last_stored_time(const struct table *t, int64_t time);

struct sql_stored_value sql_written_value(const struct write_column *c, size_t row);
struct found_row;

/* Decodes a stored row into one datum for each field, in storage order. The datums of columns that
 * 'found' lacks are left unchanged. */
void sql_read_found(struct sql_arena *a, const struct table *t, const struct found_row *found,
                    struct sql_datum *out);
/* Some rows of a batch, with a vector for each field in storage order. It borrows from the batch. */
struct sql_batch sql_read_written(struct sql_arena *a, const struct write_batch *w, size_t from,
                                  size_t count);

/* --- row_editor.c --- */

struct found_row;

/* Whether two stored rows have bitwise equal times and column values. */
bool sql_found_rows_are_equal(const struct found_row *a, const struct found_row *b);

/* A row of a write batch. */
struct sql_sorted_row {
    uint32_t series;
    uint32_t row;
    int64_t time;
    int64_t last_time; /* highest time among the rows of the same series */
};

/* Sorts by series and time, for lookups, and sets 'last_time'. */
void sql_sort_batch_rows(struct sql_sorted_row *rows, size_t count);

/* --- conflict_clause.c: the syntax and the plan of ON CONFLICT --- */

struct sql_conflict_clause;

struct sql_conflict_plan {
    struct sql_targets all;      /* every column and tag, also the hidden ones */
    struct sql_list arbiters;    /* struct constraint: the unique keys; none in a replacing table */
    struct sql_targets assigned; /* the columns that DO UPDATE sets */
    uint32_t position;           /* text position of the assignments */
    /* The query of DO UPDATE, or NULL for DO NOTHING. It yields the assigned values, or no row if
     * the WHERE clause is not met. Its parameters are the statement's, then the stored row and the
     * proposed row in storage order. */
    const struct sql_query *query;
    size_t parameter_count; /* number of the statement's own parameters */
};

const struct sql_conflict_clause *
sql_parse_conflict(struct sql_parser *p); /* NULL: no ON CONFLICT clause follows */
/* Binds ON CONFLICT. Call it after binding the rows of the INSERT. 'alias' may be NULL. */
const struct sql_conflict_plan *sql_bind_conflict(struct sql_binding *b,
                                                  const struct sql_conflict_clause *clause,
                                                  struct sql_table_name table, const char *alias);

/* --- conflict_rows.c: running ON CONFLICT --- */

struct sql_upsert;

/* Starts an upsert, which intercepts the rows that the writer 'proposed' encodes. */
struct sql_upsert *sql_upsert_open(struct sql_execution *x, const struct sql_conflict_plan *plan,
                                   struct sql_row_writer *proposed);
/* These support batched commits (batches/change_batches.h), and work like their counterparts in
 * row_editor.h. */
uint64_t sql_upsert_measure(struct sql_upsert *u);
uint64_t sql_upsert_end_batch(struct sql_upsert *u);
void sql_upsert_begin_batch(struct sql_upsert *u, const struct tsdb_view *view,
                            const struct table *table);
/* Ends the upsert, once the writer of the proposed rows has finished. Returns the number of rows
 * inserted or updated. */
uint64_t sql_upsert_close(struct sql_upsert *u);

#endif
