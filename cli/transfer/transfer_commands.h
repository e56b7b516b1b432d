/* SPDX-License-Identifier: Apache-2.0 */
/* What 'tidemark export' and 'tidemark import DIR' share. The node does the work, with EXPORT and
 * IMPORT. The client only moves the pieces of the files (csv/export_layout.h). */
#ifndef TIDEMARK_CLI_TRANSFER_TRANSFER_COMMANDS_H
#define TIDEMARK_CLI_TRANSFER_TRANSFER_COMMANDS_H

#include "cli/sql/sql_connection.h"
#include "csv/export_writer.h"

/* The caller sets 'cli' and the connection's database, application, take and owner, and zeroes the
 * rest. */
struct transfer {
    struct cli *cli;
    struct sql_connection connection;
    struct buf statement;
    bool has_options;
    struct export_writer *writer; /* owned; stores the files that the node sends */
    struct object_store *store;   /* owned; NULL: the files are local */
    char url[IO_PATH_MAX];

    char file[IO_PATH_MAX]; /* the file being transferred */
    uint64_t file_count;
    uint64_t size;       /* bytes transferred so far */
    uint64_t size_total; /* expected bytes; 0: unknown */
    uint64_t started_us;
    uint64_t shown_us; /* 0: no progress is shown */
};

/* --- transfer_statement.c --- */

/* These append a quoted name to the statement. */
void transfer_put_name(struct transfer *t, const char *name);
void transfer_put_table(struct transfer *t, const struct cli_table *table);
/* Appends an option to the statement. 'value' may be NULL. */
void transfer_put_option(struct transfer *t, struct bytes name, const char *value);
/* Appends the options given by --option, --meta-only and --data-only. */
void transfer_put_flags(struct transfer *t);

/* Sets out->dir and out->path from an argument that is a directory or a URL. Call it only once. */
MUST_CHECK enum err_code transfer_locate(struct transfer *t, const char *argument,
                                         struct export_writer_options *out, struct err *e);
/* Connects, and runs the statement. */
MUST_CHECK enum err_code transfer_run(struct transfer *t, struct err *e);
void transfer_deinit(struct transfer *t);
/* Counts a piece, and shows the progress. */
void transfer_count(struct transfer *t, struct export_piece piece);
void transfer_erase_progress(struct transfer *t);

/* --- import_directory.c --- */

enum cli_exit transfer_import_directory(struct cli *cli);

#endif
