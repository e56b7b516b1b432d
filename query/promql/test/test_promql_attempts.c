/* SPDX-License-Identifier: Apache-2.0 */
/* test_promql_api.c tests the bounds of the wait. */
#include "promql/promql_attempts.h"

#include "promql/test/promql_fixture.h"
#include "promql/thanos/thanos_api.h"
#include "proto/wire.h"
#include "sql/session/session_state.h"
#include "sql/test/access_fixture.h"

#define LARGE_QUERY "max_over_time(sum(requests_total)[10m:50ms])"

enum { HELD_SIZE = 64 * LIMIT_MIB, FREE_SIZE = 256 * LIMIT_KIB };

static void release_memory(void *self, uint64_t ms)
{
    (void)ms;
    REQUIRE(atomic_fetch_sub(&node_of(self)->pool.used, HELD_SIZE) >= HELD_SIZE);
}

/* Another statement holds most of the memory until the session pauses. */
static void hold_memory(struct promql_fixture *f)
{
    struct sql_memory_pool *pool = &f->session.node.pool;
    pool->used += HELD_SIZE;
    pool->limit = pool->used + FREE_SIZE;
    f->client->session->backend.pause = release_memory;
}

static bool holds_memory(const struct promql_fixture *f)
{
    return f->session.node.pool.used >= HELD_SIZE;
}

TEST(promql_attempts, the_sql_function_waits)
{
    struct promql_fixture f;
    promql_fixture_open(&f);
    hold_memory(&f);
    EXPECT_RUN(f.client, "SELECT value FROM promql('" LARGE_QUERY "', to_timestamp(600))", "3600");
    EXPECT(!holds_memory(&f));
    promql_fixture_close(&f);
}

static struct buf ask_thanos(struct promql_fixture *f, struct bytes request)
{
    const struct thanos_argument argument = {THANOS_QUERY, bytes_str("\5shard\1a")};
    struct sql_language_call call = {.request_body = request,
                                     .argument = &argument,
                                     .session = f->client->session,
                                     .status_of = promql_status_of};
    thanos_language.respond(&call);
    EXPECT_INT(call.status, 0);
    return call.body;
}

TEST(promql_attempts, a_request_of_thanos_waits)
{
    enum { QUERY = 1, TIME = 2, REPLICA_LABEL = 5 };
    struct promql_fixture f;
    struct buf request = {0};
    wire_put_str(&request, QUERY, LARGE_QUERY);
    wire_put_uint(&request, TIME, 600);
    wire_put_str(&request, REPLICA_LABEL, "replica");
    promql_fixture_open(&f);
    struct buf wanted = ask_thanos(&f, buf_bytes(&request));
    hold_memory(&f);
    f.call.body = ask_thanos(&f, buf_bytes(&request));
    EXPECT(!holds_memory(&f));
    EXPECT(bytes_equal(buf_bytes(&f.call.body), buf_bytes(&wanted)));
    buf_deinit(&wanted);
    buf_deinit(&request);
    promql_fixture_close(&f);
}

static bool count_piece(void *count, struct bytes piece)
{
    (void)piece;
    ++*(size_t *)count;
    return true;
}

static void stream_and_allocate(struct sql_execution *x, void *fixture)
{
    struct promql_fixture *f = fixture;
    (void)buf_extend(&f->call.body, LIMIT_MIB);
    sql_language_stream(&f->call, x);
    hold_memory(f);
    (void)sql_take(x->arena, LIMIT_MIB);
}

TEST(promql_attempts, a_stream_that_has_begun_is_not_repeated)
{
    struct promql_fixture f;
    size_t count = 0;
    struct sql_error error;
    promql_fixture_open(&f);
    f.call = (struct sql_language_call){
        .session = f.client->session, .send = count_piece, .sender = &count};
    const struct sql_language_work work = {bytes_str("stream"), false, stream_and_allocate, &f};
    EXPECT(!promql_run_request(&f.call, &work, &error));
    EXPECT_STR(error.state, SQLSTATE_OUT_OF_MEMORY);
    EXPECT_UINT(count, 1);
    release_memory(&f.client->link, 0);
    promql_fixture_close(&f);
}

TEST(promql_attempts, a_cursor_notices_the_loss_of_a_privilege_that_an_attempt_needed)
{
    struct promql_fixture f;
    struct session_client ann;
    promql_fixture_open(&f);
    promql_prepare(&f, bytes_str("CREATE USER root PASSWORD 'r'"));
    session_disconnect(f.client);
    session_connect_as(f.client, &f.session.node, "root");
    promql_prepare(&f, bytes_str("CREATE USER ann PASSWORD 'a'"));
    promql_prepare(&f, bytes_str("GRANT SELECT ON samples, histograms TO ann"));
    session_connect_as(&ann, &f.session.node, "ann");
    (void)session_run(&ann, "BEGIN; DECLARE c CURSOR FOR SELECT value"
                            " FROM promql('requests_total', to_timestamp(600))");
    EXPECT_CONTAINS(session_run(&ann, "FETCH c"), "600");
    promql_prepare(&f, bytes_str("REVOKE SELECT ON samples FROM ann"));
    EXPECT_CONTAINS(session_run(&ann, "FETCH c"), SQLSTATE_INSUFFICIENT_PRIVILEGE);
    session_disconnect(&ann);
    promql_fixture_close(&f);
}
