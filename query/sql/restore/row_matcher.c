/* SPDX-License-Identifier: Apache-2.0 */
/* Compares a batch of old rows with the live rows, by times, values and keys. */
#include "sql/restore/row_matcher.h"

#include "sql/constraints/key_checks.h"
#include "tsdb/ended/loaded_series.h"
#include "tsdb/query/key_lookup.h"

static struct sql_context *context_of(const struct row_matcher *m)
{
    return m->restorer->x->context;
}

/* --- values --- */

/* 'rows' has all columns of the old or the live table. */
static struct hash128 hash_row(struct row_matcher *m, const struct rows *rows, size_t row,
                               bool is_old)
{
    buf_reset(&m->scratch);
    buf_put_u8(&m->scratch, 0);
    for (size_t i = 1; i < m->map.old->column_count; i++) {
        const struct mapped_field *f = &m->map.columns[i];
        if (!f->is_compared) {
            continue;
        }
        const struct rows_column *c = &rows->columns[(is_old ? i : f->place) - 1];
        bool has_value = !row_is_null(c, row);
        buf_put_u8(&m->scratch, has_value);
        if (has_value && value_is_long(f->to)) {
            key_put_long(&m->scratch, rows_string(rows, c->words[row]));
        } else if (has_value) {
            key_put_word(&m->scratch, f->to,
                         is_old ? field_map_word(f, c->words[row]) : c->words[row]);
        }
    }
    return hash128(buf_bytes(&m->scratch));
}

static bool has_same_tags(const struct field_map *map, struct bytes old, struct bytes live)
{
    for (size_t i = 0; i < map->old->tag_count && !table_has_row_ids(map->old); i++) {
        const struct mapped_field *f = &map->tags[i];
        struct bytes a = {0};
        struct bytes b = {0};
        if (f->place != FIELD_MISSING && value_is_long(f->from) == value_is_long(f->to) &&
            (tags_find(old, map->old->tags[i].id, &a) !=
                 tags_find(live, map->live->tags[f->place].id, &b) ||
             !bytes_equal(a, b))) {
            return false;
        }
    }
    return true;
}

/* Compares an old row with the live row that has its key. */
static bool has_same_values(const struct row_matcher *m, size_t row, const struct rows *live,
                            size_t at)
{
    const struct rows *old = &m->old.rows;
    bool is_same = true;
    for (size_t i = 1; is_same && i < m->map.old->column_count; i++) {
        const struct mapped_field *f = &m->map.columns[i];
        if (f->place == FIELD_MISSING) {
            continue;
        }
        const struct rows_column *a = &old->columns[i - 1];
        const struct rows_column *b = &live->columns[f->place - 1];
        if (row_is_null(a, row) || row_is_null(b, at)) {
            is_same = row_is_null(a, row) == row_is_null(b, at);
        } else if (value_is_long(f->to)) {
            is_same = bytes_equal(rows_string(old, a->words[row]), rows_string(live, b->words[at]));
        } else {
            is_same = field_map_word(f, a->words[row]) == b->words[at];
        }
    }
    return is_same;
}

static void add_live(struct row_matcher *m, const struct rows *rows, size_t row)
{
    if (!row_bag_add(&m->bag, hash_row(m, rows, row, false))) {
        context_of(m)->error = m->bag.context->error;
        sql_hint(context_of(m),
                 "The table has no key, so RESTORE compares rows in memory. " RESTORE_HINT_AS);
    }
}

static bool take_live(struct row_matcher *m, const struct rows *old, size_t row)
{
    return m->bag.left_count > 0 && row_bag_take(&m->bag, hash_row(m, old, row, true));
}

/* --- keys --- */

/* Whether the old rows have all fields of a key. With 'always', none of them may be null. */
static bool has_key(const struct field_map *map, const struct constraint *k, bool always)
{
    struct key_fields fields = key_fields_of(map->live, k);
    for (size_t i = 0; i < fields.count; i++) {
        struct table_field f = table_field(map->live, fields.indexes[i]);
        size_t place = (f.is_tag ? field_map_old_tag : field_map_old_column)(map, f.place);
        if (place == FIELD_MISSING || (always && !f.not_null) ||
            (!f.is_tag && !map->columns[place].is_compared)) {
            return false;
        }
    }
    return true;
}

/* The key that identifies every row, which is the primary key if possible. NULL: there is none. */
static const struct constraint *identity_of(const struct field_map *map)
{
    const struct constraint *found = NULL;
    for (size_t i = 0; i < map->live->declared.constraint_count; i++) {
        const struct constraint *k = &map->live->declared.constraints[i];
        if (constraint_identifies_rows(k) && has_key(map, k, true) &&
            (found == NULL || k->kind == CONSTRAINT_PRIMARY_KEY)) {
            found = k;
        }
    }
    return found;
}

bool row_matcher_has_key(const struct field_map *map)
{
    return table_traits(map->live)->replaces_duplicates || identity_of(map) != NULL;
}

/* Appends a field of the key in its live form. False: it is null. */
static bool put_key_field(struct row_matcher *m, struct table_field f, struct bytes series,
                          size_t row)
{
    const struct rows *rows = &m->old.rows;
    struct bytes value = {0};
    uint64_t word = 0;
    if (f.is_tag) {
        if (!tags_find(series, m->map.live->tags[f.place].id, &value)) {
            return false;
        }
        word = value_is_long(f.type) ? 0 : value_word_of_tag(f.type, value);
    } else {
        size_t place = field_map_old_column(&m->map, f.place);
        if (place > 0 && row_is_null(&rows->columns[place - 1], row)) {
            return false;
        }
        word =
            field_map_word(&m->map.columns[place], place > 0 ? rows->columns[place - 1].words[row]
                                                             : (uint64_t)rows->times[row]);
        value = value_is_long(f.type) ? rows_string(rows, word) : value;
    }
    if (value_is_long(f.type)) {
        key_put_long(&m->scratch, value);
    } else {
        key_put_word(&m->scratch, f.type, word);
    }
    return true;
}

/* Replaces the scratch by the key of an old row. False: it has a null. */
static bool put_old_key(struct row_matcher *m, const struct key_fields *fields, struct bytes series,
                        size_t row)
{
    buf_reset(&m->scratch);
    for (size_t i = 0; i < fields->count; i++) {
        if (!put_key_field(m, table_field(m->map.live, fields->indexes[i]), series, row)) {
            return false;
        }
    }
    return true;
}

static struct found_row find_holder(struct row_matcher *m, struct key_lookup *lookup)
{
    struct found_row found = {0};
    struct err e;
    if (key_lookup_find(lookup, buf_bytes(&m->scratch), &found, &e) != ERR_OK) {
        sql_fail_with(context_of(m), &e);
        found.rows = NULL;
    }
    return found;
}

static bool is_interrupted(void *context)
{
    return sql_interrupted(context);
}

static void match_key(struct row_matcher *m, const struct tsdb_view *v, const struct constraint *k,
                      enum row_verdict verdict)
{
    struct sql_context *c = context_of(m);
    const struct key_fields fields = key_fields_of(m->map.live, k);
    struct key_lookup *lookup = key_lookup_open(v, m->map.live, &fields);
    struct buf series = {0};
    key_lookup_set_stop(lookup, (struct scan_stop){is_interrupted, c});
    for (size_t i = 0; i < m->old.run_count && sql_continue(c); i++) {
        const struct row_run *run = &m->old.runs[i];
        field_map_key(&m->map, row_batches_tags(&m->old, run), &series);
        for (size_t row = run->first; row < run->end && !sql_failed(c); row++) {
            if (m->verdicts.data[row] != ROW_MISSING ||
                !put_old_key(m, &fields, buf_bytes(&series), row)) {
                continue;
            }
            struct found_row live = find_holder(m, lookup);
            if (live.rows != NULL) {
                bool differs = verdict == ROW_PRESENT &&
                               !(has_same_values(m, row, live.rows, live.at) &&
                                 has_same_tags(&m->map, row_batches_tags(&m->old, run), live.tags));
                m->verdicts.data[row] = (uint8_t)(differs ? ROW_DIFFERING : verdict);
            }
        }
    }
    buf_deinit(&series);
    key_lookup_close(lookup);
}

/* --- times --- */

/* The live rows of one series. */
struct live_rows {
    struct row_merge *merge;
    struct rows rows;
    size_t at;
    bool is_done;
    bool has_same_tags;
};

/* Skips the earlier rows, and returns whether the next has this time. */
static bool seek(struct sql_context *c, struct live_rows *l, int64_t time)
{
    for (;;) {
        while (l->at < l->rows.count && l->rows.times[l->at] < time) {
            l->at++;
        }
        if (l->at < l->rows.count || l->is_done || !sql_continue(c)) {
            return l->at < l->rows.count && l->rows.times[l->at] == time;
        }
        struct err e;
        rows_clear(&l->rows);
        l->at = 0;
        if (row_merge_next(l->merge, &l->rows, rows_batch_max(l->rows.column_count + 1),
                           &l->is_done, &e) != ERR_OK) {
            return sql_fail_with(c, &e);
        }
    }
}

static int64_t time_at(const struct row_matcher *m, size_t row)
{
    return m->old.rows.times[row] * m->map.columns[0].factor;
}

static void end_time(struct row_matcher *m)
{
    m->doubtful_count += m->bag.left_count > 0 ? m->bag_missing_count : 0;
    m->bag_missing_count = 0;
    row_bag_clear(&m->bag);
}

static void match_run(struct row_matcher *m, struct live_rows *l, const struct row_run *run,
                      bool by_values)
{
    struct sql_context *c = context_of(m);
    for (size_t row = run->first; row < run->end && !sql_failed(c); row++) {
        int64_t time = time_at(m, row);
        if (by_values && (m->bag_series_id != run->series_id || m->bag_time != time)) {
            m->bag_series_id = run->series_id;
            m->bag_time = time;
            end_time(m);
            while (!sql_failed(c) && seek(c, l, time)) {
                add_live(m, &l->rows, l->at++);
            }
        }
        if (by_values && take_live(m, &m->old.rows, row)) {
            m->verdicts.data[row] = ROW_PRESENT;
        } else if (by_values) {
            m->bag_missing_count++;
        } else if (seek(c, l, time)) {
            m->verdicts.data[row] = l->has_same_tags && has_same_values(m, row, &l->rows, l->at)
                                        ? ROW_PRESENT
                                        : ROW_DIFFERING;
        }
    }
}

static void match_times(struct row_matcher *m, const struct tsdb_view *v, bool by_values)
{
    const struct table *t = m->map.live;
    size_t count = t->column_count - 1;
    uint32_t *places = mem_array(count + 1, sizeof *places);
    for (uint32_t i = 0; i < count; i++) {
        places[i] = i + 1;
    }
    struct live_rows l = {
        .merge = row_merge_new(&(struct row_range){t, places, count, INT64_MIN, INT64_MAX})};
    rows_init(&l.rows, t, places, count);
    for (size_t i = 0; i < m->old.run_count && !sql_failed(context_of(m)); i++) {
        const struct row_run *run = &m->old.runs[i];
        const struct series *s = NULL;
        struct err e;
        field_map_key(&m->map, row_batches_tags(&m->old, run), &m->scratch);
        if (view_find_series(v, t, buf_bytes(&m->scratch), &s, &e) != ERR_OK) {
            sql_fail_with(context_of(m), &e);
            break;
        }
        l.at = l.rows.count;
        l.is_done = s == NULL || time_at(m, run->end - 1) < t->time_floor;
        if (!l.is_done) {
            l.has_same_tags =
                has_same_tags(&m->map, row_batches_tags(&m->old, run), series_tags(s, v->index));
            row_merge_set_times(l.merge, time_at(m, run->first), time_at(m, run->end - 1));
            row_merge_begin(l.merge);
            view_add_sources(v, s, l.merge);
        }
        match_run(m, &l, run, by_values);
    }
    row_merge_close(l.merge);
    rows_deinit(&l.rows);
    mem_free(places);
}

/* --- batches --- */

bool row_matcher_prepare(struct row_matcher *m, const struct tsdb_view *live)
{
    struct sql_context *c = context_of(m);
    struct row_batches b;
    struct err e;
    if (!table_has_row_ids(m->map.live) || identity_of(&m->map) != NULL) {
        return true;
    }
    row_bag_clear(&m->bag);
    row_batches_init(&b, live, m->map.live, INT64_MAX);
    while (!b.is_done && sql_continue(c) &&
           (row_batches_next(&b, &e) == ERR_OK || sql_fail_with(c, &e))) {
        for (size_t row = 0; row < b.rows.count && !sql_failed(c); row++) {
            add_live(m, &b.rows, row);
        }
    }
    row_batches_deinit(&b);
    return !sql_failed(c);
}

void row_matcher_begin_batch(struct row_matcher *m)
{
    buf_reserve(&m->verdicts, m->old.rows.count + 1);
    memset(m->verdicts.data, ROW_MISSING, m->old.rows.count);
    m->has_compared_values = false;
}

bool row_matcher_judge(struct row_matcher *m, const struct tsdb_view *live)
{
    const struct table *t = m->map.live;
    const struct constraint *identity = identity_of(&m->map);
    bool by_time = table_traits(t)->replaces_duplicates ||
                   (identity != NULL && key_is_series_and_time(t, identity));
    if (table_has_row_ids(t)) {
        for (size_t row = 0; !m->has_compared_values && row < m->old.rows.count; row++) {
            m->verdicts.data[row] = take_live(m, &m->old.rows, row) ? ROW_PRESENT : ROW_MISSING;
        }
    } else if (by_time || !m->has_compared_values) {
        match_times(m, live, !by_time);
    }
    m->has_compared_values = true;
    if (identity != NULL && !by_time && !m->skips_keys) {
        match_key(m, live, identity, ROW_PRESENT);
    }
    for (size_t i = 0; i < t->declared.constraint_count && !m->skips_keys; i++) {
        const struct constraint *k = &t->declared.constraints[i];
        if (k != identity && constraint_identifies_rows(k) && has_key(&m->map, k, false)) {
            match_key(m, live, k, ROW_DISPLACED);
        }
    }
    return !sql_failed(context_of(m));
}

void row_matcher_try_key(struct row_matcher *m, const struct tsdb_view *live,
                         const struct constraint *k)
{
    match_key(m, live, k, ROW_DISPLACED);
}

bool row_matcher_shares_ids(const struct field_map *map)
{
    return table_has_row_ids(map->live) && !map->is_foreign && map->old->id == map->live->id;
}

void row_matcher_follow_ids(struct row_matcher *m, const struct tsdb_view *live,
                            struct restore_counts *n)
{
    if (!row_matcher_shares_ids(&m->map)) {
        return;
    }
    /* Without a key, an updated row may have been matched with the live row of an equal one. */
    bool by_values = !row_matcher_has_key(&m->map);
    struct row_lookup *lookup = row_lookup_open(live, m->map.live, true);
    for (size_t row = 0; row < m->old.rows.count && !sql_failed(context_of(m)); row++) {
        struct found_row found = {0};
        struct err e;
        if (row_lookup_find_id(lookup, m->old.rows.times[row], &found, &e) != ERR_OK) {
            sql_fail_with(context_of(m), &e);
        } else if (found.rows != NULL) {
            bool is_same = hash128_equal(hash_row(m, &m->old.rows, row, true),
                                         hash_row(m, found.rows, found.at, false));
            n->untouched += is_same;
            n->updated += !is_same && (by_values || m->verdicts.data[row] == ROW_MISSING);
        }
    }
    row_lookup_close(lookup);
}

void row_matcher_try_reference(struct row_matcher *m, const struct tsdb_view *live,
                               const struct constraint *k)
{
    struct sql_context *c = context_of(m);
    const struct table *parent = catalog_relation(live->version->catalog, k->parent_id);
    const struct key_fields fields = key_fields_of(m->map.live, k);
    const struct key_fields key =
        key_fields_of(parent, declarations_constraint(parent, k->parent_key));
    struct key_lookup *lookup = key_lookup_open(live, parent, &key);
    struct buf series = {0};
    key_lookup_set_stop(lookup, (struct scan_stop){is_interrupted, c});
    for (size_t i = 0; i < m->old.run_count && has_key(&m->map, k, false) && sql_continue(c); i++) {
        const struct row_run *run = &m->old.runs[i];
        field_map_key(&m->map, row_batches_tags(&m->old, run), &series);
        for (size_t row = run->first; row < run->end && !sql_failed(c); row++) {
            if (m->verdicts.data[row] == ROW_MISSING &&
                put_old_key(m, &fields, buf_bytes(&series), row) &&
                find_holder(m, lookup).rows == NULL && !sql_failed(c)) {
                sql_fail(c, SQLSTATE_FOREIGN_KEY_VIOLATION,
                         "insert or update on table \"%s\" violates foreign key constraint \"%s\"",
                         m->map.live->name, k->name);
                sql_hint(c, RESTORE_HINT_PARENT);
                (void)sql_name_constraint(c, m->map.live, k);
            }
        }
    }
    buf_deinit(&series);
    key_lookup_close(lookup);
}

void row_matcher_subtract(struct row_matcher *m, struct row_matcher *earlier,
                          const struct tsdb_view *v, int64_t end)
{
    earlier->old = m->old;
    row_matcher_begin_batch(earlier);
    (void)row_matcher_judge(earlier, v);
    for (size_t row = 0; row < m->old.rows.count; row++) {
        if (earlier->verdicts.data[row] != ROW_MISSING && m->old.rows.times[row] < end) {
            m->verdicts.data[row] = ROW_PRESENT;
        }
    }
}

void row_matcher_end(struct row_matcher *m)
{
    if (m->map.live == NULL || row_matcher_has_key(&m->map)) {
        m->doubtful_count = 0;
    } else if (table_has_row_ids(m->map.live)) {
        m->doubtful_count = m->bag.left_count;
    } else {
        end_time(m);
    }
    row_bag_deinit(&m->bag);
    field_map_deinit(&m->map);
    buf_deinit(&m->verdicts);
    buf_deinit(&m->scratch);
}
