/* SPDX-License-Identifier: Apache-2.0 */
/* Iterates over the steps of a transaction, and tracks the catalog and the access rights that
 * result from its DDL. */
#include "tsdb/transaction/step_walk.h"

#include <string.h>

#include "proto/cluster_version.h"
#include "proto/command.h"
#include "tsdb/access/access_change.h"
#include "tsdb/catalog/catalog_lists.h"
#include "tsdb/catalog/table_exchange.h"

struct step_walk step_walk_begin(const struct catalog *catalog, const struct access *access,
                                 uint64_t index)
{
    return (struct step_walk){.catalog = catalog_ref((struct catalog *)(uintptr_t)catalog),
                              .access = access_ref((struct access *)(uintptr_t)access),
                              .index = index};
}

void step_walk_end(struct step_walk *w)
{
    catalog_unref(w->catalog);
    access_unref(w->access);
    *w = (struct step_walk){0};
}

const struct table *step_walk_lost_floor(const struct catalog *before, const struct catalog *after,
                                         size_t *place)
{
    struct table_range changed = catalog_changed_tables(before, after);
    for (size_t i = *place > changed.first ? *place : changed.first; i < changed.end; i++) {
        const struct table *t = catalog_table(before, i);
        const struct table *n = t->time_floor == INT64_MIN ? NULL : catalog_version(after, t);
        if (n != NULL && n->time_floor < t->time_floor) {
            *place = i + 1;
            return t;
        }
    }
    return NULL;
}

/* --- definitions --- */

/* Replaces the walk's access rights, unless 'access' is NULL. */
static void put_access(struct step_walk *w, struct access *access)
{
    if (access != NULL) {
        access_unref(w->access);
        w->access = access;
    }
}

static void pass_closure(struct step_walk *w, const struct table *t)
{
    if (w->is_lenient && t != NULL && t->declared.closed_index != 0 && !t->declared.is_filling) {
        table_exchange_reopen(&w->catalog, t);
    }
}

static void pass_closures_of_database(struct step_walk *w, struct bytes database)
{
    struct catalog *before = catalog_ref(w->catalog);
    for (size_t i = 0; i < catalog_list_count(before, CATALOG_CLOSED); i++) {
        const struct table *t = catalog_list_at(before, CATALOG_CLOSED, i);
        if (bytes_equal(bytes_str(t->database), database)) {
            pass_closure(w, t);
        }
    }
    catalog_unref(before);
}

static enum err_code run_command(struct step_walk *w, const struct definition_step *d,
                                 struct err *e)
{
    if (d->command == COMMAND_ACCESS) {
        struct access *changed = NULL;
        enum err_code code = w->access == NULL
                                 ? ERR_OK
                                 : access_change_apply(w->access, w->catalog, d->body, &changed, e);
        put_access(w, changed);
        return code;
    }
    if (d->command == COMMAND_ROLLUP) {
        return ERR_OK; /* this command does not change the catalog */
    }
    bool alters_database =
        (d->command == COMMAND_ALTER_DATABASE || d->command == COMMAND_KEEP_HISTORY) &&
        catalog_cluster_version(w->catalog) >= CLUSTER_VERSION_6;
    if (!alters_database && d->command != COMMAND_ALTER_TABLE && d->command != COMMAND_DROP_TABLE) {
        return err_set(e, ERR_INVALID, "this command cannot be a step");
    }
    const struct command command = {.kind = (enum command_kind)d->command, .body = d->body};
    struct command_object object = command_object(&command);
    struct table *t = NULL;
    if (catalog_find(w->catalog, object.database, object.table, &t, NULL) != ERR_OK &&
        command.kind == COMMAND_DROP_TABLE) {
        return ERR_OK; /* another session has already dropped the table */
    }
    pass_closure(w, t);
    if (command.kind == COMMAND_KEEP_HISTORY) {
        pass_closures_of_database(w, object.database);
    }
    struct catalog *after = NULL;
    enum err_code code = catalog_change(w->catalog, &command, w->index, &after, e);
    if (code == ERR_OK) {
        catalog_unref(w->catalog);
        w->catalog = after;
    }
    return code;
}

/* Updates the grants after a table is renamed or dropped, because grants refer to tables by
 * name. */
static void follow_names(struct step_walk *w, const struct table *removed)
{
    const struct table *now =
        removed != NULL ? catalog_relation(w->catalog, table_relation_id(removed)) : NULL;
    if (now != NULL && strcmp(now->name, removed->name) != 0) {
        put_access(w, access_with_renamed(w->access, now->database, removed->name, now->name));
    }
    put_access(w, access_without_dropped(w->access, w->catalog));
}

static enum err_code define(struct step_walk *w, struct bytes body, struct err *e)
{
    struct definition_step d;
    enum err_code code = definition_step_read(body, &d, e);
    if (code != ERR_OK) {
        return code;
    }
    struct catalog *before = catalog_ref(w->catalog);
    const struct table *removed = catalog_table_of_id(before, d.removed_id);
    pass_closure(w, removed);
    code =
        d.command != 0 ? run_command(w, &d, e) : table_exchange_apply(&w->catalog, &d, w->index, e);
    if (code == ERR_OK && w->access != NULL) {
        follow_names(w, removed);
    }
    w->has_definitions = true;
    for (size_t place = 0; step_walk_lost_floor(before, w->catalog, &place) != NULL;) {
        w->lost_floor_count++;
    }
    catalog_unref(before);
    return code;
}

static enum err_code control(struct step_walk *w, struct bytes body, struct err *e)
{
    struct table_control k;
    enum err_code code = table_control_read(body, &k, e);
    if (code != ERR_OK || k.action == CONTROL_SET_COUNTER) {
        return code;
    }
    if (k.action != CONTROL_REOPEN || k.closed_index == 0) {
        return err_set(e, ERR_INVALID, "this table control cannot be a step");
    }
    const struct table *t = catalog_table_of_id(w->catalog, k.table_id);
    if (t != NULL && t->declared.closed_index == k.closed_index) {
        table_exchange_reopen(&w->catalog, t);
    } else if (!w->is_lenient) {
        return err_set(e, ERR_STATE, "others could change a table while it was being validated");
    }
    return ERR_OK;
}

/* --- steps --- */

static enum err_code read_step(const struct step_walk *w, struct cursor *steps, struct step *out,
                               struct err *e)
{
    enum err_code code = transaction_next_step(steps, out, e);
    uint32_t version = step_traits(out->kind)->cluster_version;
    return code == ERR_OK && catalog_cluster_version(w->catalog) < version
               ? cluster_version_refuse(e, ERR_INVALID, version, "this kind of step")
               : code;
}

static enum err_code change_catalog(struct step_walk *w, const struct step *step, struct err *e)
{
    switch (step->kind) {
    case STEP_DEFINITION:
        return define(w, step->body, e);
    case STEP_CONTROL:
        return control(w, step->body, e);
    case STEP_WRITE:
    case STEP_DELETE:
    case STEP_SET_TAGS:
    case STEP_UPDATE_ROWS:
    case STEP_REMOVE_ROWS:
    case STEP_STAMP:
    case STEP_BASIS:
    case STEP_RESERVATIONS:
    case STEP_RECALL:
        break;
    }
    return ERR_OK;
}

enum err_code step_walk_next(struct step_walk *w, struct cursor *steps, struct step *out,
                             struct err *e)
{
    w->basis = (struct basis){0};
    enum err_code code = read_step(w, steps, out, e);
    if (code == ERR_OK && out->kind == STEP_BASIS) {
        code = basis_read(out->body, &w->basis, e);
        if (code == ERR_OK) {
            code = read_step(w, steps, out, e);
        }
        if (code == ERR_OK && !step_changes_rows(out->kind)) {
            code = err_set(e, ERR_INVALID, "a basis precedes a step that changes no rows");
        }
    }
    return code == ERR_OK ? change_catalog(w, out, e) : code;
}

enum err_code step_walk_admit(const struct step_walk *w, const struct table *t, struct err *e)
{
    if (table_is_view(t) || table_is_sequence(t)) {
        return table_need_plain(t, e);
    }
    if (w->is_lenient) {
        return ERR_OK;
    }
    uint32_t version = w->basis.table_version;
    if (version != t->version && (version != 0 || t->declared.needs_sql) && !w->ignores_versions) {
        return err_set(e, ERR_STATE, "table \"%s\" was altered", t->name);
    }
    return t->declared.is_filling && version != 0 ? ERR_OK : table_need_open(t, e);
}
