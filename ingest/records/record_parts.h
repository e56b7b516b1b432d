/* SPDX-License-Identifier: Apache-2.0 */
/* What the sources of this folder share. Functions that return false have set the context's error. */
#ifndef TIDEMARK_SQL_RECORDS_RECORD_PARTS_H
#define TIDEMARK_SQL_RECORDS_RECORD_PARTS_H

#include "ingest/records/sql_records.h"
#include "sql/dml/sql_row_writer.h"
#include "sql/session/sql_statement_kind.h"

/* A record. A row is a list of them, and goes by its first. */
struct record_entry {
    const struct sql_record *record;
    struct record_entry *next;
    bool is_joined; /* it is not the first of its row */
    bool is_refused;
    bool is_stored;             /* its statement has committed; set only in test builds */
    const char *bad_column;     /* that could not take its value; NULL: none */
    uint32_t tag_count;         /* of its values for tags that are no part of the key */
    uint32_t dropped_tag_count; /* of those that differ from an earlier one of the row */
    uint64_t table_id;
    bool differs_in_value; /* from an earlier record of the row */
    bool differs_in_tag;   /* that value is a tag outside the key */

    /* Of the row, once it is written. */
    bool is_expired; /* only set for a row of several records */
    bool is_in_1970; /* only set in an ordinary table */

    /* Of the row, while it is sifted. */
    struct sql_list keys;
    struct new_series *series; /* NULL: it adds none */
    bool is_blamed;            /* it has lost records since it was written */
};

/* The rows of one statement. */
struct record_rows {
    struct sql_records *records;
    struct record_entry *items;
    size_t count;
    struct write_tally *attempt; /* the counts of the running statement, until it has committed */
    bool joins;                  /* the statement first links the entries to rows */
    bool sifts;                  /* the statement only refuses rows, and stores none */
};

/* --- record_refusals.c --- */

/* Whether the rows have caused the error, so that a repeat cannot help. */
bool sql_record_is_at_fault(const struct sql_error *error);
void sql_record_refuse(struct sql_records *records, struct record_entry *entry,
                       const struct sql_error *error);
void sql_record_refuse_row(struct sql_records *records, struct record_entry *row,
                           const struct sql_error *error);
/* Refuses the last record that gives a value to the violated constraint, or else all of the row. */
void sql_record_blame(struct sql_records *records, const struct catalog *catalog,
                      const char *database, struct record_entry *row,
                      const struct sql_error *error);
bool sql_record_row_is_refused(const struct record_entry *row);

/* --- record_account.c --- */

bool sql_record_values_equal(const struct sql_record_value *a, const struct sql_record_value *b);
/* Counts the lost and doubtful records of a row that is written. */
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
/* The column that the time of a point fills. False: there is none. It sets no error. */
bool sql_record_find_time(const struct table *t, struct stored_index *out);

/* --- record_tables.c --- */

struct record_joins;
struct record_sieve;
struct record_table;

/* The rows of the running statement for one table. 'sieve' is NULL unless it sifts. */
struct record_table *sql_record_table_open(struct sql_execution *x, struct sql_records *records,
                                           const struct table *table, struct record_sieve *sieve);
/* Writes the row, without those of its records that it refuses. */
bool sql_record_table_write(struct record_table *t, struct record_entry *row);
void sql_record_table_close(struct record_table *t); /* hands over the remaining rows */

/* Takes a row that is not going to be written. The next two look at it. */
bool sql_record_table_lay_out(struct record_table *t, struct record_entry *row);
bool sql_record_table_has_value(const struct record_table *t, struct stored_index index);
bool sql_record_table_put(const struct record_table *t, const struct record_target *to);

/* --- record_joins.c --- */

/* It lives in the execution's arena. */
struct record_joins *sql_record_joins_open(struct sql_execution *x, const struct table *table,
                                           struct record_table *rows);
/* Links an entry without a successor to the row that it belongs to, if there is one. */
void sql_record_joins_add(struct record_joins *j, struct record_entry *entry);
void sql_record_joins_close(struct record_joins *j); /* NULL is fine */

/* --- record_merges.c --- */

struct record_merge {
    const struct table *table;
    const bool *is_default; /* by stored index: the rows have the column's default */
    struct sql_list rows;   /* empty, or an item for each row; put in the order of 'merged' */
    struct buf merged;      /* the caller's */
};

bool sql_record_table_may_merge(const struct sql_execution *x, const struct table *table);
/* Makes a request of the same rows, which have stored values in place of defaults. */
bool sql_record_merge(struct sql_execution *x, struct bytes request, struct record_merge *m);

/* --- record_series.c --- */

struct record_series;

/* Whether a limit would be exceeded if each record added a series. */
bool sql_record_series_may_reach_limit(const struct sql_records *records,
                                       const struct catalog *catalog);
/* It lives in the execution's arena. 'limits' may be NULL. */
struct record_series *sql_record_series_open(struct sql_execution *x,
                                             const struct series_limits *limits);
/* Notes which rows would add a series. The arguments are those of sql_record_sieve_take(). */
bool sql_record_series_take(struct record_series *s, const struct table *table,
                            struct bytes request, struct sql_list rows);
/* Counts the new series of the row, if it has one. Fails if that exceeds a limit. */
bool sql_record_series_admit(struct record_series *s, const struct record_entry *row);
void sql_record_series_close(struct record_series *s);

/* --- record_sieve.c --- */

/* It lives in the execution's arena. */
struct record_sieve *sql_record_sieve_open(struct sql_execution *x, struct sql_records *records);
/* 'request' is a WriteRequest of these rows, which are struct record_entry. */
bool sql_record_sieve_take(struct record_sieve *s, const struct table *table, struct bytes request,
                           struct sql_list rows);
void sql_record_sieve_finish(struct record_sieve *s, const struct record_rows *rows);

/* --- record_statement.c --- */

extern const struct sql_statement_kind sql_records_kind; /* its tree is a struct record_rows */

#endif
