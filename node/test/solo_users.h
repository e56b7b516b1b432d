/* SPDX-License-Identifier: Apache-2.0 */
/* A node alone (solo.h) with the table t.kv, the admin "root" and the user "ann". */
#ifndef TIDEMARK_NODE_TEST_SOLO_USERS_H
#define TIDEMARK_NODE_TEST_SOLO_USERS_H

#include "node/test/solo.h"
#include "testkit/test.h"
#include "tsdb/access/access_change.h"

enum { SOLO_ROOT = 1, SOLO_ANN = 2 };

/* The change is made by the node itself. */
static inline void solo_change_access(struct solo *s, struct access_change change)
{
    struct buf body = {0};
    struct solo_ask ask;
    struct member_request *r = solo_request(&ask);
    change.actor.user = ACTOR_NODE;
    r->actor = change.actor;
    access_change_put(&body, &change);
    member_propose(s->member, &(struct command){.kind = COMMAND_ACCESS, .body = buf_bytes(&body)},
                   r);
    solo_run(s, 0);
    buf_deinit(&body);
    REQUIRE(ask.answered);
    REQUIRE_OK(ask.reply.code);
}

static inline void solo_set_user(struct solo *s, enum access_operation operation, const char *user,
                                 const char *password)
{
    struct access_change change = {.operation = operation, .user = bytes_str(user)};
    REQUIRE_OK(scram_verifier_make(bytes_str(password), &change.verifier, NULL));
    solo_change_access(s, change);
}

/* To ann, in the database t. */
static inline void solo_grant(struct solo *s, unsigned rights, const char *table)
{
    solo_change_access(s, (struct access_change){.operation = ACCESS_GRANT,
                                                 .user = bytes_str("ann"),
                                                 .rights = rights,
                                                 .database = bytes_str("t"),
                                                 .table = bytes_str(table)});
}

static inline void solo_open_without_users(struct solo *s)
{
    solo_open(s, (struct solo_options){.wal_level = 2});
    solo_run(s, 100);
    REQUIRE_OK(solo_make_table(s));
}

/* Their passwords are "root-pw" and "ann-pw". */
static inline void solo_open_with_users(struct solo *s)
{
    solo_open_without_users(s);
    solo_set_user(s, ACCESS_CREATE_USER, "root", "root-pw");
    solo_set_user(s, ACCESS_CREATE_USER, "ann", "ann-pw");
}

#endif
