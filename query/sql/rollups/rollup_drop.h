/* SPDX-License-Identifier: Apache-2.0 */
/* Plans the commands that must precede extending a materialized view's retention, for a caller
 * without a SQL session.
 *
 * The view's retention cutoff (time_floor) hides the remainder of a month or local day whose start
 * has expired. A longer retention clears the cutoff, so that remainder is deleted first. May be
 * called from any thread. */
#ifndef TIDEMARK_SQL_ROLLUPS_ROLLUP_DROP_H
#define TIDEMARK_SQL_ROLLUPS_ROLLUP_DROP_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

struct catalog;
struct io;
struct table;

/* Zero-initialize it. The caller frees both buffers. */
struct rollup_rest_drop {
    struct buf commands; /* to be proposed one by one, until one is refused */
    /* Show this to the user, unless there are commands and all of them succeed. */
    struct buf warning;
};

bool rollup_loses_floor(const struct table *view, uint64_t retention_ms);

/* 'io' is used to read time zones. *out stays empty if the retention cutoff splits no bucket. */
void rollup_plan_rest_drop(const struct catalog *catalog, const struct table *view, struct io *io,
                           struct rollup_rest_drop *out);

#endif
