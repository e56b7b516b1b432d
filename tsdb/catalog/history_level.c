/* SPDX-License-Identifier: Apache-2.0 */
/* Derives the definition of one level of history from its table (history.h). */
#include <inttypes.h>

#include "base/check.h"
#include "base/hash.h"
#include "base/mem.h"
#include "base/utf8.h"
#include "proto/cluster_version.h"
#include "tsdb/catalog/history.h"
#include "tsdb/catalog/table_edit.h"

/* Monday, 3 January 2000, where the buckets of time_bucket() start. */
#define ORIGIN_MS UINT64_C(946857600000)

enum { NUMBER_WORD_COUNT = 13 };
_Static_assert((HISTORY_COLUMNS_MAX + 1) * NUMBER_WORD_COUNT <= ROLLUP_WORDS_MAX,
               "the store has a column for each word");

void history_level_name(const char *table, uint64_t width_ms,
                        char out[LIMIT_SCHEMA_NAME_SIZE_MAX + 1])
{
    enum { STEM_SIZE_MAX = LIMIT_SCHEMA_NAME_SIZE_MAX - 32 };
    struct buf name = {0};
    struct bytes stem = bytes_str(table);
    while (stem.size > STEM_SIZE_MAX || !utf8_is_valid(stem)) {
        stem.size--;
    }
    buf_put_bytes(&name, stem);
    if (stem.size < strlen(table)) {
        buf_printf(&name, "%016" PRIx64, hash64(bytes_str(table)));
    }
    buf_put_u8(&name, '@');
    history_print_period(width_ms, &name);
    CHECK(name.size <= LIMIT_SCHEMA_NAME_SIZE_MAX);
    memcpy(out, name.data, name.size);
    out[name.size] = 0;
    buf_deinit(&name);
}

size_t history_column_count(const struct table *t)
{
    size_t count = 0;
    for (size_t i = 1; i < t->column_count; i++) {
        count += t->columns[i].declared.lacks_history ? 0 : 1;
    }
    return count;
}

/* The names are those of tsdb/metrics/metric_tables.h. */
static bool may_be_counter(const struct table *t, const struct column *c)
{
    bool is_sample = strcmp(t->name, "samples") == 0 && strcmp(c->name, "value") == 0;
    bool is_total = strcmp(t->name, "histograms") == 0 &&
                    (strcmp(c->name, "count") == 0 || strcmp(c->name, "sum") == 0);
    return c->type == VALUE_DOUBLE && (is_sample || is_total);
}

/* Returns a bit for each measure that a column wants. */
static unsigned functions_of(const struct table *t, size_t place, uint32_t cluster_version)
{
    const unsigned extremes = 1U << MEASURE_MIN | 1U << MEASURE_MAX;
    const unsigned ends = 1U << MEASURE_FIRST | 1U << MEASURE_LAST;
    const struct column *c = &t->columns[place];
    if (place == 0) {
        return extremes;
    }
    if (c->declared.lacks_history) {
        return 0;
    }
    if (value_is_long(c->type)) {
        bool adds = column_is_long_numeric(c) && cluster_version >= CLUSTER_VERSION_6;
        return 1U << MEASURE_COUNT | ends | (adds ? 1U << MEASURE_SUM | extremes : 0);
    }
    bool is_number = value_is_real(c->type) || value_is_integer(c->type);
    return extremes | ends | (is_number ? 1U << MEASURE_SUM : 0) |
           (may_be_counter(t, c) ? 1U << MEASURE_DROPS : 0);
}

struct layout {
    const struct table *table;
    struct rollup_definition *definition;
    uint32_t cluster_version;
    unsigned *functions; /* for each column, a bit for each measure that it has */
    size_t column_count; /* those that have measures, without the time */
    struct buf names;
};

static void add_measure(struct layout *l, size_t place, enum measure_function f, uint32_t word_id)
{
    const struct column *c = &l->table->columns[place];
    struct rollup_definition *d = l->definition;
    CHECK(d->measure_count < HISTORY_MEASURES_MAX);
    d->measures[d->measure_count++] = (struct rollup_measure){f, false, c->type, c->id, word_id};
    l->column_count += place > 0 && l->functions[place] == 0 ? 1 : 0;
    l->functions[place] |= 1U << f;
    buf_put_str(&l->names, c->name);
}

/* DROPS stays when a table of metrics is renamed, because it may get its name back. */
static void keep_measures(struct layout *l, const struct rollup_definition *model)
{
    enum { DROPS_MAX = 4 };
    size_t drops_count = 0;
    l->definition->history.word_id_next = model->history.word_id_next;
    for (size_t i = 0; i < model->measure_count; i++) {
        const struct rollup_measure *m = &model->measures[i];
        size_t place = table_place_of_id(l->table, m->column_id);
        unsigned wanted = place != SIZE_MAX ? functions_of(l->table, place, l->cluster_version) : 0;
        if ((wanted & 1U << m->function) != 0 ||
            (wanted != 0 && m->function == MEASURE_DROPS && drops_count++ < DROPS_MAX)) {
            add_measure(l, place, m->function, m->word_id);
        }
    }
}

static void complete_column(struct layout *l, size_t place)
{
    struct rollup_definition *d = l->definition;
    unsigned missing = functions_of(l->table, place, l->cluster_version) & ~l->functions[place];
    if (missing != 0 && l->functions[place] == 0 && l->column_count >= HISTORY_COLUMNS_MAX) {
        d->history.is_partial = true;
        return;
    }
    for (unsigned f = 0; f <= MEASURE_DROPS; f++) {
        if ((missing & 1U << f) != 0) {
            add_measure(l, place, (enum measure_function)f, d->history.word_id_next);
            d->history.word_id_next +=
                (uint32_t)rollup_measure_word_count(&d->measures[d->measure_count - 1]);
        }
    }
}

static void set_measures(struct rollup_definition *d, const struct table *t,
                         const struct table *model, uint32_t cluster_version)
{
    struct layout l = {.table = t,
                       .definition = d,
                       .cluster_version = cluster_version,
                       .functions = mem_array(t->column_count, sizeof *l.functions)};
    d->measures = mem_array(HISTORY_MEASURES_MAX, sizeof *d->measures);
    if (model != NULL) {
        keep_measures(&l, &model->declared.rollup);
    }
    complete_column(&l, 0);
    for (size_t i = 0; i < table_declared_count(t); i++) {
        struct table_field field = table_declared_field(t, (struct declared_index){i});
        if (!field.is_tag) {
            complete_column(&l, field.place);
        }
    }
    d->measures = mem_resize(d->measures, d->measure_count * sizeof *d->measures);
    d->history.layout = hash64(buf_bytes(&l.names));
    buf_deinit(&l.names);
    mem_free(l.functions);
}

struct table *history_level_new(const struct table *t, size_t level, const struct table *model,
                                uint32_t cluster_version)
{
    const struct history_policy *p = &t->declared.history;
    CHECK(level < p->level_count);
    uint64_t width_ms = p->levels[level].width_ms;
    char name[LIMIT_SCHEMA_NAME_SIZE_MAX + 1];
    history_level_name(t->name, width_ms, name);
    struct table *view = table_edit_new(TABLE_VIEW, t->database, name);
    view->index_created = t->index_created;
    view->retention_ms = history_policy_retention(p, level, t->retention_ms);
    view->retention_start_ms = t->retention_start_ms;
    view->declared.query = declarations_keep_text(view, "SELECT"); /* every view has a text */
    view->declared.rollup = (struct rollup_definition){
        .source_id = t->id,
        .precision = t->precision,
        .width = (int64_t)width_ms * table_units_per_ms(t),
        .origin = (int64_t)(ORIGIN_MS % width_ms) * table_units_per_ms(t),
        .history = {.is_level = true, .word_id_next = HISTORY_WORD_ID_FIRST},
    };
    set_measures(&view->declared.rollup, t, model, cluster_version);
    return view;
}
