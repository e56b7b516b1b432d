/* SPDX-License-Identifier: Apache-2.0 */
/* Figures that only the node knows, for functions and views.
 *
 * To add a group of figures:
 *
 * 1. Add a kind here, and name its struct of plain data. The caller may put a question into it.
 * 2. Add a row to node/sql/sql_node_figures.c, which fills the struct on the loop or on a lane.
 * 3. Call sql_figures_read() from the function or the view. */
#ifndef TIDEMARK_SQL_SESSION_SQL_FIGURES_H
#define TIDEMARK_SQL_SESSION_SQL_FIGURES_H

#include "sql/core/sql_context.h"

enum sql_figures_kind {
    SQL_FIGURES_NODE, /* struct sql_progress_figures */
    SQL_FIGURES_END
};

/* How far this node is in the log. */
struct sql_progress_figures {
    uint64_t last_index;    /* appended here */
    uint64_t durable_index; /* synced here */
    uint64_t commit_index;  /* as far as this node has heard */
    uint64_t applied_index;
    uint64_t checkpoint_index;
    uint64_t checkpoint_time_ms; /* since 1970; 0: not known */
};

/* Waits for the node. Fails with 0A000 where no node serves the statement. */
bool sql_figures_read(struct sql_context *c, enum sql_figures_kind kind, void *figures);

#endif
