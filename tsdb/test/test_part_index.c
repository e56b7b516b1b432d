/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/store/part_index.h"

#include "testkit/fake_disk.h"
#include "testkit/fake_disk_damage.h"
#include "testkit/test.h"

enum { SERIES = 700, BLOCK_SIZE = 50 };

struct sample {
    struct fake_disk *disk;
    struct part_file file;
    struct part_index own;
    struct part_index shared;
    struct index_totals totals;
    struct index_cursor cursor;
};

/* Series 2, 4, 6 ... have a block each. Tables 9 and 8 take turns with shared blocks of 4 ids. */
static void open_sample(struct sample *s)
{
    struct index_builder b = {0};
    uint64_t offset = PART_HEADER_SIZE;
    for (uint64_t i = 1; i <= SERIES; i++, offset += 2 * BLOCK_SIZE) {
        index_builder_add(&b, &(struct part_block){2 * i, 1, 2, offset, BLOCK_SIZE, 1, 0, 0});
        index_builder_add(&b, &(struct part_block){4 * i, 1, 2, offset + BLOCK_SIZE, BLOCK_SIZE, 3,
                                                   8 + i % 2, 4 * i + 3});
    }
    *s = (struct sample){.disk = fake_disk_create(1)};
    struct io *io = fake_disk_io(s->disk);
    REQUIRE_OK(io_replace_file(io, "/", "index", index_builder_finish(&b), NULL));
    index_builder_deinit(&b);
    REQUIRE_OK(io_open(io, "/index", IO_READ, &s->file.file, NULL));
    s->own =
        (struct part_index){.file = &s->file, .count = SERIES, .item_size = PART_INDEX_ITEM_SIZE};
    s->shared = (struct part_index){.file = &s->file,
                                    .offset = SERIES * PART_INDEX_ITEM_SIZE,
                                    .count = SERIES,
                                    .item_size = PART_SHARED_ITEM_SIZE};
    EXPECT_OK(part_index_open(&s->own, offset, &s->totals, NULL));
    EXPECT_OK(part_index_open(&s->shared, offset, &s->totals, NULL));
}

static void close_sample(struct sample *s)
{
    index_cursor_deinit(&s->cursor);
    part_index_deinit(&s->own);
    part_index_deinit(&s->shared);
    file_close(s->file.file);
    fake_disk_destroy(s->disk);
}

TEST(part_index, finds_every_key_across_pages)
{
    struct sample s;
    open_sample(&s);
    EXPECT(!s.totals.malformed);
    EXPECT_UINT(s.totals.row_count, 4 * SERIES);
    EXPECT_UINT(s.shared.series_last, 4 * SERIES + 3);
    size_t at = 0;
    struct part_block b;
    for (uint64_t id = 1; id <= 2 * SERIES + 1; id++) {
        EXPECT_OK(part_index_find(&s.own, &s.cursor, 0, id, &at, NULL));
        EXPECT_UINT(at, (id - 1) / 2);
    }
    for (uint64_t i = 1; i <= SERIES; i++) {
        EXPECT_OK(part_index_find(&s.shared, &s.cursor, 8 + i % 2, 4 * i, &at, NULL));
        EXPECT_OK(part_index_item(&s.shared, &s.cursor, at, &b, NULL));
        EXPECT_UINT(b.series_last, 4 * i + 3);
    }
    close_sample(&s);
}

TEST(part_index, a_page_that_changed_after_the_opening_is_corrupt)
{
    struct sample s;
    struct part_block b;
    open_sample(&s);
    fake_disk_flip_bit(s.disk, "/index", 300 * PART_INDEX_ITEM_SIZE, 1);
    file_forget(s.file.file, 0, SERIES * PART_INDEX_ITEM_SIZE);
    EXPECT_OK(part_index_item(&s.own, &s.cursor, 0, &b, NULL));
    EXPECT_ERR(part_index_item(&s.own, &s.cursor, 256, &b, NULL), ERR_CORRUPT);
    close_sample(&s);
}
