/* SPDX-License-Identifier: Apache-2.0 */
#include "node/access/login_checker.h"

#include <stdio.h>

#include "node/test/solo_users.h"

struct fixture {
    struct solo solo;
    struct login_throttle *throttle;
    struct login_checker *checker;
    struct guard_request request; /* the last one */
    struct guard_pass pass;
    uint64_t login;
    enum guard_verdict verdict;
    struct err why;
};

static void ask_again(void *context)
{
    struct fixture *f = context;
    if (f->verdict == GUARD_WAIT) {
        struct access *a = member_access(f->solo.member);
        f->verdict = login_checker_ask(f->checker, a, &f->request, &f->why);
        access_unref(a);
    }
}

static enum guard_verdict ask(struct fixture *f, const char *user, const char *password)
{
    f->request.user = user;
    f->request.password = password;
    f->verdict = GUARD_WAIT;
    ask_again(f);
    return f->verdict;
}

static enum guard_verdict finish(struct fixture *f, const char *user, const char *password)
{
    EXPECT_INT(ask(f, user, password), GUARD_WAIT);
    solo_run(&f->solo, 0);
    return f->verdict;
}

static void pass_time(struct fixture *f, uint64_t ms)
{
    solo_run(&f->solo, ms);
    login_checker_tick(f->checker);
    solo_run(&f->solo, 0);
}

static void fixture_open(struct fixture *f)
{
    *f = (struct fixture){.request = {.peer = "10.0.0.1:1", .login = &f->login, .pass = &f->pass}};
    solo_open_with_users(&f->solo);
    struct io *io = fake_disk_io(f->solo.disk);
    f->throttle = login_throttle_open(io, NULL);
    f->checker = login_checker_open(
        &(struct login_checker_options){io, f->solo.member, f->throttle, ask_again, f});
}

static void fixture_close(struct fixture *f)
{
    login_checker_close(f->checker);
    login_throttle_close(f->throttle);
    solo_close(&f->solo);
}

TEST(login_checker, a_password_is_hashed_once_for_an_address_until_it_changes)
{
    struct fixture f;
    fixture_open(&f);
    EXPECT_INT(finish(&f, "ann", "ann-pw"), GUARD_ADMIT);
    EXPECT_UINT(f.pass.actor.user, SOLO_ANN);
    f.login = 0;
    EXPECT_INT(ask(&f, "ann", "ann-pw"), GUARD_ADMIT);
    EXPECT(f.login != 0);
    EXPECT_INT(finish(&f, "an", "nann-pw"), GUARD_UNAUTHENTICATED);
    f.request.peer = "10.0.0.2:1";
    EXPECT_INT(finish(&f, "ann", "ann-pw"), GUARD_ADMIT);
    solo_set_user(&f.solo, ACCESS_SET_PASSWORD, "ann", "other");
    EXPECT_INT(finish(&f, "ann", "ann-pw"), GUARD_UNAUTHENTICATED);
    fixture_close(&f);
}

TEST(login_checker, a_token_needs_no_wait_until_it_is_revoked)
{
    struct fixture f;
    fixture_open(&f);
    char token[SECRET_TOKEN_SIZE];
    struct access_change change = {.operation = ACCESS_CREATE_TOKEN,
                                   .user = bytes_str("ann"),
                                   .token = bytes_str("agent"),
                                   .hash = secret_new_token(token)};
    solo_change_access(&f.solo, change);
    EXPECT_INT(ask(&f, "anything", token), GUARD_ADMIT);
    EXPECT_UINT(f.pass.actor.user, SOLO_ANN);
    EXPECT(f.pass.actor.token != 0);
    change.operation = ACCESS_DROP_TOKEN;
    solo_change_access(&f.solo, change);
    EXPECT_INT(finish(&f, NULL, token), GUARD_UNAUTHENTICATED);
    fixture_close(&f);
}

TEST(login_checker, failures_look_alike_and_delay_the_next_check)
{
    struct fixture f;
    fixture_open(&f);
    for (unsigned i = 0; i <= LOGIN_FAILURES_FREE; i++) {
        EXPECT_INT(finish(&f, i % 2 == 0 ? "ann" : "nobody", "wrong"), GUARD_UNAUTHENTICATED);
        EXPECT_STR(f.why.text, "login failed: wrong user, password or token");
    }
    EXPECT_INT(finish(&f, "ann", "ann-pw"), GUARD_WAIT);
    pass_time(&f, LOGIN_PENALTY_MS_MIN + 50);
    EXPECT_INT(f.verdict, GUARD_ADMIT);
    fixture_close(&f);
}

TEST(login_checker, a_flood_cannot_use_the_cache_and_spares_connections_that_have_logged_in)
{
    struct fixture f;
    fixture_open(&f);
    EXPECT_INT(finish(&f, "ann", "ann-pw"), GUARD_ADMIT);
    uint64_t login = f.login;
    for (unsigned i = 0; i < 30; i++) {
        login_throttle_failed(f.throttle, f.request.peer, "sql", NULL);
    }
    char guess[16];
    for (unsigned i = 0; i < LOGIN_ATTEMPTS_OF_ADDRESS; i++) {
        (void)snprintf(guess, sizeof guess, "guess %u", i);
        EXPECT_INT(ask(&f, "ann", guess), GUARD_WAIT);
    }
    f.login = 0;
    EXPECT_INT(ask(&f, "ann", "one more"), GUARD_THROTTLED);
    EXPECT_INT(ask(&f, "ann", "ann-pw"), GUARD_THROTTLED);
    f.pass.batch = true;
    EXPECT_INT(ask(&f, "ann", "ann-pw"), GUARD_UNAVAILABLE);
    f.pass.batch = false;
    f.login = login;
    EXPECT_INT(ask(&f, "ann", "ann-pw"), GUARD_ADMIT);
    EXPECT_INT(ask(&f, "ann", guess), GUARD_WAIT);
    pass_time(&f, LOGIN_WAIT_MS_MAX + 50);
    EXPECT_INT(f.verdict, GUARD_THROTTLED);
    EXPECT_UINT(login_throttle_failure_count(f.throttle), 30);
    fixture_close(&f);
}

TEST(login_checker, a_batch_that_waits_too_long_is_told_to_retry)
{
    struct fixture f;
    fixture_open(&f);
    f.pass.batch = true;
    EXPECT_INT(finish(&f, "ann", "wrong"), GUARD_UNAUTHENTICATED);
    for (unsigned i = 0; i < 30; i++) {
        login_throttle_failed(f.throttle, f.request.peer, "sql", NULL);
    }
    EXPECT_INT(finish(&f, "ann", "ann-pw"), GUARD_WAIT);
    pass_time(&f, LOGIN_WAIT_MS_MAX + 50);
    EXPECT_INT(f.verdict, GUARD_UNAVAILABLE);
    fixture_close(&f);
}
