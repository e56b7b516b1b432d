/* SPDX-License-Identifier: Apache-2.0 */
/* The syntax of ALTER TABLE. */
#include "sql/core/sql_hints.h"
#include "sql/tables/alter_history.h"
#include "sql/tables/sql_dependents.h"
#include "sql/tables/table_syntax.h"

enum { ACTION_COUNT_MAX = LIMIT_COLUMNS_MAX };

/* Consumes COLUMN, TAG or ATTRIBUTE, and returns whether a tag is meant. A column that is itself
 * named "tag" must be added with ADD COLUMN. */
static bool accept_tag(struct sql_parser *p)
{
    if (sql_accept(p, "column")) {
        return false;
    }
    enum sql_token_kind second = sql_peek_second(p).kind;
    return (second == SQL_TOKEN_WORD || second == SQL_TOKEN_QUOTED) &&
           (sql_accept(p, "tag") || sql_accept(p, "attribute"));
}

static void parse_subject(struct sql_parser *p, struct table_action *a, enum action_kind kind)
{
    a->kind = kind;
    a->column.field.position = p->token.position;
    a->column.field.name = sql_parse_name(p);
}

static void parse_add(struct sql_parser *p, struct table_action *a)
{
    a->column.field.position = p->token.position;
    a->column.field.name = parse_table_not_null(p);
    if (a->column.field.name != NULL) {
        a->kind = ACTION_SET_NOT_NULL;
        return;
    }
    if (at_table_constraint(p)) {
        a->kind = ACTION_ADD_CONSTRAINT;
        sql_list_add(p->arena, &a->constraints, parse_table_constraint(p));
        return;
    }
    a->kind = ACTION_ADD_COLUMN;
    a->column.field.primary = sql_accept(p, "primary tag");
    a->column.field.is_tag = a->column.field.primary || accept_tag(p);
    a->tolerant = sql_accept(p, "if not exists");
    parse_column(p, &a->column, &a->constraints);
}

static void parse_drop(struct sql_parser *p, struct table_action *a)
{
    bool is_constraint = sql_accept(p, "constraint");
    if (!is_constraint) {
        (void)accept_tag(p);
    }
    a->tolerant = sql_accept(p, "if exists");
    parse_subject(p, a, is_constraint ? ACTION_DROP_CONSTRAINT : ACTION_DROP_COLUMN);
    a->cascades = sql_parse_cascade(p);
}

static void parse_identity_change(struct sql_parser *p, struct table_action *a)
{
    a->kind = ACTION_SET_IDENTITY;
    do {
        if (sql_accept(p, "set generated")) {
            a->column.identity = parse_identity_kind(p);
        } else if ((!sql_at(p, "restart") && !sql_accept(p, "set")) ||
                   !parse_sequence_option(p, &a->column.sequence)) {
            sql_syntax_error(p);
        }
    } while (sql_at(p, "set") || sql_at(p, "restart"));
}

static void ignore(struct table_action *a, const char *clause)
{
    a->kind = ACTION_IGNORED;
    a->text = clause;
}

static void parse_column_change(struct sql_parser *p, struct table_action *a)
{
    accept_tag(p);
    parse_subject(p, a, ACTION_RETYPE);
    if (sql_accept(p, "type") || sql_accept(p, "set data type")) {
        sql_parse_stored_type(p, &a->column.field);
        parse_column_collation(p);
        if (sql_accept(p, "using")) {
            a->transform = sql_parse_fragment(p);
        }
    } else if (sql_accept(p, "set default")) {
        a->kind = ACTION_SET_DEFAULT;
        a->column.initial = sql_parse_fragment(p);
    } else if (sql_accept(p, "drop default")) {
        a->kind = ACTION_DROP_DEFAULT;
    } else if (sql_accept(p, "set not null")) {
        a->kind = ACTION_SET_NOT_NULL;
    } else if (sql_accept(p, "drop not null")) {
        a->kind = ACTION_DROP_NOT_NULL;
    } else if (sql_accept(p, "add generated")) {
        a->kind = ACTION_ADD_IDENTITY;
        parse_identity(p, &a->column);
    } else if (sql_accept(p, "drop identity")) {
        a->kind = ACTION_DROP_IDENTITY;
        a->tolerant = sql_accept(p, "if exists");
    } else if (sql_accept(p, "set statistics")) {
        sql_parse_integer(p);
        ignore(a, "SET STATISTICS");
    } else if (sql_accept(p, "set storage") || sql_accept(p, "set compression")) {
        sql_parse_label(p);
        ignore(a, "the storage of a column");
    } else {
        parse_identity_change(p, a);
    }
}

static void parse_rename(struct sql_parser *p, struct table_action *a)
{
    a->kind = ACTION_RENAME;
    if (sql_accept(p, "constraint")) {
        parse_subject(p, a, ACTION_RENAME_CONSTRAINT);
    } else if (!sql_at(p, "to")) {
        accept_tag(p);
        parse_subject(p, a, ACTION_RENAME_COLUMN);
    }
    sql_expect(p, "to");
    a->text = sql_parse_name(p);
}

static bool parse_ignored_action(struct sql_parser *p, struct table_action *a)
{
    if (sql_at(p, "set (") || sql_at(p, "reset (")) {
        a->hypertable.resets = sql_advance(p).text[0] == 'r';
        parse_storage_options(p, NULL, &a->hypertable);
        a->kind = a->hypertable.is_given ? ACTION_SET_OPTIONS : ACTION_IGNORED;
    } else if (sql_accept(p, "cluster on") || sql_accept(p, "replica identity using index")) {
        sql_parse_name(p);
        ignore(a, "the choice of an index");
    } else if (sql_accept(p, "replica identity")) {
        sql_parse_label(p);
        ignore(a, "REPLICA IDENTITY");
    } else if (sql_accept(p, "set unlogged")) {
        ignore(a, "UNLOGGED");
    } else if (sql_accept(p, "set logged") || sql_accept(p, "set without oids") ||
               sql_accept(p, "set without cluster") || sql_accept(p, "set schema public") ||
               sql_accept(p, "set tablespace pg_default") ||
               sql_accept(p, "disable row level security") ||
               sql_accept(p, "disable trigger user") || sql_accept(p, "enable trigger user")) {
        ignore(a, NULL);
    } else {
        return false;
    }
    return true;
}

#define NO_TRIGGERS                                                                                \
    "Tidemark has no triggers. Use DISABLE TRIGGER ALL to check foreign keys at COMMIT."

static void refuse_action(struct sql_parser *p)
{
    static const char *const refused[][3] = {
        {"enable row", "row security", "Grant privileges on a view that selects the rows."},
        {"force row", "row security", "Grant privileges on a view that selects the rows."},
        {"disable trigger", "a named trigger", NO_TRIGGERS},
        {"enable trigger", "a named trigger", NO_TRIGGERS},
        {"enable always trigger", "a named trigger", NO_TRIGGERS},
        {"enable replica trigger", "a named trigger", NO_TRIGGERS},
        {"inherit", "inheritance", "Join the tables in a view."},
        {"attach", "partitioning", SQL_HINT_PARTITIONS},
        {"detach", "partitioning", SQL_HINT_PARTITIONS},
        {"schema", "a schema other than public",
         "Use a database in place of a schema. Copy the table with CREATE TABLE database.table "
         "AS."},
    };
    for (size_t i = 0; i < SQL_COUNT(refused); i++) {
        if (sql_at(p, refused[i][0])) {
            refuse_clause(p, refused[i][1], refused[i][2]);
        }
    }
    if (p->token.kind != SQL_TOKEN_WORD) {
        sql_syntax_error(p);
    }
    sql_unsupported(p, "this action of ALTER TABLE");
}

static void parse_action(struct sql_parser *p, struct table_action *a)
{
    if (sql_accept(p, "add")) {
        parse_add(p, a);
    } else if (sql_accept(p, "alter constraint")) {
        struct constraint_clause *k = sql_new(p->arena, 1, sizeof *k);
        parse_subject(p, a, ACTION_ALTER_CONSTRAINT);
        k->declared.kind = CONSTRAINT_FOREIGN_KEY;
        parse_constraint_attributes(p, &k->declared);
        sql_list_add(p->arena, &a->constraints, k);
    } else if (sql_accept(p, "alter")) {
        parse_column_change(p, a);
    } else if (sql_accept(p, "drop")) {
        parse_drop(p, a);
    } else if (sql_accept(p, "rename")) {
        parse_rename(p, a);
    } else if (sql_accept(p, "validate constraint")) {
        parse_subject(p, a, ACTION_VALIDATE_CONSTRAINT);
    } else if (sql_accept(p, "disable trigger all")) {
        a->kind = ACTION_DISABLE_TRIGGERS;
    } else if (sql_accept(p, "enable trigger all")) {
        a->kind = ACTION_ENABLE_TRIGGERS;
    } else if (sql_accept(p, "owner to")) {
        a->kind = ACTION_OWNER;
        sql_parse_label(p);
    } else if (sql_accept(p, "set retentions") || sql_accept(p, "set retention")) {
        a->kind = ACTION_RETAIN;
        a->retention_ms = sql_parse_period(p);
    } else if (!parse_ignored_action(p, a)) {
        ignore(a, sql_accept(p, "set") ? sql_parse_ignored_clause(p) : NULL);
        if (a->text == NULL) {
            refuse_action(p);
        }
    }
}

void *parse_alter_table(struct sql_parser *p)
{
    struct alter_table *t = sql_new(p->arena, 1, sizeof *t);
    t->if_exists = sql_accept(p, "if exists");
    sql_accept(p, "only");
    t->name = sql_parse_table_name(p);
    if (alter_history_parse(p, t)) {
        return t;
    }
    do {
        struct table_action *a = sql_new(p->arena, 1, sizeof *a);
        parse_action(p, a);
        sql_list_add(p->arena, &t->actions, a);
    } while (t->actions.count < ACTION_COUNT_MAX && sql_accept(p, ","));
    return t;
}
