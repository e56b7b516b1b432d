/* SPDX-License-Identifier: Apache-2.0 */
/* The pages of an ended file (ended_file.h). Readers get a page in its plain form:
 *
 *   plain:    record ...                                     by ascending key
 *   record:   key blob | tags blob, empty if they equal the key | id | creation index
 *             | first time | last time
 *
 * The four numbers are zigzag varints of the difference from the record before.
 *
 * From cluster version 6 on, a file holds packed pages. The series of one pod differ only in their
 * first tag, the name of the metric, and so lie on different pages. Only one of them is stored in
 * full. It is the *model* of the others, which are *derived* from it. An earlier page that has
 * models for a page is a *base* of that page. A model is never derived, so there are no chains.
 *
 *   packed:   0 u8 | texts blob | records varint | bases varint | page varint ... | links column
 *             | 4 columns for the full records | 4 columns for the derived records
 *   texts:    for each record, compressed together (compressed_text.h):
 *               full:     key blob | tags blob, as above
 *               derived:  first tag blob, empty if it is that of the derived record before
 *   link:     0 for a full record, or 1 + 128 * position of the base + slot of the model
 *   column:   encoding u8 | words blob (encoding.h); nothing if there are no such records
 *
 * The columns have the four numbers. A derived record has their differences from its model's.
 * The packed bytes depend only on the plain pages. One thread at a time uses an object. */
#ifndef TIDEMARK_TSDB_STORE_ENDED_PAGE_H
#define TIDEMARK_TSDB_STORE_ENDED_PAGE_H

#include "base/bytes.h"

/* Part of the format. */
enum {
    ENDED_PAGE_RECORDS_MAX = 128,
    ENDED_PAGE_SIZE_FULL = 64 * 1024, /* a plain page of this size takes no more records */
    ENDED_PAGE_BASES_MAX = 4,
    ENDED_NUMBER_COUNT = 4,
};

struct ended_record {
    struct bytes key;
    struct bytes tags;
    uint64_t id;
    uint64_t index_created;
    int64_t time_first; /* all rows and buckets of the series lie within these times */
    int64_t time_last;
};

/* Appends a record to a plain page. *before is zeroed for the first. */
void ended_record_put(struct buf *page, const struct ended_record *before,
                      const struct ended_record *r);
/* Reads the next record of a page. *r must be the record before it, or zeroed for the first.
 * False: the page has ended, or is malformed and page->bad is set. */
bool ended_record_next(struct cursor *page, struct ended_record *r);

/* --- packing --- */

struct ended_packer;

struct ended_packer *ended_packer_open(void);
void ended_packer_close(struct ended_packer *p);
/* Appends the packed form of the file's next page. It borrows 'plain' until the packer closes. */
void ended_packer_put(struct ended_packer *p, struct bytes plain, struct buf *out);

/* --- unpacking, which is safe on untrusted input --- */

struct ended_slot {
    uint64_t link;
    struct bytes key;  /* only the first tag, if the record is derived */
    struct bytes tags; /* empty if they equal the key */
    uint64_t numbers[ENDED_NUMBER_COUNT];
};

/* What a packed page holds by itself. */
struct ended_page {
    struct buf texts;
    size_t count;
    size_t base_count;
    size_t bases[ENDED_PAGE_BASES_MAX];
    struct ended_slot slots[ENDED_PAGE_RECORDS_MAX];
};

/* No page of cluster version 5 begins with a zero. */
bool ended_page_is_packed(struct bytes stored);
/* Decodes page 'number' of a file. False: it is malformed. Deinitialize *p in either case. */
bool ended_page_init(struct ended_page *p, struct bytes packed, size_t number);
void ended_page_deinit(struct ended_page *p);
/* Puts the plain form into the empty 'out'. 'bases' are the pages that p->bases names.
 * False: they lack a model, or the page is too large. */
bool ended_page_unpack(const struct ended_page *p, const struct ended_page *const *bases,
                       struct buf *out);

#endif
