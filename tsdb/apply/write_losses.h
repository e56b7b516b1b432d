/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the data of a successful write that is discarded or suspect, so that the writer can be
 * warned:
 *
 *   expired rows   their time is older than the table's retention at the commit time
 *   tag values     of a tag that is not primary, where the series exists with another value or none
 *   frozen rows    the table keeps them, but their bucket is frozen in a materialized view
 *   frozen deletes the times of a delete reach frozen buckets, which stay; one for each delete
 *   followed       a view follows a change of rows that are older than its start_offset
 *   stale buckets  a DELETE has frozen buckets that lack the last changes of their rows
 *   future rows    the table keeps them, but their time is too far ahead (future_rows.h)
 *   replaced rows  a different row of the same write has their series and time (store/row_overlap.h)
 *   rows in 1970   the table keeps them, but their time is probably in the wrong unit
 *
 * Losses are no part of the replicated state. They are neither stored nor hashed. */
#ifndef TIDEMARK_TSDB_WRITE_LOSSES_H
#define TIDEMARK_TSDB_WRITE_LOSSES_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

struct catalog;
struct table;
struct write_batch;

enum write_loss_kind {
    WRITE_LOSS_EXPIRED_ROWS,
    WRITE_LOSS_TAG_VALUES,
    WRITE_LOSS_FROZEN_ROWS,
    WRITE_LOSS_FROZEN_DELETES,
    WRITE_LOSS_FOLLOWED,
    WRITE_LOSS_STALE_BUCKETS,
    WRITE_LOSS_FUTURE_ROWS,
    WRITE_LOSS_REPLACED_ROWS,
    WRITE_LOSS_ROWS_IN_1970,
    WRITE_LOSS_KIND_COUNT
};

/* SQL warns only about the first WRITE_LOSS_WARNED_COUNT kinds. In a SQL statement the other kinds
 * are often intended. */
enum { WRITE_LOSS_WARNED_COUNT = WRITE_LOSS_REPLACED_ROWS };
enum { WRITE_LOSS_SHARES_MAX = 8, WRITE_LOSS_TABLES_MAX = WRITE_LOSS_SHARES_MAX + 2 };

struct write_loss {
    uint64_t count;
    uint64_t table_id; /* table of the first loss; the materialized view for a loss of buckets */
    uint32_t tag_id;   /* for lost tag values: the tag of the first loss */
};

/* The count of one kind of loss in a table other than write_loss.table_id. */
struct write_loss_share {
    uint64_t table_id;
    uint32_t count; /* 0: this entry and all later ones are unused */
    uint32_t kind;
};

struct write_losses {
    struct write_loss of[WRITE_LOSS_KIND_COUNT];
    struct write_loss_share shares[WRITE_LOSS_SHARES_MAX];
    /* Losses in further tables that did not fit in 'shares'. */
    uint32_t unplaced[WRITE_LOSS_KIND_COUNT];
};

/* Apply lane. Adds the losses of a batch whose series exist. With 'commit_time_us' 0, which cluster
 * version 1 has, only rows below the table's floor count as expired. Rows before the time
 * 'cutoff' count in any case. Returns the first time that has not expired. */
int64_t write_losses_count(struct write_losses *l, const struct write_batch *w,
                           uint64_t commit_time_us, int64_t cutoff);
/* Like write_losses_count(), for the new rows of an UPDATE, which carry no tag values. */
void write_losses_count_expired(struct write_losses *l, const struct write_batch *w,
                                uint64_t commit_time_us);
void write_losses_add(struct write_losses *sum, const struct write_losses *more);
bool write_losses_any(const struct write_losses *l);
/* Splits one kind of loss by table, and returns the number of entries in 'out'. Table id 0 collects
 * the losses whose table is unknown. */
size_t write_losses_by_table(const struct write_losses *l, enum write_loss_kind kind,
                             struct write_loss out[WRITE_LOSS_TABLES_MAX]);

/* The table of the first loss, or NULL if the catalog does not have it. */
const struct table *write_loss_table(const struct write_loss *loss, const struct catalog *catalog);
/* Appends a message for the writer: what was lost, why, and what to do. It names the table and the
 * tag if the catalog has them. */
void write_losses_describe(const struct write_losses *l, enum write_loss_kind kind,
                           const struct catalog *catalog, struct buf *out);

/* For the leader's response to a follower. Reading an empty encoding gives no losses. */
void write_losses_encode(const struct write_losses *l, struct buf *out);
struct write_losses write_losses_decode(struct bytes encoded);

#endif
