/* SPDX-License-Identifier: Apache-2.0 */
/* Updates and removes single rows of any table.
 *
 * The caller names each row by its SQL values. The editor encodes them, so keys and new values are
 * exactly those that would be stored. It then looks the row up in the view, so each column that the
 * statement does not assign keeps its bits.
 *
 * A step hides all rows of a series and time, and an update step cannot change those two. So the
 * steps come in this order:
 *
 *   1. removals, also of the rows that move, and updates of the rows that stay where they are
 *   2. writes of the moved rows and of the inserted ones
 *   3. copies of the unchanged rows that share a series and time with a changed one
 *
 * Only a table that keeps equal times has such neighbours. Its rows are told apart by all their
 * values, and its changes are collected until the close. Those of other tables become steps as they
 * come.
 *
 * If an earlier part of the statement (a WITH item) has changed the table, the editor looks the
 * rows up in a view with those changes. It skips a row that is gone there, or that such a part has
 * written.
 *
 * Functions that return false have set the context's error. */
#ifndef TIDEMARK_SQL_CHANGES_ROW_EDITOR_H
#define TIDEMARK_SQL_CHANGES_ROW_EDITOR_H

#include "sql/dml/row_changes.h"

struct sql_edit {
    struct sql_targets assigned; /* empty: the rows are deleted */
    bool has_repeats; /* a row of a table that keeps equal times may be given more than once */
    /* Set for ON CONFLICT. The caller has already seen the changes of earlier WITH items, and sets
     * series tags itself. */
    bool is_upsert;
};

/* Whether the field is a tag that all rows of a series share, and no part of their key. */
bool sql_belongs_to_series(const struct table *t, struct stored_index index);

/* The fields whose old values the editor needs, in storage order. */
struct sql_targets sql_edit_selected_fields(struct sql_arena *a, const struct sql_edit *edit);

struct sql_row_editor;

struct sql_row_editor *sql_row_editor_open(struct sql_execution *x, struct sql_edit edit);
/* Changes a row of the execution's view from 'before' to 'after'. If 'after' is NULL, deletes the
 * row. If 'before' is NULL, inserts a row, which is allowed only in a table that keeps rows with
 * equal times. */
bool sql_row_editor_put(struct sql_row_editor *r, const struct sql_full_row *before,
                        const struct sql_full_row *after);
/* Applies constraints and RETURNING (row_rules.h) to the rows given so far. */
bool sql_row_editor_flush(struct sql_row_editor *r);
/* Returns the bytes of buffered changes that have not yet become transaction steps. */
uint64_t sql_row_editor_measure(struct sql_row_editor *r);
/* Turns all buffered changes into steps, and returns the number of changes. Only
 * sql_row_editor_begin_batch() or sql_row_editor_close() may follow. */
uint64_t sql_row_editor_end_batch(struct sql_row_editor *r);
/* Continues in a later transaction, which has this view and table. 'is_stale' means that the given
 * rows still come from the execution's older view. A row that has changed since then is a
 * conflict. */
void sql_row_editor_begin_batch(struct sql_row_editor *r, const struct tsdb_view *view,
                                const struct table *table, bool is_stale);
uint64_t sql_row_editor_close(struct sql_row_editor *r); /* returns the number of rows */

/* --- edit_query.c: editing the rows that a query selects --- */

struct sql_edit_plan {
    struct sql_edit edit;
    struct sql_targets selected;
    const struct sql_query
        *query; /* the assigned, selected and joined values; NULL after an error */
};

/* Binds the query that selects the rows to change. 'assignments' is NULL for a delete. 'where' may
 * be NULL. */
const struct sql_edit_plan *sql_bind_edit(const struct sql_changed_table *t, struct sql_node *where,
                                          const struct sql_assignments *assignments);
uint64_t sql_run_edit(struct sql_execution *x, const struct sql_edit_plan *plan);
/* The name of a column, qualified by the name or alias of the changed table. */
struct sql_node *sql_make_own_name(const struct sql_changed_table *t, const char *column);

/* --- single_row.c --- */

/* Whether a statement reads at most one row, by a unique key, and has no result or effect but the
 * change of that row. 'query' computes 'values'. It and 'where' may be NULL. */
bool sql_edits_one_row(const struct sql_changed_table *t, const struct sql_node *where,
                       struct sql_list values, const struct sql_query *query);

#endif
