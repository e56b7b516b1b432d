/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/tier/tier_state.h"

#include "base/check.h"
#include "base/mem.h"

const struct tier_state *tier_state_of(const struct version *v)
{
    static const struct tier_state initial = {0};
    return v->tier != NULL ? v->tier : &initial;
}

struct tier_place tier_place_of(const struct part_info *p)
{
    return (struct tier_place){p->vgroup, p->index_from, p->index_until, p->index_deletes};
}

bool tier_place_equal(const struct tier_place *a, const struct tier_place *b)
{
    return a->vgroup == b->vgroup && a->index_from == b->index_from &&
           a->index_until == b->index_until && a->index_deletes == b->index_deletes;
}

static bool is_at(const struct part *p, const struct tier_place *place)
{
    const struct tier_place own = tier_place_of(part_info(p));
    return tier_place_equal(&own, place);
}

struct part *tier_place_find(const struct part_set *parts, const struct tier_place *place)
{
    CHECK(place->vgroup < PART_GROUP_COUNT);
    size_t at = part_set_position(parts, place->vgroup, place->index_until);
    struct part *p = at < parts->counts[place->vgroup] ? parts->items[place->vgroup][at] : NULL;
    return p != NULL && is_at(p, place) ? p : NULL;
}

size_t tier_state_part_count(const struct tier_state *s)
{
    size_t count = 0;
    for (unsigned i = 0; i < HASH_VGROUP_COUNT; i++) {
        count += s->part_counts[i];
    }
    return count;
}

enum tier_stage tier_state_stage(const struct tier_state *s, const struct part_info *p)
{
    const struct tier_place place = tier_place_of(p);
    const struct tier_part *cold = tier_state_find(s, &place);
    if (cold != NULL) {
        return cold->is_thawed ? TIER_THAWED : TIER_COLD;
    }
    return tier_state_find_upload(s, &place) != NULL ? TIER_UPLOADING : TIER_LOCAL;
}

size_t tier_state_position(const struct tier_state *s, unsigned vgroup, uint64_t index)
{
    CHECK(vgroup < HASH_VGROUP_COUNT);
    size_t low = 0;
    size_t high = s->part_counts[vgroup];
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (part_info(s->parts[vgroup][middle].part)->index_until < index) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

const struct tier_part *tier_state_find(const struct tier_state *s, const struct tier_place *place)
{
    if (place->vgroup >= HASH_VGROUP_COUNT) {
        return NULL;
    }
    const struct tier_part *all = s->parts[place->vgroup];
    size_t at = tier_state_position(s, place->vgroup, place->index_until);
    return at < s->part_counts[place->vgroup] && is_at(all[at].part, place) ? &all[at] : NULL;
}

const struct tier_part *tier_state_find_key(const struct tier_state *s, const struct cold_key *key)
{
    for (unsigned i = 0; i < HASH_VGROUP_COUNT; i++) {
        for (size_t j = 0; j < s->part_counts[i]; j++) {
            if (cold_key_equal(&part_location(s->parts[i][j].part)->key, key)) {
                return &s->parts[i][j];
            }
        }
    }
    return NULL;
}

const struct tier_upload *tier_state_find_upload(const struct tier_state *s,
                                                 const struct tier_place *place)
{
    for (size_t i = 0; i < s->upload_count; i++) {
        if (tier_place_equal(&s->uploads[i].place, place)) {
            return &s->uploads[i];
        }
    }
    return NULL;
}

const struct tier_claim *tier_state_find_claim(const struct tier_state *s, uint64_t random)
{
    for (size_t i = 0; i < s->claim_count; i++) {
        if (s->claims[i].random == random) {
            return &s->claims[i];
        }
    }
    return NULL;
}

const struct tier_claim *tier_state_newest_claim(const struct tier_state *s)
{
    for (size_t i = s->claim_count; i-- > 0;) {
        if (!s->claims[i].is_dismissed) {
            return &s->claims[i];
        }
    }
    return NULL;
}

bool tier_state_is_borrowed(const struct tier_state *s, const struct tier_part *p)
{
    return p->index < s->index_forked;
}

bool tier_state_has_waited(const struct tier_state *s, const struct tier_retired *r,
                           uint64_t claim_count)
{
    return r->index_released != 0 && s->claim_total - r->claim_total >= claim_count;
}

static bool reaches(const struct extents *times, uint64_t table_id, int64_t from, int64_t until)
{
    const struct extent *x = extents_find(times, table_id);
    return x != NULL && x->time_first <= until && x->time_last >= from;
}

bool tier_state_guards(const struct tier_state *s, unsigned vgroup, uint64_t table_id, int64_t from,
                       int64_t until)
{
    return vgroup < HASH_VGROUP_COUNT && (reaches(&s->cold_times[vgroup], table_id, from, until) ||
                                          reaches(&s->upload_times[vgroup], table_id, from, until));
}

struct tier_state *tier_state_ref(struct tier_state *s)
{
    if (s != NULL) {
        CHECK(s->references > 0);
        s->references++;
    }
    return s;
}

void tier_state_unref(struct tier_state *s)
{
    if (s == NULL) {
        return;
    }
    CHECK(s->references > 0);
    if (--s->references > 0) {
        return;
    }
    for (unsigned i = 0; i < HASH_VGROUP_COUNT; i++) {
        for (size_t j = 0; j < s->part_counts[i]; j++) {
            part_close(s->parts[i][j].part);
        }
        mem_free(s->parts[i]);
        extents_deinit(&s->cold_times[i]);
        extents_deinit(&s->upload_times[i]);
    }
    mem_free(s->uploads);
    mem_free(s->retired);
    mem_free(s->claims);
    mem_free(s);
}
