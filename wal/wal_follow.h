/* SPDX-License-Identifier: Apache-2.0 */
/* Follows a log while this or another process writes it, for "tidemark wal dump --follow". It
 * only reads files and takes no lock, so it never delays the writer.
 *
 *   wal_follow_open ──► wal_follow_poll, repeatedly ──► wal_follow_close
 *
 * A record is reported once it is completely written, which may be before it is synced. An
 * incomplete slot at the end of the log is retried at the next poll. Once a later segment
 * exists, the slot can no longer be completed and is reported.
 *
 * Most states of wal_inspect.h need the whole log, so here an intact slot is "held" and any
 * other is "lost". A segment that is truncated before it is read is reported as a problem. */
#ifndef TIDEMARK_WAL_WAL_FOLLOW_H
#define TIDEMARK_WAL_WAL_FOLLOW_H

#include "wal/wal_inspect.h"

struct wal_follow;

/* Starts at the lowest segment. Fails like wal_inspect(). */
MUST_CHECK enum err_code wal_follow_open(struct io *io, const char *dir, struct wal_follow **out,
                                         struct err *e);
/* Reports the slots written since the last call, without waiting. If visitor->slot() returns
 * false, the call ends and the next one resumes after that slot. */
MUST_CHECK enum err_code wal_follow_poll(struct wal_follow *f, const struct wal_visitor *visitor,
                                         struct err *e);
void wal_follow_close(struct wal_follow *f); /* NULL is fine */

#endif
