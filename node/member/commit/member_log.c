/* SPDX-License-Identifier: Apache-2.0 */
/* Passes the write settings (wal_sync_method, wal_buffers, min_wal_size) to the
 * logs, syncs acknowledged writes after wal_writer_delay, and appends MARK
 * records when the logs go idle. */
#include "node/member/commit/member_log.h"

#include "node/member/member_internal.h"
#include "tsdb/settings/settings.h"

struct log_settings_job {
    struct job job;
    struct member *member;
    struct storage_log_settings settings;
};

static void work_settings(struct job *job)
{
    struct log_settings_job *l = (struct log_settings_job *)job;
    struct storage *s = l->member->storage;
    struct err e;
    if (storage_failed(s) == NULL && storage_set_log_settings(s, &l->settings, &e) != ERR_OK) {
        (void)storage_fail(s, &e);
    }
}

static void done_settings(struct job *job)
{
    struct log_settings_job *l = (struct log_settings_job *)job;
    (void)member_job_ended(l->member, job);
    mem_free(l);
}

/* Maps a write-through sync method to its counterpart with an explicit sync call. Where writes are
 * acknowledged before the sync, write-through would needlessly sync every record. */
static enum wal_sync_method by_call(enum wal_sync_method method)
{
    switch (method) {
    case WAL_FDATASYNC:
    case WAL_OPEN_DATASYNC:
        return WAL_FDATASYNC;
    case WAL_FSYNC:
    case WAL_OPEN_SYNC:
        return WAL_FSYNC;
    }
    PANIC("sync method %d", (int)method);
}

void member_log_follow(struct member *m)
{
    enum wal_sync_method method =
        (enum wal_sync_method)settings_value(m->settings.values, SETTING_KEY_WAL_SYNC_METHOD);
    bool synced = m->settings.wal_level == WAL_LEVEL_SYNC && m->settings.fsync;
    const struct storage_log_settings next = {
        .sync_method =
            {[STORAGE_RAFT] = method, [STORAGE_LOCAL] = synced ? method : by_call(method)},
        .buffer_size = (size_t)settings_value(m->settings.values, SETTING_KEY_WAL_BUFFERS),
        .size_min = (uint64_t)settings_value(m->settings.values, SETTING_KEY_MIN_WAL_SIZE),
    };
    m->settings.wal_compression =
        (unsigned)settings_value(m->settings.values, SETTING_KEY_WAL_COMPRESSION);
    m->settings.writer_delay_ms =
        (uint64_t)settings_value(m->settings.values, SETTING_KEY_WAL_WRITER_DELAY);
    const struct storage_log_settings *now = &m->logs.settings;
    if (now->sync_method[STORAGE_RAFT] == next.sync_method[STORAGE_RAFT] &&
        now->sync_method[STORAGE_LOCAL] == next.sync_method[STORAGE_LOCAL] &&
        now->buffer_size == next.buffer_size && now->size_min == next.size_min) {
        return;
    }
    m->logs.settings = next;
    struct log_settings_job *l = mem_zalloc(sizeof *l);
    l->member = m;
    l->settings = next;
    member_submit(m, &l->job, LANE_LOG, work_settings, done_settings);
}

/* --- the sync in the background --- */

struct background_job {
    struct job job;
    struct member *member;
};

static void work_sync(struct job *job)
{
    struct storage *s = ((struct background_job *)job)->member->storage;
    if (storage_failed(s) == NULL && storage_has(s, STORAGE_LOCAL)) {
        /* A no-op if a later write has already synced the log. */
        storage_want_sync(s, STORAGE_LOCAL);
    }
}

static void done_sync(struct job *job)
{
    struct background_job *b = (struct background_job *)job;
    (void)member_job_ended(b->member, job);
    mem_free(b);
}

void member_log_unsynced(struct member *m)
{
    if (m->logs.sync_ms == 0) {
        m->logs.sync_ms = m->now_ms + m->settings.writer_delay_ms;
    }
}

/* --- syncing the files that record how far each log is durable (rule A10) --- */

/* Delay before the sync; leaves 20 ms of the 100 ms target for the sync itself. */
enum { POSITION_SYNC_MS = 80 };

/* Syncs the position records. It runs in the worker pool, so that no write waits for it. */
struct position_job {
    struct job job;
    struct member *member;
    enum err_code code;
    struct err err;
};

void member_log_job_ended(struct member *m)
{
    if (m->logs.position_ms == 0 && storage_positions_are_dirty(m->storage)) {
        m->logs.position_ms = m->now_ms + POSITION_SYNC_MS;
    }
}

static void work_position(struct job *job)
{
    struct position_job *p = (struct position_job *)job;
    p->code = storage_sync_positions(p->member->storage, &p->err);
}

static void done_position(struct job *job)
{
    struct position_job *p = (struct position_job *)job;
    struct member *m = p->member;
    m->logs.position_syncing = false;
    if (member_job_ended(m, job) && p->code != ERR_OK) {
        member_fail(m, "%s", p->err.text);
    }
    mem_free(p);
}

static uint64_t position_deadline_ms(const struct member *m)
{
    return m->logs.position_ms == 0 || m->logs.position_syncing ? UINT64_MAX : m->logs.position_ms;
}

static void sync_positions(struct member *m)
{
    m->logs.position_ms = 0;
    m->logs.position_syncing = true;
    struct position_job *p = mem_zalloc(sizeof *p);
    p->member = m;
    member_submit(m, &p->job, LANE_POOL, work_position, done_position);
}

void member_log_tick(struct member *m)
{
    if (m->now_ms >= position_deadline_ms(m)) {
        sync_positions(m);
    }
    if (m->logs.sync_ms == 0 || m->now_ms < m->logs.sync_ms) {
        return;
    }
    m->logs.sync_ms = 0;
    struct background_job *b = mem_zalloc(sizeof *b);
    b->member = m;
    member_submit(m, &b->job, LANE_LOG, work_sync, done_sync);
}

/* --- MARK records (safety-rules.md A3) --- */

struct mark_job {
    struct job job;
    struct member *member;
    uint64_t commit;
};

static void work_mark(struct job *job)
{
    struct mark_job *k = (struct mark_job *)job;
    struct storage *s = k->member->storage;
    for (int i = STORAGE_RAFT; i <= STORAGE_LOCAL && storage_failed(s) == NULL; i++) {
        struct wal *w = storage_wal(s, (enum storage_log)i);
        struct err e;
        enum err_code code = w == NULL ? ERR_OK : wal_mark(w, k->commit, &e);
        /* A MARK record may be skipped on a full disk. */
        if (code != ERR_OK && code != ERR_NO_SPACE) {
            (void)storage_fail(s, &e);
        }
    }
}

static void done_mark(struct job *job)
{
    struct mark_job *k = (struct mark_job *)job;
    (void)member_job_ended(k->member, job);
    mem_free(k);
}

void member_mark(struct member *m)
{
    if (!m->logs.mark_due || m->now_ms < m->logs.appended_ms + MEMBER_MARK_IDLE_MS ||
        m->jobs.log_count > 0) {
        return;
    }
    m->logs.mark_due = false;
    struct mark_job *k = mem_zalloc(sizeof *k);
    k->member = m;
    k->commit = m->applied_index;
    member_submit(m, &k->job, LANE_LOG, work_mark, done_mark);
}

bool member_log_is_busy(const struct member *m)
{
    return m->jobs.log_count > 0;
}

void member_log_open(struct member *m)
{
    m->logs.settings.buffer_size = STORAGE_BUFFER_SIZE; /* the value that storage_open() has set */
}

void member_log_appended(struct member *m)
{
    m->logs.mark_due = true;
    m->logs.appended_ms = m->now_ms;
}

uint64_t member_log_deadline_ms(const struct member *m)
{
    uint64_t at = m->logs.mark_due ? m->logs.appended_ms + MEMBER_MARK_IDLE_MS : UINT64_MAX;
    at = position_deadline_ms(m) < at ? position_deadline_ms(m) : at;
    return m->logs.sync_ms != 0 && m->logs.sync_ms < at ? m->logs.sync_ms : at;
}
