/* SPDX-License-Identifier: Apache-2.0 */
/* Brings the ended series that a log entry names back into memory, before any of its commands takes
 * effect (rule Y1). No reader can tell a woken series from an ended one, so an entry that finds a
 * file unreadable has changed nothing, and can be applied after the repair (rule Y2).
 *
 * Apply lane, except for waking_check(). */
#ifndef TIDEMARK_TSDB_APPLY_WAKING_H
#define TIDEMARK_TSDB_APPLY_WAKING_H

#include "proto/command.h"
#include "tsdb/state/db.h"
#include "tsdb/store/parsed_write.h"

struct ended_scan;

/* Wakes the series that the command names by key, and verifies the pages that its filters will
 * read. 'parsed' may be NULL. ERR_CORRUPT, ERR_IO. */
MUST_CHECK enum err_code waking_prepare(struct tsdb *db, const struct command *command,
                                        struct parsed_write *parsed, uint64_t index, struct err *e);
/* Wakes the record that a scan over 't' has just returned. */
struct series *waking_take(struct tsdb *db, const struct table *t, const struct ended_scan *scan,
                           uint64_t index);
/* ERR_UNAVAILABLE: the command may need a file that this node has failed to read, so it would hold
 * up all later entries. It reads no file. */
MUST_CHECK enum err_code waking_check(struct version *v, const struct command *command,
                                      struct err *e);

#endif
