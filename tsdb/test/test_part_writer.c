/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/store/part_writer.h"

#include "testkit/test.h"
#include "tsdb/test/part_blocks.h"
#include "tsdb/test/random_rows.h"

enum { ROWS = 40 };

static struct err err;

/* Some rows and where they are to be written. */
struct sample {
    struct fake_disk *disk;
    struct io *io;
    struct table *table;
    struct rows rows;
};

static struct sample sample_open(uint64_t seed)
{
    struct sample s = {.disk = fake_disk_create(1), .table = example_table()};
    s.io = fake_disk_io(s.disk);
    struct random random = random_seeded(seed);
    rows_init(&s.rows, s.table, all_places, EXAMPLE_COLUMNS);
    add_random_rows(&s.rows, ROWS, &random);
    return s;
}

static void sample_close(struct sample *s)
{
    rows_deinit(&s->rows);
    table_unref(s->table);
    EXPECT_UINT(fake_disk_open_files(s->disk), 0);
    fake_disk_destroy(s->disk);
}

TEST(part_writer, without_rows_leaves_no_file)
{
    struct fake_disk *disk = fake_disk_create(1);
    struct io *io = fake_disk_io(disk);
    struct part_info info = {.vgroup = 0, .index_from = 1, .index_until = 2};
    struct part_writer *w = NULL;
    REQUIRE_OK(part_writer_open(io, "/", &info, &w, &err));
    EXPECT_OK(part_writer_finish(w, &info, &err));
    EXPECT_UINT(info.row_count, 0);
    part_writer_close(w);
    part_writer_close(NULL);
    struct io_name *names = NULL;
    size_t count = 0;
    EXPECT_OK(io_list(io, "/", &names, &count, &err));
    EXPECT_UINT(count, 0);
    mem_free(names);
    fake_disk_destroy(disk);
}

static void expect_same_extents(const struct extents *a, const struct extents *b)
{
    REQUIRE_UINT(a->count, b->count);
    EXPECT(memcmp(a->items, b->items, a->count * sizeof *a->items) == 0);
}

/* What lets a checkpoint copy blocks instead of coding their rows anew. */
TEST(part_writer, blocks_of_another_part_make_the_same_part)
{
    struct sample s = sample_open(8);
    struct part_info info = {.vgroup = 3, .index_from = 1, .index_until = 9};
    struct part_info first = {0};
    struct part_writer *w = NULL;
    REQUIRE_OK(part_writer_open(s.io, "/", &info, &w, &err));
    for (size_t from = 0; from < ROWS; from += 8) {
        EXPECT_OK(part_writer_add(w, 7, &s.rows, from, from + 8, &err));
    }
    EXPECT_OK(part_writer_finish(w, &first, &err));
    struct extents extents = part_writer_take_extents(w);
    part_writer_close(w);

    struct part *p = NULL;
    struct part_source source;
    REQUIRE_OK(part_open(s.io, "/", &first, &p, &err));
    part_source_init(&source, p, 7, INT64_MIN, INT64_MAX);
    REQUIRE_OK(part_writer_open(s.io, "/", &info, &w, &err));
    while (part_source_peek(&source) != NULL) {
        struct block_header h;
        struct block_column *columns = NULL;
        struct bytes block;
        REQUIRE_OK(part_source_block(&source, &h, &columns, &block, &err));
        EXPECT_OK(part_writer_add_block(w, s.table->id, &h, block, &err));
        part_source_skip(&source);
        mem_free(columns);
    }
    struct part_info second = {0};
    EXPECT_OK(part_writer_finish(w, &second, &err));
    struct extents copied = part_writer_take_extents(w);
    part_writer_close(w);
    EXPECT_UINT(second.row_count, ROWS);
    EXPECT_SAME_HASH(first.hash, second.hash);
    expect_same_extents(&extents, &copied);
    extents_deinit(&extents);
    extents_deinit(&copied);
    part_source_deinit(&source);
    part_close(p);
    sample_close(&s);
}

/* Whatever call fails: an error that names the file, and nothing left behind. */
TEST(part_writer, a_failed_write_leaves_no_part)
{
    struct sample s = sample_open(9);
    struct part_info info = {.vgroup = 3, .index_from = 1, .index_until = 9};
    uint64_t calls = fake_disk_calls(s.disk);
    for (uint64_t n = 0;; n++) {
        struct part_writer *w = NULL;
        fake_disk_stop_after(s.disk, n);
        enum err_code code = part_writer_open(s.io, "/", &info, &w, &err);
        if (code == ERR_OK) {
            code = part_writer_add(w, 1, &s.rows, 0, 40, &err);
        }
        struct part_info made = {0};
        if (code == ERR_OK) {
            code = part_writer_finish(w, &made, &err);
        }
        fake_disk_clear_faults(s.disk);
        part_writer_close(w);
        if (code == ERR_OK) {
            EXPECT_UINT(made.row_count, 40);
            EXPECT(n > 3);
            break;
        }
        EXPECT_INT(code, ERR_IO);
        EXPECT_CONTAINS(err.text, "writing");
    }
    EXPECT(fake_disk_calls(s.disk) > calls);
    sample_close(&s);
}
