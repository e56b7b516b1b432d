/* SPDX-License-Identifier: Apache-2.0 */
/* Builds the definition of a materialized view from the aggregates of its query, and maps
 * aggregates to the words of a stored bucket. */
#include "tsdb/rollup/rollup.h"

#include "base/mem.h"
#include "tsdb/catalog/table_edit.h"
#include "tsdb/catalog/time_unit.h"

/* Maps an aggregate to the measure that a materialized view stores for it. Returns false if its
 * state cannot be stored. */
static bool measure_of(const struct aggregate *a, struct rollup_measure *out)
{
    static const enum measure_function functions[] = {
        [AGGREGATE_COUNT] = MEASURE_COUNT, [AGGREGATE_SUM] = MEASURE_SUM,
        [AGGREGATE_AVG] = MEASURE_SUM,     [AGGREGATE_MIN] = MEASURE_MIN,
        [AGGREGATE_MAX] = MEASURE_MAX,     [AGGREGATE_FIRST] = MEASURE_FIRST,
        [AGGREGATE_LAST] = MEASURE_LAST,   [AGGREGATE_DROPS] = MEASURE_DROPS,
    };
    if (a->function == AGGREGATE_STDDEV) {
        return false;
    }
    enum measure_function function = functions[a->function];
    *out = (struct rollup_measure){function, a->with_nulls && function >= MEASURE_FIRST, a->type,
                                   a->column_id, 0};
    return true;
}

size_t rollup_word_of(const struct rollup_definition *d, const struct aggregate *a)
{
    if (a->function == AGGREGATE_COUNT && a->position == 0) {
        return 0;
    }
    struct rollup_measure m;
    if (!measure_of(a, &m)) {
        return SIZE_MAX;
    }
    m.with_nulls = m.with_nulls && !d->history.is_level;
    size_t word = rollup_find_word(d, &m);
    return word != 0 ? word : SIZE_MAX;
}

size_t rollup_further_words(const struct rollup_definition *d, const struct aggregate *a,
                            size_t words[2])
{
    struct rollup_measure m;
    if (!d->history.is_level || !measure_of(a, &m)) {
        return 0;
    }
    if (m.function == MEASURE_DROPS) {
        m.function = MEASURE_FIRST;
        words[0] = rollup_find_word(d, &m);
        m.function = MEASURE_LAST;
        words[1] = rollup_find_word(d, &m);
        return 2;
    }
    /* A level begins with MIN and MAX of the time. */
    words[0] = m.function == MEASURE_FIRST ? 1 : 3;
    return m.with_nulls ? 1 : 0;
}

size_t rollup_state_word_count(const struct aggregate *a)
{
    struct rollup_measure m;
    return measure_of(a, &m) ? rollup_measure_word_count(&m) : 0;
}

static enum err_code add_measure(struct rollup_definition *d, const struct table *from,
                                 const struct aggregate *a, struct err *e)
{
    struct rollup_measure m;
    if (!measure_of(a, &m)) {
        return err_set(e, ERR_INVALID, "%s cannot be combined exactly from buckets", a->name);
    }
    if (d->parent_id != 0 && !rollup_has_states(d) &&
        rollup_word_of(&from->declared.rollup, a) == SIZE_MAX) {
        return err_set(e, ERR_INVALID, "\"%s\" does not store what %s needs", from->name, a->name);
    }
    if (rollup_word_of(d, a) != SIZE_MAX) {
        return ERR_OK;
    }
    if (d->measure_count == ROLLUP_MEASURES_MAX) {
        return err_set(e, ERR_RANGE, "a materialized view may have at most %d aggregates",
                       ROLLUP_MEASURES_MAX);
    }
    d->measures[d->measure_count++] = m;
    return ERR_OK;
}

static enum err_code add_measures(struct rollup_definition *d, const struct table *source,
                                  const struct table *from, const struct rollup_wish *wish,
                                  struct err *e)
{
    struct arena arena = {0};
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < wish->aggregate_count && code == ERR_OK; i++) {
        struct aggregate a;
        code = aggregate_init(&a, source, &wish->aggregates[i], &arena, e);
        a.with_nulls = wish->aggregates[i].with_nulls;
        if (code == ERR_OK) {
            code = add_measure(d, from, &a, e);
        }
    }
    arena_deinit(&arena);
    return code;
}

static enum err_code check_parent(const struct catalog *catalog, const struct table *parent,
                                  struct bucket_scale scale, struct err *e)
{
    if (!rollup_divides(&parent->declared.rollup, scale.width, scale.origin)) {
        return err_set(e, ERR_INVALID, "each bucket must consist of whole buckets of \"%s\"",
                       parent->name);
    }
    for (size_t level = 2; parent != NULL; level++) {
        if (level > ROLLUP_LEVELS_MAX) {
            return err_set(e, ERR_RANGE, "at most %d materialized views may be stacked",
                           ROLLUP_LEVELS_MAX);
        }
        parent = catalog_table_of_id(catalog, parent->declared.rollup.parent_id);
    }
    return ERR_OK;
}

static void add_dependencies(struct table *view, const struct table *source,
                             const struct table *from)
{
    const struct rollup_definition *d = &view->declared.rollup;
    table_edit_add_dependency(view, table_relation_id(from), NULL);
    table_edit_add_dependency(view, table_relation_id(source), source->columns[0].name);
    for (size_t i = 0; i < d->measure_count; i++) {
        size_t place = table_place_of_id(source, d->measures[i].column_id);
        table_edit_add_dependency(view, table_relation_id(source), source->columns[place].name);
    }
}

static struct rollup_states states_of(const struct table *source, const struct rollup_wish *wish)
{
    bool is_counted = table_has_counted_time(source);
    return (struct rollup_states){wish->signature, wish->reads_tags, is_counted,
                                  is_counted ? table_time_unit_ns(source) : 0};
}

enum err_code rollup_define(struct table *view, const struct catalog *catalog,
                            const struct table *from, const struct rollup_wish *wish, struct err *e)
{
    bool is_stacked = table_is_rollup(from);
    const struct table *source =
        is_stacked ? catalog_table_of_id(catalog, from->declared.rollup.source_id) : from;
    if (source == NULL || table_has_row_ids(source)) {
        return err_set(e, ERR_INVALID,
                       "\"%s\" is no time-series table, hypertable or materialized view",
                       from->name);
    }
    struct rollup_states states =
        is_stacked ? from->declared.rollup.states : states_of(source, wish);
    if (table_has_counted_time(source) && states.signature == 0) {
        return err_set(e, ERR_INVALID, "the time of \"%s\" is no timestamp", from->name);
    }
    if (wish->scale.width <= 0) {
        return err_set(e, ERR_INVALID, "a time bucket must be at least one unit wide");
    }
    enum err_code code = is_stacked ? check_parent(catalog, from, wish->scale, e) : ERR_OK;
    struct rollup_definition d = {
        .source_id = source->id,
        .parent_id = is_stacked ? from->id : 0,
        .precision = source->precision,
        .width = wish->scale.width,
        .origin = wish->scale.origin,
        .measures = mem_array(ROLLUP_MEASURES_MAX, sizeof *d.measures),
        .states = states,
    };
    if (code == ERR_OK) {
        code = add_measures(&d, source, from, wish, e);
    }
    if (code != ERR_OK) {
        mem_free(d.measures);
        return code;
    }
    mem_free(view->declared.rollup.measures);
    view->declared.rollup = d;
    add_dependencies(view, source, from);
    return ERR_OK;
}
