/* SPDX-License-Identifier: Apache-2.0 */
/* Restored nodes that archive, and restores that follow them. */
#include "node/disk/timeline_start.h"

#include "node/test/solo_archive.h"

static const struct archive_timeline_choice latest = {.is_latest = true};

static long restore(struct solo *s, struct archive_timeline_choice timeline,
                    struct restore_target target, struct err *e)
{
    const struct archive_replay_options options = {.timeline = timeline, .target = target};
    return solo_restore(s, options, e) == ERR_OK ? solo_count(s) : -1;
}

static void write_and_archive(struct solo *s, int64_t time, const char *point)
{
    EXPECT_OK(solo_set(s, "archive_mode", "on"));
    EXPECT_OK(solo_write(s, time));
    solo_point(s, point);
    solo_run(s, 3000);
    EXPECT_UINT(archiver_status(s->member).pending_count, 0);
    EXPECT_UINT(archiver_status(s->member).gaps.count, 0);
}

/* The node is a restored one with the rows 1 and 2. Its origin has also the row 3. */
static void open_restored(struct solo *s)
{
    struct err e;
    solo_open_archiving(s, 2);
    EXPECT_OK(solo_write(s, 2));
    const struct restore_target second = {RESTORE_TO_LSN, s->reply.index, "T"};
    write_and_archive(s, 3, "three");
    REQUIRE_INT(solo_restored_rows(s, second, &e), 2);
}

TEST(timeline_start, a_restore_follows_a_chain_with_the_rows_from_before_the_archive_was_on)
{
    struct solo s;
    struct err e;
    open_restored(&s);
    EXPECT_OK(solo_write_rows(&s, 10, 10));
    solo_checkpoint(&s);
    solo_crash(&s, true);
    solo_start(&s);
    EXPECT_OK(solo_set(&s, "ts.wal.wal_level", "3"));
    solo_run(&s, 3000);
    EXPECT_OK(solo_write(&s, 20));
    solo_checkpoint(&s);
    write_and_archive(&s, 21, "on-2");
    write_and_archive(&s, 22, "left behind");
    REQUIRE_INT(restore(&s, latest, (struct restore_target){RESTORE_TO_NAME, 0, "on-2"}, &e), 14);
    EXPECT_UINT(archiver_status(s.member).timeline, 3);
    EXPECT_OK(solo_write_rows(&s, 30, 5));
    write_and_archive(&s, 40, "on-3");

    const struct restore_target end = {0};
    EXPECT_INT(restore(&s, latest, end, &e), 20);
    EXPECT_UINT(archiver_status(s.member).timeline, 4);
    EXPECT_INT(restore(&s, (struct archive_timeline_choice){.number = 2}, end, &e), 15);
    EXPECT_INT(restore(&s, (struct archive_timeline_choice){0}, end, &e), 3);
    EXPECT_INT(restore(&s, latest, (struct restore_target){RESTORE_TO_NAME, 0, "three"}, &e), -1);
    EXPECT_CONTAINS(e.text, "is not in the archive");
    solo_close(&s);
}

TEST(timeline_start, a_restore_needs_the_old_timeline_up_to_the_origin_of_the_next)
{
    struct solo s;
    struct err e;
    char path[IO_PATH_MAX];
    char name[ARCHIVE_NAME_SIZE];
    open_restored(&s);
    write_and_archive(&s, 4, "four");
    const struct archive_header first = {.timeline = 1,
                                         .cluster_id = archiver_status(s.member).origin.cluster_id,
                                         .names_cluster = true,
                                         .range.number = 1};
    REQUIRE_OK(io_join(path, "/archive", archive_name(&first, name), NULL));
    fake_disk_remove(s.disk, path);
    EXPECT_INT(restore(&s, latest, (struct restore_target){0}, &e), -1);
    EXPECT_CONTAINS(e.text, "before the origin of timeline 2");
    solo_close(&s);
}

TEST(timeline_start, a_node_that_has_released_its_first_entries_is_not_followed)
{
    static const char *const settings[][2] = {
        {"archive_mode", "off"}, {"ts.wal.wal_level", "2"}, {"archive_keep_size", "4MiB"}};
    for (size_t i = 0; i < sizeof settings / sizeof settings[0]; i++) {
        struct solo s;
        struct err e;
        test_context("%s", settings[i][0]);
        open_restored(&s);
        EXPECT(archiver_status(s.member).held_index != 0);
        EXPECT_OK(solo_set(&s, settings[i][0], settings[i][1]));
        static const uint8_t refused[16 * LIMIT_KIB];
        for (int k = 0; i == 2 && k < 70; k++) {
            EXPECT(solo_write_key(&s, bytes_of(refused, sizeof refused), 5) != ERR_UNAVAILABLE);
        }
        solo_run(&s, 3000);
        EXPECT_UINT(archiver_status(s.member).held_index, 0);
        write_and_archive(&s, 4, "four");
        EXPECT_INT(restore(&s, latest, (struct restore_target){0}, &e), -1);
        EXPECT_CONTAINS(e.text, "lacks its changes from before archive_mode was turned on");
        solo_close(&s);
    }
}

TEST(timeline_start, two_restores_of_one_backup_share_no_file_name)
{
    struct solo s;
    struct err e;
    char names[2][ARCHIVE_NAME_SIZE];
    solo_open_archiving(&s, 2);
    write_and_archive(&s, 2, "two");
    s.options.archive_dir = "/shared"; /* no restore sees it, so both take timeline 2 */
    for (size_t i = 0; i < 2; i++) {
        REQUIRE_INT(solo_restored_rows(&s, (struct restore_target){0}, &e), 2);
        write_and_archive(&s, 3, "three");
        const struct archive_status status = archiver_status(s.member);
        const struct archive_header h = archive_state_header(&status, status.stats.stored_number);
        EXPECT_UINT(h.timeline, 2);
        EXPECT_UINT(strlen(archive_name(&h, names[i])), 41);
        EXPECT_UINT(status.stats.failed_count, 0);
    }
    EXPECT(strcmp(names[0], names[1]) != 0);
    solo_close(&s);
}
