/* SPDX-License-Identifier: Apache-2.0 */
/* Checks the rights of the session's user, and records each passed check so that it can be repeated
 * after a revocation. */
#include "sql/access/sql_rights.h"

#include <stdio.h>

#include "base/mem.h"
#include "tsdb/catalog/hidden_database.h"
#include "tsdb/catalog/temporary_catalog.h"
#include "tsdb/settings/settings.h"

/* A check that has passed. */
struct need {
    const struct sql_settings *settings;
    const char *action; /* the admin-only action; NULL: the check is for 'rights' on the object */
    unsigned rights;
    char database[SQL_LIMIT_NAME_SIZE + 1];
    char table[SQL_LIMIT_NAME_SIZE + 1];
};

bool sql_has_users(const struct sql_settings *s)
{
    return s->access != NULL && access_has_users(s->access);
}

bool sql_is_admin(const struct sql_settings *s)
{
    return !sql_has_users(s) || access_is_admin(s->access, s->actor);
}

unsigned sql_rights_on(const struct sql_settings *s, const char *database, const char *table)
{
    return sql_has_users(s) && !database_is_temporary(database)
               ? access_rights(s->access, s->actor, bytes_str(database), bytes_str(table))
               : ACCESS_ALL;
}

bool sql_may_see(const struct sql_settings *s, const char *database, const char *table)
{
    if (database_is_hidden_from(bytes_str(database), s->actor)) {
        return false;
    }
    return !sql_has_users(s) || database_is_temporary(database) ||
           access_may_see(s->access, s->actor, bytes_str(database), bytes_str(table));
}

bool sql_may_see_user(const struct sql_settings *s, const char *user)
{
    return sql_is_admin(s) || strcmp(user, s->user) == 0;
}

const char *sql_visible_setting(const struct sql_settings *s, const struct setting *setting,
                                const char *value)
{
    return setting->type == SETTING_TEXT && value[0] != 0 && !sql_is_admin(s) ? "(hidden)" : value;
}

/* --- checks --- */

static void free_need(void *need)
{
    mem_free(need);
}

static enum err_code judge(const struct need *n, struct err *e)
{
    const struct sql_settings *s = n->settings;
    return n->action != NULL ? access_need_admin(s->access, s->actor, n->action, e)
                             : access_need(s->access, s->actor, n->rights, bytes_str(n->database),
                                           bytes_str(n->table), e);
}

static bool is_same(const void *need, const void *other)
{
    const struct need *a = need;
    const struct need *b = other;
    return a->action == b->action && a->rights == b->rights &&
           strcmp(a->database, b->database) == 0 && strcmp(a->table, b->table) == 0;
}

static bool check(struct sql_context *c, const struct need *n)
{
    struct err e;
    if (judge(n, &e) != ERR_OK) {
        return sql_fail_with(c, &e);
    }
    if (sql_find_deferred(c, free_need, is_same, n) == NULL) {
        sql_defer(c, free_need, mem_dup(n, sizeof *n));
    }
    return true;
}

bool sql_need_admin(struct sql_context *c, const char *action)
{
    return !sql_has_users(c->settings) ||
           check(c, &(struct need){.settings = c->settings, .action = action});
}

bool sql_need_rights(struct sql_context *c, unsigned rights, const char *database,
                     const char *table)
{
    if (database_is_hidden_from(bytes_str(database), c->settings->actor)) {
        return sql_fail(c, SQLSTATE_INVALID_CATALOG_NAME, "database \"%s\" does not exist",
                        database);
    }
    if (!sql_has_users(c->settings)) {
        return true;
    }
    if (rights == 0) {
        return sql_need_admin(c, "run this statement");
    }
    if (database_is_temporary(database)) {
        return true;
    }
    struct need n = {.settings = c->settings, .rights = rights};
    (void)snprintf(n.database, sizeof n.database, "%s", database);
    (void)snprintf(n.table, sizeof n.table, "%s", table);
    return check(c, &n);
}

bool sql_need_scan(struct sql_context *c, const char *database, const char *table,
                   uint32_t position)
{
    bool own = position != 0 && position == c->own_scan_position;
    return sql_need_rights(c, own ? c->target_rights : ACCESS_SELECT, database, table);
}

static bool is_denied(const void *need, const void *context)
{
    return !check(*(struct sql_context *const *)context, need);
}

bool sql_rights_recheck(struct sql_context *c, const struct sql_context *earlier)
{
    return sql_find_deferred(earlier, free_need, is_denied, &c) == NULL;
}

/* --- the scan of UPDATE and DELETE --- */

static bool is_constant(const struct sql_node *n)
{
    static const unsigned kinds =
        1U << SQL_NODE_NULL | 1U << SQL_NODE_BOOL | 1U << SQL_NODE_NUMBER | 1U << SQL_NODE_STRING |
        1U << SQL_NODE_PARAMETER | 1U << SQL_NODE_DEFAULT | 1U << SQL_NODE_OPERATOR |
        1U << SQL_NODE_CAST | 1U << SQL_NODE_CALL;
    bool constant = (kinds & 1U << n->kind) != 0 && (n->kind != SQL_NODE_CALL || n->call == NULL);
    for (uint32_t i = 0; constant && i < n->args.count; i++) {
        constant = is_constant(n->args.items[i]);
    }
    return constant;
}

static bool is_comparison(const struct sql_node *n)
{
    static const char *const operators[] = {"=", "<>", "<", "<=", ">", ">="};
    for (size_t i = 0; n->kind == SQL_NODE_OPERATOR && i < SQL_COUNT(operators); i++) {
        if (strcmp(n->text, operators[i]) == 0) {
            return true;
        }
    }
    return n->kind == SQL_NODE_BETWEEN || n->kind == SQL_NODE_IN || n->kind == SQL_NODE_IS;
}

static bool is_plain_condition(const struct sql_node *n)
{
    bool joins = n->kind == SQL_NODE_AND || n->kind == SQL_NODE_OR || n->kind == SQL_NODE_NOT;
    if (!joins && !is_comparison(n)) {
        return n->kind == SQL_NODE_NAME || is_constant(n);
    }
    bool plain = true;
    for (uint32_t i = 0; plain && i < n->args.count; i++) {
        plain = is_plain_condition(n->args.items[i]);
    }
    return plain;
}

void sql_allow_own_scan(struct sql_context *c, struct sql_table_name table,
                        const struct sql_node *where, struct sql_list values)
{
    bool plain = where == NULL || is_plain_condition(where);
    for (uint32_t i = 0; plain && i < values.count; i++) {
        plain = is_constant(values.items[i]);
    }
    c->own_scan_position = plain ? table.position : 0;
}
