/* SPDX-License-Identifier: Apache-2.0 */
/* Lines that come while a node still applies its log, or while their table is made anew: a
 * service over a member whose lanes the test holds. */
#include <pthread.h>
#include <stdatomic.h>
#include <uv.h>

#include "io/io_posix.h"
#include "node/service/service.h"
#include "node/test/solo.h"
#include "proto/wire.h"
#include "testkit/http_ask.h"
#include "testkit/test.h"
#include "tsdb/catalog/catalog.h"

struct fixture {
    struct solo solo;
    uv_loop_t loop;
    struct service *service;
    const char *line;
    pthread_t thread;
    struct buf answer;
    int status;
    atomic_bool answered;
};

static void serve(struct fixture *f)
{
    const struct service_options options = {.loop = &f->loop,
                                            .io = io_posix(),
                                            .address = "127.0.0.1:0",
                                            .message_size_max = LIMIT_MIB,
                                            .http_address = "127.0.0.1:0",
                                            .name = "n1",
                                            .client_address = "a:2"};
    struct err e;
    REQUIRE_INT(uv_loop_init(&f->loop), 0);
    REQUIRE_OK(service_open(&options, &f->service, &e));
    service_start(f->service, f->solo.member);
}

static void end(struct fixture *f)
{
    service_close_server(f->service);
    (void)uv_run(&f->loop, UV_RUN_DEFAULT);
    service_close(f->service);
    EXPECT_INT(uv_loop_close(&f->loop), 0);
    solo_close(&f->solo);
    buf_deinit(&f->answer);
}

static void *send_line(void *arg)
{
    struct fixture *f = arg;
    f->status = http_send(service_http_port(f->service), "POST /write?db=t", bytes_str(f->line),
                          &f->answer);
    atomic_store(&f->answered, true);
    return NULL;
}

static void begin_ask(struct fixture *f, const char *line)
{
    f->line = line;
    atomic_store(&f->answered, false);
    REQUIRE_INT(pthread_create(&f->thread, NULL, send_line, f), 0);
}

static void turn(struct fixture *f)
{
    (void)uv_run(&f->loop, UV_RUN_NOWAIT);
    (void)solo_turn(&f->solo);
}

static int end_ask(struct fixture *f)
{
    while (!atomic_load(&f->answered)) {
        turn(f);
    }
    REQUIRE_INT(pthread_join(f->thread, NULL), 0);
    return f->status;
}

static int ask(struct fixture *f, const char *line)
{
    begin_ask(f, line);
    return end_ask(f);
}

/* Clients drop rows at 400 and 404. */
TEST(host_lines, a_table_made_after_the_checkpoint_is_not_denied_while_the_log_is_applied)
{
    static const char *const line = "kv,key=a v=1i 5000000";
    struct fixture f = {0};
    struct solo *s = &f.solo;
    solo_open(s, (struct solo_options){.wal_level = 2});
    EXPECT_OK(solo_set(s, "ts.line_protocol.auto_create", "off"));
    EXPECT_OK(solo_propose(s, COMMAND_CHECKPOINT, (struct bytes){0}));
    solo_run(s, 1000);
    EXPECT(storage_control(s->storage)->checkpoint_index > 0);
    EXPECT_OK(solo_make_table(s));
    solo_crash(s, false);
    s->options.hold_apply_when_open = true;
    solo_start(s);
    serve(&f);
    EXPECT_INT(ask(&f, line), 503);
    EXPECT_CONTAINS(http_ask_body(&f.answer), "this node cannot serve reads now: replaying");
    s->hold[LANE_APPLY] = false;
    solo_run(s, 1500);
    EXPECT_INT(ask(&f, line), 204);
    EXPECT_INT(ask(&f, "other v=1i"), 400);
    EXPECT_INT(solo_count(s), 1);
    end(&f);
}

/* Drops t.kv and makes it again: ts, v int64; tag key. */
static void remake_table(struct solo *s, unsigned precision)
{
    struct buf b = {0};
    wire_put_str(&b, 1, "t");
    wire_put_str(&b, 2, "kv");
    EXPECT_OK(solo_propose(s, COMMAND_DROP_TABLE, buf_bytes(&b)));
    buf_reset(&b);
    size_t definition = wire_begin(&b, 1);
    wire_put_str(&b, 1, "t");
    wire_put_str(&b, 2, "kv");
    for (unsigned i = 0; i < 3; i++) {
        size_t column = wire_begin(&b, i < 2 ? 3 : 4);
        wire_put_str(&b, 1, i == 0 ? "ts" : i == 1 ? "v" : "key");
        wire_put_uint(&b, 2, i < 2 ? i + 1 : VALUE_STRING);
        wire_put_uint(&b, 3, i != 1 ? 1 : 0);
        wire_put_uint(&b, 4, i == 2 ? 1 : 0);
        wire_end(&b, column);
    }
    wire_put_uint(&b, 5, precision);
    wire_end(&b, definition);
    EXPECT_OK(solo_propose(s, COMMAND_CREATE_TABLE, buf_bytes(&b)));
    buf_deinit(&b);
}

/* The same line is the same row, if both were stored at the right time. */
static void expect_same_row(struct fixture *f)
{
    EXPECT_INT(solo_count(&f->solo), 1);
    EXPECT_INT(ask(f, f->line), 204);
    EXPECT_INT(solo_count(&f->solo), 1);
}

TEST(host_lines, a_table_with_another_unit_of_time_may_take_the_place_of_the_one_that_was_read)
{
    struct fixture f = {0};
    struct solo *s = &f.solo;
    solo_open(s, (struct solo_options){.wal_level = 2});
    EXPECT_OK(solo_make_table(s));
    serve(&f);
    s->hold[LANE_POOL] = true;
    begin_ask(&f, "kv,key=a v=1i 5000000");
    while (s->lanes[LANE_POOL].first == NULL) {
        turn(&f);
    }
    remake_table(s, 9);
    s->hold[LANE_POOL] = false;
    EXPECT_INT(end_ask(&f), 204);
    expect_same_row(&f);
    end(&f);
}

static bool has_table(const struct solo *s)
{
    struct catalog *c = tsdb_catalog(member_tsdb(s->member));
    struct table *table = NULL;
    struct err e;
    enum err_code code = catalog_find(c, bytes_str("t"), bytes_str("kv"), &table, &e);
    catalog_unref(c);
    return code == ERR_OK;
}

TEST(host_lines, a_table_that_lines_have_made_may_be_made_anew_before_they_are_written)
{
    struct fixture f = {0};
    struct solo *s = &f.solo;
    solo_open(s, (struct solo_options){.wal_level = 2});
    solo_run(s, 1000);
    serve(&f);
    begin_ask(&f, "kv,key=a v=1i 5000000");
    while (!has_table(s)) {
        turn(&f);
    }
    s->hold[LANE_POOL] = true;
    remake_table(s, 3);
    s->hold[LANE_POOL] = false;
    EXPECT_INT(end_ask(&f), 204);
    expect_same_row(&f);
    end(&f);
}
