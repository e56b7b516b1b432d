/* SPDX-License-Identifier: Apache-2.0 */
/* What a node writes is read in unit.node.storage. */
#include "wal/wal_promise.h"

#include "testkit/fake_disk.h"
#include "testkit/fake_disk_damage.h"
#include "testkit/test.h"
#include "wal/test/promise_fixture.h"

static const struct wal_extent extent = {.segment_first = 3,
                                         .segment_last = 7,
                                         .index_last = 100,
                                         .term_last = 4,
                                         .sequence_last = 120,
                                         .lsn_durable = 500000,
                                         .index_cut = 50,
                                         .term_cut = 2};

static const char *const copies[][2] = {
    [WAL_RAFT] = {"hard-state.0", "hard-state.1"},
    [WAL_LOCAL] = {"control.0", "control.1"},
};

TEST(wal_promise, is_read_while_one_copy_is_whole)
{
    for (unsigned role = WAL_RAFT; role <= WAL_LOCAL; role++) {
        struct fake_disk *d = fake_disk_create(1);
        struct io *io = fake_disk_io(d);
        struct wal_extent read;
        struct err e = {0};
        EXPECT_ERR(wal_promise_read(io, "/", role, &read, &e), ERR_NOT_FOUND);
        REQUIRE_OK(promise_write(io, "/", role, &extent, &e));
        EXPECT_OK(wal_promise_read(io, "/", role, &read, &e));
        EXPECT_MEM(&read, &extent, sizeof read);
        fake_disk_flip_bit(d, copies[role][0], 40, 1);
        EXPECT_OK(wal_promise_read(io, "/", role, &read, &e));
        EXPECT_MEM(&read, &extent, sizeof read);
        fake_disk_remove(d, copies[role][1]);
        EXPECT_ERR(wal_promise_read(io, "/", role, &read, &e), ERR_CORRUPT);
        EXPECT_UINT(read.segment_last, 0);
        fake_disk_destroy(d);
    }
}

static enum err_code read_payload(enum wal_role role, struct bytes payload, struct err *e)
{
    struct fake_disk *d = fake_disk_create(1);
    struct wal_extent read;
    REQUIRE_OK(promise_put(fake_disk_io(d), "/", role, payload, e));
    enum err_code code = wal_promise_read(fake_disk_io(d), "/", role, &read, e);
    EXPECT(code == ERR_OK || read.segment_last == 0);
    fake_disk_destroy(d);
    return code;
}

TEST(wal_promise, of_a_payload_cut_short_or_of_a_newer_format_is_refused)
{
    for (unsigned role = WAL_RAFT; role <= WAL_LOCAL; role++) {
        struct buf payload = {0};
        struct err e = {0};
        promise_encode(role, &extent, &payload);
        for (size_t size = 0; size < payload.size; size += 5) {
            EXPECT_ERR(read_payload(role, bytes_of(payload.data, size), &e), ERR_CORRUPT);
        }
        payload.data[0]++;
        EXPECT_ERR(read_payload(role, buf_bytes(&payload), &e), ERR_UNSUPPORTED);
        buf_deinit(&payload);
    }
}

TEST(wal_promise, that_can_not_be_right_is_refused)
{
    struct wal_extent wrong[] = {extent, extent};
    wrong[0].segment_first = 8;
    wrong[1].index_cut = UINT64_MAX;
    for (size_t i = 0; i < 2; i++) {
        struct buf payload = {0};
        struct err e = {0};
        promise_encode(WAL_LOCAL, &wrong[i], &payload);
        EXPECT_ERR(read_payload(WAL_LOCAL, buf_bytes(&payload), &e), ERR_CORRUPT);
        EXPECT_CONTAINS(e.text, "control has no valid extent");
        buf_deinit(&payload);
    }
}
