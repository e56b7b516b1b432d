/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a request of InfluxQL: the statements, and after the first zero byte their bound
 * values. The response must be JSON, and no statement may become SQL that cannot be parsed. */
#include "base/check.h"
#include "base/text/json_reader.h"
#include "influxql/influxql.h"
#include "sql/session/sql_single_statement.h"
#include "testkit/test.h"

/* The fixture runs without CUnit here. */
#undef EXPECT
#undef EXPECT_OK
#undef REQUIRE_OK
#undef EXPECT_UINT
#undef REQUIRE
#define EXPECT(fact) must(fact)
#define EXPECT_OK(call) must((call) == ERR_OK)
#define REQUIRE_OK(call) must((call) == ERR_OK)
#define EXPECT_UINT(value, want) must((value) == (want))
#define REQUIRE(fact) must(fact)

static void must(bool fact)
{
    CHECK(fact);
}

#include "sql/test/session_fixture.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static int status_of(const char *state)
{
    CHECK(!sqlstate_is(state, SQLSTATE_CLASS_INTERNAL_ERROR));
    CHECK(!sqlstate_is(state, SQLSTATE_SYNTAX_ERROR));
    return 400;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    /* Each reading of the clock takes a millisecond, so the timeout bounds the work. */
    static const struct sql_startup_parameter startup[] = {
        {"user", "tester"}, {"database", "d"}, {"statement_timeout", "200"}};
    static const enum influxql_sender sender = INFLUXQL_WITH_POST;
    struct session_fixture f;
    session_node_open(&f.node);
    f.node.tick_ms = 1;
    f.node.pool.limit = (size_t)8 * LIMIT_MIB;
    session_connect_with(&f.client, &f.node, startup, SQL_COUNT(startup));
    must(sql_session_query(
        f.client.session,
        bytes_str(
            "CREATE TABLE cpu (ts timestamptz, host text, f float8, n int8, s text, "
            "PRIMARY KEY (ts, host)); INSERT INTO cpu VALUES ('2024-01-01', 'a', 1.5, 2, 'x'), "
            "('2024-01-01 02:00', 'a', NULL, -9223372036854775807, NULL), "
            "('2024-01-02', 'b', 'NaN', 9223372036854775807, '')")));
    struct buf input = {0};
    buf_put(&input, data, size);
    buf_put_zeros(&input, 2);
    const char *text = (const char *)input.data;
    const struct sql_language_parameter parameters[] = {
        {"db", "d"}, {"q", text}, {"params", text + strlen(text) + 1}};
    struct sql_language_call call = {.parameters = parameters,
                                     .parameter_count = SQL_COUNT(parameters),
                                     .accept = "",
                                     .argument = &sender,
                                     .session = f.client.session,
                                     .backend = sql_session_settings(f.client.session)->backend,
                                     .status_of = status_of};
    influxql_language.respond(&call);
    size_t offset = 0;
    must(json_reader_check(buf_bytes(&call.body), &offset) == JSON_FINE);
    buf_deinit(&call.body);
    buf_deinit(&input);
    session_fixture_close(&f);
    return 0;
}
