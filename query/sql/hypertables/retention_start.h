/* SPDX-License-Identifier: Apache-2.0 */
/* The retention start: the time until which no row of a table or materialized view expires
 * (tsdb/catalog/table.h).
 *
 * It comes from the argument initial_start of add_retention_policy(), or from the option
 * retention_start, which dumps and exports write. A time that has passed is not stored. */
#ifndef TIDEMARK_SQL_HYPERTABLES_RETENTION_START_H
#define TIDEMARK_SQL_HYPERTABLES_RETENTION_START_H

#include "sql/hypertables/hypertables.h"

/* Both return the retention start in milliseconds since 1970, or 0 if the retention applies at
 * once. */
uint64_t retention_start_of_time(const struct sql_context *c, int64_t time);
uint64_t retention_start_of_argument(struct sql_call *call, size_t index);
/* Stores the retention start in the draft, whose retention must already be set. A NULL value changes
 * nothing. */
void retention_start_apply_option(struct table_draft *d, const char *value);

#endif
