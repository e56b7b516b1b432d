/* SPDX-License-Identifier: Apache-2.0 */
/* Validates and copies table definitions, finds their columns and tags, and computes retention
 * cutoffs. */
#include "tsdb/catalog/table.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/text/calendar.h"
#include "proto/cluster_version.h"
#include "tsdb/catalog/schema_rules.h"
#include "tsdb/catalog/series.h"
#include "tsdb/catalog/table_field.h"
#include "tsdb/catalog/temporary_catalog.h"
#include "tsdb/catalog/time_unit.h"

enum { NANOS_PER_MS = 1000000 };

/* A thousand years. */
#define RETENTION_MS_MAX (UINT64_C(1000) * 366 * 24 * 60 * 60 * 1000)

struct table *table_ref(struct table *t)
{
    unsigned before = atomic_fetch_add_explicit(&t->references, 1, memory_order_relaxed);
    CHECK(before > 0);
    return t;
}

/* Drops one reference. If that frees the table, returns its store table (if any) for the caller to
 * release. */
static struct table *release(struct table *t)
{
    unsigned before = atomic_fetch_sub_explicit(&t->references, 1, memory_order_acq_rel);
    CHECK(before > 0);
    if (before > 1) {
        return NULL;
    }
    struct table *store = t->store;
    series_set_unref(t->series);
    declarations_deinit(&t->declared);
    mem_free(t->row_offsets);
    mem_free(t->columns_by_name);
    mem_free(t->tags_by_name);
    mem_free(t->fields_by_position);
    mem_free(t->columns);
    mem_free(t->tags);
    mem_free(t);
    return store;
}

void table_unref(struct table *t)
{
    while (t != NULL) {
        t = release(t);
    }
}

/* --- finding by name --- */

struct named {
    const char *name;
    uint32_t place;
};

static int compare_named(const void *a, const void *b)
{
    const struct named *x = a;
    const struct named *y = b;
    return strcmp(x->name, y->name);
}

static uint32_t *places_by_name(struct named *names, size_t count)
{
    qsort(names, count, sizeof *names, compare_named);
    uint32_t *places = mem_array(count + 1, sizeof *places);
    for (size_t i = 0; i < count; i++) {
        places[i] = names[i].place;
    }
    return places;
}

/* Makes both name indexes. ERR_INVALID: two columns or tags share a name. */
static enum err_code index_names(struct table *t, struct err *e)
{
    size_t count = t->column_count + t->tag_count;
    struct named *names = mem_array(count + 1, sizeof *names);
    for (size_t i = 0; i < count; i++) {
        bool is_tag = i >= t->column_count;
        size_t place = is_tag ? i - t->column_count : i;
        names[i] =
            (struct named){is_tag ? t->tags[place].name : t->columns[place].name, (uint32_t)place};
    }
    t->columns_by_name = places_by_name(names, t->column_count);
    t->tags_by_name = places_by_name(names + t->column_count, t->tag_count);
    qsort(names, count, sizeof *names, compare_named);
    enum err_code code = ERR_OK;
    for (size_t i = 1; i < count && code == ERR_OK; i++) {
        if (strcmp(names[i - 1].name, names[i].name) == 0) {
            code =
                err_set(e, ERR_INVALID, "two columns or tags have the name \"%s\"", names[i].name);
        }
    }
    mem_free(names);
    return code;
}

size_t table_place_of_id(const struct table *t, uint32_t column_id)
{
    size_t low = 0;
    size_t high = t->column_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (t->columns[middle].id == column_id) {
            return middle;
        }
        if (t->columns[middle].id < column_id) {
            low = middle + 1;
        }
        high = t->columns[middle].id < column_id ? high : middle;
    }
    return SIZE_MAX;
}

static struct bytes name_at(const struct table *t, bool is_tag, size_t place)
{
    return bytes_str(is_tag ? t->tags[place].name : t->columns[place].name);
}

static size_t find_by_name(const struct table *t, bool is_tag, struct bytes name, size_t hint)
{
    size_t low = 0;
    size_t high = is_tag ? t->tag_count : t->column_count;
    if (hint < high && bytes_equal(name_at(t, is_tag, hint), name)) {
        return hint;
    }
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        uint32_t place = is_tag ? t->tags_by_name[middle] : t->columns_by_name[middle];
        int order = bytes_compare(name_at(t, is_tag, place), name);
        if (order == 0) {
            return place;
        }
        if (order < 0) {
            low = middle + 1;
        }
        high = order < 0 ? high : middle;
    }
    return SIZE_MAX;
}

size_t table_find_column(const struct table *t, struct bytes name, size_t hint)
{
    return find_by_name(t, false, name, hint);
}

size_t table_find_tag(const struct table *t, struct bytes name, size_t hint)
{
    return find_by_name(t, true, name, hint);
}

static enum err_code found(const struct table *t, const char *what, struct bytes name, size_t place,
                           struct err *e)
{
    int shown =
        (int)(name.size < LIMIT_SCHEMA_NAME_SIZE_MAX ? name.size : LIMIT_SCHEMA_NAME_SIZE_MAX);
    return place != SIZE_MAX ? ERR_OK
                             : err_set(e, ERR_NOT_FOUND, "no %s \"%.*s\" in table \"%s\"", what,
                                       shown, (const char *)name.data, t->name);
}

enum err_code table_need_column(const struct table *t, struct bytes name, size_t *place,
                                struct err *e)
{
    *place = table_find_column(t, name, 0);
    return found(t, "column", name, *place, e);
}

enum err_code table_need_tag(const struct table *t, struct bytes name, size_t *place, struct err *e)
{
    *place = table_find_tag(t, name, 0);
    return found(t, "tag", name, *place, e);
}

enum err_code table_need_id(const struct table *t, uint64_t id, bool after_gaps, struct err *e)
{
    if (id == 0 || id == t->id || (after_gaps && id > t->id)) {
        return ERR_OK;
    }
    return err_set(e, ERR_STATE, "table \"%s\" is another one of that name", t->name);
}

enum err_code table_need_open(const struct table *t, struct err *e)
{
    return t->declared.closed_index == 0
               ? ERR_OK
               : err_set(e, ERR_FULL,
                         "table \"%s\" takes no changes while a session validates or rewrites it: "
                         "try again later",
                         t->name);
}

static enum err_code refer_to_sql(const struct table *t, const char *verb, struct err *e)
{
    if (table_traits(t)->replaces_duplicates) {
        return err_set(e, ERR_STATE,
                       "\"%s\" has constraints, defaults or column types that only SQL can check: "
                       "%s it through SQL",
                       t->name, verb);
    }
    return err_set(e, ERR_STATE, "\"%s\" is %s: %s it through SQL", t->name,
                   table_traits(t)->description, verb);
}

enum err_code table_need_plain(const struct table *t, struct err *e)
{
    return t->declared.needs_sql ? refer_to_sql(t, "change", e) : table_need_open(t, e);
}

enum err_code table_need_time(const struct table *t, struct err *e)
{
    return table_has_row_ids(t) ? refer_to_sql(t, "read", e) : ERR_OK;
}

/* --- validation --- */

static bool has_fit_first_column(const struct table *t)
{
    const struct column *first = &t->columns[0];
    if (table_has_row_ids(t)) {
        return first->type == VALUE_INT64;
    }
    /* A date or integer time is allowed only in a table that keeps rows with equal times. Rows with
     * a time as coarse as a day must not replace each other. */
    if (first->type == VALUE_TIMESTAMP || !table_traits(t)->keeps_equal_times) {
        return first->type == VALUE_TIMESTAMP;
    }
    return first->declared.type_oid == DECLARED_DATE
               ? first->type == VALUE_INT64
               : first->declared.type_oid == 0 && value_kind(first->type) == VALUE_KIND_SIGNED;
}

static enum err_code check_columns(const struct table *t, struct err *e)
{
    if (t->column_count == 0) {
        return err_set(e, ERR_INVALID, "the table has no columns; the first is its timestamp");
    }
    if (!has_fit_first_column(t) || !t->columns[0].not_null) {
        return err_set(e, ERR_INVALID, "the first column, \"%s\", must be a timestamp, not null",
                       t->columns[0].name);
    }
    if (t->declared.time_unit_ns != 0 && !table_has_integer_time(t)) {
        return err_set(e, ERR_INVALID, "only an integer time has a declared unit");
    }
    return t->retention_ms > 0 ? table_need_time_unit(t, "a retention", e) : ERR_OK;
}

static size_t count_primary(const struct table *t)
{
    size_t count = 0;
    for (size_t i = 0; i < t->tag_count; i++) {
        count += t->tags[i].primary ? 1 : 0;
    }
    return count;
}

enum err_code table_check_retention(uint64_t retention_ms, struct err *e)
{
    return retention_ms <= RETENTION_MS_MAX
               ? ERR_OK
               : err_set(e, ERR_RANGE, "the retention is %" PRIu64 " ms: at most %" PRIu64,
                         retention_ms, RETENTION_MS_MAX);
}

enum err_code table_check_rules(const struct table *t, uint32_t cluster_version, struct err *e)
{
    enum err_code code = table_is_temporary(t)
                             ? ERR_OK
                             : schema_check_database(cluster_version, bytes_str(t->database), e);
    if (code == ERR_OK) {
        code = schema_check_name(cluster_version, "table", bytes_str(t->name), e);
    }
    for (size_t i = 0; i < t->column_count && code == ERR_OK; i++) {
        code = schema_check_name(cluster_version, "column", bytes_str(t->columns[i].name), e);
    }
    for (size_t i = 0; i < t->tag_count && code == ERR_OK; i++) {
        code = schema_check_name(cluster_version, "tag", bytes_str(t->tags[i].name), e);
    }
    return code == ERR_OK ? schema_check_primary_count(cluster_version, count_primary(t), e) : code;
}

/* Validates a field's size limit. For a variable-length type, 0 is replaced by the largest allowed
 * size. */
static enum err_code check_size_max(const char *name, enum value_type type, uint32_t *size_max,
                                    struct err *e)
{
    if (!value_is_long(type)) {
        return *size_max == 0 ? ERR_OK
                              : err_set(e, ERR_INVALID, "\"%s\" is a %s: it has no greatest size",
                                        name, value_type_name(type));
    }
    if (*size_max == 0) {
        *size_max = LIMIT_STRING_SIZE_MAX;
    }
    if (*size_max > LIMIT_STRING_SIZE_MAX) {
        return err_set(e, ERR_RANGE, "\"%s\" has at most %u bytes, at most %d are allowed", name,
                       *size_max, LIMIT_STRING_SIZE_MAX);
    }
    return ERR_OK;
}

static enum err_code check_sizes(struct table *t, struct err *e)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < t->column_count && code == ERR_OK; i++) {
        struct column *c = &t->columns[i];
        code = check_size_max(c->name, c->type, &c->size_max, e);
    }
    for (size_t i = 0; i < t->tag_count && code == ERR_OK; i++) {
        struct tag *g = &t->tags[i];
        code = check_size_max(g->name, g->type, &g->size_max, e);
    }
    return code;
}

/* Lays out a memory table row. A bool takes one byte and every other value eight. The wide values
 * come first, so that they are aligned. */
static void place_columns(struct table *t)
{
    t->row_offsets = mem_array(t->column_count, sizeof *t->row_offsets);
    t->row_size = 0;
    for (int narrow = 0; narrow < 2; narrow++) {
        for (size_t i = 0; i < t->column_count; i++) {
            if ((t->columns[i].type == VALUE_BOOL) == (narrow == 1)) {
                t->row_offsets[i] = (uint32_t)t->row_size;
                t->row_size += narrow == 1 ? 1 : 8;
            }
        }
    }
    CHECK(t->row_offsets[0] == 0);
}

enum err_code table_finish_plain(struct table *t, struct err *e)
{
    enum err_code code = table_check_rules(t, CLUSTER_VERSION_MAX, e);
    if (code == ERR_OK) {
        code = check_columns(t, e);
    }
    if (code == ERR_OK) {
        code = check_sizes(t, e);
    }
    if (code == ERR_OK && t->precision != 3 && t->precision != 6 && t->precision != 9) {
        code = err_set(e, ERR_INVALID,
                       "the precision is %u: it must be 3, 6 or 9 digits of a "
                       "second",
                       t->precision);
    }
    if (code == ERR_OK) {
        code = table_check_retention(t->retention_ms, e);
    }
    if (code == ERR_OK) {
        code = index_names(t, e);
    }
    if (code == ERR_OK) {
        code = declarations_finish(t, e);
    }
    if (code == ERR_OK) {
        t->primary_count = count_primary(t);
        place_columns(t);
        table_index_positions(t);
    }
    if (t->retention_ms == 0) {
        t->retention_start_ms = 0;
    }
    if (code == ERR_OK && t->series == NULL) {
        bool is_ordinary = table_has_row_ids(t) && !table_is_rollup(t);
        t->series = is_ordinary ? series_set_new_ordinary() : series_set_new();
    }
    return code;
}

enum err_code table_finish(struct table *t, struct err *e)
{
    enum err_code code = table_finish_plain(t, e);
    if (code == ERR_OK && table_is_rollup(t)) {
        t->store = rollup_store_new(t);
    }
    return code;
}

/* Deep-copies the declarations by encoding and decoding them, so that the copy owns its strings. */
static void copy_declarations(const struct table *from, struct table *to)
{
    struct buf encoded = {0};
    declarations_encode(from, &encoded);
    struct cursor in = cursor_of(buf_bytes(&encoded));
    declarations_decode(&in, to);
    CHECK(cursor_done(&in));
    buf_deinit(&encoded);
}

struct table *table_copy(const struct table *t)
{
    CHECK(!t->is_store); /* a store table is derived from its view and never copied */
    struct table *n = mem_zalloc(sizeof *n);
    atomic_init(&n->references, 1);
    n->id = t->id;
    n->version = t->version;
    n->index_created = t->index_created;
    n->column_id_next = t->column_id_next;
    n->tag_id_next = t->tag_id_next;
    n->precision = t->precision;
    n->joins_rows = t->joins_rows;
    n->internal = t->internal;
    n->retention_ms = t->retention_ms;
    n->retention_start_ms = t->retention_start_ms;
    n->time_floor = t->time_floor;
    memcpy(n->database, t->database, sizeof n->database);
    memcpy(n->name, t->name, sizeof n->name);
    n->columns = mem_array(t->column_count + 1, sizeof *n->columns);
    n->tags = mem_array(t->tag_count + 1, sizeof *n->tags);
    memcpy(n->columns, t->columns, t->column_count * sizeof *n->columns);
    if (t->tag_count > 0) { /* t->tags may be NULL if there are no tags */
        memcpy(n->tags, t->tags, t->tag_count * sizeof *n->tags);
    }
    n->column_count = t->column_count;
    n->tag_count = t->tag_count;
    n->series = series_set_ref(t->series);
    copy_declarations(t, n);
    return n;
}

struct table *table_next_version(const struct table *t)
{
    struct table *n = table_copy(t);
    n->version++;
    return n;
}

/* --- retention --- */

int64_t table_units_per_ms(const struct table *t)
{
    int64_t unit_ns = table_time_unit_ns(t);
    CHECK(unit_ns > 0);
    return unit_ns < NANOS_PER_MS ? NANOS_PER_MS / unit_ns : 1;
}

/* Returns the milliseconds per time unit of the table, or 1 for a shorter unit. */
static int64_t ms_per_unit(const struct table *t)
{
    int64_t unit_ns = table_time_unit_ns(t);
    return unit_ns > NANOS_PER_MS ? unit_ns / NANOS_PER_MS : 1;
}

int64_t table_time_ms(const struct table *t, int64_t time)
{
    int64_t ms = 0;
    if (__builtin_mul_overflow(calendar_floor_div(time, table_units_per_ms(t)), ms_per_unit(t),
                               &ms)) {
        return time < 0 ? INT64_MIN : INT64_MAX;
    }
    return ms;
}

int64_t table_floor_at(const struct table *t, uint64_t now_ms)
{
    if (t->retention_ms == 0 || now_ms < t->retention_start_ms) {
        return t->time_floor;
    }
    int64_t units = table_units_per_ms(t);
    int64_t last_ms = INT64_MAX / units;
    if (now_ms > (uint64_t)last_ms) {
        return t->time_floor; /* an implausible clock value must not expire any rows */
    }
    int64_t floor_ms = (int64_t)now_ms - (int64_t)t->retention_ms; /* it may be before 1970 */
    if (floor_ms < -last_ms) {
        return t->time_floor; /* the cutoff would precede every time that the table can represent */
    }
    /* Round down, so that a coarse time such as a day expires only when the whole day is too
     * old. */
    int64_t floor = calendar_floor_div(floor_ms, ms_per_unit(t)) * units;
    return floor > t->time_floor ? floor : t->time_floor;
}

int64_t table_time_said(const struct table *t)
{
    if (t->time_floor == INT64_MIN || table_time_unit_ns(t) == 0) {
        return INT64_MAX;
    }
    int64_t units = table_units_per_ms(t);
    if (t->retention_ms > (uint64_t)(INT64_MAX / units)) {
        return INT64_MAX;
    }
    int64_t retention = (int64_t)t->retention_ms / ms_per_unit(t) * units;
    return t->time_floor > INT64_MAX - retention ? INT64_MAX : t->time_floor + retention;
}

struct table *table_with_floor(const struct table *t, int64_t floor)
{
    struct table *n = table_copy(t);
    struct err e;
    n->time_floor = floor;
    enum err_code code = table_finish(n, &e);
    CHECK(code == ERR_OK); /* cannot fail, because the original table is valid */
    return n;
}

struct table *table_with_series(const struct table *t, struct series_set *series)
{
    struct table *n = table_copy(t);
    series_set_unref(n->series);
    n->series = series;
    enum err_code code = table_finish(n, NULL);
    CHECK(code == ERR_OK);
    return n;
}
