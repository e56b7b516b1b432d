/* SPDX-License-Identifier: Apache-2.0 */
/* The undo list: the committed changes whose deleted or replaced rows may still be stored.
 *
 * The list is replicated state, but purely informational. Autovacuum and the view pg_stat_undo read
 * it. The newest changes have an entry for each transaction and table. Older ones are added up by
 * table.
 *
 *   encoded:  (transaction id, index, table id, rows, bytes, series: varint each
 *              | first i64 | last i64 | vacuumed u8) ...
 *
 * A list is immutable. The apply lane counts its references, and any thread may read it. Functions
 * that return a list give the caller one reference. */
#ifndef TIDEMARK_TSDB_VACUUM_UNDO_LIST_H
#define TIDEMARK_TSDB_VACUUM_UNDO_LIST_H

#include "base/bytes.h"

struct undo_entry {
    uint64_t transaction_id; /* 0: the entry sums up several older transactions */
    uint64_t index;          /* log index of the commit; for a sum, of the last commit */
    uint64_t table_id;
    uint64_t row_count;
    uint64_t size; /* uncompressed bytes of the old values */
    /* For deletes that did not count their rows: the number of series, and the deleted time range
     * [first, last]. */
    uint64_t series_count;
    int64_t first;
    int64_t last;
    bool vacuumed; /* the running vacuum covers this entry */
};

struct undo_list; /* a NULL pointer is an empty list */

struct undo_list *undo_list_ref(struct undo_list *l);
void undo_list_unref(struct undo_list *l);
size_t undo_list_count(const struct undo_list *l);
const struct undo_entry *undo_list_at(const struct undo_list *l, size_t position);
/* Returns the sum of all entries of a table. */
struct undo_entry undo_list_total(const struct undo_list *l, uint64_t table_id);

/* The list with one more change, and with at most 'listed_max' entries of single transactions. */
struct undo_list *undo_list_with(const struct undo_list *l, const struct undo_entry *entry,
                                 size_t listed_max);
/* Callback of undo_list_edit(). It may change the entry, and returns whether to keep it. */
typedef bool undo_editor(void *context, struct undo_entry *entry);
struct undo_list *undo_list_edit(const struct undo_list *l, undo_editor *editor, void *context);

void undo_list_encode(const struct undo_list *l, struct buf *out);
/* Reads all of 'in', and sets in->bad if it is malformed. */
struct undo_list *undo_list_decode(struct cursor *in);

#endif
