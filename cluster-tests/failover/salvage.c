/* SPDX-License-Identifier: Apache-2.0 */
/* The last resort: tidemarkd salvage takes what still checks out of a node's
 * directory, and a node alone in a new cluster serves it. */
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "cluster-tests/driver/cluster.h"
#include "io/io_posix.h"
#include "testkit/test.h"

enum {
    WRITES = 40,
    ROWS = 5, /* of each write */
    SEGMENT_SIZE_MAX = 64 * LIMIT_MIB
};

static void write_rows(struct cluster *c, uint64_t first, uint64_t count)
{
    struct err e;
    for (uint64_t i = first; i < first + count; i++) {
        struct node_write write = {.series = 1, .first = i * ROWS, .count = ROWS, .value = i};
        REQUIRE_OK(node_write(cluster_patient(c, 0), &write, &e));
    }
}

static struct {
    uint64_t rows;
    uint64_t wrong;
} seen;

static void note_row(void *context, unsigned series, uint64_t key, uint64_t value)
{
    (void)context;
    seen.rows++;
    seen.wrong += series != 1 || key / ROWS != value;
}

static uint64_t count_rows(struct cluster *c)
{
    const struct node_scan scan = {.series = -1, .row = note_row};
    struct err e;
    seen.rows = 0;
    seen.wrong = 0;
    REQUIRE_OK(node_scan(cluster_patient(c, 0), &scan, &e));
    EXPECT_UINT(seen.wrong, 0);
    return seen.rows;
}

/* Runs the command; its exit code and what it said. */
static int salvage_from(struct cluster *c, const char *from, const char *to, struct buf *output)
{
    static const char program[] = TEST_PROGRAM_DIR "/tidemarkd";
    const char *const argv[] = {program, "salvage", from, to, "--wal-segment-size=4MiB", NULL};
    return cluster_run(c, argv, output);
}

static int salvage(struct cluster *c, const char *to, struct buf *output)
{
    return salvage_from(c, cluster_data_dir(c, 0), to, output);
}

/* A few bytes in the middle of what the first segment of the Raft log holds. */
static void damage(struct cluster *c)
{
    char dir[IO_PATH_MAX];
    char path[IO_PATH_MAX];
    struct buf content = {0};
    struct err e;
    REQUIRE_OK(io_join(dir, cluster_data_dir(c, 0), "raft", &e));
    REQUIRE_OK(io_join(path, dir, "000000010000000000000001", &e));
    REQUIRE_OK(io_read_file(io_posix(), path, SEGMENT_SIZE_MAX, &content, &e));
    size_t begin = content.size / 8;
    size_t end = content.size;
    while (end > begin && content.data[end - 1] == 0) {
        end--;
    }
    REQUIRE(end > begin + 1000);
    tree_flip(path, begin + (end - begin) / 2, 8);
    buf_deinit(&content);
}

static bool acknowledges_loss(struct cluster *c, void *context)
{
    (void)context;
    static const char program[] = TEST_PROGRAM_DIR "/tidemark";
    const char *const argv[] = {program, "--endpoints", cluster_client_address(c, 0),
                                "node",  "acknowledge", NULL};
    struct node_status status;
    struct buf output = {0};
    bool is_done = cluster_status(c, 0, &status) &&
                   strstr(status.message, "may be missing") != NULL &&
                   cluster_run(c, argv, &output) == 0;
    buf_deinit(&output);
    return is_done;
}

TEST(salvage, rows_of_a_node_that_no_other_can_help_are_served_again)
{
    struct cluster_options three = {.name = "salvage", .founders = 3};
    struct cluster_options alone = {.name = "salvaged"};
    struct cluster *c = cluster_open(&three);
    struct cluster *saved = cluster_open(&alone);
    struct buf output = {0};
    struct err e;
    cluster_start_all(c);
    (void)cluster_wait_healthy(c);
    REQUIRE_OK(node_make_table(cluster_patient(c, 0), &e));
    write_rows(c, 0, WRITES);
    (void)cluster_wait_healthy(c); /* node 0 has applied them all */
    EXPECT_INT(salvage(c, cluster_data_dir(saved, 0), &output), 1);
    EXPECT_CONTAINS((const char *)output.data, "a node is running in ");
    for (size_t node = 0; node < cluster_size(c); node++) {
        cluster_kill(c, node);
    }
    damage(c);
    EXPECT_INT(salvage(c, cluster_data_dir(saved, 0), &output), 0);
    EXPECT_CONTAINS((const char *)output.data, "dropped: Raft log: damaged at 0/");
    EXPECT_CONTAINS((const char *)output.data, "kept: Raft log: ");
    EXPECT_INT(salvage(c, cluster_data_dir(saved, 0), &output), 1);
    EXPECT_CONTAINS((const char *)output.data, "is not empty");

    cluster_start(saved, 0, NULL);
    cluster_wait(saved, acknowledges_loss, NULL, 0, "the node reports no loss");
    (void)cluster_wait_healthy(saved);
    uint64_t rows = count_rows(saved);
    EXPECT(rows >= (uint64_t)(WRITES - 1) * ROWS); /* at most one entry is lost */
    EXPECT(rows <= (uint64_t)WRITES * ROWS);
    write_rows(saved, WRITES, 3);
    cluster_kill(saved, 0);
    cluster_start(saved, 0, NULL);
    (void)cluster_wait_healthy(saved);
    EXPECT_UINT(count_rows(saved), rows + (uint64_t)3 * ROWS);
    static const char program[] = TEST_PROGRAM_DIR "/tidemark";
    const char *const status[] = {program,  "--endpoints", cluster_client_address(saved, 0),
                                  "status", "--local",     "--format",
                                  "json",   NULL};
    EXPECT_INT(cluster_run(saved, status, &output), 0);
    EXPECT_CONTAINS((const char *)output.data, "\"recovery\": {\"phase\":\"done\"");
    EXPECT_CONTAINS((const char *)output.data, "\"entries\":3,");

    /* The old directory is as it was: its cluster repairs it. */
    cluster_start_all(c);
    (void)cluster_wait_healthy(c);
    EXPECT_UINT(count_rows(c), (uint64_t)WRITES * ROWS);
    buf_deinit(&output);
    cluster_close(saved);
    cluster_close(c);
}

static void make_checkpoint(struct cluster *c)
{
    static const char program[] = TEST_PROGRAM_DIR "/tidemark";
    const char *const argv[] = {program, "--endpoints", cluster_client_address(c, 0), "checkpoint",
                                NULL};
    struct buf output = {0};
    EXPECT_INT(cluster_run(c, argv, &output), 0);
    buf_deinit(&output);
}

/* As docs/backup.md says it: second names for the files of a checkpoint. */
static void back_up(struct cluster *c, char copy[IO_PATH_MAX])
{
    char from[IO_PATH_MAX];
    struct buf output = {0};
    struct err e;
    workdir_path(cluster_workdir(c), "copy", copy);
    REQUIRE_OK(io_mkdir(io_posix(), copy, &e));
    REQUIRE_OK(io_join(from, cluster_data_dir(c, 0), "tsdb", &e));
    const char *const argv[] = {"/bin/cp", "-al", from, copy, NULL};
    EXPECT_INT(cluster_run(c, argv, &output), 0);
    buf_deinit(&output);
}

TEST(salvage, a_copy_of_a_running_nodes_checkpoint_is_a_backup)
{
    struct cluster_options options = {.name = "backed-up"};
    struct cluster_options alone = {.name = "restored"};
    struct cluster *c = cluster_open(&options);
    struct cluster *restored = cluster_open(&alone);
    struct buf output = {0};
    char copy[IO_PATH_MAX];
    struct err e;
    cluster_start_all(c);
    (void)cluster_wait_healthy(c);
    REQUIRE_OK(node_make_table(cluster_patient(c, 0), &e));
    write_rows(c, 0, WRITES);
    make_checkpoint(c);
    write_rows(c, WRITES, 1);
    back_up(c, copy);
    for (uint64_t i = 1; i <= 3; i++) { /* the node itself needs the first one no more */
        write_rows(c, WRITES + i, 1);
        make_checkpoint(c);
    }
    EXPECT_INT(salvage_from(c, copy, cluster_data_dir(restored, 0), &output), 0);
    EXPECT(strstr((const char *)output.data, "dropped:") == NULL);
    cluster_start(restored, 0, NULL);
    (void)cluster_wait_healthy(restored);
    EXPECT_UINT(count_rows(restored), (uint64_t)WRITES * ROWS);
    buf_deinit(&output);
    cluster_close(restored);
    cluster_close(c);
}

/* The commands of docs/backup.md, "Point-in-time restore", but for rsync, which is
 * not everywhere: $1 client address, $2 DIR, $3 COPY, $4 NEWDIR. */
static const char go_back[] =
    "PATH=" TEST_PROGRAM_DIR ":$PATH; here=$(dirname $3); cd $here; mkdir ARCHIVE SRC\n"
    "tidemark --endpoints $1 table drop ct.rows --yes\n"
    "cp -a $2/raft ARCHIVE/\n"
    "entry=$(tidemark wal dump ARCHIVE/raft --type drop_table --format csv | tail -1 | cut -d, "
    "-f5)\n"
    "ln -s $3/tsdb $here/ARCHIVE/raft SRC/\n"
    "tidemarkd salvage SRC $4 --until $((entry - 1)) --wal-segment-size=4MiB\n"
    "rm -r SRC\n";

/* $1 client address of the old node, $2 of the new one. */
static const char take_rows_back[] = "PATH=" TEST_PROGRAM_DIR ":$PATH\n"
                                     "tidemark --endpoints $2 scan ct.rows --format csv |\n"
                                     "tidemark --endpoints $1 import --table ct.rows -\n";

TEST(salvage, a_dropped_table_comes_back_from_a_backup_and_the_log)
{
    struct cluster_options options = {.name = "mistaken", .flags = {"--wal-level=byrl"}};
    struct cluster_options alone = {.name = "before"};
    struct cluster *c = cluster_open(&options);
    struct cluster *before = cluster_open(&alone);
    struct buf output = {0};
    char copy[IO_PATH_MAX];
    struct err e;
    cluster_start_all(c);
    (void)cluster_wait_healthy(c);
    REQUIRE_OK(node_setting_set(cluster_patient(c, 0), "wal_keep_segments", "64", &e));
    REQUIRE_OK(node_make_table(cluster_patient(c, 0), &e));
    write_rows(c, 0, WRITES);
    make_checkpoint(c);
    back_up(c, copy);
    write_rows(c, WRITES, 5);
    make_checkpoint(c); /* the log is kept all the same */

    const char *const salvaged[] = {"/bin/sh",
                                    "-ec",
                                    go_back,
                                    "sh",
                                    cluster_client_address(c, 0),
                                    cluster_data_dir(c, 0),
                                    copy,
                                    cluster_data_dir(before, 0),
                                    NULL};
    EXPECT_INT(cluster_run(c, salvaged, &output), 0);
    EXPECT_CONTAINS((const char *)output.data, "salvaged SRC into ");
    EXPECT(strstr((const char *)output.data, "dropped:") == NULL);
    cluster_start(before, 0, NULL);
    (void)cluster_wait_healthy(before);
    EXPECT_UINT(count_rows(before), (uint64_t)(WRITES + 5) * ROWS);

    REQUIRE_OK(node_make_table(cluster_patient(c, 0), &e));
    EXPECT_UINT(count_rows(c), 0);
    const char *const taken[] = {"/bin/sh",
                                 "-ec",
                                 take_rows_back,
                                 "sh",
                                 cluster_client_address(c, 0),
                                 cluster_client_address(before, 0),
                                 NULL};
    EXPECT_INT(cluster_run(c, taken, &output), 0);
    EXPECT_UINT(count_rows(c), (uint64_t)(WRITES + 5) * ROWS);
    buf_deinit(&output);
    cluster_close(before);
    cluster_close(c);
}
