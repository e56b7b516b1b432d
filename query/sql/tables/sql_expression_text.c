/* SPDX-License-Identifier: Apache-2.0 */
/* Converts defaults, checks and index expressions to their stored text, and rewrites that text when
 * a column or sequence is renamed. */
#include "sql/tables/sql_expression_text.h"

#include <inttypes.h>

#include "sql/catalog/sql_class.h"
#include "sql/catalog/sql_temporary_names.h"
#include "sql/core/sql_guard.h"
#include "sql/normal/normalizer.h"
#include "sql/parser/grammar.h"
#include "sql/planner/push_down.h"
#include "sql/tables/table_changes.h"

struct sql_fragment sql_parse_fragment(struct sql_parser *p)
{
    uint32_t start = p->token.position - 1;
    struct sql_node *node = sql_parse_expression(p);
    if (!sql_failed(p->arena->context) && p->previous_end - start > TABLE_DECLARATIONS_SIZE_MAX) {
        sql_fail_at(p->arena->context, start + 1, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                    "an expression in DDL may have at most %d KiB",
                    TABLE_DECLARATIONS_SIZE_MAX / LIMIT_KIB);
    }
    return (struct sql_fragment){node, bytes_of(p->text.data, p->previous_end), start};
}

struct sql_fragment sql_fragment_of(struct sql_arena *a, const char *text)
{
    if (text == NULL) {
        return (struct sql_fragment){0};
    }
    struct sql_parser p;
    sql_parser_init(&p, a, bytes_str(text));
    return sql_parse_fragment(&p);
}

bool sql_fragment_is_null(struct sql_fragment f)
{
    const struct sql_node *n = f.node;
    while (n != NULL && n->kind == SQL_NODE_CAST) {
        n = n->args.items[0];
    }
    return n == NULL || n->kind == SQL_NODE_NULL;
}

/* --- the names and literals of an expression --- */

struct leaf {
    struct sql_node *node;
    const struct sql_type_name *cast; /* the explicit cast applied to 'node', or NULL */
};

/* A private copy of a syntax tree, which can be changed in place. */
struct rewrite {
    struct sql_parser parser;
    struct sql_node *root;
    struct sql_list leaves;
    const struct sql_node *refused; /* the first subquery, parameter or star */
};

static void collect(struct rewrite *w, struct sql_node *n, const struct sql_type_name *cast)
{
    if (n->kind == SQL_NODE_NAME || n->kind == SQL_NODE_STRING) {
        struct leaf *leaf = sql_take(w->parser.arena, sizeof *leaf);
        *leaf = (struct leaf){.node = n, .cast = cast};
        sql_list_add(w->parser.arena, &w->leaves, leaf);
    } else if (sql_node_has_query(n) || n->kind == SQL_NODE_PARAMETER || n->kind == SQL_NODE_STAR) {
        if (w->refused == NULL) {
            w->refused = n;
        }
    } else {
        for (uint32_t i = 0; i < n->args.count; i++) {
            collect(w, n->args.items[i], n->kind == SQL_NODE_CAST ? n->type : NULL);
        }
    }
}

static struct rewrite begin_rewrite(struct sql_arena *a, struct sql_fragment f)
{
    struct rewrite w = {.parser = {.arena = a, .text = f.text}};
    w.parser.token = sql_lex(a, f.text, f.start);
    w.root = sql_parse_expression(&w.parser);
    collect(&w, w.root, NULL);
    return w;
}

static const char *print(const struct rewrite *w)
{
    struct buf text = {0};
    if (!sql_failed(w->parser.arena->context)) {
        bool is_operator =
            w->root->kind >= SQL_NODE_OPERATOR && w->root->kind <= SQL_NODE_QUANTIFIED;
        buf_printf(&text, "%s", is_operator ? "(" : "");
        sql_print_node(w->root, (struct sql_print_style){.pretty = true}, &text);
        buf_printf(&text, "%s", is_operator ? ")" : "");
    }
    return sql_keep_buf(w->parser.arena, &text);
}

const char *sql_fragment_rename(struct sql_arena *a, struct sql_fragment f, const char *from,
                                const char *to)
{
    struct rewrite w = begin_rewrite(a, f);
    for (uint32_t i = 0; i < w.leaves.count; i++) {
        struct sql_node *n = ((struct leaf *)w.leaves.items[i])->node;
        if (n->kind == SQL_NODE_NAME && strcmp(n->text, from) == 0) {
            *n = *sql_normal_column(&(struct sql_normalizer){.parser = w.parser},
                                    &(struct sql_reference){.column = to});
        }
    }
    return print(&w);
}

const char *sql_default_with_sequence(struct sql_arena *a, const char *text, const char *sequence)
{
    struct rewrite w = begin_rewrite(a, sql_fragment_of(a, text));
    for (uint32_t i = 0; i < w.leaves.count; i++) {
        struct leaf *leaf = w.leaves.items[i];
        if (leaf->cast != NULL && leaf->cast->type == SQL_REGCLASS) {
            leaf->node->text = sequence;
        }
    }
    return print(&w);
}

static const char *name_text(struct sql_arena *a, const char *name, bool in_public)
{
    struct buf text = {0};
    buf_printf(&text, "%s", in_public ? "public." : "");
    sql_quote_name(bytes_str(name), &text);
    return sql_keep_buf(a, &text);
}

const char *sql_sequence_text(struct sql_arena *a, const struct table *t,
                              const struct table *sequence)
{
    bool may_be_hidden =
        table_is_temporary(t) || sql_virtual_find("pg_catalog", sequence->name) != NULL;
    return name_text(a, sequence->name, may_be_hidden && !table_is_temporary(sequence));
}

struct sql_fragment sql_fragment_of_default(struct sql_arena *a, const struct declared_field *field,
                                            const char *database)
{
    const struct table *sequence = field->default_text != NULL && field->sequence_id != 0
                                       ? catalog_relation(a->context->catalog, field->sequence_id)
                                       : NULL;
    if (sequence == NULL) {
        return sql_fragment_of(a, field->default_text);
    }
    bool is_foreign = !table_is_temporary(sequence) && !database_is_temporary(database) &&
                      strcmp(sequence->database, database) != 0;
    const char *name = is_foreign ? name_text(a, sequence->name, true)
                                  : sql_printf(a, "%" PRId64, (int64_t)sql_relation_oid(sequence));
    return sql_fragment_of(a, sql_default_with_sequence(a, field->default_text, name));
}

/* --- storing --- */

static const char *const clauses[] = {
    [SQL_USE_DEFAULT] = "DEFAULT expressions",     [SQL_USE_CHECK] = "check constraints",
    [SQL_USE_INDEX] = "index expressions",         [SQL_USE_PREDICATE] = "index predicates",
    [SQL_USE_TRANSFORM] = "transform expressions",
};

struct storing {
    struct sql_arena *results;
    /* The session's settings, with the table's database as the current one. */
    struct sql_settings settings;
    struct sql_context context;
    struct sql_arena arena;
    const struct table *table;
    enum sql_expression_use use;
    enum sql_type wanted;
    struct sql_fragment fragment;
    struct rewrite rewrite;
    struct sql_normalizer normalizer;
    struct sql_stored_expression *out;
};

static void refuse_forms(struct storing *s)
{
    const struct sql_node *n = s->rewrite.refused;
    if (n != NULL && n->kind == SQL_NODE_PARAMETER) {
        sql_fail_at(&s->context, n->position, SQLSTATE_UNDEFINED_PARAMETER,
                    "there is no parameter $%s", n->text);
    } else if (n != NULL) {
        sql_fail_at(&s->context, n->position, SQLSTATE_FEATURE_NOT_SUPPORTED, "cannot use %s in %s",
                    sql_node_has_query(n) ? "a subquery" : "a whole row", clauses[s->use]);
    }
    for (uint32_t i = 0; s->use == SQL_USE_DEFAULT && i < s->rewrite.leaves.count; i++) {
        n = ((const struct leaf *)s->rewrite.leaves.items[i])->node;
        if (n->kind == SQL_NODE_NAME) {
            sql_fail_at(&s->context, n->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "cannot use column reference in DEFAULT expression");
        }
    }
}

static void bind_fragment(struct storing *s)
{
    struct sql_program program = {.arena = &s->arena};
    struct sql_binder b = {.context = &s->context,
                           .arena = &s->arena,
                           .program = &program,
                           .notes = &s->normalizer.notes};
    struct sql_scope scope = sql_normal_scope(&b, s->table, s->table->name);
    struct sql_expr *e = sql_bind_clause(&b, &scope, s->rewrite.root, clauses[s->use]);
    s->out->type = e->type;
    s->out->is_volatile = program.is_volatile;
    s->out->is_immutable = !b.has_mutable_constant && sql_expr_is_immutable(&s->arena, e);
    if (s->use == SQL_USE_CHECK || s->use == SQL_USE_PREDICATE) {
        sql_require(&b, e, SQL_BOOL, s->use == SQL_USE_CHECK ? "CHECK" : "WHERE");
    } else if (e->type == SQL_UNKNOWN && s->wanted != SQL_NONE) {
        sql_coerce(&b, e, s->wanted, SQL_CAST_ASSIGNMENT);
    }
}

static void store_name(struct storing *s, const struct leaf *leaf)
{
    struct stored_index index;
    const char *name = leaf->node->text;
    if (!table_edit_find_field(s->table, name, &index)) {
        sql_fail_at(&s->context, leaf->node->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "cannot use a whole row in %s", clauses[s->use]);
    }
    if (!sql_names_have(s->out->fields, name)) {
        sql_names_add(s->results, &s->out->fields, name);
    }
}

/* Returns the stored name of a regclass literal. Only a single sequence in a default is allowed,
 * because no other reference is tracked through renames and drops. */
static const char *store_relation(struct storing *s, const struct sql_expr *value)
{
    const struct table *t = NULL;
    if (value->type == SQL_REGCLASS && value->constant.value.integer > SQL_OID_FIRST_TABLE) {
        t = catalog_relation(s->context.catalog,
                             (uint64_t)value->constant.value.integer - SQL_OID_FIRST_TABLE);
    }
    if (t != NULL && table_is_temporary(t) && !table_is_temporary(s->table)) {
        (void)sql_refuse_temporary(&s->context, t, "be used by a permanent table");
    }
    if (s->use != SQL_USE_DEFAULT || t == NULL || !table_is_sequence(t) ||
        (strcmp(t->database, s->table->database) != 0 && !table_is_temporary(s->table)) ||
        (s->out->sequence_id != 0 && s->out->sequence_id != table_relation_id(t))) {
        sql_fail_at(&s->context, value->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "naming this relation in %s is not supported", clauses[s->use]);
        sql_hint(&s->context, "A default may name one sequence of its own database.");
        return "";
    }
    s->out->sequence_id = table_relation_id(t);
    return sql_sequence_text(&s->arena, s->table, t);
}

static void store_literal(struct storing *s, const struct leaf *leaf)
{
    struct sql_note *note = sql_note_of(&s->normalizer.notes, leaf->node);
    const struct sql_expr *value = note->converted;
    /* A literal that is used as several types stays as written, so its meaning depends on each
     * session's settings. */
    s->out->is_immutable &= !note->has_several_types;
    if (value != NULL &&
        (value->type == SQL_REGCLASS || value->type == SQL_ARRAY_OF(SQL_REGCLASS))) {
        leaf->node->text = store_relation(s, value);
    }
}

static void store(void *argument)
{
    struct storing *s = argument;
    s->rewrite = begin_rewrite(&s->arena, s->fragment);
    s->normalizer = (struct sql_normalizer){
        .parser = s->rewrite.parser, .notes.arena = &s->arena, .is_of_table = true};
    refuse_forms(s);
    bind_fragment(s);
    for (uint32_t i = 0; i < s->rewrite.leaves.count && sql_continue(&s->context); i++) {
        const struct leaf *leaf = s->rewrite.leaves.items[i];
        (leaf->node->kind == SQL_NODE_NAME ? store_name : store_literal)(s, leaf);
    }
    s->rewrite.root = sql_normal_node(&s->normalizer, s->rewrite.root);
    s->out->text = print(&s->rewrite);
}

bool sql_expression_store(struct sql_arena *a, const struct table *t, enum sql_expression_use use,
                          struct sql_fragment f, enum sql_type wanted,
                          struct sql_stored_expression *out)
{
    *out = (struct sql_stored_expression){0};
    if (sql_failed(a->context)) {
        return false;
    }
    struct storing s = {.results = a,
                        .settings = *a->context->settings,
                        .table = t,
                        .use = use,
                        .wanted = wanted,
                        .fragment = f,
                        .out = out};
    s.settings.database = table_is_temporary(t) ? s.settings.database : t->database;
    sql_context_init(&s.context, &s.settings, a->context->catalog);
    s.arena.context = &s.context;
    if (sql_guard_run(&s.context, store, &s) && !sql_failed(&s.context)) {
        out->text = sql_string(a, bytes_str(out->text));
    } else {
        a->context->error = s.context.error;
    }
    sql_arena_deinit(&s.arena);
    sql_context_deinit(&s.context);
    return !sql_failed(a->context);
}
