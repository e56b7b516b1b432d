/* SPDX-License-Identifier: Apache-2.0 */
/* pg_settings, with the settings of the session and of the cluster, and pg_reload_conf(). */
#include "sql/access/sql_rights.h"
#include "sql/catalog/sql_virtual.h"
#include "sql/functions/sql_function.h"
#include "sql/session/sql_figures.h"
#include "sql/session/sql_statement_kind.h"
#include "sql/session/sql_variables.h"
#include "tsdb/access/access_limits.h"
#include "tsdb/settings/parameter.h"

static const char *type_of_value(const char *value)
{
    if (strcmp(value, "on") == 0 || strcmp(value, "off") == 0) {
        return "bool";
    }
    return value[0] != 0 && value[strspn(value, "0123456789")] == 0 ? "integer" : "string";
}

static void set_choices(struct sql_row *r, const char *choices)
{
    struct buf array = {0};
    buf_put_u8(&array, '{');
    for (const char *at = choices; *at != 0; at++) {
        buf_put_u8(&array, *at == '|' ? ',' : (uint8_t)*at);
    }
    buf_put_u8(&array, '}');
    sql_row_buf(r, "enumvals", &array);
    sql_row_text(r, "vartype", "enum");
}

static void describe_session_setting(struct sql_row *r, const struct sql_setting_info *info)
{
    const struct sql_settings *s = r->context->settings;
    const char *value = sql_string(r->arena, bytes_str(s->setting(s->session, info->name)));
    const char *initial = info->read_only ? value : info->initial;
    struct parameter p;
    sql_row_text(r, "vartype", type_of_value(value));
    /* synchronous_commit is both a session setting and a cluster setting. */
    if (parameter_find(info->name, &p)) {
        initial = sql_session_default_commit_mode(s->session);
        set_choices(r, p.setting->choices);
    }
    sql_row_text(r, "setting", value);
    sql_row_text(r, "category", "Session");
    const char *context = sql_variable_needs_admin(info->name) ? "superuser" : "user";
    sql_row_text(r, "context", info->read_only ? "internal" : context);
    const char *source = "default";
    const char *reset =
        info->read_only ? value : sql_session_initial_setting(s->session, info->name, &source);
    sql_row_text(r, "source", strcmp(value, reset) != 0 ? "session" : source);
    sql_row_text(r, "reset_val", reset);
    sql_row_text(r, "boot_val", initial);
}

static void describe_cap(struct sql_row *r, enum access_cap cap)
{
    const struct sql_settings *s = r->context->settings;
    const struct access_default *d = access_cap_entry(s->access, s->actor, cap);
    sql_row_text(r, "context", "superuser");
    sql_row_text(r, "boot_val", "0");
    if (d != NULL) {
        sql_row_text(r, "source", d->user != 0 ? "user" : "configuration file");
    }
}

static void describe_segment_size(struct sql_row *r)
{
    struct sql_progress_figures f;
    if (r->context->settings->backend->figures != NULL &&
        sql_figures_read(r->context, SQL_FIGURES_NODE, &f)) {
        struct buf size = {0};
        buf_printf(&size, "%llu", (unsigned long long)f.segment_size);
        sql_row_buf(r, "setting", &size);
        sql_row_text(r, "unit", "B");
        sql_row_text(r, "boot_val", NULL);
        sql_row_text(r, "vartype", "integer");
    }
}

static void set_value(struct sql_row *r, const char *column, const struct parameter *p,
                      const char *text)
{
    char bare[PARAMETER_NUMBER_SIZE];
    char canonical[SETTING_VALUE_SIZE];
    int64_t number = 0;
    bool has_unit = p->unit != NULL &&
                    settings_parse(p->setting, bytes_str(text), canonical, &number, NULL) == ERR_OK;
    sql_row_text(r, column, has_unit ? parameter_print_bare(p, number, bare) : text);
}

static void describe_type(struct sql_row *r, const struct parameter *p)
{
    const struct setting *s = p->setting;
    char bare[PARAMETER_NUMBER_SIZE];
    if (s->type == SETTING_ENUM) {
        set_choices(r, s->choices);
    } else if (s->type == SETTING_BOOL || s->type == SETTING_TEXT) {
        sql_row_text(r, "vartype", s->type == SETTING_BOOL ? "bool" : "string");
    } else {
        sql_row_text(r, "vartype", s->type == SETTING_FRACTION ? "real" : "integer");
        sql_row_text(r, "min_val", parameter_print_bare(p, s->min, bare));
        sql_row_text(r, "max_val", parameter_print_bare(p, s->max, bare));
    }
}

static void describe_cluster_setting(struct sql_row *r, const struct parameter *p,
                                     const struct settings *values)
{
    const struct setting *s = p->setting;
    const char *value =
        sql_visible_setting(r->context->settings, s, settings_text(values, p->index));
    set_value(r, "setting", p, value);
    sql_row_text(r, "unit", p->unit); /* clients know only units of time and size */
    sql_row_text(r, "category", "Cluster");
    sql_row_text(r, "extra_desc", s->is_common ? NULL : "For tuning.");
    sql_row_text(r, "context", s->restart ? "postmaster" : "sighup");
    sql_row_text(r, "source", strcmp(value, s->initial) != 0 ? "configuration file" : "default");
    describe_type(r, p);
    set_value(r, "boot_val", p, s->initial);
    set_value(r, "reset_val", p, value);
}

static void fill_settings(struct sql_row *r)
{
    const struct sql_settings *s = r->context->settings;
    if (s->backend == NULL) {
        return;
    }
    sql_session_refresh(s->session);
    struct settings *values = s->backend->settings(s->backend->self);
    for (struct sql_setting_info info = {0}; sql_next_setting(&info);) {
        struct parameter p;
        sql_row_text(r, "name", info.name);
        sql_row_text(r, "short_desc", info.description);
        if (info.initial != NULL) {
            describe_session_setting(r, &info);
        } else if (parameter_find(info.name, &p)) {
            describe_cluster_setting(r, &p, values);
        }
        if (strcmp(info.name, "wal_segment_size") == 0) {
            describe_segment_size(r);
        }
        enum access_cap cap = access_cap_named(bytes_str(info.name));
        if (cap != ACCESS_CAP_COUNT) {
            describe_cap(r, cap);
        }
        sql_row_add(r);
    }
    settings_unref(values);
}

static const struct sql_virtual_table tables[] = {
    {"pg_settings", 12104, 'v',
     "name:text setting:text unit:text category:text short_desc:text extra_desc:text "
     "context:text vartype:text source:text min_val:text max_val:text enumvals:_text "
     "boot_val:text reset_val:text sourcefile:text sourceline:int4 pending_restart:bool=f",
     fill_settings},
};

const struct sql_virtual_set sql_settings_tables = {tables, SQL_COUNT(tables), false};

/* pg_reload_conf(). A changed setting takes effect when the node applies its log entry, so this
 * only waits for the node to catch up. */
static bool reload(struct sql_call *call)
{
    const struct sql_backend *b = call->context->settings->backend;
    struct tsdb_view *view = NULL;
    struct err e;
    if (b == NULL) {
        return sql_fail(call->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "pg_reload_conf() is not supported here");
    }
    if (b->pin(b->self, false, &view, &e) != ERR_OK) {
        return sql_fail_with(call->context, &e);
    }
    b->unpin(b->self, view);
    return sql_return_integer(call, true);
}

static const struct sql_function functions[] = {
    {"pg_reload_conf", SQL_BOOL, {SQL_NONE}, reload, .flags = SQL_VOLATILE | SQL_EFFECTS},
};

const struct sql_function_set sql_settings_functions = {functions, SQL_COUNT(functions)};
