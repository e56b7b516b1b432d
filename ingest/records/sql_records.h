/* SPDX-License-Identifier: Apache-2.0 */
/* Inserts records, which are rows that name their table and their columns. Ingest protocols parse
 * into them (node/ingest/README.md).
 *
 * Records pass the writer of INSERT, with its rights, defaults, checks and keys. Unlike INSERT, a
 * record that cannot be stored is refused alone, and the others are stored. A record creates no
 * table and no column. Call these functions on the session's thread. */
#ifndef TIDEMARK_SQL_RECORDS_SQL_RECORDS_H
#define TIDEMARK_SQL_RECORDS_SQL_RECORDS_H

#include "base/bytes.h"
#include "base/err.h"
#include "tsdb/account/write_tally.h"
#include "tsdb/apply/future_rows.h"
#include "tsdb/apply/write_losses.h"
#include "tsdb/store/row_overlap.h"

struct series_limits;
struct sql_session;

enum sql_record_type {
    SQL_RECORD_NULL,
    SQL_RECORD_TEXT, /* the text form of a value of the column's type, as in COPY */
    /* The rest are the tags and fields of line protocol. record_values.c says which column takes
     * which, and proto/ingest/point_name.h when their names get a suffix. */
    SQL_RECORD_TAG,
    SQL_RECORD_STRING,
    SQL_RECORD_INTEGER,
    SQL_RECORD_UNSIGNED,
    SQL_RECORD_FLOAT,
    SQL_RECORD_BOOL,
};

static inline bool sql_record_is_field(enum sql_record_type type)
{
    return type > SQL_RECORD_TAG;
}

static inline bool sql_record_is_tag_or_field(enum sql_record_type type)
{
    return type >= SQL_RECORD_TAG;
}

struct sql_record_value {
    struct bytes name;
    enum sql_record_type type;
    uint64_t word;     /* the bits of an int64, uint64 or double; 0 or 1 for a boolean */
    struct bytes text; /* the value of a text, tag or string; may hold any bytes */
};

/* One row to insert. An omitted column gets its default, unless the record is merged into a row
 * that has a value for it. */
struct sql_record {
    uint64_t position;  /* identifies the record to the caller */
    struct bytes table; /* in the session's database */
    const struct sql_record_value *values;
    size_t value_count;
    bool has_time;
    bool has_written_names; /* its values avoid columns and tags recorded for other names */
    int64_t time;           /* since 1970, in sql_records.unit_ns */
    struct write_doubts doubts;
};

/* A batch of records, normally small enough for one transaction. */
struct sql_records {
    const struct sql_record *items;
    size_t count;
    /* Nanoseconds per unit of sql_record.time. If it is not 0, the records are points as in line
     * protocol, and their time fills the table's time column. Points with the same key become one
     * row of a replacing table. */
    int64_t unit_ns;
    int64_t now_ns; /* the time for a point that has none, if the time column requires a value */
    /* A record whose series would exceed these limits is rejected. If NULL, such a record fails the
     * whole batch. */
    const struct series_limits *series_limits;
    struct future_rule future;
    struct overlap_rule overlap;
    /* write_reason_bit() flags under which every stored record is counted as suspicious. */
    uint32_t doubts;
    struct write_tally *tally; /* receives the counts of lost and suspicious records; may be NULL */
    /* Reports a rejected record, at most once and in any order. 'column' is empty unless a single
     * value is at fault. */
    void (*refuse)(void *self, const struct sql_record *record, const char *reason,
                   enum err_cause cause, bool is_type_conflict, struct bytes column);
    void *self;
    /* refuse() may set it when a series exceeds a limit. No record of the batch is stored then. */
    bool is_abandoned;

    /* Results, which add up over calls. */
    struct write_losses losses;
    bool may_have_stored;

    /* Private: the encoded writes to replacing tables, which are compared later to count replaced
     * rows. */
    struct buf writes;
    size_t committed_size; /* bytes of 'writes' that have been committed */
};

/* Stores a batch. The session must be outside a transaction. On success, each record is either
 * committed or rejected. An error is not caused by a single record, and some records may have been
 * stored. */
MUST_CHECK enum err_code sql_records_store(struct sql_session *s, struct sql_records *records,
                                           struct err *e);
/* Call it after the last batch if 'tally' is set. Counts the rows that replaced a row of another
 * write or batch, and frees the memory that 'records' holds. */
void sql_records_finish(struct sql_session *s, struct sql_records *records);
/* Maps the SQLSTATE of a failed request to an error code. */
enum err_code sql_records_code_of(const char *state);

#endif
