/* SPDX-License-Identifier: Apache-2.0 */
/* The incremental state machine for HTTP/1.1 bodies with a Content-Length or chunked encoding. */
#include "rpc/http_body.h"

#include "base/check.h"

enum { SIZE_DIGITS_MAX = 15 };

struct http_body http_body_begin(const struct http_head *head)
{
    switch (head->framing) {
    case HTTP_NO_BODY:
        return (struct http_body){.state = HTTP_BODY_DONE};
    case HTTP_SIZED:
        CHECK(head->body_size > 0);
        return (struct http_body){.state = HTTP_BODY_SIZED, .left = head->body_size};
    case HTTP_CHUNKED:
        break;
    }
    return (struct http_body){.state = HTTP_BODY_SIZE};
}

/* Returns the next state for a byte between a chunk's size and its extension. */
static enum http_body_state before_extension(struct http_body *b, uint8_t c)
{
    if (c == ' ' || c == '\t') {
        b->extra++;
        return b->extra > HTTP_BODY_EXTRA_SIZE_MAX ? HTTP_BODY_BAD : HTTP_BODY_BLANKS;
    }
    return c == ';' ? HTTP_BODY_EXTENSION : HTTP_BODY_BAD;
}

static enum http_body_state after_size(struct http_body *b, uint8_t c)
{
    int value = bytes_hex_digit(c);
    if (value >= 0 && b->digits < SIZE_DIGITS_MAX) {
        b->digits++;
        b->left = b->left * 16 + (uint64_t)value;
        return HTTP_BODY_SIZE;
    }
    if (b->digits == 0) {
        return HTTP_BODY_BAD;
    }
    return c == '\r' ? HTTP_BODY_SIZE_END : before_extension(b, c);
}

/* Discards one byte of an extension or trailer. The state stays 'same' until a CR, and then becomes
 * 'next'. */
static enum http_body_state after_extra(struct http_body *b, uint8_t c, enum http_body_state same,
                                        enum http_body_state next)
{
    b->extra++;
    if (c == '\n' || b->extra > HTTP_BODY_EXTRA_SIZE_MAX) {
        return HTTP_BODY_BAD;
    }
    return c == '\r' ? next : same;
}

static enum http_body_state expect(uint8_t c, char wanted, enum http_body_state next)
{
    return c == (uint8_t)wanted ? next : HTTP_BODY_BAD;
}

/* Returns the next state for a byte of the chunk framing. */
static enum http_body_state after(struct http_body *b, uint8_t c)
{
    switch (b->state) {
    case HTTP_BODY_SIZE:
        return after_size(b, c);
    case HTTP_BODY_BLANKS:
        return before_extension(b, c);
    case HTTP_BODY_EXTENSION:
        return after_extra(b, c, HTTP_BODY_EXTENSION, HTTP_BODY_SIZE_END);
    case HTTP_BODY_SIZE_END:
        b->digits = 0;
        return expect(c, '\n', b->left > 0 ? HTTP_BODY_DATA : HTTP_BODY_LINE);
    case HTTP_BODY_DATA_CR:
        return expect(c, '\r', HTTP_BODY_DATA_LF);
    case HTTP_BODY_DATA_LF:
        return expect(c, '\n', HTTP_BODY_SIZE);
    case HTTP_BODY_LINE:
        return after_extra(b, c, HTTP_BODY_TRAILER, HTTP_BODY_END);
    case HTTP_BODY_TRAILER:
        return after_extra(b, c, HTTP_BODY_TRAILER, HTTP_BODY_LINE_END);
    case HTTP_BODY_LINE_END:
        return expect(c, '\n', HTTP_BODY_LINE);
    case HTTP_BODY_END:
        return expect(c, '\n', HTTP_BODY_DONE);
    case HTTP_BODY_SIZED:
    case HTTP_BODY_DATA:
    case HTTP_BODY_DONE:
    case HTTP_BODY_BAD:
        break;
    }
    PANIC("state %d takes no single bytes", (int)b->state);
}

size_t http_body_take(struct http_body *b, struct bytes input, struct bytes *piece)
{
    *piece = (struct bytes){0};
    size_t used = 0;
    while (used < input.size) {
        if (b->state == HTTP_BODY_DONE || b->state == HTTP_BODY_BAD) {
            break;
        }
        if (b->state != HTTP_BODY_SIZED && b->state != HTTP_BODY_DATA) {
            b->state = after(b, input.data[used]);
            used++;
            continue;
        }
        size_t rest = input.size - used;
        size_t size = b->left < rest ? (size_t)b->left : rest;
        *piece = bytes_of(input.data + used, size);
        b->left -= size;
        if (b->left == 0) {
            b->state = b->state == HTTP_BODY_SIZED ? HTTP_BODY_DONE : HTTP_BODY_DATA_CR;
        }
        return used + size;
    }
    return used;
}
