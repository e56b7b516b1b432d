/* SPDX-License-Identifier: Apache-2.0 */
/* Verifies a copy by running count queries on both InfluxDB and the cluster, for a group of columns
 * at a time. */
#include "cli/influx/copy_counts.h"

#include "base/text/json_reader.h"
#include "base/text/quote.h"
#include "base/text/utc_text.h"
#include "csv/value_text.h"

enum { GROUP_SIZE = 50 }; /* columns counted per statement */

/* Columns that are counted together. */
struct group {
    const struct copy_policy *policy;
    const struct copy_table *table;
    struct copy_column *columns[GROUP_SIZE];
    size_t count;
};

static enum err_code take_source_counts(void *context, const struct copy_series *series,
                                        struct err *e)
{
    struct group *g = context;
    struct bytes cells[1 + GROUP_SIZE];
    struct json_members m = {.text = series->values};
    bool is_good = json_reader_next(&m) && copy_response_cells(m.value, cells, 1 + g->count);
    for (size_t i = 0; is_good && i < g->count; i++) {
        is_good = cells[1 + i].data[0] == 'n' ||
                  value_text_uint64(cells[1 + i], &g->columns[i]->source_count);
    }
    return is_good ? ERR_OK : copy_response_malformed(e);
}

static enum err_code count_source(struct copy_run *run, struct group *g, struct err *e)
{
    struct copy_source *s = &run->source;
    for (size_t i = 0; i < g->count; i++) {
        buf_printf(&s->statement, "%scount(", i == 0 ? "SELECT " : ",");
        copy_source_put_name(s, g->columns[i]->field);
        buf_printf(&s->statement, "::%s)", copy_type_name(g->columns[i]->type));
    }
    copy_plan_put_from(s, g->policy, g->table, run->range);
    return copy_source_run(s, g->policy->database, take_source_counts, g, e);
}

static bool take_target_counts(void *owner, struct pg_message m)
{
    struct group *g = owner;
    struct cursor in = cursor_of(m.body);
    if (g == NULL || m.type != PG_DATA_ROW) {
        return true;
    }
    bool is_good = pg_take_u16(&in) == g->count;
    for (size_t i = 0; is_good && i < g->count; i++) {
        is_good = value_text_uint64(pg_take_value(&in), &g->columns[i]->target_count);
    }
    return is_good;
}

static enum err_code count_target(struct copy_run *run, struct sql_connection *c, struct group *g,
                                  struct err *e)
{
    struct buf sql = {0};
    char time[UTC_TEXT_SIZE];
    for (size_t i = 0; i < g->count; i++) {
        buf_printf(&sql, "%scount(", i == 0 ? "SELECT " : ", ");
        quote_put(&sql, bytes_str(g->columns[i]->name), '"', '"');
        buf_put_u8(&sql, ')');
    }
    buf_printf(&sql, " FROM public.");
    quote_put(&sql, bytes_str(g->table->name), '"', '"');
    buf_printf(&sql, " WHERE true");
    if (run->range.first > COPY_TIME_MIN) {
        buf_printf(&sql, " AND \"time\" >= '%s'", utc_text_print(run->range.first, 9, time));
    }
    if (run->range.last < COPY_TIME_MAX) {
        buf_printf(&sql, " AND \"time\" < '%s'", utc_text_print(run->range.last + 1, 9, time));
    }
    c->take = take_target_counts;
    c->owner = g;
    enum err_code code = sql_connection_run(c, buf_bytes(&sql), e);
    c->owner = NULL;
    buf_deinit(&sql);
    return code;
}

static enum err_code count_group(struct copy_run *run, struct sql_connection *c, struct group *g,
                                 struct err *e)
{
    enum err_code code = count_source(run, g, e);
    if (code != ERR_OK) {
        return code;
    }
    code = count_target(run, c, g, e);
    if (code != ERR_INVALID) {
        return code;
    }
    /* A column is missing if none of its values was stored, which fails the statement. Count each
     * column separately. */
    code = ERR_OK;
    for (size_t i = 0; code == ERR_OK && i < g->count; i++) {
        struct group one = {g->policy, g->table, {g->columns[i]}, 1};
        code = g->columns[i]->source_count > 0 ? count_target(run, c, &one, e) : ERR_OK;
        if (code == ERR_INVALID) {
            cli_note(run->cli, "%s.%s: cannot count '%s': %s", g->policy->target, g->table->name,
                     g->columns[i]->name, e->text);
            code = ERR_OK;
        }
    }
    return code;
}

enum err_code copy_counts_take_table(struct copy_run *run, struct sql_connection *c,
                                     const struct copy_policy *policy, struct copy_table *t,
                                     struct err *e)
{
    struct group g = {.policy = policy, .table = t};
    enum err_code code = ERR_OK;
    for (size_t i = 0; code == ERR_OK && i < t->column_count; i++) {
        if (!t->columns[i].is_remainder) {
            g.columns[g.count++] = &t->columns[i];
        }
        if (g.count == GROUP_SIZE || (g.count > 0 && i + 1 == t->column_count)) {
            code = count_group(run, c, &g, e);
            g.count = 0;
        }
    }
    return code == ERR_OK ? ERR_OK : err_wrap(e, "measurement '%.100s'", t->name);
}

enum err_code copy_counts_take(struct copy_run *run, struct copy_policy *policy, struct err *e)
{
    if (policy->table_count == 0) {
        return ERR_OK;
    }
    struct sql_connection c = {.cli = run->cli,
                               .database = policy->target,
                               .application = "tidemark influx copy",
                               .options = "-c statement_timeout=0",
                               .take = take_target_counts};
    enum err_code code = sql_connection_open(&c, run->cli->cluster, e);
    for (size_t i = 0; code == ERR_OK && i < policy->table_count; i++) {
        code = copy_counts_take_table(run, &c, policy, &policy->tables[i], e);
    }
    sql_connection_close(&c);
    return code == ERR_OK ? ERR_OK : err_wrap(e, "cannot compare '%.100s'", policy->target);
}
