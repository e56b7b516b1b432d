/* SPDX-License-Identifier: Apache-2.0 */
/* Resolves the names of schemas, databases, relations, types and functions, and converts between
 * those names and OIDs. */
#include "sql/catalog/sql_catalog.h"

#include "base/hash.h"
#include "base/suggestion.h"
#include "sql/catalog/sql_class.h"
#include "sql/catalog/sql_procedure.h"
#include "sql/catalog/sql_role.h"
#include "sql/catalog/sql_stored_type.h"
#include "sql/catalog/sql_temporary_names.h"
#include "sql/parser/sql_parser.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/catalog/table_role.h"

static const struct {
    const char *name;
    uint32_t oid;
} schemas[] = {{"pg_catalog", SQL_OID_PG_CATALOG},
               {"public", SQL_OID_PUBLIC},
               {"information_schema", SQL_OID_INFORMATION_SCHEMA},
               {SQL_TEMPORARY_SCHEMA, SQL_OID_TEMPORARY_SCHEMA}};

const char *sql_schema_at(const struct sql_context *c, size_t index)
{
    return index < SQL_COUNT(schemas) - (sql_has_temporary(c) ? 0 : 1) ? schemas[index].name : NULL;
}

uint32_t sql_schema_oid(const char *name)
{
    for (size_t i = 0; i < SQL_COUNT(schemas); i++) {
        if (strcmp(name, schemas[i].name) == 0) {
            return schemas[i].oid;
        }
    }
    return 0;
}

const char *sql_database_next(const struct sql_context *c, size_t *position)
{
    static const char always[] = "defaultdb";
    size_t count = c->catalog != NULL ? catalog_database_count(c->catalog) : 0;
    while (*position < count) {
        const char *name = catalog_database(c->catalog, (*position)++);
        if (sql_may_see(c->settings, name, "") || strcmp(name, always) == 0 ||
            strcmp(name, c->settings->database) == 0) {
            return name;
        }
    }
    size_t index = (*position)++;
    bool listed = count > 0 && catalog_has_database(c->catalog, bytes_str(always));
    return index == count && !listed ? always : NULL;
}

uint32_t sql_database_oid(const char *name)
{
    return SQL_OID_FIRST_DATABASE + (uint32_t)(hash64(bytes_str(name)) % SQL_OID_FIRST_INDEX);
}

static void suggest_table(struct sql_context *c, const char *name)
{
    const char *best = NULL;
    const struct table *elsewhere = NULL;
    const struct table *t = NULL;
    for (size_t at = 0; (t = catalog_next(c->catalog, TABLES_NAMED, NULL, &at)) != NULL;) {
        const char *pair[] = {t->name, best};
        if (!sql_class_may_see(c, t)) {
            continue;
        }
        if (sql_is_local(c, t)) {
            best = suggestion_find(name, pair, best != NULL ? 2 : 1);
        } else if (strcmp(t->name, name) == 0) {
            elsewhere = t;
        }
    }
    struct buf text = {0};
    if (elsewhere != NULL) {
        sql_quote_name(bytes_str(elsewhere->database), &text);
        buf_put_u8(&text, '.');
    }
    if (elsewhere != NULL || best != NULL) {
        sql_quote_name(bytes_str(elsewhere != NULL ? name : best), &text);
        sql_hint(c, "Did you mean %.*s?", (int)text.size, (const char *)text.data);
    }
    buf_deinit(&text);
}

static bool fail_no_relation(struct sql_context *c, struct sql_table_name name)
{
    sql_fail_at(c, name.position, SQLSTATE_UNDEFINED_TABLE, "relation \"%s%s%s\" does not exist",
                name.schema != NULL ? name.schema : "", name.schema != NULL ? "." : "", name.name);
    if (name.schema != NULL && sql_schema_oid(name.schema) == 0) {
        sql_hint(c,
                 "Tidemark has no further schemas, so it takes \"%s\" as the name of a database.",
                 name.schema);
    }
    suggest_table(c, name.name);
    return false;
}

/* A user without any right on a name gets the same error whether or not the table exists. */
static bool may_know_of(struct sql_context *c, struct sql_table_name name)
{
    bool in_public = name.schema == NULL || strcmp(name.schema, "public") == 0;
    if (!in_public && sql_schema_oid(name.schema) != 0) {
        return true;
    }
    const char *database = name.database != NULL ? name.database : c->settings->database;
    if (!in_public) {
        database = name.schema;
    }
    return sql_may_see(c->settings, database, name.name) ||
           sql_fail_at(c, name.position, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                       "permission denied for table %s.%s: user \"%s\" has no privilege on it",
                       database, name.name, c->settings->user);
}

bool sql_relation_find(struct sql_context *c, struct sql_table_name name, struct sql_relation *out)
{
    struct sql_class k;
    *out = (struct sql_relation){0};
    if (!sql_class_of_name(c, name, &k) || k.kind == 'i') {
        return may_know_of(c, name) && fail_no_relation(c, name);
    }
    *out = (struct sql_relation){k.stored, k.virtual};
    return true;
}

struct sql_column sql_stored_column(const struct table *t, struct stored_index index)
{
    struct sql_stored_type s = sql_stored_type_of(t, index);
    const char *name = table_field(t, index).name;
    return s.type == SQL_VARCHAR ? (struct sql_column){name, SQL_TEXT, -1}
                                 : (struct sql_column){name, s.type, s.modifier};
}

/* Returns the OID of the only function or operator with this name, or 0 if there is none or more
 * than one. */
static int64_t find_procedure(struct sql_context *c, const char *name, bool is_operator,
                              bool required)
{
    const char *noun = is_operator ? "operator" : "function";
    struct sql_procedure f;
    int64_t oid = 0;
    for (size_t position = 0; sql_procedure_next(&position, &f);) {
        if (f.is_operator != is_operator || strcmp(f.name, name) != 0) {
            continue;
        }
        if (oid != 0 && required) {
            sql_fail(c, SQLSTATE_AMBIGUOUS_FUNCTION, "more than one %s named \"%s\"", noun, name);
        }
        if (oid != 0) {
            return 0;
        }
        oid = f.oid;
    }
    if (oid == 0 && required) {
        sql_fail(c, SQLSTATE_UNDEFINED_FUNCTION, "%s \"%s\" does not exist", noun, name);
    }
    return oid;
}

static int64_t find_operator(struct sql_parser *p, bool required)
{
    (void)sql_accept(p, "pg_catalog .");
    return find_procedure(p->arena->context, sql_advance(p).text, true, required);
}

static int64_t find_relation(struct sql_parser *p, bool required)
{
    struct sql_table_name name = sql_parse_table_name(p);
    struct sql_class k;
    if (sql_class_of_name(p->arena->context, sql_class_respell(p->arena->context, name), &k)) {
        return k.oid;
    }
    if (required) {
        fail_no_relation(p->arena->context, name);
    }
    return 0;
}

static int64_t find_type(struct sql_parser *p, bool required)
{
    struct sql_type_name found = sql_parse_type(p);
    uint32_t oid =
        found.type != SQL_NONE ? sql_type_oid(found.type) : sql_pseudo_type_oid(found.name);
    if (oid == 0 && required) {
        sql_fail(p->arena->context, SQLSTATE_UNDEFINED_OBJECT, "type \"%s\" does not exist",
                 found.name);
    }
    return oid;
}

/* Parses "name(type, ...)" and returns the OID of the function with that signature. */
static int64_t find_signature(struct sql_parser *p, bool required)
{
    const char *name = sql_parse_table_name(p).name;
    uint32_t wanted[SQL_SIGNATURE_SIZE];
    size_t count = 0;
    sql_expect(p, "(");
    if (!sql_at(p, ")")) {
        do {
            wanted[count++] = (uint32_t)find_type(p, required);
        } while (count < SQL_SIGNATURE_SIZE && sql_accept(p, ","));
    }
    sql_expect(p, ")");
    struct sql_procedure f;
    for (size_t position = 0; sql_procedure_next(&position, &f);) {
        uint32_t oids[SQL_SIGNATURE_SIZE];
        if (!f.is_operator && strcmp(f.name, name) == 0 &&
            sql_procedure_arguments(&f, oids) == count &&
            memcmp(oids, wanted, count * sizeof *oids) == 0) {
            return f.oid;
        }
    }
    if (required) {
        sql_fail(p->arena->context, SQLSTATE_UNDEFINED_FUNCTION,
                 "function \"%s\" does not exist with these arguments", name);
    }
    return 0;
}

static int64_t find_named(struct sql_parser *p, enum sql_type type, bool required)
{
    struct sql_context *c = p->arena->context;
    const char *name = sql_parse_label(p);
    struct sql_role role;
    if (type == SQL_REGROLE && sql_role_of_name(c->settings, name, &role)) {
        return role.oid;
    }
    int64_t oid = type == SQL_REGROLE ? 0 : sql_schema_oid(name);
    if (oid == 0 && required) {
        sql_fail(c, type == SQL_REGROLE ? SQLSTATE_UNDEFINED_OBJECT : SQLSTATE_INVALID_SCHEMA_NAME,
                 "%s \"%s\" does not exist", type == SQL_REGROLE ? "role" : "schema", name);
    }
    return oid;
}

static bool find_object(struct sql_arena *a, enum sql_type type, struct bytes name, bool required,
                        int64_t *oid)
{
    struct sql_parser p;
    if (sql_failed(a->context)) {
        return false;
    }
    sql_parser_init(&p, a, name);
    if (required && type != SQL_REGOPER && sql_accept(&p, "-")) {
        *oid = 0;
    } else if (type == SQL_REGTYPE) {
        *oid = find_type(&p, required);
    } else if (type == SQL_REGCLASS) {
        *oid = find_relation(&p, required);
    } else if (type == SQL_REGPROC) {
        *oid = find_procedure(a->context, sql_parse_table_name(&p).name, false, required);
    } else if (type == SQL_REGPROCEDURE) {
        *oid = find_signature(&p, required);
    } else if (type == SQL_REGOPER) {
        *oid = find_operator(&p, required);
    } else {
        *oid = find_named(&p, type, required);
    }
    if (p.token.kind != SQL_TOKEN_END) {
        sql_syntax_error(&p);
    }
    a->context->error.position = 0; /* the position refers to 'name', not to the statement */
    return !sql_failed(a->context);
}

bool sql_object_find(struct sql_arena *a, enum sql_type type, struct bytes name, int64_t *oid)
{
    return find_object(a, type, name, true, oid);
}

bool sql_object_lookup(struct sql_arena *a, enum sql_type type, struct bytes name, int64_t *oid)
{
    return find_object(a, type, name, false, oid);
}

static bool print_relation(const struct sql_context *c, int64_t oid, struct buf *out)
{
    struct sql_class k;
    if (!sql_class_of_oid(c, oid, &k)) {
        return false;
    }
    if (!sql_class_is_visible(c, &k)) {
        sql_quote_name(bytes_str(k.schema), out);
        buf_put_u8(out, '.');
    }
    sql_quote_name(bytes_str(k.name), out);
    return true;
}

static bool print_procedure(enum sql_type type, int64_t oid, struct buf *out)
{
    struct sql_procedure f;
    if (!sql_procedure_of_oid(oid, &f) || f.is_operator != (type == SQL_REGOPER)) {
        return false;
    }
    if (f.is_operator) {
        buf_printf(out, "%s", f.name);
        return true;
    }
    sql_quote_name(bytes_str(f.name), out);
    if (type == SQL_REGPROCEDURE) {
        uint32_t oids[SQL_SIGNATURE_SIZE];
        size_t count = sql_procedure_arguments(&f, oids);
        buf_put_u8(out, '(');
        for (size_t i = 0; i < count; i++) {
            buf_put(out, ",", i > 0 ? 1 : 0);
            (void)sql_type_print(oids[i], -1, out);
        }
        buf_put_u8(out, ')');
    }
    return true;
}

bool sql_object_print(const struct sql_context *c, enum sql_type type, int64_t oid, struct buf *out)
{
    if (oid == 0) {
        buf_put_u8(out, type == SQL_REGOPER ? '0' : '-');
        return true;
    }
    if (type == SQL_REGCLASS || type == SQL_REGTYPE) {
        return type == SQL_REGCLASS ? print_relation(c, oid, out) : sql_type_print(oid, -1, out);
    }
    if (type >= SQL_REGPROC && type <= SQL_REGOPER) {
        return print_procedure(type, oid, out);
    }
    const char *name = NULL;
    struct sql_role role;
    if (type == SQL_REGROLE && sql_role_of_oid(c->settings, oid, &role)) {
        name = role.name;
    }
    for (size_t i = 0; type == SQL_REGNAMESPACE && i < SQL_COUNT(schemas); i++) {
        if (schemas[i].oid == oid) {
            name = schemas[i].name;
        }
    }
    if (name != NULL) {
        sql_quote_name(bytes_str(name), out);
    }
    return name != NULL;
}
