/* SPDX-License-Identifier: Apache-2.0 */
/* The members that hold data, the endpoint that reaches each, and the comparison of their states.
 *
 * One thread. Blocks. */
#ifndef TIDEMARK_CLI_CLIENT_ROSTER_H
#define TIDEMARK_CLI_CLIENT_ROSTER_H

#include <signal.h>

#include "cli/cli.h"
#include "proto/tidemark/v1/admin.pb-c.h"

struct roster_node {
    uint64_t id;
    char name[LIMIT_NAME_SIZE_MAX + 1];
    char address[LIMIT_ADDRESS_SIZE_MAX + 1]; /* the address that the node advertises */
    size_t endpoint; /* the endpoint that reaches the node; ENDPOINTS_MAX: none */
    char
        other_name[LIMIT_NAME_SIZE_MAX + 1]; /* another node that responds at 'address', or empty */
    bool is_voter;
    uint64_t applied_index; /* when last asked */

    /* From roster_compare(). */
    bool has_hash;
    uint64_t index;
    char hash[40];
};

struct roster {
    struct cli *cli;
    struct roster_node nodes[LIMIT_NODES_MAX]; /* by name */
    size_t count;
    bool is_healthy; /* as for `status --check` */
    bool has_writes; /* the log is known to grow; a caller that writes must set it */
    size_t hashed_count;
};

/* Fills a zeroed roster. */
MUST_CHECK enum err_code roster_find(struct roster *r, struct cli *cli, struct err *e);
/* ERR_UNAVAILABLE: no endpoint reaches the node. */
MUST_CHECK enum err_code roster_check_reach(const struct roster_node *n, struct err *e);

struct roster_patience {
    uint64_t hash_ms; /* for computing a hash. A node has --timeout to catch up before that. */
    const volatile sig_atomic_t *interrupted; /* may be NULL */
};

/* Gets the nodes' state hashes at one log index, also while clients write. A node that gives none
 * is left out with a note. ERR_CORRUPT: the hashes differ. ERR_UNAVAILABLE: no common index was
 * found. ERR_CANCELLED: interrupted. */
MUST_CHECK enum err_code roster_compare(struct roster *r, const struct roster_patience *patience,
                                        struct err *e);

#endif
