/* SPDX-License-Identifier: Apache-2.0 */
/* A running IMPORT.
 *
 *   import.c               takes the pieces from files or from the client, and finds their table
 *   import_definitions.c   runs meta.sql
 *   import_rows.c          stores the rows of one CSV file, and rejects the bad ones
 *
 * Each write request is committed by itself, so an import needs no memory for its size. An import
 * that fails keeps its tables and the rows that it has stored. */
#ifndef TIDEMARK_SQL_TRANSFER_IMPORT_STATE_H
#define TIDEMARK_SQL_TRANSFER_IMPORT_STATE_H

#include "sql/transfer/transfer.h"

enum import_scope { IMPORT_DATABASE, IMPORT_TABLE, IMPORT_INTO, IMPORT_UNKNOWN };

struct import_table {
    struct sql_table_name name;
    struct sql_list columns; /* strings, in the order of the fields; empty: as in SELECT * */
    bool has_count;
    uint64_t rows_exported; /* as meta.sql says */
    uint64_t rows_read;
};

struct import_file;

struct importer {
    struct sql_execution *x;
    enum import_scope scope;
    struct transfer_options options; /* those of the statement, completed by meta.sql */
    bool is_own_export;              /* meta.sql has the comments that EXPORT writes */
    bool defined;                    /* 'tables' is complete */
    struct sql_list tables;          /* struct import_table */

    bool in_meta; /* the pieces belong to meta.sql */
    struct buf meta;
    struct import_file *file; /* to which the pieces belong; else NULL */

    const char *dir; /* of the current URL in the external directory; NULL: the client's */
    struct transfer_output rejects;
    const char *reject_name; /* of the file that 'rejects' writes; NULL: none yet */
    const char *first_reject;
    size_t reject_file_count;
    uint64_t row_count; /* committed */
    uint64_t accepted_count;
    uint64_t reject_count;
};

/* --- import_definitions.c --- */

/* Takes the dialect from the comments of meta.sql. Unless the tables are known already, it also
 * completes the scope and the tables, and creates them. 'text' is empty if there is no meta.sql. */
bool import_define(struct importer *im, struct bytes text);

/* --- import_rows.c --- */

/* Returns NULL on failure. */
struct import_file *import_file_open(struct importer *im, struct import_table *table,
                                     struct bytes name);
void import_file_feed(struct import_file *f, struct bytes data);
/* Stores the remaining rows, unless the statement has failed. NULL is fine. */
void import_file_close(struct import_file *f);

#endif
