/* SPDX-License-Identifier: Apache-2.0 */
/* An old image of one node's disk is restored while the only node that could recognise it is down.
 * The other two nodes then commit a second history. When the absent node returns, the two
 * histories meet (rule A12): the nodes report it, keep running, and keep both. */
#include <stdio.h>
#include <string.h>

#include "cluster-tests/driver/cluster.h"
#include "io/io_posix.h"
#include "testkit/exposition.h"
#include "testkit/http_ask.h"
#include "testkit/test.h"

static const char server[] = TEST_PROGRAM_DIR "/tidemarkd";
static const char client[] = TEST_PROGRAM_DIR "/tidemark";

enum { ROWS = 20, FIRST_HISTORY = 1, SECOND_HISTORY = 2 };

struct run {
    struct cluster *c;
    size_t absent, restored, third;
    size_t finder; /* the node that reports the contradiction */
};

/* Each history writes its own series. */
static void write_rows(struct run *r, size_t node, unsigned series, uint64_t count)
{
    struct err e;
    for (uint64_t key = 0; key < count; key++) {
        struct node_write write = {.series = series, .first = key, .count = 1, .value = 1};
        REQUIRE_OK(node_write(cluster_patient(r->c, node), &write, &e));
    }
}

static void count_row(void *context, unsigned series, uint64_t key, uint64_t value)
{
    (void)key;
    (void)value;
    ((uint64_t *)context)[series == FIRST_HISTORY ? 0 : 1]++;
}

static bool has_no_leader(struct cluster *c, void *context)
{
    (void)context;
    return cluster_leader(c) == cluster_size(c);
}

/* 'same_term': the restored node has forgotten a term, so both histories use that term. Returns
 * whether it has. That also happens if the leader steps down before the node is back. */
static bool make_two_histories(struct run *r, bool same_term, uint64_t second_rows)
{
    char image[IO_PATH_MAX];
    struct err e;
    struct cluster *c = r->c;
    for (size_t node = 0; node < 3; node++) {
        cluster_start(c, node, NULL);
    }
    REQUIRE_OK(node_make_table(cluster_patient(c, cluster_wait_healthy(c)), &e));
    r->absent = cluster_wait_healthy(c);
    r->restored = (r->absent + 1) % 3;
    r->third = (r->absent + 2) % 3;
    uint64_t image_term = cluster_wait_status(c, r->restored).term;
    cluster_stop(c, r->restored);
    workdir_path(cluster_workdir(c), "image", image);
    tree_copy(cluster_data_dir(c, r->restored), image);
    cluster_stop(c, r->third);
    if (same_term) {
        cluster_wait(c, has_no_leader, NULL, 0, "a leader without a majority stays");
    }
    cluster_start(c, r->restored, NULL);
    write_rows(r, r->absent, FIRST_HISTORY, ROWS);
    bool term_forgotten = cluster_wait_status(c, r->restored).term > image_term;
    EXPECT(term_forgotten || !same_term);
    cluster_stop(c, r->restored);
    cluster_stop(c, r->absent);

    tree_remove(cluster_data_dir(c, r->restored));
    tree_copy(image, cluster_data_dir(c, r->restored));
    cluster_start(c, r->restored, NULL);
    cluster_start(c, r->third, NULL);
    write_rows(r, r->third, SECOND_HISTORY, second_rows);
    (void)cluster_wait_healthy(c);
    return term_forgotten;
}

static bool reports_contradiction(struct cluster *c, void *context)
{
    struct run *r = context;
    const size_t nodes[] = {r->absent, r->third};
    for (size_t i = 0; i < 2; i++) {
        struct node_status s;
        r->finder = nodes[i];
        if (cluster_status(c, nodes[i], &s) && strstr(s.message, "contradicted-1") != NULL) {
            EXPECT_CONTAINS(s.message, "salvage");
            EXPECT(!s.healthy);
            return true;
        }
    }
    return false;
}

static double contradictions(struct run *r)
{
    struct buf answer = {0};
    EXPECT_INT(http_ask(cluster_http_port(r->c, r->finder), "GET /metrics", &answer), 200);
    double value = exposition_value(http_ask_body(&answer), "tidemark_contradiction");
    buf_deinit(&answer);
    return value;
}

static void run_program(struct run *r, const char *const *argv)
{
    struct buf output = {0};
    int code = cluster_run(r->c, argv, &output);
    if (code != 0) {
        cluster_fail(r->c, "%s exits with %d: %s", argv[1], code, (const char *)output.data);
    }
    buf_deinit(&output);
}

/* Salvages a directory into a standalone node, and expects all rows of one history there.
 * Returns the number of rows of the other history. */
static uint64_t expect_history(struct run *r, const char *dir, bool first, uint64_t rows)
{
    struct cluster *alone = cluster_open(&(struct cluster_options){.name = "salvaged"});
    uint64_t counts[2] = {0};
    struct node_scan scan = {.series = -1, .row = count_row, .context = counts};
    struct err e;
    run_program(r, (const char *const[]){server, "salvage", dir, cluster_data_dir(alone, 0),
                                         "--wal-segment-size=4MiB", NULL});
    cluster_start(alone, 0, NULL);
    EXPECT_OK(node_scan(cluster_patient(alone, cluster_wait_healthy(alone)), &scan, &e));
    EXPECT_UINT(counts[first ? 0 : 1], rows);
    cluster_close(alone);
    return counts[first ? 1 : 0];
}

static void play(bool same_term, uint64_t second_rows)
{
    struct run r = {.c = cluster_open(&(struct cluster_options){.name = "image", .founders = 3})};
    char kept[IO_PATH_MAX];
    bool term_forgotten = make_two_histories(&r, same_term, second_rows);
    cluster_start(r.c, r.absent, NULL);
    cluster_wait(r.c, reports_contradiction, &r, 0, "no node reports the contradiction");
    EXPECT(cluster_said(r.c, r.finder, "history-contradicted"));

    cluster_stop(r.c, r.finder);
    cluster_start(r.c, r.finder, NULL);
    cluster_wait(r.c, reports_contradiction, &r, 0, "the report does not survive a restart");
    EXPECT_DOUBLE(contradictions(&r), 1);
    run_program(&r, (const char *const[]){client, "node", "acknowledge", "--endpoints",
                                          cluster_client_address(r.c, r.finder), NULL});
    EXPECT_DOUBLE(contradictions(&r), 0);

    bool first = r.finder == r.absent;
    size_t other = first ? r.third : r.absent;
    for (size_t node = 0; node < 3; node++) {
        cluster_stop(r.c, node); /* each still runs, and ends with 0 */
    }
    REQUIRE_OK(io_join(kept, cluster_data_dir(r.c, r.finder), "lost/contradicted-1", NULL));
    /* With one term, the follower takes the leader's later entries until it has compared. */
    uint64_t foreign = expect_history(&r, kept, first, first ? ROWS : second_rows);
    EXPECT(foreign == 0 || term_forgotten);
    foreign = expect_history(&r, cluster_data_dir(r.c, other), !first, first ? second_rows : ROWS);
    EXPECT_UINT(foreign, 0);
    cluster_close(r.c);
}

TEST(contradiction, histories_of_different_terms_are_both_kept)
{
    play(false, ROWS);
}

TEST(contradiction, a_shorter_second_history_of_the_same_term_is_noticed)
{
    play(true, ROWS / 2);
}

TEST(contradiction, a_longer_second_history_of_the_same_term_is_noticed)
{
    play(true, 2 * ROWS);
}
