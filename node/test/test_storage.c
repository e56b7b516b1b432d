/* SPDX-License-Identifier: Apache-2.0 */
#include "node/disk/storage.h"

#include <string.h>

#include "base/mem.h"
#include "io/io_twin.h"
#include "proto/command.h"
#include "raft/configuration.h"
#include "testkit/fake_disk.h"
#include "testkit/fake_disk_damage.h"
#include "testkit/test.h"
#include "wal/wal_promise.h"

static struct storage_options options_on(struct fake_disk *d)
{
    return (struct storage_options){
        .io = fake_disk_io(d),
        .dir = "/var/data",
        .name = "n1",
        .segment_size = 64 * 1024,
        .recovery_mode = -1,
    };
}

static struct fake_disk *new_disk(void)
{
    struct fake_disk *d = fake_disk_create(3);
    EXPECT_OK(io_mkdir(fake_disk_io(d), "/var", NULL));
    EXPECT_OK(io_sync_dir(fake_disk_io(d), "/", NULL));
    return d;
}

static struct storage *open_at(struct fake_disk *d, const char *dir)
{
    struct storage_options options = options_on(d);
    options.dir = dir;
    struct storage *s = NULL;
    struct err e = {0};
    enum err_code code = storage_open(&options, &s, &e);
    EXPECT_STR(code == ERR_OK ? "" : e.text, "");
    return s;
}

static struct storage *open_on(struct fake_disk *d)
{
    return open_at(d, "/var/data");
}

static void found(struct storage *s)
{
    struct hard_state *h = &(struct hard_state){0};
    *h = *storage_hard(s);
    h->cluster_id = 77;
    struct control c = *storage_control(s);
    c.cluster_id = 77;
    EXPECT_OK(storage_put_hard(s, h, NULL));
    EXPECT_OK(storage_put_control(s, &c, NULL));
    EXPECT_OK(storage_make_log(s, STORAGE_RAFT, 0, 0, NULL));
}

TEST(storage, a_first_start_can_be_cut_short_at_every_call)
{
    struct fake_disk *counted = new_disk();
    uint64_t before = fake_disk_calls(counted);
    EXPECT_OK(storage_close(open_on(counted), false, NULL));
    uint64_t calls = fake_disk_calls(counted) - before;
    fake_disk_destroy(counted);
    EXPECT(calls > 20);
    for (uint64_t k = 0; k < calls; k++) {
        for (int keep = 0; keep < 2; keep++) {
            struct fake_disk *d = new_disk();
            struct storage_options options = options_on(d);
            struct storage *s = NULL;
            fake_disk_stop_after(d, k);
            if (storage_open(&options, &s, NULL) == ERR_OK) {
                EXPECT_OK(storage_close(s, false, NULL));
            }
            fake_disk_clear_faults(d);
            if (keep != 0) {
                fake_disk_power_fail_keep_all(d);
            } else {
                fake_disk_power_fail_lose_all(d);
            }
            s = open_on(d);
            REQUIRE(s != NULL);
            EXPECT(storage_hard(s)->directory_id != 0);
            EXPECT_OK(storage_close(s, false, NULL));
            fake_disk_destroy(d);
        }
    }
}

/* Without the sync of its parent, a new directory is gone after a power failure,
 * and the node founds a second time. */
TEST(storage, a_new_directory_survives_a_power_failure)
{
    static const char *const names[] = {"/var/data", "/var/data/"}; /* as a shell completes it */
    for (size_t i = 0; i < 2; i++) {
        struct fake_disk *d = new_disk();
        struct storage *s = open_at(d, names[i]);
        uint64_t id = storage_hard(s)->directory_id;
        fake_disk_kill(d);
        EXPECT_OK(storage_close(s, false, NULL));
        fake_disk_power_fail_lose_all(d);
        s = open_at(d, names[i]);
        EXPECT_UINT(storage_hard(s)->directory_id, id);
        EXPECT_UINT(storage_hard(s)->start_counter, 2);
        EXPECT_OK(storage_close(s, false, NULL));
        fake_disk_destroy(d);
    }
}

/* It survives already, and nothing else above it is needed. */
TEST(storage, a_directory_that_is_there_needs_no_right_to_read_the_one_above)
{
    struct fake_disk *d = new_disk();
    struct fake_disk_fault fault = {
        .call = FAKE_DISK_SYNC_DIR, .path = ".", .nth = 1, .code = ERR_PERMISSION};
    EXPECT_OK(storage_close(open_at(d, "data"), false, NULL));
    fake_disk_fail(d, fault);
    struct storage *s = open_at(d, "data");
    REQUIRE(s != NULL);
    EXPECT_UINT(storage_hard(s)->start_counter, 2);
    EXPECT_UINT(fake_disk_faults_seen(d), 1);
    EXPECT_OK(storage_close(s, false, NULL));
    fake_disk_destroy(d);
}

/* A volume in an image that can't be written to: its name was there before the node. */
TEST(storage, a_directory_above_that_knows_no_sync_is_no_reason_not_to_start)
{
    struct fake_disk *d = new_disk();
    struct fake_disk_fault fault = {.call = FAKE_DISK_SYNC_DIR,
                                    .path = ".",
                                    .nth = 1,
                                    .for_ever = true,
                                    .code = ERR_UNSUPPORTED};
    fake_disk_fail(d, fault);
    for (unsigned start = 1; start <= 2; start++) {
        struct storage *s = open_at(d, "data");
        REQUIRE(s != NULL);
        EXPECT_UINT(storage_hard(s)->start_counter, start);
        EXPECT_UINT(fake_disk_faults_seen(d), start);
        EXPECT_OK(storage_close(s, false, NULL));
    }
    fake_disk_destroy(d);
}

TEST(storage, a_second_process_is_refused)
{
    struct fake_disk *d = new_disk();
    struct storage *s = open_on(d);
    struct storage_options options = options_on(d);
    struct storage *second = NULL;
    EXPECT_ERR(storage_open(&options, &second, NULL), ERR_STATE);
    EXPECT_OK(storage_close(s, false, NULL));
    fake_disk_destroy(d);
}

/* The position record states where the lost log ended. Without it the end is unknown. */
static void lose_log(bool position_too)
{
    struct fake_disk *d = new_disk();
    struct storage *s = open_on(d);
    found(s);
    struct wal_entry entry = {.index = 1, .term = 1, .type = WAL_CHANGE, .payload = bytes_str("x")};
    EXPECT_OK(wal_append(storage_wal(s, STORAGE_RAFT), &entry, 1, 0, NULL));
    storage_want_sync(s, STORAGE_RAFT);
    storage_sync(s);
    EXPECT(storage_failed(s) == NULL);
    EXPECT_OK(storage_close(s, true, NULL));
    fake_disk_remove(d, "/var/data/raft/000000010000000000000001");
    if (position_too) {
        fake_disk_remove(d, "/var/data/position.raft");
    }
    s = open_on(d);
    REQUIRE(s != NULL);
    const struct wal *log = storage_wal(s, STORAGE_RAFT);
    EXPECT(wal_end_unknown(log) == position_too);
    if (!position_too) {
        EXPECT_UINT(wal_index_last(log), 1);
        EXPECT(wal_hole_at(log, 1) != NULL);
    }
    EXPECT_OK(storage_close(s, false, NULL));
    fake_disk_destroy(d);
}

TEST(storage, a_lost_log_is_not_taken_for_an_empty_one)
{
    lose_log(false);
    lose_log(true);
}

/* tidemark wal verify reads them without the node's code (wal_promise.h). */
TEST(storage, keeps_the_extents_where_an_outsider_finds_them)
{
    struct fake_disk *d = new_disk();
    struct storage *s = open_on(d);
    struct wal_extent raft;
    struct wal_extent local;
    found(s);
    EXPECT_OK(wal_promise_read(fake_disk_io(d), "/var/data", WAL_LOCAL, &local, NULL));
    EXPECT_UINT(local.segment_last, 0); /* there is none yet */
    EXPECT_OK(storage_make_log(s, STORAGE_LOCAL, 5, 1, NULL));
    EXPECT_OK(storage_close(s, true, NULL));
    s = open_on(d); /* with a second start in hard state */
    REQUIRE(s != NULL);
    EXPECT_OK(wal_promise_read(fake_disk_io(d), "/var/data", WAL_RAFT, &raft, NULL));
    EXPECT_OK(wal_promise_read(fake_disk_io(d), "/var/data", WAL_LOCAL, &local, NULL));
    EXPECT(raft.segment_last > 0 && local.index_cut == 5);
    EXPECT_MEM(&raft, &storage_hard(s)->raft_extent, sizeof raft);
    EXPECT_MEM(&local, &storage_control(s)->local_extent, sizeof local);
    EXPECT_OK(storage_close(s, false, NULL));
    fake_disk_destroy(d);
}

TEST(storage, a_failed_sync_is_final)
{
    struct fake_disk *d = new_disk();
    struct storage *s = open_on(d);
    found(s);
    struct wal_entry entry = {.index = 1, .term = 1, .type = WAL_CHANGE, .payload = bytes_str("x")};
    EXPECT_OK(wal_append(storage_wal(s, STORAGE_RAFT), &entry, 1, 0, NULL));
    fake_disk_fail_next(d, FAKE_DISK_SYNC, ERR_IO);
    storage_want_sync(s, STORAGE_RAFT);
    storage_sync(s);
    EXPECT_CONTAINS(storage_failed(s), "injected");
    EXPECT_OK(storage_close(s, true, NULL)); /* says nothing more to the disk */
    fake_disk_destroy(d);
}

TEST(storage, settings_reach_the_log_that_is_there_and_the_one_made_later)
{
    enum { COUNT = 8, SIZE = 400 };
    static uint8_t payload[SIZE];
    struct fake_disk *d = new_disk();
    struct storage *s = open_on(d);
    found(s);
    const struct storage_log_settings settings = {
        .sync_method = {[STORAGE_RAFT] = WAL_OPEN_DATASYNC, [STORAGE_LOCAL] = WAL_FDATASYNC},
        .buffer_size = 1500,
    };
    EXPECT_OK(storage_set_log_settings(s, &settings, NULL));
    EXPECT_OK(storage_make_log(s, STORAGE_LOCAL, 0, 0, NULL));
    struct wal_entry entries[COUNT];
    for (size_t i = 0; i < COUNT; i++) {
        entries[i] = (struct wal_entry){
            .index = i + 1, .term = 1, .type = WAL_COMMAND, .payload = bytes_of(payload, SIZE)};
    }
    for (int i = STORAGE_RAFT; i <= STORAGE_LOCAL; i++) {
        struct wal *w = storage_wal(s, (enum storage_log)i);
        uint64_t before = wal_stats(w).buffers_full;
        EXPECT_OK(wal_append(w, entries, COUNT, 0, NULL));
        EXPECT_UINT(wal_stats(w).buffers_full - before, 2); /* 3 + 3 + 2 records */
        EXPECT((wal_lsn_durable(w) == wal_lsn_end(w)) == (i == STORAGE_RAFT));
    }
    EXPECT_OK(storage_close(s, false, NULL));
    fake_disk_destroy(d);
}

/* Only who names another size is refused; the directory is as before. */
TEST(storage, the_size_of_segments_is_that_of_the_directory)
{
    struct fake_disk *d = new_disk();
    struct storage *s = open_on(d);
    found(s);
    uint64_t counter = storage_hard(s)->start_counter;
    EXPECT_OK(storage_close(s, true, NULL));
    struct storage_options options = options_on(d);
    struct err e = {0};
    options.segment_size = 128 * 1024;
    options.segment_size_given = true;
    EXPECT_ERR(storage_open(&options, &s, &e), ERR_INVALID);
    EXPECT_STR(e.text, "/var/data was created with wal-segment-size 64KiB, which cannot be changed "
                       "to 128KiB: leave the option out, or use a new directory");
    options.segment_size_given = false;
    REQUIRE_OK(storage_open(&options, &s, &e));
    EXPECT_UINT(storage_segment_size(s), 64 * 1024);
    EXPECT_UINT(storage_hard(s)->start_counter, counter + 1);
    EXPECT(storage_was_clean(s));
    EXPECT_OK(storage_close(s, true, NULL));
    options.segment_size = 64 * 1024;
    options.segment_size_given = true;
    REQUIRE_OK(storage_open(&options, &s, &e));
    EXPECT_OK(storage_close(s, true, NULL));
    fake_disk_destroy(d);
}

/* Opens the directory as a node of that name, and closes it again. */
static void expect_named(const struct storage_options *options, const char *name)
{
    struct storage *s = NULL;
    REQUIRE_OK(storage_open(options, &s, NULL));
    EXPECT_STR(storage_hard(s)->name, name);
    EXPECT_OK(storage_close(s, false, NULL));
}

/* Others know it by that. A name that is made from its address is another when it moves. */
TEST(storage, a_member_keeps_its_name_until_it_is_given_another)
{
    struct fake_disk *d = new_disk();
    struct storage_options options = options_on(d);
    expect_named(&options, "n1");
    options.name = "n2";
    expect_named(&options, "n2"); /* nobody knows it yet */
    struct storage *s = open_on(d);
    found(s);
    EXPECT_OK(storage_close(s, false, NULL));
    options.name = "n3";
    expect_named(&options, "n1");
    s = open_on(d);
    EXPECT_OK(storage_give_up_identity(s, NULL));
    EXPECT_OK(storage_close(s, false, NULL));
    expect_named(&options, "n1"); /* whose place it is to take */
    options.name_given = true;
    expect_named(&options, "n3");
    options.name_given = false;
    options.name = "n4";
    expect_named(&options, "n3");
    fake_disk_destroy(d);
}

/* Whatever it was called at its first start. */
TEST(storage, a_member_has_the_name_that_others_know)
{
    struct fake_disk *d = new_disk();
    struct storage_options options = options_on(d);
    struct storage *s = open_on(d);
    found(s);
    struct hard_state *h = &(struct hard_state){0};
    *h = *storage_hard(s);
    struct configuration c = {
        .count = 1, .servers = {{.id = h->directory_id, .role = SERVER_VOTER, .address = "a@h:1"}}};
    struct buf bytes = {0};
    configuration_encode(&c, &bytes);
    EXPECT_OK(hard_state_set_blob(&h->committed, 1, buf_bytes(&bytes), NULL));
    buf_deinit(&bytes);
    EXPECT_OK(storage_put_hard(s, h, NULL));
    EXPECT_OK(storage_close(s, false, NULL));
    expect_named(&options, "a");
    fake_disk_destroy(d);
}

/* It joins nothing under its name, and may get the one of its machine before others come. */
TEST(storage, a_node_without_raft_is_named_by_its_address)
{
    struct fake_disk *d = new_disk();
    struct storage_options options = options_on(d);
    struct storage *s = open_on(d);
    found(s);
    struct control c = *storage_control(s);
    struct control_era era = {.log = CONTROL_LOG_LOCAL, .index_first = 1, .term_first = 1};
    EXPECT_OK(control_add_era(&c, &era, NULL));
    EXPECT_OK(storage_put_control(s, &c, NULL));
    EXPECT_OK(storage_close(s, false, NULL));
    options.name = "n2";
    options.upgrades_data = true;
    expect_named(&options, "n2");
    fake_disk_destroy(d);
}

/* Or a busy log would have to wait for the file that it needs next. */
TEST(storage, the_next_segment_is_ready_before_a_busy_log_is_half_full)
{
    enum { SEGMENT = 64 * 1024 * 1024, BATCH = 3 * 1024 * 1024 };
    struct fake_disk *d = new_disk();
    struct storage_options options = options_on(d);
    options.segment_size = SEGMENT;
    struct storage *s = NULL;
    REQUIRE_OK(storage_open(&options, &s, NULL));
    found(s);
    struct storage_room room = {0};
    void *payload = mem_zalloc(BATCH);
    uint64_t index = 0;
    while (!room.done) {
        struct wal_entry entry = {
            .index = ++index, .term = 1, .type = WAL_COMMAND, .payload = bytes_of(payload, BATCH)};
        REQUIRE_OK(wal_append(storage_wal(s, STORAGE_RAFT), &entry, 1, 0, NULL));
        storage_prepare(s, true, &room);
    }
    EXPECT(index * BATCH < SEGMENT / 8 * 3);
    mem_free(payload);
    EXPECT_OK(storage_close(s, false, NULL));
    fake_disk_destroy(d);
}

TEST(storage, knows_a_clean_stop_from_a_crash)
{
    struct fake_disk *d = new_disk();
    struct storage *s = open_on(d);
    found(s);
    EXPECT_OK(storage_close(s, true, NULL));
    s = open_on(d);
    EXPECT(storage_was_clean(s));
    EXPECT_OK(storage_close(s, false, NULL));
    s = open_on(d);
    EXPECT(!storage_was_clean(s));
    EXPECT_OK(storage_close(s, false, NULL));
    fake_disk_destroy(d);
}

/* The old id may never come back, the cluster is not forgotten, whatever is cut short. */
TEST(storage, giving_up_an_identity_can_be_cut_short_at_every_call)
{
    struct fake_disk *base = new_disk();
    struct storage *s = open_on(base);
    found(s);
    uint64_t old = storage_hard(s)->directory_id;
    EXPECT_OK(storage_close(s, false, NULL));
    struct fake_disk_image *image = fake_disk_snapshot(base);
    bool finished = false;
    for (uint64_t k = 0; !finished; k++) {
        REQUIRE(k < 500);
        fake_disk_restore(base, image);
        s = open_on(base);
        REQUIRE(s != NULL);
        fake_disk_stop_after(base, k);
        finished = storage_give_up_identity(s, NULL) == ERR_OK;
        EXPECT(storage_hard(s)->directory_id != 0); /* it still says who it is */
        fake_disk_kill(base);
        EXPECT_OK(storage_close(s, false, NULL));
        fake_disk_clear_faults(base);
        fake_disk_power_fail_lose_all(base);
        s = open_on(base);
        REQUIRE(s != NULL);
        uint64_t id = storage_hard(s)->directory_id;
        bool still_old = id == old && storage_has(s, STORAGE_RAFT);
        bool newcomer = id != old && !storage_has(s, STORAGE_RAFT);
        EXPECT(still_old || newcomer);
        EXPECT_UINT(storage_hard(s)->cluster_id, 77);
        EXPECT(!finished || newcomer);
        EXPECT_OK(storage_close(s, false, NULL));
    }
    fake_disk_image_free(image);
    fake_disk_destroy(base);
}

/* Somebody tidied up while the node ran. */
TEST(storage, an_identity_is_given_up_whole_without_a_place_for_what_is_lost)
{
    struct fake_disk *d = new_disk();
    struct storage *s = open_on(d);
    found(s);
    uint64_t old = storage_hard(s)->directory_id;
    EXPECT_OK(io_rmdir(fake_disk_io(d), "/var/data/lost", NULL));
    EXPECT_OK(storage_give_up_identity(s, NULL));
    EXPECT_OK(storage_close(s, false, NULL));
    EXPECT(fake_disk_has(d, "/var/data/lost/raft-1"));
    s = open_on(d);
    REQUIRE(s != NULL);
    EXPECT(storage_hard(s)->directory_id != old);
    EXPECT(!storage_has(s, STORAGE_RAFT));
    EXPECT_OK(storage_close(s, false, NULL));
    fake_disk_destroy(d);
}

/* --- the cluster version of the directory --- */

/* Release 0.1.0 refuses any format but 1. */
static uint32_t hard_state_format(struct fake_disk *d)
{
    struct buf copy = {0};
    REQUIRE_OK(io_read_file(fake_disk_io(d), "/var/data/hard-state.1", IO_TWIN_SIZE, &copy, NULL));
    uint32_t format = bytes_get_u32(copy.data + 4);
    buf_deinit(&copy);
    return format;
}

TEST(storage, only_the_entry_that_raises_the_cluster_version_changes_the_format)
{
    static const uint8_t raise[] = {COMMAND_CLUSTER_VERSION, 0, 0, 0, 2, 0x08, 2};
    struct wal_entry records[] = {
        {.type = WAL_CHANGE, .payload = bytes_of(raise, sizeof raise)},
        {.type = WAL_COMMAND, .payload = bytes_of("\x01\0\0\0\0", 5)},
        {.type = WAL_COMMAND, .payload = bytes_of(raise, sizeof raise)},
    };
    struct fake_disk *d = new_disk();
    struct storage *s = open_on(d);
    found(s);
    EXPECT_OK(storage_admit(s, records, 2, NULL));
    EXPECT_UINT(storage_cluster_version(s), 1);
    EXPECT_UINT(hard_state_format(d), 1);
    EXPECT_OK(storage_admit(s, records, 3, NULL));
    EXPECT_UINT(storage_cluster_version(s), 2);
    EXPECT_UINT(hard_state_format(d), 2);
    struct wal_extent extent;
    EXPECT_OK(wal_promise_read(fake_disk_io(d), "/var/data", WAL_RAFT, &extent, NULL));
    EXPECT_UINT(extent.segment_last, 1);
    EXPECT_OK(storage_close(s, false, NULL));
    fake_disk_destroy(d);
}

TEST(storage, the_cluster_version_survives_older_hard_state_a_restart_and_a_new_identity)
{
    struct fake_disk *d = new_disk();
    struct storage *s = open_on(d);
    found(s);
    struct hard_state *before = mem_dup(storage_hard(s), sizeof *before);
    EXPECT_OK(storage_require_version(s, 2, NULL));
    EXPECT_OK(storage_require_version(s, 1, NULL));
    EXPECT_OK(storage_put_hard(s, before, NULL));
    EXPECT_OK(storage_give_up_identity(s, NULL));
    EXPECT_OK(storage_close(s, false, NULL));
    s = open_on(d);
    EXPECT(storage_hard(s)->directory_id != before->directory_id);
    EXPECT_UINT(storage_cluster_version(s), 2);
    EXPECT_OK(storage_close(s, false, NULL));
    mem_free(before);
    fake_disk_destroy(d);
}

TEST(storage, a_directory_of_a_later_cluster_version_is_refused)
{
    struct fake_disk *d = new_disk();
    struct storage *s = open_on(d);
    struct storage_options options = options_on(d);
    struct err e;
    EXPECT_OK(storage_require_version(s, 99, NULL));
    EXPECT_OK(storage_close(s, false, NULL));
    EXPECT_ERR(storage_open(&options, &s, &e), ERR_UNSUPPORTED);
    EXPECT_CONTAINS(e.text, "format 99, this program knows 7: run a newer tidemarkd");
    fake_disk_destroy(d);
}
