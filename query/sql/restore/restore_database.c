/* SPDX-License-Identifier: Apache-2.0 */
/* Restores what belongs to a database as a whole: its definition, settings and rules. Also names
 * the grants that are lost. */
#include "sql/describe/keep_text.h"
#include "sql/restore/restorer.h"
#include "sql/session/sql_rule_hooks.h"
#include "sql/statements/keep_clause.h"
#include "tsdb/access/access.h"
#include "tsdb/catalog/catalog_lists.h"
#include "tsdb/catalog/hidden_database.h"
#include "tsdb/catalog/history.h"
#include "tsdb/catalog/policy_links.h"
#include "tsdb/query/row_batches.h"

static const struct database *old_of(const struct restorer *r)
{
    return catalog_find_database(r->source.catalog, bytes_str(r->old_database));
}

static const struct database *live_of(const struct restorer *r)
{
    return catalog_find_database(r->x->context->catalog, bytes_str(r->database));
}

/* A collector may create the database at the same time. */
static void create(struct restorer *r, void *unused)
{
    (void)unused;
    struct sql_context *c = r->x->context;
    if (live_of(r) != NULL) {
        return;
    }
    if (strcmp(r->database, SQL_DEFAULT_DATABASE) == 0) {
        (void)sql_need_database(r->x, r->database);
        return;
    }
    sql_create_database_as(r->x, NULL, r->database);
    if (sqlstate_is(c->error.state, SQLSTATE_DUPLICATE_DATABASE)) {
        c->error = (struct sql_error){0};
    }
}

static void begin_change(const struct restorer *r, const char *words, struct buf *out)
{
    buf_printf(out, "ALTER DATABASE ");
    sql_quote_name(bytes_str(r->database), out);
    buf_printf(out, " %s", words);
}

/* KEEP would change the retention of live tables, so a database with tables only gets a warning. */
static void print_history(struct restorer *r, const struct database *old,
                          const struct database *live, struct buf *out)
{
    if (old->history.level_count == 0 ||
        (history_policy_has_same_levels(&old->history, &live->history) &&
         old->retention_ms == live->retention_ms)) {
        return;
    }
    struct table_range tables = catalog_tables_of(r->x->context->catalog, bytes_str(live->name));
    struct buf text = {0};
    begin_change(r, "", &text);
    history_policy_print(&old->history, old->retention_ms, &text);
    const char *statement = sql_keep_buf(r->x->arena, &text);
    if (tables.first == tables.end && live->history.level_count == 0) {
        buf_printf(out, "%s;", statement);
    } else {
        RESTORE_WARN(r, "the restored tables get their history back; for all other tables, run: %s",
                     statement);
    }
}

/* Later tables get the longer periods again. */
static void plan_default_keep(struct restorer *r, const struct database *old,
                              const struct database *live)
{
    struct history_policy merged = live->history;
    bool is_longer = restore_is_longer(old->retention_ms, live->retention_ms);
    if (merged.level_count > 0 && (restore_merge_levels(&merged, &old->history) || is_longer)) {
        struct buf text = {0};
        history_policy_print(&merged, is_longer ? old->retention_ms : live->retention_ms, &text);
        r->default_keep = sql_keep_buf(r->x->arena, &text) + strlen("KEEP ");
    } else if (r->creates_database && history_keeps_only_rows(old)) {
        r->default_keep = keep_text_of_database(r->x->arena, old);
    }
}

static void set_default_keep(struct restorer *r, void *unused)
{
    (void)unused;
    keep_set_default(r->x, r->database, r->default_keep);
}

static void print_changes(struct restorer *r, const struct database *old,
                          const struct database *live, struct buf *out)
{
    bool is_longer = restore_is_longer(old->retention_ms, live->retention_ms);
    bool is_new = r->creates_database && old->retention_ms > 0 && old->history.level_count == 0;
    if (live->history.level_count == 0 && (is_longer || is_new)) {
        begin_change(r, "SET RETENTIONS = ", out);
        sql_print_period(old->retention_ms, out);
        buf_put_u8(out, ';');
    } else if (!is_longer && old->retention_ms != live->retention_ms &&
               old->history.level_count == 0) {
        struct buf period = {0};
        sql_print_period(old->retention_ms, &period);
        RESTORE_WARN(r, "database \"%s\" had a retention of %s, and keeps its present one",
                     live->name, sql_keep_buf(r->x->arena, &period));
    }
    if (old->policy[0] != 0 && live->policy[0] == 0) {
        begin_change(r, "POLICY ", out);
        sql_quote_name(bytes_str(old->policy), out);
        buf_put_u8(out, ';');
    }
    print_history(r, old, live, out);
}

static void set_missing(struct restorer *r, void *argument)
{
    const struct database_setting *s = argument;
    if (live_of(r) != NULL && database_setting(live_of(r), s->name) == NULL) {
        sql_set_database_setting(r->x, r->database,
                                 (struct sql_assignment){s->name, s->value, false});
    }
}

void restore_plan_database(struct restorer *r)
{
    if (sql_failed(r->x->context) || !(r->creates_database || restore_is_of_database(r))) {
        return;
    }
    const struct database *old = old_of(r);
    const struct database *d = NULL;
    for (size_t place = 0;
         (d = policy_next_linked(r->source.catalog, bytes_str(old->name), &place)) != NULL;) {
        RESTORE_WARN(
            r, "a retention policy has its rows in the linked database \"%s\": restore that too",
            d->name);
    }
    struct buf text = {0};
    print_changes(r, old, live_of(r), &text);
    r->database_changes = sql_keep_buf(r->x->arena, &text);
    plan_default_keep(r, old, live_of(r));
}

bool restore_database(struct restorer *r)
{
    struct sql_context *c = r->x->context;
    const struct database *old = old_of(r);
    if (!restore_step(r, create, NULL) || r->database_changes == NULL) {
        return !sql_failed(c);
    }
    struct database_setting setting;
    for (size_t offset = 0; !sql_failed(c) && database_next_setting(old, &offset, &setting);) {
        if (strcmp(r->database, old->name) == 0 || strcmp(setting.name, POLICY_LINK_SETTING) != 0) {
            if (!restore_step(r, set_missing, &setting)) {
                (void)restore_tolerate(r, "setting", setting.name);
            }
        }
    }
    struct buf text = {0};
    buf_printf(&text, "%s", r->database_changes);
    return restore_run_text(r, &text) &&
           (r->default_keep == NULL || restore_step(r, set_default_keep, NULL));
}

/* Appends a blob for each rule of the old database (node/rules/rule_store.h). */
static void read_rules(struct restorer *r, const struct table *t, struct buf *out)
{
    enum { DATABASE = 1, DATA = 2 };
    struct row_batches b;
    struct err e;
    row_batches_init(&b, r->source.view, t, INT64_MAX);
    while (!b.is_done &&
           (row_batches_next(&b, &e) == ERR_OK || restore_source_fail(&r->source, &e))) {
        for (size_t row = 0; row < b.rows.count; row++) {
            if (bytes_equal(rows_string(&b.rows, b.rows.columns[DATABASE].words[row]),
                            bytes_str(r->old_database))) {
                buf_put_blob(out, rows_string(&b.rows, b.rows.columns[DATA].words[row]));
            }
        }
    }
    row_batches_deinit(&b);
}

/* The rules of a copy would notify a second time. */
void restore_rules(struct restorer *r)
{
    struct table *t = NULL;
    if (sql_failed(r->x->context) || !restore_is_of_database(r) || r->tree->as.name != NULL ||
        sql_rule_hooks()->print_missing == NULL ||
        catalog_find(r->source.catalog, bytes_str(HIDDEN_DATABASE), bytes_str("rules"), &t, NULL) !=
            ERR_OK) {
        return;
    }
    struct buf rules = {0};
    struct buf text = {0};
    read_rules(r, t, &rules);
    sql_rule_hooks()->print_missing(r->x, r->database, buf_bytes(&rules), &text);
    buf_deinit(&rules);
    if (!restore_run_text(r, &text)) {
        (void)restore_tolerate(r, "the rules of", r->database);
    }
}

static bool covers(const struct restorer *r, const struct access_grant *g)
{
    bool is_covered = g->table[0] == 0;
    for (uint32_t i = 0; i < r->items.count && !is_covered; i++) {
        is_covered = strcmp(((const struct restore_item *)r->items.items[i])->name, g->table) == 0;
    }
    return is_covered && strcmp(g->database, r->database) == 0;
}

static bool is_granted(const struct access *a, const char *user, const struct access_grant *old)
{
    const struct access_user *u = a != NULL ? access_find_user(a, bytes_str(user)) : NULL;
    size_t count = 0;
    const struct access_grant *all = u != NULL ? access_grants(a, &count) : NULL;
    unsigned rights = 0;
    for (size_t i = 0; i < count; i++) {
        if (all[i].user == u->id && strcmp(all[i].database, old->database) == 0 &&
            (all[i].table[0] == 0 || strcmp(all[i].table, old->table) == 0)) {
            rights |= all[i].rights;
        }
    }
    return (old->rights & ~rights) == 0;
}

void restore_report_grants(struct restorer *r)
{
    const struct access *old = r->source.view->version->access;
    size_t count = 0;
    const struct access_grant *all = access_grants(old, &count);
    for (size_t i = 0; i < count && r->tree->as.name == NULL && !sql_failed(r->x->context); i++) {
        const struct access_grant *g = &all[i];
        const struct access_user *user = access_user_by_id(old, g->user);
        if (user == NULL || !covers(r, g) ||
            is_granted(r->x->context->settings->access, user->name, g)) {
            continue;
        }
        struct buf text = {0};
        access_put_rights(&text, g->rights);
        buf_printf(&text, " ON %s ", g->table[0] == 0 ? "DATABASE" : "TABLE");
        sql_quote_name(bytes_str(g->database), &text);
        if (g->table[0] != 0) {
            buf_put_u8(&text, '.');
            sql_quote_name(bytes_str(g->table), &text);
        }
        buf_printf(&text, " TO ");
        sql_quote_name(bytes_str(user->name), &text);
        RESTORE_WARN(r, "this grant is not restored: GRANT %s", sql_keep_buf(r->x->arena, &text));
    }
}
