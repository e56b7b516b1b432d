/* SPDX-License-Identifier: Apache-2.0 */
/* How often and how long the statements of a node have run, for pg_stat_statements.
 *
 * Statements that differ only in their constants share a record. No constant and no comment is
 * ever stored, because they may hold passwords. Any thread. */
#ifndef TIDEMARK_SQL_CORE_SQL_STATEMENT_STATS_H
#define TIDEMARK_SQL_CORE_SQL_STATEMENT_STATS_H

#include "sql/core/sql_context.h"

/* At this limit, a new record replaces the least recently used record. */
enum { SQL_STATEMENT_RECORDS_MAX = 1000 };

/* One successful execution of a statement. */
struct sql_statement_run {
    const char *user;
    const char *database;
    const char *text; /* normalized (parser/sql_normalize.h) */
    uint64_t rows;
    double ms;
};

struct sql_statement_record {
    uint64_t id; /* hash of the user, the database and the text */
    const char *user;
    const char *database;
    const char *text;
    uint64_t calls;
    uint64_t rows;
    double total_ms, min_ms, max_ms;
    double squares; /* the sum of the squared distances from the mean */
};

struct sql_statement_stats;

struct sql_statement_stats *sql_statement_stats_open(void);
void sql_statement_stats_close(struct sql_statement_stats *s);
void sql_statement_stats_add(struct sql_statement_stats *s, const struct sql_statement_run *run);
void sql_statement_stats_reset(struct sql_statement_stats *s);
/* visit() borrows each record, and must not call this module. */
void sql_statement_stats_visit(struct sql_statement_stats *s,
                               void (*visit)(void *context, const struct sql_statement_record *r),
                               void *context);
/* Copies of all records, in the arena. */
struct sql_list sql_statement_stats_read(struct sql_statement_stats *s, struct sql_arena *a);

#endif
