/* SPDX-License-Identifier: Apache-2.0 */
#include "rpc/net_wake.h"

#include "testkit/test.h"

struct fixture {
    struct net_loop loop;
    struct net_wake wake;
    struct net_event event;
    unsigned woken_count;
    bool closed;
};

static void ask_the_loop(void *argument)
{
    struct fixture *f = argument;
    net_wake_send(&f->wake);
    for (bool answered = false; !answered;) {
        answered = net_event_wait(&f->event, 1000);
    }
}

static void on_woken(void *owner)
{
    struct fixture *f = owner;
    f->woken_count++;
    net_event_set(&f->event);
}

static void on_closed(void *owner)
{
    ((struct fixture *)owner)->closed = true;
}

TEST(net_wake, a_thread_and_the_loop_wake_each_other)
{
    uv_loop_t uv;
    uv_thread_t thread;
    struct fixture f = {0};
    REQUIRE_INT(uv_loop_init(&uv), 0);
    net_loop_init(&f.loop, &uv, on_closed, &f);
    net_wake_init(&f.wake, &f.loop, on_woken, &f);
    net_event_init(&f.event);
    REQUIRE_INT(uv_thread_create(&thread, ask_the_loop, &f), 0);
    while (f.woken_count == 0) {
        (void)uv_run(&uv, UV_RUN_ONCE);
    }
    EXPECT_INT(uv_thread_join(&thread), 0);
    EXPECT(!net_event_wait(&f.event, 0));
    net_event_deinit(&f.event);
    net_wake_close(&f.wake);
    net_loop_close(&f.loop);
    (void)uv_run(&uv, UV_RUN_DEFAULT);
    EXPECT(f.closed);
    EXPECT_INT(uv_loop_close(&uv), 0);
}
