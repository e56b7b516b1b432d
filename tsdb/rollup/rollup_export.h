/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the buckets of a materialized view as records that another cluster can load
 * (ROLLUP_LOAD in proto/rollup_change.h), and reads such records.
 *
 *   record:  format u8 | hash of the definition u64 | frozen i64
 *            | tags varint | (name str | text blob) ... | run (rollup_words.h)
 *
 * A record has some buckets of one series, with the tags in the order of the table. All buckets are
 * exported, because rows may expire before the import. The load keeps those that were frozen or
 * have lost their rows by then. The records of the gaps (rollup_coverage.h) come last.
 * One thread at a time. */
#ifndef TIDEMARK_TSDB_ROLLUP_ROLLUP_EXPORT_H
#define TIDEMARK_TSDB_ROLLUP_ROLLUP_EXPORT_H

#include "tsdb/rollup/rollup_compute.h"

enum { ROLLUP_RECORD_SIZE = 16 * LIMIT_KIB }; /* a record ends after so many bytes of buckets */

struct rollup_export;

/* 'v' must outlive the export, and 'view' must belong to its catalog. The buckets before 'first'
 * are left out. A load freezes at least the times before 'first' and before 'frozen'. */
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

/* Says where one tag of an export record gets its value. If both 'kept' and 'text' are NULL, the
 * tag is null. */
struct rollup_tag_source {
    const char *name;
    const struct tag *kept;   /* a tag of the series' table, whose value is copied */
    const struct bytes *text; /* without 'kept': one value for all series, in text form */
};

void rollup_record_begin(struct buf *record, const struct rollup_definition *d, int64_t frozen);
/* Appends the tags of a record. 'stored' holds the series' encoded tags. */
void rollup_record_put_tags(struct buf *record, struct bytes stored,
                            const struct rollup_tag_source *tags, size_t tag_count);
/* The same for a series that keeps all tags of its table 't'. */
void rollup_record_put_own_tags(struct buf *record, struct bytes stored, const struct table *t);
/* Appends as many computed buckets as fit in one record, starting at *given. Advances *given. */
void rollup_record_put_buckets(struct buf *record, struct rollup_compute *computed, size_t *given);
/* Replaces rollup_record_put_buckets() in a record that carries only the frozen boundary. */
void rollup_record_put_no_bucket(struct buf *record, const struct rollup_definition *d,
                                 int64_t frozen);

/* --- reading --- */

/* A decoded export record. A zeroed struct is ready for use, and can be reused for the next
 * record. */
struct rollup_record {
    struct buf key; /* series key, encoded for the source table (tsdb/catalog/series.h) */
    struct buf tags;
    int64_t frozen;
    int64_t start;    /* start time of the first bucket */
    struct bytes run; /* the validated, encoded buckets; borrowed from the record */
    /* The name of a NOT NULL primary tag that is null in this record, or NULL. No row can be
     * written to such a series. Table rewrites produce them (rollup_copy.h), and loading them needs
     * cluster version 4. */
    const char *lacking;
};

/* Decodes a record. ERR_INVALID: it is malformed, or was exported from a view with a different
 * definition. */
MUST_CHECK enum err_code rollup_record_read(struct rollup_record *r, const struct table *view,
                                            const struct table *source, struct bytes record,
                                            struct err *e);
void rollup_record_deinit(struct rollup_record *r);

#endif
