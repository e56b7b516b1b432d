/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sql/sql_server.h"

#include "node/test/live_service.h"
#include "node/test/live_sql.h"
#include "testkit/test.h"

/* Its result is far larger than the buffers of a socket. */
static const char endless[] =
    "WITH d(x) AS (VALUES (0), (1), (2), (3), (4), (5), (6), (7), (8), (9)) "
    "SELECT 1 FROM d a, d b, d c, d e, d f, d g, d h, d i, d j, d k, d l";

static void send_cancel(uint16_t port, uint32_t process_id, uint32_t secret)
{
    struct live_sql c;
    live_sql_connect(&c, port);
    live_sql_put(&c, 0, "iii", PG_CODE_CANCEL, (int)process_id, (int)secret);
    EXPECT_STR(live_sql_until(&c, 0), "closed");
    live_sql_close(&c);
}

TEST(sql_server, a_cancel_request_stops_the_running_statement)
{
    struct live_service f;
    struct live_sql c;
    live_service_open(&f);
    live_sql_open(&c, f.node.sql_port);
    live_sql_put(&c, PG_QUERY, "s", endless);
    EXPECT_CONTAINS(live_sql_until(&c, PG_DATA_ROW), "D(1)");
    send_cancel(f.node.sql_port, c.process_id, c.secret);
    EXPECT_CONTAINS(live_sql_until(&c, PG_READY), "D(1) E(57014) Z(I)");
    EXPECT_STR(live_sql_query(&c, "SELECT 1 AS a"), "T(a:23) D(1) C(SELECT 1) Z(I)");
    live_sql_close(&c);
    live_service_close(&f);
}

TEST(sql_server, a_cancel_request_needs_the_secret)
{
    struct live_service f;
    struct live_sql c;
    live_service_open(&f);
    live_sql_open(&c, f.node.sql_port);
    live_sql_put(&c, PG_QUERY, "s", "SELECT repeat('x', 1000) FROM generate_series(1, 20000)");
    EXPECT_CONTAINS(live_sql_until(&c, PG_DATA_ROW), "D(xxx");
    send_cancel(f.node.sql_port, c.process_id, c.secret + 1);
    EXPECT(strstr(live_sql_until(&c, PG_READY), "C(SELECT 20000) Z(I)") != NULL);
    live_sql_close(&c);
    live_service_close(&f);
}

TEST(sql_server, a_shutdown_ends_idle_and_stalled_connections)
{
    struct live_service f;
    struct live_sql idle;
    struct live_sql stalled;
    live_service_open(&f);
    live_sql_open(&idle, f.node.sql_port);
    live_sql_open(&stalled, f.node.sql_port);
    live_sql_put(&stalled, PG_QUERY, "s", endless);
    EXPECT_CONTAINS(live_sql_until(&stalled, PG_DATA_ROW), "D(1)");
    live_node_stop(&f.node);
    EXPECT_INT(f.node.exit_code, 0);
    EXPECT_STR(live_sql_until(&idle, 0), "E(57P01) closed");
    live_sql_close(&idle);
    live_sql_close(&stalled);
    live_client_close(&f.client);
    live_node_close(&f.node);
}
