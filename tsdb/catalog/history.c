/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the levels of history in a catalog in step with their tables and databases. */
#include "tsdb/catalog/history.h"

#include "base/check.h"
#include "proto/cluster_version.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/wire_message.h"
#include "tsdb/catalog/catalog_state.h"
#include "tsdb/catalog/series.h"

static struct table *find_named(const struct catalog *c, const char *database, const char *name)
{
    size_t place = 0;
    return catalog_place_of_table(c, bytes_str(database), bytes_str(name), &place)
               ? catalog_table(c, place)
               : NULL;
}

static struct table *find_level(const struct catalog *c, const struct table *t, size_t level)
{
    char name[LIMIT_SCHEMA_NAME_SIZE_MAX + 1];
    history_level_name(t->name, t->declared.history.levels[level].width_ms, name);
    struct table *view = find_named(c, t->database, name);
    return view != NULL && table_is_history(view) && view->declared.rollup.source_id == t->id
               ? view
               : NULL;
}

size_t history_levels_of(const struct catalog *c, const struct table *t,
                         const struct table *out[ROLLUP_LEVELS_MAX])
{
    size_t count = 0;
    for (size_t i = 0; i < t->declared.history.level_count; i++) {
        out[count] = find_level(c, t, i);
        count += out[count] != NULL ? 1 : 0;
    }
    return count;
}

/* --- following a table --- */

static void remove_table(struct catalog *c, const struct table *t)
{
    size_t place = 0;
    bool exists = catalog_place_of_table(c, bytes_str(t->database), bytes_str(t->name), &place);
    CHECK(exists);
    catalog_remove_table(c, place);
}

/* Takes over the reference to the unfinished table 't'. */
static enum err_code insert_table(struct catalog *c, struct table *t, struct err *e)
{
    enum err_code code = table_finish(t, e);
    if (code == ERR_OK && find_named(c, t->database, t->name) != NULL) {
        code =
            err_set(e, ERR_INVALID,
                    "a level of history needs the name \"%.100s\": rename the relation that has it",
                    t->name);
    }
    if (code == ERR_OK) {
        code = catalog_check_totals(c, t, e);
    }
    if (code != ERR_OK) {
        table_unref(t);
        return code;
    }
    catalog_insert_table(c, t);
    return ERR_OK;
}

/* A longer retention clears the cutoff (alteration.h). */
static int64_t floor_after(const struct table *t, uint64_t retention_ms)
{
    return retention_ms == 0 || retention_ms > t->retention_ms ? INT64_MIN : t->time_floor;
}

static void take_buckets(struct table *view, const struct table *old)
{
    view->id = old->id;
    view->version = old->version + 1;
    view->index_created = old->index_created;
    view->time_floor = floor_after(old, view->retention_ms);
    view->series = series_set_ref(old->series);
}

/* 'old' lists the former levels, and ends with NULL. */
static enum err_code insert_levels(struct catalog *c, const struct table *t,
                                   struct table *const *old, struct err *e)
{
    const struct table *model = *old;
    uint64_t parent_id = 0;
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < t->declared.history.level_count && code == ERR_OK; i++) {
        struct table *view = history_level_new(t, i, model, c->cluster_version);
        if (*old != NULL && (*old)->declared.rollup.width == view->declared.rollup.width) {
            take_buckets(view, *old++);
        } else {
            view->id = c->table_id_next++;
        }
        view->declared.rollup.parent_id = parent_id;
        parent_id = view->id;
        code = insert_table(c, view, e);
    }
    return code;
}

/* Returns the hidden level into which a rewrite has copied frozen buckets for 't', or NULL. */
static struct table *find_copied(const struct catalog *c, const struct table *t, size_t level)
{
    int64_t width = (int64_t)t->declared.history.levels[level].width_ms * table_units_per_ms(t);
    for (size_t i = 0; i < catalog_list_count(c, CATALOG_CLOSED); i++) {
        struct table *view = catalog_list_at(c, CATALOG_CLOSED, i);
        if (table_is_history(view) && view->declared.rollup.source_id == t->id &&
            view->declared.rollup.width == width) {
            return view;
        }
    }
    return NULL;
}

static enum err_code replace_levels(struct catalog *c, const struct table *removed,
                                    const struct table *added, struct err *e)
{
    struct table *old[ROLLUP_LEVELS_MAX + 1] = {NULL};
    size_t count = 0;
    bool is_new = added != NULL && (removed == NULL || removed->id != added->id);
    for (size_t i = 0; removed != NULL && i < removed->declared.history.level_count; i++) {
        struct table *view = find_level(c, removed, i);
        if (view != NULL && !is_new) {
            old[count++] = table_ref(view);
        }
        if (view != NULL) {
            remove_table(c, view);
        }
    }
    for (size_t i = 0; is_new && i < added->declared.history.level_count; i++) {
        struct table *view = find_copied(c, added, i);
        if (view != NULL) {
            old[count++] = table_ref(view);
            remove_table(c, view);
        }
    }
    enum err_code code = added != NULL ? insert_levels(c, added, old, e) : ERR_OK;
    for (size_t i = 0; i < count; i++) {
        table_unref(old[i]);
    }
    return code;
}

bool history_follows_database(const struct table *t)
{
    return table_can_have_history(t) && !t->declared.history.is_own && !t->declared.is_filling;
}

bool history_keeps_only_rows(const struct database *d)
{
    return d != NULL && d->history.is_own && d->retention_ms > 0;
}

/* Gives *t the policy of its database. A replacing table got its retention when it was created,
 * but a hypertable takes that of its database only under KEEP. Without levels, SQL does that:
 * a table that was restored without a retention would look like a new one here. */
static enum err_code inherit(struct catalog *c, const struct table **t, struct err *e)
{
    const struct database *d = catalog_find_database(c, bytes_str((*t)->database));
    if (d == NULL || d->history.level_count == 0 || !history_follows_database(*t) ||
        table_has_history(*t)) {
        return ERR_OK;
    }
    struct table *changed = table_copy(*t);
    changed->declared.history = d->history;
    if (changed->declared.kind == TABLE_HYPERTABLE && changed->retention_ms == 0) {
        changed->retention_ms = d->retention_ms;
    }
    if (changed->retention_start_ms == 0) {
        changed->retention_start_ms = d->history_start_ms;
    }
    remove_table(c, *t);
    *t = changed;
    return insert_table(c, changed, e);
}

enum err_code history_follow(struct catalog *c, const struct table *removed,
                             const struct table *added, struct err *e)
{
    const struct table *named = removed != NULL ? removed : added;
    if (named == NULL || named->declared.is_filling) {
        return ERR_OK;
    }
    if (table_is_history(named) || (added != NULL && table_is_history(added))) {
        return err_set(e, ERR_INVALID,
                       "a level of history follows its table: change it with ALTER TABLE ... KEEP "
                       "or DROP HISTORY");
    }
    enum err_code code = ERR_OK;
    if (removed != NULL && added != NULL && table_has_history(removed)) {
        code = history_policy_check_change(&removed->declared.history, &added->declared.history,
                                           added->name, e);
        if (added->id == removed->id && added->version == removed->version) {
            return code; /* it was only closed or reopened */
        }
    } else if (added != NULL) {
        code = inherit(c, &added, e);
    }
    return code == ERR_OK ? replace_levels(c, removed, added, e) : code;
}

static bool keeps_long_numeric(const struct table *t)
{
    bool keeps = false;
    for (size_t i = 1; table_has_history(t) && !t->declared.is_filling && i < t->column_count;
         i++) {
        keeps |= column_is_long_numeric(&t->columns[i]) && !t->columns[i].declared.lacks_history;
    }
    return keeps;
}

struct catalog *history_upgrade(const struct catalog *c)
{
    struct catalog *n = NULL;
    for (size_t i = 0; i < catalog_table_count(c); i++) {
        const struct table *t = catalog_table(c, i);
        if (!keeps_long_numeric(t)) {
            continue;
        }
        n = n != NULL ? n : catalog_copy(c);
        if (replace_levels(n, t, t, NULL) != ERR_OK) {
            catalog_unref(n);
            return NULL;
        }
    }
    return n;
}

/* --- the policy of a database --- */

struct request {
    struct bytes database;
    struct history_policy policy;
    uint64_t retention_ms;
    uint64_t start_ms;
    bool drops; /* DROP HISTORY, which changes no retention */
};

/* Only DROP HISTORY may remove the levels of 'old'. */
static enum err_code check_levels(const struct history_policy *old, const struct request *r,
                                  const char *name, struct err *e)
{
    if (!r->drops && r->policy.level_count == 0 && old->level_count > 0) {
        return history_policy_refuse_omission(old->levels[0].width_ms, name, e);
    }
    return history_policy_check_change(old, &r->policy, name, e);
}

static enum err_code impose(struct catalog *c, const struct table *t, const struct request *r,
                            struct err *e)
{
    uint64_t retention_ms = r->drops ? t->retention_ms : r->retention_ms;
    if (!history_follows_database(t) ||
        (retention_ms == t->retention_ms &&
         history_policy_has_same_levels(&t->declared.history, &r->policy))) {
        return ERR_OK;
    }
    if (table_need_open(t, e) != ERR_OK) {
        return ERR_FULL;
    }
    struct table *n = table_next_version(t);
    n->declared.history = r->policy;
    n->retention_ms = retention_ms;
    n->retention_start_ms =
        r->start_ms > t->retention_start_ms ? r->start_ms : t->retention_start_ms;
    n->time_floor = floor_after(t, retention_ms);
    remove_table(c, t);
    enum err_code code = insert_table(c, n, e);
    if (code == ERR_OK && table_has_history(t)) {
        code = check_levels(&t->declared.history, r, t->name, e);
    }
    return code == ERR_OK ? history_follow(c, t, n, e) : code;
}

static enum err_code read_request(struct bytes request, struct request *r, struct err *e)
{
    struct bytes policy = {0};
    const struct wire_target fields[] = {
        wire_to_bytes(PB_KEEP_HISTORY_DATABASE, &r->database),
        wire_to_bytes(PB_KEEP_HISTORY_POLICY, &policy),
        wire_to_uint(PB_KEEP_HISTORY_RETENTION_MS, &r->retention_ms),
        wire_to_uint(PB_KEEP_HISTORY_START_MS, &r->start_ms),
    };
    bool is_read = WIRE_READ(request, fields);
    struct cursor in = cursor_of(policy);
    history_policy_decode(&in, &r->policy);
    return is_read && cursor_done(&in) && !r->policy.is_own
               ? table_check_retention(r->retention_ms, e)
               : err_set(e, ERR_INVALID, "the request is malformed");
}

enum err_code history_change_database(const struct catalog *c, struct bytes request,
                                      struct catalog **out, struct err *e)
{
    *out = NULL;
    struct request r = {0};
    size_t place = 0;
    enum err_code code = read_request(request, &r, e);
    if (code != ERR_OK || !catalog_place_of_database(c, r.database, &place)) {
        return code != ERR_OK ? code : catalog_no_database(r.database, e);
    }
    struct catalog *n = catalog_copy(c);
    struct database *d = &n->databases[place];
    /* From cluster version 6, a KEEP can lack levels. DROP HISTORY has no start or retention. */
    bool is_rows_only = r.policy.level_count == 0 && (r.start_ms != 0 || r.retention_ms != 0) &&
                        c->cluster_version >= CLUSTER_VERSION_6;
    r.drops = r.policy.level_count == 0 && !is_rows_only;
    code = check_levels(&d->history, &r, d->name, e);
    bool is_own = r.drops ? d->history.is_own : is_rows_only;
    d->history = r.policy;
    d->history.is_own = is_own;
    d->history_start_ms = is_rows_only ? 0 : r.start_ms;
    if (!r.drops) {
        d->retention_ms = r.retention_ms;
    }
    struct table_range range = catalog_tables_of(c, r.database);
    bool imposes = r.drops || r.start_ms != 0;
    for (size_t i = range.first; imposes && i < range.end && code == ERR_OK; i++) {
        code = impose(n, catalog_table(c, i), &r, e);
    }
    if (code != ERR_OK) {
        catalog_unref(n);
        return code;
    }
    catalog_check_invariants(n);
    *out = n;
    return ERR_OK;
}
