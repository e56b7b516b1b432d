/* SPDX-License-Identifier: Apache-2.0 */
/* Combines the measures of two buckets. */
#include "tsdb/rollup/bucket_sum.h"

#include <math.h>

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/query/buckets.h"

enum { VALUES, VALUE, TIME }; /* the words of a measure */

static double real_of(uint64_t word)
{
    double real = 0;
    memcpy(&real, &word, sizeof real);
    return real;
}

/* For SUM, MIN and MAX. */
static struct aggregate aggregate_of(const struct rollup_measure *m)
{
    enum aggregate_function extreme = m->function == MEASURE_MIN ? AGGREGATE_MIN : AGGREGATE_MAX;
    return (struct aggregate){.function = m->function == MEASURE_SUM ? AGGREGATE_SUM : extreme,
                              .type = m->type,
                              .partial = true};
}

static struct aggregate_state state_of(const struct rollup_measure *m, const uint64_t *words)
{
    struct aggregate_state s = {.count = words[VALUES]};
    if (m->function != MEASURE_SUM) {
        s.extreme = words[VALUE];
    } else if (value_is_real(m->type)) {
        s.real_sum = (struct real_sum){real_of(words[VALUE]), words[VALUE + 1]};
    } else {
        s.wide_sum = (struct wide_sum){words[VALUE], words[VALUE + 1]};
    }
    return s;
}

/* Returns the DROPS of two buckets that both have values. Its words begin at 'word'. */
static double add_drops(const struct rollup_definition *d, struct rollup_measure m, size_t word,
                        const uint64_t *a, const uint64_t *b)
{
    m.function = MEASURE_FIRST;
    size_t first = rollup_find_word(d, &m);
    m.function = MEASURE_LAST;
    size_t last = rollup_find_word(d, &m);
    const uint64_t *earlier = a[first + TIME] <= b[first + TIME] ? a : b;
    const uint64_t *later = earlier == a ? b : a;
    if (earlier[last + TIME] > later[first + TIME]) { /* both may have seen the same resets */
        return fmax(real_of(a[word + VALUE]), real_of(b[word + VALUE]));
    }
    double before = real_of(earlier[last + VALUE]);
    return real_of(a[word + VALUE]) + real_of(b[word + VALUE]) +
           (real_of(later[first + VALUE]) < before ? before : 0);
}

/* Adds a measure with values to 'words' and 'string'. Of DROPS it adds only the count. */
static void add_measure(const struct rollup_measure *m, uint64_t *words, struct buf *string,
                        const uint64_t *more, struct bytes more_string)
{
    const struct aggregate a = aggregate_of(m);
    if (words[VALUES] == 0 || rollup_measure_is_end(m)) {
        if (words[VALUES] == 0 || (more[TIME] < words[TIME]) == (m->function == MEASURE_FIRST)) {
            memcpy(words, more, rollup_measure_word_count(m) * sizeof *words);
            buf_reset(string);
            buf_put_bytes(string, more_string);
        }
    } else if (m->function == MEASURE_COUNT || m->function == MEASURE_DROPS) {
        words[VALUES] += more[VALUES];
    } else if (rollup_measure_has_string(m)) {
        aggregate_merge_numeric(&a, string, more_string);
        words[VALUES] += more[VALUES];
        words[VALUE] = string->size;
    } else {
        struct aggregate_state s = state_of(m, words);
        const struct aggregate_state other = state_of(m, more);
        aggregate_merge(&a, &s, &other);
        rollup_words_of_state(&a, &s, 0, words);
    }
}

struct time_range bucket_row_span(const struct rollup_definition *d, struct bucket_words b)
{
    struct time_range whole;
    bucket_range(&(struct bucket_scale){d->width, d->origin}, b.start, &whole.first, &whole.last);
    struct time_range span = {(int64_t)b.words[LEVEL_WORD_EARLIEST],
                              (int64_t)b.words[LEVEL_WORD_LATEST]};
    /* A loaded bucket can have any times. */
    if (b.words[LEVEL_WORD_TIMES] < b.words[LEVEL_WORD_ROWS] || span.first < whole.first ||
        span.first > span.last || span.last > whole.last) {
        span = whole;
    }
    return span;
}

void bucket_sum_set(struct bucket_sum *s, const struct rollup_definition *d, struct bucket_words b)
{
    CHECK(d->history.is_level);
    size_t count = rollup_word_count(d);
    s->words = mem_grow(s->words, &s->word_capacity, count, sizeof *s->words);
    memcpy(s->words, b.words, count * sizeof *s->words);
    buf_reset(&s->strings);
    buf_put_bytes(&s->strings, b.strings);
    s->total = (struct bucket_words){b.start, s->words, buf_bytes(&s->strings)};
}

void bucket_sum_add(struct bucket_sum *s, const struct rollup_definition *d, struct bucket_words b)
{
    CHECK(b.start == s->total.start);
    struct bucket_sum old = {0};
    bucket_sum_set(&old, d, s->total);
    struct cursor old_strings = cursor_of(old.total.strings);
    struct cursor more_strings = cursor_of(b.strings);
    struct buf string = {0};
    buf_reset(&s->strings);
    s->words[0] += b.words[0];
    for (size_t i = 0, word = 1; i < d->measure_count; i++) {
        const struct rollup_measure *m = &d->measures[i];
        struct bytes more = rollup_take_string(m, b.words + word, &more_strings);
        buf_reset(&string);
        buf_put_bytes(&string, rollup_take_string(m, old.words + word, &old_strings));
        if (b.words[word] != 0) {
            add_measure(m, s->words + word, &string, b.words + word, more);
        }
        if (m->function == MEASURE_DROPS && b.words[word] != 0 && old.words[word] != 0) {
            double drops = add_drops(d, *m, word, old.words, b.words);
            memcpy(&s->words[word + VALUE], &drops, sizeof drops);
        }
        buf_put_bytes(&s->strings, buf_bytes(&string));
        word += rollup_measure_word_count(m);
    }
    s->total.strings = buf_bytes(&s->strings);
    buf_deinit(&string);
    bucket_sum_deinit(&old);
}

void bucket_sum_deinit(struct bucket_sum *s)
{
    mem_free(s->words);
    buf_deinit(&s->strings);
}
