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

/* Opens a cold part as a file, without any I/O. The caller owns the result. */
struct file *cold_file_open(struct cold_store *s, const struct cold_location *l, uint64_t size);
/* Like cold_file_open(), for the part's summary object. */
struct file *cold_file_open_summary(struct cold_store *s, const struct cold_location *l);

/* The following functions take a file from cold_file_open() or cold_file_open_summary(). */

/* Returns a file that reads the same bytes directly from the object store, bypassing the cache. It
 * is borrowed from 'f'. */
struct file *cold_file_origin(struct file *f);
/* Classifies the error 'code' of a reader of cold_file_origin(). It distinguishes a corrupt object
 * from a wrong or unavailable store, like cold_objects_judge(). Other errors are returned
 * unchanged. */
MUST_CHECK enum err_code cold_file_judge(struct file *f, enum err_code code, struct err *e);

/* Returns whether the range can be read without waiting for the object store. */
bool cold_file_has(struct file *f, uint64_t offset, uint64_t size);
/* Starts to fetch a range that will be read soon. */
void cold_file_plan(struct file *f, uint64_t offset, uint64_t size);

struct cold_plan_limits {
    uint64_t gap_size;   /* a smaller gap between two ranges costs less than a request */
    uint64_t ahead_size; /* read-ahead in bytes: the size of eight requests */
    /* Most bytes that one scan should prefetch; more would be evicted before it is read. */
    uint64_t room_size;
};

struct cold_plan_limits cold_file_limits(struct file *f);

#endif
