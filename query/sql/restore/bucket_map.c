/* SPDX-License-Identifier: Apache-2.0 */
/* Pairs the measures of two views, and converts their words. */
#include "sql/restore/bucket_map.h"

#include "sql/types/sql_time.h"
#include "tsdb/rollup/rollup_export.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/rollup/rollup_words.h"

struct mapped_measure {
    const struct mapped_field *field; /* NULL: the old view lacks the measure */
    size_t position;                  /* among the old measures */
    size_t word;
};

static struct mapped_measure find_old(const struct bucket_map *m, const struct rollup_measure *live)
{
    size_t place =
        field_map_old_column(&m->fields, table_place_of_id(m->fields.live, live->column_id));
    for (size_t i = 0, word = 1; place != FIELD_MISSING && i < m->old->measure_count; i++) {
        const struct rollup_measure *old = &m->old->measures[i];
        if (old->function == live->function && old->with_nulls == live->with_nulls &&
            old->column_id == m->fields.old->columns[place].id) {
            return (struct mapped_measure){&m->fields.columns[place], i, word};
        }
        word += rollup_measure_word_count(old);
    }
    return (struct mapped_measure){0};
}

static bool has_same_series(const struct restorer *r, const struct field_map *f)
{
    const struct restore_item *item = restore_item_of(r, table_relation_id(f->old));
    bool is_same = restore_is_same(r, f->old, f->live) ||
                   strcmp(item != NULL ? item->name : f->old->name, f->live->name) == 0;
    for (size_t i = 0; i < f->old->tag_count; i++) {
        is_same &= !f->old->tags[i].primary || f->tags[i].place != FIELD_MISSING;
    }
    return is_same;
}

/* The signature of a state view has only the types of its expressions. */
static bool has_same_states(const struct restorer *r, const struct table *old,
                            const struct table *live)
{
    return old->declared.rollup.precision == live->declared.rollup.precision &&
           (restore_is_same(r, old, live) ||
            restore_item_of(r, table_relation_id(old))->is_created ||
            strcmp(old->declared.query, live->declared.query) == 0);
}

bool bucket_map_init(struct bucket_map *m, const struct restore_source *s, const struct table *old,
                     const struct catalog *catalog, const struct table *live)
{
    const struct restorer *r = s->restorer;
    const struct rollup_definition *d = &live->declared.rollup;
    *m = (struct bucket_map){.old = &old->declared.rollup,
                             .live = table_ref((struct table *)(uintptr_t)live)};
    if (!field_map_init(&m->fields, r, catalog_table_of_id(s->catalog, m->old->source_id),
                        catalog_table_of_id(catalog, d->source_id))) {
        return false;
    }
    m->measures = mem_array(d->measure_count + 1, sizeof *m->measures);
    m->words = mem_array(rollup_word_count(d), sizeof *m->words);
    m->strings = mem_array(m->old->measure_count + 1, sizeof *m->strings);
    bool fits = has_same_series(r, &m->fields) &&
                d->width == bucket_map_live_time(m, m->old->width) &&
                rollup_divides(d, d->width, bucket_map_live_time(m, m->old->origin)) &&
                d->states.signature == m->old->states.signature &&
                (!rollup_has_states(d) || has_same_states(r, old, live));
    for (size_t i = 0; i < d->measure_count && !rollup_has_states(d); i++) {
        m->measures[i] = find_old(m, &d->measures[i]);
        fits &= m->measures[i].field != NULL || table_is_history(live);
    }
    if (!fits) {
        sql_fail(r->x->context, SQLSTATE_DATATYPE_MISMATCH,
                 "\"%s\" cannot take the old buckets, because its query or its table has changed",
                 live->name);
        sql_hint(r->x->context, "Restore the view or its database under another name with AS.");
    }
    return fits;
}

void bucket_map_deinit(struct bucket_map *m)
{
    field_map_deinit(&m->fields);
    table_unref(m->live);
    mem_free(m->measures);
    mem_free(m->words);
    mem_free(m->strings);
}

int64_t bucket_map_live_time(const struct bucket_map *m, int64_t old_time)
{
    int64_t time = 0;
    if (__builtin_mul_overflow(old_time, m->fields.columns[0].factor, &time)) {
        return old_time < 0 ? INT64_MIN : INT64_MAX;
    }
    return time;
}

int64_t bucket_map_old_time(const struct bucket_map *m, int64_t live_time)
{
    return live_time == INT64_MIN
               ? INT64_MIN
               : (int64_t)sql_floor_divide(live_time, m->fields.columns[0].factor);
}

void bucket_map_begin_record(const struct bucket_map *m, struct bytes old_tags, int64_t frozen,
                             struct buf *record)
{
    const struct field_map *f = &m->fields;
    struct rollup_tag_source tags[LIMIT_TAGS_MAX] = {{0}};
    size_t count = 0;
    for (size_t i = 0; i < f->old->tag_count; i++) {
        if (f->tags[i].place != FIELD_MISSING) {
            tags[count++] = (struct rollup_tag_source){f->live->tags[f->tags[i].place].name,
                                                       &f->old->tags[i], NULL};
        }
    }
    buf_reset(record);
    rollup_record_begin(record, &m->live->declared.rollup, frozen);
    rollup_record_put_tags(record, old_tags, tags, count);
}

static void convert(const struct bucket_map *m, size_t i, const uint64_t *old_words, uint64_t *out)
{
    const struct rollup_measure *measure = &m->live->declared.rollup.measures[i];
    size_t size = rollup_measure_word_count(measure) * sizeof *out;
    if (m->measures[i].field == NULL) {
        memset(out, 0, size);
        return;
    }
    memcpy(out, old_words + m->measures[i].word, size);
    if (measure->function >= MEASURE_MIN && measure->function <= MEASURE_LAST) {
        out[1] = field_map_word(m->measures[i].field, out[1]);
    }
    if (rollup_measure_is_end(measure)) {
        out[2] *= (uint64_t)m->fields.columns[0].factor;
    }
}

void bucket_map_put(struct bucket_map *m, struct bucket_walk *old, struct buf *record,
                    int64_t *before)
{
    const struct rollup_definition *d = &m->live->declared.rollup;
    if (rollup_has_states(d)) {
        rollup_compute_put(old->compute, old->at, record, before);
        return;
    }
    const uint64_t *words = bucket_walk_words(old);
    struct cursor strings = cursor_of(rollup_compute_strings(old->compute));
    for (size_t i = 0, word = 1; i < m->old->measure_count; i++) {
        if (rollup_measure_has_string(&m->old->measures[i])) {
            m->strings[i] =
                words[word + 1] > 0 ? cursor_take(&strings, words[word + 1]) : (struct bytes){0};
        }
        word += rollup_measure_word_count(&m->old->measures[i]);
    }
    size_t count = 1;
    m->words[0] = words[0];
    for (size_t i = 0; i < d->measure_count; i++) {
        convert(m, i, words, m->words + count);
        count += rollup_measure_word_count(&d->measures[i]);
    }
    rollup_run_put(record, before,
                   bucket_map_live_time(m, rollup_compute_start(old->compute, old->at)), m->words,
                   count);
    for (size_t i = 0; i < d->measure_count; i++) {
        if (m->measures[i].field != NULL) {
            buf_put_bytes(record, m->strings[m->measures[i].position]);
        }
    }
}
