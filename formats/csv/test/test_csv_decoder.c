/* SPDX-License-Identifier: Apache-2.0 */
#include <zlib.h>

#include "base/mem.h"
#include "csv/test/reading.h"
#include "testkit/test.h"

static const struct csv_options none = {0};

static void put_gzip(struct buf *out, struct bytes text)
{
    z_stream z = {0};
    REQUIRE(deflateInit2(&z, 1, Z_DEFLATED, 16 + MAX_WBITS, 8, Z_DEFAULT_STRATEGY) == Z_OK);
    buf_reserve(out, deflateBound(&z, text.size));
    z.next_in = (uint8_t *)(uintptr_t)text.data;
    z.avail_in = (uInt)text.size;
    z.next_out = out->data + out->size;
    z.avail_out = (uInt)(out->capacity - out->size);
    REQUIRE(deflate(&z, Z_FINISH) == Z_STREAM_END);
    out->size += z.total_out;
    (void)deflateEnd(&z);
}

TEST(csv_decoder, gzip_members_are_read_in_any_pieces_and_damage_is_reported)
{
    struct buf file = {0};
    put_gzip(&file, bytes_str("ts,v\n1,"));
    put_gzip(&file, bytes_str("25\n"));
    for (size_t piece = 1; piece <= file.size; piece++) {
        EXPECT_STR(reading_of(buf_bytes(&file), &none, piece)->rows, "1970-01-01T00:00:01|25\n");
    }
    EXPECT_STR(reading_of(bytes_of(file.data, file.size - 3), &none, 5)->rows,
               "the gzip data is truncated");
    EXPECT(
        reading_of(buf_bytes(&file), &(struct csv_options){.compression = CSV_COMPRESSION_NONE}, 5)
            ->refused);
    file.data[file.size - 6] ^= 1;
    EXPECT_CONTAINS(reading_of(buf_bytes(&file), &none, 5)->rows, "the gzip data is corrupt");
    EXPECT_CONTAINS(READ("PK\x03\x04...", 0)->rows, "save it as CSV");
    buf_deinit(&file);
}

TEST(csv_decoder, a_parquet_file_is_named_and_a_column_may_have_its_mark_as_a_name)
{
    for (size_t piece = 1; piece <= 6; piece++) {
        EXPECT_CONTAINS(reading_of(bytes_str("PAR1\x15\x04\x15"), &none, piece)->rows, "Parquet");
        EXPECT_STR(reading_of(bytes_str("PAR1,ts\n25,1\n"), &none, piece)->rows,
                   "1970-01-01T00:00:01|25\n");
    }
}

TEST(csv_decoder, a_well_compressed_file_comes_in_small_pieces)
{
    enum { SIZE = 16 * 1024 * 1024 };
    struct buf text = {0};
    struct buf file = {0};
    memset(buf_extend(&text, SIZE), 'x', SIZE);
    put_gzip(&file, buf_bytes(&text));
    buf_deinit(&text);
    size_t before = mem_in_use();
    struct csv_decoder *d = csv_decoder_open(CSV_COMPRESSION_AUTO, CSV_ENCODING_AUTO);
    csv_decoder_feed(d, buf_bytes(&file));
    csv_decoder_end(d);
    struct bytes piece = {0};
    size_t total = 0;
    do {
        REQUIRE_OK(csv_decoder_next(d, &piece, NULL));
        total += piece.size;
        EXPECT(mem_in_use() - before < SIZE / 8);
    } while (piece.size > 0);
    EXPECT_UINT(total, SIZE);
    csv_decoder_close(d);
    buf_deinit(&file);
}

TEST(csv_decoder, utf16_is_read_in_both_byte_orders_with_and_without_a_mark)
{
    static const uint16_t units[] = {0xfeff, 't', 's',    ',',    's',   '\n',
                                     '1',    ',', 0x20ac, 0xd83d, 0xde00};
    for (size_t variant = 0; variant < 4; variant++) {
        struct buf file = {0};
        for (size_t i = variant / 2; i < sizeof units / sizeof units[0]; i++) {
            buf_put_u16(&file, variant % 2 == 0 ? units[i] : __builtin_bswap16(units[i]));
        }
        EXPECT_CONTAINS(reading_of(buf_bytes(&file), &none, 1)->rows,
                        "|\xe2\x82\xac\xf0\x9f\x98\x80\n");
        file.size--;
        EXPECT_STR(reading_of(buf_bytes(&file), &none, 3)->rows,
                   "the file ends inside a UTF-16 character");
        buf_deinit(&file);
    }
}

TEST(csv_decoder, windows_1252_is_assumed_only_without_any_utf8)
{
    EXPECT_CONTAINS(READ("ts,s\n1,\x80\xe9\n", 0)->rows, "|\xe2\x82\xac\xc3\xa9\n");
    EXPECT_CONTAINS(READ("ts,s\n1,\xe9\n2,\xc3\xa9\n", 0)->said, "dialect: UTF-8");
    EXPECT_CONTAINS(READ("ts,s\n1,\xe9\n", .encoding = CSV_ENCODING_UTF8)->rows, "|\xe9\n");
    EXPECT_CONTAINS(READ("ts,s\n1,\xc3\xa9\n", .encoding = CSV_ENCODING_WINDOWS_1252)->rows,
                    "|\xc3\x83\xc2\xa9\n");
}
