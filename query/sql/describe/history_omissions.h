/* SPDX-License-Identifier: Apache-2.0 */
/* What the history of a table cannot answer although a user would expect it to. It follows from the
 * definition alone, so statements and the catalog say the same. The texts are in the arena. */
#ifndef TIDEMARK_SQL_DESCRIBE_HISTORY_OMISSIONS_H
#define TIDEMARK_SQL_DESCRIBE_HISTORY_OMISSIONS_H

#include "sql/describe/sql_describe.h"

enum history_omission {
    OMISSION_SUMS,   /* of a type that SQL adds, and storage does not */
    OMISSION_GROUPS, /* by a column that may name a device, in a hypertable without tags */
    OMISSION_EXCEPTED,
    OMISSION_COUNT
};

/* Returns a phrase such as 'sum, avg, min and max of "cost"', or NULL if no column of 't' has that
 * omission. It skips the columns that had it in the earlier definition 'known', which may be NULL. */
const char *history_omission_text(struct sql_arena *a, const struct table *t,
                                  const struct table *known, enum history_omission omission);
/* Joins the phrases of all omissions. NULL: there are none. */
const char *history_omissions_text(struct sql_arena *a, const struct table *t);
/* Lists as many names as fit a message, and counts the others. */
const char *history_omitted_names(struct sql_arena *a, struct sql_list names);

#endif
