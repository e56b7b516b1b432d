/* SPDX-License-Identifier: Apache-2.0 */
/* Table-driven JSON escaping that copies runs of plain ASCII in one piece. */
#include "base/text/json_text.h"

#include <stdio.h>

#include "base/utf8.h"
#include "base/work_meter.h"

static const struct {
    const char *lettered; /* the characters that are written as a backslash and a letter */
    const char *letters;
    const char *invalid; /* replaces invalid UTF-8; if NULL, bytes >= 0x7f are copied unchecked */
} styles[] = {
    [JSON_ESCAPES_USUAL] = {"\"\\\n\t", "\"\\nt", "\xef\xbf\xbd"},
    [JSON_ESCAPES_POSTGRES] = {"\"\\\b\f\n\r\t", "\"\\bfnrt", NULL},
    [JSON_ESCAPES_LOG] = {"\"\\", "\"\\", "?"},
};

/* Returns the number of leading bytes that need no escaping in any style. */
static size_t plain_size(struct bytes text)
{
    size_t i = 0;
    while (i < text.size && text.data[i] >= 0x20 && text.data[i] < 0x7f && text.data[i] != '"' &&
           text.data[i] != '\\') {
        i++;
    }
    return i;
}

struct bytes json_text_escape(struct bytes *text, enum json_escapes escapes,
                              char room[JSON_ESCAPE_SIZE])
{
    const char *invalid = styles[escapes].invalid;
    uint8_t c = text->data[0];
    size_t size = invalid != NULL ? utf8_size(*text) : 1;
    struct bytes character = bytes_of(text->data, size > 0 ? size : 1);
    *text = bytes_of(text->data + character.size, text->size - character.size);
    const char *found = c > 0 && c < 0x7f ? strchr(styles[escapes].lettered, c) : NULL;
    if (found != NULL) {
        room[0] = '\\';
        room[1] = styles[escapes].letters[found - styles[escapes].lettered];
        return bytes_of(room, 2);
    }
    if (c < 0x20 || (c == 0x7f && invalid != NULL)) {
        return bytes_of(room, (size_t)snprintf(room, JSON_ESCAPE_SIZE, "\\u%04x", c));
    }
    return size > 0 ? character : bytes_str(invalid);
}

void json_text_put_with(struct buf *out, struct bytes text, enum json_escapes escapes)
{
    char room[JSON_ESCAPE_SIZE];
    buf_put_u8(out, '"');
    while (text.size > 0) {
        struct bytes piece = bytes_of(text.data, plain_size(text));
        text = bytes_of(text.data + piece.size, text.size - piece.size);
        piece = piece.size > 0 ? piece : json_text_escape(&text, escapes, room);
        if (escapes == JSON_ESCAPES_POSTGRES) {
            work_meter_charge(piece.size);
        }
        buf_put_bytes(out, piece);
    }
    buf_put_u8(out, '"');
}

void json_text_put(struct buf *out, struct bytes text)
{
    json_text_put_with(out, text, JSON_ESCAPES_USUAL);
}
