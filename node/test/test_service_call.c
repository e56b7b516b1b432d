/* SPDX-License-Identifier: Apache-2.0 */
#include "node/service/service_call.h"

#include <stdio.h>

#include "node/test/solo.h"
#include "testkit/test.h"

struct fixture {
    struct call call; /* first */
    struct solo solo;
    char events[64];
};

static void note(struct call *c, const char *event)
{
    struct fixture *f = (struct fixture *)c;
    size_t size = strlen(f->events);
    (void)snprintf(f->events + size, sizeof f->events - size, "%s ", event);
}

static void on_fail(struct call *c, enum err_code code, const char *text, const char *leader)
{
    (void)code;
    (void)leader;
    note(c, text);
}

static void on_drop(struct call *c)
{
    note(c, "drop");
}

static void on_release(struct call *c)
{
    note(c, "release");
}

static void done_job(struct job *job)
{
    struct call *c = call_of_job(job);
    note(c, call_job_ended(c) ? "open" : "ended");
    (void)call_is_over(c);
}

static void done_request(struct member_request *r, const struct member_reply *reply)
{
    (void)reply;
    note((struct call *)r, "answered");
}

static void fixture_open(struct fixture *f)
{
    static const struct call_transport transport = {on_fail, on_drop};
    *f = (struct fixture){0};
    solo_open(&f->solo, (struct solo_options){.wal_level = 2});
    call_init(&f->call, f->solo.member, &transport, on_release);
}

TEST(service_call, a_failed_call_lives_until_its_job_is_done)
{
    struct fixture f;
    fixture_open(&f);
    call_defer(&f.call, done_job);
    call_fail(&f.call, ERR_FULL, "first", NULL);
    call_fail(&f.call, ERR_FULL, "second", NULL);
    EXPECT_STR(f.events, "first ");
    solo_run(&f.solo, 0);
    EXPECT_STR(f.events, "first ended release ");
    solo_close(&f.solo);
}

TEST(service_call, the_transport_keeps_an_input_that_a_job_reads)
{
    for (int borrows = 0; borrows < 2; borrows++) {
        struct fixture f;
        fixture_open(&f);
        f.call.borrows_input = borrows != 0;
        call_defer(&f.call, done_job);
        call_abandon(&f.call);
        solo_run(&f.solo, 0);
        EXPECT_STR(f.events, borrows ? "ended drop release " : "drop ended release ");
        solo_close(&f.solo);
    }
}

TEST(service_call, cancelling_withdraws_the_member_request)
{
    struct fixture f;
    fixture_open(&f);
    f.call.asked = true;
    f.call.request.done = done_request;
    member_read(f.solo.member, true, member_applied_index(f.solo.member) + 1, &f.call.request);
    call_abandon(&f.call);
    EXPECT_OK(solo_make_table(&f.solo));
    EXPECT_STR(f.events, "drop release ");
    solo_close(&f.solo);
}
