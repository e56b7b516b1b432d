/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/client/credentials.h"
#include "testkit/test.h"

static void expect_header(struct credentials_source source, const char *header)
{
    struct credentials c;
    struct err e;
    REQUIRE_OK(credentials_load(&source, &c, &e));
    EXPECT_STR(c.authorization, header);
}

static void expect_refused(struct credentials_source source, const char *why)
{
    struct credentials c;
    struct err e;
    REQUIRE_ERR(credentials_load(&source, &c, &e), ERR_INVALID);
    EXPECT_CONTAINS(e.text, why);
}

TEST(credentials, become_the_value_of_a_header)
{
    expect_header((struct credentials_source){0}, "");
    expect_header((struct credentials_source){.user = "ann", .password = "a:b"},
                  "Basic YW5uOmE6Yg==");
    expect_header((struct credentials_source){.token = " tmk_12 \n"}, "Bearer tmk_12");
}

TEST(credentials, parts_that_do_not_fit_are_refused)
{
    expect_refused((struct credentials_source){.user = "ann"}, "--password-file");
    expect_refused((struct credentials_source){.password = "x"}, "without --user");
    expect_refused((struct credentials_source){.user = "a:b", .password = "x"}, "no colon");
    expect_refused((struct credentials_source){.password = "x", .token = "y"}, "one of them");
    expect_refused((struct credentials_source){.token = "Bearer tmk_12"}, "one word");
    expect_refused((struct credentials_source){.token_file = "/dev/null"}, "it is empty");
}
