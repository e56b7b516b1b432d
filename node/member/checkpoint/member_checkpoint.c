/* SPDX-License-Identifier: Apache-2.0 */
/* Checkpoints. The leader proposes the command; every node freezes its memory
 * at that entry and then, on its own:
 *
 *   pool:   parts and manifest, durable; step by step, with pauses between them
 *           (checkpoint_completion_target), unless somebody waits
 *   log:    the control file names the checkpoint; the start counter is raised
 *   apply:  the frozen memory goes, files that nobody needs are removed
 *   log:    entries that a majority no longer needs are cut away (safety.md E3) */
#include "node/member/checkpoint/member_checkpoint.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/member/member_internal.h"
#include "proto/wire.h"

enum {
    RETRY_MS = 1000,
    KEEP_CHECKPOINTS = 3,
    TRIES_MAX = 1000, /* each finds another damaged part, as a rule */
    ALL = 1000,       /* thousandths */
    AWAITED = 8, /* steps in one, if somebody waits: fewer syncs, and a stop still gets its turn */
};

struct checkpoint_job {
    struct job job;
    struct member *member;
    struct tsdb_checkpoint made; /* so far */
    uint64_t size_max;           /* of the step that is out */
    bool whole;
    struct control control;
    struct hard_state hard; /* as the lane left it: the new start */
    uint64_t keep[KEEP_CHECKPOINTS];
    size_t keep_count;
    struct hash128 hash;    /* of the manifest */
    uint64_t time_ms;       /* since 1970 */
    uint64_t slot_segments; /* how far back the log may be kept, and has to be */
    uint64_t kept_segments;
    uint64_t slot_index; /* what that is, as indexes */
    uint64_t kept_index;
    bool forget;    /* what was fetched and not put to use */
    bool spare;     /* leave damaged parts as they are */
    unsigned tries; /* that ended at a damaged part */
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
    if (storage_put_control(s, &c->control, &e) != ERR_OK ||
        storage_raise_counter(s, &e) != ERR_OK) {
        (void)storage_fail(s, &e);
        return;
    }
    c->hard = *storage_hard(s);
    const struct wal *w = storage_wal(s, STORAGE_RAFT);
    if (w != NULL) {
        c->slot_index = wal_index_back(w, c->slot_segments);
        c->kept_index = wal_index_back(w, c->kept_segments);
    }
}

static void work_finish(struct job *job)
{
    struct checkpoint_job *c = (struct checkpoint_job *)job;
    c->code = tsdb_checkpoint_finish(c->member->db, &c->err);
    if (c->code == ERR_OK && c->keep_count > 0) {
        c->code = tsdb_clean(c->member->db, c->keep, c->keep_count, &c->err);
    }
    struct storage *s = c->member->storage;
    if (c->code == ERR_OK && c->forget) {
        c->code = tsdb_install_forget(storage_io(s), storage_tsdb_dir(s), &c->err);
    }
}

static void fail_checkpoint(struct member *m, struct checkpoint_job *c)
{
    /* Memory is frozen and the next checkpoint waits for this one: a node that
     * can't write its parts can't go on (D4). */
    if (is_weakened(m->options.weaken, WEAKEN_FAIL_STOP)) {
        mem_free(c);
        return;
    }
    member_fail(m, "checkpoint: %s", c->err.text);
    mem_free(c);
}

static void take_start(struct member *m, const struct hard_state *hard)
{
    m->hard.start_counter = hard->start_counter;
    m->hard.start_count = hard->start_count;
    memcpy(m->hard.starts, hard->starts, sizeof m->hard.starts);
    if (m->hard.cluster_id != 0) {
        member_hello_changed(m);
    }
}

/* What is in memory stays there, frozen: tried again until there is room, and told once. */
static void wait_for_room(struct member *m, struct checkpoint_job *c)
{
    if (c->retry.pause_ms == 0) {
        log_warn(m->log, "node", "checkpoint-waits", "reason=\"%s\"", c->err.text);
    }
    CHECK(m->checkpointer.blocked == NULL);
    m->checkpointer.blocked = c;
    space_backoff_failed(&c->retry, m->now_ms);
}

static void reply_checkpoints(struct member *m, uint64_t index)
{
    struct member_request *r = m->schedule.requests.first;
    while (r != NULL) {
        struct member_request *next = r->next;
        if (r->index <= index) {
            list_remove(&m->schedule.requests, r);
            member_reply_ok(r, index);
        }
        r = next;
    }
}

static bool lower(uint64_t *reach, uint64_t index)
{
    bool lowers = index < *reach;
    *reach = lowers ? index : *reach;
    return lowers;
}

/* What a server said last that it has applied; 0: it has said nothing yet. */
static uint64_t applied_by(const struct member *m, uint64_t id)
{
    const struct peer *p = member_peer_look(m, id);
    return p != NULL ? p->applied_index : 0;
}

/* The server that gets the log and has applied least of it; NULL: there is none. */
static const struct server *find_slowest(const struct member *m, uint64_t *applied)
{
    const struct server *slowest = NULL;
    for (size_t i = 0; i < m->configuration.count; i++) {
        const struct server *s = &m->configuration.servers[i];
        if (s->id == m->hard.directory_id || s->role == SERVER_SPARE) {
            continue;
        }
        uint64_t index = applied_by(m, s->id);
        if (slowest == NULL || index < *applied) {
            slowest = s;
            *applied = index;
        }
    }
    return slowest;
}

/* A slow replica is fed from the log rather than given a checkpoint, as far as
 * max_slot_wal_keep_size goes: one that never comes back must not fill the disk. */
static void hold_for_slow(struct member *m, uint64_t *reach)
{
    uint64_t applied = 0;
    const struct server *slow = find_slowest(m, &applied);
    bool exact = m->options.log_keep != MEMBER_TRAILING_ENTRIES; /* a test says how much is kept */
    /* How far that goes is known once this process has named a checkpoint. It cuts nothing before. */
    bool known = m->truncation.slot_index > 0;
    if (slow == NULL || exact || !known || m->settings.slot_size_max == 0) {
        return;
    }
    int name_size = (int)strcspn(slow->address, "@");
    bool bounded = applied + 1 < m->truncation.slot_index;
    if (lower(reach, bounded ? m->truncation.slot_index - 1 : applied)) {
        (void)snprintf(m->truncation.retained_by, sizeof m->truncation.retained_by,
                       "slow replica %.*s, at %" PRIu64 "%s", name_size, slow->address, applied,
                       bounded ? ", as far as max_slot_wal_keep_size" : "");
    }
}

/* How far the Raft log may be cut; m->truncation.retained_by says who keeps the rest. */
static uint64_t find_reach(struct member *m)
{
    uint64_t index = m->control.checkpoint_index;
    uint64_t reach = index;
    m->truncation.retained_by[0] = '\0';
    uint64_t majority = member_checkpoint_majority(m);
    if (!is_weakened(m->options.weaken, WEAKEN_CUTS) && lower(&reach, majority)) {
        (void)snprintf(m->truncation.retained_by, sizeof m->truncation.retained_by,
                       "checkpoint of a majority, at %" PRIu64, majority);
    }
    bool alone = m->configuration.count <= 1;
    if (!alone && lower(&reach, index > m->options.log_keep ? index - m->options.log_keep : 0)) {
        (void)snprintf(m->truncation.retained_by, sizeof m->truncation.retained_by,
                       "the last %" PRIu64 " entries, for slow replicas", m->options.log_keep);
    }
    hold_for_slow(m, &reach);
    if (m->settings.segments_kept > 0 && m->truncation.kept_index > 0 &&
        lower(&reach, m->truncation.kept_index - 1)) {
        (void)snprintf(m->truncation.retained_by, sizeof m->truncation.retained_by,
                       "wal_keep_segments, %" PRIu64, m->settings.segments_kept);
    }
    bool damaged = m->truncation.index_min > reach && m->truncation.index_min <= majority;
    return damaged ? m->truncation.index_min : reach; /* nobody can be fed from there */
}

static void tell_replica(struct member *m)
{
    m->truncation.pending = false;
    struct event ev = {
        .type = EVENT_CHECKPOINT,
        .index = m->control.checkpoint_index,
        .term = m->control.checkpoint_term,
        .cut = find_reach(m),
        .configuration = &m->checkpointer.frozen_configuration,
    };
    struct err e;
    if (m->replica != NULL && member_raft_step(m, &ev, &e) != ERR_OK) {
        log_warn(m->log, "raft", "checkpoint-not-taken", "reason=\"%s\"", e.text);
    }
}

/* The replica can be told of a checkpoint once, and cuts its log then: not before a
 * majority holds it, or the log would keep all of it until the next one. */
static bool tell_when_held(struct member *m)
{
    if (!m->truncation.pending || member_is_ending(m)) {
        return false;
    }
    bool held = member_checkpoint_majority(m) >= m->control.checkpoint_index;
    if (!held && !is_weakened(m->options.weaken, WEAKEN_CUTS)) {
        (void)find_reach(m); /* says who keeps it */
        return false;
    }
    tell_replica(m);
    return !member_is_ending(m);
}

static void done_finish(struct job *job)
{
    struct checkpoint_job *c = (struct checkpoint_job *)job;
    struct member *m = c->member;
    m->checkpointer.cleaning = false;
    if (!member_job_ended(m, job)) {
        mem_free(c);
        return;
    }
    if (c->code != ERR_OK) {
        fail_checkpoint(m, c);
        return;
    }
    m->checkpointer.running = false;
    log_info(m->log, "node", "checkpoint", "index=%" PRIu64 " ms=%" PRIu64 " bytes=%" PRIu64,
             c->made.index, m->now_ms - m->checkpointer.started_ms, c->made.bytes_written);
    struct hash128 hash = c->hash;
    m->checkpointer.files_left = c->made.parts_dropped > 0;
    mem_free(c);
    member_divergence_own(m, hash);
    if (member_is_ending(m)) {
        return; /* ours is not that of the others */
    }
    m->truncation.pending = true;
    (void)tell_when_held(m);
    if (member_is_ending(m)) {
        return;
    }
    member_checkpoint_cut(m);
    member_tell_progress(m);
    reply_checkpoints(m, m->control.checkpoint_index);
    member_apply_pump(m);
    member_memory_look(m);
    member_compaction_checkpointed(m);
}

/* It is what some peer asked for last, and has not got yet. */
static bool is_fetched(const struct member *m, uint64_t index)
{
    for (size_t i = 0; i < m->peers.count; i++) {
        const struct peer *p = &m->peers.items[i];
        if (p->connected && p->fetch_index == index && p->checkpoint_index < index) {
            return true;
        }
    }
    return false;
}

/* The checkpoints whose files stay: how many. Until a majority has the newest, the one before it
 * is what a node that lags is given. After that a transfer may still read it, which can begin
 * anew: a full disk does not keep it for that. A transfer that takes longer than two checkpoints
 * would begin anew for ever: one more stays for it. */
static size_t choose_kept(struct member *m, uint64_t keep[KEEP_CHECKPOINTS])
{
    uint64_t index = m->control.checkpoint_index;
    bool given = m->replica != NULL && member_checkpoint_majority(m) < index;
    bool full = m->disk_space.low || member_checkpoint_lacks_room(m);
    if (m->checkpointer.index_previous == index || (full && !given)) {
        m->checkpointer.index_previous = 0;
    }
    if (full || !is_fetched(m, m->checkpointer.index_fetched)) {
        m->checkpointer.index_fetched = 0;
    }
    const uint64_t kept[KEEP_CHECKPOINTS] = {index, m->checkpointer.index_previous,
                                             m->checkpointer.index_fetched};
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
    m->truncation.slot_index = c->slot_index;
    m->truncation.kept_index = c->kept_index;
    /* Parts that come in belong to no checkpoint yet. */
    c->keep_count = m->snapshot.install == NULL ? choose_kept(m, c->keep) : 0;
    /* Who gets as far as another checkpoint by the log needs none of a peer. */
    c->forget = m->snapshot.install == NULL &&
                m->checkpointer.started_ms > m->snapshot.install_ended_ms &&
                !member_part_repair_is_due(m);
    m->checkpointer.cleaning = c->keep_count > 0;
    member_submit(m, job, LANE_APPLY, work_finish, done_finish);
}

static void name(struct member *m, struct checkpoint_job *c)
{
    if (!is_fetched(m, m->checkpointer.index_fetched)) {
        m->checkpointer.index_fetched = m->checkpointer.index_previous;
    }
    m->checkpointer.index_previous = m->control.checkpoint_index;
    m->control.checkpoint_index = c->made.index;
    m->control.checkpoint_term = c->made.term;
    m->checkpointer.durable_configuration = m->checkpointer.frozen_configuration;
    m->control.checkpoint_time_ms = c->time_ms;
    m->control.checkpoint_duration_ms = m->now_ms - m->checkpointer.started_ms;
    m->control.checkpoint_bytes = c->made.bytes_written;
    if (m->state == MEMBER_STANDALONE) {
        m->control.local_applied = c->made.index;
    }
    c->control = m->control;
    c->slot_segments = m->settings.slot_size_max / m->control.segment_size;
    c->kept_segments = m->settings.segments_kept;
    member_submit(m, &c->job, LANE_LOG, work_name, done_name);
}

/* --- the pace --- */

/* Somebody waits for the end: a request, a stop, a change of level, a full disk, here or of a peer,
 * the next checkpoint, a checkpoint of a peer that is to be put in place of the state, a repair that
 * may find there what it lacks, a start that would miss what only memory has. */
static bool is_awaited(const struct member *m)
{
    const struct entry_queue *q = &m->apply.queue;
    bool next = m->now_ms >= m->schedule.next_ms ||
                (q->head < q->count && member_is_checkpoint(q->items[q->head]));
    return next || m->schedule.requests.first != NULL || m->stop.requested ||
           m->snapshot.install != NULL || m->level != NULL || m->disk_space.low ||
           member_disk_space_of_peer_is_low(m) || m->repair.protocol != NULL ||
           m->schedule.index_needed > m->control.checkpoint_index;
}

static uint64_t share(uint64_t part, uint64_t whole)
{
    return whole == 0 || part >= whole ? ALL : part * ALL / whole;
}

/* How much of the writing has to be done by now, in thousandths: by time, and
 * well before memory or log would have to ask for the next checkpoint. */
static uint64_t work_due(const struct member *m)
{
    const struct member_settings *s = &m->settings;
    uint64_t target = s->completion_target;
    size_t memory = tsdb_memory_size(m->db);
    uint64_t grown =
        memory > m->checkpointer.frozen_size ? memory - m->checkpointer.frozen_size : 0;
    uint64_t room = s->memory_size_max > m->checkpointer.frozen_size
                        ? s->memory_size_max - m->checkpointer.frozen_size
                        : 0;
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
    /* Beside the cleaning no part may get its name: it would not be known as needed. */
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
        m->checkpointer.blocked = c; /* for the part to be refilled, or for a newer checkpoint */
        member_damage_seen(m);
    } else if (c->code == ERR_NO_SPACE && !is_weakened(m->options.weaken, WEAKEN_ROOM)) {
        wait_for_room(m, c);
    } else if (c->code != ERR_OK) {
        fail_checkpoint(m, c);
    } else if (c->whole) {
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
    c->tries = c->spare ? c->tries : 0; /* others may come back at any time */
    member_checkpoint_resume(m);
}

bool member_checkpoint_lacks_room(const struct member *m)
{
    return m->checkpointer.blocked != NULL && m->checkpointer.blocked->code == ERR_NO_SPACE;
}

void member_checkpoint_close(struct member *m)
{
    m->checkpointer.index_previous =
        0; /* where a checkpoint of a peer is put in place, all of ours go */
    m->checkpointer.index_fetched = 0;
    if (m->checkpointer.blocked != NULL || m->checkpointer.paused != NULL) {
        mem_free(m->checkpointer.blocked);
        mem_free(m->checkpointer.paused);
        m->checkpointer.blocked = NULL;
        m->checkpointer.paused = NULL;
        m->checkpointer.running = false;
    }
}

void member_checkpoint_frozen(struct member *m)
{
    CHECK(!m->checkpointer.running);
    m->checkpointer.running = true;
    if (m->truncation
            .pending) { /* no majority has the last one yet: as far as it has an older one */
        tell_replica(m);
        member_checkpoint_cut(m);
    }
    m->checkpointer.started_ms = m->now_ms;
    m->schedule.next_ms = m->now_ms + m->settings.checkpoint_interval_ms;
    m->schedule.retry_ms = 0;
    m->checkpointer.frozen_size = tsdb_memory_size(m->db);
    m->checkpointer.frozen_configuration = m->committed;
    struct checkpoint_job *c = mem_zalloc(sizeof *c);
    c->member = m;
    m->checkpointer.paused = c;
    member_checkpoint_resume(m);
}

/* --- cutting --- */

static int compare_falling(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a;
    uint64_t y = *(const uint64_t *)b;
    return x < y ? 1 : x > y ? -1 : 0;
}

/* Voters that hold the very checkpoint that 'p' has are a majority, whatever ours says. */
static bool is_of_majority(const struct member *m, const struct peer *p)
{
    size_t same = 0;
    for (size_t i = 0; i < m->configuration.count; i++) {
        const struct server *s = &m->configuration.servers[i];
        const struct peer *q = member_peer_look(m, s->id);
        same += s->role == SERVER_VOTER && q != NULL &&
                        q->checkpoint_index == p->checkpoint_index &&
                        hash128_equal(q->checkpoint_hash, p->checkpoint_hash)
                    ? 1
                    : 0;
    }
    return same > configuration_voters(&m->configuration) / 2;
}

uint64_t member_checkpoint_majority(const struct member *m)
{
    uint64_t held[LIMIT_NODES_MAX];
    size_t count = 0;
    for (size_t i = 0; i < m->configuration.count; i++) {
        const struct server *s = &m->configuration.servers[i];
        if (s->role != SERVER_VOTER) {
            continue;
        }
        const struct peer *p = member_peer_look(m, s->id);
        held[count] = s->id == m->hard.directory_id ? m->control.checkpoint_index : 0;
        if (p != NULL && (!p->differs || is_of_majority(m, p))) {
            held[count] = p->checkpoint_index;
        }
        count++;
    }
    if (count == 0) {
        return 0;
    }
    qsort(held, count, sizeof held[0], compare_falling);
    uint64_t majority = held[count / 2];
    return majority < m->control.checkpoint_index ? majority : m->control.checkpoint_index;
}

struct cut_job {
    struct job job;
    struct member *member;
    enum storage_log log;
    uint64_t index;
    uint64_t term;
    bool no_room; /* a log that ends below the cut begins anew, in another segment */
};

static void work_cut(struct job *job)
{
    struct cut_job *c = (struct cut_job *)job;
    struct storage *s = c->member->storage;
    struct wal *w = storage_wal(s, c->log);
    struct err e;
    c->no_room = false;
    if (w == NULL || storage_failed(s) != NULL || c->index < wal_index_first(w)) {
        return;
    }
    enum err_code code = wal_cut(w, c->index, c->term, &e);
    c->no_room = code == ERR_NO_SPACE;
    if (code != ERR_OK && !c->no_room) {
        (void)storage_fail(s, &e);
    }
}

static void done_cut(struct job *job)
{
    struct cut_job *c = (struct cut_job *)job;
    if (member_job_ended(c->member, job) && c->no_room) {
        member_disk_space_wait(c->member, job);
        return;
    }
    mem_free(c);
}

static void submit_cut(struct member *m, enum storage_log log, uint64_t index, uint64_t term)
{
    struct cut_job *c = mem_zalloc(sizeof *c);
    c->member = m;
    c->log = log;
    c->index = index;
    c->term = term;
    member_submit(m, &c->job, LANE_LOG, work_cut, done_cut);
}

void member_checkpoint_cut(struct member *m)
{
    uint64_t index = m->control.checkpoint_index;
    if (storage_has(m->storage, STORAGE_LOCAL)) {
        submit_cut(m, STORAGE_LOCAL, index, m->control.checkpoint_term);
    }
    if (m->replica == NULL) {
        return;
    }
    /* The replica still feeds followers from what is above its own cut. */
    uint64_t term = 0;
    uint64_t first = replica_status(m->replica).first_index;
    if (first > 1 && replica_term_at(m->replica, first - 1, &term)) {
        submit_cut(m, STORAGE_RAFT, first - 1, term);
    }
}

/* --- cleaning between two checkpoints --- */

static void work_clean(struct job *job)
{
    struct checkpoint_job *c = (struct checkpoint_job *)job;
    c->code = tsdb_clean(c->member->db, c->keep, c->keep_count, &c->err);
}

static void done_clean(struct job *job)
{
    struct checkpoint_job *c = (struct checkpoint_job *)job;
    struct member *m = c->member;
    m->checkpointer.cleaning = false;
    bool go = member_job_ended(m, job);
    if (go && c->code == ERR_CORRUPT) {
        log_warn(m->log, "node", "nothing-removed", "checkpoint=%" PRIu64 " reason=\"%s\"",
                 c->keep[0], c->err.text);
        m->checkpointer.files_left = true; /* the next checkpoint has a manifest of its own */
    } else if (go && c->code != ERR_OK) {
        fail_checkpoint(m, c);
        return;
    }
    mem_free(c);
    if (go) {
        member_checkpoint_resume(m);
    }
}

/* What a scan kept past the last checkpoint is needed by nobody once it has ended. On a full disk
 * no other checkpoint may come that removes it: nothing changes, or that one waits for room. */
static void clean_for_room(struct member *m)
{
    bool full = m->disk_space.low || member_checkpoint_lacks_room(m);
    bool writing = m->checkpointer.running && m->checkpointer.blocked == NULL;
    if (!full || writing || m->checkpointer.cleaning || m->snapshot.install != NULL ||
        m->db == NULL || m->control.checkpoint_index == 0 || m->now_ms < m->checkpointer.clean_ms) {
        return;
    }
    m->checkpointer.clean_ms = m->now_ms + MEMBER_ROOM_CHECKPOINT_MS;
    struct checkpoint_job *c = mem_zalloc(sizeof *c);
    c->member = m;
    c->keep_count = choose_kept(m, c->keep);
    m->checkpointer.cleaning = true;
    member_submit(m, &c->job, LANE_APPLY, work_clean, done_clean);
}

/* --- when --- */

bool member_may_propose(const struct member *m)
{
    if (m->state == MEMBER_STANDALONE) {
        return m->standalone.ready;
    }
    return m->replica != NULL && m->formed && replica_status(m->replica).leader_ready;
}

void member_checkpoint_body(const struct member *m, struct buf *out)
{
    uint64_t merge_index = member_compaction_that_joins(m);
    wire_put_uint(out, 1, merge_index == 0 ? 1 : 0);
    wire_put_uint(out, 3, merge_index);
    struct tsdb_damage lost[TSDB_DAMAGE_MAX];
    size_t count = member_part_repair_lost(m, lost);
    for (size_t i = 0; i < count; i++) {
        wire_put_str(out, 2, lost[i].file.name);
    }
}

void member_checkpoint_propose(struct member *m)
{
    struct buf body = {0};
    member_checkpoint_body(m, &body);
    member_propose_own(m, COMMAND_CHECKPOINT, buf_bytes(&body));
    buf_deinit(&body);
    m->schedule.index_proposed = member_last_proposed(m);
}

/* The disk has lost what memory still has: that is to be in a checkpoint of at least 'index'. */
void member_checkpoint_need(struct member *m, uint64_t index)
{
    m->schedule.index_needed = index > m->schedule.index_needed ? index : m->schedule.index_needed;
}

/* Log that was kept for a slow replica, or that the process before this one had no time to cut:
 * it goes with the next checkpoint, though nothing has changed. */
static bool may_cut_more(struct member *m)
{
    return m->replica != NULL && find_reach(m) >= replica_status(m->replica).first_index;
}

/* Files are there that the next one removes. */
static bool leaves_files(const struct member *m)
{
    return m->checkpointer.files_left ||
           (m->checkpointer.index_fetched != 0 && !is_fetched(m, m->checkpointer.index_fetched));
}

/* Looked at anew each time: a proposal that was lost takes no wish with it. */
static bool is_due(struct member *m)
{
    if (m->schedule.requests.first != NULL) {
        return true; /* nothing was proposed for it yet, or that was refused */
    }
    if (m->schedule.index_needed > m->control.checkpoint_index &&
        m->schedule.index_needed <= m->applied_index + 1) {
        return true; /* only memory has it: a start would miss it */
    }
    bool merged = member_compaction_is_whole(m) && member_compaction_that_joins(m) != 0;
    bool changed =
        m->schedule.index_changed > m->control.checkpoint_index || merged || leaves_files(m);
    bool full = member_disk_space_wants_checkpoint(m);
    bool grown = full || tsdb_memory_size(m->db) > m->settings.memory_size_max / 2;
    changed = changed || (full && may_cut_more(m));
    if (changed && (grown || m->now_ms >= m->schedule.next_ms)) {
        return true;
    }
    /* It is to be cut, whatever is in it, and still grows while that is written. */
    uint64_t size_due = m->settings.wal_size_max / (ALL + m->settings.completion_target) * ALL;
    return m->schedule.log_size > size_due && m->applied_index > m->control.checkpoint_index + 1;
}

/* Whether to try again what waits for room. A stop waits for it, and not for long. */
static bool is_time_again(struct member *m)
{
    struct space_backoff *retry = &m->checkpointer.blocked->retry;
    return space_backoff_look(retry, m->now_ms, m->disk_space.measured.free) ||
           (m->stop.requested && m->now_ms >= retry->failed_ms + RETRY_MS);
}

void member_checkpoint_tick(struct member *m)
{
    if (tell_when_held(m)) {
        member_checkpoint_cut(m);
    }
    clean_for_room(m);
    if (member_checkpoint_lacks_room(m) && is_time_again(m)) {
        member_checkpoint_again(m);
    }
    member_checkpoint_resume(m);
    if (m->db == NULL || m->checkpointer.running || m->level != NULL) {
        return;
    }
    if (!member_may_propose(m)) {
        member_checkpoints_lost(m);
        return;
    }
    if (m->stop.requested || m->membership.removed_count > 0) {
        return;
    }
    if (m->schedule.next_ms == 0) {
        m->schedule.next_ms = m->now_ms + m->settings.checkpoint_interval_ms;
    }
    if (!is_due(m) || m->now_ms < m->schedule.retry_ms ||
        member_is_open(m, m->schedule.index_proposed)) {
        return;
    }
    m->schedule.retry_ms = m->now_ms + RETRY_MS;
    m->schedule.disk_full_ms = m->now_ms + MEMBER_ROOM_CHECKPOINT_MS;
    member_checkpoint_propose(m);
}

void member_checkpoint(struct member *m, struct member_request *r)
{
    member_start_request(m, r);
    if (member_is_ending(m) || !member_may_propose(m)) {
        member_reply_error(r, ERR_UNAVAILABLE, "%s",
                           member_why_not_here(m, "a checkpoint is made by the leader: ask it"));
        return;
    }
    r->index = m->applied_index + 1; /* the next one holds at least what is applied now */
    list_push(&m->schedule.requests, r);
    if (member_checkpoint_lacks_room(m)) {
        member_checkpoint_again(m); /* whoever asks may just have made some */
    }
    member_checkpoint_resume(m);
    /* One that is open has all that is applied now. What is asked for during a change of the level,
     * or while one is written, is proposed after it: changes behind it would wait for both. */
    if (m->level == NULL && !m->checkpointer.running &&
        !member_is_open(m, m->schedule.index_proposed)) {
        member_checkpoint_propose(m);
    }
}

void member_checkpoints_lost(struct member *m)
{
    member_reply_list(&m->schedule.requests, ERR_UNAVAILABLE, "this node no longer leads: retry");
}
