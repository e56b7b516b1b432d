/* SPDX-License-Identifier: Apache-2.0 */
#include "node/archive/archive_replay.h"

#include "node/test/solo_archive.h"
#include "proto/cluster_version.h"
#include "tsdb/series/retirement.h"
#include "tsdb/tsdb_series.h"

enum { SECOND_US = 1000000 };

/* The row of time N is committed in second N * 100, at entry indexes[N]. Files 1 to 3 end with the
 * rows 3, 5 and 7, at the restore points "three", "again" and "again". */
static void make_history(struct solo *s, uint64_t indexes[8])
{
    solo_open_archiving(s, 2);
    indexes[1] = member_status(s->member).checkpoint_index;
    for (int64_t time = 2; time <= 7; time++) {
        fake_disk_set_wall(s->disk, time * 100 * SECOND_US);
        EXPECT_OK(solo_write(s, time));
        indexes[time] = s->reply.index;
        if (time % 2 == 1) {
            solo_point(s, time == 3 ? "three" : "again");
            solo_checkpoint(s);
        }
    }
}

TEST(archive_replay, each_target_has_exactly_the_rows_up_to_it)
{
    struct solo s;
    struct err e;
    uint64_t indexes[8];
    make_history(&s, indexes);
    const struct {
        struct restore_target target;
        long rows;
    } cases[] = {
        {{RESTORE_TO_END, 0, NULL}, 7},
        {{RESTORE_TO_NAME, 0, "three"}, 3},
        {{RESTORE_TO_NAME, 0, "again"}, 5},
        {{RESTORE_TO_TIME, UINT64_C(400) * SECOND_US, NULL}, 4},
        {{RESTORE_TO_TIME, UINT64_C(400) * SECOND_US - 1, NULL}, 3},
        {{RESTORE_TO_LSN, indexes[1], NULL}, 1},
        {{RESTORE_TO_LSN, indexes[6] - 1, NULL}, 5},
        {{RESTORE_TO_LSN, indexes[6], NULL}, 6},
        {{RESTORE_TO_XID, indexes[2], NULL}, 2},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        test_context("case %zu", i);
        REQUIRE(solo_restored_rows(&s, cases[i].target, &e) == cases[i].rows);
        EXPECT_STR(tsdb_setting(member_tsdb(s.member), "archive_mode"), "off");
        EXPECT_UINT(archiver_status(s.member).timeline, 2);
    }
    solo_close(&s);
}

TEST(archive_replay, a_target_outside_the_archive_is_refused)
{
    struct solo s;
    struct err e;
    uint64_t indexes[8];
    make_history(&s, indexes);
    const struct restore_target beyond[] = {
        {RESTORE_TO_NAME, 0, "T"},
        {RESTORE_TO_TIME, UINT64_C(700) * SECOND_US, NULL},
        {RESTORE_TO_XID, indexes[1] - 1, NULL},
        {RESTORE_TO_LSN, member_applied_index(s.member) + 1, NULL}};
    for (size_t i = 0; i < sizeof beyond / sizeof beyond[0]; i++) {
        EXPECT_INT(solo_restored_rows(&s, beyond[i], &e), -1);
        EXPECT_CONTAINS(e.text, "'T' is not in the archive");
        EXPECT_CONTAINS(e.text, "(1970-01-01 00:11:40.000000+00)");
    }
    EXPECT_INT(solo_restored_rows(&s, (struct restore_target){RESTORE_TO_LSN, 1, NULL}, &e), -1);
    EXPECT_CONTAINS(e.text, "before the backup");
    solo_close(&s);
}

TEST(archive_replay, a_corrupt_or_missing_file_is_named_unless_another_directory_has_it)
{
    struct solo s;
    struct err e;
    uint64_t indexes[8];
    make_history(&s, indexes);
    solo_copy_dir(&s, "/archive", "/first");
    char copy[IO_PATH_MAX];
    char second[IO_PATH_MAX];
    char third[IO_PATH_MAX];
    (void)solo_archive_path(&s, "/first", 2, copy);
    (void)solo_archive_path(&s, "/archive", 2, second);
    (void)solo_archive_path(&s, "/archive", 3, third);
    fake_disk_flip_bit(s.disk, copy, fake_disk_file_size(s.disk, copy) - 1, 0);
    const struct archive_replay_options both = {.shelf = {.dirs = {"/first"}, .dir_count = 1}};
    REQUIRE_OK(solo_restore(&s, both, &e));
    EXPECT_INT(solo_count(&s), 7);
    fake_disk_remove(s.disk, second);
    EXPECT_ERR(solo_restore(&s, both, &e), ERR_INVALID);
    EXPECT_CONTAINS(e.text, copy);
    EXPECT_CONTAINS(e.text, " is corrupt");
    EXPECT_ERR(solo_restore(&s, (struct archive_replay_options){0}, &e), ERR_NOT_FOUND);
    EXPECT_CONTAINS(e.text, "gap: file 000000010000000000000002-");
    EXPECT_INT(solo_restored_rows(&s, (struct restore_target){RESTORE_TO_NAME, 0, "three"}, &e), 3);
    REQUIRE_OK(io_rename(fake_disk_io(s.disk), third, second, &e));
    EXPECT_ERR(solo_restore(&s, (struct archive_replay_options){0}, &e), ERR_INVALID);
    EXPECT_CONTAINS(e.text, "is a copy of 000000010000000000000003");
    solo_close(&s);
}

TEST(archive_replay, the_files_of_another_history_are_refused)
{
    struct solo s;
    struct err e;
    solo_open_archiving(&s, 2);
    struct io *io = fake_disk_io(s.disk);
    struct fake_disk_image *image = fake_disk_snapshot(s.disk);
    struct buf file = {0};
    char second[IO_PATH_MAX];
    (void)solo_archive_path(&s, "/archive", 2, second);
    for (int64_t history = 0; history < 2; history++) {
        solo_crash(&s, false);
        fake_disk_restore(s.disk, image);
        solo_start(&s);
        EXPECT_OK(solo_write(&s, 2 + history));
        solo_point(&s, "p");
        solo_run(&s, 1000);
        solo_point(&s, "q");
        solo_run(&s, 1000);
        REQUIRE_OK(history == 0 ? io_read_file(io, second, 1 << 20, &file, &e)
                                : io_replace_file(io, "/archive", strrchr(second, '/') + 1,
                                                  buf_bytes(&file), &e));
    }
    EXPECT_ERR(solo_restore(&s, (struct archive_replay_options){0}, &e), ERR_INVALID);
    EXPECT_CONTAINS(e.text, "another history");
    buf_deinit(&file);
    fake_disk_image_free(image);
    solo_close(&s);
}

/* Whether a delete is accepted depends on how far compaction has come. */
TEST(archive_replay, parts_are_compacted_as_they_were_whenever_the_backup_was_made)
{
    enum { CHECKPOINTS = 24 };
    for (int64_t backup = 1; backup <= 8; backup++) {
        struct solo s;
        struct err e;
        test_context("backup %d", (int)backup);
        solo_open_archiving(&s, 2);
        for (int64_t i = 1; i <= CHECKPOINTS; i++) {
            EXPECT_OK(solo_write(&s, 1 + i));
            if (i == backup) {
                REQUIRE_OK(io_rename(fake_disk_io(s.disk), "/backup", "/older", &e));
                solo_back_up(&s);
            } else {
                solo_checkpoint(&s);
            }
        }
        solo_point(&s, "p");
        solo_run(&s, 1000);
        uint64_t parts = tsdb_storage(member_tsdb(s.member)).parts;
        EXPECT(parts < CHECKPOINTS);
        EXPECT_INT(solo_restored_rows(&s, (struct restore_target){0}, &e), 1 + CHECKPOINTS);
        EXPECT_UINT(tsdb_storage(member_tsdb(s.member)).parts, parts);
        solo_close(&s);
    }
}

TEST(archive_replay, the_names_change_after_the_file_with_the_migration)
{
    struct solo s;
    struct err e;
    solo_open_archiving_at(&s, 1, CLUSTER_VERSION_2);
    solo_break_archive(&s); /* files of version 2 are still waiting after the migration */
    EXPECT_OK(solo_write(&s, 2));
    solo_point(&s, "p");
    EXPECT_OK(solo_write(&s, 3));
    solo_crash(&s, false);
    s.options.cluster_version_max = 0;
    s.options.upgrades_data = true;
    solo_start(&s);
    solo_run(&s, 1000);
    EXPECT_OK(solo_write(&s, 4));
    solo_point(&s, "q");
    solo_checkpoint(&s);
    solo_crash(&s, false);
    solo_start(&s);
    solo_mend_archive(&s);
    EXPECT_UINT(archiver_status(s.member).stats.stored_number, 3);
    EXPECT(fake_disk_has(s.disk, "/archive/000000010000000000000002"));
    EXPECT(!fake_disk_has(s.disk, "/archive/000000010000000000000003"));
    EXPECT_INT(solo_restored_rows(&s, (struct restore_target){0}, &e), 4);
    EXPECT_UINT(member_status(s.member).cluster_version, CLUSTER_VERSION_MIN);
    fake_disk_remove(s.disk, "/archive/000000010000000000000002");
    EXPECT_ERR(solo_restore(&s, (struct archive_replay_options){0}, &e), ERR_NOT_FOUND);
    EXPECT_CONTAINS(e.text, "although 000000010000000000000003-");
    solo_close(&s);
}

static void await_retirement(struct solo *s)
{
    for (unsigned i = 0; i < 8 && tsdb_series_memory(member_tsdb(s->member)) > 0; i++) {
        solo_checkpoint(s);
    }
    REQUIRE_UINT(tsdb_series_memory(member_tsdb(s->member)), 0);
}

static void expect_restored_series(struct solo *s, const char *point, long rows, uint64_t series)
{
    struct err e;
    REQUIRE(solo_restored_rows(s, (struct restore_target){RESTORE_TO_NAME, 0, point}, &e) == rows);
    struct catalog *c = tsdb_catalog(member_tsdb(s->member));
    EXPECT_UINT(retirement_total(c), series);
    catalog_unref(c);
}

/* The second round starts from a backup that has an ended file. */
TEST(archive_replay, retirements_wakes_and_refusals_of_series_replay_alike)
{
    for (unsigned round = 0; round < 2; round++) {
        struct solo s;
        solo_open_archiving(&s, 2);
        EXPECT_OK(solo_set(&s, "ts.series.retire_after", "1ms"));
        EXPECT_OK(solo_set(&s, "ts.series.retire_min_count", "0"));
        EXPECT_OK(solo_set(&s, "ts.series.retire_interval", "100ms"));
        EXPECT_OK(solo_write_series(&s, 10, 20));
        await_retirement(&s);
        if (round == 1) {
            REQUIRE_OK(io_rename(fake_disk_io(s.disk), "/backup", "/first", NULL));
            solo_back_up(&s);
        }
        solo_point(&s, "ended");
        EXPECT_OK(solo_set(&s, "ts.series.max_count", "5"));
        EXPECT_ERR(solo_write_series(&s, 100, 26), ERR_FULL);
        await_retirement(&s);
        EXPECT_OK(solo_write_series(&s, 10, 23)); /* replaces 20 rows */
        solo_point(&s, "woken");
        await_retirement(&s);
        EXPECT_OK(solo_write_key(&s, bytes_str("k3"), 500));
        solo_point(&s, "again");
        solo_checkpoint(&s);
        expect_restored_series(&s, "ended", 21, 21);
        EXPECT_UINT(tsdb_series_memory(member_tsdb(s.member)), 0);
        expect_restored_series(&s, "woken", 24, 24);
        expect_restored_series(&s, "again", 25, 24);
        solo_close(&s);
    }
}
