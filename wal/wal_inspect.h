/* SPDX-License-Identifier: Apache-2.0 */
/* Read-only inspection of a log, for "tidemark wal verify", "wal dump" and salvage. It takes no
 * lock.
 *
 * Given the log's extent (wal_promise.h), it classifies the log as the next open would. Without
 * the extent, it cannot detect missing segments at either end. The end of a log in use may look
 * torn, so use wal_follow.h for that.
 *
 * Each slot has one of these states:
 *
 *   held      intact, and part of the log
 *   replaced  intact, but superseded by a later record or truncated
 *   doubted   intact, but a lost record may have superseded it
 *   torn      an incomplete write that was never synced or acknowledged
 *   lost      corrupt, and its content is missing
 *   repaired  corrupt, but the entry is in the segment's side file
 *   settled   corrupt but harmless: superseded, handled by a recovery mode, truncated,
 *             or not an entry
 *
 * Damage without a slot, such as an index gap, a missing segment or a corrupt identifier page,
 * is reported as a "problem" in one of the last three states. */
#ifndef TIDEMARK_WAL_WAL_INSPECT_H
#define TIDEMARK_WAL_WAL_INSPECT_H

#include "wal/wal.h"

struct wal_found;

enum wal_slot_state {
    WAL_SLOT_HELD,
    WAL_SLOT_REPLACED,
    WAL_SLOT_DOUBTED,
    WAL_SLOT_TORN,
    WAL_SLOT_LOST,
    WAL_SLOT_REPAIRED,
    WAL_SLOT_SETTLED
};

const char *wal_slot_state_name(enum wal_slot_state state);

struct wal_view {
    uint64_t lsn;
    uint64_t sequence;
    uint64_t index;      /* for an unknown slot, the first missing index, or 0 */
    uint64_t index_last; /* for an unknown slot, the last missing index; otherwise 'index' */
    uint64_t term;
    /* For a local WAL's DROP, the position of the loss that it handles; else 0. */
    uint64_t lsn_lost;
    uint64_t commit;
    uint64_t lsn_durable;
    uint64_t segment;
    uint64_t vgroups;
    uint32_t size;
    const char *kind;    /* "command", "mark", "drop", ... */
    const char *verdict; /* "whole", "torn", "damaged", "unknown" */
    enum wal_slot_state state;
    struct bytes payload; /* intact records only; valid during the callback */
};

struct wal_problem {
    const char *what; /* "segment missing", "segment short", "segment header damaged",
                       * "identifiers damaged", "end missing", "gap" */
    enum wal_slot_state state;
    uint64_t lsn;         /* 0: not known */
    uint64_t segment;     /* 0: not known */
    uint64_t index_first; /* first index of a gap; 0 if unknown */
    uint64_t index_last;
    uint64_t term; /* 0: not known */
};

struct wal_visitor {
    /* Called for each slot in LSN order. Returns false to stop. May be NULL. */
    bool (*slot)(void *context, const struct wal_view *view);
    /* Called for damage that has no slot. May be NULL. */
    void (*problem)(void *context, const struct wal_problem *problem);
    void *context;
    struct wal_extent extent; /* the expected extent; zeroed if unknown */
};

struct wal_inspection;

/* Inspects the whole log and reports to the visitor. Borrows 'dir', 'visitor' and 'report'. The
 * caller owns *out, which is NULL after an error. Returns ERR_NOT_FOUND if there is no segment,
 * ERR_CORRUPT if no segment header is intact, and ERR_UNSUPPORTED for a newer format. */
MUST_CHECK enum err_code wal_inspection_open(struct io *io, const char *dir,
                                             const struct wal_visitor *visitor,
                                             struct wal_report *report, struct wal_inspection **out,
                                             struct err *e);
/* Gets the next intact or repaired entry in index order, skipping holes. Clears *found at the
 * end. The payload is valid until the next call. */
MUST_CHECK enum err_code wal_inspection_next(struct wal_inspection *s, struct wal_entry *entry,
                                             bool *found, struct err *e);
/* Returns the index of the entry that precedes the log's first record, which was truncated or
 * not copied. Returns 0 if there is none or it is unknown. With an extent, this is the
 * truncation index. */
uint64_t wal_inspection_before(const struct wal_inspection *s);
void wal_inspection_close(struct wal_inspection *s); /* NULL is fine */

/* wal_inspection_open() followed by wal_inspection_close(). */
MUST_CHECK enum err_code wal_inspect(struct io *io, const char *dir,
                                     const struct wal_visitor *visitor, struct wal_report *report,
                                     struct err *e);

/* Builds the view of a slot, without its segment and payload. For wal_follow.c. */
struct wal_view wal_view_of(const struct wal_found *found, enum wal_slot_state state);

#endif
