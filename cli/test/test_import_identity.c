/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/import/import_identity.h"

#include "cli/test/fake_server.h"
#include "testkit/test.h"

enum { FAKE_ID = 0xc1, ALWAYS = 100000 };

struct fixture {
    struct fake *fake;
    struct cluster *cluster;
    struct err err;
};

/* Of two servers, 'server' fails its first 'count' status calls. */
static struct fixture begin(int server, unsigned count, enum grpc_status status)
{
    struct fixture f = {.fake = fake_open(2, false)};
    fake_rule(f.fake, (struct fake_rule){.method = "NodeStatus",
                                         .server = server,
                                         .from = 1,
                                         .count = count,
                                         .action = FAKE_FAIL,
                                         .status = status,
                                         .message = "no"});
    fake_start(f.fake);
    struct cluster_options options = {.endpoints = fake_endpoints(f.fake), .timeout_ms = 30000};
    REQUIRE_OK(cluster_open(&options, &f.cluster, NULL));
    return f;
}

static void end(struct fixture *f)
{
    fake_stop(f->fake);
    cluster_close(f->cluster);
    fake_close(f->fake);
}

static enum err_code confirm(struct fixture *f, struct import_identity first, size_t endpoint)
{
    return import_identity_confirm(f->cluster, &first, endpoint, &f->err);
}

TEST(import_identity, the_leader_answers_for_a_silent_node)
{
    struct fixture f = begin(1, ALWAYS, GRPC_UNAVAILABLE);
    EXPECT_OK(confirm(&f, (struct import_identity){FAKE_ID}, 1));
    EXPECT_ERR(confirm(&f, (struct import_identity){FAKE_ID + 1}, 1), ERR_UNKNOWN_OUTCOME);
    EXPECT_CONTAINS(f.err.text, "another cluster has replaced");
    end(&f);
}

TEST(import_identity, without_a_leader_the_outcome_is_unknown)
{
    struct fixture f = begin(0, ALWAYS, GRPC_UNAVAILABLE);
    cluster_limit_timeout(f.cluster, 300);
    EXPECT_ERR(confirm(&f, (struct import_identity){FAKE_ID}, 0), ERR_UNKNOWN_OUTCOME);
    EXPECT_CONTAINS(f.err.text, "otherwise check the tables");
    end(&f);
}

TEST(import_identity, a_failed_call_is_repeated_and_a_forbidden_one_is_skipped)
{
    const enum grpc_status statuses[] = {GRPC_UNAVAILABLE, GRPC_PERMISSION_DENIED,
                                         GRPC_UNIMPLEMENTED};
    for (size_t i = 0; i < sizeof statuses / sizeof statuses[0]; i++) {
        struct fixture f = begin(FAKE_ANY, 4, statuses[i]);
        struct import_identity first;
        EXPECT_OK(import_identity_learn(f.cluster, &first, &f.err));
        EXPECT_UINT(first.cluster_id, i == 0 ? FAKE_ID : 0);
        EXPECT_OK(confirm(&f, first, 0));
        end(&f);
    }
}
