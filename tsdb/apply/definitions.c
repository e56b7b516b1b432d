/* SPDX-License-Identifier: Apache-2.0 */
/* Applies schema changes and TABLE_CONTROL commands, and keeps tombstones, counters, views and
 * grants consistent with the new catalog. */
#include "tsdb/apply/definitions.h"

#include "base/check.h"
#include "proto/cluster_version.h"
#include "tsdb/access/access_change.h"
#include "tsdb/catalog/catalog_lists.h"
#include "tsdb/catalog/references.h"
#include "tsdb/catalog/table_exchange.h"
#include "tsdb/rollup/history_hooks.h"
#include "tsdb/rollup/rollup_hooks.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/series/series_limits.h"
#include "tsdb/state/loss_recovery.h"
#include "tsdb/state/sections.h"
#include "tsdb/transaction/step_walk.h"

enum { RESERVED_IDS_MAX = LIMIT_TABLES_MAX, DRAWN_MAX = 1 << 30 };

static const struct table *find_expired_rows(const struct catalog *before,
                                             const struct catalog *after, size_t *place)
{
    const struct table *t = NULL;
    do {
        t = step_walk_lost_floor(before, after, place);
    } while (t != NULL && series_set_total(t->series) == 0);
    return t;
}

/* Hides the expired rows of the tables that lose their cutoff. *out stays NULL if there are none. */
static enum err_code hide_expired_rows(const struct version *now, const struct catalog *after,
                                       uint64_t index, struct tombstones **out, struct err *e)
{
    enum err_code code = ERR_OK;
    const struct table *t = NULL;
    size_t place = 0;
    while (code == ERR_OK && (t = find_expired_rows(now->catalog, after, &place)) != NULL) {
        struct tombstones *so_far = *out;
        code = tombstones_add_expired(so_far != NULL ? so_far : now->tombstones, t, index, out, e);
        tombstones_unref(so_far);
    }
    return code;
}

static enum err_code change(const struct version *v, const struct command *command, uint64_t index,
                            struct catalog **out, struct err *e)
{
    enum err_code code = catalog_change(v->catalog, command, index, out, e);
    if (code == ERR_OK) {
        code = references_check(*out, e);
    }
    if (code != ERR_OK) {
        catalog_unref(*out);
        *out = NULL;
    }
    return code;
}

enum err_code definitions_check(const struct version *v, const struct command *command,
                                struct err *e)
{
    struct catalog *changed = NULL;
    enum err_code code = change(v, command, 1, &changed, e);
    if (code == ERR_OK && find_expired_rows(v->catalog, changed, &(size_t){0}) != NULL) {
        code = tombstones_check_expired(v->tombstones, e);
    }
    catalog_unref(changed);
    return code;
}

enum err_code definitions_apply(struct tsdb *db, const struct command *command, uint64_t index,
                                struct err *e)
{
    struct catalog *changed = NULL;
    enum err_code code = change(db->versions.current, command, index, &changed, e);
    return code == ERR_OK ? definitions_install(db, changed, index, e) : code;
}

static void recount_series(struct tsdb *db, const struct catalog *before,
                           const struct catalog *after)
{
    enum { VERIFIED_TABLES_MAX = 256 };
    struct series_usage removed = series_usage_of_changed(before, after);
    struct series_usage added = series_usage_of_changed(after, before);
    uint64_t count = db->series_count + added.count - removed.count;
    uint64_t size = db->series_size + added.size - removed.size;
    if (catalog_table_count(after) <= VERIFIED_TABLES_MAX) {
        VERIFY(count == series_usage_of(after).count);
        VERIFY(size == series_usage_of(after).size);
    }
    db->series_count = count;
    db->series_size = size;
}

enum err_code definitions_install(struct tsdb *db, struct catalog *catalog, uint64_t index,
                                  struct err *e)
{
    const struct version *now = db->versions.current;
    struct tombstones *expired = NULL; /* NULL: the tombstones are unchanged */
    enum err_code code = hide_expired_rows(now, catalog, index, &expired, e);
    if (code != ERR_OK) {
        catalog_unref(catalog);
        return code;
    }
    struct version v = versions_copy(&db->versions);
    if (expired != NULL) {
        tombstones_unref(v.tombstones);
        v.tombstones = expired;
    }
    recount_series(db, v.catalog, catalog);
    catalog_unref(v.catalog);
    v.catalog = catalog;
    counters_keep_existing(&v.counters, catalog);
    size_t rollup_count = rollups_count(v.rollups);
    rollup_follow_catalog(db, &v);
    history_follow_catalog(db, &v, index);
    /* A dropped materialized view may have kept empty series of its source alive. */
    if (rollups_count(v.rollups) < rollup_count) {
        atomic_store_explicit(&db->emptied_index, index, memory_order_relaxed);
    }
    struct access *remaining = access_without_dropped(v.access, catalog);
    versions_put(&db->versions, v);
    if (remaining != NULL) {
        db_put_access(db, remaining);
        sections_update(db);
    }
    return ERR_OK;
}

/* --- TABLE_CONTROL --- */

static enum err_code change_counter(struct tsdb *db, const struct table_control *k,
                                    struct tsdb_result *result, struct err *e)
{
    const struct table *t = catalog_table_of_id(db->versions.current->catalog, k->table_id);
    bool is_sequence = t != NULL && table_is_sequence(t);
    if (t == NULL || (is_sequence && t->version != k->table_version)) {
        return err_set(e, ERR_STATE, "the table or sequence was altered or dropped");
    }
    if (is_sequence && table_need_open(t, e) != ERR_OK) {
        return ERR_FULL;
    }
    bool draws = k->action == CONTROL_DRAW;
    if (draws ? !table_has_row_ids(t) || k->count == 0 || k->count > DRAWN_MAX : !is_sequence) {
        return err_set(e, ERR_INVALID, "the request does not fit the counter of \"%s\"", t->name);
    }
    struct counter counter = {k->value, k->is_used};
    if (draws) {
        int64_t first = 0;
        counter = counters_get(db->versions.current->counters, t);
        if (counter_draw(&counter, t, k->count, &first) == 0) {
            return err_set(e, ERR_RANGE, "the counter of \"%s\" has reached its end", t->name);
        }
        result->rows = (uint64_t)first;
    }
    db_put_counter(db, t->id, counter);
    return ERR_OK;
}

static enum err_code change_catalog(struct catalog **c, const struct table_control *k,
                                    struct tsdb_result *result, struct err *e)
{
    if (k->action == CONTROL_CLOSE) {
        return table_exchange_close(c, k, result->index, e);
    }
    if (k->action == CONTROL_BEGIN_FILLING) {
        return table_exchange_begin_filling(c, k, result->index, e);
    }
    if (k->action == CONTROL_REOPEN) {
        const struct table *t = catalog_table_of_id(*c, k->table_id);
        if (t != NULL && k->closed_index != 0 && t->declared.closed_index == k->closed_index) {
            table_exchange_reopen(c, t);
        }
        return ERR_OK;
    }
    if (k->count == 0 || k->count > RESERVED_IDS_MAX) {
        return err_set(e, ERR_INVALID, "from 1 to %d table ids can be reserved", RESERVED_IDS_MAX);
    }
    struct catalog *before = *c;
    result->rows = catalog_table_id_next(before);
    *c = catalog_with_id_next(before, result->rows + k->count);
    catalog_unref(before);
    return ERR_OK;
}

enum err_code definitions_control(struct tsdb *db, struct bytes body, struct tsdb_result *result,
                                  struct err *e)
{
    struct table_control k;
    enum err_code code = table_control_read(body, &k, e);
    if (code != ERR_OK || k.action == CONTROL_DRAW || k.action == CONTROL_SET_COUNTER) {
        return code == ERR_OK ? change_counter(db, &k, result, e) : code;
    }
    if (k.action == CONTROL_ANNOUNCE_IMPORT) {
        return tsdb_cluster_version(db) >= CLUSTER_VERSION_6
                   ? ERR_OK
                   : cluster_version_refuse(e, ERR_INVALID, CLUSTER_VERSION_6,
                                            "this table control");
    }
    if (k.action == CONTROL_DOUBT_CONSTRAINTS) {
        result->rows = loss_recovery_apply(db, result->index);
        return ERR_OK;
    }
    struct catalog *catalog = catalog_ref(db->versions.current->catalog);
    code = change_catalog(&catalog, &k, result, e);
    if (code != ERR_OK) {
        catalog_unref(catalog);
        return code;
    }
    return definitions_install(db, catalog, result->index, e);
}

void definitions_end_lease(struct tsdb *db, uint64_t lease, uint64_t index)
{
    struct catalog *before = db->versions.current->catalog;
    struct catalog *after = catalog_ref(before);
    for (size_t i = 0; i < catalog_list_count(before, CATALOG_CLOSED); i++) {
        const struct table *t = catalog_list_at(before, CATALOG_CLOSED, i);
        if ((lease == 0 || t->declared.closed_lease == lease) &&
            catalog_table_of_id(after, t->id) != NULL) {
            table_exchange_reopen(&after, t);
        }
    }
    if (after == before) {
        catalog_unref(after);
        return;
    }
    enum err_code code = definitions_install(db, after, index, NULL);
    CHECK(code == ERR_OK); /* cannot fail, because no retention has changed */
}
