/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/state/leases.h"

#include "proto/lease_change.h"
#include "tsdb/state/sections.h"
#include "tsdb/test/fixture.h"
#include "tsdb/view.h"

static struct fixture open_version_3(void)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_3));
    return f;
}

static enum err_code change(struct fixture *f, struct lease_change change)
{
    struct buf body = {0};
    lease_change_put(&body, &change);
    enum err_code code = apply_body(f, COMMAND_LEASE, buf_bytes(&body));
    buf_deinit(&body);
    return code;
}

static uint64_t take(struct fixture *f, uint64_t node)
{
    EXPECT_OK(change(f, (struct lease_change){.action = LEASE_TAKE, .node = node}));
    return f->index;
}

static void end(struct fixture *f, uint64_t id)
{
    EXPECT_OK(change(f, (struct lease_change){.action = LEASE_END, .id = id}));
}

static enum err_code write_as(struct fixture *f, struct command command)
{
    struct buf body = {0};
    make_write_request(&body, "m", "a", "1 1 - - -");
    command.kind = COMMAND_WRITE;
    command.body = buf_bytes(&body);
    enum err_code code = apply_command_of(f, command);
    buf_deinit(&body);
    return code;
}

static enum err_code write_under(struct fixture *f, uint64_t lease)
{
    return write_as(f, (struct command){.lease = lease});
}

TEST(leases, they_need_cluster_version_3)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_2));
    EXPECT_ERR(change(&f, (struct lease_change){.action = LEASE_TAKE, .node = 1}), ERR_STATE);
    EXPECT_ERR(write_under(&f, f.index), ERR_FENCED);
    fixture_close(&f);
}

TEST(leases, a_command_of_an_ended_lease_has_no_effect)
{
    struct fixture f = open_version_3();
    uint64_t first = take(&f, 1);
    uint64_t other = take(&f, 2);
    struct tsdb_view *before = tsdb_view_pin(f.db);
    uint64_t second = take(&f, 1);
    EXPECT(leases_is_live(before->version->leases, first));
    tsdb_view_unpin(before);
    EXPECT_ERR(write_under(&f, first), ERR_FENCED);
    end(&f, other);
    end(&f, other);
    EXPECT_ERR(write_under(&f, other), ERR_FENCED);
    EXPECT_STR(scan_all(&f), "");
    EXPECT_OK(write_under(&f, second));
    EXPECT_OK(change(&f, (struct lease_change){.action = LEASE_END_ALL}));
    EXPECT_ERR(write_under(&f, second), ERR_FENCED);
    EXPECT_UINT(tsdb_lease_count(f.db), 0);
    fixture_close(&f);
}

TEST(leases, a_repeat_gets_its_first_answer_after_the_lease_has_ended)
{
    struct fixture f = open_version_3();
    uint64_t session = open_session(&f, 0);
    struct command command = {.session = session, .sequence = 1, .lease = take(&f, 1)};
    EXPECT_OK(write_as(&f, command));
    end(&f, command.lease);
    EXPECT_OK(write_as(&f, command));
    EXPECT(f.result.repeated);
    command.sequence++;
    EXPECT_ERR(write_as(&f, command), ERR_FENCED);
    EXPECT_ERR(write_as(&f, command), ERR_FENCED);
    EXPECT(f.result.repeated);
    fixture_close(&f);
}

TEST(leases, they_are_in_the_checkpoint_and_in_the_hash)
{
    struct fixture f = open_version_3();
    struct hash128 without = state_hash(&f);
    uint64_t ended = take(&f, 1);
    EXPECT(!hash128_equal(state_hash(&f), without));
    uint64_t live = take(&f, 2);
    end(&f, ended);
    EXPECT_OK(checkpoint(&f, NULL));
    struct hash128 stored = state_hash(&f);
    tsdb_close(f.db);
    REQUIRE_OK(open_at(&f, f.index));
    EXPECT(hash128_equal(state_hash(&f), stored));
    EXPECT(!tsdb_lease_is_live(f.db, ended));
    EXPECT(tsdb_lease_is_live(f.db, live));
    (void)take(&f, 2);
    EXPECT(!tsdb_lease_is_live(f.db, live));
    fixture_close(&f);
}

TEST(leases, a_lost_record_does_not_cost_the_changes_of_its_lease)
{
    struct fixture f = open_version_3();
    uint64_t ended = take(&f, 1);
    end(&f, ended);
    uint64_t lost = ++f.index;
    EXPECT_ERR(write_under(&f, lost), ERR_FENCED);
    tsdb_expect_gaps(f.db, UINT64_MAX);
    EXPECT_ERR(write_under(&f, ended), ERR_FENCED);
    EXPECT_OK(write_under(&f, lost));
    EXPECT(tsdb_lease_is_live(f.db, lost));
    EXPECT_OK(change(&f, (struct lease_change){.action = LEASE_END_ALL}));
    EXPECT_ERR(write_under(&f, lost), ERR_FENCED);
    fixture_close(&f);
}

TEST(leases, their_number_is_limited_and_a_malformed_section_is_refused)
{
    struct fixture f = open_version_3();
    for (uint64_t node = 1; node <= LEASES_MAX; node++) {
        (void)take(&f, node);
    }
    EXPECT_ERR(change(&f, (struct lease_change){.action = LEASE_TAKE, .node = 999}), ERR_FULL);
    (void)take(&f, 1);
    uint8_t section[2 + 2 * 9] = {SECTION_LEASES, 2 * 9, 5, [11] = 5};
    EXPECT_ERR(sections_load(f.db, bytes_of(section, sizeof section), &f.err), ERR_CORRUPT);
    fixture_close(&f);
}
