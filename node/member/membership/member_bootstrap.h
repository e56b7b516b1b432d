/* SPDX-License-Identifier: Apache-2.0 */
/* Creates a cluster or joins an existing one; node/cluster/bootstrap.h has the
 * protocol. */
#ifndef TIDEMARK_NODE_MEMBER_MEMBERSHIP_MEMBER_BOOTSTRAP_H
#define TIDEMARK_NODE_MEMBER_MEMBERSHIP_MEMBER_BOOTSTRAP_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "node/member/member.h"
#include "raft/configuration.h"

struct bootstrap;

struct member_bootstrap {
    struct bootstrap *protocol;
    uint64_t retry_ms;        /* when to ask the peers again */
    uint64_t join_ms;         /* when to repeat the join request */
    uint64_t formed_proposed; /* index of the proposed CLUSTER_FORMED command */
};

void member_bootstrap_open(struct member *m);
void member_bootstrap_start(struct member *m);
/* Continues a bootstrap that a crash interrupted. */
void member_bootstrap_resume(struct member *m);
/* Creates a cluster of this one node. */
void member_bootstrap_single(struct member *m);
void member_bootstrap_tick(struct member *m);
uint64_t member_bootstrap_deadline_ms(const struct member *m);
void member_bootstrap_peer(struct member *m, const char *address, bool up);
void member_bootstrap_request(struct member *m, uint64_t peer_id, struct bytes question);
void member_bootstrap_response(struct member *m, struct bytes answer);
void member_bootstrap_close(struct member *m);
void member_propose_formed(struct member *m);
void member_formed_tick(struct member *m);
/* The node is standalone, or all initial members have joined. */
bool member_serves_clients(const struct member *m);
/* Proposes that WAL level as the node's own command, without the steps of member_level.h. */
void member_propose_level(struct member *m, unsigned level);
/* The configuration with this node as the only member. */
void member_own_configuration(const struct member *m, struct configuration *out);
/* Appends the body of a command that sets ts.wal.wal_level. */
void member_put_level(struct buf *body, unsigned level);

#endif
