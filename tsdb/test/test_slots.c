/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/changes/slots.h"

#include <stdio.h>

#include "testkit/test.h"

static enum err_code change(struct slots *s, enum slot_action action, const char *name,
                            uint64_t lsn, uint64_t index)
{
    uint64_t confirmed = 0;
    const struct slot_change c = {.action = action, .name = bytes_str(name), .lsn = lsn};
    return slots_change(s, &c, index, &confirmed, NULL);
}

static enum err_code read_back(struct slot_change c)
{
    struct buf body = {0};
    slot_change_put(&body, &c);
    enum err_code code = slot_change_read(buf_bytes(&body), &c, NULL);
    buf_deinit(&body);
    return code;
}

TEST(slots, a_change_needs_a_valid_name_plugin_and_action)
{
    struct slot_change c = {.action = SLOT_CREATE, .name = bytes_str("a_1")};
    EXPECT_OK(read_back(c));
    c.plugin = bytes_str("pgoutput");
    EXPECT_ERR(read_back(c), ERR_INVALID);
    EXPECT_ERR(read_back((struct slot_change){.action = SLOT_DROP, .name = bytes_str("A")}),
               ERR_INVALID);
    EXPECT_ERR(read_back((struct slot_change){.action = SLOT_CREATE}), ERR_INVALID);
    EXPECT_ERR(read_back((struct slot_change){.name = bytes_str("a")}), ERR_INVALID);
}

TEST(slots, names_are_unique_and_their_number_is_limited)
{
    struct slots s = {0};
    char name[16];
    for (int i = SLOTS_MAX; i > 0; i--) {
        (void)snprintf(name, sizeof name, "s%02d", i);
        EXPECT_OK(change(&s, SLOT_CREATE, name, 0, 1));
    }
    EXPECT_STR(s.items[0].name, "s01");
    EXPECT_ERR(change(&s, SLOT_CREATE, "s07", 0, 2), ERR_EXISTS);
    EXPECT_ERR(change(&s, SLOT_CREATE, "more", 0, 2), ERR_RANGE);
    EXPECT_OK(change(&s, SLOT_DROP, "s07", 0, 2));
    EXPECT_ERR(change(&s, SLOT_DROP, "s07", 0, 3), ERR_NOT_FOUND);
    EXPECT_OK(change(&s, SLOT_DROP_ALL, "", 0, 3));
    EXPECT_UINT(s.count, 0);
}

TEST(slots, a_slot_moves_only_forward_and_not_beyond_the_log)
{
    struct slots s = {0};
    uint64_t lsn = 0;
    EXPECT_OK(change(&s, SLOT_CREATE, "a", 0, 10));
    slots_extend(&s, 11, 100);
    slots_extend(&s, 12, 250);
    slots_extend(&s, 12, 300);
    EXPECT_OK(change(&s, SLOT_ADVANCE, "a", 11, 13));
    EXPECT_UINT(slots_retained_size(&s, &s.items[0]), 200);
    EXPECT_ERR(change(&s, SLOT_ADVANCE, "a", 10, 14), ERR_RANGE);
    struct slot_change late = {SLOT_ADVANCE, bytes_str("a"), .lsn = 12, .from_lsn = 10};
    EXPECT_ERR(slots_change(&s, &late, 15, &lsn, NULL), ERR_STATE);
    EXPECT_OK(change(&s, SLOT_ADVANCE, "a", 1000, 16));
    EXPECT_UINT(s.items[0].confirmed_lsn, 15);
    EXPECT_UINT(slots_retained_size(&s, &s.items[0]), 0);
    EXPECT_UINT(s.mark_count, 0);
}

TEST(slots, few_marks_keep_the_restart_close_to_the_confirmed_lsn)
{
    enum { ENTRIES = 20000 };
    struct slots s = {0};
    EXPECT_OK(change(&s, SLOT_CREATE, "a", 0, 1));
    for (uint64_t index = 2; index <= ENTRIES; index++) {
        slots_extend(&s, index, index * 10);
    }
    EXPECT_UINT(s.mark_count, SLOT_MARKS_MAX);
    for (uint64_t lsn = 2; lsn <= ENTRIES; lsn += 997) {
        EXPECT_OK(change(&s, SLOT_ADVANCE, "a", lsn, ENTRIES + lsn));
        EXPECT(s.items[0].restart.position <= lsn * 10);
        EXPECT(lsn * 10 - s.items[0].restart.position <= ENTRIES * 10 / 100);
    }
}

TEST(slots, only_the_slot_above_the_limit_is_lost_and_that_survives_encoding)
{
    struct slots s = {0};
    struct slots again;
    struct buf encoded = {0};
    const struct replication_slot *found = NULL;
    EXPECT_OK(change(&s, SLOT_CREATE, "old", 0, 1));
    slots_extend(&s, 2, 100);
    EXPECT_OK(change(&s, SLOT_CREATE, "new", 0, 3));
    slots_extend(&s, 4, 150);
    EXPECT_UINT(slots_enforce_limit(&s, 150, 4), 0);
    EXPECT_UINT(slots_enforce_limit(&s, 149, 5), 2);
    slots_encode(&s, &encoded);
    struct cursor in = cursor_of(buf_bytes(&encoded));
    slots_decode(&in, &again);
    EXPECT(cursor_done(&in));
    EXPECT_ERR(slots_find_intact(&again, bytes_str("old"), &found, NULL), ERR_STATE);
    EXPECT_ERR(change(&again, SLOT_ADVANCE, "old", 4, 6), ERR_STATE);
    REQUIRE_OK(slots_find_intact(&again, bytes_str("new"), &found, NULL));
    EXPECT_UINT(slots_retained_size(&again, found), 50);
    for (size_t size = 0; size < encoded.size; size++) {
        in = cursor_of(bytes_of(encoded.data, size));
        slots_decode(&in, &again);
        EXPECT(in.bad);
    }
    buf_deinit(&encoded);
}
