/* SPDX-License-Identifier: Apache-2.0 */
/* Holds back messages until the hard state is durable (safety-rules.md B1).
 *
 * A message may depend on a term or vote that is not on disk yet. A crash could then forget a
 * vote on which other nodes rely. Each message therefore waits for the latest hard state write
 * that was requested before it. Messages keep their order. */
#ifndef TIDEMARK_RAFT_RAFT_OUTBOX_H
#define TIDEMARK_RAFT_RAFT_OUTBOX_H

#include "raft/replica.h"

struct raft_outbox_item {
    uint64_t hard_state; /* number of the hard state it waits for */
    uint64_t peer;
    struct buf message;
};

struct raft_outbox {
    uint64_t asked;                 /* hard state writes requested */
    uint64_t durable;               /* hard state writes completed */
    struct raft_outbox_item *items; /* oldest first */
    size_t count;
    size_t capacity;
    size_t bytes;
    bool leaks; /* a test has disabled rule B1, so no message waits */
};

void raft_outbox_deinit(struct raft_outbox *o);
/* Takes ownership of the message, and emits an ACTION_SEND now or later. A full outbox drops the
 * message, as a network may. */
void raft_outbox_send(struct raft_outbox *o, uint64_t peer, struct buf *message,
                      struct actions *actions);
void raft_outbox_hard_state(struct raft_outbox *o, uint64_t term, uint64_t voted_for,
                            struct actions *actions);
/* Completes the oldest pending hard state write and sends its messages. Returns ERR_STATE if
 * none is pending. */
MUST_CHECK enum err_code raft_outbox_durable(struct raft_outbox *o, struct actions *actions,
                                             struct err *e);
bool raft_outbox_waits(const struct raft_outbox *o); /* whether a hard state write is pending */

#endif
