/* SPDX-License-Identifier: Apache-2.0 */
/* A strict parser for the request line and headers of HTTP/1.x. It rejects ambiguities that would
 * allow request smuggling. */
#include "rpc/http_head.h"

#include <string.h>
#include <strings.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/text/ascii.h"
#include "base/text/digits.h"

enum { METHOD_SIZE_MAX = 16, BODY_DIGITS_MAX = 18 };

_Static_assert((int)HTTP_LINE_SIZE_MAX == (int)LIMIT_MIB, "a refusal names the limit");

static const struct http_refusal fine = {0};

static struct http_refusal bad(const char *reason)
{
    return (struct http_refusal){HTTP_BAD_REQUEST, reason};
}

static struct http_refusal refuse(enum http_status status, const char *reason)
{
    return (struct http_refusal){status, reason};
}

struct http_refusal http_head_find(struct bytes input, size_t *line, size_t *size)
{
    const uint8_t *first_lf = *line > 0 ? memchr(input.data, '\n', *line) : NULL;
    size_t first_size = first_lf != NULL ? (size_t)(first_lf - input.data) + 1 : 0;
    *size = 0;
    for (;;) {
        CHECK(*line <= input.size);
        size_t left = input.size - *line;
        const uint8_t *start = input.data + *line;
        const uint8_t *lf = left == 0 ? NULL : memchr(start, '\n', left);
        size_t end = lf == NULL ? input.size : (size_t)(lf - input.data) + 1;
        if (*line == 0) {
            first_size = end;
        }
        if (first_size > HTTP_LINE_SIZE_MAX) {
            return refuse(HTTP_URI_TOO_LONG,
                          "the URL is longer than 1 MiB: send the query with POST, or give a "
                          "dashboard's variable the value .* for All");
        }
        if (end - first_size > LIMIT_HEADERS_SIZE_MAX) {
            return refuse(HTTP_HEADERS_TOO_LARGE, "the headers are too large");
        }
        if (lf == NULL) {
            return fine;
        }
        if (lf == start || lf[-1] != '\r') {
            return bad("a line does not end in CR LF");
        }
        if (lf == start + 1) {
            *size = end;
            return fine;
        }
        *line = end;
    }
}

/* --- characters --- */

static bool is_token_char(uint8_t c)
{
    return ascii_is_alnum(c) || (c != 0 && strchr("!#$%&'*+-.^_`|~", c) != NULL);
}

static bool is_token(struct bytes text)
{
    for (size_t i = 0; i < text.size; i++) {
        if (!is_token_char(text.data[i])) {
            return false;
        }
    }
    return text.size > 0;
}

static bool is_value(struct bytes text)
{
    for (size_t i = 0; i < text.size; i++) {
        uint8_t c = text.data[i];
        if ((c < ' ' && c != '\t') || c == 0x7f) {
            return false;
        }
    }
    return true;
}

/* The parser's position: the unread input, and where the next parsed string is stored. */

struct reader {
    struct bytes left;
    char *out;
};

/* Sets *out to the text before 'end', and consumes both. Returns false if 'end' is not found. */
static bool take_until(struct bytes *left, char end, struct bytes *out)
{
    const uint8_t *at = left->size == 0 ? NULL : memchr(left->data, end, left->size);
    if (at == NULL) {
        return false;
    }
    *out = bytes_of(left->data, (size_t)(at - left->data));
    *left = bytes_of(at + 1, left->size - out->size - 1);
    return true;
}

/* Returns the next line without its CRLF, which http_head_find() has verified. */
static struct bytes take_line(struct reader *r)
{
    struct bytes line = {0};
    bool whole = take_until(&r->left, '\n', &line);
    CHECK(whole);
    CHECK(line.size > 0);
    CHECK(line.data[line.size - 1] == '\r');
    return bytes_of(line.data, line.size - 1);
}

static const char *put(struct reader *r, struct bytes text, bool lower)
{
    char *start = r->out;
    for (size_t i = 0; i < text.size; i++) {
        uint8_t c = text.data[i];
        *r->out++ = (char)(lower && c >= 'A' && c <= 'Z' ? c + ('a' - 'A') : c);
    }
    *r->out++ = '\0';
    return start;
}

/* --- the first line --- */

/* Reduces an absolute target, "http://host/path" as sent to a proxy, to "/path". */
static struct bytes without_origin(struct bytes target)
{
    static const char scheme[] = "http://";
    size_t size = sizeof scheme - 1;
    if (!ascii_starts_with(target, scheme)) {
        return target;
    }
    const uint8_t *path = memchr(target.data + size, '/', target.size - size);
    size_t before = path == NULL ? target.size : (size_t)(path - target.data);
    return bytes_of(target.data + before, target.size - before);
}

static struct http_refusal take_target(struct reader *r, struct bytes target, struct http_head *h)
{
    if (ascii_is_visible(target)) {
        target = without_origin(target);
    }
    if (target.size == 0 || target.data[0] != '/' || !ascii_is_visible(target)) {
        return bad("the target is not a path");
    }
    struct bytes path;
    struct bytes query = target;
    if (!take_until(&query, '?', &path)) {
        path = target;
        query.size = 0;
    }
    h->path = put(r, path, false);
    size_t written = 0;
    if (!http_pairs_decode(query, r->out, &h->parameters, &written)) {
        return bad("the query has a broken escape");
    }
    r->out += written;
    return fine;
}

static struct http_refusal take_version(struct bytes version, struct http_head *h)
{
    if (bytes_equal(version, bytes_str("HTTP/1.1"))) {
        h->is_1_1 = true;
        h->keep_alive = true;
        return fine;
    }
    if (bytes_equal(version, bytes_str("HTTP/1.0"))) {
        return fine;
    }
    bool other = version.size > 5 && memcmp(version.data, "HTTP/", 5) == 0;
    return other ? refuse(HTTP_VERSION_NOT_SUPPORTED, "only HTTP/1.1 and HTTP/1.0 are supported")
                 : bad("the first line is not an HTTP request line");
}

static struct http_refusal take_first_line(struct reader *r, struct http_head *h)
{
    struct bytes line = take_line(r);
    struct bytes method;
    struct bytes target;
    if (!take_until(&line, ' ', &method) || !take_until(&line, ' ', &target) || !is_token(method) ||
        method.size > METHOD_SIZE_MAX) {
        return bad("the first line is not an HTTP request line");
    }
    h->method = put(r, method, false);
    struct http_refusal refusal = take_version(line, h);
    return refusal.status == 0 ? take_target(r, target, h) : refusal;
}

/* --- headers --- */

static struct http_refusal take_headers(struct reader *r, struct http_head *h)
{
    h->headers.first = r->out;
    for (;;) {
        struct bytes value = take_line(r);
        struct bytes name;
        if (value.size == 0) {
            return fine;
        }
        if (ascii_is_blank(value.data[0])) {
            return bad("a header is folded over two lines");
        }
        if (!take_until(&value, ':', &name) || !is_token(name) || !is_value(value)) {
            return bad("a line is not a header");
        }
        (void)put(r, name, true);
        (void)put(r, ascii_trim(value, ascii_is_blank), false);
        h->headers.count++;
    }
}

/* Whether a list such as "keep-alive, Upgrade" holds 'word'. */
static bool has_word(const char *list, const char *word)
{
    for (const char *p = list;; p++) {
        size_t size = strcspn(p, ",");
        struct bytes item = ascii_trim(bytes_of(p, size), ascii_is_blank);
        if (ascii_is_word(item, word)) {
            return true;
        }
        p += size;
        if (*p == '\0') {
            return false;
        }
    }
}

static bool parse_size(const char *text, uint64_t *out)
{
    return strlen(text) <= BODY_DIGITS_MAX && digits_read(bytes_str(text), UINT64_MAX, out);
}

/* Determines the body's framing. More than one length header is rejected, to prevent request
 * smuggling. */
static struct http_refusal judge_framing(struct http_head *h, bool is_old)
{
    const char *encoding = NULL;
    const char *length = NULL;
    size_t encodings = http_pairs_count(&h->headers, "transfer-encoding", &encoding);
    size_t lengths = http_pairs_count(&h->headers, "content-length", &length);
    if (encodings + lengths > 1 || (encodings == 1 && is_old)) {
        return bad("the body has more than one length");
    }
    if (encodings == 1) {
        h->framing = HTTP_CHUNKED;
        return strcasecmp(encoding, "chunked") == 0
                   ? fine
                   : refuse(HTTP_NOT_IMPLEMENTED,
                            "only the transfer encoding chunked is supported");
    }
    if (lengths == 1 && !parse_size(length, &h->body_size)) {
        return bad("Content-Length is not a size");
    }
    h->framing = h->body_size > 0 ? HTTP_SIZED : HTTP_NO_BODY;
    return fine;
}

static struct http_refusal judge_headers(struct http_head *h)
{
    const char *value = NULL;
    bool is_old = !h->is_1_1;
    size_t hosts = http_pairs_count(&h->headers, "host", &value);
    if (hosts > 1 || (hosts == 0 && !is_old)) {
        return bad("the request must have exactly one Host header");
    }
    const char *p = h->headers.first;
    for (size_t i = 0; i < h->headers.count; i++) {
        const char *name = p;
        value = p + strlen(p) + 1;
        p = value + strlen(value) + 1;
        if (strcmp(name, "connection") == 0 && has_word(value, "close")) {
            h->keep_alive = false;
        }
    }
    const char *expected = http_pairs_find(&h->headers, "expect");
    if (expected != NULL && !is_old) {
        if (strcasecmp(expected, "100-continue") != 0) {
            return refuse(HTTP_EXPECTATION_FAILED, "only Expect: 100-continue is supported");
        }
        h->wants_go = true;
    }
    return judge_framing(h, is_old);
}

struct http_refusal http_head_parse(struct bytes input, struct http_head *out)
{
    struct http_head h = {.text = mem_alloc(http_pairs_room(input.size))};
    struct reader r = {input, h.text};
    struct http_refusal refusal = take_first_line(&r, &h);
    if (refusal.status == 0) {
        refusal = take_headers(&r, &h);
    }
    if (refusal.status == 0) {
        refusal = judge_headers(&h);
    }
    CHECK((size_t)(r.out - h.text) <= http_pairs_room(input.size));
    if (refusal.status != 0) {
        http_head_deinit(&h);
        return refusal;
    }
    *out = h;
    return fine;
}

void http_head_deinit(struct http_head *h)
{
    mem_free(h->text);
    *h = (struct http_head){0};
}
