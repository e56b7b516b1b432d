/* SPDX-License-Identifier: Apache-2.0 */
/* Computes the buckets of state views for storage (struct rollup_engine in rollup_compute.h).
 *
 * It belongs to no session, so a bucket does not depend on who computes it. It keeps the plan of
 * its last view, and must not outlive the read view of its tasks. One thread at a time. */
#ifndef TIDEMARK_SQL_STATES_VIEW_ENGINE_H
#define TIDEMARK_SQL_STATES_VIEW_ENGINE_H

#include "tsdb/rollup/rollup_compute.h"

struct io;

/* 'io' reads time zones, and may be NULL. */
struct rollup_engine *sql_view_engine_open(struct io *io);
void sql_view_engine_close(struct rollup_engine *engine); /* NULL is fine */

#endif
