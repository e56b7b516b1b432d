/* SPDX-License-Identifier: Apache-2.0 */
/* The cluster settings as a session sees them, and how its commits follow synchronous_commit. */
#include <stdio.h>
#include <strings.h>

#include "sql/access/sql_rights.h"
#include "sql/session/database_settings.h"
#include "sql/session/session_state.h"
#include "sql/session/sql_figures.h"
#include "tsdb/access/access_limits.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/settings/parameter.h"

static const char commit_name[] = "synchronous_commit";
static const char keys_name[] = "ordinary_keys";

/* The values of synchronous_commit, indexed by enum setting_commit. */
static const char *const commit_modes[] = {"auto",         "off", "local",
                                           "remote_write", "on",  "remote_apply"};

static bool read_progress(struct sql_session *s, struct sql_progress_figures *f)
{
    return s->backend.figures != NULL &&
           s->backend.figures(s->backend.self, SQL_FIGURES_NODE, f, NULL) == ERR_OK;
}

void sql_session_refresh(struct sql_session *s)
{
    struct sql_progress_figures f;
    if (s->refreshed || s->stale_reads) {
        return;
    }
    s->refreshed = true;
    struct tsdb_view *view = NULL;
    struct err e;
    if (read_progress(s, &f) && f.has_leader &&
        s->backend.pin(s->backend.self, false, &view, &e) == ERR_OK) {
        s->backend.unpin(s->backend.self, view);
    }
}

static int64_t cluster_value(const struct sql_session *s, enum setting_key key)
{
    struct settings *values = s->backend.settings(s->backend.self);
    int64_t number = settings_value(values, key);
    settings_unref(values);
    return number;
}

static enum setting_commit find_commit_mode(const char *word)
{
    enum setting_commit mode = SETTING_COMMIT_REMOTE_APPLY;
    while (mode > SETTING_COMMIT_AUTO && strcmp(commit_modes[mode], word) != 0) {
        mode--;
    }
    return mode;
}

static enum setting_commit own_commit_mode(const struct sql_session *s)
{
    return find_commit_mode(sql_variables_get(s->variables, commit_name));
}

/* The WAL level of a standalone node; -1: the node commits through Raft. */
static int64_t standalone_level(struct sql_session *s)
{
    struct sql_progress_figures f;
    return read_progress(s, &f) && f.standalone ? cluster_value(s, SETTING_KEY_TS_WAL_LEVEL) : -1;
}

static const char *show_commit_mode(struct sql_session *s, enum setting_commit mode)
{
    if (mode == SETTING_COMMIT_AUTO) {
        sql_session_refresh(s);
        mode = (enum setting_commit)cluster_value(s, SETTING_KEY_SYNCHRONOUS_COMMIT);
    }
    if (mode == SETTING_COMMIT_AUTO) {
        int64_t level = standalone_level(s);
        mode = level == 0 || level == 2 ? SETTING_COMMIT_OFF : SETTING_COMMIT_ON;
    }
    return commit_modes[mode];
}

const char *sql_session_default_commit_mode(struct sql_session *s)
{
    return show_commit_mode(s, SETTING_COMMIT_AUTO);
}

bool sql_session_check_commit_mode(struct sql_session *s, struct sql_context *c, const char *name,
                                   const char *value)
{
    struct parameter p;
    char room[PARAMETER_NUMBER_SIZE];
    if (value == NULL || strcasecmp(name, commit_name) != 0 ||
        !parameter_at(SETTING_KEY_SYNCHRONOUS_COMMIT, &p)) {
        return true;
    }
    char canonical[SETTING_VALUE_SIZE];
    int64_t mode = 0;
    struct bytes text = bytes_str(parameter_translate(&p, value, true, room));
    if (settings_parse(p.setting, text, canonical, &mode, NULL) != ERR_OK ||
        mode <= SETTING_COMMIT_OFF || standalone_level(s) != 0) {
        return true;
    }
    sql_fail(c, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
             "synchronous_commit = %s needs a log, and ts.wal.wal_level is 0", canonical);
    sql_hint(c, "Run SET CLUSTER SETTING ts.wal.wal_level = 1 first.");
    return false;
}

void sql_session_follow_commit_mode(struct sql_session *s)
{
    if (s->backend.set_commit_mode != NULL) {
        s->backend.set_commit_mode(s->backend.self, own_commit_mode(s));
    }
}

void sql_session_await_commit(struct sql_session *s)
{
    struct err e;
    if (s->backend.await_apply != NULL && s->backend.await_apply(s->backend.self, &e) != ERR_OK) {
        sql_session_notice(s, "WARNING", SQLSTATE_WARNING,
                           "the change is committed, but a voter may not have applied it yet: %s",
                           e.text);
    }
}

static const char *show_segment_size(struct sql_session *s)
{
    struct sql_progress_figures f;
    struct parameter size;
    if (!read_progress(s, &f) || !parameter_at(SETTING_KEY_MAX_WAL_SIZE, &size)) {
        return "";
    }
    return parameter_print(&size, (int64_t)f.segment_size, s->shown);
}

static const char *show_cluster_setting(struct sql_session *s, const struct parameter *p)
{
    sql_session_refresh(s);
    struct settings *values = s->backend.settings(s->backend.self);
    if (p->unit != NULL) {
        (void)parameter_print(p, settings_number(values, p->index), s->shown);
    } else {
        (void)snprintf(
            s->shown, sizeof s->shown, "%s",
            sql_visible_setting(&s->settings, p->setting, settings_text(values, p->index)));
    }
    settings_unref(values);
    return s->shown;
}

static const char *show_ordinary_keys(struct sql_session *s, const char *own)
{
    if (strcmp(own, "auto") != 0) {
        return own;
    }
    struct catalog *catalog = s->backend.catalog(s->backend.self);
    bool is_on = sql_database_has_ordinary_keys(catalog, s->database);
    catalog_unref(catalog);
    return is_on ? "on" : "off";
}

static const char *show_cap(struct sql_session *s, enum access_cap cap)
{
    const struct access_default *d = access_cap_entry(s->access, s->settings.actor, cap);
    (void)snprintf(s->shown, sizeof s->shown, "%s", d != NULL ? d->value : "0");
    return s->shown;
}

const char *sql_session_initial_setting(struct sql_session *s, const char *name,
                                        const char **source)
{
    const char *initial = sql_variables_initial(s->variables, name, source);
    if (strcasecmp(name, commit_name) == 0) {
        return show_commit_mode(s, find_commit_mode(initial));
    }
    if (strcasecmp(name, keys_name) == 0 && strcmp(initial, "auto") == 0) {
        initial = show_ordinary_keys(s, initial);
        *source = strcmp(initial, "on") == 0 ? "database" : "default";
    }
    return initial;
}

const char *sql_session_setting(struct sql_session *s, const char *name)
{
    if (strcasecmp(name, "transaction_read_only") == 0) {
        return sql_transaction_is_read_only(s->transaction) || sql_session_follow_node(s) ? "on"
                                                                                          : "off";
    }
    if (s->confined_access != NULL && strcasecmp(name, "session_authorization") == 0) {
        return s->settings.user;
    }
    if (s->confined_access != NULL && strcasecmp(name, "is_superuser") == 0) {
        return "off";
    }
    if (strcasecmp(name, "transaction_isolation") == 0) {
        return sql_transaction_isolation(s->transaction);
    }
    if (strcasecmp(name, "in_hot_standby") == 0) {
        return sql_session_follow_node(s) ? "on" : "off";
    }
    if (strcasecmp(name, commit_name) == 0) {
        return show_commit_mode(s, own_commit_mode(s));
    }
    if (strcasecmp(name, "wal_segment_size") == 0) {
        return show_segment_size(s);
    }
    if (strcasecmp(name, keys_name) == 0) {
        struct catalog *catalog = s->backend.catalog(s->backend.self);
        bool is_on = sql_session_has_ordinary_keys(s, catalog, s->database);
        catalog_unref(catalog);
        return is_on ? "on" : "off";
    }
    enum access_cap cap = access_cap_named(bytes_str(name));
    if (cap != ACCESS_CAP_COUNT) {
        return show_cap(s, cap);
    }
    const char *value = sql_variables_get(s->variables, name);
    struct parameter p;
    return value == NULL && parameter_find(name, &p) ? show_cluster_setting(s, &p) : value;
}

/* Finds the cluster setting that follows 'name' in alphabetical order. */
static bool next_of_cluster(const char *name, struct parameter *next)
{
    struct parameter p;
    bool found = false;
    for (size_t i = 0; parameter_at(i, &p); i++) {
        if (strcasecmp(p.name, name) > 0 && (!found || strcasecmp(p.name, next->name) < 0)) {
            *next = p;
            found = true;
        }
    }
    return found;
}

bool sql_next_setting(struct sql_setting_info *info)
{
    const char *previous = info->name != NULL ? info->name : "";
    struct parameter p = {0};
    bool of_cluster = next_of_cluster(previous, &p);
    bool of_session = false;
    for (size_t i = 0; !of_session && sql_variables_describe(i, info); i++) {
        of_session = strcasecmp(info->name, previous) > 0;
    }
    if (of_cluster && (!of_session || strcasecmp(p.name, info->name) < 0)) {
        *info = (struct sql_setting_info){p.name, NULL, p.setting->description, false};
    }
    return of_cluster || of_session;
}
