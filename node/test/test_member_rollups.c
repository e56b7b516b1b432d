/* SPDX-License-Identifier: Apache-2.0 */
/* The refresher of materialized views, on a standalone node. */
#include "node/member/member_internal.h"
#include "node/test/solo.h"
#include "proto/cluster_version.h"
#include "proto/table_steps.h"
#include "proto/transaction.h"
#include "testkit/test.h"
#include "tsdb/catalog/table_edit.h"
#include "tsdb/rollup/rollup.h"
#include "tsdb/rollup/rollup_status.h"

enum { NOW_MS = 1000000, WIDTH_MS = 10000 };

static void add_view(struct solo *s)
{
    struct catalog *c = tsdb_catalog(s->member->db);
    struct table *view = table_edit_new(TABLE_VIEW, "t", "counts");
    const struct query_aggregate count = {.function = AGGREGATE_COUNT};
    struct buf encoded = {0};
    struct buf body = {0};
    struct buf steps = {0};
    struct err e;
    view->id = catalog_table_id_next(c);
    view->declared.query = declarations_keep_text(view, "SELECT");
    REQUIRE_OK(rollup_define(view, c, catalog_table(c, 0),
                             &(struct rollup_wish){{WIDTH_MS, 0}, &count, 1, 0, false}, &e));
    REQUIRE_OK(table_finish(view, &e));
    table_encode(view, &encoded);
    definition_step_put(&body, &(struct definition_step){.added = buf_bytes(&encoded)});
    transaction_put_step(&steps, &(struct step){STEP_DEFINITION, buf_bytes(&body)});
    EXPECT_OK(solo_propose(s, COMMAND_TRANSACTION, buf_bytes(&steps)));
    buf_deinit(&encoded);
    buf_deinit(&body);
    buf_deinit(&steps);
    table_unref(view);
    catalog_unref(c);
}

static struct rollup_status status_of(struct solo *s)
{
    size_t count = 0;
    struct rollup_status *all = tsdb_rollup_statuses(s->member->db, NOW_MS, &count);
    REQUIRE(count == 1);
    struct rollup_status status = all[0];
    mem_free(all);
    return status;
}

TEST(member_rollups, a_view_is_filled_and_refreshed_without_a_schedule_and_then_left_alone)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 2});
    fake_disk_set_wall(s.disk, (int64_t)NOW_MS * 1000);
    EXPECT_OK(solo_make_table(&s));
    EXPECT_OK(solo_write(&s, 5));
    add_view(&s);
    solo_run(&s, 1000);
    EXPECT(!status_of(&s).is_filling);
    EXPECT_INT(status_of(&s).watermark, NOW_MS - WIDTH_MS);
    EXPECT_OK(solo_write(&s, 6));
    solo_run(&s, 5000);
    EXPECT_UINT(status_of(&s).pending_index, UINT64_MAX);
    uint64_t index = member_status(s.member).applied_index;
    solo_run(&s, 5000);
    EXPECT_UINT(member_status(s.member).applied_index, index);
    solo_close(&s);
}
