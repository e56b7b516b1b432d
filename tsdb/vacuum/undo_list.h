/* SPDX-License-Identifier: Apache-2.0 */
/* The undo list: the committed changes whose deleted or replaced rows may still be stored.
 *
 * It is replicated state that only describes. Autovacuum and the view pg_stat_undo read it. The
 * newest changes have an entry for each transaction and table. Older ones are added up by table.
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
    uint64_t transaction_id; /* 0: several older transactions */
    uint64_t index;          /* of the commit, or of the last one */
    uint64_t table_id;
    uint64_t row_count;
    uint64_t size; /* of the old values, uncompressed */
    /* Deletes that did not count their rows took the times [first, last] of so many series. */
    uint64_t series_count;
    int64_t first;
    int64_t last;
    bool vacuumed; /* the vacuum that is running covers it */
};

struct undo_list; /* NULL: empty */

struct undo_list *undo_list_ref(struct undo_list *l);
void undo_list_unref(struct undo_list *l);
size_t undo_list_count(const struct undo_list *l);
const struct undo_entry *undo_list_at(const struct undo_list *l, size_t position);
/* All entries of a table as one. */
struct undo_entry undo_list_total(const struct undo_list *l, uint64_t table_id);

/* The list with one more change, and with at most 'listed_max' entries of single transactions. */
struct undo_list *undo_list_with(const struct undo_list *l, const struct undo_entry *entry,
                                 size_t listed_max);
/* Whether the entry stays. It may change the entry. */
typedef bool undo_editor(void *context, struct undo_entry *entry);
struct undo_list *undo_list_edit(const struct undo_list *l, undo_editor *editor, void *context);

void undo_list_encode(const struct undo_list *l, struct buf *out);
/* Reads all of 'in', and sets in->bad if it is malformed. */
struct undo_list *undo_list_decode(struct cursor *in);

#endif
