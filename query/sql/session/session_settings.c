/* SPDX-License-Identifier: Apache-2.0 */
/* How the startup message and the variables of a session take effect. */
#include <stdio.h>
#include <strings.h>

#include "base/utf8.h"
#include "base/version.h"
#include "sql/access/sql_rights.h"
#include "sql/catalog/sql_catalog.h"
#include "sql/core/client_behaviour.h"
#include "sql/session/database_settings.h"
#include "sql/session/session_state.h"
#include "sql/session/time_settings.h"
#include "sql/session/variable_definitions.h"
#include "sql/types/sql_encoding.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/catalog/hidden_database.h"
#include "tsdb/settings/parameter.h"

static bool is_on(const struct sql_session *s, const char *name)
{
    return strcmp(sql_variables_get(s->variables, name), "on") == 0;
}

void sql_session_apply_variables(struct sql_session *s)
{
    const struct sql_variables *v = s->variables;
    if (s->variables_applied == sql_variables_generation(v)) {
        return;
    }
    s->variables_applied = sql_variables_generation(v);
    s->statement_timeout_ms = sql_variables_get_ms(v, "statement_timeout");
    sql_locks_set_timeout(s->locks, sql_variables_get_ms(v, "lock_timeout"));
    s->transaction_timeout_ms = sql_variables_get_ms(v, "transaction_timeout");
    sql_session_time_transaction(s);
    s->idle_timeout_ms = sql_variables_get_ms(v, "idle_session_timeout");
    s->idle_transaction_timeout_ms = sql_variables_get_ms(v, "idle_in_transaction_session_timeout");
    bool logs_slow = strcmp(sql_variables_get(v, "log_min_duration_statement"), "-1") != 0;
    s->slow_ms = logs_slow ? (int64_t)sql_variables_get_ms(v, "log_min_duration_statement") : -1;
    s->stale_reads = is_on(s, "stale_reads");
    s->settings.memory_limit = (size_t)sql_variables_get_size(v, "max_statement_memory");
    s->settings.work_memory = (size_t)sql_variables_get_size(v, "work_mem");
    sql_session_follow_commit_mode(s);
    const struct sql_encoding *encoding =
        sql_encoding_find(bytes_str(sql_variables_get(v, "client_encoding")));
    s->encoding = encoding->converts ? encoding : NULL;

    const char *database = sql_variables_get(v, "database");
    bool times_differ = sql_session_follow_time_settings(s);
    bool push_down_off = !is_on(s, "push_down");
    bool rewrites_off = !is_on(s, "query_rewrites");
    bool serves_fdw = is_on(s, "fdw_compatibility");
    struct sql_temporary_place place =
        sql_path_temporary_place(sql_variables_get(v, "search_path"));
    bool names_differ = memcmp(&place, &s->settings.temporary_place, sizeof place) != 0;
    s->settings.temporary_place = place;
    if (times_differ || names_differ || push_down_off != s->settings.push_down_off ||
        rewrites_off != s->settings.rewrites_off || serves_fdw != s->settings.serves_fdw ||
        strcmp(database, s->database) != 0) {
        s->epoch++;
    }
    s->settings.push_down_off = push_down_off;
    s->settings.rewrites_off = rewrites_off;
    s->settings.serves_fdw = serves_fdw;
    (void)snprintf(s->database, sizeof s->database, "%s", database);
    sql_activity_set_names(s->activity, s->user, database,
                           sql_variables_get(v, "application_name"));
}

static void set_by_server(struct sql_session *s, const char *name, const char *value)
{
    struct sql_context c;
    sql_context_init(&c, &s->settings, NULL);
    sql_variables_set(s->variables, &c, name, value, SQL_VARIABLE_SERVER);
    sql_context_deinit(&c);
}

bool sql_session_follow_node(struct sql_session *s)
{
    bool cut_off = s->backend.is_cut_off != NULL && s->backend.is_cut_off(s->backend.self);
    if (cut_off != s->cut_off) {
        s->cut_off = cut_off;
        set_by_server(s, "in_hot_standby", cut_off ? "on" : "off");
        sql_session_apply_variables(s);
    }
    return cut_off;
}

static bool has_database(const struct sql_session *s, const char *name)
{
    struct catalog *catalog = s->backend.catalog(s->backend.self);
    bool found =
        catalog_has_database(catalog, bytes_str(name)) && !database_is_hidden(bytes_str(name));
    catalog_unref(catalog);
    return found;
}

/* Whether the database exists. If it is unknown and the node has no leader, fails at once, so that
 * the client tries its next host. */
static bool find_database(struct sql_session *s, struct sql_context *c, const char *name)
{
    if (strcmp(name, SQL_DEFAULT_DATABASE) == 0 || has_database(s, name)) {
        return true;
    }
    if (!s->stale_reads && sql_session_follow_node(s)) {
        sql_fail(c, SQLSTATE_CANNOT_CONNECT_NOW,
                 "cannot look up database \"%.255s\": this node has no leader", name);
        sql_hint(c, "Connect to another node, or to the database " SQL_DEFAULT_DATABASE ".");
        return false;
    }
    return sql_session_catch_up(s, c, s->stale_reads) && has_database(s, name);
}

static bool check_database(struct sql_session *s, struct sql_context *c, const char *name)
{
    if (find_database(s, c, name)) {
        return true;
    }
    sql_fail(c, SQLSTATE_INVALID_CATALOG_NAME, "database \"%.255s\" does not exist", name);
    sql_hint(c, "The database " SQL_DEFAULT_DATABASE
                " always accepts connections. SHOW DATABASES lists the others.");
    return false;
}

static bool check_not_cluster_setting(struct sql_context *c, const char *name)
{
    struct parameter p;
    if (!parameter_find(name, &p)) {
        return true;
    }
    sql_fail(c, SQLSTATE_CANT_CHANGE_RUNTIME_PARAM, "\"%s\" is a cluster setting", name);
    sql_hint(c, "Use SET CLUSTER SETTING %s, or ALTER SYSTEM SET.", p.name);
    return false;
}

static bool check_encoding(const struct sql_session *s, struct sql_context *c, const char *name)
{
    const struct sql_encoding *encoding = sql_encoding_find(bytes_str(name));
    return encoding == NULL || !encoding->converts || s->client.converts ||
           sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "this connection supports only the client_encoding UTF8");
}

bool sql_session_check_setting(struct sql_session *s, struct sql_context *c, const char *name,
                               const char *value)
{
    if (value != NULL && strcasecmp(name, "database") == 0 && !check_database(s, c, value)) {
        return false;
    }
    if (value != NULL && strcasecmp(name, "client_encoding") == 0 && !check_encoding(s, c, value)) {
        return false;
    }
    /* A cluster setting such as ts.wal.wal_level must not be accepted as a custom session
     * setting. */
    if (sql_variables_get(s->variables, name) == NULL && !check_not_cluster_setting(c, name)) {
        return false;
    }
    return sql_session_check_commit_mode(s, c, name, value);
}

/* An empty search_path gets no warning, because pg_dump and its scripts set one and qualify every
 * name. postgres_fdw does the same with the path pg_catalog. */
void sql_session_warn_of_path(struct sql_session *s, const char *name, const char *value)
{
    if (value != NULL && strcasecmp(name, "search_path") == 0 &&
        !client_sign_has(CLIENT_SIGN_SEARCH_PATH, value, CLIENT_QUALIFIES_NAMES) &&
        !sql_path_has_public(value) && !s->settings.serves_fdw) {
        sql_session_notice(s, "WARNING", SQLSTATE_WARNING,
                           "search_path (%.100s) lacks the schema public, but tables are still "
                           "created and found there, because there are no further schemas. To keep "
                           "tables apart, use a database for each group.",
                           value);
    }
}

bool sql_session_may_change(struct sql_context *c, const char *name)
{
    bool is_memory = strcasecmp(name, "max_statement_memory") == 0;
    return !sql_variable_needs_admin(name) ||
           sql_need_admin(c, is_memory ? "change the memory of a statement"
                                       : "change what the node logs");
}

bool sql_session_set(struct sql_session *s, struct sql_context *c, const char *name,
                     const char *value, enum sql_variable_scope scope)
{
    bool is_of_client = scope == SQL_VARIABLE_STARTUP || scope == SQL_VARIABLE_SESSION ||
                        scope == SQL_VARIABLE_LOCAL;
    if ((is_of_client && !sql_session_may_change(c, name)) ||
        !sql_session_check_setting(s, c, name, value)) {
        return false;
    }
    bool ok = sql_variables_set(s->variables, c, name, value, scope);
    if (ok) {
        sql_session_note_time_setting(s, c, name, value, scope);
        sql_session_warn_of_path(s, name, value);
    }
    sql_session_apply_variables(s);
    return ok;
}

/* Copies the next word of the startup options into 'word', and returns the remaining text. A
 * backslash escapes the next character. */
static const char *read_option_word(const char *text, struct buf *word)
{
    buf_reset(word);
    for (text += strspn(text, " \t"); *text != 0 && *text != ' ' && *text != '\t'; text++) {
        text += text[0] == '\\' && text[1] != 0 ? 1 : 0;
        buf_put_u8(word, (uint8_t)*text);
    }
    buf_put_u8(word, 0);
    return text + strspn(text, " \t");
}

/* The startup parameter "options": -c name=value, -cname=value or --name=value. */
static void apply_options(struct sql_session *s, struct sql_context *c, const char *text)
{
    struct buf word = {0};
    for (text += strspn(text, " \t"); *text != 0 && !sql_failed(c);) {
        text = read_option_word(text, &word);
        char *name = (char *)word.data;
        bool known = strncmp(name, "-c", 2) == 0 || strncmp(name, "--", 2) == 0;
        if (strcmp(name, "-c") == 0) {
            text = read_option_word(text, &word);
            name = (char *)word.data;
        } else if (known) {
            name += 2;
        }
        char *equals = strchr(name, '=');
        if (!known || equals == NULL) {
            sql_fail(c, SQLSTATE_SYNTAX_ERROR,
                     "invalid word in the connection's options: \"%.100s\"", name);
            sql_hint(c, "Write each option as -c name=value.");
            break;
        }
        *equals = 0;
        for (char *dash = strchr(name, '-'); dash != NULL; dash = strchr(dash, '-')) {
            *dash = '_';
        }
        sql_session_set(s, c, name, equals + 1, SQL_VARIABLE_STARTUP);
    }
    buf_deinit(&word);
}

static void apply_parameter(struct sql_session *s, struct sql_context *c,
                            struct sql_startup_parameter p)
{
    if (strcmp(p.name, "options") == 0) {
        apply_options(s, c, p.value);
    } else if (strcmp(p.name, "replication") == 0) {
        const char *word = sql_variable_switch_word(p.value);
        if (word == NULL || strcmp(word, "off") != 0) {
            sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
                     "replication connections are not supported");
        }
    } else if (strcmp(p.name, "user") != 0 && strcmp(p.name, "database") != 0) {
        sql_session_set(s, c, p.name, p.value, SQL_VARIABLE_STARTUP);
    }
}

static const char *interrupted(void *session)
{
    struct sql_session *s = session;
    if (s->backend.offer_core != NULL) {
        s->backend.offer_core(s->backend.self);
    }
    return sql_session_interruption(s);
}

static const char *setting(void *session, const char *name)
{
    return sql_session_setting(session, name);
}

static bool set_setting(void *session, struct sql_context *c, const char *name, const char *value,
                        bool local)
{
    return sql_session_set(session, c, name, value,
                           local ? SQL_VARIABLE_LOCAL : SQL_VARIABLE_SESSION);
}

static const char *parameter_value(const struct sql_startup_parameter *parameters, size_t count,
                                   const char *name)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(parameters[i].name, name) == 0) {
            return parameters[i].value;
        }
    }
    return "";
}

/* Whether 'database' is a name that clients use by default: the user's name, or "postgres" or
 * "template1" for PostgreSQL's tools. */
static bool is_default_of_clients(const char *database, const char *user)
{
    return strcmp(database, user) == 0 || strcmp(database, "postgres") == 0 ||
           strcmp(database, "template1") == 0;
}

bool sql_session_configure(struct sql_session *s, struct sql_context *c,
                           const struct sql_startup_parameter *parameters, size_t count)
{
    s->settings = (struct sql_settings){.database = s->database,
                                        .user = s->user,
                                        .actor = s->backend.actor,
                                        .backend = &s->backend,
                                        .activities = s->backend.activities,
                                        .process_id = s->backend.process_id,
                                        .io = s->backend.io,
                                        .random_seed = (uint64_t)s->backend.now_ns(s->backend.self),
                                        .pool = s->backend.pool,
                                        .spill = s->backend.spill,
                                        .spill_held = s->backend.spill_held,
                                        .helpers = s->backend.helpers,
                                        .session = s,
                                        .interrupted = interrupted,
                                        .setting = setting,
                                        .set_setting = set_setting};
    const char *user = parameter_value(parameters, count, "user");
    const char *database = parameter_value(parameters, count, "database");
    if (user[0] == 0 || strlen(user) > SQL_LIMIT_NAME_SIZE || !utf8_is_valid(bytes_str(user))) {
        return sql_fail(c, SQLSTATE_INVALID_AUTHORIZATION_SPECIFICATION,
                        "the startup message needs a user name of up to %d bytes",
                        SQL_LIMIT_NAME_SIZE);
    }
    (void)snprintf(s->user, sizeof s->user, "%s", user);
    char connections_max[sizeof "18446744073709551615"];
    (void)snprintf(connections_max, sizeof connections_max, "%zu", s->backend.connections_max);
    set_by_server(s, "max_connections", connections_max);
    set_by_server(s, "session_authorization", user);
    set_by_server(s, "server_version", "15.0 (Tidemark " TIDEMARK_VERSION ")");
    sql_session_apply_variables(s);
    sql_session_check_login(s, c);
    for (size_t i = 0; i < count && !sql_failed(c); i++) {
        apply_parameter(s, c, parameters[i]);
    }
    bool implied = database[0] == 0 || (!sql_failed(c) && is_default_of_clients(database, user) &&
                                        !find_database(s, c, database));
    if (sql_failed(c) ||
        (!implied && !sql_session_set(s, c, "database", database, SQL_VARIABLE_STARTUP))) {
        return false;
    }
    sql_session_take_defaults(s);
    s->is_configured = true;
    return true;
}
