/* SPDX-License-Identifier: Apache-2.0 */
/* What KEEP says about a table or a database, besides the retention of the rows. It needs cluster
 * version 5. history.h derives the levels from it.
 *
 *   encoded:  is own u8 | count u8 | (width varint | retention varint) ...
 *
 * Any thread. */
#ifndef TIDEMARK_TSDB_CATALOG_HISTORY_POLICY_H
#define TIDEMARK_TSDB_CATALOG_HISTORY_POLICY_H

#include "tsdb/catalog/rollup_definition.h"

struct history_period {
    uint64_t width_ms;
    uint64_t retention_ms; /* 0: for ever */
};

struct history_policy {
    bool is_own; /* the table ignores the policy of its database, even if it has no levels */
    size_t level_count;
    struct history_period levels[ROLLUP_LEVELS_MAX]; /* finest first */
};

/* ERR_INVALID, ERR_RANGE: the message says which width or retention is unfit. */
MUST_CHECK enum err_code history_policy_check(const struct history_policy *p, struct err *e);
/* ERR_INVALID: 'p' has levels, but lacks one of 'before', the policy of the object 'name'. */
MUST_CHECK enum err_code history_policy_check_change(const struct history_policy *before,
                                                     const struct history_policy *p,
                                                     const char *name, struct err *e);
/* Returns that error for one level. */
enum err_code history_policy_refuse_omission(uint64_t width_ms, const char *name, struct err *e);
bool history_policy_has_same_levels(const struct history_policy *a, const struct history_policy *b);
/* Returns how long a level is kept: at least as long as the rows and the finer levels. */
uint64_t history_policy_retention(const struct history_policy *p, size_t level, uint64_t rows_ms);

/* Appends a period such as "1h". */
void history_print_period(uint64_t ms, struct buf *out);
/* Appends a clause such as "KEEP ROWS FOR 30d, 1h FOREVER". */
void history_policy_print(const struct history_policy *p, uint64_t rows_ms, struct buf *out);

void history_policy_encode(const struct history_policy *p, struct buf *out);
/* Sets in->bad if the bytes are no valid policy. */
void history_policy_decode(struct cursor *in, struct history_policy *out);

#endif
