/* SPDX-License-Identifier: Apache-2.0 */
/* Detects rows whose time is too far in the future, such as those of a device with a wrong clock.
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

/* The limit on future timestamps. A zeroed rule accepts every row. */
struct future_rule {
    int64_t time_max_ns; /* the latest acceptable time, since 1970 */
    uint64_t ahead_ms;
    bool refuses;
};

/* Returns the rule at the time 'now_us'. Pass 0 if the time is unknown, as at cluster version 1. */
struct future_rule future_rule_at(const struct settings *values, uint64_t now_us);
/* Returns the rule for a check before proposing. If 'wall_us' is behind the last commit time, the
 * commit time is used. */
struct future_rule future_rule_now(struct tsdb *db, int64_t wall_us);

/* Returns ERR_INVALID if the rule refuses 'time', which is in units of 'unit_ns'. */
MUST_CHECK enum err_code future_rule_check(const struct future_rule *rule, int64_t time,
                                           int64_t unit_ns, struct err *e);
/* Like future_rule_check(), for a time in the table's own unit. */
MUST_CHECK enum err_code future_rule_check_row(const struct future_rule *rule,
                                               const struct table *t, int64_t time, struct err *e);

/* --- the apply lane --- */

/* Returns ERR_INVALID, which fails the whole write, if any row is refused for its future time. */
MUST_CHECK enum err_code future_rows_check(const struct tsdb *db, const struct write_batch *w,
                                           struct err *e);
void future_rows_count(const struct tsdb *db, const struct write_batch *w,
                       struct write_losses *losses);

#endif
