/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/access/access.h"

#include "tsdb/test/fixture_access.h"

TEST(access, without_users_everyone_has_all_rights)
{
    struct access *a = access_new();
    EXPECT(access_is_admin(a, (struct actor){0}));
    EXPECT_UINT(access_rights(a, (struct actor){0}, bytes_str("d"), bytes_str("m")), ACCESS_ALL);
    access_unref(a);
}

TEST(access, rights_of_database_and_table_add_up)
{
    struct fixture f = fixture_open_access();
    EXPECT_OK(change_rights(&f, ACCESS_GRANT, ACCESS_INSERT, "m"));
    struct access *a = tsdb_access(f.db);
    EXPECT(access_may_see(a, ANN, bytes_str("d"), bytes_str("")));
    EXPECT(access_may_see(a, ANN, bytes_str("d"), bytes_str("m")));
    EXPECT(!access_may_see(a, ANN, bytes_str("d"), bytes_str("n")));
    EXPECT(!access_may_see(a, ANN, bytes_str("c"), bytes_str("")));
    EXPECT_ERR(access_need(a, ANN, ACCESS_SELECT, bytes_str("d"), bytes_str("m"), &f.err),
               ERR_PERMISSION);
    EXPECT_STR(f.err.text,
               "permission denied for table d.m: user \"ann\" needs the privilege SELECT");
    access_unref(a);
    EXPECT_OK(change_rights(&f, ACCESS_GRANT, ACCESS_SELECT, ""));
    EXPECT_UINT(rights_on(&f, ANN, "m"), ACCESS_SELECT | ACCESS_INSERT);
    EXPECT_UINT(rights_on(&f, ANN, "later"), ACCESS_SELECT);
    EXPECT_UINT(rights_on(&f, ROOT, "m"), ACCESS_ALL);
    EXPECT_UINT(rights_on(&f, (struct actor){0}, "m"), 0);
    fixture_close(&f);
}

TEST(access, a_login_ends_with_its_token_or_user_even_if_the_name_returns)
{
    struct fixture f = fixture_open_access();
    EXPECT_OK(change_rights(&f, ACCESS_GRANT, ACCESS_SELECT, ""));
    EXPECT_OK(change_token(&f, ANN, ACCESS_CREATE_TOKEN, "t"));
    struct access *a = tsdb_access(f.db);
    struct actor actor;
    EXPECT(!access_login_token(a, bytes_str("u"), &actor));
    EXPECT(access_login_token(a, bytes_str("t"), &actor));
    access_unref(a);
    EXPECT_UINT(rights_on(&f, actor, "m"), ACCESS_SELECT);
    EXPECT_OK(change_token(&f, ANN, ACCESS_DROP_TOKEN, "t"));
    EXPECT_OK(change_token(&f, ANN, ACCESS_CREATE_TOKEN, "t"));
    EXPECT_UINT(rights_on(&f, actor, "m"), 0);
    EXPECT_OK(change_user(&f, ROOT, ACCESS_DROP_USER, "ann"));
    EXPECT_OK(change_user(&f, ROOT, ACCESS_RESET_ADMIN, "ann"));
    EXPECT_UINT(rights_on(&f, ANN, "m"), 0);
    fixture_close(&f);
}
