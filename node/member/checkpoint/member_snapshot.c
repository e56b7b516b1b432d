/* SPDX-License-Identifier: Apache-2.0 */
/* Installs a snapshot. The node that needs it pulls the manifest from the peer
 * that offered the checkpoint, then the missing parts, chunk by chunk, from any
 * node that has them. The sender keeps no state (member_snapshot_send.c), so a
 * transfer resumes after a crash of either side. The sender also sets the rate,
 * because the receiver's settings are outdated until the install ends.
 *
 *   MANIFEST ──► FILES ──► SWAP (waits for open scans and a checkpoint of ours)
 *      │            │         └─► control file ─► log ─► state opened ─► done
 *      └────────────┴── no peer has it any more ─► abandoned */
#include "node/member/checkpoint/member_snapshot.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/crc32c.h"
#include "node/cluster/bootstrap.h"
#include "node/member/kept/member_kept.h"
#include "node/member/member_internal.h"
#include "proto/tidemark/peer/v1/peer.pb-c.h"
#include "tsdb/checkpoint/install.h"
#include "tsdb/checkpoint/manifest.h"

enum {
    ASK_AGAIN_MS = 1000,
    /* If a peer sends other messages but no response for this long, another peer is asked. */
    SILENT_MS = 5000,
    /* After this many corrupt files from a peer, it is notified and no longer asked. */
    BAD_FILES_MAX = 2,
    SPACE_MARGIN_SIZE = 64 * LIMIT_KIB, /* for directories and the last blocks of files */
};

enum install_state { INSTALL_MANIFEST, INSTALL_FILES, INSTALL_SWAP, INSTALL_SWAPPING };

struct install {
    enum install_state state;
    uint64_t peer;  /* the peer that offered the checkpoint */
    uint64_t giver; /* the peer that the current file is fetched from; 0: none yet */
    /* Peers to avoid: they lack a file, sent a corrupt one, or do not respond. */
    uint64_t refused[MEMBER_PEERS_MAX];
    size_t refused_count;
    uint64_t index;
    uint64_t term;
    bool for_repair;
    bool for_space; /* see member_install_for_space() */
    struct install_space space;
    uint64_t token;  /* identifies the outstanding request, also across resends; 0: none */
    uint64_t ask_ms; /* when to send or resend the request */
    /* When 'giver' last responded; if in the future, the earliest time to ask it again. */
    uint64_t heard_ms;
    uint64_t told_ms; /* when 'peer' was last told that the install is still running */
    bool job_out;
    /* Waiting, usually for disk space; the job is resubmitted at ask_ms without a chunk. */
    bool waits;
    bool abandoned; /* free the install when its job ends */
    struct buf manifest;
    uint64_t manifest_size; /* 0 until its first chunk has arrived */
    struct tsdb_install *files;
    struct tsdb_file file;
    struct tsdb_file upcoming[FETCH_AHEAD_CHUNKS_MAX]; /* the files after 'file' */
    size_t upcoming_count;
    struct tsdb_install_progress progress;
    unsigned bad; /* complete files from 'giver' whose hash was wrong */
    uint64_t offset;
    uint64_t bytes;
    uint64_t started_ms;
    uint64_t time_ms; /* when the last file arrived, since 1970 */
};

struct install_job {
    struct job job;
    struct member *member;
    struct install *install;
    struct buf data;     /* the received chunk; empty: continue with the files already on disk */
    struct tsdb *in_use; /* the current tsdb, whose parts the install may reuse; or NULL */
    bool more;
    bool bad; /* the file is complete, but its hash is wrong */
    /* Set once all files have arrived. The job has its own copies, because the loop reads those in
     * struct install meanwhile. */
    uint64_t index;
    uint64_t term;
    uint64_t time_ms;
    struct control control;
    struct log_map map;  /* summary of the Raft log after the snapshot is in place */
    struct hash128 hash; /* hash of the new manifest */
    struct tsdb *before; /* the state that is replaced */
    struct kept_plan kept;
    struct tsdb *db;
    enum err_code code;
    struct err err;
};

void member_install_start(struct member *m, uint64_t peer_id, uint64_t index, uint64_t term,
                          bool for_repair)
{
    member_install_close(m);
    struct install *t = mem_zalloc(sizeof *t);
    t->state = INSTALL_MANIFEST;
    t->peer = peer_id;
    t->giver = peer_id;
    t->index = index;
    t->term = term;
    t->for_repair = for_repair;
    t->started_ms = m->now_ms;
    t->heard_ms = m->now_ms;
    m->snapshot.install = t;
    member_apply_clear(m);
    member_set_message(m, "installing a snapshot at index %" PRIu64 " from a peer", index);
}

void member_install_for_space(struct member *m, uint64_t peer_id, uint64_t index, uint64_t term,
                              struct install_space space)
{
    CHECK(m->replica == NULL);
    member_install_start(m, peer_id, index, term, false);
    m->snapshot.install->for_space = true;
    m->snapshot.install->space = space;
}

void member_install_close(struct member *m)
{
    struct install *t = m->snapshot.install;
    if (t == NULL) {
        return;
    }
    m->snapshot.install_ended_ms = m->now_ms;
    if (t->job_out) {
        /* The job in flight still uses the install, and frees it when it ends. */
        t->abandoned = true;
        m->snapshot.install = NULL;
        return;
    }
    tsdb_install_close(t->files);
    buf_deinit(&t->manifest);
    mem_free(t);
    m->snapshot.install = NULL;
}

bool member_install_swaps(const struct member *m)
{
    return m->snapshot.install != NULL && m->snapshot.install->state == INSTALL_SWAPPING;
}

bool member_install_drop(struct member *m)
{
    if (member_install_swaps(m)) {
        return false;
    }
    member_install_close(m);
    return true;
}

static void ask(struct member *m, struct install *t)
{
    Tidemark__Peer__V1__FetchQuestion question;
    tidemark__peer__v1__fetch_question__init(&question);
    if (t->token == 0) {
        t->token = member_next_token(m);
    }
    t->ask_ms = m->now_ms + ASK_AGAIN_MS;
    question.token = t->token;
    question.index = t->index;
    question.size_max = LIMIT_CHUNK_SIZE_MAX;
    /* Later chunks must come from the same manifest as the first. */
    question.for_repair = t->for_repair && t->manifest.size == 0;
    if (t->state == INSTALL_FILES) {
        question.file = t->file.name;
        question.offset = t->offset;
    } else {
        question.offset = t->manifest.size;
    }
    const struct fetch_plan plan = {t->state == INSTALL_FILES ? t->file.size : t->manifest_size,
                                    t->upcoming, t->upcoming_count};
    fetch_ahead_ask(m, FETCH_FOR_SNAPSHOT, t->giver, &question, &plan);
}

/* Tells the leader periodically that the install is still running. A leader that gets no fetch
 * requests assumes that the install has ended, and resumes sending entries. */
static void tell_peer(struct member *m, struct install *t)
{
    if (t->for_repair || m->now_ms < t->told_ms + ASK_AGAIN_MS) {
        return;
    }
    t->told_ms = m->now_ms;
    Tidemark__Peer__V1__FetchQuestion question;
    tidemark__peer__v1__fetch_question__init(&question);
    question.index = t->index;
    member_send_question(m, t->peer, &question);
}

/* Gives up an install whose checkpoint is unavailable. The replica restarts from disk and asks its
 * leader again. A log repair looks for another source instead. */
static void abandon(struct member *m, const char *why)
{
    bool for_repair = m->snapshot.install->for_repair;
    bool for_space = m->snapshot.install->for_space;
    log_warn(m->log, "node", "install-abandoned", "index=%" PRIu64 " reason=\"%s\"",
             m->snapshot.install->index, why);
    member_install_close(m);
    if (for_repair) {
        member_repair_installed(m, 0, 0);
    } else if (for_space || (m->state == MEMBER_RUNNING && member_raft_stop(m))) {
        member_raft_load(m);
    }
}

/* Tells the sending peer that a file arrived corrupt, so that it checks its own copy. */
static void report_corrupt(struct member *m, const struct install *t)
{
    Tidemark__Peer__V1__FetchQuestion question;
    tidemark__peer__v1__fetch_question__init(&question);
    char name[TSDB_NAME_SIZE];
    memcpy(name, t->file.name, sizeof name);
    question.file = name;
    question.bad = true;
    member_send_question(m, t->giver, &question);
}

/* --- choosing the source peer --- */

static bool is_refused(const struct install *t, uint64_t id)
{
    for (size_t i = 0; i < t->refused_count; i++) {
        if (t->refused[i] == id) {
            return true;
        }
    }
    return false;
}

/* Chooses the peer to fetch from, or returns 0 if none is left. The first choice is a peer with
 * this checkpoint or a later one, which shares most of its parts. Next is the peer that offered the
 * checkpoint, which as leader is busy enough. A read replica may be slow, and comes last. */
static uint64_t find_giver(const struct member *m, const struct install *t)
{
    uint64_t last = 0;
    for (size_t i = 0; i < m->peers.count; i++) {
        const struct peer *p = &m->peers.items[i];
        if (!p->connected || p->cluster_id != member_hard(m)->cluster_id || is_refused(t, p->id)) {
            continue;
        }
        if (p->id == t->peer) {
            last = p->id;
        } else if (p->checkpoint_index >= t->index && member_is_read_replica(m, p->id)) {
            last = last != 0 ? last : p->id;
        } else if (p->checkpoint_index >= t->index) {
            return p->id;
        }
    }
    return last;
}

/* Requests the current file from the same peer as before, or from the next one if that peer is
 * unusable. */
static void request_current_file(struct member *m, struct install *t)
{
    if (t->giver == 0 || is_refused(t, t->giver) || !member_peer_connected(m, t->giver)) {
        t->giver = find_giver(m, t);
        t->heard_ms = m->now_ms;
        t->bad = 0;
    }
    if (t->giver == 0) {
        abandon(m, "no reachable node still has all of its parts");
        return;
    }
    ask(m, t);
}

static void refuse(struct install *t)
{
    if (t->refused_count < MEMBER_PEERS_MAX) {
        t->refused[t->refused_count++] = t->giver;
    }
    t->giver = 0;
}

static struct install_job *new_job(struct member *m)
{
    struct install_job *j = mem_zalloc(sizeof *j);
    j->member = m;
    j->install = m->snapshot.install;
    m->snapshot.install->job_out = true;
    return j;
}

/* Returns false if the install was abandoned or the member is stopping. The caller must then only
 * free the job. */
static bool install_job_ended(struct install_job *j)
{
    struct member *m = j->member;
    bool go = member_job_ended(m, &j->job);
    j->install->job_out = false;
    if (j->install->abandoned) {
        tsdb_install_close(j->install->files);
        buf_deinit(&j->install->manifest);
        mem_free(j->install);
        return false;
    }
    return go;
}

static void free_job(struct install_job *j)
{
    buf_deinit(&j->data);
    mem_free(j);
}

static void work_files(struct job *job)
{
    struct install_job *j = (struct install_job *)job;
    struct install *t = j->install;
    struct storage *s = j->member->storage;
    if (t->files == NULL) {
        const struct tsdb_install_options options = {
            .io = storage_io(s),
            .dir = storage_tsdb_dir(s),
            .index = t->index,
            .manifest = buf_bytes(&t->manifest),
            .db = j->in_use,
            .stop = &j->member->stop.closed,
        };
        j->code = tsdb_install_begin(&options, &t->files, &j->err);
    } else if (j->data.size == 0) {
        j->code = tsdb_install_again(t->files, &j->err);
    } else {
        j->code =
            tsdb_install_chunk(t->files, t->file.name, t->offset, buf_bytes(&j->data), &j->err);
        j->bad = j->code == ERR_CORRUPT;
        if (j->bad) {
            j->code = ERR_OK; /* that file is fetched again from its start */
        }
    }
    if (j->code == ERR_OK) {
        j->more = tsdb_install_next(t->files, &t->file, &t->offset);
    }
    if (j->more && (t->offset == 0 || j->data.size == 0)) {
        t->upcoming_count = tsdb_install_upcoming(t->files, t->upcoming, FETCH_AHEAD_CHUNKS_MAX);
    }
    if (j->code == ERR_OK && !j->more) {
        j->code = tsdb_install_finish(t->files, &j->index, &j->term, &j->err);
        j->time_ms = (uint64_t)io_wall_us(storage_io(s)) / 1000;
    }
}

/* Whether the peer would now offer a newer checkpoint, which a drop may have made small enough. */
static bool is_superseded(const struct member *m, const struct install *t)
{
    const struct peer *p = member_peer_find(m, t->peer);
    return p != NULL && p->checkpoint_index > t->index && member_checkpoint_is_of_majority(m, p);
}

/* Schedules a retry when the disk is full (safety-rules.md H1) or a local file has vanished. An
 * install without a file list has not begun yet, and is abandoned instead. So is one for which the
 * replica was stopped, because the node must vote, and one that is superseded. The next install
 * reuses the fetched parts that it needs, and removes the others. */
static void wait_for_space(struct member *m, struct install *t, const char *why)
{
    if (t->files == NULL || t->for_space || is_superseded(m, t)) {
        abandon(m, why);
        return;
    }
    if (log_news_take(&m->news, m->now_ms, t->index, "install-waits")) {
        log_warn(m->log, "node", "install-waits", "index=%" PRIu64 " reason=\"%s\"", t->index, why);
    }
    t->token = 0;
    t->waits = true;
    t->ask_ms = m->now_ms + ASK_AGAIN_MS;
}

static void take_progress(struct member *m, struct install *t, const struct install_job *j)
{
    t->progress = tsdb_install_progress(t->files);
    if (j->bad && t->bad++ == BAD_FILES_MAX) {
        report_corrupt(m, t);
        refuse(t);
    }
}

/* Abandons an install for space that does not fit, before it has fetched a part. */
static bool refuse_if_too_large(struct member *m, const struct install *t)
{
    if (!t->for_space || t->state != INSTALL_MANIFEST) {
        return false;
    }
    struct tsdb_install_progress p = tsdb_install_progress(t->files);
    uint64_t size = p.size - p.size_done + t->manifest.size + t->space.extra + SPACE_MARGIN_SIZE;
    if (size <= t->space.free) {
        return false;
    }
    struct err e;
    member_relief_refused(m, t->index, size);
    (void)member_disk_space_refuse_snapshot(m, t->space.free, &e);
    abandon(m, e.text);
    return true;
}

static void done_files(struct job *job)
{
    struct install_job *j = (struct install_job *)job;
    struct member *m = j->member;
    if (j->in_use != NULL) {
        member_view_closed(m);
    }
    if (install_job_ended(j)) {
        struct install *t = m->snapshot.install;
        /* Restart the response timeout, since no request was outstanding during the job. */
        t->heard_ms = m->now_ms;
        if (j->code == ERR_NO_SPACE) {
            member_kept_give_way(m);
        }
        if (j->code == ERR_CORRUPT || j->code == ERR_NOT_FOUND) {
            abandon(m, j->err.text);
        } else if (j->code == ERR_NO_SPACE || j->code == ERR_STATE) {
            wait_for_space(m, t, j->err.text);
        } else if (j->code != ERR_OK) {
            member_fail(m, "snapshot from a peer: %s", j->err.text);
        } else if (refuse_if_too_large(m, t)) {
            CHECK(!member_is_installing(m));
        } else if (j->more) {
            if (t->state != INSTALL_FILES) {
                t->giver = 0;
            }
            t->state = INSTALL_FILES;
            take_progress(m, t, j);
            request_current_file(m, t);
        } else if (t->for_space && t->term != 0 && t->term != j->term) {
            abandon(m, "it contradicts a committed entry"); /* the replica handles that (A12) */
        } else {
            t->state = INSTALL_SWAP;
            t->index = j->index;
            t->term = j->term;
            t->time_ms = j->time_ms;
            take_progress(m, t, j);
        }
    }
    free_job(j);
}

static void submit_files(struct member *m, struct install_job *j)
{
    if (j->install->files == NULL && member_may_view(m)) {
        j->in_use = m->db;
        member_view_opened(m); /* keeps the tsdb from being replaced during the job */
    }
    member_submit(m, &j->job, LANE_POOL, work_files, done_files);
}

/* Whether the response carries the requested data. If not, this asks another peer or abandons the
 * install. */
static bool is_response(struct member *m, struct install *t,
                        const Tidemark__Peer__V1__FetchAnswer *answer)
{
    bool manifest = t->state == INSTALL_MANIFEST;
    bool fits = manifest ? answer->index >= t->index && answer->file_size <= LIMIT_MANIFEST_SIZE_MAX
                         : answer->file_size == t->file.size;
    if (!answer->gone && fits && answer->data.len > 0) {
        return true;
    }
    if (manifest) {
        abandon(m, "the peer no longer has it");
    } else {
        refuse(t);
        request_current_file(m, t);
    }
    return false;
}

void member_fetch_response(struct member *m, uint64_t peer_id,
                           const Tidemark__Peer__V1__FetchAnswer *answer)
{
    struct install *t = m->snapshot.install;
    if (member_part_repair_response(m, peer_id, answer) ||
        member_manifest_repair_response(m, peer_id, answer)) {
        return;
    }
    if (t == NULL || t->token == 0 || answer->token != t->token || t->giver != peer_id) {
        return;
    }
    t->token = 0;
    /* The tick repeats the request then, unless this response has usable data. */
    t->ask_ms = m->now_ms + answer->wait_ms;
    t->heard_ms = t->ask_ms;
    struct bytes data = bytes_of(answer->data.data, answer->data.len);
    if (answer->wait_ms > 0 || !is_response(m, t, answer) || crc32c_bytes(data) != answer->crc) {
        return;
    }
    t->bytes += data.size;
    if (t->state == INSTALL_MANIFEST) {
        t->index = answer->index;
        t->manifest_size = answer->file_size;
        buf_put_bytes(&t->manifest, data);
        if (t->manifest.size < answer->file_size) {
            ask(m, t);
            return;
        }
    }
    if (t->state == INSTALL_MANIFEST && member_checkpoint_is_cleaning(m)) {
        t->waits = true; /* the tick resumes the install after the cleanup */
        return;
    }
    struct install_job *j = new_job(m);
    if (t->state == INSTALL_FILES) {
        buf_put_bytes(&j->data, data);
    }
    submit_files(m, j);
}

/* --- replacing the log and the state with the snapshot --- */

static enum err_code swap_log(struct install_job *j, struct err *e)
{
    struct storage *s = j->member->storage;
    struct wal *w = storage_wal(s, STORAGE_RAFT);
    uint64_t index = j->control.checkpoint_index;
    uint64_t term = j->control.checkpoint_term;
    uint32_t version = manifest_cluster_version(buf_bytes(&j->install->manifest));
    enum err_code code = storage_require_version(s, version, e);
    if (code == ERR_OK) {
        code = storage_put_control(s, &j->control, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    struct log_map map;
    log_map_take(&map, w);
    struct log_view view = log_map_view(&map);
    bool keep =
        (j->install->for_repair || j->install->for_space) && repair_keeps_later(&view, index, term);
    log_map_deinit(&map);
    return keep ? wal_cut(w, index, term, e) : wal_supersede(w, index, term, e);
}

static void work_swap_log(struct job *job)
{
    struct install_job *j = (struct install_job *)job;
    struct storage *s = j->member->storage;
    j->code = storage_failed(s) == NULL ? swap_log(j, &j->err) : ERR_OK;
    if (j->code == ERR_NO_SPACE) {
        return;
    }
    if (j->code != ERR_OK) {
        (void)storage_fail(s, &j->err);
    }
    log_map_take(&j->map, storage_wal(s, STORAGE_RAFT));
}

/* Opens the tsdb from the installed snapshot, and deletes the older checkpoints at once, except
 * those kept for RESTORE. They are useless, since the control file names the new one and the log
 * begins after it. Another snapshot may arrive before a local checkpoint would remove them. */
static void work_swap_state(struct job *job)
{
    struct install_job *j = (struct install_job *)job;
    struct member *m = j->member;
    struct tsdb_options options = {
        .io = storage_io(m->storage),
        .log = m->log,
        .dir = storage_tsdb_dir(m->storage),
        .checkpoint_index = j->control.checkpoint_index,
        .weaken = m->options.weaken_state,
        .cold = m->options.tier.cold,
        .tier_weaken = m->options.weaken_tier,
        .key_cache_size = member_memory_key_cache_size(m),
    };
    tsdb_close(j->before);
    j->code = tsdb_open(&options, &j->db, &j->err);
    if (j->code == ERR_OK) {
        j->code = tsdb_clean_keeping(j->db, &options.checkpoint_index, 1, &j->kept, &j->err);
    }
    if (j->code != ERR_OK) {
        tsdb_close(j->db);
        j->db = NULL;
    }
    j->hash = member_manifest_hash(m, options.checkpoint_index);
}

static void installed(struct member *m, const struct install *t)
{
    uint64_t index = t->index;
    uint64_t term = t->term;
    bool for_repair = t->for_repair;
    bool for_space = t->for_space;
    log_info(m->log, "node", "installed", "index=%" PRIu64 " bytes=%" PRIu64, index, t->bytes);
    member_install_close(m);
    member_set_message(m, "%s", "");
    member_settings_applied(m);
    member_resolve_installed(m, index);
    if (m->bootstrap.protocol != NULL) {
        bootstrap_set_holds_entries(m->bootstrap.protocol);
    }
    if (for_repair) {
        member_repair_installed(m, index, term);
    } else if (for_space) {
        member_raft_load(m);
    } else {
        struct event ev = {.type = EVENT_INSTALLED, .index = index, .term = term};
        (void)member_raft_step(m, &ev, NULL);
    }
}

static void done_swap_state(struct job *job)
{
    struct install_job *j = (struct install_job *)job;
    struct member *m = j->member;
    bool go = install_job_ended(j);
    member_kept_cleaned(m, &j->kept);
    if (j->code == ERR_OK) {
        member_apply_set_state(m, j->db);
        if (go) {
            member_load_state(m);
            member_divergence_forget(m);
            member_divergence_own(m, j->hash);
        }
    }
    if (go && j->code != ERR_OK) {
        member_fail(m, "snapshot from a peer: %s", j->err.text);
    } else if (go && !member_is_ending(m)) {
        installed(m, m->snapshot.install);
        /* Starts a repair if a part could not be opened; reused local parts were not verified. */
        member_damage_seen(m);
        member_send_progress(m);
    }
    free_job(j);
}

static void done_swap_log(struct job *job)
{
    struct install_job *j = (struct install_job *)job;
    struct member *m = j->member;
    if (!install_job_ended(j)) {
        log_map_deinit(&j->map);
        free_job(j);
        return;
    }
    m->snapshot.install->job_out = true;
    if (j->code == ERR_NO_SPACE) {
        member_set_message(m, "disk full: installing a snapshot waits for disk space: %s",
                           j->err.text);
        member_disk_space_wait(m, job);
        return;
    }
    member_disk_space_forget(m);
    member_loader_set_map(m, &j->map);
    j->kept = member_kept_plan(m);
    j->before = m->db;
    m->db = NULL; /* the loop must not use the tsdb while the apply lane closes it */
    member_submit(m, job, LANE_APPLY, work_swap_state, done_swap_state);
}

static void try_swap(struct member *m, struct install *t)
{
    bool writing = member_checkpoint_is_running(m) && !member_checkpoint_is_blocked(m);
    if (m->snapshot.views > 0 || writing || member_apply_is_busy(m)) {
        return;
    }
    if (t->index <= member_control(m)->checkpoint_index) {
        abandon(m, "the local checkpoint is newer");
        return;
    }
    t->state = INSTALL_SWAPPING;
    member_checkpoint_close(m);
    struct durable_checkpoint checkpoint = {
        .index = t->index,
        .term = t->term,
        .time_ms = t->time_ms,
        .duration_ms = m->now_ms - t->started_ms,
        .size = t->bytes,
    };
    member_kept_save(m);
    member_set_checkpoint(m, &checkpoint);
    if (member_raise_term(m, t->term)) {
        /* Use a separate job, because the swap job may be retried after the term has risen
         * further. */
        member_put_hard(m);
    }
    struct install_job *j = new_job(m);
    j->control = *member_control(m);
    member_submit(m, &j->job, LANE_LOG, work_swap_log, done_swap_log);
}

void member_install_tick(struct member *m)
{
    struct install *t = m->snapshot.install;
    if (t == NULL) {
        return;
    }
    /* No cleanup can run during an install. */
    if (t->state < INSTALL_SWAPPING && !t->job_out && member_kept_is_giving_way(m) &&
        member_kept_wants_cleanup(m)) {
        abandon(m, "kept checkpoints are released first, to free disk space");
        return;
    }
    if (t->state <= INSTALL_FILES) {
        tell_peer(m, t);
    }
    if (t->job_out || (t->waits && (m->now_ms < t->ask_ms || member_checkpoint_is_cleaning(m)))) {
        return;
    }
    if (t->waits) {
        t->waits = false;
        submit_files(m, new_job(m));
        return;
    }
    uint64_t time_ms = member_peer_time_ms(m, t->giver, t->token);
    switch (t->state) {
    case INSTALL_MANIFEST:
        if (!member_peer_connected(m, t->peer)) {
            abandon(m, "the connection to the peer was lost");
        } else if (time_ms >= t->ask_ms) {
            ask(m, t);
        }
        break;
    case INSTALL_FILES:
        if (time_ms >= t->heard_ms + SILENT_MS) {
            refuse(t);
        }
        if (time_ms >= t->ask_ms || !member_peer_connected(m, t->giver)) {
            request_current_file(m, t);
        }
        break;
    case INSTALL_SWAP:
        try_swap(m, t);
        break;
    case INSTALL_SWAPPING:
        break;
    }
}

struct member_snapshot member_snapshot(const struct member *m)
{
    const struct install *t = m->snapshot.install;
    struct member_snapshot out = {0};
    if (t == NULL) {
        return out;
    }
    out.index = t->index;
    out.progress = t->progress;
    out.size_fetched = t->bytes;
    out.ms = m->now_ms - t->started_ms;
    const struct peer *from = member_peer_find(m, t->giver != 0 ? t->giver : t->peer);
    if (from != NULL) {
        memcpy(out.from, from->name, sizeof out.from);
    }
    return out;
}

void member_snapshot_message(const struct member *m, char *dst, size_t size)
{
    struct member_snapshot s = member_snapshot(m);
    (void)snprintf(dst, size,
                   "installing a snapshot at index %" PRIu64 " from %s: %zu of %zu files, %" PRIu64
                   " of %" PRIu64 " MiB",
                   s.index, s.from, s.progress.files_done, s.progress.files,
                   s.progress.size_done / LIMIT_MIB, s.progress.size / LIMIT_MIB);
}

/* --- views: scans that pin the state --- */

bool member_may_view(const struct member *m)
{
    bool swapping = m->snapshot.install != NULL && m->snapshot.install->state >= INSTALL_SWAP;
    return m->db != NULL && !swapping && !member_is_ending(m);
}

void member_view_opened(struct member *m)
{
    CHECK(member_may_view(m));
    m->snapshot.views++;
}

void member_view_closed(struct member *m)
{
    CHECK(m->snapshot.views > 0);
    m->snapshot.views--;
}

bool member_is_installing(const struct member *m)
{
    return m->snapshot.install != NULL;
}
