/* SPDX-License-Identifier: Apache-2.0 */
/* An effect is one change of the rows, tags or buckets of one table, whether a command or a step of
 * a transaction carries it. effect_reader.h yields the effects that a command asks for. This header
 * describes one that has been applied, for tsdb/apply/observers.h.
 *
 * Code that depends on the kind has a switch without a default, so that the compiler names it when
 * a kind is added. An effect borrows all that it points to. Apply lane only. */
#ifndef TIDEMARK_TSDB_EFFECT_EFFECT_H
#define TIDEMARK_TSDB_EFFECT_EFFECT_H

#include "proto/rollup_change.h"
#include "tsdb/rollup/rollup_marks.h"
#include "tsdb/store/tombstones.h"

struct id_list;
struct id_selection;
struct scan_request;
struct series;
struct table;
struct tsdb;
struct write_batch;
struct write_losses;

enum effect_kind {
    EFFECT_NONE, /* such as a definition or a stamp; never announced */
    EFFECT_INSERT,
    EFFECT_UPDATE, /* of single rows, which keep their series and times */
    EFFECT_REMOVE, /* of single rows */
    EFFECT_DELETE_RANGE,
    EFFECT_RETAG,
    EFFECT_BUCKETS, /* a user's change of a materialized view or a level of history */
    EFFECT_REFRESH, /* computed buckets are stored, and no answer changes */
    EFFECT_RECALL,  /* cold rows return to memory, and no answer changes */
};

/* How a change names its series. Only a command has filters, and it may have zero of them. */
enum series_form { SERIES_BY_KEYS, SERIES_BY_IDS, SERIES_BY_FILTERS, SERIES_OF_TABLE };

struct series_selection {
    enum series_form form;
    uint64_t count;
    const struct bytes *keys;
    const int64_t *lasts; /* for each key, the last selected time */
    const struct id_selection *ids;
    const struct scan_request *filters;
};

struct effect {
    enum effect_kind kind;
    const struct table *table; /* for BUCKETS and REFRESH, the view */
    /* INSERT, DELETE_RANGE: no other time has changed. BUCKETS: as in struct rollup_change. */
    struct time_range times;
    struct series_selection series; /* DELETE_RANGE */
    /* DELETE_RANGE, RETAG: the ids of the series whose buckets are outdated. It may be empty. */
    struct series_run span;

    const struct write_batch *old; /* UPDATE, REMOVE; its series are not resolved */
    const struct write_batch *new; /* INSERT, UPDATE, RECALL */
    int64_t cutoff;                /* INSERT, UPDATE: earlier rows of 'new' were dropped */
    bool is_copy; /* INSERT: it puts back rows that the tombstone of another row hides */

    /* UPDATE, REMOVE, DELETE_RANGE: the rows that are gone, and their bytes; 0: unknown. */
    uint64_t old_count;
    uint64_t old_size;
    bool keeps_buckets; /* REMOVE, DELETE_RANGE: the transaction has frozen them on purpose */

    /* RETAG, while the change log records: (old tags blob | new tags blob) ... A large change is
     * announced in portions, of which the last has the span. */
    struct bytes retags;

    enum rollup_action action; /* BUCKETS */
    bool was_dirty;            /* BUCKETS: a bucket up to times.last was not up to date */
};

/* What all effects of one command share. */
struct effect_context {
    struct tsdb *db;
    uint64_t index;
    uint64_t transaction_id;
    struct write_losses *losses; /* for warnings to the writer */
};

/* An insert that drops no row. */
struct effect effect_of_insert(const struct write_batch *w);

/* Whether filters have matched no series. */
bool series_selection_is_unmatched(const struct series_selection *s);
/* Whether it takes all series of the table, without naming any. */
bool series_selection_is_whole(const struct series_selection *s);

/* 'last' is the last selected time of the series. A visitor may make a new version current. */
typedef void effect_visitor(void *context, const struct series *s, int64_t last);
/* Visits the existing series of a DELETE_RANGE that has keys, ids or filters, also the ended ones.
 * The change log stores this order. A failure to read sets db->ended_failure. */
void effect_visit_series(struct tsdb *db, const struct effect *x, effect_visitor *visit,
                         void *context);
/* Lists id * VGROUP_COUNT + VGroup for the same series, in ascending order. */
void effect_list_series(struct tsdb *db, const struct effect *x, struct id_list *out);

#endif
