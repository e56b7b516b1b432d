/* SPDX-License-Identifier: Apache-2.0 */
/* Stops and closes the member. A clean shutdown first transfers leadership or
 * writes a last checkpoint, and drains open requests. */
#include "node/member/member_stop.h"

#include <inttypes.h>
#include <stdio.h>

#include "node/archive/archiver.h"
#include "node/member/kept/member_kept.h"
#include "node/member/member_internal.h"
#include "tsdb/settings/settings.h"

static void close_parts(struct member *m)
{
    if (m->stop.closed) {
        return;
    }
    m->stop.closed = true;
    member_raft_close(m);
    member_repair_close(m);
    member_doubt_close(m);
    member_disk_space_retry(m);
    member_bootstrap_close(m);
    member_manage_close(m);
    member_level_close(m);
    member_apply_clear(m);
    member_divergence_close(m);
    member_keys_stop(m);
    member_locks_stop(m);
    member_reply_all(m, ERR_UNAVAILABLE, "the node is stopping");
}

void member_end_if_idle(struct member *m)
{
    if (m->state == MEMBER_STOPPING && m->stop.closed && m->jobs.count == 0) {
        member_set_state(m, MEMBER_STOPPED);
        m->host.stopped(m->host.context, m->stop.exit_code, m->stop.reason);
    }
}

void member_fail(struct member *m, const char *format, ...)
{
    if (member_is_ending(m) && m->stop.exit_code != 0) {
        return; /* keep the first failure's reason, which is the useful one */
    }
    va_list args;
    va_start(args, format);
    (void)vsnprintf(m->stop.reason, sizeof m->stop.reason, format, args);
    va_end(args);
    log_error(m->log, "node", "fail-stop", "reason=\"%s\"", m->stop.reason);
    m->stop.exit_code = 1;
    if (!member_is_ending(m)) {
        member_raft_close(m); /* the replica must be closed before the state becomes STOPPING */
        member_set_state(m, MEMBER_STOPPING);
    }
    close_parts(m);
}

struct give_up_job {
    struct job job;
    struct member *member;
    bool history; /* set the checkpoints aside too */
    char why[STORAGE_CONTRADICTION_WHY_SIZE];
};

static void work_give_up(struct job *job)
{
    const struct give_up_job *g = (struct give_up_job *)job;
    struct storage *s = g->member->storage;
    struct err e;
    if (storage_failed(s) == NULL && (g->history ? storage_give_up_history(s, g->why, &e)
                                                 : storage_give_up_identity(s, &e)) != ERR_OK) {
        (void)storage_fail(s, &e);
    }
}

static void done_give_up(struct job *job)
{
    struct member *m = ((struct give_up_job *)job)->member;
    (void)member_job_ended(m, job);
    mem_free(job);
}

void member_restart(struct member *m, const char *why)
{
    (void)snprintf(m->stop.reason, sizeof m->stop.reason, "%s", why);
    m->stop.exit_code = MEMBER_EXIT_AGAIN;
    member_raft_close(m);
    member_set_state(m, MEMBER_STOPPING);
    close_parts(m);
}

void member_checkpoint_lost(struct member *m, const char *why)
{
    if (member_is_ending(m)) {
        return;
    }
    log_error(m->log, "node", "checkpoint-lost", "index=%" PRIu64 " reason=\"%s\"",
              member_control(m)->checkpoint_index, why);
    member_forget_checkpoint(m);
    member_put_control(m);
    member_restart(m, why);
}

static void give_up(struct member *m, bool history, const char *why)
{
    member_restart(m, why);
    struct give_up_job *g = mem_zalloc(sizeof *g);
    g->member = m;
    g->history = history;
    (void)snprintf(g->why, sizeof g->why, "%s", why);
    /* This is the last job that uses the logs. */
    member_submit(m, &g->job, LANE_LOG, work_give_up, done_give_up);
}

void member_give_up_identity(struct member *m, const char *why)
{
    if (!member_is_ending(m)) {
        log_error(m->log, "node", "identity-lost", "reason=\"%s\"", why);
        give_up(m, false, why);
    }
}

void member_give_up_history(struct member *m, const char *why)
{
    if (!member_is_ending(m)) {
        log_error(m->log, "node", "history-contradicted", "reason=\"%s\"", why);
        give_up(m, true, why);
    }
}

/* Whether a clean stop still needs a checkpoint. A standalone node or sole voter leaves nothing to
 * replay (safety-rules.md E6), unless it is still replaying. Entries that a checkpoint itself
 * causes do not justify a second one, but a client's request does. */
static bool is_checkpoint_due(const struct member *m)
{
    uint64_t index = m->stop.checkpoint_index == 0 ? m->applied_index : m->schedule.index_changed;
    bool alone = m->state == MEMBER_STANDALONE ||
                 (member_is_leader(m) && configuration_voters(&m->configuration) == 1);
    return !is_weakened(m->options.weaken, WEAKEN_CLEAN_STOP) && alone && member_may_propose(m) &&
           (index > member_control(m)->checkpoint_index || m->schedule.requests.first != NULL);
}

static bool must_transfer(const struct member *m)
{
    return member_leadership_successor(m) != 0 &&
           !is_weakened(m->options.weaken, WEAKEN_CLEAN_STOP);
}

/* Proposes the shutdown checkpoint. If it is refused because too many proposals are pending, the
 * stop waits for the last of them and then proposes it again. */
static void propose_last_checkpoint(struct member *m)
{
    if (m->level == NULL && !member_checkpoint_is_running(m) &&
        !member_is_open(m, m->stop.checkpoint_index) && is_checkpoint_due(m)) {
        member_checkpoint_propose(m);
        m->stop.checkpoint_index = member_last_proposed(m);
    }
}

void member_stop(struct member *m, uint64_t deadline_ms)
{
    if (member_is_ending(m) || m->stop.requested) {
        return;
    }
    m->stop.requested = true;
    m->stop.deadline_ms = deadline_ms;
    member_set_message(m, "stopping");
    member_level_stop(m);
    if (must_transfer(m)) {
        member_leadership_transfer(m);
    }
    propose_last_checkpoint(m);
}

static bool somebody_waits(const struct member *m)
{
    return member_proposer_is_awaited(m) || member_handover_delays_stop(m) ||
           (m->host.has_calls != NULL && m->host.has_calls(m->host.context));
}

/* Whether no work is left that a clean stop should wait for. */
static bool is_drained(const struct member *m)
{
    return !must_transfer(m) && !somebody_waits(m) && !member_apply_is_busy(m) &&
           m->level == NULL && !member_checkpoint_is_running(m) && !is_checkpoint_due(m);
}

void member_stop_tick(struct member *m)
{
    if (!m->stop.requested || member_is_ending(m)) {
        return;
    }
    if (must_transfer(m)) {
        member_leadership_transfer(m);
    }
    propose_last_checkpoint(m);
    bool forced = m->now_ms >= m->stop.deadline_ms;
    if (!forced && !is_drained(m)) {
        return;
    }
    (void)snprintf(m->stop.reason, sizeof m->stop.reason, "stopped%s",
                   forced ? " at the drain limit" : "");
    if (forced && m->state == MEMBER_STANDALONE && m->settings.wal_level == WAL_LEVEL_OFF &&
        m->applied_index > member_control(m)->checkpoint_index) {
        log_error(m->log, "node", "rows-lost",
                  "reason=\"the drain limit came before a checkpoint, and ts.wal.wal_level is 0\"");
        m->stop.exit_code = 1;
    }
    member_raft_close(m);
    member_set_state(m, MEMBER_STOPPING);
    close_parts(m);
}

void member_abort(struct member *m)
{
    if (!member_is_ending(m)) {
        member_raft_close(m);
        member_set_state(m, MEMBER_STOPPING);
    }
    m->stop.exit_code = 1;
    close_parts(m);
}

void member_close(struct member *m)
{
    if (m == NULL) {
        return;
    }
    CHECK(m->jobs.count == 0);
    CHECK(member_is_ending(m));
    close_parts(m);
    member_intake_close(m);
    member_locks_close(m);
    member_install_close(m);
    fetch_ahead_close(m);
    member_part_repair_close(m);
    member_manifest_repair_close(m);
    member_scrub_close(m);
    member_series_forget(m);
    member_checkpoint_close(m);
    tier_mover_close(m);
    member_kept_close(m);
    archiver_close(m->archiver);
    tsdb_close(m->db);
    member_apply_close(m);
    for (size_t i = 0; i < m->options.peer_count; i++) {
        mem_free(m->options.peers[i]);
    }
    mem_free(m->options.peers);
    member_proposer_close(m);
    member_outcomes_close(m);
    member_autovacuum_close(m);
    member_uploads_close(&m->forwarder.uploads);
    buf_deinit(&m->peers.send_buf);
    settings_unref(m->settings.values);
    nodes_deinit(&m->peers.nodes);
    actions_deinit(&m->raft.actions);
    repair_actions_deinit(&m->repair.actions);
    log_map_deinit(&m->loader.map);
    member_durable_close(m);
    mem_free(m);
}

bool member_is_draining(const struct member *m)
{
    return m->stop.requested;
}
