/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/test/changes_fixture.h"

static enum err_code open_reader(struct fixture *f, uint64_t after_lsn, struct change_reader **out)
{
    struct tsdb_view *v = tsdb_view_pin(f->db);
    enum err_code code = change_reader_open(v, bytes_str("s"), after_lsn, out, &f->err);
    tsdb_view_unpin(v);
    return code;
}

/* Reads up to 'count_max' changes from a new view. Returns their number; errors are in f->err. */
static size_t read_some(struct fixture *f, struct change_reader *r, size_t count_max)
{
    struct tsdb_view *v = tsdb_view_pin(f->db);
    const struct change *c = NULL;
    size_t count = 0;
    f->err.code = ERR_OK;
    while (count < count_max && change_reader_next(r, v, &c, &f->err) == ERR_OK && c != NULL) {
        count++;
    }
    tsdb_view_unpin(v);
    return count;
}

TEST(change_reader, continues_in_newer_views_across_checkpoints)
{
    struct fixture f = changes_open();
    struct change_reader *r = NULL;
    REQUIRE_OK(open_reader(&f, 0, &r));
    for (int i = 0; i < 300; i++) {
        put_many(&f, 0);
    }
    uint64_t last = f.index;
    EXPECT_UINT(read_some(&f, r, 150), 150);
    EXPECT_UINT(change_reader_complete_lsn(r), last - 299);
    EXPECT_OK(checkpoint(&f, NULL));
    put_many(&f, 0);
    EXPECT_UINT(read_some(&f, r, SIZE_MAX), 301 * 102 - 150);
    EXPECT_UINT(change_reader_complete_lsn(r), f.index);
    change_reader_close(r);
    /* More entries than marks: the slot restarts before the LSN that it has confirmed. */
    for (uint64_t left = 299; left > 295; left--) {
        EXPECT_OK(change_slot(&f, SLOT_ADVANCE, "s", last - left));
        REQUIRE_OK(open_reader(&f, 0, &r));
        EXPECT_UINT(read_some(&f, r, SIZE_MAX), (left + 1) * 102);
        change_reader_close(r);
    }
    fixture_close(&f);
}

TEST(change_reader, numbers_the_changes_of_one_entry_across_its_transactions)
{
    struct fixture f = changes_open();
    struct buf body = {0};
    struct buf entry = {0};
    struct change_reader *r = NULL;
    const struct change *c = NULL;
    make_write_request(&body, "m", "a 1 true", "5 7 0.25 true x\n");
    command_put(&entry, &(struct command){.kind = COMMAND_WRITE, .body = buf_bytes(&body)});
    command_put(&entry, &(struct command){.kind = COMMAND_WRITE, .body = buf_bytes(&body)});
    EXPECT_OK(apply_entry(&f, buf_bytes(&entry)));
    REQUIRE_OK(open_reader(&f, 0, &r));
    struct tsdb_view *v = tsdb_view_pin(f.db);
    for (uint64_t i = 0; i < 6; i++) {
        REQUIRE_OK(change_reader_next(r, v, &c, &f.err));
        REQUIRE(c != NULL);
        EXPECT_UINT(c->sequence, i);
        EXPECT_UINT(c->lsn, f.index);
        EXPECT_UINT(change_reader_complete_lsn(r), f.index - 1);
    }
    tsdb_view_unpin(v);
    change_reader_close(r);
    buf_deinit(&body);
    buf_deinit(&entry);
    fixture_close(&f);
}

TEST(change_reader, never_passes_over_changes_silently)
{
    struct fixture f = changes_open();
    struct change_reader *r = NULL;
    EXPECT_ERR(open_reader(&f, f.index + 1, &r), ERR_RANGE);
    EXPECT_ERR(open_reader(&f, f.index - 1, &r), ERR_RANGE);
    REQUIRE_OK(open_reader(&f, 0, &r));
    put_many(&f, 0);
    (void)consume(&f);
    EXPECT_UINT(read_some(&f, r, 1), 0);
    EXPECT_STR(f.err.text, "replication slot \"s\" was advanced by another consumer");
    change_reader_close(r);
    REQUIRE_OK(open_reader(&f, 0, &r));
    EXPECT_OK(change_slot(&f, SLOT_DROP, "s", 0));
    EXPECT_OK(change_slot(&f, SLOT_CREATE, "s", 0));
    EXPECT_UINT(read_some(&f, r, 1), 0);
    EXPECT_STR(f.err.text, "replication slot \"s\" was dropped and created again");
    change_reader_close(r);
    fixture_close(&f);
}

TEST(change_reader, reports_a_lost_part)
{
    struct fixture f = changes_open();
    struct change_reader *r = NULL;
    put_many(&f, 0);
    EXPECT_OK(checkpoint(&f, NULL));
    lose_parts(&f, f.index);
    REQUIRE_OK(open_reader(&f, 0, &r));
    EXPECT_UINT(read_some(&f, r, 1), 0);
    EXPECT_ERR(f.err.code, ERR_CORRUPT);
    change_reader_close(r);
    fixture_close(&f);
}
