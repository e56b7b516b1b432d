/* SPDX-License-Identifier: Apache-2.0 */
/* The bytes of a cold part as a read-only struct file, which holds no descriptor.
 *
 * A read fails with the codes of cold_objects.h. The reader verifies what it gets:
 *
 *   wrong bytes ──► file_forget(), and read the origin ──► wrong again ──► cold_file_judge()
 *
 * Any thread. The store must outlive all reads. */
#ifndef TIDEMARK_TSDB_COLD_COLD_FILE_H
#define TIDEMARK_TSDB_COLD_COLD_FILE_H

#include "tsdb/cold/cold_store.h"

/* No I/O. The caller owns the result. */
struct file *cold_file_open(struct cold_store *s, const struct cold_location *l, uint64_t size);
/* The same for the part's summary. */
struct file *cold_file_open_summary(struct cold_store *s, const struct cold_location *l);

/* The following take a result of those two. */

/* A file that reads the same bytes past the cache. It is borrowed from 'f'. */
struct file *cold_file_origin(struct file *f);
/* After 'code' from a reader of the origin. Tells wrong bytes from a wrong store, as
 * cold_objects_judge() does. Other codes pass. */
MUST_CHECK enum err_code cold_file_judge(struct file *f, enum err_code code, struct err *e);

/* Whether a read would not wait for the store. */
bool cold_file_has(struct file *f, uint64_t offset, uint64_t size);
/* Starts to fetch a range that will be read soon. */
void cold_file_plan(struct file *f, uint64_t offset, uint64_t size);

struct cold_plan_limits {
    uint64_t gap_size;   /* a smaller gap between two ranges costs less than a request */
    uint64_t ahead_size; /* of eight requests */
    uint64_t room_size; /* all that one scan plans should fit in it, or the cache drops it unread */
};

struct cold_plan_limits cold_file_limits(struct file *f);

#endif
