/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the local parts that are due for the object store, and the cold parts that must be thawed
 * for a rewrite. */
#include "tsdb/tier/tier_plan.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/mem.h"
#include "tsdb/catalog/time_unit.h"
#include "tsdb/checkpoint/compaction_task.h"
#include "tsdb/state/db.h"
#include "tsdb/tier/tier_state.h"
#include "tsdb/tsdb_tier.h"
#include "tsdb/vacuum/vacuum_plan.h"
#include "tsdb/vacuum/vacuum_state.h"

enum { REASON_COUNT = TSDB_THAW_OFF + 1 };

struct policy {
    const struct version *version;
    const struct tier_state *tier;
    struct compaction_rules rules;
    int64_t cold_after_ms;
    bool has_many_deletes;
};

static void policy_init(struct policy *p, const struct version *v)
{
    *p = (struct policy){.version = v,
                         .tier = tier_state_of(v),
                         .cold_after_ms = settings_value(v->settings, SETTING_KEY_TIER_COLD_AFTER),
                         .has_many_deletes = tombstones_are_many(v->tombstones)};
    compaction_rules_init(&p->rules, v->catalog,
                          settings_value(v->settings, SETTING_KEY_PARTITION_INTERVAL));
}

static struct merge_part look_at(const struct policy *p, const struct part *part)
{
    return merge_look(&p->rules, part_info(part)->size, part_extents(part));
}

static bool is_vacuumed(const struct policy *p, const struct part *part)
{
    const struct version *v = p->version;
    const struct vacuum_state *run = v->vacuum;
    if (run == NULL) {
        return false;
    }
    if (part_is_cold(part) && run->deferred != NULL) {
        return vacuum_plan_has_dead_rows(run->deferred, v->tombstones, &p->rules, part);
    }
    return run->phase == VACUUM_REWRITING && (run->cold || !part_is_cold(part)) &&
           vacuum_plan_has_dead_rows(run, v->tombstones, &p->rules, part);
}

/* Whether compaction would rewrite the part if it were local, and why. */
static bool wants_rewrite(const struct policy *p, const struct part *part,
                          enum tsdb_thaw_reason *reason)
{
    const struct version *v = p->version;
    if (p->has_many_deletes && part_has_deletes(part, v->tombstones)) {
        *reason = TSDB_THAW_DELETES;
        return true;
    }
    if (is_vacuumed(p, part)) {
        *reason = TSDB_THAW_VACUUM;
        return true;
    }
    const struct merge_part look = look_at(p, part);
    *reason = TSDB_THAW_WORN;
    return compaction_find_worn(&look, 1) == 0;
}

bool tier_plan_has_changes(const struct compaction_rules *tables, const struct part *p)
{
    const struct extents *all = part_extents(p);
    for (size_t i = 0; i < all->count; i++) {
        const struct table *t = compaction_rules_table(tables, all->items[i].table_id);
        if (t != NULL && t->internal && all->items[i].time_last >= t->time_floor) {
            return true;
        }
    }
    return false;
}

struct version *tsdb_tier_pin(struct tsdb *db)
{
    return versions_pin(&db->versions);
}

/* --- cooling --- */

/* The time range of a part's unexpired rows in user tables. Without such rows, first_ms >
 * last_ms. */
struct row_times {
    int64_t first_ms;
    int64_t last_ms;
    bool lacks_unit; /* some rows belong to a table without a time unit, so their age is unknown */
};

static struct row_times find_times(const struct policy *p, const struct part *part)
{
    const struct extents *all = part_extents(part);
    struct row_times times = {INT64_MAX, INT64_MIN, false};
    for (size_t i = 0; i < all->count; i++) {
        const struct extent *x = &all->items[i];
        const struct table *t = compaction_rules_table(&p->rules, x->table_id);
        if (t == NULL || t->internal || x->time_last < t->time_floor) {
            continue;
        }
        if (table_time_unit_ns(t) == 0) {
            times.lacks_unit = true;
            continue;
        }
        int64_t first_ms =
            table_time_ms(t, x->time_first > t->time_floor ? x->time_first : t->time_floor);
        int64_t last_ms = table_time_ms(t, x->time_last);
        times.first_ms = first_ms < times.first_ms ? first_ms : times.first_ms;
        times.last_ms = last_ms > times.last_ms ? last_ms : times.last_ms;
    }
    return times;
}

static void note_held(const struct part *part, struct tsdb_tier_due *due)
{
    due->held_count++;
    due->held_size += part_info(part)->size;
}

static void note_newer_row(const struct policy *p, int64_t last_ms, struct tsdb_tier_due *due)
{
    int64_t until_ms =
        last_ms > INT64_MAX - p->cold_after_ms ? INT64_MAX : last_ms + p->cold_after_ms;
    if (until_ms > due->held_until_ms) {
        due->held_until_ms = until_ms;
    }
}

/* Counts the newest parts of the VGroup that compaction could still merge. All of them are
 * local. */
static size_t count_joinable(const struct policy *p, unsigned vgroup)
{
    const struct part_set *parts = p->version->parts;
    struct merge_part *looks = mem_array(parts->local_counts[vgroup] + 1, sizeof *looks);
    size_t count = 0;
    for (; count < parts->local_counts[vgroup]; count++) {
        const struct part *part = parts->items[vgroup][count];
        if (part_is_cold(part) || tier_state_stage(p->tier, part_info(part)) != TIER_LOCAL) {
            break;
        }
        looks[count] = look_at(p, part);
    }
    count = compaction_count_joinable(looks, count);
    mem_free(looks);
    return count;
}

static bool is_merging(const struct part_set *parts, const struct part_info *p)
{
    return p->vgroup == parts->merge_vgroup && p->index_from >= parts->merge_from &&
           p->index_until <= parts->merge_until;
}

/* Classifies a part that is old enough for the object store. Returns the counter in 'due' for its
 * class. */
static size_t *count_for(const struct policy *p, const struct part *part, bool is_joinable,
                         struct tsdb_tier_due *due)
{
    enum tsdb_thaw_reason reason;
    if (part_is_damaged(part)) {
        return &due->damaged_count;
    }
    if (tier_plan_has_changes(&p->rules, part)) {
        return &due->change_count;
    }
    if (is_merging(p->version->parts, part_info(part)) || wants_rewrite(p, part, &reason)) {
        return &due->merging_count;
    }
    return is_joinable ? &due->joinable_count : &due->count;
}

/* Counts an old part in 'due'. Returns whether the part is due for upload. */
static bool add_old_part(const struct policy *p, const struct part *part, bool is_joinable,
                         struct tsdb_tier_due *due)
{
    size_t *count = count_for(p, part, is_joinable, due);
    (*count)++;
    if (count == &due->change_count) {
        note_held(part, due);
    } else if (count == &due->count) {
        due->size += part_info(part)->size;
    }
    return count == &due->count;
}

void tsdb_tier_explain_held(const struct tsdb_tier_due *due, uint64_t now_ms, char *dst,
                            size_t size)
{
    enum { HOUR_MS = 3600 * 1000 };
    struct buf text = {0};
    size_t newer_count = due->held_count - due->change_count - due->unitless_count;
    if (newer_count > 0) {
        uint64_t until_ms = (uint64_t)due->held_until_ms;
        uint64_t hours = until_ms > now_ms ? (until_ms - now_ms + HOUR_MS - 1) / HOUR_MS : 0;
        buf_printf(&text,
                   "parts with old rows that stay local because they also have newer rows: %zu; "
                   "they move within %" PRIu64 " h, or sooner with a lower ts.tier.cold_after; "
                   "load history while other writes pause, with CHECKPOINT before and "
                   "tier_now() after it",
                   newer_count, hours);
    }
    if (due->change_count > 0) {
        buf_printf(&text,
                   "%sold parts that stay local for a replication slot: %zu; read or drop the slot",
                   text.size > 0 ? "; " : "", due->change_count);
    }
    if (due->unitless_count > 0) {
        buf_printf(&text,
                   "%sparts that stay local because an integer time has no unit: %zu; declare it "
                   "with ALTER TABLE ... SET (time_unit = ...)",
                   text.size > 0 ? "; " : "", due->unitless_count);
    }
    (void)snprintf(dst, size, "%.*s", (int)text.size, text.size > 0 ? (char *)text.data : "");
    buf_deinit(&text);
}

struct tsdb_tier_due tsdb_tier_due(const struct version *v, const struct tsdb_tier_question *q,
                                   const struct part **out, size_t count_max)
{
    struct tsdb_tier_due due = {0};
    struct policy p;
    policy_init(&p, v);
    int64_t time_ms = (q->now_ms > INT64_MAX ? 0 : (int64_t)q->now_ms) - p.cold_after_ms;
    for (unsigned i = 0; i < HASH_VGROUP_COUNT && p.cold_after_ms > 0; i++) {
        size_t joinable_count = q->is_thorough ? 0 : count_joinable(&p, i);
        for (size_t j = v->parts->local_counts[i]; j-- > 0;) {
            const struct part *part = v->parts->local[i][j];
            bool is_later = q->index_last != 0 && part_info(part)->index_from > q->index_last;
            struct row_times times = find_times(&p, part);
            if (is_later || (times.first_ms >= time_ms && !times.lacks_unit) ||
                tier_state_stage(p.tier, part_info(part)) != TIER_LOCAL) {
                continue;
            }
            if (times.lacks_unit) {
                note_held(part, &due);
                due.unitless_count++;
            } else if (times.last_ms >= time_ms) {
                note_held(part, &due);
                note_newer_row(&p, times.last_ms, &due);
            } else if (add_old_part(&p, part, j < joinable_count, &due) && due.count <= count_max) {
                out[due.count - 1] = part;
            }
        }
    }
    compaction_rules_deinit(&p.rules);
    return due;
}

/* --- thawing --- */

/* Inserts 'thaw' into 'out' after all requests with an equally or more urgent reason. Keeps only
 * the first 'count_max' requests. */
static void insert_thaw(struct tsdb_thaw *out, size_t count_max, size_t counts[REASON_COUNT],
                        struct tsdb_thaw thaw)
{
    size_t at = 0;
    size_t end = 0;
    for (unsigned i = 0; i < REASON_COUNT; i++) {
        at += i <= (unsigned)thaw.reason ? counts[i] : 0;
        end += counts[i];
    }
    counts[thaw.reason]++;
    if (at < count_max) {
        end = end < count_max ? end : count_max - 1;
        memmove(out + at + 1, out + at, (end - at) * sizeof *out);
        out[at] = thaw;
    }
}

size_t tsdb_tier_thaws(const struct version *v, struct tsdb_thaw *out, size_t count_max)
{
    size_t counts[REASON_COUNT] = {0};
    size_t count = 0;
    struct policy p;
    policy_init(&p, v);
    for (unsigned i = 0; i < HASH_VGROUP_COUNT; i++) {
        for (size_t j = 0; j < p.tier->part_counts[i]; j++) {
            struct tsdb_thaw thaw = {.part = p.tier->parts[i][j].part};
            if (p.tier->parts[i][j].is_thawed ||
                compaction_is_gone(&p.rules, part_extents(thaw.part))) {
                continue;
            }
            bool wants = wants_rewrite(&p, thaw.part, &thaw.reason);
            if (wants || p.cold_after_ms == 0) {
                thaw.reason = wants ? thaw.reason : TSDB_THAW_OFF;
                insert_thaw(out, count_max, counts, thaw);
                count++;
            }
        }
    }
    compaction_rules_deinit(&p.rules);
    return count;
}
