/* SPDX-License-Identifier: Apache-2.0 */
/* Replays a log's slots in LSN order into the table of entries and holes (safety-rules.md A1,
 * A5, A7).
 *
 * A lost record may have superseded earlier entries, so intact headers are used to bound its
 * effect. A gap in 'sequence' reveals a loss. 'before' identifies the preceding entry. No lost
 * record can have superseded an entry up to 'commit'. A loss is PENDING until one of these
 * happens:
 *
 *   a header's 'before' matches   the loss has not affected the log
 *   a header's 'before' differs   the preceding entry is a hole of that term, and all other
 *                                 entries that may have been superseded are unknown
 *   the log ends                  all entries above the commit index recorded before the
 *                                 loss are unknown
 *
 * A segment's header repeats the sequence number of its first record. If both are lost, the end
 * of the previous segment may be lost too, which counts as a loss.
 *
 * The records of a frame (wal_replace()) take effect at its END record. A record outside the
 * frame discards them. */
#ifndef TIDEMARK_WAL_WAL_REPLAY_H
#define TIDEMARK_WAL_WAL_REPLAY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "wal/wal.h"
#include "wal/wal_scan.h"
#include "wal/wal_side.h"
#include "wal/wal_table.h"

/* The inferred fields of a lost record header, which allow an in-place repair. */
struct wal_lost {
    uint64_t lsn;
    uint64_t sequence;
    uint64_t before;
    uint64_t commit;
    uint64_t lsn_durable;
};

struct wal_replay_frame {
    bool open;
    bool lost;      /* a record was lost inside the frame */
    bool begun;     /* its BEGIN was found intact: 'before' is valid */
    uint64_t id;    /* sequence of its BEGIN, 0: not known */
    uint64_t first; /* first index, 0: not known */
    uint64_t before;
    bool pending_before; /* a loss was pending when the frame began */
    uint64_t commit_before;
    struct wal_found *members; /* the frame's entries, in LSN order */
    size_t count;
    size_t capacity;
};

/* The local WAL's first loss, to which the recovery mode applies. It excludes losses that an
 * earlier open has handled with a DROP record. */
struct wal_first_loss {
    bool found;
    uint64_t lsn;
    uint64_t index_kept;    /* the last intact entry before the loss */
    uint64_t entries_after; /* intact entries after the loss */
    uint64_t index_after_first;
    uint64_t index_after_last;
};

struct wal_replay {
    struct wal_layout layout;
    struct wal_table *table;
    bool local;
    bool extent_checked;
    struct wal_extent extent;
    uint64_t index_max; /* the highest index that the segments could hold */

    uint64_t sequence;          /* sequence number of the last record; 0 if unknown */
    uint64_t sequence_sure;     /* the last sequence number before the pending loss; 0 if unknown */
    uint64_t segment_last_seen; /* segment of the last slot; initially segment_first - 1 */
    uint64_t commit;            /* highest commit index seen in a header */
    uint64_t lsn_durable;       /* highest durable LSN seen in a header */
    bool pending;               /* records were lost, and their effect is not yet known */
    bool marked;                /* the table already shows the pending loss as unknown entries */
    uint64_t commit_pending;    /* commit index when the loss was noticed */
    uint64_t lsn_pending;
    uint64_t segment_pending; /* segment of the last slot before the loss */
    struct wal_replay_frame frame;

    const struct wal_side_list *sides; /* borrowed, NULL: none */
    size_t side_next;

    struct wal_lost *lost; /* in order of LSN */
    size_t lost_count;
    size_t lost_capacity;

    /* For the local WAL only. */
    uint64_t index_seen; /* index of the last entry seen, even if truncated */
    struct wal_first_loss first_loss;
    uint64_t *losses; /* LSNs of the losses that no DROP record has handled */
    size_t loss_count;
    size_t loss_capacity;
    uint64_t index_gaps; /* the last entry that was kept after a handled loss */

    uint64_t records_whole;
    uint64_t records_damaged;
    uint64_t records_unknown;
};

/* Borrows 'table', which must be empty. 'extent' must have its segment range. Its last entry is
 * checked only if sequence_last is not 0. */
void wal_replay_init(struct wal_replay *r, const struct wal_layout *layout, bool local,
                     struct wal_table *table, const struct wal_extent *extent);
/* Raft log only. Passes the sorted side file entries, which are borrowed. Call it before the
 * first slot. Each entry is replayed at the LSN where the log ended when it was repaired. */
void wal_replay_sides(struct wal_replay *r, const struct wal_side_list *sides);
void wal_replay_deinit(struct wal_replay *r);
/* Replays one slot. Slots must come in LSN order. */
void wal_replay_slot(struct wal_replay *r, const struct wal_found *found);
/* Completes the table after the last slot. */
void wal_replay_end(struct wal_replay *r);

/* For wal_replay_local.c. */
void wal_replay_lose(struct wal_replay *r, uint64_t lsn);
struct wal_place wal_replay_place(const struct wal_found *s);

/* Finds the lost header at 'lsn' in an array sorted by LSN, or returns NULL. */
const struct wal_lost *wal_lost_find(const struct wal_lost *lost, size_t count, uint64_t lsn);

#endif
