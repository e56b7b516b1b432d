/* SPDX-License-Identifier: Apache-2.0 */
/* Decides on the leader which tables are due for autovacuum (vacuum.h).
 *
 * A vacuum rewrites whole parts, which tables share. So a table with enough dead rows still waits
 * until they are worth the rewrite, alone or together with those of the other tables. */
#include "base/hash.h"
#include "base/mem.h"
#include "tsdb/checkpoint/compaction_plan.h"
#include "tsdb/state/db.h"
#include "tsdb/vacuum/vacuum.h"

enum {
    ALL = 1000,                  /* 100 %, in thousandths */
    CHEAP_SIZE = 16 * LIMIT_MIB, /* a rewrite of this size is worth any gain */
};

/* Estimates the rows removed by deletes that did not count them. Assumes that the rows of each
 * local part are spread evenly over its time range and over all series. */
static double estimate_uncounted(const struct version *v, const struct table *t,
                                 const struct undo_entry *deletes)
{
    double rows = 0;
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        for (size_t j = 0; j < v->parts->local_counts[i]; j++) {
            const struct part *p = v->parts->local[i][j];
            const struct extent *x = extents_find(part_extents(p), t->id);
            if (x == NULL || part_info(p)->index_deletes >= deletes->index) {
                continue;
            }
            int64_t first = deletes->first > x->time_first ? deletes->first : x->time_first;
            int64_t last = deletes->last < x->time_last ? deletes->last : x->time_last;
            if (first <= last) {
                rows += (double)x->row_count * ((double)((uint64_t)last - (uint64_t)first) + 1) /
                        ((double)((uint64_t)x->time_last - (uint64_t)x->time_first) + 1);
            }
        }
    }
    size_t all = series_set_total(t->series);
    return deletes->series_count >= all ? rows : rows * (double)deletes->series_count / (double)all;
}

uint64_t vacuum_dead_rows(const struct version *v, const struct table *t)
{
    struct undo_entry total = undo_list_total(v->undo, t->id);
    return total.row_count +
           (total.series_count > 0 ? (uint64_t)estimate_uncounted(v, t, &total) : 0);
}

/* Estimated bytes. */
struct balance {
    double freed;
    uint64_t rewritten;
};

struct survey {
    const struct version *version;
    double scale;
    bool is_urgent; /* deletes would soon be refused */
    bool lacks_space;
    struct balance total;
    bool *is_counted[VGROUP_COUNT]; /* for each local part: 'total' includes its size */
};

/* The undo list has no times for the rows that were deleted singly, so they may be in any part. */
static bool may_be_rewritten(const struct part *p, const struct undo_entry *deletes)
{
    const struct hidden range = {deletes->index, deletes->first, deletes->last};
    const struct hidden any = {deletes->index, INT64_MIN, INT64_MAX};
    return part_has_hidden(p, deletes->table_id, deletes->row_count > 0 ? &any : &range);
}

static uint64_t count_rewritten(struct survey *s, uint64_t table_id)
{
    const struct part_set *parts = s->version->parts;
    const struct undo_entry deletes = undo_list_total(s->version->undo, table_id);
    uint64_t sum = 0;
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        for (size_t j = 0; j < parts->local_counts[i]; j++) {
            if (may_be_rewritten(parts->local[i][j], &deletes)) {
                uint64_t size = part_info(parts->local[i][j])->size;
                sum += size;
                s->total.rewritten += s->is_counted[i][j] ? 0 : size;
                s->is_counted[i][j] = true;
            }
        }
    }
    return sum;
}

/* If the table has enough dead rows, adds it to the survey and returns its own balance. */
static bool add_table(struct survey *s, const struct table *t, struct balance *out)
{
    const struct version *v = s->version;
    uint64_t dead = vacuum_dead_rows(v, t);
    uint64_t threshold =
        (uint64_t)settings_value(v->settings, SETTING_KEY_AUTOVACUUM_VACUUM_THRESHOLD);
    if (dead <= (s->lacks_space ? 0 : threshold)) {
        return false;
    }
    const struct stored_amount stored = vacuum_local_amount(v->parts, t->id);
    if (!s->is_urgent && !s->lacks_space &&
        (double)(dead - threshold) <= (double)stored.row_count * s->scale) {
        return false;
    }
    out->freed = (double)dead * (double)stored.size / (double)(stored.row_count + 1);
    out->rewritten = count_rewritten(s, t->id);
    s->total.freed += out->freed;
    return true;
}

/* A user who sets a low scale factor accepts a gain that is as low. */
static bool is_worth(const struct survey *s, struct balance b)
{
    double size = (double)b.rewritten;
    return s->is_urgent || b.rewritten <= CHEAP_SIZE ||
           b.freed >= size / (double)REWRITE_GAIN_SHARE || b.freed >= size * s->scale;
}

static bool is_first_of_table(const struct undo_list *l, size_t position)
{
    uint64_t id = undo_list_at(l, position)->table_id;
    while (position > 0 && undo_list_at(l, position - 1)->table_id != id) {
        position--;
    }
    return position == 0;
}

static void put_due_tables(const struct version *v, bool lacks_space, struct buf *body)
{
    struct survey s = {
        .version = v,
        .lacks_space = lacks_space,
        .scale = (double)settings_value(v->settings, SETTING_KEY_AUTOVACUUM_VACUUM_SCALE_FACTOR) /
                 (double)ALL,
        .is_urgent = row_tombstones_count(tombstones_of_rows(v->tombstones)) > ROW_TOMBSTONES_MANY,
    };
    struct buf others = {0}; /* the tables that are not worth a vacuum alone */
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        s.is_counted[i] = mem_array(v->parts->local_counts[i] + 1, sizeof(bool));
    }
    for (size_t i = 0; i < undo_list_count(v->undo); i++) {
        uint64_t id = undo_list_at(v->undo, i)->table_id;
        const struct table *t =
            is_first_of_table(v->undo, i) ? catalog_table_of_id(v->catalog, id) : NULL;
        struct balance alone;
        if (t != NULL && add_table(&s, t, &alone)) {
            vacuum_put_table(is_worth(&s, alone) ? body : &others, t->id, 0);
        }
    }
    if (is_worth(&s, s.total)) {
        buf_put_bytes(body, buf_bytes(&others));
    }
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        mem_free(s.is_counted[i]);
    }
    buf_deinit(&others);
}

bool tsdb_autovacuum_body(struct tsdb *db, uint64_t now_ms, struct buf *body)
{
    struct version *v = versions_pin(&db->versions);
    size_t size = body->size;
    bool is_free = !vacuum_state_is_running(v->vacuum) || v->vacuum->awaits_thaw;
    if (undo_list_count(v->undo) > 0 && is_free) {
        put_due_tables(v, false, body);
    }
    version_unpin(v);
    if (body->size > size) {
        vacuum_put_order(
            body, &(struct vacuum_order){.vacuums = true, .automatic = true, .time_ms = now_ms});
    }
    return body->size > size;
}

/* --- on a full disk --- */

/* Whether dropped tables or expired rows take a notable share of the part. Adds the tables with such
 * rows to 'expired', with their cutoffs as times. */
static bool is_worn(const struct compaction_rules *rules, const struct part *p,
                    struct extents *expired)
{
    const struct extents *all = part_extents(p);
    if (compaction_is_gone(rules, all)) {
        return false; /* the next checkpoint drops it */
    }
    bool is_found = false;
    for (size_t i = 0; i < all->count; i++) {
        const struct extent *x = &all->items[i];
        const struct table *t = compaction_rules_table(rules, x->table_id);
        if ((t != NULL && t->internal) ||
            compaction_size_expired(t, x) <= part_info(p)->size / REWRITE_GAIN_SHARE) {
            continue;
        }
        is_found = true;
        if (t != NULL) {
            extents_add(expired, &(struct extent){t->id, t->time_floor, t->time_floor, 1, 1});
        }
    }
    return is_found;
}

static void put_worn_tables(const struct version *v, struct buf *body, struct buf *causes)
{
    struct compaction_rules rules;
    struct extents expired = {0};
    uint64_t worn_count = 0;
    compaction_rules_init(&rules, v->catalog, 1);
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        for (size_t j = 0; j < v->parts->local_counts[i]; j++) {
            worn_count += is_worn(&rules, v->parts->local[i][j], &expired) ? 1 : 0;
        }
    }
    for (size_t i = 0; i < expired.count; i++) {
        vacuum_put_table(body, expired.items[i].table_id, 0);
    }
    if (worn_count > 0) {
        buf_put_varint(causes, rules.table_count);
        extents_encode(&expired, causes);
    }
    extents_deinit(&expired);
    compaction_rules_deinit(&rules);
}

uint64_t tsdb_autovacuum_body_for_space(struct tsdb *db, uint64_t now_ms, struct buf *body)
{
    struct version *v = versions_pin(&db->versions);
    struct buf tables = {0};
    struct buf causes = {0};
    put_due_tables(v, true, &tables);
    struct cursor c = cursor_of(buf_bytes(&tables));
    for (uint64_t id = 0; vacuum_next_table(&c, &id, &(uint64_t){0});) {
        buf_put_varint(&causes, undo_list_total(v->undo, id).index);
    }
    put_worn_tables(v, &tables, &causes);
    version_unpin(v);
    uint64_t hash = causes.size > 0 ? hash64(buf_bytes(&causes)) | 1 : 0;
    if (hash != 0) {
        buf_put_bytes(body, buf_bytes(&tables));
        vacuum_put_order(
            body, &(struct vacuum_order){.vacuums = true, .automatic = true, .time_ms = now_ms});
    }
    buf_deinit(&tables);
    buf_deinit(&causes);
    return hash;
}
