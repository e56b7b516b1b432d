/* SPDX-License-Identifier: Apache-2.0 */
/* The syntax of CREATE TABLE. */
#include "sql/core/sql_hints.h"
#include "sql/core/sql_strings.h"
#include "sql/tables/table_syntax.h"

struct sql_field *find_field_clause(const struct create_table *t, const char *name)
{
    for (uint32_t i = 0; i < t->columns.count; i++) {
        struct column_clause *column = t->columns.items[i];
        if (strcmp(column->field.name, name) == 0) {
            return &column->field;
        }
    }
    return NULL;
}

void add_column_clause(struct sql_arena *a, struct create_table *t, struct column_clause *column)
{
    const struct sql_field *field = &column->field;
    if (t->columns.count == LIMIT_COLUMNS_MAX + LIMIT_TAGS_MAX) {
        sql_fail_at(a->context, field->position, SQLSTATE_TOO_MANY_COLUMNS,
                    "a table may have at most %d columns and %d tags", LIMIT_COLUMNS_MAX,
                    LIMIT_TAGS_MAX);
    } else if (find_field_clause(t, field->name) != NULL) {
        sql_fail_at(a->context, field->position, SQLSTATE_DUPLICATE_COLUMN,
                    "column \"%s\" specified more than once", field->name);
    } else {
        sql_list_add(a, &t->columns, column);
    }
}

void mark_primary_fields(struct sql_context *c, const struct create_table *t, struct sql_list names,
                         uint32_t position)
{
    for (uint32_t i = 0; i < names.count && !sql_failed(c); i++) {
        const char *name = names.items[i];
        struct sql_field *field = find_field_clause(t, name);
        if (field == NULL) {
            sql_fail_at(c, position, SQLSTATE_UNDEFINED_COLUMN,
                        "column \"%s\" named in key does not exist", name);
        } else if (field->primary) {
            sql_fail_at(c, position, SQLSTATE_DUPLICATE_COLUMN,
                        "column \"%s\" appears twice in the key", name);
        } else if (t->has_primary_tags && !field->is_tag) {
            sql_fail_at(c, position, SQLSTATE_INVALID_TABLE_DEFINITION,
                        "\"%s\" is a column, not a tag", name);
            sql_hint(c, "Declare it in the TAGS clause.");
        } else {
            field->primary = true;
        }
    }
}

static void parse_like(struct sql_parser *p, struct create_table *t)
{
    static const struct {
        const char *word;
        unsigned options;
    } words[] = {
        {"all", ~0U},
        {"defaults", LIKE_DEFAULTS},
        {"constraints", LIKE_CONSTRAINTS},
        {"indexes", LIKE_INDEXES},
        {"identity", LIKE_IDENTITY},
        {"comments", LIKE_COMMENTS},
        {"compression", 0},
        {"generated", 0},
        {"statistics", 0},
        {"storage", 0},
    };
    struct like_clause *like = sql_new(p->arena, 1, sizeof *like);
    like->source = sql_parse_table_name(p);
    like->place = t->columns.count;
    while (sql_at(p, "including") || sql_at(p, "excluding")) {
        bool includes = sql_advance(p).text[0] == 'i';
        size_t i = 0;
        while (i < SQL_COUNT(words) && !sql_accept(p, words[i].word)) {
            i++;
        }
        if (i == SQL_COUNT(words)) {
            sql_syntax_error(p);
        } else {
            like->options =
                includes ? like->options | words[i].options : like->options & ~words[i].options;
        }
    }
    sql_list_add(p->arena, &t->likes, like);
}

static void parse_element(struct sql_parser *p, struct create_table *t, bool of_tags)
{
    if (!of_tags && at_table_constraint(p)) {
        sql_list_add(p->arena, &t->constraints, parse_table_constraint(p));
    } else if (!of_tags && sql_accept(p, "like")) {
        parse_like(p, t);
    } else {
        struct column_clause *column = sql_new(p->arena, 1, sizeof *column);
        parse_column(p, column, &t->constraints);
        column->field.is_tag = of_tags || sql_accept(p, "tag");
        add_column_clause(p->arena, t, column);
    }
}

static void forbid_nulls(struct sql_context *c, const struct create_table *t, const char *name)
{
    struct sql_field *field = find_field_clause(t, name);
    if (field == NULL) {
        sql_fail(c, SQLSTATE_UNDEFINED_COLUMN, "column \"%s\" of relation \"%s\" does not exist",
                 name, t->name.name);
    } else if (field->nullable) {
        sql_fail_at(c, field->position, SQLSTATE_SYNTAX_ERROR,
                    "conflicting NULL/NOT NULL declarations for column \"%s\"", name);
    } else {
        field->not_null = true;
    }
}

static void parse_elements(struct sql_parser *p, struct create_table *t, bool of_tags)
{
    uint32_t first = t->constraints.count;
    struct sql_list not_nulls = {0};
    sql_expect(p, "(");
    do {
        const char *column = parse_table_not_null(p);
        if (column != NULL) {
            sql_names_add(p->arena, &not_nulls, column);
        } else {
            parse_element(p, t, of_tags);
        }
    } while (sql_accept(p, ","));
    sql_expect(p, ")");
    for (uint32_t i = 0; i < not_nulls.count && sql_continue(p->arena->context); i++) {
        forbid_nulls(p->arena->context, t, sql_name_at(not_nulls, i));
    }
    for (uint32_t i = first; i < t->constraints.count; i++) {
        const struct constraint_clause *k = t->constraints.items[i];
        if (of_tags && k->declared.kind == CONSTRAINT_PRIMARY_KEY) {
            sql_fail_at(p->arena->context, k->position, SQLSTATE_INVALID_TABLE_DEFINITION,
                        "a tag becomes primary through the PRIMARY TAGS clause");
        } else if (k->index != NULL) {
            sql_fail_at(p->arena->context, k->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "cannot use an existing index in CREATE TABLE");
        }
    }
}

static void parse_on_commit(struct sql_parser *p, struct create_table *t)
{
    t->has_on_commit = true;
    if (sql_accept(p, "drop")) {
        t->on_commit = SQL_DROP_TABLE;
    } else if (sql_accept(p, "delete rows")) {
        t->on_commit = SQL_DELETE_ROWS;
    } else {
        sql_expect(p, "preserve rows");
    }
}

static bool parse_postgres_clause(struct sql_parser *p, struct create_table *t)
{
    if (sql_accept(p, "with")) {
        parse_storage_options(p, t, &t->hypertable);
    } else if (sql_at(p, "tablespace")) {
        parse_tablespace(p);
    } else if (sql_accept(p, "using heap") || sql_accept(p, "without oids")) {
        return true;
    } else if (sql_at(p, "partition")) {
        refuse_clause(p, "partitioning", SQL_HINT_PARTITIONS);
    } else if (sql_at(p, "inherits")) {
        refuse_clause(p, "inheritance",
                      "Copy the columns with LIKE, and join the tables in a view.");
    } else if (!t->has_on_commit && sql_accept(p, "on commit")) {
        parse_on_commit(p, t);
    } else if (sql_at(p, "using") || sql_at(p, "of")) {
        refuse_clause(p, "this clause of CREATE TABLE", "Leave out the clause.");
    } else {
        return false;
    }
    return true;
}

static bool parse_clause(struct sql_parser *p, struct create_table *t)
{
    uint32_t position = p->token.position;
    const char *ignored = sql_parse_ignored_clause(p);
    if (ignored != NULL) {
        sql_names_add(p->arena, &t->ignored, ignored);
    } else if (sql_accept(p, "tags") || sql_accept(p, "attributes")) {
        parse_elements(p, t, true);
    } else if (sql_accept(p, "primary tags") || sql_accept(p, "primary attributes")) {
        if (t->has_primary_tags) {
            sql_fail_at(p->arena->context, position, SQLSTATE_INVALID_TABLE_DEFINITION,
                        "multiple primary keys for table \"%s\" are not allowed", t->name.name);
        }
        t->has_primary_tags = true;
        mark_primary_fields(p->arena->context, t, sql_parse_names(p), position);
    } else if (sql_accept(p, "retentions") || sql_accept(p, "retention")) {
        t->has_retention = true;
        t->retention_ms = sql_parse_period(p);
    } else {
        return parse_postgres_clause(p, t);
    }
    return true;
}

/* Whether a list of column names without types comes next, as in CREATE TABLE t (a, b) AS. */
static bool at_labels(const struct sql_parser *p)
{
    struct sql_parser ahead = *p;
    if (!sql_accept(&ahead, "(") || !sql_at_name(&ahead)) {
        return false;
    }
    sql_advance(&ahead);
    return sql_at(&ahead, ",") || sql_at(&ahead, ")");
}

static void parse_query(struct sql_parser *p, struct create_table *t)
{
    if (sql_at(p, "(")) {
        t->labels = sql_parse_names(p);
    }
    for (bool more = true; more;) {
        more = parse_postgres_clause(p, t);
    }
    sql_expect(p, "as");
    if (sql_at(p, "execute")) {
        refuse_clause(p, "CREATE TABLE AS EXECUTE", "Write the query itself.");
    }
    t->query = sql_parse_select(p);
    t->skips_rows = !sql_accept(p, "with data") && sql_accept(p, "with no data");
}

void *parse_create_table(struct sql_parser *p)
{
    struct create_table *t = sql_new(p->arena, 1, sizeof *t);
    t->if_not_exists = sql_accept(p, "if not exists");
    t->name = sql_parse_table_name(p);
    if (!sql_at(p, "(") || at_labels(p)) {
        parse_query(p, t);
        apply_table_options(p->arena, t);
        return t;
    }
    if (!sql_accept(p, "( )")) {
        parse_elements(p, t, false);
    }
    for (bool more = true; more;) {
        more = parse_clause(p, t);
    }
    apply_table_options(p->arena, t);
    return t;
}
