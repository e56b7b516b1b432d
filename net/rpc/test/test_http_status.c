/* SPDX-License-Identifier: Apache-2.0 */
#include "rpc/http_status.h"

#include "testkit/test.h"

/* Clients of the line protocol send again after 5xx and drop the batch after 4xx. */
TEST(http_status, only_what_may_succeed_later_is_5xx)
{
    EXPECT_INT(http_status_of_err(ERR_INVALID), 400);
    EXPECT_INT(http_status_of_err(ERR_NOT_FOUND), 404);
    EXPECT_INT(http_status_of_err(ERR_FULL), 503);
    EXPECT_INT(http_status_of_err(ERR_NOT_LEADER), 503);
    EXPECT_INT(http_status_of_err(ERR_UNKNOWN_OUTCOME), 504);
    EXPECT_INT(http_status_of_err(ERR_IO), 500);
}

TEST(http_status, every_error_has_a_status_with_a_text)
{
    for (int code = 0; code < ERR_CODE_COUNT; code++) {
        EXPECT(http_status_text(http_status_of_err((enum err_code)code))[0] != '\0');
    }
    EXPECT_STR(http_status_text(HTTP_NO_CONTENT), "No Content");
}

TEST(http_status, errors_have_the_codes_of_influxdb_2)
{
    EXPECT_STR(http_status_error_code(HTTP_BAD_REQUEST), "invalid");
    EXPECT_STR(http_status_error_code(HTTP_NOT_FOUND), "not found");
    EXPECT_STR(http_status_error_code(HTTP_CONTENT_TOO_LARGE), "request too large");
    EXPECT_STR(http_status_error_code(HTTP_DEADLINE), "unavailable");
    EXPECT_STR(http_status_error_code(HTTP_INTERNAL_ERROR), "internal error");
}
