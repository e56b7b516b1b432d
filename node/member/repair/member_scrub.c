/* SPDX-License-Identifier: Apache-2.0 */
/* The scrubber reads logs and parts in the background at ts.scrub.rate, also on
 * an idle node. It finds corruption while replicas still have intact copies.
 *
 * Each step reads from a log on the log lane or from the parts in the pool.
 * A round over all parts, and one over each log, begins once in ts.scrub.period.
 * Between those, short rounds verify new parts, and look for corruption that
 * other readers have found. The remedy depends on what is corrupt:
 *
 *   a part                member_part_repair.c fetches it
 *   the manifest          the next checkpoint proposed here replaces it
 *   segment metadata      rewritten at once (wal/wal_labels.h)
 *   a Raft log entry      restored from memory or from a peer (safety-rules.md C1, C6).
 *                         Its term is known, because it was intact earlier. A
 *                         sole voter makes a checkpoint instead.
 *   a local WAL entry     a checkpoint makes it obsolete. In a cluster it is only
 *                         a second copy. */
#include "node/member/repair/member_scrub.h"

#include <inttypes.h>

#include "node/disk/scrub_progress.h"
#include "node/member/member_internal.h"
#include "raft/repair_wire.h"

enum {
    STEP_SIZE = 256 * 1024,
    LOG_STEP_SIZE = 64 * 1024, /* small, because appends wait while the log is scrubbed */
    FILL_AGAIN_MS = 1000,
    HOLES_MAX = LIMIT_REPAIR_WANTS,
};

enum target {
    TARGET_PARTS,
    TARGET_RAFT,
    TARGET_LOCAL,
    TARGET_NEW_PARTS,
    TARGET_HOLES, /* lists the known holes of the Raft log, and reads nothing */
    TARGET_COUNT
};

struct scrub {
    int64_t allowed; /* read budget in bytes; negative if the last step exceeded it */
    uint64_t allowed_ms;
    bool job_out;
    enum target turn;
    /* When each target's round began, which may be before the process started. */
    int64_t round_ms[TARGET_COUNT];
    bool round_ended[TARGET_COUNT];
    struct tsdb_scrub *parts, *new_parts; /* NULL: the progress is not loaded yet */
    struct scrub_progress progress;       /* belongs to the job while one is in flight */
    uint64_t index_new; /* the newest checkpoint when the round over new parts began */
    /* The repair of holes (corrupt entries) found in the Raft log. */
    bool holes; /* the Raft log may have holes */
    bool fill_out;
    uint64_t fill_ms;  /* when to try filling the holes again */
    uint64_t question; /* id of the outstanding request, also across resends; 0: none */
    uint64_t ask_ms;   /* when to resend the request */
};

struct scrub_job {
    struct job job;
    struct member *member;
    struct scrub *scrub;
    enum target target;
    size_t read;
    unsigned found;
    bool ended;         /* this step completed the round */
    uint64_t hole_last; /* highest index of a hole; 0: none */
    struct tsdb_scrubbed parts;
    uint64_t index;          /* the newest checkpoint when the job was created */
    struct hash128 manifest; /* hash of that checkpoint's manifest, if has_manifest */
    bool has_manifest;
};

static bool takes_part(const struct member *m)
{
    return m->db != NULL && !member_is_draining(m) &&
           !is_weakened(m->options.weaken, WEAKEN_FOUND) && member_is_active(m);
}

/* --- the schedule --- */

static bool reads_parts(enum target t)
{
    return t == TARGET_PARTS || t == TARGET_NEW_PARTS;
}

/* When the target's next step is due. UINT64_MAX: never. */
static uint64_t due_ms(const struct member *m, enum target t)
{
    uint64_t period_ms = m->settings.scrub_period_ms;
    bool is_continuous = m->options.scrub_pause_ms != 0 || period_ms <= MEMBER_SCRUB_PAUSE_MS;
    bool is_short = t == TARGET_NEW_PARTS || t == TARGET_HOLES;
    if (is_short && is_continuous) {
        return UINT64_MAX;
    }
    if (!m->scrub->round_ended[t]) {
        return m->now_ms;
    }
    if (is_short || is_continuous) {
        period_ms =
            m->options.scrub_pause_ms != 0 ? m->options.scrub_pause_ms : MEMBER_SCRUB_PAUSE_MS;
    }
    int64_t at = m->scrub->round_ms[t] + (int64_t)period_ms;
    return at > 0 ? (uint64_t)at : 0;
}

static void begin_round(struct member *m, enum target t)
{
    struct scrub *s = m->scrub;
    s->round_ended[t] = false;
    s->round_ms[t] = (int64_t)m->now_ms;
    if (t == TARGET_PARTS) {
        s->progress.began_ms = member_wall_ms(m);
        s->progress.has_ended = false;
    } else if (t == TARGET_NEW_PARTS) {
        s->index_new = member_control(m)->checkpoint_index;
    }
}

static void work_load(struct job *job)
{
    struct scrub_job *j = (struct scrub_job *)job;
    struct storage *storage = j->member->storage;
    struct scrub_progress stored;
    /* Ignore stored progress that lies in the future. It stems from a wrong clock or from other
     * data. */
    if (scrub_progress_read(storage_io(storage), storage_dir(storage), &stored) &&
        stored.began_ms <= j->scrub->progress.began_ms && stored.index_verified <= j->index) {
        j->scrub->round_ms[TARGET_PARTS] -=
            (int64_t)(j->scrub->progress.began_ms - stored.began_ms);
        j->scrub->progress = stored;
    }
}

static void done_load(struct job *job)
{
    struct scrub_job *j = (struct scrub_job *)job;
    struct scrub *s = j->scrub;
    (void)member_job_ended(j->member, job);
    s->job_out = false;
    s->round_ended[TARGET_PARTS] = s->progress.has_ended;
    s->parts = tsdb_scrub_open(&s->progress.position);
    s->new_parts = tsdb_scrub_open_new(s->progress.index_verified);
    mem_free(j);
}

static struct scrub_job *new_job(struct member *m)
{
    CHECK(!m->scrub->job_out);
    struct scrub_job *j = mem_zalloc(sizeof *j);
    j->member = m;
    j->scrub = m->scrub;
    j->index = member_control(m)->checkpoint_index;
    m->scrub->job_out = true;
    return j;
}

/* Loads the stored scrub progress. Without it, the first full round covers all existing parts, so
 * none counts as new. */
static void load(struct member *m)
{
    for (unsigned i = 0; i < TARGET_COUNT; i++) {
        begin_round(m, (enum target)i);
    }
    m->scrub->progress.index_verified = m->scrub->index_new;
    member_submit(m, &new_job(m)->job, LANE_POOL, work_load, done_load);
}

/* --- a step --- */

/* Hashes the manifest as it is on disk. The page cache is dropped first, because it could hide
 * corruption for months. */
static void read_manifest(struct scrub_job *j)
{
    struct storage *s = j->member->storage;
    char name[TSDB_NAME_SIZE];
    char path[IO_PATH_MAX];
    struct file *file = NULL;
    uint64_t size = 0;
    tsdb_manifest_name(j->index, name);
    if (io_join(path, storage_tsdb_dir(s), name, NULL) == ERR_OK &&
        io_open(storage_io(s), path, IO_READ, &file, NULL) == ERR_OK) {
        if (file_size(file, &size, NULL) == ERR_OK) {
            file_forget(file, 0, size);
        }
        file_close(file);
    }
    j->manifest = member_manifest_hash(j->member, j->index);
    j->has_manifest = true;
    j->read += size;
}

static void step_parts(struct scrub_job *j, struct tsdb_scrub *parts)
{
    j->parts = tsdb_scrub_step(parts, j->member->db, STEP_SIZE);
    j->read = j->parts.size;
    j->ended = j->parts.all_read;
}

static void save_progress(const struct scrub_job *j)
{
    const struct storage *s = j->member->storage;
    scrub_progress_write(storage_io(s), storage_dir(s), &j->scrub->progress);
}

static void work_parts(struct job *job)
{
    struct scrub_job *j = (struct scrub_job *)job;
    struct scrub_progress *p = &j->scrub->progress;
    step_parts(j, j->scrub->parts);
    if (j->ended) {
        read_manifest(j);
    }
    const struct tsdb_scrub_position at = tsdb_scrub_position(j->scrub->parts);
    if (j->ended || at.vgroup != p->position.vgroup || at.index_from != p->position.index_from) {
        p->position = at;
        p->has_ended = j->ended;
        save_progress(j);
    }
}

static void work_new_parts(struct job *job)
{
    struct scrub_job *j = (struct scrub_job *)job;
    struct scrub *s = j->scrub;
    step_parts(j, s->new_parts);
    if (j->ended && s->progress.index_verified != s->index_new) {
        read_manifest(j);
        s->progress.index_verified = s->index_new;
        save_progress(j);
    }
}

static void work_log(struct job *job)
{
    struct scrub_job *j = (struct scrub_job *)job;
    struct storage *s = j->member->storage;
    struct wal *w = storage_wal(s, j->target == TARGET_LOCAL ? STORAGE_LOCAL : STORAGE_RAFT);
    struct err e;
    j->ended = true;
    if (w == NULL || storage_failed(s) != NULL) {
        return;
    }
    if (j->target != TARGET_HOLES &&
        wal_scrub(w, LOG_STEP_SIZE, &j->read, &j->found, &e) != ERR_OK) {
        (void)storage_fail(s, &e);
        return;
    }
    j->ended = j->read < LOG_STEP_SIZE;
    size_t count = 0;
    const struct wal_hole *holes = wal_holes(w, &count);
    j->hole_last = count > 0 ? holes[count - 1].index : 0;
}

/* Requests a new checkpoint if the current manifest is corrupt, since a restart could not read it.
 * A manifest that was replaced meanwhile is ignored, because it may be deleted. */
static void check_manifest(struct member *m, const struct scrub_job *j)
{
    const struct member_divergence *a = &m->divergence;
    if (j->index == 0 || j->index != member_control(m)->checkpoint_index || j->index != a->index ||
        hash128_equal(j->manifest, a->manifest) || m->schedule.index_needed > j->index) {
        return;
    }
    log_warn(m->log, "node", "manifest-damaged", "index=%" PRIu64, j->index);
    member_checkpoint_need(m, j->index + 1);
}

static void take_step(struct member *m, const struct scrub_job *j)
{
    struct scrub *s = m->scrub;
    m->damage.scrubbed += j->read;
    s->allowed -= (int64_t)j->read;
    if (j->ended) {
        s->round_ended[j->target] = true;
        m->damage.rounds_parts += j->target == TARGET_PARTS ? 1 : 0;
        m->damage.rounds_logs += j->target == TARGET_RAFT ? 1 : 0;
    }
    if (j->parts.damaged) {
        member_damage_seen(m);
    }
    if (j->has_manifest) {
        check_manifest(m, j);
    }
    if (j->target != TARGET_LOCAL && j->hole_last > 0) {
        s->holes = true;
    }
    if (j->target == TARGET_LOCAL && j->found > 0 && m->state == MEMBER_STANDALONE) {
        member_checkpoint_need(m, j->hole_last);
    }
}

static void done_step(struct job *job)
{
    struct scrub_job *j = (struct scrub_job *)job;
    struct member *m = j->member;
    bool go = member_job_ended(m, job);
    j->scrub->job_out = false;
    if (reads_parts(j->target)) {
        member_view_closed(m);
    }
    if (go) {
        take_step(m, j);
    }
    mem_free(j);
}

/* Chooses the next target in round-robin order whose scrub round is in progress or due. */
static bool choose(struct member *m, enum target *target)
{
    struct scrub *s = m->scrub;
    for (unsigned i = 1; i <= TARGET_COUNT; i++) {
        enum target t = (enum target)((s->turn + i) % TARGET_COUNT);
        if (m->now_ms < due_ms(m, t)) {
            continue;
        }
        if (reads_parts(t) && !member_may_view(m)) {
            continue;
        }
        if (s->round_ended[t]) {
            begin_round(m, t);
        }
        s->turn = t;
        *target = t;
        return true;
    }
    return false;
}

static void begin_step(struct member *m)
{
    enum target target = TARGET_PARTS;
    if (m->scrub->parts == NULL) {
        load(m);
        return;
    }
    if (!choose(m, &target)) {
        return;
    }
    struct scrub_job *j = new_job(m);
    j->target = target;
    if (reads_parts(target)) {
        member_view_opened(m); /* keeps the tsdb from being replaced during the job */
        member_submit(m, &j->job, LANE_POOL, target == TARGET_PARTS ? work_parts : work_new_parts,
                      done_step);
    } else {
        member_submit(m, &j->job, LANE_LOG, work_log, done_step);
    }
}

static void step_tick(struct member *m)
{
    struct scrub *s = m->scrub;
    uint64_t rate = m->settings.scrub_rate;
    uint64_t passed_ms = m->now_ms - s->allowed_ms;
    /* Credit at most one second, so that a stall causes no burst. */
    passed_ms = passed_ms < 1000 ? passed_ms : 1000;
    uint64_t more = rate * passed_ms / 1000;
    if (more > 0 || rate == 0) {
        s->allowed_ms = m->now_ms;
    }
    s->allowed += (int64_t)more;
    int64_t most = rate > STEP_SIZE ? (int64_t)rate : STEP_SIZE;
    s->allowed = s->allowed < most ? s->allowed : most;
    if (rate > 0 && !s->job_out && s->allowed >= STEP_SIZE) {
        begin_step(m);
    }
}

/* --- repairing corrupt Raft log entries while Raft runs (safety-rules.md C6) --- */

struct fill_job {
    struct job job;
    struct member *member;
    struct scrub *scrub;
    struct wal_hole holes[HOLES_MAX]; /* the holes that remain after the job */
    size_t count;
    struct entry **entries; /* the entries to write into the holes; one reference each */
    size_t entry_count;
};

/* The index and the term identify an entry (rule C1). A hole has no type if only the next header has
 * told its term (rule A5). */
static bool is_for_hole(const struct wal *w, const struct entry *entry)
{
    const struct wal_hole *hole = wal_hole_at(w, entry->index);
    return hole != NULL && !hole->unknown && hole->term == entry->term &&
           (hole->type == 0 || hole->type == log_map_wal_type(entry->type));
}

/* Writes the entries into the log's holes. Entries that match no hole, are duplicated or are out of
 * order are skipped. */
static enum err_code fill_holes(const struct fill_job *f, struct wal *w, struct err *e)
{
    struct wal_entry *records = mem_array(f->entry_count, sizeof *records);
    size_t count = 0;
    for (size_t i = 0; i < f->entry_count; i++) {
        const struct entry *entry = f->entries[i];
        if (is_for_hole(w, entry) && (count == 0 || entry->index > records[count - 1].index)) {
            records[count++] = log_map_record(entry);
        }
    }
    enum err_code code = count > 0 ? wal_repair(w, records, count, e) : ERR_OK;
    mem_free(records);
    return code;
}

static void work_fill(struct job *job)
{
    struct fill_job *f = (struct fill_job *)job;
    struct storage *s = f->member->storage;
    struct wal *w = storage_wal(s, STORAGE_RAFT);
    struct err e;
    if (w == NULL || storage_failed(s) != NULL) {
        return;
    }
    if (f->entry_count > 0) {
        enum err_code code = fill_holes(f, w, &e);
        if (code != ERR_OK && code != ERR_NO_SPACE && code != ERR_FULL) {
            (void)storage_fail(s, &e);
            return;
        }
    }
    size_t count = 0;
    const struct wal_hole *holes = wal_holes(w, &count);
    while (f->count < count && f->count < HOLES_MAX) {
        f->holes[f->count] = holes[f->count];
        f->count++;
    }
}

static void done_fill(struct job *job);

static void submit_fill(struct member *m, struct entry **entries, size_t count)
{
    struct fill_job *f = mem_zalloc(sizeof *f);
    f->member = m;
    f->scrub = m->scrub;
    f->entries = entries;
    f->entry_count = count;
    m->scrub->fill_out = true;
    m->scrub->fill_ms = m->now_ms + FILL_AGAIN_MS;
    member_submit(m, &f->job, LANE_LOG, work_fill, done_fill);
}

/* Fills holes from the replica's entry cache, without asking a peer. Returns false if none of the
 * entries is cached. */
static bool fill_from_memory(struct member *m, const struct fill_job *f)
{
    struct entry **entries = mem_array(HOLES_MAX, sizeof *entries);
    size_t count = 0;
    for (size_t i = 0; i < f->count; i++) {
        struct entry *cached = replica_entry(m->replica, f->holes[i].index);
        if (cached != NULL && cached->term == f->holes[i].term) {
            entries[count++] = entry_ref(cached);
        }
    }
    if (count == 0) {
        mem_free(entries);
        return false;
    }
    submit_fill(m, entries, count);
    return true;
}

static void ask_for_holes(struct member *m, const struct fill_job *f)
{
    struct scrub *s = m->scrub;
    struct repair_question q = {.question = s->question != 0 ? s->question : member_next_token(m)};
    for (size_t i = 0; i < f->count; i++) {
        if (!f->holes[i].unknown) {
            q.wants[q.want_count++] = (struct repair_want){f->holes[i].index, 1, f->holes[i].term};
        }
    }
    if (q.want_count == 0) {
        return;
    }
    struct buf message = {0};
    repair_question_encode(&q, &message);
    for (size_t i = 0; i < m->peers.count; i++) {
        const struct peer *p = &m->peers.items[i];
        if (p->connected && p->cluster_id == member_hard(m)->cluster_id &&
            member_peer_time_ms(m, p->id, s->question) >= s->ask_ms) {
            member_send_bytes(m, p->id, PEER_FIELD_REPAIR_QUESTION, buf_bytes(&message));
        }
    }
    s->question = q.question;
    /* A progress report that arrives after this time would have followed the response. */
    s->ask_ms = m->now_ms + MEMBER_PROGRESS_MS;
    buf_deinit(&message);
}

static void done_fill(struct job *job)
{
    struct fill_job *f = (struct fill_job *)job;
    struct member *m = f->member;
    bool go = member_job_ended(m, job) && m->state == MEMBER_RUNNING;
    f->scrub->fill_out = false;
    if (go) {
        if (f->count == 0) {
            log_info(m->log, "raft", "holes-filled", "entries=%zu", f->entry_count);
        }
        f->scrub->holes = f->count > 0;
        /* After a fill that left holes, do not retry from memory at once. */
        bool again = f->entry_count > 0;
        if (f->count > 0 && (again || !fill_from_memory(m, f))) {
            ask_for_holes(m, f);
            if (member_is_sole_voter(m)) {
                member_checkpoint_need(m, f->holes[f->count - 1].index);
            }
        }
    }
    for (size_t i = 0; i < f->entry_count; i++) {
        entry_unref(f->entries[i]);
    }
    mem_free(f->entries);
    mem_free(f);
}

void member_scrub_response(struct member *m, struct bytes answer)
{
    struct scrub *s = m->scrub;
    struct repair_said said;
    struct err e;
    if (s == NULL || s->question == 0 || s->fill_out || m->state != MEMBER_RUNNING) {
        return;
    }
    if (repair_said_decode(answer, &said, &e) != ERR_OK) {
        log_warn(m->log, "raft", "repair-message", "reason=\"%s\"", e.text);
        return;
    }
    if (said.question == s->question && said.entry_count > 0) {
        struct entry **entries = mem_array(said.entry_count, sizeof *entries);
        for (size_t i = 0; i < said.entry_count; i++) {
            entries[i] = entry_ref(said.entries[i]);
        }
        s->question = 0;
        s->ask_ms = 0;
        submit_fill(m, entries, said.entry_count);
    }
    repair_said_deinit(&said);
}

/* --- the tick and closing --- */

void member_scrub_tick(struct member *m)
{
    if (!takes_part(m)) {
        return;
    }
    if (m->scrub == NULL) {
        m->scrub = mem_zalloc(sizeof *m->scrub);
        m->scrub->allowed_ms = m->now_ms;
    }
    struct scrub *s = m->scrub;
    step_tick(m);
    if (m->state == MEMBER_RUNNING && s->holes && !s->fill_out && m->now_ms >= s->fill_ms) {
        submit_fill(m, NULL, 0);
    }
}

uint64_t member_scrub_deadline_ms(const struct member *m)
{
    const struct scrub *s = m->scrub;
    uint64_t rate = m->settings.scrub_rate;
    if (s == NULL || rate == 0 || s->job_out || !takes_part(m)) {
        return UINT64_MAX;
    }
    uint64_t at = UINT64_MAX; /* when the next step of any target is due */
    for (unsigned i = 0; i < TARGET_COUNT; i++) {
        uint64_t begins = due_ms(m, (enum target)i);
        at = begins < at ? begins : at;
    }
    uint64_t missing = s->allowed < STEP_SIZE ? (uint64_t)(STEP_SIZE - s->allowed) : 0;
    uint64_t allowed_at = s->allowed_ms + (missing * 1000 + rate - 1) / rate;
    return at > allowed_at ? at : allowed_at;
}

void member_scrub_close(struct member *m)
{
    if (m->scrub != NULL) {
        CHECK(!m->scrub->job_out);
        CHECK(!m->scrub->fill_out);
        tsdb_scrub_close(m->scrub->parts);
        tsdb_scrub_close(m->scrub->new_parts);
        mem_free(m->scrub);
        m->scrub = NULL;
    }
}
