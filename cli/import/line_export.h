/* SPDX-License-Identifier: Apache-2.0 */
/* The structure of an InfluxDB export file, and the database that each of its rows goes to.
 *
 *   # DDL
 *   CREATE DATABASE plant WITH NAME autogen
 *   # DML
 *   # CONTEXT-DATABASE:plant
 *   # CONTEXT-RETENTION-POLICY:autogen
 *   lines ...
 *
 * A source is a database and a retention policy of the file. Its target is, in this order: the
 * name that a mapping gives it; the name on the command line if the file has one database; its
 * own name. Two sources may share a target only if both are mapped, because their rows could
 * replace each other. Plain line protocol is one source without a name.
 *
 * A file is read twice, so that every refusal comes before the first row is stored:
 *
 *   open ──► take, note_rows ... ──► end_survey ──► take, target ... ──► close
 *
 * A pipe skips the survey. Its sources are those of the DDL section and those seen so far. */
#ifndef TIDEMARK_CLI_IMPORT_LINE_EXPORT_H
#define TIDEMARK_CLI_IMPORT_LINE_EXPORT_H

#include "base/bytes.h"
#include "base/err.h"

struct line_export;

struct line_target {
    const char *database;        /* the strings are valid until the next call */
    const char *source_database; /* "": the file names no database for the rows */
    const char *source_policy;
    uint64_t retention_ms; /* the source's retention from the DDL section; 0: none */
    bool first;            /* these are the first rows of the source */
};

struct line_mapping {
    struct bytes database;
    struct bytes policy; /* empty: all retention policies */
    const char *target;
    bool used;
};

/* Parses "DATABASE=NAME" or "DATABASE/POLICY=NAME", which *out borrows. Returns ERR_INVALID if it
 * is malformed. */
MUST_CHECK enum err_code line_mapping_read(const char *mapping, struct line_mapping *out,
                                           struct err *e);

struct line_export *line_export_open(const char *database); /* borrows 'database' */
void line_export_close(struct line_export *x);              /* accepts NULL */
/* Adds a mapping. Syntax, borrowing and errors are as for line_mapping_read(). */
MUST_CHECK enum err_code line_export_map(struct line_export *x, const char *mapping, struct err *e);

enum line_export_kind {
    LINE_EXPORT_ROW,     /* line protocol, left for the caller */
    LINE_EXPORT_TAKEN,   /* consumed: an empty line, a comment, a CONTEXT marker or a statement */
    LINE_EXPORT_REFUSED, /* a statement that cannot be imported; 'e' says why */
    LINE_EXPORT_FATAL,   /* an unusable CONTEXT marker; 'e' says why */
};

/* Classifies the next line of the file, given without its newline, and applies it unless it is a
 * row. */
enum line_export_kind line_export_take(struct line_export *x, struct bytes line, struct err *e);
/* Returns the number of bytes in 'lines' before the first DDL, DML or CONTEXT marker. */
size_t line_export_rows_size(struct bytes lines);
/* Whether a DDL, DML or CONTEXT marker has been seen. */
bool line_export_is_export(const struct line_export *x);

/* Records that the current database and policy have rows. Returns ERR_RANGE if there are too many
 * sources. */
MUST_CHECK enum err_code line_export_note_rows(struct line_export *x, struct err *e);
/* Ends the first pass and resets the state for the second. ERR_INVALID says which mapping is
 * missing or wrong. */
MUST_CHECK enum err_code line_export_end_survey(struct line_export *x, struct err *e);
/* Gives the target for rows of the current database and policy. Errors are as for
 * line_export_note_rows() and line_export_end_survey(). */
MUST_CHECK enum err_code line_export_target(struct line_export *x, struct line_target *out,
                                            struct err *e);

#endif
