/* SPDX-License-Identifier: Apache-2.0 */
/* Validates the default settings of the cluster, databases and users, and loads them into
 * sessions. */
#include "sql/session/database_settings.h"

#include <strings.h>

#include "sql/access/sql_rights.h"
#include "sql/session/session_state.h"
#include "sql/session/variable_definitions.h"
#include "tsdb/access/access_limits.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/catalog/policy_links.h"
#include "tsdb/catalog/quota.h"

static const char keys_name[] = "ordinary_keys";

bool sql_database_setting_check(struct sql_execution *x, struct sql_assignment *a)
{
    struct sql_session *s = x->session;
    struct sql_context *c = x->context;
    if (strcasecmp(a->name, "database") == 0) {
        return sql_fail(c, SQLSTATE_CANT_CHANGE_RUNTIME_PARAM,
                        "parameter \"database\" cannot have a default");
    }
    const char *current = a->is_from_current ? sql_session_setting(s, a->name) : NULL;
    if (current != NULL) {
        a->value = sql_string(x->arena, bytes_str(current));
    } else if (a->is_from_current) {
        return sql_fail(c, SQLSTATE_UNDEFINED_OBJECT,
                        "unrecognized configuration parameter \"%.100s\"", a->name);
    }
    struct sql_variables *trial = sql_variables_open();
    bool is_valid = sql_session_may_change(c, a->name) &&
                    sql_session_check_setting(s, c, a->name, a->value) &&
                    sql_variables_set(trial, c, a->name, a->value, SQL_VARIABLE_DATABASE);
    sql_variables_close(trial);
    if (!is_valid) {
        return false;
    }
    const struct sql_variable_definition *d = NULL;
    for (size_t i = 0; (d = sql_variable_definition_at(i)) != NULL; i++) {
        if (strcasecmp(d->name, a->name) == 0) {
            a->name = d->name;
        }
    }
    sql_session_warn_of_path(s, a->name, a->value);
    return true;
}

bool sql_database_may_reset_all(struct sql_context *c, const char *database)
{
    const struct database *d = catalog_find_database(c->catalog, bytes_str(database));
    struct database_setting setting;
    for (size_t offset = 0; d != NULL && database_next_setting(d, &offset, &setting);) {
        bool is_quota = quota_setting_named(bytes_str(setting.name)) != NULL;
        if (is_quota ? !sql_need_admin(c, "change quotas")
                     : !sql_session_may_change(c, setting.name)) {
            sql_hint(c, "Reset the other settings by their names.");
            return false;
        }
    }
    return true;
}

static void take_setting(struct sql_session *s, const char *name, const char *value,
                         enum sql_variable_scope scope)
{
    static const char *const owners[] = {[SQL_VARIABLE_CLUSTER] = "cluster",
                                         [SQL_VARIABLE_DATABASE] = "database",
                                         [SQL_VARIABLE_USER] = "user",
                                         [SQL_VARIABLE_DATABASE_USER] = "user"};
    enum sql_variable_scope origin = sql_variables_origin(s->variables, name);
    if ((origin > scope && origin != SQL_VARIABLE_SESSION) ||
        (strcmp(name, "client_encoding") == 0 && !s->client.converts)) {
        return;
    }
    struct sql_context c;
    sql_context_init(&c, &s->settings, NULL);
    if (!sql_session_set(s, &c, name, value, scope)) {
        sql_session_notice(s, "WARNING", c.error.state, "the %s's setting of %s is ignored: %s",
                           owners[scope], name, c.error.message);
    }
    sql_context_deinit(&c);
}

static void take_database_settings(struct sql_session *s)
{
    struct catalog *catalog = s->backend.catalog(s->backend.self);
    const struct database *d = catalog_find_database(catalog, bytes_str(s->database));
    struct database_setting setting;
    for (size_t offset = 0; d != NULL && database_next_setting(d, &offset, &setting);) {
        if (strcmp(setting.name, keys_name) != 0 &&
            quota_setting_named(bytes_str(setting.name)) == NULL &&
            policy_setting_named(bytes_str(setting.name)) == NULL) {
            take_setting(s, setting.name, setting.value, SQL_VARIABLE_DATABASE);
        }
    }
    catalog_unref(catalog);
}

static void take_entries(struct sql_session *s, enum sql_variable_scope scope)
{
    uint64_t user = scope == SQL_VARIABLE_CLUSTER ? 0 : s->settings.actor.user;
    const char *database = scope == SQL_VARIABLE_DATABASE_USER ? s->database : "";
    if (s->access == NULL || (user == 0 && scope != SQL_VARIABLE_CLUSTER)) {
        return;
    }
    /* Hold a reference, because applying a setting may replace s->access. */
    struct access *access = access_ref(s->access);
    size_t count = 0;
    const struct access_default *all = access_defaults(access, &count);
    for (size_t i = 0; i < count; i++) {
        if (all[i].user == user && strcmp(all[i].database, database) == 0 &&
            access_cap_named(bytes_str(all[i].name)) == ACCESS_CAP_COUNT) {
            take_setting(s, all[i].name, all[i].value, scope);
        }
    }
    access_unref(access);
}

void sql_session_follow_cluster_defaults(struct sql_session *s)
{
    uint64_t hash = s->access != NULL ? access_cluster_defaults_hash(s->access) : 0;
    if (hash != s->cluster_defaults_hash && sql_session_status(s) == 'I' &&
        sql_variables_forget_cluster(s->variables)) {
        s->cluster_defaults_hash = hash;
        take_entries(s, SQL_VARIABLE_CLUSTER);
        sql_session_apply_variables(s);
    }
}

/* The defaults are current, because the login waited for a read barrier if the node has a leader.
 * Higher precedence is applied first, so that an overridden default causes no warning. */
void sql_session_take_defaults(struct sql_session *s)
{
    take_entries(s, SQL_VARIABLE_DATABASE_USER);
    take_entries(s, SQL_VARIABLE_USER);
    take_database_settings(s);
    sql_session_follow_cluster_defaults(s);
}

bool sql_database_has_ordinary_keys(const struct catalog *catalog, const char *database)
{
    const struct database *d = catalog_find_database(catalog, bytes_str(database));
    const char *value = d != NULL ? database_setting(d, keys_name) : NULL;
    const char *word = value != NULL ? sql_variable_switch_word(value) : NULL;
    return word != NULL && strcmp(word, "on") == 0;
}

bool sql_session_has_ordinary_keys(const struct sql_session *s, const struct catalog *catalog,
                                   const char *database)
{
    const char *own = sql_variables_get(s->variables, keys_name);
    const struct database *d = catalog_find_database(catalog, bytes_str(database));
    bool yields = sql_variables_origin(s->variables, keys_name) == SQL_VARIABLE_CLUSTER &&
                  d != NULL && database_setting(d, keys_name) != NULL;
    if (yields || strcmp(own, "auto") == 0) {
        return sql_database_has_ordinary_keys(catalog, database);
    }
    return strcmp(own, "on") == 0;
}
