/* SPDX-License-Identifier: Apache-2.0 */
#include "wal/wal_copies.h"

#include "wal/test/wal_fixture.h"
#include "wal/wal_identifier.h"
#include "wal/wal_record.h"

enum { COPY_SIZE = 200 };

static struct fixture f;

static void hit_header(uint64_t record)
{
    fake_disk_flip_bit(f.disk, fixture_segment(1), fixture_offset(record, COPY_SIZE) + 33, 0);
}

static void hit_payload(uint64_t record)
{
    fake_disk_flip_bit(f.disk, fixture_segment(1),
                       fixture_offset(record, COPY_SIZE) + WAL_RECORD_HEADER_SIZE, 0);
}

static void write_two_terms(void)
{
    fixture_init(&f, WAL_RAFT);
    REQUIRE_OK(fixture_open(&f));
    fixture_fill(&f, 1, 2, 1, COPY_SIZE);
    fixture_fill(&f, 3, 7, 2, COPY_SIZE);
    REQUIRE_OK(wal_close(f.wal, &f.err));
}

/* Entry 5 loses its header and its identifier, and 6 its header. So 1 to 5 are unknown. */
static void open_with_a_lost_record(void)
{
    write_two_terms();
    hit_payload(1);
    hit_header(4);
    hit_header(5);
    fake_disk_flip_bit(f.disk, fixture_segment(1),
                       WAL_SEGMENT_HEADER_SIZE + 4 * WAL_IDENTIFIER_SIZE, 0);
    REQUIRE_OK(fixture_open(&f));
    REQUIRE(wal_hole_at(f.wal, 3) != NULL && wal_hole_at(f.wal, 3)->unknown);
}

static bool reads_copy(uint64_t index, uint64_t term)
{
    struct wal_entry entry;
    return wal_copies_read(f.wal, index, term, &f.storage, &entry) && entry.index == index &&
           entry.term == term && entry.vgroups == index &&
           bytes_equal(entry.payload, fixture_payload(&f, index, term, COPY_SIZE));
}

TEST(wal_copies, an_intact_record_before_a_loss_is_read_by_its_index_and_term)
{
    open_with_a_lost_record();
    EXPECT(reads_copy(1, 1));
    EXPECT(reads_copy(3, 2));
    EXPECT(!reads_copy(3, 1));
    EXPECT(!reads_copy(5, 2));
    EXPECT(!fixture_reads(&f, 3, 2, COPY_SIZE)); /* the log still does not count it */
    fixture_deinit(&f);
}

TEST(wal_copies, a_header_states_the_term_before_it_even_without_its_payload)
{
    open_with_a_lost_record();
    EXPECT(!reads_copy(2, 1));
    EXPECT_UINT(wal_copies_before(wal_copies(f.wal), 2, 1), 1);
    EXPECT_UINT(wal_copies_before(wal_copies(f.wal), 3, 2), 1);
    EXPECT_UINT(wal_copies_before(wal_copies(f.wal), 4, 2), 2);
    EXPECT_UINT(wal_copies_before(wal_copies(f.wal), 4, 3), 0);
    fixture_deinit(&f);
}

TEST(wal_copies, a_copy_that_has_gone_bad_is_no_longer_offered)
{
    open_with_a_lost_record();
    hit_payload(2);
    EXPECT(wal_copies_find(wal_copies(f.wal), 3, 2) != NULL);
    EXPECT(!reads_copy(3, 2));
    EXPECT(wal_copies_find(wal_copies(f.wal), 3, 2) == NULL);
    fixture_deinit(&f);
}

TEST(wal_copies, a_repaired_entry_that_a_later_loss_puts_in_doubt_is_read_from_its_side_file)
{
    open_with_a_lost_record();
    const struct wal_entry entry = fixture_entry(&f, 5, 2, COPY_SIZE);
    REQUIRE_OK(wal_repair(f.wal, &entry, 1, &f.err));
    uint64_t end = wal_lsn_end(f.wal) % FIXTURE_SEGMENT_SIZE;
    fixture_fill(&f, 8, 8, 2, COPY_SIZE);
    REQUIRE_OK(wal_close(f.wal, &f.err));
    fake_disk_zero(f.disk, fixture_segment(1), end, FIXTURE_SEGMENT_SIZE - end);
    fake_disk_zero(f.disk, fixture_segment(1), WAL_SEGMENT_HEADER_SIZE, WAL_IDENTIFIER_PAGE_SIZE);
    REQUIRE_OK(fixture_open(&f));
    REQUIRE(wal_hole_at(f.wal, 5) != NULL);
    EXPECT(reads_copy(5, 2));
    fixture_deinit(&f);
}

TEST(wal_copies, a_log_that_has_lost_no_identity_collects_none)
{
    write_two_terms();
    hit_payload(1);
    REQUIRE_OK(fixture_open(&f));
    EXPECT(wal_hole_at(f.wal, 2) != NULL);
    EXPECT_UINT(wal_copies(f.wal)->count, 0);
    fixture_deinit(&f);
}
