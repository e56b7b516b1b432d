/* SPDX-License-Identifier: Apache-2.0 */
/* Converts MQTT payloads (JSON, bare values or line protocol) for a write request, and adds the
 * named topic levels as tags. */
#include "cli/mqtt/mqtt_payload.h"

#include <inttypes.h>

#include "base/text/ascii.h"
#include "base/text/json_writer.h"
#include "base/utf8.h"
#include "proto/influx/line_protocol.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire.h"

static bool read_fields(struct line_reader *r)
{
    struct line_field field;
    enum line_step step = LINE_FIELD;
    while (step == LINE_FIELD) {
        step = line_step(r, &field);
    }
    return step == LINE_DONE;
}

/* --- JSON and bare values --- */

static struct bytes trim(struct bytes text)
{
    (void)utf8_take_mark(&text);
    /* Firmware written in C often sends the string's terminating NUL. */
    size_t zero = text.size > 0 && text.data[text.size - 1] == 0 ? 1 : 0;
    return ascii_trim(bytes_of(text.data, text.size - zero), ascii_is_space);
}

static bool is_structured(struct bytes text)
{
    return text.size > 0 && (text.data[0] == '{' || text.data[0] == '[');
}

static bool is_line_protocol(struct bytes text)
{
    struct line_reader r;
    line_reader_init(&r, text);
    return line_next(&r) && read_fields(&r);
}

static void put_value(struct bytes column, struct bytes text, struct buf *out)
{
    size_t offset = 0;
    struct json_writer j = {.out = out};
    json_begin_object(&j);
    json_key_text(&j, column);
    if (!is_structured(text) && json_reader_check(text, &offset) == JSON_FINE) {
        buf_put_bytes(json_value(&j), text);
    } else {
        json_text(&j, text);
    }
    json_end(&j);
}

static enum err_code convert_document(const struct mqtt_payload *p, struct buf *out, struct err *e)
{
    struct bytes text = trim(p->text);
    enum mqtt_format format = p->route->format;
    bool is_value = format == MQTT_VALUE || (format == MQTT_AUTO && !is_structured(text));
    if (is_value && !utf8_is_valid(text)) {
        return err_set(e, ERR_INVALID, "the payload is neither JSON nor text in UTF-8");
    }
    if (is_value && format == MQTT_AUTO && is_line_protocol(text)) {
        return err_set(e, ERR_INVALID,
                       "the payload is line protocol: use --payload lines, or --payload value to "
                       "store it as text");
    }
    struct bytes column = bytes_str(p->route->column);
    struct bytes column_level = topic_pattern_name_in(column);
    size_t start = out->size;
    size_t document = wire_begin(out, PB_WRITE_JSON_REQUEST_DOCUMENTS);
    for (size_t i = 0; i < p->tags->count; i++) {
        const struct topic_tag *tag = &p->tags->items[i];
        if (is_value && bytes_equal(tag->name, column_level)) {
            column = tag->value;
            continue;
        }
        size_t mark = wire_begin(out, PB_JSON_DOCUMENT_TAGS);
        wire_put_bytes(out, PB_JSON_TAG_NAME, tag->name);
        wire_put_bytes(out, PB_JSON_TAG_VALUE, tag->value);
        wire_end(out, mark);
    }
    if (is_value && column.size == 0) {
        out->size = start;
        return err_set(e, ERR_INVALID,
                       "the value has no column, because %s is empty in this topic: use a pattern "
                       "with a fixed --column for it",
                       p->route->column);
    }
    size_t mark = wire_begin(out, PB_JSON_DOCUMENT_TEXT);
    if (is_value) {
        put_value(column, text, out);
    } else {
        buf_put_bytes(out, text);
    }
    wire_end(out, mark);
    wire_put_fixed64(out, PB_JSON_DOCUMENT_ARRIVAL, (uint64_t)p->arrival_us * 1000);
    wire_put_uint(out, PB_JSON_DOCUMENT_UNTYPED,
                  is_value && !ascii_starts_with(text, "\"") ? 1 : 0);
    wire_end(out, document);
    return ERR_OK;
}

/* --- line protocol --- */

/* Appends escaped text. Returns false if line protocol cannot escape it safely. */
static bool put_escaped(struct bytes text, struct buf *out)
{
    for (size_t i = 0; i < text.size; i++) {
        uint8_t c = text.data[i];
        if (c == '\\' || c < ' ') {
            return false;
        }
        if (c == ',' || c == ' ' || c == '=') {
            buf_put_u8(out, '\\');
        }
        buf_put_u8(out, c);
    }
    return true;
}

static bool put_levels(const struct topic_tags *tags, struct buf *out)
{
    bool ok = true;
    for (size_t i = 0; ok && i < tags->count; i++) {
        if (tags->items[i].value.size > 0) {
            buf_put_u8(out, ',');
            ok = put_escaped(tags->items[i].name, out);
            buf_put_u8(out, '=');
            ok = ok && put_escaped(tags->items[i].value, out);
        }
    }
    return ok;
}

/* Appends a line's measurement and tags. A named topic level overrides a tag of the same name,
 * because brokers restrict who may publish to a topic. */
static enum err_code put_series(const struct mqtt_payload *p, struct bytes series, struct buf *out,
                                struct err *e)
{
    buf_put_bytes(out, line_take_measurement(&series));
    struct buf scratch = {0};
    enum err_code code = ERR_OK;
    while (code == ERR_OK && series.size > 0) {
        struct bytes name = {0};
        struct bytes value = {0};
        code = line_take_tag(&series, &name, &value, e);
        if (code == ERR_OK &&
            !topic_pattern_has_name(&p->route->pattern, line_unescape(LINE_TAG, name, &scratch))) {
            buf_put_u8(out, ',');
            buf_put_bytes(out, name);
            buf_put_u8(out, '=');
            buf_put_bytes(out, value);
        }
    }
    buf_deinit(&scratch);
    return code == ERR_OK && !put_levels(p->tags, out)
               ? err_set(e, ERR_INVALID, "a named level has a backslash or a control character")
               : code;
}

static enum err_code put_line(const struct mqtt_payload *p, struct line_reader *r, struct buf *out,
                              struct err *e)
{
    if (!read_fields(r)) {
        return err_set(e, ERR_INVALID, "%s", r->why);
    }
    size_t size = out->size;
    if (put_series(p, r->series, out, e) != ERR_OK) {
        out->size = size;
        return ERR_INVALID;
    }
    const uint8_t *fields = r->series.data + r->series.size;
    buf_put(out, fields, (size_t)(line_end(r) - fields));
    buf_put_u8(out, '\n');
    return ERR_OK;
}

static enum err_code convert_lines(const struct mqtt_payload *p, struct buf *out, struct err *e)
{
    if (is_structured(trim(p->text)) && !is_line_protocol(p->text)) {
        return err_set(e, ERR_INVALID, "the payload is JSON: use --table without --payload lines");
    }
    size_t start = out->size;
    uint64_t number = 1; /* number of the next line in 'out' */
    enum err_code code = ERR_OK;
    struct line_reader r;
    line_reader_init(&r, p->text);
    while (out->size - start <= MQTT_TEXT_SIZE_MAX && line_next(&r)) {
        for (; number < r.number; number++) {
            buf_put_u8(out, '\n');
        }
        size_t at = out->size;
        struct err fault;
        if (put_line(p, &r, out, &fault) != ERR_OK && code == ERR_OK) {
            code = err_set(e, ERR_INVALID, "line %" PRIu64 ": %s", r.number, fault.text);
        }
        for (; at < out->size; at++) {
            number += out->data[at] == '\n' ? 1 : 0;
        }
    }
    return code;
}

enum err_code mqtt_payload_convert(const struct mqtt_payload *p, struct buf *out, struct err *e)
{
    if (p->text.size > MQTT_PAYLOAD_SIZE_MAX) {
        return err_set(e, ERR_INVALID, "the payload has more than %d bytes", MQTT_PAYLOAD_SIZE_MAX);
    }
    size_t start = out->size;
    enum err_code code =
        p->route->format == MQTT_LINES ? convert_lines(p, out, e) : convert_document(p, out, e);
    if (out->size - start > MQTT_TEXT_SIZE_MAX) {
        out->size = start;
        return err_set(e, ERR_INVALID,
                       "with its tags and escapes, the payload has more than %d bytes",
                       MQTT_TEXT_SIZE_MAX);
    }
    return code;
}
