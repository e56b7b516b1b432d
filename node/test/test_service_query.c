/* SPDX-License-Identifier: Apache-2.0 */
/* What clients of InfluxDB ask over HTTP before they write. */
#include <stdio.h>

#include "node/test/live_service.h"
#include "testkit/http_ask.h"
#include "testkit/test.h"

TEST(service_query, databases_are_made_and_shown_as_clients_ask)
{
    struct live_service f;
    struct buf answer = {0};
    live_service_open(&f);
    uint16_t port = f.node.http_port;
    struct bytes form = bytes_str("q=CREATE+DATABASE+%22plant%22");
    EXPECT_INT(http_send(port, "POST /query", form, &answer), 200);
    EXPECT_STR(http_ask_body(&answer), "{\"results\":[{\"statement_id\":0}]}\n");
    EXPECT_INT(http_ask(port, "POST /query?q=CREATE%20DATABASE%20plant", &answer), 200);
    EXPECT_INT(http_ask(port, "GET /query?q=SHOW%20DATABASES", &answer), 200);
    EXPECT_CONTAINS(http_ask_body(&answer),
                    "\"columns\":[\"name\"],\"values\":[[\"plant\"]]}]}]}\n");
    buf_deinit(&answer);
    live_service_close(&f);
}

/* tsbs_load_influx makes its database so. */
TEST(service_query, load_generators_make_their_database_by_get)
{
    struct live_service f;
    struct buf answer = {0};
    live_service_open(&f);
    uint16_t port = f.node.http_port;
    static const char create[] = "GET /query?consistency=all&"
                                 "q=CREATE+DATABASE+benchmark+WITH+REPLICATION+1 HTTP/1.1\r\n"
                                 "User-Agent: Go-http-client/1.1\r\nX-Rest:";
    EXPECT_INT(http_ask(port, create, &answer), 200);
    EXPECT_INT(http_ask(port, "GET /query?q=SHOW%20DATABASES", &answer), 200);
    EXPECT_CONTAINS(http_ask_body(&answer), "\"values\":[[\"benchmark\"]]");
    buf_deinit(&answer);
    live_service_close(&f);
}

/* <img src="http://127.0.0.1:8080/query?q=CREATE+DATABASE+x"> of any page is a GET. */
TEST(service_query, nothing_is_changed_by_get_from_a_browser)
{
    static const char *const headers[] = {
        "Origin: http://evil.example", "Origin: null", "Referer: http://evil.example/page",
        "Sec-Fetch-Site: cross-site", "User-Agent: Mozilla/5.0 (X11; Linux x86_64)"};
    struct live_service f;
    struct buf answer = {0};
    live_service_open(&f);
    uint16_t port = f.node.http_port;
    for (size_t i = 0; i < sizeof headers / sizeof headers[0]; i++) {
        char what[200];
        (void)snprintf(
            what, sizeof what,
            "GET /query?q=CREATE%%20DATABASE%%20plant HTTP/1.1\r\n%s\r\nX-Rest:", headers[i]);
        EXPECT_INT(http_ask(port, what, &answer), 400);
        EXPECT_CONTAINS(http_ask_body(&answer), "with POST");
    }
    EXPECT_INT(http_ask(port, "HEAD /query?q=CREATE%20DATABASE%20plant", &answer), 400);
    EXPECT_INT(http_ask(port, "GET /query?q=SHOW%20DATABASES", &answer), 200);
    EXPECT_CONTAINS(http_ask_body(&answer), "\"values\":[]");
    buf_deinit(&answer);
    live_service_close(&f);
}

TEST(service_query, malformed_requests_are_refused)
{
    struct live_service f;
    struct buf answer = {0};
    live_service_open(&f);
    uint16_t port = f.node.http_port;
    EXPECT_INT(http_ask(port, "GET /query?q=SELECT%201", &answer), 400);
    EXPECT_CONTAINS(http_ask_body(&answer),
                    "{\"error\":\"error parsing query: found EOF, expected FROM");
    EXPECT_INT(http_ask(port, "GET /query", &answer), 400);
    EXPECT_INT(http_send(port, "POST /query", bytes_str("q=%zz"), &answer), 400);
    EXPECT_INT(http_ask(port, "POST /query?q=CREATE%20DATABASE%20%22a/b%22", &answer), 400);
    buf_deinit(&answer);
    live_service_close(&f);
}

static int post(struct live_service *f, const char *what, const char *body, struct buf *answer)
{
    return http_send(f->node.http_port, what, bytes_str(body), answer);
}

TEST(service_query, every_statement_runs_or_none_does)
{
    struct live_service f;
    struct buf answer = {0};
    live_service_open(&f);
    EXPECT_INT(post(&f, "POST /query", "q=CREATE DATABASE c WITH NAME p%3B SELECT 1", &answer),
               400);
    EXPECT_CONTAINS(http_ask_body(&answer), "statement 2 (none has run)");
    EXPECT_INT(post(&f, "POST /query",
                    "db=b&q=CREATE DATABASE a WITH REPLICATION 1%3B CREATE DATABASE b%3B"
                    "DROP DATABASE a%3B DROP DATABASE absent%3B SHOW DATABASES%3B"
                    "SHOW RETENTION POLICIES",
                    &answer),
               200);
    EXPECT_CONTAINS(http_ask_body(&answer), "{\"statement_id\":3},{\"statement_id\":4,");
    EXPECT_CONTAINS(http_ask_body(&answer), "\"values\":[[\"b\"]]");
    EXPECT_CONTAINS(http_ask_body(&answer), "[[\"autogen\",\"0s\",\"168h0m0s\",1,true]]}]}]}\n");
    EXPECT_INT(post(&f, "POST /query", "q=SHOW DATABASES%3B SHOW RETENTION POLICIES ON a", &answer),
               404);
    EXPECT_CONTAINS(http_ask_body(&answer), "statement 2: database not found: a");
    buf_deinit(&answer);
    live_service_close(&f);
}

TEST(service_query, a_browser_can_delete_nothing_by_any_method)
{
    static const char *const statements[] = {
        "DROP+DATABASE+plant", "ALTER+RETENTION+POLICY+autogen+ON+plant+DURATION+1h",
        "CREATE+RETENTION+POLICY+p+ON+plant+DURATION+1h+DEFAULT",
        "CREATE+DATABASE+other+WITH+DURATION+1h", "SHOW+DATABASES%3BDROP+DATABASE+plant"};
    static const char *const methods[] = {"GET", "POST", "HEAD"};
    struct live_service f;
    struct buf answer = {0};
    live_service_open(&f);
    EXPECT_INT(post(&f, "POST /query", "q=CREATE DATABASE plant", &answer), 200);
    for (size_t i = 0; i < 3 * sizeof statements / sizeof statements[0]; i++) {
        char what[200];
        (void)snprintf(what, sizeof what,
                       "%s /query?q=%s HTTP/1.1\r\nSec-Fetch-Site: same-origin\r\nX-Rest:",
                       methods[i % 3], statements[i / 3]);
        test_context("%s", what);
        EXPECT_INT(http_ask(f.node.http_port, what, &answer), 403);
    }
    EXPECT_INT(http_ask(f.node.http_port, "GET /query?q=SHOW+DATABASES", &answer), 200);
    EXPECT_CONTAINS(http_ask_body(&answer), "\"values\":[[\"plant\"]]");
    buf_deinit(&answer);
    live_service_close(&f);
}

TEST(service_query, buckets_are_databases)
{
    struct live_service f;
    struct buf answer = {0};
    live_service_open(&f);
    uint16_t port = f.node.http_port;
    EXPECT_INT(post(&f, "POST /api/v2/buckets", "{\"name\":\"lab\"}", &answer), 201);
    EXPECT_CONTAINS(http_ask_body(&answer), "\"name\":\"lab\",\"retentionRules\"");
    EXPECT_INT(post(&f, "POST /api/v2/buckets", "{\"name\":\"lab\"}", &answer), 422);
    EXPECT_CONTAINS(http_ask_body(&answer), "\"code\":\"conflict\"");
    EXPECT_INT(post(&f, "POST /api/v2/buckets", "{\"name\":\"yard\"}", &answer), 201);
    EXPECT_INT(post(&f, "POST /api/v2/buckets", "{", &answer), 400);
    EXPECT_INT(http_ask(port, "GET /api/v2/buckets?name=yard/autogen", &answer), 200);
    EXPECT_CONTAINS(http_ask_body(&answer), "\"name\":\"yard\"");
    EXPECT(strstr(http_ask_body(&answer), "\"lab\"") == NULL);
    EXPECT_INT(http_ask(port, "GET /api/v2/buckets?offset=2", &answer), 200);
    EXPECT_CONTAINS(http_ask_body(&answer), "\"buckets\":[]");
    EXPECT_INT(http_ask(port, "GET /api/v2/orgs?org=acme", &answer), 200);
    EXPECT_CONTAINS(http_ask_body(&answer), "\"name\":\"acme\"");
    buf_deinit(&answer);
    live_service_close(&f);
}

TEST(service_query, the_probes_of_influxdb_are_answered)
{
    struct live_service f;
    struct buf answer = {0};
    live_service_open(&f);
    EXPECT_INT(post(&f, "POST /query", "q=CREATE DATABASE plant", &answer), 200);
    EXPECT_INT(http_ask(f.node.http_port, "GET /ping?verbose=true", &answer), 200);
    EXPECT_STR(http_ask_body(&answer), "{\"version\":\"1.8.10\"}\n");
    EXPECT_INT(http_ask(f.node.http_port, "GET /ping?verbose=false", &answer), 204);
    EXPECT_INT(http_ask(f.node.http_port, "GET /ready", &answer), 200);
    EXPECT_CONTAINS(http_ask_body(&answer), "{\"status\":\"ready\",\"started\":\"2");
    buf_deinit(&answer);
    live_service_close(&f);
}
