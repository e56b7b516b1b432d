/* SPDX-License-Identifier: Apache-2.0 */
/* The ended series that the readers of a view have loaded. Each keeps one address until the view is
 * unpinned, as an active series does.
 *
 * All views together may use what the active series leave of their memory budget, and at least a
 * quarter of it. Beyond that, these functions fail with ERR_FULL. They also have the errors of
 * ended_scan_end(). Any thread. */
#ifndef TIDEMARK_TSDB_ENDED_LOADED_SERIES_H
#define TIDEMARK_TSDB_ENDED_LOADED_SERIES_H

#include "tsdb/ended/ended_scan.h"

struct loaded_series *loaded_series_open(struct tsdb *db); /* the caller owns one reference */
void loaded_series_ref(struct loaded_series *l);           /* NULL is fine */
void loaded_series_unref(struct loaded_series *l);         /* NULL is fine */

/* The memory budget of series in bytes. 0: there is none, or 'l' is NULL. */
uint64_t loaded_series_budget(const struct loaded_series *l);
/* The bytes of it that active and woken series take. */
uint64_t loaded_series_budget_used(const struct loaded_series *l);
/* Whether the series in memory have reached their budget. False for NULL. */
bool loaded_series_lack_room(const struct loaded_series *l);
/* The same for tsdb_series_are_near_limit(). */
bool loaded_series_near_limit(const struct loaded_series *l);

/* Estimates whether all ended series with rows in the inclusive range would fit, and leave
 * most of the room free. */
bool view_can_load(const struct tsdb_view *v, const struct table *t, int64_t from, int64_t until);
/* The same for the chosen series. It reads their records, and ignores unreadable ones. */
bool view_can_load_chosen(const struct tsdb_view *v, const struct table *t,
                          struct series_choice choice);
/* Replaces *s, which a scan or cursor over 'set' has returned, by a series that lasts. */
MUST_CHECK enum err_code view_keep_series(const struct tsdb_view *v, const struct series_set *set,
                                          const struct series **s, struct err *e);
/* Finds a series of any kind by its key. *out is NULL if the view has none. */
MUST_CHECK enum err_code view_find_series(const struct tsdb_view *v, const struct table *t,
                                          struct bytes key, const struct series **out,
                                          struct err *e);

struct series_list {
    const struct series **items;
    size_t count;
    size_t capacity;
};

void series_list_add(struct series_list *l, const struct series *s);
/* Lists the chosen woken and ended series by ascending id. The caller frees out->items, also after
 * an error. */
MUST_CHECK enum err_code view_list_ended(const struct tsdb_view *v, const struct table *t,
                                         struct series_choice choice, struct series_list *out,
                                         struct err *e);

#endif
