/* SPDX-License-Identifier: Apache-2.0 */
/* The entry points for a single query: parsing, binding with optimization, and the cursor that
 * returns its rows or its EXPLAIN output. */
#include "sql/sql.h"

#include "base/mem.h"
#include "sql/binder/binder.h"
#include "sql/core/sql_guard.h"
#include "sql/executor/executor.h"
#include "sql/executor/scan/target_windows.h"
#include "sql/planner/joins/sql_statistics.h"
#include "sql/planner/sql_optimizer.h"
#include "sql/planner/sql_origins.h"
#include "sql/planner/sql_plan_check.h"
#include "sql/states/state_views.h"
#include "tsdb/view.h"

/* Parses the boolean value of an EXPLAIN option. A missing value means true. */
static bool parse_switch(struct sql_parser *p)
{
    if (sql_accept(p, "false") || sql_accept(p, "off")) {
        return false;
    }
    if (!sql_accept(p, "true")) {
        (void)sql_accept(p, "on");
    }
    return true;
}

static void set_explain_flag(struct sql_statement *s, unsigned flag, bool is_set)
{
    s->explain_flags = is_set ? s->explain_flags | flag : s->explain_flags & ~flag;
}

static void parse_explain_option(struct sql_parser *p, struct sql_statement *s)
{
    if (sql_accept(p, "analyze") || sql_accept(p, "analyse")) {
        s->analyze = parse_switch(p);
    } else if (sql_accept(p, "costs")) {
        set_explain_flag(s, SQL_EXPLAIN_NO_ESTIMATES, !parse_switch(p));
    } else if (sql_accept(p, "timing")) {
        set_explain_flag(s, SQL_EXPLAIN_NO_TIMES, !parse_switch(p));
    } else if (sql_accept(p, "format json")) {
        set_explain_flag(s, SQL_EXPLAIN_JSON, true);
    } else if (sql_accept(p, "format text")) {
        set_explain_flag(s, SQL_EXPLAIN_JSON, false);
    } else if (sql_accept(p, "verbose") || sql_accept(p, "buffers")) {
        (void)parse_switch(p);
    } else {
        sql_unsupported(p, "this option of EXPLAIN");
    }
    (void)sql_accept(p, "verbose");
}

void sql_parse_explain(struct sql_parser *p, struct sql_statement *s)
{
    if (!sql_accept(p, "explain")) {
        return;
    }
    s->explain = true;
    if (!sql_at_query(p) && sql_accept(p, "(")) {
        do {
            parse_explain_option(p, s);
        } while (sql_accept(p, ","));
        sql_expect(p, ")");
    } else {
        s->analyze = sql_accept(p, "analyze") || sql_accept(p, "analyse");
        if (!sql_accept(p, "verbose")) {
            (void)parse_switch(p);
        }
    }
    if (!sql_at_query(p) && !sql_at_change(p)) {
        sql_unsupported(p, "EXPLAIN of anything but a query, INSERT, UPDATE or DELETE");
    }
}

struct sql_statement *sql_parse_query(struct sql_parser *p)
{
    struct sql_statement *s = sql_new(p->arena, 1, sizeof *s);
    sql_parse_explain(p, s);
    s->select = sql_parse_select(p);
    return s;
}

bool sql_parse(struct sql_arena *a, struct bytes text, struct sql_list *out)
{
    struct sql_parser p;
    sql_parser_init(&p, a, text);
    while (p.token.kind != SQL_TOKEN_END && !sql_failed(a->context)) {
        if (sql_accept(&p, ";")) {
            continue;
        }
        uint32_t start = p.token.position - 1;
        p.deepest = 0;
        struct sql_statement *s = sql_parse_query(&p);
        s->start = start;
        s->end = p.previous_end;
        if (p.token.kind != SQL_TOKEN_END && !sql_at(&p, ";")) {
            sql_syntax_error(&p);
        }
        sql_list_add(a, out, s);
    }
    return !sql_failed(a->context);
}

static struct sql_result coerce_to_targets(struct sql_binder *b, struct sql_result result)
{
    enum sql_type *types = sql_new(b->arena, result.columns.count, sizeof *types);
    for (uint32_t i = 0; i < result.columns.count; i++) {
        const struct sql_expr *column = result.columns.items[i];
        types[i] = sql_target_type(b, i, column->type, column->position);
    }
    return sql_coerce_result(b, result, types, SQL_CAST_ASSIGNMENT);
}

static struct sql_result append_columns(struct sql_binder *b, struct sql_result input,
                                        struct sql_list nodes)
{
    struct sql_scope scope = {0};
    struct sql_list values = {0};
    sql_list_extend(b->arena, &values, input.columns);
    for (uint32_t i = 0; i < nodes.count; i++) {
        sql_list_add(b->arena, &values, sql_bind_clause(b, &scope, nodes.items[i], "DEFAULT"));
    }
    return coerce_to_targets(b, sql_project(b, input.plan, values, (struct sql_list){0}));
}

static struct sql_result bind_statement(struct sql_binder *b, const struct sql_statement *statement,
                                        const struct sql_bind_options *o)
{
    b->targets = o->targets;
    b->target_count = o->target_count;
    b->outer_with = o->outer_with;
    b->parameters = sql_new(b->arena, o->parameter_count, sizeof *b->parameters);
    b->parameter_count = o->parameter_count;
    b->parameter_capacity = o->parameter_count;
    for (size_t i = 0; i < o->parameter_count; i++) {
        b->parameters[i] = o->parameter_types[i] != SQL_UNKNOWN ? o->parameter_types[i] : SQL_NONE;
    }
    struct sql_result result = coerce_to_targets(b, sql_bind_select(b, NULL, b->top));
    if (statement->appended.count > 0) {
        result = append_columns(b, result, statement->appended);
    }
    for (size_t i = 0; i < b->parameter_count; i++) {
        if (b->parameters[i] == SQL_UNKNOWN || (b->parameters[i] == SQL_NONE && !o->is_part)) {
            b->parameters[i] = SQL_TEXT;
        }
    }
    /* Long lists of windows or of WITH make a plan deep without nesting in the text. */
    if (b->program->plan_count > SQL_LIMIT_PLAN_NODES) {
        sql_fail(b->context, SQLSTATE_STATEMENT_TOO_COMPLEX,
                 "the plan of the statement has more than %d steps", SQL_LIMIT_PLAN_NODES);
    }
    return result;
}

/* Resets the binder and binds the statement into a new program. Returns whether the query rounds
 * its time values to microseconds. */
static bool bind_by_rules(struct sql_binder *b, const struct sql_statement *statement,
                          const struct sql_bind_options *options, struct sql_rules rules)
{
    static const struct sql_bind_options defaults = {0};
    struct sql_arena *a = b->arena;
    struct sql_program *p = sql_take(a, sizeof *p);
    *p = (struct sql_program){
        .arena = a, .explain = statement->explain, .analyze = statement->analyze};
    p->explain_flags = statement->explain_flags;
    p->may_define = options != NULL && options->may_define;
    p->wants_history = options != NULL && options->wants_history;
    *b = (struct sql_binder){
        .context = a->context, .arena = a, .program = p, .top = statement->select, .rules = rules};
    struct sql_result result = bind_statement(b, statement, options != NULL ? options : &defaults);
    p->root = result.plan;
    p->outputs = result.columns;
    return sql_round_time_literals(b);
}

static void optimize(struct sql_program *p, const struct sql_bind_options *options)
{
    struct io *io = p->analyze ? p->arena->context->settings->io : NULL;
    uint64_t start_us = io != NULL ? io_monotonic_us(io) : 0;
    struct sql_statistics guesses = {.arena = p->arena};
    p->statistics = options != NULL && options->statistics != NULL ? options->statistics : &guesses;
    p->count_matches = sql_count_matches;
    sql_optimize(p);
    p->statistics = NULL;
    p->planning_us = io != NULL ? io_monotonic_us(io) - start_us : 0;
}

static const struct sql_column *plan_column_of(const struct sql_program *p)
{
    static const struct sql_column text = {"QUERY PLAN", SQL_TEXT, -1};
    static const struct sql_column json = {"QUERY PLAN", SQL_JSON, -1};
    return (p->explain_flags & SQL_EXPLAIN_JSON) != 0 ? &json : &text;
}

static const struct sql_query *bind_query(struct sql_arena *a,
                                          const struct sql_statement *statement,
                                          const struct sql_bind_options *options)
{
    struct sql_context *c = a->context;
    struct sql_binder b = {.arena = a};
    struct sql_rules rules = {0};
    bool rounds_times = bind_by_rules(&b, statement, options, rules);
    if (rounds_times && b.has_casts_to_round && !sql_failed(c)) {
        rules.rounds_casts = true;
        rounds_times = bind_by_rules(&b, statement, options, rules);
    }
    struct sql_program *p = b.program;
    const struct sql_origin *origins = p->explain ? NULL : sql_origins_find(p);
    sql_use_state_views(p);
    optimize(p, options);
    sql_plan_check(p, b.parameters, b.parameter_count);
    struct sql_column *columns = sql_new(a, p->outputs.count, sizeof *columns);
    for (uint32_t i = 0; i < p->outputs.count; i++) {
        const struct sql_expr *column = p->outputs.items[i];
        columns[i] = (struct sql_column){sql_info(p, column)->name, column->type, column->modifier};
    }
    struct sql_query *query = sql_take(a, sizeof *query);
    *query = (struct sql_query){
        .columns = p->explain ? plan_column_of(p) : columns,
        .origins = origins,
        .column_count = p->explain ? 1 : p->outputs.count,
        .parameter_types = b.parameters,
        .parameter_count = b.parameter_count,
        .reads_tables = p->tables.count > 0 || p->reads_catalog,
        .is_volatile = p->is_volatile,
        .depends_on_order = p->depends_on_order,
        .locks_rows = p->locks_rows,
        .defines = p->defines,
        .rounds_times = rounds_times,
        .program = p,
    };
    p->arena = NULL;
    return sql_failed(a->context) ? NULL : query;
}

struct binding {
    struct sql_arena *arena;
    const struct sql_statement *statement;
    const struct sql_bind_options *options;
    const struct sql_query *query;
};

static void run_binding(void *argument)
{
    struct binding *job = argument;
    job->query = bind_query(job->arena, job->statement, job->options);
}

const struct sql_query *sql_bind(struct sql_arena *a, const struct sql_statement *statement,
                                 const struct sql_bind_options *options)
{
    struct binding job = {a, statement, options, NULL};
    return sql_guard_run(a->context, run_binding, &job) ? job.query : NULL;
}

bool sql_query_reads_replacing(const struct sql_query *query)
{
    for (uint32_t i = 0; i < query->program->tables.count; i++) {
        const struct table *t = query->program->tables.items[i];
        if (table_traits(t)->replaces_duplicates) {
            return true;
        }
    }
    return false;
}

bool sql_query_is_current(const struct sql_query *query, const struct catalog *catalog)
{
    for (uint32_t i = 0; i < query->program->tables.count; i++) {
        const struct table *bound = query->program->tables.items[i];
        struct table *now = NULL;
        if (catalog_find(catalog, bytes_str(bound->database), bytes_str(bound->name), &now, NULL) !=
                ERR_OK ||
            now->id != bound->id || now->version != bound->version) {
            return false;
        }
    }
    return true;
}

const struct catalog *sql_view_catalog(const struct tsdb_view *view)
{
    return view->version->catalog;
}

struct sql_cursor {
    struct sql_run run;
    struct sql_operator *root;
    struct sql_vector *vectors;
    struct sql_rows plan_lines; /* output lines of EXPLAIN */
    size_t lines_sent;
};

static void round_parameters(struct sql_run *run, const struct sql_query *query)
{
    struct sql_datum *rounded = sql_new(&run->arena, query->parameter_count, sizeof *rounded);
    for (size_t i = 0; i < query->parameter_count; i++) {
        rounded[i] = run->parameters[i];
        sql_round_to_microseconds(&run->arena, query->parameter_types[i], &rounded[i]);
    }
    run->parameters = rounded;
}

struct sql_cursor *sql_cursor_open(struct sql_context *c, const struct sql_query *query,
                                   struct tsdb_view *view, const struct sql_datum *parameters)
{
    struct sql_cursor *cursor = mem_zalloc(sizeof *cursor);
    c->view = view;
    sql_run_init(&cursor->run, c, query->program, view, parameters);
    if (query->rounds_times && parameters != NULL) {
        round_parameters(&cursor->run, query);
    }
    cursor->vectors = sql_new(&cursor->run.arena, query->column_count, sizeof *cursor->vectors);
    cursor->root = sql_operator_open(&cursor->run, query->program->root);
    cursor->root->wanted = SIZE_MAX;
    if (query->reads_tables &&
        (view == NULL || !sql_query_is_current(query, sql_view_catalog(view)))) {
        sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
                 "a table has changed since the statement was prepared");
    }
    return cursor;
}

static bool next_plan_lines(struct sql_cursor *cursor, struct sql_batch *out)
{
    static const enum sql_type text = SQL_TEXT;
    struct sql_rows *lines = &cursor->plan_lines;
    if (lines->columns == NULL) {
        struct io *io = cursor->run.context->settings->io;
        uint64_t start_us = io != NULL ? io_monotonic_us(io) : 0;
        size_t count = cursor->run.program->analyze ? 1 : 0;
        if ((cursor->run.program->explain_flags & SQL_EXPLAIN_NO_TIMES) == 0) {
            cursor->run.clock = io;
        }
        while (count > 0) {
            count = sql_pull(cursor->root);
        }
        sql_rows_init(lines, cursor->run.context, &text, 1);
        sql_explain(&cursor->run, io != NULL ? io_monotonic_us(io) - start_us : 0, lines);
    }
    cursor->vectors[0] = sql_rows_vector(lines, 0, cursor->lines_sent);
    *out = (struct sql_batch){sql_batch_size(lines->count - cursor->lines_sent), cursor->vectors};
    cursor->lines_sent += out->row_count;
    return out->row_count > 0 && !sql_failed(cursor->run.context);
}

static bool next_batch(struct sql_cursor *cursor, struct sql_batch *out)
{
    const struct sql_program *p = cursor->run.program;
    if (p->explain) {
        return next_plan_lines(cursor, out);
    }
    *out = (struct sql_batch){sql_pull(cursor->root), cursor->vectors};
    for (uint32_t i = 0; i < p->outputs.count; i++) {
        cursor->vectors[i] = cursor->run.columns[sql_expr_at(p->outputs, i)->id];
    }
    return out->row_count > 0;
}

struct fetching {
    struct sql_cursor *cursor;
    struct sql_batch *batch;
    bool found;
};

static void run_fetching(void *argument)
{
    struct fetching *job = argument;
    job->found = next_batch(job->cursor, job->batch);
}

bool sql_cursor_next(struct sql_cursor *cursor, struct sql_batch *out)
{
    struct sql_context *c = cursor->run.context;
    struct fetching job = {cursor, out, false};
    /* After an error the operators may have been interrupted midway, so they must not run again.
     * They can only be closed. */
    if (sql_failed(c) || !sql_guard_run(c, run_fetching, &job)) {
        *out = (struct sql_batch){0, cursor->vectors};
    }
    return job.found;
}

struct sql_run *sql_cursor_run(struct sql_cursor *cursor)
{
    return &cursor->run;
}

void sql_cursor_supply(struct sql_cursor *cursor, struct sql_batch rows)
{
    cursor->run.supplied = rows.columns;
    cursor->run.supplied_count = rows.row_count;
}

void sql_cursor_expect(struct sql_cursor *cursor, size_t count)
{
    if (!cursor->run.program->explain) {
        cursor->root->wanted = count;
    }
}

void sql_cursor_close(struct sql_cursor *cursor)
{
    if (cursor == NULL) {
        return;
    }
    sql_operator_close(cursor->root);
    const struct sql_program *program = cursor->run.program;
    for (uint32_t i = 0; i < program->site_count + program->plan_count; i++) {
        const struct sql_site *site = &cursor->run.states[i].site;
        if (site->release != NULL) {
            site->release(site->cache);
        }
    }
    sql_rows_deinit(&cursor->plan_lines);
    sql_arena_deinit(&cursor->run.arena);
    mem_free(cursor);
}
