/* SPDX-License-Identifier: Apache-2.0 */
/* Periodically checks the tables for dead rows on the leader, and proposes a VACUUM command. */
#include "node/member/checkpoint/member_autovacuum.h"

#include "node/member/member_internal.h"
#include "tsdb/vacuum/vacuum.h"

enum { POLL_MS = 250 };

void member_autovacuum_tick(struct member *m)
{
    struct member_autovacuum *a = &m->autovacuum;
    if (m->now_ms < a->next_ms || m->db == NULL || member_is_draining(m) || m->level != NULL ||
        !member_may_propose(m)) {
        return;
    }
    a->next_ms = m->now_ms + POLL_MS;
    if (a->looked_ms == 0) {
        a->looked_ms = m->now_ms;
    }
    if (m->now_ms - a->looked_ms <
            (uint64_t)tsdb_setting_value(m->db, SETTING_KEY_AUTOVACUUM_NAPTIME) ||
        tsdb_setting_value(m->db, SETTING_KEY_AUTOVACUUM) == 0 || member_disk_space_is_low(m)) {
        return;
    }
    a->looked_ms = m->now_ms;
    struct buf body = {0};
    if (tsdb_autovacuum_body(m->db, member_wall_ms(m), &body)) {
        log_info(m->log, "node", "autovacuum", NULL);
        member_propose_own(m, COMMAND_VACUUM, buf_bytes(&body));
    }
    buf_deinit(&body);
}
