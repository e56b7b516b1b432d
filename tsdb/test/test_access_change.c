/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/access/access_change.h"

#include "tsdb/test/fixture_access.h"

TEST(access_change, users_need_cluster_version_2)
{
    struct fixture f = fixture_open(true);
    EXPECT_ERR(change_user(&f, (struct actor){0}, ACCESS_CREATE_USER, "root"), ERR_STATE);
    fixture_close(&f);
}

TEST(access_change, only_an_admin_changes_other_users)
{
    struct fixture f = fixture_open_access();
    EXPECT_ERR(change_user(&f, (struct actor){0}, ACCESS_CREATE_USER, "eve"), ERR_PERMISSION);
    EXPECT_ERR(change_user(&f, ANN, ACCESS_GRANT_ADMIN, "ann"), ERR_PERMISSION);
    EXPECT_ERR(change_user(&f, ANN, ACCESS_RESET_ADMIN, "ann"), ERR_PERMISSION);
    EXPECT_ERR(change_user(&f, ANN, ACCESS_SET_PASSWORD, "root"), ERR_PERMISSION);
    EXPECT_OK(change_user(&f, ANN, ACCESS_SET_PASSWORD, "ann"));
    EXPECT_OK(change_token(&f, ANN, ACCESS_CREATE_TOKEN, "t"));
    struct actor with_token = {.user = ANN.user, .token = 3};
    EXPECT_ERR(change_token(&f, with_token, ACCESS_CREATE_TOKEN, "u"), ERR_PERMISSION);
    EXPECT_ERR(change_user(&f, ROOT, ACCESS_CREATE_USER, "ann"), ERR_EXISTS);
    EXPECT_ERR(change_user(&f, ROOT, ACCESS_CREATE_USER, "a:b"), ERR_INVALID);
    EXPECT_ERR(change_user(&f, ROOT, ACCESS_DROP_USER, "eve"), ERR_NOT_FOUND);
    EXPECT_OK(change_user(&f, (struct actor){.user = ACTOR_NODE}, ACCESS_FIRST_ADMIN, "eve"));
    EXPECT_ERR(change_user(&f, ROOT, ACCESS_DROP_USER, "eve"), ERR_NOT_FOUND);
    fixture_close(&f);
}

TEST(access_change, the_last_admin_stays)
{
    struct fixture f = fixture_open_access();
    EXPECT_ERR(change_user(&f, ROOT, ACCESS_DROP_USER, "root"), ERR_STATE);
    EXPECT_ERR(change_user(&f, ROOT, ACCESS_REVOKE_ADMIN, "root"), ERR_STATE);
    EXPECT_OK(change_user(&f, ROOT, ACCESS_GRANT_ADMIN, "ann"));
    EXPECT_OK(change_user(&f, ROOT, ACCESS_DROP_USER, "root"));
    EXPECT_ERR(change_user(&f, ANN, ACCESS_DROP_USER, "ann"), ERR_STATE);
    fixture_close(&f);
}

TEST(access_change, a_revocation_leaves_no_such_right_behind)
{
    struct fixture f = fixture_open_access();
    EXPECT_OK(change_rights(&f, ACCESS_GRANT, ACCESS_ALL, "m"));
    EXPECT_OK(change_rights(&f, ACCESS_GRANT, ACCESS_SELECT, ""));
    EXPECT_ERR(change_rights(&f, ACCESS_REVOKE, ACCESS_SELECT, "m"), ERR_STATE);
    EXPECT_UINT(rights_on(&f, ANN, "m"), ACCESS_ALL);
    EXPECT_OK(change_rights(&f, ACCESS_REVOKE, ACCESS_SELECT, ""));
    EXPECT_UINT(rights_on(&f, ANN, "m"), ACCESS_INSERT | ACCESS_UPDATE | ACCESS_DELETE);
    EXPECT_ERR(change_rights(&f, ACCESS_GRANT, ACCESS_SELECT, "missing"), ERR_NOT_FOUND);
    fixture_close(&f);
}

TEST(access_change, a_grant_ends_with_its_table)
{
    struct fixture f = fixture_open_access();
    EXPECT_OK(change_rights(&f, ACCESS_GRANT, ACCESS_ALL, "m"));
    EXPECT_OK(change_rights(&f, ACCESS_GRANT, ACCESS_ALL, "n"));
    EXPECT_OK(apply_body(&f, COMMAND_DROP_TABLE, bytes_str("\n\001d\022\001m")));
    EXPECT_OK(create_table(&f, "m"));
    EXPECT_OK(checkpoint(&f, NULL));
    tsdb_close(f.db);
    REQUIRE_OK(open_at(&f, f.index));
    EXPECT_UINT(rights_on(&f, ANN, "m"), 0);
    EXPECT_UINT(rights_on(&f, ANN, "n"), ACCESS_ALL);
    fixture_close(&f);
}
