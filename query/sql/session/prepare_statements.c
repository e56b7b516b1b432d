/* SPDX-License-Identifier: Apache-2.0 */
/* PREPARE, EXECUTE and DEALLOCATE. They share one namespace of prepared statements with the
 * extended protocol. */
#include "sql/session/session_state.h"
#include "sql/session/with_statement.h"
#include "sql/types/sql_skipped_times.h"

struct prepare {
    const char *name; /* NULL for DEALLOCATE ALL */
    enum sql_type *types;
    size_t type_count;
    const struct sql_parsed *statement;
    struct sql_list arguments; /* struct sql_node */
};

static void parse_types(struct sql_parser *p, struct prepare *t)
{
    struct sql_list names = {0};
    do {
        uint32_t position = p->token.position;
        struct sql_type_name *name = sql_take(p->arena, sizeof *name);
        *name = sql_parse_type(p);
        if (name->type == SQL_NONE) {
            sql_fail_at(p->arena->context, position, SQLSTATE_UNDEFINED_OBJECT,
                        "type \"%s\" does not exist", name->name);
        }
        sql_list_add(p->arena, &names, name);
    } while (names.count < SQL_LIMIT_PARAMETERS && sql_accept(p, ","));
    sql_expect(p, ")");
    t->type_count = names.count;
    t->types = sql_new(p->arena, names.count, sizeof *t->types);
    for (uint32_t i = 0; i < names.count; i++) {
        const struct sql_type_name *name = names.items[i];
        t->types[i] = name->type != SQL_UNKNOWN ? name->type : SQL_NONE;
    }
}

static void *parse_prepare(struct sql_parser *p)
{
    struct prepare *t = sql_new(p->arena, 1, sizeof *t);
    t->name = sql_parse_name(p);
    if (sql_accept(p, "(")) {
        parse_types(p, t);
    }
    sql_expect(p, "as");
    if (sql_at_query(p) || sql_at_change(p)) {
        t->statement = sql_parse_statement(p);
    } else {
        sql_syntax_error(p);
    }
    if (t->statement != NULL && t->statement->kind == &sql_select_into_kind) {
        sql_fail(p->arena->context, SQLSTATE_SYNTAX_ERROR, "SELECT ... INTO is not allowed here");
    }
    return t;
}

static void run_prepare(struct sql_execution *x)
{
    const struct prepare *t = x->tree;
    struct sql_prepared *p =
        sql_prepared_new(sql_portal_of(x)->prepared->script, t->statement, t->types, t->type_count);
    if (sql_prepared_bind(x->session, x->context, p, NULL)) {
        sql_prepared_add(x->session, x->context, t->name, p);
    }
    sql_prepared_unref(p);
}

static void *parse_execute(struct sql_parser *p)
{
    struct prepare *t = sql_new(p->arena, 1, sizeof *t);
    t->name = sql_parse_name(p);
    if (sql_accept(p, "(")) {
        t->arguments = sql_parse_expressions(p);
        sql_expect(p, ")");
    }
    return t;
}

/* Returns the named statement with an up-to-date plan, or NULL. Rejects kinds such as EXECUTE,
 * which the extended protocol can prepare and which could then run themselves. */
static struct sql_prepared *find_current(struct sql_session *s, struct sql_context *c,
                                         const char *name)
{
    struct sql_prepared *p = sql_prepared_find(s, c, name);
    if (p != NULL && (p->parsed == NULL || (p->parsed->kind->flags & SQL_STATEMENT_REBINDS) != 0)) {
        sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
                 "EXECUTE of this kind of statement is not supported");
        return NULL;
    }
    if (p != NULL && !sql_prepared_bind(s, c, p, NULL)) {
        c->error.position = 0; /* the position refers to the prepared statement's text */
        return NULL;
    }
    return p;
}

/* The plan of an EXECUTE is a query that evaluates its arguments, if it has any. */
static void bind_execute(struct sql_binding *b)
{
    const struct prepare *t = b->tree;
    const struct sql_prepared *p = find_current(b->session, b->arena->context, t->name);
    if (p == NULL) {
        return;
    }
    sql_binding_copy_columns(b, &p->bound->binding);
    struct sql_column *targets = sql_new(b->arena, p->parameter_count, sizeof *targets);
    for (size_t i = 0; i < p->parameter_count; i++) {
        targets[i] = (struct sql_column){"parameter", p->parameter_types[i], -1};
    }
    const struct sql_query *query =
        t->arguments.count > 0 ? sql_binding_query(b, sql_select_of(b->arena, t->arguments),
                                                   targets, p->parameter_count)
                               : NULL;
    b->plan = query;
    if ((query != NULL ? query->column_count : 0) != p->parameter_count) {
        sql_fail(b->arena->context, SQLSTATE_SYNTAX_ERROR,
                 "wrong number of parameters for prepared statement \"%s\": expected %zu", t->name,
                 p->parameter_count);
    }
}

static void evaluate_arguments(struct sql_execution *x, struct sql_portal *inner)
{
    const struct sql_query *query = x->plan;
    struct sql_cursor *cursor = sql_cursor_open(x->context, query, x->view, x->parameters);
    struct sql_batch batch;
    if (!sql_cursor_next(cursor, &batch) || batch.row_count != 1) {
        sql_fail(x->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
                 "the parameters of EXECUTE must be single values");
    }
    for (size_t i = 0; i < query->column_count && !sql_failed(x->context); i++) {
        enum sql_type type = inner->prepared->parameter_types[i];
        struct sql_datum *datum = &inner->parameters[i];
        *datum = sql_datum_at(batch.columns[i], 0);
        if (query->columns[i].type != type) {
            sql_fail(x->context, SQLSTATE_DATATYPE_MISMATCH,
                     "parameter $%zu of type %s cannot be coerced to %s", i + 1,
                     sql_type_name(query->columns[i].type), sql_type_name(type));
        } else if (!datum->null) {
            datum->value = sql_copy(&inner->arena, type, datum->value);
        }
    }
    sql_cursor_close(cursor);
}

struct execution {
    struct sql_context *outer;
    struct sql_portal *inner;
};

static bool next_rows(void *source, size_t wanted, struct sql_batch *out)
{
    struct execution *e = source;
    bool more = sql_portal_pull(e->inner, wanted, out);
    return sql_portal_pass_error(e->inner, e->outer) && more;
}

static void close_inner(void *source)
{
    sql_portal_free(((struct execution *)source)->inner);
}

static void run_execute(struct sql_execution *x)
{
    const struct prepare *t = x->tree;
    struct sql_prepared *p = find_current(x->session, x->context, t->name);
    if (p == NULL) {
        return;
    }
    struct execution *e = sql_take(x->arena, sizeof *e);
    *e = (struct execution){x->context, sql_portal_new(x->session, p)};
    x->source = e;
    x->next = next_rows;
    x->close = close_inner;
    if (x->plan != NULL) {
        evaluate_arguments(x, e->inner);
        sql_skipped_times_pass_on(x->context, &e->inner->context);
    }
    if (!sql_failed(x->context)) {
        sql_portal_start(e->inner);
        sql_portal_pass_error(e->inner, x->context);
        x->tag = e->inner->execution.tag;
        x->row_count = e->inner->execution.row_count;
        sql_portal_of(x)->counts = e->inner->counts;
    }
}

static void *parse_deallocate(struct sql_parser *p)
{
    struct prepare *t = sql_new(p->arena, 1, sizeof *t);
    sql_accept(p, "prepare");
    t->name = sql_accept(p, "all") ? NULL : sql_parse_name(p);
    return t;
}

static void run_deallocate(struct sql_execution *x)
{
    const struct prepare *t = x->tree;
    if (t->name == NULL) {
        x->tag = "DEALLOCATE ALL";
    }
    if (t->name == NULL || sql_prepared_find(x->session, x->context, t->name) != NULL) {
        sql_prepared_remove(x->session, t->name);
    }
}

static const struct sql_statement_kind kinds[] = {
    {"prepare", "PREPARE", 0, parse_prepare, NULL, run_prepare},
    {"execute", "EXECUTE", SQL_STATEMENT_REBINDS, parse_execute, bind_execute, run_execute},
    {"deallocate", "DEALLOCATE", 0, parse_deallocate, NULL, run_deallocate},
};
const struct sql_statement_set sql_prepare_statements = {kinds, SQL_COUNT(kinds)};
