/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/tier/tier_files.h"

#include "tsdb/test/fixture_tier.h"

static size_t count_unverified(struct fixture *f)
{
    const struct part *first = NULL;
    size_t count = tsdb_tier_unverified(f->db, f->db->versions.current, &first, 1);
    EXPECT(count == 0 || first == part_at(f, 0));
    return count;
}

TEST(tier_files, a_file_waits_for_manifests_views_and_this_nodes_verification)
{
    struct tier_bucket *b = tier_bucket_open();
    struct fixture f = open_with_local_part(b);
    struct hash128 hash = part_info(part_at(&f, 0))->hash;
    uint64_t keep[] = {0, f.index};
    cool_all(&f, b);
    EXPECT_UINT(count_unverified(&f), 1);
    restart(&f);
    struct tsdb_view *view = tsdb_view_pin(f.db);
    EXPECT_UINT(tsdb_tier_index_needed(f.db), 0);
    const struct cold_key key = part_location(part_at(&f, 0))->key;
    tsdb_tier_set_verified(f.db, &key);
    keep[0] = f.index;
    EXPECT_OK(tsdb_clean(f.db, keep, 2, &f.err));
    EXPECT(has_file_of(&f, hash));
    EXPECT_UINT(tsdb_tier_index_needed(f.db), keep[1]);
    tsdb_view_unpin(view);

    restart(&f); /* which forgets the verification */
    clean_older(&f);
    EXPECT(has_file_of(&f, hash));
    EXPECT_UINT(count_unverified(&f), 1);
    tsdb_tier_set_verified(f.db, &key);
    EXPECT_UINT(count_unverified(&f), 0);
    clean_older(&f);
    EXPECT(!has_file_of(&f, hash));
    fixture_close(&f);
    tier_bucket_close(b);
}

TEST(tier_files, a_view_from_before_a_retirement_holds_the_needed_index_back)
{
    struct tier_bucket *b = tier_bucket_open();
    struct fixture f = open_with_cold_part(b);
    struct tsdb_view *view = tsdb_view_pin(f.db);
    EXPECT_OK(drop_table(&f, "m"));
    EXPECT_OK(checkpoint(&f, NULL));
    clean_older(&f);
    uint64_t retired = tier_of(&f)->retired[0].index_retired;
    EXPECT(tsdb_tier_index_needed(f.db) < retired);
    tsdb_view_unpin(view);
    EXPECT_OK(create_table(&f, "m"));
    EXPECT_UINT(tsdb_tier_index_needed(f.db), retired);
    fixture_close(&f);
    tier_bucket_close(b);
}

TEST(tier_files, a_held_file_stays_although_it_is_verified)
{
    struct tier_bucket *b = tier_bucket_open();
    struct fixture f = open_with_cold_part(b);
    const struct cold_key key = part_location(part_at(&f, 0))->key;
    tsdb_tier_hold_file(f.db, &key, true);
    download_part(&f, b, part_at(&f, 0));
    clean_older(&f);
    EXPECT(has_file_of(&f, key.hash));
    tsdb_tier_hold_file(f.db, &key, false);
    clean_older(&f);
    EXPECT(!has_file_of(&f, key.hash));
    fixture_close(&f);
    tier_bucket_close(b);
}

/* Returns how many files it fetched. */
static size_t install_from(struct fixture *sender, struct fixture *f)
{
    struct buf data = {0};
    struct tsdb_install *t = NULL;
    struct tsdb_file file;
    uint64_t number = 0;
    size_t count = 0;
    read_manifest(sender, &data);
    const struct tsdb_install_options options = {.io = f->io,
                                                 .dir = "tsdb",
                                                 .index = sender->index,
                                                 .manifest = buf_bytes(&data),
                                                 .db = f->db};
    REQUIRE_OK(tsdb_install_begin(&options, &t, &f->err));
    for (; tsdb_install_next(t, &file, &number); count++) {
        char path[IO_PATH_MAX];
        buf_reset(&data);
        REQUIRE_OK(io_join(path, "tsdb", file.name, &f->err));
        REQUIRE_OK(io_read_file(sender->io, path, 1 << 20, &data, &f->err));
        REQUIRE_OK(tsdb_install_chunk(t, file.name, 0, buf_bytes(&data), &f->err));
    }
    REQUIRE_OK(tsdb_install_finish(t, &f->index, &number, &f->err));
    tsdb_install_close(t);
    buf_deinit(&data);
    restart(f);
    clean_older(f);
    return count;
}

TEST(tier_files, a_snapshot_has_only_the_list_and_the_inputs_of_a_cold_merge_await_verification)
{
    struct tier_bucket *b = tier_bucket_open();
    struct fixture leader = open_with_local_part(b);
    struct fixture f = open_with_local_part(b);
    struct hash128 input = part_info(part_at(&f, 0))->hash;
    for (int i = 0; i < LIMIT_PARTS_PER_VGROUP - 1; i++) {
        EXPECT_OK(put(&leader, "a 1 -", "2 2\n"));
        EXPECT_OK(checkpoint(&leader, NULL));
    }
    cool_all(&leader, b);
    REQUIRE_UINT(tier_state_part_count(tier_of(&leader)), 1);
    EXPECT_UINT(install_from(&leader, &f), 1);
    EXPECT_SAME_HASH(state_hash(&f), state_hash(&leader));
    EXPECT_STR(scan_all(&f), ONE_SERIES_ROWS);
    EXPECT(has_file_of(&f, input));
    EXPECT_UINT(count_unverified(&f), 1);
    remove_cold_files(&f);
    EXPECT(!has_file_of(&f, input));

    struct buf steps = {0};
    EXPECT_OK(set_setting(&leader, "ts.tier.cold_after", "0ms"));
    EXPECT_UINT(plan_thawing(&leader, b, &steps), 1);
    take_steps(&leader, &steps);
    EXPECT_UINT(install_from(&leader, &f), 1);
    EXPECT(has_file_of(&f, part_info(part_at(&f, 0))->hash));
    fixture_close(&f);
    fixture_close(&leader);
    tier_bucket_close(b);
}
