/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/store/table_parts.h"

#include "tsdb/test/fixture_vacuum.h"
#include "tsdb/view.h"

static size_t count_selected(struct fixture *f, int64_t from, int64_t until, size_t *overlapping)
{
    struct tsdb_view *v = tsdb_view_pin(f->db);
    size_t count = 0;
    *overlapping = 0;
    for (unsigned vgroup = 0; vgroup < VGROUP_COUNT; vgroup++) {
        const struct view_parts parts = view_parts_from(v, vgroup, id_of_m(f), from);
        for (size_t i = 0; i < parts.count; i++) {
            *overlapping += view_parts_overlap(&parts, i, from, until) ? 1 : 0;
        }
        count += parts.count;
    }
    tsdb_view_unpin(v);
    return count;
}

TEST(table_parts, a_selection_ends_at_the_oldest_part_that_reaches_its_time)
{
    static const char *const rows[] = {"10 1\n", "20 1\n", "90 1\n", "30 1\n", "40 1\n50 1\n"};
    struct fixture f = fixture_open_two();
    size_t overlapping = 0;
    for (size_t i = 0; i < 5; i++) {
        EXPECT_UINT(count_selected(&f, INT64_MIN, INT64_MAX, &overlapping), i);
        EXPECT_OK(put(&f, "a 1 -", rows[i]));
        EXPECT_OK(checkpoint(&f, NULL));
    }
    EXPECT_OK(create_table(&f, "other"));
    EXPECT_OK(put_in(&f, "other", "a 1 -", "99 1\n"));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_UINT(count_selected(&f, 10, 40, &overlapping), 5);
    EXPECT_UINT(overlapping, 4);
    EXPECT_UINT(count_selected(&f, 20, 20, &overlapping), 4);
    EXPECT_UINT(overlapping, 1);
    EXPECT_UINT(count_selected(&f, 50, INT64_MAX, &overlapping), 3);
    EXPECT_UINT(overlapping, 2);
    EXPECT_UINT(count_selected(&f, 91, INT64_MAX, &overlapping), 0);
    fixture_close(&f);
}
