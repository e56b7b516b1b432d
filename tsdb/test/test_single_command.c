/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/test/fixture_steps.h"
#include "tsdb/transaction/single_command.h"

/* Applies the steps as a single command, and frees them. */
static enum err_code apply_single(struct fixture *f, struct buf *steps)
{
    struct catalog *catalog = tsdb_catalog(f->db);
    struct buf body = {0};
    enum command_kind kind = COMMAND_TRANSACTION;
    enum err_code code = single_command_make(catalog, buf_bytes(steps), &kind, &body, &f->err);
    code = code == ERR_OK ? apply_body(f, kind, buf_bytes(&body)) : code;
    buf_deinit(&body);
    buf_deinit(steps);
    catalog_unref(catalog);
    return code;
}

TEST(single_command, writes_to_one_table_become_one_write_at_version_1)
{
    struct fixture f = fixture_open(false);
    struct buf steps = {0};
    step_write(&steps, "m", "a 1 true", "1 10 0.5 true x\n2 - - - -\n");
    step_write(&steps, "m", "b - -", "1 11 - false -\n");
    step_write(&steps, "m", "a 1 false", "2 12 1.5 - y\n");
    EXPECT_OK(apply_single(&f, &steps));
    EXPECT_STR(scan_all(&f),
               "a,1,true 1 10 0.5 true x\na,1,true 2 12 1.5 - y\nb,-,- 1 11 - false -\n");
    step_delete(&steps, NULL, INT64_MIN, 1);
    EXPECT_OK(apply_single(&f, &steps));
    EXPECT_STR(scan_all(&f), "a,1,true 2 12 1.5 - y\n");
    fixture_close(&f);
}

TEST(single_command, other_steps_have_no_single_command)
{
    struct fixture f = fixture_open_two();
    struct buf steps = {0};
    step_write(&steps, "m", "a 1 -", "1 10 - - -\n");
    step_write(&steps, "n", "a 1 -", "1 10 - - -\n");
    EXPECT_ERR(apply_single(&f, &steps), ERR_UNSUPPORTED);
    step_delete(&steps, NULL, 0, 1);
    step_write(&steps, "m", "a 1 -", "1 10 - - -\n");
    EXPECT_ERR(apply_single(&f, &steps), ERR_UNSUPPORTED);
    step_delete(&steps, "a", 0, 1);
    EXPECT_ERR(apply_single(&f, &steps), ERR_UNSUPPORTED);
    fixture_close(&f);
}
