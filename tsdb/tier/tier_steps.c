/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes and decodes the tiering steps that a CHECKPOINT entry carries. A table lists the fields
 * of each kind of step. */
#include "tsdb/tier/tier_steps.h"

#include "base/check.h"

enum field { PLACE = 1, KEY = 2, PART = 4, INDEX = 8, CLAIM = 16, PERIODIC = 32 };

static const unsigned fields[TIER_STEP_END] = {
    [TIER_STEP_BEGIN] = PLACE | KEY,   [TIER_STEP_ABANDON] = KEY,
    [TIER_STEP_COOL] = PART,           [TIER_STEP_REKEY] = PART,
    [TIER_STEP_THAW] = PLACE,          [TIER_STEP_RELEASE] = INDEX,
    [TIER_STEP_DELETED] = KEY,         [TIER_STEP_CLAIM] = CLAIM | PERIODIC,
    [TIER_STEP_DISMISS_CLAIM] = CLAIM, [TIER_STEP_LOCAL] = PLACE,
    [TIER_STEP_DROP] = PLACE,
};

struct tier_step tier_step_of_upload(enum tier_step_kind kind, const struct part *p,
                                     const struct cold_location *location)
{
    CHECK(hash128_equal(part_info(p)->hash, location->key.hash));
    return (struct tier_step){.kind = kind,
                              .place = tier_place_of(part_info(p)),
                              .key = location->key,
                              .info = *part_info(p),
                              .location = *location,
                              .extents = *part_extents(p)};
}

void tier_step_put(struct buf *steps, const struct tier_step *step)
{
    CHECK(step->kind >= TIER_STEP_BEGIN);
    CHECK(step->kind < TIER_STEP_END);
    unsigned has = fields[step->kind];
    buf_put_u8(steps, (uint8_t)step->kind);
    if ((has & PLACE) != 0) {
        tier_place_encode(&step->place, steps);
    }
    if ((has & KEY) != 0) {
        cold_key_encode(&step->key, steps);
    }
    if ((has & PART) != 0) {
        tier_step_put_part(steps, step);
    }
    if ((has & INDEX) != 0) {
        buf_put_varint(steps, step->index);
    }
    if ((has & CLAIM) != 0) {
        buf_put_u64(steps, step->claim);
    }
    if ((has & PERIODIC) != 0) {
        buf_put_u8(steps, step->is_periodic ? 1 : 0);
    }
}

bool tier_step_next(struct cursor *in, struct tier_step *out)
{
    *out = (struct tier_step){.kind = TIER_STEP_END};
    if (in->bad || in->size == 0) {
        return false;
    }
    unsigned kind = cursor_u8(in);
    if (kind < TIER_STEP_BEGIN || kind >= TIER_STEP_END) {
        in->bad = true;
        return false;
    }
    out->kind = (enum tier_step_kind)kind;
    unsigned has = fields[kind];
    if ((has & PLACE) != 0) {
        out->place = tier_place_decode(in);
    }
    if ((has & KEY) != 0) {
        out->key = cold_key_decode(in);
    }
    if ((has & PART) != 0) {
        tier_step_read_part(in, out);
    }
    out->index = (has & INDEX) != 0 ? cursor_varint(in) : 0;
    out->claim = (has & CLAIM) != 0 ? cursor_u64(in) : 0;
    out->is_periodic = (has & PERIODIC) != 0 && cursor_u8(in) != 0;
    if (in->bad) {
        extents_deinit(&out->extents);
    }
    return !in->bad;
}

void tier_place_encode(const struct tier_place *p, struct buf *out)
{
    buf_put_u8(out, (uint8_t)p->vgroup);
    buf_put_varint(out, p->index_from);
    buf_put_varint(out, p->index_until);
    buf_put_varint(out, p->index_deletes);
}

struct tier_place tier_place_decode(struct cursor *in)
{
    struct tier_place p = {.vgroup = cursor_u8(in)};
    p.index_from = cursor_varint(in);
    p.index_until = cursor_varint(in);
    p.index_deletes = cursor_varint(in);
    in->bad = in->bad || p.vgroup >= HASH_VGROUP_COUNT || p.index_from > p.index_until ||
              p.index_until > p.index_deletes;
    return in->bad ? (struct tier_place){0} : p;
}

void tier_step_put_part(struct buf *out, const struct tier_step *step)
{
    const struct tier_place place = tier_place_of(&step->info);
    tier_place_encode(&place, out);
    cold_location_encode(&step->location, out);
    buf_put_varint(out, step->info.size);
    buf_put_varint(out, step->info.row_count);
    extents_encode(&step->extents, out);
}

void tier_step_read_part(struct cursor *in, struct tier_step *out)
{
    out->place = tier_place_decode(in);
    out->location = cold_location_decode(in);
    out->key = out->location.key;
    out->info = (struct part_info){.hash = out->key.hash,
                                   .index_from = out->place.index_from,
                                   .index_until = out->place.index_until,
                                   .index_deletes = out->place.index_deletes,
                                   .vgroup = out->place.vgroup};
    out->info.size = cursor_varint(in);
    out->info.row_count = cursor_varint(in);
    in->bad = in->bad || out->info.size < PART_HEADER_SIZE + PART_FOOTER_SIZE ||
              out->info.size > INT64_MAX;
    extents_decode(in, out->info.row_count, &out->extents);
}
