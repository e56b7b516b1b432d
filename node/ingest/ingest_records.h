/* SPDX-License-Identifier: Apache-2.0 */
/* Stores the records of one request through SQL's writer (ingest/records/sql_records.h), in a session of
 * the request's user.
 *
 *   init ──► sql_task_enqueue ──► parse() ── add, refuse ... ──► done()
 *
 * parse() runs on the task's thread. Its records are stored in batches while it goes on, so that a
 * request takes little memory. The owner leaves the struct alone from the enqueue until done(). */
#ifndef TIDEMARK_NODE_INGEST_INGEST_RECORDS_H
#define TIDEMARK_NODE_INGEST_INGEST_RECORDS_H

#include "ingest/records/sql_records.h"
#include "node/ingest/ingest_refusals.h"
#include "node/sql/sql_task.h"
#include "tsdb/core/arena.h"

struct ingest_records;

struct ingest_records_options {
    struct actor actor;
    struct sql_endpoint client;
    struct bytes database;
    bool guesses_unit;     /* as in struct line_options */
    bool has_stored_names; /* likewise */
    int64_t unit_ns;       /* for unit_ns, now_ns and series_limits, see struct sql_records */
    int64_t now_ns;
    const struct series_limits *series_limits;
    /* Includes every change that was acknowledged before the request. */
    const struct catalog *catalog;
    struct future_rule future;
    struct overlap_rule overlap;
    /* An earlier attempt may have stored the records. The request then fails with ERR_STATE at the
     * first record that would be duplicated instead of replacing its earlier copy. */
    bool is_repeated;
    bool may_await_room;              /* see 'series_err' */
    struct ingest_refusals *refusals; /* the refused records are added to it */
    uint32_t doubts;                  /* for 'doubts' and 'tally', see struct sql_records */
    struct write_tally *tally;
    /* Produces the records. An error fails the request. */
    enum err_code (*parse)(void *owner, struct ingest_records *r, struct err *e);
    void (*done)(void *owner); /* called on the event loop */
    void *owner;
};

struct ingest_records {
    struct sql_task task; /* must be the first field */
    struct ingest_records_options options;

    /* The table under which ingest_records_refuse() counts records; parse() may change it. */
    struct bytes table;

    /* Results, which done() may read. */
    struct err err;
    /* With 'may_await_room': a limit on all tables has refused a series, and a repeat of the request
     * would duplicate no row. Other records may have been left out to ensure that. */
    struct err series_err;
    uint64_t record_count;
    uint64_t refused_count;
    /* Holds the loss counts, and tells whether rows may have been stored. */
    struct sql_records batch;

    /* Private fields. */
    struct sql_record *items;
    size_t capacity;
    struct arena arena; /* memory of the current batch */
    bool has_run;
    bool has_unrepeatable; /* a record so far would be added again by a repeat */
    bool has_stored_unrepeatable;
};

/* Borrows what the options point to. It holds no memory after done(). */
void ingest_records_init(struct ingest_records *r, const struct ingest_records_options *options);

/* --- for parse() --- */

/* Copies the record. False: the request has failed, and parse() should return. */
MUST_CHECK bool ingest_records_add(struct ingest_records *r, const struct sql_record *record);
/* Refuses 'count' records from 'position' on, because they cannot be parsed. */
void ingest_records_refuse(struct ingest_records *r, uint64_t position, uint64_t count,
                           const char *reason);
/* Refuses a record in which a value's type does not match its column. */
void ingest_records_refuse_conflict(struct ingest_records *r, const struct sql_record *record,
                                    struct bytes column, const char *reason);

#endif
