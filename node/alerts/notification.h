/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the alerts of the next request to a URL, and writes its body. */
#ifndef TIDEMARK_NODE_ALERTS_NOTIFICATION_H
#define TIDEMARK_NODE_ALERTS_NOTIFICATION_H

#include "node/alerts/alert_ledger.h"

/* Fills an empty batch with the alerts of one group, which are those of one source and origin.
 * First comes what the URL has yet to learn or should hear again, and then the rest of the group.
 * The groups take turns. 'turn' grows with each call. */
void notification_choose(struct alert_ledger *l, size_t url, uint32_t turn, int64_t now_ms,
                         struct alert_batch *out);
/* The batch is not empty. */
void notification_put(const struct receiver_url *u, const struct alert_batch *batch, int64_t now_ms,
                      struct buf *out);
/* Appends one line for people, without a line break. */
void notification_put_line(const struct alert *a, struct buf *out);

#endif
