/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/tier/tier_load.h"

#include "tsdb/test/fixture_tier.h"
#include "tsdb/test/fixture_vacuum.h"
#include "tsdb/test/verify_files.h"

TEST(tier_load, a_thawed_part_without_its_file_is_damage_that_repair_ends)
{
    struct tier_bucket *b = tier_bucket_open();
    struct fixture f = open_with_cold_part(b);
    struct tsdb_damage damage[TSDB_DAMAGE_MAX];
    struct tsdb_checkpoint made;
    EXPECT_UINT(tsdb_damaged(f.db, damage), 0);
    take_step(&f, step_on(TIER_STEP_THAW, part_at(&f, 0), 0));
    restart(&f);
    REQUIRE_UINT(tsdb_damaged(f.db, damage), 1);
    EXPECT_STR(scan_all(&f), ONE_SERIES_ROWS);
    EXPECT_OK(freeze(&f));
    tsdb_checkpoint_spare(f.db);
    EXPECT_ERR(finish_frozen(&f, &made), ERR_CORRUPT);
    EXPECT(made.unreadable);
    download_part(&f, b, part_at(&f, 0));
    EXPECT_OK(tsdb_part_repaired(f.db, damage[0].file.name, &f.err));
    EXPECT_OK(finish_frozen(&f, NULL));
    tier_bucket_set_down(b, true);
    EXPECT(!part_is_cold(part_at(&f, 0)));
    EXPECT_STR(scan_all(&f), ONE_SERIES_ROWS);
    fixture_close(&f);
    tier_bucket_close(b);
}

TEST(tier_load, a_missing_list_file_is_corruption)
{
    struct tier_bucket *b = tier_bucket_open();
    struct fixture f = open_with_cold_part(b);
    char name[PART_NAME_SIZE];
    char path[IO_PATH_MAX];
    unsigned count = 0;
    EXPECT_OK(verify_files(f.io, "tsdb", f.index, &count, &f.err));
    EXPECT_UINT(count, 1);
    part_name(part_info(f.db->versions.current->parts->items[PART_GROUP_LIST][0])->hash, name);
    tsdb_close(f.db);
    REQUIRE_OK(io_join(path, "tsdb", name, &f.err));
    REQUIRE_OK(io_unlink(f.io, path, &f.err));
    EXPECT_ERR(open_at(&f, f.index), ERR_CORRUPT);
    EXPECT_CONTAINS(f.err.text, name);
    fixture_close(&f);
    tier_bucket_close(b);
}

/* The first node uploads and keeps running. The second one restarts. The model has no tiering. */
enum { NODES = 2, WITH_MODEL };

static void change_rows_at_random(struct fixture *f, uint64_t seed)
{
    struct random r = random_seeded(seed);
    char tags[16];
    char row[32];
    int64_t time = (int64_t)random_below(&r, 12);
    (void)snprintf(tags, sizeof tags, "%c 1 -", (char)('a' + random_below(&r, 3)));
    (void)snprintf(row, sizeof row, "%d %d\n", (int)time, (int)random_below(&r, 99));
    uint64_t choice = random_below(&r, 16);
    if (choice < 8) {
        EXPECT_OK(put(f, tags, row));
    } else if (choice < 12) {
        EXPECT_OK(change_rows(f, tags, row, choice < 10 ? row : NULL));
    } else if (choice < 14) {
        EXPECT_OK(delete_rows(f, NULL, NULL, time, time + 2));
    } else {
        struct buf body = {0};
        vacuum_put_order(&body, &(struct vacuum_order){.vacuums = true, .cold = choice == 15});
        vacuum_put_table(&body, id_of_m(f), 0);
        EXPECT_OK(apply_body(f, COMMAND_VACUUM, buf_bytes(&body)));
        buf_deinit(&body);
    }
}

static void checkpoint_all(struct fixture nodes[WITH_MODEL], const struct buf *steps,
                           bool postpones)
{
    for (size_t i = 0; i < WITH_MODEL; i++) {
        struct buf copy = {0};
        buf_put_bytes(&copy, i < NODES ? buf_bytes(steps) : (struct bytes){0});
        freeze_with_steps(&nodes[i], &copy, postpones);
    }
    EXPECT_OK(finish_frozen(&nodes[0], NULL));
    EXPECT_SAME_HASH(state_hash(&nodes[0]), state_hash(&nodes[1]));
    EXPECT_OK(finish_frozen(&nodes[1], NULL));
    EXPECT_OK(finish_frozen(&nodes[NODES], NULL));
    expect_same_manifest(&nodes[0], &nodes[1]);
    remove_cold_files(&nodes[1]);
    restart(&nodes[1]);
    EXPECT_STR(scan_all(&nodes[1]), scan_all(&nodes[NODES]));
}

TEST(tier_load, a_node_that_restarts_at_every_checkpoint_has_the_same_files_and_rows)
{
    size_t retired_count = 0;
    size_t cold_count = 0;
    for (uint64_t seed = 1; seed <= 4; seed++) {
        struct tier_bucket *b = tier_bucket_open();
        struct fixture nodes[] = {fixture_open_tiered(b), fixture_open_tiered(b),
                                  fixture_open_tiered(NULL)};
        struct random r = random_seeded(seed);
        struct buf later = {0};
        for (uint64_t round = 0; round < 50; round++) {
            test_context("seed %d, round %d", (int)seed, (int)round);
            for (size_t i = 0; i < 3 * WITH_MODEL; i++) {
                change_rows_at_random(&nodes[i % WITH_MODEL],
                                      seed * 1000 + round * 3 + i / WITH_MODEL);
            }
            struct buf steps = later;
            later = (struct buf){0};
            if (random_chance(&r, 1, 4)) {
                plan_cooling(&nodes[0], b, &steps, &later);
            }
            if (random_chance(&r, 1, 3)) {
                (void)plan_thawing(&nodes[0], b, &steps);
                (void)plan_thawing(&nodes[1], b, &steps);
            }
            checkpoint_all(nodes, &steps, random_chance(&r, 1, 3));
            buf_deinit(&steps);
        }
        retired_count += tier_of(&nodes[0])->retired_count;
        cold_count += tier_state_part_count(tier_of(&nodes[0]));
        buf_deinit(&later);
        for (size_t i = 0; i < WITH_MODEL; i++) {
            fixture_close(&nodes[i]);
        }
        tier_bucket_close(b);
    }
    EXPECT(retired_count > 0 && cold_count > 0);
}
