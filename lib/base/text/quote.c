/* SPDX-License-Identifier: Apache-2.0 */
/* Escapes quotes, and encodes and decodes hexadecimal. */
#include "base/text/quote.h"

#include "base/text/ascii.h"

void quote_put(struct buf *out, struct bytes text, uint8_t quote, uint8_t escape)
{
    buf_reserve(out, (2 * text.size) + 2);
    uint8_t *at = out->data + out->size;
    *at++ = quote;
    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] == quote || text.data[i] == escape) {
            *at++ = escape;
        }
        *at++ = text.data[i];
    }
    *at++ = quote;
    out->size = (size_t)(at - out->data);
}

void quote_put_logged(struct buf *out, struct bytes text)
{
    for (size_t i = 0; i < text.size; i++) {
        uint8_t c = text.data[i] == '"' ? (uint8_t)'`' : text.data[i];
        buf_put_u8(out, c < ' ' ? (uint8_t)' ' : c);
    }
}

void quote_put_percent(struct buf *out, struct bytes text, const char *kept)
{
    for (size_t i = 0; i < text.size; i++) {
        uint8_t c = text.data[i];
        buf_printf(out, ascii_is_alnum(c) || bytes_has(bytes_str(kept), c) ? "%c" : "%%%02X", c);
    }
}

void quote_put_hex(struct buf *out, const char *prefix, struct bytes data)
{
    static const uint8_t digits[] = "0123456789abcdef";
    buf_put_bytes(out, bytes_str(prefix));
    uint8_t *at = buf_extend(out, 2 * data.size);
    for (size_t i = 0; i < data.size; i++) {
        *at++ = digits[data.data[i] >> 4];
        *at++ = digits[data.data[i] & 15];
    }
}

bool quote_read_hex(struct bytes text, struct buf *out)
{
    if (text.size < 2 || text.size % 2 != 0 || text.data[0] != '\\' || text.data[1] != 'x') {
        return false;
    }
    for (size_t i = 2; i < text.size; i += 2) {
        int high = bytes_hex_digit(text.data[i]);
        int low = bytes_hex_digit(text.data[i + 1]);
        if (high < 0 || low < 0) {
            return false;
        }
        buf_put_u8(out, (uint8_t)(high << 4 | low));
    }
    return true;
}
