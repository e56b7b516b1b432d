/* SPDX-License-Identifier: Apache-2.0 */
#include "node/member/membership/member_alone.h"

#include <stdio.h>

#include "node/member/member_internal.h"
#include "node/test/solo.h"
#include "rpc/peer_hello.h"
#include "testkit/test.h"

/* A node with three rows is started again with --peers a:1,b:1,c:1. It is a:1. */
static void open_with_peers(struct solo *s, unsigned wal_level)
{
    solo_open(s, (struct solo_options){.wal_level = wal_level});
    solo_fill(s, 3);
    solo_crash(s, false);
    s->options.peer_count = 3;
    solo_start(s);
    solo_run(s, 100);
}

static struct peer_hello hello_from(const struct solo *s, char letter)
{
    struct peer_hello h = {.protocol = PEER_PROTOCOL,
                           .cluster_id = member_status(s->member).cluster_id,
                           .directory_id = (uint64_t)letter,
                           .start_counter = 1,
                           .nonce = 1,
                           .cluster_version_max = s->member->options.cluster_version_max};
    (void)snprintf(h.name, sizeof h.name, "%c", letter);
    (void)snprintf(h.peer_address, sizeof h.peer_address, "%c:1", letter);
    return h;
}

static void join(struct solo *s, char letter)
{
    struct peer_hello h = hello_from(s, letter);
    member_hello(s->member, 1, &h);
    solo_run(s, 0);
    member_peer_up(s->member, &h);
    solo_run(s, 100);
}

static void expect_refusal(struct solo *s, const char *text)
{
    EXPECT_ERR(solo_write(s, 9), ERR_UNAVAILABLE);
    EXPECT_CONTAINS(s->text, text);
    for (int stale = 0; stale < 2; stale++) {
        struct solo_ask read;
        member_read(s->member, stale != 0, 0, solo_request(&read));
        EXPECT(read.answered && read.reply.code == ERR_UNAVAILABLE);
    }
    EXPECT(!member_status(s->member).healthy);
    EXPECT_CONTAINS(member_status(s->member).message, text);
}

static void expect_service(struct solo *s)
{
    EXPECT(member_status(s->member).healthy);
    EXPECT_OK(solo_write(s, 4));
    EXPECT_INT(solo_count(s), 4);
}

TEST(member_alone, a_node_waits_for_a_majority_of_its_peers_at_each_level)
{
    for (unsigned level = WAL_LEVEL_SYNC; level <= WAL_LEVEL_BYRL; level++) {
        struct solo s;
        test_context("level %u", level);
        open_with_peers(&s, level);
        solo_run(&s, 60000);
        expect_refusal(&s, "b:1, c:1 have not");
        join(&s, 'x'); /* not in the list */
        expect_refusal(&s, "b:1, c:1 have not");
        join(&s, 'c');
        expect_service(&s);
        solo_close(&s);
    }
}

TEST(member_alone, the_last_peer_gets_a_moment_to_answer)
{
    struct solo s;
    open_with_peers(&s, WAL_LEVEL_SYNC);
    join(&s, 'b');
    expect_refusal(&s, "c:1 has not");
    join(&s, 'c');
    expect_service(&s);
    solo_close(&s);
}

TEST(member_alone, a_peer_with_another_history_outweighs_a_majority)
{
    for (int is_copy = 0; is_copy < 2; is_copy++) {
        struct solo s;
        open_with_peers(&s, WAL_LEVEL_SYNC);
        join(&s, 'b');
        solo_run(&s, MEMBER_ALONE_ASK_MS);
        const struct peer_refusal refusal = {.reason = "no", .foreign = is_copy == 0};
        member_refused(s.member, is_copy ? member_status(s.member).directory_id : 'c', &refusal);
        solo_run(&s, MEMBER_REFUSED_MS - 100);
        expect_refusal(&s, "no; the nodes of --peers have separate data");
        solo_run(&s, 200);
        expect_service(&s);
        solo_close(&s);
    }
}

TEST(member_alone, an_old_copy_keeps_its_data_and_does_not_serve)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = WAL_LEVEL_SYNC});
    solo_fill(&s, 3);
    struct peer_hello own;
    member_make_hello(s.member, 0, &own);
    member_refused(s.member, 'b',
                   &(struct peer_refusal){.rolled_back = true,
                                          .seen_counter = own.start_counter + 5,
                                          .seen_nonce = 7,
                                          .directory_id = own.directory_id,
                                          .start_counter = own.start_counter,
                                          .nonce = own.nonce});
    solo_run(&s, 100);
    expect_refusal(&s, "another copy of the directory may have later writes");
    EXPECT(!s.stopped);
    solo_close(&s);
}

TEST(member_alone, a_node_that_only_asks_does_not_stop_the_one_that_it_asks)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = WAL_LEVEL_SYNC});
    solo_fill(&s, 3);
    struct peer_hello hello = hello_from(&s, 'b');
    hello.cluster_id++;
    hello.is_asking = true;
    member_hello(s.member, 1, &hello);
    expect_service(&s);
    hello.is_asking = false;
    member_hello(s.member, 2, &hello);
    expect_refusal(&s, "if this node lost its disk");
    solo_close(&s);
}
