/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes and decodes the Hello and Welcome messages of the peer handshake. */
#include "rpc/peer_hello.h"

#include <string.h>

#include "base/check.h"
#include "proto/wire_message.h"

void peer_hello_encode(const struct peer_hello *h, struct buf *out)
{
    CHECK(h->directory_id != 0);
    wire_put_uint(out, 1, h->protocol);
    wire_put_fixed64(out, 2, h->cluster_id);
    wire_put_fixed64(out, 3, h->directory_id);
    wire_put_uint(out, 4, h->start_counter);
    wire_put_fixed64(out, 5, h->nonce);
    wire_put_str(out, 6, h->name);
    wire_put_str(out, 7, h->peer_address);
    wire_put_str(out, 8, h->client_address);
    wire_put_fixed64(out, 9, h->known_nonce);
    wire_put_str(out, 10, h->version);
    wire_put_uint(out, 11, h->known_counter);
    wire_put_uint(out, 12, h->cluster_version_min);
    wire_put_uint(out, 13, h->cluster_version_max);
    succession_notice_put(out, 14, &h->notice);
    wire_put_uint(out, 20, h->is_asking ? 1 : 0);
}

enum err_code peer_hello_decode(struct bytes b, struct peer_hello *out, struct err *e)
{
    *out = (struct peer_hello){0};
    struct bytes notice = {0};
    const struct wire_target fields[] = {
        wire_to_uint32(1, &out->protocol),
        wire_to_fixed64(2, &out->cluster_id),
        wire_to_fixed64(3, &out->directory_id),
        wire_to_uint(4, &out->start_counter),
        wire_to_fixed64(5, &out->nonce),
        wire_to_str(6, out->name, sizeof out->name),
        wire_to_str(7, out->peer_address, sizeof out->peer_address),
        wire_to_str(8, out->client_address, sizeof out->client_address),
        wire_to_fixed64(9, &out->known_nonce),
        wire_to_str(10, out->version, sizeof out->version),
        wire_to_uint(11, &out->known_counter),
        wire_to_uint32(12, &out->cluster_version_min),
        wire_to_uint32(13, &out->cluster_version_max),
        wire_to_bytes(14, &notice),
        wire_to_bool(20, &out->is_asking),
    };
    /* Unknown fields, which later versions may add, are ignored. */
    if (!WIRE_READ(b, fields) || !succession_notice_read(notice, &out->notice)) {
        return err_set(e, ERR_CORRUPT, "not a Hello");
    }
    if (out->directory_id == 0) {
        return err_set(e, ERR_CORRUPT, "a Hello without a directory id");
    }
    return ERR_OK;
}

void peer_welcome_encode(const struct peer_welcome *w, struct buf *out)
{
    wire_put_uint(out, 1, w->accepted ? 1 : 0);
    wire_put_str(out, 2, w->refusal.reason);
    if (w->has_hello) {
        size_t mark = wire_begin(out, 3);
        peer_hello_encode(&w->hello, out);
        wire_end(out, mark);
    }
    wire_put_uint(out, 4, w->ask_nonce_of);
    wire_put_uint(out, 5, w->refusal.removed ? 1 : 0);
    wire_put_uint(out, 6, w->refusal.rolled_back ? 1 : 0);
    wire_put_uint(out, 7, w->refusal.seen_counter);
    wire_put_fixed64(out, 8, w->refusal.seen_nonce);
    wire_put_fixed64(out, 9, w->refusal.directory_id);
    wire_put_uint(out, 10, w->refusal.start_counter);
    wire_put_fixed64(out, 11, w->refusal.nonce);
    wire_put_uint(out, 12, w->duplicate ? 1 : 0);
    wire_put_uint(out, 13, w->refusal.unproven ? 1 : 0);
    succession_notice_put(out, 14, &w->refusal.notice);
    wire_put_uint(out, 20, w->refusal.foreign ? 1 : 0);
}

/* Copies the reason text. A long text is truncated, and never makes the message invalid. */
static void read_reason(struct bytes text, struct peer_refusal *r)
{
    size_t size = text.size < sizeof r->reason - 1 ? text.size : sizeof r->reason - 1;
    for (size_t i = 0; i < size; i++) {
        r->reason[i] = (char)(text.data[i] == 0 ? (uint8_t)'?' : text.data[i]);
    }
    r->reason[size] = '\0';
}

static enum err_code read_welcome_field(struct cursor *c, const struct wire_field *f,
                                        struct peer_welcome *w, struct err *e)
{
    switch (f->number) {
    case 1:
        w->accepted = wire_bool(c, f);
        break;
    case 2:
        read_reason(wire_bytes(c, f), &w->refusal);
        break;
    case 3:
        w->has_hello = true;
        return peer_hello_decode(wire_bytes(c, f), &w->hello, e);
    case 4:
        w->ask_nonce_of = wire_uint(c, f);
        break;
    case 5:
        w->refusal.removed = wire_bool(c, f);
        break;
    case 6:
        w->refusal.rolled_back = wire_bool(c, f);
        break;
    case 7:
        w->refusal.seen_counter = wire_uint(c, f);
        break;
    case 8:
        w->refusal.seen_nonce = wire_fixed64(c, f);
        break;
    case 9:
        w->refusal.directory_id = wire_fixed64(c, f);
        break;
    case 10:
        w->refusal.start_counter = wire_uint(c, f);
        break;
    case 11:
        w->refusal.nonce = wire_fixed64(c, f);
        break;
    case 12:
        w->duplicate = wire_bool(c, f);
        break;
    case 13:
        w->refusal.unproven = wire_bool(c, f);
        break;
    case 14:
        if (!succession_notice_read(wire_bytes(c, f), &w->refusal.notice)) {
            c->bad = true;
        }
        break;
    case 20:
        w->refusal.foreign = wire_bool(c, f);
        break;
    default:
        break; /* ignore fields of later versions */
    }
    return ERR_OK;
}

enum err_code peer_welcome_decode(struct bytes b, struct peer_welcome *out, struct err *e)
{
    struct cursor c = cursor_of(b);
    struct wire_field f;
    *out = (struct peer_welcome){0};
    while (wire_next(&c, &f)) {
        enum err_code code = read_welcome_field(&c, &f, out, e);
        if (code != ERR_OK) {
            return code;
        }
    }
    if (c.bad || (out->accepted && out->ask_nonce_of != 0)) {
        return err_set(e, ERR_CORRUPT, "not a Welcome");
    }
    return ERR_OK;
}
