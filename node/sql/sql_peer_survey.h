/* SPDX-License-Identifier: Apache-2.0 */
/* Sends one request about SQL connections to all other members, and collects their responses in the
 * form of sql_backend.ask_peers(). Loop thread. */
#ifndef TIDEMARK_NODE_SQL_SQL_PEER_SURVEY_H
#define TIDEMARK_NODE_SQL_SQL_PEER_SURVEY_H

#include "node/member/member.h"

/* Sends the request to all other members. done() is called once, at the latest at the deadline or
 * when the member stops, and possibly before this function returns. done() borrows the result, and
 * must not call the member. */
void sql_peer_survey_run(struct member *m, struct bytes request, uint64_t deadline_ms,
                         void (*done)(void *context, struct bytes result), void *context);

#endif
