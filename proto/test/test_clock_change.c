/* SPDX-License-Identifier: Apache-2.0 */
/* The bodies of HOLD_CLOCK and ACCEPT_CLOCK. */
#include "proto/clock_change.h"

#include "proto/command.h"
#include "testkit/test.h"

static bool read_entry(enum command_kind kind, struct bytes body, struct clock_change *out)
{
    struct buf entry = {0};
    command_put(&entry, &(struct command){.kind = kind, .body = body});
    commit_time_write(buf_extend(&entry, COMMIT_TIME_SIZE), 7);
    bool is_change = clock_change_of_entry(buf_bytes(&entry), out);
    buf_deinit(&entry);
    return is_change;
}

TEST(clock_change, a_hold_states_how_far_the_clock_is_ahead)
{
    struct clock_change change;
    REQUIRE(read_entry(COMMAND_HOLD_CLOCK, bytes_str("\x81\x01"), &change));
    EXPECT(!change.accepts);
    EXPECT_UINT(change.ahead_ms, 129);
    REQUIRE(read_entry(COMMAND_HOLD_CLOCK, bytes_of("", 1), &change));
    EXPECT_UINT(change.ahead_ms, 0);
}

TEST(clock_change, accepting_ends_a_hold_whatever_the_body)
{
    struct clock_change change = {.ahead_ms = 1};
    REQUIRE(read_entry(COMMAND_ACCEPT_CLOCK, bytes_str("\xff"), &change));
    EXPECT(change.accepts);
    EXPECT_UINT(change.ahead_ms, 0);
}

TEST(clock_change, other_commands_and_cut_entries_are_none)
{
    struct clock_change change;
    const uint8_t cut[] = {COMMAND_ACCEPT_CLOCK, 0};
    EXPECT(!read_entry(COMMAND_EXPIRE, bytes_str("\x01"), &change));
    EXPECT(!clock_change_of_entry((struct bytes){0}, &change));
    EXPECT(!clock_change_of_entry(bytes_of(cut, sizeof cut), &change));
}

TEST(clock_change, a_malformed_hold_is_none)
{
    static const char *const bodies[] = {
        "", "\x81",                             /* cut */
        "\x01\x01",                             /* a byte too many */
        "\xff\xff\xff\xff\xff\xff\xff\xff\x7f", /* too long in microseconds */
    };
    for (size_t i = 0; i < sizeof bodies / sizeof bodies[0]; i++) {
        struct clock_change change;
        test_context("body %zu", i);
        EXPECT(!read_entry(COMMAND_HOLD_CLOCK, bytes_str(bodies[i]), &change));
    }
}

TEST(clock_change, ranges_are_read_as_they_were_written)
{
    const struct empty_range ranges[] = {{1, 2, 3, INT64_MIN}, {UINT64_MAX, 300, INT64_MAX, -5}};
    struct buf body = {0};
    clock_change_put_range(&body, &ranges[0]);
    clock_change_put_range(&body, &ranges[1]);
    struct cursor in = cursor_of(buf_bytes(&body));
    struct empty_range r;
    for (size_t i = 0; i < 2; i++) {
        REQUIRE(clock_change_next_range(&in, &r));
        EXPECT_UINT(r.view_id, ranges[i].view_id);
        EXPECT_UINT(r.index, ranges[i].index);
        EXPECT_INT(r.frozen, ranges[i].frozen);
        EXPECT_INT(r.stored_end, ranges[i].stored_end);
    }
    EXPECT(!clock_change_next_range(&in, &r));
    EXPECT(!in.bad);
    buf_deinit(&body);
}

TEST(clock_change, a_range_that_is_cut_anywhere_is_malformed)
{
    struct buf body = {0};
    struct empty_range r = {200, 300, 4, 5};
    clock_change_put_range(&body, &r);
    for (size_t size = 1; size < body.size; size++) {
        struct cursor in = cursor_of(bytes_of(body.data, size));
        EXPECT(!clock_change_next_range(&in, &r));
        EXPECT(in.bad);
    }
    buf_deinit(&body);
}
