/* SPDX-License-Identifier: Apache-2.0 */
#include "node/access/login_secret.h"
#include "testkit/test.h"

static void expect_read(struct guard_request r, const char *user, const char *secret)
{
    struct login_secret s;
    struct err e;
    EXPECT_OK(login_secret_read(&r, &s, &e));
    EXPECT(bytes_equal(s.user, bytes_str(user)));
    EXPECT(bytes_equal(s.secret, bytes_str(secret)));
    login_secret_deinit(&s);
}

static void expect_error(const char *header, enum err_code code)
{
    struct login_secret s;
    struct err e;
    EXPECT_ERR(login_secret_read(&(struct guard_request){.authorization = header}, &s, &e), code);
    login_secret_deinit(&s);
}

TEST(login_secret, reads_what_clients_send)
{
    expect_read((struct guard_request){.authorization = "Basic YW5uOmE6Yg=="}, "ann", "a:b");
    expect_read((struct guard_request){.authorization = "basic  YW5uOmE6Yg=="}, "ann", "a:b");
    expect_read((struct guard_request){.authorization = "Token ann:a b"}, "ann", "a b");
    expect_read((struct guard_request){.authorization = "Token tmk_1"}, "", "tmk_1");
    expect_read((struct guard_request){.authorization = "Bearer tmk_1"}, "", "tmk_1");
    expect_read((struct guard_request){.password = "tmk_1"}, "", "tmk_1");
    expect_read((struct guard_request){.authorization = "Token x", .user = "u", .password = "p"},
                "u", "p");
    expect_read((struct guard_request){.authorization = "Token x", .user = "", .password = ""}, "",
                "x");
}

TEST(login_secret, tells_missing_credentials_from_malformed_ones)
{
    char long_token[2 * LOGIN_SECRET_SIZE_MAX] = "Token ";
    memset(long_token + strlen(long_token), 'x', LOGIN_SECRET_SIZE_MAX + 1);
    expect_error(NULL, ERR_NOT_FOUND);
    expect_error("Token", ERR_NOT_FOUND);
    expect_error("Basic Og==", ERR_NOT_FOUND);
    expect_error("Basic", ERR_INVALID);
    expect_error("Basic YW5u", ERR_INVALID);
    expect_error("Basic ann:pw", ERR_INVALID);
    expect_error("Digest x", ERR_INVALID);
    expect_error(long_token, ERR_INVALID);
}
