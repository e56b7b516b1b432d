/* SPDX-License-Identifier: Apache-2.0 */
/* Splits InfluxDB's response into JSON chunks, and passes each series in them to a callback. */
#include "cli/influx/copy_response.h"

#include "base/text/json_reader.h"

enum { ESCAPE_SIZE = 6, ERROR_SHOWN = 300 };

enum err_code copy_response_malformed(struct err *e)
{
    return err_set(e, ERR_CORRUPT,
                   "the response is not one of InfluxDB 1; check that the URL is that of its HTTP "
                   "API, such as http://host:8086");
}

bool copy_response_cells(struct bytes row, struct bytes *cells, size_t count)
{
    struct json_members m = {.text = row};
    size_t found = 0;
    while (row.data[0] == '[' && found < count && json_reader_next(&m)) {
        cells[found++] = m.value;
    }
    return found == count;
}

/* Unescapes a piece from inside a JSON string and appends it. */
static bool put_piece(struct bytes piece, struct buf *out)
{
    struct buf quoted = {0};
    buf_put_u8(&quoted, '"');
    buf_put_bytes(&quoted, piece);
    buf_put_u8(&quoted, '"');
    bool is_fine = json_reader_unquote(buf_bytes(&quoted), out) == JSON_FINE;
    buf_deinit(&quoted);
    return is_fine;
}

/* InfluxDB writes a real U+FFFD as itself, and the escape only for a byte that is not UTF-8. Its
 * strings may contain NUL characters, which json_reader_unquote() refuses. */
bool copy_response_text(struct bytes value, struct buf *out, bool *is_mangled)
{
    buf_reset(out);
    if (value.data[0] != '"') {
        return false;
    }
    size_t start = 1;
    for (size_t i = 1; i + ESCAPE_SIZE < value.size; i += value.data[i] == '\\' ? 2 : 1) {
        if (is_mangled != NULL && memcmp(value.data + i, "\\ufffd", ESCAPE_SIZE) == 0) {
            *is_mangled = true;
        }
        if (memcmp(value.data + i, "\\u0000", ESCAPE_SIZE) == 0) {
            if (!put_piece(bytes_of(value.data + start, i - start), out)) {
                return false;
            }
            buf_put_u8(out, 0);
            start = i + ESCAPE_SIZE;
        }
    }
    return start == 1 ? json_reader_unquote(value, out) == JSON_FINE
                      : put_piece(bytes_of(value.data + start, value.size - 1 - start), out);
}

static enum err_code fail_with(struct bytes error, struct err *e)
{
    struct buf text = {0};
    (void)copy_response_text(error, &text, NULL);
    buf_put_u8(&text, 0);
    (void)err_set(e, ERR_INVALID, "InfluxDB reports: %.*s", ERROR_SHOWN, (const char *)text.data);
    buf_deinit(&text);
    return ERR_INVALID;
}

static enum err_code read_series(struct copy_response *r, struct bytes object, struct err *e)
{
    struct copy_series s = {bytes_str("\"\""), bytes_str("{}"), bytes_str("[]"), bytes_str("[]")};
    for (struct json_members m = {.text = object}; json_reader_next(&m);) {
        if (json_reader_is(m.key, "name")) {
            s.name = m.value;
        } else if (json_reader_is(m.key, "tags")) {
            s.tags = m.value;
        } else if (json_reader_is(m.key, "columns") && m.value.data[0] == '[') {
            s.columns = m.value;
        } else if (json_reader_is(m.key, "values")) {
            s.values = m.value;
        } else if (json_reader_is(m.key, "partial") && m.value.data[0] == 't') {
            r->is_complete = false;
        }
    }
    if (s.name.data[0] != '"' || s.tags.data[0] != '{' || s.values.data[0] != '[') {
        return copy_response_malformed(e);
    }
    return r->take(r->context, &s, e);
}

typedef enum err_code object_reader(struct copy_response *r, struct bytes object, struct err *e);

static enum err_code read_each(struct copy_response *r, struct bytes array, object_reader *read,
                               struct err *e)
{
    enum err_code code = array.data[0] == '[' ? ERR_OK : copy_response_malformed(e);
    for (struct json_members m = {.text = array}; code == ERR_OK && json_reader_next(&m);) {
        code = m.value.data[0] == '{' ? read(r, m.value, e) : copy_response_malformed(e);
    }
    return code;
}

static enum err_code read_result(struct copy_response *r, struct bytes object, struct err *e)
{
    enum err_code code = ERR_OK;
    r->is_complete = true;
    for (struct json_members m = {.text = object}; code == ERR_OK && json_reader_next(&m);) {
        if (json_reader_is(m.key, "series")) {
            code = read_each(r, m.value, read_series, e);
        } else if (json_reader_is(m.key, "error")) {
            code = fail_with(m.value, e);
        } else if (json_reader_is(m.key, "partial") && m.value.data[0] == 't') {
            r->is_complete = false;
        }
    }
    return code;
}

static enum err_code read_chunk(struct copy_response *r, struct err *e)
{
    size_t offset = 0;
    if (json_reader_check(buf_bytes(&r->pending), &offset) != JSON_FINE) {
        return copy_response_malformed(e);
    }
    struct json_members m = {.text = json_reader_trim(buf_bytes(&r->pending))};
    while (m.text.data[0] == '{' && json_reader_next(&m)) {
        if (json_reader_is(m.key, "results")) {
            return read_each(r, m.value, read_result, e);
        }
        if (json_reader_is(m.key, "error") ||
            json_reader_is(m.key, "message")) { /* InfluxDB 2 uses "message" */
            return fail_with(m.value, e);
        }
    }
    return copy_response_malformed(e);
}

enum err_code copy_response_feed(struct copy_response *r, struct bytes piece, struct err *e)
{
    enum err_code code = ERR_OK;
    for (size_t at = 0; code == ERR_OK && at < piece.size;) {
        const uint8_t *newline = memchr(piece.data + at, '\n', piece.size - at);
        size_t size = newline == NULL ? piece.size - at : (size_t)(newline - piece.data) - at;
        if (r->pending.size + size > COPY_CHUNK_SIZE_MAX) {
            return err_set(e, ERR_RANGE, "InfluxDB sends a chunk of more than %d MiB",
                           COPY_CHUNK_SIZE_MAX / LIMIT_MIB);
        }
        buf_put(&r->pending, piece.data + at, size);
        at += size + 1;
        if (newline != NULL && r->pending.size > 0) {
            code = read_chunk(r, e);
            buf_reset(&r->pending);
        }
    }
    return code;
}

enum err_code copy_response_end(struct copy_response *r, struct err *e)
{
    enum err_code code = copy_response_feed(r, bytes_str("\n"), e);
    if (code == ERR_OK && !r->is_complete) {
        return err_set(e, ERR_UNAVAILABLE, "the response of InfluxDB ends before its last rows");
    }
    return code;
}

void copy_response_deinit(struct copy_response *r)
{
    buf_deinit(&r->pending);
}
