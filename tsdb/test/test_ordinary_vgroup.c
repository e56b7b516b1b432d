/* SPDX-License-Identifier: Apache-2.0 */
/* The VGroup of ordinary tables, in checkpoints and in the work on their files. */
#include "testkit/fake_disk_damage.h"
#include "tsdb/checkpoint/manifest.h"
#include "tsdb/test/fixture_series.h"
#include "tsdb/test/keyed_fixture.h"
#include "tsdb/test/verify_files.h"
#include "tsdb/transaction/transaction_apply.h"
#include "tsdb/vacuum/vacuum.h"

static const struct part_set *parts_of(const struct fixture *f)
{
    return f->db->versions.current->parts;
}

static uint64_t stored_rows(const struct fixture *f)
{
    return vacuum_stored_amount(parts_of(f), ID_OF_K).row_count;
}

static struct fixture open_with_parts(void)
{
    struct fixture f = fixture_open_keyed();
    EXPECT_OK(set_setting(&f, "ts.series.max_per_table", "20"));
    EXPECT_OK(put_hosts(&f, 0, 20, 1));
    insert_numbered(&f, "k", 0, 2000);
    EXPECT_OK(checkpoint(&f, NULL));
    return f;
}

TEST(ordinary_vgroup, compaction_and_vacuum_leave_the_time_series_alone)
{
    struct fixture f = open_with_parts();
    struct hash128 hashes[HASH_VGROUP_COUNT];
    for (unsigned i = 0; i < HASH_VGROUP_COUNT; i++) {
        REQUIRE_UINT(parts_of(&f)->counts[i], 1);
        hashes[i] = part_info(parts_of(&f)->items[i][0])->hash;
    }
    for (int64_t n = 0; n < 3 * LIMIT_PARTS_PER_VGROUP; n++) {
        struct keyed_row rows[] = {numbered_row(n), numbered_row(1500), numbered_row(n << 30)};
        commit_keyed(&f, "k", &rows[0], NULL, 1);
        commit_keyed(&f, "k", &rows[1], &rows[1], 1);
        rows[2].values[0] = -n;
        rows[2].row_id += 4096; /* one new series each, far from the others */
        commit_keyed(&f, "k", NULL, &rows[2], 1);
        EXPECT_OK(checkpoint(&f, NULL));
        expect_same_after_restart(&f);
        EXPECT(parts_of(&f)->counts[VGROUP_ORDINARY] <= LIMIT_PARTS_PER_VGROUP + 1);
    }
    struct buf body = {0};
    vacuum_put_order(&body, &(struct vacuum_order){.vacuums = true, .time_ms = 1});
    vacuum_put_table(&body, ID_OF_K, 0);
    EXPECT_OK(apply_body(&f, COMMAND_VACUUM, buf_bytes(&body)));
    buf_deinit(&body);
    for (int i = 0; i < 100 && tsdb_vacuum_is_running(f.db); i++) {
        EXPECT_OK(checkpoint(&f, NULL));
    }
    EXPECT_UINT(stored_rows(&f), 2000);
    EXPECT_UINT(row_tombstones_count(tombstones_of_rows(f.db->versions.current->tombstones)), 0);
    for (unsigned i = 0; i < HASH_VGROUP_COUNT; i++) {
        REQUIRE_UINT(parts_of(&f)->counts[i], 1);
        EXPECT_SAME_HASH(part_info(parts_of(&f)->items[i][0])->hash, hashes[i]);
    }
    fixture_close(&f);
}

static unsigned number_in_header(struct fixture *f, unsigned group)
{
    char path[IO_PATH_MAX];
    struct buf file = {0};
    REQUIRE(parts_of(f)->counts[group] > 0);
    path_of_part(parts_of(f)->items[group][0], path);
    REQUIRE_OK(io_read_file(f->io, path, LIMIT_MIB, &file, &f->err));
    unsigned number = bytes_get_u16(file.data + 6);
    buf_deinit(&file);
    return number;
}

TEST(ordinary_vgroup, its_number_is_5_and_series_files_keep_4)
{
    struct fixture f = open_with_parts();
    EXPECT_OK(set_setting(&f, "ts.series.per_file", "4"));
    EXPECT_OK(checkpoint(&f, NULL));
    expect_same_after_restart(&f);
    EXPECT_UINT(number_in_header(&f, VGROUP_ORDINARY), 5);
    EXPECT_UINT(number_in_header(&f, PART_GROUP_SERIES), 4);

    struct buf steps = {0};
    struct tsdb_load load;
    step_numbered(&steps, table_named(&f, "k"), 2000, 3000);
    const struct command command = {.kind = COMMAND_TRANSACTION, .body = buf_bytes(&steps)};
    EXPECT_OK(tsdb_validate(f.db, &command, &load, &f.err));
    EXPECT_UINT(load.vgroups, 1U << 5);
    size_t before = tsdb_memory_size(f.db);
    EXPECT_OK(commit_steps(&f, &steps));
    EXPECT(tsdb_memory_size(f.db) - before > 1000 * 70);
    EXPECT(load.memory_size > 1000 * 70);
    fixture_close(&f);
}

TEST(ordinary_vgroup, salvage_copies_its_parts_and_a_scrub_finds_their_corruption)
{
    struct fixture f = open_with_parts();
    struct tsdb_rescued rescued;
    const struct tsdb_rescue_options options = {
        .io = f.io, .from = "tsdb", .to = "saved", .index_max = UINT64_MAX};
    REQUIRE_OK(tsdb_rescue(&options, &rescued, &f.err));
    EXPECT_UINT(rescued.rows_kept, 2020);
    unsigned count = 0;
    EXPECT_OK(verify_files(f.io, "saved", rescued.index, &count, &f.err));
    EXPECT_UINT(count, VGROUP_COUNT);

    char path[IO_PATH_MAX];
    struct tsdb_damage damage[TSDB_DAMAGE_MAX];
    struct tsdb_scrub *scrub = tsdb_scrub_open(NULL);
    path_of_part(parts_of(&f)->items[VGROUP_ORDINARY][0], path);
    fake_disk_flip_bit(f.disk, path, 200, 1);
    for (unsigned i = 0; i < 2 * VGROUP_COUNT; i++) {
        (void)tsdb_scrub_step(scrub, f.db, LIMIT_MIB);
    }
    REQUIRE_UINT(tsdb_damaged(f.db, damage), 1);
    EXPECT_UINT(damage[0].vgroup, VGROUP_ORDINARY);
    fake_disk_flip_bit(f.disk, path, 200, 1);
    EXPECT_OK(tsdb_part_repaired(f.db, damage[0].file.name, &f.err));
    EXPECT_UINT(tsdb_damaged(f.db, damage), 0);
    tsdb_scrub_close(scrub);
    fixture_close(&f);
}
