/* SPDX-License-Identifier: Apache-2.0 */
#include "io/fast_path_variables.h"

#include <stdlib.h>
#include <string.h>

#include "testkit/test.h"

static void expect_refused_variable(const char *name, const char *value, enum err_code code)
{
    struct err e;
    REQUIRE(setenv(name, value, 1) == 0);
    enum err_code got = fast_path_variables_load(&e);
    REQUIRE(unsetenv(name) == 0);
    REQUIRE_ERR(got, code);
    EXPECT(strstr(e.text, name) != NULL);
    EXPECT(strstr(e.text, value) != NULL);
}

TEST(fast_path_variables, an_error_names_the_variable_and_its_value)
{
    expect_refused_variable("TIDEMARK_TEST_FAST_PATHS_OFF", "day_result", ERR_INVALID);
    expect_refused_variable("TIDEMARK_TEST_FAST_PATHS_USED", "/dev/null/used", ERR_IO);
}
