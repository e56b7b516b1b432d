/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the updates, deletes, definitions and table controls in a log as text, for `tidemark wal dump`.
 *
 * It is given the entries of one log in order, and joins the fragments of a large transaction. Their
 * changes belong to the last fragment. What cannot be read is left out. */
#ifndef TIDEMARK_CLI_LOGTOOL_LOGGED_CHANGES_H
#define TIDEMARK_CLI_LOGTOOL_LOGGED_CHANGES_H

#include "proto/large_change.h"

/* One change, as texts that are valid during the callback. Values look like "usage=0.5, note='a',
 * up=null". */
struct logged_change {
    uint64_t transaction_id;
    const char *kind;   /* "update", "delete" and others: see docs/reference/wal-tools.md */
    struct bytes table; /* qualified with the database name */
    struct bytes series;
    /* The stored time, "first..last" for a range, or the row id in an ordinary table. */
    struct bytes time;
    struct bytes old_values;
    struct bytes new_values;
};

/* Called for each change. Returns false to stop. */
typedef bool logged_change_visitor(void *context, const struct logged_change *change);

/* The decoder's state. A zeroed struct is ready for use. */
struct logged_changes {
    struct large_change large;
    struct buf unpacked;
    struct bytes commands; /* the encoded commands of the current entry */
    uint64_t index;
};

void logged_changes_deinit(struct logged_changes *l);
/* Makes the next command entry the current entry. Borrows the payload until the next call. */
void logged_changes_read(struct logged_changes *l, uint64_t index, uint64_t term,
                         struct bytes payload);
/* Returns the transaction id of the current entry, or 0 if it commits no rows. */
uint64_t logged_changes_id(const struct logged_changes *l);
void logged_changes_visit(const struct logged_changes *l, logged_change_visitor *visitor,
                          void *context);
/* Appends the first few changes of the current entry, as one line. */
void logged_changes_summarize(const struct logged_changes *l, struct buf *out);

#endif
