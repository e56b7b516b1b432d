/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the cheapest test of a flat column: on its codes, on its dictionary or on its values. */
#include "tsdb/query/flat_filter.h"

#include "base/check.h"
#include "tsdb/codec/column_loops.h"
#include "tsdb/codec/string_handle.h"
#include "tsdb/codec/substring.h"

enum { WIDENED_ROWS = 512, SEARCHED_BITS_MAX = 64 * 1024 };
/* Testing one row by itself takes as long as testing so many entries of a dictionary together. */
enum { COMPARED_ROW_COST = 4, SEARCHED_ROW_COST = 32 };

/* Whether testing the dictionary is less work than testing the rows that are left. */
static bool has_few_entries(const struct flat_column *c, struct flat_rows rows, const uint8_t *keep,
                            size_t row_cost)
{
    return c->entry_count > 0 &&
           c->entry_count / row_cost <= column_loops()->count_kept(keep, rows.count);
}

static inline bool holds_for_entry(const struct predicate *p, const struct flat_column *c,
                                   size_t entry)
{
    bool is_negated = p->comparison == COMPARISON_NOT_EQUAL;
    bool is_equality = is_negated || p->comparison == COMPARISON_EQUAL;
    return is_equality && string_handle_size(c->entries[entry]) != p->text.size
               ? is_negated
               : predicate_holds_for_text(p, string_handle_text(c->heap, c->entries[entry]));
}

/* Fetches all codes first, so that the cache misses of scattered rows overlap. */
static void filter_kept_entries(const struct predicate *p, const struct flat_column *c,
                                struct flat_rows rows, uint8_t *keep)
{
    uint16_t listed[LIMIT_BLOCK_ROWS_MAX];
    uint64_t codes[LIMIT_BLOCK_ROWS_MAX];
    size_t count = column_loops()->list_kept(keep, rows.count, listed);
    flat_column_words(c, (struct flat_rows){rows.first, listed, count}, codes);
    for (size_t i = 0; i < count; i++) {
        keep[listed[i]] = holds_for_entry(p, c, codes[i]);
    }
}

static void filter_texts(const struct predicate *p, const struct flat_column *c,
                         struct flat_rows rows, uint8_t *keep)
{
    if (c->entry_count == 0) {
        for (size_t i = 0; i < rows.count; i++) {
            keep[i] =
                keep[i] != 0 && predicate_holds_for_text(p, flat_column_text(c, rows.first + i));
        }
        return;
    }
    if (!has_few_entries(c, rows, keep, COMPARED_ROW_COST)) {
        filter_kept_entries(p, c, rows, keep);
        return;
    }
    uint8_t passes[LIMIT_BLOCK_ROWS_MAX];
    for (size_t i = 0; i < c->entry_count; i++) {
        passes[i] = holds_for_entry(p, c, i);
    }
    flat_column_keep_entries(c, rows, passes, keep);
}

static void filter_numbers(const struct predicate *p, const struct flat_column *c,
                           struct flat_rows rows, uint8_t *keep)
{
    if (!value_is_real(p->type) && value_order_bit(p->type) == 0) {
        (p->comparison == COMPARISON_NOT_EQUAL ? flat_column_drop_range : flat_column_keep_range)(
            c, rows, p->low, p->high, keep);
        return;
    }
    uint64_t words[WIDENED_ROWS];
    for (size_t at = 0; at < rows.count; at += WIDENED_ROWS) {
        size_t count = rows.count - at < WIDENED_ROWS ? rows.count - at : WIDENED_ROWS;
        flat_column_words(c, (struct flat_rows){rows.first + at, NULL, count}, words);
        predicate_judge_numbers(p, words, count, keep + at);
    }
}

void flat_filter_test(const struct predicate *p, const struct flat_column *c, struct flat_rows rows,
                      uint8_t *keep)
{
    CHECK(rows.listed == NULL);
    CHECK(rows.count <= LIMIT_BLOCK_ROWS_MAX);
    bool wants_null = p->comparison == COMPARISON_IS_NULL;
    flat_column_keep_nulls(c, rows, wants_null, keep);
    if (!wants_null && p->comparison != COMPARISON_IS_NOT_NULL) {
        (c->has_strings ? filter_texts : filter_numbers)(p, c, rows, keep);
    }
}

static bool passes_sieve(const struct query_sieve *s, struct bytes text)
{
    if (s->is_substring) {
        return substring_find(text, s->texts[0]) != SIZE_MAX;
    }
    for (size_t i = 0; i < s->text_count; i++) {
        if (bytes_equal(text, s->texts[i])) {
            return true;
        }
    }
    return false;
}

/* Searches all entries at once, as they follow each other in the heap. */
static void search_entries(const struct flat_column *c, struct bytes wanted, uint8_t *passes)
{
    CHECK(wanted.size > 0);
    memset(passes, 0, c->entry_count);
    for (size_t at = 0, entry = 0; at < c->heap.size;) {
        size_t found = substring_find(bytes_of(c->heap.data + at, c->heap.size - at), wanted);
        if (found == SIZE_MAX) {
            return;
        }
        found += at;
        while (at <= found) {
            at += string_handle_size(c->entries[entry++]);
        }
        passes[entry - 1] = found + wanted.size <= at;
    }
}

/* How many integers of the list are below 'value', or with 'or_equal' not above it. */
static size_t count_below(const struct query_sieve *s, int64_t value, bool or_equal)
{
    size_t low = 0;
    for (size_t n = s->integer_count; n > 0; n /= 2) {
        int64_t middle = s->integers[low + n / 2];
        low += middle < value || (or_equal && middle == value) ? n - n / 2 : 0;
    }
    return low;
}

bool flat_filter_may_pass(const struct query_sieve *s, int64_t least, int64_t greatest)
{
    const struct word_set *set = s->words;
    if (set == NULL) {
        return count_below(s, least, false) < count_below(s, greatest, true);
    }
    uint64_t first = (uint64_t)least - set->first;
    uint64_t last = (uint64_t)greatest - set->first;
    if (first > last) { /* the set begins within the range */
        return true;
    }
    last = last < set->count ? last : set->count;
    bool may = first <= last && last - first > SEARCHED_BITS_MAX;
    for (uint64_t i = first / 64; i <= last / 64 && !may; i++) {
        may = set->bits[i] != 0;
    }
    return may;
}

static void sift_integers(const struct query_sieve *s, const struct flat_column *c,
                          struct flat_rows rows, uint8_t *keep)
{
    enum { GAPS_MAX = 7 };
    size_t first = count_below(s, c->least, false);
    size_t end = count_below(s, c->greatest, true);
    if (first == end) {
        memset(keep, 0, rows.count);
        return;
    }
    flat_column_keep_range(c, rows, s->integers[first], s->integers[end - 1], keep);
    for (size_t i = first + 1; i < end && end - first <= GAPS_MAX + 1; i++) {
        if (s->integers[i - 1] < s->integers[i]) {
            flat_column_drop_range(c, rows, s->integers[i - 1] + 1, s->integers[i] - 1, keep);
        }
    }
}

void flat_filter_sift(const struct query_sieve *s, const struct flat_column *c,
                      struct flat_rows rows, uint8_t *keep)
{
    CHECK(rows.listed == NULL);
    if (s->integers != NULL) {
        sift_integers(s, c, rows, keep);
        return;
    }
    /* Whether a cached stripe has a dictionary depends on which rows it spans, and the result must
     * not. */
    if (!has_few_entries(c, rows, keep, s->is_substring ? SEARCHED_ROW_COST : COMPARED_ROW_COST)) {
        for (size_t i = 0; i < rows.count; i++) {
            keep[i] = keep[i] != 0 && passes_sieve(s, flat_column_text(c, rows.first + i));
        }
        return;
    }
    uint8_t passes[LIMIT_BLOCK_ROWS_MAX];
    if (s->is_substring) {
        search_entries(c, s->texts[0], passes);
    }
    for (size_t i = 0; i < c->entry_count && !s->is_substring; i++) {
        passes[i] = passes_sieve(s, string_handle_text(c->heap, c->entries[i]));
    }
    flat_column_keep_entries(c, rows, passes, keep);
}
