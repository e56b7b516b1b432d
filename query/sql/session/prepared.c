/* SPDX-License-Identifier: Apache-2.0 */
/* Parsed texts, prepared statements, and the binding that keeps their plans current. */
#include "base/check.h"
#include "base/mem.h"
#include "sql/access/rights_table.h"
#include "sql/session/session_state.h"
#include "tsdb/catalog/catalog.h"

struct sql_script *sql_script_parse(struct sql_session *s, struct sql_context *c, struct bytes text)
{
    struct sql_script *script = mem_zalloc(sizeof *script);
    script->references = 1;
    sql_context_init(&script->context, &s->settings, NULL);
    script->arena.context = &script->context;
    /* An oversized text is not copied, because the parser rejects it without reading it. */
    script->text = text.size <= SQL_LIMIT_STATEMENT_SIZE
                       ? bytes_of(sql_string(&script->arena, text), text.size)
                       : text;
    if (!sql_parse_statements(&script->arena, script->text, &script->statements)) {
        c->error = script->context.error;
        sql_script_unref(script);
        return NULL;
    }
    return script;
}

void sql_script_unref(struct sql_script *script)
{
    if (--script->references == 0) {
        sql_arena_deinit(&script->arena);
        sql_context_deinit(&script->context);
        mem_free(script);
    }
}

void sql_bound_unref(struct sql_bound *bound)
{
    if (bound != NULL && --bound->references == 0) {
        sql_arena_deinit(&bound->arena);
        sql_context_deinit(&bound->context);
        catalog_unref(bound->catalog);
        mem_free(bound);
    }
}

static void set_parameter_types(struct sql_prepared *p, const enum sql_type *types, size_t count)
{
    if (count == 0) {
        return;
    }
    enum sql_type *copy = mem_dup(types, count * sizeof *types);
    mem_free(p->parameter_types);
    p->parameter_types = copy;
    p->parameter_count = count;
    p->parameter_oids = mem_resize(p->parameter_oids, count * sizeof *p->parameter_oids);
    for (size_t i = 0; i < count; i++) {
        p->parameter_oids[i] = copy[i] != SQL_NONE ? sql_type_oid(copy[i]) : 0;
    }
}

struct sql_prepared *sql_prepared_new(struct sql_script *script, const struct sql_parsed *parsed,
                                      const enum sql_type *types, size_t type_count)
{
    struct sql_prepared *p = mem_alloc(sizeof *p);
    *p = (struct sql_prepared){.references = 1, .script = script, .parsed = parsed};
    script->references++;
    set_parameter_types(p, types, type_count);
    return p;
}

void sql_prepared_unref(struct sql_prepared *p)
{
    if (--p->references == 0) {
        sql_bound_unref(p->bound);
        sql_script_unref(p->script);
        mem_free(p->parameter_types);
        mem_free(p->parameter_oids);
        mem_free(p->name);
        mem_free(p->normalized);
        mem_free(p);
    }
}

const struct sql_query *sql_binding_query(struct sql_binding *b, struct sql_select *select,
                                          const struct sql_column *targets, size_t target_count)
{
    struct sql_statement *statement = sql_new(b->arena, 1, sizeof *statement);
    statement->select = select;
    return sql_binding_statement(b, statement, targets, target_count);
}

const struct sql_query *sql_binding_statement(struct sql_binding *b,
                                              const struct sql_statement *statement,
                                              const struct sql_column *targets, size_t target_count)
{
    struct sql_bind_options options = {.parameter_types = b->parameter_types,
                                       .parameter_count = b->parameter_count,
                                       .targets = targets,
                                       .target_count = target_count,
                                       .may_define = b->may_define,
                                       .wants_history = true,
                                       .is_part = b->is_part,
                                       .outer_with = b->outer_with};
    if (b->session != NULL) {
        options.statistics = b->session->statistics;
    }
    const struct sql_query *query =
        sql_failed(b->arena->context) ? NULL : sql_bind(b->arena, statement, &options);
    if (query != NULL) {
        b->parameter_types = query->parameter_types;
        b->parameter_count = query->parameter_count;
        b->needs_view |= query->reads_tables;
        b->reads_replacing |= sql_query_reads_replacing(query);
        b->has_nanoseconds |= !query->rounds_times;
        if (b->first_query == NULL) {
            b->first_query = query;
        }
    }
    return query;
}

void sql_binding_copy_columns(struct sql_binding *b, const struct sql_binding *from)
{
    const struct sql_column *columns = from->columns;
    size_t count = from->column_count;
    if (columns == NULL) {
        return;
    }
    if (from->origins != NULL) {
        size_t size = count * sizeof *from->origins;
        b->origins = memcpy(sql_take(b->arena, size), from->origins, size);
    }
    struct sql_column *copy = sql_new(b->arena, count, sizeof *copy);
    for (size_t i = 0; i < count; i++) {
        copy[i] = columns[i];
        copy[i].name = sql_string(b->arena, bytes_str(columns[i].name));
    }
    b->columns = copy;
    b->column_count = count;
}

/* Binds 'p' to 'catalog', taking over the caller's reference to it. 'view' may be NULL. A binding
 * error is left in the result's context. */
static struct sql_bound *bind_to(struct sql_session *s, const struct sql_prepared *p,
                                 struct catalog *catalog, const struct tsdb_view *view)
{
    struct sql_bound *bound = mem_zalloc(sizeof *bound);
    bound->references = 1;
    bound->catalog = catalog;
    bound->epoch = s->epoch;
    sql_context_init(&bound->context, &s->settings, catalog);
    bound->arena.context = &bound->context;
    struct sql_binding *b = &bound->binding;
    *b = (struct sql_binding){.session = s,
                              .arena = &bound->arena,
                              .parameter_types = p->parameter_types,
                              .parameter_count = p->parameter_count};
    if (p->parsed != NULL && p->parsed->kind->bind != NULL) {
        bound->context.target_rights = sql_rule_of_statement(p->parsed->kind->words)->target_rights;
        b->tree = p->parsed->tree;
        bound->statistics = (struct sql_statistics){.view = (struct tsdb_view *)(uintptr_t)view,
                                                    .samples = &s->samples,
                                                    .arena = &bound->arena};
        struct sql_statistics *outer = s->statistics;
        s->statistics = &bound->statistics;
        p->parsed->kind->bind(b);
        s->statistics = outer;
        bound->statistics.view = NULL;
        if (outer == NULL) {
            sql_samples_trim(&s->samples, SQL_SAMPLES_SIZE_MAX);
        }
    }
    return bound;
}

static bool same_result(const struct sql_binding *a, const struct sql_binding *b)
{
    bool same = a->column_count == b->column_count;
    for (size_t i = 0; same && i < a->column_count; i++) {
        same = a->columns[i].type == b->columns[i].type &&
               strcmp(a->columns[i].name, b->columns[i].name) == 0;
    }
    return same;
}

/* Makes 'bound' the plan of 'p', unless binding failed or the result type changed. Takes ownership
 * of 'bound'. */
static bool install(struct sql_context *c, struct sql_prepared *p, struct sql_bound *bound)
{
    if (sql_failed(&bound->context)) {
        c->error = bound->context.error;
    } else if (p->described && p->bound != NULL &&
               !same_result(&p->bound->binding, &bound->binding)) {
        sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED, "cached plan must not change result type");
        sql_set_cause(c, SQL_CAUSE_RESULT_CHANGED);
        sql_hint(c, "A table has changed. Prepare the statement again.");
    }
    if (sql_failed(c)) {
        sql_bound_unref(bound);
        return false;
    }
    if (p->bound == NULL || !p->described) {
        size_t count = bound->binding.parameter_count;
        enum sql_type *types = sql_new(&bound->arena, count, sizeof *types);
        for (size_t i = 0; i < count; i++) {
            enum sql_type type = bound->binding.parameter_types[i];
            types[i] = type != SQL_NONE && type != SQL_UNKNOWN ? type : SQL_TEXT;
        }
        set_parameter_types(p, types, count);
    }
    sql_bound_unref(p->bound);
    p->bound = bound;
    return true;
}

/* Whether the error may come from a catalog or rights that lack a change made through another node. */
static bool may_be_outdated(const struct sql_error *error)
{
    return sqlstate_is(error->state, SQLSTATE_CLASS_SYNTAX_OR_ACCESS_RULE);
}

bool sql_prepared_bind(struct sql_session *s, struct sql_context *c, struct sql_prepared *p,
                       const struct tsdb_view *view)
{
    sql_note_statement(p->parsed);
    sql_session_follow_rights(s);
    struct catalog *catalog = view != NULL
                                  ? catalog_ref((struct catalog *)(uintptr_t)sql_view_catalog(view))
                                  : sql_transaction_catalog(s->transaction);
    bool rebinds = p->parsed != NULL && (p->parsed->kind->flags & SQL_STATEMENT_REBINDS) != 0;
    if (p->bound != NULL && p->bound->catalog == catalog && p->bound->epoch == s->epoch &&
        !rebinds && (view == NULL || !sql_statistics_are_stale(&p->bound->statistics, view))) {
        catalog_unref(catalog);
        return true;
    }
    struct sql_bound *bound = bind_to(s, p, catalog, view);
    if (view == NULL && may_be_outdated(&bound->context.error)) {
        if (!sql_session_catch_up(s, c, s->stale_reads) ||
            !sql_transaction_refresh(s->transaction, c)) {
            sql_bound_unref(bound);
            return false;
        }
        struct catalog *newer = sql_transaction_catalog(s->transaction);
        if (newer == catalog && bound->epoch == s->epoch) {
            catalog_unref(newer);
        } else {
            sql_bound_unref(bound);
            bound = bind_to(s, p, newer, NULL);
        }
    }
    return install(c, p, bound);
}

static struct sql_prepared *unlink_named(struct sql_session *s, const char *name)
{
    for (struct sql_prepared **at = &s->prepared; *at != NULL; at = &(*at)->next) {
        struct sql_prepared *p = *at;
        if (name == NULL || strcmp(p->name, name) == 0) {
            *at = p->next;
            return p;
        }
    }
    return NULL;
}

struct sql_prepared *sql_prepared_find(struct sql_session *s, struct sql_context *c,
                                       const char *name)
{
    struct sql_prepared *p = unlink_named(s, name);
    if (p != NULL) {
        p->next = s->prepared;
        s->prepared = p;
    } else if (c != NULL && name[0] == 0) {
        sql_fail(c, SQLSTATE_INVALID_SQL_STATEMENT_NAME,
                 "unnamed prepared statement does not exist");
    } else if (c != NULL) {
        sql_fail(c, SQLSTATE_INVALID_SQL_STATEMENT_NAME,
                 "prepared statement \"%.255s\" does not exist", name);
    }
    return p;
}

bool sql_prepared_add(struct sql_session *s, struct sql_context *c, const char *name,
                      struct sql_prepared *p)
{
    CHECK(p->name == NULL);
    if (strlen(name) > SQL_LIMIT_NAME_SIZE) {
        return sql_fail(c, SQLSTATE_NAME_TOO_LONG, "a name may have at most %d bytes",
                        SQL_LIMIT_NAME_SIZE);
    }
    if (sql_prepared_find(s, NULL, name) != NULL) {
        return sql_fail(c, SQLSTATE_DUPLICATE_PREPARED_STATEMENT,
                        "prepared statement \"%s\" already exists", name);
    }
    if (s->prepared_count == SQL_SESSION_STATEMENTS_MAX) {
        sql_fail(c, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                 "a session may have at most %d prepared statements", SQL_SESSION_STATEMENTS_MAX);
        sql_hint(c, "Close the statements that are no longer needed, or use DEALLOCATE.");
        return false;
    }
    p->name = mem_strdup(name);
    p->described = true;
    p->references++;
    p->next = s->prepared;
    s->prepared = p;
    s->prepared_count++;
    return true;
}

void sql_prepared_remove(struct sql_session *s, const char *name)
{
    struct sql_prepared *p = NULL;
    while ((p = unlink_named(s, name)) != NULL) {
        s->prepared_count--;
        sql_prepared_unref(p);
    }
}
