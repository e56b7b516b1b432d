/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/cluster_status.h"

#include "proto/tidemark/v1/admin.fields.h"
#include "proto/tidemark/v1/admin.pb-c.h"
#include "proto/wire.h"
#include "testkit/test.h"

static void put_log(struct buf *b, const char *name, uint64_t durable_index)
{
    size_t log = wire_begin(b, PB_NODE_STATUS_RESPONSE_LOGS);
    wire_put_str(b, PB_LOG_STATUS_NAME, name);
    wire_put_uint(b, PB_LOG_STATUS_INDEX_DURABLE, durable_index);
    wire_end(b, log);
}

TEST(cluster_status, each_member_is_read_with_its_progress)
{
    struct buf b = {0};
    size_t node = wire_begin(&b, PB_CLUSTER_STATUS_RESPONSE_NODES);
    size_t member = wire_begin(&b, PB_NODE_STATUS_RESPONSE_SELF);
    wire_put_fixed64(&b, PB_MEMBER_ID, 5);
    wire_put_str(&b, PB_MEMBER_NAME, "n1");
    wire_put_str(&b, PB_MEMBER_KIND, "voter");
    wire_end(&b, member);
    wire_put_uint(&b, PB_NODE_STATUS_RESPONSE_ROLE, TIDEMARK__V1__ROLE__ROLE_FOLLOWER);
    wire_put_uint(&b, PB_NODE_STATUS_RESPONSE_LAST_INDEX, 9);
    wire_put_uint(&b, PB_NODE_STATUS_RESPONSE_APPLIED_INDEX, 7);
    put_log(&b, "raft", 8);
    put_log(&b, "local", 2);
    wire_end(&b, node);
    node = wire_begin(&b, PB_CLUSTER_STATUS_RESPONSE_NODES);
    wire_put_uint(&b, PB_NODE_STATUS_RESPONSE_ROLE, TIDEMARK__V1__ROLE__ROLE_UNREACHABLE);
    wire_end(&b, node);

    struct cursor in = cursor_of(buf_bytes(&b));
    struct node_progress n;
    REQUIRE(cluster_status_next(&in, &n));
    EXPECT(n.id == 5 && n.votes && n.reachable && n.replicates && !n.installs_snapshot);
    EXPECT(bytes_equal(n.name, bytes_str("n1")));
    EXPECT(n.last_index == 9 && n.durable_index == 8 && n.applied_index == 7);
    REQUIRE(cluster_status_next(&in, &n));
    EXPECT(!n.reachable && !n.votes && n.applied_index == 0);
    EXPECT(!cluster_status_next(&in, &n));
    buf_deinit(&b);
}

TEST(cluster_status, a_member_that_repairs_or_installs_is_reachable)
{
    struct buf b = {0};
    size_t node = wire_begin(&b, PB_CLUSTER_STATUS_RESPONSE_NODES);
    wire_put_uint(&b, PB_NODE_STATUS_RESPONSE_ROLE, TIDEMARK__V1__ROLE__ROLE_REPAIRING);
    size_t snapshot = wire_begin(&b, PB_NODE_STATUS_RESPONSE_SNAPSHOT);
    wire_put_uint(&b, PB_SNAPSHOT_STATUS_INDEX, 40);
    wire_end(&b, snapshot);
    wire_end(&b, node);
    struct cursor in = cursor_of(buf_bytes(&b));
    struct node_progress n;
    REQUIRE(cluster_status_next(&in, &n));
    EXPECT(n.reachable && !n.replicates && n.installs_snapshot);
    buf_deinit(&b);
}

TEST(cluster_status, a_member_that_is_cut_short_is_not_read)
{
    struct buf b = {0};
    size_t node = wire_begin(&b, PB_CLUSTER_STATUS_RESPONSE_NODES);
    put_log(&b, "raft", 8);
    wire_end(&b, node);
    for (size_t size = 0; size < b.size; size++) {
        struct cursor in = cursor_of(bytes_of(b.data, size));
        struct node_progress n;
        EXPECT(!cluster_status_next(&in, &n));
    }
    buf_deinit(&b);
}
