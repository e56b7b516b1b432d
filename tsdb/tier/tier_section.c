/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes and decodes the tier section of a manifest: uploads, thawed parts, retired keys and
 * claims. */
#include "tsdb/tier/tier_section.h"

#include "base/mem.h"
#include "tsdb/tier/tier_steps.h"

static void encode_thawed(const struct tier_state *s, struct buf *out)
{
    buf_put_varint(out, s->thawed_count);
    for (unsigned i = 0; i < HASH_VGROUP_COUNT && s->thawed_count > 0; i++) {
        for (size_t j = 0; j < s->part_counts[i]; j++) {
            if (s->parts[i][j].is_thawed) {
                const struct tier_place place = tier_place_of(part_info(s->parts[i][j].part));
                tier_place_encode(&place, out);
            }
        }
    }
}

void tier_section_encode(const struct tier_state *s, struct buf *out)
{
    if (s == NULL) {
        return;
    }
    buf_put_varint(out, s->index_forked);
    buf_put_varint(out, s->claim_total);
    buf_put_varint(out, s->upload_count);
    for (size_t i = 0; i < s->upload_count; i++) {
        tier_place_encode(&s->uploads[i].place, out);
        cold_key_encode(&s->uploads[i].key, out);
        buf_put_varint(out, s->uploads[i].index);
    }
    encode_thawed(s, out);
    buf_put_varint(out, s->retired_count);
    for (size_t i = 0; i < s->retired_count; i++) {
        const struct tier_retired *r = &s->retired[i];
        cold_key_encode(&r->key, out);
        buf_put_varint(out, r->size);
        buf_put_varint(out, r->index_retired);
        buf_put_varint(out, r->index_released);
        buf_put_varint(out, r->claim_total);
    }
    buf_put_varint(out, s->claim_count);
    for (size_t i = 0; i < s->claim_count; i++) {
        buf_put_u64(out, s->claims[i].random);
        buf_put_varint(out, s->claims[i].index);
        buf_put_u8(out, s->claims[i].is_dismissed ? 1 : 0);
    }
}

/* Reads an item count and checks it against the remaining input. Every item takes at least four
 * bytes. */
static size_t read_count(struct cursor *in, size_t count_max)
{
    uint64_t count = cursor_varint(in);
    in->bad = in->bad || count > count_max || count > in->size / 4;
    return in->bad ? 0 : (size_t)count;
}

static void decode_uploads(struct cursor *in, struct tier_state *s)
{
    s->upload_count = read_count(in, TIER_UPLOADS_MAX);
    s->uploads = mem_array(s->upload_count + 1, sizeof *s->uploads);
    for (size_t i = 0; i < s->upload_count; i++) {
        s->uploads[i].place = tier_place_decode(in);
        s->uploads[i].key = cold_key_decode(in);
        s->uploads[i].index = cursor_varint(in);
    }
}

static void decode_thawed(struct cursor *in, struct tier_state *s)
{
    for (size_t count = read_count(in, SIZE_MAX); count > 0; count--) {
        const struct tier_place place = tier_place_decode(in);
        const struct tier_part *p = tier_state_find(s, &place);
        if (p != NULL && !p->is_thawed) {
            tier_state_thaw(s, &place);
        }
    }
}

static void decode_retired(struct cursor *in, struct tier_state *s)
{
    s->retired_count = read_count(in, SIZE_MAX);
    s->retired = mem_array(s->retired_count + 1, sizeof *s->retired);
    for (size_t i = 0; i < s->retired_count; i++) {
        struct tier_retired *r = &s->retired[i];
        r->key = cold_key_decode(in);
        r->size = cursor_varint(in);
        r->index_retired = cursor_varint(in);
        r->index_released = cursor_varint(in);
        r->claim_total = cursor_varint(in);
        in->bad = in->bad || r->index_retired == 0 || r->claim_total > s->claim_total;
    }
}

void tier_section_decode(struct cursor *in, struct tier_state *s)
{
    s->index_forked = cursor_varint(in);
    s->claim_total = cursor_varint(in);
    decode_uploads(in, s);
    decode_thawed(in, s);
    decode_retired(in, s);
    s->claim_count = read_count(in, TIER_CLAIMS_MAX);
    s->claims = mem_array(s->claim_count + 1, sizeof *s->claims);
    for (size_t i = 0; i < s->claim_count; i++) {
        s->claims[i].random = cursor_u64(in);
        s->claims[i].index = cursor_varint(in);
        s->claims[i].is_dismissed = cursor_u8(in) != 0;
    }
}
