/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a response of InfluxDB: the result does not depend on how they arrive, and a row
 * never becomes more than one line, or a line of another series. */
#include "base/check.h"
#include "base/mem.h"
#include "base/text/json_reader.h"
#include "cli/influx/copy_lines.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct reading {
    struct copy_lines lines;
    struct buf all;
};

static enum err_code take(void *context, const struct copy_series *series, struct err *e)
{
    struct reading *r = context;
    if (!copy_lines_begin(&r->lines, series)) {
        return copy_response_malformed(e);
    }
    for (struct json_members m = {.text = series->values}; json_reader_next(&m);) {
        size_t start = r->all.size;
        struct copy_line line;
        if (!copy_lines_put(&r->lines, m.value, &r->all, &line)) {
            return copy_response_malformed(e);
        }
        if (line.value_count > 0 && line.is_writable) {
            struct line_reader reader;
            line_reader_init(&reader, bytes_of(r->all.data + start, r->all.size - start));
            CHECK(line_next(&reader));
            CHECK(bytes_equal(reader.series, buf_bytes(&r->lines.series)));
            CHECK(!line_next(&reader));
        }
    }
    return ERR_OK;
}

static enum err_code read_in_pieces(struct bytes text, size_t piece_size, struct reading *r)
{
    struct copy_response response = {.take = take, .context = r};
    struct err e;
    enum err_code code = ERR_OK;
    for (struct cursor in = cursor_of(text); code == ERR_OK && in.size > 0;) {
        struct bytes piece = cursor_take(&in, in.size < piece_size ? in.size : piece_size);
        code = copy_response_feed(&response, piece, &e);
    }
    if (code == ERR_OK) {
        code = copy_response_end(&response, &e);
    }
    copy_response_deinit(&response);
    return code;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const types[] = {"float", "integer", "string", "boolean"};
    struct copy_table table = {.name = mem_strdup("m")};
    for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
        (void)copy_table_add_field(&table, "v", types[i]);
    }
    copy_table_choose_columns(&table);
    struct reading readings[2] = {0};
    enum err_code codes[2];
    for (size_t i = 0; i < 2; i++) {
        copy_lines_init(&readings[i].lines, &table);
        codes[i] = read_in_pieces(bytes_of(data, size), i == 0 ? SIZE_MAX : 7, &readings[i]);
        copy_lines_deinit(&readings[i].lines);
    }
    CHECK(codes[0] == codes[1]);
    CHECK(bytes_equal(buf_bytes(&readings[0].all), buf_bytes(&readings[1].all)));
    buf_deinit(&readings[0].all);
    buf_deinit(&readings[1].all);
    copy_table_deinit(&table);
    return 0;
}
