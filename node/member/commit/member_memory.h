/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the rows in memory within what every voter can hold.
 *
 * Applying an entry cannot be refused (safety-rules.md D4), so the leader decides before it proposes
 * a write. The sizes are shares of the memory of the smallest voter:
 *
 *   1/3   or ts.mem_segment_size.max_limit, if that is less: writes stall until a checkpoint
 *   3/5   one write that would take more is refused
 *   2/3   a write that would bring the rows above it stalls until a checkpoint
 *
 * Until a user sets that limit, it grows to a 64th of the smallest member's memory. The rows own
 * half of their limit, and borrow the other half from the memory pool (base/memory_pool.h).
 *
 * A node that replays its log, or is slower than the leader, could hold the rows of two checkpoints
 * at once. So above a third of its own memory it finishes a running checkpoint before it applies
 * more rows. */
#ifndef TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_MEMORY_H
#define TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_MEMORY_H

#include <stdbool.h>
#include <stddef.h>

#include "node/member/member.h"
#include "node/member/member_request.h"

enum { MEMBER_MEMORY_WAIT_MS = 10000 }; /* a stalled write fails after this long */

struct member_memory {
    bool full;
    bool is_limit_set;           /* a user has set ts.mem_segment_size.max_limit */
    uint64_t member_size;        /* the memory of the smallest member; 0: not known */
    uint64_t series_budget;      /* the last result of member_memory_series_budget() */
    uint64_t wanted_size;        /* memory that a stalled write needs; 0: none is known */
    struct request_list waiting; /* stalled writes, in order of arrival */
};

/* Returns the smallest memory budget for series among the voters, in bytes; 0: no limit. */
uint64_t member_memory_series_budget(struct member *m);
/* Returns the bytes available for the indexes of ordinary tables: an eighth of this node's memory,
 * or 0 if that is unknown. Any thread may call it. */
uint64_t member_memory_key_cache_size(const struct member *m);
/* The bytes of rows at which writes stall. Half of it starts a checkpoint. */
uint64_t member_memory_limit(const struct member *m);
/* The bytes that the rows own and have not taken yet. */
uint64_t member_memory_reserve(const struct member *m);
/* Admits a write whose rows take 'size' bytes of memory. Returns false if the write was refused or
 * has been queued. */
bool member_memory_admit(struct member *m, const struct command *command, uint64_t size,
                         struct member_request *r);
/* Whether a large write, or the memory pool, waits for a checkpoint to free memory. */
bool member_memory_wants_checkpoint(const struct member *m);
/* True: rows must not be applied before the running checkpoint has ended. */
bool member_memory_delays_apply(const struct member *m);
/* True: writes must wait in member_memory_hold(). */
bool member_memory_holds(struct member *m);
void member_memory_hold(struct member *m, const struct command *command, struct member_request *r);
/* Resumes stalled writes if memory is free, and fails those that waited too
 * long. */
void member_memory_poll(struct member *m);
/* Describes why writes stall, for the status. The text is "" if they do not. */
void member_memory_message(const struct member *m, char *dst, size_t size);

#endif
