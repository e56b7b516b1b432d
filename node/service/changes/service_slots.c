/* SPDX-License-Identifier: Apache-2.0 */
/* The methods of tidemark.v1.Changes that manage replication slots, and the slots' metrics. */
#include <stdio.h>

#include "node/member/commit/member_streams.h"
#include "node/service/metrics_text.h"
#include "node/service/service_internal.h"
#include "proto/tidemark/v1/changes.fields.h"
#include "proto/wire_message.h"
#include "tsdb/access/access.h"
#include "tsdb/changes/change_log.h"

/* Returns a copy of the replication slots, which the caller frees. It is never NULL. */
static struct slots *copy_slots(const struct member *m)
{
    struct slots *slots = member_tsdb(m) != NULL ? change_log_slots(member_tsdb(m)) : NULL;
    return slots != NULL ? slots : mem_zalloc(sizeof *slots);
}

/* --- CreateSlot, AdvanceSlot, DropSlot --- */

static void done_change(struct member_request *r, const struct member_reply *reply)
{
    struct call *c = (struct call *)r;
    if (!call_take_reply(c, reply)) {
        return;
    }
    struct buf response = {0};
    wire_put_uint(&response, PB_SLOT_RESPONSE_CONFIRMED_LSN, reply->result.rows);
    call_reply(c, buf_bytes(&response));
    buf_deinit(&response);
}

/* Reads a CreateSlot, AdvanceSlot or DropSlot request. They share the field number of the slot's
 * name, and the other fields depend on the action. */
static bool read_request(struct bytes message, struct slot_change *change)
{
    const struct wire_target fields[] = {
        wire_to_bytes(PB_CREATE_SLOT_REQUEST_SLOT, &change->name),
        wire_to_bytes(change->action == SLOT_CREATE ? PB_CREATE_SLOT_REQUEST_PLUGIN : 0,
                      &change->plugin),
        wire_to_uint(change->action == SLOT_ADVANCE ? PB_ADVANCE_SLOT_REQUEST_LSN : 0,
                     &change->lsn),
    };
    return WIRE_READ(message, fields);
}

static void change_slot(struct grpc_call *grpc, struct bytes message, struct service *s,
                        unsigned variant)
{
    struct slot_change change = {.action = (enum slot_action)variant};
    if (!read_request(message, &change)) {
        grpc_call_finish(grpc, GRPC_INVALID_ARGUMENT, "not a valid message");
        return;
    }
    struct buf body = {0};
    struct err e;
    slot_change_put(&body, &change);
    if (slot_change_read(buf_bytes(&body), &change, &e) != ERR_OK) {
        grpc_call_finish(grpc, GRPC_INVALID_ARGUMENT, e.text);
    } else {
        struct command command = {.kind = COMMAND_SLOT, .body = buf_bytes(&body)};
        member_propose(s->member, &command, &call_begin_plain(s, grpc, done_change)->request);
    }
    buf_deinit(&body);
}

/* --- ListSlots --- */

static void done_list(struct member_request *r, const struct member_reply *reply)
{
    struct call *c = (struct call *)r;
    if (!call_take_reply(c, reply)) {
        return;
    }
    if (member_tsdb(c->member) == NULL) {
        call_fail(c, ERR_UNAVAILABLE, "this node is installing a snapshot from a peer", NULL);
        return;
    }
    struct slots *slots = copy_slots(c->member);
    struct buf response = {0};
    for (size_t i = 0; i < slots->count; i++) {
        const struct replication_slot *slot = &slots->items[i];
        size_t mark = wire_begin(&response, PB_LIST_SLOTS_RESPONSE_SLOTS);
        wire_put_str(&response, PB_SLOT_NAME, slot->name);
        wire_put_str(&response, PB_SLOT_PLUGIN, slot_plugin_name(slot->plugin));
        wire_put_uint(&response, PB_SLOT_CONFIRMED_LSN, slot->confirmed_lsn);
        wire_put_uint(&response, PB_SLOT_RETAINED_BYTES, slots_retained_size(slots, slot));
        wire_put_uint(&response, PB_SLOT_LOST, slot->lost_lsn != 0);
        wire_put_uint(&response, PB_SLOT_ACTIVE, member_streams_count(c->member, slot->name) > 0);
        wire_end(&response, mark);
    }
    call_reply(c, buf_bytes(&response));
    buf_deinit(&response);
    mem_free(slots);
}

static void on_list(struct grpc_call *grpc, struct bytes message, void *context)
{
    struct service *s = context;
    (void)message;
    member_read(s->member, false, 0, &call_begin_plain(s, grpc, done_list)->request);
}

const struct service_method service_slots_methods[] = {
    {"/tidemark.v1.Changes/CreateSlot", .serve_variant = change_slot, .variant = SLOT_CREATE},
    {"/tidemark.v1.Changes/AdvanceSlot", .serve_variant = change_slot, .variant = SLOT_ADVANCE},
    {"/tidemark.v1.Changes/DropSlot", .serve_variant = change_slot, .variant = SLOT_DROP},
    {"/tidemark.v1.Changes/ListSlots", .serve = on_list},
    {0},
};

/* --- metrics --- */

void service_slots_metrics(const struct service *s, struct actor reader, struct buf *out)
{
    static const struct {
        const char *name;
        const char *help;
    } families[] = {
        {"tidemark_slot_retained_bytes", "Changes retained until the slot's reader confirms them."},
        {"tidemark_slot_confirmed_index", "The log index up to which a slot is confirmed."},
    };
    metrics_text_family(out, "tidemark_change_streams", METRICS_GAUGE,
                        "Change streams that this node serves.");
    metrics_text_uint(out, "tidemark_change_streams", (struct metrics_label){0},
                      member_streams_count(s->member, NULL));
    struct slots *slots = copy_slots(s->member);
    uint64_t lost = 0;
    for (size_t i = 0; i < slots->count; i++) {
        lost += slots->items[i].lost_lsn != 0 ? 1 : 0;
    }
    metrics_text_family(out, "tidemark_slots_lost", METRICS_GAUGE,
                        "Replication slots that have lost changes.");
    metrics_text_uint(out, "tidemark_slots_lost", (struct metrics_label){0}, lost);
    struct access *a = member_access(s->member);
    bool names_slots = slots->count > 0 && a != NULL && access_is_admin(a, reader);
    access_unref(a);
    for (size_t f = 0; names_slots && f < sizeof families / sizeof families[0]; f++) {
        metrics_text_family(out, families[f].name, METRICS_GAUGE, families[f].help);
        for (size_t i = 0; i < slots->count; i++) {
            const struct replication_slot *slot = &slots->items[i];
            const uint64_t values[] = {slots_retained_size(slots, slot), slot->confirmed_lsn};
            metrics_text_uint(out, families[f].name, (struct metrics_label){"slot", slot->name},
                              values[f]);
        }
    }
    mem_free(slots);
}
