/* SPDX-License-Identifier: Apache-2.0 */
/* Who makes a request. A login gives an actor, and each request carries it to the leader.
 *
 * An actor holds ids, which are never reused. It therefore has no rights from the moment that its
 * user is dropped or its token is revoked, even if the name is given out again. */
#ifndef TIDEMARK_PROTO_ACTOR_H
#define TIDEMARK_PROTO_ACTOR_H

#include <stdbool.h>
#include <stdint.h>

#define ACTOR_NODE UINT64_MAX /* as 'user': a node acts for itself, with all rights */

/* All zeros: a client without a login. It has all rights until there is a user, and then none. */
struct actor {
    uint64_t user;
    uint64_t token; /* with which the user logged in; 0: a password */
    /* The request is a definition that a write of line protocol needs. INSERT then allows creating
     * a table and changing its columns and tags. */
    bool for_lines;
};

#endif
