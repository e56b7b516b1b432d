/* SPDX-License-Identifier: Apache-2.0 */
#include "wal/test/replay_lab.h"

/* What the replay knows of a header that was lost there. */
static const struct wal_lost *lost_at(uint64_t lsn)
{
    return wal_lost_find(lab.replay.lost, lab.replay.lost_count, lsn);
}

/* --- without loss --- */

TEST(wal_replay, consecutive_entries_are_held)
{
    begin();
    entries(1, 3, 1, 0);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "W1 W1 W1");
    EXPECT(!lab.replay.pending);
    EXPECT_UINT(lab.replay.records_whole, 3);
    EXPECT_UINT(lab.replay.sequence, 3);
    end();
}

TEST(wal_replay, a_lower_index_replaces_and_takes_what_follows)
{
    begin();
    entries(1, 5, 1, 0);
    entry(WHOLE, 3, 2, 1);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "W1 W1 W2");
    end();
}

TEST(wal_replay, a_drop_takes_away_without_a_successor)
{
    begin();
    entries(1, 5, 1, 0);
    drop(WHOLE, 2, 1);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "W1");
    EXPECT(!lab.replay.pending);
    end();
}

TEST(wal_replay, a_record_at_the_cut_still_replaces)
{
    begin_with(&(struct wal_extent){.segment_first = 1, .segment_last = 1, .index_cut = 2});
    entries(2, 5, 1, 1);
    entry(WHOLE, 2, 2, 1);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "");
    EXPECT_UINT(lab.table.last, 2);
    end();
}

TEST(wal_replay, the_highest_commit_stated_is_kept)
{
    begin();
    lab.commit = 1;
    entries(1, 2, 1, 0);
    lab.commit = 2;
    entry(WHOLE, 3, 1, 1);
    wal_replay_end(&lab.replay);
    EXPECT_UINT(lab.replay.commit, 2);
    end();
}

/* --- lost entries --- */

TEST(wal_replay, a_bad_payload_is_a_hole_of_its_term)
{
    begin();
    entries(1, 1, 1, 0);
    entry(BAD_PAYLOAD, 2, 1, 1);
    entry(WHOLE, 3, 1, 1);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "W1 D1 W1");
    EXPECT_UINT(lab.replay.records_damaged, 1);
    end();
}

TEST(wal_replay, an_identifier_gives_the_same_hole)
{
    begin();
    entries(1, 1, 1, 0);
    entry(BY_IDENTIFIER, 2, 1, 1);
    entry(WHOLE, 3, 1, 1);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "W1 D1 W1");
    EXPECT(!lab.replay.pending);
    end();
}

TEST(wal_replay, the_next_header_gives_a_lost_entry_its_term)
{
    begin();
    lab.commit = 1;
    entries(1, 2, 1, 0);
    entry(LOST, 3, 2, 1);
    entry(WHOLE, 4, 2, 2);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "W1 W1 D2 W2"); /* one record is missing, and one index */
    EXPECT_UINT(lab.replay.records_unknown, 1);
    EXPECT(!lab.replay.pending);
    end();
}

TEST(wal_replay, more_records_lost_than_indexes_missing_may_have_replaced)
{
    begin();
    lab.commit = 1;
    entries(1, 3, 1, 0);
    entry(LOST, 3, 2, 1);
    entry(WHOLE, 4, 2, 2);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "W1 U? D2 W2");
    end();
}

TEST(wal_replay, a_term_learned_later_makes_no_neighbour_unknown)
{
    begin();
    lab.commit = 1;
    entries(1, 3, 1, 0);
    entry(LOST, 4, 1, 1);
    entry(WHOLE, 5, 2, 0);
    entry(WHOLE, 5, 3, 1);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "W1 W1 W1 D1 W3");
    end();
}

TEST(wal_replay, what_was_committed_before_a_loss_can_not_have_been_replaced)
{
    begin();
    lab.commit = 2;
    entries(1, 2, 1, 0);
    entry(LOST, 3, 2, 1);
    entry(WHOLE, 4, 2, 2);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "W1 W1 D2 W2");
    end();
}

TEST(wal_replay, a_header_that_agrees_below_says_that_nothing_is_lost)
{
    begin();
    entries(1, 3, 1, 0);
    give(LOST, slot(WAL_RECORD_MARK, 3, 1, 0));
    entry(WHOLE, 4, 1, 1);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "W1 W1 W1 W1");
    EXPECT(!lab.replay.pending);
    end();
}

/* safety-rules.md A5: 1:1, then 1:2 replaces it, then 2:3; the second is lost. */
TEST(wal_replay, an_older_entry_does_not_pass_for_a_lost_replacement)
{
    begin();
    entry(WHOLE, 1, 1, 0);
    entry(LOST, 1, 2, 0);
    entry(WHOLE, 2, 3, 2);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "D2 W3");
    end();
}

TEST(wal_replay, the_same_holds_when_only_the_numbers_show_a_loss)
{
    begin();
    entry(WHOLE, 1, 1, 0);
    entry(VANISHED, 1, 2, 0);
    lab.commit = 1;
    entry(WHOLE, 2, 3, 2);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "D2 W3");
    end();
}

TEST(wal_replay, an_unknown_end_makes_all_above_the_commit_unknown)
{
    begin();
    lab.commit = 2;
    entries(1, 4, 1, 0);
    entry(LOST, 5, 1, 1);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "W1 W1 U? U?");
    EXPECT(lab.replay.pending);
    EXPECT_UINT(lab.replay.commit_pending, 2);
    end();
}

TEST(wal_replay, a_mark_behind_a_loss_says_what_was_held)
{
    begin();
    lab.commit = 2;
    entries(1, 4, 1, 0);
    entry(LOST, 5, 1, 1);
    mark(5, 1);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "W1 W1 W1 W1 D1");
    EXPECT(!lab.replay.pending);
    end();
}

TEST(wal_replay, a_mark_shows_that_a_lost_record_was_a_drop)
{
    begin();
    lab.commit = 2;
    entries(1, 5, 1, 0);
    drop(LOST, 4, 1);
    mark(3, 1);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "W1 W1 W1");
    EXPECT(!lab.replay.pending);
    end();
}

TEST(wal_replay, a_drop_by_its_identifier_drops)
{
    begin();
    entries(1, 5, 1, 0);
    drop(BY_IDENTIFIER, 4, 1);
    entry(WHOLE, 4, 2, 1);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "W1 W1 W1 W2");
    end();
}

TEST(wal_replay, a_drop_behind_a_loss_ends_it)
{
    begin();
    lab.commit = 1;
    entries(1, 5, 1, 0);
    entry(LOST, 6, 1, 1);
    drop(WHOLE, 4, 1);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "W1 W1 W1");
    EXPECT(!lab.replay.pending);
    end();
}

TEST(wal_replay, a_header_that_does_not_know_what_is_below_leaves_it_unknown)
{
    begin();
    lab.commit = 1;
    entries(1, 3, 1, 0);
    entry(LOST, 4, 1, 1);
    entry(WHOLE, 5, 2, 0);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "W1 W1 W1 U? W2");
    end();
}

TEST(wal_replay, a_lost_first_record_leaves_only_what_is_stated)
{
    begin();
    entry(LOST, 1, 1, 0);
    entry(WHOLE, 2, 1, 1);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "D1 W1");
    end();
}

TEST(wal_replay, an_index_that_no_log_of_this_size_can_hold_is_lost)
{
    begin();
    entries(1, 2, 1, 0);
    entry(WHOLE, UINT64_MAX / 2, 1, 1);
    wal_replay_end(&lab.replay);
    EXPECT_UINT(lab.replay.records_unknown, 1);
    EXPECT(lab.replay.pending);
    EXPECT_UINT(lab.table.count, 2);
    end();
}

/* No writer frames a MARK or a DROP: such a header says nothing that can be used. */
TEST(wal_replay, a_mark_or_drop_in_a_frame_is_lost)
{
    static const enum wal_record_type types[] = {WAL_RECORD_MARK, WAL_RECORD_DROP};
    for (size_t i = 0; i < 2; i++) {
        for (enum found how = WHOLE; how <= BY_IDENTIFIER; how++) {
            begin();
            entries(1, 3, 1, 0);
            struct wal_found found = slot(types[i], 2, 1, 1);
            found.record.frame = 2;
            give(how, found);
            test_context("%s %d", wal_record_type_name(types[i]), (int)how);
            EXPECT_UINT(lab.replay.records_unknown, 1);
            EXPECT(!lab.replay.frame.open);
            entry(WHOLE, 4, 1, 1);
            wal_replay_end(&lab.replay);
            EXPECT_STR(content(), "W1 W1 W1 W1");
            end();
        }
    }
}

TEST(wal_replay, indexes_near_the_top_of_their_range_do_not_wrap)
{
    static const uint64_t tops[] = {UINT64_MAX - 2, UINT64_MAX - 1, UINT64_MAX};
    for (size_t i = 0; i < 3; i++) {
        /* As wal_inspect() makes it of a first record that can't be. */
        const uint64_t cut = UINT64_MAX - 10;
        begin_with(&(struct wal_extent){.segment_first = 1, .segment_last = 3, .index_cut = cut});
        entry(WHOLE, cut + 1, 1, 1);
        mark(tops[i], 1);
        entry(WHOLE, tops[i], 1, 1);
        wal_replay_end(&lab.replay);
        test_context("UINT64_MAX - %u", (unsigned)(UINT64_MAX - tops[i]));
        EXPECT_UINT(lab.table.last, i == 0 ? UINT64_MAX - 2 : cut + 1);
        EXPECT_UINT(lab.replay.records_unknown, i == 0 ? 0 : 2);
        end();
    }
}

/* --- frames --- */

TEST(wal_replay, a_frame_counts_with_its_end)
{
    begin();
    entries(1, 5, 1, 0);
    begin_record(WHOLE, 3, 2, 1);
    entries(3, 4, 2, 1);
    EXPECT_STR(content(), "W1 W1 W1 W1 W1");
    end_record(WHOLE, 4, 2, 3);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "W1 W1 W2 W2");
    end();
}

TEST(wal_replay, a_frame_without_end_is_void)
{
    begin();
    entries(1, 5, 1, 0);
    begin_record(WHOLE, 3, 2, 1);
    entries(3, 4, 2, 1);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "W1 W1 W1 W1 W1");
    end();
}

TEST(wal_replay, a_record_outside_voids_an_open_frame)
{
    begin();
    entries(1, 3, 1, 0);
    begin_record(WHOLE, 2, 2, 1);
    entries(2, 3, 2, 1);
    lab.frame = 0; /* the process crashed here */
    entry(WHOLE, 4, 1, 1);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "W1 W1 W1 W1");
    end();
}

TEST(wal_replay, a_frame_whose_begin_was_cut_counts)
{
    begin_with(&(struct wal_extent){.segment_first = 2, .segment_last = 3, .index_cut = 2});
    lab.sequence = 40;
    lab.frame = 38;
    entries(4, 5, 2, 2);
    end_record(WHOLE, 5, 2, 4);
    entry(WHOLE, 6, 2, 2);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "D2 W2 W2 W2"); /* 3 was in a segment that is gone: stated by 4 */
    end();
}

TEST(wal_replay, a_lost_member_is_a_hole_of_the_term_that_the_next_states)
{
    begin();
    entries(1, 5, 1, 0);
    begin_record(WHOLE, 2, 2, 1);
    entry(WHOLE, 2, 2, 1);
    entry(LOST, 3, 2, 2);
    entry(WHOLE, 4, 2, 2);
    end_record(WHOLE, 4, 2, 2);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "W1 W2 D2 W2");
    EXPECT(!lab.replay.pending);
    end();
}

TEST(wal_replay, a_frame_that_lost_its_begin_is_told_by_its_end)
{
    begin();
    entries(1, 5, 1, 0);
    begin_record(LOST, 2, 2, 1);
    entry(WHOLE, 2, 2, 1);
    entry(WHOLE, 3, 2, 2);
    end_record(WHOLE, 3, 2, 2);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "W1 W2 W2");
    end();
}

TEST(wal_replay, a_frame_that_lost_everything_but_its_end)
{
    begin();
    lab.commit = 1;
    entries(1, 5, 1, 0);
    begin_record(LOST, 2, 2, 1);
    entry(VANISHED, 2, 2, 1);
    entry(VANISHED, 3, 2, 2);
    end_record(WHOLE, 3, 2, 2);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "W1 U? D2");
    EXPECT(!lab.replay.pending);
    end();
}

TEST(wal_replay, a_lost_end_leaves_an_unknown_end)
{
    begin();
    lab.commit = 1;
    entries(1, 3, 1, 0);
    begin_record(WHOLE, 2, 2, 1);
    entries(2, 4, 2, 1);
    end_record(LOST, 4, 2, 2);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "W1 U? U?");
    EXPECT(lab.replay.pending);
    end();
}

TEST(wal_replay, a_lost_end_is_told_by_the_next_header)
{
    begin();
    lab.commit = 1;
    entries(1, 3, 1, 0);
    begin_record(WHOLE, 2, 2, 1);
    entries(2, 4, 2, 1);
    end_record(LOST, 4, 2, 2);
    entry(WHOLE, 5, 2, 2);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "W1 U? U? D2 W2");
    end();
}

TEST(wal_replay, an_end_by_identifier_closes_a_frame_that_lost_nothing)
{
    begin();
    entries(1, 5, 1, 0);
    begin_record(WHOLE, 3, 2, 1);
    entries(3, 4, 2, 1);
    end_record(BY_IDENTIFIER, 4, 2, 3);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "W1 W1 W2 W2");
    end();
}

TEST(wal_replay, an_end_by_identifier_behind_a_loss_proves_only_itself)
{
    begin();
    lab.commit = 2;
    entries(1, 5, 1, 0);
    begin_record(WHOLE, 3, 2, 1);
    entry(WHOLE, 3, 2, 1);
    entry(LOST, 4, 2, 2);
    end_record(BY_IDENTIFIER, 4, 2, 3);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "W1 W1 U? D2");
    end();
}

TEST(wal_replay, a_member_by_identifier_takes_effect_with_its_end)
{
    begin();
    entries(1, 5, 1, 0);
    begin_record(WHOLE, 3, 2, 1);
    entry(BY_IDENTIFIER, 3, 2, 1);
    entry(WHOLE, 4, 2, 2);
    EXPECT_STR(content(), "W1 W1 W1 W1 W1");
    end_record(WHOLE, 4, 2, 3);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "W1 W1 D2 W2");
    end();
}

TEST(wal_replay, a_member_by_identifier_of_a_void_frame_has_no_effect)
{
    begin();
    entries(1, 5, 1, 0);
    begin_record(WHOLE, 3, 2, 1);
    entry(BY_IDENTIFIER, 3, 2, 1);
    lab.frame = 0;
    entry(WHOLE, 6, 1, 1);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "W1 W1 W1 W1 W1 W1");
    end();
}

TEST(wal_replay, a_member_of_a_void_frame_does_not_get_into_the_next)
{
    begin();
    lab.commit = 2;
    entries(1, 5, 1, 0);
    begin_record(WHOLE, 3, 2, 1);
    entry(BY_IDENTIFIER, 3, 2, 1);
    begin_record(LOST, 3, 4, 1);
    entry(WHOLE, 3, 4, 1);
    end_record(WHOLE, 3, 4, 3);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "W1 W1 W4");
    end();
}

/* --- extents --- */

TEST(wal_replay, the_extent_agrees_with_a_whole_log)
{
    begin_with(&two_segments);
    entries(1, 4, 1, 0);
    enter_segment(2);
    entry(WHOLE, 5, 1, 1);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "W1 W1 W1 W1 W1");
    end();
}

TEST(wal_replay, records_that_vanished_before_an_empty_last_segment_are_missed)
{
    begin_with(&two_segments);
    entries(1, 2, 1, 0);
    wal_replay_end(&lab.replay);
    EXPECT(lab.replay.pending);
    EXPECT_STR(content(), "U? U?");
    end();
}

TEST(wal_replay, a_mark_that_vanished_there_is_not)
{
    struct wal_extent extent = two_segments;
    extent.sequence_last = 5;
    begin_with(&extent);
    entries(1, 4, 1, 0);
    wal_replay_end(&lab.replay);
    EXPECT(!lab.replay.pending);
    EXPECT_STR(content(), "W1 W1 W1 W1");
    end();
}

/* Entries 2 .. 4 of term 2 were in a segment that reads as zeros. What is left of 5 has no number
 * and says nothing of 4. */
TEST(wal_replay, a_segment_that_vanished_before_a_lost_header_is_missed)
{
    begin();
    entries(1, 3, 1, 0);
    for (uint64_t i = 2; i <= 4; i++) {
        entry(VANISHED, i, 2, i == 2 ? 1 : 2);
    }
    enter_segment(3);
    entry(BY_IDENTIFIER, 5, 2, 2);
    entry(BY_IDENTIFIER, 6, 2, 2);
    EXPECT(lost_at(lab.lsn) == NULL); /* its number is not known */
    entry(WHOLE, 7, 2, 2);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "U? U? U? U? D2 D2 W2");
    end();
}

TEST(wal_replay, a_first_segment_that_vanished_before_a_lost_header_is_missed)
{
    begin();
    entry(VANISHED, 1, 1, 0);
    enter_segment(2);
    begin_record(BY_IDENTIFIER, 1, 1, 0); /* and no END */
    wal_replay_end(&lab.replay);
    EXPECT(lab.replay.pending);
    end();
}

TEST(wal_replay, a_log_that_begins_with_a_void_frame_lost_nothing)
{
    begin();
    begin_record(WHOLE, 1, 1, 0);
    wal_replay_end(&lab.replay);
    EXPECT(!lab.replay.pending);
    end();
}

/* Repair begins the next segment where its side files are full. */
TEST(wal_replay, a_segment_without_records_is_no_loss)
{
    begin();
    entries(1, 2, 1, 0);
    enter_segment(3);
    entry(WHOLE, 3, 1, 1);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "W1 W1 W1");
    EXPECT(!lab.replay.pending);
    end();
}

/* Only the record that ends the log there tells of entries 2 and 3. */
TEST(wal_replay, what_a_drop_leaves_was_held)
{
    begin();
    entries(1, 1, 1, 0);
    drop(WHOLE, 4, 0);
    wal_replay_end(&lab.replay);
    EXPECT_STR(content(), "W1 U? U?");
    end();
}

/* --- headers that can be written again --- */

TEST(wal_replay, a_header_known_by_identifier_and_neighbours_can_be_rewritten)
{
    begin();
    lab.commit = 1;
    entries(1, 2, 5, 0);
    entry(BY_IDENTIFIER, 3, 5, 5);
    uint64_t lsn = lab.lsn;
    entry(WHOLE, 4, 5, 5);
    wal_replay_end(&lab.replay);
    const struct wal_lost *lost = lost_at(lsn);
    REQUIRE(lost != NULL);
    EXPECT_UINT(lost->sequence, 3);
    EXPECT_UINT(lost->before, 5);
    EXPECT_UINT(lost->commit, 1);
    EXPECT(lost_at(lsn + 8) == NULL);
    end();
}

TEST(wal_replay, a_header_behind_a_loss_or_in_a_frame_can_not)
{
    begin();
    entries(1, 2, 1, 0);
    entry(LOST, 3, 1, 1);
    entry(BY_IDENTIFIER, 4, 1, 1);
    EXPECT(lost_at(lab.lsn) == NULL);
    entry(WHOLE, 5, 1, 1);
    begin_record(WHOLE, 4, 2, 1);
    entry(BY_IDENTIFIER, 4, 2, 1);
    EXPECT(lost_at(lab.lsn) == NULL);
    wal_replay_end(&lab.replay);
    end();
}

TEST(wal_replay, a_header_behind_records_that_vanished_can_not)
{
    begin_with(&two_segments);
    entries(1, 2, 1, 0);
    entry(VANISHED, 3, 1, 1);
    entry(VANISHED, 4, 1, 1);
    enter_segment(2);
    entry(BY_IDENTIFIER, 5, 1, 1);
    entry(BY_IDENTIFIER, 6, 1, 1);
    EXPECT(lost_at(lab.lsn) == NULL); /* its number is not known */
    wal_replay_end(&lab.replay);
    end();
}
