/* SPDX-License-Identifier: Apache-2.0 */
/* A "twin" is the series in a view's store that holds the buckets of one source series
 * (tsdb/catalog/rollup_definition.h). It is active, woken or ended like any other series. These
 * functions find all three kinds, read no file and cannot fail (rule Y9).
 *
 * Any thread, except for rollup_twin_wake(). */
#ifndef TIDEMARK_TSDB_ROLLUP_ROLLUP_TWINS_H
#define TIDEMARK_TSDB_ROLLUP_ROLLUP_TWINS_H

#include "tsdb/catalog/ended_set.h"
#include "tsdb/catalog/series.h"
#include "tsdb/rollup/rollup_state.h"

enum { ROLLUP_TWIN_KEY_SIZE = 10 };

/* Holds an ended twin while it is read. It must not move meanwhile. */
struct twin_room {
    struct series series;
    uint8_t key[ROLLUP_TWIN_KEY_SIZE];
};

struct bytes rollup_twin_key(const struct table *store, uint64_t series_id,
                             uint8_t key[ROLLUP_TWIN_KEY_SIZE]);
/* NULL: the series has no twin. The result may point into 'room'. */
const struct series *rollup_twin_find(const struct table *store, uint64_t series_id,
                                      struct twin_room *room);
bool rollup_twin_exists(const struct table *store, uint64_t series_id);
/* Whether any materialized view has a twin of the given series of table 'source_id'. */
bool rollups_have_twin(const struct rollups *r, const struct catalog *c, uint64_t source_id,
                       uint64_t series_id);
/* Wakes the twin if it has ended, so that it can take buckets. Apply lane only. */
void rollup_twin_wake(const struct table *store, uint64_t series_id, uint64_t index);

/* Iterates over the twins that may have buckets in a range of times. Set the first three fields
 * and zero the rest. */
struct twin_walk {
    const struct table *store;
    uint64_t index; /* of the reader's view; UINT64_MAX on the apply lane */
    struct time_range times;
    size_t position; /* among the active twins, followed by the woken ones */
    struct id_list woken;
    size_t file;
    struct ended_ids ids;
    struct series ended;
};

/* The result is valid until the next call. An ended twin has only its id and VGroup, which is
 * enough to read its buckets. NULL: the end. */
const struct series *twin_walk_next(struct twin_walk *w);
void twin_walk_deinit(struct twin_walk *w);

#endif
