/* SPDX-License-Identifier: Apache-2.0 */
#include "parquet/parquet_column.h"

#include <zstd.h>

#include "parquet/test/hex.h"

static void encode(struct parquet_column *c, struct parquet_encoder *e)
{
    struct buf footer = {0};
    (void)parquet_column_encode(c, e, 4, &(struct thrift_writer){.out = &footer});
    EXPECT_UINT(parquet_column_size(c), 0);
    buf_deinit(&footer);
}

static void expect_chunk(struct parquet_column *c, const char *want)
{
    struct parquet_encoder e;
    parquet_encoder_init(&e, false);
    encode(c, &e);
    expect_hex(&e.chunk, want);
    parquet_encoder_deinit(&e);
    parquet_column_deinit(c);
}

TEST(parquet_column, only_strings_that_repeat_get_a_dictionary)
{
    struct parquet_column c = {.field =
                                   &(struct parquet_field){.name = "v", .type = PARQUET_STRING}};
    parquet_column_add(&c, PARQUET_VALUE, parquet_column_word_of(&c, bytes_str("a")), 1);
    expect_chunk(&c, "1500 1516 1516 2c 1502 1500 1506 1506 0000  02000000 0201  01000000 61");
    parquet_column_add(&c, PARQUET_VALUE, parquet_column_word_of(&c, bytes_str("a")), 20);
    expect_chunk(&c, "1504 150a 150a 4c 1502 1500 0000  01000000 61"
                     "1500 1512 1512 2c 1528 1510 1506 1506 0000  02000000 2801  01 2800");
}

TEST(parquet_column, a_dictionary_keeps_the_two_zeros_apart)
{
    struct parquet_column c = {.field =
                                   &(struct parquet_field){.name = "v", .type = PARQUET_FLOAT}};
    parquet_column_add(&c, PARQUET_VALUE, 0, 4);
    parquet_column_add(&c, PARQUET_VALUE, 0x80000000, 4);
    expect_chunk(&c, "1504 1510 1510 4c 1504 1500 0000  00000000 00000080"
                     "1500 1512 1512 2c 1510 1510 1506 1506 0000  02000000 1001  01 03f0");
}

TEST(parquet_column, plain_integers_have_the_width_of_their_type)
{
    struct parquet_field field = {.name = "v", .type = PARQUET_INT32, .has_plain_integers = true};
    struct parquet_column c = {.field = &field};
    parquet_column_add_rows(&c, (struct parquet_words){(const uint64_t[]){UINT64_MAX, 2}, 2}, NULL);
    expect_chunk(&c,
                 "1500 151c 151c 2c 1504 1500 1506 1506 0000  02000000 0401  ffffffff 02000000");
    field.type = PARQUET_INT64;
    parquet_column_add(&c, PARQUET_VALUE, UINT64_MAX - 1, 1);
    expect_chunk(&c, "1500 151c 151c 2c 1502 1500 1506 1506 0000  02000000 0201  feffffffffffffff");
}

/* [true, null], [], null */
TEST(parquet_column, a_list_has_repetition_and_definition_levels)
{
    struct parquet_column c = {
        .field = &(struct parquet_field){.name = "v", .type = PARQUET_BOOL, .is_list = true}};
    parquet_column_add(&c, PARQUET_ITEM, 1, 1);
    parquet_column_add(&c, PARQUET_NULL_ITEM + PARQUET_LATER, 0, 1);
    parquet_column_add(&c, PARQUET_EMPTY_LIST, 0, 1);
    parquet_column_add(&c, PARQUET_NULL, 0, 1);
    expect_chunk(&c, "1500 151c 151c 2c 1508 1500 1506 1506 0000"
                     "02000000 0302  03000000 031b00  01");
}

TEST(parquet_column, a_compressed_page_has_a_checksum)
{
    enum { HEADER_SIZE = 17 };
    static const uint64_t words[] = {1, 0, 1};
    static const uint8_t nulls[] = {0, 1, 0};
    struct parquet_column c = {.field = &(struct parquet_field){.name = "v", .type = PARQUET_BOOL}};
    struct parquet_encoder e;
    parquet_encoder_init(&e, true);
    parquet_column_add_rows(&c, (struct parquet_words){words, 3}, nulls);
    encode(&c, &e);
    uint8_t body[7];
    uint8_t *frame = e.chunk.data + HEADER_SIZE;
    size_t size = e.chunk.size - HEADER_SIZE;
    EXPECT_UINT(ZSTD_decompress(body, sizeof body, frame, size), sizeof body);
    EXPECT_MEM(body, "\2\0\0\0\3\5\3", sizeof body);
    frame[size - 5] ^= 1;
    EXPECT(ZSTD_isError(ZSTD_decompress(body, sizeof body, frame, size)) != 0);
    parquet_encoder_deinit(&e);
    parquet_column_deinit(&c);
}
