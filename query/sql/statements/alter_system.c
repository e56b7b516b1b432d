/* SPDX-License-Identifier: Apache-2.0 */
/* ALTER SYSTEM: changes cluster settings by PostgreSQL's names and units, and the defaults of
 * session settings. */
#include <strings.h>

#include "base/text/duration.h"
#include "sql/session/sql_transaction.h"
#include "sql/session/sql_variables.h"
#include "sql/statements/definitions.h"
#include "tsdb/access/access_limits.h"
#include "tsdb/settings/parameter.h"

struct alteration {
    bool all;
    /* The session setting whose default changes; NULL: the cluster setting 'parameter' changes. */
    const char *session_name;
    struct parameter parameter;
    const char *value; /* NULL: the default */
};

/* Looks up a built-in session setting. Custom settings are rejected, because an unknown name with a
 * dot is more likely a misspelled cluster setting. */
static const char *find_session_name(struct sql_context *c, uint32_t position, const char *name)
{
    struct sql_setting_info info;
    for (size_t i = 0; sql_variables_describe(i, &info); i++) {
        if (strcasecmp(info.name, name) != 0) {
            continue;
        }
        if (info.read_only && access_cap_named(bytes_str(name)) == ACCESS_CAP_COUNT) {
            sql_fail_at(c, position, SQLSTATE_CANT_CHANGE_RUNTIME_PARAM,
                        "parameter \"%s\" cannot be changed", info.name);
        }
        return info.name;
    }
    sql_fail_at(c, position, SQLSTATE_UNDEFINED_OBJECT,
                "unrecognized configuration parameter \"%.100s\"", name);
    const char *meant = settings_suggest(bytes_str(name));
    if (meant != NULL) {
        sql_hint(c, "Did you mean \"%s\"?", meant);
    } else {
        sql_hint(c, "SHOW ALL lists the parameters.");
    }
    return NULL;
}

static struct alteration *parse_name(struct sql_parser *p)
{
    struct alteration *a = sql_new(p->arena, 1, sizeof *a);
    uint32_t position = p->token.position;
    const char *name = sql_parse_setting_name(p);
    if (!parameter_find(name, &a->parameter)) {
        a->session_name = find_session_name(p->arena->context, position, name);
    }
    return a;
}

static void *parse_set(struct sql_parser *p)
{
    struct alteration *a = parse_name(p);
    if (!sql_accept(p, "to")) {
        sql_expect(p, "=");
    }
    a->value = sql_parse_setting_value(p, a->session_name != NULL &&
                                              strcmp(a->session_name, "search_path") == 0);
    return a;
}

static void *parse_reset(struct sql_parser *p)
{
    if (!sql_accept(p, "all")) {
        return parse_name(p);
    }
    struct alteration *a = sql_new(p->arena, 1, sizeof *a);
    a->all = true;
    return a;
}

static void hint_choices(struct sql_context *c, const char *choices)
{
    struct buf list = {0};
    for (const char *at = choices; *at != 0; at++) {
        buf_put(&list, *at == '|' ? ", " : at, *at == '|' ? 2 : 1);
    }
    sql_hint(c, "Available values: %.*s.", (int)list.size, (const char *)list.data);
    buf_deinit(&list);
}

static void refuse_value(struct sql_context *c, const struct alteration *a, enum err_code code)
{
    const struct parameter *p = &a->parameter;
    const struct setting *s = p->setting;
    if (code == ERR_RANGE) {
        const char *(*print)(const struct parameter *, int64_t, char *) =
            p->unit != NULL ? parameter_print : parameter_print_bare;
        char min[PARAMETER_NUMBER_SIZE];
        char max[PARAMETER_NUMBER_SIZE];
        sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "%.100s is outside the valid range for parameter \"%s\" (%s .. %s)", a->value,
                 p->name, print(p, s->min, min), print(p, s->max, max));
        return;
    }
    if (s->type == SETTING_BOOL) {
        sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE, "parameter \"%s\" requires a Boolean value",
                 p->name);
        return;
    }
    sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE, "invalid value for parameter \"%s\": \"%.100s\"",
             p->name, a->value);
    if (s->type == SETTING_ENUM) {
        hint_choices(c, s->choices);
    } else if (s->key == SETTING_KEY_TS_WAL_LEVEL) {
        sql_hint(c, "Available values: 0 to 3, or off, sync, flush, byrl.");
    } else if (s->type == SETTING_TEXT) {
        sql_hint(c, "Give one line of up to %d bytes.", SETTING_VALUE_SIZE - 1);
    } else if (p->unit != NULL) {
        sql_hint(c, "Give a number that is not negative, with one of the units %s.",
                 s->type == SETTING_BYTES ? "B, kB, MB, GB and TB" : "ms, s, min, h and d");
    }
}

/* ALTER SYSTEM RESET ALL. It takes two rounds, because one setting can block another, as
 * archive_mode blocks wal_level. Settings with a dot in their name are kept, because their defaults
 * can weaken durability or change the meaning of writes. */
static void reset_all(struct sql_execution *x)
{
    enum { ROUNDS = 2 };
    for (int round = 1; round <= ROUNDS && sql_execution_newest_catalog(x, false) != NULL;
         round++) {
        struct settings *values = x->backend->settings(x->backend->self);
        struct parameter p;
        for (size_t i = 0; !sql_failed(x->context) && parameter_at(i, &p); i++) {
            if (strchr(p.name, '.') != NULL ||
                strcmp(settings_text(values, p.index), p.setting->initial) == 0) {
                continue;
            }
            struct buf note = {0};
            struct err e;
            enum err_code code =
                x->backend->set_setting(x->backend->self, p.setting->name, NULL, &note, &e);
            buf_deinit(&note);
            if (code != ERR_OK && (code != ERR_RANGE || round == ROUNDS)) {
                sql_fail_with(x->context, &e);
            }
        }
        settings_unref(values);
    }
}

static void run(struct sql_execution *x)
{
    const struct alteration *a = x->tree;
    if (sql_transaction_status(x->transaction) != 'I') {
        sql_fail(x->context, SQLSTATE_ACTIVE_SQL_TRANSACTION,
                 "ALTER SYSTEM cannot run inside a transaction block");
        return;
    }
    if (a->all) {
        reset_all(x);
        const struct access *access = x->context->settings->access;
        if (!sql_failed(x->context) && access != NULL &&
            access_cluster_defaults_hash(access) != 0) {
            sql_set_default(x, "", "", (struct sql_assignment){0});
        }
        return;
    }
    if (a->session_name != NULL) {
        sql_set_default(x, "", "", (struct sql_assignment){a->session_name, a->value, false});
        return;
    }
    char room[PARAMETER_NUMBER_SIZE];
    char canonical[SETTING_VALUE_SIZE];
    int64_t number = 0;
    const struct setting *s = a->parameter.setting;
    const char *value =
        a->value != NULL ? parameter_translate(&a->parameter, a->value, false, room) : NULL;
    enum err_code code =
        value != NULL ? settings_parse(s, bytes_str(value), canonical, &number, NULL) : ERR_OK;
    if (code != ERR_OK) {
        refuse_value(x->context, a, code);
    } else {
        sql_execution_set_cluster_setting(x, s->name, value != NULL ? canonical : NULL);
    }
    char warning[DURATION_WARNING_SIZE];
    if (value != NULL && s->type == SETTING_DURATION && !sql_failed(x->context) &&
        duration_warn_of_capital_m(bytes_str(a->value), warning)) {
        sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING, "%s", warning);
    }
}

static const struct sql_statement_kind kinds[] = {
    {"alter system set", "ALTER SYSTEM", SQL_STATEMENT_WRITES, parse_set, NULL, run},
    {"alter system reset", "ALTER SYSTEM", SQL_STATEMENT_WRITES, parse_reset, NULL, run},
};
const struct sql_statement_set sql_alter_system_statements = {kinds, SQL_COUNT(kinds)};
