/* SPDX-License-Identifier: Apache-2.0 */
/* DROP TABLE and TRUNCATE. */
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire.h"
#include "sql/statements/definitions.h"

struct table_list {
    struct sql_list names; /* struct sql_table_name */
    bool if_exists;
};

static struct table_list *parse_tables(struct sql_parser *p, bool if_exists)
{
    struct table_list *list = sql_new(p->arena, 1, sizeof *list);
    list->if_exists = if_exists;
    do {
        struct sql_table_name *name = sql_take(p->arena, sizeof *name);
        sql_accept(p, "only");
        *name = sql_parse_table_name(p);
        sql_list_add(p->arena, &list->names, name);
    } while (sql_accept(p, ","));
    (void)(sql_accept(p, "restart identity") || sql_accept(p, "continue identity"));
    (void)(sql_accept(p, "cascade") || sql_accept(p, "restrict"));
    return list;
}

static void *parse_drop(struct sql_parser *p)
{
    return parse_tables(p, sql_accept(p, "if exists"));
}

static void *parse_truncate(struct sql_parser *p)
{
    sql_accept(p, "table");
    return parse_tables(p, false);
}

/* Changes nothing unless all names are valid. */
static void remove_from(struct sql_execution *x, enum command_kind kind)
{
    const struct table_list *list = x->tree;
    struct sql_list tables = {0};
    sql_execution_newest_catalog(x, false);
    for (uint32_t i = 0; i < list->names.count && !sql_failed(x->context); i++) {
        const struct sql_table_name *name = list->names.items[i];
        const struct table *t = sql_need_table(x, *name, list->if_exists);
        if (t != NULL) {
            sql_list_add(x->arena, &tables, (void *)(uintptr_t)t);
        }
    }
    for (uint32_t i = 0; i < tables.count && !sql_failed(x->context); i++) {
        const struct table *t = tables.items[i];
        struct buf body = {0};
        if (kind == COMMAND_DROP_TABLE) {
            wire_put_str(&body, PB_DROP_TABLE_REQUEST_DATABASE, t->database);
            wire_put_str(&body, PB_DROP_TABLE_REQUEST_TABLE, t->name);
        } else {
            wire_put_str(&body, PB_DELETE_REQUEST_DATABASE, t->database);
            wire_put_str(&body, PB_DELETE_REQUEST_TABLE, t->name);
            wire_put_fixed64(&body, PB_DELETE_REQUEST_TABLE_ID, t->id);
        }
        sql_define(x, kind, &body, true, ERR_NOT_FOUND);
    }
}

static void run_drop(struct sql_execution *x)
{
    remove_from(x, COMMAND_DROP_TABLE);
}

static void run_truncate(struct sql_execution *x)
{
    remove_from(x, COMMAND_DELETE);
}

static const struct sql_statement_kind kinds[] = {
    {"drop table", "DROP TABLE", SQL_STATEMENT_WRITES, parse_drop, NULL, run_drop},
    {"truncate", "TRUNCATE TABLE", SQL_STATEMENT_WRITES, parse_truncate, NULL, run_truncate},
};
const struct sql_statement_set sql_drop_table_statements = {kinds, SQL_COUNT(kinds)};
