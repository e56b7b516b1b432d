/* SPDX-License-Identifier: Apache-2.0 */
/* The limits on the tables and columns of all databases together. Any thread. */
#ifndef TIDEMARK_TSDB_CATALOG_CATALOG_LIMITS_H
#define TIDEMARK_TSDB_CATALOG_CATALOG_LIMITS_H

#include "tsdb/catalog/catalog.h"

/* From cluster version 5 on. Earlier versions have LIMIT_TABLES_MAX and LIMIT_CATALOG_COLUMNS_MAX. */
enum { CATALOG_TABLES_MAX = 65536, CATALOG_COLUMNS_MAX = 32 * CATALOG_TABLES_MAX };

struct catalog_share {
    size_t tables;  /* includes views and sequences */
    size_t columns; /* includes tags */
};

struct catalog_share catalog_limits(const struct catalog *c);
struct catalog_share catalog_totals(const struct catalog *c);
/* Returns ERR_FULL if the catalog has no room for one more table like 'added'. */
MUST_CHECK enum err_code catalog_check_totals(const struct catalog *c, const struct table *added,
                                              struct err *e);
/* Returns ERR_FULL if 'totals' exceed the limits of cluster version 4 and need more than half of
 * 'series_budget' bytes. A budget of 0 is unknown. Budgets differ between nodes, so apply must not
 * call this. */
MUST_CHECK enum err_code catalog_check_memory(struct catalog_share totals, uint64_t series_budget,
                                              struct err *e);
/* Sets ERR_FULL for a limit of catalog_limits(), and appends advice. That names no database, because
 * any sender gets it. */
enum err_code catalog_limits_refuse(const struct catalog *c, struct err *e, const char *format, ...)
    ERR_FORMAT(3, 4);

#endif
