/* SPDX-License-Identifier: Apache-2.0 */
/* The clause KEEP of ALTER TABLE and ALTER DATABASE (tsdb/catalog/history.h).
 *
 *   KEEP ROWS span [, width span [, ...] [EXCEPT (column [, ...])]]    span: FOR period | FOREVER */
#ifndef TIDEMARK_SQL_STATEMENTS_KEEP_CLAUSE_H
#define TIDEMARK_SQL_STATEMENTS_KEEP_CLAUSE_H

#include "sql/statements/definitions.h"

struct keep_clause {
    bool drops;       /* DROP HISTORY; the other fields are zero */
    uint64_t rows_ms; /* 0: for ever */
    struct history_policy policy;
    struct sql_list excepted; /* names of columns */
};

extern const struct keep_clause keep_clause_drop;

/* Parses what follows the word KEEP. */
const struct keep_clause *keep_clause_parse(struct sql_parser *p, bool of_table);
/* Parses the value of an option (sql/describe/keep_text.h). */
const struct keep_clause *keep_clause_of_text(struct sql_arena *a, const char *text, bool of_table);
/* Fails if 'k' has no level, but the table or database 'name' has one. The catalog would take that
 * for DROP HISTORY. */
bool keep_check_levels(struct sql_context *c, const struct history_policy *old,
                       const struct keep_clause *k, const char *name);
/* The retention start that a changed KEEP sets, which is a day ahead. */
uint64_t keep_start_ms(const struct sql_context *c);
void keep_tell_of_start(struct sql_execution *x, const struct keep_clause *k);
/* Warns of each level that 'k' keeps for less time than 'old'. */
void keep_tell_of_shortening(struct sql_execution *x, const struct history_policy *old,
                             const struct keep_clause *k);
/* Warns of what the history of 't' omits, unless its earlier definition 'known' did so too. Both
 * may be NULL. */
void keep_tell_of_omissions(struct sql_execution *x, const struct table *t,
                            const struct table *known);
/* Says that the rows of the table or database 'name' still expire after DROP HISTORY. */
void keep_tell_of_drop(struct sql_execution *x, const char *name, uint64_t retention_ms);
void keep_alter_database(struct sql_execution *x, const char *name, const struct keep_clause *k);
/* Gives a database a policy for its later tables only, as a dump does. 'text' may be NULL. */
void keep_set_default(struct sql_execution *x, const char *name, const char *text);

#endif
