/* SPDX-License-Identifier: Apache-2.0 */
/* Objects as files (io.h), for code that reads or writes in sequence. The store is borrowed until
 * the file is closed. The errors are those of object_store.h. One thread at a time, also for reads. */
#ifndef TIDEMARK_IO_OBJECT_FILE_H
#define TIDEMARK_IO_OBJECT_FILE_H

#include "io/object_store.h"

enum { OBJECT_PART_SIZE = 8 * 1024 * 1024 };

/* Opens an object for reading. Requests grow from 64 KiB to OBJECT_PART_SIZE, so a broken
 * connection wastes at most that much. A read returns ERR_STATE if the object was replaced
 * meanwhile. The caller owns *out. */
MUST_CHECK enum err_code object_file_open(struct object_store *s, const char *url,
                                          struct file **out, struct err *e);

/* Creates an object for appending. It appears at file_sync(), after which the file can only be
 * closed. Closing without a sync discards it. An object larger than 'part_size' is uploaded in
 * parts of that size. The part size doubles after 5,000 parts and then after every 500. The
 * caller owns the result. */
struct file *object_file_create(struct object_store *s, const char *url, size_t part_size);

/* Like io_list(), for the names directly below a URL. A prefix without objects gives an empty
 * list. */
MUST_CHECK enum err_code object_file_list(struct object_store *s, const char *url,
                                          struct io_name **names, size_t *count, struct err *e);

#endif
