/* SPDX-License-Identifier: Apache-2.0 */
/* Users, their grants and the hashes of their tokens: replicated state of cluster version 2.
 *
 * A struct access is immutable and reference-counted, like the catalog. Any thread. tsdb_access()
 * gives the current one, and access_change.h makes the next one.
 *
 * A cluster without users allows everything to everyone. Once there is a user, there is always an
 * admin, and an admin has all rights. A grant on a database covers all its tables, including later
 * ones. A grant ends when its database or table is dropped. */
#ifndef TIDEMARK_TSDB_ACCESS_ACCESS_H
#define TIDEMARK_TSDB_ACCESS_ACCESS_H

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"
#include "base/scram.h"
#include "proto/actor.h"

/* These limits affect the result of a command, so they must be equal on all nodes. */
enum { ACCESS_USERS_MAX = 1024, ACCESS_GRANTS_MAX = 8192, ACCESS_TOKENS_MAX = 4096 };

enum access_right {
    ACCESS_SELECT = 1,
    ACCESS_INSERT = 2,
    ACCESS_UPDATE = 4,
    ACCESS_DELETE = 8,
    ACCESS_DEFINE = 16, /* create, alter and drop tables; only ALL grants it */
    ACCESS_ALL = 31,
};

/* Restrictions on a user's logins (access_limits.h). All zero means no restriction. */
struct access_login {
    bool is_off;
    bool limits_connections;
    uint32_t connections_max;
    uint64_t valid_until_ms; /* since 1970; 0: for ever */
};

enum access_cap { ACCESS_CAP_TIME_MS, ACCESS_CAP_MEMORY, ACCESS_CAP_RUNNING, ACCESS_CAP_COUNT };

struct access_user {
    uint64_t id;
    bool admin;
    struct access_login login;
    /* Effective resource limits, derived from the stored defaults; 0: no limit. */
    uint64_t caps[ACCESS_CAP_COUNT];
    bool backs_up; /* has the "backup" right (cluster version 4) */
    struct scram_verifier verifier;
    char name[LIMIT_NAME_SIZE_MAX + 1];
};

struct access_grant {
    uint64_t user;
    unsigned rights; /* bit mask of enum access_right; never 0 */
    char database[LIMIT_SCHEMA_NAME_SIZE_MAX + 1];
    char table[LIMIT_SCHEMA_NAME_SIZE_MAX + 1]; /* empty: the whole database */
};

struct access_token {
    uint64_t id;
    uint64_t user;
    uint64_t created_ms;     /* since 1970 */
    uint64_t valid_until_ms; /* since 1970; 0: never expires */
    struct secret_hash hash;
    char name[LIMIT_NAME_SIZE_MAX + 1]; /* unique among the tokens of its user */
};

struct access;

struct access *access_new(void);             /* has no users; the caller owns one reference */
struct access *access_ref(struct access *a); /* NULL is fine */
void access_unref(struct access *a);         /* NULL is fine */

/* --- lookups. All results are borrowed from 'a' --- */

bool access_has_users(const struct access *a);
const struct access_user *access_users(const struct access *a, size_t *count); /* sorted by id */
/* Returns all grants, sorted by user, database and table. */
const struct access_grant *access_grants(const struct access *a, size_t *count);
const struct access_token *access_tokens(const struct access *a, size_t *count); /* sorted by id */
/* NULL if not found. */
const struct access_user *access_find_user(const struct access *a, struct bytes name);
/* NULL if not found. */
const struct access_user *access_user_by_id(const struct access *a, uint64_t id);

/* Appends the names of the rights, such as "SELECT, INSERT" or "ALL". */
void access_put_rights(struct buf *text, unsigned rights);
/* Returns the rights mask for "select", "insert", "update", "delete" or "all", ignoring case.
 * Returns 0 for any other word. */
unsigned access_right_named(struct bytes word);

/* --- logging in --- */

/* Returns the SCRAM verifier of a user, and sets *actor to the identity to use if the password
 * matches. An unknown user gets a mock verifier that is the same on every node, and an actor
 * without a login. */
struct scram_verifier access_verifier(const struct access *a, struct bytes name,
                                      struct actor *actor);
/* False: no user has this token. Fast enough for the event loop. */
bool access_login_token(const struct access *a, struct bytes token, struct actor *actor);

/* --- rights. In all of these an empty 'table' means the database as a whole --- */

/* Returns true if the actor's user and token still exist, or if the cluster has no users. */
bool access_knows(const struct access *a, struct actor actor);
/* Always true if the cluster has no users. */
bool access_is_admin(const struct access *a, struct actor actor);
unsigned access_rights(const struct access *a, struct actor actor, struct bytes database,
                       struct bytes table);
/* Whether listings show the object: the actor has a right on the table, or for a database on the
 * database or any of its tables. */
bool access_may_see(const struct access *a, struct actor actor, struct bytes database,
                    struct bytes table);
/* For logs: the user's name, "(node)", or "(none)". */
const char *access_actor_name(const struct access *a, struct actor actor);

/* These return ERR_PERMISSION with a message for the client. The message is the same whether or
 * not the object exists. */
MUST_CHECK enum err_code access_need_login(const struct access *a, struct actor actor,
                                           struct err *e);
/* 'action' completes "may not ...", as in "change settings". */
MUST_CHECK enum err_code access_need_admin(const struct access *a, struct actor actor,
                                           const char *action, struct err *e);
/* Like access_need_admin(), but the "backup" right also suffices. */
MUST_CHECK enum err_code access_need_backup(const struct access *a, struct actor actor,
                                            const char *action, struct err *e);
/* Requires at least one of 'rights' on the object. The error message names the right with the
 * lowest bit. */
MUST_CHECK enum err_code access_need(const struct access *a, struct actor actor, unsigned rights,
                                     struct bytes database, struct bytes table, struct err *e);

#endif
