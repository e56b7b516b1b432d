/* SPDX-License-Identifier: Apache-2.0 */
/* The identity behind a request. A login gives an actor, and each request carries it to the leader.
 *
 * An actor holds ids, which are never reused. It therefore has no rights from the moment that its
 * user is dropped or its token is revoked, even if the name is given out again. */
#ifndef TIDEMARK_PROTO_ACTOR_H
#define TIDEMARK_PROTO_ACTOR_H

#include <stdbool.h>
#include <stdint.h>

#define ACTOR_NODE UINT64_MAX /* a value of actor.user: the node acts for itself, with all rights */

/* All zeros: a client without a login. It has all rights until there is a user, and then none. */
struct actor {
    uint64_t user;
    uint64_t token; /* id of the token used for the login; 0: a password was used */
    /* The request is a schema change that a line protocol write needs. The INSERT right then allows
     * creating a table and changing its columns and tags. */
    bool for_lines;
};

#endif
