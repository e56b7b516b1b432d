/* SPDX-License-Identifier: Apache-2.0 */
/* Commits without Raft, through the local WAL of a single node.
 *
 * The level decides what a reply waits for: nothing (off), the group sync
 * (sync), or the write into the file system (flush). A request may ask for
 * more or less (enum member_commit). Metadata is synced at every level. */
#include "node/member/commit/member_standalone.h"

#include <inttypes.h>

#include "node/member/member_internal.h"
#include "tsdb/apply/gap_recall.h"
#include "tsdb/changes/change_log.h"
#include "tsdb/state/loss_recovery.h"

/* --- replaying the WAL after the checkpoint --- */

/* Reading pauses when this many entries wait to be applied. */
enum { REPLAY_QUEUE_MAX = 4 * MEMBER_APPLY_ENTRIES_MAX };

struct replay_job {
    struct job job;
    struct member *member;
    uint64_t from;
    uint64_t last;
    uint64_t term;
    struct recovery_step step; /* step.entries is 0 if nothing was read */
    size_t count;
    struct entry *entries[MEMBER_APPLY_ENTRIES_MAX];
};

static void note_step(struct replay_job *r, const struct wal *w, const struct wal_entry *found)
{
    r->step = (struct recovery_step){.lsn_first = wal_lsn_at(w, found[0].index),
                                     .lsn = wal_lsn_at(w, found[r->count - 1].index),
                                     .lsn_end = wal_lsn_end(w),
                                     .index = found[r->count - 1].index,
                                     .entries = r->count};
}

static void work_replay(struct job *job)
{
    struct replay_job *r = (struct replay_job *)job;
    struct wal *w = storage_wal(r->member->storage, STORAGE_LOCAL);
    struct wal_entry found[MEMBER_APPLY_ENTRIES_MAX];
    struct buf storage = {0};
    struct err e;
    if (storage_failed(r->member->storage) != NULL) {
        return; /* the WAL may not exist, if creating it is what failed */
    }
    r->last = wal_index_last(w);
    uint64_t from = r->from < wal_index_first(w) ? wal_index_first(w) : r->from;
    if (from <= r->last) {
        if (wal_read(w, from, MEMBER_APPLY_ENTRIES_MAX, MEMBER_BATCH_SIZE_MAX, &storage, found,
                     &r->count, &e) != ERR_OK) {
            (void)storage_fail(r->member->storage, &e);
            r->count = 0;
        }
        for (size_t i = 0; i < r->count; i++) {
            r->entries[i] = log_map_entry(&found[i]);
        }
        if (r->count > 0) {
            note_step(r, w, found);
        }
    }
    if (wal_index_last(w) > 0) {
        (void)wal_term_at(w, wal_index_last(w), &r->term);
    }
    buf_deinit(&storage);
}

static void done_replay(struct job *job);

static void replay_from(struct member *m, uint64_t from)
{
    struct replay_job *r = mem_zalloc(sizeof *r);
    r->member = m;
    r->from = from;
    member_submit(m, &r->job, LANE_LOG, work_replay, done_replay);
}

static void take_end(struct member *m, uint64_t last, uint64_t term)
{
    m->standalone.index = last > m->applied_index ? last : m->applied_index;
    if (term > m->standalone.term) {
        m->standalone.term = term;
    }
    m->standalone.replay_read = true;
    member_standalone_applied(m);
}

/* After a replay with lost entries, proposes marking the constraints as not valid. Every start
 * repeats this until a checkpoint covers the gap. Returns whether it made the proposal. */
static bool doubt_constraints(struct member *m)
{
    struct buf body = {0};
    bool doubts =
        storage_report(m->storage, STORAGE_LOCAL)->index_gaps > m->standalone.replay_after &&
        loss_recovery_body(m->db, &body);
    if (doubts) {
        member_propose_own(m, COMMAND_TABLE_CONTROL, buf_bytes(&body));
    }
    buf_deinit(&body);
    return doubts;
}

/* A consumer may have read the entries that the recovery mode has dropped. New entries can take
 * their LSNs, and the consumer would skip those. */
static void lose_slots(struct member *m)
{
    if (!storage_report(m->storage, STORAGE_LOCAL)->loss_found || !change_log_has_slots(m->db)) {
        return;
    }
    struct buf body = {0};
    slot_change_put(&body, &(struct slot_change){.action = SLOT_LOSE_ALL});
    member_propose_own(m, COMMAND_SLOT, buf_bytes(&body));
    buf_deinit(&body);
}

/* Continues or completes the replay. The node becomes ready only when the last entry is applied,
 * because until then the state lacks acknowledged writes. */
void member_standalone_applied(struct member *m)
{
    if (m->state == MEMBER_STANDALONE && m->standalone.replay_next != 0 &&
        member_apply_queued(m) < REPLAY_QUEUE_MAX / 2) {
        uint64_t from = m->standalone.replay_next;
        m->standalone.replay_next = 0;
        replay_from(m, from);
    }
    if (m->state != MEMBER_STANDALONE || !m->standalone.replay_read || member_apply_is_busy(m) ||
        member_apply_queued(m) > 0) {
        return;
    }
    m->standalone.replay_read = false;
    if (member_is_fenced(m)) {
        member_fence_apply(m, NULL, 0);
        return;
    }
    m->standalone.ready = true;
    tsdb_expect_gaps(m->db, 0);
    member_recovery_end(m);
    member_upgrade_standalone(m);
    lose_slots(m);
    bool doubts = doubt_constraints(m);
    member_set_message(m, "%s", "");
    if (doubts || storage_report(m->storage, STORAGE_LOCAL)->loss_found) {
        /* Make a checkpoint, so that no later start has to replay across the corruption
         * (safety-rules.md A9). */
        member_checkpoint_propose(m);
    }
    log_info(m->log, "node", "replayed", "index=%" PRIu64, m->standalone.index);
}

static void done_replay(struct job *job)
{
    struct replay_job *r = (struct replay_job *)job;
    struct member *m = r->member;
    bool go = member_job_ended(m, job);
    uint64_t next = r->step.index + 1;
    for (size_t i = 0; i < r->count; i++) {
        if (go) {
            member_apply_push(m, r->entries[i]);
        } else {
            entry_unref(r->entries[i]);
        }
    }
    if (go) {
        member_apply_pump(m);
        if (r->count > 0) {
            member_recovery_step(m, &r->step);
        }
        if (r->count > 0 && member_apply_queued(m) < REPLAY_QUEUE_MAX) {
            replay_from(m, next);
        } else if (r->count > 0) {
            /* Pause reading, because the log may hold more than fits in memory. */
            m->standalone.replay_next = next;
        } else {
            take_end(m, r->last, r->term);
        }
    }
    mem_free(r);
}

void member_standalone_start(struct member *m)
{
    const struct control_era *era = &member_control(m)->eras[member_control(m)->era_count - 1];
    m->standalone.term = era->term_first;
    if (m->apply.term > m->standalone.term) {
        m->standalone.term = m->apply.term;
    }
    /* Replay must not begin before the current era. Earlier records in the local WAL are only
     * copies of Raft entries (safety-rules.md F2). */
    CHECK(m->applied_index + 1 >= era->index_first);
    member_set_message(m, "replaying the local WAL from index %" PRIu64, m->applied_index + 1);
    m->standalone.replay_next = 0;
    m->standalone.replay_after = m->applied_index;
    const struct wal_report *report = storage_report(m->storage, STORAGE_LOCAL);
    tsdb_expect_gaps(m->db, report->index_gaps);
    /* If an earlier start found the gap, the checkpoint may already be past it. */
    gap_recall_begin(m->db, !report->loss_found);
    member_recovery_replay(m);
    replay_from(m, m->applied_index + 1);
}

/* --- committing --- */

enum { LARGE_ENTRY_SIZE = 64 * LIMIT_KIB };

struct commit_job {
    struct job job;
    struct member *member;
    struct entry *entry;
    bool append;
    bool sync;
    enum wal_type type;
    bool no_space;
    struct err err;
};

static void work_commit(struct job *job)
{
    struct commit_job *c = (struct commit_job *)job;
    struct storage *s = c->member->storage;
    struct wal_entry record = log_map_record(c->entry);
    record.type = c->type;
    if (storage_admit(s, &record, 1, &c->err) != ERR_OK) {
        (void)storage_fail(s, &c->err);
    }
    if (c->append && storage_failed(s) == NULL) {
        enum err_code code =
            wal_append(storage_wal(s, STORAGE_LOCAL), &record, 1, record.index - 1, &c->err);
        if (code == ERR_NO_SPACE) {
            c->no_space = true;
            return;
        }
        if (code != ERR_OK) {
            (void)storage_fail(s, &c->err);
            return;
        }
        if (member_is_checkpoint(c->entry)) {
            storage_rotate(s, STORAGE_LOCAL);
        }
    }
    if (c->sync) {
        storage_want_sync(s, STORAGE_LOCAL);
    }
}

static void done_commit(struct job *job)
{
    struct commit_job *c = (struct commit_job *)job;
    struct member *m = c->member;
    bool go = member_job_ended(m, job);
    if (go && c->no_space) {
        /* Nothing was written. The index stays unused, which a local WAL allows. */
        member_refuse_proposal(m, c->entry->index, ERR_NO_SPACE, c->err.text);
    } else if (go) {
        member_apply_push(m, entry_ref(c->entry));
        member_apply_pump(m);
        if (c->entry->size >= LARGE_ENTRY_SIZE) {
            /* The log lane is idle while the entry is applied, so preallocate now. */
            member_disk_space_tick(m);
        }
    }
    entry_unref(c->entry);
    mem_free(c);
}

static enum wal_type wal_type_of(const struct entry *entry)
{
    if (entry->type != ENTRY_COMMAND) {
        return log_map_wal_type(entry->type);
    }
    return command_is_metadata((enum command_kind)entry->payload[0]) ? WAL_METADATA : WAL_COMMAND;
}

void member_standalone_submit(struct member *m, struct entry *entry, bool sync)
{
    CHECK(m->state == MEMBER_STANDALONE);
    CHECK(entry->index == m->standalone.index + 1);
    m->standalone.index = entry->index;
    struct commit_job *c = mem_zalloc(sizeof *c);
    c->member = m;
    c->entry = entry_ref(entry);
    c->type = wal_type_of(entry);
    bool data = c->type == WAL_COMMAND;
    /* A metadata entry in flight may turn fsync on before this entry is acknowledged, so assume
     * that it does. */
    bool fsync = m->settings.fsync || m->standalone.metadata_index > m->applied_index;
    if (!data) {
        m->standalone.metadata_index = entry->index;
    }
    c->append = !data || m->settings.wal_level != WAL_LEVEL_OFF;
    c->sync = !data || (c->append && sync && fsync);
    if (c->append) {
        member_disk_space_appended(m, entry->size);
        member_log_appended(m);
    }
    if (c->append && !c->sync && fsync) {
        member_log_unsynced(m);
    }
    member_submit(m, &c->job, LANE_LOG, work_commit, done_commit);
}

void member_standalone_enter(struct member *m, uint64_t index, uint64_t term)
{
    CHECK(m->state == MEMBER_STANDALONE);
    m->standalone.index = index;
    m->standalone.term = term;
    m->standalone.ready = true;
}

void member_standalone_leave(struct member *m)
{
    m->standalone.ready = false;
}
