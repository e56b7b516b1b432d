/* SPDX-License-Identifier: Apache-2.0 */
/* The formats of cluster version 1, against a data directory that release 0.1.0 wrote.
 *
 * golden/version-1 is the directory of a single node at level byrl, after the two fill functions
 * of cluster-tests/scenarios/upgrade.c and a kill. Its lock file and spare segments are left out.
 * These files never change: if a test here fails, the code has broken compatibility. */
#include <string.h>

#include "base/mem.h"
#include "io/io_posix.h"
#include "io/io_twin.h"
#include "node/test/solo.h"
#include "testkit/test.h"
#include "tsdb/tsdb_checkpoint.h"
#include "wal/wal_inspect.h"

#define GOLDEN TEST_DATA_DIR "/golden/version-1"

/* What the release answered to StateHash after its last entry. */
#define STATE_HASH "e531ef661b992b8725e085cec9308bb3"

enum { CHECKPOINT_INDEX = 19, LAST_INDEX = 32, CHECKPOINT_FILES = 5 };

static void read_in(struct io *io, const char *dir, const char *name, struct buf *out)
{
    char path[IO_PATH_MAX];
    buf_reset(out);
    REQUIRE_OK(io_join(path, dir, name, NULL));
    REQUIRE_OK(io_read_file(io, path, LIMIT_MIB, out, NULL));
}

static void copy_files(const char *from, struct io *io, const char *to)
{
    struct io_name *names = NULL;
    size_t count = 0;
    struct buf content = {0};
    REQUIRE_OK(io_mkdir(io, to, NULL));
    REQUIRE_OK(io_list(io_posix(), from, &names, &count, NULL));
    for (size_t i = 0; i < count; i++) {
        if (!names[i].is_dir) {
            read_in(io_posix(), from, names[i].name, &content);
            REQUIRE_OK(io_replace_file(io, to, names[i].name, buf_bytes(&content), NULL));
        }
    }
    mem_free(names);
    buf_deinit(&content);
}

static void apply(struct tsdb *db, const struct wal_entry *entry)
{
    struct tsdb_results results = {0};
    struct tsdb_checkpoint written;
    if (entry->type == WAL_CHANGE) {
        tsdb_apply_configuration(db, entry->index, entry->term, entry->payload);
    } else if (entry->type == WAL_BARRIER) {
        tsdb_apply_barrier(db, entry->index, entry->term);
    } else {
        REQUIRE_OK(tsdb_apply(db, entry->index, entry->term, entry->payload, &results, NULL));
    }
    if (tsdb_frozen(db)) {
        REQUIRE_OK(tsdb_checkpoint_write(db, &written, NULL));
        REQUIRE_OK(tsdb_checkpoint_finish(db, NULL));
    }
    tsdb_results_deinit(&results);
}

/* Applies the release's Raft log to the checkpoint in /tsdb, and expects the release's state. */
static void replay(struct io *io, uint64_t checkpoint_index)
{
    struct tsdb_options options = {.io = io, .dir = "/tsdb", .checkpoint_index = checkpoint_index};
    struct tsdb *db = NULL;
    struct wal_inspection *log = NULL;
    struct wal_visitor visitor = {0};
    struct wal_report report;
    REQUIRE_OK(tsdb_open(&options, &db, NULL));
    REQUIRE_OK(wal_inspection_open(io_posix(), GOLDEN "/raft", &visitor, &report, &log, NULL));
    for (uint64_t index = 1; index <= LAST_INDEX; index++) {
        struct wal_entry entry;
        bool found = false;
        REQUIRE_OK(wal_inspection_next(log, &entry, &found, NULL));
        REQUIRE(found);
        apply(db, &entry);
    }
    wal_inspection_close(log);
    struct hash128 hash;
    char text[HASH128_TEXT_SIZE];
    struct tsdb_view *view = tsdb_view_pin(db);
    REQUIRE_OK(tsdb_view_hash(view, &hash, NULL));
    tsdb_view_unpin(view);
    hash128_text(hash, text);
    EXPECT_STR(text, STATE_HASH);
    EXPECT_UINT(tsdb_cluster_version(db), 1);
    tsdb_close(db);
}

TEST(version_1, the_log_gives_the_same_state_hash_manifest_and_parts)
{
    struct fake_disk *disk = fake_disk_create(1);
    struct io_name *names = NULL;
    size_t count = 0;
    struct buf golden = {0};
    struct buf written = {0};
    replay(fake_disk_io(disk), 0);
    REQUIRE_OK(io_list(io_posix(), GOLDEN "/tsdb", &names, &count, NULL));
    EXPECT_UINT(count, CHECKPOINT_FILES);
    for (size_t i = 0; i < count; i++) {
        test_context("%s", names[i].name);
        read_in(io_posix(), GOLDEN "/tsdb", names[i].name, &golden);
        read_in(fake_disk_io(disk), "/tsdb", names[i].name, &written);
        EXPECT(bytes_equal(buf_bytes(&written), buf_bytes(&golden)));
    }
    mem_free(names);
    buf_deinit(&golden);
    buf_deinit(&written);
    fake_disk_destroy(disk);
}

TEST(version_1, the_checkpoint_and_the_rest_of_the_log_give_the_same_state_hash)
{
    struct fake_disk *disk = fake_disk_create(1);
    copy_files(GOLDEN "/tsdb", fake_disk_io(disk), "/tsdb");
    replay(fake_disk_io(disk), CHECKPOINT_INDEX);
    fake_disk_destroy(disk);
}

TEST(version_1, hard_state_and_the_control_file_are_encoded_to_the_same_bytes)
{
    struct hard_state *hard = mem_alloc(sizeof *hard);
    struct control control;
    struct buf golden = {0};
    struct buf again = {0};
    REQUIRE_OK(io_twin_read(io_posix(), GOLDEN, "hard-state", HARD_STATE_MAGIC, &golden, NULL));
    REQUIRE_OK(hard_state_decode(buf_bytes(&golden), hard, NULL));
    EXPECT_STR(hard->name, "n1");
    hard_state_encode(hard, &again);
    EXPECT(bytes_equal(buf_bytes(&again), buf_bytes(&golden)));
    buf_reset(&golden);
    buf_reset(&again);
    REQUIRE_OK(io_twin_read(io_posix(), GOLDEN, "control", CONTROL_MAGIC, &golden, NULL));
    REQUIRE_OK(control_decode(buf_bytes(&golden), &control, NULL));
    EXPECT_UINT(control.checkpoint_index, CHECKPOINT_INDEX);
    control_encode(&control, &again);
    EXPECT(bytes_equal(buf_bytes(&again), buf_bytes(&golden)));
    buf_deinit(&golden);
    buf_deinit(&again);
    mem_free(hard);
}

TEST(version_1, a_node_starts_on_the_directory_and_migrates_it)
{
    struct solo s = {
        .options = {.upgrades_data = true}, .now_ms = 1000, .disk = fake_disk_create(1)};
    struct io *io = fake_disk_io(s.disk);
    copy_files(GOLDEN, io, "/data");
    copy_files(GOLDEN "/raft", io, "/data/raft");
    copy_files(GOLDEN "/wal", io, "/data/wal");
    copy_files(GOLDEN "/tsdb", io, "/data/tsdb");
    solo_start(&s);
    solo_run(&s, 3000);
    struct member_status status = member_status(s.member);
    EXPECT(status.healthy);
    EXPECT(status.applied_index > LAST_INDEX);
    EXPECT_UINT(status.cluster_version, CLUSTER_VERSION_MIN);
    EXPECT_UINT(storage_cluster_version(s.storage), CLUSTER_VERSION_MIN);
    EXPECT_UINT(storage_report(s.storage, STORAGE_LOCAL)->loss_found, false);
    EXPECT_UINT(tsdb_storage(member_tsdb(s.member)).parts, CHECKPOINT_FILES - 1);
    solo_close(&s);
}
