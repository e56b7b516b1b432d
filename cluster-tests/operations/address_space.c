/* SPDX-License-Identifier: Apache-2.0 */
/* A node under 'ulimit -v' sizes its limits by it, or refuses to start. */
#include <stdio.h>
#include <sys/resource.h>

#include "cluster-tests/driver/cluster.h"
#include "testkit/test.h"

/* The node inherits the limit, which this process has only for a moment. */
static struct cluster *start_limited(rlim_t size)
{
    struct cluster *c = cluster_open(&(struct cluster_options){.name = "address-space"});
    struct rlimit before;
    REQUIRE(getrlimit(RLIMIT_AS, &before) == 0);
    REQUIRE(setrlimit(RLIMIT_AS, &(struct rlimit){size, before.rlim_max}) == 0);
    cluster_start(c, 0, NULL);
    REQUIRE(setrlimit(RLIMIT_AS, &before) == 0);
    return c;
}

static bool is_skipped(void)
{
    if (TEST_SANITIZED) {
        (void)printf("skipped: the sanitizers reserve terabytes of address space\n");
    }
    return TEST_SANITIZED;
}

/* The rows alone take more memory than the limit allows. */
TEST(address_space, a_node_takes_a_load_that_is_larger_than_its_limit)
{
    static const char program[] = TEST_PROGRAM_DIR "/tidemark";
    if (is_skipped()) {
        return;
    }
    struct cluster *c = start_limited((rlim_t)256 * LIMIT_MIB);
    const char *const argv[] = {program,       "--endpoints",    cluster_client_address(c, 0),
                                "bench",       "--hosts=1000",   "--duration=10h",
                                "--queries=1", "--timeout=120s", NULL};
    struct buf output = {0};
    (void)cluster_wait_healthy(c);
    EXPECT_INT(cluster_run(c, argv, &output), 0);
    EXPECT_UINT(cluster_wait_status(c, 0).rows_written, 3600000);
    cluster_stop(c, 0);
    buf_deinit(&output);
    cluster_close(c);
}

TEST(address_space, a_limit_that_is_too_small_is_refused_with_the_reason)
{
    if (is_skipped()) {
        return;
    }
    struct cluster *c = start_limited((rlim_t)100 * LIMIT_MIB);
    EXPECT_INT(cluster_wait_exit(c, 0), 1);
    EXPECT(cluster_said(c, 0, "raise ulimit -v"));
    cluster_close(c);
}
