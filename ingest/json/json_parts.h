/* SPDX-License-Identifier: Apache-2.0 */
/* What the sources of the JSON mapping (json_records.h) share. */
#ifndef TIDEMARK_SQL_RECORDS_JSON_PARTS_H
#define TIDEMARK_SQL_RECORDS_JSON_PARTS_H

#include "csv/time_text.h"
#include "ingest/json/json_records.h"
#include "tsdb/catalog/table_field.h"
#include "tsdb/core/arena.h"
#include "tsdb/core/index_map.h"

static inline bool json_kind_is_string(enum json_kind kind)
{
    return kind == JSON_KIND_STRING || kind == JSON_KIND_ESCAPED;
}

static inline bool json_kind_is_number(enum json_kind kind)
{
    return kind == JSON_KIND_WHOLE || kind == JSON_KIND_FRACTION;
}

/* What a column takes. */
enum json_target {
    JSON_TO_NEW, /* the table lacks it, and no stored record has had it */
    JSON_TO_DOUBLE,
    JSON_TO_FLOAT,
    JSON_TO_INTEGER,
    JSON_TO_NUMERIC,
    JSON_TO_BOOL,
    JSON_TO_TEXT,
    JSON_TO_INSTANT,
    JSON_TO_DATE, /* a date */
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
    bool exists; /* in the table */
    bool is_tag;
    bool renames_tag; /* it is a column of a plain table, so a tag of its name gets a suffix */
    bool is_guessed;  /* a write may have chosen its type */
    struct stored_index index; /* if it exists */
    enum value_type type; /* as stored; of a new column: by the last value that could decide it */
    size_t tag_name;      /* 1 more than its index in the request's tag names; 0: it is not there */

    uint64_t filled_by;          /* the position of the last record that had it */
    uint64_t constant_by;        /* the same, as a tag of its document */
    struct bytes constant;       /* the value of that tag */
    enum json_target target_new; /* that the value of that record would give it */
};

/* A member at one path. Records mostly repeat the keys of the record before them. */
struct json_key {
    const struct json_key *parent;
    struct bytes written;
    struct bytes name; /* joined */
    struct json_column *column;
    bool is_skipped;
    struct json_key *first; /* in the last object of this key */
    struct json_key *next;  /* that followed it last */
};

/* --- json_options.c: the options of a request --- */

enum { JSON_MARKERS_MAX = 64, JSON_OPTION_SIZE_MAX = 4096 };

struct json_options {
    struct bytes markers[JSON_MARKERS_MAX]; /* that the request names for null */
    size_t marker_count;
    double numbers[JSON_MARKERS_MAX]; /* the values of the markers that are numbers */
    size_t number_count;
    bool has_common_markers;
    enum time_choice clock_change;
    bool takes_nearest;  /* it overrides 'clock_change' */
    bool always_refuses; /* the request names the rule "refuse", which then holds in every column */
    bool rounds_time;
    bool keeps_good_fields;
};

MUST_CHECK enum err_code json_options_read(const struct json_request *request,
                                           struct json_options *out, struct err *e);
/* Whether the text of a string or number is a marker for null in such a column. */
bool json_options_mean_null(const struct json_options *o, struct bytes text,
                            enum json_target target);
/* Whether a text is a number with the value of a marker, as -999.0 is for -999. */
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

/* 'c' is zeros, or has been started before. */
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
    int64_t unit_ns; /* of a plain table's timestamps; 0: SQL's writer takes the records */
    struct json_options options;
    struct io *io;
    int64_t arrival_ns; /* of the document */
    struct arena arena; /* of one record */
    struct buf scratch;
};

/* A string without its quotes and escapes, or any other value without its blanks. */
MUST_CHECK enum err_code json_values_text(struct json_values *v, const struct json_member *m,
                                          struct bytes *out, struct err *e);
/* Whether a text is a number, also as in +3.5, 05.5 or .5. It then becomes a number of JSON. */
bool json_values_as_number(struct json_values *v, struct bytes *text, enum json_kind *kind);
/* The same number without an exponent, and without zeros at the end of a fraction. A number with a
 * large exponent stays as it is. */
struct bytes json_values_write_out(struct json_values *v, struct bytes number);
/* Sets the type, and the word or the text. The member is not null. */
MUST_CHECK enum err_code json_values_convert(struct json_values *v, const struct json_member *m,
                                             enum json_target target, struct sql_record_value *out,
                                             struct err *e);
MUST_CHECK enum err_code json_values_unquote(struct bytes string, struct buf *out, struct err *e);

/* --- json_times.c --- */

/* ERR_STATE: a clock change skips or repeats the time, and '*time_ns' is the later instant. */
MUST_CHECK enum err_code json_times_read(struct json_values *v, const struct json_member *m,
                                         int64_t *time_ns, struct err *e);
/* Rounds the time of a key to a multiple of 'unit_ns', as far as the options allow. */
MUST_CHECK enum err_code json_times_round(const struct json_options *o, int64_t unit_ns,
                                          int64_t *time_ns, struct err *e);

/* --- json_fit.c --- */

/* Whether the writers take the converted value for the column's type. It checks no constraint. */
MUST_CHECK enum err_code json_fit_check(const struct json_columns *columns,
                                        const struct json_column *c,
                                        const struct sql_record_value *v, struct io *io,
                                        struct err *e);

#endif
