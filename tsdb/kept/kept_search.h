/* SPDX-License-Identifier: Apache-2.0 */
/* Finds what a command destroys, whichever protocol it came by.
 *
 * The leader asks before it proposes a command, to log a checkpoint first. Every node asks again
 * when the command has succeeded, to keep its last checkpoint. The answers change no replicated
 * state. There are none below cluster version 5, and only traces while ts.checkpoint.keep is 0. */
#ifndef TIDEMARK_TSDB_KEPT_KEPT_SEARCH_H
#define TIDEMARK_TSDB_KEPT_KEPT_SEARCH_H

#include "proto/command.h"
#include "tsdb/kept/kept_list.h"

struct catalog;
struct tsdb;
struct version;

/* Adds the causes that the command would have in the applied state, except small changes. Any
 * thread. */
void kept_search_predict(struct tsdb *db, const struct command *command, struct kept_causes *out);

/* --- on the apply lane --- */

/* Makes tsdb_apply() add the causes of its commands to 'out', until that is set to NULL. Small
 * changes, and those of tables that the last checkpoint lacks, are marked as uncovered. */
void kept_search_collect(struct tsdb *db, struct kept_causes *out);
/* These two enclose the applying of a command. The second takes the result of the first. */
struct version *kept_search_begin(struct tsdb *db, const struct command *command);
void kept_search_end(struct tsdb *db, struct version *before, const struct command *command,
                     uint64_t index, bool has_succeeded);

/* --- kept_traces.c: what makes a live row or name another version of an old one --- */

struct trace_search {
    const struct catalog *before;
    const struct catalog *after;
    uint64_t index;
    uint64_t time_us;
    struct kept_causes *out; /* gets the traces as uncovered causes */
};

void kept_traces_find(const struct trace_search *s, const struct command *command);

#endif
