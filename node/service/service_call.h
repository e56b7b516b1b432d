/* SPDX-License-Identifier: Apache-2.0 */
/* The lifecycle of one client request, over any transport.
 *
 *   call_init ──► OPEN ──┬── call_end, call_fail ──┬──► ENDED ── nothing is pending ──► release()
 *                        └── call_abandon ──────────┘
 *
 * A call may have a member request and a job pending. Either keeps the call's memory alive
 * after the client has left, so their done() functions must check whether it is still open.
 * A handler embeds the call as the first member of its own struct. Loop thread only, except
 * that a job may use call_is_open(). */
#ifndef TIDEMARK_NODE_SERVICE_SERVICE_CALL_H
#define TIDEMARK_NODE_SERVICE_SERVICE_CALL_H

#include <protobuf-c/protobuf-c.h>
#include <stdatomic.h>

#include "node/member/member.h"

struct call;
struct grpc_call;
struct http_request;
struct service;

/* How a call ends on its transport without a result. At most one of the two callbacks is called,
 * and only once. */
struct call_transport {
    /* Sends an error. 'leader' is the leader's client address, or NULL or "". */
    void (*fail)(struct call *c, enum err_code code, const char *text, const char *leader);
    /* Frees the transport's side of a call whose client has left. */
    void (*drop)(struct call *c);
};

struct call {
    struct member_request request; /* must be the first field */
    struct job job;
    struct service *service;
    struct member *member;
    const struct call_transport *transport;
    struct actor actor; /* the authenticated user */
    atomic_bool open;
    bool drop_pending; /* the client has left, and drop() waits for the job */

    /* The handler sets the following fields. */
    bool asked;          /* 'request' is submitted to the member and awaits its reply */
    bool job_out;        /* a job, or other work of the handler, is pending */
    bool borrows_input;  /* jobs read the transport's copy of the request */
    bool partial_effect; /* an error does not imply that nothing was changed */
    void (*cancelled)(struct call *c); /* called when the client has disconnected; may be NULL */
    /* Called when a slow client can take more output; may be NULL. */
    void (*writable)(struct call *c);
    void (*release)(struct call *c); /* frees the handler's struct */

    /* For the gRPC and HTTP transports; NULL after the transport has finished the call. */
    struct grpc_call *grpc;
    struct http_request *http;
    const ProtobufCMessageDescriptor *json; /* HTTP: the type of call_reply()'s message */
};

/* 'c' must be zeroed. */
void call_init(struct call *c, struct member *m, const struct call_transport *transport,
               void (*release)(struct call *c));
bool call_is_open(const struct call *c);

/* --- Each of these ends the call if it is open, and may release it. --- */

/* The handler has completed the response through the transport. */
void call_end(struct call *c);
void call_fail(struct call *c, enum err_code code, const char *text, const char *leader);
/* The transport reports that the client has left. Cancels the member request. */
void call_abandon(struct call *c);

/* --- pending work --- */

/* Whether the call has ended. If so, this function may have freed it. */
bool call_is_over(struct call *c);
/* Makes 'request' ready to be passed to the member, in the name of the call's actor. */
void call_prepare(struct call *c,
                  void (*done)(struct member_request *, const struct member_reply *));
/* The done() callback of the member request must call this first. */
void call_answered(struct call *c);
/* Like call_answered(), but if the reply is an error, it fails the call and returns false. */
bool call_take_reply(struct call *c, const struct member_reply *reply);
void call_submit(struct call *c, enum lane lane, void (*work)(struct job *),
                 void (*done)(struct job *));
/* Runs 'done' like a job's callback in a later loop iteration, without using a thread. The done()
 * of a member request needs this to make another request. */
void call_defer(struct call *c, void (*done)(struct job *));
struct call *call_of_job(struct job *job);
/* A job's done() must call this first. False: the call has ended, and the caller must pass it to
 * call_is_over(). */
bool call_job_ended(struct call *c);

#endif
