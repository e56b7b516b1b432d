/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/transaction/recall_step.h"

#include "tsdb/catalog/active_series.h"
#include "tsdb/test/recall_fixture.h"

static const struct catalog *catalog_of(const struct fixture *f)
{
    return f->db->versions.current->catalog;
}

/* One series with the ranges [10, 19] and [from, until], and a row of nulls at each time. */
static enum err_code read_made(struct fixture *f, int64_t from, int64_t until,
                               const int64_t times[2])
{
    const struct table *t = catalog_table(catalog_of(f), 0);
    struct recall_series series = {.row_count = 2};
    struct buf body = {0};
    struct recall_step step;
    recall_step_begin(&body, t, f->index);
    recall_series_put_range(&series, 10, 19);
    recall_series_put_range(&series, from, until);
    for (size_t i = 0; i < 2; i++) {
        buf_put_u64(&series.rows, (uint64_t)times[i]);
        buf_put_zeros(&series.rows, t->column_count - 1);
    }
    recall_step_put_series(&body, active_series_at(t->series, 0)->key, &series);
    enum err_code code = recall_step_read(&step, catalog_of(f), buf_bytes(&body), NULL);
    recall_step_deinit(&step);
    buf_deinit(&body);
    return code;
}

TEST(recall_step, ranges_and_rows_must_rise_and_each_row_lie_in_a_range)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(put(&f, "a 1 -", "1 1\n"));
    EXPECT_OK(read_made(&f, 30, INT64_MAX, (int64_t[]){10, INT64_MAX}));
    EXPECT(read_made(&f, 19, 40, (int64_t[]){10, 30}) == ERR_INVALID);
    EXPECT(read_made(&f, 30, 40, (int64_t[]){10, 25}) == ERR_INVALID);
    EXPECT(read_made(&f, 30, 40, (int64_t[]){10, 41}) == ERR_INVALID);
    EXPECT(read_made(&f, 30, 40, (int64_t[]){12, 12}) == ERR_INVALID);
    fixture_close(&f);
}

TEST(recall_step, values_of_every_kind_come_back_and_a_cut_series_is_refused)
{
    struct recall_fixture *w = recall_open_with("merge", "-5 1 0.5 true x\n20 - - - -\n");
    struct buf steps = {0};
    struct step step;
    struct recall_step recall;
    step_recall(&w->f, &steps, "-5 9\n20 9\n");
    struct cursor c = cursor_of(buf_bytes(&steps));
    REQUIRE_OK(transaction_next_step(&c, &step, NULL));
    REQUIRE_OK(recall_step_read(&recall, catalog_of(&w->f), step.body, NULL));
    const struct write_column *columns = recall.batch.columns;
    REQUIRE_UINT(recall.batch.row_count, 2);
    EXPECT_INT(write_batch_time(&recall.batch, 0), -5);
    EXPECT_INT(recall.ranges[0].items[0].until, 20);
    EXPECT_UINT(bytes_get_u64(columns[1].values.data), 1);
    EXPECT_UINT(columns[3].values.data[0], 1);
    EXPECT(bytes_equal(columns[4].strings[0], bytes_str("x")));
    for (size_t i = 1; i < recall.batch.column_count; i++) {
        EXPECT(!write_column_is_null(&columns[i], 0) && write_column_is_null(&columns[i], 1));
    }
    recall_step_deinit(&recall);
    for (size_t size = 4; size < step.body.size; size++) {
        test_context("size %zu", size);
        EXPECT(recall_step_read(&recall, catalog_of(&w->f), bytes_of(step.body.data, size), NULL) ==
               ERR_INVALID);
        recall_step_deinit(&recall);
    }
    buf_deinit(&steps);
    recall_close(w);
}

TEST(recall_step, it_must_precede_all_other_steps)
{
    struct recall_fixture *w = recall_open_with("merge", "10 1\n");
    struct buf steps = {0};
    step_write(&steps, "m", "b 1 -", "1 1\n");
    step_recall(&w->f, &steps, "10 2\n");
    EXPECT(commit_steps(&w->f, &steps) == ERR_INVALID);
    recall_close(w);
}
