/* SPDX-License-Identifier: Apache-2.0 */
/* Parts of a wide table with long text at part version 7, beside the same rows at version 6. */
#include "base/cpu.h"
#include "testkit/test.h"
#include "tsdb/store/part_source.h"
#include "tsdb/store/part_writer.h"
#include "tsdb/test/random_rows.h"
#include "tsdb/test/web_text.h"

enum { LOG_COLUMNS = 40, LOG_SITES = 150 };

struct web_log {
    struct fake_disk *disk;
    struct table table;
    struct rows rows;
    struct part_writer *writer;
    struct part *part;
    struct err err;
};

static void open_log(struct web_log *l, enum table_kind kind, uint16_t version)
{
    *l = (struct web_log){
        .disk = fake_disk_create(1),
        .table = {.id = 1, .declared.kind = kind, .column_count = 1 + LOG_COLUMNS}};
    uint32_t places[LOG_COLUMNS];
    l->table.columns = mem_array(l->table.column_count, sizeof *l->table.columns);
    for (uint32_t i = 1; i <= LOG_COLUMNS; i++) {
        places[i - 1] = i;
        l->table.columns[i].id = i;
        l->table.columns[i].type = i <= 2 ? VALUE_STRING : VALUE_INT64;
    }
    rows_init(&l->rows, &l->table, places, LOG_COLUMNS);
    const struct part_info info = {.index_from = 1, .index_until = 2};
    REQUIRE_OK(part_writer_open(fake_disk_io(l->disk), "/", &info, &l->writer, &l->err));
    part_writer_set_version(l->writer, version);
}

static void close_log(struct web_log *l)
{
    part_writer_close(l->writer);
    part_close(l->part);
    rows_deinit(&l->rows);
    mem_free(l->table.columns);
    fake_disk_destroy(l->disk);
}

/* The columns have distinct URLs, shorter ones that repeat, users' ids, and then rare flags. */
static uint64_t make_hit_value(struct rows *rows, size_t column, struct random *random)
{
    if (column > 2) {
        return random_chance(random, 1, 50) ? 1 : 0;
    }
    uint64_t key = random_below(random, column == 0 ? UINT32_MAX : 100);
    if (column == 2) {
        struct random user = random_seeded(key);
        return random_u64(&user);
    }
    struct buf url = {0};
    put_web_address(&url, key);
    uint64_t handle = rows_put_string(rows, bytes_of(url.data, column == 0 ? url.size : 60));
    buf_deinit(&url);
    return handle;
}

/* The sizes of the first sites lie on both sides of the limits of shared blocks. */
static void make_hits(struct rows *rows, uint64_t site)
{
    static const size_t counts[] = {1, 63, 64, 511, 512, 1500, 400, 500, 450, 300};
    size_t count = site < sizeof counts / sizeof *counts ? counts[site] : 1 + site % 20;
    struct random random = random_seeded(site);
    rows_clear(rows);
    rows_reserve(rows, count);
    for (; rows->count < count; rows->count++) {
        rows->times[rows->count] = (int64_t)rows->count;
        for (size_t i = 0; i < LOG_COLUMNS; i++) {
            struct rows_column *c = &rows->columns[i];
            bool is_null = i == 1 && rows->count % 9 == 8;
            c->nulls[rows->count] = is_null ? 1 : 0;
            c->any_null |= is_null;
            c->words[rows->count] = is_null ? 0 : make_hit_value(rows, i, &random);
        }
    }
}

static void expect_hits(struct web_log *l)
{
    struct rows found;
    struct part_source source = {0};
    rows_init_like(&found, &l->rows);
    for (uint64_t site = 1; site <= LOG_SITES; site++) {
        make_hits(&l->rows, site);
        part_source_move(&source, l->part, &(struct part_range){1, site, INT64_MIN, INT64_MAX});
        EXPECT_OK(part_source_next(&source, &found, &l->err));
        EXPECT(same_rows(&found, &l->rows));
    }
    part_source_deinit(&source);
    rows_deinit(&found);
}

static void write_log(struct web_log *l, enum table_kind kind, uint16_t version)
{
    open_log(l, kind, version);
    for (uint64_t site = 1; site <= LOG_SITES; site++) {
        bool is_shared = false;
        make_hits(&l->rows, site);
        EXPECT_OK(part_writer_share(l->writer, site, &l->rows, &is_shared, &l->err));
        if (!is_shared) {
            EXPECT_OK(part_writer_add(l->writer, site, &l->rows, 0, l->rows.count, &l->err));
        }
    }
    REQUIRE_OK(part_writer_finish_and_open(l->writer, &l->part, &l->err));
    EXPECT_OK(part_verify(l->part, &l->err));
    expect_hits(l);
}

/* A part's name is the hash of its bytes. Those of version 6 are what release 0.5.0 writes. */
TEST(text_parts, have_golden_bytes_with_and_without_vector_instructions)
{
    static const struct {
        enum table_kind kind;
        uint16_t version;
        const char *name;
    } goldens[] = {
        {TABLE_HYPERTABLE, PART_VERSION_BUNDLES, "part-31a334e909f9363e7bc4807309fb4155"},
        {TABLE_ORDINARY, PART_VERSION_BUNDLES, "part-b6d183e4e4afd22ac9ecee4172e7d26d"},
        {TABLE_HYPERTABLE, PART_VERSION_TEXT, "part-87a2a4c1275d11de94f94addc6a9f717"},
        {TABLE_REPLACING, PART_VERSION_TEXT, "part-aef90df7b9521af501245806d0474624"},
        {TABLE_ORDINARY, PART_VERSION_TEXT, "part-aa580f3a3a061f52869828089e508c86"},
    };
    for (size_t i = 0; i < 2 * (sizeof goldens / sizeof *goldens); i++) {
        struct web_log l;
        char name[PART_NAME_SIZE];
        cpu_allow_vectors(i % 2 != 0);
        write_log(&l, goldens[i / 2].kind, goldens[i / 2].version);
        part_name(part_info(l.part)->hash, name);
        EXPECT_STR(name, goldens[i / 2].name);
        close_log(&l);
    }
}

TEST(text_parts, are_smaller_have_fewer_blocks_and_copy_no_older_block)
{
    struct web_log old;
    struct web_log new;
    write_log(&old, TABLE_HYPERTABLE, PART_VERSION_BUNDLES);
    write_log(&new, TABLE_HYPERTABLE, PART_VERSION_TEXT);
    EXPECT(part_info(new.part)->size < part_info(old.part)->size / 3);
    EXPECT_UINT(part_indexes(old.part)->own.count, 8);
    EXPECT_UINT(part_indexes(new.part)->own.count, 2);
    EXPECT_UINT(part_indexes(new.part)->shared.count, 4);
    EXPECT(part_writer_encodes_like(new.writer, new.part, &new.table));
    EXPECT(!part_writer_encodes_like(new.writer, old.part, &new.table));
    close_log(&old);
    close_log(&new);
}

TEST(text_parts, the_size_of_a_block_reveals_a_huge_row)
{
    static const uint8_t zeros[LIMIT_STRING_SIZE_MAX];
    for (size_t extra = 0; extra < 2; extra++) {
        struct web_log l;
        open_log(&l, TABLE_ORDINARY, PART_VERSION_TEXT);
        make_hits(&l.rows, 0);
        l.rows.columns[0].words[0] = rows_put_string(&l.rows, bytes_of(zeros, sizeof zeros));
        l.rows.columns[1].words[0] = rows_put_string(&l.rows, bytes_of(zeros, extra));
        EXPECT_OK(part_writer_add(l.writer, 1, &l.rows, 0, 1, &l.err));
        EXPECT_INT(part_writer_size(l.writer) > sizeof zeros, extra > 0);
        close_log(&l);
    }
}
