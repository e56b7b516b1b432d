/* SPDX-License-Identifier: Apache-2.0 */
/* The write account: the records that writers have sent to this node and that are lost or doubtful,
 * by table and reason (write_reason.h). It holds names and counts, but no values. It is neither
 * stored nor replicated.
 *
 * When it is full, the least recently updated entry is merged into the unnamed entry for its
 * reason. So the total of a reason never falls.
 *
 * It logs each entry at a limited rate, except duplicates. Any thread. */
#ifndef TIDEMARK_TSDB_ACCOUNT_WRITE_ACCOUNT_H
#define TIDEMARK_TSDB_ACCOUNT_WRITE_ACCOUNT_H

#include "tsdb/account/write_tally.h"

enum {
    WRITE_ACCOUNT_NAMED_MAX = 1000,      /* entries that name a database */
    WRITE_ACCOUNT_QUIET_MINUTES = 10,    /* between two log lines of one entry */
    WRITE_ACCOUNT_LINES_PER_MINUTE = 20, /* log lines, for all entries together */
};

struct log;
struct write_account;

struct write_entry {
    char database[WRITE_NAME_SIZE]; /* empty if the database and table are unknown */
    struct write_count sum;
    int64_t first_us; /* since 1970 UTC */
    int64_t last_us;
};

struct write_moment {
    int64_t wall_us;
    uint64_t monotonic_us;
};

struct write_account *write_account_open(const struct log *log);
void write_account_close(struct write_account *a); /* NULL is fine */

void write_account_add(struct write_account *a, struct bytes database,
                       const struct write_tally *tally, struct write_moment now);
/* Logs the totals that the rate limit has held back, as far as the limit now allows. */
void write_account_tick(struct write_account *a, uint64_t monotonic_us);
/* Logs all totals that the rate limit has held back. A node calls it when it stops. */
void write_account_flush_log(struct write_account *a);
/* Returns a copy of the entries, which the caller frees. The caller must check the reader's
 * rights. */
struct write_entry *write_account_list(struct write_account *a, size_t *count);

/* Encodes the entries for another node. An entry is:
 *
 *   reason, database, table, column: strs | count: varint | first, last: u64 */
void write_account_encode(struct write_account *a, struct buf *out);
/* Decodes the next entry, skipping entries whose reason this release does not know. Returns false
 * at the end, or if in->bad is set. */
bool write_account_decode_next(struct cursor *in, struct write_entry *out);

#endif
