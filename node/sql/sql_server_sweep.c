/* SPDX-License-Identifier: Apache-2.0 */
/* The periodic check of all SQL connections. It lowers the priority of long statements, and ends
 * the connections that hold something which the node needs. */
#define _GNU_SOURCE /* NOLINT(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): POLLRDHUP */
#include <poll.h>
#include <sys/resource.h>

#include "base/idle_memory.h"
#include "node/member/commit/member_disk_space.h"
#include "node/sql/sql_connections.h"

enum {
    LONG_STATEMENT_MS = 200,
    LONG_STATEMENT_NICENESS = 10, /* gives about a tenth of a normal thread's CPU time */
};

static const struct sql_ending blocks_snapshot = {
    SQLSTATE_SERIALIZATION_FAILURE,
    "terminating connection because this node must install a snapshot from a peer",
    "Connect again, and repeat the transaction."};
static const struct sql_ending locks_lost = {
    SQLSTATE_SERIALIZATION_FAILURE,
    "terminating connection because its advisory locks were lost when the leader changed or did "
    "not answer",
    "Connect again, and take the locks again."};
static const struct sql_ending old_view = {
    SQLSTATE_SNAPSHOT_TOO_OLD,
    "terminating connection because its snapshot is old and holds too much memory",
    "Keep transactions short, read results faster, or request less data."};
static const struct sql_ending spills_too_much = {
    SQLSTATE_DISK_FULL,
    "terminating connection because the log needs the disk space of its spill files",
    "Free disk space on this node, read results faster, or request less data."};
static const struct sql_ending client_gone = {SQLSTATE_CONNECTION_FAILURE,
                                              "the client has closed the connection", NULL};

static uint64_t running_ms(struct connection *c, uint64_t now)
{
    return c->task != NULL ? sql_task_running_ms(c->task, now)
                           : sql_protocol_watch(c->protocol, now);
}

static void watch_task(struct connection *c, uint64_t now)
{
    const struct sql_server *s = c->server;
    /* Only the loop ends the state ASKED, so the request stays valid. */
    bool awaits_lock =
        c->channel.state == CHANNEL_ASKED && c->channel.request->kind == SQL_REQUEST_LOCK;
    /* Parked tasks leave a quarter of the connections to the SQL port. */
    sql_task_watch(c->task, awaits_lock, s->connection_count < s->options.connections_max / 4 * 3,
                   now);
}

static void watch_long_statement(struct connection *c)
{
    struct pollfd socket = {.fd = c->fd, .events = POLLRDHUP};
    if (c->server->drain_ms == 0 && poll(&socket, 1, 0) > 0) {
        sql_connection_end(c, &client_gone, true);
    }
    id_t id = (id_t)c->thread_id;
    if (!c->demoted && id != 0 && c->channel.state == CHANNEL_IDLE) {
        c->demoted = true;
        (void)setpriority(PRIO_PROCESS, id,
                          getpriority(PRIO_PROCESS, id) + LONG_STATEMENT_NICENESS);
        if (c->protocol != NULL) {
            sql_protocol_yield(c->protocol);
        }
    }
    if (c->demoted) {
        sql_helper_threads_follow(&c->server->helpers, id);
    }
}

/* Ends the connection with the oldest read view if views take too much memory. A view keeps the
 * rows that were in memory when it was pinned, even after a checkpoint has written them. That
 * memory is recounted only with the next entry, so there is at most one eviction per applied
 * index. */
static void evict_oldest_view(struct sql_server *s, struct member *m)
{
    if (!member_views_are_large(m) || member_applied_index(m) == s->eviction_index) {
        return;
    }
    s->eviction_index = member_applied_index(m);
    uint64_t index_min = member_status(m).checkpoint_index;
    struct connection *oldest = NULL;
    struct connection *c;
    LIST_FOREACH(c, &s->connections, entry)
    {
        if (c->channel.view_count > 0 && c->channel.view_index < index_min) {
            index_min = c->channel.view_index;
            oldest = c;
        }
    }
    if (oldest != NULL) {
        sql_connection_end(oldest, &old_view, true);
    }
}

/* Whether open views have delayed a snapshot install for too long. The node acknowledges nothing
 * until the snapshot is installed. */
static bool is_install_overdue(struct sql_server *s, uint64_t now)
{
    if (s->gateway.member == NULL || member_may_view(s->gateway.member)) {
        s->install_wait_ms = 0;
        return false;
    }
    if (s->install_wait_ms == 0) {
        s->install_wait_ms = now;
    }
    return now >= s->install_wait_ms + SQL_LIMIT_INSTALL_MS;
}

/* Ends the connections whose locks were lost with their lease, so that no client continues as if it
 * still held them. */
void sql_server_end_lock_holders(void *owner)
{
    struct sql_server *s = owner;
    struct connection *c;
    LIST_FOREACH(c, &s->connections, entry)
    {
        uint64_t lease = c->backend.bound_lease;
        if (lease != 0 && lease != s->gateway.lease) {
            sql_connection_end(c, &locks_lost, true);
        }
    }
}

/* Ends the connections that hold spill files when the disk is nearly full. Spilling stops at the
 * reserve, but the existing files stay while writes fill the disk. */
static void keep_space_for_log(struct sql_server *s, const struct member *m)
{
    s->spill.reserve = member_disk_space_reserve(m);
    struct connection *c;
    LIST_FOREACH(c, &s->connections, entry)
    {
        if (c->spill_held > 0 && member_disk_space_is_tight(m)) {
            sql_connection_end(c, &spills_too_much, true);
        }
    }
}

static bool watch_member(struct sql_server *s, struct member *m)
{
    if (member_state(m) >= MEMBER_STOPPING) {
        sql_server_drain(s);
        sql_gateway_close(&s->gateway);
        return false;
    }
    s->counters.has_replicas = member_has_others(m);
    if (atomic_exchange(&s->counters.damage_seen, false)) {
        member_damage_seen(m);
    }
    evict_oldest_view(s, m);
    keep_space_for_log(s, m);
    /* Catches a connection that got its lock just before the lease was lost. */
    sql_server_end_lock_holders(s);
    return true;
}

/* Returns how long freed query memory is kept for reuse. A dashboard's next refresh should find it,
 * because page faults delay writes. Scarce memory is released sooner, in favour of the column
 * cache. */
static uint64_t spare_age_ms(void)
{
    enum { AMPLE_MS = 30 * 1000, SCARCE_MS = 2000 };
    return idle_memory_size() < idle_memory_limit() / 2 ? AMPLE_MS : SCARCE_MS;
}

void sql_server_sweep(void *owner)
{
    struct sql_server *s = owner;
    bool running = s->gateway.member == NULL || watch_member(s, s->gateway.member);
    sql_gateway_serve(&s->gateway);
    sql_gateway_watch(&s->gateway);
    uint64_t now = sql_server_now_ms(s);
    sql_writes_note(&s->writes, s->gateway.published_index, now);
    bool overdue = is_install_overdue(s, now);
    /* When all slots are taken, logins get less time, so that unauthenticated clients cannot lock
     * out the users. */
    bool crowded =
        s->connection_count >= s->options.connections_max && sql_gateway_has_users(&s->gateway);
    struct connection *c;
    LIST_FOREACH(c, &s->connections, entry)
    {
        sql_channel_sweep(&c->channel);
        if (c->task != NULL) {
            watch_task(c, now);
        }
        if (crowded && c->protocol != NULL) {
            sql_protocol_shorten_deadline(c->protocol, now);
        }
        if (!running || (s->drain_ms != 0 && now >= s->drain_ms + SQL_LIMIT_DRAIN_MS)) {
            sql_connection_end(c, &sql_shutting_down, true);
        } else if (overdue && c->channel.view_count > 0) {
            sql_connection_end(c, &blocks_snapshot, true);
        } else if (running_ms(c, now) >= LONG_STATEMENT_MS) {
            watch_long_statement(c);
        }
    }
    if (s->connection_count == 0) {
        s->install_wait_ms = 0;
    }
    if (!sql_spare_blocks_expire(s->memory.spares, now, spare_age_ms()) &&
        s->connection_count == 0) {
        net_timer_stop(&s->sweep_timer);
    }
}
