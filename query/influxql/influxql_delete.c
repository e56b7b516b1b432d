/* SPDX-License-Identifier: Apache-2.0 */
/* Translates DELETE, DROP SERIES and DROP MEASUREMENT into SQL statements. */
#include "base/text/quote.h"
#include "influxql/influx_sharing.h"
#include "influxql/influxql.h"
#include "influxql/influxql_filter.h"
#include "sql/access/sql_rights.h"
#include "tsdb/catalog/policy_links.h"
#include "tsdb/catalog/table.h"

static bool is_named(const struct influxql_statement *s, const struct influxql_measurement *m)
{
    for (uint32_t i = 0; i < s->sources.count; i++) {
        const struct influxql_source *source = s->sources.items[i];
        if (source->name != NULL && strcmp(source->name, m->name) == 0) {
            return true;
        }
    }
    return false;
}

static void print_delete(struct influxql_run *run, const struct influxql_measurement *m,
                         struct buf *out)
{
    struct influxql_filter filter = influxql_tag_filter(run, m);
    bool has_times = filter.range.first != INT64_MIN || filter.range.last != INT64_MAX;
    if (run->statement->kind == INFLUXQL_DROP_SERIES && has_times) {
        sql_fail(run->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
                 "DROP SERIES doesn't support time in WHERE clause: use DELETE");
    }
    buf_printf(out, "DELETE FROM %s WHERE ", m->sql);
    if (!influxql_filter_print(run->arena, &filter, m, false, out)) {
        sql_fail(run->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
                 "this statement can only compare tags and the time with values");
    }
}

/* Fails if a source names the present policy, but matches all rows of a former one. */
static void refuse_other_policies(struct influxql_run *run, const struct influxql_source *source)
{
    struct sql_list found = {0};
    if (source->policy == NULL || source->policy[0] == '\0') {
        return;
    }
    influxql_find_measurements(run, source, ACCESS_ALL, &found);
    for (uint32_t i = 0; i < found.count; i++) {
        const struct influxql_measurement *m = found.items[i];
        const struct database *d =
            catalog_find_database(run->context->catalog, bytes_str(m->table->database));
        struct influx_sharing sharing = influx_sharing_of(d);
        if (!influx_sharing_covers(sharing, m->table) ||
            strcmp(source->policy, database_policy(d)) != 0) {
            continue;
        }
        struct influxql_filter filter = influxql_tag_filter(run, m);
        if (filter.condition == NULL && filter.range.first == INT64_MIN &&
            filter.range.last >= sharing.until_ns) {
            sql_fail(run->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
                     "cannot delete only from %.40s, because the present and a former default "
                     "policy share the table %.60s; name no policy to delete from all, "
                     "or, " INFLUX_SHARING_ADVICE,
                     source->policy, m->name);
        }
    }
}

/* After the statement, its measurements may have no rows of a former default policy left. */
static void plan_end_of_sharing(struct influxql_run *run, struct sql_list measurements,
                                struct sql_arena *a, struct sql_list *out)
{
    const struct database *shared = NULL;
    struct sql_list names = {0};
    for (uint32_t i = 0; i < measurements.count; i++) {
        const struct influxql_measurement *m = measurements.items[i];
        const struct database *d =
            catalog_find_database(run->context->catalog, bytes_str(m->table->database));
        struct influx_sharing sharing = influx_sharing_of(d);
        if ((shared == NULL || shared == d) && influx_sharing_covers(sharing, m->table) &&
            influxql_tag_filter(run, m).range.first <= sharing.until_ns) {
            shared = d;
            sql_names_add(run->arena, &names, m->name);
        }
    }
    if (shared == NULL ||
        (sql_rights_on(run->context->settings, shared->name, "") & ACCESS_DEFINE) == 0) {
        return;
    }
    struct buf value = {0};
    struct buf text = {0};
    influx_sharing_print(influx_sharing_of(shared), (const char *const *)names.items, names.count,
                         &value);
    buf_printf(&text, "ALTER DATABASE ");
    quote_put(&text, bytes_str(shared->name), '"', '"');
    buf_printf(&text, " SET " POLICY_SHARED_SETTING " = ");
    quote_put(&text, buf_bytes(&value), '\'', '\'');
    buf_deinit(&value);
    sql_list_add(a, out, sql_keep_buf(a, &text));
}

/* A view or an ordinary table is affected only if the statement names it explicitly. */
uint32_t influxql_plan_deletes(struct influxql_run *run, struct sql_arena *a, struct sql_list *out)
{
    bool drops = run->statement->kind == INFLUXQL_DROP_MEASUREMENT;
    struct sql_list all = influxql_statement_measurements(run, drops ? ACCESS_DEFINE : ACCESS_ALL);
    for (uint32_t i = 0; i < run->statement->sources.count; i++) {
        refuse_other_policies(run, run->statement->sources.items[i]);
    }
    for (uint32_t i = 0; i < all.count; i++) {
        const struct influxql_measurement *m = all.items[i];
        struct buf text = {0};
        if (drops && table_is_view(m->table)) {
            sql_fail(run->context, SQLSTATE_WRONG_OBJECT_TYPE,
                     "%s is a view: drop it with DROP %sVIEW in SQL", m->name,
                     table_is_rollup(m->table) ? "MATERIALIZED " : "");
        }
        if (drops) {
            buf_printf(&text, "DROP TABLE IF EXISTS %s", m->sql);
        } else if (table_traits(m->table)->is_stored_by_time || is_named(run->statement, m)) {
            (void)sql_need_rights(run->context, ACCESS_DELETE, m->table->database, m->name);
            print_delete(run, m, &text);
        } else {
            continue;
        }
        sql_list_add(a, out, sql_keep_buf(a, &text));
    }
    uint32_t count = out->count;
    plan_end_of_sharing(run, all, a, out);
    return count;
}
