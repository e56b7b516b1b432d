/* SPDX-License-Identifier: Apache-2.0 */
/* DROP TABLE, DROP [MATERIALIZED] VIEW, DROP INDEX and DROP SEQUENCE. */
#include "sql/session/sql_rule_hooks.h"
#include "sql/tables/table_changes.h"
#include "sql/transaction/definition_locks.h"

struct drop_statement {
    enum sql_relation_kind kind;
    struct sql_list names; /* struct sql_table_name */
    bool is_concurrent;
    bool if_exists;
    bool cascades;
};

static void *parse_drop(struct sql_parser *p, enum sql_relation_kind kind)
{
    struct drop_statement *s = sql_new(p->arena, 1, sizeof *s);
    s->kind = kind;
    s->is_concurrent = kind == SQL_RELATION_INDEX && sql_accept(p, "concurrently");
    s->if_exists = sql_accept(p, "if exists");
    s->names = parse_table_names(p);
    s->cascades = sql_parse_cascade(p);
    return s;
}

static void *parse_drop_table(struct sql_parser *p)
{
    return parse_drop(p, SQL_RELATION_TABLE);
}

static void *parse_drop_view(struct sql_parser *p)
{
    return parse_drop(p, SQL_RELATION_VIEW);
}

static void *parse_drop_materialized_view(struct sql_parser *p)
{
    return parse_drop(p, SQL_RELATION_MATERIALIZED_VIEW);
}

static void *parse_drop_index(struct sql_parser *p)
{
    return parse_drop(p, SQL_RELATION_INDEX);
}

static void *parse_drop_sequence(struct sql_parser *p)
{
    return parse_drop(p, SQL_RELATION_SEQUENCE);
}

static void add_index(struct sql_removal *r, struct sql_named named)
{
    if (!constraint_is_index(named.index)) {
        sql_fail(r->x->context, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                 "cannot drop index %s because constraint %s on table %s requires it",
                 named.index->name, named.index->name, named.table->name);
        sql_hint(r->x->context, "Use ALTER TABLE ... DROP CONSTRAINT.");
    }
    sql_spare_inserts(r->x, named.table);
    sql_removal_add_constraint(r, named.table, named.index);
}

static void run_drop(struct sql_execution *x)
{
    const struct drop_statement *s = x->tree;
    struct sql_removal r = {.x = x, .cascades = s->cascades};
    if (check_concurrent(x, s->is_concurrent)) {
        (void)sql_execution_newest_catalog(x, false);
    }
    /* Look up all names first, so that a missing relation is reported before any other error. */
    struct sql_named *found = sql_new(x->arena, s->names.count, sizeof *found);
    for (uint32_t i = 0; i < s->names.count && sql_continue(x->context); i++) {
        const struct sql_table_name *name = s->names.items[i];
        found[i] = sql_named_find(x, *name, s->kind, s->if_exists);
    }
    for (uint32_t i = 0; i < s->names.count && sql_continue(x->context); i++) {
        if (found[i].index != NULL) {
            add_index(&r, found[i]);
        } else if (found[i].table != NULL) {
            sql_removal_add_relation(&r, found[i].table);
        }
    }
    bool warns = sql_removal_run(&r) && sql_rule_hooks()->warn_of_readers != NULL;
    for (uint32_t i = 0; warns && i < s->names.count; i++) {
        if (found[i].index == NULL && found[i].table != NULL) {
            sql_rule_hooks()->warn_of_readers(x, found[i].table);
        }
    }
}

static const struct sql_statement_kind kinds[] = {
    {"drop table", "DROP TABLE", SQL_STATEMENT_WRITES, parse_drop_table, NULL, run_drop},
    {"drop view", "DROP VIEW", SQL_STATEMENT_WRITES, parse_drop_view, NULL, run_drop},
    {"drop materialized view", "DROP MATERIALIZED VIEW", SQL_STATEMENT_WRITES,
     parse_drop_materialized_view, NULL, run_drop},
    {"drop index", "DROP INDEX", SQL_STATEMENT_WRITES, parse_drop_index, NULL, run_drop},
    {"drop sequence", "DROP SEQUENCE", SQL_STATEMENT_WRITES, parse_drop_sequence, NULL, run_drop},
};
const struct sql_statement_set sql_drop_statements = {kinds, SQL_COUNT(kinds)};
