/* SPDX-License-Identifier: Apache-2.0 */
/* Paces a copy of the rows or buckets of a table that has ended series. The copy creates them all
 * again as active series, which together may exceed a limit. Near a limit the leader retires them
 * (retire_search.h), and the copy waits for that. Other writers therefore keep room for new series.
 *
 * A failure sets the error of the execution's context. */
#ifndef TIDEMARK_SQL_TRANSACTION_COPY_PACE_H
#define TIDEMARK_SQL_TRANSACTION_COPY_PACE_H

#include "sql/transaction/sql_relations.h"

enum copy_target {
    COPY_UNPACED,
    COPY_TO_HIDDEN, /* the hidden table of a rewrite */
    COPY_TO_LIVE,   /* a table that others use meanwhile */
};

/* A zeroed struct never waits. */
struct copy_pace {
    size_t slice_series; /* the most series that one commit may name; 0: any number */
    /* Optional, and called after each pause. False: it has failed the statement. */
    bool (*after_pause)(void *owner, unsigned wait_count);
    void *owner;

    /* The remaining fields are private. */
    enum copy_target target;
    uint64_t hidden_id;
    uint64_t old_id;
    size_t active_count; /* the series of the rewritten table that are in memory */
    unsigned wait_count; /* since there last was room */
};

/* For a rewrite. 'removed' may be NULL. Reads the execution's view. */
struct copy_pace copy_pace_to_hidden(struct sql_execution *x, const struct table *removed,
                                     const struct table *added);
/* Adapts 'p' to a copy of 'old' into a database of the newest state. Earlier waits still count. */
void copy_pace_to_live(struct copy_pace *p, struct sql_execution *x, const char *database,
                       const struct table *old);

/* The most series that one commit should name, up to 'count_max'. */
size_t copy_pace_series_max(const struct copy_pace *p, size_t count_max);
/* Call it after a commit. Near a limit on series, it waits until copied ones have retired. */
void copy_pace_leave_room(struct copy_pace *p, struct sql_execution *x);
/* Call it after a refused commit. Returns true, without the error, if another try may find room. */
bool copy_pace_await_room(struct copy_pace *p, struct sql_execution *x);

#endif
