/* SPDX-License-Identifier: Apache-2.0 */
/* The session defaults and resource limits (caps) that ALTER SYSTEM and ALTER USER set
 * (tsdb/access/access_limits.h). */
#include <inttypes.h>
#include <stdio.h>

#include "base/text/digits.h"
#include "base/text/duration.h"
#include "sql/access/sql_rights.h"
#include "sql/session/database_settings.h"
#include "sql/session/session_state.h"
#include "sql/session/variable_definitions.h"
#include "sql/statements/definitions.h"
#include "tsdb/access/access_change.h"
#include "tsdb/access/access_limits.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/settings/parameter.h"

enum { MEMORY_CAP_MIN = 4 * LIMIT_MIB }; /* with less, a session could not read the catalog */

/* Parses the value of a resource limit into *number, and formats it into 'shown' as SHOW does.
 * Returns false if it is invalid. */
static bool read_cap(enum access_cap cap, const char *text, uint64_t *number,
                     char shown[PARAMETER_NUMBER_SIZE])
{
    struct bytes digits = bytes_str(text);
    int64_t size = 0;
    if (cap == ACCESS_CAP_TIME_MS && sql_variable_read_ms(text, number)) {
        (void)duration_print_postgres(*number, shown);
        return true;
    }
    if (cap == ACCESS_CAP_MEMORY && parameter_read_size(text, "kB", &size)) {
        *number = (uint64_t)size;
        (void)parameter_print_size(size, shown);
        return size == 0 || size >= MEMORY_CAP_MIN;
    }
    if (cap == ACCESS_CAP_RUNNING && digits_take(&digits, INT32_MAX, number)) {
        (void)snprintf(shown, PARAMETER_NUMBER_SIZE, "%" PRIu64, *number);
        return digits.size == 0;
    }
    return false;
}

static bool make_cap(struct sql_execution *x, enum access_cap cap, struct sql_assignment a,
                     struct access_change *change)
{
    static const char *const hints[] = {
        [ACCESS_CAP_TIME_MS] = "up to 24 days, with the unit ms, s, min, h or d",
        [ACCESS_CAP_MEMORY] = "at least 4MB, with the unit kB, MB or GB",
        [ACCESS_CAP_RUNNING] = "a whole number"};
    struct sql_context *c = x->context;
    const char *name = access_cap_name(cap);
    if (!sql_need_admin(c, "limit users")) {
        return false;
    }
    if (change->database.size > 0 || a.is_from_current) {
        return sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "%s caps a user in all databases, and takes neither IN DATABASE nor FROM "
                        "CURRENT",
                        name);
    }
    char *shown = sql_new(x->arena, PARAMETER_NUMBER_SIZE, 1);
    if (a.value != NULL && !read_cap(cap, a.value, &change->number, shown)) {
        sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "invalid value for parameter \"%s\": \"%.100s\"", name, a.value);
        sql_hint(c, "Give %s. 0 means no limit.", hints[cap]);
        return false;
    }
    change->operation = ACCESS_SET_CAP;
    change->name = bytes_str(name);
    change->value = bytes_str(shown);
    change->sets = a.value != NULL;
    return true;
}

static bool may_reset_all(struct sql_context *c, const struct access_change *change)
{
    const struct access *a = c->settings->access;
    const struct access_user *u = a != NULL ? access_find_user(a, change->user) : NULL;
    if (u == NULL) {
        return true;
    }
    size_t count = 0;
    const struct access_default *all = access_defaults(a, &count);
    for (size_t i = 0; i < count; i++) {
        if (all[i].user == u->id && bytes_equal(bytes_str(all[i].database), change->database) &&
            !sql_session_may_change(c, all[i].name)) {
            sql_hint(c, "Reset the other settings by their names.");
            return false;
        }
    }
    return true;
}

static bool make_change(struct sql_execution *x, struct sql_assignment a,
                        struct access_change *change)
{
    if (a.name == NULL) {
        return may_reset_all(x->context, change);
    }
    enum access_cap cap = access_cap_named(bytes_str(a.name));
    if (cap != ACCESS_CAP_COUNT) {
        return make_cap(x, cap, a, change);
    }
    if (!sql_database_setting_check(x, &a)) {
        return false;
    }
    change->name = bytes_str(a.name);
    change->value = bytes_str(a.value != NULL ? a.value : "");
    change->sets = a.value != NULL;
    return true;
}

static void tell_of_idle_cap(struct sql_execution *x, const char *user)
{
    const struct sql_settings *s = x->context->settings;
    const struct access_user *u =
        sql_has_users(s) ? access_find_user(s->access, bytes_str(user)) : NULL;
    if (!sql_has_users(s) || (u != NULL && u->admin)) {
        sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING,
                           "the cap is stored but has no effect now, because %s",
                           u != NULL ? "no cap binds an admin" : "the cluster has no users");
    }
}

void sql_set_default(struct sql_execution *x, const char *user, const char *database,
                     struct sql_assignment a)
{
    const struct sql_settings *s = x->context->settings;
    struct access_change change = {.operation = ACCESS_SET_DEFAULT,
                                   .actor = s->actor,
                                   .user = bytes_str(user),
                                   .database = bytes_str(database)};
    if (sql_execution_newest_catalog(x, false) == NULL || !make_change(x, a, &change)) {
        return;
    }
    struct buf body = {0};
    access_change_put(&body, &change);
    if (a.name == NULL && database[0] == 0 && sql_is_admin(s)) {
        change.operation = ACCESS_SET_CAP;
        access_change_put(&body, &change);
    }
    if (sql_define(x, COMMAND_ACCESS, &body, false, ERR_OK) && change.number > 0) {
        tell_of_idle_cap(x, user);
    }
}
