/* SPDX-License-Identifier: Apache-2.0 */
/* Every method of Data, once right and once wrong, over real sockets; calls that end
 * early; health and reflection. */
#include "node/service/service.h"

#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "node/test/live_service.h"
#include "proto/grpc/health/v1/health.pb-c.h"
#include "proto/wire.h"
#include "testkit/test.h"

enum { NEVER_INDEX = 1000000000, SHORT_MS = 150 };

static char kv[] = "kv";

TEST(service, writes_a_row_and_says_where_and_how_durable)
{
    struct live_service f;
    live_service_open(&f);
    live_make_table(&f);
    live_expect_durability(&f, TIDEMARK__V1__DURABILITY__DISK);
    live_service_close(&f);
}

static uint64_t start_that_answers(struct live_service *f)
{
    EXPECT_INT(live_write_row(f, (struct live_row){.time = 1, .value = 10}), GRPC_OK);
    Tidemark__V1__WriteResponse *r =
        live_reply(&f->client, &tidemark__v1__write_response__descriptor);
    REQUIRE(r != NULL);
    uint64_t start = r->start;
    tidemark__v1__write_response__free_unpacked(r, NULL);
    return start;
}

/* Rows that were on no disk are still there as long as it is the same. */
TEST(service, a_node_alone_says_that_it_has_started_again)
{
    struct live_service f;
    live_service_open(&f);
    live_make_table(&f);
    uint64_t start = start_that_answers(&f);
    EXPECT_INT(live_service_call_empty(&f, "Admin/Checkpoint"), GRPC_OK);
    EXPECT_UINT(start_that_answers(&f), start);
    live_client_close(&f.client);
    live_node_stop(&f.node);
    live_service_start(&f);
    EXPECT(start_that_answers(&f) != start);
    live_service_close(&f);
}

TEST(service, refuses_writes_that_it_can_not_understand)
{
    struct live_service f;
    live_service_open(&f);
    live_make_table(&f);
    EXPECT_INT(live_write_row(&f, (struct live_row){.table = "no_such", .time = 1}),
               GRPC_NOT_FOUND);
    EXPECT_TEXT(&f, "no_such");
    EXPECT_INT(live_service_call_malformed(&f, "Data/Write"), GRPC_INVALID_ARGUMENT);
    EXPECT_INT(live_service_call_empty(&f, "Data/Write"), GRPC_INVALID_ARGUMENT);
    EXPECT_INT(live_service_call_empty(&f, "Data/NoSuchMethod"), GRPC_UNIMPLEMENTED);
    EXPECT_INT(live_write_row(&f, (struct live_row){.time = 1}), GRPC_OK); /* and it goes on */
    live_service_close(&f);
}

TEST(service, refuses_messages_over_its_limit_and_over_one_change)
{
    struct live_service f;
    live_service_open(&f);
    live_make_table(&f);
    struct buf large = {0};
    (void)buf_extend(&large, LIMIT_MESSAGE_SIZE_MAX + 1);
    memset(large.data, 0, large.size);
    EXPECT_INT(live_call_bytes(&f.client, "Data/Write", buf_bytes(&large)),
               GRPC_RESOURCE_EXHAUSTED);
    buf_deinit(&large);
    wire_put_str(&large, 2, "t");
    wire_put_str(&large, 3, "kv");
    struct buf tag = {0};
    (void)buf_extend(&tag, LIMIT_ENTRY_SIZE_MAX);
    memset(tag.data, 'x', tag.size);
    size_t series = wire_begin(&large, 5);
    wire_put_item(&large, 1, buf_bytes(&tag));
    wire_end(&large, series);
    buf_deinit(&tag);
    EXPECT(live_service_call(&f, "Data/Write", &large) != GRPC_OK);
    EXPECT_INT(live_write_row(&f, (struct live_row){.time = 1}), GRPC_OK);
    live_service_close(&f);
}

TEST(service, scans_by_time_tag_and_limit)
{
    struct live_service f;
    live_service_open(&f);
    live_make_table(&f);
    for (int64_t i = 1; i <= 10; i++) {
        EXPECT_INT(live_write_row(&f, (struct live_row){.time = i, .value = i * 10}), GRPC_OK);
        EXPECT_INT(live_write_row(&f, (struct live_row){.key = "b", .time = i, .value = -i}),
                   GRPC_OK);
    }
    struct live_rows rows;
    Tidemark__V1__ScanRequest all = live_scan_of(kv);
    EXPECT_INT(live_scan(&f, &all, &rows), GRPC_OK);
    EXPECT_UINT(rows.count, 20);
    EXPECT(rows.done);
    EXPECT_UINT(rows.total, 20);
    EXPECT_UINT(rows.age_ms, 0);
    EXPECT(rows.index > 0);

    Tidemark__V1__ScanRequest some = live_scan_of(kv);
    ProtobufCBinaryData b = {1, (uint8_t[]){'b'}};
    Tidemark__V1__TagFilter filter;
    tidemark__v1__tag_filter__init(&filter);
    Tidemark__V1__TagFilter *filters[] = {&filter};
    char key[] = "key";
    filter.tag = key;
    filter.n_any_of = 1;
    filter.any_of = &b;
    some.n_tags = 1;
    some.tags = filters;
    some.has_from = 1;
    some.from = 3;
    some.has_until = 1;
    some.until = 8;
    EXPECT_INT(live_scan(&f, &some, &rows), GRPC_OK);
    REQUIRE_UINT(rows.count, 5);
    for (size_t i = 0; i < rows.count; i++) {
        EXPECT_INT(rows.times[i], (int64_t)i + 3);
        EXPECT_INT(rows.values[i], -(int64_t)i - 3);
    }
    some.limit = 2;
    some.stale = 1;
    EXPECT_INT(live_scan(&f, &some, &rows), GRPC_OK);
    EXPECT_UINT(rows.count, 2);
    EXPECT_UINT(rows.age_ms, 1); /* alone: that of now */
    some.limit = 0;
    some.count_only = 1;
    EXPECT_INT(live_scan(&f, &some, &rows), GRPC_OK);
    EXPECT_UINT(rows.count, 0);
    EXPECT_UINT(rows.total, 5);
    live_service_close(&f);
}

TEST(service, refuses_scans_of_what_is_not_there)
{
    struct live_service f;
    live_service_open(&f);
    live_make_table(&f);
    char no_table[] = "no_such";
    struct live_rows rows;
    Tidemark__V1__ScanRequest request = live_scan_of(no_table);
    EXPECT_INT(live_scan(&f, &request, &rows), GRPC_NOT_FOUND);
    EXPECT_TEXT(&f, "no_such");
    char *no_column[] = {no_table};
    request = live_scan_of(kv);
    request.n_columns = 1;
    request.columns = no_column;
    EXPECT_INT(live_scan(&f, &request, &rows), GRPC_NOT_FOUND);
    Tidemark__V1__TagFilter filter;
    tidemark__v1__tag_filter__init(&filter);
    Tidemark__V1__TagFilter *filters[] = {&filter};
    filter.tag = no_table;
    request = live_scan_of(kv);
    request.n_tags = 1;
    request.tags = filters;
    EXPECT_INT(live_scan(&f, &request, &rows), GRPC_NOT_FOUND);
    EXPECT_INT(live_service_call_malformed(&f, "Data/Scan"), GRPC_INVALID_ARGUMENT);
    live_service_close(&f);
}

/* A retry is answered with the first outcome, and takes effect no second time. */
TEST(service, answers_a_repeated_request_as_the_first_time)
{
    struct live_service f;
    live_service_open(&f);
    live_make_table(&f);
    EXPECT_INT(live_service_call_empty(&f, "Data/OpenSession"), GRPC_OK);
    uint64_t session = live_reply_uint(&f);
    EXPECT(session != 0);
    struct live_row first = {.time = 1, .value = 1, .session = session, .sequence = 1};
    struct live_row second = {.time = 1, .value = 2, .session = session, .sequence = 2};
    EXPECT_INT(live_write_row(&f, first), GRPC_OK);
    uint64_t index = live_reply_uint(&f);
    EXPECT_INT(live_write_row(&f, second), GRPC_OK);
    EXPECT(live_reply_uint(&f) > index);
    EXPECT_INT(live_write_row(&f, first), GRPC_OK);
    EXPECT_UINT(live_reply_uint(&f), index);
    struct live_rows rows;
    Tidemark__V1__ScanRequest all = live_scan_of(kv);
    EXPECT_INT(live_scan(&f, &all, &rows), GRPC_OK);
    REQUIRE_UINT(rows.count, 1);
    EXPECT_INT(rows.values[0], 2);
    first.session = session + 1;
    EXPECT_INT(live_write_row(&f, first), GRPC_ABORTED); /* its outcome can't be known */
    EXPECT_INT(live_service_call_malformed(&f, "Data/OpenSession"), GRPC_INVALID_ARGUMENT);
    live_service_close(&f);
}

static enum grpc_status delete_row(struct live_service *f, int64_t time, uint64_t session)
{
    struct buf b = {0};
    size_t id = wire_begin(&b, 1);
    wire_put_uint(&b, 1, session);
    wire_put_uint(&b, 2, session == 0 ? 0 : 1);
    wire_end(&b, id);
    wire_put_str(&b, 2, "t");
    wire_put_str(&b, 3, "kv");
    wire_put_uint(&b, 4, 1);
    wire_put_fixed64(&b, 5, (uint64_t)time);
    wire_put_uint(&b, 6, 1);
    wire_put_fixed64(&b, 7, (uint64_t)time + 1);
    return live_service_call(f, "Data/Delete", &b);
}

/* What was written after the delete stays, however often the delete is repeated. */
TEST(service, deletes_rows_once)
{
    struct live_service f;
    live_service_open(&f);
    live_make_table(&f);
    for (int64_t time = 1; time <= 3; time++) {
        EXPECT_INT(live_write_row(&f, (struct live_row){.time = time, .value = time}), GRPC_OK);
    }
    EXPECT_INT(live_service_call_empty(&f, "Data/OpenSession"), GRPC_OK);
    uint64_t session = live_reply_uint(&f);
    EXPECT_INT(delete_row(&f, 2, session), GRPC_OK);
    Tidemark__V1__DeleteResponse *r =
        live_reply(&f.client, &tidemark__v1__delete_response__descriptor);
    REQUIRE(r != NULL);
    EXPECT(r->index > 0);
    EXPECT_UINT(r->series, 1);
    EXPECT_INT(r->durability, TIDEMARK__V1__DURABILITY__DISK);
    tidemark__v1__delete_response__free_unpacked(r, NULL);
    struct live_rows rows;
    Tidemark__V1__ScanRequest all = live_scan_of(kv);
    EXPECT_INT(live_scan(&f, &all, &rows), GRPC_OK);
    EXPECT_UINT(rows.count, 2);
    EXPECT_INT(live_write_row(&f, (struct live_row){.time = 2, .value = 22}), GRPC_OK);
    EXPECT_INT(delete_row(&f, 2, session), GRPC_OK);
    EXPECT_INT(live_scan(&f, &all, &rows), GRPC_OK);
    EXPECT_UINT(rows.count, 3);
    EXPECT_INT(live_service_call_malformed(&f, "Data/Delete"), GRPC_INVALID_ARGUMENT);
    EXPECT_INT(live_service_call_empty(&f, "Data/Delete"), GRPC_NOT_FOUND);
    live_service_close(&f);
}

/* --- calls that end early --- */

TEST(service, ends_a_waiting_call_at_its_deadline)
{
    struct live_service f;
    live_service_open(&f);
    live_make_table(&f);
    struct live_rows rows;
    Tidemark__V1__ScanRequest later = live_scan_of(kv);
    later.stale = 1;
    later.index_min = NEVER_INDEX;
    f.client.timeout_ms = SHORT_MS;
    EXPECT_INT(live_scan(&f, &later, &rows), GRPC_DEADLINE_EXCEEDED);
    EXPECT_UINT(rows.messages, 0);
    live_service_close(&f);
}

static void no_message(void *context, struct bytes message)
{
    (void)context;
    (void)message;
}

static void no_end(void *context, const struct grpc_result *result)
{
    (void)result;
    *(bool *)context = true;
}

static void note_session(void *context, const struct grpc_result *result)
{
    const char *session = grpc_result_trailer(result, GRPC_TRAILER_SESSION);
    EXPECT_INT(result->status, GRPC_ABORTED);
    (void)snprintf(context, 40, "%s", session == NULL ? "nothing" : session);
}

/* Without it the client can't tell this from a write that may have taken effect. */
TEST(service, a_trailer_says_that_a_session_is_unknown)
{
    static const struct grpc_client_events events = {.message = no_message, .done = note_session};
    struct live_service f;
    live_service_open(&f);
    struct buf message = {0};
    size_t id = wire_begin(&message, 1);
    wire_put_uint(&message, 1, 7);
    wire_put_uint(&message, 2, 1);
    wire_end(&message, id);
    struct grpc_call_request request = {
        .path = "/tidemark.v1.Data/Write",
        .message = buf_bytes(&message),
        .deadline_ms = grpc_blocking_now_ms(f.client.blocking) + f.client.timeout_ms,
    };
    char said[40] = "";
    REQUIRE(grpc_channel_call(f.client.channel, &request, &events, said) != NULL);
    while (said[0] == '\0') {
        grpc_blocking_step(f.client.blocking, 100);
    }
    EXPECT_STR(said, GRPC_SESSION_UNKNOWN);
    buf_deinit(&message);
    live_service_close(&f);
}

/* If the node still held the call, its clean stop would wait for an hour. */
TEST(service, forgets_a_waiting_call_that_its_client_cancels)
{
    struct live_service f;
    live_node_open(&f.node);
    f.node.config.drain_limit_ms = 3600 * UINT64_C(1000);
    live_service_start(&f);
    live_make_table(&f);
    static const struct grpc_client_events events = {.message = no_message, .done = no_end};
    struct buf message = {0};
    wire_put_str(&message, 1, "t");
    wire_put_str(&message, 2, "kv");
    wire_put_uint(&message, 10, 1);
    wire_put_uint(&message, 11, NEVER_INDEX);
    struct grpc_call_request request = {
        .path = "/tidemark.v1.Data/Scan", .message = buf_bytes(&message), .streams = true};
    bool ended = false;
    struct grpc_client_call *waiting =
        grpc_channel_call(f.client.channel, &request, &events, &ended);
    REQUIRE(waiting != NULL);
    EXPECT_INT(live_service_call_empty(&f, "Admin/NodeStatus"),
               GRPC_OK); /* after it, on its connection */
    EXPECT(!ended);
    grpc_client_call_cancel(waiting);
    EXPECT_INT(live_service_call_empty(&f, "Admin/NodeStatus"), GRPC_OK);
    buf_deinit(&message);
    live_service_close(&f);
}

/* --- health and reflection --- */

static enum grpc_status check_health(struct live_service *f, char *service)
{
    Grpc__Health__V1__HealthCheckRequest request;
    grpc__health__v1__health_check_request__init(&request);
    request.service = service;
    return live_call(&f->client, "/grpc.health.v1.Health/Check", &request.base);
}

TEST(service, says_that_it_is_healthy)
{
    struct live_service f;
    live_service_open(&f);
    char names[][32] = {"", "tidemark.v1.Data", "tidemark.v1.Admin"};
    char unknown[] = "no.such.Service";
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        EXPECT_INT(check_health(&f, names[i]), GRPC_OK);
        EXPECT_UINT(live_reply_uint(&f),
                    GRPC__HEALTH__V1__HEALTH_CHECK_RESPONSE__SERVING_STATUS__SERVING);
    }
    EXPECT_INT(check_health(&f, unknown), GRPC_NOT_FOUND);
    live_service_close(&f);
}

static bool take_text(void *context, struct bytes message)
{
    buf_put_bytes(context, message);
    return true;
}

static bool holds(const struct buf *b, const char *text)
{
    size_t size = strlen(text);
    for (size_t i = 0; i + size <= b->size; i++) {
        if (memcmp(b->data + i, text, size) == 0) {
            return true;
        }
    }
    return false;
}

TEST(service, lists_its_services_by_reflection)
{
    static const char *const services[] = {"tidemark.v1.Data", "tidemark.v1.Admin",
                                           "grpc.health.v1.Health"};
    struct live_service f;
    live_service_open(&f);
    struct buf question = {0};
    wire_put_item(&question, 7, bytes_str("*"));
    struct buf answer = {0};
    struct grpc_reader reader = {.message = take_text, .context = &answer};
    struct grpc_call_request request = {
        .path = "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
        .message = buf_bytes(&question),
        .streams = true,
    };
    struct err e;
    EXPECT_OK(grpc_client_stream_sync(f.client.blocking, f.client.channel, &request, &reader,
                                      &f.client.outcome, &e));
    for (size_t i = 0; i < sizeof services / sizeof services[0]; i++) {
        EXPECT(holds(&answer, services[i]));
    }
    buf_deinit(&question);
    buf_deinit(&answer);
    live_service_close(&f);
}
