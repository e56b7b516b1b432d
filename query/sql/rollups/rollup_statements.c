/* SPDX-License-Identifier: Apache-2.0 */
/* CREATE and ALTER MATERIALIZED VIEW. */
#include "sql/hypertables/retention_start.h"
#include "sql/rollups/rollup_drop.h"
#include "sql/rollups/rollups.h"
#include "sql/session/session_state.h"
#include "sql/states/sample_views.h"
#include "tsdb/catalog/series.h"
#include "tsdb/rollup/history_read.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/view.h"

struct view_options {
    bool has_retention;
    uint64_t retention_ms;
    const char *retention_start; /* as written; may be NULL */
    const char *start_offset;    /* as written; may be NULL */
    bool needs_states;           /* computed_by = 'sql' */
    bool is_needless;            /* an option was given that has no effect here */
};

struct create_rollup {
    struct sql_table_name name;
    bool if_not_exists;
    struct sql_list labels;
    struct view_options options;
    struct view_query query;
};

struct alter_rollup {
    struct alter_table *alter;
    struct view_options options; /* from SET (...), in which case 'alter' has no actions */
};

/* --- options --- */

static void parse_retention(struct sql_parser *p, struct view_options *o)
{
    if (o->has_retention) {
        sql_fail_at(p->arena->context, p->token.position, SQLSTATE_INVALID_PARAMETER_VALUE,
                    "the retention is given more than once");
    }
    o->has_retention = true;
    o->retention_ms = sql_parse_period(p);
}

static void parse_option(struct sql_parser *p, struct view_options *o)
{
    static const char *const silent[] = {"continuous", "create_group_indexes", "finalized"};
    static const char *const needless[] = {"materialized_only",
                                           "compress",
                                           "enable_columnstore",
                                           "columnstore",
                                           "compress_segmentby",
                                           "compress_orderby",
                                           "segmentby",
                                           "orderby",
                                           "chunk_interval",
                                           "invalidate_using",
                                           "compress_chunk_time_interval"};
    uint32_t position = p->token.position;
    if (sql_accept(p, "retentions")) {
        parse_retention(p, o);
        return;
    }
    if (sql_accept(p, "retention_start")) {
        o->retention_start = parse_option_value(p);
        return;
    }
    if (sql_accept(p, "start_offset")) {
        o->start_offset = parse_option_value(p);
        return;
    }
    if (sql_accept(p, "computed_by")) {
        o->needs_states = true;
        if (strcmp(parse_option_value(p), "sql") != 0) {
            sql_fail_at(p->arena->context, position, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "the only value of the parameter \"computed_by\" is 'sql'");
        }
        return;
    }
    bool has_prefix = sql_accept(p, "timescaledb .") || sql_accept(p, "tsdb .");
    const char *name = sql_parse_label(p);
    bool is_known = false;
    for (size_t i = 0; i < SQL_COUNT(silent); i++) {
        is_known |= strcmp(name, silent[i]) == 0;
    }
    bool is_off = strcmp(parse_option_value(p), "false") == 0;
    for (size_t i = 0; i < SQL_COUNT(needless); i++) {
        is_known |= strcmp(name, needless[i]) == 0;
        o->is_needless |= strcmp(name, needless[i]) == 0 && !is_off;
    }
    if (!has_prefix || !is_known) {
        sql_fail_at(p->arena->context, position, SQLSTATE_INVALID_PARAMETER_VALUE,
                    "unrecognized parameter \"%s\"", name);
        sql_hint(p->arena->context, "A materialized view takes retentions, retention_start, "
                                    "start_offset, computed_by and timescaledb.continuous.");
    }
}

/* Parses an option list whose opening parenthesis has been consumed. */
static void parse_options(struct sql_parser *p, struct view_options *o)
{
    do {
        parse_option(p, o);
    } while (sql_accept(p, ","));
    sql_expect(p, ")");
}

static void notify_of_options(const struct sql_execution *x, const struct view_options *o)
{
    if (o->is_needless && !sql_failed(x->context)) {
        sql_notify(x, "options of TimescaleDB have no effect: a materialized view is always "
                      "compressed, and always has the newest rows");
    }
}

const struct table *rollup_source_of(const struct catalog *catalog, const struct table *view)
{
    const struct rollup_definition *d = &view->declared.rollup;
    return catalog_table_of_id(catalog, d->parent_id != 0 ? d->parent_id : d->source_id);
}

/* A retention shorter than the source's is only a warning, because the source's retention can grow
 * later and every dump must restore. */
static void warn_of_short_retention(const struct sql_execution *x, const struct table *view)
{
    const struct table *source = rollup_source_of(x->context->catalog, view);
    if (view->retention_ms > 0 && source != NULL && view->retention_ms < source->retention_ms) {
        sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING,
                           "the retention of \"%s\" is shorter than that of its source \"%s\", so "
                           "it does not show the source's oldest data",
                           view->name, source->name);
    }
}

static bool check_retention(const struct table_draft *d)
{
    if (d->table->retention_ms == 0 || rollup_has_clock(&d->table->declared.rollup)) {
        return true;
    }
    sql_fail(d->x->context, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
             "the buckets of \"%.63s\" cannot expire, because its integer time has no unit",
             d->table->name);
    sql_hint(d->x->context,
             "Declare it with ALTER TABLE ... SET (time_unit = ...) before you create the view.");
    return false;
}

void put_view_retention(struct table_draft *d)
{
    struct sql_execution *x = d->x;
    const struct table *view = d->before;
    if (!check_retention(d)) {
        return;
    }
    bool loses_floor = rollup_loses_floor(view, d->table->retention_ms);
    if (loses_floor) {
        rollup_drop_expired_rest(x, view);
    }
    if (table_draft_put(d) == NULL) {
        return;
    }
    warn_of_short_retention(x, d->table);
    if (loses_floor) {
        sql_notify(x,
                   "buckets that have expired do not come back by themselves. REFRESH MATERIALIZED "
                   "VIEW ... RECOMPUTE FROZEN computes those whose source still exists");
    }
}

/* --- CREATE --- */

static void *parse_create(struct sql_parser *p)
{
    struct create_rollup *v = sql_new(p->arena, 1, sizeof *v);
    v->if_not_exists = sql_accept(p, "if not exists");
    v->name = sql_parse_table_name(p);
    if (sql_at(p, "(")) {
        v->labels = sql_parse_names(p);
    }
    for (bool more = true; more;) {
        if (sql_accept(p, "with (")) {
            parse_options(p, &v->options);
        } else if (sql_accept(p, "retentions") || sql_accept(p, "retention")) {
            parse_retention(p, &v->options);
        } else {
            more = false;
        }
    }
    v->query = parse_view_query(p);
    if (!sql_accept(p, "with no data")) {
        (void)sql_accept(p, "with data");
    }
    return v;
}

/* Returns the end of the history that a new view on table 't' lacks, or INT64_MIN. */
static int64_t end_of_unread_history(const struct sql_execution *x, const struct table *t,
                                     const struct table *view)
{
    const struct sql_backend *b = x->backend;
    struct tsdb_view *v = NULL;
    struct err e;
    if (!table_has_history(t) || b->pin(b->self, true, &v, &e) != ERR_OK) {
        return INT64_MIN;
    }
    int64_t from =
        view->retention_ms > 0
            ? rollup_time_at(t, (int64_t)sql_now_ms(x->context) - (int64_t)view->retention_ms)
            : INT64_MIN;
    /* The transaction may have renamed or rewritten the table. */
    const struct table *committed = catalog_relation(v->version->catalog, table_relation_id(t));
    const struct history_spans spans = history_spans_of(v, committed != NULL ? committed : t);
    int64_t end = history_may_have(v, &spans, from, INT64_MAX) ? spans.boundary : INT64_MIN;
    b->unpin(b->self, v);
    return end;
}

/* RESTORE and IMPORT run CREATE as a part of their own statement, and then load the frozen buckets. */
static bool is_part_of_load(struct sql_execution *x)
{
    return sql_portal_of(x)->prepared->parsed->kind->parse != parse_create;
}

static void tell_of_filling(struct sql_execution *x, const struct table *view)
{
    const struct table *table =
        catalog_table_of_id(x->context->catalog, view->declared.rollup.source_id);
    if (table == NULL) {
        return;
    }
    int64_t end = view->declared.rollup.parent_id == 0 && !is_part_of_load(x)
                      ? end_of_unread_history(x, table, view)
                      : INT64_MIN;
    if (end > INT64_MIN) {
        sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING,
                           "\"%.63s\" lacks the expired rows of \"%.63s\" before %s, because a "
                           "materialized view does not read history. Query the table for those "
                           "times, or add them with REFRESH MATERIALIZED VIEW ... LOAD FROZEN",
                           view->name, table->name, sql_view_time_text(x->arena, table, end));
    } else if (series_set_total(table->series) > 0) {
        sql_notify(x,
                   "\"%.63s\" is exact at once, and gets faster as its buckets are stored. "
                   "pg_stat_materialized_views shows the progress, and REFRESH waits for the end",
                   view->name);
    }
}

/* Reports at creation if PromQL cannot fully use the view. Otherwise the user would find out only
 * after the samples have expired. */
static void tell_of_promql(const struct sql_execution *x, const struct table *view)
{
    const struct table *t =
        catalog_table_of_id(x->context->catalog, view->declared.rollup.source_id);
    if (t == NULL || sql_failed(x->context) || !sql_table_has_samples(t)) {
        return;
    }
    const struct sample_view s = sql_sample_view_of(x->arena, t, view);
    if (s.obstacle != NULL) {
        sql_session_notice(
            x->session, "WARNING", SQLSTATE_WARNING,
            "PromQL cannot read \"%.63s\" for times whose samples have expired, because %s",
            view->name, s.obstacle);
    } else if (s.is_filtered) {
        sql_notify(x,
                   "for expired times, \"%.63s\" gives PromQL only the samples that meet its WHERE",
                   view->name);
    }
}

/* Makes the grouped columns tags of an empty hypertable, as a new index does. A table with rows is
 * left to the user, because rewriting it would block writers. */
static void choose_tags(struct sql_execution *x, const struct sql_select *select)
{
    struct sql_list tags = {0};
    const struct table *t = rollup_wanted_tags(x->arena, select, &tags);
    struct table_draft d;
    bool is_empty = false;
    if (t != NULL && sql_dependent_rollup(x->context->catalog, t, NULL) == NULL &&
        !sql_relation_shows_rows(x, t) && table_draft_change(&d, x, t) &&
        sql_relation_is_empty(x, t, &is_empty) && is_empty && draft_set_tags(&d, tags)) {
        table_draft_put(&d);
    }
}

static void run_create(struct sql_execution *x)
{
    const struct create_rollup *v = x->tree;
    struct sql_context *c = x->context;
    const char *database = sql_database_by_path(x, v->name, false);
    struct sql_normal_query query;
    struct rollup_wish wish;
    struct table_draft d;
    struct err e;
    if (!view_may_create(x, database, "a materialized view")) {
        return;
    }
    if (!sql_name_prepare(x, database, v->name.name, v->if_not_exists)) {
        if (v->options.has_retention) {
            sql_name_compare_retention(x, database, v->name.name, v->options.retention_ms);
        }
        return;
    }
    if (!sql_normal_query_of(x->arena, v->query.at, database, v->labels, &query)) {
        return;
    }
    /* A dump sets computed_by, and restoring it must not change what the view stores. */
    if (!v->options.needs_states) {
        choose_tags(x, v->query.select);
    }
    const struct rollup_request request = {v->query.select, query.text, database,
                                           v->options.needs_states};
    const struct table *source = sql_failed(c) ? NULL : rollup_wish_of(x->arena, &request, &wish);
    if (source == NULL) {
        return;
    }
    view_lock_sources(x, &query);
    if (!table_draft_create(&d, x, TABLE_VIEW, database, v->name.name)) {
        return;
    }
    draft_set_view_query(&d, &query);
    d.table->retention_ms = v->options.retention_ms;
    retention_start_apply_option(&d, v->options.retention_start);
    if (!sql_failed(c) && rollup_define(d.table, c->catalog, source, &wish, &e) != ERR_OK) {
        sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED, "%s", e.text);
    }
    draft_set_start_offset(&d, v->options.start_offset);
    if (!sql_failed(c) && check_retention(&d)) {
        rollup_drop_rest_of_source(x, source, v->name.name);
    }
    if (!sql_failed(c) && table_draft_put(&d) != NULL) {
        warn_of_short_retention(x, d.table);
        notify_of_options(x, &v->options);
        tell_of_filling(x, d.table);
        tell_of_promql(x, d.table);
        rollup_warn_of_size(x, d.table);
    }
}

/* --- ALTER --- */

static void *parse_alter(struct sql_parser *p)
{
    struct alter_rollup *s = sql_new(p->arena, 1, sizeof *s);
    struct sql_parser start = *p;
    s->alter = sql_new(p->arena, 1, sizeof *s->alter);
    s->alter->if_exists = sql_accept(p, "if exists");
    s->alter->name = sql_parse_table_name(p);
    if (sql_accept(p, "set (")) {
        parse_options(p, &s->options);
        if (s->options.needs_states) {
            refuse_clause(p, "changing computed_by", "Create a second view.");
        }
    } else if (sql_accept(p, "set retentions") || sql_accept(p, "set retention")) {
        parse_retention(p, &s->options);
    } else if (sql_at(p, "rename") || sql_at(p, "owner to")) {
        *p = start;
        s->alter = parse_alter_table(p);
    } else if (p->token.kind == SQL_TOKEN_WORD) {
        refuse_clause(
            p, "this action of ALTER MATERIALIZED VIEW",
            "It can rename, and SET RETENTIONS. For another query, create a second view.");
    } else {
        sql_syntax_error(p);
    }
    return s;
}

static void run_alter(struct sql_execution *x)
{
    const struct alter_rollup *s = x->tree;
    sql_execution_newest_catalog(x, false);
    struct sql_named named =
        sql_named_find(x, s->alter->name, SQL_RELATION_MATERIALIZED_VIEW, s->alter->if_exists);
    if (named.table == NULL) {
        return;
    }
    run_alter_actions(x, named, s->alter->actions);
    struct table_draft d;
    if ((s->options.has_retention || s->options.retention_start != NULL ||
         s->options.start_offset != NULL) &&
        table_draft_change(&d, x, named.table)) {
        if (s->options.has_retention) {
            d.table->retention_ms = s->options.retention_ms;
        }
        retention_start_apply_option(&d, s->options.retention_start);
        if (s->options.start_offset != NULL) {
            draft_set_start_offset(&d, s->options.start_offset);
        }
        put_view_retention(&d);
    }
    notify_of_options(x, &s->options);
}

static const struct sql_statement_kind kinds[] = {
    {"create materialized view", "CREATE MATERIALIZED VIEW", SQL_STATEMENT_WRITES, parse_create,
     NULL, run_create},
    {"alter materialized view", "ALTER MATERIALIZED VIEW", SQL_STATEMENT_WRITES, parse_alter, NULL,
     run_alter},
};
const struct sql_statement_set sql_rollup_statements = {kinds, SQL_COUNT(kinds)};
