/* SPDX-License-Identifier: Apache-2.0 */
/* How the console's files are served. cluster-tests/console.py tests the pages in a browser. */
#include <stdio.h>

#include "node/console/console_files.h"
#include "node/test/live_http.h"
#include "testkit/test.h"

static int get(struct live_http *f, const char *name, const char *more_headers)
{
    char what[128];
    char headers[128];
    (void)snprintf(what, sizeof what, "GET /console/%s", name);
    (void)snprintf(headers, sizeof headers, LIVE_HTTP_HOST "%s", more_headers);
    return live_http_send(f, what, headers, "");
}

static size_t expect_served(struct live_http *f, const struct console_file *files)
{
    size_t size = 0;
    for (const struct console_file *file = files; file->name != NULL; file++) {
        EXPECT_INT(get(f, file->name, ""), 200);
        EXPECT(bytes_equal(bytes_str(f->body), bytes_of(file->data, file->size)));
        EXPECT(file->type[0] != '\0');
        EXPECT_CONTAINS(f->text, file->type);
        EXPECT_CONTAINS(f->text,
                        "\r\nContent-Security-Policy: default-src 'none'; script-src 'self'; "
                        "style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; "
                        "form-action 'none'; frame-ancestors 'none'; "
                        "require-trusted-types-for 'script'; trusted-types 'none'\r\n"
                        "X-Content-Type-Options: nosniff\r\nReferrer-Policy: no-referrer\r\n");
        char cached[64];
        (void)snprintf(cached, sizeof cached, "If-None-Match: %s\r\n", file->etag);
        EXPECT_INT(get(f, file->name, cached), 304);
        EXPECT_STR(f->body, "");
        size += file->size;
    }
    EXPECT(size > 0);
    return size;
}

TEST(service_console, every_file_is_served_with_the_policy_and_all_fit_in_a_megabyte)
{
    struct live_http f;
    live_http_open(&f);
    EXPECT(expect_served(&f, console_own_files) + expect_served(&f, console_library_files) <=
           1000000);
    EXPECT_INT(get(&f, "", "If-None-Match: \"older\"\r\n"), 200);
    EXPECT_CONTAINS(f.body, "<!doctype html>");
    live_http_close(&f);
}

TEST(service_console, other_paths_and_hosts_get_no_file)
{
    struct live_http f;
    live_http_open(&f);
    EXPECT_INT(get(&f, "CMakeLists.txt", ""), 404);
    EXPECT_INT(get(&f, "../console/index.html", ""), 404);
    EXPECT_INT(live_http_send(&f, "GET /consoles", LIVE_HTTP_HOST, ""), 404);
    EXPECT_INT(live_http_send(&f, "GET /console/", "Host: other.example\r\n", ""), 403);
    EXPECT_CONTAINS(f.body, "--http-hosts");
    EXPECT_INT(live_http_send(&f, "GET /", LIVE_HTTP_HOST, ""), 302);
    EXPECT_CONTAINS(f.text, "\r\nLocation: ./console/\r\n");
    live_http_close(&f);
}

static void expect_no_language(struct live_http *f, const char *option)
{
    static const char *const requests[] = {
        "GET /query?db=d&q=SELECT+v+FROM+m",
        "POST /query?db=d&q=SHOW+DATABASES%3BDELETE+FROM+m",
        "GET /prometheus/d/api/v1/query?query=up",
        "POST /prometheus/d/api/v1/labels",
        "POST /prometheus/d/api/v1/read",
    };
    EXPECT_INT(live_http_send(f, "POST /query?q=CREATE+DATABASE+d", LIVE_HTTP_HOST, ""), 200);
    EXPECT_INT(live_http_send(f, "POST /write?db=d", LIVE_HTTP_HOST, "m v=1"), 204);
    for (size_t i = 0; i < sizeof requests / sizeof requests[0]; i++) {
        EXPECT_INT(live_http_send(f, requests[i], LIVE_HTTP_HOST, ""), 403);
        EXPECT_CONTAINS(f->body, option);
    }
    const char *wants_csv = LIVE_HTTP_HOST "Accept: application/csv\r\n";
    EXPECT_INT(live_http_send(f, "GET /query?q=SHOW+DATABASES", wants_csv, ""), 200);
}

TEST(service_console, console_off_removes_the_pages_and_sql)
{
    struct live_http f;
    live_http_open(&f);
    live_client_close(&f.live.client);
    live_node_stop(&f.live.node);
    f.live.node.config.console = CONFIG_OFF;
    live_service_start(&f.live);
    EXPECT_INT(get(&f, "", ""), 404);
    EXPECT_INT(live_http_sql(&f, "SELECT 1"), 404);
    EXPECT_INT(live_http_send(&f, "GET /api/v1/status", LIVE_HTTP_HOST, ""), 200);
    expect_no_language(&f, "--console off");
    live_http_close(&f);
}

TEST(service_console, a_node_without_sql_serves_none_over_http)
{
    struct live_http f;
    live_http_open(&f);
    live_client_close(&f.live.client);
    live_node_stop(&f.live.node);
    (void)snprintf(f.live.node.config.listen_sql, sizeof f.live.node.config.listen_sql, "off");
    live_service_start(&f.live);
    EXPECT_INT(live_http_sql(&f, "SELECT 1"), 403);
    EXPECT_CONTAINS(f.body, "--listen-sql off");
    expect_no_language(&f, "--listen-sql off");
    live_http_close(&f);
}
