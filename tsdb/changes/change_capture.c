/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes inserts, updates, deletes, tag changes and catalog changes as records of the change
 * log. */
#include "tsdb/changes/change_capture.h"

#include "base/mem.h"
#include "proto/cluster_version.h"
#include "tsdb/catalog/catalog_lists.h"
#include "tsdb/catalog/hidden_database.h"
#include "tsdb/catalog/series.h"
#include "tsdb/catalog/table_role.h"
#include "tsdb/changes/change_log.h"

/* --- SHAPE and SERIES records --- */

/* A run of records about one table that share a SHAPE record, which lists their tags and
 * columns. */
struct section {
    struct tsdb *db;
    const struct table *table;
    /* Supplies the column list; NULL: use the table's first columns. */
    const struct write_batch *batch;
    size_t column_count; /* excluding the timestamp */
    uint64_t series_count;
};

static void put_column(struct buf *b, const struct column *c)
{
    buf_put_u8(b, (uint8_t)c->type);
    buf_put_str(b, c->name);
}

static const struct column *column_at(const struct section *s, size_t i)
{
    return &s->table->columns[s->batch != NULL ? s->batch->columns[i].place : i];
}

static void put_declared(struct buf *b, const struct declared_field *f, const char *name,
                         const struct constraint *key)
{
    size_t part = 0;
    for (size_t i = 0; key != NULL && i < key->field_count; i++) {
        if (strcmp(key->fields[i], name) == 0) {
            part = i + 1;
        }
    }
    buf_put_varint(b, f->type_oid);
    buf_put_u32(b, (uint32_t)f->modifier);
    buf_put_u8(b, (uint8_t)part);
}

static void put_declared_shape(const struct section *s, struct buf *b)
{
    const struct table *t = s->table;
    const struct constraint *key = NULL;
    for (size_t i = 0; i < t->declared.constraint_count; i++) {
        const struct constraint *k = &t->declared.constraints[i];
        if (k->kind == CONSTRAINT_PRIMARY_KEY) {
            key = k;
        }
    }
    buf_put_u8(b, (uint8_t)t->declared.kind);
    for (size_t i = 0; i < t->tag_count; i++) {
        put_declared(b, &t->tags[i].declared, t->tags[i].name, key);
    }
    for (size_t i = 0; i <= s->column_count; i++) {
        put_declared(b, &column_at(s, i)->declared, column_at(s, i)->name, key);
    }
}

static void add_shape(const struct section *s)
{
    const struct table *t = s->table;
    enum dedup_rule rule = memtable_rule(s->db->versions.current->active->tables[0]);
    struct buf *b = change_log_draft(s->db);
    buf_put_str(b, t->database);
    buf_put_str(b, t->name);
    buf_put_u8(b, (uint8_t)t->precision);
    buf_put_u8(b, (uint8_t)memtable_rule_for(t, rule));
    buf_put_varint(b, t->tag_count);
    for (size_t i = 0; i < t->tag_count; i++) {
        buf_put_varint(b, t->tags[i].id);
        buf_put_u8(b, (uint8_t)t->tags[i].type);
        buf_put_u8(b, t->tags[i].primary ? 1 : 0);
        buf_put_str(b, t->tags[i].name);
    }
    size_t count = s->column_count + 1;
    buf_put_varint(b, count);
    for (size_t i = 0; i < count; i++) {
        put_column(b, column_at(s, i));
    }
    if (t->declared.needs_sql) {
        put_declared_shape(s, b);
    }
    change_log_add(s->db, CHANGE_SHAPE);
}

/* Emits a SERIES record and returns its number. The first call emits the SHAPE record before it. */
static uint64_t add_series(struct section *s, struct bytes tags)
{
    if (s->series_count == 0) {
        add_shape(s);
    }
    buf_put_bytes(change_log_draft(s->db), tags);
    change_log_add(s->db, CHANGE_SERIES);
    return ++s->series_count;
}

/* --- rows --- */

/* Encodes one value. 'c' is NULL if the batch lacks the column, which gives a null. */
static void put_value(struct buf *b, const struct write_column *c, size_t row)
{
    bool null = c == NULL || write_column_is_null(c, row);
    buf_put_u8(b, null ? 0 : 1);
    if (null) {
        return;
    }
    if (value_is_long(c->type)) {
        buf_put_blob(b, c->strings[row]);
    } else if (c->type == VALUE_BOOL) {
        buf_put_u8(b, c->values.data[row]);
    } else {
        buf_put(b, c->values.data + (row * 8), 8);
    }
}

static struct bytes current_tags(const struct table *t, const struct write_series *w)
{
    const struct series *s =
        w->series != NULL ? w->series : series_set_find(t->series, w->hash, w->key);
    return s != NULL ? series_tags(s, UINT64_MAX) : w->tags;
}

/* Starts a row record with the series number and time. Returns NULL if the row has expired.
 * 'numbers' caches the number of each series of the batch, and must start as zeros. */
static struct buf *begin_row(struct section *s, const struct write_batch *w, size_t row,
                             uint64_t *numbers)
{
    uint64_t time = bytes_get_u64(w->columns[0].values.data + (row * 8));
    if ((int64_t)time < w->table->time_floor) {
        return NULL;
    }
    const struct write_series *series = write_batch_series(w, row);
    uint64_t *number = &numbers[series - w->series];
    if (*number == 0) {
        *number = add_series(s, current_tags(w->table, series));
    }
    struct buf *b = change_log_draft(s->db);
    buf_put_varint(b, *number);
    buf_put_u64(b, time);
    return b;
}

/* Lists the columns of a batch in the order of its table, without the timestamp. */
static void list_columns(const struct write_batch *w, const struct write_column **out)
{
    for (size_t i = 1; i < w->column_count; i++) {
        out[w->columns[i].place - 1] = &w->columns[i];
    }
}

/* Records rows with all columns of the table. 'after' is NULL except for an update. */
static void add_whole_rows(struct tsdb *db, enum change_kind kind, const struct write_batch *before,
                           const struct write_batch *after)
{
    struct section s = {db, before->table, NULL, before->table->column_count - 1, 0};
    size_t count = s.column_count * (after != NULL ? 2 : 1);
    const struct write_column **columns = mem_zalloc((count + 1) * sizeof(struct write_column *));
    uint64_t *numbers = mem_zalloc((before->series_count + 1) * sizeof *numbers);
    list_columns(before, columns);
    if (after != NULL) {
        list_columns(after, columns + s.column_count);
    }
    for (size_t row = 0; row < before->row_count; row++) {
        struct buf *b = begin_row(&s, before, row, numbers);
        if (b == NULL) {
            continue;
        }
        for (size_t i = 0; i < count; i++) {
            put_value(b, columns[i], row);
        }
        change_log_add(db, kind);
    }
    mem_free(numbers);
    mem_free(columns);
}

static void add_inserts(struct tsdb *db, const struct write_batch *w, int64_t cutoff)
{
    if (table_has_row_ids(w->table)) {
        add_whole_rows(db, CHANGE_INSERT, w, NULL);
        return;
    }
    struct section s = {db, w->table, w, w->column_count - 1, 0};
    uint64_t *numbers = mem_zalloc((w->series_count + 1) * sizeof *numbers);
    for (size_t row = 0; row < w->row_count; row++) {
        struct buf *b = write_batch_time(w, row) < cutoff ? NULL : begin_row(&s, w, row, numbers);
        if (b == NULL) {
            continue;
        }
        for (size_t i = 1; i < w->column_count; i++) {
            put_value(b, &w->columns[i], row);
        }
        change_log_add(db, CHANGE_INSERT);
    }
    mem_free(numbers);
}

/* --- range deletes and tags --- */

struct deleted_range {
    struct section section;
    int64_t first;
};

/* Records a range delete for one series, or for all series if 'series' is NULL. */
static void add_range(void *range, const struct series *series, int64_t last)
{
    struct deleted_range *r = range;
    struct section *s = &r->section;
    if (series == NULL) {
        add_shape(s);
    }
    uint64_t number = series != NULL ? add_series(s, series->key) : 0;
    struct buf *b = change_log_draft(s->db);
    buf_put_varint(b, number);
    buf_put_u64(b, (uint64_t)r->first);
    buf_put_u64(b, (uint64_t)last);
    change_log_add(s->db, CHANGE_DELETE_RANGE);
}

static void add_ranges(struct tsdb *db, const struct effect *x)
{
    struct deleted_range range = {{.db = db, .table = x->table}, x->times.first};
    if (series_selection_is_whole(&x->series)) {
        add_range(&range, NULL, x->times.last);
    } else {
        effect_visit_series(db, x, add_range, &range);
    }
}

static void add_retags(struct tsdb *db, const struct effect *x)
{
    for (struct cursor in = cursor_of(x->retags); in.size > 0;) {
        struct section s = {.db = db, .table = x->table};
        uint64_t number = add_series(&s, cursor_blob(&in));
        struct buf *b = change_log_draft(db);
        buf_put_varint(b, number);
        buf_put_bytes(b, cursor_blob(&in));
        change_log_add(db, CHANGE_SET_TAGS);
    }
}

/* --- effects --- */

/* The change log is replicated, and released versions record a DELETE command on any table. */
static bool is_wanted(const struct effect *x)
{
    const struct table *t = x->table;
    return x->series.form == SERIES_BY_FILTERS ||
           (!x->is_copy && table_is_among(t, TABLES_STREAMED));
}

void change_capture_observe(const struct effect_context *c, const struct effect *x)
{
    if (!change_log_is_recording(c->db) || !is_wanted(x)) {
        return;
    }
    switch (x->kind) {
    case EFFECT_INSERT:
        add_inserts(c->db, x->new, x->cutoff);
        break;
    case EFFECT_UPDATE:
        add_whole_rows(c->db, CHANGE_UPDATE, x->old, x->new);
        break;
    case EFFECT_REMOVE:
        add_whole_rows(c->db, CHANGE_DELETE, x->old, NULL);
        break;
    case EFFECT_DELETE_RANGE:
        add_ranges(c->db, x);
        break;
    case EFFECT_RETAG:
        add_retags(c->db, x);
        break;
    case EFFECT_BUCKETS:
    case EFFECT_REFRESH:
    case EFFECT_RECALL:
    case EFFECT_NONE:
        break;
    }
}

/* --- the catalog --- */

static const struct database *database_at(const struct catalog *c, size_t i)
{
    return catalog_find_database(c, bytes_str(catalog_database(c, i)));
}

static void add_database(struct tsdb *db, enum change_kind kind, const struct database *d)
{
    if (database_is_hidden(bytes_str(d->name))) {
        return;
    }
    database_encode(d, CLUSTER_VERSION_2, change_log_draft(db));
    change_log_add(db, kind);
}

/* 'old' is NULL except for ALTER_TABLE and RELOAD_TABLE. */
static void add_table(struct tsdb *db, enum change_kind kind, const struct table *old,
                      const struct table *t)
{
    struct buf *b = change_log_draft(db);
    if (old != NULL) {
        table_encode(old, b);
    }
    table_encode(t, b);
    change_log_add(db, kind);
}

/* Finds the same relation in another catalog, even after a rename or rewrite. Returns NULL if it is
 * not there. */
static const struct table *counterpart(const struct catalog *c, const struct table *t)
{
    const struct table *same = catalog_version(c, t);
    if (same != NULL && table_is_among(same, TABLES_NAMED)) {
        return same;
    }
    if (catalog_relation(c, table_relation_id(t)) == NULL) {
        return NULL;
    }
    for (size_t i = 0; i < catalog_table_count(c); i++) {
        const struct table *other = catalog_table(c, i);
        if (table_relation_id(other) == table_relation_id(t) &&
            table_is_among(other, TABLES_NAMED)) {
            return other;
        }
    }
    return NULL;
}

/* Returns whether the definition really changed. SQL may increment only the table version, to make
 * older writers repeat their checks. */
static bool is_altered(const struct table *old, const struct table *t)
{
    if (t->version == old->version || !t->declared.needs_sql) {
        return t->version != old->version;
    }
    struct buf encoded[2] = {{0}, {0}};
    struct table *raised = table_copy(old);
    raised->version = t->version;
    raised->declared.closed_index = t->declared.closed_index;
    raised->declared.closed_lease = t->declared.closed_lease;
    raised->declared.size = old->declared.size;
    table_encode(raised, &encoded[0]);
    table_encode(t, &encoded[1]);
    bool differs = !bytes_equal(buf_bytes(&encoded[0]), buf_bytes(&encoded[1]));
    table_unref(raised);
    buf_deinit(&encoded[0]);
    buf_deinit(&encoded[1]);
    return differs;
}

static void compare_table(struct tsdb *db, const struct catalog *before, const struct table *t)
{
    const struct table *old = counterpart(before, t);
    if (old == NULL) {
        add_table(db, CHANGE_CREATE_TABLE, NULL, t);
        /* The table was filled with rows while it was hidden. */
        if (catalog_version(before, t) != NULL) {
            add_table(db, CHANGE_RELOAD_TABLE, t, t);
        }
        return;
    }
    if (old->id != t->id && table_is_rollup(t)) {
        return; /* the view's id changed only because its source table was rewritten */
    }
    if (old->id != t->id) {
        add_table(db, CHANGE_RELOAD_TABLE, old, t);
        return;
    }
    if (is_altered(old, t)) {
        add_table(db, CHANGE_ALTER_TABLE, old, t);
    }
    if (t->time_floor > old->time_floor && !table_is_rollup(t)) {
        add_shape(&(struct section){.db = db, .table = t});
        buf_put_u64(change_log_draft(db), (uint64_t)t->time_floor);
        change_log_add(db, CHANGE_EXPIRE);
    }
}

void change_capture_catalog(struct tsdb *db, const struct catalog *before,
                            const struct catalog *after)
{
    if (before == after) {
        return;
    }
    struct table_range removed = catalog_changed_tables(before, after);
    for (size_t i = removed.first; i < removed.end; i++) {
        const struct table *t = catalog_table(before, i);
        if (table_is_among(t, TABLES_STREAMED) && counterpart(after, t) == NULL) {
            add_table(db, CHANGE_DROP_TABLE, NULL, t);
        }
    }
    for (size_t i = 0; i < catalog_database_count(before); i++) {
        if (!catalog_has_database(after, bytes_str(catalog_database(before, i)))) {
            add_database(db, CHANGE_DROP_DATABASE, database_at(before, i));
        }
    }
    for (size_t i = 0; i < catalog_database_count(after); i++) {
        const struct database *d = database_at(after, i);
        const struct database *old = catalog_find_database(before, bytes_str(d->name));
        if (old == NULL) {
            add_database(db, CHANGE_CREATE_DATABASE, d);
        } else if (old->retention_ms != d->retention_ms || strcmp(old->policy, d->policy) != 0) {
            add_database(db, CHANGE_ALTER_DATABASE, d);
        }
    }
    struct table_range added = catalog_changed_tables(after, before);
    for (size_t i = added.first; i < added.end; i++) {
        const struct table *t = catalog_table(after, i);
        if (table_is_among(t, TABLES_STREAMED)) {
            compare_table(db, before, t);
        }
    }
}
