/* SPDX-License-Identifier: Apache-2.0 */
/* The one mapping from JSON to the records of a table (sql_records.h). docs/json.md has its rules.
 *
 *   open ──► start ──► next ── (keep) ── next ... ──► stop ──► start ... ──► close
 *
 * The result depends on the table's definition, so a request is read again from any place where it
 * has stopped before. A record for a plain table, or for one that does not exist, has only the types
 * of line protocol. The time of a record is in nanoseconds. One thread at a time. */
#ifndef TIDEMARK_SQL_RECORDS_JSON_RECORDS_H
#define TIDEMARK_SQL_RECORDS_JSON_RECORDS_H

#include "base/text/json_stream.h"
#include "ingest/records/sql_records.h"
#include "proto/influx/line_protocol.h"
#include "proto/ingest/json_request.h"

/* The position of a record has its document, its number and its line, from the high bits down. */
enum { JSON_LINE_BITS = 26, JSON_NUMBER_BITS = 25 };
enum { JSON_DOCUMENT_SHIFT = JSON_LINE_BITS + JSON_NUMBER_BITS };
enum { JSON_DOCUMENT_SIZE_MAX = 1 << JSON_NUMBER_BITS };

struct json_position {
    uint32_t document; /* from 0 */
    uint64_t number;   /* these two from 1, within the document */
    uint64_t line;
};

struct json_position json_position_of(uint64_t position);

struct io;
struct json_records;
struct table;

/* It is valid until the next one is read. The names are valid until the next start. */
struct json_row {
    struct sql_record record;
    size_t offset;       /* rises with each record, and is below the size of all documents */
    struct bytes series; /* not empty, and equal only for records with equal tags */
    bool uses_clock;
    bool is_type_conflict;   /* of a bad record */
    struct bytes bad_column; /* that has the type conflict */
};

enum { JSON_KEYS_MAX = 1 << 16 }; /* later records of a request get no key */

/* For a tidemark.v1.JsonReport. It covers the records that have been read. */
struct json_findings {
    struct err dropped;                /* why a field was last left out; no code: none was */
    char text_column[WRITE_NAME_SIZE]; /* that has last got a number */
    struct buf row_keys; /* these two are packed, and empty unless the request wants them */
    struct buf series_keys;
};

/* Borrows the request. 'now_ns' is for documents without an arrival. ERR_INVALID: a parameter is. */
MUST_CHECK enum err_code json_records_open(const struct json_request *request, struct io *io,
                                           int64_t now_ns, struct json_records **out,
                                           struct err *e);
void json_records_close(struct json_records *j); /* NULL is fine */

/* The name of the time column of a new table. */
struct bytes json_records_time_name(const struct json_records *j);

/* Borrows the table until the next start. NULL: it does not exist. 'offset' is 0, or that of a
 * record at which the reading has stopped. */
void json_records_start(struct json_records *j, const struct table *table, size_t offset);
/* After JSON_STEP_BAD, only the record's position is set, and 'e' has the reason. */
enum json_step json_records_next(struct json_records *j, struct json_row *row, struct err *e);
/* The last record is stored, so its new columns have their types. */
void json_records_keep(struct json_records *j);
/* The last record is left for a later start. */
void json_records_stop(struct json_records *j);

/* One of the request's tag names that no record has had so far. NULL: there is none. */
const struct bytes *json_records_absent_tag(const struct json_records *j);
const struct json_findings *json_records_findings(const struct json_records *j);

/* Of a value that is neither null nor a tag. */
enum line_type json_records_line_type(enum sql_record_type type);

#endif
