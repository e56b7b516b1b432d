/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps rows of different series from replacing each other, when their writer has a tag that is
 * outside the key of the table.
 *
 * Rows are compared within one write request and with the committed rows. No lock is taken. */
#ifndef TIDEMARK_SQL_STATEMENTS_KEY_GUARD_H
#define TIDEMARK_SQL_STATEMENTS_KEY_GUARD_H

#include "sql/dml/sql_row_writer.h"
#include "sql/session/sql_statement_kind.h"

struct key_guard {
    struct sql_execution *x;
    const struct sql_targets *targets; /* of a replacing table */
    bool *may_be_tag;                  /* for each target; false for the key */
    const char *advice;                /* ends the message of the error */
    bool knows_tags;                   /* each possible tag is certain to be one */
};

/* Fails the statement with 23505 if a row of the write request would replace another one from which
 * it differs in a possible tag. */
bool key_guard_check(const struct key_guard *g, struct bytes request);

#endif
