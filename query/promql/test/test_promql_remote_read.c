/* SPDX-License-Identifier: Apache-2.0 */
#include "promql/promql_remote_read.h"

#include "promql/test/promql_fixture.h"
#include "promql/values/remote_read.h"
#include "proto/ingest/body_encoding.h"
#include "proto/wire.h"
#include "tsdb/metrics/metric_tables.h"

/* From minute 4 to minute 5. */
#define QUERY_GONE "\12\32\10\200\323\16\20\340\247\22\32\20\22\10__name__\32\4gone"
#define QUERY_ALL "\12\4\20\300\317\44"

static void ask(struct promql_fixture *f, struct bytes request)
{
    struct buf block = {0};
    body_encoding_put_snappy(&block, request);
    f->call = (struct sql_language_call){.request_body = buf_bytes(&block),
                                         .session = f->client->session,
                                         .status_of = promql_status_of,
                                         .status = 200};
    promql_remote_read.respond(&f->call);
    buf_deinit(&block);
}

TEST(promql_remote_read, each_query_gets_its_result_with_stale_markers_and_merged_twins)
{
    struct promql_fixture f;
    struct buf wanted = {0};
    struct buf got = {0};
    struct err e;
    promql_fixture_open(&f);
    promql_prepare(&f, bytes_str("INSERT INTO samples (time, value, __name__, labels) SELECT time,"
                                 " value, __name__, labels::jsonb::text FROM samples"));
    ask(&f, bytes_str(QUERY_GONE QUERY_GONE));
    for (int i = 0; i < 2; i++) {
        size_t result = wire_begin(&wanted, REMOTE_READ_RESULT);
        size_t series = wire_begin(&wanted, REMOTE_READ_SERIES);
        remote_read_put_label(&wanted,
                              (struct metric_label){bytes_str("__name__"), bytes_str("gone")});
        remote_read_put_label(&wanted,
                              (struct metric_label){bytes_str("old.label"), bytes_str("y")});
        remote_read_put_sample(&wanted, 240000, 7, NULL);
        remote_read_put_sample(&wanted, 300000, metric_value_of(METRIC_STALE_BITS), NULL);
        wire_end(&wanted, series);
        wire_end(&wanted, result);
    }
    REQUIRE_OK(body_encoding_unpack(BODY_SNAPPY, buf_bytes(&f.call.body), wanted.size, &got, &e));
    EXPECT(bytes_equal(buf_bytes(&got), buf_bytes(&wanted)));
    buf_deinit(&got);
    buf_deinit(&wanted);
    promql_fixture_close(&f);
}

TEST(promql_remote_read, the_response_counts_toward_the_memory_of_the_statement)
{
    struct promql_fixture f;
    struct buf request = {0};
    promql_fixture_open(&f);
    promql_prepare(&f, bytes_str("INSERT INTO samples (time, value, __name__, labels) SELECT "
                                 "to_timestamp(i / 10.0), i, 'dense', '{}' FROM "
                                 "generate_series(1, 5000) i"));
    atomic_store(&f.session.node.pool.limit, 4 * LIMIT_MIB);
    for (int count = 1; count <= 100; count *= 100) {
        for (int i = 0; i < count; i++) {
            buf_put_bytes(&request, bytes_str(QUERY_ALL));
        }
        buf_deinit(&f.call.body);
        ask(&f, buf_bytes(&request));
        EXPECT_INT(f.call.status, count == 1 ? 200 : 503);
    }
    buf_deinit(&request);
    promql_fixture_close(&f);
}
