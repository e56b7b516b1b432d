/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/access/access_limits.h"

#include "tsdb/access/access_state.h"
#include "tsdb/test/fixture_access.h"

static struct fixture fixture_open_limits(void)
{
    struct fixture f = fixture_open_access();
    REQUIRE_OK(raise_cluster_version(&f, 4));
    return f;
}

static enum err_code set_number(struct fixture *f, struct actor actor,
                                enum access_operation operation, const char *user, uint64_t number)
{
    return apply_change(f, (struct access_change){.operation = operation,
                                                  .actor = actor,
                                                  .user = bytes_str(user),
                                                  .token = bytes_str("t"),
                                                  .time_ms = number,
                                                  .number = number});
}

/* The value also gives the number of a cap. */
static enum err_code set_entry(struct fixture *f, struct actor actor,
                               enum access_operation operation, const char *user, const char *name,
                               const char *value)
{
    return apply_change(f, (struct access_change){.operation = operation,
                                                  .actor = actor,
                                                  .user = bytes_str(user),
                                                  .name = bytes_str(name),
                                                  .value = bytes_str(value != NULL ? value : ""),
                                                  .number = value != NULL ? strlen(value) : 0,
                                                  .sets = value != NULL});
}

static uint64_t running_cap(struct fixture *f, struct actor actor)
{
    struct access *a = tsdb_access(f->db);
    uint64_t cap = access_cap(a, actor, ACCESS_CAP_RUNNING);
    access_unref(a);
    return cap;
}

static enum err_code log_in(struct fixture *f, struct actor actor, int64_t now_ms)
{
    struct access *a = tsdb_access(f->db);
    enum err_code code = access_check_login(a, actor, now_ms * 1000, NULL);
    access_unref(a);
    return code;
}

TEST(access_limits, an_older_cluster_refuses_them_as_its_release_does)
{
    struct fixture f = fixture_open_access();
    EXPECT_ERR(set_number(&f, ROOT, ACCESS_SET_LOGIN, "ann", 0), ERR_INVALID);
    EXPECT_ERR(set_number(&f, ANN, ACCESS_SET_LOGIN, "root", 0), ERR_INVALID);
    fixture_close(&f);
}

TEST(access_limits, one_admin_can_always_log_in)
{
    struct fixture f = fixture_open_limits();
    EXPECT_ERR(set_number(&f, ROOT, ACCESS_SET_LOGIN, "root", 0), ERR_STATE);
    EXPECT_ERR(set_number(&f, ROOT, ACCESS_SET_EXPIRY, "root", UINT64_MAX), ERR_STATE);
    EXPECT_OK(change_user(&f, ROOT, ACCESS_GRANT_ADMIN, "ann"));
    EXPECT_OK(set_number(&f, ROOT, ACCESS_SET_LOGIN, "root", 0));
    EXPECT_ERR(change_user(&f, ANN, ACCESS_DROP_USER, "ann"), ERR_STATE);
    EXPECT_ERR(change_user(&f, ANN, ACCESS_REVOKE_ADMIN, "ann"), ERR_STATE);
    EXPECT_ERR(log_in(&f, ROOT, 1), ERR_PERMISSION);
    EXPECT_OK(change_user(&f, (struct actor){.user = ACTOR_NODE}, ACCESS_RESET_ADMIN, "root"));
    EXPECT_OK(log_in(&f, ROOT, 1));
    fixture_close(&f);
}

TEST(access_limits, a_token_expires_by_itself_and_with_its_user)
{
    struct fixture f = fixture_open_limits();
    struct actor with_token = {.user = ANN.user, .token = 3};
    EXPECT_OK(change_token(&f, ANN, ACCESS_CREATE_TOKEN, "t"));
    EXPECT_OK(set_number(&f, ANN, ACCESS_SET_TOKEN_EXPIRY, "ann", 200));
    EXPECT_ERR(set_number(&f, with_token, ACCESS_SET_TOKEN_EXPIRY, "ann", 0), ERR_PERMISSION);
    EXPECT_OK(log_in(&f, with_token, 199));
    EXPECT_ERR(log_in(&f, with_token, 200), ERR_PERMISSION);
    EXPECT_OK(log_in(&f, ANN, 200));
    EXPECT_OK(set_number(&f, ROOT, ACCESS_SET_EXPIRY, "ann", 100));
    EXPECT_ERR(set_number(&f, ANN, ACCESS_SET_EXPIRY, "ann", 0), ERR_PERMISSION);
    EXPECT_ERR(log_in(&f, with_token, 100), ERR_PERMISSION);
    fixture_close(&f);
}

TEST(access_limits, a_user_cannot_change_its_caps)
{
    static const char name[] = "max_running_statements";
    struct fixture f = fixture_open_limits();
    EXPECT_OK(set_entry(&f, ROOT, ACCESS_SET_CAP, "ann", name, "12"));
    EXPECT_OK(set_entry(&f, ROOT, ACCESS_SET_CAP, "", name, "12345"));
    EXPECT_ERR(set_entry(&f, ANN, ACCESS_SET_CAP, "ann", name, NULL), ERR_PERMISSION);
    EXPECT_ERR(set_entry(&f, ANN, ACCESS_SET_DEFAULT, "ann", "MAX_running_statements", "123"),
               ERR_INVALID);
    EXPECT_ERR(set_entry(&f, ANN, ACCESS_SET_DEFAULT, "", "work_mem", "1"), ERR_PERMISSION);
    EXPECT_OK(set_entry(&f, ANN, ACCESS_SET_DEFAULT, "ann", "", NULL));
    EXPECT_UINT(running_cap(&f, ANN), 2);
    EXPECT_UINT(running_cap(&f, ROOT), 0);
    EXPECT_OK(set_entry(&f, ROOT, ACCESS_SET_CAP, "ann", "", NULL));
    EXPECT_UINT(running_cap(&f, ANN), 5);
    fixture_close(&f);
}

TEST(access_limits, a_user_with_all_its_defaults_can_still_be_capped)
{
    struct fixture f = fixture_open_limits();
    for (unsigned i = 0; i < ACCESS_OWN_DEFAULTS_MAX; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "app.n%u", i);
        EXPECT_OK(set_entry(&f, ANN, ACCESS_SET_DEFAULT, "ann", name, "1"));
    }
    EXPECT_ERR(set_entry(&f, ANN, ACCESS_SET_DEFAULT, "ann", "app.more", "1"), ERR_RANGE);
    EXPECT_OK(set_entry(&f, ANN, ACCESS_SET_DEFAULT, "ann", "APP.N1", "2"));
    EXPECT_OK(set_entry(&f, ROOT, ACCESS_SET_CAP, "ann", "max_running_statements", "1"));
    EXPECT_OK(change_user(&f, ROOT, ACCESS_DROP_USER, "ann"));
    struct access *a = tsdb_access(f.db);
    EXPECT_UINT(a->default_count, 0);
    access_unref(a);
    fixture_close(&f);
}
