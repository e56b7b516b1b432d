/* SPDX-License-Identifier: Apache-2.0 */
/* The options of CREATE TABLE ... WITH that pg_class.reloptions shows (sql/describe/sql_describe.h).
 *
 * pg_dump writes plain columns, these options, and the primary key only after the rows. The options
 * must therefore say everything that the TAGS and PRIMARY KEY clauses say. */
#include "sql/catalog/sql_catalog.h"
#include "sql/catalog/sql_constraint.h"
#include "sql/core/client_behaviour.h"
#include "sql/tables/table_changes.h"

static const char *const names[OPTION_COUNT] = {
    [OPTION_KIND] = "kind",
    [OPTION_TIME] = "time",
    [OPTION_TIME_PRECISION] = "time_precision",
    [OPTION_PRIMARY_TAGS] = "primary_tags",
    [OPTION_TAGS] = "tags",
    [OPTION_NULLABLE_TAGS] = "nullable_tags",
    [OPTION_UNSIGNED] = "unsigned",
    [OPTION_BYTE_LIMITS] = "byte_limits",
    [OPTION_TAGS_LAST] = "tags_last",
    [OPTION_JOINS_ROWS] = "joins_rows",
    [OPTION_RETENTION_START] = "retention_start",
    [OPTION_KEEP] = "keep",
    [OPTION_INHERITED_KEEP] = "inherited_keep",
};

/* --- syntax --- */

const char *parse_option_value(struct sql_parser *p)
{
    if (!sql_accept(p, "=")) {
        return "true";
    }
    (void)sql_accept(p, "interval");
    if (p->token.kind == SQL_TOKEN_SYMBOL || p->token.kind == SQL_TOKEN_END) {
        sql_syntax_error(p);
    }
    return sql_advance(p).text;
}

bool parse_table_option(struct sql_parser *p, const char *name, struct create_table *t)
{
    size_t i = 0;
    while (i < OPTION_COUNT && strcmp(names[i], name) != 0) {
        i++;
    }
    bool is_retention = strcmp(name, "retentions") == 0;
    if (is_retention ? t->has_retention : i < OPTION_COUNT && t->options[i] != NULL) {
        sql_fail(p->arena->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "parameter \"%s\" specified more than once", name);
    }
    if (is_retention) {
        t->has_retention = true;
        t->retention_ms = sql_parse_period(p);
    } else if (i < OPTION_COUNT) {
        t->options[i] = parse_option_value(p);
    }
    return is_retention || i < OPTION_COUNT;
}

struct sql_list read_option_names(struct sql_arena *a, const char *value)
{
    struct sql_list listed = {0};
    struct sql_parser p;
    sql_parser_init(&p, a, bytes_str(value != NULL ? value : ""));
    while (p.token.kind != SQL_TOKEN_END && sql_continue(a->context)) {
        if (listed.count > 0) {
            sql_expect(&p, ",");
        }
        sql_names_add(a, &listed, sql_parse_label(&p));
    }
    return listed;
}

/* --- meaning --- */

static void fail_option(struct sql_context *c, enum table_option option, const char *why)
{
    sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE, "invalid value for parameter \"%s\": %s",
             names[option], why);
}

static bool is_on(struct sql_arena *a, const struct create_table *t, enum table_option option)
{
    union sql_value value = {0};
    return t->options[option] != NULL &&
           sql_input(a, SQL_BOOL, bytes_str(t->options[option]), &value) && value.integer != 0;
}

static struct sql_field *need_field(struct sql_context *c, const struct create_table *t,
                                    enum table_option option, const char *name)
{
    struct sql_field *field = find_field_clause(t, name);
    if (field == NULL) {
        sql_fail(c, SQLSTATE_UNDEFINED_COLUMN, "column \"%s\" named in \"%s\" does not exist", name,
                 names[option]);
    }
    return field;
}

static void set_byte_limit(struct sql_parser *p, struct sql_field *field)
{
    int32_t size = sql_parse_integer(p);
    enum sql_type type = field->written.type;
    if (size < 1 || size > LIMIT_STRING_SIZE_MAX ||
        (type != SQL_NONE && type != SQL_TEXT && type != SQL_VARCHAR && type != SQL_BYTEA) ||
        !value_is_long(field->type)) {
        fail_option(p->arena->context, OPTION_BYTE_LIMITS,
                    "it takes columns of text or bytea, each with a size of up to 64 KiB");
    }
    field->size_max = size < LIMIT_STRING_SIZE_MAX ? (uint32_t)size : 0;
    field->written.type = SQL_NONE;
}

static void mark_field(struct sql_parser *p, enum table_option option, struct sql_field *field)
{
    if (option == OPTION_BYTE_LIMITS) {
        set_byte_limit(p, field);
    } else if (option == OPTION_UNSIGNED) {
        if (field->written.type != SQL_NUMERIC && field->type != VALUE_UINT64) {
            fail_option(p->arena->context, option, "it takes columns of type numeric");
        }
        field->type = VALUE_UINT64;
        field->size_max = 0;
        field->written.type = SQL_NONE;
    } else if (option == OPTION_NULLABLE_TAGS) {
        if (!field->is_tag) {
            fail_option(p->arena->context, option, "it takes tags");
        }
        field->not_null = false;
        field->nullable = true;
    } else {
        field->is_tag = true;
    }
}

/* Applies an option that lists columns to each of them, and returns their names. */
static struct sql_list mark_fields(struct sql_arena *a, const struct create_table *t,
                                   enum table_option option)
{
    struct sql_list listed = {0};
    struct sql_parser p;
    sql_parser_init(&p, a, bytes_str(t->options[option] != NULL ? t->options[option] : ""));
    for (bool more = p.token.kind != SQL_TOKEN_END; more; more = sql_accept(&p, ",")) {
        struct sql_field *field = need_field(a->context, t, option, sql_parse_label(&p));
        if (field != NULL) {
            mark_field(&p, option, field);
            sql_names_add(a, &listed, field->name);
        }
    }
    if (p.token.kind != SQL_TOKEN_END) {
        sql_syntax_error(&p);
    }
    return listed;
}

static void set_precision(struct sql_context *c, const char *text, struct sql_field *time)
{
    uint32_t digits =
        strlen(text) == 1 && strchr("369", text[0]) != NULL ? (uint32_t)(text[0] - '0') : 0;
    if (digits == 0 || (time->precision != 0 && time->precision != digits)) {
        fail_option(c, OPTION_TIME_PRECISION, "it is 3, 6 or 9, as in the type of the time column");
    }
    time->precision = digits;
}

/* Adds the key that a PRIMARY TAGS or PRIMARY KEY clause would declare. */
static void add_key(struct sql_arena *a, struct create_table *t, const struct sql_field *time,
                    struct sql_list tags)
{
    if (t->has_primary_tags || primary_key_clause(a->context, t) != NULL) {
        sql_fail(a->context, SQLSTATE_INVALID_TABLE_DEFINITION,
                 "multiple primary keys for table \"%s\" are not allowed", t->name.name);
    }
    if (is_on(a, t, OPTION_TAGS_LAST)) {
        if (time != &((const struct column_clause *)t->columns.items[0])->field) {
            fail_option(a->context, OPTION_TAGS_LAST, "the time must be the first column");
        }
        t->has_primary_tags = true;
        mark_primary_fields(a->context, t, tags, 0);
        return;
    }
    struct constraint_clause *key = sql_new(a, 1, sizeof *key);
    key->declared.kind = CONSTRAINT_PRIMARY_KEY;
    sql_names_add(a, &key->columns, time->name);
    sql_list_extend(a, &key->columns, tags);
    sql_list_add(a, &t->constraints, key);
}

/* Applies the options of a replacing table. A table dumped without a retention must not inherit the
 * retention of the database that it is restored into. */
static void apply_time_series(struct sql_arena *a, struct create_table *t)
{
    struct sql_context *c = a->context;
    struct sql_list tags = mark_fields(a, t, OPTION_PRIMARY_TAGS);
    for (enum table_option option = OPTION_TAGS; option <= OPTION_BYTE_LIMITS; option++) {
        mark_fields(a, t, option);
    }
    const char *name = t->options[OPTION_TIME];
    struct sql_field *time = name != NULL ? need_field(c, t, OPTION_TIME, name) : NULL;
    if (time == NULL || time->type != VALUE_TIMESTAMP || time->is_tag) {
        fail_option(c, OPTION_TIME, "it must name a column of type timestamptz that is no tag");
        return;
    }
    if (t->options[OPTION_TIME_PRECISION] != NULL) {
        set_precision(c, t->options[OPTION_TIME_PRECISION], time);
    }
    t->has_retention = true;
    add_key(a, t, time, tags);
}

/* Applies the options of a hypertable. Some tag options are rejected, because its tags are only a
 * storage detail and it has no implicit key. */
static void apply_hypertable(struct sql_arena *a, struct create_table *t)
{
    static const enum table_option refused[] = {OPTION_TAGS, OPTION_NULLABLE_TAGS,
                                                OPTION_TAGS_LAST};
    struct hypertable_options *h = &t->hypertable;
    struct sql_field time = {0};
    for (size_t i = 0; i < SQL_COUNT(refused); i++) {
        if (t->options[refused[i]] != NULL) {
            fail_option(a->context, refused[i], "it needs kind = replacing");
        }
    }
    if (t->options[OPTION_TIME_PRECISION] != NULL) {
        set_precision(a->context, t->options[OPTION_TIME_PRECISION], &time);
    }
    mark_fields(a, t, OPTION_UNSIGNED);
    mark_fields(a, t, OPTION_BYTE_LIMITS);
    h->makes_one = true;
    h->precision = time.precision;
    if (t->options[OPTION_TIME] != NULL) {
        h->time = t->options[OPTION_TIME];
    }
    if (!h->has_tags) {
        h->has_tags = true;
        h->tags = read_option_names(a, t->options[OPTION_PRIMARY_TAGS]);
    }
}

void apply_table_options(struct sql_arena *a, struct create_table *t)
{
    struct sql_context *c = a->context;
    const char *kind = t->options[OPTION_KIND];
    if (sql_failed(c)) {
        return;
    }
    t->joins_rows = is_on(a, t, OPTION_JOINS_ROWS);
    t->has_kind = kind != NULL;
    t->kind = kind != NULL && strcmp(kind, "replacing") == 0 ? TABLE_REPLACING : TABLE_ORDINARY;
    if (t->kind == TABLE_REPLACING && t->query != NULL) {
        sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED, "CREATE TABLE AS makes only ordinary tables");
        sql_hint(c, "Create the table, and fill it with INSERT ... SELECT.");
    } else if (t->kind == TABLE_REPLACING) {
        apply_time_series(a, t);
    } else if (kind != NULL && strcmp(kind, "hypertable") == 0) {
        t->kind = TABLE_HYPERTABLE;
        apply_hypertable(a, t);
    } else if (kind != NULL && (strcmp(kind, "ordinary") != 0 || t->has_primary_tags)) {
        fail_option(c, OPTION_KIND,
                    "it is replacing, hypertable, or ordinary for a table without tags");
    }
    for (size_t i = OPTION_TIME; t->kind == TABLE_ORDINARY && i <= OPTION_TAGS_LAST; i++) {
        if (t->options[i] != NULL) {
            fail_option(c, (enum table_option)i, "it needs kind = replacing");
        }
    }
    /* The position may refer to an option's value rather than to the statement. */
    c->error.position = 0;
}

/* --- pg_dump's statements on the key of a replacing table --- */

static bool lists_key(const struct sql_constraint *key, const struct constraint_clause *k)
{
    bool same = k->declared.kind == CONSTRAINT_PRIMARY_KEY &&
                k->columns.count == key->field_count &&
                (k->declared.name == NULL || strcmp(k->declared.name, key->name) == 0);
    for (size_t i = 0; same && i < key->field_count; i++) {
        same =
            sql_names_have(k->columns, table_field(key->table, sql_constraint_field(key, i)).name);
    }
    return same;
}

bool restates_key(struct sql_execution *x, const struct table *t, const struct table_action *a)
{
    struct sql_constraint key;
    if (!table_traits(t)->replaces_duplicates ||
        !sql_constraint_at(x->context->catalog, t, 0, &key)) {
        return false;
    }
    if (a->kind == ACTION_ADD_CONSTRAINT) {
        return lists_key(&key, a->constraints.items[0]);
    }
    /* pg_dump --clean drops the key, and the table itself a few statements later. */
    bool precedes_drop = a->kind == ACTION_DROP_CONSTRAINT &&
                         client_has(x->context, CLIENT_DROPS_KEY_BEFORE_TABLE) &&
                         strcmp(a->column.field.name, key.name) == 0;
    if (precedes_drop) {
        sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING,
                           "the key of the replacing table \"%s\" stays until the table is dropped",
                           t->name);
    }
    return precedes_drop;
}
