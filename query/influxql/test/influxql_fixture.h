/* SPDX-License-Identifier: Apache-2.0 */
/* InfluxQL in a session. The output is CSV without its first line, with times in seconds.
 *
 *   struct session_fixture f;
 *   influxql_fixture_open(&f);
 *   EXPECT_INFLUXQL(&f, "SELECT max(f) FROM cpu", "cpu,,40,9\n");
 *
 * The table cpu has the tag host, and these rows:
 *
 *   time  host  f    n  s
 *   0     a     1.5  4  x
 *   10    a     3.5
 *   20    b     2    7  y
 *   40    a     9    9  x */
#ifndef TIDEMARK_SQL_TEST_INFLUXQL_FIXTURE_H
#define TIDEMARK_SQL_TEST_INFLUXQL_FIXTURE_H

#include "influxql/influxql.h"
#include "sql/session/sql_single_statement.h"
#include "sql/test/session_fixture.h"

static inline void influxql_fixture_open(struct session_fixture *f)
{
    session_node_open(&f->node);
    session_connect(&f->client, &f->node);
    EXPECT(sql_session_query(
        f->client.session,
        bytes_str(
            "CREATE TABLE cpu (ts timestamptz, host text, f float8, n int8, s text, "
            "PRIMARY KEY (ts, host)); INSERT INTO cpu SELECT to_timestamp(t), h, f, n, s FROM "
            "(VALUES (0, 'a', 1.5, 4, 'x'), (10, 'a', 3.5, NULL, NULL), (20, 'b', 2, 7, 'y'), "
            "(40, 'a', 9, 9, 'x')) v (t, h, f, n, s)")));
}

static inline int influxql_fixture_status(const char *state)
{
    (void)state;
    return 400;
}

/* Valid until the next use of the fixture. */
static inline const char *influxql_fixture_ask(struct session_fixture *f, const char *text)
{
    static const enum influxql_sender sender = INFLUXQL_WITH_POST;
    const struct sql_language_parameter parameters[] = {{"db", "d"}, {"q", text}, {"epoch", "s"}};
    struct sql_language_call call = {.parameters = parameters,
                                     .parameter_count = SQL_COUNT(parameters),
                                     .accept = "text/csv",
                                     .argument = &sender,
                                     .session = f->client.session,
                                     .backend = sql_session_settings(f->client.session)->backend,
                                     .status_of = influxql_fixture_status};
    influxql_language.respond(&call);
    buf_put_u8(&call.body, 0);
    buf_deinit(&f->client.output);
    f->client.output = call.body;
    const char *header_end = strchr((const char *)call.body.data, '\n');
    return header_end != NULL ? header_end + 1 : "";
}

#define EXPECT_INFLUXQL(f, text, want) EXPECT_STR(influxql_fixture_ask(f, text), want)
#define EXPECT_INFLUXQL_HAS(f, text, part) EXPECT_CONTAINS(influxql_fixture_ask(f, text), part)

#endif
