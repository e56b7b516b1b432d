/* SPDX-License-Identifier: Apache-2.0 */
/* The body of an ACCESS command: changes of users, grants and tokens.
 *
 *   body:    change | change | ...
 *   change:  operation u8 | flags u8 | actor's user varint | actor's token varint | user blob
 *            | verifier as text blob | rights varint | database blob | table blob
 *            | token name blob | hash blob | time varint
 *            and for a limit: | number varint | name blob | value blob | sets u8
 *   flags:   1 admin, 2 lenient
 *
 * The hash is that of a new token. When a user is created, it is a random seed for the mock
 * verifiers. No body holds a password or a token.
 *
 * The body names its actor, so its rights are checked once more when it is applied. An admin may
 * make every change. Other users may change their own password, tokens and defaults, if they have
 * logged in with their password. */
#ifndef TIDEMARK_TSDB_ACCESS_ACCESS_CHANGE_H
#define TIDEMARK_TSDB_ACCESS_ACCESS_CHANGE_H

#include "tsdb/access/access.h"

struct catalog;

enum access_operation {
    /* Uses verifier, admin and lenient. The first user is always an admin. */
    ACCESS_CREATE_USER = 1,
    ACCESS_SET_PASSWORD = 2, /* uses verifier */
    ACCESS_DROP_USER = 3,    /* uses lenient. Also drops the user's grants and tokens */
    ACCESS_GRANT = 4,        /* uses rights, database and table */
    /* Uses rights, database and table. Revoking on a database also revokes on its tables. */
    ACCESS_REVOKE = 5,
    ACCESS_GRANT_ADMIN = 6,
    ACCESS_REVOKE_ADMIN = 7,
    ACCESS_CREATE_TOKEN = 8, /* uses token, hash and time_ms */
    ACCESS_DROP_TOKEN = 9,   /* uses token and lenient */
    ACCESS_FIRST_ADMIN = 10, /* uses verifier. Creates the user only if there are no users yet */
    ACCESS_RESET_ADMIN =
        11, /* uses verifier. Creates the user or sets its password, and makes it an admin */
    ACCESS_GRANT_BACKUP = 12, /* granting and revoking "backup" need cluster version 4 */
    ACCESS_REVOKE_BACKUP = 13,
    /* Operations on limits (access_limits.h). They need cluster version 4. */
    ACCESS_SET_LOGIN = 16,        /* number: 1 if the user may log in */
    ACCESS_SET_CONNECTIONS = 17,  /* number: the connection limit plus 1, or 0 for no limit */
    ACCESS_SET_EXPIRY = 18,       /* uses time_ms */
    ACCESS_SET_TOKEN_EXPIRY = 19, /* uses token and time_ms */
    /* For the next two operations, an empty user means the whole cluster. If 'sets' is false they
     * remove the named entry, or all entries if the name is empty. */
    ACCESS_SET_DEFAULT = 20, /* uses database, name, value and sets */
    ACCESS_SET_CAP = 21,     /* uses name, value, number and sets */
    ACCESS_OPERATION_END
};

/* Every operation takes 'actor' and 'user'. All bytes are borrowed. */
struct access_change {
    enum access_operation operation;
    struct actor actor;
    struct bytes user;
    struct scram_verifier verifier;
    bool admin;
    bool lenient; /* IF NOT EXISTS, or IF EXISTS */
    unsigned rights;
    struct bytes database;
    struct bytes table; /* empty: the whole database */
    struct bytes token; /* the token's name, not its secret */
    struct secret_hash hash;
    uint64_t time_ms; /* since 1970 */
    uint64_t number;
    struct bytes name, value;
    bool sets;
};

/* Appends a change to a body. The changes of one body take effect in order, all or none. */
void access_change_put(struct buf *body, const struct access_change *change);
/* Reads the next change of a command body. ERR_INVALID: it is malformed. */
MUST_CHECK enum err_code access_change_next(struct cursor *body, struct access_change *out,
                                            struct err *e);
/* For logs, without secrets: "grant SELECT on plant.power to ann". */
void access_change_describe(const struct access_change *change, struct buf *text);

/* ERR_PERMISSION: 'actor' may not make the change. */
MUST_CHECK enum err_code access_change_check(const struct access *a, struct actor actor,
                                             const struct access_change *change, struct err *e);
/* ERR_STATE: the change would make an admin who has no password, and who could be left as the last
 * admin. A GRANT_ADMIN may hold the verifier that an earlier change of its body sets. Only the
 * proposer checks this, because applying a body must give the same state in every release. */
MUST_CHECK enum err_code access_change_check_new_admin(const struct access *a,
                                                       const struct access_change *change,
                                                       struct err *e);
/* Applies all changes of a command body and returns the new state in *out. The caller owns one
 * reference. Fails with ERR_PERMISSION, ERR_INVALID, ERR_EXISTS, ERR_NOT_FOUND, ERR_RANGE (a limit
 * is exceeded) or ERR_STATE (no admin would be left). */
MUST_CHECK enum err_code access_change_apply(const struct access *a, const struct catalog *catalog,
                                             struct bytes body, struct access **out, struct err *e);
/* Returns a copy of 'a' without the grants and defaults of objects that are not in 'catalog'. The
 * caller owns it. Returns NULL if there is nothing to remove. */
struct access *access_without_dropped(const struct access *a, const struct catalog *catalog);
/* Returns a copy of 'a' in which the grants on a table use its new name. The caller owns it. No
 * existing grant may refer to 'new_name'. */
struct access *access_with_renamed(const struct access *a, const char *database, const char *table,
                                   const char *new_name);

#endif
