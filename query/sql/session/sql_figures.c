/* SPDX-License-Identifier: Apache-2.0 */
/* Fetches node statistics through the backend, and checks the node's clock against the cluster's
 * trusted time. */
#include "sql/session/sql_figures.h"

#include <stdlib.h>

#include "proto/clock_change.h"
#include "sql/session/sql_backend.h"

bool sql_figures_read(struct sql_context *c, enum sql_figures_kind kind, void *figures)
{
    const struct sql_backend *b = c->settings->backend;
    struct err e;
    if (b == NULL || b->figures == NULL) {
        return sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "the figures of the node are not available here");
    }
    return b->figures(b->self, kind, figures, &e) == ERR_OK || sql_fail_with(c, &e);
}

int64_t sql_trusted_time(const struct sql_context *c, int64_t time_ns)
{
    enum { MS_NANOS = 1000000 };
    const struct sql_backend *b = c->settings->backend;
    struct sql_clock_figures f = {0};
    struct err e;
    if (b == NULL || b->figures == NULL ||
        b->figures(b->self, SQL_FIGURES_CLOCK, &f, &e) != ERR_OK || f.trusted_ms == 0 ||
        f.trusted_ms > INT64_MAX / MS_NANOS) {
        return time_ns;
    }
    int64_t trusted_ms = (int64_t)f.trusted_ms;
    /* 'time_ns' may rightly be old, since it is a transaction's start. If it is in the future, it
     * came from a wrong clock that has since been corrected. */
    bool is_wrong = llabs((b->now_ns(b->self) / MS_NANOS) - trusted_ms) > CLOCK_SKEW_MS_MAX ||
                    time_ns / MS_NANOS > trusted_ms + CLOCK_SKEW_MS_MAX;
    return is_wrong ? trusted_ms * MS_NANOS : time_ns;
}

int64_t sql_earliest_now(const struct sql_context *c)
{
    int64_t trusted = sql_trusted_time(c, c->settings->now);
    return trusted < c->settings->now ? trusted : c->settings->now;
}
