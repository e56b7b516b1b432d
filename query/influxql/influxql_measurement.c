/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the tables and views that an InfluxQL source refers to, and classifies their columns as
 * time, tags and fields. */
#include "influxql/influxql_measurement.h"

#include <stdlib.h>

#include "base/text/quote.h"
#include "proto/ingest/point_name.h"
#include "sql/access/sql_rights.h"
#include "sql/catalog/sql_catalog.h"
#include "sql/core/sql_guard.h"
#include "sql/functions/text/sql_regex.h"
#include "sql/types/sql_time.h"
#include "tsdb/catalog/catalog_lists.h"
#include "tsdb/catalog/policy_links.h"
#include "tsdb/catalog/table_role.h"
#include "tsdb/catalog/time_unit.h"
#include "tsdb/catalog/written_name.h"

/* --- lists --- */

static void sort_list(struct sql_list *list, int (*compare)(const void *, const void *),
                      bool (*repeats)(const void *kept, const void *item))
{
    if (list->count < 2) {
        return;
    }
    sql_charge((size_t)list->count * SQL_WORK_STEP);
    qsort((void *)list->items, list->count, sizeof *list->items, compare);
    uint32_t kept = 1;
    for (uint32_t i = 1; i < list->count; i++) {
        if (!repeats(list->items[kept - 1], list->items[i])) {
            list->items[kept++] = list->items[i];
        }
    }
    list->count = kept;
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

static bool repeats_name(const void *kept, const void *item)
{
    return strcmp(kept, item) == 0;
}

void influxql_sort_names(struct sql_list *names)
{
    sort_list(names, compare_names, repeats_name);
}

static int compare_columns(const void *a, const void *b)
{
    const struct influxql_column *x = *(void *const *)a;
    const struct influxql_column *y = *(void *const *)b;
    int order = strcmp(x->name, y->name);
    return order != 0 ? order : (int)x->type - (int)y->type;
}

static bool repeats_column(const void *kept, const void *item)
{
    const struct influxql_column *x = kept;
    const struct influxql_column *y = item;
    return strcmp(x->name, y->name) == 0 && (x->type == INFLUXQL_TAG) == (y->type == INFLUXQL_TAG);
}

void influxql_sort_columns(struct sql_list *columns)
{
    sort_list(columns, compare_columns, repeats_column);
}

static int compare_measurements(const void *a, const void *b)
{
    const struct influxql_measurement *x = *(void *const *)a;
    const struct influxql_measurement *y = *(void *const *)b;
    int order = strcmp(x->name, y->name);
    return order != 0 ? order : strcmp(x->sql, y->sql);
}

static bool repeats_measurement(const void *kept, const void *item)
{
    return compare_measurements((const void *)&kept, (const void *)&item) == 0;
}

struct sql_regex *influxql_compile(struct sql_context *c, const char *pattern)
{
    return sql_regex_compile(c, bytes_str(pattern), SQL_REGEX_RE2 | SQL_REGEX_NEWLINE_STOPS);
}

bool influxql_matches(struct sql_regex *regex, const char *name)
{
    return regex != NULL && sql_regex_test(regex, bytes_str(name));
}

/* --- columns --- */

const struct influxql_column *influxql_find_column(const struct influxql_measurement *m,
                                                   const char *name, bool as_tag)
{
    sql_charge(m->columns.count);
    for (uint32_t i = 0; i < m->columns.count; i++) {
        const struct influxql_column *column = m->columns.items[i];
        if ((as_tag ? column->can_group : column->type != INFLUXQL_TAG) &&
            strcmp(column->name, name) == 0) {
            return column;
        }
    }
    return NULL;
}

static const char *quoted(struct sql_arena *a, const char *name)
{
    struct buf text = {0};
    quote_put(&text, bytes_str(name), '"', '"');
    return sql_keep_buf(a, &text);
}

static enum influxql_type field_type(enum sql_type type)
{
    if (sql_type_is_integer(type)) {
        return INFLUXQL_INTEGER;
    }
    if (type >= SQL_NUMERIC && type <= SQL_FLOAT8) {
        return INFLUXQL_FLOAT;
    }
    return type == SQL_BOOL ? INFLUXQL_BOOLEAN : INFLUXQL_STRING;
}

/* Whether the time, or a column of the same kind, is shown under its stored name 'name'. */
static bool is_taken(const struct table *t, bool is_tag, struct bytes name)
{
    struct stored_index other;
    while (table_find_field(t, name, &other) &&
           (other.in_storage == 0 || table_field(t, other).is_tag == is_tag)) {
        size_t size = written_name_of(table_field(t, other)).size;
        if (size == 0 || size == name.size) {
            return true;
        }
        name.size = size; /* that column is shown under this name, unless it is taken too */
    }
    return bytes_equal(name, bytes_str("time"));
}

/* Returns a column's name as the client wrote it, without the suffix that line protocol ingest adds
 * when names clash. If the catalog does not record the name, a clash implies it. */
static const char *written_name(struct sql_arena *a, const struct table *t, struct table_field f)
{
    struct bytes stem = point_name_stem(f.is_tag ? POINT_TAG : POINT_FIELD, bytes_str(f.name));
    if (stem.size == 0) {
        return f.name;
    }
    struct bytes written = bytes_of(f.name, written_name_of(f).size);
    if (written.size > 0) {
        return is_taken(t, f.is_tag, written) ? f.name : sql_string(a, written);
    }
    size_t place = f.is_tag ? table_find_column(t, stem, 0) : table_find_tag(t, stem, 0);
    return place != SIZE_MAX && !(f.is_tag && place == 0) ? sql_string(a, stem) : f.name;
}

static struct influxql_column *new_column(struct sql_arena *a, struct sql_column stored)
{
    struct influxql_column *column = sql_new(a, 1, sizeof *column);
    column->name = stored.name;
    column->type = field_type(stored.type);
    column->can_group = true;
    column->sql = quoted(a, stored.name);
    column->sql_type = stored.type;
    return column;
}

/* Adds the table's columns in declared order, except that a time-series table has its time column
 * first. */
static void add_table_columns(struct sql_arena *a, struct influxql_measurement *m)
{
    const struct table *t = m->table;
    for (size_t i = 0; i < table_declared_count(t); i++) {
        struct stored_index index = table_has_row_ids(t)
                                        ? table_stored_index(t, (struct declared_index){i})
                                        : (struct stored_index){i};
        struct table_field f = table_field(t, index);
        struct influxql_column *column = new_column(a, sql_stored_column(t, index));
        column->name = written_name(a, t, f);
        if (f.is_tag || f.type == VALUE_UINT64) {
            column->type = f.is_tag ? INFLUXQL_TAG : INFLUXQL_UNSIGNED;
        }
        column->can_group = f.is_tag || !table_traits(t)->replaces_duplicates;
        column->not_null = f.not_null;
        sql_list_add(a, &m->columns, column);
    }
}

/* Adds the columns of a view. Their types come from binding its query, so a user without the SELECT
 * right sees no columns. */
static void add_view_columns(struct sql_arena *a, struct influxql_measurement *m)
{
    const struct table *t = m->table;
    struct sql_list parsed = {0};
    const struct sql_query *query = NULL;
    if ((sql_rights_on(a->context->settings, t->database, t->name) & ACCESS_SELECT) != 0 &&
        sql_parse(a, bytes_str(sql_printf(a, "SELECT * FROM %s", m->sql)), &parsed)) {
        query = sql_bind(a, parsed.items[0], NULL);
    }
    for (size_t i = 0; query != NULL && i < query->column_count; i++) {
        struct influxql_column *column = new_column(a, query->columns[i]);
        if (table_is_rollup(t) && column->sql_type == SQL_TEXT) {
            column->type = INFLUXQL_TAG;
        }
        sql_list_add(a, &m->columns, column);
    }
}

/* Returns the index of the time column, chosen as for line protocol writes, or SIZE_MAX if there is
 * none. */
static size_t find_time(const struct influxql_measurement *m)
{
    size_t found = SIZE_MAX;
    if (table_traits(m->table)->is_stored_by_time) {
        return 0;
    }
    for (size_t i = 0; i < m->columns.count; i++) {
        const struct influxql_column *column = m->columns.items[i];
        enum sql_type type = column->sql_type;
        if (strcmp(column->name, "time") == 0 &&
            (sql_type_is_timestamp(type) || sql_type_is_integer(type) || type == SQL_DATE)) {
            return i;
        }
        found = found == SIZE_MAX && sql_type_is_timestamp(type) ? i : found;
    }
    return found;
}

static struct influxql_measurement *describe(struct sql_arena *a, const struct table *t)
{
    struct influxql_measurement *m = sql_new(a, 1, sizeof *m);
    m->table = t;
    m->name = t->name;
    m->sql = sql_printf(a, "%s.public.%s", quoted(a, t->database), quoted(a, t->name));
    if (table_is_view(t)) {
        add_view_columns(a, m);
    } else {
        add_table_columns(a, m);
    }
    size_t time = find_time(m);
    if (time < m->columns.count) {
        m->time = m->columns.items[time];
        m->columns.items[time] = m->columns.items[--m->columns.count];
    }
    influxql_sort_columns(&m->columns);
    if (m->time != NULL && !sql_type_is_timestamp(m->time->sql_type)) {
        int64_t unit = table_traits(t)->is_stored_by_time ? table_time_unit_ns(t) : 0;
        m->unit_ns = unit > 0 ? unit : 1;
        m->unit_ns = m->time->sql_type == SQL_DATE ? SQL_DAY : m->unit_ns;
    }
    return m;
}

/* --- sources --- */

/* Looks up 'database', or the request's default database if it is NULL. Returns NULL after an
 * error. */
static const struct database *find_database(struct influxql_run *run, const char *database)
{
    struct sql_context *c = run->context;
    const char *name = database != NULL ? database : run->database;
    if (name == NULL || name[0] == '\0') {
        sql_fail(c, SQLSTATE_INVALID_CATALOG_NAME, "database name required");
    } else if (!sql_may_see(c->settings, name, "")) {
        (void)sql_need_rights(c, ACCESS_SELECT, name, "");
    } else if (!catalog_has_database(c->catalog, bytes_str(name))) {
        sql_fail(c, SQLSTATE_INVALID_CATALOG_NAME, "database not found: %s", name);
    }
    return name == NULL || sql_failed(c) ? NULL
                                         : catalog_find_database(c->catalog, bytes_str(name));
}

static void add_measurements(struct influxql_run *run, const struct influxql_source *source,
                             const char *database, unsigned rights, struct sql_list *out)
{
    struct sql_context *c = run->context;
    if (source->name != NULL && !sql_need_rights(c, rights, database, source->name)) {
        return;
    }
    struct sql_regex *regex = source->pattern != NULL ? influxql_compile(c, source->pattern) : NULL;
    struct table_range range =
        source->name != NULL
            ? catalog_tables_named(c->catalog, bytes_str(database), bytes_str(source->name))
            : catalog_tables_of(c->catalog, bytes_str(database));
    sql_charge(1 + range.end - range.first);
    for (size_t i = range.first; i < range.end; i++) {
        const struct table *t = catalog_table(c->catalog, i);
        if (table_is_among(t, TABLES_LISTED) && !table_is_sequence(t) &&
            (source->pattern == NULL || influxql_matches(regex, t->name)) &&
            (sql_rights_on(c->settings, database, t->name) & rights) != 0) {
            sql_list_add(run->arena, out, describe(run->arena, t));
        }
    }
}

/* Returns the database that stores a retention policy of 'd'. Returns NULL if no policy of 'd' is
 * named, or after an error.
 *
 * An unknown policy is an error: writes to it go to the default policy's tables, so reading those
 * would also show other rows. As in InfluxDB, SHOW ignores an unknown policy and the request's
 * default policy. */
static const struct database *find_policy(struct influxql_run *run, const struct database *d,
                                          const char *policy)
{
    bool shows = run->statement->kind != INFLUXQL_SELECT && !influxql_deletes(run->statement->kind);
    if (policy == NULL && !shows) {
        policy = run->policy;
    }
    if (policy == NULL || policy[0] == '\0') {
        return NULL;
    }
    const struct database *holder = policy_resolve(run->context->catalog, d, bytes_str(policy));
    if (holder == NULL && !shows) {
        sql_fail(run->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
                 "retention policy not found: %.100s; the default policy is %.60s, and ALTER "
                 "DATABASE ... POLICY renames it; %s",
                 policy, policy_held_by(policy_default(run->context->catalog, d)),
                 policy_advice(d));
    }
    return holder;
}

void influxql_find_measurements(struct influxql_run *run, const struct influxql_source *source,
                                unsigned rights, struct sql_list *out)
{
    const struct database *d =
        find_database(run, source->database != NULL ? source->database : run->statement->database);
    const struct database *holder = d != NULL ? find_policy(run, d, source->policy) : NULL;
    if (d == NULL || sql_failed(run->context)) {
        return;
    }
    if (holder == NULL && run->statement->kind == INFLUXQL_SELECT) {
        holder = policy_default(run->context->catalog, d);
    }
    add_measurements(run, source, holder != NULL ? holder->name : d->name, rights, out);
    if (holder == NULL) {
        const struct catalog *catalog = run->context->catalog;
        for (size_t place = 0;
             (holder = policy_next_linked(catalog, bytes_str(d->name), &place)) != NULL;) {
            add_measurements(run, source, holder->name, rights, out);
        }
    }
    sort_list(out, compare_measurements, repeats_measurement);
}

struct sql_list influxql_statement_measurements(struct influxql_run *run, unsigned rights)
{
    struct sql_list sources = run->statement->sources;
    struct sql_list found = {0};
    if (sources.count == 0) {
        influxql_find_measurements(run, &(struct influxql_source){0}, rights, &found);
    }
    for (uint32_t i = 0; i < sources.count; i++) {
        influxql_find_measurements(run, sources.items[i], rights, &found);
    }
    return found;
}

/* In InfluxDB, a former default policy has rows of its own. Here its results would replace the rows
 * that they are computed from, and expire with them. */
const struct database *influxql_find_target(struct influxql_run *run,
                                            const struct influxql_source *target)
{
    const struct database *d = find_database(run, target->database);
    const struct database *holder = d != NULL ? find_policy(run, d, target->policy) : NULL;
    if (d == NULL || sql_failed(run->context)) {
        return NULL;
    }
    if (holder == d && target->policy != NULL && strcmp(target->policy, database_policy(d)) != 0) {
        sql_fail(run->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
                 "cannot write into %.100s, which is a former name of the default policy %.60s; %s",
                 target->policy, database_policy(d), policy_advice(d));
        return NULL;
    }
    return holder != NULL ? holder : policy_default(run->context->catalog, d);
}
