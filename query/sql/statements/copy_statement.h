/* SPDX-License-Identifier: Apache-2.0 */
/* The tree and the plan of COPY. copy.c makes them, and copy_in.c and copy_out.c run them. */
#ifndef TIDEMARK_SQL_STATEMENTS_COPY_STATEMENT_H
#define TIDEMARK_SQL_STATEMENTS_COPY_STATEMENT_H

#include "sql/dml/sql_row_writer.h"
#include "sql/session/sql_statement_kind.h"
#include "sql/statements/sql_copy_reader.h"
#include "sql/types/sql_encoding.h"

enum copy_header { COPY_NO_HEADER, COPY_HEADER, COPY_MATCHING_HEADER };
enum copy_force { COPY_FORCE_QUOTE, COPY_FORCE_NOT_NULL, COPY_FORCE_NULL, COPY_FORCE_COUNT };

enum copy_verbosity { COPY_TELLS_COUNT, COPY_TELLS_EACH, COPY_TELLS_NOTHING };

/* How COPY FROM handles a row with a value that is invalid for its column. */
struct copy_tolerance {
    /* Invalid rows that may be skipped; 0: the first one fails the statement. */
    uint64_t skipped_max;
    enum copy_verbosity verbosity;
};

struct copy_plan {
    struct sql_copy_format format;
    enum copy_header header;
    struct copy_tolerance tolerance;
    const struct sql_encoding *encoding;  /* the ENCODING option; NULL: use client_encoding */
    const bool *forced[COPY_FORCE_COUNT]; /* for each FORCE option, one flag per column */
    struct sql_targets targets;           /* for COPY FROM */
    const struct sql_query *query;        /* for COPY TO */
};

/* The encoding of the data. NULL: it needs no conversion. */
const struct sql_encoding *sql_copy_encoding(const struct sql_execution *x,
                                             const struct copy_plan *plan);
void sql_copy_in(struct sql_execution *x, const struct copy_plan *plan);
void sql_copy_out(struct sql_execution *x, const struct copy_plan *plan);

#endif
