/* SPDX-License-Identifier: Apache-2.0 */
/* The one mapping from JSON to the records of a table (sql_records.h). docs/writing.md has its rules.
 *
 *   open ──► start ──► next ── (keep) ── next ... ──► stop ──► start ... ──► close
 *
 * The result depends on the table's definition, so reading can restart, with a new definition, at
 * any record where it stopped before. A record for a plain table, or for one that does not exist,
 * has only the types of line protocol. The time of a record is in nanoseconds. One thread at a
 * time. */
#ifndef TIDEMARK_SQL_RECORDS_JSON_RECORDS_H
#define TIDEMARK_SQL_RECORDS_JSON_RECORDS_H

#include "base/text/json_stream.h"
#include "ingest/records/sql_records.h"
#include "proto/influx/line_protocol.h"
#include "proto/ingest/json_request.h"

/* A record's 64-bit position packs its document, record number and line, from the high bits
 * down. */
enum { JSON_LINE_BITS = 26, JSON_NUMBER_BITS = 25 };
enum { JSON_DOCUMENT_SHIFT = JSON_LINE_BITS + JSON_NUMBER_BITS };
enum { JSON_DOCUMENT_SIZE_MAX = 1 << JSON_NUMBER_BITS };

struct json_position {
    uint32_t document; /* from 0 */
    uint64_t number;   /* 'number' and 'line' count from 1 within the document */
    uint64_t line;
};

struct json_position json_position_of(uint64_t position);

struct io;
struct json_records;
struct table;

/* A mapped record, valid until the next record is read. Its column names are valid until the next
 * json_records_start(). */
struct json_row {
    struct sql_record record;
    size_t offset; /* increases with each record, and stays below the total size of all documents */
    struct bytes series; /* a non-empty series key, equal only for records with equal tags */
    bool uses_clock;
    bool is_type_conflict;   /* the record was rejected because a value has the wrong type */
    struct bytes bad_column; /* the column with the type conflict */
};

enum { JSON_KEYS_MAX = 1 << 16 }; /* records per request whose row keys are reported */

/* The data for a tidemark.v1.JsonReport, covering the records read so far. */
struct json_findings {
    struct err dropped; /* why a field was last dropped; the code is ERR_OK if none was */
    char text_column[WRITE_NAME_SIZE]; /* the last text column that received a number */
    /* This and 'series_keys' are packed 64-bit hashes. They are empty unless the request asks for
     * them. */
    struct buf row_keys;
    struct buf series_keys;
};

/* Borrows the request. 'now_ns' is used for documents without an arrival time. Returns ERR_INVALID
 * if a parameter is invalid. */
MUST_CHECK enum err_code json_records_open(const struct json_request *request, struct io *io,
                                           int64_t now_ns, struct json_records **out,
                                           struct err *e);
void json_records_close(struct json_records *j); /* NULL is fine */

/* The name of the time column of a new table. */
struct bytes json_records_time_name(const struct json_records *j);

/* Starts or restarts reading. Borrows 'table', which is NULL if it does not exist, until the next
 * start. 'offset' is 0, or the offset of a record at which json_records_stop() was called. */
void json_records_start(struct json_records *j, const struct table *table, size_t offset);
/* After JSON_STEP_BAD, only the record's position is set, and 'e' has the reason. */
enum json_step json_records_next(struct json_records *j, struct json_row *row, struct err *e);
/* Reports that the last record will be stored, which fixes the types of its new columns. */
void json_records_keep(struct json_records *j);
/* Saves the position before the last record, so that json_records_start() can resume there. */
void json_records_stop(struct json_records *j);

/* Returns a tag name from the request that no record has had so far, or NULL. */
const struct bytes *json_records_absent_tag(const struct json_records *j);
const struct json_findings *json_records_findings(const struct json_records *j);

/* Returns the line protocol type of a value that is neither null nor a tag. */
enum line_type json_records_line_type(enum sql_record_type type);

#endif
