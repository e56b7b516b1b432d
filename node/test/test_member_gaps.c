/* SPDX-License-Identifier: Apache-2.0 */
/* What a lost record costs a node alone: itself, and nothing that is whole behind it. */
#include <string.h>

#include "base/check.h"
#include "node/disk/salvage.h"
#include "node/test/solo.h"
#include "proto/wire.h"
#include "testkit/fake_disk_damage.h"
#include "testkit/test.h"
#include "wal/wal_inspect.h"

enum { ROWS = 20, SEGMENT_SIZE = 64 * 1024, EVER_MS = 3000 };

static uint64_t ask(struct solo *s, const struct command *command)
{
    struct solo_ask a;
    solo_ask_command(s, command, &a);
    solo_run(s, 0);
    EXPECT(a.answered);
    EXPECT_OK(a.reply.code);
    return a.reply.result.session;
}

static uint64_t table_id; /* that writes name; 0: none */

static void write_in(struct solo *s, uint64_t session, uint64_t sequence)
{
    uint8_t word[8];
    struct buf body = {0};
    bytes_put_u64(word, sequence);
    wire_put_str(&body, 2, "t");
    wire_put_str(&body, 3, "kv");
    wire_put_item(&body, 4, bytes_str("key"));
    size_t series = wire_begin(&body, 5);
    wire_put_item(&body, 1, bytes_str("k"));
    wire_end(&body, series);
    for (int i = 0; i < 2; i++) {
        size_t column = wire_begin(&body, 7);
        wire_put_str(&body, 1, i == 0 ? "ts" : "v");
        wire_put_bytes(&body, 2, bytes_of(word, sizeof word));
        wire_end(&body, column);
    }
    wire_put_fixed64(&body, 8, table_id);
    const struct command write = {.kind = COMMAND_WRITE,
                                  .session = session,
                                  .sequence = sequence,
                                  .sequence_open = sequence,
                                  .body = buf_bytes(&body)};
    (void)ask(s, &write);
    buf_deinit(&body);
}

/* Of the first command of that kind in the log. */
struct sought {
    enum command_kind kind;
    uint64_t lsn;
};

static bool note_record(void *context, const struct wal_view *view)
{
    struct sought *sought = context;
    bool entry = strcmp(view->kind, "command") == 0 || strcmp(view->kind, "metadata") == 0;
    if (entry && view->payload.size > 0 && view->payload.data[0] == sought->kind) {
        sought->lsn = view->lsn;
        return false;
    }
    return true;
}

static void damage_first(struct solo *s, enum command_kind kind)
{
    struct sought sought = {.kind = kind};
    const struct wal_visitor visitor = {.slot = note_record, .context = &sought};
    struct wal_report report;
    struct err e;
    REQUIRE_OK(wal_inspect(fake_disk_io(s->disk), "/data/wal", &visitor, &report, &e));
    REQUIRE(sought.lsn / SEGMENT_SIZE == 1);
    fake_disk_flip_bit(s->disk, "/data/wal/000000010000000000000001",
                       sought.lsn % SEGMENT_SIZE + 70, 1);
}

static uint64_t open_session(struct solo *s)
{
    static const struct command opening = {.kind = COMMAND_OPEN_SESSION};
    return ask(s, &opening);
}

static void open_skipping(struct solo *s, const char *database)
{
    solo_open(s, (struct solo_options){.wal_level = 1, .checkpoint_step = 1});
    solo_run(s, 1500);
    EXPECT_OK(solo_set(s, "ts.wal.recovery_mode", "skip_any_corrupted_records"));
    EXPECT_OK(solo_make_table_in(s, database));
}

/* A session and all its rows; then the record that opened it is damaged. */
static uint64_t lose_the_opening(struct solo *s)
{
    open_skipping(s, "t");
    uint64_t session = open_session(s);
    for (uint64_t i = 1; i <= ROWS; i++) {
        write_in(s, session, i);
    }
    solo_crash(s, false);
    damage_first(s, COMMAND_OPEN_SESSION);
    return session;
}

/* Also when the next crash comes before a checkpoint holds what was saved. */
TEST(member_gaps, writes_of_a_session_outlive_the_record_that_opened_it)
{
    struct solo s;
    uint64_t session = lose_the_opening(&s);
    for (int start = 0; start < 3; start++) {
        test_context("start %d", start);
        s.hold[LANE_POOL] = true; /* no checkpoint is written */
        solo_start(&s);
        solo_run(&s, EVER_MS);
        EXPECT_INT(storage_report(s.storage, STORAGE_LOCAL)->loss_found, start == 0);
        EXPECT_INT(solo_count(&s), ROWS + start);
        write_in(&s, session, ROWS + 1 + (uint64_t)start);
        solo_crash(&s, false);
    }
    solo_close(&s);
}

/* Tables get their ids in the order in which they are made. */
TEST(member_gaps, writes_that_name_their_table_outlive_the_record_that_made_another)
{
    struct solo s;
    open_skipping(&s, "other");
    EXPECT_OK(solo_make_table(&s));
    table_id = 2;
    write_in(&s, 0, 1);
    solo_crash(&s, false);
    damage_first(&s, COMMAND_CREATE_TABLE);
    solo_start(&s);
    solo_run(&s, EVER_MS);
    EXPECT_INT(solo_count(&s), 1);
    table_id = 0;
    solo_close(&s);
}

/* A write is lost, the checkpoint behind it is made without it, and the session that was
 * opened behind that gets another id, as ids follow from what was written before. The next
 * crash comes when only the checkpoint tells of the loss. */
static void lose_a_write_below_the_checkpoint(struct solo *s)
{
    open_skipping(s, "t");
    write_in(s, open_session(s), ROWS + 1);
    s->hold[LANE_POOL] = true;
    EXPECT_OK(solo_propose(s, COMMAND_CHECKPOINT, (struct bytes){0}));
    uint64_t session = open_session(s);
    for (uint64_t i = 1; i <= ROWS; i++) {
        write_in(s, session, i);
    }
    solo_crash(s, false);
    damage_first(s, COMMAND_WRITE);
    s->options.hold_apply_when_open = true; /* so that the replay can go turn by turn */
    solo_start(s);
    s->options.hold_apply_when_open = false;
    s->hold[LANE_APPLY] = false;
    for (int i = 0;
         i < EVER_MS && (member_status(s->member).checkpoint_index == 0 || solo_count(s) < ROWS);
         i++) {
        (void)solo_turn(s);
    }
    EXPECT_INT(solo_count(s), ROWS);
    EXPECT(member_status(s->member).checkpoint_index > 0);
    EXPECT(member_status(s->member).checkpoint_index <
           storage_report(s->storage, STORAGE_LOCAL)->index_gaps);
    solo_crash(s, false);
}

TEST(member_gaps, writes_outlive_a_loss_that_a_checkpoint_was_made_without)
{
    struct solo s;
    lose_a_write_below_the_checkpoint(&s);
    solo_start(&s);
    solo_run(&s, EVER_MS);
    EXPECT(!storage_report(s.storage, STORAGE_LOCAL)->loss_found);
    EXPECT_INT(solo_count(&s), ROWS);
    solo_close(&s);
}

static void salvage_after(void (*lose)(struct solo *s))
{
    struct solo s;
    struct err e;
    struct buf text = {0};
    struct salvage_figures figures;
    lose(&s);
    struct io *io = fake_disk_io(s.disk);
    const struct salvage_options options = {
        .io = io, .from = "/data", .to = "/new", .name = "n9", .segment_size = SEGMENT_SIZE};
    REQUIRE_OK(salvage_run(&options, &figures, &text, &e));
    EXPECT_UINT(figures.commands_refused, 0);
    REQUIRE_OK(io_rename(io, "/data", "/old", &e));
    REQUIRE_OK(io_rename(io, "/new", "/data", &e));
    solo_start(&s);
    solo_run(&s, EVER_MS);
    EXPECT_INT(solo_count(&s), ROWS);
    solo_close(&s);
    buf_deinit(&text);
}

static void lose_an_opening(struct solo *s)
{
    (void)lose_the_opening(s);
}

TEST(member_gaps, a_salvage_keeps_them_too)
{
    salvage_after(lose_an_opening);
    salvage_after(lose_a_write_below_the_checkpoint);
}
