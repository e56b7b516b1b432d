/* SPDX-License-Identifier: Apache-2.0 */
/* Narrows the series of a table to candidates, by intersecting lists of label indexes.
 *
 * Every series that has the wanted labels stays a candidate. Others may stay too, so the caller
 * tests each. One thread at a time. */
#ifndef TIDEMARK_TSDB_METRICS_LABEL_SEARCH_H
#define TIDEMARK_TSDB_METRICS_LABEL_SEARCH_H

#include "tsdb/catalog/table.h"
#include "tsdb/metrics/label_index.h"

/* One condition of a search. A series matches if it is listed under any of the values. */
struct label_term {
    struct label_index *index;
    const struct label_value **values;
    size_t value_count;
    size_t series_count; /* set by label_search_narrow() */
};

struct label_search {
    const struct table *table;
    struct scan_stop stop;
    size_t visible_count; /* only this many leading series of the table are visible */
    uint32_t *positions;  /* ascending positions of the candidates; NULL: all visible series */
    size_t count;
};

/* Begins with the active series after log index 'index'. For the others, see ended_labels.h. */
void label_search_init(struct label_search *s, const struct table *t, uint64_t index,
                       struct scan_stop stop);
/* Gets the series at the positions of candidates. NULL stands for the first 'count' positions. */
void label_search_fetch(const struct label_search *s, const uint32_t *positions, size_t count,
                        const struct series **out);
/* Frees the candidate list, so that all visible series are candidates again. */
void label_search_reset(struct label_search *s);

/* Returns the label index of the tag at position 'place'. Returns NULL if that is not a primary
 * text tag, or if the search was stopped. */
struct label_index *label_search_index(const struct label_search *s, size_t place, bool is_packed);
/* Builds a term that matches the series whose label 'name' may equal one of 'texts'. No text may be
 * empty. The term borrows the array 'room', which needs count + 1 entries. */
struct label_term label_term_of(struct label_index *x, struct bytes name, const struct bytes *texts,
                                size_t count, const struct label_value **room);
/* Keeps the candidates that fit all terms. It changes the order of the terms. */
void label_search_narrow(struct label_search *s, struct label_term *terms, size_t count);

/* Passes over the series of a value, from the newest to the oldest. */
struct label_walk {
    const struct label_value *value;
    size_t left; /* starts as SIZE_MAX; 0: the walk has ended */
};

struct label_sampling {
    struct label_index *index;
    struct label_walk *walks;
    size_t walk_count;
    size_t series_max;       /* for each walk */
    const uint64_t *allowed; /* a bit for each visible position; NULL: all are allowed */
};

/* Replaces the candidates with the next allowed series of each walk. */
void label_search_sample(struct label_search *s, const struct label_sampling *sampling);

static inline size_t label_search_position(const struct label_search *s, size_t i)
{
    return s->positions != NULL ? s->positions[i] : i;
}

#endif
