/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes, verifies and decodes columnar blocks. block.h describes the format. */
#include "tsdb/codec/block.h"

#include "base/check.h"
#include "base/crc32c.h"
#include "base/mem.h"
#include "tsdb/codec/block_column.h"
#include "tsdb/codec/column_loops.h"
#include "tsdb/codec/encoding.h"

/* Offsets in the head of the checksum and of the bytes that it covers. */
enum { CRC_AT = 8, COVERED_AT = 12 };

/* --- encoding --- */

struct encoder {
    size_t row_count;
    enum encoding_set set;
    bool has_strands;
    struct buf *entries;
    struct buf *data;
    uint64_t *words;       /* values that are not null */
    struct bytes *strings; /* non-null values of a string column */
};

static enum encoding put_values(struct encoder *x, enum value_type type, size_t count)
{
    if (value_is_long(type)) {
        return encoding_put_strings(x->data, x->strings, count, x->set);
    }
    enum encoding_kind kind = encoding_kind_of(type);
    return x->has_strands ? encoding_put_strand(x->data, x->words, count, kind)
                          : encoding_put_words(x->data, x->words, count, kind, x->set);
}

static void put_entry(struct encoder *x, uint32_t id, enum value_type type, size_t value_count,
                      struct bytes nulls)
{
    size_t data_at = x->data->size;
    buf_put_bytes(x->data, nulls);
    enum encoding encoding = put_values(x, type, value_count);
    buf_put_varint(x->entries, id);
    buf_put_u8(x->entries, (uint8_t)type);
    buf_put_u8(x->entries, (uint8_t)encoding);
    buf_put_varint(x->entries, x->row_count - value_count);
    buf_put_varint(x->entries, x->data->size - data_at);
    buf_put_u32(x->entries, crc32c(0, x->data->data + data_at, x->data->size - data_at));
    if (id != 0) {
        struct block_statistics statistics;
        block_statistics_of(type, x->words, value_count, &statistics);
        block_statistics_put(x->entries, type, &statistics, value_count);
    }
}

/* Copies a column's non-null values into the encoder, and its null bitmap into 'nulls'. Returns the
 * number of values. */
static size_t collect(struct encoder *x, const struct rows *rows, const struct rows_column *c,
                      size_t from, size_t to, uint8_t *nulls)
{
    if (memchr(c->nulls + from, 0, to - from) == NULL) {
        return 0;
    }
    if (!value_is_long(c->type) && bytes_is_zero(bytes_of(c->nulls + from, to - from))) {
        memcpy(x->words, c->words + from, (to - from) * sizeof *x->words);
        return to - from;
    }
    memset(nulls, 0, LIMIT_BLOCK_ROWS_MAX / 8);
    size_t n = 0;
    for (size_t row = from; row < to; row++) {
        if (c->nulls[row] != 0) {
            nulls[(row - from) / 8] |= (uint8_t)(1U << ((row - from) % 8));
            continue;
        }
        if (value_is_long(c->type)) {
            x->strings[n] = rows_string(rows, c->words[row]);
        } else {
            x->words[n] = c->words[row];
        }
        n++;
    }
    return n;
}

static unsigned put_columns(struct encoder *x, const struct rows *rows, size_t from, size_t to)
{
    uint8_t nulls[LIMIT_BLOCK_ROWS_MAX / 8];
    size_t row_count = to - from;
    for (size_t i = 0; i < row_count; i++) {
        x->words[i] = (uint64_t)rows->times[from + i];
    }
    put_entry(x, 0, VALUE_TIMESTAMP, row_count, (struct bytes){0});
    unsigned count = 1;
    for (size_t i = 0; i < rows->column_count; i++) {
        const struct rows_column *c = &rows->columns[i];
        size_t n = collect(x, rows, c, from, to, nulls);
        if (n > 0) {
            struct bytes bits = bytes_of(nulls, n < row_count ? (row_count + 7) / 8 : 0);
            put_entry(x, rows->table->columns[c->place].id, c->type, n, bits);
            count++;
        }
    }
    return count;
}

static bool keeps_equal_times(const struct rows *rows)
{
    return table_traits(rows->table)->keeps_equal_times;
}

static uint8_t version_for(const struct rows *rows, size_t from, size_t to)
{
    return keeps_equal_times(rows) && !column_loops()->rises(rows->times + from, to - from)
               ? BLOCK_VERSION_EQUAL_TIMES
               : BLOCK_VERSION;
}

/* Encodes one block. The caller sets only the encoding options in 'x'. */
static void encode(struct encoder x, uint64_t series_id, const struct rows *rows, size_t from,
                   size_t to, struct buf *out)
{
    CHECK(from < to);
    CHECK(to <= rows->count);
    CHECK(to - from <= LIMIT_BLOCK_ROWS_MAX);
    struct buf entries = {0};
    struct buf data = {0};
    x.row_count = to - from;
    x.entries = &entries;
    x.data = &data;
    x.words = mem_array(to - from, sizeof *x.words);
    x.strings = mem_array(to - from, sizeof *x.strings);
    unsigned columns = put_columns(&x, rows, from, to);

    size_t at = out->size;
    size_t head_size = BLOCK_HEADER_SIZE + entries.size;
    CHECK(head_size + data.size <= UINT32_MAX);
    buf_put_u32(out, (uint32_t)(head_size + data.size));
    buf_put_u32(out, (uint32_t)head_size);
    buf_put_u32(out, 0); /* placeholder for the checksum */
    buf_put_u8(out, version_for(rows, from, to));
    buf_put_u8(out, 0);
    buf_put_u16(out, (uint16_t)columns);
    buf_put_u32(out, (uint32_t)(to - from));
    buf_put_u64(out, series_id);
    buf_put_u64(out, (uint64_t)rows->times[from]);
    buf_put_u64(out, (uint64_t)rows->times[to - 1]);
    CHECK(out->size - at == BLOCK_HEADER_SIZE);
    buf_put_bytes(out, buf_bytes(&entries));
    uint8_t *head = out->data + at;
    bytes_put_u32(head + CRC_AT, crc32c(0, head + COVERED_AT, head_size - COVERED_AT));
    buf_put_bytes(out, buf_bytes(&data));

    mem_free(x.words);
    mem_free(x.strings);
    buf_deinit(&entries);
    buf_deinit(&data);
}

void block_encode(uint64_t series_id, const struct rows *rows, size_t from, size_t to,
                  enum encoding_set set, struct buf *out)
{
    encode((struct encoder){.set = set}, series_id, rows, from, to, out);
}

void block_encode_strands(uint64_t series_id, const struct rows *rows, size_t from, size_t to,
                          struct buf *out)
{
    encode((struct encoder){.has_strands = true}, series_id, rows, from, to, out);
}

/* --- opening --- */

static enum err_code load(const struct block_input *in, size_t from, size_t to, struct err *e)
{
    CHECK(from <= to);
    CHECK(to <= in->block.size);
    return in->load == NULL ? ERR_OK : in->load(in->context, from, to, e);
}

/* The size of the head must be known before its checksum can be compared. */
static enum err_code load_head(const struct block_input *in, struct block_header *h, struct err *e)
{
    if (in->block.size < BLOCK_HEADER_SIZE) {
        return err_set(e, ERR_CORRUPT, "a block has %zu bytes", in->block.size);
    }
    enum err_code code = load(in, 0, BLOCK_HEADER_SIZE, e);
    if (code != ERR_OK) {
        return code;
    }
    h->size = bytes_get_u32(in->block.data);
    h->head_size = bytes_get_u32(in->block.data + 4);
    if (h->size != in->block.size || h->head_size < BLOCK_HEADER_SIZE || h->head_size > h->size) {
        return err_set(e, ERR_CORRUPT, "a block of %zu bytes says that it has %u, its head %u",
                       in->block.size, h->size, h->head_size);
    }
    return load(in, 0, h->head_size, e);
}

static enum err_code check_head(struct bytes head, struct block_header *h, struct err *e)
{
    struct cursor c = cursor_of(bytes_of(head.data + CRC_AT, head.size - CRC_AT));
    uint32_t crc = cursor_u32(&c);
    uint32_t have = crc32c(0, head.data + COVERED_AT, head.size - COVERED_AT);
    if (crc != have) {
        return err_set(e, ERR_CORRUPT, "a block's checksum is %08x, its bytes give %08x", crc,
                       have);
    }
    uint8_t version = cursor_u8(&c);
    if (version != BLOCK_VERSION && version != BLOCK_VERSION_EQUAL_TIMES) {
        return err_set(e, ERR_UNSUPPORTED,
                       "a block has format version %u, this program knows %d and %d", version,
                       BLOCK_VERSION, BLOCK_VERSION_EQUAL_TIMES);
    }
    h->has_equal_times = version == BLOCK_VERSION_EQUAL_TIMES;
    uint8_t zero = cursor_u8(&c);
    h->column_count = cursor_u16(&c);
    h->row_count = cursor_u32(&c);
    h->series_id = cursor_u64(&c);
    h->time_first = (int64_t)cursor_u64(&c);
    h->time_last = (int64_t)cursor_u64(&c);
    CHECK(!c.bad);
    if (zero != 0 || h->row_count == 0 || h->row_count > LIMIT_BLOCK_ROWS_MAX ||
        h->column_count == 0 || h->time_first > h->time_last) {
        return err_set(e, ERR_CORRUPT, "the header of a block is malformed");
    }
    return ERR_OK;
}

/* Decodes one column entry of the head. find_data() then locates the column's data. */
static void get_entry(struct cursor *c, const struct block_header *h, struct block_column *out,
                      uint64_t *data_size)
{
    uint64_t id = cursor_varint(c);
    uint8_t type = cursor_u8(c);
    out->encoding = cursor_u8(c);
    uint64_t null_count = cursor_varint(c);
    *data_size = cursor_varint(c);
    out->crc = cursor_u32(c);
    if (id > UINT32_MAX || !value_type_is_valid(type) || null_count >= h->row_count) {
        c->bad = true;
        return;
    }
    out->id = (uint32_t)id;
    out->type = (enum value_type)type;
    out->value_count = h->row_count - (uint32_t)null_count;
    if (id == 0) {
        uint64_t first = (uint64_t)h->time_first;
        uint64_t last = (uint64_t)h->time_last;
        out->statistics = (struct block_statistics){first, last, first, last, 0, 0};
    } else {
        block_statistics_get(c, out->type, out->value_count, &out->statistics);
    }
}

/* Locates the null bitmap and the values of a column in the block's data area. */
static void find_data(struct cursor *data, const struct block_header *h, struct block_column *out,
                      uint64_t size)
{
    size_t nulls_size = out->value_count < h->row_count ? (h->row_count + 7) / 8 : 0;
    if (size > data->size || size < nulls_size) {
        data->bad = true;
        return;
    }
    out->nulls = cursor_take(data, nulls_size);
    out->data = cursor_take(data, (size_t)size - nulls_size);
}

static enum err_code read_entries(struct bytes block, const struct block_header *h,
                                  struct block_column **columns, struct err *e)
{
    struct cursor c =
        cursor_of(bytes_of(block.data + BLOCK_HEADER_SIZE, h->head_size - BLOCK_HEADER_SIZE));
    struct cursor data = cursor_of(bytes_of(block.data + h->head_size, h->size - h->head_size));
    struct block_column *items = mem_array(h->column_count, sizeof *items);
    for (size_t i = 0; i < h->column_count && !c.bad; i++) {
        uint64_t size = 0;
        get_entry(&c, h, &items[i], &size);
        bool rising = i == 0 ? items[0].id == 0 : items[i].id > items[i - 1].id;
        c.bad = c.bad || !rising;
        if (!c.bad) {
            find_data(&data, h, &items[i], size);
        }
    }
    bool timed = items[0].type == VALUE_TIMESTAMP && items[0].value_count == h->row_count;
    if (!cursor_done(&c) || !cursor_done(&data) || !timed) {
        mem_free(items);
        return err_set(e, ERR_CORRUPT, "the columns of a block are malformed");
    }
    *columns = items;
    return ERR_OK;
}

enum err_code block_open(const struct block_input *in, struct block_header *h,
                         struct block_column **columns, struct err *e)
{
    *columns = NULL;
    enum err_code code = load_head(in, h, e);
    if (code == ERR_OK) {
        code = check_head(bytes_of(in->block.data, h->head_size), h, e);
    }
    return code == ERR_OK ? read_entries(in->block, h, columns, e) : code;
}

enum err_code block_verify(const struct block_input *in, const struct block_header *h,
                           const struct block_column *columns, struct err *e)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < h->column_count && code == ERR_OK; i++) {
        code = block_column_load(in, h, &columns[i], e);
    }
    return code;
}

/* --- decoding --- */

const struct block_column *block_find_column(const struct block_header *h,
                                             const struct block_column *columns, uint32_t id)
{
    for (size_t low = 0, high = h->column_count; low < high;) {
        size_t middle = low + (high - low) / 2;
        if (columns[middle].id == id) {
            return &columns[middle];
        }
        if (columns[middle].id < id) {
            low = middle + 1;
        }
        high = columns[middle].id < id ? high : middle;
    }
    return NULL;
}

static const struct block_choice all_rows = {0};

enum err_code block_decode_values(const struct block_input *in, const struct block_header *h,
                                  const struct block_column *columns, struct rows *rows,
                                  struct err *e)
{
    enum err_code code = ERR_OK;
    rows_clear(rows);
    rows_reserve(rows, h->row_count);
    for (size_t i = 0; i < rows->column_count && code == ERR_OK; i++) {
        struct rows_column *to = &rows->columns[i];
        const struct block_column *c =
            block_find_column(h, columns, rows->table->columns[to->place].id);
        code = c == NULL ? ERR_OK : block_column_load(in, h, c, e);
        if (code == ERR_OK) {
            code = block_column_values(h, c, &all_rows, rows, to, e);
        }
    }
    if (code != ERR_OK) {
        rows_clear(rows);
        return code;
    }
    rows->count = h->row_count;
    return ERR_OK;
}

enum err_code block_decode(const struct block_input *in, struct block_header *h, struct rows *rows,
                           struct err *e)
{
    rows_clear(rows);
    struct block_column *columns = NULL;
    enum err_code code = block_open(in, h, &columns, e);
    if (code != ERR_OK) {
        return code;
    }
    CHECK(columns != NULL);
    rows_reserve(rows, h->row_count);
    code = block_column_load(in, h, &columns[0], e);
    if (code == ERR_OK) {
        code = block_column_times(h, &columns[0], &all_rows, rows, e);
    }
    if (code == ERR_OK) {
        code = block_decode_values(in, h, columns, rows, e);
    }
    mem_free(columns);
    return code;
}

/* Gets a column's value in the last row without decoding. It is either null or the last non-null
 * value, which the statistics store. */
static bool take_last(const struct block_header *h, const struct block_column *c,
                      struct rows_column *to)
{
    size_t last = h->row_count - 1;
    bool null =
        c == NULL || (c->nulls.size > 0 && (c->nulls.data[last / 8] >> (last % 8) & 1) != 0);
    to->words[0] = 0;
    to->nulls[0] = null ? 1 : 0;
    to->any_null = null;
    if (null) {
        return true;
    }
    if (!value_can_widen(c->type, to->type) || !value_word_is_valid(c->type, c->statistics.last)) {
        return false;
    }
    to->words[0] = value_widen(c->type, to->type, c->statistics.last);
    return true;
}

static enum err_code decode_last_time(const struct block_input *in, struct block_header *h,
                                      struct rows *rows, struct err *e)
{
    enum err_code code = block_decode(in, h, rows, e);
    if (code == ERR_OK) {
        rows_keep(rows, rows_find(rows, 0, h->time_last), h->row_count);
    }
    return code;
}

enum err_code block_decode_last(const struct block_input *in, struct block_header *h,
                                struct rows *rows, struct err *e)
{
    if (rows_have_strings(rows)) {
        return decode_last_time(in, h, rows, e);
    }
    rows_clear(rows);
    struct block_column *columns = NULL;
    enum err_code code = block_open(in, h, &columns, e);
    if (code != ERR_OK) {
        return code;
    }
    CHECK(columns != NULL);
    if (h->has_equal_times) {
        mem_free(columns);
        return decode_last_time(in, h, rows, e);
    }
    rows_reserve(rows, 1);
    rows->times[0] = h->time_last;
    for (size_t i = 0; i < rows->column_count && code == ERR_OK; i++) {
        struct rows_column *to = &rows->columns[i];
        const struct block_column *c =
            block_find_column(h, columns, rows->table->columns[to->place].id);
        code = c == NULL || c->nulls.size == 0 ? ERR_OK : block_column_load(in, h, c, e);
        if (code == ERR_OK && !take_last(h, c, to)) {
            code = err_set(e, ERR_CORRUPT, "the statistics of a block are malformed");
        }
    }
    mem_free(columns);
    rows->count = code == ERR_OK ? 1 : 0;
    return code;
}
