/* SPDX-License-Identifier: Apache-2.0 */
/* Reads a database's quotas from its settings, counts their use, and words the refusals. */
#include "tsdb/catalog/quota.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/text/ascii.h"
#include "base/text/digits.h"
#include "proto/cluster_version.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/wire.h"
#include "tsdb/catalog/active_series.h"
#include "tsdb/catalog/catalog_state.h"
#include "tsdb/catalog/series.h"
#include "tsdb/catalog/table_role.h"

enum { ROW_ID_FIELDS = 2 }; /* the hidden fields of table_has_row_ids() */

static const struct {
    const char *setting;
    const char *items;
    const char *advice;
} quotas[QUOTA_COUNT] = {
    [QUOTA_TABLES] = {"max_tables", "tables", "drop tables"},
    [QUOTA_COLUMNS] = {"max_columns", "columns and tags", "keep varying keys in a jsonb column"},
    [QUOTA_SERIES] = {"max_series", "active series", "delete series (see SHOW CARDINALITY)"},
};

const char *quota_setting_named(struct bytes name)
{
    for (size_t i = 0; i < QUOTA_COUNT; i++) {
        if (ascii_is_word(name, quotas[i].setting)) {
            return quotas[i].setting;
        }
    }
    return NULL;
}

uint64_t quota_of(const struct database *d, enum quota quota)
{
    const char *text = d != NULL ? database_setting(d, quotas[quota].setting) : NULL;
    uint64_t max = 0;
    return text != NULL && digits_read(bytes_str(text), INT64_MAX, &max) ? max : 0;
}

enum err_code quota_check_value(const char *name, const char *text, struct err *e)
{
    uint64_t max = 0;
    return text == NULL || digits_read(bytes_str(text), INT64_MAX, &max)
               ? ERR_OK
               : err_set(e, ERR_INVALID, "%s must be a positive integer, or 0 for no quota", name);
}

enum err_code quota_check_settings(const struct database *d, struct err *e)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; code == ERR_OK && i < QUOTA_COUNT; i++) {
        code = quota_check_value(quotas[i].setting, database_setting(d, quotas[i].setting), e);
    }
    return code;
}

enum err_code quota_inherit(const struct database *parent, struct database *d, struct err *e)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; code == ERR_OK && i < QUOTA_COUNT; i++) {
        const char *text = database_setting(parent, quotas[i].setting);
        if (text != NULL) {
            struct buf request = {0};
            wire_put_str(&request, PB_DATABASE_SETTING_NAME, quotas[i].setting);
            wire_put_str(&request, PB_DATABASE_SETTING_VALUE, text);
            code = database_change_setting(buf_bytes(&request), d, e);
            buf_deinit(&request);
        }
    }
    return code;
}

struct catalog_share quota_share_of(const struct table *t)
{
    if (t == NULL || !table_is_among(t, TABLES_COUNTED)) {
        return (struct catalog_share){0};
    }
    return (struct catalog_share){1, t->column_count + t->tag_count -
                                         (table_has_row_ids(t) ? ROW_ID_FIELDS : 0)};
}

enum err_code quota_check_exchange(const struct catalog *c, const struct table *removed,
                                   const struct table *added, struct err *e)
{
    CHECK(added != NULL);
    struct catalog_share before = quota_share_of(removed);
    struct catalog_share after = quota_share_of(added);
    struct quota_meter tables = quota_meter_of(c, bytes_str(added->database), QUOTA_TABLES);
    struct quota_meter columns = quota_meter_of(c, bytes_str(added->database), QUOTA_COLUMNS);
    enum err_code code = after.tables > before.tables ? quota_meter_check(&tables, 1, e) : ERR_OK;
    return code == ERR_OK && after.columns > before.columns
               ? quota_meter_check(&columns, after.columns - before.columns, e)
               : code;
}

struct quota_meter quota_meter_of(const struct catalog *c, struct bytes database, enum quota quota)
{
    const struct database *d = catalog_find_database(c, database);
    return (struct quota_meter){.catalog = c,
                                .database = d,
                                .quota = quota,
                                .max = c->cluster_version >= CLUSTER_VERSION_5 ? quota_of(d, quota)
                                                                               : 0};
}

static uint64_t count_use(const struct catalog *c, const struct database *d, enum quota quota)
{
    if (quota != QUOTA_SERIES) {
        const struct catalog_share *share = &c->shares[d - c->databases];
        return quota == QUOTA_TABLES ? share->tables : share->columns;
    }
    struct table_range range = catalog_tables_of(c, bytes_str(d->name));
    uint64_t count = 0;
    for (size_t i = range.first; i < range.end; i++) {
        const struct table *t = catalog_table(c, i);
        count += table_counts_series(t) && table_is_among(t, TABLES_COUNTED)
                     ? active_series_count(t->series)
                     : 0;
    }
    return count;
}

uint64_t quota_meter_used(struct quota_meter *m)
{
    if (!m->is_counted && m->database != NULL) {
        m->used = count_use(m->catalog, m->database, m->quota);
        m->is_counted = true;
    }
    return m->used;
}

enum err_code quota_meter_check(struct quota_meter *m, uint64_t more, struct err *e)
{
    if (m->max == 0 || more == 0 || m->database == NULL || quota_meter_used(m) + more <= m->max) {
        return ERR_OK;
    }
    return err_set_caused(e, ERR_RANGE, ERR_CAUSE_QUOTA,
                          "quota exceeded: database \"%.63s\" may have %" PRIu64
                          " %s: %s, or raise its setting %s",
                          m->database->name, m->max, quotas[m->quota].items,
                          quotas[m->quota].advice, quotas[m->quota].setting);
}
