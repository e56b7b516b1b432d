/* SPDX-License-Identifier: Apache-2.0 */
/* SHOW USERS, SHOW GRANTS and SHOW TOKENS. An admin sees all users, and other users see only
 * themselves. */
#include <stdlib.h>

#include "sql/catalog/sql_role.h"
#include "sql/types/sql_text.h"
#include "sql/users/access_statements.h"

static void *parse_for(struct sql_parser *p)
{
    return sql_accept(p, "for") ? (void *)(uintptr_t)sql_parse_user(p) : NULL;
}

static int compare_names(const void *a, const void *b)
{
    const struct access_user *x = *(void *const *)a;
    const struct access_user *y = *(void *const *)b;
    return strcmp(x->name, y->name);
}

/* Returns the users that the statement shows, sorted by name. */
static struct sql_list find_users(struct sql_execution *x)
{
    const struct sql_settings *s = x->context->settings;
    const char *only = x->tree;
    struct sql_list found = {0};
    if (sql_execution_newest_catalog(x, true) == NULL ||
        (only != NULL && !sql_may_see_user(s, only) &&
         !sql_need_admin(x->context, "look at other users"))) {
        return found;
    }
    size_t count = 0;
    const struct access_user *users = sql_has_users(s) ? access_users(s->access, &count) : NULL;
    for (size_t i = 0; i < count; i++) {
        if (only != NULL ? strcmp(users[i].name, only) == 0 : sql_may_see_user(s, users[i].name)) {
            sql_list_add(x->arena, &found, (void *)(uintptr_t)&users[i]);
        }
    }
    if (found.count > 0) {
        qsort((void *)found.items, found.count, sizeof *found.items, compare_names);
    } else if (only != NULL) {
        sql_fail(x->context, SQLSTATE_UNDEFINED_OBJECT, "user \"%s\" does not exist", only);
    }
    return found;
}

static struct sql_datum text_of(struct sql_execution *x, const char *text)
{
    return (struct sql_datum){.value = sql_text_ref(x->arena, bytes_str(text))};
}

static void bind_users(struct sql_binding *b)
{
    static const struct sql_column columns[] = {{"user_name", SQL_TEXT, -1},
                                                {"is_admin", SQL_BOOL, -1}};
    b->columns = columns;
    b->column_count = SQL_COUNT(columns);
}

static void run_users(struct sql_execution *x)
{
    struct sql_list users = find_users(x);
    for (uint32_t i = 0; i < users.count; i++) {
        const struct access_user *u = users.items[i];
        const struct sql_datum row[] = {text_of(x, u->name), {.value = sql_integer(u->admin)}};
        sql_execution_add_row(x, row);
    }
}

static void bind_grants(struct sql_binding *b)
{
    static const struct sql_column columns[] = {{"user_name", SQL_TEXT, -1},
                                                {"database_name", SQL_TEXT, -1},
                                                {"table_name", SQL_TEXT, -1},
                                                {"rights", SQL_TEXT, -1}};
    b->columns = columns;
    b->column_count = SQL_COUNT(columns);
}

static void add_grants(struct sql_execution *x, const struct access_user *u)
{
    if (u->admin) {
        sql_execution_add_texts(x, (const char *[]){u->name, NULL, NULL, "admin"});
    }
    if (u->backs_up) {
        sql_execution_add_texts(x, (const char *[]){u->name, NULL, NULL, "backup"});
    }
    size_t count = 0;
    const struct access_grant *grants = access_grants(x->context->settings->access, &count);
    struct buf rights = {0};
    for (size_t i = 0; i < count; i++) {
        const struct access_grant *g = &grants[i];
        if (g->user == u->id) {
            buf_reset(&rights);
            access_put_rights(&rights, g->rights);
            const char *row[] = {u->name, g->database, g->table[0] != 0 ? g->table : NULL,
                                 sql_string(x->arena, buf_bytes(&rights))};
            sql_execution_add_texts(x, row);
        }
    }
    buf_deinit(&rights);
}

static void run_grants(struct sql_execution *x)
{
    struct sql_list users = find_users(x);
    for (uint32_t i = 0; i < users.count; i++) {
        add_grants(x, users.items[i]);
    }
}

static void bind_tokens(struct sql_binding *b)
{
    static const struct sql_column columns[] = {{"user_name", SQL_TEXT, -1},
                                                {"token_name", SQL_TEXT, -1},
                                                {"created", SQL_TIMESTAMPTZ, -1}};
    b->columns = columns;
    b->column_count = SQL_COUNT(columns);
}

/* Reports a token's expiry in a notice, because programs rely on the result's columns staying the
 * same. */
static void tell_expiry(struct sql_execution *x, const struct access_user *u,
                        const struct access_token *t)
{
    struct buf time = {0};
    sql_format(x->context, SQL_TIMESTAMPTZ, sql_role_expiry(x->context, t->valid_until_ms), &time);
    sql_session_notice(x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                       "token \"%s\" of user \"%s\" is valid until %.*s", t->name, u->name,
                       (int)time.size, (const char *)time.data);
    buf_deinit(&time);
}

static void add_tokens(struct sql_execution *x, const struct access_user *u)
{
    size_t count = 0;
    const struct access_token *tokens = access_tokens(x->context->settings->access, &count);
    for (size_t i = 0; i < count; i++) {
        const struct access_token *t = &tokens[i];
        bool has_time = t->created_ms > 0 && t->created_ms < INT64_MAX / 1000000;
        if (t->user == u->id) {
            const struct sql_datum row[] = {
                text_of(x, u->name),
                text_of(x, t->name),
                {sql_integer(has_time ? (int64_t)t->created_ms * 1000000 : 0), !has_time}};
            sql_execution_add_row(x, row);
        }
        if (t->user == u->id && t->valid_until_ms != 0) {
            tell_expiry(x, u, t);
        }
    }
}

static void run_tokens(struct sql_execution *x)
{
    struct sql_list users = find_users(x);
    for (uint32_t i = 0; i < users.count; i++) {
        add_tokens(x, users.items[i]);
    }
}

static const struct sql_statement_kind kinds[] = {
    {"show users", "SHOW", 0, NULL, bind_users, run_users},
    {"show grants", "SHOW", 0, parse_for, bind_grants, run_grants},
    {"show tokens", "SHOW", 0, parse_for, bind_tokens, run_tokens},
};
const struct sql_statement_set sql_show_access_statements = {kinds, SQL_COUNT(kinds)};
