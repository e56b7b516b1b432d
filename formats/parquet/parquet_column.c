/* SPDX-License-Identifier: Apache-2.0 */
/* Buffers the values of a Parquet column, chooses their encoding, and writes the pages and metadata
 * of its chunk. */
#include "parquet/parquet_column.h"

#include <zstd.h>

#include "base/check.h"
#include "base/mem.h"
#include "parquet/parquet_statistics.h"

enum { ZSTD_LEVEL = 1, DEFINITION_MASK = 3, STRING_OVERHEAD_SIZE = 16, LENGTH_SIZE = 4 };
/* Average occurrences per floating-point value that justify a dictionary. */
enum { REPEATS_MIN = 4 };

/* The numbers in these enums are those of parquet.thrift. */
enum encoding { PLAIN = 0, RLE = 3, DELTA_BINARY_PACKED = 5, RLE_DICTIONARY = 8 };
enum { CODEC_NONE = 0, CODEC_ZSTD = 6 };
enum page_type { DATA_PAGE = 0, DICTIONARY_PAGE = 2 };
enum { PAGE_TYPE = 1, PAGE_SIZE_RAW = 2, PAGE_SIZE = 3, PAGE_OF_DATA = 5, PAGE_OF_DICTIONARY = 7 };
enum { VALUES_COUNT = 1, VALUES_ENCODING = 2, VALUES_DEFINITIONS = 3, VALUES_REPETITIONS = 4 };
enum { CHUNK_FILE_OFFSET = 2, CHUNK_METADATA = 3 };

enum metadata_field {
    METADATA_TYPE = 1,
    METADATA_ENCODINGS = 2,
    METADATA_PATH = 3,
    METADATA_CODEC = 4,
    METADATA_VALUE_COUNT = 5,
    METADATA_SIZE_RAW = 6,
    METADATA_SIZE = 7,
    METADATA_DATA_OFFSET = 9,
    METADATA_DICTIONARY_OFFSET = 11,
    METADATA_STATISTICS = 12,
};

struct chunk {
    enum parquet_storage storage;
    enum encoding encoding;
    struct parquet_words words; /* the values, or their indexes if there is a dictionary */
    size_t distinct_count;      /* entries in the dictionary; 0: no dictionary */
    uint64_t offset;
    uint64_t data_offset;
    uint64_t size_raw;
};

/* --- entries --- */

void parquet_column_deinit(struct parquet_column *c)
{
    buf_deinit(&c->levels);
    mem_free(c->words);
    parquet_dictionary_deinit(&c->strings);
    *c = (struct parquet_column){.field = c->field, .part = c->part};
}

uint64_t parquet_column_word_of(struct parquet_column *c, struct bytes value)
{
    bool is_fixed = c->field->type == PARQUET_UUID || c->field->type == PARQUET_WIDE_DECIMAL;
    CHECK(!is_fixed || value.size == PARQUET_FIXED_SIZE);
    return parquet_dictionary_add(&c->strings, value);
}

static uint64_t *reserve_words(struct parquet_column *c, size_t count)
{
    if (c->word_capacity - c->word_count < count) {
        c->words = mem_grow(c->words, &c->word_capacity, c->word_count + count, sizeof *c->words);
    }
    return c->words + c->word_count;
}

static unsigned level_of_values(const struct parquet_column *c)
{
    return c->field->is_list ? PARQUET_ITEM : PARQUET_VALUE;
}

void parquet_column_add(struct parquet_column *c, unsigned level, uint64_t word, size_t count)
{
    CHECK(count > 0);
    CHECK(level <= (c->field->is_list ? PARQUET_ITEM + PARQUET_LATER : PARQUET_VALUE));
    memset(buf_extend(&c->levels, count), (int)level, count);
    if ((level & DEFINITION_MASK) != level_of_values(c)) {
        return;
    }
    uint64_t *words = reserve_words(c, count);
    for (size_t i = 0; i < count; i++) {
        words[i] = word;
    }
    c->word_count += count;
}

void parquet_column_add_rows(struct parquet_column *c, struct parquet_words words,
                             const uint8_t *nulls)
{
    CHECK(words.count > 0);
    CHECK(!c->field->is_list);
    uint8_t *levels = buf_extend(&c->levels, words.count);
    uint64_t *out = reserve_words(c, words.count);
    if (nulls == NULL) {
        memset(levels, PARQUET_VALUE, words.count);
        memcpy(out, words.items, words.count * sizeof *out);
        c->word_count += words.count;
        return;
    }
    size_t count = 0;
    for (size_t i = 0; i < words.count; i++) {
        levels[i] = nulls[i] != 0 ? PARQUET_NULL : PARQUET_VALUE;
        out[count] = words.items[i];
        count += nulls[i] != 0 ? 0 : 1;
    }
    c->word_count += count;
}

size_t parquet_column_size(const struct parquet_column *c)
{
    return (c->levels.size * (1 + sizeof *c->words)) + c->strings.values.size +
           (c->strings.count * STRING_OVERHEAD_SIZE);
}

size_t parquet_column_memory(const struct parquet_column *c)
{
    return c->levels.capacity + (c->word_capacity * sizeof *c->words) +
           parquet_dictionary_memory(&c->strings);
}

/* --- the body of a page --- */

/* 'shift' and 'width' select the definition or the repetition levels. */
static void put_levels(const struct parquet_column *c, unsigned shift, unsigned width,
                       struct buf *out)
{
    size_t start = out->size;
    size_t count = c->levels.size;
    buf_put_u32(out, 0);
    if (!c->field->is_list && c->word_count == count) {
        parquet_pack_run(PARQUET_VALUE, count, width, out);
    } else {
        uint64_t *levels = mem_alloc(count * sizeof *levels);
        for (size_t i = 0; i < count; i++) {
            levels[i] = ((unsigned)c->levels.data[i] >> shift) & ((1U << width) - 1);
        }
        parquet_pack_runs((struct parquet_words){levels, count}, width, out);
        mem_free(levels);
    }
    bytes_put_u32(out->data + start, (uint32_t)(out->size - start - LENGTH_SIZE));
}

static bool is_real(const struct chunk *k)
{
    return k->storage == PARQUET_AS_FLOAT || k->storage == PARQUET_AS_DOUBLE;
}

static unsigned width_of(const struct chunk *k)
{
    return k->storage == PARQUET_AS_INT32 || k->storage == PARQUET_AS_FLOAT ? 32 : 64;
}

static void put_string(const struct parquet_column *c, enum parquet_storage storage, size_t number,
                       struct buf *out)
{
    struct bytes value = parquet_dictionary_get(&c->strings, number);
    if (storage == PARQUET_AS_BYTES) {
        buf_put_u32(out, (uint32_t)value.size);
    }
    buf_put_bytes(out, value);
}

static void put_values(const struct parquet_column *c, const struct chunk *k, struct buf *out)
{
    const struct parquet_words words = k->words;
    if (k->encoding == RLE_DICTIONARY) {
        unsigned width = parquet_width_of((k->distinct_count - 1) | 1);
        buf_put_u8(out, (uint8_t)width);
        parquet_pack_runs(words, width, out);
    } else if (k->encoding == DELTA_BINARY_PACKED) {
        parquet_pack_deltas(words, width_of(k), out);
    } else if (k->storage == PARQUET_AS_BOOLEAN) {
        parquet_pack_bits(words, 1, out);
    } else if (k->storage == PARQUET_AS_INT32) { /* drop the sign extension of the 64-bit words */
        for (size_t i = 0; i < words.count; i++) {
            buf_put_u32(out, (uint32_t)words.items[i]);
        }
    } else if (is_real(k) || k->storage == PARQUET_AS_INT64) {
        parquet_pack_bits(words, width_of(k), out);
    } else {
        for (size_t i = 0; i < words.count; i++) {
            put_string(c, k->storage, words.items[i], out);
        }
    }
}

/* Writes the string dictionary, unless plain encoding is at most a quarter larger than it. That
 * rule bounds the size of a page. */
static void put_distinct_strings(const struct parquet_column *c, struct chunk *k, struct buf *out)
{
    uint64_t distinct_size = c->strings.values.size + (c->strings.count * LENGTH_SIZE);
    uint64_t size_max = distinct_size + (distinct_size / 4);
    uint64_t size = 0;
    for (size_t i = 0; i < c->word_count && size <= size_max; i++) {
        size += LENGTH_SIZE + parquet_dictionary_get(&c->strings, c->words[i]).size;
    }
    k->distinct_count = size > size_max ? c->strings.count : 0;
    for (size_t i = 0; i < k->distinct_count; i++) {
        put_string(c, k->storage, i, out);
    }
}

/* Writes a dictionary of floating-point values if they repeat, as low-precision measurements do.
 * Indexes compress much faster than the values. Returns the memory for k->words, which the caller
 * frees. */
static uint64_t *put_distinct_reals(struct chunk *k, struct buf *out)
{
    size_t count_max = k->words.count / REPEATS_MIN;
    uint64_t *numbers = mem_alloc((k->words.count + count_max) * sizeof *numbers);
    uint64_t *distinct = numbers + k->words.count;
    k->distinct_count = parquet_dictionary_number(k->words, count_max, numbers, distinct);
    parquet_pack_bits((struct parquet_words){distinct, k->distinct_count}, width_of(k), out);
    if (k->distinct_count > 0) {
        k->words.items = numbers;
    }
    return numbers;
}

/* --- pages --- */

void parquet_encoder_init(struct parquet_encoder *e, bool compresses)
{
    *e = (struct parquet_encoder){0};
    if (!compresses) {
        return;
    }
    e->zstd = ZSTD_createCCtx();
    CHECK(e->zstd != NULL);
    size_t level = ZSTD_CCtx_setParameter(e->zstd, ZSTD_c_compressionLevel, ZSTD_LEVEL);
    CHECK(ZSTD_isError(level) == 0);
    /* Enable zstd's checksum, which the decompressor verifies. Few readers verify Parquet's own
     * page checksum. */
    size_t checksum = ZSTD_CCtx_setParameter(e->zstd, ZSTD_c_checksumFlag, 1);
    CHECK(ZSTD_isError(checksum) == 0);
}

void parquet_encoder_deinit(struct parquet_encoder *e)
{
    (void)ZSTD_freeCCtx(e->zstd);
    buf_deinit(&e->body);
    buf_deinit(&e->compressed);
    buf_deinit(&e->chunk);
}

static struct bytes compress_body(struct parquet_encoder *e)
{
    if (e->zstd == NULL) {
        return buf_bytes(&e->body);
    }
    size_t room = ZSTD_compressBound(e->body.size);
    buf_reserve(&e->compressed, room);
    size_t size = ZSTD_compress2(e->zstd, e->compressed.data, room, e->body.data, e->body.size);
    CHECK(ZSTD_isError(size) == 0);
    return bytes_of(e->compressed.data, size);
}

/* Moves the body to the chunk, as a page of 'count' entries or strings. */
static void end_page(struct parquet_encoder *e, struct chunk *k, enum page_type type, size_t count)
{
    struct bytes stored = compress_body(e);
    struct thrift_writer t = {.out = &e->chunk};
    size_t start = e->chunk.size;
    thrift_begin(&t, THRIFT_ITEM);
    thrift_put_i32(&t, PAGE_TYPE, type);
    thrift_put_i32(&t, PAGE_SIZE_RAW, e->body.size);
    thrift_put_i32(&t, PAGE_SIZE, stored.size);
    thrift_begin(&t, type == DATA_PAGE ? PAGE_OF_DATA : PAGE_OF_DICTIONARY);
    thrift_put_i32(&t, VALUES_COUNT, count);
    thrift_put_i32(&t, VALUES_ENCODING, type == DATA_PAGE ? k->encoding : PLAIN);
    if (type == DATA_PAGE) {
        thrift_put_i32(&t, VALUES_DEFINITIONS, RLE);
        thrift_put_i32(&t, VALUES_REPETITIONS, RLE);
    }
    thrift_end(&t);
    thrift_end(&t);
    k->size_raw += e->chunk.size - start + e->body.size;
    buf_put_bytes(&e->chunk, stored);
    buf_reset(&e->body);
}

static void put_description(const struct parquet_column *c, const struct parquet_encoder *e,
                            const struct chunk *k, struct thrift_writer *t)
{
    bool has_dictionary = k->encoding == RLE_DICTIONARY;
    thrift_begin(t, THRIFT_ITEM);
    thrift_put_i64(t, CHUNK_FILE_OFFSET, 0); /* required by the format, but unused */
    thrift_begin(t, CHUNK_METADATA);
    thrift_put_i32(t, METADATA_TYPE, k->storage);
    thrift_put_list(t, METADATA_ENCODINGS, THRIFT_I32, has_dictionary ? 3 : 2);
    if (has_dictionary) {
        thrift_put_i32(t, THRIFT_ITEM, PLAIN);
    }
    thrift_put_i32(t, THRIFT_ITEM, RLE);
    thrift_put_i32(t, THRIFT_ITEM, k->encoding);
    parquet_schema_put_path(t, METADATA_PATH, c->field, c->part);
    thrift_put_i32(t, METADATA_CODEC, e->zstd != NULL ? CODEC_ZSTD : CODEC_NONE);
    thrift_put_i64(t, METADATA_VALUE_COUNT, c->levels.size);
    thrift_put_i64(t, METADATA_SIZE_RAW, k->size_raw);
    thrift_put_i64(t, METADATA_SIZE, e->chunk.size);
    thrift_put_i64(t, METADATA_DATA_OFFSET, k->data_offset);
    if (has_dictionary) {
        thrift_put_i64(t, METADATA_DICTIONARY_OFFSET, k->offset);
    }
    parquet_statistics_put(t, METADATA_STATISTICS, c);
    thrift_end(t);
    thrift_end(t);
}

/* Empties the column. Oversized buffers are freed, so that the columns' peaks from different row
 * groups do not add up. */
static void clear(struct parquet_column *c)
{
    if (c->word_capacity / 2 > c->levels.size || c->levels.capacity / 2 > c->levels.size) {
        parquet_column_deinit(c);
    }
    buf_reset(&c->levels);
    c->word_count = 0;
    parquet_dictionary_deinit(&c->strings);
}

uint64_t parquet_column_encode(struct parquet_column *c, struct parquet_encoder *e, uint64_t offset,
                               struct thrift_writer *footer)
{
    CHECK(c->levels.size > 0);
    struct chunk k = {.storage = parquet_storage_of(c->field, c->part), .offset = offset};
    k.words = (struct parquet_words){c->words, c->word_count};
    uint64_t *numbers = NULL;
    if (c->strings.count > 0) {
        put_distinct_strings(c, &k, &e->body);
    } else if (c->word_count > 0 && is_real(&k)) {
        numbers = put_distinct_reals(&k, &e->body);
    } else if (c->word_count > 0 && k.storage != PARQUET_AS_BOOLEAN &&
               !c->field->has_plain_integers) {
        k.encoding = DELTA_BINARY_PACKED;
    }
    buf_reset(&e->chunk);
    if (k.distinct_count > 0) {
        k.encoding = RLE_DICTIONARY;
        end_page(e, &k, DICTIONARY_PAGE, k.distinct_count);
    }
    k.data_offset = offset + e->chunk.size;
    if (c->field->is_list) {
        put_levels(c, 2, 1, &e->body);
    }
    put_levels(c, 0, parquet_width_of(level_of_values(c)), &e->body);
    put_values(c, &k, &e->body);
    mem_free(numbers);
    end_page(e, &k, DATA_PAGE, c->levels.size);
    put_description(c, e, &k, footer);
    clear(c);
    return k.size_raw;
}
