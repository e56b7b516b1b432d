/* SPDX-License-Identifier: Apache-2.0 */
/* The counts of one request for the write account (write_account.h), by table and reason. A request
 * may be parsed several times or fail, so its counts wait here until it ends. One thread. */
#ifndef TIDEMARK_TSDB_ACCOUNT_WRITE_TALLY_H
#define TIDEMARK_TSDB_ACCOUNT_WRITE_TALLY_H

#include "base/bytes.h"
#include "base/limits.h"
#include "tsdb/account/write_reason.h"

/* Beyond this many items, counts are kept by reason alone. */
enum { WRITE_TALLY_NAMED_MAX = 256 };
enum { WRITE_NAME_SIZE = LIMIT_SCHEMA_NAME_SIZE_MAX + 1 };

struct write_count {
    enum write_reason reason;
    uint64_t count;
    char table[WRITE_NAME_SIZE];  /* "": not known */
    char column[WRITE_NAME_SIZE]; /* the most recently reported column, or "" */
};

/* A struct of zeros is empty and ready. */
struct write_tally {
    struct write_count *items;
    size_t count;
    size_t capacity;
};

/* What a decoder finds doubtful about one record. It is counted once, unless the record is refused. */
struct write_doubts {
    uint32_t reasons;    /* mask of write_reason_bit() values */
    struct bytes column; /* the column that the reasons concern; may be empty */
};

void write_tally_deinit(struct write_tally *t); /* leaves it empty and ready */
/* Copies the names, which may be empty. A count of 0 adds nothing. */
void write_tally_add(struct write_tally *t, struct bytes table, enum write_reason reason,
                     uint64_t count, struct bytes column);
void write_tally_add_doubts(struct write_tally *t, struct bytes table, struct write_doubts doubts,
                            uint64_t count);
void write_tally_merge(struct write_tally *sum, const struct write_tally *more);
uint64_t write_tally_total(const struct write_tally *t, enum write_reason reason);
/* Returns how many records were replaced by a different record of the same request, for any
 * reason. */
uint64_t write_tally_replaced(const struct write_tally *t);

/* Copies a name. Text that cannot be a name becomes "". */
void write_name_copy(char dst[WRITE_NAME_SIZE], struct bytes name);

#endif
