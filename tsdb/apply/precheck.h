/* SPDX-License-Identifier: Apache-2.0 */
/* The costly part of validating a write or a transaction, which any thread can do ahead of
 * tsdb_validate_parsed().
 *
 * A precheck refuses nothing. A command that fails it is read again by the validation, against the
 * state of that moment. One thread at a time. */
#ifndef TIDEMARK_TSDB_PRECHECK_H
#define TIDEMARK_TSDB_PRECHECK_H

#include "tsdb/tsdb.h"

struct parsed_write;
struct version;

/* The results of checking a command in advance. A zeroed struct has none, and may be passed to
 * validation and to precheck_deinit(). */
struct precheck {
    struct version *version;    /* pinned; NULL: none */
    struct parsed_write *write; /* owned; NULL: none */
    bool is_transaction_valid;
    struct tsdb_load load; /* set if is_transaction_valid */
};

/* Whether parsing the command takes longer than handing it to another thread and back. */
bool precheck_is_worthwhile(const struct command *command);
/* Pins the current state. The database must stay open until precheck_unpin(), which keeps the
 * results. */
void precheck_init(struct precheck *p, struct tsdb *db);
void precheck_run(struct precheck *p, const struct command *command);
void precheck_unpin(struct precheck *p);
void precheck_deinit(struct precheck *p);

#endif
