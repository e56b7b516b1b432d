/* SPDX-License-Identifier: Apache-2.0 */
/* Tracks the progress of startup recovery.
 *
 * In a cluster the Raft log is read before any of its entries is known to be
 * committed. The loader therefore records the log positions in steps, and a
 * step counts as done when its last entry is applied. */
#include "node/member/member_recover.h"

#include <inttypes.h>

#include "node/member/member_internal.h"

static const char *log_name(const struct member *m)
{
    return m->state == MEMBER_STANDALONE ? "local WAL" : "Raft log";
}

void member_recovery_step(struct member *m, const struct recovery_step *step)
{
    struct recovery *r = &m->recovery.progress;
    char lsn[WAL_LSN_TEXT_SIZE];
    if (r->phase != RECOVERY_LOAD && r->phase != RECOVERY_REDO) {
        return; /* startup recovery is over; this load follows a WAL level change or a log repair */
    }
    recovery_advance(r, step);
    if (!recovery_line_due(r, m->now_ms)) {
        return;
    }
    struct recovery_view v = recovery_look(r, m->now_ms);
    member_set_message(m,
                       "%s of the %s: entry %" PRIu64 " at %s, %" PRIu64 " bytes left, %" PRIu64
                       " a second, about %" PRIu64 " ms",
                       recovery_phase_name(r->phase), log_name(m), step->index,
                       wal_lsn_text(step->lsn, lsn), v.bytes_left, v.bytes_per_second,
                       v.remaining_ms);
}

static void begin(struct member *m, enum recovery_phase phase)
{
    uint64_t analysis_ms = storage_analysis_ms(m->storage);
    if (m->recovery.times.start_us == 0) {
        m->recovery.times.start_us =
            io_wall_us(storage_io(m->storage)) - ((int64_t)analysis_ms * 1000);
    }
    recovery_begin(&m->recovery.progress, phase, m->now_ms, analysis_ms);
}

struct recovery_times member_recovery_times(const struct member *m)
{
    return m->recovery.times;
}

void member_recovery_end(struct member *m)
{
    struct recovery *r = &m->recovery.progress;
    m->recovery.times.end_us = io_wall_us(storage_io(m->storage));
    /* A large change whose last fragments are missing never took effect, and counts as undone
     * (safety-rules.md W2). */
    recovery_end(r, m->now_ms, m->state == MEMBER_STANDALONE && tsdb_has_open_change(m->db));
    log_info(m->log, "node", "recovered",
             "analysis_ms=%" PRIu64 " load_ms=%" PRIu64 " redo_ms=%" PRIu64 " entries=%" PRIu64
             " undone=%" PRIu64,
             r->analysis_ms, r->load_ms, r->redo_ms, r->entries, r->undone);
}

/* --- in a cluster --- */

void member_recovery_load(struct member *m)
{
    if (m->recovery.progress.phase != RECOVERY_DONE) {
        begin(m, RECOVERY_LOAD);
    }
}

void member_recovery_read(struct member *m, struct recovery_steps *steps)
{
    while (steps->next < steps->count) {
        member_recovery_step(m, &steps->items[steps->next++]);
    }
}

/* Skips the steps that the checkpoint covers, because redo begins after it. */
void member_recovery_loaded(struct member *m, struct recovery_steps *steps)
{
    recovery_steps_deinit(&m->recovery.redo);
    if (m->recovery.progress.phase == RECOVERY_DONE) {
        return;
    }
    m->recovery.redo = *steps;
    *steps = (struct recovery_steps){0};
    struct recovery_steps *redo = &m->recovery.redo;
    redo->next = 0;
    while (redo->next < redo->count && redo->items[redo->next].index <= m->applied_index) {
        redo->next++;
    }
    if (redo->next < redo->count) {
        struct recovery_step *first = &redo->items[redo->next];
        uint64_t left = first->index - m->applied_index;
        first->entries = first->entries < left ? first->entries : left;
    }
}

void member_recovery_applied(struct member *m)
{
    struct recovery_steps *redo = &m->recovery.redo;
    if (m->state != MEMBER_RUNNING || m->recovery.progress.phase == RECOVERY_DONE) {
        return;
    }
    if (m->recovery.progress.phase == RECOVERY_LOAD) {
        recovery_redo(&m->recovery.progress, m->now_ms);
    }
    while (redo->next < redo->count && redo->items[redo->next].index <= m->applied_index) {
        member_recovery_step(m, &redo->items[redo->next++]);
    }
    /* A new leader may have replaced the tail of the loaded log, so reaching the current last index
     * also ends recovery. */
    bool all =
        redo->next == redo->count || m->applied_index >= replica_status(m->replica).last_index;
    if (all) {
        member_recovery_end(m);
        recovery_steps_deinit(redo);
        if (m->recovery.progress.said) {
            member_set_message(m, "%s", m->formed ? "" : "cluster is forming");
        }
    }
}

void member_recovery_replay(struct member *m)
{
    begin(m, RECOVERY_REDO);
}

void member_recovery_close(struct member *m)
{
    recovery_steps_deinit(&m->recovery.redo);
}
