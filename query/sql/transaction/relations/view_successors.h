/* SPDX-License-Identifier: Apache-2.0 */
/* Carries the materialized views of a table through its rewrite (safety-rules-rollups.md R13).
 *
 * A view's buckets belong to the series of one stored table, and a rewrite makes another. So each
 * view gets a successor: the same relation under a new id, which reads the new table. The refresher
 * computes its buckets again from the rows, and reads are exact meanwhile. Frozen buckets have no
 * rows, so they are copied. They are read from the same snapshot as the rows, and go to hidden
 * successors on the hidden table. The commit exchanges the table and all views at once.
 *
 *   begin ──► copy the rows ──► copy, if any are frozen ──► exchange the table ──► exchange
 *
 * Actions that return false have set the context's error. */
#ifndef TIDEMARK_SQL_CHANGES_RELATIONS_VIEW_SUCCESSORS_H
#define TIDEMARK_SQL_CHANGES_RELATIONS_VIEW_SUCCESSORS_H

#include "sql/transaction/copy_pace.h"
#include "sql/transaction/sql_relations.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/view.h"

struct view_successors {
    struct sql_execution *x;
    const struct table *removed; /* may be NULL */
    const struct table *added;
    struct sql_list converted; /* the names of the fields whose values change */
    struct sql_list items;     /* struct successor; a stacked view follows the view that it reads */
    const struct sql_select *rows;   /* the query that fills the new table */
    const struct tsdb_view *buckets; /* has the buckets to copy; NULL: the execution's view */
};

/* Whether the transaction allows a rewrite of 't' that converts nothing. */
bool view_successors_are_possible(struct sql_execution *x, const struct table *t);
/* Locks the materialized views and closes them to other sessions. The caller has set the first four
 * fields and 'rows', and has
 * finished 'added'. Fails with SQLSTATE 2BP01 if a view could not read the new table. */
bool view_successors_begin(struct view_successors *s);
/* These test for and copy frozen buckets, using the execution's read view, from which the rows were
 * copied. Before the copy, all rows must be in the hidden table. */
bool view_successors_need_copy(const struct view_successors *s);
bool view_successors_copy(struct view_successors *s, struct copy_pace *pace);
bool view_successors_exchange(struct view_successors *s);

struct bucket_writer;

/* A writer's commit() that is apart from the transaction. The writer's owner is the table on which
 * the user's rights are checked. */
void view_successors_commit_apart(const struct bucket_writer *w, struct bytes change);

/* --- for history_successors.c. The catalog exchanges the levels of history by itself. --- */

struct bucket_converter;
struct rollup_tag_source;

/* 'converter' may be NULL. */
void view_successors_copy_buckets(const struct view_successors *s, const struct table *view,
                                  const struct table *hidden, const struct rollup_tag_source *tags,
                                  struct copy_pace *pace, struct bucket_converter *converter);
bool history_successors_need_copy(const struct view_successors *s);
void history_successors_copy(const struct view_successors *s, const struct rollup_tag_source *tags,
                             struct copy_pace *pace);

/* --- successor_gaps.c --- */

struct rollup_copy;

/* Writes the gaps of the successor of 'view', after its buckets. 'converter' may be NULL. */
void view_successors_put_gaps(const struct view_successors *s, const struct table *view,
                              struct rollup_copy *copy, struct bucket_writer *w,
                              const struct bucket_converter *converter);
/* Writes the gap of a column whose sums were rounded. */
void view_successors_put_rounded(const struct view_successors *s, const struct table *level,
                                 struct bucket_writer *w, size_t place);
/* Whether each series has the same key in both tables. */
bool view_successors_keep_keys(const struct view_successors *s);

/* --- successor_late_rows.c --- */

/* Both ranges have whole buckets of one level, and may be empty. */
struct late_plan {
    struct time_range late;   /* its rows stay late, except for those in 'joined' */
    struct time_range joined; /* its late rows become part of the copied buckets */
};

/* Makes a plan for each level. The levels begin with the finest. */
void late_plans_make(const struct view_successors *s, const struct table *const *levels,
                     size_t count, struct late_plan *plans);
/* Encloses the frozen buckets of 'level' that have stored rows which do not stay late. Reads take
 * nothing from such rows. The result may be empty. A failed read fails the statement. */
struct time_range late_plan_find_settled(const struct late_plan *plan, struct sql_execution *x,
                                         const struct table *level);
/* Commits the late marks of the writer's hidden level, which must have its buckets. */
void late_plan_mark(const struct late_plan *plan, const struct bucket_writer *w);

/* Borrows a view, and shows the late rows of one level only at the times 'joined'. */
struct late_view {
    struct tsdb_view view;
    struct version version;
};

void late_view_init(struct late_view *v, const struct tsdb_view *from, const struct table *level,
                    struct time_range joined);
void late_view_deinit(struct late_view *v);

#endif
