/* SPDX-License-Identifier: Apache-2.0 */
/* The summary object of a cold part: what opening a local part computes from its whole index, and
 * the ids of its series. With it, a reader fetches only the index pages that it needs.
 *
 *   summary:  magic u32 "TMSU" | version u16 | part version u16 | index offset varint
 *             | own heads | shared heads | series varint | id difference varint ...
 *   heads:    items varint | lowest series varint | highest series varint
 *             | (table id varint, series id varint, crc32c u32) for each page
 *
 * Its content hash (content_hash.h) is in the part's location. An open summary is an item of the
 * part cache, so cold parts that nobody reads take no memory for it. Any thread. */
#ifndef TIDEMARK_TSDB_STORE_PART_SUMMARY_H
#define TIDEMARK_TSDB_STORE_PART_SUMMARY_H

#include "tsdb/cold/cold_store.h"
#include "tsdb/store/part.h"

struct seek_mark;

struct part_summary {
    struct cached cached;  /* must be the first member; release the summary with cached_unref() */
    struct part_file file; /* owns its cold file (cold_file.h) */
    struct part_indexes indexes;
    /* The remaining fields are private to part_summary.c. */
    size_t series_count;
    uint8_t *differences;
    size_t differences_size;
    struct seek_mark *marks;
};

/* Appends the summary of an open local part. It reads the index and the shared blocks. */
MUST_CHECK enum err_code part_summary_encode(struct part *p, struct buf *out, struct err *e);
/* Decodes a summary. The caller owns a reference to *out, whose 'file' is not set yet. Fails with
 * ERR_CORRUPT or ERR_UNSUPPORTED. */
MUST_CHECK enum err_code part_summary_decode(struct bytes encoded, uint64_t part_size,
                                             struct part_summary **out, struct err *e);

/* The summary of a cold part, from the caches or the store. The caller owns a reference to *out.
 * Errors as in cold_objects.h. */
MUST_CHECK enum err_code part_summary_open(const struct part *p, struct part_summary **out,
                                           struct err *e);
/* Prefetches a cold part's summary and the end of the part, which holds the index. Returns false if
 * the summary is already open. */
bool part_summary_plan(const struct part *p);
/* Returns the lowest listed id from 'series_id' on, or UINT64_MAX. */
uint64_t part_summary_seek(const struct part_summary *s, uint64_t series_id);
bool part_summary_lists(const struct part_summary *s, uint64_t series_id);

#endif
