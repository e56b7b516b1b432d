/* SPDX-License-Identifier: Apache-2.0 */
/* CREATE INDEX, ALTER INDEX and REINDEX.
 *
 * Lookups use an index of plain columns in an ordinary table. Any other index is only recorded,
 * unless it is unique. A unique index may have a condition (changes/keys/index_condition.h). One with
 * an expression is refused, because nothing would enforce it. */
#include "sql/binder/binder.h"
#include "sql/hypertables/hypertables.h"
#include "sql/transaction/definition_locks.h"

struct index_statement {
    struct sql_table_name name; /* for CREATE INDEX, the name of the table */
    bool tolerant;              /* IF EXISTS or IF NOT EXISTS */
    bool is_concurrent;
    struct index_clause index;
    const char *name_new; /* the new name in RENAME TO */
    /* The target of REINDEX; SQL_RELATION_ANY: a schema or a database. */
    enum sql_relation_kind kind;
};

/* --- syntax --- */

static const char *parse_method(struct sql_parser *p)
{
    static const char *const methods[] = {"btree", "hash", "gin", "gist", "spgist", "brin"};
    uint32_t position = p->token.position;
    const char *name = sql_parse_label(p);
    for (size_t i = 0; i < SQL_COUNT(methods); i++) {
        if (strcmp(name, methods[i]) == 0) {
            return name;
        }
    }
    sql_fail_at(p->arena->context, position, SQLSTATE_UNDEFINED_OBJECT,
                "access method \"%s\" does not exist", name);
    return name;
}

static const char *parse_operator_class(struct sql_parser *p)
{
    static const char suffix[] = "_ops";
    struct sql_table_name name = sql_parse_table_name(p);
    size_t size = strspn(name.name, "abcdefghijklmnopqrstuvwxyz0123456789_");
    if (name.name[size] != 0 || size < sizeof suffix || name.name[0] <= '9' ||
        strcmp(name.name + size - strlen(suffix), suffix) != 0) {
        sql_fail_at(p->arena->context, name.position, SQLSTATE_UNDEFINED_OBJECT,
                    "operator class \"%s\" does not exist", name.name);
    }
    return name.name;
}

static struct index_element *parse_element(struct sql_parser *p)
{
    struct index_element *e = sql_new(p->arena, 1, sizeof *e);
    e->value = sql_parse_fragment(p);
    if (sql_at_name(p) && !sql_at(p, "nulls first") && !sql_at(p, "nulls last")) {
        e->operator_class = parse_operator_class(p);
    }
    e->descending = !sql_accept(p, "asc") && sql_accept(p, "desc");
    e->nulls_first =
        sql_accept(p, "nulls first") || (!sql_accept(p, "nulls last") && e->descending);
    return e;
}

void parse_index(struct sql_parser *p, struct index_clause *index)
{
    index->method = sql_accept(p, "using") ? parse_method(p) : "btree";
    sql_expect(p, "(");
    do {
        sql_list_add(p->arena, &index->elements, parse_element(p));
    } while (sql_accept(p, ","));
    sql_expect(p, ")");
    index->has_included = sql_accept(p, "include");
    if (index->has_included) {
        sql_parse_names(p);
    }
    parse_nulls_distinct(p);
    if (sql_accept(p, "with")) {
        parse_storage_options(p, NULL, NULL);
    }
    parse_tablespace(p);
    if (sql_accept(p, "where")) {
        index->predicate = sql_parse_fragment(p);
    }
}

/* --- stored texts --- */

static const struct index_element *element_at(const struct index_clause *index, size_t i)
{
    return index->elements.items[i];
}

static bool is_column(const struct index_element *e)
{
    return e->value.node->kind == SQL_NODE_NAME;
}

/* Returns the stored text of an index, or NULL if it is a plain list of columns. 'values' holds the
 * text of each element. */
static const char *print_index(struct sql_arena *a, const struct index_clause *index,
                               struct sql_list values, const char *predicate)
{
    bool is_plain = strcmp(index->method, "btree") == 0 && predicate == NULL;
    struct buf text = {0};
    buf_printf(&text, "USING %s (", index->method);
    for (uint32_t i = 0; i < values.count; i++) {
        const struct index_element *e = element_at(index, i);
        bool is_bare = is_column(e) ||
                       (e->value.node->kind == SQL_NODE_CALL && sql_name_at(values, i)[0] != '(');
        buf_printf(&text, is_bare ? "%s%s" : "%s(%s)", i > 0 ? ", " : "", sql_name_at(values, i));
        if (e->operator_class != NULL) {
            buf_printf(&text, " %s", e->operator_class);
        }
        buf_printf(&text, "%s", e->descending ? " DESC" : "");
        if (e->nulls_first != e->descending) {
            buf_printf(&text, " NULLS %s", e->nulls_first ? "FIRST" : "LAST");
        }
        is_plain &= is_column(e) && e->operator_class == NULL && !e->descending && !e->nulls_first;
    }
    buf_printf(&text, ")%s%s", predicate != NULL ? " WHERE " : "",
               predicate != NULL ? predicate : "");
    const char *kept = sql_keep_buf(a, &text);
    return is_plain ? NULL : kept;
}

struct index_clause *index_clause_of(struct sql_arena *a, const struct constraint *k)
{
    struct buf text = {0};
    for (size_t i = 0; k->text == NULL && i < k->field_count; i++) {
        buf_put_u8(&text, i == 0 ? '(' : ',');
        sql_quote_name(bytes_str(k->fields[i]), &text);
    }
    buf_printf(&text, "%s", k->text != NULL ? k->text : ")");
    struct index_clause *index = sql_new(a, 1, sizeof *index);
    struct sql_parser p;
    sql_parser_init(&p, a, bytes_str(sql_keep_buf(a, &text)));
    parse_index(&p, index);
    index->is_unique = constraint_is_unique(k);
    return index;
}

const char *index_text_renamed(struct sql_arena *a, const struct constraint *k, const char *from,
                               const char *to)
{
    const struct index_clause *index = index_clause_of(a, k);
    struct sql_list values = {0};
    for (uint32_t i = 0; i < index->elements.count; i++) {
        sql_names_add(a, &values, sql_fragment_rename(a, element_at(index, i)->value, from, to));
    }
    return print_index(
        a, index, values,
        index->predicate.node != NULL ? sql_fragment_rename(a, index->predicate, from, to) : NULL);
}

/* --- adding an index --- */

/* Returns the stored text of an index expression or predicate, and appends the columns that it
 * reads to 'fields'. */
static const char *store(struct table_draft *d, struct sql_fragment f, enum sql_expression_use use,
                         struct sql_list *fields)
{
    struct sql_stored_expression e;
    if (!sql_expression_store(d->x->arena, d->table, use, f, SQL_TEXT, &e)) {
        return "";
    }
    if (e.type == SQL_JSON) {
        sql_fail(d->x->context, SQLSTATE_UNDEFINED_OBJECT,
                 "data type json has no default operator class for an index");
    } else if (e.is_volatile) {
        sql_fail(d->x->context, SQLSTATE_INVALID_OBJECT_DEFINITION,
                 "functions in index %s must be marked IMMUTABLE",
                 use == SQL_USE_INDEX ? "expression" : "predicate");
    }
    for (uint32_t i = 0; i < e.fields.count; i++) {
        if (!sql_names_have(*fields, sql_name_at(e.fields, i))) {
            sql_names_add(d->x->arena, fields, sql_name_at(e.fields, i));
        }
    }
    return e.text;
}

static const char *choose_name(const struct table_draft *d, const struct index_clause *index)
{
    struct sql_arena *a = d->x->arena;
    struct sql_list labels = {0};
    for (uint32_t i = 0; i < index->elements.count; i++) {
        const char *first = sql_column_label(element_at(index, i)->value.node);
        first = strcmp(first, "?column?") != 0 ? first : "expr";
        const char *label = first;
        for (unsigned n = 1; sql_names_have(labels, label); n++) {
            label = sql_printf(a, "%s%u", first, n);
        }
        sql_names_add(a, &labels, label);
    }
    return sql_name_choose(a, d->table, labels, "idx");
}

static bool lists_only_columns(const struct index_clause *index)
{
    bool has = true;
    for (uint32_t i = 0; i < index->elements.count; i++) {
        has &= is_column(element_at(index, i));
    }
    return has;
}

bool index_has_only_columns(const struct index_clause *index)
{
    return index->predicate.node == NULL && lists_only_columns(index);
}

const char *draft_store_key_condition(struct table_draft *d, struct sql_fragment condition,
                                      struct sql_list *fields)
{
    struct sql_context *c = d->x->context;
    struct sql_stored_expression e;
    if (!sql_expression_store(d->x->arena, d->table, SQL_USE_PREDICATE, condition, SQL_NONE, &e)) {
        return "";
    }
    if (!e.is_immutable) {
        sql_fail(c, SQLSTATE_INVALID_OBJECT_DEFINITION,
                 "functions in index predicate must be marked IMMUTABLE");
        sql_hint(c, "The condition must not depend on the clock or on the session. Compare with "
                    "constants of the column's type, or name a zone with AT TIME ZONE.");
    }
    *fields = e.fields;
    return e.text;
}

static enum constraint_kind choose_kind(const struct table_draft *d,
                                        const struct index_clause *index, struct sql_list fields)
{
    struct sql_context *c = d->x->context;
    bool is_btree = strcmp(index->method, "btree") == 0;
    if (index->is_unique && (!is_btree || !lists_only_columns(index))) {
        sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
                 "a unique index with an expression or a method other than btree is not supported");
        sql_hint(c, "Store the value in a column of its own, and make that column unique.");
    }
    bool is_usable = table_has_row_ids(d->table) && index_has_only_columns(index) &&
                     (is_btree || strcmp(index->method, "hash") == 0);
    for (uint32_t i = 0; is_usable && i < fields.count; i++) {
        struct stored_index field;
        is_usable = find_column(d->table, sql_name_at(fields, i), &field) &&
                    !table_field(d->table, field).declared->is_opaque;
    }
    if (index->is_unique) {
        return CONSTRAINT_UNIQUE_INDEX;
    }
    return is_usable ? CONSTRAINT_INDEX : CONSTRAINT_RECORDED_INDEX;
}

void draft_add_index(struct table_draft *d, const struct index_clause *index)
{
    struct sql_arena *a = d->x->arena;
    struct constraint k = {.comment = index->comment};
    struct sql_list fields = {0};
    struct sql_list values = {0};
    if (index->elements.count > KEY_FIELDS_MAX) {
        set_constraint_fields(d->x->context, &k, index->elements);
        return;
    }
    for (uint32_t i = 0; i < index->elements.count; i++) {
        sql_names_add(a, &values, store(d, element_at(index, i)->value, SQL_USE_INDEX, &fields));
    }
    const char *predicate = NULL;
    struct sql_list condition_fields = {0};
    k.is_partial = index->is_unique && index->predicate.node != NULL;
    if (k.is_partial) {
        predicate = draft_store_key_condition(d, index->predicate, &condition_fields);
    } else if (index->predicate.node != NULL) {
        predicate = store(d, index->predicate, SQL_USE_PREDICATE, &fields);
    }
    k.kind = choose_kind(d, index, fields);
    k.text = print_index(a, index, values, predicate);
    k.name = index->name != NULL ? index->name : choose_name(d, index);
    sql_list_extend(a, &fields, condition_fields);
    if (!set_constraint_fields(d->x->context, &k, fields)) {
        return;
    }
    k.condition_field_count = condition_fields.count;
    k.field_count -= condition_fields.count;
    if (draft_declare(d, &k) == NULL) {
        return;
    }
    sql_notice_ignored(d->x, index->has_included ? "INCLUDE" : NULL);
    if (k.kind == CONSTRAINT_RECORDED_INDEX && !hypertable_covers(d->table, &k)) {
        sql_notify(d->x, "index \"%.63s\" is only recorded, and no query uses it: %s", k.name,
                   table_has_row_ids(d->table)
                       ? "lookups use btree indexes of plain columns, except for jsonb, intervals, "
                         "arrays and long numerics"
                       : "a time-series table is indexed by its time and its tags");
    }
}

/* --- the statements --- */

bool check_concurrent(struct sql_execution *x, bool is_concurrent)
{
    return !is_concurrent || sql_transaction_status(x->transaction) == 'I' ||
           sql_fail(x->context, SQLSTATE_ACTIVE_SQL_TRANSACTION,
                    "%s CONCURRENTLY cannot run inside a transaction block", x->tag);
}

static void *parse_create(struct sql_parser *p)
{
    struct index_statement *s = sql_new(p->arena, 1, sizeof *s);
    s->is_concurrent = sql_accept(p, "concurrently");
    s->tolerant = sql_accept(p, "if not exists");
    s->index.name = s->tolerant || !sql_at(p, "on") ? sql_parse_name(p) : NULL;
    sql_expect(p, "on");
    sql_accept(p, "only");
    s->name = sql_parse_table_name(p);
    parse_index(p, &s->index);
    return s;
}

static void *parse_create_unique(struct sql_parser *p)
{
    struct index_statement *s = parse_create(p);
    s->index.is_unique = true;
    return s;
}

static void run_create(struct sql_execution *x)
{
    const struct index_statement *s = x->tree;
    if (check_concurrent(x, s->is_concurrent)) {
        (void)sql_execution_newest_catalog(x, false);
    }
    struct sql_named named = sql_named_find(x, s->name, SQL_RELATION_ANY, false);
    const struct table *t = named.table;
    struct table_draft d;
    if (!s->index.is_unique) {
        sql_spare_inserts(x, t);
    }
    if (named.kind == SQL_RELATION_MATERIALIZED_VIEW && !s->index.is_unique) {
        sql_notify(x, "no index is created: a materialized view is found by its time and tags");
    } else if (t != NULL && sql_named_is(x->context, named, SQL_RELATION_TABLE) &&
               (!s->tolerant || sql_name_check_free(x, t->database, s->index.name, true)) &&
               table_draft_change(&d, x, t)) {
        draft_add_index(&d, &s->index);
        table_draft_put(&d);
    }
}

static void *parse_alter(struct sql_parser *p)
{
    struct index_statement *s = sql_new(p->arena, 1, sizeof *s);
    s->tolerant = sql_accept(p, "if exists");
    s->name = sql_parse_table_name(p);
    if (p->token.kind == SQL_TOKEN_WORD && !sql_at(p, "rename")) {
        refuse_clause(p, "this action of ALTER INDEX", "An index has nothing to set but its name.");
    }
    sql_expect(p, "rename to");
    s->name_new = sql_parse_name(p);
    return s;
}

static void run_alter(struct sql_execution *x)
{
    const struct index_statement *s = x->tree;
    sql_execution_newest_catalog(x, false);
    struct sql_named named = sql_named_find(x, s->name, SQL_RELATION_ANY, s->tolerant);
    if (named.table != NULL) {
        rename_relation(x, named, s->name_new);
    }
}

static void *parse_reindex(struct sql_parser *p)
{
    struct index_statement *s = sql_new(p->arena, 1, sizeof *s);
    sql_accept(p, "( verbose )");
    s->kind = sql_at(p, "index") ? SQL_RELATION_INDEX : SQL_RELATION_TABLE;
    if (sql_accept(p, "database") || sql_accept(p, "schema") || sql_accept(p, "system")) {
        s->kind = SQL_RELATION_ANY;
    } else if (!sql_accept(p, "index")) {
        sql_expect(p, "table");
    }
    s->is_concurrent = sql_accept(p, "concurrently");
    s->name = sql_parse_table_name(p);
    return s;
}

static void run_reindex(struct sql_execution *x)
{
    const struct index_statement *s = x->tree;
    struct sql_context *c = x->context;
    if (check_concurrent(x, s->is_concurrent)) {
        (void)sql_execution_newest_catalog(x, false);
    }
    if (s->kind == SQL_RELATION_ANY) {
        sql_need_rights(c, c->target_rights, c->settings->database, "");
    } else {
        struct sql_named named = sql_named_find(x, s->name, SQL_RELATION_ANY, false);
        if (named.table != NULL) {
            (void)sql_named_is(c, named, s->kind);
        }
    }
    if (!sql_failed(c)) {
        sql_notify(x,
                   "REINDEX has no effect: indexes are caches, which each node builds as needed");
    }
}

static const struct sql_statement_kind kinds[] = {
    {"create index", "CREATE INDEX", SQL_STATEMENT_WRITES, parse_create, NULL, run_create},
    {"create unique index", "CREATE INDEX", SQL_STATEMENT_WRITES, parse_create_unique, NULL,
     run_create},
    {"alter index", "ALTER INDEX", SQL_STATEMENT_WRITES, parse_alter, NULL, run_alter},
    {"reindex", "REINDEX", 0, parse_reindex, NULL, run_reindex},
};
const struct sql_statement_set sql_index_statements = {kinds, SQL_COUNT(kinds)};
