/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes and decodes HOLD_CLOCK and ACCEPT_CLOCK. */
#include "proto/clock_change.h"

#include "proto/command.h"

bool clock_change_of_entry(struct bytes entry, struct clock_change *out)
{
    if (entry.size == 0 ||
        (entry.data[0] != COMMAND_HOLD_CLOCK && entry.data[0] != COMMAND_ACCEPT_CLOCK)) {
        return false;
    }
    struct cursor in = cursor_of(entry);
    struct command command;
    *out = (struct clock_change){.accepts = entry.data[0] == COMMAND_ACCEPT_CLOCK};
    return command_next(&in, &command, NULL) == ERR_OK &&
           (out->accepts || clock_change_read_hold(command.body, &out->ahead_ms));
}

bool clock_change_read_hold(struct bytes body, uint64_t *ahead_ms)
{
    struct cursor in = cursor_of(body);
    *ahead_ms = cursor_varint(&in);
    return cursor_done(&in) && *ahead_ms <= INT64_MAX / 1000;
}

void clock_change_put_range(struct buf *body, const struct empty_range *r)
{
    buf_put_varint(body, r->view_id);
    buf_put_varint(body, r->index);
    buf_put_u64(body, (uint64_t)r->frozen);
    buf_put_u64(body, (uint64_t)r->stored_end);
}

bool clock_change_next_range(struct cursor *in, struct empty_range *out)
{
    if (in->size == 0) {
        return false;
    }
    out->view_id = cursor_varint(in);
    out->index = cursor_varint(in);
    out->frozen = (int64_t)cursor_u64(in);
    out->stored_end = (int64_t)cursor_u64(in);
    return !in->bad;
}
