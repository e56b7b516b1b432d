/* SPDX-License-Identifier: Apache-2.0 */
#include "node/archive/archive_place.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/hash.h"
#include "node/test/solo_archive.h"
#include "proto/archive_event.h"
#include "testkit/fake_store.h"

static void store_a_file(struct solo *s)
{
    solo_point(s, "p");
    solo_run(s, 35000);
}

static void expect_failure(struct solo *s, bool fails)
{
    store_a_file(s);
    EXPECT((archiver_status(s->member).pending_count > 0) == fails);
    EXPECT((strstr(member_status(s->member).message, "is gone or was replaced") != NULL) == fails);
}

TEST(archive_place, a_vanished_or_replaced_directory_fails_until_it_is_back_or_accepted)
{
    struct solo s;
    char mark[64];
    solo_open_archiving(&s, 2);
    struct io *io = fake_disk_io(s.disk);
    store_a_file(&s);
    REQUIRE_OK(io_rename(io, "/archive", "/away", NULL));
    expect_failure(&s, true);
    EXPECT(!fake_disk_has(s.disk, "/archive"));
    REQUIRE_OK(io_rename(io, "/away", "/archive", NULL));
    expect_failure(&s, false);

    solo_crash(&s, false);
    REQUIRE_OK(io_rename(io, "/archive", "/away", NULL));
    REQUIRE_OK(io_mkdir(io, "/archive", NULL));
    solo_start(&s);
    expect_failure(&s, true);
    (void)snprintf(mark, sizeof mark, ".cluster-%016" PRIx64, member_status(s.member).cluster_id);
    EXPECT_CONTAINS(member_status(s.member).message, mark);
    REQUIRE_OK(io_replace_file(io, "/archive", mark, bytes_str(""), NULL));
    expect_failure(&s, false);
    EXPECT_UINT(archiver_status(s.member).gaps.count, 0);
    solo_close(&s);
}

TEST(archive_place, deleting_old_files_or_losing_an_unused_directory_is_no_failure)
{
    struct solo s;
    solo_open_archiving(&s, 2);
    REQUIRE_OK(io_rename(fake_disk_io(s.disk), "/archive", "/away", NULL));
    expect_failure(&s, false);
    char first[IO_PATH_MAX];
    fake_disk_remove(s.disk, solo_archive_path(&s, "/archive", 1, first));
    expect_failure(&s, false);
    solo_crash(&s, false);
    s.options.archive_dir = "/elsewhere";
    solo_start(&s);
    expect_failure(&s, false);
    solo_close(&s);
}

TEST(archive_place, an_emptied_bucket_fails_until_it_is_accepted_and_an_outage_is_no_loss)
{
    struct solo s;
    struct fake_store fake;
    char mark[64];
    solo_open_archiving(&s, 2);
    solo_crash(&s, false);
    fake_store_init(&fake, s.disk);
    s.options.archive_dir = "s3://vault/a";
    s.options.archive_stores = &fake.stores;
    solo_start(&s);
    expect_failure(&s, false);
    fake_store_fail(&fake, 0, UINT32_MAX, FAKE_STORE_DROPPED);
    store_a_file(&s);
    EXPECT_CONTAINS(member_status(s.member).message, "is failing");
    EXPECT(strstr(member_status(s.member).message, "is gone") == NULL);
    fake_store_fail(&fake, 0, 0, FAKE_STORE_DROPPED);
    expect_failure(&s, false);

    (void)snprintf(mark, sizeof mark, "s3://vault/a/.cluster-%016" PRIx64,
                   member_status(s.member).cluster_id);
    struct object_store *store = fake_store_open(&fake);
    for (size_t left = fake_store_count(&fake, "s3://"); left > 0; left--) {
        char url[IO_PATH_MAX];
        (void)snprintf(url, sizeof url, "%s", fake_store_find(&fake, "s3://")->url);
        REQUIRE_OK(object_store_remove(store, url, NULL));
    }
    expect_failure(&s, true);
    EXPECT_CONTAINS(member_status(s.member).message, mark);
    EXPECT_UINT(fake_store_count(&fake, "s3://"), 0);
    REQUIRE_OK(object_store_put(store, mark, bytes_str(""), NULL));
    expect_failure(&s, false);
    object_store_close(store);
    solo_close(&s);
    fake_store_deinit(&fake);
}

TEST(archive_place, a_node_that_misses_the_directory_counts_as_failing_without_a_waiting_file)
{
    struct solo s;
    solo_open_archiving(&s, 2);
    store_a_file(&s);
    EXPECT(!archiver_is_failing(s.member));
    solo_crash(&s, false);
    REQUIRE_OK(io_rename(fake_disk_io(s.disk), "/archive", "/away", NULL));
    solo_start(&s);
    solo_run(&s, 3000);
    EXPECT_STR(archiver_status(s.member).failure, "");
    EXPECT(archiver_is_failing(s.member));
    REQUIRE_OK(io_rename(fake_disk_io(s.disk), "/away", "/archive", NULL));
    solo_run(&s, 3000);
    EXPECT(!archiver_is_failing(s.member));
    solo_close(&s);
}

enum { STANDBY = 2 };

/* A leader that has never seen the directory, which is gone. A file waits, and the standby is
 * connected but has not reported yet. */
static void open_unaware_leader(struct solo *s)
{
    solo_open_archiving(s, 3);
    store_a_file(s);
    solo_add_standby(s);
    solo_crash(s, false);
    fake_disk_remove(s->disk, "/data/archive-place");
    REQUIRE_OK(io_rename(fake_disk_io(s->disk), "/archive", "/away", NULL));
    solo_start(s);
    solo_connect(s, STANDBY, "n2");
    solo_run(s, 1500);
    solo_point(s, "p");
    solo_run(s, 1000);
    EXPECT_UINT(archiver_status(s->member).pending_count, 1);
    EXPECT(!fake_disk_has(s->disk, "/archive"));
}

static void report_loss_of(struct solo *s, const char *dir)
{
    struct member_status status = member_status(s->member);
    Tidemark__Peer__V1__Progress progress = TIDEMARK__PEER__V1__PROGRESS__INIT;
    progress.archive_check_term = status.replica.term;
    progress.archive_lost_id =
        archive_place_id(&(struct archive_place){.dir = dir, .cluster_id = status.cluster_id});
    Tidemark__Peer__V1__PeerMessage message = TIDEMARK__PEER__V1__PEER_MESSAGE__INIT;
    message.body_case = TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_PROGRESS;
    message.progress = &progress;
    solo_say(s, STANDBY, &message);
    solo_run(s, 1000);
}

TEST(archive_place, a_new_leader_does_not_make_a_directory_that_a_member_reports_as_lost)
{
    struct solo s;
    open_unaware_leader(&s);
    report_loss_of(&s, "/archive");
    EXPECT_CONTAINS(archiver_status(s.member).failure, "is gone or was replaced");
    EXPECT(!fake_disk_has(s.disk, "/archive"));
    REQUIRE_OK(io_rename(fake_disk_io(s.disk), "/away", "/archive", NULL));
    expect_failure(&s, false);
    solo_close(&s);
}

TEST(archive_place, a_new_leader_makes_its_directory_if_a_member_misses_another_one_or_is_silent)
{
    for (int is_silent = 0; is_silent < 2; is_silent++) {
        struct solo s;
        open_unaware_leader(&s);
        if (is_silent != 0) {
            solo_run(&s, 5000);
        } else {
            report_loss_of(&s, "/elsewhere");
        }
        EXPECT_UINT(archiver_status(s.member).pending_count, 0);
        EXPECT(fake_disk_has(s.disk, "/archive"));
        solo_close(&s);
    }
}

static struct archive_place node_of(struct fake_disk *disk, const char *data_dir, uint64_t node_id)
{
    REQUIRE_OK(io_mkdir(fake_disk_io(disk), data_dir, NULL));
    return (struct archive_place){.io = fake_disk_io(disk),
                                  .data_dir = data_dir,
                                  .dir = "/archive",
                                  .cluster_id = 0xc,
                                  .node_id = node_id};
}

/* Returns a leader that has stored a file in a directory that is now at /away. */
static struct archive_place lose_directory(struct fake_disk *disk)
{
    struct archive_place old = node_of(disk, "/old", 1);
    old.leads = true;
    REQUIRE_OK(archive_place_check(&old, NULL));
    old.stored_count = 1;
    REQUIRE_OK(io_rename(old.io, "/archive", "/away", NULL));
    return old;
}

TEST(archive_place, a_new_node_does_not_make_a_directory_that_another_one_misses)
{
    struct fake_disk *disk = fake_disk_create(1);
    struct archive_place old = lose_directory(disk);
    struct archive_place added = node_of(disk, "/added", 2);
    struct err e;
    EXPECT_OK(archive_place_check(&added, NULL)); /* it replays an old state */
    added.stored_count = 1;
    EXPECT_OK(archive_place_check(&added, NULL));
    EXPECT_ERR(archive_place_check(&old, &e), ERR_STATE);
    added.leads = true;
    added.is_missed = (archive_place_id(&added) == archive_lost_place_of_version_3(e.text));
    EXPECT_ERR(archive_place_check(&added, NULL), ERR_STATE);
    EXPECT(!fake_disk_has(disk, "/archive"));
    char tag[64];
    (void)snprintf(tag, sizeof tag, "other words [lost-mark %016" PRIx64 "]",
                   hash64(bytes_str("/archive/.cluster-000000000000000c")));
    EXPECT((archive_place_id(&added) == archive_lost_place_of_version_3(tag)));
    EXPECT(!(archive_place_id(&added) ==
             archive_lost_place_of_version_3("open /archive/.cluster-000000000000000c failed")));

    struct archive_place apart = node_of(disk, "/apart", 3);
    apart.dir = "/own";
    apart.stored_count = 1;
    apart.leads = true;
    apart.is_missed = (archive_place_id(&apart) == archive_lost_place_of_version_3(e.text));
    EXPECT_OK(archive_place_check(&apart, NULL));
    EXPECT(fake_disk_has(disk, "/own/.cluster-000000000000000c"));

    REQUIRE_OK(io_rename(old.io, "/away", "/archive", NULL));
    EXPECT_OK(archive_place_check(&added, NULL));
    EXPECT_OK(archive_place_check(&old, NULL));
    fake_disk_destroy(disk);
}

TEST(archive_place, a_mark_that_another_node_has_made_anew_counts_only_when_it_is_emptied)
{
    struct fake_disk *disk = fake_disk_create(1);
    struct archive_place old = lose_directory(disk);
    for (uint64_t id = 2; id <= 3; id++) {
        struct archive_place added = node_of(disk, id == 2 ? "/second" : "/third", id);
        struct err e;
        added.stored_count = 1;
        added.leads = true;
        EXPECT_OK(archive_place_check(&added, NULL));
        EXPECT_ERR(archive_place_check(&old, &e), ERR_STATE);
        EXPECT_CONTAINS(e.text, "has changed");
        REQUIRE_OK(
            io_replace_file(old.io, "/archive", ".cluster-000000000000000c", bytes_str(""), NULL));
        EXPECT_OK(archive_place_check(&added, NULL));
        EXPECT_OK(archive_place_check(&old, NULL));
        REQUIRE_OK(io_rename(old.io, "/archive", id == 2 ? "/away2" : "/away3", NULL));
    }
    fake_disk_destroy(disk);
}
