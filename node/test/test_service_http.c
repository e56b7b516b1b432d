/* SPDX-License-Identifier: Apache-2.0 */
/* What a node says over HTTP. */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "io/io_posix.h"
#include "node/test/live_service.h"
#include "testkit/exposition.h"
#include "testkit/http_ask.h"
#include "testkit/test.h"

struct fixture {
    struct live_service live;
    struct buf answer;
};

static void open_fixture(struct fixture *f)
{
    *f = (struct fixture){0};
    live_service_open(&f->live);
}

static void close_fixture(struct fixture *f)
{
    live_service_close(&f->live);
    buf_deinit(&f->answer);
}

static int ask(struct fixture *f, const char *what)
{
    return http_ask(f->live.node.http_port, what, &f->answer);
}

static const char *text(const struct fixture *f)
{
    return (const char *)f->answer.data;
}

static const char *body(const struct fixture *f)
{
    return http_ask_body(&f->answer);
}

TEST(service_http, node_that_serves_is_alive_and_ready)
{
    struct fixture f;
    open_fixture(&f);
    EXPECT_INT(ask(&f, "GET /livez"), 200);
    EXPECT_STR(body(&f), "ok\n");
    EXPECT_INT(ask(&f, "GET /readyz"), 200);
    EXPECT_STR(body(&f), "ok\n");
    EXPECT_INT(ask(&f, "GET /readyz?verbose"), 200);
    EXPECT_STR(body(&f), "[+]leader ok\n[+]applied ok\n[+]draining ok\nok\n");
    EXPECT_INT(ask(&f, "GET /health"), 200);
    EXPECT_CONTAINS(body(&f), "{\"name\":\"tidemark\",\"status\":\"pass\",\"message\":\"ready\"");
    EXPECT_INT(ask(&f, "HEAD /readyz"), 200);
    EXPECT_STR(body(&f), "");
    close_fixture(&f);
}

TEST(service_http, ping_says_a_version_to_clients_of_influxdb)
{
    struct fixture f;
    open_fixture(&f);
    EXPECT_INT(ask(&f, "GET /ping"), 204);
    EXPECT_CONTAINS(text(&f), "\r\nX-Influxdb-Version: 1.8.10\r\n");
    EXPECT_INT(ask(&f, "HEAD /ping"), 204);
    close_fixture(&f);
}

TEST(service_http, status_nodes_and_settings_are_json)
{
    struct fixture f;
    open_fixture(&f);
    EXPECT_INT(ask(&f, "GET /api/v1/status"), 200);
    EXPECT_CONTAINS(text(&f), "\r\nContent-Type: application/json\r\n");
    EXPECT_CONTAINS(body(&f), "\"name\":\"n1\"");
    EXPECT_CONTAINS(body(&f), "\"role\":\"standalone\"");
    EXPECT_INT(ask(&f, "GET /api/v1/nodes"), 200);
    EXPECT_CONTAINS(body(&f), "\"nodes\":[{\"self\":{");
    EXPECT_INT(ask(&f, "GET /api/v1/settings"), 200);
    EXPECT_CONTAINS(body(&f), "{\"name\":\"ts.wal.wal_level\",\"value\":");
    EXPECT_INT(ask(&f, "GET /api/v1/settings?changed"), 200);
    EXPECT_STR(body(&f), "{\"settings\":[]}\n");
    close_fixture(&f);
}

TEST(service_http, metrics_are_well_formed_and_true)
{
    struct fixture f;
    char why[EXPOSITION_WHY_SIZE];
    open_fixture(&f);
    live_make_table(&f.live);
    live_expect_durability(&f.live, TIDEMARK__V1__DURABILITY__DISK);
    EXPECT_INT(ask(&f, "GET /metrics"), 200);
    EXPECT_CONTAINS(text(&f), "\r\nContent-Type: text/plain; version=0.0.4; charset=utf-8\r\n");
    const char *metrics = body(&f);
    EXPECT(exposition_is_good(metrics, why));
    EXPECT_STR(why, "");
    EXPECT_DOUBLE(exposition_value(metrics, "tidemark_writes_total"), 1);
    EXPECT_DOUBLE(exposition_value(metrics, "tidemark_rows_written_total"), 1);
    EXPECT_DOUBLE(exposition_value(metrics, "tidemark_role{role=\"standalone\"}"), 1);
    EXPECT_DOUBLE(exposition_value(metrics, "tidemark_role{role=\"leader\"}"), 0);
    EXPECT_DOUBLE(exposition_value(metrics, "tidemark_healthy"), 1);
    EXPECT_DOUBLE(exposition_value(metrics, "tidemark_node_info{name=\"n1\"}"), 1);
    EXPECT_DOUBLE(exposition_value(metrics, "tidemark_http_requests_open"), 1);
    EXPECT(exposition_value(metrics, "tidemark_log_sync_seconds_count{log=\"local\"}") > 0);
    EXPECT(exposition_value(metrics, "tidemark_applied_index") > 0);
    close_fixture(&f);
}

TEST(service_http, metrics_have_the_resident_size)
{
    if (getenv("TEST_EMULATED") != NULL) {
        test_skip("QEMU's /proc/self/stat has no memory sizes");
        return;
    }
    struct fixture f;
    open_fixture(&f);
    EXPECT_INT(ask(&f, "GET /metrics"), 200);
    EXPECT(exposition_value(body(&f), "process_resident_memory_bytes") > 1000000);
    close_fixture(&f);
}

static int send_as(struct fixture *f, const char *what, const char *headers)
{
    struct bytes line = bytes_str(what[0] == 'P' ? "m v=1" : "");
    return http_send_headers(f->live.node.http_port, what, headers, line, &f->answer);
}

TEST(service_http, without_users_a_browser_must_name_a_known_host)
{
    static const char page[] = "Host: page.example:1\r\nOrigin: http://page.example:1\r\n";
    static const char browser[] = "Host: page.example\r\nUser-Agent: Mozilla/5.0 (X11)\r\n";
    static const char list[] = "GET /query?q=SHOW+DATABASES";
    struct fixture f = {0};
    live_node_open(&f.live.node);
    (void)snprintf(f.live.node.config.own_hosts, sizeof f.live.node.config.own_hosts, "db.example");
    live_service_start(&f.live);
    EXPECT_INT(send_as(&f, "POST /write?db=planted", page), 403);
    EXPECT_CONTAINS(body(&f), "--http-hosts");
    EXPECT_INT(send_as(&f, "POST /api/v2/write?bucket=planted", page), 403);
    EXPECT_INT(send_as(&f, list, browser), 403);
    EXPECT_INT(send_as(&f, "GET /api/v1/settings", browser), 403);
    EXPECT_INT(send_as(&f, "GET /readyz", browser), 200);

    static const char *const allowed[] = {
        "Host: db.example\r\nOrigin: https://db.example\r\n",
        "Host: 127.0.0.1:1\r\nOrigin: http://127.0.0.1:1\r\n",
        "Host: proxy.example\r\nUser-Agent: Telegraf/1.30\r\nReferer: http://proxy.example/\r\n",
        "Host: proxy.example\r\nUser-Agent: Mozilla/5.0 (Windows NT 10.0) PowerShell/7.4\r\n",
    };
    for (size_t i = 0; i < sizeof allowed / sizeof allowed[0]; i++) {
        EXPECT_INT(send_as(&f, "POST /write?db=wanted", allowed[i]), 204);
    }
    EXPECT_INT(ask(&f, list), 200);
    EXPECT_CONTAINS(body(&f), "wanted");
    EXPECT(strstr(body(&f), "planted") == NULL);
    close_fixture(&f);
}

enum { FREE_SIZE = 4321, ASKS_MAX = 100000 };

static enum err_code no_room(struct io *io, const char *path, uint64_t *free_size, struct err *e)
{
    (void)io;
    (void)path;
    (void)e;
    *free_size = FREE_SIZE;
    return ERR_OK;
}

TEST(service_http, a_full_disk_is_seen_from_outside)
{
    struct fixture f = {0};
    struct io_ops ops = *io_posix()->ops;
    struct io io = {.ops = &ops};
    ops.space = no_room;
    live_node_open(&f.live.node);
    f.live.node.io = &io;
    live_service_start(&f.live);
    bool full = false;
    for (unsigned i = 0; i < ASKS_MAX && !full; i++) { /* it looks at its disk once it serves */
        EXPECT_INT(ask(&f, "GET /metrics"), 200);
        full = exposition_value(body(&f), "tidemark_disk_full") > 0;
    }
    EXPECT(full);
    EXPECT_DOUBLE(exposition_value(body(&f), "tidemark_disk_free_bytes"), FREE_SIZE);
    EXPECT_DOUBLE(exposition_value(body(&f), "tidemark_healthy"), 0);
    EXPECT_INT(ask(&f, "GET /readyz"), 200);
    EXPECT_INT(ask(&f, "GET /api/v1/nodes"), 200);
    EXPECT_CONTAINS(body(&f), "\"message\":\"disk full: writes are refused; ");
    EXPECT_CONTAINS(body(&f), "}],\"healthy\":false,\"findings\":[{\"name\":\"TidemarkDiskFull\"");
    close_fixture(&f);
}
