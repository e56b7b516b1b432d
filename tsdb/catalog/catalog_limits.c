/* SPDX-License-Identifier: Apache-2.0 */
/* Checks the totals of a catalog against the limits of its cluster version, and against memory. */
#include "tsdb/catalog/catalog_limits.h"

#include <inttypes.h>
#include <stdio.h>

#include "proto/cluster_version.h"
#include "tsdb/catalog/catalog_state.h"

/* Bytes of memory. Those of a table include the smallest indexes of its series. */
enum { TABLE_SIZE = 6144, COLUMN_SIZE = 384 };

#define ADVICE "; SHOW QUOTAS tells an admin which database has them"
#define UPGRADE_ADVICE "; a higher limit needs cluster version 5: run `tidemark upgrade finalize`"

enum err_code catalog_limits_refuse(const struct catalog *c, struct err *e, const char *format, ...)
{
    char limit[ERR_TEXT_SIZE];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(limit, sizeof limit, format, args);
    va_end(args);
    return c->cluster_version >= CLUSTER_VERSION_5
               ? err_set_caused(e, ERR_FULL, ERR_CAUSE_CATALOG_SIZE, "%s" ADVICE, limit)
               : err_set(e, ERR_FULL, "%s" UPGRADE_ADVICE, limit);
}

struct catalog_share catalog_limits(const struct catalog *c)
{
    return c->cluster_version >= CLUSTER_VERSION_5
               ? (struct catalog_share){CATALOG_TABLES_MAX, CATALOG_COLUMNS_MAX}
               : (struct catalog_share){LIMIT_TABLES_MAX, LIMIT_CATALOG_COLUMNS_MAX};
}

struct catalog_share catalog_totals(const struct catalog *c)
{
    return (struct catalog_share){catalog_table_count(c) - c->level_count, c->column_count};
}

enum err_code catalog_check_totals(const struct catalog *c, const struct table *added,
                                   struct err *e)
{
    struct catalog_share max = catalog_limits(c);
    if (table_is_history(added)) {
        return ERR_OK;
    }
    if (catalog_totals(c).tables >= max.tables) {
        return catalog_limits_refuse(c, e, "there are %zu tables, no more are allowed", max.tables);
    }
    size_t columns = c->column_count + added->column_count + added->tag_count;
    if (columns > max.columns) {
        return catalog_limits_refuse(
            c, e,
            "all tables together would have %zu columns and tags, at most %zu are "
            "allowed",
            columns, max.columns);
    }
    return c->declared_size + added->declared.size <= CATALOG_DECLARATIONS_SIZE_MAX
               ? ERR_OK
               : err_set(e, ERR_FULL,
                         "the defaults, constraints, comments and views of all tables may take at "
                         "most %d MiB",
                         CATALOG_DECLARATIONS_SIZE_MAX / LIMIT_MIB);
}

enum err_code catalog_check_memory(struct catalog_share totals, uint64_t series_budget,
                                   struct err *e)
{
    uint64_t size_max = series_budget / 2;
    if (size_max == 0 ||
        (totals.tables <= LIMIT_TABLES_MAX && totals.columns <= LIMIT_CATALOG_COLUMNS_MAX) ||
        (totals.tables * TABLE_SIZE) + (totals.columns * COLUMN_SIZE) <= size_max) {
        return ERR_OK;
    }
    return err_set_caused(e, ERR_FULL, ERR_CAUSE_CATALOG_SIZE,
                          "cannot add tables or columns: they fill the %" PRIu64
                          " MiB that a voter has for them: drop some, or add memory" ADVICE,
                          size_max / LIMIT_MIB);
}
