/* SPDX-License-Identifier: Apache-2.0 */
/* Converts between log records and Raft entries, and builds the map of a log. */
#include "node/disk/log_map.h"

#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/sorted.h"

enum entry_type log_map_entry_type(enum wal_type type)
{
    switch (type) {
    case WAL_BARRIER:
        return ENTRY_BARRIER;
    case WAL_CHANGE:
        return ENTRY_CHANGE;
    case WAL_COMMAND:
    case WAL_METADATA:
        break;
    }
    return ENTRY_COMMAND;
}

enum wal_type log_map_wal_type(enum entry_type type)
{
    switch (type) {
    case ENTRY_BARRIER:
        return WAL_BARRIER;
    case ENTRY_CHANGE:
        return WAL_CHANGE;
    case ENTRY_COMMAND:
        break;
    }
    return WAL_COMMAND;
}

struct entry *log_map_entry(const struct wal_entry *record)
{
    struct entry *entry =
        entry_new(log_map_entry_type(record->type), record->index, record->term, record->payload);
    entry->vgroups = record->vgroups;
    return entry;
}

struct wal_entry log_map_record(const struct entry *entry)
{
    return (struct wal_entry){
        .index = entry->index,
        .term = entry->term,
        .type = log_map_wal_type(entry->type),
        .vgroups = entry->vgroups,
        .payload = entry_payload(entry),
    };
}

static void add_run(struct log_map *map, size_t *capacity, const struct log_run *run)
{
    const struct log_run *last = map->run_count > 0 ? &map->runs[map->run_count - 1] : NULL;
    if (last != NULL && last->term == run->term && last->type == run->type) {
        return;
    }
    map->runs = mem_grow(map->runs, capacity, map->run_count + 1, sizeof *map->runs);
    map->runs[map->run_count++] = *run;
}

static const struct log_run *run_of(const struct log_map *map, uint64_t index)
{
    /* The last run that starts at or before the index. */
    size_t low =
        sorted_place(map->runs, map->run_count, SORTED_BY(struct log_run, index), index + 1);
    CHECK(low > 0);
    return &map->runs[low - 1];
}

/* Returns the term of the entry before (next, term), or 0. Any header of that entry states it. And
 * a leader never replaces its own entries, so one of the same term is its predecessor. */
static uint64_t term_before(const struct wal_copies *copies, uint64_t next, uint64_t term)
{
    uint64_t before = wal_copies_before(copies, next, term);
    return before == 0 && wal_copies_find(copies, next - 1, term) != NULL ? term : before;
}

/* Gives a term to the unknown holes before known entries (safety-rules.md C8). */
static void identify_holes(struct log_map *map)
{
    for (size_t i = map->hole_count; i-- > 0;) {
        struct wal_hole *hole = &map->holes[i];
        if (!hole->unknown || hole->index == map->last) {
            continue;
        }
        uint64_t next = hole->index + 1;
        bool is_hole = i + 1 < map->hole_count && hole[1].index == next;
        uint64_t term = is_hole ? hole[1].term : run_of(map, next)->term;
        hole->term = term != 0 ? term_before(&map->copies, next, term) : 0;
    }
}

void log_map_take(struct log_map *map, const struct wal *w)
{
    *map = (struct log_map){
        .first = wal_index_first(w),
        .last = wal_index_last(w),
        .end_unknown = wal_end_unknown(w),
        .lsn_end = wal_lsn_end(w),
        .lsn_durable = wal_lsn_durable(w),
        .stats = wal_stats(w),
    };
    if (map->first > 1) {
        (void)wal_term_at(w, map->first - 1, &map->cut_term);
    }
    size_t capacity = 0;
    for (uint64_t i = map->first; i <= map->last; i++) {
        /* Term and type stay 0 if corruption has destroyed them. */
        struct log_run run = {.index = i};
        enum wal_type type;
        (void)wal_term_at(w, i, &run.term);
        if (wal_type_at(w, i, &type)) {
            run.type = log_map_entry_type(type);
        }
        add_run(map, &capacity, &run);
    }
    const struct wal_hole *holes = wal_holes(w, &map->hole_count);
    map->holes = mem_dup(holes, map->hole_count * sizeof *holes);
    const struct wal_copies *copies = wal_copies(w);
    if (copies->count > 0) {
        map->copies =
            (struct wal_copies){mem_dup(copies->items, copies->count * sizeof *copies->items),
                                copies->count, copies->count};
        identify_holes(map);
    }
}

void log_map_deinit(struct log_map *map)
{
    mem_free(map->runs);
    mem_free(map->holes);
    mem_free(map->copies.items);
    *map = (struct log_map){0};
}

static const struct wal_hole *find_hole(const struct log_map *map, uint64_t index)
{
    size_t low =
        sorted_place(map->holes, map->hole_count, SORTED_BY(struct wal_hole, index), index);
    bool found = low < map->hole_count && map->holes[low].index == index;
    return found ? &map->holes[low] : NULL;
}

struct slot log_map_at(const struct log_map *map, uint64_t index)
{
    if (index < map->first) {
        return (struct slot){.kind = SLOT_CUT, .term = index + 1 == map->first ? map->cut_term : 0};
    }
    if (index > map->last) {
        return (struct slot){.kind = map->end_unknown ? SLOT_UNKNOWN : SLOT_NEVER_HAD};
    }
    const struct wal_hole *hole = find_hole(map, index);
    if (hole != NULL && hole->unknown && hole->term == 0) {
        return (struct slot){.kind = SLOT_UNKNOWN};
    }
    const struct log_run *run = run_of(map, index);
    if (hole != NULL) {
        return (struct slot){SLOT_DAMAGED, hole->term, run->type};
    }
    return (struct slot){SLOT_WHOLE, run->term, run->type};
}

struct raft_log_run *log_map_terms(const struct log_map *map, uint64_t first, uint64_t last,
                                   size_t *count)
{
    struct raft_log_run *terms = mem_array(map->run_count, sizeof *terms);
    *count = 0;
    while (first <= last) {
        const struct log_run *run = run_of(map, first);
        terms[(*count)++] = (struct raft_log_run){first, run->term};
        first = run + 1 < map->runs + map->run_count ? run[1].index : last + 1;
    }
    return terms;
}

static uint64_t view_first(void *context)
{
    return ((const struct log_map *)context)->first;
}

static uint64_t view_last(void *context)
{
    return ((const struct log_map *)context)->last;
}

static bool view_end_unknown(void *context)
{
    return ((const struct log_map *)context)->end_unknown;
}

static struct slot view_at(void *context, uint64_t index)
{
    return log_map_at(context, index);
}

static bool view_has_copy(void *context, uint64_t index, uint64_t term)
{
    return wal_copies_find(&((const struct log_map *)context)->copies, index, term) != NULL;
}

struct log_view log_map_view(struct log_map *map)
{
    return (struct log_view){map, view_first, view_last, view_end_unknown, view_at, view_has_copy};
}
