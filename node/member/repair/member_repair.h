/* SPDX-License-Identifier: Apache-2.0 */
/* Repairs a corrupt Raft log from peers before the node rejoins, and responds
 * to the repair requests of peers. raft/repair.h has the protocol. */
#ifndef TIDEMARK_NODE_MEMBER_REPAIR_MEMBER_REPAIR_H
#define TIDEMARK_NODE_MEMBER_REPAIR_MEMBER_REPAIR_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "node/member/member.h"
#include "raft/configuration.h"
#include "raft/repair.h"

struct response_job;

struct member_repair {
    struct repair *protocol; /* NULL: no repair is running */
    struct repair_actions actions;
    struct configuration configurations[3];
    struct repair_status total;    /* totals of all repairs since the node started */
    struct response_job *response; /* entries read for the request being served */
};

void member_repair_start(struct member *m);
void member_repair_tick(struct member *m);
uint64_t member_repair_deadline_ms(const struct member *m);
void member_repair_response(struct member *m, uint64_t peer_id, struct bytes answer);
void member_repair_request(struct member *m, uint64_t peer_id, struct bytes question);
/* Call this when a peer has connected or disconnected. */
void member_repair_peers(struct member *m);
void member_repair_installed(struct member *m, uint64_t index, uint64_t term);
/* A peer needs an entry that is corrupt here (safety-rules.md C6). The node leaves Raft, repairs
 * its log and rejoins. Returns false if the node keeps running instead. */
bool member_repair_again(struct member *m, uint64_t index, const char *what);
void member_repair_close(struct member *m);

#endif
