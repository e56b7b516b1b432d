/* SPDX-License-Identifier: Apache-2.0 */
/* What a follower takes when memory or disk is short. */
#include <string.h>

#include "proto/command.h"
#include "raft/test/single.h"
#include "testkit/test.h"

/* How many of 200 large entries a follower takes. */
static uint64_t follow(bool applies)
{
    struct single s;
    struct single_options o = {.count = 3};
    struct entry *big = entry_new(ENTRY_COMMAND, 0, 1, bytes_of(NULL, LIMIT_ENTRY_SIZE_MAX));
    memset(big->payload, 1, big->size);
    single_open(&s, &o);
    if (applies) {
        EXPECT_OK(single_applied(&s, single_status(&s).commit_index));
    }
    struct raft_packet p = {.kind = RAFT_MESSAGE_CORE, .entries = &big, .count = 1};
    p.core.type = RAFT_APPEND_ENTRIES;
    p.core.server_id = 2;
    p.core.append_entries = (struct raft_append_entries){.term = 1, .n_entries = 1};
    uint64_t taken = 0;
    for (int i = 0; i < 200; i++) {
        uint64_t last = single_status(&s).last_index;
        big->index = last + 1;
        p.core.append_entries.prev_log_index = last;
        p.core.append_entries.prev_log_term = 1;
        single_forget(&s);
        EXPECT_OK(single_packet(&s, 2, &p));
        taken += single_status(&s).last_index - last;
        struct single_sent reply = single_sent(&s, 2, RAFT_APPEND_ENTRIES_RESULT, 0);
        EXPECT(reply.found);
        EXPECT_UINT(reply.packet.core.append_entries_result.last_log_index,
                    single_status(&s).last_index);
        actions_reset(&s.actions);
        s.forgotten = s.handled = 0;
    }
    EXPECT_UINT(single_status(&s).leader, 2);
    entry_unref(big);
    single_close(&s);
    return taken;
}

/* A follower whose apply is stuck takes no more entries, and still follows. Where all of them have
 * started again, nobody knows that the many behind the checkpoint are committed: the barrier of the
 * next leader has to be taken, or they never are. */
TEST(replica_room, leaves_out_entries_that_it_has_no_room_for)
{
    EXPECT_UINT(follow(false), LIMIT_UNAPPLIED_SIZE_MAX / LIMIT_ENTRY_SIZE_MAX);
    EXPECT_UINT(follow(true), 200);
}

/* safety-rules.md H1: what is dropped comes again; what elects or frees space is taken. */
TEST(replica_room, leaves_out_what_the_disk_has_no_room_for)
{
    static const struct {
        struct replica_room room;
        uint64_t taken;
    } cases[] = {
        {{.per_entry = 10}, 0},
        {{.all = 21, .per_entry = 10}, 1},
        {{.all = 22, .per_entry = 10}, 2},
        {{.reserved = 100, .per_entry = 10}, 2},
        {{.all = 33, .reserved = 100, .per_entry = 10}, 2},
        {{.all = 34, .per_entry = 10}, 3},
        {{.all = 34, .reserved = 10, .per_entry = 10}, 4},
        {{.all = UINT64_MAX, .per_entry = 10}, 4},
    };
    static const uint8_t checkpoint[] = {COMMAND_CHECKPOINT, 0};
    static const uint8_t write[] = {COMMAND_WRITE, 0};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct single s;
        struct single_options o = {.count = 3};
        single_open(&s, &o);
        uint64_t last = single_status(&s).last_index;
        struct entry *entries[] = {
            entry_new(ENTRY_BARRIER, last + 1, 1, (struct bytes){0}),
            entry_new(ENTRY_COMMAND, last + 2, 1, bytes_of(checkpoint, sizeof checkpoint)),
            entry_new(ENTRY_COMMAND, last + 3, 1, bytes_of(write, sizeof write)),
            entry_new(ENTRY_BARRIER, last + 4, 1, (struct bytes){0}),
        };
        struct raft_packet p = {.kind = RAFT_MESSAGE_CORE, .entries = entries, .count = 4};
        p.core.type = RAFT_APPEND_ENTRIES;
        p.core.server_id = 2;
        p.core.append_entries = (struct raft_append_entries){
            .term = 1, .n_entries = 4, .prev_log_index = last, .prev_log_term = 1};
        struct buf message = {0};
        raft_packet_encode(&p, &message);
        struct event event = {
            .type = EVENT_MESSAGE, .id = 2, .message = buf_bytes(&message), .room = &cases[i].room};
        EXPECT_OK(single_step(&s, &event));
        EXPECT_UINT(single_status(&s).last_index, last + cases[i].taken);
        EXPECT_UINT(single_status(&s).leader, 2); /* it still follows */
        for (size_t k = 0; k < 4; k++) {
            entry_unref(entries[k]);
        }
        buf_deinit(&message);
        single_close(&s);
    }
}
