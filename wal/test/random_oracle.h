/* SPDX-License-Identifier: Apache-2.0 */
/* The oracle of random_log.h: reopens the log, judges what it returns, and
 * repairs its holes from the model. */
#ifndef TIDEMARK_WAL_TEST_RANDOM_ORACLE_H
#define TIDEMARK_WAL_TEST_RANDOM_ORACLE_H

#include "wal/test/random_log.h"

/* --- what the log answers --- */

struct rl_view {
    uint64_t last;
    bool end_unknown;
    char kind[RL_INDEX_MAX]; /* W, D, U, or 0 */
    struct rl_entry entries[RL_INDEX_MAX];
};

static inline bool rl_fail(struct rl *r, const char *format, ...) ERR_FORMAT(2, 3);
static inline bool rl_fail(struct rl *r, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    (void)vsnprintf(r->why, sizeof r->why, format, args);
    va_end(args);
    return false;
}

static inline bool rl_check_entry(struct rl *r, struct rl_view *v, const struct wal_entry *e)
{
    static uint8_t bytes[RL_PAYLOAD_MAX];
    uint64_t id = e->payload.size >= 8 ? bytes_get_u64(e->payload.data) : 0;
    if (id == 0 || id > r->ids || !bytes_equal(e->payload, rl_payload(id, bytes)) ||
        (uint64_t)e->type != 1 + id % 3 || e->vgroups != id) {
        return rl_fail(r, "entry %" PRIu64 " reads as something never written", e->index);
    }
    v->entries[e->index] = (struct rl_entry){.term = e->term, .id = id};
    v->kind[e->index] = 'W';
    return true;
}

static inline bool rl_look(struct rl *r, struct rl_view *v)
{
    struct buf storage = {0};
    *v = (struct rl_view){.last = wal_index_last(r->wal), .end_unknown = wal_end_unknown(r->wal)};
    bool good = v->last < RL_INDEX_MAX || rl_fail(r, "last index %" PRIu64, v->last);
    for (uint64_t i = wal_index_first(r->wal); good && i <= v->last;) {
        const struct wal_hole *hole = wal_hole_at(r->wal, i);
        if (hole != NULL) {
            v->kind[i] = hole->unknown ? 'U' : 'D';
            v->entries[i].term = hole->term;
            r->totals->holes++;
            r->totals->unknown += hole->unknown;
            i++;
            continue;
        }
        struct wal_entry entries[32];
        size_t count;
        if (wal_read(r->wal, i, 32, 100000, &storage, entries, &count, &r->err) != ERR_OK ||
            count == 0) {
            good = rl_fail(r, "entry %" PRIu64 " is no hole and can't be read", i);
            break;
        }
        for (size_t k = 0; good && k < count; k++) {
            uint64_t term = 0;
            good = rl_check_entry(r, v, &entries[k]) &&
                   ((wal_term_at(r->wal, entries[k].index, &term) && term == entries[k].term) ||
                    rl_fail(r, "term of %" PRIu64 " differs", entries[k].index));
        }
        i += count;
    }
    buf_deinit(&storage);
    return good;
}

static inline bool rl_agrees(struct rl *r, const struct rl_view *v, const struct rl_state *s,
                             bool exact)
{
    uint64_t top = v->last > s->last ? v->last : s->last;
    if (exact && v->end_unknown) {
        return rl_fail(r, "an unknown end, though nothing was damaged");
    }
    for (uint64_t i = r->cut + 1; i <= top; i++) {
        bool there = i <= s->last;
        const struct rl_entry *truth = &s->entries[i];
        char kind = '\0';
        if (i <= v->last) {
            kind = v->kind[i];
        }
        if (kind == 0 && there && !(v->end_unknown && i > v->last)) {
            return rl_fail(r, "index %" PRIu64 ":%" PRIu64 " is missing", truth->term, i);
        }
        if (kind == 'W' &&
            !(there && truth->term == v->entries[i].term && truth->id == v->entries[i].id)) {
            return rl_fail(r,
                           "index %" PRIu64 " whole as term %" PRIu64 " id %" PRIu64
                           ", truth %s term %" PRIu64 " id %" PRIu64,
                           i, v->entries[i].term, v->entries[i].id, there ? "has" : "has not",
                           truth->term, truth->id);
        }
        if (kind == 'D' && !(there && truth->term == v->entries[i].term)) {
            return rl_fail(r, "index %" PRIu64 " a hole of term %" PRIu64 ", truth %" PRIu64, i,
                           v->entries[i].term, there ? truth->term : 0);
        }
        if (exact && kind != 'W') {
            return rl_fail(r, "index %" PRIu64 " a hole, though nothing was damaged", i);
        }
    }
    return true;
}

enum rl_answer { RL_RIGHT, RL_WRONG, RL_RESIDUAL };

/* Which step the log is after; *state: what it should hold. */
static inline enum rl_answer rl_judge(struct rl *r, const struct rl_view *v, bool exact,
                                      struct rl_state *state)
{
    static struct rl_state s;
    char first[sizeof r->why] = "";
    bool found = false;
    bool residual = false;
    s = r->base;
    for (size_t m = 0; m <= r->step_count; m++) {
        if (m > 0) {
            rl_apply(&s, &r->steps[m - 1]);
        }
        if (m < r->marked || (m < r->acked && (exact || !r->faulted))) {
            continue;
        }
        if (!rl_agrees(r, v, &s, exact)) {
            if (m >= r->acked && first[0] == '\0') {
                memcpy(first, r->why, sizeof first);
            }
            continue;
        }
        if (m < r->acked) {
            residual = true;
            continue;
        }
        found = true;
        *state = s;
    }
    if (!found) {
        memcpy(r->why, first, sizeof first);
        return residual ? RL_RESIDUAL : RL_WRONG;
    }
    return RL_RIGHT;
}

static inline bool rl_same(struct rl *r, const struct rl_view *a, const struct rl_view *b)
{
    if (a->last != b->last || a->end_unknown != b->end_unknown) {
        return rl_fail(r, "second open: last %" PRIu64 "%s, first %" PRIu64 "%s", b->last,
                       b->end_unknown ? " and an unknown end" : "", a->last,
                       a->end_unknown ? " and an unknown end" : "");
    }
    for (uint64_t i = r->cut + 1; i <= a->last; i++) {
        if (a->kind[i] != b->kind[i] || a->entries[i].term != b->entries[i].term ||
            a->entries[i].id != b->entries[i].id) {
            return rl_fail(r, "second open: index %" PRIu64 " is %c:%" PRIu64 ", was %c:%" PRIu64,
                           i, b->kind[i], b->entries[i].term, a->kind[i], a->entries[i].term);
        }
    }
    return true;
}

/* --- opening --- */

static inline enum err_code rl_try_open(struct rl *r)
{
    r->options.fresh = !r->extent_made;
    r->options.extent = r->extent;
    r->wal = NULL;
    enum err_code code = wal_open(&r->options, &r->wal, &r->report, &r->err);
    r->totals->opens++;
    r->cut = r->extent.index_cut;
    return code;
}

/* Opens, perhaps crashing on the way a few times. */
static inline bool rl_open(struct rl *r)
{
    for (unsigned attempt = 0; attempt < 6; attempt++) {
        if (attempt < 5 && rl_below(r, 3) == 0) {
            rl_fuse(r);
        }
        enum err_code code = rl_try_open(r);
        bool exists;
        if (code == ERR_OK) {
            /* Reads of a disk that has stopped look like damage: not a real open. */
            code = io_exists(r->options.io, "log", &exists, &r->err);
        }
        if (code == ERR_OK) {
            fake_disk_clear_faults(r->disk);
            r->totals->torn += r->report.records_torn;
            r->totals->segments += r->report.segments;
            rl_trace(r,
                     "open: last %" PRIu64 " end %" PRIx64 " durable %" PRIx64 " whole %" PRIu64
                     " torn %" PRIu64 " damaged %" PRIu64 " unknown %" PRIu64,
                     wal_index_last(r->wal), r->report.lsn_end, r->report.lsn_durable,
                     r->report.records_whole, r->report.records_torn, r->report.records_damaged,
                     r->report.records_unknown);
            return true;
        }
        if (code != ERR_IO) {
            return rl_fail(r, "open refuses: %s", r->err.text);
        }
        rl_trace(r, "open failed: %s", r->err.text);
        rl_crash(r);
    }
    return rl_fail(r, "open fails without a fault: %s", r->err.text);
}

/* --- repair, from the truth --- */

static inline struct wal_entry rl_true_entry(const struct rl_state *s, uint64_t index,
                                             uint8_t *bytes)
{
    const struct rl_entry *truth = &s->entries[index];
    return (struct wal_entry){.index = index,
                              .term = truth->term,
                              .type = (enum wal_type)(1 + truth->id % 3),
                              .vgroups = truth->id,
                              .payload = rl_payload(truth->id, bytes)};
}

static inline void rl_replace_from(struct rl *r, const struct rl_state *s, uint64_t index)
{
    size_t count = (size_t)(s->last - index + 1);
    uint8_t *bytes = mem_alloc(count * RL_PAYLOAD_MAX);
    struct wal_entry *entries = mem_array(count, sizeof *entries);
    for (size_t i = 0; i < count; i++) {
        entries[i] = rl_true_entry(s, index + i, bytes + i * RL_PAYLOAD_MAX);
    }
    rl_trace(r, "repair: replace %" PRIu64 "..%" PRIu64, index, s->last);
    (void)rl_ok(r, wal_replace(r->wal, entries, count, r->commit, &r->err));
    mem_free(entries);
    mem_free(bytes);
}

static inline void rl_fill_holes(struct rl *r, const struct rl_state *s)
{
    static uint8_t bytes[RL_PAYLOAD_MAX];
    for (;;) {
        size_t count;
        const struct wal_hole *holes = wal_holes(r->wal, &count);
        size_t usable = 0;
        while (usable < count && holes[usable].index <= s->last) {
            usable++;
        }
        if (usable == 0 || r->broken) {
            return;
        }
        uint64_t index = holes[rl_below(r, usable)].index;
        struct wal_entry entry = rl_true_entry(s, index, bytes);
        rl_trace(r, "repair: fill %" PRIu64 ":%" PRIu64, entry.term, index);
        r->totals->repairs++;
        (void)rl_ok(r, wal_repair(r->wal, &entry, 1, &r->err));
    }
}

static inline void rl_fix_end(struct rl *r, const struct rl_state *s)
{
    uint64_t last = wal_index_last(r->wal);
    if (r->broken || (last == s->last && !wal_end_unknown(r->wal))) {
        return;
    }
    if (last < s->last) {
        rl_replace_from(r, s, last + 1);
        return;
    }
    rl_trace(r, "repair: drop from %" PRIu64, s->last + 1);
    if (rl_ok(r, wal_drop(r->wal, s->last + 1, r->commit, &r->err))) {
        (void)rl_ok(r, wal_sync(r->wal, &r->err));
    }
}

static inline void rl_repair(struct rl *r, const struct rl_state *s)
{
    size_t count;
    const struct wal_hole *holes = wal_holes(r->wal, &count);
    uint64_t first = count > 0 ? holes[0].index : 0;
    if (first != 0 && first <= s->last && s->last - first < 40 && rl_below(r, 3) == 0) {
        rl_replace_from(r, s, first);
    } else {
        rl_fill_holes(r, s);
        rl_fix_end(r, s);
    }
}

#endif
