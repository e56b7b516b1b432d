/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/store/key_index.h"

#include <string.h>

#include "base/random.h"
#include "testkit/test.h"

enum { CODE_COUNT = 50, ROW_COUNT = 40 };

static void expect_entries(const struct key_index *x, bool has[CODE_COUNT][ROW_COUNT], int64_t low,
                           int64_t high)
{
    bool found[CODE_COUNT][ROW_COUNT] = {{false}};
    for (size_t run = 0; run < key_index_run_count(x); run++) {
        struct key_span s = key_span_find(key_index_run(x, run), low, high);
        for (const struct key_entry *at = s.first; at < s.end; at++) {
            EXPECT(at == s.first || key_entry_is_before(at[-1], *at));
            found[at->code][at->row_id] = true;
        }
    }
    for (int64_t code = 0; code < CODE_COUNT; code++) {
        static const bool none[ROW_COUNT];
        EXPECT_MEM(found[code], code >= low && code <= high ? has[code] : none, sizeof none);
    }
}

TEST(key_index, a_successor_has_all_entries_and_leaves_its_predecessor_alone)
{
    struct random r = random_seeded(1);
    bool has[2][CODE_COUNT][ROW_COUNT] = {{{false}}};
    struct key_index *x = key_index_new(NULL);
    for (size_t round = 0; round < 200; round++) {
        struct key_entry entries[30];
        size_t count = (size_t)random_below(&r, 30);
        memcpy(has[0], has[1], sizeof has[0]);
        for (size_t i = 0; i < count; i++) {
            entries[i] = (struct key_entry){(int64_t)random_below(&r, CODE_COUNT),
                                            (int64_t)random_below(&r, ROW_COUNT)};
            has[1][entries[i].code][entries[i].row_id] = true;
        }
        struct key_index *next = key_index_new(x);
        key_index_add(next, entries, count, 1);
        int64_t low = (int64_t)random_below(&r, CODE_COUNT);
        expect_entries(x, has[0], INT64_MIN, INT64_MAX);
        expect_entries(next, has[1], low, low + (int64_t)random_below(&r, 3));
        EXPECT(key_index_run_count(next) <= 11);
        EXPECT_UINT(key_index_null_count(next), round + 1);
        key_index_unref(x);
        x = next;
    }
    key_index_unref(x);
}

TEST(key_index, versions_with_the_same_key_share_an_entry)
{
    struct key_index *x = key_index_new(NULL);
    for (int i = 0; i < 1000; i++) {
        key_index_add(x, &(struct key_entry){i % 2 == 0 ? INT64_MIN : INT64_MAX, 5}, 1, 0);
    }
    EXPECT_UINT(key_index_entry_count(x), 2);
    struct key_span s = key_span_find(key_index_run(x, 0), INT64_MAX, INT64_MAX);
    EXPECT(s.end == s.first + 1);
    key_index_unref(x);
}

TEST(key_index, a_long_run_is_sorted_however_its_codes_are_spread)
{
    enum { COUNT = 50000 };
    static struct key_entry entries[COUNT];
    static int64_t codes[COUNT];
    static const uint64_t masks[] = {UINT64_MAX, 0, 7, 0xffff, UINT64_C(0x8000100000000fff)};
    struct random r = random_seeded(1);
    for (size_t m = 0; m < sizeof masks / sizeof *masks; m++) {
        for (int64_t id = 0; id < COUNT; id++) {
            codes[id] = (int64_t)(random_u64(&r) & masks[m]);
            entries[COUNT - 1 - id] = (struct key_entry){codes[id], id};
        }
        struct key_index *x = key_index_new(NULL);
        key_index_add(x, entries, COUNT, 0);
        struct key_span s = key_index_run(x, 0);
        EXPECT_INT(s.end - s.first, COUNT);
        for (const struct key_entry *at = s.first; at < s.end; at++) {
            REQUIRE(at == s.first || key_entry_is_before(at[-1], *at));
            REQUIRE(at->code == codes[at->row_id]);
        }
        key_index_unref(x);
    }
}
