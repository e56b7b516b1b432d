/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/tsdb_series.h"

#include "tsdb/db.h"
#include "tsdb/series/series_growth.h"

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

/* To find a setting by its name takes longer than to store a row. */
static bool limits_tables(struct tsdb *db, struct settings *settings)
{
    if (db->limit_settings != settings) {
        settings_unref(db->limit_settings);
        db->limit_settings = settings_ref(settings);
        db->limits_tables = settings_value(settings, "ts.series.max_per_table") != 0;
    }
    return db->limits_tables;
}

enum err_code db_prepare_series(struct tsdb *db, const struct command *command, uint64_t index,
                                struct err *e)
{
    enum command_kind kind = command->kind;
    if (kind == COMMAND_DELETE || kind == COMMAND_TRANSACTION || kind == COMMAND_EXPIRE ||
        kind == COMMAND_CLUSTER_VERSION) {
        atomic_store_explicit(&db->emptied_index, index, memory_order_relaxed);
    }
    const struct version *v = db->versions.current;
    if (!command_adds_rows(kind) || !limits_tables(db, v->settings)) {
        return ERR_OK;
    }
    struct series_limits limits = series_limits_of(v->catalog, v->settings);
    return series_growth_check(&limits, v->catalog, command, e);
}

static bool is_near(uint64_t value, uint64_t limit)
{
    return limit > 0 && value >= limit - limit / 8;
}

bool tsdb_series_are_near_limit(struct tsdb *db)
{
    struct version *v = versions_pin(&db->versions);
    struct series_limits limits = series_limits_of(v->catalog, v->settings);
    struct series_usage usage = series_usage_of(v->catalog);
    bool near = is_near(usage.count, limits.count_max) || is_near(usage.size, limits.size_max) ||
                is_near(tsdb_series_memory(db), tsdb_series_budget(db));
    for (size_t i = 0; i < catalog_table_count(v->catalog) && !near; i++) {
        near =
            is_near(series_set_count(catalog_table(v->catalog, i)->series), limits.table_count_max);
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
