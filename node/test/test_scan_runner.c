/* SPDX-License-Identifier: Apache-2.0 */
/* The runner with a transport that only counts. test_host_scans.c tests it through gRPC. */
#include "node/service/scan_runner.h"

#include "base/limits.h"
#include "node/test/solo.h"
#include "testkit/test.h"

struct fixture {
    struct solo solo;
    struct scan_runner runner;
};

struct reader {
    struct scan_task task; /* first */
    enum scan_order order;
    bool slow; /* its client reads nothing */
    size_t rows;
    unsigned keep_alives;
    enum err_code code;
    bool released;
};

static enum err_code open_scan(struct scan_task *t, struct err *e)
{
    struct tsdb_query query = {
        .database = bytes_str("t"), .table = bytes_str("kv"), .order = ((struct reader *)t)->order};
    return tsdb_scan_open_query(t->view, &query, &t->scan, e);
}

static enum err_code read_one_row(struct scan_task *t, struct err *e)
{
    const struct scan_batch *batch = NULL;
    enum err_code code = tsdb_scan_next_batch(t->scan, 1, &batch, e);
    t->done = code == ERR_OK && batch->done;
    return code;
}

static void count_rows(struct scan_task *t)
{
    ((struct reader *)t)->rows += tsdb_scan_batch(t->scan)->row_count;
    if (t->done) {
        call_end(&t->call);
    }
}

static bool is_writable(struct scan_task *t)
{
    return !((struct reader *)t)->slow;
}

static void keep_alive(struct scan_task *t)
{
    ((struct reader *)t)->keep_alives++;
}

static void on_fail(struct call *c, enum err_code code, const char *text, const char *leader)
{
    (void)text;
    (void)leader;
    ((struct reader *)c)->code = code;
}

static void on_drop(struct call *c)
{
    ((struct reader *)c)->code = ERR_CANCELLED;
}

static void on_release(struct call *c)
{
    ((struct reader *)c)->released = true;
}

static void start(struct fixture *f, struct reader *r)
{
    static const struct call_transport transport = {on_fail, on_drop};
    static const struct scan_task_ops ops = {.open = open_scan,
                                             .step = read_one_row,
                                             .send = count_rows,
                                             .is_writable = is_writable,
                                             .keep_alive = keep_alive};
    call_init(&r->task.call, f->solo.member, &transport, on_release);
    scan_runner_start(&f->runner, &r->task, &ops, true, 0);
    solo_run(&f->solo, 0);
}

/* The budget admits one task that buffers rows. */
static void fixture_open(struct fixture *f)
{
    solo_open(&f->solo, (struct solo_options){.wal_level = 2});
    EXPECT_OK(solo_make_table(&f->solo));
    EXPECT_OK(solo_write_rows(&f->solo, 1, 3));
    scan_runner_init(&f->runner, fake_disk_io(f->solo.disk), (uint64_t)2 * LIMIT_SCAN_SIZE_BEGIN);
}

static void fixture_close(struct fixture *f)
{
    EXPECT(LIST_EMPTY(&f->runner.tasks));
    EXPECT_UINT(f->runner.size, 0);
    solo_close(&f->solo);
}

TEST(scan_runner, a_task_waits_for_a_slow_client_and_then_goes_on)
{
    struct fixture f;
    struct reader r = {.slow = true};
    fixture_open(&f);
    start(&f, &r);
    EXPECT_INT(r.task.state, SCAN_TASK_BLOCKED);
    EXPECT_UINT(r.rows, 1); /* from the apply lane */
    r.slow = false;
    r.task.call.writable(&r.task.call);
    solo_run(&f.solo, 0);
    EXPECT_UINT(r.rows, 3);
    EXPECT(r.released && r.code == ERR_OK);
    fixture_close(&f);
}

TEST(scan_runner, a_task_that_sorts_starts_when_another_returns_its_memory)
{
    struct fixture f;
    struct reader first = {.order = SCAN_TIME_ASCENDING, .slow = true};
    struct reader second = {.order = SCAN_TIME_ASCENDING};
    struct reader leaving = {.order = SCAN_TIME_ASCENDING};
    fixture_open(&f);
    start(&f, &first);
    start(&f, &leaving);
    start(&f, &second);
    call_abandon(&leaving.task.call);
    EXPECT(leaving.released);
    EXPECT_UINT(f.runner.memory_queue_count, 1);
    scan_runner_tick(&f.runner, f.solo.member);
    EXPECT_UINT(second.keep_alives, 1);
    EXPECT_UINT(second.rows, 0);
    call_abandon(&first.task.call);
    solo_run(&f.solo, 0);
    EXPECT_UINT(second.rows, 3);
    fixture_close(&f);
}

TEST(scan_runner, a_cancelled_task_lives_until_its_job_returns)
{
    struct fixture f;
    struct reader r = {.order = SCAN_TIME_DESCENDING};
    fixture_open(&f);
    f.solo.hold[LANE_POOL] = true;
    start(&f, &r);
    EXPECT_INT(r.task.state, SCAN_TASK_STEPPING);
    call_abandon(&r.task.call);
    EXPECT(!r.released);
    f.solo.hold[LANE_POOL] = false;
    solo_run(&f.solo, 0);
    EXPECT(r.released && r.rows == 0);
    fixture_close(&f);
}
