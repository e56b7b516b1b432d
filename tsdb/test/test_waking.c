/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/packed.h"
#include "tsdb/test/fixture_ended.h"

static bool returns(unsigned weaken)
{
    struct fixture f = open_ended(2, weaken);
    EXPECT_OK(put(&f, "h1 1 false", "10 7 - - -\n"));
    bool is_right = strcmp(scan_between(&f, "h1", 0, 100), "h1,1,true 10 7 - - -\n") == 0;
    fixture_close(&f);
    return is_right;
}

TEST(waking, y1_a_returning_series_has_its_old_rows_and_tags)
{
    expect_rule(returns, ENDED_WEAKEN_WAKING);
}

static void put_write(struct buf *entry, const char *tags, const char *rows)
{
    struct buf body = {0};
    make_write_request(&body, "m", tags, rows);
    command_put(entry, &(struct command){COMMAND_WRITE, .body = buf_bytes(&body)});
    buf_deinit(&body);
}

static void repair(struct fixture *f)
{
    EXPECT_OK(part_reopen(f->io, "tsdb", flip_ended(f, 2), &f->err));
}

static bool waits(unsigned weaken)
{
    struct fixture f = open_ended(2, weaken);
    struct hash128 before = state_hash(&f);
    struct buf entry = {0};
    put_write(&entry, "new 1 -", "10 5 - - -\n");
    put_write(&entry, "h1 1 -", "10 6 - - -\n");
    put_write(&entry, "h1 1 -", "10 7 - - -\n");
    (void)flip_ended(&f, 2);
    enum err_code code = apply_entry(&f, buf_bytes(&entry));
    repair(&f);
    if (code != ERR_OK) {
        EXPECT(tsdb_awaits_repair(f.db));
        EXPECT_SAME_HASH(state_hash(&f), before);
        EXPECT_OK(apply_entry(&f, buf_bytes(&entry)));
    }
    bool is_right = strcmp(scan_between(&f, "h1", 0, 100), "h1,1,true 10 7 - - -\n") == 0;
    buf_deinit(&entry);
    fixture_close(&f);
    return is_right;
}

TEST(waking, y2_an_entry_has_no_effect_until_its_file_is_repaired_and_keeps_its_order)
{
    expect_rule(waits, ENDED_WEAKEN_UNREADABLE);
}

TEST(waking, the_last_fragment_of_a_large_write_can_be_applied_again)
{
    struct fixture f = open_ended(2, 0);
    struct buf whole = {0};
    struct buf entry = {0};
    put_write(&whole, "h1 1 -", "10 7 - - -\n");
    (void)flip_ended(&f, 2);
    command_put_part(&entry, &(struct command_part){0, 2, bytes_of(whole.data, 9)});
    EXPECT_OK(apply_entry(&f, buf_bytes(&entry)));
    buf_reset(&entry);
    command_put_part(&entry,
                     &(struct command_part){1, 2, bytes_of(whole.data + 9, whole.size - 9)});
    EXPECT_ERR(apply_entry(&f, buf_bytes(&entry)), ERR_CORRUPT);
    repair(&f);
    EXPECT_OK(apply_entry(&f, buf_bytes(&entry)));
    EXPECT_STR(scan_between(&f, "h1", 0, 100), "h1,1,true 10 7 - - -\n");
    buf_deinit(&whole);
    buf_deinit(&entry);
    fixture_close(&f);
}

static enum err_code validate(struct fixture *f, const char *tags)
{
    struct buf body = {0};
    struct tsdb_load load;
    make_write_request(&body, "m", tags, "10 7 - - -\n");
    enum err_code code = tsdb_validate(
        f->db, &(struct command){COMMAND_WRITE, .body = buf_bytes(&body)}, &load, &f->err);
    buf_deinit(&body);
    return code;
}

TEST(waking, the_leader_refuses_only_the_writes_that_need_a_file_known_to_be_unreadable)
{
    struct fixture f = open_ended(2, 0);
    (void)flip_ended(&f, 2);
    (void)scan_all(&f);
    EXPECT_ERR(validate(&f, "h1 1 -"), ERR_UNAVAILABLE);
    EXPECT_OK(validate(&f, "new 1 -"));
    repair(&f);
    EXPECT_OK(validate(&f, "h1 1 -"));
    fixture_close(&f);
}

TEST(waking, limits_count_no_ended_series_and_refuse_none)
{
    struct fixture f = open_ended(5, 0);
    EXPECT_OK(set_setting(&f, "ts.series.max_per_table", "2"));
    EXPECT_OK(put_hosts(&f, 5, 7, 20));
    EXPECT_ERR(put_hosts(&f, 7, 8, 20), ERR_FULL);
    tsdb_series_set_budget(f.db, 1);
    EXPECT_OK(validate(&f, "h1 1 -"));
    EXPECT_OK(put_hosts(&f, 0, 5, 20));
    fixture_close(&f);
}

TEST(waking, a_replay_with_lost_entries_wakes_and_does_not_retire)
{
    struct fixture f = open_ended(2, 0);
    tsdb_expect_gaps(f.db, UINT64_MAX);
    f.index++;
    EXPECT_OK(put_hosts(&f, 0, 2, 10));
    EXPECT_OK(checkpoint(&f, NULL));
    retire_with(&f, make_retirement(&f));
    EXPECT_UINT(count_active(&f), 2);
    EXPECT_UINT(count_lines(scan_all(&f)), 2);
    fixture_close(&f);
}

static bool deletes_exactly(unsigned weaken)
{
    struct fixture f = open_ended(60, weaken);
    for (unsigned i = 0; i < 54; i += 3) {
        EXPECT_OK(put_hosts(&f, i, i + 1, 20));
    }
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_OK(delete_rows(&f, "rack", "0", 0, 100));
    bool is_right = count_lines(scan_all(&f)) == 40;
    EXPECT_OK(delete_rows(&f, NULL, NULL, 0, 100));
    is_right = is_right && strcmp(scan_all(&f), "") == 0;
    EXPECT_UINT(tsdb_series_woken(f.db), 18);
    fixture_close(&f);
    return is_right;
}

TEST(waking, y7_a_delete_hides_exactly_its_series_and_wakes_none)
{
    expect_rule(deletes_exactly, ENDED_WEAKEN_DELETES);
}
