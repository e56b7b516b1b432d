/* SPDX-License-Identifier: Apache-2.0 */
/* Connects the fields of a CSV file (csv/csv_layout.h) with the time, the columns and the tags
 * of a table, and writes the definition of a new table for them.
 *
 * All tags of a new table are primary. A tag may be null if the sample has it empty. */
#ifndef TIDEMARK_CSV_IMPORT_PLAN_H
#define TIDEMARK_CSV_IMPORT_PLAN_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"
#include "base/err.h"
#include "csv/csv_layout.h"
#include "csv/time_text.h"
#include "proto/tidemark/v1/admin.pb-c.h"
#include "proto/value_type.h"

/* The field index of a column that is not in the file: it is a constant or always null. */
#define IMPORT_NO_FIELD SIZE_MAX

/* The user's import options other than struct csv_options. */
struct import_request {
    const char *database;
    const char *table;
    const char *const *constants; /* "tag=value" */
    size_t constant_count;
    struct time_format time_format;
    bool may_lack_tags; /* a new table is created through SQL, which does not require a tag */
};

/* How a column of a type that only SQL knows is read. */
enum import_form {
    IMPORT_STORED,     /* a native storage type, with no special handling */
    IMPORT_SQL_TEXT,   /* sent as a string, which the node validates */
    IMPORT_LOCAL_TIME, /* a timestamp, stored as local time in the import's zone */
    IMPORT_DATE,       /* like IMPORT_LOCAL_TIME, but it must be midnight */
};

struct import_column {
    char *name; /* owned */
    enum value_type type;
    enum import_form form;
    uint32_t size_max;       /* maximum bytes of a text or bytes value */
    uint32_t characters_max; /* maximum characters of a text; 0: only size_max applies */
    bool not_null;
    bool tag;
    bool primary;   /* a primary tag */
    size_t field;   /* index of the CSV field, or IMPORT_NO_FIELD */
    char *constant; /* owned; the value of a tag without a field; NULL: null */
};

/* Whether the column holds text, so that "" is a value and not null. */
static inline bool import_column_is_text(const struct import_column *c)
{
    return c->type == VALUE_STRING && c->form == IMPORT_STORED;
}

struct import_plan {
    char *database, *table; /* owned */
    uint64_t table_id;      /* keeps the rows out of a recreated table with the same name */
    bool as_text;           /* the table is not plain, so the rows go through Data.WriteRows */
    bool adds_rows;         /* a row may be stored beside an equal one, instead of replacing it */
    unsigned precision;     /* fractional digits of the table's time; 0: it has no time */
    /* Formats tried for other timestamp columns: first the user's, then the one detected for the
     * time column. */
    struct time_format time_format, time_format_detected;
    char *time_name; /* owned; the table's time column; NULL: the rows have no time */
    enum import_form time_form;
    struct import_column *columns; /* excludes the time column */
    size_t column_count;
    size_t table_column_count;  /* all columns of the table, including those that the file lacks */
    struct import_column *tags; /* primary tags first */
    size_t tag_count;
    /* There are non-primary tags, so the order of a new series' batches matters. */
    bool has_other_tags;
};

/* Puts the columns, the time and the precision of an existing table into 'options'. The caller
 * frees *targets with mem_free(); the names are borrowed from 'table'. ERR_CORRUPT: the definition
 * is unusable. */
MUST_CHECK enum err_code import_plan_targets(const Tidemark__V1__TableDefinition *table,
                                             struct csv_options *options,
                                             struct csv_target **targets, struct err *e);

/* Builds the definition of a new table, which the caller frees with protobuf-c. Returns ERR_INVALID
 * if a tag is required and there is none. */
MUST_CHECK enum err_code import_guess_table(const struct import_request *request,
                                            const struct csv_layout *layout,
                                            Tidemark__V1__TableDefinition **out, struct err *e);

/* Maps the file's fields to the table. ERR_INVALID or ERR_NOT_FOUND names a column that does not
 * match. Call import_plan_deinit() on *out even after an error. */
MUST_CHECK enum err_code import_plan_init(struct import_plan *out,
                                          const struct import_request *request,
                                          const struct csv_layout *layout,
                                          const Tidemark__V1__TableDefinition *table,
                                          struct err *e);
void import_plan_deinit(struct import_plan *p);

#endif
