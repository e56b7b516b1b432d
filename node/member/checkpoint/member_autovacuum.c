/* SPDX-License-Identifier: Apache-2.0 */
/* Periodically checks the tables for dead rows on the leader, and proposes a VACUUM command. */
#include "node/member/checkpoint/member_autovacuum.h"

#include <inttypes.h>

#include "node/member/member_internal.h"
#include "tsdb/vacuum/vacuum.h"

enum { POLL_MS = 250 };

static void vacuum_for_space(struct member *m)
{
    struct member_autovacuum *a = &m->autovacuum;
    struct err e;
    if (!member_disk_space_is_low(m) && !member_disk_space_of_peer_is_low(m) &&
        member_disk_space_of_majority(m, &e) == ERR_OK) {
        a->causes = 0;
        a->causes_index = 0;
        return;
    }
    if (a->causes_index == m->applied_index) {
        return;
    }
    struct buf body = {0};
    uint64_t causes = tsdb_autovacuum_body_for_space(m->db, member_wall_ms(m), &body);
    if (causes != 0 && causes != a->causes) {
        log_info(m->log, "node", "autovacuum", "reason=\"a disk is full\"");
        member_propose_own(m, COMMAND_VACUUM, buf_bytes(&body));
    }
    a->causes = causes;
    a->causes_index = m->applied_index;
    buf_deinit(&body);
}

static void make_detour(struct member *m)
{
    struct member_autovacuum *a = &m->autovacuum;
    struct lost_parts skipped;
    if (a->detour == NULL) {
        a->detour = mem_zalloc(sizeof *a->detour);
    }
    if (!tsdb_vacuum_plan_detour(m->db, a->detour, &skipped)) {
        return;
    }
    log_info(m->log, "node", "merge-postponed", "index=%" PRIu64, tsdb_compaction_index(m->db));
    member_checkpoint_propose_skipping(m, &skipped);
    a->detour->checkpoint_index = member_last_proposed(m);
    if (member_may_propose(m)) {
        struct buf body = {0};
        vacuum_put_order(&body, &(struct vacuum_order){.vacuums = true, .automatic = true});
        member_propose_own(m, COMMAND_VACUUM, buf_bytes(&body));
        a->detour->vacuum_index = member_last_proposed(m);
        buf_deinit(&body);
    }
}

/* Each detour is a checkpoint, so it waits until a majority has the last one. */
static bool may_make_detour(const struct member *m)
{
    return member_compaction_is_stalled(m) && member_proposer_is_idle(m) &&
           !member_checkpoint_is_running(m) && !member_part_repair_is_due(m) &&
           m->membership.removed_count == 0 &&
           (m->replica == NULL ||
            member_checkpoint_majority(m) >= member_control(m)->checkpoint_index);
}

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
    bool is_on = tsdb_setting_value(m->db, SETTING_KEY_AUTOVACUUM) != 0;
    if (is_on) {
        vacuum_for_space(m);
    }
    if (member_may_propose(m) && may_make_detour(m)) {
        make_detour(m);
    }
    if (m->now_ms - a->looked_ms <
            (uint64_t)tsdb_setting_value(m->db, SETTING_KEY_AUTOVACUUM_NAPTIME) ||
        !is_on || member_disk_space_is_low(m) || !member_may_propose(m)) {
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

void member_autovacuum_close(struct member *m)
{
    mem_free(m->autovacuum.detour);
}
