/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/rollup/rollup_coverage.h"

#include "tsdb/test/keep_fixture.h"

static struct rollup_gap gap_of_column(uint32_t functions, int64_t first, int64_t last)
{
    return (struct rollup_gap){GAP_NOT_KEPT, GAP_OF_COLUMN, 1, functions, 0, {first, last}};
}

static bool lacks_at(const struct rollup_coverage *c, uint32_t functions, int64_t time)
{
    const struct rollup_gap gap = gap_of_column(functions, time, time);
    return rollup_coverage_has(c, &gap);
}

TEST(rollup_coverage, neighbours_join_and_closing_leaves_the_other_times_and_functions)
{
    struct rollup_coverage c = {0};
    rollup_coverage_add(&c, gap_of_column(3, INT64_MIN, 9));
    rollup_coverage_add(&c, gap_of_column(3, 20, 29));
    EXPECT(!lacks_at(&c, 1, 10));
    rollup_coverage_add(&c, gap_of_column(3, 10, 19));
    EXPECT_UINT(c.count, 1);
    rollup_coverage_close(&c, gap_of_column(1, 5, 14));
    rollup_coverage_close(&c, (struct rollup_gap){.series_hash = 7, .times = {0, 99}});
    rollup_coverage_close(&c, (struct rollup_gap){.cause = GAP_DELETED, .times = {0, 99}});
    for (int64_t time = 0; time < 32; time++) {
        EXPECT(lacks_at(&c, 1, time) == (time < 5 || (time > 14 && time < 30)));
        EXPECT(lacks_at(&c, 2, time) == (time < 30));
    }
    rollup_coverage_close(&c, (struct rollup_gap){.times = {INT64_MIN, INT64_MAX}});
    EXPECT_UINT(c.count, 0);
    rollup_coverage_deinit(&c);
}

TEST(rollup_coverage, a_full_list_forgets_no_gap_and_mixes_no_causes)
{
    struct rollup_coverage c = {0};
    for (int64_t time = 0; time < 9000; time += 10) {
        rollup_coverage_add(&c, gap_of_column(1, time, time));
    }
    const struct rollup_gap other = {.cause = GAP_DELETED, .series_hash = 7, .times = {3, 4}};
    rollup_coverage_add(&c, other);
    EXPECT_UINT(c.count, ROLLUP_GAPS_MAX);
    EXPECT(rollup_coverage_has(&c, &other));
    for (int64_t time = 0; time < 9000; time += 10) {
        EXPECT(lacks_at(&c, 1, time));
    }
    rollup_coverage_deinit(&c);
}

static enum err_code cover_level(struct fixture *f, size_t cut_size)
{
    struct buf record = {0};
    struct buf body = {0};
    rollup_gap_put_record(&record, &(struct rollup_gap){.cause = GAP_DELETED, .times = {0, 999}},
                          relation(f, SOURCE_ID), false);
    rollup_change_put(&body, &(struct rollup_change){.database = bytes_str("d"),
                                                     .view = bytes_str(finest_level(f)->name),
                                                     .action = ROLLUP_COVER});
    rollup_change_put_record(&body, bytes_of(record.data, record.size - cut_size));
    enum err_code code = apply_body(f, COMMAND_ROLLUP, buf_bytes(&body));
    buf_deinit(&body);
    buf_deinit(&record);
    return code;
}

TEST(rollup_coverage, a_gap_needs_version_6_and_is_part_of_the_encoded_state)
{
    struct fixture f = open_keeping();
    EXPECT(cover_level(&f, 0) == ERR_INVALID);
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_6));
    EXPECT(cover_level(&f, 1) == ERR_INVALID);
    EXPECT_OK(cover_level(&f, 0));
    struct buf encoded = {0};
    rollups_encode(f.db->versions.current->rollups, &encoded);
    struct cursor in = cursor_of(buf_bytes(&encoded));
    struct rollups *decoded = rollups_decode(&in, f.db->versions.current->catalog);
    EXPECT(cursor_done(&in));
    REQUIRE(decoded->items[0]->coverage.count == 1);
    EXPECT(decoded->items[0]->coverage.gaps[0].times.last == 999);
    rollups_unref(decoded);
    buf_deinit(&encoded);
    fixture_close(&f);
}
