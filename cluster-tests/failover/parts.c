/* SPDX-License-Identifier: Apache-2.0 */
/* Checkpoint files that are corrupt on all three nodes, each in other places.
 * The nodes repair each other range by range. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "cluster-tests/driver/cluster.h"
#include "io/io_posix.h"
#include "testkit/test.h"

enum { NODES = 3, REPAIR_MS = 30000, BLOCK_SIZE_MAX = 96 * LIMIT_KIB, SLACK = 64 * LIMIT_KIB };

struct scene {
    struct cluster *cluster;
    char name[IO_NAME_MAX + 1]; /* of the file that is corrupted */
    struct buf right;           /* its content */
    size_t node;                /* for conditions */
    uint64_t checkpoint_index;
};

static int run_client(struct scene *s, size_t node, const char *const *arguments, struct buf *out)
{
    const char *argv[16] = {TEST_PROGRAM_DIR "/tidemark", "--endpoints"};
    argv[2] = cluster_client_address(s->cluster, node);
    for (size_t i = 0; arguments[i] != NULL; i++) {
        argv[3 + i] = arguments[i];
    }
    return cluster_run(s->cluster, argv, out);
}

/* The state hash decodes every block of every part. */
static bool reads_all_rows(struct cluster *c, void *context)
{
    const struct scene *s = context;
    uint64_t index = 0;
    char hash[64];
    struct err e;
    return node_state_hash(cluster_client(c, s->node), s->checkpoint_index, &index, hash, &e) ==
           ERR_OK;
}

static bool has_checkpoint(struct cluster *c, void *context)
{
    const struct scene *s = context;
    struct node_status status;
    return cluster_status(c, s->node, &status) && status.checkpoint_index >= s->checkpoint_index;
}

static void path_of(const struct scene *s, size_t node, char path[IO_PATH_MAX])
{
    (void)snprintf(path, IO_PATH_MAX, "%s/tsdb/%s", cluster_data_dir(s->cluster, node), s->name);
}

/* Takes the last file whose name starts with 'start'. */
static void choose_file(struct scene *s, const char *start)
{
    char path[IO_PATH_MAX];
    struct io_name *names = NULL;
    size_t count = 0;
    struct err e;
    path_of(s, 0, path);
    REQUIRE_OK(io_list(io_posix(), path, &names, &count, &e));
    for (size_t i = 0; i < count; i++) {
        if (strncmp(names[i].name, start, strlen(start)) == 0) {
            memcpy(s->name, names[i].name, sizeof s->name);
        }
    }
    mem_free(names);
    path_of(s, 0, path);
    REQUIRE_OK(io_read_file(io_posix(), path, 64 * LIMIT_MIB, &s->right, &e));
}

/* Loads a fleet and makes one checkpoint. Only reads find corruption. */
static void open_scene(struct scene *s, const char *const flags[3], const char *file)
{
    static const char *const settings[][2] = {{"ts.wal.checkpoint_interval", "1d"},
                                              {"checkpoint_completion_target", "0"},
                                              {"max_slot_wal_keep_size", "0"},
                                              {"ts.scrub.rate", "0"}};
    const char *const load[] = {"bench",         "--keep",     "--queries=0",
                                "--timeout=60s", "--rows=250", flags[0],
                                flags[1],        flags[2],     NULL};
    struct buf output = {0};
    struct err e;
    *s = (struct scene){
        .cluster = cluster_open(&(struct cluster_options){.name = "parts", .founders = NODES})};
    cluster_start_all(s->cluster);
    struct node_client *client = cluster_patient(s->cluster, cluster_wait_healthy(s->cluster));
    for (size_t i = 0; i < sizeof settings / sizeof settings[0]; i++) {
        REQUIRE_OK(node_setting_set(client, settings[i][0], settings[i][1], &e));
    }
    REQUIRE(run_client(s, 0, load, &output) == 0);
    buf_deinit(&output);
    client = cluster_patient(s->cluster, cluster_wait_healthy(s->cluster));
    REQUIRE_OK(node_checkpoint(client, &s->checkpoint_index, &e));
    for (s->node = 0; s->node < NODES; s->node++) {
        cluster_wait(s->cluster, has_checkpoint, s, 0, "a node does not make the checkpoint");
    }
    choose_file(s, file);
}

/* One series, so that all rows are in one part. */
static void open_with_large_part(struct scene *s)
{
    open_scene(s, (const char *const[]){"--hosts=1", "--duration=850h", "--in-flight=16"}, "part-");
    REQUIRE(s->right.size > 3 * LIMIT_MIB);
}

static void close_scene(struct scene *s)
{
    cluster_expect_equal_state(s->cluster);
    buf_deinit(&s->right);
    cluster_close(s->cluster);
}

static bool file_is_right(const struct scene *s, size_t node)
{
    char path[IO_PATH_MAX];
    struct buf now = {0};
    path_of(s, node, path);
    bool right = io_read_file(io_posix(), path, s->right.size, &now, NULL) == ERR_OK &&
                 bytes_equal(buf_bytes(&now), buf_bytes(&s->right));
    buf_deinit(&now);
    return right;
}

static bool is_repaired(struct cluster *c, void *context)
{
    struct scene *s = context;
    bool repaired = true;
    for (s->node = 0; s->node < NODES; s->node++) {
        repaired = reads_all_rows(c, s) && file_is_right(s, s->node) && repaired;
    }
    return repaired;
}

static void overwrite(struct scene *s, size_t node, uint64_t offset, size_t size)
{
    char path[IO_PATH_MAX];
    struct file *file = NULL;
    struct buf garbage = {0};
    struct err e;
    while (garbage.size < size) {
        buf_put_u64(&garbage, random_u64(cluster_random(s->cluster)));
    }
    path_of(s, node, path);
    REQUIRE_OK(io_open(io_posix(), path, IO_WRITE, &file, &e));
    REQUIRE_OK(file_write_at(file, offset, &(struct bytes){garbage.data, size}, 1, &e));
    file_close(file);
    buf_deinit(&garbage);
}

static void flip(const struct scene *s, size_t node, uint64_t offset)
{
    char path[IO_PATH_MAX];
    path_of(s, node, path);
    tree_flip(path, offset, 1);
}

static void stop_all(struct scene *s)
{
    for (size_t node = 0; node < NODES; node++) {
        cluster_kill(s->cluster, node);
    }
}

/* The sum of "fetched=" in the node's log. */
static uint64_t size_fetched(struct scene *s, size_t node)
{
    static const char key[] = " fetched=";
    struct buf log = {0};
    uint64_t size = 0;
    char name[IO_NAME_MAX];
    char path[IO_PATH_MAX];
    (void)snprintf(name, sizeof name, "%s.out", cluster_name(s->cluster, node));
    workdir_path(cluster_workdir(s->cluster), name, path);
    REQUIRE_OK(io_read_file(io_posix(), path, LIMIT_MIB, &log, NULL));
    buf_put_u8(&log, 0);
    for (char *at = strstr((char *)log.data, key); at != NULL; at = strstr(at, key)) {
        size += strtoull(at + strlen(key), &at, 10);
    }
    buf_deinit(&log);
    return size;
}

static bool has_logged_repair(struct cluster *c, void *context)
{
    return cluster_said(c, ((struct scene *)context)->node, "part-refilled");
}

TEST(parts, one_corrupt_byte_on_each_running_node_costs_a_block)
{
    struct scene s;
    open_with_large_part(&s);
    for (size_t node = 0; node < NODES; node++) {
        flip(&s, node, 5000 + node * LIMIT_MIB);
    }
    cluster_wait(s.cluster, is_repaired, &s, REPAIR_MS, "the part is not repaired");
    for (s.node = 0; s.node < NODES; s.node++) {
        cluster_wait(s.cluster, has_logged_repair, &s, 0, "a node does not log the repair");
        EXPECT(size_fetched(&s, s.node) > 0);
        EXPECT(size_fetched(&s, s.node) <= 2 * BLOCK_SIZE_MAX + SLACK);
    }
    close_scene(&s);
}

/* The chunks cover the header, the index and the footer too. */
TEST(parts, rotating_chunks_of_garbage_on_one_or_two_nodes_are_repaired)
{
    static const size_t chunks[] = {4 * LIMIT_KIB, 16 * LIMIT_KIB, LIMIT_MIB};
    struct scene s;
    open_with_large_part(&s);
    for (size_t round = 0; round < 2 * sizeof chunks / sizeof chunks[0]; round++) {
        size_t chunk = chunks[round / 2];
        size_t copies = 1 + round % 2;
        stop_all(&s);
        for (size_t at = 0; at < s.right.size; at += chunk) {
            size_t size = s.right.size - at < chunk ? s.right.size - at : chunk;
            for (size_t i = 0; i < copies; i++) {
                overwrite(&s, (at / chunk + i) % NODES, at, size);
            }
        }
        uint64_t begin_us = process_now_us();
        cluster_start_all(s.cluster);
        cluster_wait(s.cluster, is_repaired, &s, REPAIR_MS, "the part is not repaired");
        (void)printf("chunks of %zu on %zu of 3 nodes: readable %" PRIu64 " ms after the start\n",
                     chunk, copies, (process_now_us() - begin_us) / 1000);
    }
    (void)cluster_wait_healthy(s.cluster);
    close_scene(&s);
}

static bool has_truncated_log(struct cluster *c, void *context)
{
    char path[IO_PATH_MAX];
    bool exists = true;
    REQUIRE_OK(io_join(path, cluster_data_dir(c, ((struct scene *)context)->node),
                       "raft/000000010000000000000001", NULL));
    REQUIRE_OK(io_exists(io_posix(), path, &exists, NULL));
    return !exists;
}

TEST(parts, a_manifest_that_is_corrupt_on_all_nodes_is_repaired)
{
    struct scene s;
    /* One entry for each request: a log keeps the last 1,024 entries below a checkpoint. */
    open_scene(&s, (const char *const[]){"--hosts=1000", "--duration=1h", "--in-flight=1"},
               "checkpoint-");
    for (s.node = 0; s.node < NODES; s.node++) { /* else the log replaces the checkpoint */
        cluster_wait(s.cluster, has_truncated_log, &s, 0, "a node does not truncate its log");
    }
    stop_all(&s);
    for (size_t node = 0; node < NODES; node++) {
        overwrite(&s, node, s.right.size / NODES * node, s.right.size / NODES);
    }
    cluster_start_all(s.cluster);
    for (s.node = 0; s.node < NODES; s.node++) {
        cluster_wait(s.cluster, reads_all_rows, &s, 0, "a node does not get its state back");
    }
    (void)cluster_wait_healthy(s.cluster);
    EXPECT(cluster_said(s.cluster, 0, "manifest-repaired") ||
           cluster_said(s.cluster, 1, "manifest-repaired") ||
           cluster_said(s.cluster, 2, "manifest-repaired"));
    close_scene(&s);
}
