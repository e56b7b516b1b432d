/* SPDX-License-Identifier: Apache-2.0 */
/* Go-back-N retransmission with cumulative acknowledgements. Data after a gap is discarded. */
#include "locks/lock_stream.h"

enum { KEPT_SIZE_MAX = 64 * 1024 }; /* a larger buffer is freed when it becomes empty */

void lock_stream_deinit(struct lock_stream *s)
{
    buf_deinit(&s->out);
    buf_deinit(&s->in);
    *s = (struct lock_stream){0};
}

static void drop_front(struct buf *b, size_t size)
{
    if (size == b->size && b->capacity > KEPT_SIZE_MAX) {
        buf_deinit(b);
    } else if (size > 0) {
        b->size -= size;
        memmove(b->data, b->data + size, b->size);
    }
}

bool lock_stream_receive(struct lock_stream *s, const struct lock_message *message, uint64_t now_ms)
{
    if (message->received > s->acknowledged + s->out.size) {
        return false;
    }
    if (message->received > s->acknowledged) {
        drop_front(&s->out, (size_t)(message->received - s->acknowledged));
        s->acknowledged = message->received;
        s->sent = s->sent > s->acknowledged ? s->sent : s->acknowledged;
        s->resend_ms = now_ms + LOCK_STREAM_RESEND_MS;
    }
    struct bytes data = message->data;
    if (data.size == 0 || message->offset > s->received) {
        return true;
    }
    uint64_t known = s->received - message->offset;
    s->repeat_seen |= known > 0;
    if (known < data.size) {
        buf_put(&s->in, data.data + known, data.size - (size_t)known);
        s->received = message->offset + data.size;
    }
    return true;
}

enum lock_stream_input lock_stream_next(struct lock_stream *s, struct lock_record *out)
{
    size_t left = s->in.size - s->in_taken;
    size_t size = left >= LOCK_RECORD_HEAD_SIZE ? bytes_get_u32(s->in.data + s->in_taken) : 0;
    if (size > LOCK_RECORD_SIZE_MAX) {
        return LOCK_STREAM_MALFORMED;
    }
    if (left < LOCK_RECORD_HEAD_SIZE + size) {
        drop_front(&s->in, s->in_taken);
        s->in_taken = 0;
        return LOCK_STREAM_EMPTY;
    }
    struct bytes record = bytes_of(s->in.data + s->in_taken + LOCK_RECORD_HEAD_SIZE, size);
    s->in_taken += LOCK_RECORD_HEAD_SIZE + size;
    return lock_record_read(record, out) ? LOCK_STREAM_RECORD : LOCK_STREAM_MALFORMED;
}

bool lock_stream_fill(struct lock_stream *s, struct lock_message *message, uint64_t now_ms)
{
    if (now_ms >= lock_stream_deadline_ms(s)) {
        lock_stream_rewind(s);
    }
    size_t start = (size_t)(s->sent - s->acknowledged);
    size_t size = start < LOCK_STREAM_WINDOW_SIZE ? s->out.size - start : 0;
    size = size < LOCK_STREAM_PIECE_SIZE ? size : LOCK_STREAM_PIECE_SIZE;
    message->received = s->received;
    message->offset = s->sent;
    message->data = size > 0 ? bytes_of(s->out.data + start, size) : (struct bytes){0};
    if (size == 0 && !s->repeat_seen && s->received - s->received_told < LOCK_STREAM_PIECE_SIZE) {
        return false;
    }
    if (start == 0) {
        s->resend_ms = now_ms + LOCK_STREAM_RESEND_MS;
    }
    s->sent += size;
    s->received_told = s->received;
    s->repeat_seen = false;
    return true;
}

void lock_stream_rewind(struct lock_stream *s)
{
    s->sent = s->acknowledged;
}

uint64_t lock_stream_deadline_ms(const struct lock_stream *s)
{
    return s->sent > s->acknowledged ? s->resend_ms : UINT64_MAX;
}
