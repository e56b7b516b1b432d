/* SPDX-License-Identifier: Apache-2.0 */
/* Paces the rewrite of a table that has ended series. The copy creates them all again, as active
 * series of the hidden table. Near a limit on series the leader retires those (retire_search.h),
 * and the copy waits for that. Other writers therefore keep room for new series. */
#ifndef TIDEMARK_SQL_TRANSACTION_COPY_PACE_H
#define TIDEMARK_SQL_TRANSACTION_COPY_PACE_H

#include "sql/transaction/sql_relations.h"

/* A zeroed struct never waits. */
struct copy_pace {
    uint64_t hidden_id;  /* 0: the copy does not wait */
    size_t active_count; /* the series of the old table that are in memory */
    size_t slice_series; /* the most series that one commit may name; 0: any number */
};

struct version;

/* The value of 'slice_series' for a copy of 'old' in a database of the state. */
size_t copy_pace_slice(const struct version *v, const char *database, const struct table *old);
/* 'removed' may be NULL. Reads the execution's view. */
struct copy_pace copy_pace_of(struct sql_execution *x, const struct table *removed,
                              const struct table *added);
/* Call it after each commit to a hidden relation. A failure sets the context's error. */
void copy_pace_wait(struct copy_pace *p, struct sql_execution *x);

#endif
