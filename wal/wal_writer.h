/* SPDX-License-Identifier: Apache-2.0 */
/* Appends records and their identifiers to a log, and switches segments.
 *
 * A segment switch must keep this order (safety-rules.md A3):
 *
 *   1. Sync the identifiers and records of the old segment.
 *   2. Rename a zeroed spare, write its header, and sync the file and the directory.
 *   3. Store the extent with the new segment.
 *   4. Write the segment's first record.
 *
 * After a failed write or sync, the writer is BROKEN and refuses all calls. The kernel may have
 * dropped the dirty pages, so a second sync could falsely report success.
 *
 * A writer belongs to the thread of its log. */
#ifndef TIDEMARK_WAL_WAL_WRITER_H
#define TIDEMARK_WAL_WAL_WRITER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "wal/wal.h"
#include "wal/wal_pool.h"
#include "wal/wal_record.h"
#include "wal/wal_set.h"

/* A record to be written. The caller sets type, index, term, before and vgroups. It sets frame
 * to 1 for each record of a frame, including BEGIN and END. The writer fills in the rest. */
struct wal_draft {
    struct wal_record record;
    struct bytes payload; /* borrowed */
};

struct wal_writer {
    struct wal_set *set; /* borrowed, like 'pool', 'io' and 'dir' */
    struct wal_pool *pool;
    struct io *io;
    const char *dir;
    struct wal_layout layout;
    enum wal_role role;
    uint64_t cluster_id;
    uint64_t directory_id;
    uint32_t timeline; /* timeline for new segments */
    enum err_code (*extent_changed)(void *context, const struct wal_extent *extent, struct err *e);
    void *context;

    struct wal_extent extent; /* the extent that was last stored */
    bool broken;
    bool sealed;          /* the next record must start a new segment */
    uint64_t offset;      /* append offset in the last segment */
    uint64_t sequence;    /* sequence number of the last record */
    uint64_t frame;       /* sequence of the BEGIN written last */
    uint64_t commit;      /* highest commit index known */
    uint64_t lsn_durable; /* everything below is synced */
    uint64_t index_last;  /* the log's last index after the records written so far */
    uint64_t term_last;

    uint8_t *pages; /* buffer for the current group of identifier pages */
    /* Identifier pages per write, which is 1 for small segments. The pages lie far from the
     * records, so each such write costs the next sync an extra disk access. */
    uint32_t pages_together;
    uint32_t identifiers; /* identifiers in the active segment */
    bool page_dirty;      /* there are identifiers that were not written yet */
    uint32_t page_first;  /* the first unwritten page, if page_dirty */

    struct buf encoded; /* headers and small payloads of one write */
    struct bytes *parts;
    size_t parts_capacity;

    enum wal_sync_method sync_method;
    size_t buffer_size;    /* bytes of one write; 0: no limit */
    bool watched;          /* wal_options.watched */
    uint64_t unsynced_max; /* if watched, sync after this many bytes */

    uint64_t records, bytes, buffers_full;
    struct wal_latency writes, syncs;
};

/* Adapts the limit on unsynced bytes after a sync of 'size' bytes took 'us'. The result is
 * between LIMIT_UNSYNCED_SIZE and 16 times that. */
uint64_t wal_writer_learn(uint64_t unsynced_max, uint64_t size, uint64_t us);
void wal_writer_init(struct wal_writer *w);
void wal_writer_deinit(struct wal_writer *w);

/* Where the next record goes, if it fits. */
uint64_t wal_writer_lsn_end(const struct wal_writer *w);

/* Prepares enough spare segments for the records. ERR_NO_SPACE leaves the log unchanged. */
MUST_CHECK enum err_code wal_writer_reserve(struct wal_writer *w, const struct wal_draft *drafts,
                                            size_t count, struct err *e);
/* Writes the records and fills in their lsn, sequence, size and crc. After
 * wal_writer_reserve() every error is ERR_IO and means BROKEN. */
MUST_CHECK enum err_code wal_writer_append(struct wal_writer *w, struct wal_draft *drafts,
                                           size_t count, struct err *e);
MUST_CHECK enum err_code wal_writer_sync(struct wal_writer *w, struct err *e);
/* Syncs with the old method before switching to the new one. */
MUST_CHECK enum err_code wal_writer_set_sync_method(struct wal_writer *w,
                                                    enum wal_sync_method method, struct err *e);
/* Returns the buffer of an identifier page. Buffers are reused every pages_together pages. */
uint8_t *wal_writer_page(const struct wal_writer *w, uint32_t page);
/* Writes all pending identifier pages, including a partial one, without syncing. */
MUST_CHECK enum err_code wal_writer_write_identifiers(struct wal_writer *w, struct err *e);
/* Writes the pending identifier pages and syncs the segment. The sync is needed even with a
 * write-through method, which applies only to records. */
MUST_CHECK enum err_code wal_writer_sync_identifiers(struct wal_writer *w, struct err *e);
/* Starts the next segment. A ready spare must exist. */
MUST_CHECK enum err_code wal_writer_switch(struct wal_writer *w, struct err *e);
/* Starts the next segment as the log's only one, with all entries up to 'index' truncated. A
 * ready spare must exist. The caller removes the older segments. */
MUST_CHECK enum err_code wal_writer_restart(struct wal_writer *w, uint64_t index, uint64_t term,
                                            struct err *e);
/* Stores 'extent' durably, and then sets w->extent. */
MUST_CHECK enum err_code wal_writer_set_extent(struct wal_writer *w,
                                               const struct wal_extent *extent, struct err *e);
/* Stores the current durable LSN in the extent, if it has advanced. */
MUST_CHECK enum err_code wal_writer_state_durable(struct wal_writer *w, struct err *e);
/* Fills in the trailer of the identifier page in 'dst'. */
void wal_writer_encode_page(const struct wal_writer *w, uint64_t segment, uint32_t page,
                            uint8_t dst[WAL_IDENTIFIER_PAGE_SIZE]);

#endif
