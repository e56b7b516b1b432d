/* SPDX-License-Identifier: Apache-2.0 */
/* What 'tidemark wal verify' reports before and after a node has repaired its log. */
#include "cluster-tests/driver/load.h"
#include "cluster-tests/driver/log_damage.h"
#include "io/io_posix.h"
#include "testkit/test.h"

enum { ACKS = 150, NODE = 1 };

static void expect_verify(struct cluster *c, int exit_code, const char *line)
{
    static const char program[] = TEST_PROGRAM_DIR "/tidemark";
    const char *const argv[] = {program,        "wal", "verify", cluster_data_dir(c, NODE),
                                "--format=csv", NULL};
    struct buf output = {0};
    EXPECT_INT(cluster_run(c, argv, &output), exit_code);
    EXPECT_CONTAINS((const char *)output.data, line);
    buf_deinit(&output);
}

TEST(verify, a_truncated_segment_is_an_error_only_until_it_is_repaired)
{
    struct cluster *c = NULL;
    struct load *l = load_open_three("verify", &c);
    struct log_place place;
    struct file *file = NULL;
    struct err e;
    load_run(l, ACKS);
    cluster_stop(c, NODE);
    log_place_find(c, NODE, "raft", &place);
    REQUIRE_OK(io_open(io_posix(), place.path, IO_WRITE, &file, &e));
    REQUIRE_OK(file_resize(file, place.begin + (place.end - place.begin) / 2, &e));
    file_close(file);
    expect_verify(c, 1, "segment short,lost");

    cluster_start(c, NODE, NULL);
    (void)cluster_wait_healthy(c);
    load_check(l);
    cluster_stop(c, NODE);
    expect_verify(c, 0, "segment short,settled");
    load_close(l);
}
