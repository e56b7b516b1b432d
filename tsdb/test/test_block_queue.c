/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/store/block_queue.h"

#include "base/work_threads.h"
#include "testkit/test.h"
#include "tsdb/store/part_writer.h"
#include "tsdb/test/part_blocks.h"
#include "tsdb/test/random_rows.h"

static struct err err;

static uint64_t no_time(void)
{
    return 0;
}

/* The lengths of the series call for small blocks, large blocks and shared blocks. */
static void add_series(struct part_writer *w, const struct table *t)
{
    static const size_t lengths[] = {3, 900, 60, 70, 1100, 55};
    struct random random = random_seeded(5);
    for (uint64_t id = 1; id <= 120; id++) {
        struct rows rows;
        bool is_shared = false;
        rows_init(&rows, t, all_places, EXAMPLE_COLUMNS);
        add_random_rows(&rows, lengths[id % 6], &random);
        EXPECT_OK(part_writer_share(w, id, &rows, &is_shared, &err));
        if (!is_shared) {
            EXPECT_OK(part_writer_add(w, id, &rows, 0, 2, &err));
            EXPECT_OK(part_writer_add(w, id, &rows, 2, rows.count, &err));
        }
        rows_deinit(&rows);
    }
}

static struct part_info write_part(size_t thread_count, uint16_t version, bool finishes)
{
    struct fake_disk *disk = fake_disk_create(1);
    struct table *t = example_table();
    struct part_info info = {.index_from = 1, .index_until = 9};
    struct part_writer *w = NULL;
    work_threads_start(thread_count, no_time);
    EXPECT_OK(part_writer_open(fake_disk_io(disk), "/", &info, &w, &err));
    part_writer_set_version(w, version);
    part_writer_use_threads(w);
    add_series(w, t);
    info.row_count = part_writer_rows(w);
    if (finishes) {
        EXPECT_OK(part_writer_finish(w, &info, &err));
    }
    part_writer_close(w);
    table_unref(t);
    work_threads_stop();
    fake_disk_destroy(disk);
    return info;
}

TEST(block_queue, the_bytes_of_a_part_do_not_depend_on_the_threads)
{
    for (unsigned version = PART_VERSION; version <= PART_VERSION_TEXT; version++) {
        struct part_info serial = write_part(0, (uint16_t)version, true);
        struct part_info parallel = write_part(version, (uint16_t)version, true);
        EXPECT(serial.row_count > 0);
        EXPECT_SAME_HASH(serial.hash, parallel.hash);
    }
}

TEST(block_queue, closing_frees_the_queued_blocks)
{
    uint64_t all = write_part(0, PART_VERSION, false).row_count;
    size_t before = mem_in_use();
    EXPECT(write_part(3, PART_VERSION, false).row_count < all);
    EXPECT_UINT(mem_in_use(), before);
}
