/* SPDX-License-Identifier: Apache-2.0 */
/* Decodes the times or one value column of a block, for all rows or for selected rows. */
#include "tsdb/codec/block_column.h"

#include "base/check.h"
#include "base/crc32c.h"
#include "tsdb/codec/column_loops.h"
#include "tsdb/codec/encoding.h"
#include "tsdb/codec/string_handle.h"

/* Longer strings are copied for each row. Sharing them would hide their total size, because a
 * shared string counts only once in the heap. */
enum { SHARED_STRING_SIZE_MAX = 64 };

static enum err_code malformed(struct err *e)
{
    return err_set(e, ERR_CORRUPT, "the values of a block are malformed");
}

static size_t count_set_bits(struct bytes bits)
{
    size_t count = 0;
    for (size_t i = 0; i < bits.size; i++) {
        count += (size_t)__builtin_popcount(bits.data[i]);
    }
    return count;
}

enum err_code block_column_load(const struct block_input *in, const struct block_header *h,
                                const struct block_column *c, struct err *e)
{
    /* The values directly follow the null bitmap. */
    struct bytes all = bytes_of(c->nulls.data, c->nulls.size + c->data.size);
    size_t from = (size_t)(all.data - in->block.data);
    CHECK(from + all.size <= in->block.size);
    enum err_code code =
        in->load == NULL ? ERR_OK : in->load(in->context, from, from + all.size, e);
    if (code != ERR_OK) {
        return code;
    }
    uint32_t have = crc32c_bytes(all);
    if (c->crc != have) {
        return err_set(e, ERR_CORRUPT, "a column's checksum is %08x, its bytes give %08x", c->crc,
                       have);
    }
    unsigned tail = h->row_count % 8;
    bool beyond = c->nulls.size > 0 && tail != 0 && c->nulls.data[c->nulls.size - 1] >> tail != 0;
    if (beyond || count_set_bits(c->nulls) != h->row_count - c->value_count) {
        return err_set(e, ERR_CORRUPT, "the null bits of a block are wrong");
    }
    return ERR_OK;
}

static void narrow_words(const struct block_choice *choice, uint64_t *words)
{
    const uint16_t *rows = choice->rows;
    size_t count = rows != NULL ? choice->count : 0;
    for (size_t i = 0; i < count; i++) {
        words[i] = words[rows[i]];
    }
}

void block_column_narrow(const struct block_choice *choice, const struct rows *rows,
                         struct rows_column *to)
{
    narrow_words(choice, to->words + rows->count);
    uint8_t *nulls = to->nulls + rows->count;
    for (size_t i = 0; to->any_null && choice->rows != NULL && i < choice->count; i++) {
        nulls[i] = nulls[choice->rows[i]];
    }
}

/* --- times --- */

/* Computes the chosen times without decoding if the block's times are consecutive, as row ids
 * usually are. Returns false otherwise. */
static bool list_times(const struct block_header *h, const struct block_choice *choice,
                       uint64_t *words)
{
    uint64_t first = (uint64_t)h->time_first;
    if (choice->rows == NULL || h->has_equal_times ||
        (uint64_t)h->time_last - first != h->row_count - 1) {
        return false;
    }
    for (size_t i = 0; i < choice->count; i++) {
        words[i] = first + choice->rows[i];
    }
    return true;
}

enum err_code block_column_times(const struct block_header *h, const struct block_column *c,
                                 const struct block_choice *choice, struct rows *rows,
                                 struct err *e)
{
    CHECK(rows->count + h->row_count <= rows->capacity);
    int64_t *times = rows->times + rows->count;
    uint64_t *words = (uint64_t *)times; /* decode directly into the signed time array */
    if (list_times(h, choice, words)) {
        return ERR_OK;
    }
    if (!encoding_get_words(c->encoding, c->data, words, h->row_count)) {
        return malformed(e);
    }
    bool ordered = h->has_equal_times ? table_traits(rows->table)->keeps_equal_times &&
                                            !column_loops()->falls(times, h->row_count)
                                      : column_loops()->rises(times, h->row_count);
    if (!ordered || times[0] != h->time_first || times[h->row_count - 1] != h->time_last) {
        return malformed(e);
    }
    narrow_words(choice, words);
    return ERR_OK;
}

/* --- values --- */

/* Moves the non-null values from the front of 'words' to their rows. Works backward, so that it can
 * run in place. */
static void spread(const struct block_column *c, size_t row_count, uint64_t *words, uint8_t *nulls)
{
    size_t value = c->value_count;
    for (size_t row = row_count; row-- > 0;) {
        bool null = (c->nulls.data[row / 8] >> (row % 8) & 1) != 0;
        nulls[row] = null ? 1 : 0;
        words[row] = null ? 0 : words[--value];
    }
    CHECK(value == 0);
}

bool block_column_widen(enum value_type from, enum value_type to, uint64_t *words, size_t n)
{
    if (!value_fills_word(from)) {
        struct whole_bounds b = column_loops()->bound_whole(0, words, n);
        if (!value_word_is_valid(from, (uint64_t)b.least) ||
            !value_word_is_valid(from, (uint64_t)b.greatest)) {
            return false;
        }
    }
    for (size_t i = 0; from == VALUE_FLOAT && to == VALUE_DOUBLE && i < n; i++) {
        words[i] = value_widen(from, to, words[i]);
    }
    return true;
}

static bool decode_numbers(const struct block_column *c, enum value_type type, uint64_t *words)
{
    return encoding_get_words(c->encoding, c->data, words, c->value_count) &&
           block_column_widen(c->type, type, words, c->value_count);
}

/* Strings whose handles refer to the block, and not yet to a heap. */
struct block_strings {
    struct bytes bytes;
    struct buf text; /* owned; holds the bytes if the block has them compressed */
    bool is_dictionary;
    bool are_short;
};

static bool decode_strings(const struct block_column *c, uint64_t *words, struct block_strings *out)
{
    struct encoded_strings s;
    if (!encoding_open_strings(c->encoding, c->data, c->value_count, &out->text, &s)) {
        buf_deinit(&out->text);
        return false;
    }
    uint64_t *handles = s.has_places ? s.sizes : words;
    size_t offset = 0;
    size_t longest = 0;
    for (size_t i = 0; i < s.count; i++) {
        size_t size = (size_t)s.sizes[i];
        handles[i] = string_handle_of(offset, size);
        offset += size;
        longest = size > longest ? size : longest;
    }
    for (size_t i = 0, count = s.has_places ? c->value_count : 0; i < count; i++) {
        words[i] = handles[s.places[i]];
    }
    *out =
        (struct block_strings){s.bytes, out->text, s.has_places, longest <= SHARED_STRING_SIZE_MAX};
    return true;
}

static void copy_all_strings(struct bytes bytes, size_t count, struct rows *rows,
                             const struct rows_column *to)
{
    uint64_t *words = to->words + rows->count;
    const uint8_t *nulls = to->nulls + rows->count;
    uint64_t shift = string_handle_of(rows->heap.size, 0);
    buf_put_bytes(&rows->heap, bytes);
    for (size_t i = 0; i < count; i++) {
        words[i] += nulls[i] == 0 ? shift : 0;
    }
}

static void copy_each_string(struct bytes bytes, size_t count, struct rows *rows,
                             const struct rows_column *to)
{
    uint64_t *words = to->words + rows->count;
    const uint8_t *nulls = to->nulls + rows->count;
    size_t total = 0;
    for (size_t i = 0; i < count; i++) {
        total += string_handle_size(words[i]);
    }
    size_t offset = rows->heap.size;
    if (total > 0) {
        (void)buf_extend(&rows->heap, total);
    }
    for (size_t i = 0; i < count; i++) {
        struct bytes text = string_handle_text(bytes, words[i]);
        if (text.size > 0) {
            memcpy(rows->heap.data + offset, text.data, text.size);
        }
        words[i] = nulls[i] == 0 ? string_handle_of(offset, text.size) : 0;
        offset += text.size;
    }
}

static void copy_strings(const struct block_strings *s, const struct block_choice *choice,
                         size_t count, struct rows *rows, const struct rows_column *to)
{
    bool is_whole = s->is_dictionary
                        ? (s->are_short ? choice->shares_strings : choice->shares_long_strings)
                        : choice->rows == NULL;
    (is_whole ? copy_all_strings : copy_each_string)(s->bytes, count, rows, to);
}

enum err_code block_column_values(const struct block_header *h, const struct block_column *c,
                                  const struct block_choice *choice, struct rows *rows,
                                  struct rows_column *to, struct err *e)
{
    CHECK(rows->count + h->row_count <= rows->capacity);
    uint64_t *words = to->words + rows->count;
    uint8_t *nulls = to->nulls + rows->count;
    if (c == NULL) {
        memset(nulls, 1, h->row_count);
        memset(words, 0, h->row_count * sizeof *words);
        to->any_null = true;
        return ERR_OK;
    }
    struct block_strings strings = {0};
    bool is_long = value_is_long(c->type);
    if (!value_can_widen(c->type, to->type) ||
        !(is_long ? decode_strings(c, words, &strings) : decode_numbers(c, to->type, words))) {
        return malformed(e);
    }
    if (c->nulls.size > 0) {
        spread(c, h->row_count, words, nulls);
        to->any_null = true;
    } else {
        memset(nulls, 0, h->row_count);
    }
    block_column_narrow(choice, rows, to);
    if (is_long) {
        copy_strings(&strings, choice, choice->rows != NULL ? choice->count : h->row_count, rows,
                     to);
        buf_deinit(&strings.text);
    }
    return ERR_OK;
}
