/* SPDX-License-Identifier: Apache-2.0 */
/* Tells the operator what acknowledged writes have lost (tsdb/apply/write_losses.h), in metrics and in the
 * log. The node that proposed a write counts it, as for tidemark_rows_written_total. */
#ifndef TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_LOSSES_H
#define TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_LOSSES_H

#include "tsdb/apply/write_losses.h"

struct member;

struct member_losses {
    struct write_losses total;                      /* since the node started */
    uint64_t quiet_until_ms[WRITE_LOSS_KIND_COUNT]; /* each kind is logged once a minute at most */
};

void member_losses_note(struct member *m, const struct write_losses *losses);

#endif
