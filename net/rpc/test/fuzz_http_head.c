/* SPDX-License-Identifier: Apache-2.0 */
/* Requests from arbitrary bytes: what is read of them, head and body, does not depend
 * on how they are cut.
 *
 * The first byte is the size of a piece. */
#include "base/check.h"
#include "proto/ingest/gunzip.h"
#include "rpc/byte_queue.h"
#include "rpc/http_body.h"
#include "rpc/http_head.h"

enum { BODY_SIZE_MAX = 10000 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct outcome {
    enum http_status refused;
    unsigned heads;
    uint32_t sum; /* of all texts and bodies */
    bool over;
};

struct reader {
    struct byte_queue in;
    size_t line;
    struct http_body body; /* DONE: a head is next */
    struct gunzip *gunzip;
    struct buf unpacked;
    struct outcome o;
};

static void add(struct outcome *o, const void *data, size_t size)
{
    const uint8_t *p = data;
    for (size_t i = 0; i < size; i++) {
        o->sum = o->sum * 31 + p[i];
    }
}

static void add_pairs(struct outcome *o, const struct http_pairs *pairs)
{
    const char *p = pairs->first;
    for (size_t i = 0; i < 2 * pairs->count; i++) {
        add(o, p, strlen(p) + 1);
        p += strlen(p) + 1;
    }
}

static bool read_head(struct reader *r)
{
    struct bytes input = byte_queue_view(&r->in);
    size_t size = 0;
    struct http_head h;
    if (input.size == 0) {
        return false;
    }
    struct http_refusal refusal = http_head_find(input, &r->line, &size);
    if (refusal.status == 0 && size == 0) {
        return false;
    }
    if (refusal.status == 0) {
        refusal = http_head_parse(bytes_of(input.data, size), &h);
    }
    if (refusal.status != 0) {
        r->o.refused = refusal.status;
        r->o.over = true;
        return false;
    }
    CHECK(h.path[0] == '/');
    add(&r->o, h.method, strlen(h.method));
    add(&r->o, h.path, strlen(h.path));
    add_pairs(&r->o, &h.parameters);
    add_pairs(&r->o, &h.headers);
    r->body = http_body_begin(&h);
    r->o.heads++;
    r->line = 0;
    byte_queue_drop(&r->in, size);
    if (h.framing != HTTP_NO_BODY && http_pairs_find(&h.headers, "content-encoding") != NULL) {
        r->gunzip = gunzip_open();
    }
    http_head_deinit(&h);
    return true;
}

static bool read_body(struct reader *r)
{
    struct bytes piece;
    size_t used = http_body_take(&r->body, byte_queue_view(&r->in), &piece);
    add(&r->o, piece.data, piece.size);
    if (r->gunzip != NULL && gunzip_take(r->gunzip, piece, BODY_SIZE_MAX, &r->unpacked) != ERR_OK) {
        r->o.over = true;
    }
    CHECK(r->unpacked.size <= BODY_SIZE_MAX + 1);
    byte_queue_drop(&r->in, used);
    if (r->body.state == HTTP_BODY_BAD) {
        r->o.refused = HTTP_BAD_REQUEST;
        r->o.over = true;
    }
    if (r->body.state == HTTP_BODY_DONE) {
        gunzip_close(r->gunzip);
        r->gunzip = NULL;
        buf_reset(&r->unpacked);
    }
    return used > 0 && !r->o.over;
}

static struct outcome run(const uint8_t *data, size_t size, size_t piece)
{
    struct reader r = {.body = {.state = HTTP_BODY_DONE}};
    for (size_t at = 0; at < size && !r.o.over; at += piece) {
        byte_queue_push(&r.in, bytes_of(data + at, size - at < piece ? size - at : piece));
        bool more = true;
        while (more) {
            more = r.body.state == HTTP_BODY_DONE ? read_head(&r) : read_body(&r);
        }
    }
    gunzip_close(r.gunzip);
    buf_deinit(&r.unpacked);
    byte_queue_deinit(&r.in);
    return r.o;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < 2) {
        return 0;
    }
    struct outcome whole = run(data + 1, size - 1, size);
    struct outcome pieces = run(data + 1, size - 1, (size_t)data[0] + 1);
    CHECK(whole.heads == pieces.heads);
    CHECK(whole.over == pieces.over);
    CHECK(whole.refused == pieces.refused);
    CHECK(whole.over || whole.sum == pieces.sum);
    return 0;
}
