/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/store/key_merge.h"

#include "testkit/fake_disk.h"
#include "testkit/test.h"
#include "tsdb/store/key_sort.h"

enum { CODES = 12, ROWS = 9, ADDED = 20 };

static int64_t code_at(size_t i)
{
    if (i == 0) {
        return INT64_MIN;
    }
    return i == CODES - 1 ? INT64_MAX : (int64_t)i - (CODES / 2);
}

static void add_random(struct key_index *x, struct random *r, bool *has)
{
    struct key_entry entries[ADDED];
    size_t count = random_below(r, ADDED);
    for (size_t i = 0; i < count; i++) {
        size_t n = random_below(r, CODES * ROWS);
        has[n] = true;
        entries[i] = (struct key_entry){code_at(n / ROWS), (int64_t)(n % ROWS)};
    }
    key_index_add(x, entries, count, 0);
}

static void check_range(struct key_merge *m, struct key_range range, const bool *has)
{
    size_t bound = 0;
    const struct key_entry *x = NULL;
    struct err e;
    REQUIRE_OK(key_merge_seek(m, range, &bound, &e));
    for (size_t i = 0; i < CODES * ROWS; i++) {
        size_t n = range.descending ? (CODES * ROWS) - 1 - i : i;
        int64_t code = code_at(n / ROWS);
        if (has[n] && code >= range.low && code <= range.high) {
            EXPECT_OK(key_merge_next(m, &x, &e));
            EXPECT(x != NULL && x->code == code && x->row_id == (int64_t)(n % ROWS));
            EXPECT(bound-- > 0);
        }
    }
    EXPECT_OK(key_merge_next(m, &x, &e));
    EXPECT(x == NULL);
}

TEST(key_merge, every_range_of_files_and_memory_has_each_entry_once)
{
    struct fake_disk *disk = fake_disk_create(1);
    struct key_space space = {.io = fake_disk_io(disk), .dir = "spill", .is_forced = true};
    for (uint64_t seed = 1; seed <= 30; seed++) {
        test_context("seed %d", (int)seed);
        struct random r = random_seeded(seed);
        bool has[CODES * ROWS] = {false};
        struct key_index *indexes[3];
        struct key_merge m = {0};
        struct err e;
        for (size_t i = 0; i < 3; i++) {
            struct key_index *x = key_index_new(NULL);
            for (size_t k = 0; k < 3 * i; k++) {
                add_random(x, &r, has);
            }
            struct key_sort sort = {.space = &space};
            REQUIRE_OK(key_sort_finish(&sort, x, seed % 2 == 0, &indexes[i], &e));
            key_sort_deinit(&sort);
            key_index_unref(x);
            add_random(indexes[i], &r, has);
            key_merge_add(&m, indexes[i]);
        }
        for (size_t i = 0; i < 2 * CODES * CODES; i++) {
            check_range(
                &m, (struct key_range){code_at(i / 2 / CODES), code_at(i / 2 % CODES), i % 2 == 0},
                has);
        }
        key_merge_deinit(&m);
        for (size_t i = 0; i < 3; i++) {
            key_index_unref(indexes[i]);
        }
    }
    fake_disk_destroy(disk);
}
