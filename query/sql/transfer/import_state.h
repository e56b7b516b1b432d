/* SPDX-License-Identifier: Apache-2.0 */
/* A running IMPORT.
 *
 *   import.c               takes the pieces from files or from the client, and finds their table
 *   import_definitions.c   reads meta.sql, and checks what it will create
 *   import_statements.c    parses and runs the statements of meta.sql
 *   import_sequences.c     keeps sequences from giving out imported values again
 *   import_rows.c          stores the rows of one CSV file, and rejects the bad ones
 *   import_dates.c         finds out whether the dates of a file may be read month first
 *
 * Each write request is committed by itself, so an import needs no memory for its size. An import
 * that fails keeps its tables and the rows that it has stored. */
#ifndef TIDEMARK_SQL_TRANSFER_IMPORT_STATE_H
#define TIDEMARK_SQL_TRANSFER_IMPORT_STATE_H

#include "sql/statements/sql_date_trial.h"
#include "sql/transfer/transfer.h"
#include "tsdb/catalog/counters.h"

enum import_scope { IMPORT_DATABASE, IMPORT_TABLE, IMPORT_INTO, IMPORT_UNKNOWN };

struct import_table {
    struct sql_table_name name;
    struct sql_list columns; /* strings, in the order of the fields; empty: as in SELECT * */
    bool has_count;
    uint64_t rows_exported; /* as meta.sql says */
    uint64_t rows_read;
    bool is_begun; /* one of its files was opened */
};

/* A statement of meta.sql. */
struct import_statement {
    enum {
        IMPORT_CREATES_DATABASE,
        IMPORT_CREATES_TABLE,
        IMPORT_CREATES_RELATION, /* a sequence or a view */
        IMPORT_DESCRIBES,        /* an index, or the owner of a sequence */
        IMPORT_SETS_SEQUENCE,
        IMPORT_ADDS_CONSTRAINT, /* this and the following run after the rows */
        IMPORT_COMMENTS,
        IMPORT_SETS_DATABASE,
    } role;
    const struct sql_parsed *parsed; /* NULL if it sets a sequence or a setting */
    uint32_t position;
    const char *relation; /* that it creates or changes; may be NULL */
    const char *constraint;
    bool may_exist;   /* IF NOT EXISTS */
    bool has_buckets; /* it creates a materialized view */
    struct counter counter;
    struct sql_assignment setting;
};

struct import_file;

struct importer {
    struct sql_execution *x;
    enum import_scope scope;
    struct transfer_options options; /* those of the statement, completed by meta.sql */
    bool is_own_export;              /* meta.sql has the comments that EXPORT writes */
    bool defined;                    /* 'tables' is complete */
    struct sql_list tables;          /* struct import_table */
    bool creates;                    /* the tables are new */
    bool creates_database;           /* so is their database */
    bool awaits_rows;                /* the statements before the rows have run */
    const char *database;            /* that the statements run in */
    struct bytes definitions;        /* the text of meta.sql that has the statements */
    struct sql_list statements;      /* struct import_statement */

    bool in_meta; /* the pieces belong to meta.sql */
    struct buf meta;
    struct import_file *file; /* to which the pieces belong; else NULL */

    const char *dir; /* of the current URL in the external directory; NULL: the client's */
    struct transfer_output rejects;
    const char *reject_name; /* of the file that 'rejects' writes; NULL: none yet */
    const char *first_reject;
    size_t reject_file_count;
    uint64_t row_count;  /* committed */
    bool has_added_rows; /* some went to a table that would keep them twice */
    uint64_t accepted_count;
    uint64_t reject_count;
    struct sql_error first_cause; /* of a rejected row */
};

/* --- import_definitions.c --- */

/* Takes the dialect from the comments of meta.sql. Unless the tables are known already, it also
 * completes the scope and the tables, and creates them. 'text' is empty if there is no meta.sql. */
bool import_define(struct importer *im, struct bytes text);

/* Runs the statements that wait for the rows. Warns of constraints that are missing. */
void import_finish_definitions(struct importer *im);

/* --- import_statements.c --- */

/* Fills im->statements from im->definitions. */
void import_parse_statements(struct importer *im);
/* After attempt number 'attempt' of a transaction has failed. True: it has surely not committed, and
 * is rolled back for another attempt, without its error. */
bool import_may_repeat(struct sql_execution *x, unsigned attempt);
/* Runs one in im->database, as a transaction of its own. */
bool import_run_statement(struct importer *im, const struct import_statement *s);

/* --- import_sequences.c --- */

/* Whether the sequence gives 'value' after 'other'. */
bool import_sequence_is_beyond(const struct table *sequence, int64_t value, int64_t other);
/* Moves the sequence past the value, and never back. */
bool import_sequence_pass(struct sql_execution *x, const struct table *sequence, int64_t value);

/* --- import_dates.c --- */

/* A row of a file. */
struct import_row {
    struct csv_field *fields; /* as many as the row has, or as the table takes */
    size_t field_count;
    uint64_t line;
    struct bytes raw;
    bool is_ascii;
};

/* Unless the session states the order of day and month, 03/02/2025 proves nothing. From the first
 * date that depends on the order, the rows of a file are held back. They are stored if some dates
 * can only be month first, and none can only be day first. Otherwise the import fails.
 *
 *   WATCHING ── such a date ──► HOLDING ── the file ends, or the limit ──► MONTH_FIRST */
struct import_dates {
    enum {
        IMPORT_DATES_STATED,
        IMPORT_DATES_WATCHING,
        IMPORT_DATES_HOLDING,
        IMPORT_DATES_MONTH_FIRST
    } state;
    struct sql_context *context; /* takes the error */
    struct sql_date_trial trial;
    bool has_proof;     /* of month first */
    struct bytes first; /* the date of the first held row */
    struct sql_arena arena;
    struct sql_list held; /* struct import_row */
    size_t held_size;
};

void import_dates_init(struct import_dates *d, struct sql_context *c);
void import_dates_deinit(struct import_dates *d);
/* Whether the row was copied to 'held', or has failed the import. */
bool import_dates_hold(struct import_dates *d, const struct sql_targets *targets,
                       const struct import_row *row);
bool import_dates_are_full(const struct import_dates *d);
/* Ends the holding. True: the caller stores the held rows. False: the import has failed. */
bool import_dates_decide(struct import_dates *d);
/* Fails the import if a rejected row has a date that can only be day first. */
bool import_dates_check_reject(struct import_dates *d, const struct sql_targets *targets,
                               const struct import_row *row);

/* --- import_rows.c --- */

/* Returns NULL on failure. */
struct import_file *import_file_open(struct importer *im, struct import_table *table,
                                     struct bytes name);
void import_file_feed(struct import_file *f, struct bytes data);
/* Stores the remaining rows, unless the statement has failed. NULL is fine. */
void import_file_close(struct import_file *f);
/* Appends a sentence to the hint of the statement's error. */
void import_add_hint(struct sql_context *c, const char *text);

#endif
