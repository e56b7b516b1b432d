/* SPDX-License-Identifier: Apache-2.0 */
/* Lookups, reference counting and updates of the replicated tiering state, including its derived
 * sizes, time ranges and hash. */
#include "tsdb/tier/tier_state.h"

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/checkpoint/compaction_task.h"
#include "tsdb/tier/cold_list.h"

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

bool tier_state_is_borrowed(const struct tier_state *s, const struct tier_part *p)
{
    return p->index < s->index_forked;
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

/* Binary search for the cold part that contains 'time'. The result is only a guess, because the
 * parts need not be in time order. */
static size_t guess_position(const struct tier_state *s, unsigned vgroup, uint64_t table_id,
                             int64_t time)
{
    size_t low = 0;
    size_t high = s->part_counts[vgroup];
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        const struct extent *x =
            extents_find(part_extents(s->parts[vgroup][middle].part), table_id);
        if (x == NULL || x->time_last < time) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

bool tier_state_has_hidden(const struct tier_state *s, uint64_t table_id, const struct hidden *h)
{
    for (unsigned i = 0; i < HASH_VGROUP_COUNT; i++) {
        if (!reaches(&s->cold_times[i], table_id, h->from, h->until)) {
            continue;
        }
        size_t count = s->part_counts[i];
        size_t start = guess_position(s, i, table_id, h->from);
        for (size_t j = 0; j < count; j++) {
            if (part_has_hidden(s->parts[i][(start + j) % count].part, table_id, h)) {
                return true;
            }
        }
    }
    return false;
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

/* --- changing --- */

static void *copy_items(const void *items, size_t count, size_t item_size)
{
    return count == 0 ? NULL : mem_dup(items, count * item_size);
}

struct tier_state *tier_state_copy(const struct tier_state *s)
{
    struct tier_state *copy = mem_zalloc(sizeof *copy);
    if (s != NULL) {
        *copy = *s;
    }
    copy->references = 1;
    for (unsigned i = 0; i < HASH_VGROUP_COUNT; i++) {
        copy->parts[i] = copy_items(copy->parts[i], copy->part_counts[i], sizeof(struct tier_part));
        for (size_t j = 0; j < copy->part_counts[i]; j++) {
            (void)part_ref(copy->parts[i][j].part);
        }
        copy->cold_times[i] = extents_copy(&copy->cold_times[i]);
        copy->upload_times[i] = extents_copy(&copy->upload_times[i]);
    }
    copy->uploads = copy_items(copy->uploads, copy->upload_count, sizeof *copy->uploads);
    copy->retired = copy_items(copy->retired, copy->retired_count, sizeof *copy->retired);
    copy->claims = copy_items(copy->claims, copy->claim_count, sizeof *copy->claims);
    return copy;
}

bool tier_state_is_initial(const struct tier_state *s)
{
    return tier_state_part_count(s) == 0 && s->upload_count == 0 && s->retired_count == 0 &&
           s->claim_count == 0;
}

/* Adds an entry to 'parts_hash' or removes it. That hash is the XOR of the entries' hashes, so both
 * are the same operation. */
static void toggle_hash(struct tier_state *s, const struct tier_part *p)
{
    s->parts_hash.low ^= p->hash.low;
    s->parts_hash.high ^= p->hash.high;
}

static struct hash128 hash_entry(const struct tier_part *p)
{
    struct buf entry = {0};
    cold_list_put_entry(&entry, p);
    struct hash128 hash = hash128(buf_bytes(&entry));
    buf_deinit(&entry);
    return hash;
}

void tier_state_add(struct tier_state *s, const struct tier_part *p)
{
    CHECK(part_is_cold(p->part));
    CHECK(!p->is_thawed);
    const struct part_info *info = part_info(p->part);
    size_t at = tier_state_position(s, info->vgroup, info->index_until);
    size_t count = s->part_counts[info->vgroup]++;
    struct tier_part *all = mem_resize(s->parts[info->vgroup], (count + 1) * sizeof *all);
    memmove(all + at + 1, all + at, (count - at) * sizeof *all);
    all[at] = *p;
    all[at].hash = hash_entry(p);
    s->parts[info->vgroup] = all;
    s->parts_size += info->size;
    extents_add_all(&s->cold_times[info->vgroup], part_extents(p->part));
    toggle_hash(s, &all[at]);
}

void tier_state_thaw(struct tier_state *s, const struct tier_place *place)
{
    CHECK(tier_state_find(s, place) != NULL);
    struct tier_part *p =
        &s->parts[place->vgroup][tier_state_position(s, place->vgroup, place->index_until)];
    CHECK(!p->is_thawed);
    p->is_thawed = true;
    s->thawed_count++;
    s->thawed_size += part_info(p->part)->size;
}

void tier_state_subtract(struct tier_state *s, const struct tier_part *p)
{
    s->parts_size -= part_info(p->part)->size;
    s->thawed_count -= p->is_thawed ? 1 : 0;
    s->thawed_size -= p->is_thawed ? part_info(p->part)->size : 0;
    toggle_hash(s, p);
}

void tier_state_measure_parts(struct tier_state *s, unsigned vgroup)
{
    s->cold_times[vgroup].count = 0;
    for (size_t i = 0; i < s->part_counts[vgroup]; i++) {
        extents_add_all(&s->cold_times[vgroup], part_extents(s->parts[vgroup][i].part));
    }
}

void tier_state_measure_uploads(struct tier_state *s, const struct part_set *parts)
{
    for (unsigned i = 0; i < HASH_VGROUP_COUNT; i++) {
        s->upload_times[i].count = 0;
    }
    for (size_t i = 0; i < s->upload_count; i++) {
        const struct part *p = tier_place_find(parts, &s->uploads[i].place);
        if (p != NULL) {
            extents_add_all(&s->upload_times[part_info(p)->vgroup], part_extents(p));
        }
    }
}
