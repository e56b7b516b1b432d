/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the candidate series for label conditions by intersecting the sorted series lists of label
 * indexes. */
#include "tsdb/metrics/label_search.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/sorted.h"
#include "tsdb/catalog/active_series.h"

enum {
    WORD_BITS = 64,
    /* If at most one in this many series is a candidate, qsort() is faster than a bitmap. */
    SORTED_ONE_IN = 2048,
};

void label_search_init(struct label_search *s, const struct table *t, uint64_t index,
                       struct scan_stop stop)
{
    size_t count = active_series_count_at(t->series, index);
    *s = (struct label_search){t, stop, count, NULL, count};
}

void label_search_fetch(const struct label_search *s, const uint32_t *positions, size_t count,
                        const struct series **out)
{
    for (size_t i = 0; i < count; i++) {
        size_t position = positions != NULL ? positions[i] : i;
        CHECK(position < s->visible_count);
        out[i] = active_series_at(s->table->series, position);
    }
}

void label_search_reset(struct label_search *s)
{
    mem_free(s->positions);
    s->positions = NULL;
    s->count = s->visible_count;
}

struct label_index *label_search_index(const struct label_search *s, size_t place, bool is_packed)
{
    const struct tag *tag = &s->table->tags[place];
    return tag->primary && tag->type == VALUE_STRING
               ? label_index_of(s->table->series, tag->id, is_packed, s->visible_count, s->stop)
               : NULL;
}

struct label_term label_term_of(struct label_index *x, struct bytes name, const struct bytes *texts,
                                size_t count, const struct label_value **room)
{
    const struct label_name *n = label_index_find_name(x, name);
    struct label_term term = {.index = x, .values = room};
    room[term.value_count++] = label_index_malformed(x);
    for (size_t i = 0; n != NULL && i < count; i++) {
        room[term.value_count] = label_name_find_value(n, texts[i]);
        term.value_count += room[term.value_count] != NULL ? 1 : 0;
    }
    return term;
}

/* Galloping search for the first entry at or after 'low' that is at least 'wanted'. */
static size_t seek(const uint32_t *positions, size_t low, size_t end, size_t wanted)
{
    size_t high = low;
    for (size_t step = 1; high < end && positions[high] < wanted; step *= 2) {
        low = high + 1;
        high += step;
    }
    high = high < end ? high : end;
    while (low < high) {
        size_t middle = low + ((high - low) / 2);
        if (positions[middle] < wanted) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static size_t count_visible(const struct label_search *s, const struct label_value *v)
{
    return v->count == 0 || v->positions[v->count - 1] < s->visible_count
               ? v->count
               : seek(v->positions, 0, v->count, s->visible_count);
}

static void arrange_by_bitmap(struct label_search *s)
{
    size_t word_count = (s->visible_count / WORD_BITS) + 1;
    uint64_t *words = mem_array(word_count, sizeof *words);
    for (size_t i = 0; i < s->count; i++) {
        words[s->positions[i] / WORD_BITS] |= UINT64_C(1) << (s->positions[i] % WORD_BITS);
    }
    s->count = 0;
    for (size_t i = 0; i < word_count; i++) {
        for (uint64_t word = words[i]; word != 0; word &= word - 1) {
            s->positions[s->count++] = (uint32_t)(i * WORD_BITS) + (uint32_t)__builtin_ctzll(word);
        }
    }
    mem_free(words);
}

/* Sorts the candidates, and keeps each once. */
static void arrange(struct label_search *s)
{
    if (s->count > s->visible_count / SORTED_ONE_IN) {
        arrange_by_bitmap(s);
        return;
    }
    size_t kept = 0;
    qsort(s->positions, s->count, sizeof *s->positions, sorted_compare_u32);
    for (size_t i = 0; i < s->count; i++) {
        if (kept == 0 || s->positions[kept - 1] != s->positions[i]) {
            s->positions[kept++] = s->positions[i];
        }
    }
    s->count = kept;
}

static void list_term(struct label_search *s, const struct label_term *term)
{
    size_t list_count = 0;
    s->positions = mem_alloc(term->series_count * sizeof *s->positions);
    s->count = 0;
    label_index_lock(term->index);
    for (size_t i = 0; i < term->value_count; i++) {
        size_t count = count_visible(s, term->values[i]);
        if (count > 0) {
            memcpy(s->positions + s->count, term->values[i]->positions, count * sizeof(uint32_t));
            s->count += count;
            list_count++;
        }
    }
    label_index_unlock(term->index);
    if (list_count > 1) {
        arrange(s);
    }
}

static void mark_listed(const struct label_search *s, const struct label_value *v, bool *marks)
{
    for (size_t i = 0, k = 0; i < s->count && k < v->count;) {
        if (s->positions[i] < v->positions[k]) {
            i = seek(s->positions, i + 1, s->count, v->positions[k]);
        } else if (s->positions[i] > v->positions[k]) {
            k = seek(v->positions, k + 1, v->count, s->positions[i]);
        } else {
            marks[i++] = true;
            k++;
        }
    }
}

static void intersect(struct label_search *s, const struct label_term *term)
{
    bool *marks = mem_array(s->count, sizeof *marks);
    label_index_lock(term->index);
    for (size_t i = 0; i < term->value_count; i++) {
        mark_listed(s, term->values[i], marks);
    }
    label_index_unlock(term->index);
    size_t kept = 0;
    for (size_t i = 0; i < s->count; i++) {
        s->positions[kept] = s->positions[i];
        kept += marks[i] ? 1 : 0;
    }
    s->count = kept;
    mem_free(marks);
}

static int compare_addresses(const void *a, const void *b)
{
    uintptr_t x = (uintptr_t)*(const struct label_value *const *)a;
    uintptr_t y = (uintptr_t)*(const struct label_value *const *)b;
    return x < y ? -1 : x > y;
}

/* Counts the series of a term. Duplicate values are removed, because each would cost another copy
 * of its series list. */
static void measure(const struct label_search *s, struct label_term *term)
{
    size_t kept = 0;
    qsort((void *)term->values, term->value_count, sizeof(void *), compare_addresses);
    term->series_count = 0;
    label_index_lock(term->index);
    for (size_t i = 0; i < term->value_count; i++) {
        if (kept == 0 || term->values[kept - 1] != term->values[i]) {
            term->series_count += count_visible(s, term->values[i]);
            term->values[kept++] = term->values[i];
        }
    }
    label_index_unlock(term->index);
    term->value_count = kept;
}

static int compare_terms(const void *a, const void *b)
{
    size_t x = ((const struct label_term *)a)->series_count;
    size_t y = ((const struct label_term *)b)->series_count;
    return x < y ? -1 : x > y;
}

void label_search_narrow(struct label_search *s, struct label_term *terms, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        measure(s, &terms[i]);
    }
    if (count > 1) {
        qsort(terms, count, sizeof *terms, compare_terms);
    }
    for (size_t i = 0; i < count && !scan_stop_is_due(s->stop); i++) {
        if (s->positions == NULL) {
            list_term(s, &terms[i]);
        } else {
            intersect(s, &terms[i]);
        }
    }
}

void label_search_sample(struct label_search *s, const struct label_sampling *sampling)
{
    const uint64_t *allowed = sampling->allowed;
    size_t capacity = sampling->walk_count;
    s->positions = mem_resize(s->positions, capacity * sizeof *s->positions);
    s->count = 0;
    label_index_lock(sampling->index);
    for (size_t i = 0; i < sampling->walk_count; i++) {
        struct label_walk *w = &sampling->walks[i];
        size_t left = w->left == SIZE_MAX ? count_visible(s, w->value) : w->left;
        size_t end = s->count + (left < sampling->series_max ? left : sampling->series_max);
        s->positions = mem_grow(s->positions, &capacity, end, sizeof *s->positions);
        while (left > 0 && s->count < end) {
            uint32_t at = w->value->positions[--left];
            if (allowed == NULL || (allowed[at / WORD_BITS] >> (at % WORD_BITS) & 1) != 0) {
                s->positions[s->count++] = at;
            }
        }
        w->left = left;
    }
    label_index_unlock(sampling->index);
    arrange(s);
}
