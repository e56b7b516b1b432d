/* SPDX-License-Identifier: Apache-2.0 */
/* A write request that was parsed before it is applied, on any thread. It is a WRITE command, or
 * the lone write of a transaction (proto/transaction.h).
 *
 * Parsing depends only on the request, the definition of its table and the cluster version. A
 * parsed write is used only if these are still the same, so it never changes a command's result.
 * A request that does not parse leaves no parsed write: apply parses it again and refuses it.
 *
 * A parsed write does not keep its request alive. parsed_write_batch() is given the request again,
 * or a copy of it. One thread at a time. */
#ifndef TIDEMARK_TSDB_STORE_PARSED_WRITE_H
#define TIDEMARK_TSDB_STORE_PARSED_WRITE_H

#include "tsdb/store/write_batch.h"

struct parsed_write {
    struct write_batch batch;
    uint32_t cluster_version;
    /* Address of the request that the batch's values currently point into. */
    uintptr_t request_address;
    size_t request_size;
    struct buf packed; /* the compressed log entry from parsed_write_pack(); may be empty */
};

/* The parsed writes of one log entry, indexed by command position. Any item may be NULL, and the
 * entry may have more commands. */
struct parsed_writes {
    struct parsed_write **items;
    size_t count;
};

/* The caller owns *out, which is NULL on failure. Errors are those of write_batch_read(). */
MUST_CHECK enum err_code parsed_write_open(const struct catalog *catalog, struct bytes request,
                                           struct parsed_write **out, struct err *e);
void parsed_write_close(struct parsed_write *p); /* NULL is fine */
/* Compresses a large request with lz4, so that the proposer need not. 'packed' becomes the payload of
 * an entry with only this WRITE command, without a session or a lease. */
void parsed_write_pack(struct parsed_write *p, struct bytes request);
/* Returns whether the parsed write takes so much more memory than its request that it should not be
 * kept in a queue. */
bool parsed_write_is_bulky(const struct parsed_write *p);

/* The batch that write_batch_read() would give for this catalog, or NULL if the request must be
 * parsed again. 'request' has the same bytes as the one that was parsed. 'p' may be NULL. */
struct write_batch *parsed_write_batch(struct parsed_write *p, const struct catalog *catalog,
                                       struct bytes request);

/* Parses the writes of an entry's payload, until the reader holds PARSED_WRITES_SIZE_MAX bytes.
 * The result borrows from the reader, the catalog and the payload, and is not closed. */
enum { PARSED_WRITES_SIZE_MAX = 8 * LIMIT_MIB };
struct parsed_writes parsed_writes_read(struct write_batch *reader, const struct catalog *catalog,
                                        struct bytes entry);

#endif
