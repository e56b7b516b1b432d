/* SPDX-License-Identifier: Apache-2.0 */
/* Data.Scan with aggregates and conditions, over real sockets: its messages are all made
 * on the pool, none by the job that opens the scan. */
#include "node/service/service.h"
#include "node/test/live_node.h"
#include "proto/tidemark/v1/data.pb-c.h"
#include "proto/wire.h"
#include "testkit/test.h"

enum { TIMES = 10 };

static void call(struct live_client *c, const char *method, struct buf *request)
{
    EXPECT_INT(live_call_bytes(c, method, buf_bytes(request)), GRPC_OK);
    buf_reset(request);
}

/* t.kv: ts, v; one series with v = 10 * ts. */
static void make_rows(struct live_client *c)
{
    struct buf b = {0};
    wire_put_str(&b, 1, "t");
    call(c, "Admin/CreateDatabase", &b);
    size_t definition = wire_begin(&b, 1);
    wire_put_str(&b, 1, "t");
    wire_put_str(&b, 2, "kv");
    for (int i = 0; i < 3; i++) {
        size_t column = wire_begin(&b, i < 2 ? 3 : 4);
        wire_put_str(&b, 1, i == 0 ? "ts" : i == 1 ? "v" : "key");
        wire_put_uint(&b, 2, i < 2 ? (uint64_t)i + 1 : TIDEMARK__V1__TYPE__STRING);
        wire_put_uint(&b, 3, i != 1 ? 1 : 0);
        wire_put_uint(&b, 4, i == 2 ? 1 : 0);
        wire_end(&b, column);
    }
    wire_end(&b, definition);
    call(c, "Admin/CreateTable", &b);
    wire_put_str(&b, 2, "t");
    wire_put_str(&b, 3, "kv");
    wire_put_item(&b, 4, bytes_str("key"));
    size_t series = wire_begin(&b, 5);
    wire_put_item(&b, 1, bytes_str("a"));
    wire_end(&b, series);
    for (uint64_t i = 0; i < 2; i++) {
        size_t column = wire_begin(&b, 7);
        wire_put_str(&b, 1, i == 0 ? "ts" : "v");
        size_t values = wire_begin(&b, 2);
        for (uint64_t time = 0; time < TIMES; time++) {
            buf_put_u64(&b, i == 0 ? time : time * 10);
        }
        wire_end(&b, values);
        wire_end(&b, column);
    }
    call(c, "Data/Write", &b);
    buf_deinit(&b);
}

/* "TIME=VALUE " of each row; "." at the end. */
static bool take_message(void *context, struct bytes message)
{
    struct buf *text = context;
    Tidemark__V1__ScanResponse *r =
        tidemark__v1__scan_response__unpack(NULL, message.size, message.data);
    REQUIRE(r != NULL);
    for (size_t i = 0; i < r->rows; i++) {
        REQUIRE_UINT(r->n_columns, 2);
        buf_printf(text, "%d=%d ", (int)r->columns[0]->int64_values[i],
                   (int)r->columns[1]->int64_values[i]);
    }
    buf_printf(text, r->done ? "." : "");
    tidemark__v1__scan_response__free_unpacked(r, NULL);
    return true;
}

TEST(service_scan, aggregates_and_conditions_are_answered)
{
    char database[] = "t";
    char table[] = "kv";
    char value[] = "v";
    struct live_node node;
    struct live_client client;
    live_node_open(&node);
    REQUIRE(live_node_start(&node));
    live_client_open(&client, node.client_port);
    live_client_wait_ready(&client);
    make_rows(&client);

    Tidemark__V1__Aggregate greatest;
    tidemark__v1__aggregate__init(&greatest);
    Tidemark__V1__ColumnFilter below;
    tidemark__v1__column_filter__init(&below);
    Tidemark__V1__TimeBucket bucket;
    tidemark__v1__time_bucket__init(&bucket);
    Tidemark__V1__ScanRequest request;
    tidemark__v1__scan_request__init(&request);
    greatest.function = TIDEMARK__V1__FUNCTION__MAX;
    greatest.column = value;
    below.column = value;
    below.comparison = TIDEMARK__V1__COMPARISON__LESS;
    below.value = (ProtobufCBinaryData){2, (uint8_t[]){'7', '0'}};
    bucket.width = 4;
    request.database = database;
    request.table = table;
    request.aggregates = (Tidemark__V1__Aggregate *[]){&greatest};
    request.n_aggregates = 1;
    request.where = (Tidemark__V1__ColumnFilter *[]){&below};
    request.n_where = 1;
    request.bucket = &bucket;
    struct buf text = {0};
    struct grpc_reader reader = {.message = take_message, .context = &text};
    EXPECT_INT(live_stream(&client, "Data/Scan", &request.base, &reader), GRPC_OK);
    buf_put_u8(&text, 0);
    EXPECT_STR((const char *)text.data, "0=30 4=60 .");
    buf_deinit(&text);
    live_client_close(&client);
    live_node_stop(&node);
    EXPECT_OK(node.code);
    live_node_close(&node);
}
