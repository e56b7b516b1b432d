/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/catalog/rollup_definition.h"

#include "proto/tidemark/v1/admin.fields.h"
#include "tsdb/test/rollup_fixture.h"

static enum err_code alter(struct fixture *f, uint32_t field, const char *column)
{
    struct buf body = {0};
    wire_put_str(&body, PB_ALTER_TABLE_REQUEST_DATABASE, "d");
    wire_put_str(&body, PB_ALTER_TABLE_REQUEST_TABLE, "m");
    wire_put_str(&body, field, column);
    wire_put_str(&body, PB_ALTER_TABLE_REQUEST_RENAME_TO, "other");
    enum err_code code = apply_body(f, COMMAND_ALTER_TABLE, buf_bytes(&body));
    buf_deinit(&body);
    return code;
}

TEST(rollup_definition, r13_a_command_neither_drops_nor_renames_a_column_of_a_view)
{
    struct fixture f = open_frozen();
    EXPECT_UINT(alter(&f, PB_ALTER_TABLE_REQUEST_DROP, "i"), ERR_STATE);
    EXPECT_UINT(alter(&f, PB_ALTER_TABLE_REQUEST_RENAME, "i"), ERR_STATE);
    EXPECT_UINT(alter(&f, PB_ALTER_TABLE_REQUEST_RENAME, "time"), ERR_STATE);
    EXPECT_UINT(drop_table(&f, "m"), ERR_STATE);
    EXPECT_UINT(drop_table(&f, "fine"), ERR_STATE);
    EXPECT_OK(alter(&f, PB_ALTER_TABLE_REQUEST_DROP, "s"));
    EXPECT_STR(content(&f, FINE), FROZEN_FINE);
    EXPECT_OK(drop_table(&f, "coarse"));
    EXPECT_OK(drop_table(&f, "fine"));
    EXPECT(f.db->versions.current->rollups == NULL);
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_OK(alter(&f, PB_ALTER_TABLE_REQUEST_DROP, "i"));
    fixture_close(&f);
}

/* An exchange passes the checks of an alteration by. */
TEST(rollup_definition, r13_a_column_of_a_view_is_not_widened_and_its_table_not_rewritten_alone)
{
    struct fixture f = open_source();
    struct buf steps = {0};
    struct table *t = table_next_version(relation(&f, SOURCE_ID));
    (void)table_edit_add_column(t, "narrow", VALUE_INT32);
    step_exchange(&steps, relation(&f, SOURCE_ID), t);
    EXPECT_OK(commit_steps(&f, &steps));
    struct table *view = draft_view("v", FINE);
    const struct query_aggregate most = {AGGREGATE_MAX, COLUMN("narrow"), false};
    REQUIRE_OK(rollup_define(view, f.db->versions.current->catalog, relation(&f, SOURCE_ID),
                             &(struct rollup_wish){{10, 0}, &most, 1, 0, false}, &f.err));
    step_exchange(&steps, NULL, view);
    EXPECT_OK(commit_steps(&f, &steps));

    t = table_next_version(relation(&f, SOURCE_ID));
    t->columns[t->column_count - 1].type = VALUE_INT64;
    step_exchange(&steps, relation(&f, SOURCE_ID), t);
    EXPECT_UINT(commit_steps(&f, &steps), ERR_STATE);
    EXPECT_CONTAINS(f.result.text, "change its type");
    t = table_next_version(relation(&f, SOURCE_ID));
    t->id = 70;
    t->declared.origin_id = SOURCE_ID;
    step_exchange(&steps, relation(&f, SOURCE_ID), t);
    EXPECT_UINT(commit_steps(&f, &steps), ERR_STATE);
    EXPECT_CONTAINS(f.result.text, "rewritten");
    fixture_close(&f);
}

TEST(rollup_definition, a_renamed_view_keeps_its_buckets_and_cannot_change_their_width)
{
    struct fixture f = open_frozen();
    struct buf steps = {0};
    struct table *t = table_next_version(relation(&f, COARSE));
    table_edit_rename(t, "renamed");
    step_exchange(&steps, relation(&f, COARSE), t);
    EXPECT_OK(commit_steps(&f, &steps));
    EXPECT_OK(checkpoint(&f, NULL));
    restart(&f);
    EXPECT_STR(content(&f, COARSE), FROZEN_COARSE);
    t = table_next_version(relation(&f, COARSE));
    t->declared.rollup.width *= 2;
    step_exchange(&steps, relation(&f, COARSE), t);
    EXPECT_UINT(commit_steps(&f, &steps), ERR_INVALID);
    fixture_close(&f);
}
