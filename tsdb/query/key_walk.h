/* SPDX-License-Identifier: Apache-2.0 */
/* Walks through the indexes of a view (key_indexing.h) as if they were one.
 *
 * Every row of the view whose key has no null is among the candidates. A candidate may also be of a
 * row that is deleted, or has another key by now, so the caller rereads it.
 *
 * A walk that meets a bad page has the index rebuilt, and goes on where it was. So any call may take
 * locks and wait. If that does not help, that call and all later ones fail. One thread. */
#ifndef TIDEMARK_TSDB_QUERY_KEY_WALK_H
#define TIDEMARK_TSDB_QUERY_KEY_WALK_H

#include "tsdb/query/key_indexing.h"
#include "tsdb/store/key_merge.h"

struct key_walk;

/* Opens a walk that borrows the members of 's'. *out NULL: the key is not indexable, or there is no
 * space for its index, and the caller must scan. The errors are those of key_indexes_init(). */
MUST_CHECK enum err_code key_walk_open(const struct key_subject *s, struct key_walk **out,
                                       struct err *e);
void key_walk_close(struct key_walk *w); /* NULL is fine */

/* These return upper bounds on the view's rows, and on its rows with a null in the key. Both count
 * all row versions. */
size_t key_walk_row_count(const struct key_walk *w);
size_t key_walk_null_count(const struct key_walk *w);

/* Selects the candidates of a range, and sets *count to an upper bound on their number. */
MUST_CHECK enum err_code key_walk_seek(struct key_walk *w, struct key_range range, size_t *count,
                                       struct err *e);
/* Gets the next candidate in order of code and row id, without duplicates. *out is valid until the
 * next call. It is NULL at the end, and after an error. */
MUST_CHECK enum err_code key_walk_next(struct key_walk *w, const struct key_entry **out,
                                       struct err *e);
/* The key that a row has in the view, valid until the next call. It is empty if the view has no such
 * row, or the key has a null. ERR_CORRUPT, ERR_IO. */
MUST_CHECK enum err_code key_walk_reread(struct key_walk *w, int64_t row_id, struct bytes *key,
                                         struct err *e);

#endif
