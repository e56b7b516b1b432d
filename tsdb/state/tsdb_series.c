/* SPDX-License-Identifier: Apache-2.0 */
/* Reports the number and memory use of series, and checks commands against the series limits and
 * memory budget. */
#include "tsdb/tsdb_series.h"

#include "tsdb/catalog/active_series.h"
#include "tsdb/catalog/catalog_lists.h"
#include "tsdb/catalog/quota.h"
#include "tsdb/catalog/resident_series.h"
#include "tsdb/series/retirement.h"
#include "tsdb/series/series_growth.h"
#include "tsdb/state/db.h"

void tsdb_series_set_budget(struct tsdb *db, uint64_t size)
{
    atomic_store_explicit(&db->series_budget, size, memory_order_relaxed);
}

uint64_t tsdb_series_budget(const struct tsdb *db)
{
    return atomic_load_explicit(&db->series_budget, memory_order_relaxed);
}

uint64_t tsdb_series_memory(const struct tsdb *db)
{
    return atomic_load_explicit(&db->series_memory, memory_order_relaxed);
}

static uint64_t budget_reached(const struct tsdb *db)
{
    uint64_t budget = tsdb_series_budget(db);
    return tsdb_series_memory(db) >= budget ? budget : 0;
}

struct series_limits tsdb_series_limits(struct tsdb *db)
{
    struct version *v = versions_pin(&db->versions);
    struct series_limits limits = series_limits_of(v->catalog, v->settings);
    version_unpin(v);
    limits.budget_reached = budget_reached(db);
    limits.budget = tsdb_series_budget(db);
    limits.used = (struct series_usage){db->series_count, db->series_size};
    limits.has_used = true;
    return limits;
}

enum err_code db_check_series_budget(const struct tsdb *db, const struct version *v,
                                     const struct command *command, struct err *e)
{
    uint64_t budget = budget_reached(db);
    if (budget == 0 || !command_adds_rows(command->kind)) {
        return ERR_OK;
    }
    struct series_limits limits = series_limits_of(v->catalog, v->settings);
    limits.budget_reached = budget;
    return series_growth_check(&limits, v->catalog, command, e);
}

enum err_code db_check_table_series(const struct tsdb *db, const struct command *command,
                                    struct err *e)
{
    const struct version *v = db->versions.current;
    if (!command_adds_rows(command->kind) ||
        settings_value(v->settings, SETTING_KEY_SERIES_MAX_PER_TABLE) == 0) {
        return ERR_OK;
    }
    struct series_limits limits = series_limits_of(v->catalog, v->settings);
    return series_growth_check(&limits, v->catalog, command, e);
}

enum err_code db_check_series_quota(const struct tsdb *db, const struct catalog *c,
                                    struct bytes database, uint64_t count, uint64_t index,
                                    struct err *e)
{
    struct quota_meter m = quota_meter_of(c, database, QUOTA_SERIES);
    /* A lost entry may have raised the quota. */
    return index <= db->gaps_until || db->series_count + count <= m.max
               ? ERR_OK
               : quota_meter_check(&m, count, e);
}

static bool is_near(uint64_t value, uint64_t limit)
{
    return limit > 0 && value >= limit - limit / 8;
}

/* Whether the ended series that a rewrite has copied into 't' take an eighth of the budget. They
 * must not fill it, because retiring them briefly takes as much memory again. */
static bool is_copy_large(const struct tsdb *db, const struct version *v, const struct table *t)
{
    const struct table *original = retirement_original_of(v, t);
    if (original == NULL || tsdb_series_budget(db) == 0) {
        return false;
    }
    size_t count = resident_series_of(t->series, UINT64_MAX).count;
    size_t kept = resident_series_of(original->series, UINT64_MAX).count;
    return count > kept && series_usage_memory((struct series_usage){
                               count - kept, series_set_size(t->series) / count * (count - kept)}) >
                               tsdb_series_budget(db) / 8;
}

bool tsdb_series_are_near_limit(struct tsdb *db)
{
    struct version *v = versions_pin(&db->versions);
    struct series_limits limits = series_limits_of(v->catalog, v->settings);
    struct series_usage usage = {db->series_count, db->series_size};
    bool near = is_near(usage.count, limits.count_max) || is_near(usage.size, limits.size_max) ||
                is_near(tsdb_series_memory(db), tsdb_series_budget(db));
    const struct table *largest =
        is_near(usage.count, limits.table_count_max) ? series_largest_table(v->catalog) : NULL;
    near |=
        largest != NULL && is_near(active_series_count(largest->series), limits.table_count_max);
    /* That leaves out the hidden tables of rewrites, which are closed. */
    for (size_t i = 0; !near && i < catalog_list_count(v->catalog, CATALOG_CLOSED); i++) {
        const struct table *t = catalog_list_at(v->catalog, CATALOG_CLOSED, i);
        near = table_counts_series(t) &&
               (is_near(active_series_count(t->series), limits.table_count_max) ||
                is_copy_large(db, v, t));
    }
    for (size_t i = 0; !near && i < catalog_database_count(v->catalog); i++) {
        struct quota_meter m =
            quota_meter_of(v->catalog, bytes_str(catalog_database(v->catalog, i)), QUOTA_SERIES);
        near = is_near(usage.count, m.max) && is_near(quota_meter_used(&m), m.max);
    }
    version_unpin(v);
    return near;
}

uint64_t tsdb_series_files_size(const struct tsdb *db)
{
    return atomic_load_explicit(&db->series_files_size, memory_order_relaxed);
}

uint64_t tsdb_series_removed(const struct tsdb *db)
{
    return atomic_load_explicit(&db->series_removed, memory_order_relaxed);
}

uint64_t tsdb_series_woken(const struct tsdb *db)
{
    return atomic_load_explicit(&db->series_woken, memory_order_relaxed);
}

bool tsdb_awaits_repair(const struct tsdb *db)
{
    return db->awaits_repair;
}
