/* SPDX-License-Identifier: Apache-2.0 */
/* The first pass over a TRANSACTION command: checks every step and every limit, and finds what the
 * second pass (transaction_apply.h) needs to know in advance. It changes nothing. Any thread. */
#ifndef TIDEMARK_TSDB_TRANSACTION_TRANSACTION_SURVEY_H
#define TIDEMARK_TSDB_TRANSACTION_TRANSACTION_SURVEY_H

#include "base/index_map.h"
#include "tsdb/codec/rows.h"
#include "tsdb/store/reservations.h"
#include "tsdb/transaction/recall_step.h"
#include "tsdb/transaction/series_step.h"
#include "tsdb/transaction/step_walk.h"
#include "tsdb/tsdb.h"

/* A delete of all series. */
struct table_delete {
    uint64_t table_id;
    struct hidden rows;            /* rows.index holds the number of the step */
    const struct series_run *runs; /* NULL: all series */
    size_t run_count;
};

struct transaction_survey {
    /* Inputs, which the caller sets. All other fields must start as zero. */
    struct step_walk walk;                   /* the survey calls step_walk_end() on it */
    const struct reservations *reservations; /* NULL: key reservations are not checked */
    uint64_t checkpoint_index; /* 'reservations' covers only the entries after this log index */
    bool ignores_rivals;       /* test switch TSDB_WEAKEN_RESERVATIONS */
    const struct tombstones *tombstones;
    /* Database that the steps will be applied to; NULL: they are only checked. */
    const struct tsdb *db;
    bool after_gaps;
    enum dedup_rule rule; /* dedup rule of the active memory tables */
    struct write_batch *batch;
    /* The transaction's only write, already parsed; NULL: writes are read into 'batch'. */
    struct write_batch *parsed;

    struct stamp stamp;
    uint64_t series_count; /* number of new series that count toward the limits */
    uint64_t series_size;  /* upper bound on the bytes added to series keys and tags */
    uint64_t retag_size;   /* bytes that tag changes by id add to the manifest */
    struct tsdb_load load;
    uint64_t rows; /* number of rows written or updated */
    /* Row tombstones that the transaction requires, without the optional ones. */
    uint64_t tombstone_count;
    /* Set if a write needs rows of cold parts that were not recalled (safety rule O6); otherwise
     * ERR_OK. */
    struct err cold;

    /* The recall steps that begin the transaction. An outdated step is left empty. */
    struct recall_step *recalls;
    size_t recall_count;
    size_t recall_capacity;
    struct row_tombstones *recalled;

    uint64_t step_number; /* number of the current step, from 1 */
    struct row_step changed;
    struct arena arena;
    struct index_map new_series;
    struct database_growth *growth; /* the new series of each database */
    /* The deletes that follow the first step that stores rows. Their index fields hold step
     * numbers, from 1. */
    struct row_tombstones *later_tombstones;
    struct table_delete *table_deletes;
    size_t table_delete_count;
    size_t table_delete_capacity;
};

/* Checks all steps of 'body'. The errors are those of the equivalent single commands and of
 * step_walk.h. ERR_STATE: another transaction has reserved the same key, or the DDL breaks a
 * reference. */
MUST_CHECK enum err_code transaction_survey_run(struct transaction_survey *s, struct bytes body,
                                                struct err *e);
void transaction_survey_deinit(struct transaction_survey *s);

/* Whether an update of 't' needs row tombstones, because the new rows alone would not hide the old
 * rows. */
bool transaction_survey_needs_tombstones(const struct transaction_survey *s, const struct table *t);
/* Returns the end of the run of rows that starts at 'from' and in which the steps after number
 * 'step' delete either all rows or none. Sets *deleted in the first case. */
size_t transaction_survey_run_end(const struct transaction_survey *s, const struct write_batch *w,
                                  uint64_t step, size_t from, bool *deleted);

#endif
