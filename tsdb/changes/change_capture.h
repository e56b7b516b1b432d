/* SPDX-License-Identifier: Apache-2.0 */
/* Turns the effects of a command into records of the change log (change_record.h).
 *
 * The apply lane calls these functions where a change can no longer fail. They return at once
 * while nothing is recorded, and for a hidden table. */
#ifndef TIDEMARK_TSDB_CHANGES_CHANGE_CAPTURE_H
#define TIDEMARK_TSDB_CHANGES_CHANGE_CAPTURE_H

#include "tsdb/state/db.h"

/* Records the rows of a write. Call it after the write's series were created. Rows before the time
 * 'cutoff' were not stored. This function and change_capture_rows() omit expired rows, because no
 * reader sees them. */
void change_capture_insert(struct tsdb *db, const struct write_batch *w, int64_t cutoff);
/* Records that the rows of 'before' are replaced by those of 'after', or deleted if 'after' is
 * NULL. */
void change_capture_rows(struct tsdb *db, const struct write_batch *before,
                         const struct write_batch *after);
/* Records an accepted tidemark.v1.DeleteRequest. */
void change_capture_delete_request(struct tsdb *db, struct bytes request, bool after_gaps);
/* These record a transaction's range delete, for all series or for the given series keys. */
struct id_selection;
void change_capture_delete_ids(struct tsdb *db, const struct table *t,
                               const struct id_selection *ids, int64_t first, int64_t last);
void change_capture_delete_all(struct tsdb *db, const struct table *t, int64_t first, int64_t last);
void change_capture_delete_keys(struct tsdb *db, const struct table *t, const struct bytes *keys,
                                size_t count, int64_t first, const int64_t *lasts);
/* Records a change to the encoded tags of one series. */
void change_capture_tags(struct tsdb *db, const struct table *t, struct bytes before,
                         struct bytes after);
/* Records the definitions and retention cutoffs that differ between two catalogs. */
void change_capture_catalog(struct tsdb *db, const struct catalog *before,
                            const struct catalog *after);

#endif
