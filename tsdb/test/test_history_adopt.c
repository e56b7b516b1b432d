/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/rollup/history_adopt.h"
#include "tsdb/test/keep_fixture.h"

static void adopt(struct fixture *f, uint64_t view_id)
{
    struct buf body = {0};
    struct tsdb_view *v = tsdb_view_pin(f->db);
    struct history_adoption *a =
        history_adoption_open(v, relation(f, view_id), finest_level(f), 1000);
    put_change(&body, "m@1s", (struct rollup_change){.action = ROLLUP_LOAD});
    for (bool done = false; !done;) {
        struct bytes record;
        REQUIRE_OK(history_adoption_next(a, &record, &done, &f->err));
        if (record.size > 0) {
            rollup_change_put_record(&body, record);
        }
    }
    history_adoption_close(a);
    tsdb_view_unpin(v);
    EXPECT_OK(apply_body(f, COMMAND_ROLLUP, buf_bytes(&body)));
    buf_deinit(&body);
}

TEST(history_adopt, frozen_buckets_and_remaining_rows_count_once)
{
    struct fixture f = open_frozen();
    start_keeping(&f);
    EXPECT_STR(content(&f, finest_level(&f)->id), "a 0 2 24\n");
    for (uint64_t id = FINE; id <= COARSE; id++) {
        adopt(&f, id);
        EXPECT_STR(content(&f, finest_level(&f)->id), "a 0 4 27\nb 0 1 4\n");
    }
    fixture_close(&f);
}
