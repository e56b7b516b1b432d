/* SPDX-License-Identifier: Apache-2.0 */
/* Merges beside checkpoints: what is merged is the state of the checkpoint that decided it,
 * whatever comes until the result is in place. */
#include "tsdb/checkpoint/compaction.h"

#include "testkit/fake_disk_damage.h"
#include "testkit/test.h"
#include "tsdb/state/db.h"
#include "tsdb/test/fixture.h"

enum { ROWS = 300 }; /* with those of all parts more than a block holds */

static size_t part_count(const struct fixture *f)
{
    return part_set_count(f->db->versions.current->parts);
}

static void put_rows(struct fixture *f, int i, int from)
{
    struct buf rows = {0};
    for (int j = from; j < from + ROWS; j++) {
        buf_printf(&rows, "%d %d 0.5 true text-%d\n", j * 20 + i, i, j);
    }
    buf_put_u8(&rows, 0);
    EXPECT_OK(put(f, "a", (const char *)rows.data));
    buf_deinit(&rows);
}

/* The last checkpoint decided to merge the parts of series a. The oldest has a row of another
 * table, too. */
static struct fixture with_merge(void)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(create_table(&f, "other"));
    EXPECT_OK(create_table(&f, "small"));
    EXPECT_OK(put_in(&f, "small", "a", "1 1 - - -"));
    for (int i = 0; i < LIMIT_PARTS_PER_VGROUP; i++) {
        EXPECT_UINT(tsdb_compaction_index(f.db), 0);
        put_rows(&f, i, 0);
        put_rows(&f, i, ROWS);
        EXPECT_OK(checkpoint(&f, NULL));
    }
    EXPECT_UINT(tsdb_compaction_index(f.db), f.index);
    return f;
}

static void merge_all(struct fixture *f)
{
    struct tsdb_compaction made;
    EXPECT_OK(tsdb_compaction_step(f->db, UINT64_MAX, &made, &f->err));
    EXPECT(made.whole);
    EXPECT_UINT(made.rows_done, made.rows_total);
}

static void checkpoint_beside(struct fixture *f)
{
    EXPECT_OK(freeze_beside(f));
    EXPECT_OK(finish_frozen(f, NULL));
}

static void reopen(struct fixture *f)
{
    uint64_t at = tsdb_checkpoint_index(f->db);
    tsdb_close(f->db);
    REQUIRE_OK(open_at(f, at));
}

TEST(merge, takes_the_place_of_its_parts_in_the_checkpoint_that_says_so)
{
    struct fixture f = with_merge();
    struct hash128 hash = state_hash(&f);
    merge_all(&f);
    EXPECT_UINT(part_count(&f), LIMIT_PARTS_PER_VGROUP);
    EXPECT_OK(put(&f, "a", "70000 5 - - -"));
    checkpoint_beside(&f);
    EXPECT_UINT(part_count(&f), LIMIT_PARTS_PER_VGROUP + 1);
    EXPECT(tsdb_compaction_index(f.db) != 0);
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_UINT(part_count(&f), 2);
    EXPECT_UINT(tsdb_compaction_index(f.db), 0);
    EXPECT_OK(delete_rows(&f, NULL, NULL, 70000, 70001));
    EXPECT_SAME_HASH(state_hash(&f), hash);
    fixture_close(&f);
}

/* What may happen between the decision and the checkpoint with the result. */
static void live_on(struct fixture *f)
{
    EXPECT_OK(delete_rows(f, NULL, NULL, 20, 45));
    EXPECT_OK(put(f, "b", "1 1 - - -"));
    EXPECT_OK(put(f, "a", "41 1 - - -\n1000 1 - - -"));
    EXPECT_OK(drop_table(f, "other"));
    expire(f, 1100);
    checkpoint_beside(f);
    EXPECT_OK(delete_rows(f, NULL, NULL, 60, 85));
    expire(f, 1125);
    checkpoint_beside(f);
}

/* One node merges before all that, one is shut down by a crash and merges after it. */
TEST(merge, is_the_same_whenever_it_is_made)
{
    struct fixture early = with_merge();
    struct fixture late = with_merge();
    EXPECT_OK(retain(&early, 1000)); /* a change of the table: the merge begins anew */
    EXPECT_OK(retain(&late, 1000));
    checkpoint_beside(&early);
    checkpoint_beside(&late);
    merge_all(&early);
    live_on(&early);
    live_on(&late);
    EXPECT(tsdb_compaction_index(late.db) < tsdb_checkpoint_index(late.db));
    reopen(&late);
    merge_all(&late);
    EXPECT_OK(checkpoint(&early, NULL));
    EXPECT_OK(checkpoint(&late, NULL));
    EXPECT(part_count(&early) < LIMIT_PARTS_PER_VGROUP);
    expect_same_manifest(&early, &late);
    fixture_close(&early);
    fixture_close(&late);
}

/* What a client may change between two checkpoints. */
enum change { RETENTION, COLUMN_DROPPED, COLUMN_ADDED, TABLE_DROPPED, TABLE_MADE_ANEW, CHANGES };

static void alter(struct fixture *f, uint32_t field, const char *column)
{
    struct buf body = {0};
    wire_put_str(&body, 1, "d");
    wire_put_str(&body, 2, "m");
    if (field == 4) {
        size_t definition = wire_begin(&body, field);
        wire_put_str(&body, 1, column);
        wire_put_uint(&body, 2, VALUE_INT64);
        wire_end(&body, definition);
    } else {
        wire_put_str(&body, field, column);
    }
    EXPECT_OK(apply_body(f, COMMAND_ALTER_TABLE, buf_bytes(&body)));
    buf_deinit(&body);
}

static void make_change(struct fixture *f, enum change change)
{
    switch (change) {
    case RETENTION:
        EXPECT_OK(retain(f, 1000));
        expire(f, 1100);
        break;
    case COLUMN_DROPPED:
        alter(f, 6, "s");
        break;
    case COLUMN_ADDED:
        alter(f, 4, "more");
        break;
    case TABLE_DROPPED:
        EXPECT_OK(drop_table(f, "small"));
        break;
    case TABLE_MADE_ANEW:
        EXPECT_OK(drop_table(f, "m"));
        EXPECT_OK(create_table(f, "m"));
        EXPECT_OK(put(f, "a", "41 1 - - -"));
        break;
    case CHANGES:
        break;
    }
}

/* Where tables change all the time nothing would be merged any more, until there are too many
 * parts. One node merges before the change, one after it, one starts again in between. */
TEST(merge, joins_whatever_has_become_of_its_tables_since_the_last_checkpoint)
{
    for (enum change change = 0; change < CHANGES; change++) {
        test_context("change %d", (int)change);
        struct fixture early = with_merge();
        struct fixture late = with_merge();
        struct fixture again = with_merge();
        merge_all(&early);
        make_change(&early, change);
        make_change(&late, change);
        make_change(&again, change);
        reopen(&again);
        make_change(&again, change);
        struct hash128 hash = state_hash(&early);
        EXPECT_OK(checkpoint(&early, NULL));
        EXPECT_OK(checkpoint(&late, NULL));
        EXPECT_OK(checkpoint(&again, NULL));
        EXPECT_UINT(part_count(&early), change == TABLE_MADE_ANEW ? 2 : 1);
        EXPECT_SAME_HASH(state_hash(&early), hash);
        expect_same_manifest(&early, &late);
        expect_same_manifest(&early, &again);
        fixture_close(&early);
        fixture_close(&late);
        fixture_close(&again);
    }
}

/* The next manifest would have the new tables: a node that starts there could not make it. */
TEST(merge, is_void_when_it_goes_on_and_a_table_that_it_has_rows_of_was_changed)
{
    struct fixture f = with_merge();
    uint64_t decided = tsdb_compaction_index(f.db);
    merge_all(&f);
    EXPECT_OK(drop_table(&f, "other"));
    checkpoint_beside(&f);
    EXPECT_UINT(tsdb_compaction_index(f.db), decided); /* it has no rows of that one */
    EXPECT_OK(retain(&f, 1000000));
    checkpoint_beside(&f);
    EXPECT_UINT(part_count(&f), LIMIT_PARTS_PER_VGROUP);
    EXPECT_UINT(tsdb_compaction_index(f.db), f.index); /* decided anew */
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_UINT(part_count(&f), 1);
    fixture_close(&f);
}

/* Who drops a table may need the room at once. */
TEST(merge, is_void_when_all_that_it_has_is_gone)
{
    struct fixture f = with_merge();
    merge_all(&f);
    EXPECT_OK(drop_table(&f, "m"));
    EXPECT_OK(drop_table(&f, "small"));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_UINT(part_count(&f), 0);
    fixture_close(&f);
}

/* The merged part would keep what was dropped, and only another merge could remove it. */
TEST(merge, is_void_when_most_of_what_it_has_is_gone)
{
    struct fixture f = with_merge();
    merge_all(&f);
    EXPECT_OK(drop_table(&f, "m"));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_UINT(part_count(&f), 1); /* the one in which another table has a row, too */
    EXPECT(tsdb_storage(f.db).rows <= 2 * ROWS + 1);
    fixture_close(&f);
}

/* A disk that has no room for the merge gets it from the file that could go. */
TEST(merge, is_void_when_a_part_of_it_has_expired_altogether)
{
    enum { HOUR_MS = 3600000 };
    struct fixture f = fixture_open(false);
    EXPECT_OK(set_setting(&f, "ts.partition_interval", "1h"));
    EXPECT_OK(retain(&f, HOUR_MS));
    for (int i = 0; i < 10; i++) {
        put_rows(&f, i * HOUR_MS, 0);
    }
    EXPECT_OK(checkpoint(&f, NULL));
    expire(&f, 10 * HOUR_MS); /* most of it: it is written anew without that */
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_UINT(tsdb_compaction_index(f.db), f.index);
    checkpoint_beside(&f);
    EXPECT_UINT(part_count(&f), 1);
    expire(&f, 12 * HOUR_MS);
    checkpoint_beside(&f);
    EXPECT_UINT(part_count(&f), 0);
    EXPECT_UINT(tsdb_compaction_index(f.db), 0);
    fixture_close(&f);
}

/* Else there would be a new part of each VGroup with every checkpoint, until no node could open
 * them all. */
TEST(merge, that_no_disk_has_room_for_holds_up_others_only_for_a_while)
{
    enum { CHECKPOINTS = 1200, PARTS_MAX = 560 };
    struct fixture f = with_merge();
    uint64_t room = merge_size(f.db->merge) - 1;
    size_t most = 0;
    for (int i = 0; i < CHECKPOINTS; i++) {
        char row[64];
        (void)snprintf(row, sizeof row, "%d 1 - - -", 100000 + i);
        EXPECT_OK(put(&f, "a", row));
        if (f.db->merge != NULL && merge_size(f.db->merge) <= room) {
            EXPECT_OK(checkpoint(&f, NULL));
        } else {
            checkpoint_beside(&f);
        }
        most = part_count(&f) > most ? part_count(&f) : most;
    }
    EXPECT(most < PARTS_MAX);
    fixture_close(&f);
}

/* A disk that was full for long has room again, and under full load a merge takes two checkpoints. */
TEST(merge, catches_up_with_many_parts_under_load)
{
    enum { MANY = 280, CHECKPOINTS = 600, PARTS_MAX = 200 };
    struct fixture f = fixture_open(false);
    for (int i = 0; i < MANY + CHECKPOINTS; i++) {
        for (int series = 0; series < 12; series++) {
            char tags[16];
            char row[64];
            (void)snprintf(tags, sizeof tags, "s%d", series);
            (void)snprintf(row, sizeof row, "%d 1 - - -", i);
            EXPECT_OK(put(&f, tags, row));
        }
        if (i < MANY || i % 2 == 0) {
            checkpoint_beside(&f);
        } else {
            EXPECT_OK(checkpoint(&f, NULL));
        }
    }
    EXPECT(part_count(&f) < PARTS_MAX);
    fixture_close(&f);
}

/* Else a full disk would stay so, or the merge would lose its file. */
TEST(merge, keeps_its_file_until_it_is_given_up)
{
    struct fixture f = with_merge();
    struct tsdb_compaction made;
    EXPECT_OK(tsdb_compaction_step(f.db, 1, &made, &f.err));
    EXPECT(!made.whole);
    EXPECT(made.rows_done > 0);
    uint64_t keep = f.index;
    EXPECT_OK(tsdb_clean(f.db, &keep, 1, &f.err));
    EXPECT_UINT(count_files(&f, "writing-"), 1);
    EXPECT_OK(tsdb_compaction_step(f.db, 0, &made, &f.err));
    EXPECT_UINT(made.rows_done, 0);
    EXPECT_UINT(count_files(&f, "writing-"), 0);
    merge_all(&f);
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_UINT(part_count(&f), 1);
    fixture_close(&f);
}

/* The checkpoint has new rows of its own, and needs none of the merge's parts. */
TEST(merge, that_meets_damage_stops_no_checkpoint_beside_it)
{
    struct fixture f = with_merge();
    const struct part_set *parts = f.db->versions.current->parts;
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        if (parts->counts[i] > 0) {
            char path[IO_PATH_MAX];
            char name[PART_NAME_SIZE];
            part_name(part_info(parts->items[i][3])->hash, name);
            REQUIRE_OK(io_join(path, "tsdb", name, &f.err));
            fake_disk_flip_bit(f.disk, path, PART_HEADER_SIZE + 40, 3);
        }
    }
    struct tsdb_compaction made;
    EXPECT_ERR(tsdb_compaction_step(f.db, UINT64_MAX, &made, &f.err), ERR_CORRUPT);
    EXPECT_CONTAINS(f.err.text, "merging parts: ");
    EXPECT(made.unreadable);
    EXPECT_OK(put(&f, "a", "5 5 - - -"));
    checkpoint_beside(&f);
    struct tsdb_checkpoint c = {0};
    EXPECT_OK(freeze(&f));
    EXPECT_ERR(tsdb_checkpoint_write(f.db, &c, &f.err), ERR_CORRUPT);
    EXPECT(c.unreadable);
    tsdb_checkpoint_spare(f.db); /* a node alone */
    EXPECT_OK(finish_frozen(&f, &c));
    EXPECT_UINT(part_count(&f), LIMIT_PARTS_PER_VGROUP + 1);
    fixture_close(&f);
}

static void name_newest(struct fixture *f, char name[PART_NAME_SIZE])
{
    const struct part_set *parts = f->db->versions.current->parts;
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        if (parts->counts[i] > 0) {
            part_name(part_info(parts->items[i][0])->hash, name);
        }
    }
}

static void freeze_with_lost(struct fixture *f, bool goes_on, const char *part)
{
    struct buf body = {0};
    wire_put_uint(&body, 1, goes_on ? 1 : 0);
    wire_put_str(&body, 2, "part-0123456789abcdef0123456789abcdef"); /* is none of ours */
    wire_put_str(&body, 2, part);
    EXPECT_OK(apply_body(f, COMMAND_CHECKPOINT, buf_bytes(&body)));
    EXPECT_OK(finish_frozen(f, NULL));
    buf_deinit(&body);
}

/* Where it would go on for ever, parts that are whole could not be merged either. */
TEST(merge, is_given_up_when_the_log_says_that_one_of_its_parts_is_lost)
{
    struct fixture f = with_merge();
    char lost[PART_NAME_SIZE] = "";
    name_newest(&f, lost);
    for (int i = 0; i < LIMIT_PARTS_PER_VGROUP; i++) {
        put_rows(&f, i, 0);
        freeze_with_lost(&f, true, lost);
        EXPECT((tsdb_compaction_index(f.db) != 0) == (i == LIMIT_PARTS_PER_VGROUP - 1));
    }
    merge_all(&f);
    freeze_with_lost(&f, false, lost); /* of newer ones alone */
    EXPECT_UINT(part_count(&f), LIMIT_PARTS_PER_VGROUP + 1);
    EXPECT_UINT(tsdb_compaction_index(f.db), 0);
    EXPECT_OK(put(&f, "a", "5 5 - - -"));
    EXPECT_OK(checkpoint(&f, NULL)); /* it was found */
    EXPECT_UINT(tsdb_compaction_index(f.db), f.index);
    fixture_close(&f);
}

TEST(merge, that_is_made_counts_whatever_was_lost_since)
{
    struct fixture f = with_merge();
    char lost[PART_NAME_SIZE] = "";
    name_newest(&f, lost);
    merge_all(&f);
    freeze_with_lost(&f, false, lost);
    EXPECT_UINT(part_count(&f), 1);
    fixture_close(&f);
}

/* The next checkpoint would rely on it, and wait for the room that the merge had not. */
TEST(merge, that_had_no_room_for_its_last_piece_is_not_whole)
{
    struct fixture f = with_merge();
    struct tsdb_compaction made;
    fake_disk_fail_next(f.disk, FAKE_DISK_SYNC, ERR_NO_SPACE);
    EXPECT_ERR(tsdb_compaction_step(f.db, UINT64_MAX, &made, &f.err), ERR_NO_SPACE);
    EXPECT(!made.whole);
    merge_all(&f);
    fixture_close(&f);
}

/* What nobody needs is removed meanwhile: that may be the room. */
TEST(merge, keeps_its_part_while_the_checkpoint_waits_for_room)
{
    struct fixture f = with_merge();
    uint64_t keep = f.index;
    EXPECT_OK(put(&f, "a", "5 5 - - -"));
    struct hash128 hash = state_hash(&f);
    EXPECT_OK(freeze(&f));
    struct tsdb_checkpoint c = {0};
    fake_disk_fail(f.disk, (struct fake_disk_fault){.call = FAKE_DISK_WRITE,
                                                    .path = "checkpoint-",
                                                    .nth = 1,
                                                    .code = ERR_NO_SPACE});
    EXPECT_ERR(tsdb_checkpoint_write(f.db, &c, &f.err), ERR_NO_SPACE);
    EXPECT_OK(tsdb_clean(f.db, &keep, 1, &f.err));
    EXPECT_OK(finish_frozen(&f, &c));
    EXPECT_UINT(part_count(&f), 2);
    reopen(&f);
    EXPECT_SAME_HASH(state_hash(&f), hash);
    fixture_close(&f);
}
