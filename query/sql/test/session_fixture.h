/* SPDX-License-Identifier: Apache-2.0 */
/* Sessions on a tsdb on a fake disk, with a client that prints what it gets.
 *
 *   struct session_node node;
 *   struct session_client c;
 *   session_node_open(&node);
 *   session_connect(&c, &node);
 *   EXPECT_RUN(&c, "INSERT INTO m (time, host, rack) VALUES (1, 'c', 3); SELECT 1, NULL",
 *              "INSERT 0 1\n1|NULL");
 *
 * The output has a line for each row, for the tag of each statement without a result, and for each
 * report ("ERROR 42P01", "NOTICE 00000"). The node is at cluster version 2, and has the empty table
 * d.m of tsdb/test/fixture.h. Sessions start in the database d. Now is 2024-01-02 03:04:05 UTC. */
#ifndef TIDEMARK_SQL_TEST_SESSION_FIXTURE_H
#define TIDEMARK_SQL_TEST_SESSION_FIXTURE_H

#include "io/io_posix.h"
#include "sql/test/session_locks.h"
#include "sql/types/sql_text.h"

struct session_client {
    struct sql_session *session;
    struct session_link link;
    struct buf output;
    bool described; /* the running statement has a result */
    char tag[64];   /* of the last statement */
    char message[SQL_ERROR_TEXT_SIZE];
    /* The notice that names a view with expired times. It is not part of the output. */
    char advice[SQL_ERROR_TEXT_SIZE];
    char hint[SQL_ERROR_TEXT_SIZE];
    char where[SQL_ERROR_TEXT_SIZE];
    char routine[64];
    uint32_t position;
    struct sql_violation violation;
    struct buf parameters;   /* "name=value\n" for each ParameterStatus */
    struct bytes copy_input; /* what COPY FROM reads */
    size_t copy_piece_size;  /* of each CopyData; 0: all at once */
    bool copy_fails;         /* CopyFail in place of CopyDone */
    struct buf copy_output;  /* of the last COPY TO */
    bool gone;               /* rows and copied data are refused */
};

static bool session_client_describe(void *self, const struct sql_shape *shape)
{
    ((struct session_client *)self)->described = shape->returns_rows;
    return true;
}

static bool session_client_rows(void *self, const struct sql_context *context,
                                const struct sql_shape *shape, const struct sql_vector *columns,
                                size_t count)
{
    struct session_client *c = self;
    for (size_t row = 0; row < count; row++) {
        for (size_t i = 0; i < shape->column_count; i++) {
            buf_put(&c->output, "|", i > 0 ? 1 : 0);
            if (sql_is_null(columns[i], row)) {
                buf_printf(&c->output, "NULL");
            } else {
                sql_format(context, shape->columns[i].type, columns[i].values[row], &c->output);
            }
        }
        buf_put_u8(&c->output, '\n');
    }
    return !c->gone;
}

static void session_client_complete(void *self, const char *tag)
{
    struct session_client *c = self;
    (void)snprintf(c->tag, sizeof c->tag, "%s", tag != NULL ? tag : "EMPTY");
    if (!c->described) {
        buf_printf(&c->output, "%s\n", c->tag);
    }
    c->described = false;
}

static void session_client_report(void *self, const struct sql_report *r)
{
    struct session_client *c = self;
    if (strstr(r->message, "the query reaches expired times") == r->message) {
        (void)snprintf(c->advice, sizeof c->advice, "%s", r->message);
        return;
    }
    buf_printf(&c->output, "%s %s\n", r->severity, r->state);
    (void)snprintf(c->message, sizeof c->message, "%s", r->message);
    (void)snprintf(c->hint, sizeof c->hint, "%s", r->hint);
    (void)snprintf(c->where, sizeof c->where, "%s", r->where);
    (void)snprintf(c->routine, sizeof c->routine, "%s", r->routine);
    c->position = r->position;
    c->violation = *r->violation;
    c->described &= !r->is_error;
}

static void session_client_parameter(void *self, const char *name, const char *value)
{
    struct session_client *c = self;
    buf_printf(&c->parameters, "%s=%s\n", name, value);
    buf_put_u8(&c->parameters, 0);
    c->parameters.size--;
}

static bool session_client_copy_begin(void *self, bool in, bool binary, size_t column_count)
{
    (void)binary;
    (void)column_count;
    if (!in) {
        buf_reset(&((struct session_client *)self)->copy_output);
    }
    return true;
}

static enum sql_copy_input session_client_copy_read(void *self, struct bytes *data)
{
    struct session_client *c = self;
    if (c->copy_input.size == 0) {
        *data = bytes_str("stopped by the test");
        return c->copy_fails ? SQL_COPY_FAILED : SQL_COPY_DONE;
    }
    size_t size = c->copy_piece_size > 0 && c->copy_piece_size < c->copy_input.size
                      ? c->copy_piece_size
                      : c->copy_input.size;
    *data = bytes_of(c->copy_input.data, size);
    c->copy_input = bytes_of(c->copy_input.data + size, c->copy_input.size - size);
    return SQL_COPY_DATA;
}

static bool session_client_copy_write(void *self, struct bytes row)
{
    struct session_client *c = self;
    buf_put_bytes(&c->copy_output, row);
    return !c->gone;
}

static void session_client_copy_end(void *self)
{
    struct session_client *c = self;
    buf_put_u8(&c->copy_output, 0);
    c->copy_output.size--;
}

/* c->session is NULL if the session was refused. */
UNUSED_OK static void session_connect_with(struct session_client *c, struct session_node *n,
                                           const struct sql_startup_parameter *parameters,
                                           size_t count)
{
    const struct sql_backend backend = {.self = &c->link,
                                        .process_id = (int32_t)++n->session_count,
                                        .io = io_posix(),
                                        .pool = &n->pool,
                                        .spill = &n->spill,
                                        .helpers = n->helpers,
                                        .external_dir = n->external_dir,
                                        .activities = n->activities,
                                        .now_ns = session_node_now,
                                        .monotonic_ms = session_node_monotonic,
                                        .pause = session_node_pause,
                                        .offer_core = session_node_offer_core,
                                        .catalog = session_node_catalog,
                                        .settings = session_node_settings,
                                        .access = session_node_access,
                                        .actor = session_node_actor(n, parameters, count),
                                        .is_cut_off = session_node_is_cut_off,
                                        .pin = session_node_pin,
                                        .pin_at = session_node_pin_at,
                                        .unpin = session_node_unpin,
                                        .locks = &session_lock_backend,
                                        .propose = session_node_propose,
                                        .set_setting = session_node_set,
                                        .checkpoint = session_node_checkpoint,
                                        .cluster_status = session_node_status};
    const struct sql_client client = {.self = c,
                                      .converts = true,
                                      .describe = session_client_describe,
                                      .rows = session_client_rows,
                                      .complete = session_client_complete,
                                      .report = session_client_report,
                                      .parameter = session_client_parameter,
                                      .copy_begin = session_client_copy_begin,
                                      .copy_read = session_client_copy_read,
                                      .copy_write = session_client_copy_write,
                                      .copy_end = session_client_copy_end};
    *c = (struct session_client){.link = {.node = n, .number = n->session_count}};
    c->session = sql_session_open(&backend, &client, parameters, count);
    c->link.session = c->session;
}

UNUSED_OK static void session_connect(struct session_client *c, struct session_node *n)
{
    const struct sql_startup_parameter parameters[] = {{"user", "tester"}, {"database", "d"}};
    session_connect_with(c, n, parameters, SQL_COUNT(parameters));
    REQUIRE(c->session != NULL);
}

UNUSED_OK static void session_disconnect(struct session_client *c)
{
    sql_session_close(c->session);
    buf_deinit(&c->output);
    buf_deinit(&c->parameters);
    buf_deinit(&c->copy_output);
}

/* The output since the last call, without its last newline. Valid until there is more. */
UNUSED_OK static const char *session_output(struct session_client *c)
{
    c->output.size -= c->output.size > 0 ? 1 : 0;
    buf_put_u8(&c->output, 0);
    buf_reset(&c->output);
    return (const char *)c->output.data;
}

UNUSED_OK static const char *session_run(struct session_client *c, const char *text)
{
    c->message[0] = 0;
    c->advice[0] = 0;
    sql_session_query(c->session, bytes_str(text));
    return session_output(c);
}

UNUSED_OK static void session_expect(struct session_client *c, const char *text, const char *want,
                                     struct test_place place)
{
    const char *got = session_run(c, text);
    test_str(got, want, c->message[0] != 0 ? c->message : text, place);
}

#define EXPECT_RUN(c, text, want) session_expect((c), (text), (want), TEST_HERE(false))

/* A node with one client. */
struct session_fixture {
    struct session_node node;
    struct session_client client;
};

UNUSED_OK static struct session_client *session_fixture_open(struct session_fixture *f)
{
    session_node_open(&f->node);
    session_connect(&f->client, &f->node);
    return &f->client;
}

UNUSED_OK static void session_fixture_close(struct session_fixture *f)
{
    session_disconnect(&f->client);
    session_node_close(&f->node);
}

#endif
