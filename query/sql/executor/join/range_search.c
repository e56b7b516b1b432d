/* SPDX-License-Identifier: Apache-2.0 */
/* Searches the index of a range join for the partners of a probe batch, and lists the pairs. */
#include "sql/executor/join/range_index.h"
#include "sql/types/sql_loops.h"

enum { NEAR_STEPS = 4, RUN_ROWS_MIN = 4 };
enum { CACHED_ROWS_MAX = 32 * 1024 }; /* a larger index is prefetched */

/* --- spans --- */

/* Returns the first position of [first, end) whose code exceeds 'limit', or 'end'. */
static inline uint32_t bisect(const int64_t *codes, uint32_t first, uint32_t end, int64_t limit)
{
    if (first == end) {
        return end;
    }
    for (uint32_t count = end - first; count > 1; count -= count / 2) {
        first += (count / 2) & (0 - (uint32_t)(codes[first + (count / 2)] <= limit));
    }
    return first + (codes[first] <= limit ? 1 : 0);
}

/* Like bisect(), but the time grows only with the distance of the result from 'first'. */
static inline uint32_t gallop(const int64_t *codes, uint32_t first, uint32_t end, int64_t limit)
{
    uint32_t step = NEAR_STEPS;
    for (; step <= end - first && codes[first + step - 1] <= limit; step *= 2) {
        first += step;
    }
    if (step > NEAR_STEPS || step > end - first) {
        return bisect(codes, first, step < end - first ? first + step : end, limit);
    }
    uint32_t passed = 0;
#pragma GCC unroll 8
    for (size_t i = 0; i + 1 < NEAR_STEPS; i++) {
        passed += codes[first + i] <= limit ? 1 : 0;
    }
    return first + passed;
}

/* Bisects for all rows in lockstep, so that the processor overlaps their loads. */
static void bisect_all(const int64_t *codes, uint32_t first, uint32_t end, struct sql_coded_batch b,
                       uint32_t *restrict positions)
{
    for (size_t i = 0; i < b.count; i++) {
        positions[i] = first;
    }
    for (uint32_t count = end - first; count > 0; count /= 2) {
        const int64_t *middles = codes + (count / 2);
        uint32_t step = count - (count / 2);
        for (size_t i = 0; i < b.count; i++) {
            positions[i] += step & (0 - (uint32_t)(middles[positions[i]] <= b.codes[i]));
        }
    }
}

/* The same for codes that ascend. */
static void merge_all(const int64_t *codes, uint32_t first, uint32_t end, struct sql_coded_batch b,
                      uint32_t *restrict positions)
{
    uint32_t at = bisect(codes, first, end, b.codes[0]);
    bool is_sparse = gallop(codes, at, end, b.codes[b.count - 1]) - at > b.count / RUN_ROWS_MIN;
    for (size_t i = 0; i < b.count; i++) {
        if (is_sparse || (at < end && codes[at] <= b.codes[i])) {
            at = gallop(codes, at, end, b.codes[i]);
        }
        positions[i] = at;
    }
}

/* Like bisect_all(), for rows with different keys. */
static void bisect_keys(const struct sql_range_index *x, const int64_t *codes,
                        struct sql_coded_batch b, uint32_t *restrict positions)
{
    uint32_t counts[SQL_LIMIT_BATCH_ROWS];
    uint32_t count_bits = 0;
    for (size_t i = 0; i < b.count; i++) {
        uint32_t key = b.keys[i];
        counts[i] = key != SQL_NO_ROW ? x->firsts[key + 1] - x->firsts[key] : 0;
        positions[i] = counts[i] > 0 ? x->firsts[key] : 0;
        count_bits |= counts[i];
    }
    size_t prefetched = x->count > CACHED_ROWS_MAX ? b.count : 0;
    for (size_t i = 0; i < prefetched; i++) {
        /* For a key with few rows, this fetches all codes. */
        const int64_t *first = codes + positions[i];
        __builtin_prefetch(first);
        __builtin_prefetch(first + (counts[i] / 2));
        __builtin_prefetch(first + counts[i] - (counts[i] > 0 ? 1 : 0));
    }
    for (; count_bits > 0; count_bits /= 2) {
        for (size_t i = 0; i < b.count; i++) {
            uint32_t half = counts[i] / 2;
            /* A finished row may be past the last position. */
            uint32_t middle = (positions[i] + half) & (0 - (uint32_t)(counts[i] > 0));
            positions[i] += (counts[i] - half) & (0 - (uint32_t)(codes[middle] <= b.codes[i]));
            counts[i] = half;
        }
    }
    for (size_t i = 0; i < prefetched; i++) {
        __builtin_prefetch(x->rows + positions[i]);
    }
}

static bool has_short_runs(struct sql_coded_batch b)
{
    size_t changes = 0;
    for (size_t i = 1; i < b.count; i++) {
        changes += b.keys[i] != b.keys[i - 1] ? 1 : 0;
    }
    return changes > b.count / 2;
}

/* For each probe row, finds the first position of its key whose code exceeds the row's code. */
static uint32_t *find_positions(const struct sql_range_index *x, struct sql_arena *a,
                                const int64_t *codes, struct sql_coded_batch b)
{
    uint32_t *positions = sql_take(a, b.count * sizeof *positions);
    bool has_one_key = memcmp(b.keys, b.keys + 1, (b.count - 1) * sizeof *b.keys) == 0;
    if (!has_one_key && has_short_runs(b)) {
        bisect_keys(x, codes, b, positions);
        return positions;
    }
    for (size_t i = 0, next = 0; i < b.count; i = next) {
        uint32_t key = b.keys[i];
        for (next = has_one_key ? b.count : i + 1; next < b.count && b.keys[next] == key; next++) {
        }
        uint32_t first = key != SQL_NO_ROW ? x->firsts[key] : 0;
        uint32_t end = key != SQL_NO_ROW ? x->firsts[key + 1] : 0;
        struct sql_coded_batch run = {.count = next - i, .codes = b.codes + i};
        if (run.count == 1) {
            positions[i] = bisect(codes, first, end, b.codes[i]);
        } else if (sql_loop_falls((const union sql_value *)run.codes, run.count)) {
            bisect_all(codes, first, end, run, positions + i);
        } else {
            merge_all(codes, first, end, run, positions + i);
        }
    }
    return positions;
}

struct sql_range_search sql_range_search_batch(struct sql_range_index *x,
                                               struct sql_join_input *probe, const uint32_t *keys,
                                               bool has_one_key)
{
    const struct sql_plan *plan = probe->join->plan;
    struct sql_arena *a = &probe->evaluator.scratch;
    size_t count = probe->count;
    struct sql_coded_batch ends = {probe->batch, count, sql_take(a, count * sizeof(int64_t)),
                                   sql_take(a, count * sizeof *keys)};
    struct sql_coded_batch floors = ends;
    floors.codes = sql_take(a, count * sizeof(int64_t));
    for (size_t i = 0; i < count; i++) {
        ends.keys[i] = keys[has_one_key ? 0 : i];
    }
    bool is_exact = x->is_exact;
    is_exact &= sql_range_encode(&x->coders[0], probe, ends);
    is_exact &= sql_range_encode(&x->coders[1], probe, floors);
    for (size_t i = 0; i < count; i++) {
        floors.codes[i] = ~floors.codes[i] - 1;
    }
    return (struct sql_range_search){.index = x,
                                     .conditions = is_exact ? plan->range->rest : plan->conditions,
                                     .count = count,
                                     .floors = floors.codes,
                                     .firsts = find_positions(x, a, x->reaches, floors),
                                     .ends = find_positions(x, a, x->starts, ends),
                                     .tries = 1};
}

/* Returns the first position of [at, end) whose end exceeds 'floor', or 'end'. The walk climbs the
 * tree whenever it enters a new node, and descends into a node that has such an end. */
static inline uint32_t skip_ended(const struct sql_range_index *x, size_t at, uint32_t end,
                                  int64_t floor)
{
    for (size_t level = 0; at << (level * SQL_RANGE_FANOUT_BITS) < end;) {
        if (x->ends[level][at] <= floor) {
            for (at++; at % SQL_RANGE_FANOUT == 0 && level + 1 < x->level_count; level++) {
                at /= SQL_RANGE_FANOUT;
            }
        } else if (level == 0) {
            return (uint32_t)at;
        } else {
            at *= SQL_RANGE_FANOUT;
            level--;
        }
    }
    return end;
}

/* Moves a row's span to its next candidate. Returns false if there is none. */
static inline bool find_candidate(struct sql_range_search *s, uint32_t row)
{
    s->firsts[row] = skip_ended(s->index, s->firsts[row], s->ends[row], s->floors[row]);
    return s->firsts[row] < s->ends[row];
}

/* --- all pairs --- */

/* Lists the pairs of the whole batch, if no row has several candidates. The first position of a
 * span always matches, because its end is its reach. */
static bool pair_singles(struct sql_range_search *s, struct sql_pairs *p)
{
    const uint32_t *rows = s->index->rows;
    size_t found = 0;
    for (uint32_t row = 0; row < s->count; row++) {
        uint32_t first = s->firsts[row];
        if (first + 1 < s->ends[row]) {
            return false;
        }
        if (first < s->ends[row]) {
            p->rows[found] = row;
            p->partners[found++] = rows[first];
        }
    }
    p->count = found;
    p->is_whole = found == s->count;
    s->row = (uint32_t)s->count;
    return true;
}

/* Pairs the current row with its candidates. Returns false if 'p' fills up first. */
static bool pair_row(struct sql_range_search *s, struct sql_pairs *p)
{
    const struct sql_range_index *x = s->index;
    uint32_t row = s->row;
    uint32_t at = s->firsts[row];
    uint32_t end = s->ends[row];
    int64_t floor = s->floors[row];
    size_t count = p->count;
    while (at < end && count < SQL_LIMIT_BATCH_ROWS) {
        /* Candidates tend to be adjacent, so the positions after one are tested without branches. */
        size_t steps = x->ends_ascend ? SQL_LIMIT_BATCH_ROWS : SQL_RANGE_FANOUT;
        size_t stop = at + sql_batch_size(count + steps) - count;
        for (stop = stop < end ? stop : end; at < stop; at++) {
            p->rows[count] = row;
            p->partners[count] = x->rows[at];
            count += x->ends[0][at] > floor ? 1 : 0;
        }
        at = skip_ended(x, at, end, floor);
    }
    p->count = count;
    s->firsts[row] = at;
    return at >= end;
}

/* Pairs each candidate with all rows of the current run, so that the tree is walked once and an
 * aggregation sees runs of one partner. Returns false if 'p' fills up first. */
static bool pair_run(struct sql_range_search *s, struct sql_pairs *p)
{
    const struct sql_range_index *x = s->index;
    for (; find_candidate(s, s->row); s->firsts[s->row]++) {
        uint32_t at = s->firsts[s->row];
        uint32_t partner = x->rows[at];
        uint32_t first = s->row + s->paired;
        uint32_t end = x->ends[0][at] > s->floors[s->run_end - 1]
                           ? s->run_end
                           : bisect(s->floors, first, s->run_end, x->ends[0][at] - 1);
        size_t count = sql_batch_size(p->count + end - first) - p->count;
        for (size_t i = 0; i < count; i++) {
            p->rows[p->count + i] = first + (uint32_t)i;
            p->partners[p->count + i] = partner;
        }
        p->count += count;
        if (first + count < end) {
            s->paired += (uint32_t)count;
            return false;
        }
        s->paired = 0;
    }
    return true;
}

/* The rows of a run have one span and ascending floors, so each candidate matches a prefix. */
static uint32_t end_of_run(const struct sql_range_search *s)
{
    uint32_t row = s->row;
    uint32_t end = row + 1;
    while (end < s->count && s->ends[end] == s->ends[row] && s->firsts[end] == s->firsts[row] &&
           s->floors[end] >= s->floors[end - 1]) {
        end++;
    }
    return end - row >= RUN_ROWS_MIN ? end : row + 1;
}

void sql_range_pair_all(struct sql_range_search *s, struct sql_pairs *p)
{
    if (s->run_end == 0 && pair_singles(s, p)) {
        return;
    }
    for (; s->row < s->count; s->row = s->run_end) {
        if (s->run_end == s->row) {
            s->run_end = end_of_run(s);
        }
        if (!(s->run_end == s->row + 1 ? pair_row(s, p) : pair_run(s, p))) {
            return;
        }
    }
}

/* --- semi, anti and mark joins --- */

static bool is_set(const atomic_bool *flags, size_t index)
{
    return atomic_load_explicit(&flags[index], memory_order_relaxed);
}

void sql_range_pair_some(struct sql_range_search *s, const atomic_bool *matched,
                         struct sql_pairs *p)
{
    uint32_t row = s->turn;
    for (; row < s->count && p->count + s->tries <= SQL_LIMIT_BATCH_ROWS; row++) {
        for (uint32_t i = 0; i < s->tries && !is_set(matched, row) && find_candidate(s, row); i++) {
            sql_pairs_add(p, row, s->index->rows[s->firsts[row]++]);
        }
    }
    if (s->conditions.count == 0 || (s->turn == 0 && p->count == 0)) {
        s->row = (uint32_t)s->count;
    } else if (row < s->count) {
        s->turn = row;
    } else {
        s->turn = 0;
        s->tries = (uint32_t)sql_batch_size(2 * (size_t)s->tries);
    }
}

void sql_range_pair_unmatched(struct sql_range_search *s, const atomic_bool *matched,
                              struct sql_pairs *p)
{
    for (; s->row < s->count; s->row++) {
        while (find_candidate(s, s->row)) {
            if (p->count == SQL_LIMIT_BATCH_ROWS) {
                return;
            }
            uint32_t at = s->firsts[s->row]++;
            bool is_matched = is_set(matched, s->index->rows[at]);
            if (!is_matched) {
                sql_pairs_add(p, s->row, s->index->rows[at]);
            }
            if (is_matched || s->conditions.count == 0) {
                sql_range_index_remove(s->index, at);
            }
        }
    }
}
