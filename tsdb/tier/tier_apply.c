/* SPDX-License-Identifier: Apache-2.0 */
/* Validates the tiering steps of a CHECKPOINT entry and applies them to a copy of the tier
 * state. */
#include "tsdb/tier/tier_apply.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/mem.h"
#include "proto/cluster_version.h"
#include "tsdb/checkpoint/compaction_plan.h"
#include "tsdb/state/db.h"
#include "tsdb/tier/tier_files.h"
#include "tsdb/tier/tier_load.h"
#include "tsdb/tier/tier_plan.h"
#include "tsdb/tier/tier_steps.h"
#include "tsdb/tier_weaken.h"

struct edit {
    struct tsdb *db;
    const struct tier_order *order;
    struct list_changes *changes;
    struct compaction_rules tables;
    struct tier_state *state; /* working copy; index_retired 0 marks a retired key for deletion */
    struct part_set *parts;   /* the current part set, or a copy once a part is replaced */
    size_t retired_capacity;
    /* The VGroup lost a cold part, so its cold_times must be recomputed. */
    bool shrunk[HASH_VGROUP_COUNT];
    size_t applied_count;
    size_t skipped_count;
};

/* --- parts and keys --- */

static bool is_merging(const struct tier_order *o, const struct part *p)
{
    return o->merge != NULL && compaction_task_has(o->merge, part_info(p));
}

static bool leaves_at(const struct tier_order *o, const struct part_set *parts, unsigned vgroup,
                      size_t position)
{
    return o->gone[vgroup][position] ||
           (o->merge_joins && is_merging(o, parts->items[vgroup][position]));
}

static size_t position_of(const struct part_set *parts, const struct tier_place *place)
{
    return part_set_position(parts, place->vgroup, place->index_until);
}

/* Returns the part at 'place', or NULL if there is none or this checkpoint removes it. */
static struct part *find_staying(const struct tier_order *o, const struct part_set *parts,
                                 const struct tier_place *place)
{
    struct part *p = tier_place_find(parts, place);
    return p != NULL && !leaves_at(o, parts, place->vgroup, position_of(parts, place)) ? p : NULL;
}

static void note_change(struct edit *x, const struct part *p)
{
    struct list_changes *c = x->changes;
    c->indexes = mem_grow(c->indexes, &c->capacity, c->count + 1, sizeof *c->indexes);
    c->indexes[c->count++] = part_info(p)->index_until;
}

static void retire(struct edit *x, const struct cold_key *key, uint64_t size)
{
    struct tier_state *s = x->state;
    s->retired =
        mem_grow(s->retired, &x->retired_capacity, s->retired_count + 1, sizeof *s->retired);
    s->retired[s->retired_count++] =
        (struct tier_retired){.key = *key, .size = size, .index_retired = x->order->index};
}

static void remove_upload(struct tier_state *s, const struct tier_upload *u)
{
    size_t at = (size_t)(u - s->uploads);
    memmove(s->uploads + at, u + 1, (--s->upload_count - at) * sizeof *u);
}

static void abandon(struct edit *x, const struct tier_upload *u)
{
    retire(x, &u->key, 0);
    remove_upload(x->state, u);
}

/* Releases a cold or thawed part, and retires its key unless that belongs to a parent cluster. The
 * caller removes the entry from its array. */
static void end_entry(struct edit *x, const struct tier_part *p)
{
    if (!tier_state_is_borrowed(x->state, p) ||
        tier_is_weakened(x->db->tier_weaken, TIER_WEAKEN_BORROWING)) {
        retire(x, &part_location(p->part)->key, part_info(p->part)->size);
    }
    note_change(x, p->part);
    x->shrunk[part_info(p->part)->vgroup] = true;
    /* A series that only this part listed may now be empty and removable. */
    atomic_store_explicit(&x->db->emptied_index, x->order->index, memory_order_relaxed);
    tier_state_subtract(x->state, p);
    part_close(p->part);
}

static void remove_entry(struct edit *x, const struct tier_part *p)
{
    const struct tier_place place = tier_place_of(part_info(p->part));
    const struct tier_upload *u = tier_state_find_upload(x->state, &place);
    if (u != NULL) {
        abandon(x, u);
    }
    struct tier_part *all = x->state->parts[place.vgroup];
    size_t at = (size_t)(p - all);
    end_entry(x, p);
    memmove(all + at, p + 1, (--x->state->part_counts[place.vgroup] - at) * sizeof *p);
}

/* --- parts that the checkpoint removes --- */

static bool any_leaves(const struct tier_order *o, const struct version *v)
{
    const struct tier_state *s = tier_state_of(v);
    for (size_t i = 0; i < s->upload_count; i++) {
        if (find_staying(o, v->parts, &s->uploads[i].place) == NULL) {
            return true;
        }
    }
    for (unsigned i = 0; i < HASH_VGROUP_COUNT; i++) {
        for (size_t j = 0; j < v->parts->counts[i] && s->part_counts[i] > 0; j++) {
            if (leaves_at(o, v->parts, i, j) && part_is_cold(v->parts->items[i][j])) {
                return true;
            }
        }
    }
    return false;
}

/* Retires the VGroup's cold parts that the checkpoint removes. Walks the tier state and the part
 * set together in one pass, because a DROP can remove all parts at once. */
static void retire_leaving_parts(struct edit *x, unsigned vgroup)
{
    struct tier_part *all = x->state->parts[vgroup];
    size_t position = x->parts->counts[vgroup];
    size_t kept = 0;
    for (size_t i = 0; i < x->state->part_counts[vgroup]; i++) {
        do {
            CHECK(position > 0);
            position--;
        } while (x->parts->items[vgroup][position] != all[i].part);
        if (leaves_at(x->order, x->parts, vgroup, position)) {
            end_entry(x, &all[i]);
        } else {
            all[kept++] = all[i];
        }
    }
    x->state->part_counts[vgroup] = kept;
}

static void retire_leaving(struct edit *x)
{
    for (size_t i = x->state->upload_count; i-- > 0;) {
        if (find_staying(x->order, x->parts, &x->state->uploads[i].place) == NULL) {
            abandon(x, &x->state->uploads[i]);
        }
    }
    for (unsigned i = 0; i < HASH_VGROUP_COUNT; i++) {
        retire_leaving_parts(x, i);
    }
}

/* --- step handlers; each returns whether its step is valid --- */

static bool may_cool(const struct edit *x, const struct part *p)
{
    return p != NULL && !part_is_cold(p) && !is_merging(x->order, p) &&
           settings_value(x->db->versions.current->settings, SETTING_KEY_TIER_COLD_AFTER) > 0 &&
           !tier_plan_has_changes(&x->tables, p);
}

static bool begin(struct edit *x, const struct tier_step *step)
{
    struct tier_state *s = x->state;
    if (s->upload_count == TIER_UPLOADS_MAX || tier_state_find_upload(s, &step->place) != NULL ||
        (tier_state_find(s, &step->place) == NULL &&
         !may_cool(x, find_staying(x->order, x->parts, &step->place)))) {
        return false;
    }
    s->uploads = mem_resize(s->uploads, (s->upload_count + 1) * sizeof *s->uploads);
    s->uploads[s->upload_count++] = (struct tier_upload){step->place, step->key, x->order->index};
    return true;
}

static bool abandon_key(struct edit *x, const struct tier_step *step)
{
    for (size_t i = 0; i < x->state->upload_count; i++) {
        if (cold_key_equal(&x->state->uploads[i].key, &step->key)) {
            abandon(x, &x->state->uploads[i]);
            return true;
        }
    }
    return false;
}

static const struct tier_upload *upload_of(const struct edit *x, const struct tier_step *step)
{
    const struct tier_upload *u = tier_state_find_upload(x->state, &step->place);
    return u != NULL && cold_key_equal(&u->key, &step->key) ? u : NULL;
}

/* Puts the uploaded part in the place of 'old' (rule O4). */
static void add_entry(struct edit *x, const struct part *old, const struct tier_step *step)
{
    struct cold_entry entry = {step->info, step->location, x->order->index, false};
    const struct extents *extents = &step->extents;
    if (x->db->ignores_keys) {
        entry.info = *part_info(old);
        entry.location.key.hash = entry.info.hash;
        extents = part_extents(old);
    }
    struct part *cold = tier_load_cold_part(x->db, &entry, extents);
    tier_state_add(x->state, &(struct tier_part){.part = part_ref(cold), .index = entry.index});
    note_change(x, cold);
    if (x->parts == x->db->versions.current->parts) {
        struct part_set *copy = part_set_copy(x->parts);
        part_set_unref(x->parts);
        x->parts = copy;
    }
    part_set_replace(x->parts, position_of(x->parts, &step->place), cold);
}

static bool cool(struct edit *x, const struct tier_step *step)
{
    const struct tier_upload *u = upload_of(x, step);
    const struct part *p = find_staying(x->order, x->parts, &step->place);
    /* The upload must have begun at an earlier checkpoint. All rows that this checkpoint flushes
     * were then written after BEGIN, so storing them needs no read of the part. */
    if (u == NULL || u->index == x->order->index || !may_cool(x, p)) {
        return false;
    }
    remove_upload(x->state, u);
    add_entry(x, p, step);
    tier_files_note_file(x->db->tier_files, &step->key);
    return true;
}

static bool rekey(struct edit *x, const struct tier_step *step)
{
    const struct tier_upload *u = upload_of(x, step);
    const struct tier_part *p = tier_state_find(x->state, &step->place);
    if (p == NULL || p->is_thawed || (u == NULL && !tier_state_is_borrowed(x->state, p))) {
        return false;
    }
    const struct part *old = p->part; /* stays valid: the part set holds a reference */
    if (u != NULL) {
        remove_upload(x->state, u);
    }
    remove_entry(x, p);
    add_entry(x, old, step);
    return true;
}

static bool thaw(struct edit *x, const struct tier_step *step)
{
    const struct tier_part *p = tier_state_find(x->state, &step->place);
    if (p == NULL || p->is_thawed) {
        return false;
    }
    tier_state_thaw(x->state, &step->place);
    return true;
}

static bool release(struct edit *x, const struct tier_step *step)
{
    if (step->index >= x->order->index) {
        return false; /* no node can have passed this checkpoint yet */
    }
    for (size_t i = 0; i < x->state->retired_count; i++) {
        struct tier_retired *r = &x->state->retired[i];
        if (r->index_released == 0 && r->index_retired <= step->index) {
            r->index_released = x->order->index;
            r->claim_total = x->state->claim_total;
        }
    }
    return true;
}

static bool forget_key(struct edit *x, const struct tier_step *step)
{
    for (size_t i = 0; i < x->state->retired_count; i++) {
        struct tier_retired *r = &x->state->retired[i];
        if (r->index_retired != 0 && r->index_released != 0 &&
            cold_key_equal(&r->key, &step->key)) {
            r->index_retired = 0;
            return true;
        }
    }
    return false;
}

static void remove_claim(struct tier_state *s, const struct tier_claim *c)
{
    size_t at = (size_t)(c - s->claims);
    memmove(s->claims + at, c + 1, (--s->claim_count - at) * sizeof *c);
}

static bool add_claim(struct edit *x, const struct tier_step *step)
{
    struct tier_state *s = x->state;
    bool is_dismissed = step->kind == TIER_STEP_DISMISS_CLAIM;
    size_t dismissed_count = 0;
    const struct tier_claim *oldest = NULL;
    for (size_t i = s->claim_count; i-- > 0;) {
        dismissed_count += s->claims[i].is_dismissed ? 1 : 0;
        if (!s->claims[i].is_dismissed) {
            oldest = &s->claims[i];
        }
    }
    if (tier_state_find_claim(s, step->claim) != NULL ||
        (is_dismissed && dismissed_count >= TIER_DISMISSED_MAX)) {
        return false;
    }
    if (s->claim_count == TIER_CLAIMS_MAX) {
        remove_claim(s, oldest != NULL ? oldest : s->claims);
    }
    s->claims = mem_resize(s->claims, (s->claim_count + 1) * sizeof *s->claims);
    s->claims[s->claim_count++] = (struct tier_claim){step->claim, x->order->index, is_dismissed};
    s->claim_total += step->is_periodic ? 1 : 0;
    return true;
}

static bool fork_cluster(struct edit *x, const struct tier_step *step)
{
    (void)step;
    struct tier_state *s = x->state;
    s->index_forked = x->order->index;
    s->upload_count = 0;
    s->claim_count = 0;
    if (!tier_is_weakened(x->db->tier_weaken, TIER_WEAKEN_BORROWING)) {
        s->retired_count = 0;
    }
    return true;
}

/* Handles TIER_STEP_LOCAL and TIER_STEP_DROP: forgets a part's object that belongs to a parent
 * cluster. The part set changes when the checkpoint is finished. */
static bool give_up_borrowed(struct edit *x, const struct tier_step *step)
{
    const struct tier_part *p = tier_state_find(x->state, &step->place);
    bool drops = step->kind == TIER_STEP_DROP;
    if (p == NULL || !tier_state_is_borrowed(x->state, p) ||
        (drops && is_merging(x->order, p->part))) {
        return false;
    }
    remove_entry(x, p);
    x->order->gone[step->place.vgroup][position_of(x->parts, &step->place)] = drops;
    return true;
}

static bool (*const handlers[TIER_STEP_END])(struct edit *x, const struct tier_step *step) = {
    [TIER_STEP_BEGIN] = begin,
    [TIER_STEP_ABANDON] = abandon_key,
    [TIER_STEP_COOL] = cool,
    [TIER_STEP_REKEY] = rekey,
    [TIER_STEP_THAW] = thaw,
    [TIER_STEP_RELEASE] = release,
    [TIER_STEP_DELETED] = forget_key,
    [TIER_STEP_CLAIM] = add_claim,
    [TIER_STEP_DISMISS_CLAIM] = add_claim,
    [TIER_STEP_FORK] = fork_cluster,
    [TIER_STEP_LOCAL] = give_up_borrowed,
    [TIER_STEP_DROP] = give_up_borrowed,
};

static void take_steps(struct edit *x)
{
    struct cursor in = cursor_of(x->order->steps);
    struct tier_step step;
    while (tier_step_next(&in, &step)) {
        bool is_valid = handlers[step.kind](x, &step);
        x->applied_count += is_valid ? 1 : 0;
        x->skipped_count += is_valid ? 0 : 1;
        extents_deinit(&step.extents);
    }
    x->skipped_count += in.bad ? 1 : 0;
}

static void end_edit(struct edit *x)
{
    struct tier_state *s = x->state;
    size_t kept = 0;
    for (size_t i = 0; i < s->retired_count; i++) {
        s->retired[kept] = s->retired[i];
        kept += s->retired[i].index_retired != 0 ? 1 : 0;
    }
    s->retired_count = kept;
    for (unsigned i = 0; i < HASH_VGROUP_COUNT; i++) {
        if (x->shrunk[i]) {
            tier_state_measure_parts(s, i);
        }
    }
    tier_state_measure_uploads(s, x->parts);
    compaction_rules_deinit(&x->tables);
}

bool tier_apply(struct tsdb *db, const struct tier_order *order, struct list_changes *changes)
{
    const struct version *now = db->versions.current;
    if (tsdb_cluster_version(db) < CLUSTER_VERSION_3 ||
        (order->steps.size == 0 && !any_leaves(order, now))) {
        return false;
    }
    struct version next = versions_copy(&db->versions);
    struct edit x = {.db = db,
                     .order = order,
                     .changes = changes,
                     .state = tier_state_copy(tier_state_of(now)),
                     .parts = next.parts};
    x.retired_capacity = x.state->retired_count;
    compaction_rules_init(&x.tables, now->catalog, 1);
    retire_leaving(&x);
    take_steps(&x);
    end_edit(&x);
    tier_state_unref(next.tier);
    next.parts = x.parts;
    next.tier = x.state;
    if (tier_state_is_initial(x.state)) {
        tier_state_unref(x.state);
        next.tier = NULL;
    }
    versions_put(&db->versions, next);
    const struct tier_state *s = tier_state_of(db->versions.current);
    if (next.tier != NULL || x.skipped_count > 0) {
        log_info(db->log, "tsdb", "tier-changed",
                 "index=%" PRIu64 " steps=%zu skipped=%zu uploads=%zu cold=%zu retired=%zu",
                 order->index, x.applied_count, x.skipped_count, s->upload_count,
                 tier_state_part_count(s), s->retired_count);
    }
    return true;
}
