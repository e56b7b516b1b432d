/* SPDX-License-Identifier: Apache-2.0 */
/* Iterates over the rows of a WriteRowsRequest, whose values are text. */
#include "proto/text_rows.h"

#include "base/limits.h"
#include "base/mem.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire.h"

enum { COLUMNS_MAX = LIMIT_COLUMNS_MAX + LIMIT_TAGS_MAX };

enum err_code text_rows_init(struct text_rows *r, struct bytes message, struct err *e)
{
    struct cursor in = cursor_of(message);
    struct wire_field f;
    *r = (struct text_rows){.rest = in};
    while (wire_next(&in, &f)) {
        if (f.number == PB_WRITE_ROWS_REQUEST_DATABASE) {
            r->database = wire_bytes(&in, &f);
        } else if (f.number == PB_WRITE_ROWS_REQUEST_TABLE) {
            r->table = wire_bytes(&in, &f);
        } else if (f.number == PB_WRITE_ROWS_REQUEST_TABLE_ID) {
            r->table_id = wire_fixed64(&in, &f);
        } else if (f.number == PB_WRITE_ROWS_REQUEST_REPEATED) {
            r->is_repeated = wire_bool(&in, &f);
        } else if (f.number == PB_WRITE_ROWS_REQUEST_ROWS) {
            (void)wire_bytes(&in, &f);
        } else if (f.number == PB_WRITE_ROWS_REQUEST_COLUMNS) {
            if (r->count == COLUMNS_MAX) {
                return err_set(e, ERR_INVALID, "no table has more than %d columns", COLUMNS_MAX);
            }
            r->values = mem_grow(r->values, &r->capacity, r->count + 1, sizeof *r->values);
            r->values[r->count++] = (struct text_row_value){.name = wire_bytes(&in, &f)};
        }
    }
    return in.bad ? err_set(e, ERR_INVALID, "not a valid message") : ERR_OK;
}

void text_rows_deinit(struct text_rows *r)
{
    mem_free(r->values);
    *r = (struct text_rows){0};
}

static bool read_row(struct text_rows *r, struct bytes row)
{
    struct cursor in = cursor_of(row);
    struct wire_field f;
    struct bytes nulls = {0};
    size_t count = 0;
    while (wire_next(&in, &f)) {
        if (f.number == PB_TEXT_ROW_NULLS) {
            nulls = wire_bytes(&in, &f);
        } else if (f.number == PB_TEXT_ROW_VALUES) {
            if (count == r->count) {
                return false;
            }
            r->values[count++].text = wire_bytes(&in, &f);
        }
    }
    for (size_t i = 0; i < count; i++) {
        r->values[i].is_null = i / 8 < nulls.size && (nulls.data[i / 8] >> i % 8 & 1) != 0;
    }
    return !in.bad && count == r->count;
}

enum text_row_result text_rows_next(struct text_rows *r)
{
    struct wire_field f;
    while (wire_next(&r->rest, &f)) {
        if (f.number == PB_WRITE_ROWS_REQUEST_ROWS) {
            return read_row(r, wire_bytes(&r->rest, &f)) ? TEXT_ROW_GOOD : TEXT_ROW_BAD;
        }
    }
    return TEXT_ROW_END;
}
