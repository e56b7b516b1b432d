/* SPDX-License-Identifier: Apache-2.0 */
/* Stores the values of a session's settings, and keeps or restores them at commit, rollback and
 * savepoints. */
#include "sql/session/sql_variables.h"

#include <strings.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/suggestion.h"
#include "base/utf8.h"
#include "sql/session/variable_definitions.h"
#include "tsdb/access/access_limits.h"
#include "tsdb/settings/parameter.h"

enum { CUSTOM_COUNT_MAX = 1000, VALUE_SIZE_MAX = 8192, SUGGESTED_COUNT_MAX = 128 };

/* One setting. It owns its strings, except those borrowed from the definition. Borrowing keeps
 * opening a session cheap, which each HTTP request does. */
struct variable {
    const struct sql_variable_definition *definition; /* NULL for a custom setting */
    const char *name;
    const char *value;
    const char *initial; /* what RESET restores */
    /* The value after a commit; NULL if the transaction has not changed the setting. */
    const char *if_commit;
    /* The value after a rollback; NULL if the transaction has not changed the setting. */
    const char *if_rollback;
    const char *reported;           /* the value last sent to the client, or NULL */
    enum sql_variable_scope origin; /* the scope that 'initial' comes from */
    bool is_set; /* the session has set the value, so a new default does not change it */
    bool is_set_if_rollback;
};

struct sql_variables {
    struct variable *items;
    size_t count;
    size_t capacity;
    size_t defined_count;
    uint64_t generation;
    bool changed_in_transaction;
};

static bool is_borrowed(const struct variable *item, const char *text)
{
    const struct sql_variable_definition *d = item->definition;
    return text == NULL || (d != NULL && (text == d->name || text == d->initial));
}

static void free_text(const struct variable *item, const char *text)
{
    if (!is_borrowed(item, text)) {
        mem_free((void *)(uintptr_t)text);
    }
}

static void replace(const struct variable *item, const char **text, const char *value)
{
    const char *copy = is_borrowed(item, value) ? value : mem_strdup(value);
    free_text(item, *text);
    *text = copy;
}

static struct variable *add(struct sql_variables *v, const char *name)
{
    v->items = mem_grow(v->items, &v->capacity, v->count + 1, sizeof *v->items);
    v->items[v->count] = (struct variable){
        .name = mem_strdup(name), .value = mem_strdup(""), .initial = mem_strdup("")};
    return &v->items[v->count++];
}

struct sql_variables *sql_variables_open(void)
{
    struct sql_variables *v = mem_zalloc(sizeof *v);
    while (sql_variable_definition_at(v->capacity) != NULL) {
        v->capacity++;
    }
    v->items = mem_alloc(v->capacity * sizeof *v->items);
    for (; v->count < v->capacity; v->count++) {
        const struct sql_variable_definition *d = sql_variable_definition_at(v->count);
        v->items[v->count] = (struct variable){
            .definition = d, .name = d->name, .value = d->initial, .initial = d->initial};
    }
    v->defined_count = v->count;
    v->generation = 1;
    return v;
}

void sql_variables_close(struct sql_variables *v)
{
    for (size_t i = 0; i < v->count; i++) {
        const struct variable *item = &v->items[i];
        free_text(item, item->name);
        free_text(item, item->value);
        free_text(item, item->initial);
        free_text(item, item->if_commit);
        free_text(item, item->if_rollback);
        free_text(item, item->reported);
    }
    mem_free(v->items);
    mem_free(v);
}

static struct variable *find(const struct sql_variables *v, const char *name)
{
    for (size_t i = 0; i < v->count; i++) {
        if ((v->items[i].name[0] | ' ') == (name[0] | ' ') &&
            strcasecmp(v->items[i].name, name) == 0) {
            return &v->items[i];
        }
    }
    return NULL;
}

const char *sql_variables_get(const struct sql_variables *v, const char *name)
{
    const struct variable *item = find(v, name);
    return item != NULL ? item->value : NULL;
}

uint64_t sql_variables_get_ms(const struct sql_variables *v, const char *name)
{
    uint64_t ms = 0;
    const char *text = sql_variables_get(v, name);
    CHECK(text != NULL);
    return sql_variable_read_ms(text, &ms) ? ms : 0;
}

uint64_t sql_variables_get_size(const struct sql_variables *v, const char *name)
{
    int64_t size = 0;
    const char *text = sql_variables_get(v, name);
    CHECK(text != NULL);
    return parameter_read_size(text, "kB", &size) ? (uint64_t)size : 0;
}

const char *sql_variables_spelling(const struct sql_variables *v, const char *name)
{
    const struct variable *item = find(v, name);
    return item != NULL ? item->name : NULL;
}

const char *sql_variables_name(size_t index)
{
    const struct sql_variable_definition *d = sql_variable_definition_at(index);
    return d != NULL ? d->name : NULL;
}

bool sql_variables_describe(size_t index, struct sql_setting_info *out)
{
    const struct sql_variable_definition *d = sql_variable_definition_at(index);
    if (d != NULL) {
        *out = (struct sql_setting_info){d->name, d->initial, d->description, d->read == NULL};
    }
    return d != NULL;
}

static void assign(struct sql_variables *v, struct variable *item, const char *value,
                   enum sql_variable_scope scope)
{
    if (scope != SQL_VARIABLE_SERVER && scope < item->origin) {
        return;
    }
    if (scope != SQL_VARIABLE_SESSION && scope != SQL_VARIABLE_LOCAL) {
        replace(item, &item->initial, value);
        /* replace() may have freed the text that 'value' pointed to. */
        value = item->is_set ? item->value : item->initial;
        item->origin = scope;
    } else if (item->if_rollback == NULL) {
        item->is_set_if_rollback = item->is_set;
        replace(item, &item->if_rollback, item->value);
        replace(item, &item->if_commit, item->value);
        v->changed_in_transaction = true;
    }
    if (scope == SQL_VARIABLE_SESSION) {
        item->is_set = value != item->initial;
        replace(item, &item->if_commit, value);
    }
    replace(item, &item->value, value);
    v->generation++;
}

static void fail_unknown(struct sql_context *c, const char *name)
{
    const char *names[SUGGESTED_COUNT_MAX];
    size_t count = 0;
    while (count < SUGGESTED_COUNT_MAX && (names[count] = sql_variables_name(count)) != NULL) {
        count++;
    }
    sql_fail(c, SQLSTATE_UNDEFINED_OBJECT, "unrecognized configuration parameter \"%.100s\"", name);
    const char *meant = suggestion_find(name, names, count);
    if (meant != NULL) {
        sql_hint(c, "Did you mean %s?", meant);
    }
}

static struct variable *find_or_add(struct sql_variables *v, struct sql_context *c,
                                    const char *name)
{
    struct variable *item = find(v, name);
    if (item != NULL) {
        return item;
    }
    if (strchr(name, '.') == NULL || strlen(name) > SQL_LIMIT_NAME_SIZE) {
        fail_unknown(c, name);
        return NULL;
    }
    if (v->count - v->defined_count == CUSTOM_COUNT_MAX) {
        sql_fail(c, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                 "a session may have at most %d settings of its own", CUSTOM_COUNT_MAX);
        return NULL;
    }
    return add(v, name);
}

bool sql_variables_set(struct sql_variables *v, struct sql_context *c, const char *name,
                       const char *value, enum sql_variable_scope scope)
{
    struct variable *item = find_or_add(v, c, name);
    if (item == NULL) {
        return false;
    }
    const struct sql_variable_definition *d = item->definition;
    if (d != NULL && d->read == NULL && scope != SQL_VARIABLE_SERVER) {
        sql_fail(c, SQLSTATE_CANT_CHANGE_RUNTIME_PARAM, "parameter \"%s\" cannot be changed",
                 item->name);
        if (access_cap_named(bytes_str(name)) != ACCESS_CAP_COUNT) {
            sql_hint(c, "An admin sets this cap with ALTER USER name SET, or ALTER SYSTEM SET.");
        }
        return false;
    }
    if (value != NULL && (strlen(value) > VALUE_SIZE_MAX || !utf8_is_valid(bytes_str(value)))) {
        return sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "the value of parameter \"%s\" must be UTF-8 of up to %d bytes", item->name,
                        VALUE_SIZE_MAX);
    }
    if (value == NULL || d == NULL || d->read == NULL) {
        assign(v, item, value != NULL ? value : item->initial, scope);
        return true;
    }
    struct buf canonical = {0};
    bool valid = d->read(c, d, value, &canonical);
    if (valid) {
        buf_put_u8(&canonical, 0);
        assign(v, item, (const char *)canonical.data, scope);
    }
    buf_deinit(&canonical);
    return valid;
}

enum sql_variable_scope sql_variables_origin(const struct sql_variables *v, const char *name)
{
    const struct variable *item = find(v, name);
    if (item == NULL) {
        return SQL_VARIABLE_SERVER;
    }
    return item->is_set || strcmp(item->value, item->initial) != 0 ? SQL_VARIABLE_SESSION
                                                                   : item->origin;
}

bool sql_variables_forget_cluster(struct sql_variables *v)
{
    for (size_t i = 0; !v->changed_in_transaction && i < v->defined_count; i++) {
        struct variable *item = &v->items[i];
        if (item->origin == SQL_VARIABLE_CLUSTER) {
            assign(v, item, item->definition->initial, SQL_VARIABLE_SERVER);
        }
    }
    return !v->changed_in_transaction;
}

const char *sql_variables_initial(const struct sql_variables *v, const char *name,
                                  const char **source)
{
    static const char *const sources[] = {[SQL_VARIABLE_SERVER] = "default",
                                          [SQL_VARIABLE_CLUSTER] = "configuration file",
                                          [SQL_VARIABLE_DATABASE] = "database",
                                          [SQL_VARIABLE_USER] = "user",
                                          [SQL_VARIABLE_DATABASE_USER] = "database user",
                                          [SQL_VARIABLE_STARTUP] = "client"};
    const struct variable *item = find(v, name);
    *source = sources[item != NULL ? item->origin : SQL_VARIABLE_SERVER];
    return item != NULL ? item->initial : NULL;
}

void sql_variables_reset_all(struct sql_variables *v)
{
    for (size_t i = 0; i < v->count; i++) {
        struct variable *item = &v->items[i];
        if (item->is_set || item->if_commit != NULL || strcmp(item->value, item->initial) != 0) {
            assign(v, item, item->initial, SQL_VARIABLE_SESSION);
        }
    }
}

void sql_variables_end_transaction(struct sql_variables *v, bool committed)
{
    for (size_t i = 0; v->changed_in_transaction && i < v->count; i++) {
        struct variable *item = &v->items[i];
        if (item->if_commit != NULL) {
            replace(item, &item->value, committed ? item->if_commit : item->if_rollback);
            item->is_set = committed ? item->is_set : item->is_set_if_rollback;
            replace(item, &item->if_commit, NULL);
            replace(item, &item->if_rollback, NULL);
            v->generation++;
        }
    }
    v->changed_in_transaction = false;
}

struct sql_variables_savepoint {
    struct sql_variables_savepoint *next;
    size_t index;
    char *value;
    char *if_commit;
};

struct sql_variables_savepoint *sql_variables_savepoint(const struct sql_variables *v)
{
    struct sql_variables_savepoint *first = NULL;
    for (size_t i = 0; v->changed_in_transaction && i < v->count; i++) {
        const struct variable *item = &v->items[i];
        if (item->if_commit != NULL) {
            struct sql_variables_savepoint savepoint = {first, i, mem_strdup(item->value),
                                                        mem_strdup(item->if_commit)};
            first = mem_dup(&savepoint, sizeof savepoint);
        }
    }
    return first;
}

void sql_variables_rewind(struct sql_variables *v, const struct sql_variables_savepoint *savepoint)
{
    sql_variables_end_transaction(v, false);
    for (; savepoint != NULL; savepoint = savepoint->next) {
        assign(v, &v->items[savepoint->index], savepoint->if_commit, SQL_VARIABLE_SESSION);
        assign(v, &v->items[savepoint->index], savepoint->value, SQL_VARIABLE_LOCAL);
    }
}

void sql_variables_free_savepoint(struct sql_variables_savepoint *savepoint)
{
    while (savepoint != NULL) {
        struct sql_variables_savepoint *next = savepoint->next;
        mem_free(savepoint->value);
        mem_free(savepoint->if_commit);
        mem_free(savepoint);
        savepoint = next;
    }
}

uint64_t sql_variables_generation(const struct sql_variables *v)
{
    return v->generation;
}

void sql_variables_report(struct sql_variables *v,
                          void (*report)(void *self, const char *name, const char *value),
                          void *self)
{
    for (size_t i = 0; i < v->defined_count; i++) {
        struct variable *item = &v->items[i];
        if (item->definition->reported &&
            (item->reported == NULL || strcmp(item->reported, item->value) != 0)) {
            replace(item, &item->reported, item->value);
            report(self, item->name, item->value);
        }
    }
}
