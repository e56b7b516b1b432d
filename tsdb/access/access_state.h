/* SPDX-License-Identifier: Apache-2.0 */
/* The definition and encoding of struct access, for the code that builds a new state.
 *
 *   encoded:  next id varint | seed[32]
 *             | users varint | (id varint, roles u8, name str, verifier as text blob) ...
 *             | grants varint | (user varint, rights varint, database str, table str) ...
 *             | tokens varint | (id varint, user varint, time varint, hash[32], name str) ...
 *
 * The roles are 1 for admin and 2 for backup. A state without users encodes to nothing. */
#ifndef TIDEMARK_TSDB_ACCESS_ACCESS_STATE_H
#define TIDEMARK_TSDB_ACCESS_ACCESS_STATE_H

#include <stdatomic.h>

#include "tsdb/access/access_limits.h"

/* The grants of 'parent' also hold in 'database' (tsdb/catalog/policy_links.h). */
struct access_link {
    char database[LIMIT_SCHEMA_NAME_SIZE_MAX + 1];
    char parent[LIMIT_SCHEMA_NAME_SIZE_MAX + 1];
};

struct access {
    atomic_uint references;
    uint64_t id_next;        /* next id for a user or token */
    struct secret_hash seed; /* seeds the mock SCRAM verifiers of unknown users */
    struct access_user *users;
    struct access_grant *grants;
    struct access_token *tokens;
    size_t user_count;
    size_t grant_count;
    size_t token_count;
    struct access_default *defaults; /* in the order in which they were first set */
    size_t default_count;
    uint64_t cluster_defaults_hash;
    struct access_link *links; /* by database; derived from the catalog, and not encoded */
    size_t link_count;
};

/* A copy that the caller owns, and may change until it shares it. */
struct access *access_copy(const struct access *a);
struct catalog;
/* Returns 'a' updated with the catalog's database links. Takes over the reference to 'a'. The
 * caller owns the result. */
struct access *access_follow_links(struct access *a, const struct catalog *catalog);
/* Returns the position of the first grant that does not sort before (user, database, table). */
size_t access_grant_place(const struct access *a, uint64_t user, struct bytes database,
                          struct bytes table);
/* Whether there is a grant at 'place', of that user and in that database. */
bool access_grant_is_in(const struct access *a, size_t place, uint64_t user, struct bytes database);
/* Validates a name, or returns ERR_INVALID. 'what' is "user" or "token", for the message. */
MUST_CHECK enum err_code access_check_name(struct bytes name, const char *what, struct err *e);

void access_encode(const struct access *a, struct buf *out);
/* The caller owns the result. Marks the cursor as bad if the bytes are no valid state. */
struct access *access_decode(struct cursor *in);

/* --- access_limits.c. The first two change a state that nobody shares yet. --- */

struct access_change;

/* Applies an operation on limits (ACCESS_SET_LOGIN or later). 'user' is NULL for the whole
 * cluster. */
MUST_CHECK enum err_code access_limits_apply(struct access *a, struct access_user *user,
                                             const struct access_change *change, struct err *e);
/* Updates the derived limits after all changes of a command body were applied. ERR_STATE: every
 * admin's login would be disabled or have an expiry. */
MUST_CHECK enum err_code access_limits_settle(struct access *a, struct err *e);

/* The limits are stored apart from the rest, and encode to nothing if there are none.
 *
 *   logins varint | (user varint, off u8, 1 + connections or 0 varint, time varint) ...
 *   | tokens varint | (token varint, time varint) ...
 *   | defaults varint | (user varint, database str, name str, value str, number varint) ... */
void access_limits_encode(const struct access *a, struct buf *out);
/* Returns a copy of 'a' with the decoded limits. The caller owns it. Marks the cursor as bad if the
 * limits are invalid. */
struct access *access_limits_decode(const struct access *a, struct cursor *in);

#endif
