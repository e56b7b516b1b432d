/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the rows of a view that have given values in some fields. row_key.h describes the keys.
 *
 * In an ordinary table it uses indexes (key_walk.h), which it may build. While they are deferred or
 * have no space, and in other tables, it scans (key_search.h). It takes locks and may wait for
 * another thread, so it must not be left by longjmp().
 *
 * One thread. An overlay must not change while a lookup of its view is open. */
#ifndef TIDEMARK_TSDB_QUERY_KEY_LOOKUP_H
#define TIDEMARK_TSDB_QUERY_KEY_LOOKUP_H

#include "tsdb/query/query.h"
#include "tsdb/query/row_key.h"

struct key_lookup;

/* Opens a lookup that borrows the view and 'table'. The table must belong to the view's catalog,
 * and may be of any kind. The fields need no declared index. */
struct key_lookup *key_lookup_open(const struct tsdb_view *v, const struct table *table,
                                   const struct key_fields *fields);
void key_lookup_close(struct key_lookup *l); /* NULL is fine */
/* Lets long work end with ERR_CANCELLED. Without it, every call runs to its end. */
void key_lookup_set_stop(struct key_lookup *l, struct scan_stop stop);
/* Restricts later lookups to rows that meet the condition, which is borrowed. NULL means all rows.
 * The indexes still list all rows, so a lookup reads rows with the key until enough of them meet
 * the condition. */
void key_lookup_set_condition(struct key_lookup *l, const struct key_condition *condition);

/* Counts the rows with that key, up to 'limit'. ERR_CORRUPT, ERR_IO. */
MUST_CHECK enum err_code key_lookup_count(struct key_lookup *l, struct bytes key, size_t limit,
                                          size_t *count, struct err *e);
/* Sets *repeats if at least two rows have the key. It reads no row if the indexes have fewer than
 * two candidates. */
MUST_CHECK enum err_code key_lookup_repeats(struct key_lookup *l, struct bytes key, bool *repeats,
                                            struct err *e);
/* Finds one row with the key, including all its columns. out->rows is NULL if there is none. The
 * row is valid until the next call. */
MUST_CHECK enum err_code key_lookup_find(struct key_lookup *l, struct bytes key,
                                         struct found_row *out, struct err *e);

#endif
