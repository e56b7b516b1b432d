/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/influx/copy_response.h"

#include "testkit/test.h"

static struct err err;

static enum err_code ignore(void *context, const struct copy_series *series, struct err *e)
{
    (void)context;
    (void)series;
    (void)e;
    return ERR_OK;
}

static enum err_code read_all(const char *text)
{
    struct copy_response r = {.take = ignore};
    enum err_code code = copy_response_feed(&r, bytes_str(text), &err);
    code = code == ERR_OK ? copy_response_end(&r, &err) : code;
    copy_response_deinit(&r);
    return code;
}

#define PARTIAL "{\"results\":[{\"series\":[{\"values\":[[1]]}],\"partial\":true}]}\n"

TEST(copy_response, one_that_is_cut_short_fails)
{
    EXPECT_OK(read_all(PARTIAL "{\"results\":[{}]}"));
    EXPECT_ERR(read_all(PARTIAL), ERR_UNAVAILABLE);
    EXPECT_ERR(read_all("{\"results\":[{\"series\":[{\"partial\":true}]}]}"), ERR_UNAVAILABLE);
    EXPECT_ERR(read_all(""), ERR_UNAVAILABLE);
    EXPECT_ERR(read_all(PARTIAL "{\"results\":[{"), ERR_CORRUPT);
}

TEST(copy_response, an_error_after_rows_is_reported)
{
    EXPECT_ERR(read_all(PARTIAL "{\"results\":[{\"error\":\"query interrupted\"}]}\n"),
               ERR_INVALID);
    EXPECT_CONTAINS(err.text, "query interrupted");
}
