/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/store/row_journal.h"

#include "tsdb/test/keyed_fixture.h"
#include "tsdb/transaction/conflicts.h"

static const struct memtable *rows_of(const struct fixture *f)
{
    return f->db->versions.current->active->tables[VGROUP_ORDINARY];
}

TEST(row_journal, every_state_finds_its_version_of_a_row)
{
    enum { VERSION_COUNT = 600 };
    struct fixture f = fixture_open_keyed();
    insert_numbered(&f, "k", 40, 43);
    uint64_t first = f.index;
    struct keyed_row row = numbered_row(41);
    for (int i = 0; i < VERSION_COUNT; i++) {
        commit_keyed(&f, "k", &row, &row, 1);
    }
    const struct row_journal *j = memtable_journal(rows_of(&f), ID_OF_K);
    const struct row_directory *d = memory_series_directory(memtable_series_at(rows_of(&f), 0));
    EXPECT(memtable_journal(rows_of(&f), ID_OF_O) == NULL);
    EXPECT_UINT(row_journal_count(j, first - 1), 0);
    for (uint64_t index = first; index <= f.index; index++) {
        int64_t from = INT64_MIN;
        EXPECT_UINT(row_journal_count(j, index), 3 + index - first);
        for (int64_t n = 40; n < 43; n++) {
            const struct row_version *v = row_directory_next(d, &from, INT64_MAX, index);
            REQUIRE(v != NULL);
            EXPECT_INT(row_version_id(v), FIRST_ROW_ID + n);
            EXPECT_UINT(row_version_index(v), n == 41 ? index : first);
        }
        EXPECT(row_directory_next(d, &from, INT64_MAX, index) == NULL);
    }
    int64_t from = row.row_id;
    EXPECT(row_directory_next(d, &from, row.row_id, first - 1) == NULL);
    fixture_close(&f);
}

TEST(row_journal, only_a_later_version_of_the_same_row_is_a_conflict)
{
    struct fixture f = fixture_open_keyed();
    insert_numbered(&f, "k", 0, 3);
    uint64_t snapshot = f.index;
    struct buf steps = {0};
    /* Without a row tombstone, as when there are very many. */
    step_numbered(&steps, table_named(&f, "k"), 1, 2);
    EXPECT_OK(commit_steps(&f, &steps));
    for (int64_t n = 0; n < 3; n++) {
        struct keyed_row row = numbered_row(n);
        step_keyed(&steps, table_named(&f, "k"), &row, NULL, 1);
        EXPECT_ERR(conflicts_check(f.db, buf_bytes(&steps), snapshot, f.index + 1, &f.err),
                   n == 1 ? ERR_STATE : ERR_OK);
        EXPECT_OK(conflicts_check(f.db, buf_bytes(&steps), f.index, f.index + 1, &f.err));
        buf_deinit(&steps);
    }
    fixture_close(&f);
}

TEST(row_journal, a_row_id_outside_its_series_is_refused)
{
    struct fixture f = fixture_open_keyed();
    struct buf steps = {0};
    struct keyed_row row = numbered_row(0);
    row.row_id = -1;
    step_keyed(&steps, table_named(&f, "k"), NULL, &row, 1);
    EXPECT_ERR(commit_steps(&f, &steps), ERR_INVALID);
    row.row_id = INT64_MAX;
    step_keyed(&steps, table_named(&f, "k"), NULL, &row, 1);
    EXPECT_ERR(commit_steps(&f, &steps), ERR_INVALID);
    fixture_close(&f);
}
