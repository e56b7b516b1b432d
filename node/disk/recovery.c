/* SPDX-License-Identifier: Apache-2.0 */
/* Computes the rate and the remaining time of startup recovery. */
#include "node/disk/recovery.h"

#include "base/check.h"
#include "base/mem.h"

enum { LINE_MS = 1000, SECOND_MS = 1000 };

const char *recovery_phase_name(enum recovery_phase phase)
{
    static const char *const names[] = {
        [RECOVERY_ANALYSIS] = "analysis",
        [RECOVERY_LOAD] = "load",
        [RECOVERY_REDO] = "redo",
        [RECOVERY_DONE] = "done",
    };
    CHECK((unsigned)phase < sizeof names / sizeof names[0]);
    return names[phase];
}

void recovery_begin(struct recovery *r, enum recovery_phase phase, uint64_t now_ms,
                    uint64_t analysis_ms)
{
    CHECK(phase == RECOVERY_LOAD || phase == RECOVERY_REDO);
    *r = (struct recovery){
        .phase = phase, .analysis_ms = analysis_ms, .began_ms = now_ms, .said_ms = now_ms};
}

void recovery_redo(struct recovery *r, uint64_t now_ms)
{
    CHECK(r->phase == RECOVERY_LOAD);
    CHECK(now_ms >= r->began_ms);
    *r = (struct recovery){
        .phase = RECOVERY_REDO,
        .analysis_ms = r->analysis_ms,
        .load_ms = now_ms - r->began_ms,
        .began_ms = now_ms,
        .said_ms = r->said_ms,
        .said = r->said,
    };
}

void recovery_advance(struct recovery *r, const struct recovery_step *step)
{
    CHECK(r->phase == RECOVERY_LOAD || r->phase == RECOVERY_REDO);
    CHECK(step->lsn_first <= step->lsn && step->lsn <= step->lsn_end);
    if (r->lsn_first == 0) {
        r->lsn_first = step->lsn_first;
    }
    r->lsn = step->lsn;
    r->lsn_end = step->lsn_end;
    r->index = step->index;
    r->entries += step->entries;
}

void recovery_steps_add(struct recovery_steps *s, const struct recovery_step *step)
{
    CHECK(s->count == 0 || step->index > s->items[s->count - 1].index);
    s->items = mem_grow(s->items, &s->capacity, s->count + 1, sizeof *s->items);
    s->items[s->count++] = *step;
}

void recovery_steps_deinit(struct recovery_steps *s)
{
    mem_free(s->items);
    *s = (struct recovery_steps){0};
}

void recovery_end(struct recovery *r, uint64_t now_ms, uint64_t undone)
{
    CHECK(r->phase == RECOVERY_REDO);
    CHECK(now_ms >= r->began_ms);
    r->phase = RECOVERY_DONE;
    r->redo_ms = now_ms - r->began_ms;
    r->undone = undone;
}

struct recovery_view recovery_rate(uint64_t bytes_done, uint64_t bytes_left, uint64_t ms)
{
    struct recovery_view v = {.bytes_done = bytes_done, .bytes_left = bytes_left};
    if (ms > 0) {
        v.bytes_per_second = bytes_done * SECOND_MS / ms;
    }
    if (v.bytes_per_second > 0) {
        v.remaining_ms = bytes_left * SECOND_MS / v.bytes_per_second;
    }
    return v;
}

struct recovery_view recovery_look(const struct recovery *r, uint64_t now_ms)
{
    bool done = r->phase == RECOVERY_DONE;
    return recovery_rate(r->lsn - r->lsn_first, done ? 0 : r->lsn_end - r->lsn,
                         done ? r->redo_ms : now_ms - r->began_ms);
}

bool recovery_line_due(struct recovery *r, uint64_t now_ms)
{
    bool running = r->phase == RECOVERY_LOAD || r->phase == RECOVERY_REDO;
    if (!running || now_ms < r->said_ms + LINE_MS) {
        return false;
    }
    r->said_ms = now_ms;
    r->said = true;
    return true;
}
