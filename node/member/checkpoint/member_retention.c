/* SPDX-License-Identifier: Apache-2.0 */
/* Puts the current time into the log, so that rows expire at the same entry on
 * all nodes (safety-rules.md E5).
 *
 * The leader proposes the trusted time (member_clock.h) only when rows are due to expire. */
#include "node/member/checkpoint/member_retention.h"

#include "node/member/kept/member_kept.h"
#include "node/member/member_internal.h"
#include "proto/tidemark/log/v1/log.pb-c.h"

enum { POLL_MS = 5000 };

void member_retention_tick(struct member *m)
{
    if (m->now_ms < m->retention.next_ms || m->db == NULL || member_is_draining(m) ||
        m->level != NULL || !member_may_propose(m)) {
        return;
    }
    m->retention.next_ms = m->now_ms + POLL_MS;
    Tidemark__Log__V1__Expire expire;
    tidemark__log__v1__expire__init(&expire);
    expire.time_ms = member_trusted_time_ms(m);
    if (!tsdb_retention_due(m->db, expire.time_ms)) {
        return;
    }
    struct buf body = {0};
    tidemark__log__v1__expire__pack(
        &expire, buf_extend(&body, tidemark__log__v1__expire__get_packed_size(&expire)));
    (void)member_kept_precede(
        m, &(struct command){.kind = COMMAND_EXPIRE, .body = buf_bytes(&body)}, NULL);
    if (member_may_propose(m)) {
        member_propose_own(m, COMMAND_EXPIRE, buf_bytes(&body));
    }
    buf_deinit(&body);
}
