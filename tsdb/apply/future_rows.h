/* SPDX-License-Identifier: Apache-2.0 */
/* Rows whose time is too far ahead of the clock, as a device with a wrong clock writes them.
 *
 * Applying counts or refuses them by the commit time, so every node decides alike. A writer that
 * can refuse a single row also checks it before it proposes. Only a table that is stored by a time
 * with a unit has such rows. Any thread. */
#ifndef TIDEMARK_TSDB_FUTURE_ROWS_H
#define TIDEMARK_TSDB_FUTURE_ROWS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"

struct settings;
struct table;
struct tsdb;
struct write_batch;
struct write_losses;

/* Zeros: no row is too far ahead. */
struct future_rule {
    int64_t time_max_ns; /* since 1970 */
    uint64_t ahead_ms;
    bool refuses;
};

/* 'now_us' 0: the time is unknown, as at cluster version 1. */
struct future_rule future_rule_at(const struct settings *values, uint64_t now_us);
/* For a check before proposing. A clock that is behind the last commit time does not count. */
struct future_rule future_rule_now(struct tsdb *db, int64_t wall_us);

/* ERR_INVALID: the rule refuses this time, which counts 'unit_ns'. */
MUST_CHECK enum err_code future_rule_check(const struct future_rule *rule, int64_t time,
                                           int64_t unit_ns, struct err *e);
/* The same for a stored time of the table. */
MUST_CHECK enum err_code future_rule_check_row(const struct future_rule *rule,
                                               const struct table *t, int64_t time, struct err *e);

/* --- the apply lane --- */

/* ERR_INVALID: a row is refused, and with it the write. */
MUST_CHECK enum err_code future_rows_check(const struct tsdb *db, const struct write_batch *w,
                                           struct err *e);
void future_rows_count(const struct tsdb *db, const struct write_batch *w,
                       struct write_losses *losses);

#endif
