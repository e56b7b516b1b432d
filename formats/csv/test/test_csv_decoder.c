/* SPDX-License-Identifier: Apache-2.0 */
#include "base/mem.h"
#include "csv/test/reading.h"
#include "proto/test/gzip.h"
#include "testkit/test.h"

static const struct csv_options none = {0};

TEST(csv_decoder, gzip_members_are_read_in_any_pieces_and_damage_is_reported)
{
    struct buf file = {0};
    gzip_put(&file, bytes_str("ts,v\n1,"));
    gzip_put(&file, bytes_str("25\n"));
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
    gzip_put(&file, buf_bytes(&text));
    buf_deinit(&text);
    size_t before = mem_in_use();
    struct csv_decoder *d = csv_decoder_open(CSV_COMPRESSION_AUTO, NULL, "");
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

TEST(csv_decoder, utf16_is_read_only_under_the_name_that_its_refusal_gives)
{
    static const uint16_t units[] = {0xfeff, 't', 's',    ',',    's',   '\n',
                                     '1',    ',', 0x20ac, 0xd83d, 0xde00};
    static const char *const names[] = {"utf-16", "utf-16", "utf-16le", "utf-16be"};
    for (size_t variant = 0; variant < 4; variant++) {
        const struct csv_options named = {.encoding = names[variant]};
        struct buf file = {0};
        for (size_t i = variant / 2; i < sizeof units / sizeof units[0]; i++) {
            buf_put_u16(&file, variant % 2 == 0 ? units[i] : __builtin_bswap16(units[i]));
        }
        EXPECT_CONTAINS(reading_of(buf_bytes(&file), &none, 1)->rows, names[variant]);
        EXPECT_CONTAINS(reading_of(buf_bytes(&file), &named, 1)->rows,
                        "|\xe2\x82\xac\xf0\x9f\x98\x80\n");
        file.size--;
        EXPECT_CONTAINS(reading_of(buf_bytes(&file), &named, 3)->rows, "line 2 is not valid utf");
        buf_deinit(&file);
    }
}

TEST(csv_decoder, a_code_page_is_never_guessed)
{
    const char *file = "ts,s\n1,\xa3\xf3\x64\x9f\n";
    EXPECT_CONTAINS(READ(file, 0)->rows, "line 2 is not UTF-8 (byte 0xa3)");
    EXPECT_CONTAINS(READ(file, .encoding = "windows-1250")->rows, "|Łódź\n");
    EXPECT_CONTAINS(READ("ts,s\n1,\xe9", 0)->rows, "--encoding");
    EXPECT_CONTAINS(READ("ts,s\n1,\xe9\n", .encoding = "utf-8")->rows, "|\xe9\n");
    EXPECT_CONTAINS(READ("\xef\xbb\xbfts,s\n1,a\n", .encoding = "windows-1252")->rows,
                    "the byte order mark of UTF-8, so it is not windows-1252");
    /* iconv holds this last letter back, because a combining mark may follow. */
    EXPECT_CONTAINS(READ("ts,s\n1,a", .encoding = "windows-1258")->rows, "|a\n");
}
