/* SPDX-License-Identifier: Apache-2.0 */
/* A running IMPORT.
 *
 *   import.c               takes the pieces from files or from the client, and finds their table
 *   import_definitions.c   reads meta.sql, and checks what it will create
 *   import_statements.c    parses and runs the statements of meta.sql
 *   import_columns.c       fits the columns of an export to an existing table
 *   import_sequences.c     keeps sequences from giving out imported values again
 *   import_rows.c          stores the rows of one CSV file, and rejects the bad ones
 *   import_dates.c         finds out whether the dates of a file may be read month first
 *
 * Each write request is committed by itself, so memory use does not grow with the size of the
 * import. An import that fails keeps its tables and the rows that it has stored. */
#ifndef TIDEMARK_SQL_TRANSFER_IMPORT_STATE_H
#define TIDEMARK_SQL_TRANSFER_IMPORT_STATE_H

#include "sql/statements/sql_date_trial.h"
#include "sql/transfer/transfer.h"
#include "tsdb/catalog/counters.h"

enum import_scope { IMPORT_DATABASE, IMPORT_TABLE, IMPORT_INTO, IMPORT_UNKNOWN };

struct import_table {
    struct sql_table_name name;
    struct sql_list columns;     /* strings, in the order of the fields; empty: as in SELECT * */
    struct sql_list keys;        /* strings: the columns that get the primary tags of the export */
    struct sql_list header_keys; /* the same for a file with a header: the names of those tags */
    bool has_count;
    uint64_t rows_exported; /* the row count recorded in meta.sql */
    uint64_t rows_read;
    bool is_begun; /* a file of this table has been opened */
    bool is_announced;
};

/* A statement of meta.sql. */
struct import_statement {
    enum {
        IMPORT_CREATES_DATABASE,
        IMPORT_CREATES_TABLE,
        IMPORT_CREATES_RELATION, /* a sequence or a view */
        IMPORT_DESCRIBES,        /* an index, or the owner of a sequence */
        IMPORT_SETS_SEQUENCE,
        /* Statements with this role or a later one run after the rows are loaded. */
        IMPORT_ADDS_CONSTRAINT,
        IMPORT_COMMENTS,
        IMPORT_CREATES_RULES,
        IMPORT_SETS_DATABASE,
    } role;
    /* NULL for a statement that sets a sequence or a database setting. */
    const struct sql_parsed *parsed;
    uint32_t position;
    const char *relation; /* the relation that the statement creates or changes; may be NULL */
    const char *constraint;
    bool may_exist;   /* IF NOT EXISTS */
    bool has_buckets; /* the statement creates a materialized view */
    struct counter counter;
    struct sql_assignment setting;
};

struct create_table;
struct import_file;

struct importer {
    struct sql_execution *x;
    enum import_scope scope;
    struct transfer_options options; /* the IMPORT statement's options, completed from meta.sql */
    bool is_own_export;              /* meta.sql has the comments that EXPORT writes */
    bool defined;                    /* 'tables' is complete */
    struct sql_list tables;          /* struct import_table */
    bool creates;                    /* the import creates the tables */
    bool creates_database;           /* the import also creates the database */
    bool awaits_rows;                /* the statements that precede the rows have run */
    const char *database;            /* the database in which the statements of meta.sql run */
    struct bytes definitions;        /* the text of meta.sql, from which 'statements' were parsed */
    struct sql_list statements;      /* struct import_statement */
    /* The setting TimeZone of the database that the rows belong to; NULL in IMPORT INTO. */
    const char *database_zone;

    bool in_meta; /* incoming data belongs to meta.sql */
    struct buf meta;
    struct import_file *file; /* the CSV file that incoming data belongs to, or NULL */

    /* The current URL's path in the external directory; NULL if the client sends the data. */
    const char *dir;
    struct transfer_output rejects;
    const char *reject_name; /* the name of the file that 'rejects' writes; NULL: none yet */
    const char *first_reject;
    size_t reject_file_count;
    uint64_t row_count; /* rows committed so far */
    /* Rows were stored in a table where a repeated import would duplicate them. */
    bool has_added_rows;
    uint64_t accepted_count;
    uint64_t reject_count;
    struct sql_error first_cause; /* the error of the first rejected row */
};

/* --- import_definitions.c --- */

/* Processes meta.sql, whose comments give the CSV dialect. Unless the tables are already known, it
 * also determines the scope and the tables, and creates them. 'text' is empty if there is no
 * meta.sql. */
bool import_define(struct importer *im, struct bytes text);

/* Runs the statements that come after the rows. Warns of constraints that could not be added. */
void import_finish_definitions(struct importer *im);

/* --- import_statements.c --- */

/* Fills im->statements from im->definitions. */
void import_parse_statements(struct importer *im);
/* Decides whether to retry a transaction whose attempt number 'attempt' failed. Returns true, after
 * rolling back and clearing the error, only if it certainly did not commit. */
bool import_may_repeat(struct sql_execution *x, unsigned attempt);
/* Binds and runs a definition in place of the statement of 'x'. */
void import_execute(struct sql_execution *x, const struct sql_parsed *parsed);
/* Runs a statement of meta.sql in im->database, in its own transaction. */
bool import_run_statement(struct importer *im, const struct import_statement *s);

/* --- import_columns.c --- */

/* For a table that exists and takes the exported one by its column names. Sets table->keys. Fails
 * if a collector has given an exported name to another tag or field. */
void import_fit_names(struct sql_arena *a, struct import_table *table, const struct table *existing,
                      const struct create_table *exported, struct bytes meta);
/* Unless the statement lists columns, takes their order from 'meta' if the table has all its names.
 * Other names match by position, with a warning. It fails if a shared name contradicts that.
 * Sets table->keys. */
void import_match_columns(struct sql_execution *x, struct import_table *table, struct bytes meta);

/* --- import_sequences.c --- */

/* Whether the sequence generates 'value' later than 'other'. */
bool import_sequence_is_beyond(const struct table *sequence, int64_t value, int64_t other);
/* Moves the sequence past the value, and never back. */
bool import_sequence_pass(struct sql_execution *x, const struct table *sequence, int64_t value);

/* --- import_dates.c --- */

/* A row of a file. */
struct import_row {
    struct csv_field *fields; /* the row's fields, up to the number of target columns */
    size_t field_count;
    uint64_t line;
    struct bytes raw;
    bool is_ascii;
};

/* Unless the session states the order of day and month, 03/02/2025 is ambiguous. From the first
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
    struct sql_context *context; /* receives the error */
    struct sql_date_trial trial;
    bool has_proof;     /* some date can only be read month first */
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
/* Decides the order of day and month. Returns true if the caller should store the held rows, or
 * false if the import has failed. */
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
