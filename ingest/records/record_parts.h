/* SPDX-License-Identifier: Apache-2.0 */
/* Internal declarations for storing records through SQL. Functions that return false have set the
 * context's error. */
#ifndef TIDEMARK_SQL_RECORDS_RECORD_PARTS_H
#define TIDEMARK_SQL_RECORDS_RECORD_PARTS_H

#include "ingest/records/sql_records.h"
#include "sql/dml/sql_row_writer.h"
#include "sql/session/sql_statement_kind.h"

/* One input record. The records that form one row are linked by 'next', and the first represents
 * the row. */
struct record_entry {
    const struct sql_record *record;
    struct record_entry *next;
    bool is_joined; /* the record was merged into an earlier record's row */
    bool is_refused;
    bool is_stored;         /* its statement has committed; set only in test builds */
    const char *bad_column; /* the column that rejected the record's value, or NULL */
    uint32_t tag_count;     /* the record's values for non-key tags */
    /* non-key tag values dropped because an earlier record of the row has other values. */
    uint32_t dropped_tag_count;
    uint64_t table_id;
    bool differs_in_value; /* a value differs from that of an earlier record of the row */
    bool differs_in_tag;   /* a differing value belongs to a non-key tag */

    /* Set in a row's first record when the row is written: */
    bool is_expired; /* only set for a row of several records */
    bool is_in_1970; /* only set in an ordinary table */

    /* Used in a row's first record while record_sieve.c checks its constraints: */
    struct sql_list keys;
    struct new_series *series; /* the new series that the row would create, or NULL */
    bool is_blamed;            /* a record of the row was rejected after the row was built */
};

/* The rows of one statement. */
struct record_rows {
    struct sql_records *records;
    struct record_entry *items;
    size_t count;
    struct write_tally *attempt; /* the counts of the running statement, until it has committed */
    bool joins;                  /* first group the records into rows by their keys */
    bool sifts;                  /* a dry run that rejects bad rows and stores nothing */
};

/* --- record_refusals.c --- */

/* Whether the data caused the error, so that a retry cannot help. */
bool sql_record_is_at_fault(const struct sql_error *error);
void sql_record_refuse(struct sql_records *records, struct record_entry *entry,
                       const struct sql_error *error);
void sql_record_refuse_row(struct sql_records *records, struct record_entry *row,
                           const struct sql_error *error);
/* Rejects the last record of the row that sets a column of the violated constraint, or the whole
 * row if there is none. */
void sql_record_blame(struct sql_records *records, const struct catalog *catalog,
                      const char *database, struct record_entry *row,
                      const struct sql_error *error);
bool sql_record_row_is_refused(const struct record_entry *row);

/* --- record_account.c --- */

bool sql_record_values_equal(const struct sql_record_value *a, const struct sql_record_value *b);
/* Counts the lost and suspicious records of a written row in the write account. */
void sql_record_account_row(const struct record_rows *rows, const struct record_entry *row);
/* Keeps the writes of the running statement for sql_records_finish(). */
void sql_record_keep_writes(const struct sql_execution *x, struct sql_records *records);

/* --- record_values.c --- */

struct record_target {
    struct sql_context *context;
    struct sql_row_writer *writer;
    const struct sql_targets *targets;
    size_t place;
};

bool sql_record_put_value(const struct record_target *to, const struct sql_record_value *v);
bool sql_record_put_time(const struct record_target *to, int64_t time, int64_t unit_ns);
bool sql_record_put_clock(const struct record_target *to, int64_t now_ns);
/* Finds the column that receives a point's time. Returns false, without setting an error, if there
 * is none. */
bool sql_record_find_time(const struct table *t, struct stored_index *out);

/* --- record_tables.c --- */

struct record_joins;
struct record_sieve;
struct record_table;

/* Opens a writer for the running statement's rows of one table. 'sieve' is NULL except in a dry run
 * that looks for bad rows. */
struct record_table *sql_record_table_open(struct sql_execution *x, struct sql_records *records,
                                           const struct table *table, struct record_sieve *sieve);
/* Writes the row. Invalid records are rejected and left out of it. */
bool sql_record_table_write(struct record_table *t, struct record_entry *row);
void sql_record_table_close(struct record_table *t); /* flushes the remaining rows */

/* Assigns a row's values to columns without writing it. The next two functions read that
 * assignment. */
bool sql_record_table_lay_out(struct record_table *t, struct record_entry *row);
bool sql_record_table_has_value(const struct record_table *t, struct stored_index index);
bool sql_record_table_put(const struct record_table *t, const struct record_target *to);

/* --- record_joins.c --- */

/* The result lives in the execution's arena. */
struct record_joins *sql_record_joins_open(struct sql_execution *x, const struct table *table,
                                           struct record_table *rows);
/* Appends 'entry', whose 'next' must be NULL, to the earlier row with the same key, if there is
 * one. */
void sql_record_joins_add(struct record_joins *j, struct record_entry *entry);
void sql_record_joins_close(struct record_joins *j); /* NULL is fine */

/* --- record_merges.c --- */

struct record_merge {
    const struct table *table;
    const bool *is_default; /* by stored column index: the rows got this column from its default */
    struct sql_list rows;   /* empty, or one item per row; reordered to match 'merged' */
    struct buf merged;      /* the resulting write request; the caller frees it */
};

bool sql_record_table_may_merge(const struct sql_execution *x, const struct table *table);
/* Rewrites 'request' into m->merged, replacing defaults by the values already stored in those
 * rows. */
bool sql_record_merge(struct sql_execution *x, struct bytes request, struct record_merge *m);

/* --- record_series.c --- */

struct record_series;

/* Whether a limit would be exceeded if each record added a series. */
bool sql_record_series_may_reach_limit(const struct sql_records *records,
                                       const struct catalog *catalog);
/* The result lives in the execution's arena. 'limits' may be NULL. */
struct record_series *sql_record_series_open(struct sql_execution *x,
                                             const struct series_limits *limits);
/* Notes which rows would add a series. The arguments are those of sql_record_sieve_take(). */
bool sql_record_series_take(struct record_series *s, const struct table *table,
                            struct bytes request, struct sql_list rows);
/* Counts the new series of the row, if it has one. Fails if that exceeds a limit. */
bool sql_record_series_admit(struct record_series *s, const struct record_entry *row);
void sql_record_series_close(struct record_series *s);

/* --- record_sieve.c --- */

/* The result lives in the execution's arena. */
struct record_sieve *sql_record_sieve_open(struct sql_execution *x, struct sql_records *records);
/* Checks a batch of rows. 'request' is their encoded WriteRequest, and 'rows' holds a struct
 * record_entry for each. */
bool sql_record_sieve_take(struct record_sieve *s, const struct table *table, struct bytes request,
                           struct sql_list rows);
void sql_record_sieve_finish(struct record_sieve *s, const struct record_rows *rows);

/* --- record_statement.c --- */

/* The statement's 'tree' is a struct record_rows. */
extern const struct sql_statement_kind sql_records_kind;

#endif
