/* SPDX-License-Identifier: Apache-2.0 */
/* A tsdb with the tables d.m and d.n, the admin "root" and the user "ann". */
#ifndef TIDEMARK_TSDB_TEST_FIXTURE_ACCESS_H
#define TIDEMARK_TSDB_TEST_FIXTURE_ACCESS_H

#include "testkit/test.h"
#include "tsdb/access/access_change.h"
#include "tsdb/test/fixture.h"

static const struct actor ROOT = {.user = 1};
static const struct actor ANN = {.user = 2};

static inline enum err_code apply_change(struct fixture *f, struct access_change change)
{
    struct secret_hash seed = {{7}};
    change.verifier = scram_verifier_mock(&seed, change.user);
    struct buf body = {0};
    access_change_put(&body, &change);
    enum err_code code = apply_body(f, COMMAND_ACCESS, buf_bytes(&body));
    buf_deinit(&body);
    return code;
}

static inline enum err_code change_user(struct fixture *f, struct actor actor,
                                        enum access_operation operation, const char *user)
{
    return apply_change(
        f, (struct access_change){.operation = operation, .actor = actor, .user = bytes_str(user)});
}

/* Grants or revokes rights of ann in the database d. */
static inline enum err_code change_rights(struct fixture *f, enum access_operation operation,
                                          unsigned rights, const char *table)
{
    return apply_change(f, (struct access_change){.operation = operation,
                                                  .actor = ROOT,
                                                  .user = bytes_str("ann"),
                                                  .rights = rights,
                                                  .database = bytes_str("d"),
                                                  .table = bytes_str(table)});
}

/* A token of ann whose text is its name. */
static inline enum err_code change_token(struct fixture *f, struct actor actor,
                                         enum access_operation operation, const char *name)
{
    return apply_change(f, (struct access_change){.operation = operation,
                                                  .actor = actor,
                                                  .user = bytes_str("ann"),
                                                  .token = bytes_str(name),
                                                  .hash = secret_sha256(bytes_str(name))});
}

static inline unsigned rights_on(struct fixture *f, struct actor actor, const char *table)
{
    struct access *a = tsdb_access(f->db);
    unsigned rights = access_rights(a, actor, bytes_str("d"), bytes_str(table));
    access_unref(a);
    return rights;
}

static inline struct fixture fixture_open_access(void)
{
    struct fixture f = fixture_open(true);
    REQUIRE_OK(raise_cluster_version(&f, 2));
    REQUIRE_OK(create_database(&f, "d"));
    REQUIRE_OK(create_table(&f, "m"));
    REQUIRE_OK(create_table(&f, "n"));
    REQUIRE_OK(change_user(&f, (struct actor){0}, ACCESS_CREATE_USER, "root"));
    REQUIRE_OK(change_user(&f, ROOT, ACCESS_CREATE_USER, "ann"));
    return f;
}

#endif
