/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/tsdb_series.h"

#include "testkit/test.h"
#include "tsdb/test/fixture_series.h"

static enum err_code validate_write(struct fixture *f, const char *tags)
{
    struct buf body = {0};
    struct tsdb_load load;
    make_write_request(&body, "m", tags, "1 1 - - -\n");
    const struct command command = {.kind = COMMAND_WRITE, .body = buf_bytes(&body)};
    enum err_code code = tsdb_validate(f->db, &command, &load, &f->err);
    buf_deinit(&body);
    return code;
}

TEST(tsdb_series, at_the_memory_budget_only_new_series_are_refused)
{
    struct fixture f = open_with_files("65536");
    EXPECT_OK(put_hosts(&f, 0, 10, 1));
    tsdb_series_set_budget(f.db, 2 * tsdb_series_memory(f.db));
    EXPECT(!tsdb_series_are_near_limit(f.db));
    EXPECT_OK(validate_write(&f, "new 1 -"));
    tsdb_series_set_budget(f.db, tsdb_series_memory(f.db));
    EXPECT(tsdb_series_are_near_limit(f.db));
    EXPECT_OK(validate_write(&f, "h1 1 -"));
    EXPECT_ERR(validate_write(&f, "new 1 -"), ERR_FULL);
    EXPECT(strstr(f.err.text, "d.m has 10, and its tag host has 10 values") != NULL);
    EXPECT_OK(put_hosts(&f, 10, 11, 1)); /* what is in the log is applied */
    fixture_close(&f);
}
