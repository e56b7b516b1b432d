/* SPDX-License-Identifier: Apache-2.0 */
/* Stalls writes while the rows in memory are at ts.mem_segment_size.max_limit.
 *
 * Stalled writes wait for the checkpoint that frees memory and are then
 * proposed in order of arrival. A write that has waited MEMBER_MEMORY_WAIT_MS
 * fails with the reason. */
#include "node/member/commit/member_memory.h"

#include <inttypes.h>
#include <stdio.h>

#include "node/member/member_internal.h"

/* With what is on its way: rows of a very wide table take much more than their request. */
static bool is_full(const struct member *m)
{
    return m->db != NULL &&
           tsdb_memory_size(m->db) + m->proposer.load_size >= m->settings.memory_size_max;
}

static void refuse(struct member *m, struct member_request *r)
{
    member_reply_error(r, ERR_FULL,
                       "%zu bytes of rows wait in memory for a checkpoint, at most %" PRIu64
                       " are allowed: try again later, or raise ts.mem_segment_size.max_limit",
                       tsdb_memory_size(m->db), m->settings.memory_size_max);
}

bool member_memory_holds(struct member *m)
{
    if (!m->proposer.memory.full && is_full(m)) {
        m->proposer.memory.full = true;
        log_warn(m->log, "node", "memory-full", "bytes=%zu limit=%" PRIu64, tsdb_memory_size(m->db),
                 m->settings.memory_size_max);
    }
    return m->proposer.memory.full;
}

void member_memory_hold(struct member *m, const struct command *command, struct member_request *r)
{
    r->held_ms = r->held_ms == 0 ? m->now_ms : r->held_ms;
    if (!member_hold(&m->proposer.memory.waiting, command, r)) {
        refuse(m, r);
    }
}

/* Memory may be full again before all are proposed: the rest goes on waiting, in its order. */
static void propose_waiting(struct member *m)
{
    for (size_t left = m->proposer.memory.waiting.count; left > 0; left--) {
        member_propose_held(m, &m->proposer.memory.waiting);
    }
}

void member_memory_poll(struct member *m)
{
    if (member_memory_holds(m) && !is_full(m)) {
        m->proposer.memory.full = false;
        log_info(m->log, "node", "memory-has-room", NULL);
    }
    bool leads = m->state == MEMBER_STANDALONE || member_is_leader(m);
    if (!m->proposer.memory.full || !leads || member_is_draining(m)) {
        propose_waiting(m);
    }
    struct member_request *r = m->proposer.memory.waiting.first;
    while (r != NULL && m->now_ms >= r->held_ms + MEMBER_MEMORY_WAIT_MS) {
        request_list_remove(&m->proposer.memory.waiting, r);
        refuse(m, r);
        r = m->proposer.memory.waiting.first;
    }
}

bool member_views_are_large(const struct member *m)
{
    return m->db != NULL && tsdb_retained_size(m->db) > m->settings.memory_size_max;
}

void member_memory_message(const struct member *m, char *dst, size_t size)
{
    dst[0] = '\0';
    if (!is_full(m)) {
        return;
    }
    char doing[64] = "waits for the next checkpoint";
    if (member_checkpoint_is_running(m)) {
        (void)snprintf(doing, sizeof doing, "a checkpoint has been running for %" PRIu64 " s",
                       (m->now_ms - m->checkpointer.started_ms) / 1000);
    }
    (void)snprintf(dst, size,
                   "writes wait while %zu bytes of rows are in memory, "
                   "ts.mem_segment_size.max_limit is %" PRIu64 ": %s",
                   tsdb_memory_size(m->db), m->settings.memory_size_max, doing);
}
