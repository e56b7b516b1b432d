/* SPDX-License-Identifier: Apache-2.0 */
/* Checks the totals of a catalog against the limits of its cluster version, and against memory. */
#include "tsdb/catalog/catalog_limits.h"

#include <inttypes.h>

#include "proto/cluster_version.h"
#include "tsdb/catalog/catalog_state.h"

/* Bytes of memory. Those of a table include the smallest indexes of its series. */
enum { TABLE_SIZE = 6144, COLUMN_SIZE = 384 };

#define ADVICE "; SHOW QUOTAS tells an admin which database has them"
#define UPGRADE_ADVICE "; a higher limit needs cluster version 5: run `tidemark upgrade finalize`"

const char *catalog_limits_advice(const struct catalog *c)
{
    return c->cluster_version >= CLUSTER_VERSION_5 ? ADVICE : UPGRADE_ADVICE;
}

bool catalog_limits_is_refusal(const char *text)
{
    return strstr(text, ADVICE) != NULL;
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
        return err_set(e, ERR_FULL, "there are %zu tables, no more are allowed%s", max.tables,
                       catalog_limits_advice(c));
    }
    size_t columns = c->column_count + added->column_count + added->tag_count;
    if (columns > max.columns) {
        return err_set(e, ERR_FULL,
                       "all tables together would have %zu columns and tags, at most %zu are "
                       "allowed%s",
                       columns, max.columns, catalog_limits_advice(c));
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
    return err_set(e, ERR_FULL,
                   "cannot add tables or columns: they fill the %" PRIu64
                   " MiB that a voter has for them: drop some, or add memory" ADVICE,
                   size_max / LIMIT_MIB);
}
