/* SPDX-License-Identifier: Apache-2.0 */
/* Limits on logins, defaults of session settings, and caps: replicated state of cluster version 4.
 * It is part of struct access, and all results are borrowed from that. Any thread.
 *
 * A default belongs to the whole cluster, to a user, or to a user in one database. Only SQL knows
 * what it means. A cap is a default that only an admin sets and no session can change. A user's cap
 * overrides the cluster's cap. Neither caps nor a limit on connections bind an admin.
 *
 * One admin can always log in: it has neither NOLOGIN nor an expiry. */
#ifndef TIDEMARK_TSDB_ACCESS_ACCESS_LIMITS_H
#define TIDEMARK_TSDB_ACCESS_ACCESS_LIMITS_H

#include "tsdb/access/access.h"

struct access_change;

enum { ACCESS_DEFAULTS_MAX = 8192, ACCESS_OWN_DEFAULTS_MAX = 64, ACCESS_VALUE_SIZE_MAX = 255 };

struct access_default {
    uint64_t user;                                 /* 0: the whole cluster */
    char database[LIMIT_SCHEMA_NAME_SIZE_MAX + 1]; /* empty: any */
    char name[LIMIT_NAME_SIZE_MAX + 1];
    char value[ACCESS_VALUE_SIZE_MAX + 1];
    uint64_t number; /* numeric value of a cap; 0: no limit */
};

/* Returns all defaults, including caps, in the order in which they were first set. */
const struct access_default *access_defaults(const struct access *a, size_t *count);
/* Returns a hash of the cluster-wide defaults, or 0 if there are none. */
uint64_t access_cluster_defaults_hash(const struct access *a);

const char *access_cap_name(enum access_cap cap);
/* Ignores case; returns ACCESS_CAP_COUNT for an unknown name. */
enum access_cap access_cap_named(struct bytes name);
/* Returns the actor's resource limit of this kind, or 0 if it has none. 'a' may be NULL, here and
 * in access_cap_entry(). */
uint64_t access_cap(const struct access *a, struct actor actor, enum access_cap cap);
/* The entry that caps the actor, or NULL. */
const struct access_default *access_cap_entry(const struct access *a, struct actor actor,
                                              enum access_cap cap);

/* Checks the login restrictions after a password or token was accepted. ERR_PERMISSION: the login
 * is disabled or has expired. */
MUST_CHECK enum err_code access_check_login(const struct access *a, struct actor actor,
                                            int64_t now_us, struct err *e);

/* Writes the first part of the text of access_change_describe() for a change of limits. It omits
 * values, which may be secret. */
void access_limits_describe(const struct access_change *change, struct buf *text);

#endif
