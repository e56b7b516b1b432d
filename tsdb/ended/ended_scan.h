/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the series of a table that are not active: first the woken ones, then the live records of
 * its ended files. All nodes get them in the same order, which is not that of their ids.
 *
 * A scan ends at the first page that it cannot read, and closing it returns the error (rule Y2).
 * One thread at a time. */
#ifndef TIDEMARK_TSDB_ENDED_ENDED_SCAN_H
#define TIDEMARK_TSDB_ENDED_ENDED_SCAN_H

#include "tsdb/catalog/series.h"
#include "tsdb/store/ended_file.h"
#include "tsdb/view.h"

/* Which series a reader needs. It may get others too, except by id and by 'matches'. */
struct series_choice {
    struct ended_bounds bounds;
    /* If value_count > 0, the tag with this id has one of the stored values, is empty or is null. */
    uint32_t tag_id;
    const struct bytes *values;
    size_t value_count;
    /* Optional tests of a file or record, and of a series. */
    bool (*overlaps)(const void *context, const struct ended_bounds *b);
    bool (*matches)(const void *context, const struct series *s);
    const void *context;
};

/* The series that may have rows or buckets in the inclusive range of times. */
static inline struct series_choice series_between(int64_t from, int64_t until)
{
    return (struct series_choice){.bounds = {0, UINT64_MAX, from, until}};
}

static inline struct series_choice series_all(void)
{
    return series_between(INT64_MIN, INT64_MAX);
}

struct ended_scan {
    struct series_choice choice; /* the caller may narrow its ids at any time */
    /* The series that was returned last is woken, or else has this record. */
    struct series *woken;
    struct ended_record record;
    uint64_t retagged_index; /* of the record, as ended_retag_apply() returns it */
    size_t file;             /* the record's position among the ended files */
    /* The remaining fields are private. */
    const struct version *version;
    const struct series_set *set;
    const struct ended_set *ended;
    uint64_t index;
    size_t woken_at;
    size_t woken_count;
    size_t file_end;
    size_t page;
    size_t slot; /* the records that were read from the open page */
    struct cursor in;
    struct buf records;
    struct buf tags;
    struct buf prefixes; /* a blob for each value of the choice, encoded as a tag */
    struct series series;
    struct changed_tags changed;
    struct err failure;
};

/* For the apply lane: a view of all series that 'version' has now. It serves only these scans. */
static inline struct tsdb_view view_of_current(struct version *version)
{
    return (struct tsdb_view){.version = version, .index = UINT64_MAX};
}

/* The series set of 't' that fits the files of the view. 't' may be from another catalog. */
const struct series_set *view_series_set(const struct tsdb_view *v, const struct table *t);

/* The scan borrows the view's version, and what the choice points to. */
void ended_scan_init(struct ended_scan *s, const struct tsdb_view *v, const struct table *t,
                     struct series_choice choice);
/* Makes a new scan read only the file at 'position', and no woken series. */
void ended_scan_keep_to(struct ended_scan *s, size_t position);
void ended_scan_keep_to_woken(struct ended_scan *s); /* makes a new scan read no file */
bool ended_scan_reads_files(const struct ended_scan *s);
/* The result is valid until the next call. NULL: the end, or a failure. */
const struct series *ended_scan_next(struct ended_scan *s);
/* In place of ended_scan_next(): finds the record of a key that is neither active nor woken. */
const struct series *ended_scan_find(struct ended_scan *s, uint64_t hash, struct bytes key);
/* Returns the last series in lasting form. The caller owns one reference. */
struct series *ended_scan_take(const struct ended_scan *s);
/* ERR_CORRUPT, ERR_IO: the scan has missed series. */
MUST_CHECK enum err_code ended_scan_end(struct ended_scan *s, struct err *e);
/* Reads the rest of the scan to learn whether it is readable, and ends it. */
MUST_CHECK enum err_code ended_scan_verify(struct ended_scan *s, struct err *e);

/* --- for an index of the file that ended_scan_keep_to() has chosen --- */

struct ended_place {
    size_t page;
    size_t slot; /* the record's position in the page */
};

/* NULL: the file is not written yet. */
struct part *ended_scan_part(const struct ended_scan *s);
/* Sets s->record to the next record of the pages that may have the chosen values, whatever its
 * times, and even if it is dead. False: the end, or a failure. */
bool ended_scan_next_record(struct ended_scan *s, struct ended_place *out);
/* In place of ended_scan_next(), for ascending places. NULL: that function would skip the record,
 * or the scan has failed. */
const struct series *ended_scan_fetch(struct ended_scan *s, struct ended_place place);

/* The ended file with this number; NULL: the set has none. */
struct part *ended_part(const struct part_set *parts, uint64_t number);

#endif
