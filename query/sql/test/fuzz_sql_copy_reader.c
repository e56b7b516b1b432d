/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as COPY data in each format. The rows and the error must not depend on how the data is
 * cut into pieces, and COPY's fields of text and CSV must be UTF-8. */
#include "base/check.h"
#include "base/utf8.h"
#include "sql/statements/sql_copy_reader.h"

enum { WIDTH = 3 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void record_row(const struct sql_copy_reader *r, struct buf *out)
{
    buf_put_varint(out, r->line);
    buf_put_varint(out, r->field_count);
    for (size_t i = 0; i < r->field_count && i < WIDTH; i++) {
        CHECK(r->format.encoding == SQL_COPY_BINARY || r->format.of_import ||
              utf8_is_valid(r->fields[i].text));
        buf_put_u8(out, r->fields[i].null ? 1 : 0);
        buf_put_blob(out, r->fields[i].text);
    }
}

static void record(const struct sql_copy_format *format, struct bytes data, size_t piece_size,
                   struct buf *out)
{
    const struct sql_settings settings = {0};
    struct sql_context c;
    struct sql_copy_reader r;
    sql_context_init(&c, &settings, NULL);
    sql_copy_reader_init(&r, &c, format, WIDTH);
    struct cursor in = cursor_of(data);
    while (!r.ended && !sql_failed(&c)) {
        if (in.size > 0) {
            sql_copy_reader_feed(&r, cursor_take(&in, in.size < piece_size ? in.size : piece_size));
        } else {
            sql_copy_reader_end(&r);
        }
        while (sql_copy_reader_next(&r)) {
            record_row(&r, out);
        }
    }
    buf_put_str(out, c.error.state);
    sql_copy_reader_deinit(&r);
    CHECK(c.memory_used == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct sql_copy_format formats[] = {
        {SQL_COPY_TEXT, '\t', '"', '"', bytes_str("\\N"), false, false, false},
        {SQL_COPY_CSV, ',', '"', '"', bytes_str(""), false, false, false},
        {SQL_COPY_CSV, '\t', '"', '\\', bytes_str("NA"), false, true, true},
        {SQL_COPY_CSV, ',', '"', '\\', bytes_str(""), true, false, false},
        {SQL_COPY_BINARY, '\t', '"', '"', bytes_str(""), false, false, false}};
    for (size_t i = 0; i < SQL_COUNT(formats); i++) {
        struct buf whole = {0};
        struct buf pieces = {0};
        record(&formats[i], bytes_of(data, size), SIZE_MAX, &whole);
        record(&formats[i], bytes_of(data, size), 1 + (size % 5), &pieces);
        CHECK(bytes_equal(buf_bytes(&whole), buf_bytes(&pieces)));
        buf_deinit(&whole);
        buf_deinit(&pieces);
    }
    return 0;
}
