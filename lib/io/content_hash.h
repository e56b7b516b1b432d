/* SPDX-License-Identifier: Apache-2.0 */
/* The content hash from which a part gets its file name. It is chained over pieces of
 * CONTENT_PIECE_SIZE bytes (the last may be shorter), so a file can be hashed while it is
 * written or read. The result does not depend on how the input is split between calls. */
#ifndef TIDEMARK_IO_CONTENT_HASH_H
#define TIDEMARK_IO_CONTENT_HASH_H

#include <stdatomic.h>

#include "base/hash.h"
#include "io/io.h"

enum { CONTENT_PIECE_SIZE = 256 * 1024 };

struct content_hash {
    struct hash128 state;
    struct buf piece; /* not yet hashed */
};

void content_hash_deinit(struct content_hash *h); /* a zeroed struct is ready for use */
void content_hash_add(struct content_hash *h, struct bytes b);
/* Returns the hash of all data added. Nothing may be added afterwards. */
struct hash128 content_hash_end(struct content_hash *h);

/* Appends to a file that has 'size' bytes, and adds the data to the hash. It starts the write-back as
 * the file grows, so that the disk works meanwhile and the final sync is short. */
MUST_CHECK enum err_code content_hash_append(struct content_hash *h, struct file *file,
                                             uint64_t size, struct bytes data, struct err *e);

/* Hashes a whole file, which may take minutes. Returns ERR_CANCELLED soon after another thread
 * sets *stop. 'stop' may be NULL. */
MUST_CHECK enum err_code content_hash_file(struct file *file, uint64_t size,
                                           const atomic_bool *stop, struct hash128 *out,
                                           struct err *e);

#endif
