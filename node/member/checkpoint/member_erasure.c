/* SPDX-License-Identifier: Apache-2.0 */
/* The state machine that removes old log segments, checkpoints and cached data from this node after
 * VACUUM (ERASE). */
#include "node/member/checkpoint/member_erasure.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/crc32c.h"
#include "node/archive/archive_draft.h"
#include "node/archive/archiver.h"
#include "node/member/member_internal.h"
#include "tsdb/cold/cold_store.h"
#include "tsdb/tsdb_install.h"
#include "tsdb/vacuum/vacuum.h"

enum {
    PAUSE_MIN_MS = 20,
    PAUSE_MAX_MS = 1000,
    ASK_PAUSE_MAX_MS = 60 * 1000,
    PAUSE_SHARE = 8, /* a pause grows with the erasure's elapsed time divided by this */
    SILENT_MS = 10 * MEMBER_PROGRESS_MS,
    INDEX_SIZE = 8, /* the file is: index u64 | crc32c u32 */
    FILE_SIZE = INDEX_SIZE + 4,
};

static const char FILE_NAME[] = "erased";

static const unsigned allowed[] = {
    [ERASURE_READING] = 1U << ERASURE_IDLE,
    [ERASURE_IDLE] = 1U << ERASURE_ENDING,
    [ERASURE_ENDING] = 1U << ERASURE_ENDING | 1U << ERASURE_TRUNCATING,
    [ERASURE_TRUNCATING] = 1U << ERASURE_ENDING | 1U << ERASURE_CLEANING,
    [ERASURE_CLEANING] = 1U << ERASURE_ENDING | 1U << ERASURE_FINISHING,
    [ERASURE_FINISHING] = 1U << ERASURE_ENDING | 1U << ERASURE_IDLE,
};

struct erasure_job {
    struct job job;
    struct member *member;
    struct member_erasure erasure; /* a copy of the erasure state, which the job updates */
    uint64_t checkpoint_index;     /* the newest checkpoint when the job was submitted */
    bool is_standalone;
    /* This node archives, so each new archive file removes the leftovers of earlier ones. */
    bool archives;
    bool is_done; /* the step is complete, so the state may advance */
    enum err_code code;
    struct err err;
};

static void set_report(struct member *m, enum erasure_wait wait, uint64_t index_needed)
{
    struct erasure_report *r = &m->erasure.report;
    if (r->wait != wait || r->index_needed != index_needed) {
        r->wait = wait;
        r->index_needed = index_needed;
        member_send_progress(m);
    }
}

static void set_state(struct member *m, enum erasure_state next, enum erasure_wait wait)
{
    static const char *const names[] = {[ERASURE_ENDING] = "ending",
                                        [ERASURE_TRUNCATING] = "truncating",
                                        [ERASURE_CLEANING] = "cleaning",
                                        [ERASURE_FINISHING] = "finishing"};
    struct member_erasure *s = &m->erasure;
    CHECK((allowed[s->state] & 1U << next) != 0);
    if (next != ERASURE_IDLE) {
        log_info(m->log, "node", "erasure", "index=%" PRIu64 " step=%s", s->index, names[next]);
    }
    s->state = next;
    s->step_ms = m->now_ms;
    s->index_logged = next == ERASURE_TRUNCATING ? s->index_logged : 0;
    s->is_clearing = false;
    set_report(m, wait, 0);
}

/* Returns the delay before the next attempt. It grows the longer the erasure is held up. */
static uint64_t pause_ms(const struct member *m, uint64_t max_ms)
{
    uint64_t ms = PAUSE_MIN_MS + (m->now_ms - m->erasure.began_ms) / PAUSE_SHARE;
    return ms < max_ms ? ms : max_ms;
}

/* --- on the log lane --- */

/* Whether this is the Raft log that a standalone node has left from an earlier era. The node's
 * checkpoint covers all of it. */
static bool is_unused(const struct erasure_job *j, int log)
{
    return j->is_standalone && log == STORAGE_RAFT;
}

static enum err_code end_segment(struct erasure_job *j, int log, struct wal *w)
{
    struct member_erasure *s = &j->erasure;
    if (is_unused(j, log)) {
        s->segments[log] = wal_extent(w).segment_last + 1;
        return ERR_OK;
    }
    enum err_code code = wal_end_segment(w, &j->err);
    s->segments[log] = wal_extent(w).segment_last;
    s->index_logged = wal_index_last(w) > s->index_logged ? wal_index_last(w) : s->index_logged;
    return code;
}

static enum err_code purge_log(struct erasure_job *j, int log, struct wal *w)
{
    uint64_t first = j->erasure.segments[log];
    enum err_code code = ERR_OK;
    if (is_unused(j, log) && wal_extent(w).segment_first < first) {
        uint64_t term = wal_extent(w).term_last;
        (void)wal_term_at(w, wal_index_last(w), &term);
        code = wal_reset(w, wal_index_last(w), term, &j->err);
    }
    /* Purge only once the log is truncated. Before that, a purge would just delete the spare
     * segment that is being zeroed. */
    bool is_cut = is_unused(j, log) || wal_extent(w).segment_first >= first ||
                  wal_index_first(w) >= wal_index_back(w, wal_extent(w).segment_last - first);
    if (code == ERR_OK && is_cut) {
        code = wal_purge(w, &j->err);
    }
    j->is_done = j->is_done && is_cut && wal_extent(w).segment_first >= first;
    return code;
}

static void work_logs(struct job *job)
{
    struct erasure_job *j = (struct erasure_job *)job;
    struct storage *s = j->member->storage;
    j->is_done = true;
    for (int log = STORAGE_RAFT; log <= STORAGE_LOCAL && j->code == ERR_OK; log++) {
        struct wal *w = storage_wal(s, (enum storage_log)log);
        if (w != NULL && storage_failed(s) == NULL) {
            bool ends = j->erasure.state == ERASURE_ENDING;
            j->code = ends ? end_segment(j, log, w) : purge_log(j, log, w);
        }
    }
    if (j->code != ERR_OK && j->code != ERR_NO_SPACE) {
        (void)storage_fail(s, &j->err);
    }
}

/* --- in the pool --- */

/* Whether any "lost" directory holds files. One that cannot be listed counts as holding some. */
static bool has_set_aside(struct io *io, const char *dir)
{
    static const char *const places[] = {"lost", "raft/lost", "wal/lost"};
    bool has = false;
    for (size_t i = 0; i < sizeof places / sizeof places[0] && !has; i++) {
        char path[IO_PATH_MAX];
        struct io_name *names = NULL;
        size_t count = 0;
        enum err_code code = io_join(path, dir, places[i], NULL);
        if (code == ERR_OK) {
            code = io_list(io, path, &names, &count, NULL);
        }
        has = code == ERR_OK ? count > 0 : code != ERR_NOT_FOUND;
        mem_free(names);
    }
    return has;
}

/* Reads the index of the last completed erasure from DIR/erased. Without a valid file, the node
 * repeats the erasure. */
static void work_read(struct job *job)
{
    struct erasure_job *j = (struct erasure_job *)job;
    struct storage *s = j->member->storage;
    char path[IO_PATH_MAX];
    struct buf file = {0};
    if (io_join(path, storage_dir(s), FILE_NAME, NULL) == ERR_OK &&
        io_read_file(storage_io(s), path, FILE_SIZE, &file, NULL) == ERR_OK &&
        file.size == FILE_SIZE &&
        bytes_get_u32(file.data + INDEX_SIZE) == crc32c(0, file.data, INDEX_SIZE)) {
        j->erasure.report.index_done = bytes_get_u64(file.data);
        j->erasure.report.has_set_aside = has_set_aside(storage_io(s), storage_dir(s));
    }
    buf_deinit(&file);
    j->is_done = true;
}

/* Completes the erasure. All removals must be durable before DIR/erased records them. */
static void work_finish(struct job *job)
{
    struct erasure_job *j = (struct erasure_job *)job;
    struct storage *s = j->member->storage;
    struct cold_store *cold = j->member->options.tier.cold;
    struct io *io = storage_io(s);
    j->is_done = true;
    if (cold != NULL &&
        cold_store_clear(cold, !j->erasure.is_clearing, &j->is_done, &j->err) != ERR_OK) {
        /* Handle it like a full disk, because a cache error must not stop the node. */
        j->code = ERR_NO_SPACE;
    }
    if (j->code != ERR_OK || !j->is_done) {
        return;
    }
    if (!j->archives) {
        archive_draft_clean(io, storage_dir(s));
    }
    uint8_t file[FILE_SIZE];
    bytes_put_u64(file, j->erasure.index);
    bytes_put_u32(file + INDEX_SIZE, crc32c(0, file, INDEX_SIZE));
    j->code = tsdb_install_forget(io, storage_tsdb_dir(s), &j->err);
    if (j->code == ERR_OK) {
        j->code = io_sync_dir(io, storage_tsdb_dir(s), &j->err);
    }
    if (j->code == ERR_OK) {
        j->code =
            io_replace_file(io, storage_dir(s), FILE_NAME, bytes_of(file, FILE_SIZE), &j->err);
    }
    j->erasure.report.index_done = j->erasure.index;
    j->erasure.report.has_set_aside = has_set_aside(io, storage_dir(s));
}

/* --- the steps --- */

/* Requests a checkpoint, because logs are truncated only when one ends. If the last checkpoint did
 * not truncate enough, another is needed. */
static void ask_for_truncation(struct member *m, const struct erasure_job *j)
{
    struct member_erasure *s = &m->erasure;
    if (archiver_truncation_max(m, true) < s->index_logged ||
        (!j->is_standalone && archiver_truncation_max(m, false) < s->index_logged)) {
        set_report(m, ERASURE_WAITS_FOR_ARCHIVE, s->index_logged);
        return;
    }
    uint64_t index = member_control(m)->checkpoint_index;
    bool is_coming = member_checkpoint_is_running(m) || index != j->checkpoint_index ||
                     (m->replica != NULL && m->checkpointer.truncation.pending);
    if (is_coming || m->now_ms < s->ask_ms) {
        bool has_asked = s->report.wait == ERASURE_WAITS_FOR_LOG;
        set_report(m, ERASURE_WAITS_FOR_LOG, has_asked ? s->report.index_needed : 0);
        return;
    }
    s->ask_ms = m->now_ms + pause_ms(m, ASK_PAUSE_MAX_MS);
    member_checkpoint_need(m, index + 1);
    set_report(m, ERASURE_WAITS_FOR_LOG, index + 1);
}

static void advance(struct member *m, const struct erasure_job *j)
{
    struct member_erasure *s = &m->erasure;
    if (s->state == ERASURE_ENDING) {
        memcpy(s->segments, j->erasure.segments, sizeof s->segments);
        s->index_logged = j->erasure.index_logged > s->index ? j->erasure.index_logged : s->index;
        set_state(m, ERASURE_TRUNCATING, ERASURE_WAITS_FOR_LOG);
        return;
    }
    if (s->state == ERASURE_TRUNCATING) {
        set_state(m, ERASURE_CLEANING, ERASURE_WAITS_FOR_FILES);
        return;
    }
    if (s->state == ERASURE_FINISHING) {
        log_info(m->log, "node", "erased", "index=%" PRIu64 " ms=%" PRIu64, s->index,
                 m->now_ms - s->began_ms);
    }
    s->report.index_done = j->erasure.report.index_done;
    s->report.has_set_aside = j->erasure.report.has_set_aside;
    set_state(m, ERASURE_IDLE, ERASURE_WAITS_FOR_COMMAND);
}

static void take_job(struct member *m, const struct erasure_job *j)
{
    struct member_erasure *s = &m->erasure;
    s->is_clearing = s->state == ERASURE_FINISHING;
    if (j->code == ERR_NO_SPACE) {
        s->step_ms = m->now_ms + PAUSE_MAX_MS;
        set_report(m, ERASURE_WAITS_FOR_DISK, 0);
    } else if (j->code != ERR_OK) {
        member_fail(m, "erasure: %s", j->err.text);
    } else if (j->is_done) {
        advance(m, j);
    } else if (s->state == ERASURE_TRUNCATING) {
        ask_for_truncation(m, j);
    }
}

static void done_step(struct job *job)
{
    struct erasure_job *j = (struct erasure_job *)job;
    struct member *m = j->member;
    m->erasure.job_is_out = false;
    if (member_job_ended(m, job)) {
        take_job(m, j);
    }
    mem_free(j);
}

static void submit(struct member *m, enum lane lane, void (*work)(struct job *))
{
    struct erasure_job *j = mem_zalloc(sizeof *j);
    j->member = m;
    j->erasure = m->erasure;
    j->checkpoint_index = member_control(m)->checkpoint_index;
    j->is_standalone = m->state == MEMBER_STANDALONE;
    j->archives = member_may_propose(m) && archiver_status(m).on;
    m->erasure.job_is_out = true;
    member_submit(m, &j->job, lane, work, done_step);
}

static void take_step(struct member *m)
{
    struct member_erasure *s = &m->erasure;
    s->step_ms = m->now_ms + pause_ms(m, PAUSE_MAX_MS);
    switch (s->state) {
    case ERASURE_READING:
        submit(m, LANE_POOL, work_read);
        break;
    case ERASURE_IDLE:
        break;
    case ERASURE_ENDING:
    case ERASURE_TRUNCATING:
        submit(m, LANE_LOG, work_logs);
        break;
    case ERASURE_CLEANING:
        if (tsdb_cleaned_index(m->db) > s->index) {
            set_state(m, ERASURE_FINISHING, ERASURE_WAITS_FOR_FILES);
        } else {
            member_checkpoint_clean(m, s->index);
        }
        break;
    case ERASURE_FINISHING:
        submit(m, LANE_POOL, work_finish);
        break;
    }
}

static bool may_step(const struct member *m)
{
    return !m->erasure.job_is_out && member_is_active(m) && member_may_view(m) &&
           !member_is_installing(m) && !member_is_draining(m) && m->level == NULL;
}

/* Whether all entries up to 'index' are in the logs, or will be before a job submitted now runs on
 * the log lane. */
static bool has_logged(const struct member *m, uint64_t index)
{
    return m->applied_index >= index &&
           (m->replica == NULL || replica_status(m->replica).durable_index >= index);
}

void member_erasure_tick(struct member *m)
{
    struct member_erasure *s = &m->erasure;
    uint64_t index = may_step(m) ? tsdb_erased_index(m->db) : 0;
    if (index == 0 || !has_logged(m, index)) {
        return;
    }
    uint64_t index_known = s->state == ERASURE_IDLE ? s->report.index_done : s->index;
    if (s->state != ERASURE_READING && index != index_known) {
        s->index = index;
        s->began_ms = m->now_ms;
        s->ask_ms = 0;
        set_state(m, ERASURE_ENDING, ERASURE_WAITS_FOR_LOG);
    }
    if (m->now_ms >= s->step_ms) {
        take_step(m);
    }
}

uint64_t member_erasure_deadline_ms(const struct member *m)
{
    const struct member_erasure *s = &m->erasure;
    if (s->state == ERASURE_READING || s->state == ERASURE_IDLE) {
        return UINT64_MAX;
    }
    uint64_t soonest_ms = m->jobs.ticked_ms + PAUSE_MIN_MS;
    return s->step_ms > soonest_ms ? s->step_ms : soonest_ms;
}

/* --- reports --- */

void member_erasure_put_progress(const struct member *m, Tidemark__Peer__V1__Progress *progress)
{
    const struct erasure_report *r = &m->erasure.report;
    progress->erasure_index_done = r->index_done;
    progress->erasure_wait = (uint32_t)r->wait;
    progress->erasure_index_needed = r->index_needed;
    progress->erasure_has_set_aside = r->has_set_aside;
}

void member_erasure_take_progress(struct member *m, struct erasure_report *out,
                                  const Tidemark__Peer__V1__Progress *progress)
{
    *out = (struct erasure_report){
        .index_done = progress->erasure_index_done,
        .wait = progress->erasure_wait < ERASURE_WAIT_END
                    ? (enum erasure_wait)progress->erasure_wait
                    : ERASURE_WAITS_FOR_COMMAND,
        .index_needed = progress->erasure_index_needed,
        .has_set_aside = progress->erasure_has_set_aside,
    };
    if (out->wait == ERASURE_WAITS_FOR_LOG && member_is_leader(m) &&
        out->index_needed <= m->applied_index + 1) {
        member_checkpoint_need(m, out->index_needed);
    }
}

uint64_t member_erasure_index_done(const struct member *m)
{
    return m->erasure.report.index_done;
}

static bool awaits_archive(const struct erasure_report *r, uint64_t index)
{
    return r->wait == ERASURE_WAITS_FOR_ARCHIVE && r->index_needed >= index;
}

bool member_erasure_awaits_archive(const struct member *m, uint64_t index)
{
    bool awaits = awaits_archive(&m->erasure.report, index);
    for (size_t i = 0; i < m->peers.count; i++) {
        const struct peer *p = &m->peers.items[i];
        awaits = awaits || (p->connected && awaits_archive(&p->erasure, index));
    }
    return awaits;
}

size_t member_erasure_list(const struct member *m, struct erasure_member out[LIMIT_NODES_MAX])
{
    if (m->state == MEMBER_STANDALONE) {
        out[0] = (struct erasure_member){.role = SERVER_VOTER, .report = m->erasure.report};
        (void)snprintf(out[0].name, sizeof out[0].name, "%s", member_hard(m)->name);
        return 1;
    }
    for (size_t i = 0; i < m->configuration.count; i++) {
        const struct server *s = &m->configuration.servers[i];
        const struct peer *p = member_peer_find(m, s->id);
        out[i] = (struct erasure_member){.role = s->role, .is_down = true};
        (void)snprintf(out[i].name, sizeof out[i].name, "%.*s", (int)strcspn(s->address, "@"),
                       s->address);
        if (s->id == member_hard(m)->directory_id) {
            out[i].is_down = false;
            out[i].report = m->erasure.report;
        } else if (p != NULL) {
            out[i].is_down = !p->connected || m->now_ms >= p->clock_at_ms + SILENT_MS;
            out[i].report = p->erasure;
        }
    }
    return m->configuration.count;
}

const char *erasure_wait_text(enum erasure_wait wait)
{
    static const char *const texts[ERASURE_WAIT_END] = {
        [ERASURE_WAITS_FOR_COMMAND] = "the log to reach it",
        [ERASURE_WAITS_FOR_LOG] = "a checkpoint on a majority of the voters",
        [ERASURE_WAITS_FOR_ARCHIVE] = "the archive to store its log",
        [ERASURE_WAITS_FOR_FILES] = ("its old files, which an older transaction, cursor, backup or "
                                     "transfer still reads"),
        [ERASURE_WAITS_FOR_DISK] = "disk space, or the disk of its cache",
    };
    CHECK(wait < ERASURE_WAIT_END);
    return texts[wait];
}
