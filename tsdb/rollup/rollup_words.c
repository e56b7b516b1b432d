/* SPDX-License-Identifier: Apache-2.0 */
/* Converts aggregate states to and from the words of a stored bucket, and encodes and validates
 * runs of buckets. */
#include "tsdb/rollup/rollup_words.h"

#include <math.h>

#include "base/check.h"
#include "base/hash.h"
#include "base/utf8.h"
#include "tsdb/core/long_numeric.h"
#include "tsdb/rollup/rollup.h"
#include "tsdb/rollup/rollup_state.h"

enum { END_NONE, END_VALUE, END_NULL };

void rollup_words_of_state(const struct aggregate *a, const struct aggregate_state *s,
                           int64_t start, uint64_t *words)
{
    memset(words, 0, rollup_state_word_count(a) * sizeof *words);
    words[0] = s->count;
    if (s->count == 0 || a->function == AGGREGATE_COUNT) {
        return;
    }
    if (aggregate_has_string(a) && !aggregate_is_end(a)) {
        words[1] = s->end.word;
    } else if (a->function == AGGREGATE_MIN || a->function == AGGREGATE_MAX) {
        words[1] = s->extreme;
    } else if (a->function == AGGREGATE_DROPS) {
        memcpy(&words[1], &s->drops.sum, sizeof words[1]);
    } else if (a->function == AGGREGATE_FIRST || a->function == AGGREGATE_LAST) {
        words[0] = s->end.is_null ? END_NULL : END_VALUE;
        words[1] = s->end.is_null ? 0 : s->end.word;
        words[2] = (uint64_t)s->end.time - (uint64_t)start;
    } else if (value_is_real(a->type)) {
        memcpy(&words[1], &s->real_sum.value, sizeof words[1]);
        words[2] = s->real_sum.overflows;
    } else {
        words[1] = s->wide_sum.low;
        words[2] = s->wide_sum.high;
    }
}

void rollup_words_of_bucket(const struct rollup_bucket *b, uint64_t words[STATE_WORD_COUNT])
{
    struct hash128 hash = hash128(b->states);
    words[0] = b->row_count;
    words[STATE_WORD_SIZE] = b->states.size;
    words[STATE_WORD_HASH] = hash.low;
    words[STATE_WORD_HASH + 1] = hash.high;
}

void rollup_state_of_words(const struct aggregate *a, const struct rows *rows, size_t column,
                           size_t row, struct aggregate_state *s)
{
    const struct rows_column *words = rows->columns + column;
    uint64_t count = words[0].words[row];
    *s = (struct aggregate_state){.count = count};
    if (count == 0 || a->function == AGGREGATE_COUNT) {
        return;
    }
    uint64_t word = words[1].words[row];
    if (aggregate_has_string(a) && !aggregate_is_end(a)) {
        s->end.word = word;
    } else if (a->function == AGGREGATE_MIN || a->function == AGGREGATE_MAX) {
        s->extreme = word;
    } else if (a->function == AGGREGATE_DROPS) {
        memcpy(&s->drops.sum, &word, sizeof word);
    } else if (a->function == AGGREGATE_FIRST || a->function == AGGREGATE_LAST) {
        int64_t time = (int64_t)((uint64_t)rows->times[row] + words[2].words[row]);
        s->count = 1;
        s->end = (struct end_value){word, time, rows->series_id, count == END_NULL};
    } else if (value_is_real(a->type)) {
        memcpy(&s->real_sum.value, &word, sizeof word);
        s->real_sum.overflows = words[2].words[row];
    } else {
        s->wide_sum = (struct wide_sum){word, words[2].words[row]};
    }
}

void rollup_state_complete(const struct aggregate *a, const struct rows *rows,
                           const size_t columns[2], size_t row, struct aggregate_state *s)
{
    const struct rows_column *words = rows->columns + columns[0];
    if (a->function == AGGREGATE_DROPS) {
        memcpy(&s->drops.first, &words[1].words[row], sizeof s->drops.first);
        memcpy(&s->drops.last, &rows->columns[columns[1] + 1].words[row], sizeof s->drops.last);
        return;
    }
    int64_t time = (int64_t)words[1].words[row];
    if (words[0].words[row] != 0 && (s->count == 0 || s->end.time != time)) {
        *s = (struct aggregate_state){.count = 1, .end = {0, time, rows->series_id, true}};
    }
}

/* A sum of reals depends on how its rows are divided into blocks. */
static const double SUM_TOLERANCE = 1e-9;

static bool are_close(uint64_t a, uint64_t b)
{
    double x = 0;
    double y = 0;
    memcpy(&x, &a, sizeof x);
    memcpy(&y, &b, sizeof y);
    return (isnan(x) && isnan(y)) || (isfinite(x - y) && fabs(x - y) <= SUM_TOLERANCE * fabs(x));
}

static bool are_equal(const struct rollup_definition *d, const uint64_t *a, const uint64_t *b)
{
    if (rollup_has_states(d)) {
        return memcmp(a, b, rollup_word_count(d) * sizeof *a) == 0;
    }
    bool is_equal = *a++ == *b++;
    for (size_t i = 0; i < d->measure_count && is_equal; i++) {
        const struct rollup_measure *m = &d->measures[i];
        bool adds_reals =
            m->function == MEASURE_DROPS || (m->function == MEASURE_SUM && value_is_real(m->type));
        for (size_t k = 0; k < rollup_measure_word_count(m); k++, a++, b++) {
            is_equal &= *a == *b || (adds_reals && k == 1 && are_close(*a, *b));
        }
    }
    return is_equal;
}

bool rollup_buckets_match(const struct rollup_definition *d, struct bucket_words a,
                          struct bucket_words b)
{
    return a.start == b.start && are_equal(d, a.words, b.words) &&
           bytes_equal(a.strings, b.strings);
}

/* --- runs --- */

void rollup_run_put(struct buf *run, int64_t *before, int64_t start, const uint64_t *words,
                    size_t word_count)
{
    CHECK(start >= *before);
    buf_put_varint(run, (uint64_t)start - (uint64_t)*before);
    *before = start;
    buf_put_varint(run, words != NULL ? words[0] : 0);
    for (size_t i = 1; words != NULL && i < word_count; i++) {
        buf_put_varint(run, (words[i] << 1) ^ (0 - (words[i] >> 63)));
    }
}

struct bytes rollup_take_string(const struct rollup_measure *m, const uint64_t *words,
                                struct cursor *strings)
{
    return rollup_measure_has_string(m) && words[1] > 0 ? cursor_take(strings, words[1])
                                                        : (struct bytes){0};
}

void rollup_run_begin(struct rollup_run *r, const struct rollup_definition *d, struct bytes run)
{
    r->definition = d;
    r->word_count = rollup_word_count(d);
    r->in = cursor_of(run);
    r->count = 0;
    r->states = (struct bytes){0};
    r->start = INT64_MIN;
}

static void take_strings(struct rollup_run *r)
{
    const uint64_t *at = r->words + 1;
    size_t size = 0;
    for (size_t i = 0; i < r->definition->measure_count; i++) {
        const struct rollup_measure *m = &r->definition->measures[i];
        if (rollup_measure_has_string(m)) {
            r->in.bad = r->in.bad || at[1] > LIMIT_STRING_SIZE_MAX;
            size += at[1];
        }
        at += rollup_measure_word_count(m);
    }
    r->states = cursor_take(&r->in, r->in.bad ? 0 : size);
}

bool rollup_run_next(struct rollup_run *r)
{
    if (r->in.size == 0 || r->in.bad) {
        return false;
    }
    int64_t before = r->start;
    r->start = (int64_t)((uint64_t)before + cursor_varint(&r->in));
    r->in.bad = r->in.bad || (r->count++ > 0 && r->start <= before);
    r->words[0] = cursor_varint(&r->in);
    for (size_t i = 1; r->words[0] != 0 && i < r->word_count; i++) {
        uint64_t zigzag = cursor_varint(&r->in);
        r->words[i] = (zigzag >> 1) ^ (0 - (zigzag & 1));
    }
    if (r->words[0] != 0 && rollup_has_states(r->definition)) {
        r->in.bad = r->in.bad || r->words[STATE_WORD_SIZE] > ROLLUP_STATES_SIZE_MAX;
        r->states = cursor_take(&r->in, r->in.bad ? 0 : (size_t)r->words[STATE_WORD_SIZE]);
    } else if (r->words[0] != 0 && r->definition->history.is_level) {
        take_strings(r);
    }
    return !r->in.bad;
}

static bool has_valid_words(const struct rollup_definition *d, const uint64_t *words,
                            struct cursor strings)
{
    bool valid = words[0] <= INT64_MAX;
    const uint64_t *at = words + 1;
    for (size_t i = 0; valid && words[0] != 0 && !rollup_has_states(d) && i < d->measure_count;
         i++) {
        const struct rollup_measure *m = &d->measures[i];
        valid = at[0] <= (rollup_measure_is_end(m) ? (uint64_t)END_NULL : words[0]) &&
                (m->function < MEASURE_MIN || value_is_long(m->type) ||
                 value_word_is_valid(m->type, at[1]));
        if (rollup_measure_has_string(m)) {
            struct bytes value = cursor_take(&strings, at[1]);
            valid = valid && (m->type != VALUE_STRING || utf8_is_valid(value)) &&
                    (rollup_measure_is_end(m) || at[0] == 0 || long_numeric_is_valid(value));
        }
        at += rollup_measure_word_count(m);
    }
    return valid;
}

bool rollup_run_is_valid(const struct rollup_definition *d, struct bytes run)
{
    const struct bucket_scale scale = {d->width, d->origin};
    struct rollup_run r;
    rollup_run_begin(&r, d, run);
    while (rollup_run_next(&r)) {
        if (rollup_round_down(&scale, r.start) != r.start ||
            !has_valid_words(d, r.words, cursor_of(r.states))) {
            return false;
        }
    }
    return !r.in.bad;
}
