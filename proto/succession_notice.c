/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes and decodes the notice of a succession. */
#include "proto/succession_notice.h"

#include "proto/tidemark/peer/v1/peer.fields.h"
#include "proto/wire.h"

bool succession_ids_have(const struct succession_ids *ids, uint64_t id)
{
    for (size_t i = 0; i < ids->count; i++) {
        if (ids->items[i] == id) {
            return true;
        }
    }
    return false;
}

void succession_ids_add(struct succession_ids *ids, uint64_t id)
{
    if (id != 0 && ids->count < SUCCESSION_IDS_MAX && !succession_ids_have(ids, id)) {
        ids->items[ids->count++] = id;
    }
}

static void put_ids(struct buf *out, uint32_t field, const struct succession_ids *ids)
{
    for (size_t i = 0; i < ids->count; i++) {
        wire_put_fixed64(out, field, ids->items[i]);
    }
}

void succession_notice_put(struct buf *out, uint32_t field, const struct succession_notice *n)
{
    if (n->cluster_id == 0 && n->replaced.count == 0) {
        return;
    }
    size_t mark = wire_begin(out, field);
    wire_put_fixed64(out, PB_SUCCESSION_NOTICE_CLUSTER_ID, n->cluster_id);
    put_ids(out, PB_SUCCESSION_NOTICE_REPLACED, &n->replaced);
    put_ids(out, PB_SUCCESSION_NOTICE_SURVIVORS, &n->survivors);
    wire_put_str(out, PB_SUCCESSION_NOTICE_SEED_ADDRESS, n->seed_address);
    wire_end(out, mark);
}

bool succession_notice_read(struct bytes message, struct succession_notice *out)
{
    struct cursor c = cursor_of(message);
    struct wire_field f;
    *out = (struct succession_notice){0};
    while (wire_next(&c, &f)) {
        if (f.number == PB_SUCCESSION_NOTICE_CLUSTER_ID) {
            out->cluster_id = wire_fixed64(&c, &f);
        } else if (f.number == PB_SUCCESSION_NOTICE_REPLACED) {
            succession_ids_add(&out->replaced, wire_fixed64(&c, &f));
        } else if (f.number == PB_SUCCESSION_NOTICE_SURVIVORS) {
            succession_ids_add(&out->survivors, wire_fixed64(&c, &f));
        } else if (f.number == PB_SUCCESSION_NOTICE_SEED_ADDRESS) {
            wire_str(&c, &f, out->seed_address, sizeof out->seed_address);
        }
    }
    return !c.bad && (message.size == 0 || out->replaced.count > 0);
}
