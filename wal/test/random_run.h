/* SPDX-License-Identifier: Apache-2.0 */
/* One run of random_log.h from its seed: work, crash, open, judge, repair, again. */
#ifndef TIDEMARK_WAL_TEST_RANDOM_RUN_H
#define TIDEMARK_WAL_TEST_RANDOM_RUN_H

#include "wal/test/random_oracle.h"

/* --- a run --- */

struct rl_options {
    uint64_t seed;
    enum rl_fault fault; /* RL_FAULT_COUNT: drawn from the seed */
    struct rl_totals *totals;
    bool trace;
    enum wal_sync_method sync_method;
    bool sync_changes;
    unsigned faults_more; /* behind the first, each once the one before is repaired */
};

static inline void rl_change_sync_method(struct rl *r)
{
    enum wal_sync_method method = (enum wal_sync_method)rl_below(r, WAL_OPEN_SYNC + 1);
    rl_trace(r, "sync method %d", (int)method);
    if (rl_ok(r, wal_set_sync_method(r->wal, method, &r->err))) {
        r->acked = r->step_count;
    }
}

static inline void rl_work(struct rl *r, unsigned *operations)
{
    while (!r->broken && *operations > 0 && !rl_full(r)) {
        --*operations;
        if (rl_below(r, 6) == 0) {
            rl_fuse(r);
        }
        uint64_t kind = rl_below(r, 24);
        if (kind < 11) {
            rl_batch(r);
        } else if (kind < 14) {
            rl_idle(r);
        } else if (kind < 17) {
            rl_advance_commit(r);
        } else if (kind == 17) {
            rl_cut(r);
        } else if (kind == 18) {
            rl_prepare(r);
            if (!r->broken) {
                rl_rotate(r);
            }
        } else if (kind == 19) {
            rl_scrub(r);
        } else if (kind < 22 && rl_below(r, 3) == 0) {
            rl_inject(r);
        } else if (kind == 22 && rl_below(r, 3) == 0) {
            rl_close(r);
        } else if (kind == 23 && r->sync_changes) {
            rl_change_sync_method(r);
        }
    }
    if (!r->broken && r->wal != NULL && *operations == 0) {
        rl_ack(r);
        rl_inject(r);
    }
}

/* The state that an open found becomes the one that the next steps start from. */
static inline void rl_settle(struct rl *r, const struct rl_state *state)
{
    r->base = *state;
    r->live = *state;
    r->step_count = 0;
    r->acked = 0;
    r->marked = 0;
    r->term_fresh = true;
    if (r->commit > r->live.last) {
        r->commit = r->live.last;
    }
}

static inline void rl_draw_fault(struct rl *r)
{
    r->fault = (enum rl_fault)(1 + rl_below(r, RL_FAULT_COUNT - 1));
}

/* Opens and judges; false: the log answers wrong. *over: nothing more to learn. */
static inline bool rl_cycle(struct rl *r, bool *repaired, bool *over)
{
    static struct rl_view view;
    static struct rl_view again;
    static struct rl_state state;
    bool exact = !r->faulted || *repaired;
    if (!rl_open(r) || !rl_look(r, &view)) {
        return false;
    }
    switch (rl_judge(r, &view, exact, &state)) {
    case RL_WRONG:
        return false;
    case RL_RESIDUAL:
        r->totals->residual++;
        r->totals->residual_by[r->fault]++;
        rl_trace(r, "residual of A4: %s", r->why);
        *over = true;
        return true;
    case RL_RIGHT:
        break;
    }
    rl_settle(r, &state);
    if (exact) {
        return true;
    }
    if (rl_below(r, 2) == 0) {
        rl_crash(r);
        r->totals->second_opens++;
        if (!rl_open(r) || !rl_look(r, &again) || !rl_agrees(r, &again, &state, false)) {
            return false;
        }
        /* What can't be read comes back where zeros are written beside or behind it: some payloads
         * end in zeros. */
        bool returns = r->fault == RL_READ_ERROR || r->fault == RL_SHORT;
        if (!returns && !rl_same(r, &view, &again)) {
            return false;
        }
    }
    if (rl_below(r, 3) == 0) {
        rl_fuse(r);
    }
    rl_repair(r, &state);
    if (r->broken) {
        return true;
    }
    fake_disk_clear_faults(r->disk);
    if (!rl_look(r, &view) || !rl_agrees(r, &view, &state, true)) {
        return false;
    }
    *repaired = r->faults_left == 0;
    if (r->faults_left > 0) {
        r->faults_left--;
        r->faulted = false;
        rl_draw_fault(r);
    }
    return true;
}

static inline void rl_init(struct rl *r, const struct rl_options *o)
{
    *r = (struct rl){.random = random_seeded(o->seed), .totals = o->totals, .trace = o->trace};
    r->fault = o->fault;
    if (o->fault == RL_FAULT_COUNT) {
        r->fault = RL_NONE;
        if (rl_below(r, 3) != 0) {
            rl_draw_fault(r);
        }
    }
    r->disk = fake_disk_create(o->seed);
    r->options = (struct wal_options){.io = fake_disk_io(r->disk),
                                      .dir = "log",
                                      .role = WAL_RAFT,
                                      .cluster_id = 1,
                                      .directory_id = o->seed + 1,
                                      .timeline = 1,
                                      .segment_size = RL_SEGMENT_SIZE,
                                      .segments_min = (unsigned)rl_below(r, 8),
                                      .sync_method = o->sync_method,
                                      .extent_changed = rl_extent_changed,
                                      .context = r};
    r->sync_changes = o->sync_changes;
    r->faults_left = o->faults_more;
}

/* False: r->why says what is wrong. */
static inline bool rl_run(struct rl *r, const struct rl_options *o)
{
    rl_init(r, o);
    o->totals->runs++;
    unsigned operations = 20 + (unsigned)rl_below(r, 60);
    bool repaired = false;
    bool over = false;
    bool good = true;
    for (unsigned cycle = 0; good && !over && cycle < 40; cycle++) {
        good = rl_cycle(r, &repaired, &over);
        if (good && !over && !r->broken) {
            bool last = operations == 0;
            rl_work(r, &operations);
            over = last;
        }
        if (good && !over) {
            rl_crash(r);
        }
    }
    wal_abandon(r->wal);
    fake_disk_destroy(r->disk);
    return good;
}

#endif
