/* SPDX-License-Identifier: Apache-2.0 */
/* The member's part in a recovery (docs/internals/safety-rules-succession.md). It starts a succession
 * for an admin, and obeys the notices of its peers. Whenever its standing changes, it records that in
 * DIR/succession and restarts.
 *
 * Only a hold needs no restart. A held node refuses every link. To Raft that is a partition, so
 * its end is safe at any time, and the node keeps the users that it knows. */
#ifndef TIDEMARK_NODE_MEMBER_MEMBERSHIP_MEMBER_SUCCESSION_H
#define TIDEMARK_NODE_MEMBER_MEMBERSHIP_MEMBER_SUCCESSION_H

#include "node/disk/succession.h"
#include "node/member/member.h"
#include "proto/tidemark/v1/recovery.pb-c.h"

struct member_succession {
    struct succession file;
    uint64_t opened_ms;
    size_t stores_out; /* writes of the file that are not durable yet */
};

void member_succession_open(struct member *m);

/* Obeys the notice in a peer's hello or refusal. The member may be stopping afterwards. */
void member_succession_hear(struct member *m, const struct succession_notice *notice);
/* Turns the judgement into a refusal if a fence or a hold stands between this node and the sender. */
void member_succession_judge(const struct member *m, const struct peer_hello *hello,
                             struct identity_judgement *judgement);
/* False, and nothing is written, unless the node is held. */
bool member_succession_message(const struct member *m, char *dst, size_t size);
/* How many addresses of the file this node dials. */
size_t member_succession_dial_count(const struct member *m);

/* Carries out the action of an admin's request. ERR_STATE says why it is refused. */
MUST_CHECK enum err_code
member_succession_act(struct member *m, const Tidemark__V1__RecoverRequest *request, struct err *e);

/* --- member_succession_report.c --- */

/* Appends an encoded tidemark.v1.RecoverResponse. */
void member_succession_report(struct member *m, struct buf *out);
bool member_has_live_leader(const struct member *m);

#endif
