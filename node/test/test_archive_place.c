/* SPDX-License-Identifier: Apache-2.0 */
#include "node/archive/archive_place.h"

#include <inttypes.h>

#include "node/test/solo_archive.h"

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
    fake_disk_remove(s.disk, "/archive/000000010000000000000001");
    expect_failure(&s, false);
    solo_crash(&s, false);
    s.options.archive_dir = "/elsewhere";
    solo_start(&s);
    expect_failure(&s, false);
    solo_close(&s);
}
