/* SPDX-License-Identifier: Apache-2.0 */
#include "node/archive/archive_history.h"

#include "testkit/fake_disk.h"
#include "testkit/test.h"

/* The backup is at entry 100 of timeline 2 of cluster 0xa. */
static const struct archive_origin backup = {.timeline = 2, .cluster_id = 0xa, .index = 100};

static struct buf text; /* the way as "N-C ", or the error; then the notes */

static void store(struct fake_disk *disk, const struct archive_timeline *t, uint64_t number)
{
    const struct archive_header h = {.timeline = t->number,
                                     .cluster_id = t->cluster_id,
                                     .names_cluster = t->origin.timeline != 0,
                                     .origin = t->origin,
                                     .range = {.number = number, .index_first = 1}};
    char name[ARCHIVE_NAME_SIZE];
    struct buf file = {0};
    archive_header_encode(&h, &file);
    REQUIRE_OK(
        io_replace_file(fake_disk_io(disk), "/", archive_name(&h, name), buf_bytes(&file), NULL));
    buf_deinit(&file);
}

static const char *choose(const struct archive_timeline *timelines, size_t count, const char *flag)
{
    struct fake_disk *disk = fake_disk_create(1);
    for (size_t i = 0; i < 2 * count; i++) {
        store(disk, &timelines[i / 2], 5 + i % 2);
    }
    const struct archive_shelf shelf = {.dirs = {"/"}, .dir_count = 1, .io = fake_disk_io(disk)};
    struct archive_history h = {.shelf = &shelf, .backup = backup};
    struct archive_timeline_choice choice;
    struct err e;
    REQUIRE(archive_timeline_parse(flag, &choice));
    buf_reset(&text);
    enum err_code code = archive_history_choose(&h, &choice, &e);
    buf_printf(&text, "%s:", code == ERR_OK ? "way" : e.text);
    for (size_t i = 0; i < h.way_count; i++) {
        buf_printf(&text, " %u-%x", (unsigned)h.way[i].number, (unsigned)h.way[i].cluster_id);
    }
    buf_printf(&text, ";");
    archive_history_describe(&h, h.way_count, &text);
    buf_put_u8(&text, 0);
    archive_history_deinit(&h);
    fake_disk_destroy(disk);
    return (const char *)text.data;
}

TEST(archive_history, the_way_leads_through_the_right_one_of_two_siblings)
{
    const struct archive_timeline all[] = {
        {3, 0xb, {2, 0xa, 100, 0, true, false}}, {3, 0xc, {2, 0xa, 150, 0, true, false}},
        {5, 0xd, {3, 0xc, 200, 0, true, false}}, {6, 0xe, {5, 0xd, 300, 0, true, false}},
        {7, 0xf, {2, 0x1, 150, 0, true, false}}, {8, 0x2, {1, 0x3, 150, 0, true, false}},
    };
    EXPECT_CONTAINS(choose(all, 6, "latest"), "way: 3-c 5-d 6-e;");
    EXPECT_CONTAINS((const char *)text.data, "timeline 3-000000000000000b, which was not applied");
    EXPECT_CONTAINS(choose(all, 6, "5"), "way: 3-c 5-d;");
    EXPECT_CONTAINS(choose(all, 6, "3-000000000000000B"), "way: 3-b;");
    EXPECT_CONTAINS(choose(all, 6, "3"), "several clusters have timeline 3");
    EXPECT_CONTAINS(choose(all, 2, "latest"), "several clusters have timeline 3");
    EXPECT_CONTAINS(choose(all, 6, "7"), "which is not the backup's:;");
    EXPECT_CONTAINS(choose(all, 6, "4"), "no such timeline");
    EXPECT_CONTAINS(choose(all, 6, "1"), "no such timeline");
    EXPECT_CONTAINS(choose(all, 6, "2"), "way:;");
    EXPECT_CONTAINS(choose(all, 6, "current"), "--target-timeline 6-000000000000000e follows it");
    EXPECT_STR(choose(all, 0, "latest"), "way:;");
}

TEST(archive_history, a_latest_timeline_that_cannot_be_followed_is_refused_with_the_reason)
{
    static const struct {
        struct archive_timeline timelines[2];
        const char *reason;
    } cases[] = {
        {{{3, 0xb, {2, 0xa, 99, 0, true, false}}, {4, 0xc, {3, 0xb, 200, 0, true, false}}},
         "3-000000000000000b began at LSN 0/63, before the backup"},
        {{{3, 0xb, {2, 0xa, 100, 0, false, false}}, {4, 0xc, {3, 0xb, 200, 0, true, false}}},
         "3-000000000000000b lacks its changes"},
        {{{3, 0xb, {2, 0xa, 100, 0, true, false}}, {4, 0xc, {3, 0xd, 200, 0, true, false}}},
         "3-000000000000000d, which is not in the archive"},
        {{{3, 0xb, {2, 0xa, 100, 0, true, false}}, {4, 0xc, {0}}},
         "4-000000000000000c name no origin"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        EXPECT_CONTAINS(choose(cases[i].timelines, 2, "latest"), "cannot follow timeline 4");
        EXPECT_CONTAINS((const char *)text.data, cases[i].reason);
        EXPECT_CONTAINS(choose(cases[i].timelines, 2, "current"), cases[i].reason);
    }
}

/* A command finds the chosen timeline first, and then its origins. */
TEST(archive_history, followed_timelines_are_reported_in_the_order_of_the_way)
{
    struct archive_timeline found[] = {{4, 0xc, {3, 0xb, 0x200, 0, true, false}},
                                       {3, 0xb, {2, 0xa, 0x100, 0, true, false}}};
    struct archive_timeline way[] = {found[1], found[0]};
    const struct archive_shelf shelf = {.command = "false"};
    const struct archive_history h = {.shelf = &shelf,
                                      .backup = backup,
                                      .later = found,
                                      .later_count = 2,
                                      .way = way,
                                      .way_count = 2};
    buf_reset(&text);
    archive_history_describe(&h, 2, &text);
    buf_put_u8(&text, 0);
    EXPECT_STR((const char *)text.data, "followed timeline 3-000000000000000b from LSN 0/100\n"
                                        "followed timeline 4-000000000000000c from LSN 0/200\n");
}
