/* SPDX-License-Identifier: Apache-2.0 */
/* The syntax of columns, constraints and options, which several statements share. */
#include "sql/core/sql_strings.h"
#include "sql/hypertables/hypertables.h"
#include "sql/parser/grammar.h"

void refuse_clause(struct sql_parser *p, const char *what, const char *hint)
{
    sql_unsupported(p, what);
    sql_hint(p->arena->context, "%s", hint);
}

struct sql_list parse_table_names(struct sql_parser *p)
{
    struct sql_list names = {0};
    do {
        struct sql_table_name *name = sql_take(p->arena, sizeof *name);
        sql_accept(p, "only");
        *name = sql_parse_table_name(p);
        sql_list_add(p->arena, &names, name);
    } while (sql_accept(p, ","));
    return names;
}

const char *parse_column_of_table(struct sql_parser *p, struct sql_table_name *table)
{
    struct sql_table_name name = sql_parse_table_name(p);
    *table = name;
    if (name.database != NULL && sql_accept(p, ".")) {
        return sql_parse_label(p);
    }
    if (name.schema == NULL) {
        sql_fail_at(p->arena->context, name.position, SQLSTATE_SYNTAX_ERROR,
                    "column name must be qualified");
    } else {
        *table = (struct sql_table_name){NULL, name.database, name.schema, name.position};
    }
    return name.name;
}

/* --- options --- */

void parse_column_collation(struct sql_parser *p)
{
    if (sql_accept(p, "collate")) {
        sql_parse_collation(p);
    }
}

void parse_tablespace(struct sql_parser *p)
{
    if (sql_accept(p, "tablespace") && !sql_accept(p, "pg_default")) {
        refuse_clause(p, "a tablespace other than pg_default", "Leave out the clause.");
    }
}

void parse_nulls_distinct(struct sql_parser *p)
{
    if (!sql_accept(p, "nulls distinct") && sql_at(p, "nulls not")) {
        refuse_clause(p, "NULLS NOT DISTINCT",
                      "Make the columns NOT NULL, and give them a default in place of null.");
    }
}

/* Whether 'name' is an option that only tunes PostgreSQL's storage. */
static bool is_tuning_option(const char *name)
{
    static const char *const prefixes[] = {
        "fillfactor",
        "autovacuum_",
        "toast",
        "vacuum_",
        "parallel_workers",
        "log_autovacuum_",
        "deduplicate_items",
        "fastupdate",
        "gin_pending_list_limit",
        "pages_per_range",
        "autosummarize",
        "buffering",
        "user_catalog_table",
        "timescaledb.transaction_per_chunk",
        "tsdb.transaction_per_chunk",
    };
    for (size_t i = 0; i < SQL_COUNT(prefixes); i++) {
        if (strncmp(name, prefixes[i], strlen(prefixes[i])) == 0) {
            return true;
        }
    }
    return false;
}

static void parse_storage_option(struct sql_parser *p, struct create_table *t,
                                 struct hypertable_options *hypertable)
{
    uint32_t position = p->token.position;
    if (sql_accept(p, "oids = false")) {
        return;
    }
    const char *name = sql_parse_setting_name(p);
    if ((t != NULL && parse_table_option(p, name, t)) ||
        (hypertable != NULL && parse_hypertable_option(p, name, position, hypertable))) {
        return;
    }
    if (!is_tuning_option(name)) {
        sql_fail_at(p->arena->context, position,
                    strchr(name, '.') != NULL ? SQLSTATE_FEATURE_NOT_SUPPORTED
                                              : SQLSTATE_INVALID_PARAMETER_VALUE,
                    "unrecognized parameter \"%.100s\"", name);
    }
    if (sql_accept(p, "=")) {
        (void)sql_accept(p, "-");
        if (p->token.kind == SQL_TOKEN_SYMBOL) {
            sql_syntax_error(p);
        }
        sql_advance(p);
    }
}

void parse_storage_options(struct sql_parser *p, struct create_table *t,
                           struct hypertable_options *hypertable)
{
    sql_expect(p, "(");
    do {
        parse_storage_option(p, t, hypertable);
    } while (sql_accept(p, ","));
    sql_expect(p, ")");
}

/* --- sequences --- */

static int64_t parse_bigint(struct sql_parser *p)
{
    const char *sign = !sql_accept(p, "+") && sql_accept(p, "-") ? "-" : "";
    if (p->token.kind != SQL_TOKEN_NUMBER) {
        sql_syntax_error(p);
    }
    union sql_value value = {0};
    const char *text = sql_printf(p->arena, "%s%s", sign, sql_advance(p).text);
    (void)sql_input(p->arena, SQL_INT8, bytes_str(text), &value);
    return value.integer;
}

bool parse_sequence_option(struct sql_parser *p, struct sequence_clause *s)
{
    /* A longer spelling comes before its prefix. */
    static const struct {
        const char *words;
        enum sequence_option option;
        bool has_value;
    } spellings[] = {
        {"increment by", SEQUENCE_INCREMENT, true},
        {"increment", SEQUENCE_INCREMENT, true},
        {"minvalue", SEQUENCE_MINIMUM, true},
        {"no minvalue", SEQUENCE_MINIMUM, false},
        {"maxvalue", SEQUENCE_MAXIMUM, true},
        {"no maxvalue", SEQUENCE_MAXIMUM, false},
        {"start with", SEQUENCE_START, true},
        {"start", SEQUENCE_START, true},
        {"restart with", SEQUENCE_RESTART, true},
        {"restart", SEQUENCE_RESTART, false},
        {"cache", SEQUENCE_CACHE, true},
        {"cycle", SEQUENCE_CYCLE, true},
        {"no cycle", SEQUENCE_CYCLE, false},
        {"as", SEQUENCE_TYPE, true},
        {"owned by none", SEQUENCE_OWNER, false},
        {"owned by", SEQUENCE_OWNER, true},
        {"sequence name", SEQUENCE_NAME, true},
    };
    uint32_t position = p->token.position;
    size_t i = 0;
    while (i < SQL_COUNT(spellings) && !sql_accept(p, spellings[i].words)) {
        i++;
    }
    if (i == SQL_COUNT(spellings)) {
        return false;
    }
    enum sequence_option option = spellings[i].option;
    if (s->options[option].is_given) {
        sql_fail_at(p->arena->context, position, SQLSTATE_SYNTAX_ERROR,
                    "conflicting or redundant options");
    }
    bool has_value =
        spellings[i].has_value ||
        (option == SEQUENCE_RESTART && (p->token.kind == SQL_TOKEN_NUMBER || sql_at(p, "-")));
    s->options[option].is_given = true;
    s->options[option].has_value = has_value;
    if (has_value && option < SEQUENCE_CYCLE) {
        s->options[option].number = parse_bigint(p);
    } else if (option == SEQUENCE_TYPE) {
        s->type = sql_parse_type(p).type;
    } else if (option == SEQUENCE_NAME) {
        s->name = sql_parse_table_name(p);
    } else if (has_value && option == SEQUENCE_OWNER) {
        s->owner_column = parse_column_of_table(p, &s->owner);
    }
    return true;
}

enum identity parse_identity_kind(struct sql_parser *p)
{
    if (sql_accept(p, "always")) {
        return IDENTITY_ALWAYS;
    }
    sql_expect(p, "by default");
    return IDENTITY_BY_DEFAULT;
}

void parse_identity(struct sql_parser *p, struct column_clause *column)
{
    column->identity = parse_identity_kind(p);
    if (sql_at(p, "as (")) {
        refuse_clause(p, "a computed column", "Compute the value in a view.");
    }
    sql_expect(p, "as identity");
    if (sql_accept(p, "(")) {
        do {
            if (!parse_sequence_option(p, &column->sequence)) {
                sql_syntax_error(p);
            }
        } while (p->token.kind == SQL_TOKEN_WORD);
        sql_expect(p, ")");
    }
}

/* --- constraints --- */

static enum referential_action parse_action(struct sql_parser *p)
{
    static const char *const words[] = {
        [REFERENCE_NO_ACTION] = "no action",     [REFERENCE_RESTRICT] = "restrict",
        [REFERENCE_CASCADE] = "cascade",         [REFERENCE_SET_NULL] = "set null",
        [REFERENCE_SET_DEFAULT] = "set default",
    };
    for (size_t i = 0; i < SQL_COUNT(words); i++) {
        if (sql_accept(p, words[i])) {
            if (sql_at(p, "(")) {
                refuse_clause(p, "a list of columns in an action", "Leave out the list.");
            }
            return (enum referential_action)i;
        }
    }
    sql_syntax_error(p);
    return REFERENCE_NO_ACTION;
}

static void parse_reference(struct sql_parser *p, struct constraint_clause *k)
{
    k->declared.kind = CONSTRAINT_FOREIGN_KEY;
    sql_expect(p, "references");
    k->parent = sql_parse_table_name(p);
    if (sql_at(p, "(")) {
        k->parent_columns = sql_parse_names(p);
    }
    if (sql_at(p, "match partial")) {
        refuse_clause(p, "MATCH PARTIAL", "Use MATCH SIMPLE or MATCH FULL.");
    }
    k->declared.matches_full = !sql_accept(p, "match simple") && sql_accept(p, "match full");
    bool has_update = sql_accept(p, "on update");
    k->declared.on_update = has_update ? parse_action(p) : REFERENCE_NO_ACTION;
    k->declared.on_delete = sql_accept(p, "on delete") ? parse_action(p) : REFERENCE_NO_ACTION;
    if (!has_update && sql_accept(p, "on update")) {
        k->declared.on_update = parse_action(p);
    }
}

/* Parses the rest of PRIMARY KEY or UNIQUE. INCLUDE is ignored, because an index lookup always
 * reads the whole row. */
static void parse_key(struct sql_parser *p, struct constraint_clause *k, bool of_table)
{
    if (k->declared.kind == CONSTRAINT_UNIQUE) {
        parse_nulls_distinct(p);
    }
    if (of_table && sql_accept(p, "using index")) {
        k->index = sql_parse_name(p);
        return;
    }
    if (of_table) {
        k->columns = sql_parse_names(p);
    }
    if (of_table && sql_accept(p, "include")) {
        sql_parse_names(p);
    }
    if (sql_accept(p, "with")) {
        parse_storage_options(p, NULL, NULL);
    }
    if (sql_accept(p, "using index")) {
        parse_tablespace(p);
    }
}

void parse_constraint_attributes(struct sql_parser *p, struct constraint *k)
{
    uint32_t position = p->token.position;
    bool is_immediate = false;
    for (bool more = true; more;) {
        if (sql_accept(p, "deferrable")) {
            k->is_deferrable = true;
        } else if (sql_accept(p, "not deferrable")) {
            is_immediate = true;
        } else if (sql_accept(p, "initially deferred")) {
            k->is_deferrable = k->is_deferred = true;
        } else if (sql_accept(p, "not valid")) {
            k->is_unvalidated = true;
        } else {
            more = sql_accept(p, "initially immediate") || sql_accept(p, "no inherit");
        }
    }
    struct sql_context *c = p->arena->context;
    if (is_immediate && k->is_deferrable) {
        sql_fail_at(c, position, SQLSTATE_SYNTAX_ERROR, "conflicting constraint properties");
    } else if (k->is_deferrable && k->kind != CONSTRAINT_FOREIGN_KEY) {
        sql_fail_at(c, position, SQLSTATE_FEATURE_NOT_SUPPORTED, "a deferrable %s is not supported",
                    k->kind == CONSTRAINT_CHECK ? "check" : "unique key");
        sql_hint(c, "Leave out DEFERRABLE. Only foreign keys can wait for the commit.");
    } else if (k->is_unvalidated && constraint_is_unique(k)) {
        sql_fail_at(c, position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "a unique key cannot be marked NOT VALID");
    }
}

/* Parses a constraint. Returns NULL if none comes next. */
static struct constraint_clause *parse_constraint(struct sql_parser *p, const char *name,
                                                  bool of_table)
{
    struct constraint_clause k = {.declared.name = name, .position = p->token.position};
    if (sql_accept(p, "check (")) {
        k.declared.kind = CONSTRAINT_CHECK;
        k.condition = sql_parse_fragment(p);
        sql_expect(p, ")");
    } else if (sql_accept(p, "primary key")) {
        k.declared.kind = CONSTRAINT_PRIMARY_KEY;
        parse_key(p, &k, of_table);
    } else if (sql_accept(p, "unique")) {
        k.declared.kind = CONSTRAINT_UNIQUE;
        parse_key(p, &k, of_table);
    } else if (of_table && sql_accept(p, "foreign key")) {
        k.columns = sql_parse_names(p);
        parse_reference(p, &k);
    } else if (!of_table && sql_at(p, "references")) {
        parse_reference(p, &k);
    } else {
        return NULL;
    }
    parse_constraint_attributes(p, &k.declared);
    return memcpy(sql_take(p->arena, sizeof k), &k, sizeof k);
}

static bool at_exclusion(const struct sql_parser *p)
{
    return sql_at(p, "exclude (") || sql_at(p, "exclude using");
}

bool at_table_constraint(const struct sql_parser *p)
{
    return sql_at(p, "constraint") || sql_at(p, "check") || sql_at(p, "primary key") ||
           sql_at(p, "unique") || sql_at(p, "foreign") || at_exclusion(p);
}

/* NOT NULL is stored as a column property, so the constraint's name and NOT VALID are ignored. */
const char *parse_table_not_null(struct sql_parser *p)
{
    struct sql_parser ahead = *p;
    if (sql_accept(&ahead, "constraint")) {
        sql_advance(&ahead);
    }
    if (!sql_at(&ahead, "not null")) {
        return NULL;
    }
    if (sql_accept(p, "constraint")) {
        sql_parse_name(p);
    }
    sql_expect(p, "not null");
    const char *column = sql_parse_name(p);
    for (bool more = true; more;) {
        more = sql_accept(p, "no inherit") || sql_accept(p, "not valid");
    }
    return column;
}

struct constraint_clause *parse_table_constraint(struct sql_parser *p)
{
    const char *name = sql_accept(p, "constraint") ? sql_parse_name(p) : NULL;
    if (at_exclusion(p)) {
        refuse_clause(p, "an exclusion constraint",
                      "Use a unique key, or check under an advisory lock.");
    }
    struct constraint_clause *k = parse_constraint(p, name, true);
    if (k == NULL) {
        sql_syntax_error(p);
        return sql_new(p->arena, 1, sizeof *k);
    }
    return k;
}

/* --- columns --- */

static bool parse_serial(struct sql_parser *p, struct sql_field *field)
{
    static const struct {
        const char *word;
        enum sql_type type;
        enum value_type stored;
    } serials[] = {
        {"smallserial", SQL_INT2, VALUE_INT16}, {"serial2", SQL_INT2, VALUE_INT16},
        {"serial", SQL_INT4, VALUE_INT32},      {"serial4", SQL_INT4, VALUE_INT32},
        {"bigserial", SQL_INT8, VALUE_INT64},   {"serial8", SQL_INT8, VALUE_INT64},
    };
    for (size_t i = 0; i < SQL_COUNT(serials); i++) {
        if (sql_accept(p, serials[i].word)) {
            field->written = (struct sql_type_name){serials[i].type, -1, serials[i].word};
            field->type = serials[i].stored;
            return true;
        }
    }
    return false;
}

static void parse_value_source(struct sql_parser *p, struct column_clause *column)
{
    if (column->is_serial || column->identity != IDENTITY_NONE ||
        !sql_fragment_is_null(column->initial)) {
        sql_fail_at(p->arena->context, p->token.position, SQLSTATE_SYNTAX_ERROR,
                    "multiple default values specified for column \"%s\"", column->field.name);
    }
    if (sql_accept(p, "generated")) {
        parse_identity(p, column);
    } else {
        sql_expect(p, "default");
        column->initial = sql_parse_fragment(p);
    }
}

static bool parse_column_part(struct sql_parser *p, struct column_clause *column,
                              struct sql_list *constraints)
{
    const char *name = sql_accept(p, "constraint") ? sql_parse_name(p) : NULL;
    struct constraint_clause *k = parse_constraint(p, name, false);
    if (k != NULL) {
        sql_names_add(p->arena, &k->columns, column->field.name);
        sql_list_add(p->arena, constraints, k);
    } else if (sql_accept(p, "not null")) {
        column->field.not_null = true;
        sql_accept(p, "no inherit");
    } else if (sql_accept(p, "null")) {
        column->field.nullable = true;
    } else if (sql_at(p, "default") || sql_at(p, "generated")) {
        parse_value_source(p, column);
    } else if (sql_at(p, "collate")) {
        parse_column_collation(p);
    } else {
        return name != NULL;
    }
    return true;
}

void parse_column(struct sql_parser *p, struct column_clause *column, struct sql_list *constraints)
{
    struct sql_field *field = &column->field;
    field->position = p->token.position;
    field->name = sql_parse_name(p);
    column->is_serial = parse_serial(p, field);
    if (!column->is_serial) {
        sql_parse_stored_type(p, field);
    }
    for (bool more = true; more;) {
        more = parse_column_part(p, column, constraints);
    }
    field->not_null |= column->is_serial || column->identity != IDENTITY_NONE;
    if (field->not_null && field->nullable) {
        sql_fail_at(p->arena->context, field->position, SQLSTATE_SYNTAX_ERROR,
                    "conflicting NULL/NOT NULL declarations for column \"%s\"", field->name);
    }
}
