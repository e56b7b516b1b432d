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

/* What COPY FROM does with a row that has a value which its column cannot take. */
struct copy_tolerance {
    uint64_t skipped_max; /* 0: the first such row fails the statement */
    enum copy_verbosity verbosity;
};

struct copy_plan {
    struct sql_copy_format format;
    enum copy_header header;
    struct copy_tolerance tolerance;
    const struct sql_encoding *encoding;  /* of the option ENCODING; NULL: the client's */
    const bool *forced[COPY_FORCE_COUNT]; /* for each column */
    struct sql_targets targets;           /* COPY FROM */
    const struct sql_query *query;        /* COPY TO */
};

/* The encoding of the data. NULL: it needs no conversion. */
const struct sql_encoding *sql_copy_encoding(const struct sql_execution *x,
                                             const struct copy_plan *plan);
void sql_copy_in(struct sql_execution *x, const struct copy_plan *plan);
void sql_copy_out(struct sql_execution *x, const struct copy_plan *plan);

#endif
