/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes, decodes and validates the messages and records of the lock protocol. */
#include "locks/lock_wire.h"

#include "base/check.h"

void lock_message_put(struct buf *out, const struct lock_message *message)
{
    buf_put_u8(out, (uint8_t)message->kind);
    buf_put_varint(out, message->token);
    buf_put_varint(out, message->lease);
    buf_put_varint(out, message->stamp_ms);
    buf_put_varint(out, message->timeout_ms);
    buf_put_varint(out, message->received);
    buf_put_varint(out, message->offset);
    buf_put_bytes(out, message->data);
}

bool lock_message_read(struct bytes in, struct lock_message *out)
{
    struct cursor c = cursor_of(in);
    uint8_t kind = cursor_u8(&c);
    if (kind < LOCK_MESSAGE_CALL || kind > LOCK_MESSAGE_LISTING) {
        return false;
    }
    out->kind = (enum lock_message_kind)kind;
    out->token = cursor_varint(&c);
    out->lease = cursor_varint(&c);
    out->stamp_ms = cursor_varint(&c);
    out->timeout_ms = cursor_varint(&c);
    out->received = cursor_varint(&c);
    out->offset = cursor_varint(&c);
    out->data = cursor_take(&c, c.size);
    return !c.bad && out->timeout_ms <= UINT32_MAX;
}

void lock_record_put(struct buf *out, const struct lock_record *record, const struct lock *locks,
                     size_t count)
{
    CHECK(count <= LOCK_LIMIT_REQUEST);
    size_t start = out->size;
    buf_put_u32(out, 0);
    buf_put_u8(out, (uint8_t)record->kind);
    buf_put_u8(out, record->code);
    buf_put_varint(out, record->session);
    buf_put_varint(out, record->token);
    buf_put_varint(out, record->position);
    buf_put_varint(out, record->index);
    buf_put_bytes(out, record->rest);
    for (size_t i = 0; i < count; i++) {
        lock_put(out, locks[i]);
    }
    bytes_put_u32(out->data + start, (uint32_t)(out->size - start - LOCK_RECORD_HEAD_SIZE));
}

static bool are_locks(struct bytes rest)
{
    struct cursor c = cursor_of(rest);
    while (c.size > 0 && !c.bad) {
        (void)lock_read(&c);
    }
    return !c.bad && rest.size / LOCK_ENCODED_SIZE <= LOCK_LIMIT_REQUEST;
}

bool lock_record_read(struct bytes in, struct lock_record *out)
{
    struct cursor c = cursor_of(in);
    uint8_t kind = cursor_u8(&c);
    if (kind < LOCK_RECORD_ACQUIRE || kind > LOCK_RECORD_CLAIMED) {
        return false;
    }
    out->kind = (enum lock_record_kind)kind;
    out->code = cursor_u8(&c);
    uint64_t session = cursor_varint(&c);
    out->session = (uint32_t)session;
    out->token = cursor_varint(&c);
    out->position = cursor_varint(&c);
    out->index = cursor_varint(&c);
    out->rest = cursor_take(&c, c.size);
    if (c.bad || session > UINT32_MAX) {
        return false;
    }
    return kind == LOCK_RECORD_ANSWER ? out->code <= LOCK_FULL
                                      : out->code <= LOCK_SKIP && are_locks(out->rest);
}
