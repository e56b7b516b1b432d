/* SPDX-License-Identifier: Apache-2.0 */
/* What a node accepts it can read again when it starts: the largest change is played
 * back from the log, one byte more is refused before it gets there (DF12 of
 * docs/internals/safety-tests.md). And what waits in memory has a limit. */
#include "base/check.h"
#include "base/limits.h"
#include "base/random.h"
#include "node/test/solo.h"
#include "proto/wire.h"
#include "testkit/test.h"
#include "tsdb/state/db.h"

enum {
    START_MS = 1500,
    FIELD_LATER = 1000, /* of a later version of a request: nobody reads it */
    METADATA_SIZE_MAX = LIMIT_ENTRY_SIZE_MAX - LIMIT_ENTRY_OVERHEAD_SIZE_MAX,
};

/* Fills a request up to 'size' with what nobody reads and nothing packs. */
static void pad(struct buf *body, size_t size)
{
    struct random random = random_seeded(size);
    size_t mark = wire_begin(body, FIELD_LATER);
    size_t more = 0; /* bytes of the field's size beside the first one */
    while ((size - mark) >> (7 * (more + 1)) != 0) {
        more++;
    }
    while (body->size < size - more) {
        buf_put_u8(body, (uint8_t)random_u64(&random));
    }
    wire_end(body, mark);
    CHECK(body->size == size);
}

static void put_column(struct buf *body, const char *name, const char *values)
{
    size_t mark = wire_begin(body, 7);
    wire_put_str(body, 1, name);
    wire_put_bytes(body, 2, bytes_of(values, 8));
    wire_end(body, mark);
}

/* One row of t.kv, in a request of that size. */
static void put_write(struct buf *body, const char *time, size_t size)
{
    wire_put_str(body, 2, "t");
    wire_put_str(body, 3, "kv");
    wire_put_item(body, 4, bytes_str("key"));
    size_t series = wire_begin(body, 5);
    wire_put_item(body, 1, bytes_str("k"));
    wire_end(body, series);
    put_column(body, "ts", time);
    put_column(body, "v", "\1\0\0\0\0\0\0");
    pad(body, size);
}

static enum err_code write_of_size(struct solo *s, const char *time, size_t size)
{
    struct buf body = {0};
    put_write(&body, time, size);
    enum err_code code = solo_propose(s, COMMAND_WRITE, buf_bytes(&body));
    buf_deinit(&body);
    return code;
}

static enum err_code make_database_of_size(struct solo *s, const char *name, size_t size)
{
    struct buf body = {0};
    wire_put_str(&body, 1, name);
    pad(&body, size);
    enum err_code code = solo_propose(s, COMMAND_CREATE_DATABASE, buf_bytes(&body));
    buf_deinit(&body);
    return code;
}

static void accept_and_replay(unsigned level, const char *compression)
{
    struct solo s;
    test_context("level %u, compression %s", level, compression);
    solo_open(&s,
              (struct solo_options){.wal_level = level, .segment_size = LIMIT_SEGMENT_SIZE_MIN});
    solo_run(&s, START_MS);
    EXPECT_OK(solo_make_table(&s));
    EXPECT_OK(solo_set(&s, "wal_compression", compression));

    EXPECT_OK(write_of_size(&s, "\1\0\0\0\0\0\0", LIMIT_MESSAGE_SIZE_MAX));
    EXPECT_OK(make_database_of_size(&s, "largest", METADATA_SIZE_MAX));
    uint64_t applied = member_status(s.member).applied_index;
    EXPECT_ERR(write_of_size(&s, "\2\0\0\0\0\0\0", (size_t)LIMIT_MESSAGE_SIZE_MAX + 1), ERR_RANGE);
    EXPECT_ERR(make_database_of_size(&s, "larger", (size_t)METADATA_SIZE_MAX + 1), ERR_RANGE);
    EXPECT_UINT(member_status(s.member).applied_index, applied);

    solo_crash(&s, level != 2);
    solo_start(&s);
    solo_run(&s, START_MS);
    EXPECT_INT(solo_count(&s), 1);
    EXPECT_ERR(make_database_of_size(&s, "largest", 100), ERR_EXISTS);
    EXPECT_OK(make_database_of_size(&s, "larger", 100));
    solo_close(&s);
}

TEST(member_limits, the_largest_change_is_played_back_and_one_byte_more_is_refused)
{
    for (unsigned level = 1; level <= 3; level++) {
        accept_and_replay(level, "off");
        accept_and_replay(level, "lz4");
    }
}

static void on_answer(struct member_request *r, const struct member_reply *reply)
{
    struct solo_ask *ask = (struct solo_ask *)r;
    ask->answered = true;
    ask->reply.code = reply->code;
}

/* The number of changes that may wait is another limit: unit.node.member_level. */
TEST(member_limits, no_more_bytes_wait_for_a_change_of_the_level_than_there_is_room_for)
{
    enum {
        FIT = (LIMIT_HELD_SIZE_MAX - 1) / LIMIT_MESSAGE_SIZE_MAX
    }; /* a few bytes go before each */
    struct solo s;
    struct solo_ask set;
    static struct solo_ask writes[FIT + 1];
    struct buf body = {0};
    solo_open(&s, (struct solo_options){.wal_level = 1, .segment_size = LIMIT_SEGMENT_SIZE_MIN});
    solo_run(&s, START_MS);
    EXPECT_OK(solo_make_table(&s));
    s.hold[LANE_POOL] = true; /* the checkpoint before the change is not written */
    solo_ask_set(&s, "ts.wal.wal_level", "3", &set);
    solo_run(&s, 20);
    put_write(&body, "\1\0\0\0\0\0\0", LIMIT_MESSAGE_SIZE_MAX);
    const struct command command = {.kind = COMMAND_WRITE, .body = buf_bytes(&body)};
    for (size_t i = 0; i <= FIT; i++) {
        writes[i] = (struct solo_ask){.request = {.done = on_answer}};
        member_propose(s.member, &command, &writes[i].request);
        EXPECT(writes[i].answered == (i == FIT));
    }
    EXPECT_INT(writes[FIT].reply.code, ERR_FULL);
    s.hold[LANE_POOL] = false;
    solo_run(&s, START_MS);
    for (size_t i = 0; i < FIT; i++) {
        EXPECT(writes[i].answered);
        EXPECT_OK(writes[i].reply.code);
    }
    buf_deinit(&body);
    solo_close(&s);
}

/* A checkpoint whose list is too long would end every node, at each start again. */
TEST(member_limits, writes_are_refused_before_a_checkpoint_can_no_longer_list_its_files)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 3});
    solo_run(&s, START_MS);
    EXPECT_OK(solo_make_table(&s));
    EXPECT_OK(solo_make_table_in(&s, "other"));
    db_grow_manifest(member_tsdb(s.member), LIMIT_MANIFEST_SIZE_MAX / 8 * 7);
    EXPECT_ERR(solo_write(&s, 1), ERR_FULL);
    EXPECT_CONTAINS(s.text, "drop tables");
    struct buf table = {0};
    wire_put_str(&table, 1, "other");
    wire_put_str(&table, 2, "kv");
    EXPECT_OK(solo_propose(&s, COMMAND_DROP_TABLE, buf_bytes(&table)));
    buf_deinit(&table);
    EXPECT_OK(solo_propose(&s, COMMAND_CHECKPOINT, (struct bytes){0}));
    solo_run(&s, START_MS);
    EXPECT_OK(solo_write(&s, 1)); /* it turned out to be short */
    solo_close(&s);
}
