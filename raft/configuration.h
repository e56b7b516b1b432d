/* SPDX-License-Identifier: Apache-2.0 */
/* The members of the cluster and their roles, which form the payload of an ENTRY_CHANGE.
 *
 *   payload:  version u8 = 1 | count u8 | server * count        little-endian
 *   server:   id u64 | role u8 | address (varint size, bytes)
 *
 * From cluster version 4 on, bit 7 of a standby's role marks it as a read replica.
 *
 * The order of the servers is part of the configuration: libraft keeps a
 * leader's progress by position, so a change never reorders them (replica.h).
 * libraft itself never sees these bytes or the addresses (raft_core.h). */
#ifndef TIDEMARK_RAFT_CONFIGURATION_H
#define TIDEMARK_RAFT_CONFIGURATION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"

/* A member's role. A spare does not receive the log. A standby receives it but does not vote. */
enum server_role { SERVER_SPARE, SERVER_STANDBY, SERVER_VOTER };

struct server {
    uint64_t id;
    enum server_role role;
    bool is_read_replica; /* a permanent standby that no node waits for (rule B6) */
    char address[LIMIT_ADDRESS_SIZE_MAX + 1]; /* "name@host:port", opaque here */
};

struct configuration {
    uint64_t index; /* log index of the configuration's entry */
    size_t count;
    struct server servers[LIMIT_NODES_MAX];
};

/* These encode and decode the payload of an ENTRY_CHANGE. Decoding accepts untrusted bytes and
 * returns ERR_CORRUPT for invalid ones. */
void configuration_encode(const struct configuration *c, struct buf *out);
MUST_CHECK enum err_code configuration_decode(struct bytes b, uint64_t index,
                                              struct configuration *out, struct err *e);
const struct server *configuration_find(const struct configuration *c,
                                        uint64_t id); /* NULL if absent */
size_t configuration_voters(const struct configuration *c);
bool configuration_is_voter(const struct configuration *c, uint64_t id);
bool configuration_is_read_replica(const struct configuration *c, uint64_t id);
/* Compares the servers with their order, roles and addresses. Ignores the index. */
bool configuration_equal(const struct configuration *a, const struct configuration *b);

/* Checks that 'to' differs from 'from' by a single change (safety-rules.md B5), or returns
 * ERR_INVALID. One server may be appended as a spare or standby, be removed, be promoted or
 * demoted by one role, or change its address. A standby may also become or stop being a read
 * replica, and a spare may be promoted to one (B6). All other servers keep their state and
 * order. */
MUST_CHECK enum err_code configuration_check_step(const struct configuration *from,
                                                  const struct configuration *to, struct err *e);

/* More than half of the voters of 'c' are in 'ids'. */
bool configuration_has_majority(const struct configuration *c, const uint64_t *ids, size_t count);

#endif
