/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/checkpoint/page_plan.h"

#include "tsdb/checkpoint/manifest.h"
#include "tsdb/test/fixture_pages.h"
#include "tsdb/test/fixture_steps.h"
#include "tsdb/test/fixture_tier.h"
#include "tsdb/test/verify_files.h"
#include "tsdb/tier/cold_list.h"

static uint64_t checkpoint_one_row(struct fixture *f)
{
    struct tsdb_checkpoint made = {0};
    EXPECT_OK(put_hosts(f, 0, 1, (int)f->index));
    EXPECT_OK(checkpoint(f, &made));
    return made.bytes_written;
}

TEST(page_plan, after_the_upgrade_a_small_change_writes_a_small_share_of_the_manifest)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_4));
    add_tables(&f, 0, 1500);
    EXPECT_OK(checkpoint(&f, NULL));
    uint64_t unpaged = checkpoint_one_row(&f);
    EXPECT_UINT(count_page_files(&f), 0);
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_5));
    EXPECT_OK(set_setting(&f, "ts.manifest.page_size", "4KiB"));
    EXPECT(checkpoint_one_row(&f) > unpaged);
    expect_same_after_restart(&f);
    EXPECT(tsdb_manifest_size(f.db) > unpaged * 9 / 10);
    EXPECT(checkpoint_one_row(&f) < unpaged / 10);
    EXPECT_OK(create_table(&f, "t500_between"));
    EXPECT(checkpoint_one_row(&f) < unpaged / 4);
    expect_same_after_restart(&f);
    fixture_close(&f);
}

TEST(page_plan, a_node_that_restarts_and_loses_pages_writes_the_same_files)
{
    struct fixture nodes[] = {open_with_pages(), open_with_pages()};
    for (unsigned step = 0; step < 20; step++) {
        part_set_damaged(page_file_at(&nodes[1], step % count_page_files(&nodes[1])));
        for (size_t i = 0; i < 2; i++) {
            add_tables(&nodes[i], 100 + step, 101 + step);
            EXPECT_OK(put_hosts(&nodes[i], 0, 8, (int)step));
            EXPECT_OK(delete_rows(&nodes[i], "host", "h1", step, step + 1));
            EXPECT_OK(step % 3 == 0 ? freeze(&nodes[i]) : freeze_beside(&nodes[i]));
            EXPECT_OK(finish_frozen(&nodes[i], NULL));
        }
        expect_same_manifest(&nodes[0], &nodes[1]);
        expect_same_after_restart(&nodes[1]);
    }
    fixture_close(&nodes[0]);
    fixture_close(&nodes[1]);
}

TEST(page_plan, a_checkpoint_keeps_its_pages_through_a_full_disk_and_a_cleanup)
{
    struct fixture nodes[] = {open_with_pages(), open_with_pages()};
    struct fixture *f = &nodes[1];
    uint64_t kept = f->index;
    add_tables(&nodes[0], 20, 40);
    add_tables(f, 20, 40);
    EXPECT_OK(checkpoint(&nodes[0], NULL));
    EXPECT_OK(freeze(f));
    uint64_t capacity = fake_disk_used(f->disk);
    unsigned attempts = 0;
    enum err_code code = ERR_NO_SPACE;
    for (; code == ERR_NO_SPACE && attempts < 2000; attempts++) {
        EXPECT_OK(tsdb_clean(f->db, &kept, 1, &f->err));
        capacity += 512;
        fake_disk_set_capacity(f->disk, capacity);
        code = finish_frozen(f, NULL);
    }
    EXPECT_OK(code);
    EXPECT(attempts > 20);
    fake_disk_power_fail_lose_all(f->disk);
    restart(f);
    unsigned files = 0;
    EXPECT_OK(verify_files(f->io, "tsdb", f->index, &files, &f->err));
    expect_same_manifest(&nodes[0], f);
    fixture_close(&nodes[0]);
    fixture_close(f);
}

TEST(page_plan, equal_pages_share_their_files)
{
    struct fixture f = open_with_pages();
    size_t before = count_page_files(&f);
    buf_put_zeros(&f.db->configuration, 20000);
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT(count_page_files(&f) <= before + 8);
    expect_same_after_restart(&f);
    EXPECT_UINT(f.db->configuration.size, 20000);
    fixture_close(&f);
}

static size_t count_in_files(struct fixture *f, const char *text)
{
    struct io_name *names = NULL;
    size_t count = 0;
    size_t found = 0;
    REQUIRE_OK(io_list(f->io, "tsdb", &names, &count, &f->err));
    for (size_t i = 0; i < count; i++) {
        char path[IO_PATH_MAX];
        struct buf file = {0};
        REQUIRE_OK(io_join(path, "tsdb", names[i].name, &f->err));
        REQUIRE_OK(io_read_file(f->io, path, LIMIT_MIB, &file, &f->err));
        for (size_t at = 0; at + strlen(text) <= file.size; at++) {
            found += memcmp(file.data + at, text, strlen(text)) == 0 ? 1 : 0;
        }
        buf_deinit(&file);
    }
    mem_free(names);
    return found;
}

TEST(page_plan, no_page_keeps_the_name_of_a_dropped_table)
{
    struct fixture f = open_with_pages();
    EXPECT_OK(create_table(&f, "t1_secret"));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_UINT(count_in_files(&f, "secret"), 2);
    EXPECT_OK(drop_table(&f, "t1_secret"));
    EXPECT_OK(checkpoint(&f, NULL));
    expect_same_after_restart(&f);
    EXPECT_UINT(count_in_files(&f, "secret"), 0);
    fixture_close(&f);
}

TEST(page_plan, cold_parts_stay_listed_beside_pages)
{
    struct tier_bucket *b = tier_bucket_open();
    struct fixture f = open_with_cold_part(b);
    struct manifest m;
    struct cold_entries cold;
    write_small_pages(&f);
    expect_same_after_restart(&f);
    EXPECT_STR(scan_all(&f), ONE_SERIES_ROWS);
    REQUIRE_OK(manifest_read(f.io, "tsdb", f.index, true, &m, &f.err));
    REQUIRE_OK(cold_list_read(f.io, "tsdb", &m, &cold, &f.err));
    EXPECT_UINT(cold.count, 1);
    cold_entries_deinit(&cold);
    manifest_deinit(&m);
    fixture_close(&f);
    tier_bucket_close(b);
}

enum { HISTORY_TABLES = 300, HISTORY_PARTS = 112 };

/* A part without a file, which is too large for a merge. */
static struct part *make_old_part(unsigned vgroup, uint64_t index)
{
    const struct part_info info = {
        {index, vgroup}, LIMIT_MERGE_SIZE_MAX, 4 * HISTORY_TABLES, index, index, 1000, vgroup};
    struct part *p = part_lost(&info);
    struct extents x = {0};
    int64_t time = -(int64_t)index * 864000000;
    for (uint64_t id = 1; id <= HISTORY_TABLES; id++) {
        extents_add(&x, &(struct extent){id, time, time, 4, 200 + vgroup});
    }
    part_set_extents(p, &x);
    return p;
}

TEST(page_plan, a_checkpoint_of_one_row_after_three_years_of_300_tables_writes_under_100_kb)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_5));
    add_tables(&f, 0, HISTORY_TABLES);
    for (unsigned vgroup = 0; vgroup < HASH_VGROUP_COUNT; vgroup++) {
        struct part *parts[HISTORY_PARTS];
        for (size_t i = 0; i < HISTORY_PARTS; i++) {
            parts[i] = make_old_part(vgroup, HISTORY_PARTS - i);
        }
        part_set_fill(f.db->versions.current->parts, vgroup, parts, HISTORY_PARTS);
        for (size_t i = 0; i < HISTORY_PARTS; i++) {
            part_close(parts[i]);
        }
    }
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT(tsdb_manifest_size(f.db) > 2700000);
    for (int i = 0; i < 12; i++) {
        uint64_t size = checkpoint_one_row(&f);
        EXPECT(size < 100000);
    }
    fixture_close(&f);
}
