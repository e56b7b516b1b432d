/* SPDX-License-Identifier: Apache-2.0 */
/* Holds a scan to the limits of its user, and shows a long one in pg_stat_activity, where an admin
 * can cancel it. The scan counts as one connection and one running statement (sql_usage.h).
 *
 * A zeroed struct counts nothing, and may be passed to scan_usage_end(). Loop thread only. */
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
    uint64_t start_ms;             /* on the monotonic clock */
    uint64_t time_ms_max;          /* the user's limit on the scan's duration; 0: none */
    struct sql_usage *user;        /* NULL: there are no users */
    size_t size;                   /* bytes that are charged to the user's memory */
    struct sql_activity *activity; /* the entry in pg_stat_activity; NULL: not shown yet */
};

/* ERR_FULL: the user has too many connections or running statements. */
MUST_CHECK enum err_code scan_usage_begin(struct scan_usage *u, const struct call *c,
                                          struct err *e);
/* Records that the scan now buffers 'size' bytes. ERR_FULL: the user's memory limit is exceeded. */
MUST_CHECK enum err_code scan_usage_resize(struct scan_usage *u, size_t size, struct err *e);
/* Returns ERR_DEADLINE if the scan has exceeded its time limit, or ERR_CANCELLED if it was
 * cancelled. Call it several times a second while the call is open. */
MUST_CHECK enum err_code scan_usage_watch(struct scan_usage *u, const struct call *c,
                                          struct err *e);
void scan_usage_end(struct scan_usage *u);

#endif
