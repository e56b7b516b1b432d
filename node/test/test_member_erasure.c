/* SPDX-License-Identifier: Apache-2.0 */
/* One node removes its copies. cluster-tests/erasure.py has clusters, and all kinds of values. */
#include "node/member/member_internal.h"
#include "node/test/solo.h"
#include "proto/cluster_version.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire.h"
#include "testkit/test.h"
#include "tsdb/vacuum/vacuum.h"

enum { ROWS = 5, CRASHES_MAX = 2000 };

static const char SECRET[] = "a secret of a customer";

static bool has_secret(struct bytes file)
{
    for (size_t at = 0; at + strlen(SECRET) <= file.size; at++) {
        if (file.data[at] == 'a' && memcmp(file.data + at, SECRET, strlen(SECRET)) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_stored_in(struct solo *s, const char *folder)
{
    struct io *io = fake_disk_io(s->disk);
    char dir[IO_PATH_MAX];
    struct io_name *names = NULL;
    size_t count = 0;
    bool found = false;
    EXPECT_OK(io_join(dir, storage_dir(s->storage), folder, NULL));
    EXPECT_OK(io_list(io, dir, &names, &count, NULL));
    for (size_t i = 0; i < count && !found; i++) {
        char path[IO_PATH_MAX];
        struct buf file = {0};
        EXPECT_OK(io_join(path, dir, names[i].name, NULL));
        EXPECT_OK(io_read_file(io, path, LIMIT_MIB, &file, NULL));
        found = has_secret(buf_bytes(&file));
        buf_deinit(&file);
    }
    mem_free(names);
    return found;
}

static bool is_stored(struct solo *s)
{
    return is_stored_in(s, "raft") || is_stored_in(s, "wal") || is_stored_in(s, "tsdb");
}

/* The secret is the tag of a series whose rows are deleted. */
static void open_with_secret(struct solo *s, unsigned level)
{
    struct buf body = {0};
    solo_open(s, (struct solo_options){.wal_level = level});
    solo_run(s, 1500);
    EXPECT_OK(solo_set(s, "wal_keep_segments", "8"));
    EXPECT_OK(solo_make_table(s));
    EXPECT_OK(solo_write_key(s, bytes_str(SECRET), 1));
    wire_put_str(&body, PB_DELETE_REQUEST_DATABASE, "t");
    wire_put_str(&body, PB_DELETE_REQUEST_TABLE, "kv");
    EXPECT_OK(solo_propose(s, COMMAND_DELETE, buf_bytes(&body)));
    buf_deinit(&body);
    for (int64_t i = 1; i <= ROWS; i++) {
        EXPECT_OK(solo_write(s, i));
    }
}

static enum err_code propose(struct solo *s, struct vacuum_order order)
{
    struct buf body = {0};
    vacuum_put_order(&body, &order);
    enum err_code code = solo_propose(s, COMMAND_VACUUM, buf_bytes(&body));
    buf_deinit(&body);
    return code;
}

static void erase_tags(struct solo *s)
{
    EXPECT_OK(propose(s, (struct vacuum_order){.erases_tags = true}));
    solo_run(s, 1000);
}

static bool is_done(struct solo *s)
{
    uint64_t index = tsdb_erased_index(s->member->db);
    return index != 0 && s->member->erasure.report.index_done == index;
}

TEST(member_erasure, it_ends_at_every_level_and_is_not_repeated_after_a_restart)
{
    for (unsigned level = WAL_LEVEL_OFF; level <= WAL_LEVEL_BYRL; level++) {
        struct solo s;
        open_with_secret(&s, level);
        EXPECT(is_stored(&s) || level == WAL_LEVEL_OFF);
        erase_tags(&s);
        EXPECT_OK(propose(&s, (struct vacuum_order){.erases_copies = true}));
        solo_run(&s, 2000);
        EXPECT(is_done(&s) && !is_stored(&s));
        uint64_t checkpoint = member_control(s.member)->checkpoint_index;
        solo_crash(&s, true);
        solo_start(&s);
        solo_run(&s, 5000);
        EXPECT(is_done(&s) && solo_count(&s) == ROWS);
        EXPECT_UINT(member_control(s.member)->checkpoint_index, checkpoint);
        solo_close(&s);
    }
}

TEST(member_erasure, a_standalone_node_empties_the_raft_log_of_an_earlier_era)
{
    struct solo s;
    open_with_secret(&s, WAL_LEVEL_BYRL);
    EXPECT_OK(solo_set(&s, "ts.wal.wal_level", "2"));
    erase_tags(&s);
    EXPECT(is_stored_in(&s, "raft"));
    EXPECT_OK(propose(&s, (struct vacuum_order){.erases_copies = true}));
    solo_run(&s, 2000);
    EXPECT(is_done(&s) && !is_stored(&s));
    solo_crash(&s, true);
    solo_start(&s);
    solo_run(&s, 2000);
    EXPECT_OK(solo_set(&s, "ts.wal.wal_level", "3"));
    EXPECT(solo_count(&s) == ROWS);
    solo_close(&s);
}

/* Returns whether the erasure ended before the disk stopped. */
static bool crash_after(unsigned level, uint64_t calls, bool power)
{
    struct solo s;
    open_with_secret(&s, level);
    erase_tags(&s);
    s.hold[LANE_POOL] = true; /* it reads DIR/erased there first */
    EXPECT_OK(propose(&s, (struct vacuum_order){.erases_copies = true}));
    s.hold[LANE_POOL] = false;
    fake_disk_stop_after(s.disk, calls);
    solo_run(&s, 2000);
    bool has_ended = !s.stopped && is_done(&s);
    solo_crash(&s, power);
    fake_disk_clear_faults(s.disk);
    solo_start(&s);
    solo_run(&s, 4000);
    EXPECT(is_done(&s) && !is_stored(&s) && solo_count(&s) == ROWS);
    solo_close(&s);
    return has_ended;
}

TEST(member_erasure, it_goes_on_after_a_crash_at_any_call_of_the_disk)
{
    for (unsigned level = WAL_LEVEL_BYRL - 1; level <= WAL_LEVEL_BYRL; level++) {
        uint64_t calls = 0;
        while (calls < CRASHES_MAX && !crash_after(level, calls, calls % 2 == 0)) {
            calls++;
        }
        EXPECT(calls > 20 && calls < CRASHES_MAX);
    }
}
