/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes and decodes the fields, extended-query messages and error reports of the PostgreSQL
 * protocol. */
#include "rpc/pg_message.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/utf8.h"

/* --- fields --- */

uint16_t pg_take_u16(struct cursor *in)
{
    return __builtin_bswap16(cursor_u16(in));
}

uint32_t pg_take_u32(struct cursor *in)
{
    return __builtin_bswap32(cursor_u32(in));
}

const char *pg_take_string(struct cursor *in)
{
    const uint8_t *end = in->bad || in->size == 0 ? NULL : memchr(in->data, 0, in->size);
    if (end == NULL) {
        in->bad = true;
        return "";
    }
    return (const char *)cursor_take(in, (size_t)(end - in->data) + 1).data;
}

struct bytes pg_take_value(struct cursor *in)
{
    uint32_t size = pg_take_u32(in);
    if (size == UINT32_MAX) {
        return (struct bytes){0};
    }
    return size == 0 ? bytes_str("") : cursor_take(in, size);
}

void pg_put_u16(struct buf *out, uint16_t value)
{
    buf_put_u16(out, __builtin_bswap16(value));
}

void pg_put_u32(struct buf *out, uint32_t value)
{
    buf_put_u32(out, __builtin_bswap32(value));
}

void pg_put_string(struct buf *out, const char *text)
{
    buf_put(out, text, strlen(text) + 1);
}

size_t pg_begin(struct buf *out, uint8_t type)
{
    buf_extend(out, 5)[0] = type;
    return out->size - 4;
}

void pg_end(struct buf *out, size_t mark)
{
    CHECK(out->size - mark <= INT32_MAX);
    pg_store_u32(out->data + mark, (uint32_t)(out->size - mark));
}

void pg_put_message(struct buf *out, uint8_t type, struct bytes body)
{
    size_t mark = pg_begin(out, type);
    buf_put_bytes(out, body);
    pg_end(out, mark);
}

/* --- requests --- */

bool pg_read_parse(struct bytes body, struct pg_parse *out)
{
    struct cursor in = cursor_of(body);
    out->name = pg_take_string(&in);
    out->text = pg_take_string(&in);
    out->type_count = pg_take_u16(&in);
    out->types = cursor_of(cursor_take(&in, 4 * out->type_count));
    return cursor_done(&in);
}

static struct pg_formats take_formats(struct cursor *in)
{
    struct pg_formats formats = {.count = pg_take_u16(in)};
    formats.codes = in->data;
    for (size_t i = 0; i < formats.count && !in->bad; i++) {
        uint16_t code = pg_take_u16(in);
        in->bad |= code > 1;
    }
    return formats;
}

bool pg_read_bind(struct bytes body, struct pg_bind *out)
{
    struct cursor in = cursor_of(body);
    out->portal = pg_take_string(&in);
    out->statement = pg_take_string(&in);
    out->value_formats = take_formats(&in);
    out->value_count = pg_take_u16(&in);
    out->values = in;
    for (size_t i = 0; i < out->value_count && !in.bad; i++) {
        (void)pg_take_value(&in);
    }
    out->result_formats = take_formats(&in);
    return cursor_done(&in) && pg_formats_fit(out->value_formats, out->value_count);
}

bool pg_read_target(struct bytes body, struct pg_target *out)
{
    struct cursor in = cursor_of(body);
    uint8_t kind = cursor_u8(&in);
    out->is_portal = kind == 'P';
    out->name = pg_take_string(&in);
    return cursor_done(&in) && (kind == 'P' || kind == 'S');
}

bool pg_formats_fit(struct pg_formats formats, size_t value_count)
{
    return formats.count <= 1 || formats.count == value_count;
}

bool pg_is_binary(struct pg_formats formats, size_t index)
{
    return formats.count > 0 && formats.codes[(formats.count == 1 ? 0 : 2 * index) + 1] != 0;
}

/* --- errors and notices --- */

/* Appends a report field, with '?' for invalid UTF-8. A text may have been truncated inside a
 * character, and some drivers fail on that. */
static void put_field(struct buf *out, uint8_t code, const char *text)
{
    if (text == NULL || text[0] == 0) {
        return;
    }
    buf_put_u8(out, code);
    for (struct cursor in = cursor_of(bytes_str(text)); in.size > 0;) {
        size_t size = utf8_size(bytes_of(in.data, in.size));
        struct bytes character = cursor_take(&in, size > 0 ? size : 1);
        buf_put_bytes(out, size > 0 ? character : bytes_str("?"));
    }
    buf_put_u8(out, 0);
}

void pg_put_report(struct buf *out, uint8_t type, const struct pg_report *report)
{
    size_t mark = pg_begin(out, type);
    put_field(out, 'S', report->severity);
    put_field(out, 'V', report->severity);
    put_field(out, 'C', report->state);
    put_field(out, 'M', report->message);
    put_field(out, 'D', report->detail);
    put_field(out, 'H', report->hint);
    put_field(out, 's', report->schema);
    put_field(out, 't', report->table);
    put_field(out, 'c', report->column);
    put_field(out, 'n', report->constraint);
    put_field(out, 'W', report->where);
    put_field(out, 'R', report->routine);
    if (report->position > 0) {
        buf_printf(out, "P%u", report->position);
        buf_put_u8(out, 0);
    }
    buf_put_u8(out, 0);
    pg_end(out, mark);
}

bool pg_read_report(struct bytes body, struct pg_report *out)
{
    static const char codes[] = "SCMHWRDnstc";
    const char **fields[] = {&out->severity, &out->state,   &out->message, &out->hint,
                             &out->where,    &out->routine, &out->detail,  &out->constraint,
                             &out->schema,   &out->table,   &out->column};
    struct cursor in = cursor_of(body);
    *out = (struct pg_report){"", "", "", "", "", "", 0, "", "", "", "", ""};
    for (uint8_t code = cursor_u8(&in); code != 0; code = cursor_u8(&in)) {
        const char *text = pg_take_string(&in);
        const char *known = strchr(codes, code);
        if (known != NULL) {
            *fields[known - codes] = text;
        } else if (code == 'P') {
            out->position = (uint32_t)strtoul(text, NULL, 10);
        }
    }
    return cursor_done(&in);
}
