/* SPDX-License-Identifier: Apache-2.0 */
/* tidemark delete and tags set, run as a program against the fake cluster. */
#include <stdio.h>

#include "cli/test/fake_server.h"
#include "cli/test/program.h"
#include "testkit/test.h"

static struct fake *fake_with_rows(unsigned servers)
{
    struct fake *f = fake_open(servers, false);
    fake_table(f, "db", "t", "value:double", "host:string:primary");
    for (int64_t i = 0; i < 10; i++) {
        fake_row(f, "a", 1000 * i, "1.5");
    }
    return f;
}

TEST(program_delete, counts_deletes_and_says_what_it_did)
{
    struct fake *f = fake_with_rows(1);
    fake_start(f);
    const struct ran *r =
        RUN(fake_endpoints(f), "delete", "db.t", "--from", "1970-01-01T00:00:08Z");
    EXPECT_INT(r->code, 0);
    EXPECT_STR(r->out, "done,rows,series,index\ndeleted,10,1,17\n"); /* the fake counts all rows */
    fake_stop(f);
    EXPECT_UINT(fake_row_count(f), 8);
    EXPECT_UINT(fake_calls(f, "Scan"), 1);
    fake_close(f);
}

TEST(program_delete, with_yes_reads_no_row)
{
    struct fake *f = fake_with_rows(1);
    fake_start(f);
    const struct ran *r = RUN(fake_endpoints(f), "delete", "db.t", "--until", "5", "--yes");
    EXPECT_INT(r->code, 0);
    EXPECT_STR(r->out, "done,rows,series,index\ndeleted,,1,17\n");
    fake_stop(f);
    EXPECT_UINT(fake_row_count(f), 5);
    EXPECT_UINT(fake_calls(f, "Scan"), 0);
    fake_close(f);
}

/* The session repeats a refusal for its sequence number. */
TEST(program_delete, only_a_refusal_without_effect_is_retried_with_the_next_sequence)
{
    for (int no_effect = 0; no_effect < 2; no_effect++) {
        struct fake *f = fake_with_rows(1);
        fake_rule(f, (struct fake_rule){.method = "Delete",
                                        .server = FAKE_ANY,
                                        .from = 1,
                                        .count = 2,
                                        .action = FAKE_FAIL,
                                        .status = GRPC_RESOURCE_EXHAUSTED,
                                        .message = "try again later",
                                        .no_effect = no_effect == 1});
        fake_start(f);
        EXPECT_INT(RUN(fake_endpoints(f), "delete", "db.t", "--until", "5", "--yes")->code, 0);
        fake_stop(f);
        EXPECT(fake_has_applied(f, no_effect == 1 ? 3 : 1));
        fake_close(f);
    }
}

/* The first attempt took effect and its answer was lost. */
TEST(program_delete, a_repeated_attempt_deletes_nothing_more)
{
    struct fake *f = fake_with_rows(2);
    fake_rule(
        f, (struct fake_rule){
               .method = "Delete", .server = FAKE_ANY, .from = 1, .count = 1, .action = FAKE_LOSE});
    fake_start(f);
    const struct ran *r = RUN(fake_endpoints(f), "delete", "db.t", "--until", "5", "--yes");
    EXPECT_INT(r->code, 0);
    fake_stop(f);
    EXPECT_UINT(fake_calls(f, "Delete"), 2);
    EXPECT_UINT(fake_repeated(f), 1);
    EXPECT_UINT(fake_applied(f), 1);
    fake_close(f);
}

TEST(program_delete, says_what_is_wrong)
{
    struct fake *f = fake_with_rows(1);
    fake_start(f);
    const char *at = fake_endpoints(f);
    EXPECT_INT(RUN(at, "delete", "t")->code, 2);
    EXPECT_INT(RUN(at, "delete", "db.t", "--from", "soon")->code, 2);
    EXPECT_INT(RUN(at, "delete", "db.t", "--until", "20260101000000", "--yes")->code, 2);
    EXPECT_INT(RUN(at, "delete")->code, 2);
    const struct ran *r = RUN(at, "delete", "db.u");
    EXPECT_INT(r->code, 1);
    EXPECT_CONTAINS(r->err, "no table 'db.u'");
    fake_stop(f);
    EXPECT_UINT(fake_row_count(f), 10);
    fake_close(f);
}

TEST(program_delete, tags_are_set_for_the_series_that_match)
{
    struct fake *f = fake_with_rows(1);
    fake_start(f);
    const char *at = fake_endpoints(f);
    const struct ran *r = RUN(at, "tags", "set", "db.t", "rack=7", "up=", "--tags", "host=a,b");
    EXPECT_INT(r->code, 0);
    EXPECT_STR(r->out, "done,series,index\nset,111,17\n"); /* one filter, a value, a null */
    EXPECT_INT(RUN(at, "tags", "set", "db.t")->code, 2);
    EXPECT_INT(RUN(at, "tags", "set", "db.t", "rack")->code, 2);
    fake_close(f);
}

TEST(program_delete, two_filters_in_one_flag_are_rejected_before_any_change)
{
    struct fake *f = fake_with_rows(1);
    fake_start(f);
    const struct ran *r = RUN(fake_endpoints(f), "delete", "db.t", "--tags", "host=a,value=2");
    EXPECT_INT(r->code, 2);
    EXPECT_CONTAINS(r->err, "--tags: ',' cannot join a second filter on 'value'");
    r = RUN(fake_endpoints(f), "tags", "set", "db.t", "rack=7", "--tags", "host=a or host=b");
    EXPECT_INT(r->code, 2);
    r = RUN(fake_endpoints(f), "scan", "db.t", "--where", "value = 1 or value = 2");
    EXPECT_INT(r->code, 2);
    EXPECT_CONTAINS(r->err, "--where: 'or' cannot join");
    r = RUN(fake_endpoints(f), "scan", "db.t", "--tags", "host=a,cn=b");
    EXPECT_INT(r->code, 0); /* the table has no 'cn', so this is a value */
    EXPECT_CONTAINS(r->err, "--tags: all of <a,cn=b> is read as values of one tag");
    fake_stop(f);
    EXPECT_UINT(fake_row_count(f), 10);
    fake_close(f);
}
