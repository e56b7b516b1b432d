/* SPDX-License-Identifier: Apache-2.0 */
/* Builds, encodes and decodes the tiering reports that members exchange. */
#include "node/member/tier/tier_report.h"

#include <stdio.h>

#include "base/mem.h"
#include "proto/tidemark/peer/v1/peer.fields.h"
#include "proto/wire.h"
#include "tsdb/tier/tier_steps.h"

struct tier_object tier_object_of(const struct part *cold)
{
    return (struct tier_object){tier_place_of(part_info(cold)), *part_location(cold),
                                part_info(cold)->size};
}

void tier_notes_add(struct tier_notes *n, const struct tier_object *object, unsigned facts)
{
    if (n->count < TIER_NOTES_MAX) {
        n->items = mem_grow(n->items, &n->capacity, n->count + 1, sizeof *n->items);
        n->items[n->count++] = (struct tier_note){*object, facts};
    }
}

unsigned tier_notes_facts(const struct tier_notes *n, const struct cold_key *key)
{
    for (size_t i = 0; i < n->count; i++) {
        if (cold_key_equal(&n->items[i].object.location.key, key)) {
            return n->items[i].facts;
        }
    }
    return 0;
}

bool tier_cause_is_firm(enum tier_cause cause)
{
    return cause == TIER_NO_STORE || cause == TIER_OTHER_STORE || cause == TIER_FOREIGN_CLAIM;
}

void tier_block(struct tier_blocker *b, enum tier_cause cause, const char *node, const char *format,
                ...)
{
    if (b->cause != TIER_UNBLOCKED) {
        return;
    }
    b->cause = cause;
    (void)snprintf(b->node, sizeof b->node, "%s", node);
    va_list args;
    va_start(args, format);
    (void)vsnprintf(b->text, sizeof b->text, format, args);
    va_end(args);
}

void tier_report_clear(struct tier_report *r)
{
    *r = (struct tier_report){.notes = r->notes, .orders = r->orders};
    r->notes.count = 0;
    r->orders.count = 0;
}

void tier_report_deinit(struct tier_report *r)
{
    mem_free(r->notes.items);
    mem_free(r->orders.items);
    *r = (struct tier_report){0};
}

/* --- encoding --- */

static void put_notes(struct buf *out, uint32_t field, const struct tier_notes *n)
{
    struct buf object = {0};
    struct buf note = {0};
    for (size_t i = 0; i < n->count; i++) {
        buf_reset(&object);
        tier_place_encode(&n->items[i].object.place, &object);
        cold_location_encode(&n->items[i].object.location, &object);
        buf_put_varint(&object, n->items[i].object.size);
        buf_reset(&note);
        wire_put_bytes(&note, PB_TIER_NOTE_OBJECT, buf_bytes(&object));
        wire_put_uint(&note, PB_TIER_NOTE_FACTS, n->items[i].facts);
        wire_put_item(out, field, buf_bytes(&note));
    }
    buf_deinit(&object);
    buf_deinit(&note);
}

static void put_blocker(struct buf *out, uint32_t field, const struct tier_blocker *b)
{
    struct buf blocker = {0};
    wire_put_uint(&blocker, PB_TIER_BLOCKER_CAUSE, b->cause);
    wire_put_str(&blocker, PB_TIER_BLOCKER_NODE, b->node);
    wire_put_str(&blocker, PB_TIER_BLOCKER_TEXT, b->text);
    wire_put_item(out, field, buf_bytes(&blocker));
    buf_deinit(&blocker);
}

void tier_report_encode(const struct tier_report *r, struct buf *out)
{
    wire_put_fixed64(out, PB_TIER_REPORT_STORE, r->store);
    wire_put_uint(out, PB_TIER_REPORT_NEEDED_INDEX, r->needed_index);
    wire_put_uint(out, PB_TIER_REPORT_KEPT_INDEX, r->kept_index);
    wire_put_uint(out, PB_TIER_REPORT_FILES_INDEX, r->files_index);
    put_blocker(out, PB_TIER_REPORT_TROUBLE, &r->trouble);
    put_notes(out, PB_TIER_REPORT_NOTES, &r->notes);
    wire_put_uint(out, PB_TIER_REPORT_LOG_INDEX, r->log_index);
    put_notes(out, PB_TIER_REPORT_ORDERS, &r->orders);
    for (size_t i = 0; i < TIER_WORK_COUNT; i++) {
        put_blocker(out, PB_TIER_REPORT_BLOCKERS, &r->blockers[i]);
    }
    wire_put_uint(out, PB_TIER_REPORT_DAMAGED_COUNT, r->damaged_count);
    wire_put_uint(out, PB_TIER_REPORT_ORPHAN_COUNT, r->orphans.count);
    wire_put_uint(out, PB_TIER_REPORT_ORPHAN_SIZE, r->orphans.size);
    for (size_t i = 0; i < r->foreign_claim_count; i++) {
        wire_put_tag(out, PB_TIER_REPORT_FOREIGN_CLAIMS, WIRE_FIXED64);
        buf_put_u64(out, r->foreign_claims[i]);
    }
    wire_put_uint(out, PB_TIER_REPORT_HURRIES, r->is_urgent ? 1 : 0);
}

/* --- decoding --- */

static void read_notes(Tidemark__Peer__V1__TierNote *const *notes, size_t count,
                       struct tier_notes *out)
{
    for (size_t i = 0; i < count; i++) {
        struct cursor in = cursor_of(bytes_of(notes[i]->object.data, notes[i]->object.len));
        struct tier_object object;
        object.place = tier_place_decode(&in);
        object.location = cold_location_decode(&in);
        object.size = cursor_varint(&in);
        if (cursor_done(&in) && object.size > 0) {
            tier_notes_add(out, &object, notes[i]->facts);
        }
    }
}

static void read_blocker(const Tidemark__Peer__V1__TierBlocker *in, struct tier_blocker *out)
{
    if (in != NULL && in->cause != TIER_UNBLOCKED && in->cause < TIER_CAUSE_COUNT) {
        tier_block(out, (enum tier_cause)in->cause, in->node, "%s", in->text);
    }
}

void tier_report_read(const Tidemark__Peer__V1__TierReport *in, struct tier_report *out)
{
    tier_report_clear(out);
    out->store = in->store;
    out->needed_index = in->needed_index;
    out->kept_index = in->kept_index;
    out->files_index = in->files_index;
    read_blocker(in->trouble, &out->trouble);
    read_notes(in->notes, in->n_notes, &out->notes);
    out->log_index = in->log_index;
    read_notes(in->orders, in->n_orders, &out->orders);
    for (size_t i = 0; i < in->n_blockers && i < TIER_WORK_COUNT; i++) {
        read_blocker(in->blockers[i], &out->blockers[i]);
    }
    out->damaged_count = in->damaged_count;
    out->orphans = (struct tier_amount){in->orphan_count, in->orphan_size};
    for (size_t i = 0; i < in->n_foreign_claims && i < MEMBER_TIER_CLAIMS_MAX; i++) {
        out->foreign_claims[out->foreign_claim_count++] = in->foreign_claims[i];
    }
    out->is_urgent = in->hurries != 0;
}
