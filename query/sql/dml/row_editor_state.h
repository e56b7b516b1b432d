/* SPDX-License-Identifier: Apache-2.0 */
/* The row editor (row_editor.h), as its two sources share it. */
#ifndef TIDEMARK_SQL_CHANGES_ROW_EDITOR_STATE_H
#define TIDEMARK_SQL_CHANGES_ROW_EDITOR_STATE_H

#include "sql/dml/earlier_changes.h"
#include "sql/dml/row_editor.h"
#include "sql/transaction/transaction_state.h"
#include "tsdb/query/row_lookup.h"
#include "tsdb/transaction/request_builder.h"

/* Encodes the given rows as they are before the change, or after it. */
struct side {
    struct sql_arena *arena;
    struct sql_targets targets;
    struct sql_row_writer *writer;
    bool has_rows;        /* the current changes have this side */
    struct bytes request; /* that the writer has finished; empty: none */
};

struct change {
    const struct write_batch *before;
    const struct write_batch *after; /* NULL: the row is removed */
    uint32_t row;
    uint32_t number;     /* among all that were given */
    struct change *twin; /* the next change of a row with the same values */
};

/* The requests of the next steps. NULL: no row so far. */
struct requests {
    struct request_builder *old;
    struct request_builder *new;
    struct buf numbers; /* uint32_t: of the change of each old row, for joined columns */
};

struct sql_row_editor {
    struct sql_execution *execution;
    struct sql_edit edit;
    const struct table *table;
    bool collects;
    bool may_move;
    bool may_skip;     /* a given row may not change, so the rules must wait for its lookup */
    bool sets_tags;    /* that belong to a series */
    bool changes_rows; /* it does more than that */
    bool keys_only;    /* the rest of a very large removal leaves out the values that can be null */
    bool *assigned;    /* by stored index */
    bool *is_needed;   /* the same: it must not be null, or is part of a constraint */
    struct side before;
    struct side after;
    uint64_t count;
    uint32_t given_count;

    /* The changes that are encoded, and not looked up yet. */
    struct sql_arena scratch;
    struct write_batch reader; /* its arena holds all their batches */
    size_t reader_accounted;
    struct sql_list changes;
    size_t changes_size; /* of their requests */
    size_t weighed_size; /* of the steps of some of them */

    struct tsdb_view *revisited; /* with the changes of earlier parts; NULL: there are none */
    struct row_lookup *lookup;
    struct row_lookup *origin; /* in the execution's view, if 'lookup' reads a newer one */
    struct sql_earlier_changes *earlier; /* NULL: it skips no row for them */
    struct index_map new_tags;           /* of struct write_series, in the execution's arena */
    struct requests updated;
    struct requests removed;  /* with the new rows of those that move */
    struct requests replaced; /* by those */
    struct requests inserted;
    struct requests copied;
    struct sql_list writes; /* struct bytes: requests that wait for the close */
    struct sql_list copies;
    struct sql_arena waiting; /* of these two */
    size_t waiting_size;
};

/* --- row_editor.c --- */

void sql_editor_end_requests(struct sql_row_editor *r, struct requests *q);
void sql_editor_end_steps(struct sql_row_editor *r);
bool sql_editor_is_full(const struct requests *q, size_t divisor);
void sql_editor_end_if_full(struct sql_row_editor *r, struct requests *q);
void sql_editor_begin_row(struct sql_row_editor *r, struct request_builder **rows,
                          const struct write_batch *w, size_t row, const struct bytes *tags);
void sql_editor_put_columns(struct sql_row_editor *r, struct request_builder *rows,
                            const struct found_row *found, const struct write_batch *after,
                            size_t row);
bool sql_editor_has_series(const void *series, const void *key);
void sql_editor_add_change(struct sql_row_editor *r, const struct change *k,
                           const struct found_row *found);

/* --- edit_lookups.c --- */

void sql_editor_take_changes(struct sql_row_editor *r);
struct row_lookup *sql_editor_open_lookup(const struct sql_row_editor *r,
                                          const struct tsdb_view *view);
void sql_editor_remove_replaced(struct sql_row_editor *r);

#endif
