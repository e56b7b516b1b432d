/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/checkpoint/compaction_plan.h"

#include "base/random.h"
#include "testkit/test.h"
#include "tsdb/state/db.h"
#include "tsdb/test/fixture.h"

enum { PARTS = 12, ROOM = 2000, DAY_MS = 24 * 3600 * 1000 };

#define MIB UINT64_C(1048576)

static struct merge_part part_in(uint64_t size, int64_t first, int64_t last)
{
    return (struct merge_part){.size = size, .partition_first = first, .partition_last = last};
}

static size_t count_newest(const uint64_t *sizes, size_t count)
{
    struct merge_part parts[PARTS];
    for (size_t i = 0; i < count; i++) {
        parts[i] = part_in(sizes[i], 7, 7);
    }
    return compaction_count_newest(parts, count);
}

/* --- which of the newest parts become one --- */

TEST(compaction_plan, few_parts_are_left_alone)
{
    const uint64_t sizes[] = {1, 1, 1, 1, 1, 1, 1, 1, 1, 1};
    EXPECT_UINT(count_newest(sizes, 0), 0);
    EXPECT_UINT(count_newest(sizes, LIMIT_PARTS_PER_VGROUP - 1), 0);
    EXPECT_UINT(count_newest(sizes, LIMIT_PARTS_PER_VGROUP), LIMIT_PARTS_PER_VGROUP);
}

TEST(compaction_plan, a_quiet_vgroup_merges_four_similar_parts_with_many_rows)
{
    struct merge_part parts[5];
    for (size_t i = 0; i < 5; i++) {
        parts[i] = part_in((i < 4 ? 1 : 9) * (uint64_t)LIMIT_PART_SIZE_SMALL, 7, 7);
        parts[i].row_count = i == 0 ? 1999997 : 1;
    }
    EXPECT_UINT(compaction_count_quiet(parts, 0), 0);
    EXPECT_UINT(compaction_count_quiet(parts, 5), 4);
    parts[0].row_count--;
    EXPECT_UINT(compaction_count_quiet(parts, 5), 0);
    parts[0].row_count *= 2;
    EXPECT_UINT(compaction_count_quiet(parts, 3), 0);
    parts[3].partition_first = parts[3].partition_last = 6;
    EXPECT_UINT(compaction_count_quiet(parts, 5), 0);
}

TEST(compaction_plan, a_merge_takes_in_parts_not_much_larger_than_what_it_has)
{
    const uint64_t sizes[] = {10, 20, 60, 180, 541, 1, 1, 1};
    EXPECT_UINT(count_newest(sizes, 8), 4);
    const uint64_t steep[] = {1, 10, 100, 1000, 10000, 100000, 1000000, 10000000};
    EXPECT_UINT(count_newest(steep, 8), 2); /* two at least: their number is bounded */
    const uint64_t large[] = {1, LIMIT_MERGE_SIZE_MAX, 1, 1, 1, 1, 1, 1};
    EXPECT_UINT(count_newest(large, 8), 0);
    const uint64_t behind[] = {1, 1, 1, 1, 1, 1, 1, 1, LIMIT_MERGE_SIZE_MAX};
    EXPECT_UINT(count_newest(behind, 9), 8);
}

TEST(compaction_plan, a_merge_stops_before_a_part_of_an_older_time_partition)
{
    struct merge_part parts[PARTS];
    for (size_t i = 0; i < PARTS; i++) {
        parts[i] = part_in(5 * MIB, i < 9 ? 2 : 1, i < 9 ? 2 : 1);
    }
    EXPECT_UINT(compaction_count_newest(parts, PARTS), 9);
    for (size_t i = 5; i < 9; i++) {
        parts[i] = part_in(5 * MIB, 1, 1); /* few of the new one: they wait for more */
    }
    EXPECT_UINT(compaction_count_newest(parts, PARTS), 0);
}

/* Else a table that gets few rows would have ever more files. */
TEST(compaction_plan, small_parts_are_joined_whatever_their_times_are)
{
    struct merge_part parts[PARTS];
    for (size_t i = 0; i < PARTS; i++) {
        parts[i] = part_in(1000, 100 - (int64_t)i, 100 - (int64_t)i);
    }
    EXPECT_UINT(compaction_count_newest(parts, PARTS), PARTS);
}

/* One device with a wrong clock must not keep all parts apart for ever. */
TEST(compaction_plan, parts_that_span_the_same_partitions_are_joined)
{
    struct merge_part parts[PARTS];
    for (size_t i = 0; i < PARTS; i++) {
        parts[i] = part_in(5 * MIB, 0, i < 9 ? 2000 : 1999);
    }
    EXPECT_UINT(compaction_count_newest(parts, PARTS), 9);
}

/* Writes a part of 'size' at each checkpoint, so many of them in each partition, and
 * merges as a node does: how many parts there are then. */
static size_t play(struct merge_part parts[ROOM], int64_t partitions, int64_t checkpoints,
                   uint64_t size, uint64_t *written)
{
    size_t count = 0;
    *written = 0;
    for (int64_t i = 0; i < partitions * checkpoints; i++) {
        struct merge_part made = part_in(size, i / checkpoints, i / checkpoints);
        size_t merged = compaction_count_newest(parts, count);
        for (size_t j = 0; j < merged; j++) {
            made.size += parts[j].size;
            made.partition_first = parts[j].partition_first < made.partition_first
                                       ? parts[j].partition_first
                                       : made.partition_first;
        }
        *written += made.size;
        memmove(parts + 1, parts + merged, (count - merged) * sizeof *parts);
        parts[0] = made;
        count = count - merged + 1;
        REQUIRE(count < ROOM);
    }
    return count;
}

/* What a node sees in a year: one checkpoint a minute would be 500,000 parts. */
TEST(compaction_plan, the_number_of_parts_stays_near_one_for_each_partition)
{
    enum { PARTITIONS = 36, CHECKPOINTS = 2000 };
    struct merge_part parts[ROOM] = {0};
    uint64_t written = 0;
    size_t count = play(parts, PARTITIONS, CHECKPOINTS, MIB / 4, &written);
    uint64_t rows = (uint64_t)PARTITIONS * CHECKPOINTS * (MIB / 4);
    EXPECT(count <= (size_t)PARTITIONS * LIMIT_PARTS_PER_VGROUP);
    EXPECT(written / rows < 8);
    for (size_t i = 0; i < count; i++) { /* and nearly all of it lies in files of one partition */
        EXPECT(parts[i].partition_last - parts[i].partition_first <= 1);
    }
}

/* An hour's partitions for years: each part is an open file. */
TEST(compaction_plan, short_partitions_do_not_make_parts_without_limit)
{
    enum { PARTITIONS = 20000, CHECKPOINTS = 3 };
    struct merge_part parts[ROOM] = {0};
    uint64_t written = 0;
    size_t count = play(parts, PARTITIONS, CHECKPOINTS, 5 * MIB, &written);
    uint64_t rows = (uint64_t)PARTITIONS * CHECKPOINTS * 5 * MIB;
    EXPECT(count > LIMIT_PARTS_APART / 2);
    EXPECT(count <= LIMIT_PARTS_APART + LIMIT_PARTS_PER_VGROUP + rows / LIMIT_MERGE_SIZE_MAX);
    EXPECT(written / rows < 8);
}

/* --- what is gone of a part --- */

/* Of table "m" of the fixture, of 30 days of retention, at day 100. */
static struct merge_part look(int64_t day_first, int64_t day_last, uint64_t other_size)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(retain(&f, UINT64_C(30) * DAY_MS));
    expire(&f, UINT64_C(100) * DAY_MS);

    const struct catalog *catalog = f.db->versions.current->catalog;
    struct compaction_rules rules;
    compaction_rules_init(&rules, catalog, INT64_C(10) * DAY_MS);
    struct extents x = {0};
    struct extent e = {.table_id = catalog_table(catalog, 0)->id,
                       .time_first = day_first * DAY_MS,
                       .time_last = day_last * DAY_MS,
                       .row_count = 1,
                       .size = 1000000};
    extents_add(&x, &e);
    if (other_size > 0) {
        e.table_id = 12345; /* was dropped */
        e.size = other_size;
        extents_add(&x, &e);
    }
    struct merge_part part = merge_look(&rules, 1000000 + other_size, &x);
    extents_deinit(&x);
    compaction_rules_deinit(&rules);
    fixture_close(&f);
    return part;
}

TEST(compaction_plan, a_part_is_gone_when_all_its_rows_have_expired)
{
    EXPECT(look(50, 69, 0).gone);
    EXPECT(!look(50, 70, 0).gone);
    EXPECT(!look(71, 72, 0).gone);
    EXPECT_INT(look(71, 85, 0).partition_first, 7);
    EXPECT_INT(look(71, 85, 0).partition_last, 8);
}

TEST(compaction_plan, a_part_mostly_of_rows_that_nobody_reads_is_written_anew)
{
    struct merge_part parts[] = {look(71, 75, 0), look(71, 75, 900000), look(71, 75, 1100000),
                                 look(68, 72, 0)};
    EXPECT_UINT(compaction_find_worn(parts, 4), 2);
    EXPECT_UINT(compaction_find_worn(parts + 3, 1), 1);
    struct merge_part wide = look(0, 100, 0); /* of many partitions: 70 of 100 days are gone */
    EXPECT_UINT(compaction_find_worn(&wide, 1), 0);
    EXPECT_INT(wide.partition_first, 7);
    struct merge_part edge = look(61, 71, 0); /* goes as a whole in ten days */
    EXPECT(edge.size_gone > 0);
}

/* Else its few rows would keep those of all others on the disk for as long. */
TEST(compaction_plan, a_clock_that_is_years_ahead_keeps_no_part_from_being_worn)
{
    struct merge_part ahead = look(0, 36500, 0);
    EXPECT_UINT(compaction_find_worn(&ahead, 1), 0);
    struct merge_part newer = look(60, 36500, 0); /* 10 of 40 days are gone */
    EXPECT_UINT(compaction_find_worn(&newer, 1), 1);
}

/* Each checkpoint asks it of all parts, while entries wait. */
TEST(compaction_plan, whether_a_part_is_gone_is_told_as_by_looking_at_all_of_it)
{
    enum { IDS = 9, ROUNDS = 2000 }; /* a third of them are of no table */
    struct table tables[IDS] = {{.id = 0}};
    const struct table *by_id[IDS];
    struct random random = random_seeded(7);
    struct compaction_rules rules = {.tables = by_id, .partition_ms = 10};
    for (size_t i = 0; i < IDS; i++) {
        tables[i].id = i + 1;
        tables[i].precision = 3;
        tables[i].time_floor = (int64_t)i * 10;
        if (i % 3 > 0) {
            by_id[rules.table_count++] = &tables[i];
        }
    }
    size_t gone = 0;
    for (int round = 0; round < ROUNDS; round++) {
        struct extents x = {0};
        for (uint64_t i = random_below(&random, 4); i > 0; i--) {
            int64_t first = (int64_t)random_below(&random, 60);
            struct extent e = {.table_id = 1 + random_below(&random, IDS),
                               .time_first = first,
                               .time_last = first + (int64_t)random_below(&random, 20),
                               .row_count = 1};
            extents_add(&x, &e);
        }
        bool is_gone = compaction_is_gone(&rules, &x);
        EXPECT(is_gone == merge_look(&rules, 0, &x).gone);
        gone += is_gone ? 1 : 0;
        extents_deinit(&x);
    }
    EXPECT(gone > ROUNDS / 4);
    EXPECT(gone < ROUNDS);
}
