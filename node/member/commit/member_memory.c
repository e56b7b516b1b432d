/* SPDX-License-Identifier: Apache-2.0 */
/* Stalls writes while the memory for rows is full. They wait for the checkpoint that frees memory
 * and are then proposed in order of arrival. A write that has waited MEMBER_MEMORY_WAIT_MS fails
 * with the reason. */
#include "node/member/commit/member_memory.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/memory_pool.h"
#include "node/member/member_internal.h"

enum { NODE_SIZE_MIN = 32 * LIMIT_MIB }; /* less memory than any node needs to start */

/* For a disconnected voter, the budget that it last reported still counts. */
uint64_t member_memory_series_budget(struct member *m)
{
    uint64_t smallest = m->options.series_budget;
    for (size_t i = 0; i < m->configuration.count; i++) {
        const struct server *server = &m->configuration.servers[i];
        const struct peer *p = server->role == SERVER_VOTER ? member_peer(m, server->id) : NULL;
        if (p != NULL && p->series_budget > 0 && (smallest == 0 || p->series_budget < smallest)) {
            smallest = p->series_budget;
        }
    }
    return smallest;
}

/* Derives a node's memory size from its series budget, which is half of it. UINT64_MAX: no limit is
 * known. */
static uint64_t node_size_of(uint64_t series_budget)
{
    if (series_budget == 0 || series_budget > UINT64_MAX / 2) {
        return UINT64_MAX;
    }
    return 2 * series_budget > NODE_SIZE_MIN ? 2 * series_budget : NODE_SIZE_MIN;
}

static uint64_t voter_size(const struct member *m)
{
    return node_size_of(m->proposer.memory.series_budget);
}

uint64_t member_memory_key_cache_size(const struct member *m)
{
    uint64_t size = node_size_of(m->options.series_budget);
    return size == UINT64_MAX ? 0 : size / 8;
}

/* Unlike voter_size(), this counts all members, and is 0 until each has reported its memory. */
static uint64_t smallest_member_size(struct member *m)
{
    uint64_t smallest = m->options.series_budget;
    for (size_t i = 0; i < m->configuration.count; i++) {
        uint64_t id = m->configuration.servers[i].id;
        const struct peer *p = member_peer(m, id);
        uint64_t budget = p != NULL ? p->series_budget : 0;
        if (id != member_hard(m)->directory_id && budget < smallest) {
            smallest = budget;
        }
    }
    return 2 * smallest;
}

/* The value of ts.mem_segment_size.max_limit that is in force. */
static uint64_t setting_size(const struct member *m)
{
    enum { DEFAULT_PART = 64 };
    const struct member_memory *memory = &m->proposer.memory;
    uint64_t grown = memory->is_limit_set ? 0 : memory->member_size / DEFAULT_PART;
    return grown > m->settings.memory_size_max ? grown : m->settings.memory_size_max;
}

uint64_t member_memory_limit(const struct member *m)
{
    uint64_t third = voter_size(m) / 3;
    return third < setting_size(m) ? third : setting_size(m);
}

static uint64_t retained_size(const struct member *m)
{
    return m->db != NULL ? tsdb_retained_size(m->db) : 0;
}

/* What the new rows and those that views keep may take together while the pool is overdrawn. It
 * exceeds the limit of new rows, which one view alone can keep. */
static uint64_t overdraft_size(const struct member *m)
{
    return node_size_of(m->options.series_budget) / 5 * 2;
}

/* What new rows take without asking the pool. A checkpoint frees no rows that a view keeps, so
 * those count too. A minimum remains, because writes must go on. */
static uint64_t owned_size(const struct member *m)
{
    uint64_t half = member_memory_limit(m) / 2;
    uint64_t kept = retained_size(m);
    uint64_t left = overdraft_size(m) > kept ? overdraft_size(m) - kept : 0;
    return left > half ? half : left > half / 4 ? left : half / 4;
}

uint64_t member_memory_reserve(const struct member *m)
{
    uint64_t owned = owned_size(m);
    uint64_t size = m->db != NULL ? tsdb_memory_size(m->db) : 0;
    return size < owned ? owned - size : 0;
}

static bool has_overdrawn_pool(const struct member *m)
{
    size_t size = tsdb_memory_size(m->db);
    return size > owned_size(m) && !memory_pool_lends(size, 0);
}

/* Returns the memory of the rows, including proposed ones that are not applied yet. Rows of a very
 * wide table take much more memory than their request. */
static uint64_t used_size(const struct member *m)
{
    return tsdb_memory_size(m->db) + m->proposer.load_size;
}

static bool has_room_for(const struct member *m, uint64_t size)
{
    return used_size(m) + size <= voter_size(m) / 3 * 2;
}

bool member_memory_wants_checkpoint(const struct member *m)
{
    uint64_t size = m->proposer.memory.wanted_size;
    return m->db != NULL && ((size > 0 && !has_room_for(m, size)) || has_overdrawn_pool(m));
}

static bool is_full(const struct member *m)
{
    return m->db != NULL &&
           (used_size(m) >= member_memory_limit(m) || member_memory_wants_checkpoint(m));
}

static void refuse(struct member *m, struct member_request *r)
{
    if (member_memory_wants_checkpoint(m)) {
        member_reply_error(
            r, ERR_FULL,
            "the write waits for a checkpoint to free %zu MiB of memory: try again later",
            tsdb_memory_size(m->db) / LIMIT_MIB);
        return;
    }
    member_reply_error(r, ERR_FULL,
                       "%zu bytes of rows wait in memory for a checkpoint, at most %" PRIu64
                       " are allowed: try again later, or raise ts.mem_segment_size.max_limit",
                       tsdb_memory_size(m->db), member_memory_limit(m));
}

bool member_memory_holds(struct member *m)
{
    if (!m->proposer.memory.full && is_full(m)) {
        m->proposer.memory.full = true;
        log_warn(m->log, "node", "memory-full", "bytes=%zu limit=%" PRIu64, tsdb_memory_size(m->db),
                 member_memory_limit(m));
    }
    return m->proposer.memory.full;
}

void member_memory_hold(struct member *m, const struct command *command, struct member_request *r)
{
    if (r->held_ms == 0) {
        r->held_ms = m->now_ms;
    }
    if (!member_hold(&m->proposer.memory.waiting, command, r)) {
        refuse(m, r);
    }
}

bool member_memory_admit(struct member *m, const struct command *command, uint64_t size,
                         struct member_request *r)
{
    if (size < LIMIT_MIB) {
        /* The limit of member_memory_holds() leaves enough headroom for a small write. */
        return true;
    }
    m->proposer.memory.series_budget = member_memory_series_budget(m);
    uint64_t size_max = voter_size(m) / 5 * 3;
    if (size > size_max) {
        member_reply_error(
            r, ERR_RANGE,
            "the rows would take %" PRIu64 " MiB of memory, with all columns of their "
            "tables, but the voter with the least memory has room for %" PRIu64
            " MiB at once: write them in several smaller transactions, or add memory",
            size / LIMIT_MIB, size_max / LIMIT_MIB);
        return false;
    }
    if (has_room_for(m, size)) {
        return true;
    }
    m->proposer.memory.wanted_size = size;
    (void)member_memory_holds(m);
    member_memory_hold(m, command, r);
    return false;
}

bool member_memory_delays_apply(const struct member *m)
{
    return member_checkpoint_is_running(m) && m->checkpointer.blocked == NULL &&
           tsdb_memory_size(m->db) >= node_size_of(m->options.series_budget) / 3;
}

/* Proposes each stalled write once. If memory fills up again, the remaining writes are queued again
 * in the same order. */
static void propose_waiting(struct member *m)
{
    for (size_t left = m->proposer.memory.waiting.count; left > 0; left--) {
        member_propose_held(m, &m->proposer.memory.waiting);
    }
}

void member_memory_poll(struct member *m)
{
    m->proposer.memory.series_budget = member_memory_series_budget(m);
    m->proposer.memory.member_size = smallest_member_size(m);
    if (m->proposer.memory.waiting.first == NULL) {
        m->proposer.memory.wanted_size = 0;
    }
    if (member_memory_holds(m) && !is_full(m)) {
        m->proposer.memory.full = false;
        m->proposer.memory.wanted_size = 0;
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

/* A view that is pinned during a checkpoint keeps the rows of that one and of the next, which can
 * exceed the limit of rows by themselves. A change in batches causes those checkpoints, and would
 * evict its own view. Any short view that outlasts a later checkpoint, such as that of one batch,
 * keeps a third set of rows. So views may keep three times the limit, within a quarter of the
 * node's memory. On a small node the limit itself is too much, unless the pool can lend it. */
bool member_views_are_large(const struct member *m)
{
    uint64_t size = retained_size(m);
    uint64_t limit = setting_size(m);
    if (size > overdraft_size(m) && !memory_pool_lends(size, 0)) {
        return true;
    }
    return size > limit && (size / 3 > limit || size > node_size_of(m->options.series_budget) / 4);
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
                   tsdb_memory_size(m->db), member_memory_limit(m), doing);
}
