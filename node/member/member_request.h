/* SPDX-License-Identifier: Apache-2.0 */
/* The life of a request inside the member: the list in which it waits, its
 * deadline and its reply.
 *
 * A request is in at most one list. Every request gets exactly one reply,
 * unless its caller cancels it. */
#ifndef TIDEMARK_NODE_MEMBER_MEMBER_REQUEST_H
#define TIDEMARK_NODE_MEMBER_MEMBER_REQUEST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "node/member/member.h"

/* Where a request waits; stored in member_request.phase. */
enum request_phase {
    REQUEST_IDLE,
    REQUEST_BATCHED,  /* in the entry that is being assembled */
    REQUEST_PROPOSED, /* in an entry that is not applied yet */
    REQUEST_LISTED,   /* in a request_list */
};

struct request_list {
    struct member_request *first;
    struct member_request *last;
    size_t count;
    size_t held_size; /* bytes of the commands that wait with the requests */
};

struct member_requests {
    uint64_t token_next;  /* identifies the next request to a peer or the replica */
    uint64_t deadline_ms; /* the earliest deadline among all requests; 0: none */
};

/* Every public call that takes a request begins with this. */
void member_start_request(struct member *m, struct member_request *r);
void member_reply_error(struct member_request *r, enum err_code code, const char *format, ...)
    ERR_FORMAT(3, 4);
/* Replies with the code, cause and text of the error. */
void member_reply_refusal(struct member_request *r, const struct err *e);
void member_reply_with(struct member_request *r, const struct member_reply *reply);
/* Fails a read because this node will not apply its index soon. */
void member_reply_lagging(struct member_request *r, const char *why);
void member_reply_ok(struct member_request *r, uint64_t index);
void member_reply_result(struct member_request *r, const struct tsdb_result *result);
/* Fails every request in the list. */
void member_reply_list(struct request_list *list, enum err_code code, const char *text);
/* Fails every open request, because the node is stopping. */
void member_reply_all(struct member *m, enum err_code code, const char *text);
/* Fails the requests that are past their deadline. */
void member_expire(struct member *m);
/* Fails the expired requests of one list. Lowers *next to the earliest remaining deadline. */
void member_expire_list(struct member *m, struct request_list *list, uint64_t *next);

bool member_request_is_late(const struct member *m, const struct member_request *r);
/* Lowers *next to the request's deadline. For both values, 0 means no deadline. */
void member_note_deadline(uint64_t *next, const struct member_request *r);

void request_list_push(struct request_list *list, struct member_request *r);
void request_list_remove(struct request_list *list, struct member_request *r);
/* NULL: no request has the token. */
struct member_request *request_list_find(const struct request_list *list, uint64_t token);
/* Stores the command in 'list' with its request. False: the list is full. */
bool member_hold(struct request_list *list, const struct command *command,
                 struct member_request *r);
/* Proposes the first command that is stored in 'list'. */
void member_propose_held(struct member *m, struct request_list *list);
/* A token that no other request of this process has. */
uint64_t member_next_token(struct member *m);
void member_requests_open(struct member *m);

/* Asserts the invariants of all request lists. */
void member_requests_check(const struct member *m);

#endif
