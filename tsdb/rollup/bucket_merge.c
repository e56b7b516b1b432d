/* SPDX-License-Identifier: Apache-2.0 */
/* The rules for two buckets of the same series and time. */
#include "tsdb/rollup/bucket_merge.h"

#include "base/check.h"
#include "base/mem.h"

/* Returns whether 'other' has filled a measure of *b. */
static bool fill_measures(struct bucket_merge *m, const struct rollup_definition *d,
                          struct bucket_words other, struct bucket_words *b)
{
    CHECK(!rollup_has_states(d));
    struct cursor strings = cursor_of(b->strings);
    struct cursor other_strings = cursor_of(other.strings);
    bool has_filled = false;
    m->words = mem_grow(m->words, &m->word_capacity, rollup_word_count(d), sizeof *m->words);
    m->words[0] = b->words[0];
    buf_reset(&m->strings);
    for (size_t i = 0, word = 1; i < d->measure_count; i++) {
        const struct rollup_measure *measure = &d->measures[i];
        size_t count = rollup_measure_word_count(measure);
        struct bytes string = rollup_take_string(measure, b->words + word, &strings);
        struct bytes other_string = rollup_take_string(measure, other.words + word, &other_strings);
        bool fills = b->words[word] == 0 && other.words[word] != 0;
        memcpy(m->words + word, (fills ? other.words : b->words) + word, count * sizeof *m->words);
        buf_put_bytes(&m->strings, fills ? other_string : string);
        has_filled |= fills;
        word += count;
    }
    *b = (struct bucket_words){b->start, m->words, buf_bytes(&m->strings)};
    return has_filled;
}

bool bucket_merge(struct bucket_merge *m, const struct rollup_definition *d,
                  struct bucket_words own, struct bucket_words *copied)
{
    CHECK(own.start == copied->start);
    bool contributes = copied->words[0] > own.words[0];
    struct bucket_words other = contributes ? own : *copied;
    *copied = contributes ? *copied : own;
    switch (m->rule) {
    case BUCKET_MERGE_WHOLE:
        break;
    case BUCKET_MERGE_BY_MEASURE:
        contributes |= fill_measures(m, d, other, copied);
        break;
    }
    return contributes;
}

void bucket_merge_deinit(struct bucket_merge *m)
{
    mem_free(m->words);
    buf_deinit(&m->strings);
}
