/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/metrics/label_search.h"

#include <stdio.h>

#include "base/random.h"
#include "testkit/test.h"

enum { SERIES = 9000, NAMES = 4, WANTED = 3, ROUNDS = 300 };

/* The label of each name is the series' position modulo a number. */
static const char *const names[NAMES] = {"a", "b", "c", "d"};
static const size_t moduli[NAMES] = {2, 7, 101, SERIES};

static struct series_set *make_series(void)
{
    struct series_set *set = series_set_new();
    struct buf key = {0};
    for (size_t i = 0; i < SERIES; i++) {
        char tag[128];
        (void)snprintf(tag, sizeof tag, "{\"a\":\"%zu\",\"b\":\"%zu\",\"c\":\"%zu\",\"d\":\"%zu\"}",
                       i % moduli[0], i % moduli[1], i % moduli[2], i);
        buf_reset(&key);
        tags_put(&key, 1, bytes_str(tag));
        (void)series_set_add(set, i + 1, i + 1, buf_bytes(&key), buf_bytes(&key));
    }
    buf_deinit(&key);
    return set;
}

struct wish {
    size_t name;
    size_t values[WANTED];
    const struct label_value *room[WANTED + 1];
};

static struct label_term draw_term(struct random *r, const struct label_search *s, struct wish *w)
{
    char digits[WANTED][24];
    struct bytes texts[WANTED];
    w->name = random_below(r, NAMES);
    for (size_t i = 0; i < WANTED; i++) {
        w->values[i] = random_below(r, moduli[w->name] + 1);
        (void)snprintf(digits[i], sizeof digits[i], "%zu", w->values[i]);
        texts[i] = bytes_str(digits[i]);
    }
    return label_term_of(label_search_index(s, 0, true), bytes_str(names[w->name]), texts, WANTED,
                         w->room);
}

static bool fits(const struct wish *w, size_t position)
{
    size_t value = position % moduli[w->name];
    return value == w->values[0] || value == w->values[1] || value == w->values[2];
}

TEST(label_search, the_candidates_are_the_visible_series_that_fit_all_terms)
{
    struct tag tag = {.id = 1, .type = VALUE_STRING, .primary = true};
    const struct table t = {.tags = &tag, .tag_count = 1, .series = make_series()};
    for (unsigned seed = 1; seed <= ROUNDS; seed++) {
        test_context("seed %u", seed);
        struct random r = random_seeded(seed);
        struct label_search s;
        struct wish wishes[2];
        struct label_term terms[2];
        label_search_init(&s, &t, random_below(&r, SERIES + 1), (struct scan_stop){0});
        terms[0] = draw_term(&r, &s, &wishes[0]);
        terms[1] = draw_term(&r, &s, &wishes[1]);
        label_search_narrow(&s, terms, 2);
        size_t count = 0;
        bool is_same = true;
        for (size_t i = 0; i < s.visible_count; i++) {
            if (fits(&wishes[0], i) && fits(&wishes[1], i)) {
                is_same &= count < s.count && label_search_position(&s, count) == i;
                count++;
            }
        }
        EXPECT(is_same);
        EXPECT_UINT(s.count, count);
        label_search_reset(&s);
    }
    series_set_unref(t.series);
}

TEST(label_search, a_tag_that_can_change_has_no_index)
{
    struct tag tag = {.id = 1, .type = VALUE_STRING};
    const struct table t = {.tags = &tag, .tag_count = 1, .series = series_set_new()};
    struct label_search s;
    label_search_init(&s, &t, 0, (struct scan_stop){0});
    EXPECT(label_search_index(&s, 0, true) == NULL);
    series_set_unref(t.series);
}
