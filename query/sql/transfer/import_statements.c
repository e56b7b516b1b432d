/* SPDX-License-Identifier: Apache-2.0 */
/* Parses and runs the statements of meta.sql. The file is untrusted, so it may only create objects
 * and change those that it has created. */
#include "csv/value_text.h"
#include "sql/access/rights_table.h"
#include "sql/access/sql_rights.h"
#include "sql/statements/definitions.h"
#include "sql/transaction/sql_relations.h"
#include "sql/transfer/import_state.h"

enum { ATTEMPTS_MAX = 5 };

/* --- parsing --- */

/* Skips, with a notice, the statements that KWDB exports in its own dialect or for objects that
 * Tidemark lacks. */
static bool skip_statement(const struct importer *im, struct sql_parser *p)
{
    static const char *const skipped[] = {"grant", "use", "comment on", "create index"};
    for (size_t i = 0; i < (im->is_own_export ? 2 : SQL_COUNT(skipped)); i++) {
        if (sql_at(p, skipped[i])) {
            sql_session_notice(im->x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                               EXPORT_META_NAME ": skipping a statement that begins with \"%s\"",
                               skipped[i]);
            while (p->token.kind != SQL_TOKEN_END && !sql_at(p, ";")) {
                sql_advance(p);
            }
            return true;
        }
    }
    return false;
}

/* SELECT setval('name', value, is_called). The name is quoted as an identifier inside the string. */
static void parse_setval(struct sql_parser *p, struct import_statement *s)
{
    struct sql_parser name;
    sql_parser_init(&name, p->arena, bytes_str(sql_parse_string(p)));
    s->relation = sql_parse_label(&name);
    sql_expect(p, ",");
    struct buf number = {0};
    buf_printf(&number, "%s", sql_accept(p, "-") ? "-" : "");
    buf_printf(&number, "%s", sql_advance(p).text);
    if (!value_text_int64(buf_bytes(&number), &s->counter.value) ||
        name.token.kind != SQL_TOKEN_END) {
        sql_fail_at(p->arena->context, s->position, SQLSTATE_SYNTAX_ERROR,
                    "setval() needs the name of a sequence and a whole number");
    }
    buf_deinit(&number);
    s->counter.is_used = !sql_accept(p, ", false");
    if (s->counter.is_used) {
        (void)sql_accept(p, ", true");
    }
    sql_expect(p, ")");
}

/* ALTER DATABASE name SET setting = 'value'. It is meant for the database that the import creates,
 * whatever its name. */
static void parse_setting(struct sql_parser *p, struct import_statement *s)
{
    sql_parse_label(p);
    sql_expect(p, "set");
    s->setting.name = sql_parse_label(p);
    sql_expect(p, "=");
    s->setting.value = sql_parse_string(p);
}

static bool is_created(const struct importer *im, const char *name)
{
    for (uint32_t i = im->statements.count; i-- > 0;) {
        const struct import_statement *s = im->statements.items[i];
        if ((s->role == IMPORT_CREATES_TABLE || s->role == IMPORT_CREATES_RELATION) &&
            !s->may_exist && strcmp(s->relation, name) == 0) {
            return true;
        }
    }
    return false;
}

/* Sets the statement's role by looking ahead with 'p', a copy of the parser. Returns false if an
 * import must not run the statement. */
static bool classify(const struct importer *im, struct sql_parser p, struct import_statement *s)
{
    if (sql_at(&p, "create database") || sql_at(&p, "create ts database")) {
        s->role = IMPORT_CREATES_DATABASE;
        return true;
    }
    if (sql_at(&p, "create table")) {
        s->role = IMPORT_CREATES_TABLE;
        return true;
    }
    if (sql_at(&p, "create alert") || sql_at(&p, "create rules") ||
        sql_at(&p, "create continuous query")) {
        s->role = IMPORT_CREATES_RULES;
        return true;
    }
    s->has_buckets = sql_accept(&p, "create materialized view");
    if (s->has_buckets || sql_accept(&p, "create sequence") || sql_accept(&p, "create view")) {
        s->role = IMPORT_CREATES_RELATION;
        s->may_exist = sql_accept(&p, "if not exists");
        s->relation = sql_parse_label(&p);
        return !sql_at(&p, ".");
    }
    if (sql_accept(&p, "alter table")) {
        s->role = IMPORT_ADDS_CONSTRAINT;
        s->relation = sql_parse_label(&p);
        s->constraint = sql_accept(&p, "add constraint") ? sql_parse_label(&p) : NULL;
        return s->constraint != NULL && is_created(im, s->relation);
    }
    s->role = sql_at(&p, "comment on") ? IMPORT_COMMENTS : IMPORT_DESCRIBES;
    if (sql_accept(&p, "alter sequence")) {
        return is_created(im, sql_parse_label(&p)) && sql_at(&p, "owned by");
    }
    return sql_at(&p, "create index") || sql_at(&p, "create unique index") ||
           sql_at(&p, "comment on");
}

void import_parse_statements(struct importer *im)
{
    struct sql_arena *a = im->x->arena;
    struct sql_parser p;
    sql_parser_init(&p, a, im->definitions);
    while (p.token.kind != SQL_TOKEN_END && !sql_failed(a->context)) {
        if (sql_accept(&p, ";") || skip_statement(im, &p)) {
            continue;
        }
        struct import_statement *s = sql_new(a, 1, sizeof *s);
        s->position = p.token.position;
        if (sql_accept(&p, "select setval (")) {
            s->role = IMPORT_SETS_SEQUENCE;
            parse_setval(&p, s);
        } else if (sql_accept(&p, "alter database")) {
            s->role = IMPORT_SETS_DATABASE;
            parse_setting(&p, s);
        } else if (classify(im, p, s)) {
            s->parsed = sql_parse_statement(&p);
        } else {
            sql_fail_at(a->context, s->position, SQLSTATE_SYNTAX_ERROR,
                        "an import runs only the kinds of statements that an export writes");
        }
        if (s->parsed != NULL && s->role == IMPORT_CREATES_TABLE) {
            s->relation = sql_create_table_names(a, s->parsed->tree, &(struct sql_list){0});
        }
        if (!sql_failed(a->context)) {
            sql_list_add(a, &im->statements, s);
        }
    }
}

/* --- running --- */

/* Applies a setval() from meta.sql. A sequence that other tables may use is only moved forward. */
static void set_sequence(struct importer *im, const struct import_statement *s)
{
    struct sql_execution *x = im->x;
    struct sql_context *c = x->context;
    struct table *t = NULL;
    if (catalog_find(c->catalog, bytes_str(im->database), bytes_str(s->relation), &t, NULL) !=
            ERR_OK ||
        !table_is_sequence(t)) {
        if (im->creates) {
            sql_fail(c, SQLSTATE_UNDEFINED_TABLE, "sequence \"%s\" does not exist", s->relation);
        }
        return;
    }
    const struct sequence_options *o = &t->declared.sequence;
    const struct table *owner =
        t->declared.dependency_count > 0
            ? catalog_relation(c->catalog, t->declared.dependencies[0].relation_id)
            : NULL;
    if (s->counter.value < o->minimum || s->counter.value > o->maximum) {
        sql_fail(c, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                 "the value is out of bounds for sequence \"%s\"", t->name);
    } else if (im->creates && is_created(im, owner != NULL ? owner->name : t->name)) {
        (void)sql_sequence_set(x->transaction, c, t, s->counter, false);
    } else {
        (void)import_sequence_pass(x, t, s->counter.value);
    }
}

void import_execute(struct sql_execution *x, const struct sql_parsed *parsed)
{
    struct sql_context *c = x->context;
    const struct sql_statement_kind *kind = parsed->kind;
    const struct sql_rule *rule = sql_rule_of_statement(kind->words);
    struct sql_binding b = {.session = x->session, .arena = x->arena, .tree = parsed->tree};
    c->target_rights = rule->target_rights;
    if (sql_rule_check(c, rule) && kind->bind != NULL) {
        kind->bind(&b);
    }
    x->tree = b.tree;
    x->plan = b.plan;
    x->tag = kind->tag;
    if (!sql_failed(c)) {
        kind->run(x);
    }
}

static void attempt(struct importer *im, const struct import_statement *s)
{
    struct sql_execution *x = im->x;
    struct sql_context *c = x->context;
    if (sql_execution_newest_catalog(x, false) == NULL) {
        return;
    }
    if (s->role == IMPORT_SETS_SEQUENCE) {
        set_sequence(im, s);
    } else if (s->role == IMPORT_CREATES_DATABASE) {
        if (sql_need_admin(c, "create databases")) {
            sql_create_database_as(x, s->parsed != NULL ? s->parsed->tree : NULL, im->database);
        }
    } else if (s->role == IMPORT_SETS_DATABASE) {
        sql_set_database_setting(x, im->database, s->setting);
    } else if (s->role == IMPORT_CREATES_TABLE) {
        sql_create_table_in(x, s->parsed->tree, im->database);
    } else {
        import_execute(x, s->parsed);
    }
}

/* Only 40001 is retried. A leader change causes it, because the locks are lost. */
bool import_may_repeat(struct sql_execution *x, unsigned attempt)
{
    if (attempt == ATTEMPTS_MAX ||
        !sqlstate_is(x->context->error.state, SQLSTATE_SERIALIZATION_FAILURE)) {
        return false;
    }
    sql_transaction_fail(x->transaction);
    x->context->error = (struct sql_error){0};
    return true;
}

/* Runs and commits one statement. A database or plain time-series table is created before the
 * commit. Losing the locks afterwards is therefore ignored, since a retry would find the name
 * taken. */
static bool commit_statement(struct importer *im, const struct import_statement *s)
{
    struct sql_execution *x = im->x;
    struct sql_context *c = x->context;
    bool is_done = false;
    sql_transaction_begin_statement(x->transaction, x);
    do {
        attempt(im, s);
        is_done = !sql_failed(c) && s->role <= IMPORT_CREATES_TABLE &&
                  sql_transaction_size(x->transaction) == 0;
    } while (!is_done && sql_transaction_end_attempt(x->transaction));
    if (!sql_failed(c)) {
        (void)sql_transaction_finish(x->transaction, c);
    }
    sql_transaction_end_statement(x->transaction);
    if (is_done && sqlstate_is(c->error.state, SQLSTATE_SERIALIZATION_FAILURE)) {
        c->error = (struct sql_error){0};
    }
    return !sql_failed(c);
}

/* Each statement gets its own context, so that the catalog versions that it used are released when
 * it ends. */
bool import_run_statement(struct importer *im, const struct import_statement *s)
{
    struct sql_execution *x = im->x;
    const struct sql_execution outer = *x;
    struct sql_settings settings = *outer.context->settings;
    struct sql_context c;
    settings.database = im->database;
    settings.temporary_place.takes_new_tables = false;
    sql_context_init(&c, &settings, NULL);
    c.target_rights = ACCESS_DEFINE;
    struct sql_arena arena = {.context = &c};
    x->context = &c;
    x->arena = &arena;
    unsigned attempts = 1;
    while (!commit_statement(im, s) && import_may_repeat(x, attempts)) {
        attempts++;
    }
    *x = outer;
    x->context->error = c.error;
    if (sql_failed(&c) && c.error.position == 0 && s->role > IMPORT_CREATES_TABLE) {
        x->context->error.position = s->position;
    }
    sql_arena_deinit(&arena);
    sql_context_deinit(&c);
    return !sql_failed(x->context);
}
