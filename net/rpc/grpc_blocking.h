/* SPDX-License-Identifier: Apache-2.0 */
/* A blocking interface to the gRPC client, with a private event loop. Programs that keep many calls
 * in flight can step the loop themselves.
 *
 * For use by one thread. Close all channels on grpc_blocking_loop() before
 * grpc_blocking_close(). */
#ifndef TIDEMARK_RPC_GRPC_BLOCKING_H
#define TIDEMARK_RPC_GRPC_BLOCKING_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "rpc/grpc_client.h"

struct grpc_blocking;

/* Owned copy of a struct grpc_result. */
struct grpc_outcome {
    enum grpc_status status;
    bool unprocessed;
    bool no_effect;
    char message[ERR_TEXT_SIZE];
    char leader[256]; /* the leader that the response named, or "" */
};

MUST_CHECK enum err_code grpc_blocking_open(struct grpc_blocking **out, struct err *e);
void grpc_blocking_close(struct grpc_blocking *b); /* accepts NULL */

struct uv_loop_s *grpc_blocking_loop(struct grpc_blocking *b);
/* Returns the loop's clock, on which deadlines are measured. */
uint64_t grpc_blocking_now_ms(struct grpc_blocking *b);

/* One turn of the loop: waits for events, at most timeout_ms, and runs their callbacks. */
void grpc_blocking_step(struct grpc_blocking *b, unsigned timeout_ms);

/* Runs 'work' on another thread without blocking the event loop, and then 'done' on the loop's
 * thread. */
void grpc_blocking_submit(struct grpc_blocking *b, void (*work)(void *context),
                          void (*done)(void *context), void *context);

/* Makes a unary call and waits until request->deadline_ms at most. Appends the response to *reply.
 * Returns the status as an error code, with its message in 'e'. 'outcome' may be NULL. */
MUST_CHECK enum err_code grpc_client_call_sync(struct grpc_blocking *b, struct grpc_channel *c,
                                               const struct grpc_call_request *request,
                                               struct buf *reply, struct grpc_outcome *outcome,
                                               struct err *e);

/* A unary call that proceeds while its owner steps the loop. A zeroed struct is idle. */
struct grpc_pending {
    struct grpc_client_call *call; /* NULL: no call is open */
    bool is_done;                  /* 'outcome' and 'reply' are set */
    struct grpc_outcome outcome;
    struct buf reply;
};
/* Clears 'p' and starts a call. The channel must have fewer than calls_max calls. */
void grpc_pending_start(struct grpc_pending *p, struct grpc_channel *c,
                        const struct grpc_call_request *request);
/* Cancels the call if it is open, frees the reply, and makes 'p' idle. */
void grpc_pending_clear(struct grpc_pending *p);
/* Like grpc_result_err(). */
enum err_code grpc_outcome_err(const struct grpc_outcome *o, struct err *e);

struct grpc_reader {
    /* Called for each message. Returning false cancels the call with ERR_CANCELLED. */
    bool (*message)(void *context, struct bytes message);
    void *context;
};

/* Like grpc_client_call_sync(), for a server stream: the reader is called for each message. */
MUST_CHECK enum err_code grpc_client_stream_sync(struct grpc_blocking *b, struct grpc_channel *c,
                                                 const struct grpc_call_request *request,
                                                 const struct grpc_reader *reader,
                                                 struct grpc_outcome *outcome, struct err *e);

#endif
