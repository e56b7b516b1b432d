/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/apply/range_delete.h"

#include "testkit/test.h"
#include "tsdb/state/db.h"
#include "tsdb/test/fixture.h"

static size_t count_in_force(const struct fixture *f)
{
    return tombstones_count(f->db->versions.current->tombstones);
}

/* Three series with a row at each of the times 1, 2, 3. */
static struct fixture with_rows(void)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(put(&f, "a 1 true", "1 1\n2 2\n3 3"));
    EXPECT_OK(put(&f, "b 1 -", "1 1\n2 2\n3 3"));
    EXPECT_OK(put(&f, "c 2 true", "1 1\n2 2\n3 3"));
    return f;
}

TEST(range_delete, what_names_no_series_or_no_time_leaves_no_tombstone)
{
    struct fixture f = with_rows();
    EXPECT_OK(delete_rows(&f, "host", "nobody", 1, 4));
    EXPECT_UINT(f.result.rows, 0);
    EXPECT_OK(delete_rows(&f, "rack", "9", 1, 4));
    EXPECT_OK(delete_rows(&f, NULL, NULL, 3, 3));
    EXPECT_UINT(count_in_force(&f), 0);
    EXPECT_ERR(delete_rows(&f, "moon", "9", 1, 4), ERR_NOT_FOUND);
    EXPECT_STR(f.result.text, "no tag \"moon\" in table \"m\"");
    EXPECT_ERR(apply_body(&f, COMMAND_DELETE, bytes_str("\xff")), ERR_INVALID);
    EXPECT_STR(f.result.text, "the delete request is malformed");
    fixture_close(&f);
}

static enum err_code delete_all_of(struct fixture *f, uint64_t table_id)
{
    struct buf body = {0};
    make_delete_request(&body, NULL, NULL, INT64_MIN, INT64_MAX);
    wire_put_fixed64(&body, 20, table_id);
    enum err_code code = apply_body(f, COMMAND_DELETE, buf_bytes(&body));
    buf_deinit(&body);
    return code;
}

/* Another one may count time in another unit. Tables get ids in the order in which they are made. */
TEST(range_delete, is_for_the_table_that_was_meant_not_for_the_next_of_its_name)
{
    struct fixture f = with_rows();
    EXPECT_OK(delete_all_of(&f, 1));
    EXPECT_STR(scan_all(&f), "");
    EXPECT_OK(drop_table(&f, "m"));
    EXPECT_OK(create_table(&f, "m"));
    EXPECT_OK(put(&f, "a", "1 1"));
    for (int gaps = 0; gaps < 2; gaps++) {
        EXPECT_ERR(delete_all_of(&f, 1), ERR_STATE);
        EXPECT_STR(f.result.text, "table \"m\" is another one of that name");
        EXPECT_STR(scan_all(&f), "a,-,- 1 1 - - -\n");
        EXPECT(gaps != 0 || delete_all_of(&f, 3) == ERR_STATE);
        tsdb_expect_gaps(f.db, UINT64_MAX);
    }
    EXPECT_OK(delete_all_of(&f, 3)); /* the entry that made another table is lost */
    EXPECT_STR(scan_all(&f), "");
    fixture_close(&f);
}

/* They hide rows of old parts until those are written anew. */
