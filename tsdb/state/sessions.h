/* SPDX-License-Identifier: Apache-2.0 */
/* At-most-once execution of requests. The state stores the result (the "answer") of each request,
 * so that a retry gets the original answer and is not applied again.
 *
 * A request is named by (session, sequence). The state keeps the LIMIT_SESSIONS most recently used
 * sessions, each with its last LIMIT_SESSION_ANSWERS answers by sequence.
 *
 *   unknown session                      refused, outcome unknown: never applied
 *                                        (but see sessions_restore())
 *   sequence <= floor                    refused, outcome unknown: never applied
 *   sequence answered                    the first answer again
 *   else                                 new: apply, then sessions_record()
 *
 * The floor of a session is the highest sequence whose answer may be gone. It rises to the sequence
 * of each evicted answer, and to sequence_open - 1 of each request, below which the client no
 * longer waits. Recency is measured in log order, not by the clock, so every node evicts the same
 * sessions.
 *
 *   encoded:  use_next varint | count varint | session ...      least used first
 *   session:  id u64 | floor varint | used varint | count varint | answer ...  by sequence
 *   answer:   sequence varint | kind u8 | code u8 | index varint | rows varint | text str
 *
 * One thread. */
#ifndef TIDEMARK_TSDB_SESSIONS_H
#define TIDEMARK_TSDB_SESSIONS_H

#include "base/bytes.h"
#include "base/err.h"
#include "base/hash.h"
#include "tsdb/tsdb.h"

struct sessions;

struct sessions *sessions_new(void);
void sessions_close(struct sessions *s); /* NULL is fine */

/* Opens a session and returns its id. Also closes 'close_session', unless that is 0 or unknown. The
 * id is derived deterministically from the arguments and the state. It is never 0 or the id of an
 * open session. */
uint64_t sessions_open(struct sessions *s, uint64_t nonce, uint64_t close_session, uint64_t index);

/* Sets whether the replayed log may have lost entries that opened sessions (tsdb_expect_gaps()).
 * While 'gaps' is true, the ids of sessions that clients close are recorded for
 * sessions_restore(). */
void sessions_expect_gaps(struct sessions *s, bool gaps);
/* Recreates a session that a lost log entry had opened. Does nothing if the session was closed
 * during this replay, so that its late requests are still refused. */
void sessions_restore(struct sessions *s, uint64_t session);

enum session_verdict {
    SESSION_NEW,     /* apply the command, then record its result */
    SESSION_NONE,    /* the command has no session: apply it */
    SESSION_ANSWERED /* do not apply: *result holds the stored result or an error */
};

/* Decides whether a command is new or a retry. Also marks its session as recently used and discards
 * the stored results below its sequence_open. */
enum session_verdict sessions_judge(struct sessions *s, const struct command *command,
                                    struct tsdb_result *result);
/* Stores the result of a SESSION_NEW command. Call it immediately after applying the command. */
void sessions_record(struct sessions *s, const struct command *command,
                     const struct tsdb_result *result);

size_t sessions_count(const struct sessions *s);
/* Returns the hash of all sessions and stored results. It is maintained incrementally. */
struct hash128 sessions_hash(const struct sessions *s);

void sessions_encode(const struct sessions *s, struct buf *out);
/* Decodes the output of sessions_encode(). Returns ERR_CORRUPT if it is malformed. */
MUST_CHECK enum err_code sessions_decode(struct cursor *in, struct sessions **out, struct err *e);

#endif
