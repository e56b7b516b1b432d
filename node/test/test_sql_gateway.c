/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sql/sql_gateway.h"

#include "node/test/live_service.h"
#include "node/test/live_sql.h"
#include "node/test/solo.h"
#include "proto/write_builder.h"
#include "testkit/test.h"

TEST(sql_gateway, changes_reach_the_member_and_other_connections_see_them)
{
    struct live_service f;
    struct live_sql a;
    struct live_sql b;
    live_service_open(&f);
    live_sql_open(&a, f.node.sql_port);
    live_sql_open(&b, f.node.sql_port);
    EXPECT_STR(live_sql_query(&a, "CREATE TABLE t (ts TIMESTAMPTZ NOT NULL, v INT) "
                                  "TAGS (host INT NOT NULL) PRIMARY TAGS (host)"),
               "N(00000) C(CREATE TABLE) Z(I)");
    EXPECT_STR(live_sql_query(&b, "INSERT INTO t VALUES ('2024-01-01', 7, 1)"),
               "C(INSERT 0 1) Z(I)");
    EXPECT_STR(live_sql_query(&a, "SELECT v FROM t"), "T(v:23) D(7) C(SELECT 1) Z(I)");
    live_sql_close(&a);
    live_sql_close(&b);
    live_service_close(&f);
}

static void propose_large_write(struct solo *s, struct buf *body, struct solo_ask *ask)
{
    struct write_builder b;
    write_builder_init(&b, 2);
    write_builder_set_table(&b, bytes_str("t"), bytes_str("kv"), 0);
    write_builder_add_tag(&b, bytes_str("key"));
    struct built_column *times = write_builder_add_column(&b, bytes_str("ts"), VALUE_TIMESTAMP);
    struct built_column *values = write_builder_add_column(&b, bytes_str("v"), VALUE_INT64);
    for (uint64_t i = 0; i < 60000; i++) {
        write_builder_put_tag(&b, bytes_str("a"));
        write_builder_put_word(&b, times, 100 + i);
        write_builder_put_word(&b, values, i * i * UINT64_C(0x9e3779b97f4a7c15));
        write_builder_end_row(&b);
    }
    write_builder_encode(&b, body);
    write_builder_deinit(&b);
    solo_ask_command(s, &(struct command){.kind = COMMAND_WRITE, .body = buf_bytes(body)}, ask);
    solo_run(s, 0);
}

static void ask_for_view(struct sql_channel *c, struct sql_request *r, uint64_t index_min)
{
    *r = (struct sql_request){.kind = SQL_REQUEST_PIN, .index_min = index_min};
    REQUIRE(sql_channel_submit(c, r));
    sql_gateway_serve(c->gateway);
}

TEST(sql_gateway, a_read_gets_the_state_before_a_large_change_unless_it_needs_that_change)
{
    struct solo s;
    struct sql_gateway g;
    struct buf body = {0};
    struct solo_ask write = {0};
    struct sql_channel channels[2];
    struct sql_request requests[2];
    solo_open(&s, (struct solo_options){.wal_level = 2, .segment_size = 8 * LIMIT_MIB});
    solo_run(&s, 1500);
    solo_fill(&s, 3);
    sql_gateway_init(&g, NULL, NULL, NULL);
    sql_gateway_start(&g, s.member);
    uint64_t index = member_applied_index(s.member);
    s.hold[LANE_APPLY] = true;
    propose_large_write(&s, &body, &write);
    struct job *apply = job_queue_pop(&s.lanes[LANE_APPLY]);
    REQUIRE(apply != NULL);
    apply->work(apply);
    for (size_t i = 0; i < 2; i++) {
        sql_channel_init(&channels[i], &g);
        ask_for_view(&channels[i], &requests[i], index + i);
    }
    EXPECT(channels[0].state == CHANNEL_IDLE);
    EXPECT(channels[1].state == CHANNEL_ASKED);
    apply->done(apply);
    s.hold[LANE_APPLY] = false;
    solo_run(&s, 0);
    for (size_t i = 0; i < 2; i++) {
        REQUIRE(channels[i].state == CHANNEL_IDLE && requests[i].view != NULL);
        EXPECT_UINT(tsdb_view_index(requests[i].view), index + i);
        sql_channel_ops.unpin(&channels[i], requests[i].view);
        sql_channel_deinit(&channels[i]);
    }
    sql_gateway_serve(&g);
    EXPECT(write.answered && write.reply.code == ERR_OK);
    buf_deinit(&body);
    sql_gateway_deinit(&g);
    solo_close(&s);
}
