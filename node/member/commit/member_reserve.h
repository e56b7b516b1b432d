/* SPDX-License-Identifier: Apache-2.0 */
/* Decides on the leader which commands may use the reserve of a full disk (safety-rules.md H1).
 *
 * Those that lead to free space (tsdb/apply/space_use.h) share about 1 MiB of log between two
 * checkpoints. Each kind has its own part of that, so that deletes cannot shut out a drop. Deletes
 * and refreshes also enlarge the checkpoint, and are refused before it would no longer fit.
 *
 * The node's own transactions store rules and alerts, so that it can end after a restart what it has
 * reported. They free nothing, so their part is not renewed while the disk stays full. */
#ifndef TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_RESERVE_H
#define TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_RESERVE_H

#include "node/member/member.h"
#include "tsdb/apply/space_use.h"

struct member_reserve {
    uint64_t checkpoint_index;       /* the checkpoint since which 'spent' counts */
    uint64_t spent[SPACE_USE_GROWS]; /* bytes of log */
    uint64_t unbacked_size;          /* bytes admitted without room for the next checkpoint */
    uint64_t alerts_size;            /* bytes of log since the disk became full */
    bool refuses_refreshes;          /* the last refresh had no such room */
};

/* What a command takes from the reserve. */
struct reserve_draw {
    enum space_use use; /* SPACE_USE_GROWS if the command needs no reserve */
    uint64_t size;
    bool is_unbacked;
    bool is_of_alerts; /* it grows, but takes from the part for alerts */
};

/* Checks that the disks of this node and of a majority can take the command. ERR_NO_SPACE names a
 * statement that works instead. */
MUST_CHECK enum err_code member_reserve_admit(struct member *m, const struct command *command,
                                              const struct member_request *r,
                                              struct reserve_draw *out, struct err *e);
/* Counts an admitted command that is being proposed. */
void member_reserve_draw(struct member *m, struct reserve_draw draw);

#endif
