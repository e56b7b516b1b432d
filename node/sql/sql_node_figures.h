/* SPDX-License-Identifier: Apache-2.0 */
/* Collects the node statistics that SQL functions and views ask for (sql/session/sql_figures.h).
 *
 * The connection's thread waits meanwhile, so a source may write to the struct without a lock. */
#ifndef TIDEMARK_NODE_SQL_SQL_NODE_FIGURES_H
#define TIDEMARK_NODE_SQL_SQL_NODE_FIGURES_H

#include "node/member/member.h"

/* Either function may be NULL. on_loop() runs first. on_lane() may use what its lane owns:
 * member_storage() on LANE_LOG, and member_tsdb() on LANE_APPLY. */
struct sql_figures_source {
    void (*on_loop)(struct member *m, void *figures);
    void (*on_lane)(struct member *m, void *figures);
    enum lane lane;
};

/* 'kind' is an enum sql_figures_kind. */
const struct sql_figures_source *sql_node_figures_source(unsigned kind);

#endif
