/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/test/fixture_steps.h"
#include "tsdb/transaction/series_step.h"

TEST(series_step, a_tombstone_covers_the_named_series_that_are_old_enough)
{
    struct fixture f = fixture_open_two();
    EXPECT_OK(put(&f, "a 1 -", "1 10 - - -\n"));
    EXPECT_OK(put(&f, "b 1 -", "1 10 - - -\n"));
    EXPECT_OK(put(&f, "c 1 -", "1 10 - - -\n"));
    EXPECT_OK(put(&f, "d 1 -", "1 10 - - -\n"));
    struct buf body = {0};
    for (const char *host = "dcaaz"; *host != '\0'; host++) {
        put_series_change(&body, (const char[]){*host, '\0'}, 1, 2);
    }
    struct catalog *catalog = tsdb_catalog(f.db);
    struct series_step s;
    REQUIRE_OK(
        series_step_init(&s, catalog, &(struct step){STEP_DELETE, buf_bytes(&body)}, false, NULL));
    EXPECT_UINT(s.key_count, 4);
    struct tombstones *t = series_step_hide(&s, NULL, f.index + 1, f.index - 1);
    for (size_t i = 0; i < 4; i++) {
        uint64_t id = series_set_at(s.table->series, i)->id;
        EXPECT(tombstones_overlap(t, s.table->id, id, 2, 9) == (i % 2 == 0));
    }
    EXPECT(series_step_hide(&s, NULL, f.index + 1, 1) == NULL);
    tombstones_unref(t);
    series_step_deinit(&s);
    catalog_unref(catalog);
    buf_deinit(&body);
    fixture_close(&f);
}

TEST(series_step, a_step_for_a_table_that_was_created_again_is_refused)
{
    struct fixture f = fixture_open_two();
    struct buf body = {0};
    struct buf steps = {0};
    EXPECT_OK(drop_table(&f, "m"));
    EXPECT_OK(create_table(&f, "m"));
    transaction_put_change(&body, &(struct series_change){.database = bytes_str("d"),
                                                          .table = bytes_str("m"),
                                                          .table_id = 1,
                                                          .all_series = true});
    end_step(&steps, STEP_DELETE, &body);
    EXPECT_ERR(commit_steps(&f, &steps), ERR_STATE);
    fixture_close(&f);
}
