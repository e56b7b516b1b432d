/* SPDX-License-Identifier: Apache-2.0 */
/* What must precede a longer retention of a materialized view, for a caller without a session.
 *
 * The floor of a view hides the rest of a month or a local day whose start has expired. A longer
 * retention clears the floor, so that rest is deleted first. Any thread. */
#ifndef TIDEMARK_SQL_ROLLUPS_ROLLUP_DROP_H
#define TIDEMARK_SQL_ROLLUPS_ROLLUP_DROP_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

struct catalog;
struct io;
struct table;

/* Zeros are empty and ready. The caller frees both. */
struct rollup_rest_drop {
    struct buf commands; /* to be proposed one by one, until one is refused */
    struct buf warning;  /* for the user, unless there are commands and all of them succeed */
};

bool rollup_loses_floor(const struct table *view, uint64_t retention_ms);

/* 'io' reads time zones. Both results stay empty if the floor cuts no bucket. */
void rollup_plan_rest_drop(const struct catalog *catalog, const struct table *view, struct io *io,
                           struct rollup_rest_drop *out);

#endif
