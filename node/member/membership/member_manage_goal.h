/* SPDX-License-Identifier: Apache-2.0 */
/* The goal of a membership change. Shared by member_manage_request.c, which
 * makes goals, and member_manage.c, which carries them out. */
#ifndef TIDEMARK_NODE_MEMBER_MEMBERSHIP_MEMBER_MANAGE_GOAL_H
#define TIDEMARK_NODE_MEMBER_MEMBERSHIP_MEMBER_MANAGE_GOAL_H

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "base/limits.h"
#include "node/member/member.h"
#include "node/member/member_request.h"

struct manage {
    struct member_request *request; /* NULL: the leader began the change automatically */
    struct request_list waiting;    /* holds the request, so that it can be cancelled */
    enum member_change change;
    uint64_t id;     /* the node to change; for MEMBER_REPLACE, the new node */
    uint64_t old_id; /* for MEMBER_REPLACE: the node to remove */
    bool marks;      /* 'id' is to be a read replica */
    char address[LIMIT_ADDRESS_SIZE_MAX + 1]; /* for MEMBER_ADD: "name@host:port" */
    uint64_t give_up_ms;
    uint64_t step_ms;
    char problem[ERR_TEXT_SIZE]; /* the error text of the last refused step */
};

/* Starts a membership change from a copy of 'goal'. No other change may be in progress. */
void member_manage_begin(struct member *m, const struct manage *goal);
/* Drops the goal and replies to its request, if it has one. */
void member_manage_end(struct member *m, enum err_code code, const char *text);
/* Returns why the node of a MEMBER_ADD change cannot be added, or NULL if it can. */
const char *member_manage_why_not_add(const struct member *m, const struct manage *g);
/* Whether 'id' is this node or a connected peer. */
bool member_manage_is_here(const struct member *m, uint64_t id);
/* Fails with ERR_STATE and the names of the voters that are down, if the others are no majority
 * without the member 'id'. */
enum err_code member_manage_check_removal(const struct member *m, uint64_t id, struct err *e);
/* The cluster has the maximum number of voters. */
bool member_manage_is_full(const struct member *m);
/* Both nodes were running at the same time within the last hour. */
bool member_manage_ran_beside(const struct member *m, uint64_t new_node, uint64_t old);
/* Returns the read replica that 'new_node' would replace: the last member before it in 'c' that has
 * its name and receives the log. NULL: there is no such member, or it is not a read replica. */
const struct server *member_manage_replica_before(const struct configuration *c,
                                                  const struct server *new_node);
/* Whether the setting node.replace is "auto". */
bool member_manage_replaces_automatically(const struct member *m);

#endif
