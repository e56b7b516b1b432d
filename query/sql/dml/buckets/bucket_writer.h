/* SPDX-License-Identifier: Apache-2.0 */
/* Loads buckets into a materialized view or a level of history. It gathers them into records
 * (tsdb/rollup/rollup_export.h), gathers those into changes, and paces their commits.
 *
 * It commits nothing after an error in the execution's context. The session's thread. */
#ifndef TIDEMARK_SQL_DML_BUCKETS_BUCKET_WRITER_H
#define TIDEMARK_SQL_DML_BUCKETS_BUCKET_WRITER_H

#include "sql/transaction/copy_pace.h"
#include "tsdb/rollup/rollup_export.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/rollup/rollup_words.h"

/* Set the first two fields and those that apply, and zero the rest. */
struct bucket_writer {
    struct sql_execution *x;
    const struct table *view;
    /* Commits an encoded ROLLUP_LOAD. NULL: it becomes a step of the open transaction. */
    void (*commit)(const struct bucket_writer *w, struct bytes change);
    const void *owner;      /* for commit() */
    struct copy_pace *pace; /* may be NULL */
    size_t change_size;     /* a change ends after so many bytes; 0: 1 MiB */
    uint64_t loaded_count;  /* the buckets of bucket_writer_put() that are committed */

    /* The remaining fields are private. */
    struct buf record; /* the head for the current series, and its pending buckets */
    size_t head_size;  /* 0: no bucket is pending in 'record' */
    size_t word_count;
    int64_t before;
    struct buf change;
    size_t record_count;    /* in 'change' */
    uint64_t pending_count; /* buckets in 'record' and 'change' */
};

/* Begins a series, whose buckets freeze the view up to 'frozen'. The caller appends the tags of a
 * record to the result. A series without buckets has no effect. */
struct buf *bucket_writer_begin_series(struct bucket_writer *w, int64_t frozen);
/* The buckets of a series have ascending starts. */
void bucket_writer_put(struct bucket_writer *w, struct bucket_words b);
/* Takes a finished record instead. It ignores an empty one. */
void bucket_writer_put_record(struct bucket_writer *w, struct bytes record);
/* Adds or closes a gap, whose id is of the table 't'. Call it between series. */
void bucket_writer_put_gap(struct bucket_writer *w, const struct table *t,
                           const struct rollup_gap *gap, bool closes);
/* Commits the rest, and frees the writer's memory. Call it also after an error. */
void bucket_writer_end(struct bucket_writer *w);

#endif
