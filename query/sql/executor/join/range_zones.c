/* SPDX-License-Identifier: Apache-2.0 */
/* Sorts an input of a range join into zones on disk, and skips zones by their extremes. */
#include "sql/executor/join/range_zones.h"

#include "sql/core/sql_guard.h"
#include "sql/executor/join/range_codes.h"
#include "sql/executor/sort/sql_sorter.h"

enum {
    /* An input of few rows is divided too, because its rows may be wide. */
    ZONE_COUNT_MIN = 4,
    /* The extremes may take this part of the memory that is left. Later zones are never skipped. */
    MEMORY_PART = 8,
};

struct zone {
    uint64_t offset;   /* in the spill */
    uint64_t position; /* the number of rows before it */
    struct sql_extreme extremes[SQL_RANGE_BOUNDS_MAX];
};

struct sql_zones {
    const struct sql_range *range;
    size_t side;               /* 0: left; 1: right */
    struct sql_arena arena;    /* holds this struct and the zones */
    struct sql_sorter *sorter; /* owned; NULL once the zones are written */
    struct sql_spill *spill;   /* owned */
    struct sql_list zones;     /* struct zone */
    uint32_t next;             /* the next zone to read or skip */
    uint32_t piece_first;      /* of a build side: the first zone of the current piece */
    bool skips;
    struct sql_extreme piece[SQL_RANGE_BOUNDS_MAX]; /* of the other input, if 'skips' is set */
};

/* --- writing --- */

/* The sorter's rows have the start of the range before the columns of the input. */
static void sort_rows(struct sql_zones *z, struct sql_join_input *in)
{
    struct sql_arena *a = &z->arena;
    const struct sql_range_bound *bound = &z->range->bounds[sql_range_start(z->range, z->side)];
    struct sql_sort_key *key = sql_new(a, 1, sizeof *key);
    struct sql_list order = {0};
    struct sql_list values = {0};
    key->value = bound->values[z->side];
    sql_list_add(a, &order, key);
    sql_list_add(a, &values, key->value);
    sql_list_extend(a, &values, in->values);
    z->sorter = sql_sorter_open(in->join, sql_types_of(a, values), values.count, order, SIZE_MAX);

    struct sql_vector *vectors = sql_take(a, values.count * sizeof *vectors);
    const struct sql_vector *batch = NULL;
    sql_spill_rewind(in->spill);
    for (size_t count = sql_spill_read(in->spill, &batch); count > 0 && sql_continue(a->context);
         count = sql_spill_read(in->spill, &batch)) {
        sql_arena_reset(&in->evaluator.scratch);
        if (!sql_range_try_values(bound, in, batch, count, vectors)) {
            vectors[0] =
                sql_repeat(&in->evaluator.scratch, (struct sql_datum){.null = true}, count);
        }
        memcpy(vectors + 1, batch, in->values.count * sizeof *batch);
        sql_sorter_add(z->sorter, vectors, NULL, count);
    }
}

/* Writes some of the rows as a zone, and returns their number. */
static size_t write_zone(struct sql_zones *z, struct sql_join_input *in,
                         const struct sql_vector *vectors, size_t count)
{
    struct sql_arena *a = &z->arena;
    struct zone *zone = sql_new(a, 1, sizeof *zone);
    zone->position = sql_spill_count(z->spill);
    count = sql_spill_write_chunk(z->spill, vectors, count, &zone->offset);
    for (uint32_t i = 0; i < z->range->count && !sql_failed(a->context); i++) {
        const struct sql_range_bound *bound = &z->range->bounds[i];
        struct sql_extreme *e = &zone->extremes[i];
        *e = a->size < sql_memory_left(a->context) / MEMORY_PART
                 ? sql_extreme_of_batch(bound, in, vectors, count)
                 : (struct sql_extreme){.kind = SQL_EXTREME_ANY};
        if (e->kind == SQL_EXTREME_VALUE) {
            e->value = sql_copy(a, bound->values[z->side]->type, e->value);
        }
    }
    sql_list_add(a, &z->zones, zone);
    return count;
}

static void write_batch(struct sql_zones *z, struct sql_join_input *in,
                        const struct sql_vector *batch, size_t count, size_t zone_rows)
{
    sql_arena_reset(&in->evaluator.scratch);
    struct sql_vector *rest = sql_take(&in->evaluator.scratch, in->values.count * sizeof *rest);
    for (size_t done = 0; done < count && sql_continue(z->arena.context);) {
        for (uint32_t i = 0; i < in->values.count; i++) {
            rest[i].values = batch[i].values + done;
            rest[i].nulls = batch[i].nulls != NULL ? batch[i].nulls + done : NULL;
        }
        done += write_zone(z, in, rest, count - done < zone_rows ? count - done : zone_rows);
    }
}

void sql_zones_make(struct sql_join_input *in)
{
    struct sql_arena arena = {.context = in->join->run->context};
    struct sql_zones *z = sql_take(&arena, sizeof *z);
    *z = (struct sql_zones){
        .range = in->join->plan->range, .side = in->is_right ? 1 : 0, .arena = arena};
    in->zones = z;
    in->ended = false;
    sql_join_forget(in);
    sort_rows(z, in);
    size_t zone_rows = (sql_spill_count(in->spill) / ZONE_COUNT_MIN) + 1;
    sql_spill_close(in->spill);
    in->spill = NULL;

    z->spill = sql_spill_open(in->join, sql_types_of(&z->arena, in->values), in->values.count);
    const struct sql_vector *sorted = NULL;
    for (size_t count = sql_sorter_read(z->sorter, &sorted); count > 0;
         count = sql_sorter_read(z->sorter, &sorted)) {
        write_batch(z, in, sorted + 1, count, zone_rows);
    }
    sql_spill_finish(z->spill);
    sql_sorter_close(z->sorter);
    z->sorter = NULL;
}

void sql_zones_close(struct sql_zones *z)
{
    if (z == NULL) {
        return;
    }
    sql_sorter_close(z->sorter);
    sql_spill_close(z->spill);
    struct sql_arena arena = z->arena;
    sql_arena_deinit(&arena);
}

/* --- reading --- */

static bool is_skipped(const struct sql_zones *z, const struct zone *zone)
{
    sql_charge(SQL_WORK_STEP);
    for (uint32_t i = 0; z->skips && i < z->range->count; i++) {
        if (!sql_extremes_meet(&z->range->bounds[i], z->side, zone->extremes[i], z->piece[i])) {
            return true;
        }
    }
    return false;
}

size_t sql_zones_read(struct sql_zones *z, const struct sql_vector **vectors)
{
    while (z->next < z->zones.count && !sql_failed(z->arena.context)) {
        const struct zone *zone = z->zones.items[z->next++];
        if (!is_skipped(z, zone)) {
            return sql_spill_read_chunk(z->spill, zone->offset, vectors);
        }
    }
    return 0;
}

uint64_t sql_zones_position(const struct sql_zones *z)
{
    CHECK(z->next > 0);
    return ((const struct zone *)z->zones.items[z->next - 1])->position;
}

void sql_zones_rewind(struct sql_zones *probe, struct sql_zones *build)
{
    probe->next = 0;
    probe->skips = build != NULL;
    memset(probe->piece, 0, sizeof probe->piece);
    while (build != NULL && build->piece_first < build->next) {
        const struct zone *zone = build->zones.items[build->piece_first++];
        for (uint32_t i = 0; i < build->range->count; i++) {
            sql_extreme_widen(&build->range->bounds[i], build->side, &probe->piece[i],
                              zone->extremes[i]);
        }
    }
}
