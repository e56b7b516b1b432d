/* SPDX-License-Identifier: Apache-2.0 */
/* Decides which batch of an import is sent next, and what the outcome of each attempt means.
 * The module does no I/O and reads no clock: the caller passes now_ms.
 *
 * Once every batch is acknowledged, every row has taken effect. Of rows with the same series
 * and time, the last in the file is stored. This holds despite lost, repeated or late messages
 * and leader changes, by these rules:
 *
 *  1. Two batches that share a row key are never in flight together. The later one is held
 *     until the earlier one is acknowledged, so a retry of the earlier one cannot overtake it.
 *     Batches without a common key give the same result in any order. Several can therefore be
 *     in flight, and a failing batch delays only those that override it.
 *  2. Every attempt of a batch carries the same request id (session, sequence). The replicated
 *     state applies the batch once and repeats its first response. An attempt that arrives
 *     after the acknowledgement gets that response, or is refused as below sequence_open. It
 *     never takes effect after a later batch. An out-of-space response is repeated too, so
 *     only that response makes the batch a new request.
 *  3. At most WINDOW_BATCHES_MAX sequences are open. That is half of the responses that the
 *     state keeps for a session, so the state never forgets one that a retry asks for.
 *  4. The cluster can forget a session, because too many others were opened or because a
 *     standalone node lost its latest writes. The outcome of unanswered attempts is then
 *     unknown. If no open batch has such an attempt, all open batches are sent again in a new
 *     session, which closes the old one. Otherwise the import stops and names the lines. It
 *     also stops if a batch was acknowledged before it reached a disk, because that batch may
 *     have been lost with the session.
 *  5. Such a batch can be lost even though the session survives, because the session is older.
 *     The import therefore also stops if the standalone node that acknowledged it has restarted.
 *
 * A batch:   HELD ─► READY ─► SENT ─► (acknowledged, gone)
 *                      ▲        │
 *                      └─ wait ─┘ lost, or refused temporarily
 *
 * The window: OPEN ─► SESSION_LOST ─► SESSION_NEEDED ─► OPEN
 *               └───────────┴──────► FAILED */
#ifndef TIDEMARK_CLI_IMPORT_IMPORT_WINDOW_H
#define TIDEMARK_CLI_IMPORT_IMPORT_WINDOW_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "rpc/grpc_status.h"

enum { WINDOW_BATCHES_MAX = 32 };

/* What the acknowledgements of an import have promised; begins as zeros. */
struct import_promise {
    bool unsafe;    /* some were for rows that no disk had yet */
    uint64_t start; /* of the node alone that gave the last one; 0: none did */
};

/* Another one, with 'durability' and 'start' of a WriteResponse. ERR_UNKNOWN_OUTCOME: the node
 * has started since it gave an unsafe one, and may have lost what that was for. */
MUST_CHECK enum err_code import_promise_add(struct import_promise *p, int durability,
                                            uint64_t start, struct err *e);

struct import_window;

/* 'batches_max' of at most WINDOW_BATCHES_MAX may be open, held ones included. */
struct import_window *import_window_open(unsigned batches_max);
void import_window_close(struct import_window *w); /* NULL is fine */

bool import_window_has_room(const struct import_window *w);
bool import_window_is_empty(const struct import_window *w);

/* A batch behind all others. 'keys' (copied): hashes of all that it may override, or be
 * overridden in. 'batch' is the owner's, and comes back as it is. */
void import_window_add(struct import_window *w, void *batch, const uint64_t *keys, size_t count);

struct window_attempt {
    unsigned slot; /* names the batch until it is acknowledged */
    void *batch;
    uint64_t sequence;
    uint64_t sequence_open;
    unsigned number;     /* of the batch's attempts, from 1 */
    uint64_t timeout_ms; /* how long to wait for the answer */
};

/* The next attempt that is due; it counts as sent. False: none now; *wake_ms is when
 * one will be without anything else happening, UINT64_MAX: never. */
bool import_window_next(struct import_window *w, uint64_t now_ms, struct window_attempt *out,
                        uint64_t *wake_ms);

struct window_end {
    enum grpc_status status;
    bool no_effect;       /* no server ever had it, or one says that it did nothing */
    bool session_unknown; /* refused, and certainly not applied, because the session is not known */
    bool leader_named;    /* the answer said who can do it */
    int durability;       /* tidemark.v1.Durability and start of the acknowledgement */
    uint64_t start;
    const char *message;
};

/* The attempt of that slot has ended. Returns the batch when it is acknowledged, and
 * with it no longer in the window; else NULL. */
void *import_window_ended(struct import_window *w, unsigned slot, const struct window_end *end,
                          uint64_t now_ms);

/* All attempts have ended and a new session is safe: open one that closes the old,
 * then call import_window_renewed(). */
bool import_window_needs_session(const struct import_window *w);
void import_window_renewed(struct import_window *w);

/* Nothing more will be sent; why. The batches still in the window: */
bool import_window_failed(const struct import_window *w, struct err *e);
/* Any batch that is still there, taken out (after a failure). NULL: none. */
void *import_window_take(struct import_window *w);
/* The oldest open batch, NULL: none. */
void *import_window_oldest(const struct import_window *w);

#endif
