/* SPDX-License-Identifier: Apache-2.0 */
/* Reads entries of a log on another thread, so that a long read delays no sync.
 *
 * The log's thread only looks up where a run of entries is stored. Any thread then reads that
 * span from its file. If the log has reused the file meanwhile, the checksums fail. */
#ifndef TIDEMARK_WAL_WAL_SPAN_H
#define TIDEMARK_WAL_WAL_SPAN_H

#include "wal/wal.h"

enum { WAL_SPAN_ENTRIES_MAX = 8192 };

struct wal_span_entry {
    uint64_t index;
    uint64_t term;
    uint64_t offset; /* the payload's offset in the file */
    uint32_t size;
    uint32_t crc;
};

/* Command and metadata entries of one file, by rising index and offset. */
struct wal_span {
    char path[IO_PATH_MAX];
    uint64_t index_next; /* where the next span begins */
    size_t count;
    struct wal_span_entry entries[WAL_SPAN_ENTRIES_MAX];
};

struct wal_span_query {
    uint64_t index_first;
    uint64_t index_last;
    size_t size_max; /* the span ends with the entry that reaches this many bytes */
};

/* Looks up a span, on the log's thread. index_next may advance even if the span is empty.
 * Returns ERR_NOT_FOUND if the first index is a hole, or is absent from a Raft log. In a local
 * WAL, absent indexes are normal gaps and are skipped. */
MUST_CHECK enum err_code wal_span_find(const struct wal *w, const struct wal_span_query *query,
                                       struct wal_span *out, struct err *e);

/* Any thread. Calls 'take' for each entry, with a borrowed payload, and stops at its first error.
 * ERR_CORRUPT: a checksum mismatch. ERR_NOT_FOUND: the file is gone. */
typedef enum err_code wal_span_take(void *context, const struct wal_span_entry *entry,
                                    struct bytes payload, struct err *e);
MUST_CHECK enum err_code wal_span_read(struct io *io, const struct wal_span *span,
                                       wal_span_take *take, void *context, struct err *e);

#endif
