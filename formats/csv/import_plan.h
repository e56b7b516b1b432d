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

/* Not a field of the file: a constant, or always null. */
#define IMPORT_NO_FIELD SIZE_MAX

/* What the user said beyond the options of the file. */
struct import_request {
    const char *database;
    const char *table;
    const char *const *constants; /* "tag=value" */
    size_t constant_count;
    struct time_format time_format;
    bool may_lack_tags; /* a new table is created in SQL, which needs none */
};

/* How a column of a type that only SQL knows is read. */
enum import_form {
    IMPORT_STORED,     /* it is none */
    IMPORT_SQL_TEXT,   /* as a string, which the node judges */
    IMPORT_LOCAL_TIME, /* as a time, which is stored as the clock of the import's zone shows it */
    IMPORT_DATE,       /* the same, and it must be midnight */
};

struct import_column {
    char *name; /* owned */
    enum value_type type;
    enum import_form form;
    uint32_t size_max;       /* of text and bytes */
    uint32_t characters_max; /* of text; 0: only bytes count */
    bool not_null;
    bool tag;
    bool primary;   /* tags */
    size_t field;   /* of each record, or IMPORT_NO_FIELD */
    char *constant; /* owned; tags without a field: NULL is null */
};

/* Whether "" is a value in it. */
static inline bool import_column_is_text(const struct import_column *c)
{
    return c->type == VALUE_STRING && c->form == IMPORT_STORED;
}

struct import_plan {
    char *database, *table; /* owned */
    uint64_t table_id; /* rows are for this one alone: another of that name may be made meanwhile */
    bool as_text;      /* the table is not plain, so the rows go through Data.WriteRows */
    bool adds_rows;    /* a row may be stored beside an equal one, instead of replacing it */
    unsigned precision; /* 0: the table has none */
    /* For further columns of type timestamp: the user's format, then that of the time column. */
    struct time_format time_format, time_format_detected;
    char *time_name; /* owned; of the table's column. NULL: the rows have no time */
    enum import_form time_form;
    struct import_column *columns; /* without the timestamp */
    size_t column_count;
    size_t table_column_count;  /* of the table, with those that the file lacks */
    struct import_column *tags; /* primary ones first */
    size_t tag_count;
    bool has_other_tags; /* some are not primary: the order of batches of a new series counts */
};

/* Puts the columns, the time and the precision of an existing table into 'options'. The caller frees
 * *targets with mem_free(); the names stay the table's. ERR_CORRUPT: it is no usable table. */
MUST_CHECK enum err_code import_plan_targets(const Tidemark__V1__TableDefinition *table,
                                             struct csv_options *options,
                                             struct csv_target **targets, struct err *e);

/* The definition of a new table, which the caller frees with protobuf-c. ERR_INVALID: it needs a tag. */
MUST_CHECK enum err_code import_guess_table(const struct import_request *request,
                                            const struct csv_layout *layout,
                                            Tidemark__V1__TableDefinition **out, struct err *e);

/* ERR_INVALID, ERR_NOT_FOUND: file and table do not fit, naming the column. *out is
 * the caller's, also after an error: import_plan_deinit() it. */
MUST_CHECK enum err_code import_plan_init(struct import_plan *out,
                                          const struct import_request *request,
                                          const struct csv_layout *layout,
                                          const Tidemark__V1__TableDefinition *table,
                                          struct err *e);
void import_plan_deinit(struct import_plan *p);

#endif
