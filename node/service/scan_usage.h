/* SPDX-License-Identifier: Apache-2.0 */
/* Holds a scan to the limits of its user, and shows a long one in pg_stat_activity, where an admin
 * can cancel it. The scan counts as one connection and one running statement (sql_usage.h).
 *
 * A usage of zeros counts nothing, and may be ended. Loop thread only. */
#ifndef TIDEMARK_NODE_SERVICE_SCAN_USAGE_H
#define TIDEMARK_NODE_SERVICE_SCAN_USAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

struct call;
struct sql_activity;
struct sql_usage;

struct scan_usage {
    bool is_watched;
    uint64_t start_ms;             /* monotonic */
    uint64_t time_ms_max;          /* 0: there is no cap */
    struct sql_usage *user;        /* NULL: there are no users */
    size_t size;                   /* that counts in the user's memory */
    struct sql_activity *activity; /* NULL: it is not shown yet */
};

/* ERR_FULL: the user has too many connections or running statements. */
MUST_CHECK enum err_code scan_usage_begin(struct scan_usage *u, const struct call *c,
                                          struct err *e);
/* The scan now buffers that much. ERR_FULL: the user's memory is beyond its cap. */
MUST_CHECK enum err_code scan_usage_resize(struct scan_usage *u, size_t size, struct err *e);
/* Call it several times a second while the call is open. ERR_DEADLINE, ERR_CANCELLED. */
MUST_CHECK enum err_code scan_usage_watch(struct scan_usage *u, const struct call *c,
                                          struct err *e);
void scan_usage_end(struct scan_usage *u);

#endif
