/* SPDX-License-Identifier: Apache-2.0 */
/* Computes the normal form in two passes. The first may add comparisons, whose casts the second
 * makes explicit. Binding the result of the first pass also verifies that it has the same columns
 * as the original. */
#include "sql/normal/sql_normal_form.h"

#include <stdlib.h>

#include "sql/catalog/sql_class.h"
#include "sql/core/sql_guard.h"
#include "sql/normal/normalizer.h"

struct pass {
    struct sql_normalizer normalizer;
    struct sql_program program;
    struct sql_binder binder;
};

/* 'home' is the relation whose stored text is being bound, or NULL if the user wrote the text. */
static void begin_pass(struct pass *p, struct sql_parser parser, const char *database,
                       const struct table *home)
{
    struct sql_arena *a = parser.arena;
    *p = (struct pass){.normalizer = {.parser = parser, .notes.arena = a, .database = database},
                       .program.arena = a};
    p->binder = (struct sql_binder){.context = a->context,
                                    .arena = a,
                                    .program = &p->program,
                                    .parameters = sql_new(a, 1, sizeof *p->binder.parameters),
                                    .home = home,
                                    .notes = &p->normalizer.notes,
                                    .view_count = 1};
}

static struct sql_parser parser_of(struct sql_arena *a, const char *text)
{
    struct sql_parser p;
    sql_parser_init(&p, a, bytes_str(text));
    p.keeps_with_order = true;
    return p;
}

/* --- queries --- */

struct job {
    struct sql_arena *arena;
    struct sql_parser parser;
    const char *database;
    /* The view whose stored query is normalized; NULL: the user wrote the text. */
    const struct table *view;
    struct sql_list names;
    struct sql_renaming renaming;
    struct sql_normal_query *out;
};

static int compare_dependencies(const void *a, const void *b)
{
    const struct dependency *x = *(const struct dependency *const *)a;
    const struct dependency *y = *(const struct dependency *const *)b;
    if (x->relation_id != y->relation_id) {
        return x->relation_id < y->relation_id ? -1 : 1;
    }
    return strcmp(x->field != NULL ? x->field : "", y->field != NULL ? y->field : "");
}

static void set_dependencies(struct sql_arena *a, struct sql_list all, struct sql_normal_query *out)
{
    out->dependencies = sql_new(a, all.count, sizeof *out->dependencies);
    if (all.count > 0) {
        qsort((void *)all.items, all.count, sizeof *all.items, compare_dependencies);
    }
    for (uint32_t i = 0; i < all.count; i++) {
        if (i == 0 || compare_dependencies((void *)&all.items[i - 1], (void *)&all.items[i]) != 0) {
            out->dependencies[out->dependency_count++] = *(struct dependency *)all.items[i];
        }
    }
}

static void set_columns(const struct job *job, const struct sql_program *p, struct sql_list columns)
{
    const struct sql_renaming *r = &job->renaming;
    bool renames_own = job->view != NULL && r->relation == job->view && r->field != NULL;
    struct sql_column *out = sql_new(job->arena, columns.count, sizeof *out);
    for (uint32_t i = 0; i < columns.count; i++) {
        const struct sql_expr *e = columns.items[i];
        const char *name = i < job->names.count ? job->names.items[i] : sql_info(p, e)->name;
        if (renames_own && strcmp(name, r->field) == 0) {
            name = r->name;
        }
        out[i] = (struct sql_column){name, e->type, e->modifier};
    }
    job->out->columns = out;
    job->out->column_count = columns.count;
    if (job->names.count > columns.count) {
        sql_fail(job->arena->context, SQLSTATE_SYNTAX_ERROR,
                 "CREATE VIEW specifies more column names than columns");
    }
}

static void run_pass(void *argument)
{
    const struct job *job = argument;
    struct sql_context *c = job->arena->context;
    struct pass p;
    *job->out = (struct sql_normal_query){0};
    begin_pass(&p, job->parser, job->database, job->view);
    p.normalizer.renaming = job->renaming;
    struct sql_select *select = sql_parse_select(&p.normalizer.parser);
    p.binder.top = select;
    struct sql_result result = sql_bind_select(&p.binder, NULL, select);
    result = sql_coerce_result(&p.binder, result, NULL, SQL_CAST_IMPLICIT);
    if (p.program.plan_count > SQL_LIMIT_PLAN_NODES) {
        sql_fail(c, SQLSTATE_STATEMENT_TOO_COMPLEX, "the plan of the view has more than %d steps",
                 SQL_LIMIT_PLAN_NODES);
    }
    set_columns(job, &p.program, result.columns);
    if (!sql_failed(c)) {
        sql_normal_select(&p.normalizer, select, true);
    }
    if (sql_failed(c)) {
        return;
    }
    sql_normal_relabel(&p.normalizer, select, job->out->columns, job->out->column_count);
    struct buf text = {0};
    sql_print_select(select, (struct sql_print_style){0}, &text);
    job->out->text = sql_keep_buf(job->arena, &text);
    job->out->tables = p.program.tables;
    set_dependencies(job->arena, p.normalizer.dependencies, job->out);
}

static bool run_job(struct job *job)
{
    struct sql_context *c = job->arena->context;
    return !sql_failed(c) && sql_guard_run(c, run_pass, job) && !sql_failed(c);
}

static bool has_same_columns(const struct sql_normal_query *a, const struct sql_normal_query *b)
{
    bool same = a->column_count == b->column_count;
    for (size_t i = 0; same && i < a->column_count; i++) {
        same = a->columns[i].type == b->columns[i].type &&
               strcmp(a->columns[i].name, b->columns[i].name) == 0;
    }
    return same;
}

/* Whether the normal form caused the error. The user's text has already been bound, so a syntax or
 * access error can only come from its normal form. */
static bool is_error_of_form(const struct sql_context *c)
{
    return sqlstate_is(c->error.state, SQLSTATE_CLASS_SYNTAX_OR_ACCESS_RULE);
}

static bool refuse_form(struct sql_context *c)
{
    struct sql_error cause = c->error;
    c->error = (struct sql_error){0};
    sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
             "this query is not supported in a view, because it has no unambiguous form%s%.250s",
             cause.message[0] != 0 ? ": " : "", cause.message);
    sql_hint(c, "Give all columns of its subqueries different names.");
    return false;
}

bool sql_normal_query_of(struct sql_arena *a, struct sql_parser at, const char *database,
                         struct sql_list names, struct sql_normal_query *out)
{
    struct sql_context *c = a->context;
    struct sql_normal_query first;
    at.arena = a;
    if (!run_job(&(struct job){a, at, database, .names = names, .out = &first})) {
        return false;
    }
    struct table view = {.declared = {.kind = TABLE_VIEW,
                                      .dependencies = first.dependencies,
                                      .dependency_count = first.dependency_count}};
    memcpy(view.database, database, strnlen(database, sizeof view.database - 1));
    if (run_job(&(struct job){a, parser_of(a, first.text), database, &view, .out = out})) {
        return has_same_columns(&first, out) || refuse_form(c);
    }
    c->error.position = 0;
    return is_error_of_form(c) && refuse_form(c);
}

bool sql_normal_query_renamed(struct sql_arena *a, const struct table *view,
                              struct sql_renaming renaming, struct sql_normal_query *out)
{
    struct job job = {
        a,         parser_of(a, view->declared.query), view->database, view, .renaming = renaming,
        .out = out};
    if (!run_job(&job)) {
        a->context->error.position = 0;
    }
    return !sql_failed(a->context);
}

/* --- the expressions of a table --- */

struct sql_scope sql_normal_scope(struct sql_binder *b, const struct table *t,
                                  const char *qualifier)
{
    struct sql_scope scope = {0};
    for (struct stored_index i = {0}; i.in_storage < table_field_count(t); i.in_storage++) {
        if (table_field_is_hidden(t, i)) {
            continue;
        }
        struct sql_column c = sql_stored_attribute(t, i).column;
        struct sql_reference *reference = sql_new(b->arena, 1, sizeof *reference);
        reference->column = c.name;
        struct sql_name *name = sql_take(b->arena, sizeof *name);
        *name = (struct sql_name){.table = qualifier,
                                  .name = c.name,
                                  .value = sql_column_new(b->program, c.name, c.type),
                                  .reference = reference};
        sql_list_add(b->arena, &scope.names, name);
    }
    return scope;
}

/* Runs one normalization pass on *text and replaces it with the result. Returns the expression's
 * type. */
static enum sql_type pass_expression(struct sql_arena *a, const struct table *t, const char **text)
{
    static const struct sql_select no_query = {0};
    struct pass p;
    begin_pass(&p, parser_of(a, *text), t->database, t);
    p.binder.top = &no_query;
    struct sql_node *node = sql_parse_expression(&p.normalizer.parser);
    struct sql_scope scope = sql_normal_scope(&p.binder, t, NULL);
    enum sql_type type = sql_bind_clause(&p.binder, &scope, node, "a definition")->type;
    node = sql_normal_node(&p.normalizer, node);
    if (sql_failed(a->context)) {
        return SQL_NONE;
    }
    struct buf printed = {0};
    sql_print_node(node, (struct sql_print_style){0}, &printed);
    *text = sql_keep_buf(a, &printed);
    return type;
}

enum sql_type sql_normal_print_expression(struct sql_arena *a, const struct table *t,
                                          const char *text, struct sql_print_style style,
                                          struct buf *out)
{
    struct sql_context *c = a->context;
    if (sql_failed(c)) {
        return SQL_NONE;
    }
    struct sql_arena scratch = {.context = c};
    const char *normal = text;
    pass_expression(&scratch, t, &normal);
    enum sql_type type = pass_expression(&scratch, t, &normal);
    sql_reprint_expressions(&scratch, normal, style, out);
    sql_arena_deinit(&scratch);
    if (is_error_of_form(c) || sqlstate_is(c->error.state, SQLSTATE_FEATURE_NOT_SUPPORTED) ||
        sqlstate_is(c->error.state, SQLSTATE_STATEMENT_TOO_COMPLEX)) {
        c->error = (struct sql_error){0};
        buf_put_bytes(out, bytes_str(text));
    }
    return type;
}
