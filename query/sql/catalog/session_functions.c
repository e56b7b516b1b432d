/* SPDX-License-Identifier: Apache-2.0 */
/* The system functions that describe the server and the session. */
#include "base/text/ascii.h"
#include "base/version.h"
#include "sql/catalog/sql_catalog.h"
#include "sql/catalog/sql_role.h"
#include "sql/catalog/sql_temporary_names.h"
#include "sql/core/client_behaviour.h"
#include "sql/functions/sql_function.h"
#include "sql/parser/sql_lexer.h"
#include "sql/types/sql_encoding.h"

enum fact { VERSION, USER, DATABASE, ENCODING, EMPTY };

static bool fact(struct sql_call *call)
{
    const struct sql_settings *s = call->context->settings;
    const char *const facts[] = {[VERSION] = ("PostgreSQL 15.0 (Tidemark " TIDEMARK_VERSION ")"),
                                 [USER] = s->user,
                                 [DATABASE] = s->database,

                                 [ENCODING] = "UTF8",
                                 [EMPTY] = ""};
    return sql_return_text(call, bytes_str(facts[call->function->variant]));
}

static bool return_variant(struct sql_call *call)
{
    call->result.integer = call->function->variant;
    return true;
}

const char *sql_search_path(const struct sql_context *c)
{
    const struct sql_settings *s = c->settings;
    const char *path = s->setting != NULL ? s->setting(s->session, "search_path") : NULL;
    return path != NULL ? path : "public";
}

/* Returns the 1-based offset at which a search_path first names 'schema', or SIZE_MAX. Commas and
 * blanks end a name, except between quotes. */
static size_t place_in_path(const char *path, const char *schema)
{
    for (const char *at = path; *at != 0;) {
        size_t size = 0;
        for (bool is_quoted = false;
             at[size] != 0 && (is_quoted || strchr(", \t\n", at[size]) == NULL); size++) {
            is_quoted ^= at[size] == '"';
        }
        bool has_quotes = size > 2 && at[0] == '"' && at[size - 1] == '"';
        if (has_quotes ? bytes_equal(bytes_of(at + 1, size - 2), bytes_str(schema))
                       : ascii_is_word(bytes_of(at, size), schema)) {
            return (size_t)(at - path) + 1;
        }
        at += size > 0 ? size : 1;
    }
    return SIZE_MAX;
}

bool sql_path_has_public(const char *path)
{
    return place_in_path(path, "public") != SIZE_MAX;
}

/* If search_path omits pg_catalog, that schema is searched first. If it omits public, that schema
 * is searched last. */
struct sql_temporary_place sql_path_temporary_place(const char *path)
{
    size_t own = place_in_path(path, SQL_TEMPORARY_SCHEMA);
    if (own == SIZE_MAX) {
        return (struct sql_temporary_place){0};
    }
    size_t of_public = place_in_path(path, "public");
    size_t of_system = place_in_path(path, "pg_catalog");
    return (struct sql_temporary_place){.follows_public = of_public < own,
                                        .follows_system = of_system < own || of_system == SIZE_MAX,
                                        .takes_new_tables = own < of_public && own < of_system};
}

static bool current_schema(struct sql_call *call)
{
    bool is_temporary = call->context->settings->temporary_place.takes_new_tables;
    return sql_return_text(call, bytes_str(is_temporary ? SQL_TEMPORARY_SCHEMA : "public"));
}

/* Implements current_schemas(). A true argument includes the schemas that are searched implicitly.
 * pg_dump uses the result as the search_path of its script. */
static bool current_schemas(struct sql_call *call)
{
    enum { TEMPORARY, SYSTEM, PUBLIC, COUNT };
    static const char *const names[COUNT] = {SQL_TEMPORARY_SCHEMA, "pg_catalog", "public"};
    const struct sql_context *c = call->context;
    const bool exists[COUNT] = {sql_has_temporary(c) ||
                                    c->settings->temporary_place.takes_new_tables,
                                true, !client_has(c, CLIENT_QUALIFIES_NAMES)};
    const char *shown[COUNT] = {0};
    size_t places[COUNT] = {0};
    size_t count = 0;
    for (size_t i = 0; i < COUNT; i++) {
        size_t place = place_in_path(sql_search_path(c), names[i]);
        bool is_implicit = place == SIZE_MAX && i != PUBLIC;
        if (!exists[i] || (is_implicit && call->args[0].integer == 0)) {
            continue;
        }
        if (is_implicit) {
            place = 0;
        }
        size_t at = count++;
        for (; at > 0 && places[at - 1] > place; at--) {
            shown[at] = shown[at - 1];
            places[at] = places[at - 1];
        }
        shown[at] = names[i];
        places[at] = place;
    }
    struct sql_array *array = sql_array_new(call->arena, SQL_NAME, count);
    for (size_t i = 0; i < count; i++) {
        array->values[i] = sql_text_ref(call->arena, bytes_str(shown[i]));
    }
    call->result.array = array;
    return true;
}

static bool my_temp_schema(struct sql_call *call)
{
    call->result.integer = sql_has_temporary(call->context) ? SQL_OID_TEMPORARY_SCHEMA : 0;
    return true;
}

static bool backend_pid(struct sql_call *call)
{
    call->result.integer = call->context->settings->process_id;
    return true;
}

static bool return_setting(struct sql_call *call, const char *name, bool may_be_missing)
{
    const struct sql_settings *s = call->context->settings;
    const char *value = s->setting != NULL ? s->setting(s->session, name) : NULL;
    if (value != NULL) {
        return sql_return_text(call, bytes_str(value));
    }
    return may_be_missing ? sql_return_null(call)
                          : sql_fail(call->context, SQLSTATE_UNDEFINED_OBJECT,
                                     "unrecognized configuration parameter \"%.100s\"", name);
}

static bool current_setting(struct sql_call *call)
{
    return return_setting(call, sql_string(call->arena, *call->args[0].text),
                          call->count > 1 && call->args[1].integer != 0);
}

static bool set_config(struct sql_call *call)
{
    const struct sql_settings *s = call->context->settings;
    if (call->nulls[0] != 0) {
        return sql_fail(call->context, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                        "set_config() needs the name of a setting");
    }
    if (s->set_setting == NULL) {
        return sql_fail(call->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "set_config() is not supported here");
    }
    const char *name = sql_string(call->arena, *call->args[0].text);
    const char *value = call->nulls[1] == 0 ? sql_string(call->arena, *call->args[1].text) : NULL;
    return s->set_setting(s->session, call->context, name, value,
                          call->nulls[2] == 0 && call->args[2].integer != 0) &&
           return_setting(call, name, false);
}

static bool user_by_id(struct sql_call *call)
{
    struct sql_role role;
    if (sql_role_of_oid(call->context->settings, call->args[0].integer, &role)) {
        return sql_return_text(call, bytes_str(role.name));
    }
    struct buf text = {0};
    buf_printf(&text, "unknown (OID=%u)", (unsigned)call->args[0].integer);
    return sql_return_buf(call, &text);
}

static bool encoding_to_char(struct sql_call *call)
{
    const struct sql_encoding *encoding = sql_encoding_of_number(call->args[0].integer);
    return sql_return_text(call, bytes_str(encoding != NULL ? encoding->name : ""));
}

static bool char_to_encoding(struct sql_call *call)
{
    const struct sql_encoding *encoding = sql_encoding_find(*call->args[0].text);
    call->result.integer = encoding != NULL ? encoding->number : -1;
    return true;
}

/* Returns a session setting, or 'otherwise' if the query runs outside a session. */
static const char *setting_or(const struct sql_call *call, const char *name, const char *otherwise)
{
    const struct sql_settings *s = call->context->settings;
    const char *value = s->setting != NULL ? s->setting(s->session, name) : NULL;
    return value != NULL ? value : otherwise;
}

static bool client_encoding(struct sql_call *call)
{
    return sql_return_text(call, bytes_str(setting_or(call, "client_encoding", "UTF8")));
}

/* Implements pg_is_in_recovery(), which drivers call to find a server that accepts writes. */
static bool is_in_recovery(struct sql_call *call)
{
    call->result.integer = strcmp(setting_or(call, "in_hot_standby", "off"), "on") == 0;
    return true;
}

/* Implements pg_export_snapshot(). DuckDB calls it before a large scan, and an error would abort
 * its transaction. It does not import a snapshot with an empty name. A client that
 * relies on the snapshot gets an error from SET TRANSACTION SNAPSHOT. */
static bool export_snapshot(struct sql_call *call)
{
    return sql_return_text(call, bytes_str(""));
}

static bool keywords(struct sql_call *call)
{
    const char *word = sql_reserved_word(call->index);
    call->done = word == NULL;
    if (word != NULL) {
        call->row[0].value = sql_text_ref(call->arena, bytes_str(word));
        call->row[1].value = sql_text_ref(call->arena, bytes_str("R"));
        call->row[2].value = sql_integer(false);
        call->row[3].value = sql_text_ref(call->arena, bytes_str("reserved"));
        call->row[4].value = sql_text_ref(call->arena, bytes_str("requires AS"));
    }
    return true;
}

static const struct sql_column keyword_columns[] = {
    {"word", SQL_TEXT, -1},    {"catcode", SQL_CHAR, -1},  {"barelabel", SQL_BOOL, -1},
    {"catdesc", SQL_TEXT, -1}, {"baredesc", SQL_TEXT, -1}, {NULL, SQL_NONE, -1}};

enum { READS_SETTING = SQL_USES_SESSION | SQL_SEES_EFFECTS };

static const struct sql_function functions[] = {
    {"version", SQL_TEXT, {SQL_NONE}, fact, .variant = VERSION},
    {"current_user", SQL_NAME, {SQL_NONE}, fact, .variant = USER},
    {"current_role", SQL_NAME, {SQL_NONE}, fact, .variant = USER},
    {"session_user", SQL_NAME, {SQL_NONE}, fact, .variant = USER},
    {"user", SQL_NAME, {SQL_NONE}, fact, .variant = USER},
    {"current_database", SQL_NAME, {SQL_NONE}, fact, .variant = DATABASE},
    {"current_catalog", SQL_NAME, {SQL_NONE}, fact, .variant = DATABASE},
    {"current_schema", SQL_NAME, {SQL_NONE}, .call = current_schema},
    {"current_schemas",
     SQL_ARRAY_OF(SQL_NAME),
     {SQL_BOOL},
     current_schemas,
     .flags = READS_SETTING},
    {"current_setting", SQL_TEXT, {SQL_TEXT}, current_setting, .flags = READS_SETTING},
    {"current_setting", SQL_TEXT, {SQL_TEXT, SQL_BOOL}, current_setting, .flags = READS_SETTING},
    {"set_config",
     SQL_TEXT,
     {SQL_TEXT, SQL_TEXT, SQL_BOOL},
     set_config,
     .flags = SQL_CALLED_ON_NULL | SQL_VOLATILE | SQL_EFFECTS},
    {"pg_backend_pid", SQL_INT4, {SQL_NONE}, .call = backend_pid},
    {"pg_get_userbyid", SQL_NAME, {SQL_OID}, .call = user_by_id},
    {"pg_get_keywords",
     SQL_RECORD,
     {SQL_NONE},
     keywords,
     SQL_RETURNS_SET,
     .columns = keyword_columns},
    {"pg_client_encoding", SQL_NAME, {SQL_NONE}, client_encoding, .flags = READS_SETTING},
    {"getdatabaseencoding", SQL_NAME, {SQL_NONE}, fact, .variant = ENCODING},
    {"pg_encoding_to_char", SQL_NAME, {SQL_INT4}, .call = encoding_to_char},
    {"pg_char_to_encoding", SQL_INT4, {SQL_NAME}, .call = char_to_encoding},
    {"pg_tablespace_location", SQL_TEXT, {SQL_OID}, fact, .variant = EMPTY},
    {"pg_is_in_recovery", SQL_BOOL, {SQL_NONE}, is_in_recovery, .flags = SQL_USES_SESSION},
    {"pg_my_temp_schema", SQL_OID, {SQL_NONE}, .call = my_temp_schema},
    {"pg_is_other_temp_schema", SQL_BOOL, {SQL_OID}, return_variant, .variant = false},
    {"pg_export_snapshot", SQL_TEXT, {SQL_NONE}, .call = export_snapshot},
};

const struct sql_function_set sql_session_functions = {functions, SQL_COUNT(functions)};
