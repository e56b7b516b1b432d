/* SPDX-License-Identifier: Apache-2.0 */
/* What a full disk admits. cluster-tests/operations/full_disk.py has the statements. */
#include "node/member/commit/member_reserve.h"

#include <string.h>

#include "node/member/member_internal.h"
#include "node/test/solo.h"
#include "proto/cluster_version.h"
#include "proto/table_steps.h"
#include "proto/wire.h"
#include "testkit/test.h"

enum { ASK_MS = 1100, CHECKPOINT_MS = 12000, KEY_SIZE = 1000, KEY_COUNT = 16 };

static void take_space(struct solo *s, uint64_t left)
{
    /* The log gives spare segments back. */
    for (int i = 0; i < 3; i++) {
        fake_disk_set_capacity(s->disk, fake_disk_used(s->disk) + left);
        solo_run(s, ASK_MS);
    }
    EXPECT_ERR(solo_write(s, 2), ERR_NO_SPACE);
}

static void open_full(struct solo *s, uint64_t left)
{
    solo_open(s, (struct solo_options){.wal_level = 3, .segment_size = 4 * (uint64_t)LIMIT_MIB});
    solo_run(s, 1500);
    solo_fill(s, 1);
    take_space(s, left);
}

static enum err_code propose_step(struct solo *s, enum step_kind kind, struct buf *body)
{
    struct buf steps = {0};
    transaction_put_step(&steps, &(struct step){kind, buf_bytes(body)});
    transaction_put_stamp(&steps, &(struct stamp){0});
    enum err_code code = solo_propose(s, COMMAND_TRANSACTION, buf_bytes(&steps));
    buf_deinit(&steps);
    buf_deinit(body);
    return code;
}

/* Without keys, it deletes from all series. */
static enum err_code delete_listed(struct solo *s, size_t key_count)
{
    uint8_t key[KEY_SIZE];
    memset(key, 'x', sizeof key);
    struct buf body = {0};
    transaction_put_change(&body, &(struct series_change){.database = bytes_str("t"),
                                                          .table = bytes_str("kv"),
                                                          .all_series = key_count == 0,
                                                          .last = 100});
    for (size_t i = 0; i < key_count; i++) {
        transaction_put_key(&body, bytes_of(key, sizeof key));
    }
    return propose_step(s, STEP_DELETE, &body);
}

static size_t delete_until_refused(struct solo *s)
{
    size_t size = 0;
    while (size < 2 * (size_t)LIMIT_MIB && delete_listed(s, KEY_COUNT) == ERR_OK) {
        size += (size_t)KEY_COUNT * KEY_SIZE;
    }
    EXPECT_INT(s->reply.code, ERR_NO_SPACE);
    EXPECT_CONTAINS(s->text, "DROP TABLE");
    return size;
}

static enum err_code drop_in_transaction(struct solo *s)
{
    struct buf drop = {0};
    struct buf body = {0};
    wire_put_str(&drop, 1, "t");
    wire_put_str(&drop, 2, "kv");
    definition_step_put(&body, &(struct definition_step){.database = bytes_str("t"),
                                                         .table = bytes_str("kv"),
                                                         .command = COMMAND_DROP_TABLE,
                                                         .body = buf_bytes(&drop)});
    buf_deinit(&drop);
    return propose_step(s, STEP_DEFINITION, &body);
}

TEST(member_reserve, deletes_get_an_allowance_for_each_checkpoint_and_leave_room_for_a_drop)
{
    struct solo s;
    open_full(&s, LIMIT_ROOM_MARGIN_SIZE - LIMIT_KIB);
    for (int round = 0; round < 3; round++) {
        size_t size = delete_until_refused(&s);
        EXPECT(size > 128 * (size_t)LIMIT_KIB);
        EXPECT(size <= LIMIT_MIB / 2);
        solo_run(&s, CHECKPOINT_MS);
        take_space(&s, LIMIT_ROOM_MARGIN_SIZE - LIMIT_KIB);
    }
    (void)delete_until_refused(&s);
    EXPECT_OK(delete_listed(&s, 0));
    EXPECT_OK(drop_in_transaction(&s));
    solo_close(&s);
}

TEST(member_reserve, without_room_for_a_larger_checkpoint_only_a_few_deletes_pass)
{
    struct solo s;
    open_full(&s, 100 * (uint64_t)LIMIT_KIB);
    size_t size = delete_until_refused(&s);
    EXPECT(size > 0);
    EXPECT(size <= 64 * (size_t)LIMIT_KIB);
    uint64_t index = s.member->applied_index;
    solo_run(&s, CHECKPOINT_MS);
    EXPECT(member_status(s.member).checkpoint_index > index);
    EXPECT_UINT(delete_until_refused(&s), 0);
    EXPECT_OK(drop_in_transaction(&s));
    solo_close(&s);
}

TEST(member_reserve, sessions_cannot_use_up_the_log)
{
    enum { SESSIONS_MAX = 2000 };
    struct solo s;
    open_full(&s, LIMIT_ROOM_MARGIN_SIZE / 2);
    size_t count = 0;
    while (count < SESSIONS_MAX &&
           solo_propose(&s, COMMAND_OPEN_SESSION, (struct bytes){0}) == ERR_OK) {
        count++;
    }
    EXPECT(count > 100);
    EXPECT_INT(s.reply.code, ERR_NO_SPACE);
    EXPECT_CONTAINS(s.text, "tidemark table drop");
    solo_run(&s, CHECKPOINT_MS);
    EXPECT_OK(drop_in_transaction(&s));
    solo_close(&s);
}

/* Returns how many bytes of transactions that free nothing are admitted. */
static size_t draw_until_refused(struct solo *s, const struct member_request *r)
{
    static const uint8_t body[KEY_SIZE];
    const struct command command = {.kind = COMMAND_TRANSACTION,
                                    .body = bytes_of(body, sizeof body)};
    struct reserve_draw draw;
    struct err e;
    size_t size = 0;
    while (size < LIMIT_MIB && member_reserve_admit(s->member, &command, r, &draw, &e) == ERR_OK) {
        member_reserve_draw(s->member, draw);
        size += sizeof body;
    }
    return size;
}

TEST(member_reserve, alerts_get_one_allowance_and_none_that_a_checkpoint_needs)
{
    const struct member_request own = {.actor.user = ACTOR_NODE};
    struct solo s;
    open_full(&s, 100 * (uint64_t)LIMIT_KIB);
    EXPECT_UINT(draw_until_refused(&s, &own), 0);
    take_space(&s, LIMIT_ROOM_MARGIN_SIZE - LIMIT_KIB);
    EXPECT_UINT(draw_until_refused(&s, &(struct member_request){0}), 0);
    size_t size = draw_until_refused(&s, &own);
    EXPECT(size > 0);
    EXPECT(size <= LIMIT_MIB / 4);
    solo_run(&s, CHECKPOINT_MS);
    take_space(&s, LIMIT_ROOM_MARGIN_SIZE - LIMIT_KIB);
    EXPECT_UINT(draw_until_refused(&s, &own), 0);
    EXPECT_OK(drop_in_transaction(&s));
    solo_close(&s);
}
