/* SPDX-License-Identifier: Apache-2.0 */
/* Internal declarations shared by the files that map JSON to records (json_records.h). */
#ifndef TIDEMARK_SQL_RECORDS_JSON_PARTS_H
#define TIDEMARK_SQL_RECORDS_JSON_PARTS_H

#include "base/index_map.h"
#include "csv/time_text.h"
#include "ingest/json/json_records.h"
#include "tsdb/catalog/table_field.h"
#include "tsdb/core/arena.h"

static inline bool json_kind_is_string(enum json_kind kind)
{
    return kind == JSON_KIND_STRING || kind == JSON_KIND_ESCAPED;
}

static inline bool json_kind_is_number(enum json_kind kind)
{
    return kind == JSON_KIND_WHOLE || kind == JSON_KIND_FRACTION;
}

/* The kind of value that a column accepts. */
enum json_target {
    JSON_TO_NEW, /* a new column, whose type no stored record has determined yet */
    JSON_TO_DOUBLE,
    JSON_TO_FLOAT,
    JSON_TO_INTEGER,
    JSON_TO_NUMERIC,
    JSON_TO_BOOL,
    JSON_TO_TEXT,
    JSON_TO_INSTANT,
    JSON_TO_DATE,
    JSON_TO_JSON,
    JSON_TO_ARRAY,
};

static inline bool json_target_is_scalar(enum json_target t)
{
    return t == JSON_TO_DOUBLE || t == JSON_TO_FLOAT || t == JSON_TO_INTEGER || t == JSON_TO_BOOL;
}

struct json_column {
    struct bytes name;
    uint32_t id;
    enum json_target target;
    bool exists; /* the table already has this column */
    bool is_tag;
    /* A plain table has a field of this name, so a tag with the name gets a suffix. */
    bool renames_tag;
    bool is_guessed;           /* ingest may have guessed the column's type */
    struct stored_index index; /* valid if 'exists' is set */
    /* The stored type; for a new column, inferred from the last value that implied a type. */
    enum value_type type;
    size_t tag_name; /* 1 + the index in the request's tag names; 0: not among them */
    /* The stored name of the tag that an earlier request made of this column's key, or NULL. */
    const char *twin;
    const struct json_member *twin_value; /* in the current record */
    struct json_column *twin_next;        /* the record's next column with a 'twin_value' */

    uint64_t filled_by; /* position of the last record that gave this column a value */
    /* Position of the last record that got this column from a document-wide tag. */
    uint64_t constant_by;
    struct bytes constant; /* the value of the document-wide tag */
    /* The 'target' that a new column gets if the current record is stored. */
    enum json_target target_new;
};

/* A JSON key at one nesting path. Records mostly repeat the previous record's keys, so 'first' and
 * 'next' predict the next key. */
struct json_key {
    const struct json_key *parent;
    struct bytes written;
    struct bytes name; /* the flattened name, with nested keys joined by "_" */
    struct json_column *column;
    bool is_skipped;
    struct json_key *first; /* the first child key in this key's most recent object */
    struct json_key *next;  /* the sibling key that followed this key most recently */
};

/* --- json_options.c: the options of a request --- */

enum { JSON_MARKERS_MAX = 64, JSON_OPTION_SIZE_MAX = 4096 };

struct json_options {
    struct bytes markers[JSON_MARKERS_MAX]; /* the texts that the request declares to mean null */
    size_t marker_count;
    double numbers[JSON_MARKERS_MAX]; /* the values of the markers that are numbers */
    size_t number_count;
    bool has_common_markers;
    enum time_choice clock_change;
    bool takes_nearest; /* the rule "nearest", which overrides 'clock_change' */
    /* The request explicitly sets clock_change=refuse, which then applies to every column. */
    bool always_refuses;
    bool rounds_time;
    bool keeps_good_fields;
};

MUST_CHECK enum err_code json_options_read(const struct json_request *request,
                                           struct json_options *out, struct err *e);
/* Whether the text of a string or number means null in a column of kind 'target'. */
bool json_options_mean_null(const struct json_options *o, struct bytes text,
                            enum json_target target);
/* Whether 'text' is numerically equal to a null marker, as -999.0 is to -999. */
bool json_options_name_number(const struct json_options *o, struct bytes text);

/* --- json_columns.c: which column a member fills --- */

struct json_columns {
    const struct json_request *request;
    const struct table *table; /* may be NULL */
    bool is_plain;
    struct json_column *time; /* may be NULL */
    struct json_key root;
    struct index_map keys;
    struct index_map by_name;
    struct arena arena;
    struct buf scratch;
};

/* Resets 'c' for a table. 'c' must be zeroed or previously started. */
void json_columns_start(struct json_columns *c, const struct json_request *request,
                        const struct table *table, struct bytes time_name);
void json_columns_deinit(struct json_columns *c);
/* These return NULL after an error. */
struct json_key *json_columns_key(struct json_columns *c, const struct json_key *parent,
                                  struct bytes written, struct err *e);
struct json_column *json_columns_find(struct json_columns *c, struct bytes name, struct err *e);
/* The column NAME_field, for a field whose name is taken. */
struct json_column *json_columns_suffixed(struct json_columns *c, struct bytes name, struct err *e);

/* --- json_values.c: which value the column gets --- */

struct json_values {
    struct time_format time_format; /* its kind is TIME_AUTO, or the unit of numbers */
    struct time_format date_format; /* the request's format of dates; TIME_AUTO: it names none */
    /* Nanoseconds per timestamp unit of a plain table; 0: the records go through SQL's row
     * writer. */
    int64_t unit_ns;
    struct json_options options;
    struct io *io;
    int64_t arrival_ns; /* when the current document arrived */
    struct arena arena; /* reset for each record */
    struct buf scratch;
};

/* Sets *out to a member's text: a string unquoted and unescaped, or any other value as compact
 * JSON. */
MUST_CHECK enum err_code json_values_text(struct json_values *v, const struct json_member *m,
                                          struct bytes *out, struct err *e);
/* Whether *text is a number, allowing forms such as +3.5, 05.5 and .5. If so, rewrites it as a
 * valid JSON number. */
bool json_values_as_number(struct json_values *v, struct bytes *text, enum json_kind *kind);
/* Rewrites a number without its exponent and trailing fractional zeros. A number with a large
 * exponent is returned unchanged. */
struct bytes json_values_write_out(struct json_values *v, struct bytes number);
/* Converts a non-null member for a column. Sets out->type, and out->word or out->text. */
MUST_CHECK enum err_code json_values_convert(struct json_values *v, const struct json_member *m,
                                             enum json_target target, struct sql_record_value *out,
                                             struct err *e);
MUST_CHECK enum err_code json_values_unquote(struct bytes string, struct buf *out, struct err *e);

/* --- json_times.c --- */

/* Whether the request names a format of dates other than ISO 8601. */
static inline bool json_times_have_format(const struct json_values *v)
{
    return v->date_format.kind > TIME_RFC3339;
}

/* Rewrites a date in the request's format as ISO 8601. No zone or offset changes the day. */
MUST_CHECK enum err_code json_times_read_day(struct json_values *v, const struct json_member *m,
                                             struct bytes *out, struct err *e);
/* Parses a time. Returns ERR_STATE if a clock change skips or repeats it, with *time_ns set to the
 * later instant. */
MUST_CHECK enum err_code json_times_read(struct json_values *v, const struct json_member *m,
                                         int64_t *time_ns, struct err *e);
/* Rounds a row's key timestamp to a multiple of 'unit_ns'. Fails if the options do not allow that
 * much rounding. */
MUST_CHECK enum err_code json_times_round(const struct json_options *o, int64_t unit_ns,
                                          int64_t *time_ns, struct err *e);

/* --- json_fit.c --- */

/* Checks that the converted value fits the column's type. Does not check constraints. */
MUST_CHECK enum err_code json_fit_check(const struct json_columns *columns,
                                        const struct json_column *c,
                                        const struct sql_record_value *v, struct io *io,
                                        struct err *e);

#endif
