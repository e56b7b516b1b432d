/* SPDX-License-Identifier: Apache-2.0 */
/* Collects the pieces of large forwarded transactions on the leader, within a memory limit. */
#include "node/member/commit/member_upload.h"

#include "base/check.h"
#include "base/mem.h"

struct upload {
    struct upload *next;
    uint64_t peer;
    uint64_t token;
    uint64_t total;
    uint64_t moved_ms;
    struct buf bytes;
};

static void remove_upload(struct member_uploads *u, struct upload **link)
{
    struct upload *x = *link;
    CHECK(u->size >= x->total);
    u->size -= x->total;
    *link = x->next;
    buf_deinit(&x->bytes);
    mem_free(x);
}

enum upload_verdict member_uploads_add(struct member_uploads *u, const struct upload_piece *piece,
                                       uint64_t now_ms, struct buf *whole)
{
    struct upload **link = &u->first;
    while (*link != NULL && ((*link)->peer != piece->peer || (*link)->token != piece->token)) {
        link = &(*link)->next;
    }
    if (*link == NULL && piece->offset > 0) {
        return UPLOAD_UNKNOWN;
    }
    if (*link == NULL) {
        if (piece->total > MEMBER_UPLOADS_SIZE_MAX - u->size) {
            return UPLOAD_FULL;
        }
        *link = mem_zalloc(sizeof **link);
        **link = (struct upload){.peer = piece->peer, .token = piece->token, .total = piece->total};
        u->size += piece->total;
        /* Allocate once, because growing would copy the data. */
        buf_reserve(&(*link)->bytes, (size_t)piece->total);
    }
    struct upload *x = *link;
    if (piece->offset < x->bytes.size) {
        return UPLOAD_REPEATED;
    }
    if (piece->offset > x->bytes.size || piece->data.size == 0 ||
        piece->data.size > x->total - x->bytes.size) {
        remove_upload(u, link);
        return UPLOAD_UNKNOWN;
    }
    buf_put_bytes(&x->bytes, piece->data);
    x->moved_ms = now_ms;
    if (x->bytes.size < x->total) {
        return UPLOAD_MORE;
    }
    *whole = x->bytes;
    x->bytes = (struct buf){0};
    remove_upload(u, link);
    return UPLOAD_WHOLE;
}

void member_uploads_drop(struct member_uploads *u, uint64_t peer, uint64_t now_ms)
{
    struct upload **link = &u->first;
    while (*link != NULL) {
        if ((*link)->peer == peer || now_ms >= (*link)->moved_ms + MEMBER_UPLOAD_IDLE_MS) {
            remove_upload(u, link);
        } else {
            link = &(*link)->next;
        }
    }
}

void member_uploads_close(struct member_uploads *u)
{
    member_uploads_drop(u, 0, UINT64_MAX);
    CHECK(u->size == 0);
}
