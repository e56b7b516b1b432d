/* SPDX-License-Identifier: Apache-2.0 */
/* DECLARE, FETCH, MOVE and CLOSE. A cursor is a named portal, and only moves forward. A cursor
 * WITH HOLD keeps its snapshot, and does not copy its rows. */
#include "sql/core/client_behaviour.h"
#include "sql/session/session_state.h"

struct cursor_statement {
    const char *name; /* NULL for CLOSE ALL */
    bool binary;
    bool held;
    struct sql_parsed query;
    uint64_t count;
};

static void *parse_declare(struct sql_parser *p)
{
    struct cursor_statement *t = sql_new(p->arena, 1, sizeof *t);
    t->name = sql_parse_name(p);
    t->binary = sql_accept(p, "binary");
    if (!sql_accept(p, "insensitive")) {
        (void)sql_accept(p, "asensitive");
    }
    if (!sql_accept(p, "no scroll") && sql_at(p, "scroll")) {
        sql_unsupported(p, "a cursor that scrolls backward");
    }
    sql_expect(p, "cursor");
    t->held = !sql_accept(p, "without hold") && sql_accept(p, "with hold");
    sql_expect(p, "for");
    if (sql_at(p, "explain")) {
        sql_syntax_error(p);
    }
    t->query = (struct sql_parsed){.kind = &sql_query_kind, .tree = sql_parse_query(p)};
    return t;
}

/* Binds the query only to infer the parameter types. The cursor gets its own plan and read view. */
static void bind_declare(struct sql_binding *b)
{
    const struct cursor_statement *t = b->tree;
    sql_binding_statement(b, t->query.tree, NULL, 0);
    b->needs_view = false;
}

static void open_cursor(struct sql_execution *x, struct sql_prepared *p)
{
    const struct cursor_statement *t = x->tree;
    struct sql_portal *cursor = sql_portal_new(x->session, p);
    for (size_t i = 0; i < p->parameter_count; i++) {
        cursor->parameters[i] = x->parameters[i];
        if (!x->parameters[i].null) {
            cursor->parameters[i].value =
                sql_copy(&cursor->arena, p->parameter_types[i], x->parameters[i].value);
        }
    }
    cursor->held = t->held;
    if (!sql_portal_start(cursor) || !sql_portal_add(x->session, cursor, t->name)) {
        x->context->error = cursor->context.error;
        sql_portal_free(cursor);
    } else if (t->binary) {
        bool *binary = sql_take(&cursor->arena, cursor->shape.column_count);
        cursor->shape.binary = memset(binary, 1, cursor->shape.column_count);
    }
}

static void run_declare(struct sql_execution *x)
{
    const struct cursor_statement *t = x->tree;
    const struct sql_prepared *outer = sql_portal_of(x)->prepared;
    if (!t->held && sql_transaction_status(x->transaction) == 'I' &&
        outer->script->statements.count == 1) {
        sql_fail(x->context, SQLSTATE_NO_ACTIVE_SQL_TRANSACTION,
                 "DECLARE CURSOR can only be used in transaction blocks");
        sql_hint(x->context, "Run BEGIN first, or declare the cursor WITH HOLD.");
        return;
    }
    struct sql_prepared *p =
        sql_prepared_new(outer->script, &t->query, outer->parameter_types, outer->parameter_count);
    if (sql_prepared_bind(x->session, x->context, p, NULL)) {
        open_cursor(x, p);
    }
    sql_prepared_unref(p);
}

static void *parse_fetch(struct sql_parser *p)
{
    static const char *const backward[] = {"prior",    "first",    "last", "absolute",
                                           "relative", "backward", "-",    "0"};
    struct cursor_statement *t = sql_new(p->arena, 1, sizeof *t);
    if (!sql_accept(p, "forward")) {
        (void)sql_accept(p, "next");
    }
    for (size_t i = 0; i < SQL_COUNT(backward); i++) {
        if (p->token.kind != SQL_TOKEN_QUOTED && strcmp(p->token.text, backward[i]) == 0) {
            sql_unsupported(p, "moving a cursor other than forward");
        }
    }
    t->count = p->token.kind == SQL_TOKEN_NUMBER ? (uint64_t)sql_parse_integer(p) : 1;
    if (sql_accept(p, "all")) {
        t->count = UINT64_MAX;
    }
    if (!sql_accept(p, "from")) {
        (void)sql_accept(p, "in");
    }
    t->name = sql_parse_name(p);
    return t;
}

static struct sql_portal *need_cursor(struct sql_session *s, struct sql_context *c,
                                      const char *name)
{
    struct sql_portal *cursor = sql_portal_find(s, name);
    if (cursor == NULL) {
        sql_fail(c, SQLSTATE_INVALID_CURSOR_NAME, "cursor \"%s\" does not exist", name);
    }
    return cursor;
}

/* Finds a cursor, and fails unless it holds a query. The extended protocol can open a portal for
 * any statement, so a FETCH could otherwise fetch from itself. */
static struct sql_portal *need_query_cursor(struct sql_session *s, struct sql_context *c,
                                            const char *name)
{
    struct sql_portal *cursor = need_cursor(s, c, name);
    if (cursor != NULL &&
        (cursor->prepared->parsed == NULL || cursor->prepared->parsed->kind != &sql_query_kind)) {
        sql_fail(c, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                 "portal \"%s\" does not hold a query", name);
        return NULL;
    }
    return cursor;
}

static void bind_fetch(struct sql_binding *b)
{
    const struct cursor_statement *t = b->tree;
    const struct sql_portal *cursor = need_query_cursor(b->session, b->arena->context, t->name);
    if (cursor != NULL) {
        sql_binding_copy_columns(b, &cursor->bound->binding);
    }
}

struct fetch {
    struct sql_execution *x;
    uint64_t serial; /* identifies the cursor, which may be closed while the FETCH is suspended */
    uint64_t left;
};

static bool next_rows(void *source, size_t wanted, struct sql_batch *out)
{
    struct fetch *f = source;
    const struct cursor_statement *t = f->x->tree;
    struct sql_portal *cursor = sql_portal_find(f->x->session, t->name);
    if (cursor == NULL || cursor->serial != f->serial) {
        return sql_fail(f->x->context, SQLSTATE_INVALID_CURSOR_NAME, "cursor \"%s\" does not exist",
                        t->name);
    }
    bool more = f->left > 0 && sql_portal_pull(cursor, wanted < f->left ? wanted : f->left, out);
    f->left -= more ? out->row_count : 0;
    return sql_portal_pass_error(cursor, f->x->context) && more;
}

static void run_fetch(struct sql_execution *x)
{
    const struct cursor_statement *t = x->tree;
    struct sql_portal *portal = sql_portal_of(x);
    struct sql_portal *cursor = need_query_cursor(x->session, x->context, t->name);
    if (cursor == NULL || !sql_session_confirm_rights(x->session, x->context, true)) {
        return;
    }
    if (cursor->state == SQL_PORTAL_READY) {
        sql_portal_start(cursor);
    }
    /* In the extended protocol, the Bind message chooses the formats. */
    if (portal->name == NULL && cursor->shape.binary != NULL) {
        size_t count = cursor->shape.column_count;
        portal->shape.binary = memcpy(sql_take(x->arena, count), cursor->shape.binary, count);
    }
    x->context->all_digits =
        client_sign_has(CLIENT_SIGN_CURSOR, t->name, CLIENT_FETCHES_ALL_DIGITS);
    struct fetch *f = sql_take(x->arena, sizeof *f);
    *f = (struct fetch){x, cursor->serial, t->count};
    x->source = f;
    x->next = sql_portal_pass_error(cursor, x->context) ? next_rows : NULL;
}

static void run_move(struct sql_execution *x)
{
    struct sql_batch batch = {0};
    run_fetch(x);
    while (x->next != NULL && next_rows(x->source, SQL_LIMIT_BATCH_ROWS, &batch)) {
        x->row_count += batch.row_count;
    }
}

static void *parse_close(struct sql_parser *p)
{
    struct cursor_statement *t = sql_new(p->arena, 1, sizeof *t);
    t->name = sql_accept(p, "all") ? NULL : sql_parse_name(p);
    return t;
}

static void run_close(struct sql_execution *x)
{
    const struct cursor_statement *t = x->tree;
    if (t->name == NULL) {
        x->tag = "CLOSE CURSOR ALL";
        sql_portal_close_all(x->session);
        return;
    }
    struct sql_portal *cursor = need_cursor(x->session, x->context, t->name);
    if (cursor != NULL) {
        cursor->closed = true;
    }
}

static const struct sql_statement_kind kinds[] = {
    {"declare", "DECLARE CURSOR", 0, parse_declare, bind_declare, run_declare},
    {"fetch", "FETCH", SQL_STATEMENT_COUNTS | SQL_STATEMENT_REBINDS, parse_fetch, bind_fetch,
     run_fetch},
    {"move", "MOVE", SQL_STATEMENT_COUNTS, parse_fetch, NULL, run_move},
    {"close", "CLOSE CURSOR", 0, parse_close, NULL, run_close},
};
const struct sql_statement_set sql_cursor_statements = {kinds, SQL_COUNT(kinds)};
