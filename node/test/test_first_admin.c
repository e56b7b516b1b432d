/* SPDX-License-Identifier: Apache-2.0 */
#include "node/access/first_admin.h"
#include "node/test/solo_users.h"

static void start_with(struct solo *s, const char *password, bool reset)
{
    struct scram_verifier verifier;
    REQUIRE_OK(scram_verifier_make(bytes_str(password), &verifier, NULL));
    struct first_admin *f = first_admin_open(NULL, &verifier, reset);
    first_admin_propose(f, s->member);
    solo_run(s, 0);
    first_admin_close(f, s->member);
}

static bool admin_has(struct solo *s, const char *password)
{
    struct access *a = member_access(s->member);
    const struct access_user *u = access_find_user(a, bytes_str("admin"));
    bool has = u != NULL && u->admin && scram_verifier_accepts(&u->verifier, bytes_str(password));
    access_unref(a);
    return has;
}

TEST(first_admin, only_a_reset_changes_a_cluster_that_has_users)
{
    struct solo s;
    solo_open_without_users(&s);
    start_with(&s, "first", false);
    start_with(&s, "second", false);
    EXPECT(admin_has(&s, "first"));
    start_with(&s, "third", true);
    EXPECT(admin_has(&s, "third"));
    solo_close(&s);
}
