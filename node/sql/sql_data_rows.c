/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes result rows as PostgreSQL DataRow messages, with a fast path for numbers and short
 * texts. */
#include "node/sql/sql_data_rows.h"

#include "base/fast_path.h"
#include "base/short_copy.h"
#include "node/sql/sql_limits.h"
#include "rpc/pg_message.h"
#include "sql/types/sql_binary.h"
#include "sql/types/sql_text.h"

enum {
    HEAD_SIZE = 7, /* bytes of a DataRow header: type, size and number of columns */
    /* The most bytes of a fast-path value, including its length prefix. */
    PLAIN_SIZE = 4 + DIGITS_SIZE,
};

void sql_data_rows_init(struct sql_data_rows *r, const struct sql_context *c,
                        const struct sql_shape *shape, const struct sql_vector *columns,
                        size_t count)
{
    size_t float_count = 0;
    for (size_t i = 0; i < shape->column_count; i++) {
        float_count += shape->columns[i].type == SQL_FLOAT8 ? 1 : 0;
    }
    /* Initialize field by field, so that a one-row result does not pay for zeroing the large array
     * 'printed'. */
    r->context = c;
    r->shape = shape;
    r->columns = columns;
    r->count = count;
    r->next = 0;
    r->strip_rows = SQL_DATA_ROWS_PRINTED_MAX / (float_count > 0 ? float_count : 1) / 4 * 4;
    if (float_count > 0 && !fast_path_take(FAST_PATH_FLOAT_STRIPS)) {
        r->strip_rows = 0;
    }
    r->strip_start = 0;
    r->strip_end = 0;
}

static bool is_binary(const struct sql_shape *shape, size_t column)
{
    return shape->binary != NULL && shape->binary[column];
}

static void print_strip(struct sql_data_rows *r)
{
    size_t count = r->count - r->next < r->strip_rows ? r->count - r->next : r->strip_rows;
    struct digits_short *printed = r->printed;
    for (size_t i = 0; i < r->shape->column_count; i++) {
        if (r->shape->columns[i].type == SQL_FLOAT8 && !is_binary(r->shape, i)) {
            digits_of_short_doubles(&r->columns[i].values[r->next].real, count, printed);
            printed += r->strip_rows;
        }
    }
    r->strip_start = r->next;
    r->strip_end = r->next + count;
}

/* Prints a short text, a simple double or an integer into DIGITS_SIZE bytes. Returns the size, or 0
 * for any other value. */
static inline size_t print_plain(enum sql_type type, union sql_value value, uint8_t *text)
{
    if (type == SQL_TEXT) {
        size_t size = value.text->size <= DIGITS_SIZE ? value.text->size : 0;
        (void)short_copy(text, bytes_of(value.text->data, size));
        return size;
    }
    if (type == SQL_FLOAT8) {
        return digits_of_plain_double(value.real, text);
    }
    return sql_type_is_integer(type) ? digits_of_integer(value.integer, text) : 0;
}

/* Appends any value with its size. False: the row, which begins at 'start', becomes too large. */
static bool put_value(const struct sql_data_rows *r, size_t column, size_t start, struct buf *out)
{
    enum sql_type type = r->shape->columns[column].type;
    struct sql_datum datum = sql_datum_at(r->columns[column], r->next);
    pg_store_u32(buf_extend(out, 4), UINT32_MAX);
    if (datum.null) {
        return true;
    }
    size_t value_start = out->size;
    if (sql_type_storage(type) == SQL_AS_TEXT &&
        value_start - start + datum.value.text->size > SQL_LIMIT_ROW_SIZE) {
        return false; /* fail before the buffer grows for the oversized value */
    }
    if (is_binary(r->shape, column)) {
        sql_binary_format(type, datum.value, out);
    } else {
        sql_format(r->context, type, datum.value, out);
    }
    pg_store_u32(out->data + value_start - 4, (uint32_t)(out->size - value_start));
    return out->size - start <= SQL_LIMIT_ROW_SIZE;
}

/* Appends the values from 'column' on for as long as the fast path handles them. Returns the next
 * column. */
static size_t put_plain_values(const struct sql_data_rows *r, size_t column, size_t *printed_index,
                               struct buf *out)
{
    /* Use local copies, because the compiler must assume that every byte written aliases the
     * struct's fields. */
    const struct sql_shape shape = *r->shape;
    const struct sql_vector *vectors = r->columns;
    const size_t row = r->next;
    const size_t strip_rows = r->strip_rows;
    size_t index = *printed_index;
    buf_reserve(out, (shape.column_count - column) * PLAIN_SIZE);
    uint8_t *at = out->data + out->size;
    for (; column < shape.column_count && !is_binary(&shape, column); column++) {
        enum sql_type type = shape.columns[column].type;
        size_t size = 0;
        if (type == SQL_FLOAT8 && strip_rows > 0) {
            size = r->printed[index].size;
            memcpy(at + 4, &r->printed[index], sizeof *r->printed);
            index += strip_rows;
        }
        if (sql_is_null(vectors[column], row)) {
            pg_store_u32(at, UINT32_MAX);
            at += 4;
            continue;
        }
        size = size > 0 ? size : print_plain(type, vectors[column].values[row], at + 4);
        if (size == 0) {
            break;
        }
        pg_store_u32(at, (uint32_t)size);
        at += 4 + size;
    }
    out->size = (size_t)(at - out->data);
    *printed_index = index;
    return column;
}

bool sql_data_rows_put_next(struct sql_data_rows *r, struct buf *out)
{
    if (r->next >= r->strip_end) {
        print_strip(r);
    }
    size_t width = r->shape->column_count;
    size_t start = out->size;
    size_t printed_index = r->next - r->strip_start;
    uint8_t *head = buf_extend(out, HEAD_SIZE);
    head[0] = PG_DATA_ROW;
    bytes_put_u16(head + 5, __builtin_bswap16((uint16_t)width));
    for (size_t i = 0; i < width; i++) {
        if (!is_binary(r->shape, i)) {
            i = put_plain_values(r, i, &printed_index, out);
        }
        if (i < width && !put_value(r, i, start, out)) {
            out->size = start;
            return false;
        }
    }
    pg_store_u32(out->data + start + 1, (uint32_t)(out->size - start - 1));
    r->next++;
    return true;
}
