/* SPDX-License-Identifier: Apache-2.0 */
/* The life of a node: all four levels, three crashes with damage before the next
 * start, and a growth to three nodes, while clients write all the time. In the
 * end every acknowledged row is on all three. */
#include <inttypes.h>
#include <stdio.h>

#include "cluster-tests/driver/load.h"
#include "cluster-tests/driver/log_damage.h"
#include "testkit/test.h"

/* Marks of the local WAL take about 100 bytes, entries of the Raft log some thousand. */
enum { ACKS = 200, DAMAGE_SIZE = 40, MARKS_SIZE = 200, ENTRIES_SIZE = 20000 };

static void set(struct cluster *c, const char *name, const char *value)
{
    struct err e;
    if (node_setting_set(cluster_patient(c, 0), name, value, &e) != ERR_OK) {
        cluster_fail(c, "%s %s: %s", name, value, e.text);
    }
}

static void set_level(struct cluster *c, const char *level)
{
    set(c, "ts.wal.wal_level", level);
}

/* Flips the beginning of a file of the node's directory. */
static void damage_file(struct cluster *c, size_t node, const char *name)
{
    char path[IO_PATH_MAX];
    struct err e;
    REQUIRE_OK(io_join(path, cluster_data_dir(c, node), name, &e));
    tree_flip(path, 0, DAMAGE_SIZE);
}

/* Behind every checkpoint, but so far from the end that it is not the last record: that may be
 * torn. */
static void damage_log(struct cluster *c, size_t node, const char *log, uint64_t from_end)
{
    struct log_place used;
    log_place_find(c, node, log, &used);
    REQUIRE(used.end - used.begin > from_end);
    tree_flip(used.path, used.end - from_end, DAMAGE_SIZE);
}

static void join(struct cluster *c, size_t node)
{
    cluster_start(c, node, NULL);
    cluster_wait_kind(c, node, "spare");
    cluster_promote(c, node);
    (void)cluster_wait_healthy(c);
}

TEST(life, ends_with_every_acknowledged_row_on_all_three_nodes)
{
    struct cluster_options options = {.name = "life", .founders = 1, .nodes = 3};
    struct load_options load = {.reads = true};
    struct cluster *c = NULL;
    struct load *l = load_open(&options, &load, &c);
    EXPECT_UINT(cluster_wait_status(c, 0).wal_level, 1);
    set_level(c, "2");
    load_run(l, ACKS);

    /* Synced, then a crash; one copy of what it promised and one of where it stands rot. */
    set_level(c, "1");
    load_run(l, ACKS);
    cluster_kill(c, 0);
    damage_file(c, 0, "hard-state.0");
    damage_file(c, 0, "control.1");
    cluster_start(c, 0, NULL);
    (void)cluster_wait_healthy(c);
    load_run(l, ACKS);

    /* Not logged; what it took then is safe with the next level. */
    set_level(c, "0");
    load_run(l, ACKS);

    /* Raft: a crash, and the copies of metadata in the local WAL rot. */
    set_level(c, "3");
    load_run(l, ACKS);
    cluster_kill(c, 0);
    damage_log(c, 0, "wal", MARKS_SIZE);
    cluster_start(c, 0, NULL);
    (void)cluster_wait_healthy(c);
    EXPECT(cluster_said(c, 0, "wal slot-"));
    load_run(l, ACKS);

    /* Two more. Then a crash of any of them, whose Raft log rots. */
    join(c, 1);
    load_run(l, ACKS);
    join(c, 2);
    set(c, "ts.wal.checkpoint_interval", "1h"); /* so that what rots is still needed */
    load_run(l, ACKS);
    size_t node = random_below(cluster_random(c), 3);
    cluster_kill(c, node);
    damage_log(c, node, "raft", ENTRIES_SIZE);
    load_run(l, ACKS);
    cluster_start(c, node, NULL);
    (void)cluster_wait_healthy(c);
    EXPECT(cluster_wait_status(c, node).raft.holes_filled > 0);
    load_run(l, ACKS);

    load_check(l);
    load_print(l, "the life of a node");
    for (size_t i = 0; i < 3; i++) { /* on its own disk, whoever leads */
        struct row_book_verdict v = load_scan(l, i, true);
        EXPECT_UINT(v.lost, 0);
        EXPECT_UINT(cluster_wait_status(c, i).raft.holes, 0);
    }
    load_close(l);
}
