/* SPDX-License-Identifier: Apache-2.0 */
#include "parquet/parquet_writer.h"

#include "base/random.h"
#include "parquet/test/hex.h"

enum { FIELD_COUNT = 40, GROUP_SIZE = 64 * 1024 };

struct fixture {
    struct parquet_field fields[FIELD_COUNT];
    struct parquet_writer *writer;
    struct buf file;
    size_t writes_left;
};

static bool take(void *owner, struct bytes bytes)
{
    struct fixture *f = owner;
    buf_put_bytes(&f->file, bytes);
    return f->writes_left-- > 0;
}

static void open_fixture(struct fixture *f, size_t field_count, size_t group_rows)
{
    *f = (struct fixture){.writes_left = SIZE_MAX};
    for (size_t i = 0; i < field_count; i++) {
        f->fields[i] = (struct parquet_field){.name = "v", .type = PARQUET_BYTES};
    }
    f->writer = parquet_writer_open(&(struct parquet_options){.fields = f->fields,
                                                              .field_count = field_count,
                                                              .program = "t",
                                                              .group_rows_max = group_rows,
                                                              .group_size_max = GROUP_SIZE,
                                                              .write = take,
                                                              .owner = f});
}

static void close_fixture(struct fixture *f)
{
    parquet_writer_close(f->writer);
    buf_deinit(&f->file);
}

static bool write_nulls(struct fixture *f, size_t count)
{
    bool ok = true;
    for (size_t i = 0; i < count && ok; i++) {
        parquet_column_add(parquet_writer_columns(f->writer, 0), PARQUET_NULL, 0, 1);
        ok = parquet_writer_end_rows(f->writer, 1);
    }
    return ok && parquet_writer_end_file(f->writer);
}

TEST(parquet_writer, a_file_without_rows_has_its_schema_also_after_another_file)
{
    struct fixture f;
    open_fixture(&f, 1, 2);
    EXPECT(write_nulls(&f, 3));
    buf_reset(&f.file);
    EXPECT(parquet_writer_end_file(f.writer));
    expect_hex(&f.file, "50415231  1502 192c 4806736368656d61 1502 00  150c 2502 180176 5500 00"
                        "1600 190c 280174 191c 1c0000 00  26000000 50415231");
    close_fixture(&f);
}

TEST(parquet_writer, every_refused_write_is_reported)
{
    enum { WRITE_COUNT = 4 }; /* the magic, two row groups and the footer */
    for (size_t allowed = 0; allowed <= WRITE_COUNT; allowed++) {
        struct fixture f;
        open_fixture(&f, 1, 2);
        f.writes_left = allowed;
        EXPECT(write_nulls(&f, 3) == (allowed == WRITE_COUNT));
        close_fixture(&f);
    }
}

/* Each row group has its large values in another column. */
TEST(parquet_writer, memory_stays_near_the_size_of_a_row_group)
{
    struct fixture f;
    struct random r = random_seeded(1);
    size_t peak = 0;
    open_fixture(&f, FIELD_COUNT, SIZE_MAX);
    for (size_t row = 0; row < 2000; row++) {
        uint64_t value[512] = {random_u64(&r)};
        for (size_t i = 0; i < FIELD_COUNT; i++) {
            struct parquet_column *c = parquet_writer_columns(f.writer, i);
            size_t size = i == row * FIELD_COUNT / 2000 ? sizeof value : 0;
            parquet_column_add(c, PARQUET_VALUE, parquet_column_word_of(c, bytes_of(value, size)),
                               1);
        }
        EXPECT(parquet_writer_end_rows(f.writer, 1));
        size_t held = parquet_writer_memory(f.writer);
        peak = held > peak ? held : peak;
    }
    EXPECT(f.file.size > (size_t)100 * GROUP_SIZE);
    EXPECT(peak > GROUP_SIZE);
    EXPECT(peak < ((size_t)8 * GROUP_SIZE) + (2 * parquet_writer_footer_size(f.writer)));
    close_fixture(&f);
}
