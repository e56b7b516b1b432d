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
    const char *source_database; /* "": the rows have no context */
    const char *source_policy;
    uint64_t retention_ms; /* of the source, as the DDL section states it; 0: none */
    bool first;            /* the first rows of this source */
};

struct line_mapping {
    struct bytes database;
    struct bytes policy; /* empty: all */
    const char *target;
    bool used;
};

/* Borrows "DATABASE=NAME" or "DATABASE/POLICY=NAME". ERR_INVALID. */
MUST_CHECK enum err_code line_mapping_read(const char *mapping, struct line_mapping *out,
                                           struct err *e);

struct line_export *line_export_open(const char *database); /* borrowed */
void line_export_close(struct line_export *x);              /* NULL is fine */
/* As line_mapping_read(). */
MUST_CHECK enum err_code line_export_map(struct line_export *x, const char *mapping, struct err *e);

enum line_export_kind {
    LINE_EXPORT_ROW,     /* not taken: line protocol */
    LINE_EXPORT_TAKEN,   /* empty, a comment, a context or a statement */
    LINE_EXPORT_REFUSED, /* a statement that cannot be imported; 'e' says why */
    LINE_EXPORT_FATAL,   /* a context that cannot be used; 'e' says why */
};

/* Looks at the next line of the file, without its newline. */
enum line_export_kind line_export_take(struct line_export *x, struct bytes line, struct err *e);
/* The size of the front of 'lines' up to the first line that changes section or context. */
size_t line_export_rows_size(struct bytes lines);
bool line_export_is_export(const struct line_export *x); /* such a line was taken */

/* Rows follow in the current context. ERR_RANGE: too many sources. */
MUST_CHECK enum err_code line_export_note_rows(struct line_export *x, struct err *e);
/* Returns to the start of the file. ERR_INVALID says which mapping is needed or is wrong. */
MUST_CHECK enum err_code line_export_end_survey(struct line_export *x, struct err *e);
/* Where the rows of the current context go. Errors as above. */
MUST_CHECK enum err_code line_export_target(struct line_export *x, struct line_target *out,
                                            struct err *e);

#endif
