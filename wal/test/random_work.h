/* SPDX-License-Identifier: Apache-2.0 */
/* The random operations and crashes of random_log.h. */
#ifndef TIDEMARK_WAL_TEST_RANDOM_WORK_H
#define TIDEMARK_WAL_TEST_RANDOM_WORK_H

#include "wal/test/random_model.h"

/* --- crash and environment --- */

static inline enum err_code rl_extent_changed(void *context, const struct wal_extent *extent,
                                              struct err *e)
{
    struct rl *r = context;
    bool exists;
    /* A step like any other: the crash may come before it. */
    if (io_exists(r->options.io, "log", &exists, e) != ERR_OK) {
        return ERR_IO;
    }
    r->extent = *extent;
    r->extent_made = true;
    rl_trace(r, "extent %" PRIu64 "..%" PRIu64 " durable %" PRIx64 " cut %" PRIu64,
             extent->segment_first, extent->segment_last, extent->lsn_durable, extent->index_cut);
    return ERR_OK;
}

static inline void rl_fuse(struct rl *r)
{
    if (rl_below(r, 12) == 0) {
        /* Some sectors of a failed sync are lost, all are marked clean. */
        uint64_t nth = 1 + rl_below(r, 6);
        uint64_t done = rl_below(r, 40);
        fake_disk_fail(r->disk,
                       (struct fake_disk_fault){
                           .call = FAKE_DISK_SYNC, .nth = nth, .code = ERR_IO, .done = done});
    } else {
        fake_disk_stop_after(r->disk, rl_below(r, 30));
    }
}

static inline void rl_crash(struct rl *r)
{
    bool power = rl_below(r, 2) == 0;
    rl_trace(r, "%s", power ? "POWER FAILURE" : "KILL");
    r->totals->crashes++;
    fake_disk_clear_faults(r->disk);
    if (power) {
        fake_disk_power_fail(r->disk, &r->random);
    } else {
        fake_disk_kill(r->disk);
        if (rl_below(r, 3) == 0) {
            fake_disk_evict(r->disk);
        }
    }
    wal_abandon(r->wal);
    r->wal = NULL;
    r->broken = false;
}

static inline bool rl_ok(struct rl *r, enum err_code code)
{
    if (code != ERR_OK) {
        rl_trace(r, "failed: %s", r->err.text);
        r->broken = true;
    }
    return code == ERR_OK;
}

/* --- work --- */

static inline void rl_ack(struct rl *r)
{
    if (!r->broken && rl_ok(r, wal_sync(r->wal, &r->err))) {
        r->acked = r->step_count;
        rl_trace(r, "synced: %zu steps", r->acked);
    }
}

static inline struct rl_entry rl_make(struct rl *r, uint64_t term)
{
    return (struct rl_entry){.term = term, .id = ++r->ids};
}

static inline void rl_append(struct rl *r, uint64_t index, uint64_t count, uint64_t term)
{
    static uint8_t bytes[RL_BATCH_MAX][RL_PAYLOAD_MAX];
    struct wal_entry entries[RL_BATCH_MAX];
    CHECK(count <= RL_BATCH_MAX);
    for (uint64_t i = 0; i < count; i++) {
        struct rl_step *step = rl_push(r, RL_ENTRY, index + i);
        step->entries[0] = rl_make(r, term);
        rl_apply(&r->live, step);
        entries[i] = (struct wal_entry){.index = index + i,
                                        .term = term,
                                        .type = (enum wal_type)(1 + step->entries[0].id % 3),
                                        .vgroups = step->entries[0].id,
                                        .payload = rl_payload(step->entries[0].id, bytes[i])};
        rl_trace(r, "append %" PRIu64 ":%" PRIu64 " id %" PRIu64 " size %zu step %zu", term,
                 index + i, step->entries[0].id, entries[i].payload.size, r->step_count);
    }
    (void)rl_ok(r, wal_append(r->wal, entries, count, r->commit, &r->err));
}

static inline void rl_replace(struct rl *r, uint64_t index, uint64_t count, uint64_t term)
{
    static uint8_t bytes[RL_BATCH_MAX][RL_PAYLOAD_MAX];
    struct wal_entry entries[RL_BATCH_MAX];
    struct rl_step *step = rl_push(r, RL_REPLACE, index);
    step->count = count;
    for (uint64_t i = 0; i < count; i++) {
        step->entries[i] = rl_make(r, term);
        entries[i] = (struct wal_entry){.index = index + i,
                                        .term = term,
                                        .type = (enum wal_type)(1 + step->entries[i].id % 3),
                                        .vgroups = step->entries[i].id,
                                        .payload = rl_payload(step->entries[i].id, bytes[i])};
    }
    rl_apply(&r->live, step);
    rl_trace(r, "replace from %" PRIu64 " count %" PRIu64 " term %" PRIu64 " step %zu", index,
             count, term, r->step_count);
    if (rl_ok(r, wal_replace(r->wal, entries, count, r->commit, &r->err))) {
        r->acked = r->step_count;
    }
}

static inline void rl_write_one(struct rl *r)
{
    uint64_t low = (r->commit > r->cut ? r->commit : r->cut) + 1;
    uint64_t last = r->live.last;
    uint64_t kind = rl_below(r, 12);
    if (kind < 3 && last >= low) {
        uint64_t index = low + rl_below(r, last - low + 1);
        if (kind == 0) {
            rl_trace(r, "drop from %" PRIu64 " step %zu", index, r->step_count + 1);
            rl_apply(&r->live, rl_push(r, RL_DROP, index));
            (void)rl_ok(r, wal_drop(r->wal, index, r->commit, &r->err));
        } else if (kind == 1) {
            uint64_t term = rl_new_term(r, index);
            rl_append(r, index, 1 + rl_below(r, 3), term);
        } else {
            uint64_t term = rl_new_term(r, index);
            rl_replace(r, index, 1 + rl_below(r, 4), term);
        }
        r->term_fresh = true;
        return;
    }
    if (r->term_fresh || rl_below(r, 10) == 0 || last == 0) {
        r->term_fresh = false;
        r->term++;
        r->term_used[r->term] = true;
        rl_append(r, last + 1, 1 + rl_below(r, RL_BATCH_MAX), r->term);
    } else {
        rl_append(r, last + 1, 1 + rl_below(r, RL_BATCH_MAX), rl_term_at(r, last));
    }
}

static inline void rl_batch(struct rl *r)
{
    uint64_t count = 1 + rl_below(r, 4);
    for (uint64_t i = 0; i < count && !r->broken && !rl_full(r); i++) {
        rl_write_one(r);
    }
    if (rl_below(r, 4) != 0) {
        rl_ack(r);
    }
}

static inline void rl_idle(struct rl *r)
{
    rl_trace(r, "mark");
    if (rl_ok(r, wal_mark(r->wal, r->commit, &r->err))) {
        r->acked = r->step_count;
        r->marked = r->acked;
    }
}

static inline void rl_advance_commit(struct rl *r)
{
    if (r->acked == r->step_count && r->live.last > r->commit) {
        r->commit += 1 + rl_below(r, r->live.last - r->commit);
        rl_trace(r, "commit %" PRIu64, r->commit);
    }
}

static inline void rl_cut(struct rl *r)
{
    if (r->commit <= r->cut) {
        return;
    }
    uint64_t index = r->cut + 1 + rl_below(r, r->commit - r->cut);
    uint64_t term = rl_term_at(r, index);
    rl_trace(r, "cut %" PRIu64, index);
    (void)rl_ok(r, wal_cut(r->wal, index, term, &r->err));
    r->cut = r->extent.index_cut; /* what hard state says is what counts */
}

static inline void rl_rotate(struct rl *r)
{
    rl_trace(r, "rotate");
    (void)rl_ok(r, wal_rotate(r->wal, &r->err));
}

static inline void rl_prepare(struct rl *r)
{
    bool done;
    (void)rl_ok(r, wal_prepare(r->wal, true, 1 + rl_below(r, 40000), &done, &r->err));
}

static inline void rl_scrub(struct rl *r)
{
    size_t scanned;
    unsigned found;
    (void)rl_ok(r, wal_scrub(r->wal, 1 + rl_below(r, 100000), &scanned, &found, &r->err));
    r->broken = r->broken || found > 0; /* the disk has stopped: the process ends */
}

static inline void rl_close(struct rl *r)
{
    rl_trace(r, "close");
    enum err_code code = wal_close(r->wal, &r->err);
    r->wal = NULL;
    if (rl_ok(r, code)) {
        r->acked = r->step_count;
        r->marked = r->acked;
    }
    r->broken = true; /* the process ended either way */
}

#endif
