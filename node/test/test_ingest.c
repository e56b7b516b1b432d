/* SPDX-License-Identifier: Apache-2.0 */
/* Lines over HTTP into a real node, read back over gRPC. */
#include <pthread.h>
#include <stdio.h>

#include "node/test/live_service.h"
#include "proto/wire.h"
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

static int ask(struct fixture *f, const char *what, const char *body)
{
    return http_send(f->live.node.http_port, what, bytes_str(body), &f->answer);
}

static const char *body(const struct fixture *f)
{
    return http_ask_body(&f->answer);
}

static uint64_t count_rows(struct fixture *f, char *database, char *table)
{
    struct live_rows rows;
    Tidemark__V1__ScanRequest request = live_scan_of(table);
    request.database = database;
    request.count_only = true;
    EXPECT_INT(live_scan(&f->live, &request, &rows), GRPC_OK);
    return rows.total;
}

static char telegraf[] = "telegraf";
static char cpu[] = "cpu";

TEST(ingest, lines_become_rows_of_tables_that_were_not_there)
{
    struct fixture f;
    open_fixture(&f);
    EXPECT_INT(ask(&f, "POST /write?db=telegraf&rp=x&precision=s",
                   "cpu,host=a u=7i 5\ncpu,host=a u=8i 6\n"),
               204);
    EXPECT_INT(
        ask(&f, "POST /api/v2/write?org=o&bucket=telegraf/autogen", "cpu,host=a u=9i 7000000000\n"),
        204);
    struct live_rows rows;
    Tidemark__V1__ScanRequest request = live_scan_of(cpu);
    request.database = telegraf;
    EXPECT_INT(live_scan(&f.live, &request, &rows), GRPC_OK);
    REQUIRE_UINT(rows.count, 3);
    for (int i = 0; i < 3; i++) {
        EXPECT_INT(rows.times[i], (5 + i) * INT64_C(1000000000));
        EXPECT_INT(rows.values[i], 7 + i);
    }
    close_fixture(&f);
}

TEST(ingest, bad_lines_are_named_and_the_others_stored)
{
    struct fixture f;
    open_fixture(&f);
    EXPECT_INT(ask(&f, "POST /write?db=telegraf", "cpu u=1 1\ncpu u=x 2\ncpu u=t 3\ncpu u=4 4"),
               400);
    EXPECT_CONTAINS(body(&f), "{\"error\":\"partial write: line 2: a field's value is neither");
    EXPECT_CONTAINS(body(&f), "\"message\":\"partial write: line 2: a field's value is neither");
    EXPECT_CONTAINS(body(&f), " dropped=2\"}");
    EXPECT_UINT(count_rows(&f, telegraf, cpu), 2);
    close_fixture(&f);
}

/* More writes than are out at a time: one for each table. */
TEST(ingest, all_of_a_request_for_many_tables_is_stored)
{
    enum { TABLES = 20 };
    struct fixture f;
    struct buf lines = {0};
    open_fixture(&f);
    for (int i = 0; i < 2 * TABLES; i++) {
        buf_printf(&lines, "t%d u=7i %d\n", i % TABLES, i + 1);
    }
    EXPECT_INT(
        http_send(f.live.node.http_port, "POST /write?db=telegraf", buf_bytes(&lines), &f.answer),
        204);
    for (int i = 0; i < TABLES; i++) {
        char table[8];
        (void)snprintf(table, sizeof table, "t%d", i);
        EXPECT_UINT(count_rows(&f, telegraf, table), 2);
    }
    buf_deinit(&lines);
    close_fixture(&f);
}

TEST(ingest, requests_that_can_not_be_are_refused)
{
    struct fixture f;
    open_fixture(&f);
    EXPECT_INT(ask(&f, "POST /write", "cpu u=1"), 400);
    EXPECT_INT(ask(&f, "POST /write?db=t&precision=d", "cpu u=1"), 400);
    EXPECT_INT(ask(&f, "POST /write?db=no%2Fname", "cpu u=1"), 400);
    struct buf off = {0};
    wire_put_str(&off, 1, "ts.line_protocol.auto_create");
    wire_put_str(&off, 2, "off");
    EXPECT_INT(live_service_call(&f.live, "Admin/SetSetting", &off), GRPC_OK);
    EXPECT_INT(ask(&f, "POST /write?db=telegraf", "cpu u=1"), 404);
    EXPECT_CONTAINS(body(&f), "database not found"); /* Telegraf makes it, and tries again */
    close_fixture(&f);
}

static void put_lines(struct buf *request, const char *database, const char *lines)
{
    wire_put_str(request, 1, database);
    wire_put_str(request, 2, lines);
}

TEST(ingest, grpc_takes_them_too_and_names_each_that_is_refused)
{
    struct fixture f;
    struct buf request = {0};
    open_fixture(&f);
    put_lines(&request, telegraf, "cpu,host=a u=7i 5\ncpu u=x 6\ncpu,host=a u=8i\n\ncpu u=1 7\n");
    wire_put_str(&request, 3, "s");
    wire_put_fixed64(&request, 4, 6000000000);
    REQUIRE_INT(live_service_call(&f.live, "Data/WriteLines", &request), GRPC_OK);
    struct buf *reply = &f.live.client.reply;
    Tidemark__V1__WriteLinesResponse *r =
        tidemark__v1__write_lines_response__unpack(NULL, reply->size, reply->data);
    REQUIRE(r != NULL);
    EXPECT_UINT(r->lines, 4);
    EXPECT_UINT(r->refused, 2);
    EXPECT_INT(r->durability, TIDEMARK__V1__DURABILITY__DISK);
    EXPECT(r->start != 0);
    REQUIRE_UINT(r->n_refusals, 2);
    EXPECT_UINT(r->refusals[0]->line, 2);
    EXPECT_CONTAINS(r->refusals[0]->reason, "a field's value is neither");
    EXPECT_UINT(r->refusals[1]->line, 5);
    EXPECT_CONTAINS(r->refusals[1]->reason, "field \"u\": ");
    tidemark__v1__write_lines_response__free_unpacked(r, NULL);
    struct live_rows rows;
    Tidemark__V1__ScanRequest scan = live_scan_of(cpu);
    scan.database = telegraf;
    EXPECT_INT(live_scan(&f.live, &scan, &rows), GRPC_OK);
    REQUIRE_UINT(rows.count, 2);
    EXPECT_INT(rows.times[1], INT64_C(6000000000));
    EXPECT_INT(rows.values[1], 8);
    close_fixture(&f);
}

/* In a wide table these lines take 30 MB: they are read and written in several batches. */
TEST(ingest, all_lines_of_a_request_that_grows_are_stored)
{
    enum { LINES = 12000, COLUMNS = 300 };
    struct fixture f;
    struct buf lines = {0};
    struct buf request = {0};
    f = (struct fixture){0};
    live_node_open(&f.live.node);
    f.live.node.config.wal_segment_size = 2 * LIMIT_SEGMENT_SIZE_MIN; /* whole requests fit */
    live_service_start(&f.live);
    for (int i = 1; i <= LINES; i++) {
        bool bad = i == 7 || i == LINES - 1;
        buf_printf(&lines, "cpu f%d=%s %d\n", i % COLUMNS, bad ? "x" : "1", i);
    }
    wire_put_str(&request, 1, telegraf);
    wire_put_bytes(&request, 2, buf_bytes(&lines));
    REQUIRE_INT(live_service_call(&f.live, "Data/WriteLines", &request), GRPC_OK);
    struct buf *reply = &f.live.client.reply;
    Tidemark__V1__WriteLinesResponse *r =
        tidemark__v1__write_lines_response__unpack(NULL, reply->size, reply->data);
    REQUIRE(r != NULL);
    EXPECT_UINT(r->lines, LINES);
    EXPECT_UINT(r->refused, 2);
    REQUIRE_UINT(r->n_refusals, 2);
    EXPECT_UINT(r->refusals[0]->line, 7);
    EXPECT_UINT(r->refusals[1]->line, LINES - 1);
    tidemark__v1__write_lines_response__free_unpacked(r, NULL);
    EXPECT_UINT(count_rows(&f, telegraf, cpu), LINES - 2);
    EXPECT_INT(
        http_send(f.live.node.http_port, "POST /write?db=telegraf", buf_bytes(&lines), &f.answer),
        400);
    EXPECT_CONTAINS(body(&f), "partial write: line 7: a field's value is neither");
    EXPECT_CONTAINS(body(&f), " dropped=2\"}");
    EXPECT_UINT(count_rows(&f, telegraf, cpu), LINES - 2);
    buf_deinit(&lines);
    close_fixture(&f);
}

TEST(ingest, grpc_requests_that_can_not_be_are_refused)
{
    struct fixture f;
    struct buf request = {0};
    open_fixture(&f);
    put_lines(&request, "", "cpu u=1");
    EXPECT_INT(live_service_call(&f.live, "Data/WriteLines", &request), GRPC_INVALID_ARGUMENT);
    EXPECT_TEXT(&f.live, "the database is missing");
    EXPECT_INT(live_service_call_malformed(&f.live, "Data/WriteLines"), GRPC_INVALID_ARGUMENT);
    close_fixture(&f);
}

struct client {
    pthread_t thread;
    uint16_t port;
    int number;
    int status;
};

static void *write_one(void *arg)
{
    struct client *c = arg;
    struct buf answer = {0};
    char line[64];
    int size = snprintf(line, sizeof line, "cpu,t%d=a u%d=1,v=2i %d", c->number % 3, c->number % 5,
                        c->number);
    c->status =
        http_send(c->port, "POST /write?db=telegraf", bytes_of(line, (size_t)size), &answer);
    buf_deinit(&answer);
    return NULL;
}

/* Each finds a table that another has made, or columns that it lacks. */
TEST(ingest, requests_that_make_the_same_table_at_once_all_succeed)
{
    enum { CLIENTS = 12 };
    struct fixture f;
    open_fixture(&f);
    struct client clients[CLIENTS];
    for (int i = 0; i < CLIENTS; i++) {
        clients[i] = (struct client){.port = f.live.node.http_port, .number = i};
        REQUIRE(pthread_create(&clients[i].thread, NULL, write_one, &clients[i]) == 0);
    }
    for (int i = 0; i < CLIENTS; i++) {
        REQUIRE(pthread_join(clients[i].thread, NULL) == 0);
        EXPECT_INT(clients[i].status, 204);
    }
    EXPECT_UINT(count_rows(&f, telegraf, cpu), CLIENTS);
    close_fixture(&f);
}

TEST(ingest, errors_carry_the_words_that_stop_the_retries_of_clients)
{
    static const char *const cases[][3] = {
        {"POST /write?db=d", "pump v=1.5 1\npump v=t 2", "(field type conflict) dropped=1"},
        {"POST /api/v2/write?bucket=d", "pump v=t 3", "(field type conflict) dropped=1"},
        {"POST /write?db=d", "pump v= 1\npump v=2i 2", "unable to parse"},
        {"POST /write?db=d", "pump,a=1,a=2 v=1 1", "unable to parse"},
        {"POST /write?db=d&precision=days", "pump v=1 1", "unable to parse"},
        {"POST /write?db=a%0Ab", "pump v=1 1", "unable to parse"},
    };
    struct fixture f;
    open_fixture(&f);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        test_context("%s: %s", cases[i][0], cases[i][1]);
        EXPECT_INT(ask(&f, cases[i][0], cases[i][1]), 400);
        EXPECT_CONTAINS(body(&f), cases[i][2]);
        EXPECT_CONTAINS(body(&f), "\"code\":\"invalid\"");
    }
    close_fixture(&f);
}

/* With two cores or more, the request is read in pieces. */
TEST(ingest, a_large_request_is_stored_whole_and_its_bad_line_has_its_number)
{
    enum { LINES = 4000 };
    struct fixture f;
    struct buf text = {0};
    open_fixture(&f);
    for (int round = 1; round <= 3; round++) {
        buf_reset(&text);
        for (int i = 0; i < LINES; i++) {
            buf_printf(&text, "cpu,host=host-%d usage=%d.5 %d\n", i, i, round);
        }
        buf_printf(&text, "%s", round == 3 ? "cpu,host=a usage=t 1\n" : "");
        buf_put_u8(&text, 0);
        EXPECT_INT(ask(&f, "POST /write?db=telegraf", (const char *)text.data),
                   round == 3 ? 400 : 204);
        EXPECT_UINT(count_rows(&f, telegraf, cpu), (uint64_t)round * LINES);
    }
    EXPECT_CONTAINS(body(&f), "line 4001: ");
    buf_deinit(&text);
    close_fixture(&f);
}
