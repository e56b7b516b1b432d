/* SPDX-License-Identifier: Apache-2.0 */
/* Limits on logins, defaults of session settings, and caps: replicated state of cluster version 4.
 * It is part of struct access, and all results are borrowed from that. Any thread.
 *
 * A default belongs to the whole cluster, to a user, or to a user in one database. Only SQL knows
 * what it means. A cap is a default that only an admin sets and no session can change. That of a
 * user replaces that of the cluster. Neither caps nor a limit on connections bind an admin.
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
    uint64_t number; /* of a cap; 0: no limit */
};

/* With the caps, in the order in which they were first set. */
const struct access_default *access_defaults(const struct access *a, size_t *count);
/* It changes with the defaults of the whole cluster. 0: there are none. */
uint64_t access_cluster_defaults_hash(const struct access *a);

const char *access_cap_name(enum access_cap cap);
enum access_cap access_cap_named(struct bytes name); /* in any case; ACCESS_CAP_COUNT: none */
/* 0: the actor has no such cap. 'a' may be NULL here and in the next. */
uint64_t access_cap(const struct access *a, struct actor actor, enum access_cap cap);
/* The entry that caps the actor, or NULL. */
const struct access_default *access_cap_entry(const struct access *a, struct actor actor,
                                              enum access_cap cap);

/* After a correct password or token. ERR_PERMISSION: the login is turned off, or has expired. */
MUST_CHECK enum err_code access_check_login(const struct access *a, struct actor actor,
                                            int64_t now_us, struct err *e);

/* The start of access_change_describe(). It leaves out values, which may be secret. */
void access_limits_describe(const struct access_change *change, struct buf *text);

#endif
