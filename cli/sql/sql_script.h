/* SPDX-License-Identifier: Apache-2.0 */
/* Splits a SQL script into statements, as it arrives.
 *
 * A statement ends with a semicolon outside quotes and comments, or with the script. The data of a
 * COPY FROM STDIN follows on the next lines, up to a line with only "\.". A byte order mark is
 * skipped. */
#ifndef TIDEMARK_CLI_SQL_SQL_SCRIPT_H
#define TIDEMARK_CLI_SQL_SQL_SCRIPT_H

#include "base/bytes.h"
#include "base/limits.h"

enum { SQL_SCRIPT_STATEMENT_SIZE_MAX = 64 * LIMIT_MIB }; /* the server's limit */

/* The caller sets 'read' and 'context', and zeroes the rest. */
struct sql_script {
    /* Supplies the next input text, valid until the next call. An empty text means the end. */
    enum err_code (*read)(void *context, struct bytes *text, struct err *e);
    void *context;

    struct bytes unread;
    bool ended;
    struct buf line;
    size_t line_used;
    uint64_t line_number; /* number of 'line' in the script, from 1 */

    struct buf statement;    /* the current statement, without leading comments and blanks */
    uint64_t statement_line; /* the line on which the statement starts */
    struct buf closer;       /* the text that ends the open quote; empty: none is open */
    bool escapes;            /* a backslash in the open quote escapes the next character */
    size_t comment_depth;
};

void sql_script_deinit(struct sql_script *s);

/* Reads the next statement into s->statement, which is empty at the end. ERR_INVALID names the
 * line. */
MUST_CHECK enum err_code sql_script_next(struct sql_script *s, struct err *e);
/* The next line of COPY data, with its line end. It is valid until the next call, and empty at the
 * end of the data. */
MUST_CHECK enum err_code sql_script_data(struct sql_script *s, struct bytes *line, struct err *e);

#endif
