/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes and decodes the body of the ROLLUP log command, which changes the buckets of a
 * materialized view. */
#include "proto/rollup_change.h"

#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/wire_message.h"

void rollup_change_put(struct buf *body, const struct rollup_change *change)
{
    wire_put_bytes(body, PB_ROLLUP_CHANGE_DATABASE, change->database);
    wire_put_bytes(body, PB_ROLLUP_CHANGE_VIEW, change->view);
    wire_put_fixed64(body, PB_ROLLUP_CHANGE_VIEW_ID, change->view_id);
    wire_put_uint(body, PB_ROLLUP_CHANGE_ACTION, change->action);
    wire_put_fixed64(body, PB_ROLLUP_CHANGE_FIRST, (uint64_t)change->first);
    wire_put_fixed64(body, PB_ROLLUP_CHANGE_LAST, (uint64_t)change->last);
    wire_put_uint(body, PB_ROLLUP_CHANGE_TIME_MS, change->time_ms);
    wire_put_uint(body, PB_ROLLUP_CHANGE_INDEX, change->index);
}

void rollup_change_put_key(struct buf *body, struct bytes key)
{
    wire_put_item(body, PB_ROLLUP_CHANGE_KEYS, key);
}

void rollup_change_put_record(struct buf *body, struct bytes record)
{
    wire_put_item(body, PB_ROLLUP_CHANGE_RECORDS, record);
}

enum err_code rollup_change_read(struct bytes body, struct rollup_change *out, struct err *e)
{
    memset(out, 0, sizeof *out);
    uint64_t action = 0;
    size_t item_count = 0;
    const struct wire_target fields[] = {
        wire_to_bytes(PB_ROLLUP_CHANGE_DATABASE, &out->database),
        wire_to_bytes(PB_ROLLUP_CHANGE_VIEW, &out->view),
        wire_to_fixed64(PB_ROLLUP_CHANGE_VIEW_ID, &out->view_id),
        wire_to_uint(PB_ROLLUP_CHANGE_ACTION, &action),
        wire_to_sfixed64(PB_ROLLUP_CHANGE_FIRST, &out->first),
        wire_to_sfixed64(PB_ROLLUP_CHANGE_LAST, &out->last),
        wire_to_uint(PB_ROLLUP_CHANGE_TIME_MS, &out->time_ms),
        wire_to_uint(PB_ROLLUP_CHANGE_INDEX, &out->index),
        wire_to_count(PB_ROLLUP_CHANGE_KEYS, &item_count),
        wire_to_count(PB_ROLLUP_CHANGE_RECORDS, &item_count),
    };
    if (!WIRE_READ_STRICT(body, fields) || action < ROLLUP_AWAIT || action > ROLLUP_ABSORB_COPIES ||
        (out->index != 0 && action != ROLLUP_UNFREEZE)) {
        return err_set(e, ERR_INVALID, "the change of a materialized view is malformed");
    }
    out->action = (enum rollup_action)action;
    return ERR_OK;
}

static bool next_item(struct cursor *body, uint32_t number, struct bytes *item)
{
    struct wire_field f;
    while (wire_next(body, &f)) {
        if (f.number == number) {
            *item = wire_bytes(body, &f);
            return true;
        }
    }
    return false;
}

bool rollup_change_next_key(struct cursor *body, struct bytes *key)
{
    return next_item(body, PB_ROLLUP_CHANGE_KEYS, key);
}

static bool next_record(struct cursor *body, bool is_gap, struct bytes *record)
{
    while (next_item(body, PB_ROLLUP_CHANGE_RECORDS, record)) {
        if (rollup_record_is_gap(*record) == is_gap) {
            return true;
        }
    }
    return false;
}

bool rollup_change_next_record(struct cursor *body, struct bytes *record)
{
    return next_record(body, false, record);
}

bool rollup_change_next_gap(struct cursor *body, struct bytes *record)
{
    return next_record(body, true, record);
}
