/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/state/archive_state.h"

#include "tsdb/test/fixture.h"

static enum err_code send(struct fixture *f, enum archive_event_kind kind, uint64_t number)
{
    struct buf body = {0};
    archive_event_put(&body, &(struct archive_event){kind, number, bytes_str("text"), 0});
    enum err_code code = apply_body(f, COMMAND_ARCHIVE, buf_bytes(&body));
    buf_deinit(&body);
    return code;
}

static struct fixture open_archiving(void)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(raise_cluster_version(&f, 2));
    EXPECT_OK(set_setting(&f, "archive_mode", "on"));
    return f;
}

/* A refused command is in the log all the same. */
static void log_bytes(struct fixture *f, size_t size)
{
    struct buf body = {0};
    buf_put_zeros(&body, size);
    EXPECT(apply_body(f, COMMAND_WRITE, buf_bytes(&body)) != ERR_OK);
    buf_deinit(&body);
}

TEST(archive_state, files_follow_each_other_and_hold_the_log_until_they_are_stored)
{
    struct fixture f = open_archiving();
    uint64_t first = f.index;
    EXPECT_OK(set_setting(&f, "archive_file_size", "64KiB"));
    log_bytes(&f, 70000);
    uint64_t full = f.index;
    EXPECT_OK(send(&f, ARCHIVE_POINT, 0));
    struct archive_status s = archive_state_status(f.db);
    EXPECT_UINT(s.pending_count, 2);
    EXPECT_UINT(s.held_index, first);
    EXPECT_UINT(s.next.index_last, full);
    EXPECT_OK(send(&f, ARCHIVE_STORED, 2));
    EXPECT_OK(send(&f, ARCHIVE_FAILED, 1));
    EXPECT_STR(archive_state_status(f.db).failure, "text");
    EXPECT_OK(send(&f, ARCHIVE_STORED, 1));
    EXPECT_OK(send(&f, ARCHIVE_STORED, 1));
    struct archive_status after = archive_state_status(f.db);
    EXPECT_UINT(after.stats.stored_count, 1);
    EXPECT_UINT(after.stats.failed_count, 1);
    EXPECT_STR(after.failure, "");
    EXPECT_UINT(after.held_index, full + 1);
    EXPECT_UINT(after.next.chain_before, s.next.chain);
    EXPECT(!after.open_has_changes);
    fixture_close(&f);
}

TEST(archive_state, beyond_the_bound_the_oldest_files_become_one_gap)
{
    struct fixture f = open_archiving();
    uint64_t first = f.index;
    EXPECT_OK(set_setting(&f, "archive_keep_size", "4MiB"));
    for (int i = 0; i < 16; i++) {
        log_bytes(&f, 600000);
        EXPECT(archive_state_status(f.db).held_size <= 4 << 20);
    }
    struct archive_status s = archive_state_status(f.db);
    EXPECT_UINT(s.gaps.count, 1);
    EXPECT_UINT(s.gaps.index_first, first);
    EXPECT_UINT(s.gaps.index_last + 1, s.held_index);
    EXPECT_UINT(s.marker_number, 1);
    EXPECT_UINT(s.pending_count, 3);
    fixture_close(&f);
}

TEST(archive_state, turning_it_off_releases_the_log_and_never_reuses_a_number)
{
    struct fixture f = open_archiving();
    EXPECT_OK(send(&f, ARCHIVE_SWITCH, 0));
    EXPECT_OK(set_setting(&f, "archive_mode", "off"));
    EXPECT_UINT(archive_state_status(f.db).held_index, 0);
    EXPECT_OK(set_setting(&f, "wal_level", "minimal"));
    EXPECT_ERR(send(&f, ARCHIVE_POINT, 0), ERR_STATE);
    EXPECT_OK(set_setting(&f, "wal_level", "replica"));
    EXPECT_OK(set_setting(&f, "archive_mode", "on"));
    struct archive_status s = archive_state_status(f.db);
    EXPECT_UINT(s.open.number, 3);
    EXPECT_UINT(s.held_index, f.index);
    EXPECT_UINT(s.marker_number, 1);
    EXPECT_UINT(s.gaps.count, 0);
    fixture_close(&f);
}

TEST(archive_state, a_node_that_starts_from_a_checkpoint_goes_on_as_one_that_did_not)
{
    struct fixture pair[] = {open_archiving(), open_archiving()};
    for (size_t i = 0; i < 2; i++) {
        struct fixture *f = &pair[i];
        EXPECT_OK(send(f, ARCHIVE_SWITCH, 0));
        EXPECT_OK(send(f, ARCHIVE_SWITCH, 0));
        EXPECT_OK(send(f, ARCHIVE_LOST, 1));
        EXPECT_OK(send(f, ARCHIVE_FAILED, 1));
        EXPECT_OK(checkpoint(f, NULL));
        if (i == 1) {
            tsdb_close(f->db);
            REQUIRE_OK(open_at(f, f->index));
        }
        EXPECT_OK(put(f, "a", "1 1 1 true x"));
        EXPECT_OK(checkpoint(f, NULL));
        EXPECT_UINT(archive_state_status(f->db).next.number, 2);
    }
    expect_same_manifest(&pair[0], &pair[1]);
    fixture_close(&pair[0]);
    fixture_close(&pair[1]);
}

static uint64_t lost_place_after(struct fixture *f, const char *text, uint64_t place_id)
{
    struct buf body = {0};
    archive_event_put(&body, &(struct archive_event){ARCHIVE_FAILED, 1, bytes_str(text), place_id});
    EXPECT_OK(apply_body(f, COMMAND_ARCHIVE, buf_bytes(&body)));
    buf_deinit(&body);
    uint64_t applied = archive_state_status(f->db).lost_place_id;
    EXPECT_OK(checkpoint(f, NULL));
    tsdb_close(f->db);
    REQUIRE_OK(open_at(f, f->index));
    EXPECT_UINT(archive_state_status(f->db).lost_place_id, applied);
    return applied;
}

TEST(archive_state, a_lost_place_is_a_field_from_cluster_version_4_on)
{
    const char *tagged = "[lost-mark 00000000000000ab] it is gone";
    struct fixture f = open_archiving();
    EXPECT_OK(send(&f, ARCHIVE_SWITCH, 0));
    EXPECT_UINT(lost_place_after(&f, tagged, 0), 0xab);
    EXPECT_OK(raise_cluster_version(&f, 3));
    EXPECT_OK(raise_cluster_version(&f, 4));
    EXPECT_UINT(archive_state_status(f.db).lost_place_id, 0xab);
    EXPECT_UINT(lost_place_after(&f, tagged, 0), 0);
    EXPECT_UINT(lost_place_after(&f, "any words", 7), 7);
    EXPECT_OK(send(&f, ARCHIVE_STORED, 1));
    EXPECT_UINT(archive_state_status(f.db).lost_place_id, 0);
    fixture_close(&f);
}
