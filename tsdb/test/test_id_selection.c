/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/catalog/active_series.h"
#include "tsdb/ended/id_selection_draft.h"
#include "tsdb/test/fixture_ended.h"

/* Deletes an active series under its id plus 'shift'. */
static void step_delete_id(struct buf *steps, struct fixture *f, size_t position, uint64_t shift)
{
    const struct series *s = active_series_at(table_m(f)->series, position);
    struct id_selection_draft draft = {0};
    struct buf ids = {0};
    struct buf body = {0};
    id_selection_draft_add(&draft, &(struct series){.id = s->id + shift, .hash = s->hash},
                           (struct bytes){0});
    id_selection_draft_encode(&draft, &ids);
    transaction_put_change(&body, &(struct series_change){.database = bytes_str("d"),
                                                          .table = bytes_str("m"),
                                                          .last = 100,
                                                          .ids = buf_bytes(&ids)});
    end_step(steps, STEP_DELETE, &body);
    buf_deinit(&ids);
    id_selection_draft_deinit(&draft);
}

TEST(id_selection, y11_after_lost_entries_an_id_of_another_series_deletes_nothing)
{
    struct fixture f = open_hosts(3, 0);
    struct buf shifted = {0};
    struct buf right = {0};
    step_delete_id(&shifted, &f, 0, 1);
    step_delete_id(&right, &f, 0, 0);
    retire_all(&f);
    f.db->gaps_until = f.index + 2;
    EXPECT_ERR(commit_steps(&f, &shifted), ERR_STATE);
    EXPECT_UINT(count_lines(scan_all(&f)), 3);
    EXPECT_OK(commit_steps(&f, &right));
    EXPECT_UINT(count_lines(scan_all(&f)), 2);
    EXPECT_UINT(tsdb_series_woken(f.db), 0);
    EXPECT_OK(checkpoint(&f, NULL));
    expect_same_after_restart(&f);
    fixture_close(&f);
}

/* The log creates h0, h1 and h2, and deletes h1. A replay that has lost h0 gives h2 the id of h1. */
static bool spares_other_series(unsigned weaken)
{
    struct fixture logged = open_hosts(3, 0);
    struct fixture f = open_with_files("4");
    struct buf steps = {0};
    step_delete_id(&steps, &logged, 1, 0);
    f.db->weaken = weaken;
    allow_retiring(&f);
    EXPECT_OK(put_hosts(&f, 1, 3, 10));
    f.db->gaps_until = f.index + 1;
    (void)!commit_steps(&f, &steps);
    bool is_right = count_lines(scan_between(&f, "h2", 0, 100)) == 1;
    fixture_close(&f);
    fixture_close(&logged);
    return is_right;
}

TEST(id_selection, y11_a_lost_series_moves_no_delete_to_its_neighbour)
{
    expect_rule(spares_other_series, ENDED_WEAKEN_DIGESTS);
}

TEST(id_selection, ids_need_cluster_version_5)
{
    struct fixture f = open_with_files("4");
    struct buf steps = {0};
    EXPECT_OK(put_hosts(&f, 0, 1, 10));
    step_delete_id(&steps, &f, 0, 0);
    EXPECT_ERR(commit_steps(&f, &steps), ERR_INVALID);
    fixture_close(&f);
}
