/* SPDX-License-Identifier: Apache-2.0 */
/* Writes checkpoints. The leader proposes a CHECKPOINT entry. Every node
 * freezes its rows in memory when it applies that entry, and then runs these
 * jobs on its own:
 *
 *   pool:   write and sync the parts and the manifest, in steps. Pauses spread
 *           them over checkpoint_completion_target unless something is waiting.
 *   log:    record the checkpoint in the control file; raise the start counter
 *   apply:  free the frozen rows; remove obsolete files
 *   log:    truncate the logs (member_truncate.c) */
#include "node/member/checkpoint/member_checkpoint.h"

#include <inttypes.h>

#include "node/archive/archiver.h"
#include "node/member/kept/member_kept.h"
#include "node/member/member_internal.h"

enum {
    RETRY_MS = 1000,
    SKEW_MS = 1000, /* how much later than the leader's a follower's checkpoint interval may end */
    SPACE_WAIT_MS = 3000, /* how long requests wait for a checkpoint that lacks space */
    KEEP_CHECKPOINTS = 4,
    /* Limit on attempts at one checkpoint; each usually finds another corrupt part. */
    TRIES_MAX = 1000,
    ALL = 1000, /* 100%, in thousandths */
    /* Steps are this many times larger while something waits for the checkpoint. That saves syncs,
     * and a stop can still come between two steps. */
    AWAITED = 8,
};

struct checkpoint_job {
    struct job job;
    struct member *member;
    struct tsdb_checkpoint made; /* the progress so far */
    uint64_t size_max;           /* bytes that the step in flight may write */
    bool whole;
    struct control control;
    struct hard_state hard; /* the hard state after the log lane has raised the start counter */
    uint64_t keep[KEEP_CHECKPOINTS];
    size_t keep_count;
    struct kept_plan kept;
    struct hash128 hash; /* hash of the manifest */
    uint64_t time_ms;    /* wall-clock time of the checkpoint, since 1970 */
    /* Raft log segments that may be kept for slow replicas; kept_segments must be kept. */
    uint64_t slot_segments;
    uint64_t kept_segments;
    uint64_t trailing_segments; /* those that the most recent entries may take */
    struct member_holds holds;  /* the segment counts converted to log indexes */
    bool archived;              /* the archive reads the local WAL */
    bool forget;    /* delete the files of a snapshot that was fetched but not installed */
    bool spare;     /* leave corrupt parts as they are */
    unsigned tries; /* attempts that failed on a corrupt part */
    struct space_backoff retry;
    enum err_code code;
    struct err err;
};

static void work_write(struct job *job)
{
    struct checkpoint_job *c = (struct checkpoint_job *)job;
    if (c->spare) {
        tsdb_checkpoint_spare(c->member->db);
        c->spare = false;
    }
    c->code = tsdb_checkpoint_step(c->member->db, c->size_max, &c->made, &c->whole, &c->err);
    if (c->code == ERR_OK && c->whole) {
        c->hash = member_manifest_hash(c->member, c->made.index);
    }
    c->time_ms = (uint64_t)io_wall_us(storage_io(c->member->storage)) / 1000;
}

static void work_name(struct job *job)
{
    struct checkpoint_job *c = (struct checkpoint_job *)job;
    struct storage *s = c->member->storage;
    struct err e;
    if (storage_failed(s) != NULL) {
        return;
    }
    /* Sync the local WAL if it is archived. Recovery never replays the entries that the checkpoint
     * covers, but the archive needs them. */
    if ((c->archived && wal_sync(storage_wal(s, STORAGE_LOCAL), &e) != ERR_OK) ||
        storage_put_control(s, &c->control, &e) != ERR_OK ||
        storage_raise_counter(s, &e) != ERR_OK) {
        (void)storage_fail(s, &e);
        return;
    }
    c->hard = *storage_hard(s);
    const struct wal *w = storage_wal(s, STORAGE_RAFT);
    if (w != NULL) {
        c->holds = (struct member_holds){.slot_index = wal_index_back(w, c->slot_segments),
                                         .trailing_index = wal_index_back(w, c->trailing_segments),
                                         .full_index = wal_index_back(w, 0),
                                         .kept_index = wal_index_back(w, c->kept_segments)};
    }
}

static void work_finish(struct job *job)
{
    struct checkpoint_job *c = (struct checkpoint_job *)job;
    c->code = tsdb_checkpoint_finish(c->member->db, &c->err);
    if (c->code == ERR_OK && c->keep_count > 0) {
        c->code = tsdb_clean_keeping(c->member->db, c->keep, c->keep_count, &c->kept, &c->err);
    }
    struct storage *s = c->member->storage;
    if (c->code == ERR_OK && c->forget) {
        c->code = tsdb_install_forget(storage_io(s), storage_tsdb_dir(s), &c->err);
    }
}

static void fail_checkpoint(struct member *m, struct checkpoint_job *c)
{
    /* A node that cannot write its parts must stop (D4). Its rows in memory stay frozen, and the
     * next checkpoint would wait for this one. */
    if (is_weakened(m->options.weaken, WEAKEN_FAIL_STOP)) {
        mem_free(c);
        return;
    }
    member_fail(m, "checkpoint: %s", c->err.text);
    mem_free(c);
}

static void take_start(struct member *m, const struct hard_state *hard)
{
    member_set_starts(m, hard);
    if (member_hard(m)->cluster_id != 0) {
        member_hello_changed(m);
    }
}

/* Blocks the checkpoint until disk space is free, and logs that once. The frozen rows stay in
 * memory meanwhile. */
static void wait_for_space(struct member *m, struct checkpoint_job *c)
{
    if (c->retry.pause_ms == 0) {
        m->checkpointer.lacked_space_ms = m->now_ms;
        log_warn(m->log, "node", "checkpoint-waits", "reason=\"%s\"", c->err.text);
    }
    CHECK(m->checkpointer.blocked == NULL);
    m->checkpointer.blocked = c;
    space_backoff_failed(&c->retry, m->now_ms);
}

static void done_finish(struct job *job)
{
    struct checkpoint_job *c = (struct checkpoint_job *)job;
    struct member *m = c->member;
    m->checkpointer.cleaning = false;
    member_kept_cleaned(m, &c->kept);
    if (!member_job_ended(m, job)) {
        mem_free(c);
        return;
    }
    if (c->code != ERR_OK) {
        fail_checkpoint(m, c);
        return;
    }
    m->checkpointer.running = false;
    m->checkpointer.totals.duration_ms += m->now_ms - m->checkpointer.started_ms;
    log_info(m->log, "node", "checkpoint", "index=%" PRIu64 " ms=%" PRIu64 " bytes=%" PRIu64,
             c->made.index, m->now_ms - m->checkpointer.started_ms, c->made.bytes_written);
    struct hash128 hash = c->hash;
    m->checkpointer.files_left = c->made.parts_dropped > 0;
    mem_free(c);
    member_divergence_own(m, hash);
    if (member_is_ending(m)) {
        return; /* the divergence check found that our checkpoint differs from the other nodes' */
    }
    member_truncate_checkpointed(m);
    if (member_is_ending(m)) {
        return;
    }
    member_send_progress(m);
    member_disk_space_cleaned(m);
    tier_mover_cleaned(m);
    member_schedule_reply(m, member_control(m)->checkpoint_index);
    member_apply_pump(m);
    member_memory_poll(m);
    member_compaction_checkpointed(m);
}

/* Whether a peer is still fetching checkpoint 'index'. A read replica does not count: it restarts
 * with a later checkpoint, and keeps the parts that it has fetched. */
static bool is_fetched(const struct member *m, uint64_t index)
{
    for (size_t i = 0; i < m->peers.count; i++) {
        const struct peer *p = &m->peers.items[i];
        if (member_peer_is_awaited(m, p) && p->fetch_index == index &&
            p->checkpoint_index < index) {
            return true;
        }
    }
    return false;
}

/* Fills 'keep' with the checkpoints whose files must stay, and returns their number.
 *
 * Until a majority has the newest checkpoint, lagging nodes are sent the previous one. After that,
 * the previous one stays only for running transfers, and a full disk drops it, since a transfer can
 * restart. One more checkpoint stays for a transfer that outlasts two checkpoints, which would
 * otherwise restart forever. */
static size_t choose_kept(struct member *m, uint64_t keep[KEEP_CHECKPOINTS])
{
    uint64_t index = member_control(m)->checkpoint_index;
    bool given = m->replica != NULL && member_checkpoint_majority(m) < index;
    bool full = member_disk_space_is_low(m) || member_checkpoint_lacks_space(m);
    bool obsolete = m->checkpointer.index_previous < m->checkpointer.clean_index &&
                    !is_fetched(m, m->checkpointer.index_previous);
    if (m->checkpointer.index_previous == index || ((full || obsolete) && !given)) {
        m->checkpointer.index_previous = 0;
    }
    if (full || !is_fetched(m, m->checkpointer.index_fetched)) {
        m->checkpointer.index_fetched = 0;
    }
    if (full) {
        m->checkpointer.index_backup = 0;
    }
    const uint64_t kept[KEEP_CHECKPOINTS] = {index, m->checkpointer.index_previous,
                                             m->checkpointer.index_fetched,
                                             m->checkpointer.index_backup};
    size_t count = 0;
    for (size_t i = 0; i < KEEP_CHECKPOINTS; i++) {
        if (kept[i] != 0) {
            keep[count++] = kept[i];
        }
    }
    return count;
}

static void done_name(struct job *job)
{
    struct checkpoint_job *c = (struct checkpoint_job *)job;
    struct member *m = c->member;
    if (!member_job_ended(m, job)) {
        mem_free(c);
        return;
    }
    take_start(m, &c->hard);
    member_truncate_set_holds(m, c->holds);
    /* Remove no files during a snapshot install, because the incoming parts belong to no checkpoint
     * yet. */
    c->keep_count = !member_is_installing(m) ? choose_kept(m, c->keep) : 0;
    /* A node that has reached a new checkpoint through the log no longer needs a partly fetched
     * snapshot. */
    c->forget = !member_is_installing(m) &&
                m->checkpointer.started_ms > m->snapshot.install_ended_ms &&
                !member_part_repair_is_due(m);
    c->kept = member_kept_plan(m);
    m->checkpointer.cleaning = c->keep_count > 0;
    m->checkpointer.clean_wanted &= c->keep_count == 0;
    member_submit(m, job, LANE_APPLY, work_finish, done_finish);
}

static void name(struct member *m, struct checkpoint_job *c)
{
    if (!is_fetched(m, m->checkpointer.index_fetched)) {
        m->checkpointer.index_fetched = m->checkpointer.index_previous;
    }
    m->checkpointer.index_previous = member_control(m)->checkpoint_index;
    struct durable_checkpoint checkpoint = {
        .index = c->made.index,
        .term = c->made.term,
        .time_ms = c->time_ms,
        .duration_ms = m->now_ms - m->checkpointer.started_ms,
        .size = c->made.bytes_written,
        .standalone = m->state == MEMBER_STANDALONE,
    };
    member_kept_save(m);
    member_set_checkpoint(m, &checkpoint);
    m->checkpointer.durable_configuration = m->checkpointer.frozen_configuration;
    c->control = *member_control(m);
    c->slot_segments = m->settings.slot_size_max / member_control(m)->segment_size;
    uint64_t wal_segments = m->settings.wal_size_max / member_control(m)->segment_size;
    c->trailing_segments = wal_segments < c->slot_segments ? wal_segments : c->slot_segments;
    c->kept_segments = m->settings.segments_kept;
    c->archived = m->state == MEMBER_STANDALONE && archiver_status(m).held_index != 0;
    member_submit(m, &c->job, LANE_LOG, work_name, done_name);
}

/* --- pacing --- */

/* Whether something waits for this checkpoint, so that it should not pause. That may be a request,
 * a stop, a WAL level change, a full disk here or on a peer, the next checkpoint, a snapshot
 * install, or a log repair that it may make unnecessary. It is also urgent if only memory holds
 * entries that a restart would need. */
static bool is_awaited(const struct member *m)
{
    bool next = member_schedule_is_urgent(m) || member_apply_next_is_checkpoint(m) ||
                member_memory_wants_checkpoint(m) || member_memory_delays_apply(m);
    return next || member_is_draining(m) || member_is_installing(m) || m->level != NULL ||
           member_disk_space_is_low(m) || member_disk_space_of_peer_is_low(m) ||
           m->repair.protocol != NULL || member_kept_awaits_checkpoint(m) ||
           m->series.retires_woken;
}

static uint64_t share(uint64_t part, uint64_t whole)
{
    return whole == 0 || part >= whole ? ALL : part * ALL / whole;
}

/* Returns how much of the checkpoint should be written by now, in thousandths. The target follows
 * the elapsed time and the growth of memory and log, so that it ends well before either triggers
 * the next checkpoint. */
static uint64_t work_due(const struct member *m)
{
    const struct member_settings *s = &m->settings;
    uint64_t target = s->completion_target;
    size_t memory = tsdb_memory_size(m->db);
    uint64_t grown =
        memory > m->checkpointer.frozen_size ? memory - m->checkpointer.frozen_size : 0;
    uint64_t limit = member_memory_limit(m);
    uint64_t room = limit > m->checkpointer.frozen_size ? limit - m->checkpointer.frozen_size : 0;
    uint64_t due =
        share(m->now_ms - m->checkpointer.started_ms, s->checkpoint_interval_ms * target / ALL);
    uint64_t by_memory = share(grown, room * target / ALL);
    uint64_t by_log = share(m->schedule.log_size, s->wal_size_max * target / ALL);
    due = by_memory > due ? by_memory : due;
    return by_log > due ? by_log : due;
}

static void done_write(struct job *job);

void member_checkpoint_resume(struct member *m)
{
    struct checkpoint_job *c = m->checkpointer.paused;
    /* No part may be published during a cleanup, which would take it for obsolete. */
    if (c == NULL || m->checkpointer.cleaning || member_compaction_is_in_the_way(m)) {
        return;
    }
    bool at_once = m->settings.completion_target == 0 || is_awaited(m);
    bool begun = c->made.rows_total > 0;
    if (begun && !at_once && share(c->made.rows_done, c->made.rows_total) > work_due(m)) {
        return;
    }
    m->checkpointer.paused = NULL;
    size_t step = m->options.checkpoint_step != 0 ? m->options.checkpoint_step : MEMBER_WRITE_STEP;
    c->size_max = at_once ? AWAITED * step : step;
    member_submit(m, &c->job, LANE_POOL, work_write, done_write);
}

static void done_write(struct job *job)
{
    struct checkpoint_job *c = (struct checkpoint_job *)job;
    struct member *m = c->member;
    if (!member_job_ended(m, job)) {
        mem_free(c);
    } else if (c->code != ERR_OK && c->made.unreadable && c->tries++ < TRIES_MAX) {
        log_warn(m->log, "node", "checkpoint-waits", "reason=\"%s\"", c->err.text);
        /* Until the part is repaired, or a newer checkpoint replaces this one. */
        m->checkpointer.blocked = c;
        member_damage_seen(m);
    } else if (c->code == ERR_NO_SPACE && !is_weakened(m->options.weaken, WEAKEN_ROOM)) {
        wait_for_space(m, c);
    } else if (c->code != ERR_OK) {
        fail_checkpoint(m, c);
    } else if (c->whole) {
        m->checkpointer.lacked_space_ms = 0;
        name(m, c);
    } else {
        m->checkpointer.paused = c;
        member_checkpoint_resume(m);
    }
}

void member_checkpoint_again(struct member *m)
{
    member_compaction_again(m);
    struct checkpoint_job *c = m->checkpointer.blocked;
    if (c == NULL) {
        return;
    }
    m->checkpointer.blocked = NULL;
    m->checkpointer.paused = c;
    c->spare = c->code != ERR_NO_SPACE && !member_has_others(m);
    if (!c->spare) {
        c->tries = 0; /* keep trying, because a peer with an intact copy may return at any time */
    }
    member_checkpoint_resume(m);
}

bool member_checkpoint_lacks_space(const struct member *m)
{
    return m->checkpointer.blocked != NULL && m->checkpointer.blocked->code == ERR_NO_SPACE;
}

enum err_code member_checkpoint_check_space(const struct member *m, struct err *e)
{
    bool lasts = member_checkpoint_lacks_space(m) &&
                 m->now_ms >= m->checkpointer.lacked_space_ms + SPACE_WAIT_MS;
    return lasts ? member_disk_space_refuse_checkpoint(m, e) : ERR_OK;
}

void member_checkpoint_close(struct member *m)
{
    m->checkpointer.lacked_space_ms = 0;
    m->checkpointer.index_previous =
        0; /* installing a peer's snapshot removes all of our checkpoints */
    m->checkpointer.index_fetched = 0;
    m->checkpointer.index_backup = 0;
    if (m->checkpointer.blocked != NULL || m->checkpointer.paused != NULL) {
        mem_free(m->checkpointer.blocked);
        mem_free(m->checkpointer.paused);
        m->checkpointer.blocked = NULL;
        m->checkpointer.paused = NULL;
        m->checkpointer.running = false;
    }
}

/* Counts the checkpoint as timed or requested. Its entry does not say why it was proposed, so each
 * node judges by its own clock. */
static void count_checkpoint(struct member *m)
{
    if (m->schedule.next_ms != 0 && m->now_ms + SKEW_MS >= m->schedule.next_ms) {
        m->checkpointer.totals.timed_count++;
    } else {
        m->checkpointer.totals.requested_count++;
    }
}

struct member_checkpoint_totals member_checkpoint_totals(const struct member *m)
{
    return m->checkpointer.totals;
}

void member_checkpoint_frozen(struct member *m)
{
    CHECK(!m->checkpointer.running);
    m->checkpointer.running = true;
    m->checkpointer.index_complete = member_control(m)->checkpoint_index;
    member_truncate_pending(m);
    m->checkpointer.started_ms = m->now_ms;
    count_checkpoint(m);
    member_schedule_frozen(m);
    m->checkpointer.frozen_size = tsdb_memory_size(m->db);
    m->checkpointer.frozen_configuration = m->committed;
    struct checkpoint_job *c = mem_zalloc(sizeof *c);
    c->member = m;
    m->checkpointer.paused = c;
    member_checkpoint_resume(m);
}

/* --- cleaning between two checkpoints --- */

static void work_clean(struct job *job)
{
    struct checkpoint_job *c = (struct checkpoint_job *)job;
    c->code = tsdb_clean_keeping(c->member->db, c->keep, c->keep_count, &c->kept, &c->err);
}

static void done_clean(struct job *job)
{
    struct checkpoint_job *c = (struct checkpoint_job *)job;
    struct member *m = c->member;
    m->checkpointer.cleaning = false;
    member_kept_cleaned(m, &c->kept);
    bool go = member_job_ended(m, job);
    if (go && c->code == ERR_CORRUPT) {
        log_warn(m->log, "node", "nothing-removed", "checkpoint=%" PRIu64 " reason=\"%s\"",
                 c->keep[0], c->err.text);
        /* The next checkpoint writes a new manifest, and can remove the files then. */
        m->checkpointer.files_left = true;
    } else if (go && c->code != ERR_OK) {
        fail_checkpoint(m, c);
        return;
    }
    mem_free(c);
    if (go) {
        member_disk_space_cleaned(m);
        tier_mover_cleaned(m);
        member_checkpoint_resume(m);
    }
}

/* Removes obsolete files between checkpoints, such as those that a finished scan had kept. On a
 * full disk the next checkpoint may never remove them, because nothing changes or because it waits
 * for space itself. */
static void clean_between(struct member *m)
{
    bool full = member_disk_space_is_low(m) || member_checkpoint_lacks_space(m);
    bool due = m->checkpointer.clean_wanted || (full && m->now_ms >= m->checkpointer.clean_ms);
    bool writing = m->checkpointer.running && m->checkpointer.blocked == NULL;
    if (!due || writing || m->checkpointer.cleaning || member_is_installing(m) || m->db == NULL ||
        member_control(m)->checkpoint_index == 0) {
        return;
    }
    m->checkpointer.clean_wanted = false;
    m->checkpointer.clean_ms = m->now_ms + MEMBER_DISK_FULL_CHECKPOINT_MS;
    struct checkpoint_job *c = mem_zalloc(sizeof *c);
    c->member = m;
    c->keep_count = choose_kept(m, c->keep);
    c->kept = member_kept_plan(m);
    m->checkpointer.cleaning = true;
    member_submit(m, &c->job, LANE_APPLY, work_clean, done_clean);
}

void member_checkpoint_clean(struct member *m, uint64_t index)
{
    m->checkpointer.clean_wanted = true;
    if (index > m->checkpointer.clean_index) {
        m->checkpointer.clean_index = index;
    }
}

bool member_checkpoint_is_to_clean(const struct member *m)
{
    return m->checkpointer.clean_wanted || m->checkpointer.cleaning;
}

bool member_checkpoint_left_files(const struct member *m)
{
    return m->checkpointer.files_left ||
           (m->checkpointer.index_fetched != 0 && !is_fetched(m, m->checkpointer.index_fetched));
}

/* Whether to retry a checkpoint that waits for disk space. During a shutdown, which cannot wait
 * long, it is retried every RETRY_MS. */
static bool is_time_again(struct member *m)
{
    struct space_backoff *retry = &m->checkpointer.blocked->retry;
    return space_backoff_look(retry, m->now_ms, member_disk_space_free(m)) ||
           (member_is_draining(m) && m->now_ms >= retry->failed_ms + RETRY_MS);
}

void member_checkpoint_tick(struct member *m)
{
    member_truncate_tick(m);
    clean_between(m);
    if (member_checkpoint_lacks_space(m) && is_time_again(m)) {
        member_checkpoint_again(m);
    }
    struct err e;
    if (member_checkpoint_check_space(m, &e) != ERR_OK) {
        member_reply_list(&m->schedule.requests, e.code, e.text);
    }
    member_checkpoint_resume(m);
    member_schedule_tick(m);
}

bool member_checkpoint_is_running(const struct member *m)
{
    return m->checkpointer.running;
}

uint64_t member_checkpoint_complete_index(const struct member *m)
{
    return m->checkpointer.running ? m->checkpointer.index_complete
                                   : member_control(m)->checkpoint_index;
}

bool member_checkpoint_is_blocked(const struct member *m)
{
    return m->checkpointer.blocked != NULL;
}

bool member_checkpoint_is_cleaning(const struct member *m)
{
    return m->checkpointer.cleaning;
}

void member_checkpoint_loaded(struct member *m, const struct configuration *c)
{
    m->checkpointer.durable_configuration = *c;
}

enum err_code member_checkpoint_hold(struct member *m, uint64_t index_min,
                                     struct member_checkpoint_held *out, struct err *e)
{
    const struct control *control = member_control(m);
    if (m->checkpointer.index_backup != 0) {
        return err_set(e, ERR_UNAVAILABLE, "another backup is being copied from this node");
    }
    if (member_is_installing(m) || m->divergence.disputed) {
        return err_set(e, ERR_UNAVAILABLE,
                       "the checkpoint of this node is being replaced or disputed");
    }
    if (control->checkpoint_index == 0 || control->checkpoint_index < index_min) {
        return err_set(e, ERR_UNAVAILABLE, "this node has not written the checkpoint yet");
    }
    m->checkpointer.index_backup = control->checkpoint_index;
    *out = (struct member_checkpoint_held){.index = control->checkpoint_index,
                                           .cluster_id = member_hard(m)->cluster_id,
                                           .timeline = control->timeline};
    return ERR_OK;
}

void member_checkpoint_release(struct member *m, uint64_t index)
{
    if (m->checkpointer.index_backup == index) {
        m->checkpointer.index_backup = 0;
        m->checkpointer.files_left =
            m->checkpointer.files_left || index != member_control(m)->checkpoint_index;
    }
}
