/* SPDX-License-Identifier: Apache-2.0 */
/* Computes the bucket layout of a materialized view, builds the hidden table that stores the
 * buckets, and validates and encodes the definition. */
#include "tsdb/catalog/rollup_definition.h"

#include <stdio.h>

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/catalog/history.h"
#include "tsdb/catalog/series.h"
#include "tsdb/catalog/table_edit.h"
#include "tsdb/catalog/time_unit.h"

enum { PRECISION_IS_HISTORY = 64, PRECISION_HAS_STATES = 128 };
enum { STATES_READ_TAGS = 1, STATES_HAVE_COUNTED_TIME = 2 };

size_t rollup_measure_word_count(const struct rollup_measure *m)
{
    if (m->function == MEASURE_COUNT) {
        return 1;
    }
    return (m->function == MEASURE_SUM && !value_is_long(m->type)) || rollup_measure_is_end(m) ? 3
                                                                                               : 2;
}

size_t rollup_word_count(const struct rollup_definition *d)
{
    if (rollup_has_states(d)) {
        return STATE_WORD_COUNT;
    }
    size_t count = 1;
    for (size_t i = 0; i < d->measure_count; i++) {
        count += rollup_measure_word_count(&d->measures[i]);
    }
    return count;
}

static bool is_same(const struct rollup_measure *a, const struct rollup_measure *b)
{
    return a->function == b->function && a->with_nulls == b->with_nulls && a->type == b->type &&
           a->column_id == b->column_id;
}

size_t rollup_find_word(const struct rollup_definition *d, const struct rollup_measure *wanted)
{
    size_t word = 1;
    for (size_t i = 0; i < d->measure_count && !rollup_has_states(d); i++) {
        const struct rollup_measure *m = &d->measures[i];
        bool counts = wanted->function == MEASURE_COUNT && m->function <= MEASURE_MAX &&
                      m->column_id == wanted->column_id;
        if (counts || is_same(m, wanted)) {
            return word;
        }
        word += rollup_measure_word_count(m);
    }
    return 0;
}

static int64_t phase_of(int64_t origin, int64_t width)
{
    int64_t rest = origin % width;
    return rest < 0 ? rest + width : rest;
}

bool rollup_divides(const struct rollup_definition *d, int64_t width, int64_t origin)
{
    return width % d->width == 0 && phase_of(origin, d->width) == phase_of(d->origin, d->width);
}

static bool has_same_states(const struct rollup_states *a, const struct rollup_states *b)
{
    return a->signature == b->signature && a->reads_tags == b->reads_tags &&
           a->has_counted_time == b->has_counted_time && a->unit_ns == b->unit_ns;
}

bool rollup_definitions_equal(const struct rollup_definition *a, const struct rollup_definition *b)
{
    bool equal = a->source_id == b->source_id && a->parent_id == b->parent_id &&
                 a->precision == b->precision && a->width == b->width && a->origin == b->origin &&
                 a->measure_count == b->measure_count && has_same_states(&a->states, &b->states);
    for (size_t i = 0; equal && i < a->measure_count; i++) {
        equal = is_same(&a->measures[i], &b->measures[i]) &&
                a->measures[i].word_id == b->measures[i].word_id;
    }
    return equal;
}

/* --- references --- */

static bool has_columns(const struct table *source, const struct rollup_definition *d)
{
    bool has = source->precision == d->precision &&
               (source->columns[0].type != VALUE_TIMESTAMP) == d->states.has_counted_time &&
               (d->states.unit_ns == 0 || d->states.unit_ns == table_time_unit_ns(source));
    for (size_t i = 0; has && i < d->measure_count; i++) {
        size_t place = table_place_of_id(source, d->measures[i].column_id);
        has = place != SIZE_MAX && source->columns[place].type == d->measures[i].type;
    }
    return has;
}

static bool fits_parent(const struct rollup_definition *d, const struct rollup_definition *parent)
{
    bool fits = parent->source_id == d->source_id && rollup_divides(parent, d->width, d->origin) &&
                has_same_states(&parent->states, &d->states);
    if (d->history.is_level || parent->history.is_level) {
        /* The levels of a table have the same measures in the same order. */
        fits = fits && d->history.is_level == parent->history.is_level &&
               d->measure_count == parent->measure_count;
        for (size_t i = 0; fits && i < d->measure_count; i++) {
            fits = is_same(&d->measures[i], &parent->measures[i]);
        }
        return fits;
    }
    for (size_t i = 0; fits && !rollup_has_states(d) && i < d->measure_count; i++) {
        fits = rollup_find_word(parent, &d->measures[i]) != 0;
    }
    return fits;
}

static bool has_parents(const struct catalog *c, const struct rollup_definition *d)
{
    for (size_t level = 1; d->parent_id != 0; level++) {
        const struct table *parent = catalog_table_of_id(c, d->parent_id);
        if (level == ROLLUP_LEVELS_MAX || parent == NULL || !table_is_rollup(parent) ||
            !fits_parent(d, &parent->declared.rollup)) {
            return false;
        }
        d = &parent->declared.rollup;
    }
    return true;
}

enum err_code rollup_check_references(const struct catalog *c, const struct table *view,
                                      struct err *e)
{
    const struct rollup_definition *d = &view->declared.rollup;
    const struct table *source = catalog_table_of_id(c, d->source_id);
    if (source == NULL || table_has_row_ids(source) ||
        source->declared.is_filling != view->declared.is_filling ||
        strcmp(source->database, view->database) != 0 || !has_parents(c, d)) {
        return err_set(e, ERR_STATE,
                       "the source of the materialized view \"%.63s\" would be gone or rewritten: "
                       "drop the view first",
                       view->name);
    }
    return has_columns(source, d)
               ? ERR_OK
               : err_set(e, ERR_STATE,
                         "a column that the materialized view \"%.63s\" aggregates would be gone "
                         "or change its type: drop the view first",
                         view->name);
}

/* --- the hidden table that stores the buckets --- */

/* The caller has allocated all columns. A store may have thousands, and growing the array for each
 * would take quadratic time. */
static void add_word(struct table *store, enum value_type type)
{
    uint32_t position = table_next_position(store);
    struct column *c = &store->columns[store->column_count];
    *c = (struct column){.id = store->column_id_next++, .type = type, .position = position};
    (void)snprintf(c->name, sizeof c->name, "word_%zu", store->column_count - 1);
    store->column_count++;
}

static void add_words(struct table *store, const struct rollup_measure *m)
{
    enum value_type real =
        m->function == MEASURE_SUM && value_is_real(m->type) ? VALUE_DOUBLE : m->type;
    bool has_own_type = value_is_real(m->type) || value_is_long(m->type);
    if (m->word_id != 0) {
        store->column_id_next = m->word_id;
    }
    for (size_t i = 0; i < rollup_measure_word_count(m); i++) {
        add_word(store, i == 1 && has_own_type ? real : VALUE_INT64);
    }
}

static void add_states(struct table *store)
{
    for (size_t i = 1; i < STATE_WORD_COUNT; i++) {
        add_word(store, VALUE_INT64);
    }
    for (size_t i = 0; i < ROLLUP_PIECES_MAX; i++) {
        add_word(store, VALUE_BYTES);
        store->columns[store->column_count - 1].size_max = LIMIT_STRING_SIZE_MAX;
    }
}

struct table *rollup_store_new(const struct table *view)
{
    const struct rollup_definition *d = &view->declared.rollup;
    struct table *store = table_edit_new(TABLE_REPLACING, view->database, view->name);
    store->is_store = true;
    store->id = view->id;
    store->version = view->version;
    store->index_created = view->index_created;
    store->precision = d->precision;
    store->retention_ms = view->retention_ms;
    store->retention_start_ms = view->retention_start_ms;
    store->time_floor = view->time_floor;
    store->series = series_set_ref(view->series);
    table_edit_add_column(store, "start", VALUE_TIMESTAMP)->not_null = true;
    if (d->history.is_level) {
        store->columns[0].position = 0; /* numbering thousands of words takes quadratic time */
    }
    size_t column_count = 1 + rollup_word_count(d) + (rollup_has_states(d) ? ROLLUP_PIECES_MAX : 0);
    store->columns = mem_resize(store->columns, column_count * sizeof *store->columns);
    add_word(store, VALUE_INT64);
    if (rollup_has_states(d)) {
        add_states(store);
    }
    for (size_t i = 0; i < d->measure_count && !rollup_has_states(d); i++) {
        add_words(store, &d->measures[i]);
    }
    CHECK(store->column_count == column_count);
    if (d->history.is_level) {
        store->column_id_next = d->history.word_id_next;
    }
    table_edit_add_tag(store, "series", VALUE_INT64)->primary = true;
    enum err_code code = table_finish_plain(store, NULL);
    CHECK(code == ERR_OK);
    /* Set after validation, because other replacing tables may not have an integer time. */
    if (d->states.has_counted_time) {
        store->columns[0].type = VALUE_INT64;
        store->declared.time_unit_ns = d->states.unit_ns;
    }
    return store;
}

/* --- encoding --- */

static void encode_history(const struct rollup_definition *d, struct buf *out)
{
    buf_put_u8(out, d->history.is_partial ? 1 : 0);
    buf_put_u64(out, d->history.layout);
    buf_put_varint(out, d->history.word_id_next);
    for (size_t i = 0; i < d->measure_count; i++) {
        buf_put_varint(out, d->measures[i].word_id);
    }
}

void rollup_definition_encode(const struct rollup_definition *d, struct buf *out)
{
    buf_put_varint(out, d->source_id);
    buf_put_varint(out, d->parent_id);
    buf_put_u8(out, (uint8_t)(d->precision | (d->history.is_level ? PRECISION_IS_HISTORY : 0) |
                              (rollup_has_states(d) ? PRECISION_HAS_STATES : 0)));
    buf_put_u64(out, (uint64_t)d->width);
    buf_put_u64(out, (uint64_t)d->origin);
    buf_put_varint(out, d->measure_count);
    for (size_t i = 0; i < d->measure_count; i++) {
        const struct rollup_measure *m = &d->measures[i];
        buf_put_u8(out, (uint8_t)m->function);
        buf_put_u8(out, m->with_nulls ? 1 : 0);
        buf_put_u8(out, (uint8_t)m->type);
        buf_put_varint(out, m->column_id);
    }
    if (rollup_has_states(d)) {
        buf_put_u64(out, d->states.signature);
        buf_put_u8(out, (uint8_t)((d->states.reads_tags ? STATES_READ_TAGS : 0) |
                                  (d->states.has_counted_time ? STATES_HAVE_COUNTED_TIME : 0)));
        buf_put_varint(out, (uint64_t)d->states.unit_ns);
    }
    if (d->history.is_level) {
        encode_history(d, out);
    }
    if (d->start_offset.is_set) {
        buf_put_u32(out, (uint32_t)d->start_offset.months);
        buf_put_u32(out, (uint32_t)d->start_offset.days);
        buf_put_u64(out, (uint64_t)d->start_offset.micros);
    }
}

static void decode_measure(struct cursor *in, bool of_history, struct rollup_measure *m)
{
    uint8_t function = cursor_u8(in);
    uint8_t with_nulls = cursor_u8(in);
    uint8_t type = cursor_u8(in);
    uint64_t column_id = cursor_varint(in);
    if (function > (of_history ? MEASURE_DROPS : MEASURE_LAST) ||
        with_nulls > (function >= MEASURE_FIRST && !of_history ? 1 : 0) ||
        !value_type_is_valid(type) || column_id > UINT32_MAX) {
        in->bad = true;
        return;
    }
    *m = (struct rollup_measure){(enum measure_function)function, with_nulls != 0,
                                 (enum value_type)type, (uint32_t)column_id, 0};
    bool is_number = value_is_real(m->type) || value_is_integer(m->type) ||
                     (of_history && m->type == VALUE_STRING);
    in->bad = in->bad || (function == MEASURE_SUM && !is_number) ||
              (function == MEASURE_DROPS && m->type != VALUE_DOUBLE) ||
              (function != MEASURE_COUNT && value_is_long(m->type) && !is_number &&
               !(of_history && rollup_measure_is_end(m)));
}

static void decode_history(struct cursor *in, struct rollup_definition *d)
{
    uint8_t is_partial = cursor_u8(in);
    d->history.is_partial = is_partial != 0;
    d->history.layout = cursor_u64(in);
    uint64_t id_next = cursor_varint(in);
    d->history.word_id_next = (uint32_t)id_next;
    uint64_t id_min = HISTORY_WORD_ID_FIRST;
    for (size_t i = 0; i < d->measure_count; i++) {
        uint64_t id = cursor_varint(in);
        in->bad = in->bad || id < id_min || id > UINT32_MAX;
        d->measures[i].word_id = (uint32_t)id;
        id_min = id + rollup_measure_word_count(&d->measures[i]);
    }
    in->bad = in->bad || is_partial > 1 || id_next < id_min || id_next > UINT32_MAX ||
              rollup_has_states(d) || rollup_word_count(d) > ROLLUP_WORDS_MAX;
}

static void decode_states(struct cursor *in, struct rollup_states *s)
{
    s->signature = cursor_u64(in);
    uint8_t flags = cursor_u8(in);
    s->reads_tags = (flags & STATES_READ_TAGS) != 0;
    s->has_counted_time = (flags & STATES_HAVE_COUNTED_TIME) != 0;
    s->unit_ns = (int64_t)cursor_varint(in);
    in->bad = in->bad || s->signature == 0 ||
              flags > (STATES_READ_TAGS | STATES_HAVE_COUNTED_TIME) ||
              (s->unit_ns != 0 && (!s->has_counted_time || time_unit_name(s->unit_ns) == NULL));
}

void rollup_definition_decode(struct cursor *in, struct rollup_definition *d)
{
    d->source_id = cursor_varint(in);
    d->parent_id = cursor_varint(in);
    uint32_t precision = cursor_u8(in);
    d->precision = precision % PRECISION_IS_HISTORY;
    d->history.is_level = (precision & PRECISION_IS_HISTORY) != 0;
    size_t count_max = d->history.is_level ? (size_t)HISTORY_MEASURES_MAX : ROLLUP_MEASURES_MAX;
    d->width = (int64_t)cursor_u64(in);
    d->origin = (int64_t)cursor_u64(in);
    uint64_t count = cursor_varint(in);
    in->bad = in->bad || d->width <= 0 || count > count_max ||
              (d->precision != 3 && d->precision != 6 && d->precision != 9);
    d->measure_count = in->bad ? 0 : (size_t)count;
    d->measures = mem_array(d->measure_count + 1, sizeof *d->measures);
    for (size_t i = 0; i < d->measure_count; i++) {
        decode_measure(in, d->history.is_level, &d->measures[i]);
    }
    if (precision >= PRECISION_HAS_STATES) {
        decode_states(in, &d->states);
    }
    if (d->history.is_level) {
        decode_history(in, d);
    }
    if (d->start_offset.is_set) {
        d->start_offset.months = (int32_t)cursor_u32(in);
        d->start_offset.days = (int32_t)cursor_u32(in);
        d->start_offset.micros = (int64_t)cursor_u64(in);
    }
}
