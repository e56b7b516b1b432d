/* SPDX-License-Identifier: Apache-2.0 */
/* Implements the compaction policy (compaction_plan.h): estimates the expired share and time
 * partitions of each part, and picks the parts to merge or rewrite. */
#include "tsdb/checkpoint/compaction_plan.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/mem.h"
#include "tsdb/catalog/catalog_lists.h"
#include "tsdb/catalog/time_unit.h"

enum { MERGE_GROWTH = 2, ALL = 1000 };
enum { QUIET_PARTS_MIN = LIMIT_PARTS_PER_VGROUP / 2, QUIET_ROWS_MIN = 2000000 };

void compaction_rules_init(struct compaction_rules *r, const struct catalog *catalog,
                           int64_t partition_ms)
{
    CHECK(partition_ms > 0);
    r->partition_ms = partition_ms;
    r->table_count = catalog_stored_count(catalog);
    r->tables = mem_array(r->table_count + 1, sizeof(struct table *));
    size_t place = 0;
    for (; place < catalog_table_count(catalog); place++) {
        struct table *t = catalog_list_at(catalog, CATALOG_BY_ID, place);
        r->tables[place] = t->store != NULL ? t->store : t;
    }
    struct table *internal = catalog_internal_table(catalog);
    for (; internal != NULL && place > 0 && r->tables[place - 1]->id > internal->id; place--) {
        r->tables[place] = r->tables[place - 1];
    }
    r->tables[place] = internal;
}

void compaction_rules_deinit(struct compaction_rules *r)
{
    mem_free(r->tables);
    *r = (struct compaction_rules){0};
}

/* --- examining a part --- */

const struct table *compaction_rules_table(const struct compaction_rules *r, uint64_t id)
{
    size_t low = 0;
    size_t high = r->table_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (r->tables[middle]->id < id) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low < r->table_count && r->tables[low]->id == id ? r->tables[low] : NULL;
}

static int64_t partition_of(const struct compaction_rules *r, const struct table *t, int64_t time)
{
    int64_t ms = table_time_ms(t, time);
    return ms / r->partition_ms - (ms % r->partition_ms < 0 ? 1 : 0);
}

/* Estimates the expired bytes of an extent that straddles the retention cutoff, assuming that rows
 * are spread evenly over time. Future times are ignored, because a few rows from a fast clock would
 * stretch the range. */
static uint64_t size_expired(const struct table *t, const struct extent *e)
{
    int64_t said = t->internal ? INT64_MAX : table_time_said(t);
    int64_t last = e->time_last < said ? e->time_last : said;
    uint64_t width = (uint64_t)last - (uint64_t)e->time_first;
    uint64_t before = (uint64_t)t->time_floor - (uint64_t)e->time_first;
    uint64_t share = before / (width / ALL + 1);
    return e->size / ALL * (share < ALL ? share : ALL);
}

/* Returns whether no row of the extent is visible. 't' is its table, or NULL if the table was
 * dropped. */
static bool is_gone(const struct table *t, const struct extent *e)
{
    return t == NULL || e->time_last < t->time_floor;
}

uint64_t compaction_size_expired(const struct table *t, const struct extent *e)
{
    if (is_gone(t, e)) {
        return e->size;
    }
    if (e->time_first >= t->time_floor) {
        return 0;
    }
    double width = (double)((uint64_t)e->time_last - (uint64_t)e->time_first) + 1;
    return (uint64_t)((double)e->size *
                      ((double)((uint64_t)t->time_floor - (uint64_t)e->time_first) / width));
}

static void look_at_extent(const struct compaction_rules *r, const struct extent *e,
                           struct merge_part *out)
{
    const struct table *t = compaction_rules_table(r, e->table_id);
    if (is_gone(t, e)) {
        out->size_gone += e->size;
        return;
    }
    int64_t first = INT64_MAX; /* rows whose time has no unit belong to no partition */
    int64_t last = INT64_MIN;
    bool has_ages = !t->internal && !table_has_row_ids(t) && table_time_unit_ns(t) > 0;
    if (has_ages) {
        first = partition_of(r, t, e->time_first);
        last = partition_of(r, t, e->time_last);
    }
    if (!has_ages) {
        out->size_gone += e->time_first < t->time_floor ? size_expired(t, e) : 0;
    } else if (e->time_first < t->time_floor) {
        /* An extent within a single partition will soon expire entirely, so its expired bytes are
         * not counted. */
        out->size_gone += last > first ? size_expired(t, e) : 0;
        first = partition_of(r, t, t->time_floor);
    }
    if (out->gone || first < out->partition_first) {
        out->partition_first = first;
    }
    if (out->gone || last > out->partition_last) {
        out->partition_last = last;
    }
    out->gone = false;
}

bool compaction_is_gone(const struct compaction_rules *r, const struct extents *x)
{
    size_t i = 0;
    while (i < x->count && is_gone(compaction_rules_table(r, x->items[i].table_id), &x->items[i])) {
        i++;
    }
    return i == x->count;
}

struct merge_part merge_look(const struct compaction_rules *r, uint64_t size,
                             const struct extents *x)
{
    struct merge_part part = {.size = size, .gone = true};
    for (size_t i = 0; i < x->count; i++) {
        look_at_extent(r, &x->items[i], &part);
    }
    return part;
}

/* --- deciding --- */

/* Returns whether an older part may be merged with the newer parts. If so, widens the partition
 * range of 'newer' to include it. */
static bool join(struct merge_part *newer, const struct merge_part *older)
{
    if (older->gone || newer->gone) {
        if (newer->gone) {
            *newer = *older;
        }
        return true;
    }
    int64_t first = newer->partition_first < older->partition_first ? newer->partition_first
                                                                    : older->partition_first;
    int64_t last = newer->partition_last > older->partition_last ? newer->partition_last
                                                                 : older->partition_last;
    /* A part that already spans several partitions may absorb parts within its range. */
    bool spreads = first < older->partition_first || last > older->partition_last;
    if (first < last && spreads && older->size >= LIMIT_PART_SIZE_SMALL) {
        return false;
    }
    newer->partition_first = first;
    newer->partition_last = last;
    return true;
}

/* Counts the newest parts that may be merged together. With 'too_many', time partitions are
 * ignored. */
static size_t count_joinable(const struct merge_part *parts, size_t count, bool too_many)
{
    if (count == 0 || parts[0].size >= LIMIT_MERGE_SIZE_MAX) {
        return 0;
    }
    struct merge_part joined = parts[0];
    size_t n = 1;
    while (n < count && parts[n].size < LIMIT_MERGE_SIZE_MAX &&
           (join(&joined, &parts[n]) || too_many)) {
        n++;
    }
    return n;
}

size_t compaction_count_joinable(const struct merge_part *parts, size_t count)
{
    return count_joinable(parts, count, false);
}

/* Starts from the two newest parts, which are usually the smallest, and adds the next older
 * part while that is at most twice the total so far. It stops once the total is 'enough'. */
static size_t count_similar(const struct merge_part *parts, size_t count, uint64_t enough)
{
    uint64_t total = parts[0].size;
    size_t merged = 1;
    while (merged < count && total < enough &&
           (merged < 2 || parts[merged].size <= MERGE_GROWTH * total)) {
        total += parts[merged++].size;
    }
    return merged;
}

/* When there are too many parts, all may be eligible, so it stops once the output is large enough
 * never to be merged again. */
size_t compaction_count_newest(const struct merge_part *parts, size_t count)
{
    bool too_many = count > LIMIT_PARTS_APART;
    size_t joinable = count_joinable(parts, count, too_many);
    return joinable < LIMIT_PARTS_PER_VGROUP
               ? 0
               : count_similar(parts, joinable, too_many ? LIMIT_MERGE_SIZE_MAX : UINT64_MAX);
}

size_t compaction_count_quiet(const struct merge_part *parts, size_t count)
{
    size_t joinable = count_joinable(parts, count, false);
    size_t merged = joinable > 0 ? count_similar(parts, joinable, LIMIT_MERGE_SIZE_MAX) : 0;
    uint64_t rows = 0;
    for (size_t i = 0; i < merged; i++) {
        rows += parts[i].row_count;
    }
    return merged >= QUIET_PARTS_MIN && rows >= QUIET_ROWS_MIN ? merged : 0;
}

size_t compaction_find_worn(const struct merge_part *parts, size_t count)
{
    for (size_t i = count; i > 0; i--) {
        const struct merge_part *p = &parts[i - 1];
        if (!p->gone && p->size_gone >= p->size / 2) {
            return i - 1;
        }
    }
    return count;
}

uint64_t compaction_waste(const struct compaction_rules *r, uint64_t size, const struct extents *x)
{
    uint64_t gone = 0;
    uint64_t expiring = 0;
    for (size_t i = 0; i < x->count; i++) {
        const struct extent *e = &x->items[i];
        const struct table *t = compaction_rules_table(r, e->table_id);
        if (t != NULL && t->internal) {
            continue; /* the change log is consumed while its parts are new and merge anyway */
        }
        if (is_gone(t, e)) {
            gone += e->size;
        } else if (e->time_first < t->time_floor) {
            expiring += e->size;
        }
    }
    bool is_worth = gone > size / REWRITE_GAIN_SHARE && gone + 2 * expiring < size;
    return is_worth && !compaction_is_gone(r, x) ? gone : 0;
}
