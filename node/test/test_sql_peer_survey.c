/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sql/sql_peer_survey.h"

#include "node/member/member_internal.h"
#include "node/test/solo.h"
#include "proto/cluster_version.h"
#include "testkit/test.h"

enum { PEER = 77 };

/* Prints a result as "own name;name:failure;". */
static void print_result(void *text, struct bytes result)
{
    struct cursor in = cursor_of(result);
    buf_put_bytes(text, cursor_blob(&in));
    while (in.size > 0 && !in.bad) {
        buf_put_u8(text, ';');
        buf_put_bytes(text, cursor_blob(&in));
        buf_put_u8(text, ':');
        buf_put_bytes(text, cursor_blob(&in));
        (void)cursor_blob(&in);
    }
    buf_put_u8(text, 0);
}

/* The peer is a member only while the questions are sent. */
static void survey(struct solo *s, struct buf *text)
{
    struct configuration *c = &s->member->configuration;
    buf_reset(text);
    c->servers[c->count++] = (struct server){.id = PEER, .address = "n2@b:1"};
    sql_peer_survey_run(s->member, bytes_str("x"), s->member->now_ms + 100, print_result, text);
    c->count--;
}

TEST(sql_peer_survey, a_member_that_cannot_answer_is_named_with_the_reason)
{
    struct solo s;
    struct buf text = {0};
    solo_open(&s, (struct solo_options){.wal_level = 3});
    solo_run(&s, 1500);
    survey(&s, &text);
    EXPECT_CONTAINS((const char *)text.data, ";n2:it is not connected");

    solo_connect(&s, PEER, "n2");
    survey(&s, &text);
    EXPECT_UINT(text.size, 0);
    solo_run(&s, 200);
    EXPECT_CONTAINS((const char *)text.data, ";n2:it has not answered in time");
    solo_close(&s);
    buf_deinit(&text);
}
