/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the buckets of a materialized view as records that another cluster can load
 * (ROLLUP_LOAD in proto/rollup_change.h), and reads such records.
 *
 *   record:  format u8 | hash of the definition u64 | frozen i64
 *            | tags varint | (name str | text blob) ... | run (rollup_words.h)
 *
 * A record has some buckets of one series, with the tags in the order of the table. All buckets are
 * exported, because rows may expire before the import. The load keeps those that were frozen or
 * have lost their rows by then. One thread at a time. */
#ifndef TIDEMARK_TSDB_ROLLUP_ROLLUP_EXPORT_H
#define TIDEMARK_TSDB_ROLLUP_ROLLUP_EXPORT_H

#include "tsdb/rollup/rollup_compute.h"

struct rollup_export;

/* The tsdb view must outlive it. 'view' belongs to its catalog. The buckets before 'first' are
 * left out. A load freezes at least the times before 'first' and before 'frozen'. */
struct rollup_export *rollup_export_open(const struct tsdb_view *v, const struct table *view,
                                         int64_t first, int64_t frozen,
                                         struct rollup_engine *engine);
void rollup_export_close(struct rollup_export *x); /* NULL is fine */

/* The next record, which is valid until the next call. It is empty at the end, and while the search
 * goes on. ERR_CORRUPT, ERR_IO: a block cannot be read. ERR_INVALID: a frozen bucket has no value. */
MUST_CHECK enum err_code rollup_export_next(struct rollup_export *x, struct bytes *record,
                                            bool *done, struct err *e);
/* How many buckets were left out so far, because they are not frozen and cannot be computed. An
 * import has their rows. *reason is the error of the first, and is borrowed from the export. */
uint64_t rollup_export_omitted(const struct rollup_export *x, const char **reason);

/* --- the parts of a record, in their order --- */

/* What the series get in one tag of a record. With neither 'kept' nor 'text' it is null. */
struct rollup_tag_source {
    const char *name;
    const struct tag *kept;   /* of their table: each series keeps that value */
    const struct bytes *text; /* else the value of all series, in its text form */
};

void rollup_record_begin(struct buf *record, const struct rollup_definition *d, int64_t frozen);
/* 'stored' are the tags of a series. */
void rollup_record_put_tags(struct buf *record, struct bytes stored,
                            const struct rollup_tag_source *tags, size_t tag_count);
/* The computed buckets from *given on, as many as suit one record. Advances *given. */
void rollup_record_put_buckets(struct buf *record, struct rollup_compute *computed, size_t *given);
/* In their place, for a record that only carries the frozen boundary. */
void rollup_record_put_no_bucket(struct buf *record, const struct rollup_definition *d,
                                 int64_t frozen);

/* --- reading --- */

/* Zeros are empty and ready. It is reused for the next record. */
struct rollup_record {
    struct buf key; /* of the series, as the source has them (tsdb/catalog/series.h) */
    struct buf tags;
    int64_t frozen;
    int64_t start;    /* of its first bucket */
    struct bytes run; /* borrowed from the record; it is valid */
    /* The name of a primary tag that is null although it is NOT NULL, or NULL. No row can join such
     * a series. A rewrite leaves them (rollup_copy.h), and only cluster version 4 loads them. */
    const char *lacking;
};

/* ERR_INVALID: it is malformed, or belongs to another definition. */
MUST_CHECK enum err_code rollup_record_read(struct rollup_record *r, const struct table *view,
                                            const struct table *source, struct bytes record,
                                            struct err *e);
void rollup_record_deinit(struct rollup_record *r);

#endif
