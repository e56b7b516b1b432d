/* SPDX-License-Identifier: Apache-2.0 */
/* A session with a few metrics, and requests to the HTTP API of PromQL.
 *
 * Each series has a sample at the minutes 0 to 10 of 1970. The counters requests_total rise by 60
 * (pod a), 120 (pod b) and 180 (pod c) a minute. 'gone' has a stale marker at minute 5. */
#ifndef TIDEMARK_SQL_TEST_PROMQL_FIXTURE_H
#define TIDEMARK_SQL_TEST_PROMQL_FIXTURE_H

#include <stdio.h>

#include "promql/promql_api.h"
#include "proto/cluster_version.h"
#include "sql/test/session_fixture.h"
#include "tsdb/metrics/metric_histogram.h"

#define PROMQL_TAGS                                                                                \
    " TAGS (__name__ text NOT NULL, job text NULL, instance text NULL, labels text)"               \
    " PRIMARY TAGS (__name__, job, instance, labels);"

struct promql_fixture {
    struct session_fixture session;
    struct session_client *client;
    struct sql_language_call call;
};

static const char promql_tables[] =
    "CREATE TABLE samples (time timestamptz(3) NOT NULL, value float8)" PROMQL_TAGS
    "CREATE TABLE histograms (time timestamptz(3) NOT NULL, count float8, sum float8,"
    " buckets bytea)" PROMQL_TAGS;

static const char promql_floats[] =
    "INSERT INTO samples (time, value, __name__, job, labels)"
    " SELECT to_timestamp(60 * i), CASE WHEN name <> 'gone' OR i < 5 THEN base + slope * i END,"
    "  name, job, labels FROM generate_series(0, 10) i, (VALUES"
    " ('requests_total', 'api', '{\"pod\":\"a\"}', 0, 60),"
    " ('requests_total', 'api', '{\"pod\":\"b\"}', 0, 120),"
    " ('requests_total', 'web', '{\"pod\":\"c\"}', 0, 180),"
    " ('owner', NULL, '{\"pod\":\"a\",\"team\":\"x\"}', 1, 0),"
    " ('gone', NULL, '{\"old.label\":\"y\"}', 7, 0),"
    " ('seconds_bucket', NULL, '{\"le\":\"1\"}', 0, 1),"
    " ('seconds_bucket', NULL, '{\"le\":\"3\"}', 0, 3),"
    " ('seconds_bucket', NULL, '{\"le\":\"+Inf\"}', 0, 4)) v (name, job, labels, base, slope)";

static void promql_prepare(struct promql_fixture *f, struct bytes statements)
{
    bool ok = sql_session_query(f->client->session, statements);
    REQUIRE(ok || printf("%s\n", f->client->message) < 0);
}

/* The native histogram 'latency' gains an observation in (1,2] and three in (2,4] each minute. */
static void promql_add_histograms(struct promql_fixture *f)
{
    struct buf text = {0};
    for (int i = 0; i <= 10; i++) {
        struct metric_bucket buckets[] = {{1, i}, {2, 3 * i}};
        struct buf encoded = {0};
        metric_histogram_encode(&(struct metric_histogram){.positive = {buckets, 2, 2}}, &encoded);
        buf_printf(
            &text, "%s (to_timestamp(%d), %d, %d, 'latency', '{}', '\\x",
            i > 0 ? ","
                  : "INSERT INTO histograms (time, count, sum, __name__, labels, buckets) VALUES",
            60 * i, 4 * i, 10 * i);
        for (size_t k = 0; k < encoded.size; k++) {
            buf_printf(&text, "%02x", encoded.data[k]);
        }
        buf_printf(&text, "')");
        buf_deinit(&encoded);
    }
    promql_prepare(f, buf_bytes(&text));
    buf_deinit(&text);
}

static int promql_status_of(const char *state)
{
    return sqlstate_is(state, SQLSTATE_OUT_OF_MEMORY) ? 503 : 400;
}

__attribute__((constructor)) static void promql_fixture_register(void)
{
    promql_register_sql_function();
}

UNUSED_OK static void promql_fixture_open(struct promql_fixture *f)
{
    *f = (struct promql_fixture){.client = &f->session.client};
    session_node_open(&f->session.node);
    session_connect(f->client, &f->session.node);
    promql_prepare(f, bytes_str(promql_tables));
    promql_prepare(f, bytes_str(promql_floats));
    promql_add_histograms(f);
    buf_reset(&f->client->output);
}

UNUSED_OK static void promql_fixture_close(struct promql_fixture *f)
{
    buf_deinit(&f->call.body);
    session_fixture_close(&f->session);
}

/* The parameters end with a NULL name. Returns the body without its newline, and with ' for ". */
UNUSED_OK static const char *promql_ask(struct promql_fixture *f, const char *path,
                                        const struct sql_language_parameter *parameters)
{
    struct buf body = f->call.body;
    buf_reset(&body);
    f->call = (struct sql_language_call){.parameters = parameters,
                                         .argument = path,
                                         .session = f->client->session,
                                         .status_of = promql_status_of,
                                         .status = 200,
                                         .body = body};
    while (parameters[f->call.parameter_count].name != NULL) {
        f->call.parameter_count++;
    }
    promql_language.respond(&f->call);
    buf_reset(&f->client->output);
    body = f->call.body;
    for (size_t i = 0; i < body.size; i++) {
        body.data[i] = body.data[i] == '"' ? '\'' : body.data[i];
    }
    body.data[body.size - 1] = 0;
    return (const char *)body.data;
}

#define PROMQL_ASK(f, path, ...)                                                                   \
    promql_ask((f), (path), (const struct sql_language_parameter[]){__VA_ARGS__, {NULL, NULL}})

#endif
