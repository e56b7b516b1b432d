/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/store/tombstones.h"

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

TEST(tombstones, hide_the_rows_of_a_time_range_and_of_given_tags)
{
    struct fixture f = with_rows();
    EXPECT_OK(delete_rows(&f, "host", "a", 2, 3));
    EXPECT_UINT(f.result.rows, 1);
    EXPECT_OK(delete_rows(&f, "up", "-", 3, INT64_MAX));
    EXPECT_UINT(f.result.rows, 1);
    EXPECT_OK(delete_rows(&f, NULL, NULL, INT64_MIN, 2));
    EXPECT_UINT(f.result.rows, 3);
    EXPECT_STR(scan_all(&f), "a,1,true 3 3 - - -\n"
                             "b,1,- 2 2 - - -\n"
                             "c,2,true 2 2 - - -\nc,2,true 3 3 - - -\n");
    fixture_close(&f);
}

TEST(tombstones, a_row_written_after_the_delete_is_seen)
{
    struct fixture f = with_rows();
    EXPECT_OK(delete_rows(&f, NULL, NULL, 1, 4));
    EXPECT_OK(put(&f, "b 1 -", "2 22"));
    EXPECT_OK(put(&f, "new", "2 7"));
    EXPECT_STR(scan_all(&f), "b,1,- 2 22 - - -\nnew,-,- 2 7 - - -\n");
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_STR(scan_all(&f), "b,1,- 2 22 - - -\nnew,-,- 2 7 - - -\n");
    fixture_close(&f);
}

/* Commands of one entry have one index; a write and a delete that share one were
 * under way at the same time. */
TEST(tombstones, rows_of_the_delete_s_own_entry_are_seen)
{
    struct fixture f = with_rows();
    struct buf entry = {0};
    struct buf rows = {0};
    struct buf request = {0};
    make_write_request(&rows, "m", "a 1 true", "2 22");
    make_delete_request(&request, "host", "a", 1, 4);
    struct command write = {.kind = COMMAND_WRITE, .body = buf_bytes(&rows)};
    struct command delete = {.kind = COMMAND_DELETE, .body = buf_bytes(&request)};
    command_put(&entry, &write);
    command_put(&entry, &delete);
    EXPECT_OK(delete_rows(&f, "rack", "1", 1, 3));
    EXPECT_OK(apply_entry(&f, buf_bytes(&entry)));
    EXPECT_STR(scan_all(&f), "a,1,true 2 22 - - -\nb,1,- 3 3 - - -\n"
                             "c,2,true 1 1 - - -\nc,2,true 2 2 - - -\nc,2,true 3 3 - - -\n");
    buf_deinit(&entry);
    buf_deinit(&rows);
    buf_deinit(&request);
    fixture_close(&f);
}

TEST(tombstones, a_view_pinned_before_the_delete_has_the_rows)
{
    struct fixture f = with_rows();
    struct hash128 before = state_hash(&f);
    struct tsdb_view *v = tsdb_view_pin(f.db);
    EXPECT_OK(delete_rows(&f, NULL, NULL, 1, 4));
    EXPECT_STR(scan_all(&f), "");
    struct hash128 then = {0};
    EXPECT_OK(tsdb_view_hash(v, &then, &f.err));
    EXPECT_SAME_HASH(then, before);
    EXPECT(state_hash(&f).low != before.low);
    tsdb_view_unpin(v);
    fixture_close(&f);
}

TEST(tombstones, stay_in_checkpoints_as_long_as_an_older_part_does)
{
    struct fixture f = with_rows();
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_OK(delete_rows(&f, NULL, NULL, 2, 3));
    for (unsigned i = 0; i <= LIMIT_PARTS_PER_VGROUP; i++) {
        EXPECT_UINT(count_in_force(&f), 1);
        EXPECT_OK(put(&f, "a 1 true", "9 9"));
        EXPECT_OK(put(&f, "b 1 -", "9 9"));
        EXPECT_OK(put(&f, "c 2 true", "9 9"));
        EXPECT_OK(checkpoint(&f, NULL));
        tsdb_close(f.db);
        REQUIRE_OK(open_at(&f, f.index));
        EXPECT_STR(scan_all(&f), "a,1,true 1 1 - - -\na,1,true 3 3 - - -\na,1,true 9 9 - - -\n"
                                 "b,1,- 1 1 - - -\nb,1,- 3 3 - - -\nb,1,- 9 9 - - -\n"
                                 "c,2,true 1 1 - - -\nc,2,true 3 3 - - -\nc,2,true 9 9 - - -\n");
    }
    EXPECT_OK(checkpoint(&f, NULL)); /* the one before has merged all */
    EXPECT_UINT(count_in_force(&f), 0);
    fixture_close(&f);
}

TEST(tombstones, too_many_are_refused_until_a_checkpoint_has_removed_their_rows)
{
    struct fixture f = with_rows();
    EXPECT_OK(checkpoint(&f, NULL));
    for (int i = 0; i < LIMIT_TOMBSTONES; i++) {
        EXPECT_OK(delete_rows(&f, "host", "a", i, i + 1));
    }
    struct buf request = {0};
    make_delete_request(&request, "host", "a", 1, 4);
    struct command c = {.kind = COMMAND_DELETE, .body = buf_bytes(&request)};
    struct tsdb_load load;
    EXPECT_ERR(tsdb_validate(f.db, &c, &load, &f.err), ERR_FULL);
    EXPECT_CONTAINS(f.err.text, "1024 deletes wait for the next checkpoints to remove their rows");
    EXPECT_ERR(apply_command_of(&f, c), ERR_FULL);
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_UINT(count_in_force(&f), LIMIT_TOMBSTONES);
    EXPECT_OK(checkpoint(&f, NULL)); /* those of times that no part has are done */
    EXPECT_UINT(count_in_force(&f), 3);
    EXPECT_OK(tsdb_validate(f.db, &c, &load, &f.err));
    EXPECT_STR(scan_all(&f), "b,1,- 1 1 - - -\nb,1,- 2 2 - - -\nb,1,- 3 3 - - -\n"
                             "c,2,true 1 1 - - -\nc,2,true 2 2 - - -\nc,2,true 3 3 - - -\n");
    buf_deinit(&request);
    fixture_close(&f);
}

/* --- as bytes --- */

static enum err_code decode(struct bytes b, uint64_t index, struct tombstones **out)
{
    struct err e;
    struct cursor c = cursor_of(b);
    enum err_code code = tombstones_decode(&c, index, out, &e);
    EXPECT(code != ERR_OK || cursor_done(&c));
    return code;
}

TEST(tombstones, are_encoded_and_decoded_whole)
{
    struct fixture f = with_rows();
    EXPECT_OK(delete_rows(&f, "up", "true", 2, 3)); /* a and c: two runs */
    EXPECT_OK(delete_rows(&f, NULL, NULL, -5, INT64_MAX));
    struct buf b = {0};
    struct buf again = {0};
    struct tombstones *t = NULL;
    tombstones_encode(f.db->versions.current->tombstones, &b);
    EXPECT_ERR(decode(buf_bytes(&b), f.index - 1, &t), ERR_CORRUPT);
    REQUIRE_OK(decode(buf_bytes(&b), f.index, &t));
    tombstones_encode(t, &again);
    EXPECT(bytes_equal(buf_bytes(&b), buf_bytes(&again)));
    struct hidden hidden[2];
    EXPECT_UINT(tombstones_find(t, 1, 2, hidden), 1);
    EXPECT_INT(hidden[0].from, -5);
    EXPECT_INT(hidden[0].until, INT64_MAX - 1);
    EXPECT_UINT(tombstones_find(t, 1, 3, hidden), 2);
    EXPECT_UINT(tombstones_find(t, 2, 3, hidden), 0);
    EXPECT_UINT(tombstones_find(t, 1, 4, hidden), 0);
    tombstones_unref(t);
    for (size_t size = 0; size < b.size; size++) {
        EXPECT_ERR(decode(bytes_of(b.data, size), f.index, &t), ERR_CORRUPT);
        EXPECT(t == NULL);
    }
    buf_deinit(&b);
    buf_deinit(&again);
    fixture_close(&f);
}
