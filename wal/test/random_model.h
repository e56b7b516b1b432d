/* SPDX-License-Identifier: Apache-2.0 */
/* The model of random_log.h: the state of a run, and the entries that the log
 * should hold after each step. */
#ifndef TIDEMARK_WAL_TEST_RANDOM_MODEL_H
#define TIDEMARK_WAL_TEST_RANDOM_MODEL_H

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/random.h"
#include "testkit/fake_disk.h"
#include "testkit/fake_disk_damage.h"
#include "wal/wal.h"
#include "wal/wal_record.h"
#include "wal/wal_segment.h"

enum {
    RL_SEGMENT_SIZE = 64 * 1024,
    RL_INDEX_MAX = 2000,
    RL_STEPS_MAX = 1200,
    RL_TERM_MAX = 4000,
    RL_PAYLOAD_MAX = 24000,
    RL_BATCH_MAX = 8,
    RL_SECTOR = 512
};

enum rl_fault {
    RL_NONE,
    RL_PAYLOAD,
    RL_HEADER,
    RL_BOTH,
    RL_IDENTIFIERS,
    RL_SEGMENT_HEADER,
    RL_MISSING,
    RL_SHORT,
    RL_ZEROED,
    RL_STALE,
    RL_MISDIRECTED,
    RL_READ_ERROR,
    RL_FAULT_COUNT
};

static const char *const rl_fault_names[] = {
    "none",    "payload", "header", "both",  "identifiers", "segment-header",
    "missing", "short",   "zeroed", "stale", "misdirected", "read-error",
};

struct rl_entry {
    uint64_t term;
    uint64_t id; /* of the payload; 0: nothing */
};

/* What a log holds: entries cut + 1 .. last. */
struct rl_state {
    uint64_t last;
    struct rl_entry entries[RL_INDEX_MAX];
};

enum rl_kind { RL_ENTRY, RL_DROP, RL_REPLACE };

struct rl_step {
    enum rl_kind kind;
    uint64_t index;
    uint64_t count; /* of a replacement */
    struct rl_entry entries[RL_BATCH_MAX];
};

struct rl_totals {
    uint64_t runs, opens, crashes, faults, residual, torn, holes, unknown, repairs, second_opens;
    uint64_t steps, segments;
    uint64_t residual_by[RL_FAULT_COUNT];
    uint64_t faults_by[RL_FAULT_COUNT];
};

struct rl {
    struct random random;
    struct fake_disk *disk;
    struct wal_options options;
    struct wal_extent extent;
    bool extent_made;
    struct wal *wal;
    struct wal_report report;
    struct err err;

    struct rl_state base; /* as the last open found it */
    struct rl_state live; /* after all steps */
    struct rl_step steps[RL_STEPS_MAX];
    size_t step_count;
    size_t acked;  /* steps that were synced */
    size_t marked; /* steps before the last stated durable position */
    uint64_t commit;
    uint64_t cut;
    uint64_t term;
    bool term_used[RL_TERM_MAX];
    bool term_fresh; /* the next append takes a new term */
    uint64_t ids;

    enum rl_fault fault;
    bool faulted;
    unsigned faults_left; /* that may come after this one is repaired */
    bool broken;          /* a call failed: the process ends */
    char why[400];
    struct rl_totals *totals;
    bool trace;
    bool sync_changes; /* the sync method changes on the way */
};

static inline void rl_trace(const struct rl *r, const char *format, ...) ERR_FORMAT(2, 3);
static inline void rl_trace(const struct rl *r, const char *format, ...)
{
    if (r->trace) {
        va_list args;
        va_start(args, format);
        (void)printf("  ");
        (void)vprintf(format, args);
        (void)printf("\n");
        va_end(args);
    }
}

/* One draw a statement wherever the order matters: C leaves the order in which
 * arguments are evaluated to the compiler, and a seed must be one run on all. */
static inline uint64_t rl_below(struct rl *r, uint64_t limit)
{
    return random_below(&r->random, limit);
}

/* --- payloads: a function of their id, some with long runs of zeros --- */

static inline size_t rl_size(uint64_t id)
{
    struct random g = random_seeded(id * 77 + 5);
    uint64_t kind = random_below(&g, 40);
    if (kind == 0) {
        return 8 + random_below(&g, RL_PAYLOAD_MAX - 8);
    }
    if (kind < 20) {
        return 8 + random_below(&g, 120);
    }
    return kind < 32 ? 100 + random_below(&g, 500) : 400 + random_below(&g, 1500);
}

static inline struct bytes rl_payload(uint64_t id, uint8_t dst[RL_PAYLOAD_MAX])
{
    size_t size = rl_size(id);
    bytes_put_u64(dst, id);
    bool zeros = id % 6 == 0;
    for (size_t i = 8; i < size; i++) {
        dst[i] = zeros ? 0 : (uint8_t)(id * 31 + i * 7 + 1);
    }
    return bytes_of(dst, size);
}

/* --- the truth --- */

static inline void rl_apply(struct rl_state *s, const struct rl_step *step)
{
    switch (step->kind) {
    case RL_ENTRY:
        s->entries[step->index] = step->entries[0];
        s->last = step->index;
        break;
    case RL_DROP:
        s->last = step->index - 1;
        break;
    case RL_REPLACE:
        for (uint64_t i = 0; i < step->count; i++) {
            s->entries[step->index + i] = step->entries[i];
        }
        s->last = step->index + step->count - 1;
        break;
    }
}

static inline struct rl_step *rl_push(struct rl *r, enum rl_kind kind, uint64_t index)
{
    CHECK(r->step_count < RL_STEPS_MAX);
    CHECK(index < RL_INDEX_MAX - RL_BATCH_MAX);
    struct rl_step *step = &r->steps[r->step_count++];
    *step = (struct rl_step){.kind = kind, .index = index, .count = 1};
    r->totals->steps++;
    return step;
}

static inline uint64_t rl_term_at(const struct rl *r, uint64_t index)
{
    return index == 0 ? 0 : r->live.entries[index].term;
}

/* A term that no entry had, at least that of the entry below; sometimes lower
 * than others already seen, as when a new leader sends old entries. */
static inline uint64_t rl_new_term(struct rl *r, uint64_t index)
{
    uint64_t low = rl_term_at(r, index - 1) + 1;
    if (rl_below(r, 3) == 0) {
        for (uint64_t t = low; t < r->term; t++) {
            if (!r->term_used[t]) {
                r->term_used[t] = true;
                return t;
            }
        }
    }
    r->term += 1 + rl_below(r, 3);
    CHECK(r->term < RL_TERM_MAX);
    r->term_used[r->term] = true;
    return r->term;
}

static inline bool rl_full(const struct rl *r)
{
    return r->step_count + 40 > RL_STEPS_MAX || r->live.last + 60 > RL_INDEX_MAX ||
           r->term + 80 > RL_TERM_MAX;
}

#endif
