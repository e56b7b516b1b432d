/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the write requests that fail as a whole, and shows the write account
 * (tsdb/account/write_account.h) as metrics. Loop only.
 *
 * The servers report each refusal through the guard, so a new endpoint needs no code for that. A
 * handler that knows more, or answers a partial success with an error, takes the request over. */
#ifndef TIDEMARK_NODE_SERVICE_SERVICE_ACCOUNT_H
#define TIDEMARK_NODE_SERVICE_SERVICE_ACCOUNT_H

#include "node/service/service_internal.h"

/* The callback for struct request_guard. */
void service_account_refusal(void *service, const struct guard_refusal *r);
void service_account_take_over(struct call *c);
/* Counts the failure of an open call that was passed to service_account_take_over(). Returns false,
 * and counts nothing, if a retry may succeed. */
bool service_account_failure(struct call *c, struct bytes database, struct bytes table,
                             enum err_code code);

/* The metrics name only the tables that the reader may see. */
void service_account_metrics(const struct service *s, struct actor reader, struct buf *out);

#endif
