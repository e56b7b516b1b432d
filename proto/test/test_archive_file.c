/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/archive_file.h"

#include "base/crc32c.h"
#include "base/limits.h"
#include "base/random.h"
#include "testkit/test.h"

static struct archive_record record_of(uint64_t index, struct bytes payload)
{
    return (struct archive_record){index, 3, crc32c_bytes(payload), payload};
}

/* The entries 10, 12, 14 and so on, each of 'size' bytes with the value of its index. */
static void make_file(size_t count, size_t size, struct buf *out)
{
    struct archive_header h = {.cluster_id = 77,
                               .timeline = 2,
                               .range = archive_range_after(&(struct archive_range){
                                   .number = 4, .index_last = 8, .chain = 0xabcd})};
    struct buf records = {0};
    struct buf payload = {0};
    for (size_t i = 0; i < count; i++) {
        buf_reset(&payload);
        memset(buf_extend(&payload, size), (int)(10 + 2 * i), size);
        struct archive_record record = record_of(10 + 2 * i, buf_bytes(&payload));
        archive_range_add(&h.range, &record, &records);
    }
    archive_header_encode(&h, out);
    buf_put_bytes(out, buf_bytes(&records));
    buf_deinit(&records);
    buf_deinit(&payload);
}

static enum err_code read_bytes(void *context, uint64_t offset, void *dst, size_t size, size_t *got,
                                struct err *e)
{
    (void)e;
    const struct bytes *file = context;
    *got = file->size - offset < size ? (size_t)(file->size - offset) : size;
    memcpy(dst, file->data + offset, *got);
    return ERR_OK;
}

/* *count is the number of records that were handed out, all of which must be right. */
static enum err_code read_all(struct bytes file, size_t *count)
{
    struct archive_reader r = {.read = read_bytes, .context = &file};
    enum err_code code = archive_reader_start(&r, NULL);
    *count = 0;
    for (bool more = true; code == ERR_OK && more;) {
        struct archive_record record;
        code = archive_reader_next(&r, &record, &more, NULL);
        if (code == ERR_OK && more) {
            EXPECT_UINT(record.index, 10 + 2 * (*count)++);
            EXPECT_UINT(record.term, 3);
            EXPECT_UINT(record.payload.data[record.payload.size - 1], record.index);
        }
    }
    EXPECT(r.window.capacity <= (size_t)4 * LIMIT_ENTRY_SIZE_MAX);
    archive_reader_deinit(&r);
    return code;
}

TEST(archive_file, names_of_both_formats_read_back)
{
    char name[ARCHIVE_NAME_SIZE];
    struct archive_header h;
    h = (struct archive_header){.timeline = 2, .cluster_id = 0xc1, .range.number = 0x1AB};
    EXPECT_STR(archive_name(&h, name), "0000000200000000000001AB");
    h.names_cluster = true;
    EXPECT_STR(archive_name(&h, name), "0000000200000000000001AB-00000000000000c1");
    EXPECT(archive_name_parse("0000000200000000000001AB-f0000000000000c2.gap", &h));
    EXPECT(h.is_gap && h.names_cluster);
    EXPECT_UINT(h.cluster_id, UINT64_C(0xf0000000000000c2));
    EXPECT(archive_name_parse("FFFFFFFFFFFFFFFFFFFFFFFE.gap", &h));
    EXPECT(!h.names_cluster);
    EXPECT(h.is_gap);
    EXPECT_UINT(h.timeline, UINT32_MAX);
    EXPECT_UINT(h.range.number, UINT64_MAX - 1);
    static const char *const others[] = {"",
                                         "0000000200000000000001A",
                                         "0000000200000000000001ABC",
                                         "0000000200000000000001ab",
                                         "0000000200000000000001AB.tmp",
                                         "0000000200000000000001AB-00000000000000C1",
                                         "0000000200000000000001AB-00000000000000c",
                                         "0000000200000000000001AB-00000000000000c1.tmp",
                                         ".partial-0000000000000001"};
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        EXPECT(!archive_name_parse(others[i], &h));
    }
}

TEST(archive_file, the_header_has_the_documented_layout)
{
    struct buf file = {0};
    make_file(2, 5, &file);
    EXPECT_UINT(file.size, ARCHIVE_HEADER_SIZE_MIN + 2 * (ARCHIVE_RECORD_HEADER_SIZE + 5));
    EXPECT(bytes_equal(bytes_of(file.data, 4), bytes_str("TMAR")));
    EXPECT_UINT(bytes_get_u32(file.data + 12), 2);
    static const uint64_t numbers[] = {77, 5, 9, 12, 2, 66, 0};
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        EXPECT_UINT(bytes_get_u64(file.data + 16 + 8 * i), numbers[i]);
    }
    EXPECT_UINT(bytes_get_u32(file.data + 72), 0xabcd);
    buf_deinit(&file);
}

TEST(archive_file, records_of_the_largest_size_pass_through_a_bounded_window)
{
    struct buf file = {0};
    size_t count = 0;
    make_file(7, LIMIT_ENTRY_SIZE_MAX, &file);
    EXPECT_OK(read_all(buf_bytes(&file), &count));
    EXPECT_UINT(count, 7);
    buf_deinit(&file);
}

TEST(archive_file, every_changed_byte_and_every_other_length_is_corrupt)
{
    struct buf file = {0};
    size_t count = 0;
    make_file(3, 4, &file);
    for (size_t i = 0; i < file.size; i++) {
        test_context("byte %zu", i);
        file.data[i] ^= 0x10;
        EXPECT_ERR(read_all(buf_bytes(&file), &count), ERR_CORRUPT);
        EXPECT(count < 3);
        file.data[i] ^= 0x10;
        EXPECT_ERR(read_all(bytes_of(file.data, i), &count), ERR_CORRUPT);
    }
    EXPECT_OK(read_all(buf_bytes(&file), &count));
    buf_put_u8(&file, 0);
    EXPECT_ERR(read_all(buf_bytes(&file), &count), ERR_CORRUPT);
    buf_deinit(&file);
}

TEST(archive_file, a_record_that_is_left_out_breaks_the_chain)
{
    enum { RECORD_SIZE = ARCHIVE_RECORD_HEADER_SIZE + 4 };
    struct buf file = {0};
    size_t count = 0;
    make_file(3, 4, &file);
    uint8_t *second = file.data + ARCHIVE_HEADER_SIZE_MIN + RECORD_SIZE;
    memmove(second, second + RECORD_SIZE, RECORD_SIZE);
    EXPECT_ERR(read_all(buf_bytes(&file), &count), ERR_CORRUPT);
    EXPECT_UINT(count, 1);
    buf_deinit(&file);
}

TEST(archive_file, format_2_has_a_checked_origin)
{
    struct archive_header h = {.timeline = 3,
                               .names_cluster = true,
                               .origin = {2, 77, 900, 5, true, true},
                               .range.index_first = 1};
    struct buf file = {0};
    archive_header_encode(&h, &file);
    REQUIRE(file.size == ARCHIVE_HEADER_SIZE_MAX);
    EXPECT_UINT(bytes_get_u64(file.data + ARCHIVE_HEADER_SIZE_MIN + 12), 900);
    for (size_t i = 0; i < file.size; i++) {
        file.data[i] ^= 1;
        EXPECT_ERR(archive_header_decode(buf_bytes(&file), &h, NULL), ERR_CORRUPT);
        file.data[i] ^= 1;
        EXPECT_ERR(archive_header_decode(bytes_of(file.data, i), &h, NULL), ERR_CORRUPT);
    }
    EXPECT_OK(archive_header_decode(buf_bytes(&file), &h, NULL));
    EXPECT(h.origin.timeline == 2 && h.origin.cluster_id == 77 && h.origin.index == 900);
    EXPECT(h.origin.chain == 5 && h.origin.is_continuous && h.origin.keeps_tiering);
    h.timeline = 2; /* its own origin */
    buf_reset(&file);
    archive_header_encode(&h, &file);
    EXPECT_ERR(archive_header_decode(buf_bytes(&file), &h, NULL), ERR_CORRUPT);
    buf_deinit(&file);
}

TEST(archive_file, a_newer_format_is_refused_as_such)
{
    struct buf file = {0};
    struct archive_header h;
    struct err e;
    archive_header_encode(&(struct archive_header){.names_cluster = true}, &file);
    file.data[8] = 3;
    bytes_put_u32(file.data + 4, crc32c(0, file.data + 8, file.size - 8));
    EXPECT_ERR(archive_header_decode(buf_bytes(&file), &h, &e), ERR_UNSUPPORTED);
    EXPECT_CONTAINS(e.text, "format 3");
    buf_deinit(&file);
}

TEST(archive_file, a_gap_marker_is_a_header_and_nothing_else)
{
    const struct archive_header marker = {
        .cluster_id = 1, .timeline = 1, .is_gap = true, .range = {.number = 3, .index_first = 40}};
    struct buf file = {0};
    struct archive_header read;
    size_t count = 0;
    archive_header_encode(&marker, &file);
    EXPECT_OK(archive_header_decode(buf_bytes(&file), &read, NULL));
    EXPECT(read.is_gap);
    EXPECT_UINT(read.range.index_first, 40);
    EXPECT_OK(read_all(buf_bytes(&file), &count));
    EXPECT_UINT(count, 0);
    buf_put_u8(&file, 0);
    EXPECT_ERR(read_all(buf_bytes(&file), &count), ERR_CORRUPT);
    buf_deinit(&file);
}

TEST(archive_file, a_header_without_a_first_entry_is_corrupt)
{
    struct buf file = {0};
    struct archive_header read;
    archive_header_encode(&(struct archive_header){.timeline = 1, .range.number = 1}, &file);
    EXPECT_ERR(archive_header_decode(buf_bytes(&file), &read, NULL), ERR_CORRUPT);
    buf_deinit(&file);
}

static uint32_t chain_of(const struct archive_record *records, size_t count, size_t per_file)
{
    struct archive_range range = {0};
    for (size_t i = 0; i < count; i++) {
        range = i % per_file == 0 ? archive_range_after(&range) : range;
        archive_range_add(&range, &records[i], NULL);
    }
    return range.chain;
}

TEST(archive_file, the_chain_depends_on_the_whole_history_and_not_on_the_files)
{
    const struct archive_record history[] = {
        record_of(2, bytes_str("a")), record_of(4, bytes_str("b")), record_of(5, bytes_str("c"))};
    uint32_t chain = chain_of(history, 3, 3);
    EXPECT_UINT(chain_of(history, 3, 1), chain);
    EXPECT_UINT(chain_of(history, 3, 2), chain);
    struct archive_record other_term = history[0];
    other_term.term++;
    const struct archive_record firsts[] = {record_of(2, bytes_str("x")),
                                            record_of(3, bytes_str("a")), other_term};
    for (size_t i = 0; i < sizeof firsts / sizeof firsts[0]; i++) {
        const struct archive_record other[] = {firsts[i], history[1], history[2]};
        EXPECT(chain_of(other, 3, 1) != chain);
    }
}

TEST(archive_file, a_range_with_a_record_less_or_another_one_is_not_complete)
{
    const struct archive_record records[] = {
        record_of(2, bytes_str("a")), record_of(2, bytes_str("b")), record_of(5, bytes_str("c"))};
    struct archive_range wanted = {0};
    archive_range_add(&wanted, &records[0], NULL);
    archive_range_add(&wanted, &records[2], NULL);
    for (size_t first = 0; first < 3; first++) {
        struct archive_range made = {0};
        if (first < 2) {
            archive_range_add(&made, &records[first], NULL);
        }
        archive_range_add(&made, &records[2], NULL);
        EXPECT(archive_range_is_complete(&made, &wanted) == (first == 0));
    }
}

TEST(archive_file, a_record_whose_index_does_not_rise_is_refused_and_not_counted)
{
    struct archive_range writer = {0};
    struct archive_record record = record_of(7, bytes_str("a"));
    struct buf bytes = {0};
    archive_range_add(&writer, &record, &bytes);
    struct archive_range reader = {.index_last = 7};
    struct cursor in = cursor_of(buf_bytes(&bytes));
    EXPECT_ERR(archive_range_take(&reader, &in, &record, NULL), ERR_CORRUPT);
    EXPECT_UINT(reader.count, 0);
    reader.index_last = 6;
    in = cursor_of(buf_bytes(&bytes));
    EXPECT_OK(archive_range_take(&reader, &in, &record, NULL));
    EXPECT(archive_range_is_complete(&reader, &writer));
    buf_deinit(&bytes);
}

TEST(archive_file, a_record_that_claims_more_than_the_window_allocates_nothing)
{
    struct buf file = {0};
    size_t count = 0;
    make_file(5, LIMIT_ENTRY_SIZE_MAX, &file);
    bytes_put_u32(file.data + ARCHIVE_HEADER_SIZE_MIN + 16, UINT32_MAX);
    EXPECT_ERR(read_all(buf_bytes(&file), &count), ERR_CORRUPT);
    EXPECT_UINT(count, 0);
    buf_deinit(&file);
}

TEST(archive_file, records_of_any_size_cross_the_end_of_a_window)
{
    struct random random = random_seeded(1);
    for (int round = 0; round < 4; round++) {
        size_t size = (size_t)random_between(&random, 30000, LIMIT_ENTRY_SIZE_MAX);
        size_t records = (size_t)3 * LIMIT_ENTRY_SIZE_MAX / size + 1;
        struct buf file = {0};
        size_t count = 0;
        test_context("records of %zu bytes", size);
        make_file(records, size, &file);
        EXPECT_OK(read_all(buf_bytes(&file), &count));
        EXPECT_UINT(count, records);
        buf_deinit(&file);
    }
}

static enum err_code read_only_the_start(void *context, uint64_t offset, void *dst, size_t size,
                                         size_t *got, struct err *e)
{
    return offset == 0 ? read_bytes(context, offset, dst, size, got, e)
                       : err_set(e, ERR_IO, "injected");
}

TEST(archive_file, a_failed_read_is_not_taken_for_corruption_or_the_end)
{
    struct buf file = {0};
    make_file(3, LIMIT_ENTRY_SIZE_MAX, &file);
    struct bytes bytes = buf_bytes(&file);
    struct archive_reader r = {.read = read_only_the_start, .context = &bytes};
    struct archive_record record;
    bool more = false;
    EXPECT_OK(archive_reader_start(&r, NULL));
    EXPECT_OK(archive_reader_next(&r, &record, &more, NULL));
    EXPECT_ERR(archive_reader_next(&r, &record, &more, NULL), ERR_IO);
    r.read = read_bytes;
    EXPECT_OK(archive_reader_start(&r, NULL));
    EXPECT_OK(archive_reader_next(&r, &record, &more, NULL));
    EXPECT_UINT(record.index, 10);
    archive_reader_deinit(&r);
    buf_deinit(&file);
}

TEST(archive_file, plain_names_of_restored_clusters_differ_by_their_base)
{
    static const uint64_t ids[] = {1, 2, INT32_MAX, UINT64_MAX};
    for (size_t i = 0; i < sizeof ids / sizeof ids[0]; i++) {
        uint64_t base = archive_number_base(ids[i]);
        const struct archive_header first = {.timeline = 2, .range.number = base + 1};
        struct archive_header other = {.timeline = 2, .range.number = 1};
        EXPECT(base <= INT64_MAX);
        EXPECT(!archive_name_is_akin(&first, &other));
        other.range.number = archive_number_base(ids[i] - 1) + 1;
        EXPECT(!archive_name_is_akin(&first, &other));
        other.range.number = base + UINT32_MAX;
        EXPECT(archive_name_is_akin(&first, &other));
        other.timeline = 3;
        EXPECT(!archive_name_is_akin(&first, &other));
    }
}

TEST(archive_file, the_records_are_the_same_in_both_formats)
{
    struct buf plain = {0};
    struct buf file = {0};
    struct archive_header h;
    size_t count = 0;
    make_file(3, 7, &plain);
    REQUIRE_OK(archive_header_decode(buf_bytes(&plain), &h, NULL));
    EXPECT(!h.names_cluster);
    EXPECT_UINT(h.origin.timeline, 0);
    h.names_cluster = true;
    archive_header_encode(&h, &file);
    EXPECT_UINT(bytes_get_u16(plain.data + 8), 1);
    EXPECT_UINT(bytes_get_u16(file.data + 8), 2);
    buf_put(&file, plain.data + ARCHIVE_HEADER_SIZE_MIN, plain.size - ARCHIVE_HEADER_SIZE_MIN);
    EXPECT_OK(read_all(buf_bytes(&file), &count));
    EXPECT_UINT(count, 3);
    for (size_t size = 0; size < file.size; size++) {
        EXPECT_ERR(read_all(bytes_of(file.data, size), &count), ERR_CORRUPT);
    }
    buf_deinit(&plain);
    buf_deinit(&file);
}
