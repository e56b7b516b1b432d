/* SPDX-License-Identifier: Apache-2.0 */
/* What EXPORT and IMPORT share: their options, their URLs, and the output of files.
 *
 * Both statements work on the pieces of an export (csv/export_layout.h). The pieces belong to files
 * in the node's external directory or a bucket, or they travel as CopyData for 'tidemark export' and 'tidemark
 * import'. Functions that return false or NULL have set the context's error. */
#ifndef TIDEMARK_SQL_TRANSFER_TRANSFER_H
#define TIDEMARK_SQL_TRANSFER_TRANSFER_H

#include "csv/export_writer.h"
#include "io/object_store.h"
#include "sql/session/sql_statement_kind.h"
#include "sql/statements/sql_copy_reader.h"

/* The comments of meta.sql that an import reads. */
#define TRANSFER_DATABASE_LINE "-- database: "
#define TRANSFER_OPTIONS_LINE "-- options:"
#define TRANSFER_ROWS_LINE "-- rows: "

/* --- transfer_options.c --- */

enum transfer_direction { TRANSFER_EXPORT = 1, TRANSFER_IMPORT = 2, TRANSFER_PARQUET = 4 };

enum transfer_option {
    TRANSFER_DELIMITER, /* from here to TRANSFER_CHARSET: the CSV dialect */
    TRANSFER_ENCLOSED,
    TRANSFER_ESCAPED,
    TRANSFER_NULL,
    TRANSFER_CHARSET,
    TRANSFER_COLUMN_NAME,
    TRANSFER_CHUNK_ROWS,
    TRANSFER_COMPRESSION,
    TRANSFER_HIVE,
    TRANSFER_SKIP,
    TRANSFER_REJECTED_ROWS,
    TRANSFER_META_ONLY,
    TRANSFER_DATA_ONLY,
    TRANSFER_INTO_DB,
    TRANSFER_PRIVILEGES,
    TRANSFER_COMMENT, /* from here on: accepted for KWDB's scripts, without effect */
    TRANSFER_FOREIGN_KEY,
    TRANSFER_THREAD_CONCURRENCY,
    TRANSFER_LIMIT_MEMORY,
    TRANSFER_BATCH_ROWS,
    TRANSFER_AUTO_SHRINK,
    TRANSFER_WRITEWAL,
    TRANSFER_OPTION_COUNT
};

struct transfer_options {
    /* Validated values; NULL: not given; "": given, and the option takes no value. */
    const char *values[TRANSFER_OPTION_COUNT];
};

/* Parses a list of the form "name [= value], ...". */
void transfer_parse_options(struct sql_parser *p, enum transfer_direction direction,
                            struct transfer_options *out);
/* Appends the CSV dialect options that were given, under their IMPORT names. */
void transfer_print_dialect(const struct transfer_options *o, struct buf *out);
void transfer_notice_ignored(struct sql_execution *x, const struct transfer_options *o);

static inline bool transfer_has(const struct transfer_options *o, enum transfer_option option)
{
    return o->values[option] != NULL;
}

uint64_t transfer_number(const struct transfer_options *o, enum transfer_option option,
                         uint64_t otherwise);
/* Builds the CSV format from the options. Fails if its special characters conflict. */
bool transfer_format(struct sql_context *c, const struct transfer_options *o,
                     struct sql_copy_format *out);
bool transfer_compresses(const struct transfer_options *o);

/* --- transfer_files.c --- */

/* A string in single or double quotes. */
const char *transfer_parse_text(struct sql_parser *p);
/* Returns the path of "nodelocal://1/path", or all of "s3://bucket/prefix". */
const char *transfer_parse_url(struct sql_parser *p);
/* Fails inside a transaction block. Otherwise marks the statement as not retryable. 'verb' is for
 * the message. */
bool transfer_may_run(struct sql_execution *x, const char *verb);
/* Sets *out to the directory or object store that holds 'path', a result of transfer_parse_url().
 * It is valid until the statement ends. */
bool transfer_external_dir(struct sql_execution *x, const char *path, struct confined_dir *out);
/* Retries with a warning, until the statement is canceled. */
struct object_patience transfer_patience(struct sql_execution *x);
bool transfer_fail_file(struct sql_context *c, const struct err *e);

/* The destination of exported files. Initialized with only 'x', it sends them to the client. */
struct transfer_output {
    struct sql_execution *x;
    struct export_writer *writer;
    struct buf message;
};

/* Redirects the output to 'path' below the external directory. 'adds' is passed on to the
 * export_writer. */
bool transfer_output_open(struct transfer_output *o, const char *path, bool adds);
bool transfer_output_put(struct transfer_output *o, enum export_piece_kind kind,
                         struct bytes bytes);
/* Completes the files, unless the statement has failed. The output can then be used again. */
void transfer_output_close(struct transfer_output *o);

#endif
