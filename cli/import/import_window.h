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

/* The owner embeds it in a batch, sets the first two fields and zeroes the others. */
struct window_batch {
    /* Hashes of all row keys that the batch may overwrite. Borrowed, and sorted by the window. */
    uint64_t *keys;
    size_t key_count;

    /* 0 until the batch is sent, so that a held batch keeps no sequence number open. */
    uint64_t sequence;
    unsigned attempts;
    uint32_t waits_for; /* a bit for the position of each earlier batch that shares a key */
    bool is_sent;
    bool uncertain;    /* an attempt may have taken effect without our knowing */
    unsigned failures; /* consecutive failed attempts */
    unsigned late;     /* number of attempts that timed out */
    uint64_t due_ms, sent_ms;
};

enum window_state { WINDOW_OPEN, WINDOW_SESSION_LOST, WINDOW_SESSION_NEEDED, WINDOW_FAILED };

/* The owner sets 'count_max', zeroes the rest, and then only reads it. */
struct import_window {
    unsigned count_max; /* at most WINDOW_BATCHES_MAX */
    unsigned count;
    struct window_batch *batches[WINDOW_BATCHES_MAX]; /* borrowed; in the order of the file */
    enum window_state state;
    struct err failure; /* WINDOW_FAILED: why nothing more is sent */
    uint64_t sequence_last;
    uint64_t latency_us; /* smoothed response latency */
    bool unsafe;         /* some rows were acknowledged before they were synced */
    /* Random id of the run of the standalone node that acknowledged last. It changes at a restart.
     * 0: none. */
    uint64_t start;
};

bool import_window_has_room(const struct import_window *w);
/* Borrows the batch until it is acknowledged. */
void import_window_add(struct import_window *w, struct window_batch *b);

/* Returns the next batch that is due, and marks it as sent. Otherwise returns NULL and sets
 * *wake_ms to when a batch becomes due, or to UINT64_MAX if none is scheduled. */
struct window_batch *import_window_next(struct import_window *w, uint64_t now_ms,
                                        uint64_t *wake_ms);
/* The lowest sequence whose answer is still awaited. */
uint64_t import_window_sequence_open(const struct import_window *w);
/* How long to wait for the answer to this attempt. */
uint64_t import_window_timeout_ms(const struct import_window *w, const struct window_batch *b);

struct window_end {
    enum grpc_status status;
    bool no_effect;       /* no server received the request, or the server reported doing nothing */
    bool session_unknown; /* refused, and certainly not applied, because the session is not known */
    bool leader_named;    /* the response named the leader */
    /* The acknowledgement's tidemark.v1.Durability. 'start' is its id of the node's run. */
    int durability;
    uint64_t start;
    const char *message;
};

/* Records the outcome of an attempt. Returns true if the batch is acknowledged and has left the
 * window. */
bool import_window_ended(struct import_window *w, struct window_batch *b,
                         const struct window_end *end, uint64_t now_ms);

/* Resumes sending from WINDOW_SESSION_NEEDED. Call it after opening a session that closes the old
 * one. */
void import_window_renewed(struct import_window *w);

#endif
