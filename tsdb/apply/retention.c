/* SPDX-License-Identifier: Apache-2.0 */
/* Decides whether rows are due to expire, so that the leader should put the current time into the
 * log (log.v1.Expire). */
#include <stdlib.h>

#include "base/mem.h"
#include "tsdb/rollup/rollup_hooks.h"
#include "tsdb/state/db.h"
#include "tsdb/tier/tier_state.h"

/* A retention cutoff advances in steps of 1/STEPS of the retention. Rows may stay that much longer,
 * which saves log entries. */
enum { STEPS = 256 };

/* A pending advance of a table's retention cutoff, which would expire the rows in [from, to). */
struct rise {
    uint64_t table_id;
    int64_t from;
    int64_t to;
};

static int compare(const void *a, const void *b)
{
    uint64_t x = ((const struct rise *)a)->table_id;
    uint64_t y = ((const struct rise *)b)->table_id;
    return x < y ? -1 : x > y;
}

/* Lists the tables whose retention cutoff is due to advance, sorted by id. Returns their number. */
static size_t find_rises(const struct version *v, uint64_t now_ms, struct rise *rises)
{
    const struct catalog *c = v->catalog;
    size_t count = 0;
    for (size_t i = 0; i < catalog_table_count(c); i++) {
        const struct table *t = catalog_stored_table(c, i);
        uint64_t step_ms = t->retention_ms / STEPS;
        uint64_t before_ms = now_ms - (step_ms < now_ms ? step_ms : now_ms);
        if (before_ms < t->retention_start_ms && t->retention_start_ms <= now_ms) {
            /* The first advance after the retention starts is not delayed. */
            before_ms = t->retention_start_ms;
        }
        if (t->retention_ms > 0 && rollup_floor_at(v, t, before_ms) > t->time_floor) {
            rises[count++] = (struct rise){t->id, t->time_floor, rollup_floor_at(v, t, now_ms)};
        }
    }
    qsort(rises, count, sizeof *rises, compare);
    return count;
}

/* Whether the part has rows that would expire. Both lists are sorted by table id, so one pass is
 * enough. Speed matters, because the event loop repeats this check for every table while nothing
 * expires. */
static bool loses_rows(const struct extents *part, const struct rise *rises, size_t count)
{
    size_t at = 0;
    for (size_t i = 0; i < part->count; i++) {
        const struct extent *x = &part->items[i];
        while (at < count && rises[at].table_id < x->table_id) {
            at++;
        }
        if (at == count) {
            return false;
        }
        const struct rise *r = &rises[at];
        if (r->table_id == x->table_id && x->time_first < r->to && x->time_last >= r->from) {
            return true;
        }
    }
    return false;
}

bool tsdb_retention_due(struct tsdb *db, uint64_t now_ms)
{
    struct version *v = versions_pin(&db->versions);
    struct rise *rises = mem_array(catalog_table_count(v->catalog) + 1, sizeof *rises);
    size_t count = find_rises(v, now_ms, rises);
    bool due = false;
    for (unsigned i = 0; i < VGROUP_COUNT && count > 0; i++) {
        for (size_t j = 0; j < v->parts->local_counts[i] && !due; j++) {
            due = loses_rows(part_extents(v->parts->local[i][j]), rises, count);
        }
    }
    const struct tier_state *tier = tier_state_of(v);
    for (unsigned i = 0; i < HASH_VGROUP_COUNT && count > 0; i++) {
        bool may_lose = loses_rows(&tier->cold_times[i], rises, count);
        for (size_t j = 0; may_lose && j < tier->part_counts[i] && !due; j++) {
            due = loses_rows(part_extents(tier->parts[i][j].part), rises, count);
        }
    }
    mem_free(rises);
    version_unpin(v);
    return due;
}
