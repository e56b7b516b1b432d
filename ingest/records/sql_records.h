/* SPDX-License-Identifier: Apache-2.0 */
/* Inserts records, which are rows that name their table and their columns. Ingest protocols parse
 * into them (node/ingest/README.md).
 *
 * Records pass the writer of INSERT, with its rights, defaults, checks and keys. Unlike INSERT, a
 * record that cannot be stored is refused alone, and the others are stored. A record creates no table
 * and no column. The session's thread. */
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
    uint64_t word;     /* the bits of an int64, uint64 or double; 0 or 1 */
    struct bytes text; /* of a text, tag or string; any bytes */
};

/* A column that it does not name gets its default, unless it is merged into a row with a value. */
struct sql_record {
    uint64_t position;  /* for the caller */
    struct bytes table; /* in the session's database */
    const struct sql_record_value *values;
    size_t value_count;
    bool has_time;
    int64_t time; /* since 1970, in sql_records.unit_ns */
    struct write_doubts doubts;
};

/* A batch that is small enough for one transaction, as a rule. */
struct sql_records {
    const struct sql_record *items;
    size_t count;
    /* Not 0: the records are points, as lines are. Their time fills the table's time column. Points
     * with the same key become one row of a table that replaces duplicates. */
    int64_t unit_ns;
    int64_t now_ns; /* for a point without a time, if that column needs a value */
    /* Records whose series would exceed them are refused. NULL: they fail the batch instead. */
    const struct series_limits *series_limits;
    struct future_rule future;
    struct overlap_rule overlap;
    uint32_t doubts; /* of write_reason_bit(): every stored record is counted under these */
    struct write_tally *tally; /* gets the lost and doubtful records; may be NULL */
    /* Called at most once for a record, in no order. 'column' is empty unless one value is at fault. */
    void (*refuse)(void *self, const struct sql_record *record, const char *reason,
                   bool is_type_conflict, struct bytes column);
    void *self;

    /* Results, which add up over calls. */
    struct write_losses losses;
    bool may_have_stored;

    /* Its own: steps with the writes to replacing tables, which are compared for the tally. */
    struct buf writes;
    size_t committed_size; /* of them */
};

/* The session is outside a transaction. On success, each record is committed or refused. An error is
 * no fault of a single record, and some records may be stored then. */
MUST_CHECK enum err_code sql_records_store(struct sql_session *s, struct sql_records *records,
                                           struct err *e);
/* After the last batch, if there is a tally. Counts the rows that have replaced a row of another
 * write or batch, and frees what the struct holds. */
void sql_records_finish(struct sql_session *s, struct sql_records *records);
/* The code for an SQLSTATE that fails a request. */
enum err_code sql_records_code_of(const char *state);

#endif
