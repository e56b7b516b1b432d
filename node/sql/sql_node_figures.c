/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sql/sql_node_figures.h"

#include "base/check.h"
#include "sql/session/sql_figures.h"

static void read_progress(struct member *m, void *figures)
{
    struct member_status s = member_status(m);
    *(struct sql_progress_figures *)figures = (struct sql_progress_figures){
        .last_index = s.replica.last_index,
        .durable_index = s.replica.durable_index,
        .commit_index = s.replica.commit_heard,
        .applied_index = s.applied_index,
        .checkpoint_index = s.checkpoint_index,
        .checkpoint_time_ms = s.checkpoint_time_ms,
    };
}

static const struct sql_figures_source sources[SQL_FIGURES_END] = {
    [SQL_FIGURES_NODE] = {.on_loop = read_progress},
};

const struct sql_figures_source *sql_node_figures_source(unsigned kind)
{
    CHECK(kind < SQL_FIGURES_END);
    return &sources[kind];
}
