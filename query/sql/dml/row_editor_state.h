/* SPDX-License-Identifier: Apache-2.0 */
/* The private state of the row editor (row_editor.h), shared by row_editor.c and edit_lookups.c. */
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
    bool has_rows;        /* the current changes have rows on this side (old or new) */
    struct bytes request; /* the request that the writer has finished; empty if none */
};

struct change {
    const struct write_batch *before;
    const struct write_batch *after; /* NULL: the row is removed */
    uint32_t row;
    uint32_t number;     /* sequence number among all changes given to the editor */
    struct change *twin; /* the next change of a row with the same values */
};

/* Builders for the old and new rows of the next steps. Each is NULL until it gets a row. */
struct requests {
    struct request_builder *old;
    struct request_builder *new;
    struct buf numbers; /* uint32_t change number of each old row, to find its joined columns */
};

struct sql_row_editor {
    struct sql_execution *execution;
    struct sql_edit edit;
    const struct table *table;
    bool collects;
    bool may_move;
    bool may_skip;        /* a given row may be skipped, so row rules must wait for its lookup */
    bool sets_tags;       /* the statement assigns non-key tags, which belong to a whole series */
    bool changes_rows;    /* the statement changes rows, and not only series tags */
    bool has_changed_key; /* of a row that has stayed in its place; see row_change_mark_move() */
    bool keys_only;  /* the rest of a very large removal leaves out the values that can be null */
    bool *assigned;  /* for each stored index: the statement assigns the field */
    bool *is_needed; /* for each stored index: the field is NOT NULL or part of a constraint */
    struct side before;
    struct side after;
    uint64_t count;
    uint32_t given_count;

    /* The changes that are encoded, and not looked up yet. */
    struct sql_arena scratch;
    struct write_batch reader; /* its arena holds the parsed batches of all pending changes */
    size_t reader_accounted;
    struct sql_list changes;
    size_t changes_size; /* bytes of the pending changes' requests */
    size_t weighed_size; /* compressed bytes of the changes that weigh_collected() has measured */

    /* View that includes the changes of earlier WITH items; NULL if there are none. */
    struct tsdb_view *revisited;
    struct row_lookup *lookup;
    /* Lookup in the execution's view; set only if 'lookup' reads a newer view. */
    struct row_lookup *origin;
    /* Rows changed by earlier WITH items, which are skipped; may be NULL. */
    struct sql_earlier_changes *earlier;
    /* Maps a series key to its updated struct write_series, in the execution's arena. */
    struct index_map new_tags;
    struct requests updated;
    /* Removed rows; 'new' has the new versions of rows whose key changes. */
    struct requests removed;
    struct requests replaced; /* stored rows that moved rows overwrite */
    struct requests inserted;
    struct requests copied;
    struct sql_list writes; /* struct bytes: requests that wait for the close */
    struct sql_list copies;
    struct sql_arena waiting; /* memory of 'writes' and 'copies' */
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
