/* SPDX-License-Identifier: Apache-2.0 */
/* What disks and file systems may do to a log, case by case: DF7, DF8, DF9, DF11 and DF14 of
 * docs/internals/safety-tests.md. */
#include "base/check.h"
#include "base/crc32c.h"
#include "wal/test/wal_fixture.h"
#include "wal/wal_record.h"

enum { SECTOR = FAKE_DISK_SECTOR_SIZE, SIZE = 400, LONG = 4000, HELD = 3 };
enum { SHIFTS = TEST_SANITIZED ? 7 : 1 }; /* one of so many places in a sector is tried */

static struct fixture f;

static void open_new(void)
{
    fixture_init(&f, WAL_RAFT);
    REQUIRE_OK(fixture_open(&f));
}

/* Each sector that was written since the last sync is kept if its bit is set. */
static void fail_power_keeping(uint64_t bits)
{
    uint64_t count = fake_disk_pending(f.disk);
    REQUIRE(count <= 64);
    bool keep[64];
    for (uint64_t i = 0; i < count; i++) {
        keep[i] = (bits >> i & 1U) != 0;
    }
    fake_disk_power_fail_keep(f.disk, keep, fake_disk_pending_names(f.disk));
    fixture_abandon(&f);
}

static size_t count_holes(void)
{
    size_t count = 0;
    (void)wal_holes(f.wal, &count);
    return count;
}

/* --- DF7: 512 bytes are written wholly or not at all, and no more than that --- */

/* HELD synced entries, then one that is not and begins 'shift' bytes into a sector. */
static void write_shifted(uint64_t shift)
{
    open_new();
    fixture_fill(&f, 1, HELD - 1, 1, SIZE);
    uint64_t end = fixture_offset(HELD - 1, SIZE) + wal_record_span(SIZE);
    fixture_fill(&f, HELD, HELD, 1, SIZE + (SECTOR + shift - end % SECTOR) % SECTOR);
    REQUIRE_UINT(wal_lsn_end(f.wal) % SECTOR, shift);
    REQUIRE_OK(fixture_append(&f, HELD + 1, 1, LONG));
}

TEST(wal_faults, a_record_torn_at_any_sector_is_dropped_whichever_half_arrived)
{
    for (uint64_t shift = 0; shift < SECTOR; shift += SHIFTS * WAL_RECORD_ALIGNMENT) {
        uint64_t sectors = (shift + wal_record_span(LONG) + SECTOR - 1) / SECTOR;
        for (uint64_t cut = 1; cut < sectors; cut++) {
            uint64_t first = (UINT64_C(1) << cut) - 1;
            for (unsigned half = 0; half < 2; half++) {
                test_context("%u bytes into a sector, cut %u, half %u", (unsigned)shift,
                             (unsigned)cut, half);
                write_shifted(shift);
                REQUIRE_UINT(fake_disk_pending(f.disk), sectors);
                fail_power_keeping(half == 0 ? first : ~first);
                REQUIRE_OK(fixture_open(&f));
                EXPECT_UINT(wal_index_last(f.wal), HELD);
                EXPECT_UINT(f.report.records_torn, 1);
                EXPECT_UINT(count_holes(), 0);
                fixture_deinit(&f);
            }
        }
    }
}

/* A sector of other bytes is no tear: the entry may have been acknowledged. */
TEST(wal_faults, a_record_with_a_wrong_bit_in_any_sector_keeps_its_place)
{
    for (uint64_t at = WAL_RECORD_HEADER_SIZE; at < wal_record_span(LONG); at += SECTOR) {
        test_context("bit at %u", (unsigned)at);
        write_shifted(0);
        REQUIRE_OK(wal_sync(f.wal, &f.err));
        uint64_t record = wal_lsn_end(f.wal) % FIXTURE_SEGMENT_SIZE - wal_record_span(LONG);
        fail_power_keeping(0);
        fake_disk_flip_bit(f.disk, fixture_segment(1), record + at, 3);
        REQUIRE_OK(fixture_open(&f));
        EXPECT_UINT(wal_index_last(f.wal), HELD + 1);
        EXPECT(wal_hole_at(f.wal, HELD + 1) != NULL);
        EXPECT_UINT(f.report.records_torn, 0);
        fixture_deinit(&f);
    }
}

/* --- one wrong read is no damage --- */

/* Whichever read of the byte it is: the disk has all of the log. */
static void open_misreading(uint64_t at)
{
    uint64_t seen = 0;
    for (uint64_t nth = 1; seen == nth - 1; nth++) {
        test_context("read %u of the byte at %u", (unsigned)nth, (unsigned)at);
        fake_disk_misread(f.disk, fixture_segment(1), at, nth);
        REQUIRE_OK(fixture_kill_and_open(&f));
        EXPECT_UINT(wal_index_last(f.wal), HELD);
        EXPECT_UINT(f.report.records_torn, 0);
        EXPECT_UINT(count_holes(), 0);
        EXPECT(!wal_end_unknown(f.wal));
        seen = fake_disk_faults_seen(f.disk);
    }
    EXPECT(seen > 0);
}

TEST(wal_faults, a_wrong_bit_that_only_one_read_shows_costs_no_record)
{
    for (int role = WAL_RAFT; role <= WAL_LOCAL; role++) {
        for (uint64_t n = 0; n < HELD; n++) {
            for (uint64_t in = 0; in < wal_record_span(SIZE); in += 59) {
                fixture_init(&f, (enum wal_role)role);
                REQUIRE_OK(fixture_open(&f));
                fixture_fill(&f, 1, HELD, 1, SIZE);
                open_misreading(fixture_offset(n, SIZE) + in);
                fixture_deinit(&f);
            }
        }
    }
}

TEST(wal_faults, an_entry_that_is_read_wrongly_once_is_read_again)
{
    open_new();
    fixture_fill(&f, 1, HELD, 1, SIZE);
    uint64_t at = fixture_offset(HELD - 1, SIZE) + WAL_RECORD_HEADER_SIZE;
    fake_disk_misread(f.disk, fixture_segment(1), at, 1);
    EXPECT(fixture_reads(&f, HELD, 1, SIZE));
    EXPECT_UINT(fake_disk_faults_seen(f.disk), 1);
    fake_disk_misread(f.disk, fixture_segment(1), at, 1);
    size_t scanned = 0;
    unsigned found = 0;
    EXPECT_OK(wal_scrub(f.wal, SIZE_MAX, &scanned, &found, &f.err));
    EXPECT_UINT(fake_disk_faults_seen(f.disk), 2);
    EXPECT_UINT(found, 0);
    EXPECT_UINT(count_holes(), 0);
    fixture_deinit(&f);
}

/* --- DF8: what a recycled file held before never counts --- */

/* One more entry, synced, which says that all before it is committed. */
static void add_committed(uint64_t index, uint64_t term)
{
    struct wal_entry entry = fixture_entry(&f, index, term, SIZE);
    REQUIRE_OK(wal_append(f.wal, &entry, 1, index - 1, &f.err));
    REQUIRE_OK(wal_sync(f.wal, &f.err));
}

/* The zeros that a disk said it had written are not there: behind the end of the
 * log stand whole records of its past, the next one exactly where one would go. */
TEST(wal_faults, old_records_behind_the_end_of_a_recycled_segment_never_count)
{
    enum { OLD = 1, NEW = 2, RECORDS = 5 };
    static uint8_t old[FIXTURE_SEGMENT_SIZE];
    open_new();
    uint64_t index = 1;
    for (; f.extent.segment_last < 3; index++) {
        add_committed(index, OLD);
    }
    (void)fake_disk_peek(f.disk, fixture_segment(1), 0, old, sizeof old);
    REQUIRE_OK(wal_cut(f.wal, index - 2, OLD, &f.err));
    REQUIRE(!fake_disk_has(f.disk, fixture_segment(1)));
    uint64_t end = fixture_offset(RECORDS, SIZE);
    while (f.extent.segment_last < 4 || wal_lsn_end(f.wal) % FIXTURE_SEGMENT_SIZE != end) {
        add_committed(index++, NEW);
    }
    fail_power_keeping(0);
    fake_disk_overwrite(f.disk, fixture_segment(4), end, bytes_of(old + end, sizeof old - end));
    REQUIRE_OK(fixture_open(&f));
    EXPECT_UINT(wal_index_last(f.wal), index - 1);
    EXPECT(fixture_reads(&f, index - 2, NEW, SIZE));
    EXPECT_UINT(count_holes(), 1);  /* more may have been written, so the last one is doubted: */
    EXPECT(wal_end_unknown(f.wal)); /* peers are asked */
    fixture_deinit(&f);
}

/* --- DF9: what replaces a conflicting end is durable before it is acknowledged --- */

enum { KEPT = 3, LOST = 6 }; /* entries 4 to 6 of term 1 make way for those of term 2 */

static bool holds(uint64_t last, uint64_t new_from)
{
    bool good = wal_index_last(f.wal) == last && count_holes() == 0;
    for (uint64_t i = 1; good && i <= last; i++) {
        good = fixture_reads(&f, i, i < new_from ? 1 : 2, i < new_from ? SIZE : SIZE * 3);
    }
    return good;
}

TEST(wal_faults, a_crash_between_two_ends_leaves_one_of_them)
{
    uint64_t sectors = 1;
    unsigned old_ends = 0;
    unsigned new_ends = 0;
    for (uint64_t bits = 0; bits < UINT64_C(1) << sectors; bits++) {
        test_context("sectors kept: %x", (unsigned)bits);
        open_new();
        fixture_fill(&f, 1, LOST, 1, SIZE);
        REQUIRE_OK(fixture_append(&f, KEPT + 1, 2, SIZE * 3));
        sectors = fake_disk_pending(f.disk);
        REQUIRE(sectors < 10);
        fail_power_keeping(bits);
        REQUIRE_OK(fixture_open(&f));
        bool old_end = holds(LOST, LOST + 1);
        bool new_end = holds(KEPT + 1, KEPT + 1);
        EXPECT(old_end || new_end);
        old_ends += old_end;
        new_ends += new_end;
        fixture_deinit(&f);
    }
    EXPECT(old_ends > 0);
    EXPECT(new_ends > 0);
}

TEST(wal_faults, an_end_that_was_replaced_and_synced_never_comes_back)
{
    uint64_t sectors = 1;
    for (uint64_t bits = 0; bits < UINT64_C(1) << sectors; bits++) {
        test_context("sectors kept: %x", (unsigned)bits);
        open_new();
        fixture_fill(&f, 1, LOST, 1, SIZE);
        fixture_fill(&f, KEPT + 1, KEPT + 1, 2, SIZE * 3);
        REQUIRE_OK(fixture_append(&f, KEPT + 2, 2, SIZE * 3));
        sectors = fake_disk_pending(f.disk);
        REQUIRE(sectors < 10);
        fail_power_keeping(bits);
        REQUIRE_OK(fixture_open(&f));
        EXPECT(holds(KEPT + 1, KEPT + 1) || holds(KEPT + 2, KEPT + 1));
        fixture_deinit(&f);
    }
}

/* --- DF11: no length of the disk is believed before it is bounded --- */

enum { MEMORY_MAX = 16 * 1000 * 1000, RECORDS = 20 };

static void open_and_read_all(void)
{
    mem_set_limit(mem_in_use() + MEMORY_MAX);
    if (fixture_open(&f) == ERR_OK) {
        for (uint64_t i = 1; i <= RECORDS; i++) {
            (void)fixture_reads(&f, i, 1, SIZE);
        }
    }
    fixture_abandon(&f);
    mem_set_limit(SIZE_MAX);
}

/* Each four of 'size' bytes at 'at' are 2^31 - 1 once; 'seal' makes the checksum
 * right again, so that the number is believed as far as it ever is. */
static void plant_lengths(const struct fake_disk_image *image, uint64_t at, size_t size,
                          void (*seal)(uint8_t *bytes))
{
    static uint8_t bytes[WAL_SEGMENT_HEADER_SIZE];
    const struct wal_extent extent = f.extent;
    for (size_t field = 0; field + 4 <= size; field += 4) {
        test_context("2^31 - 1 at %u + %u", (unsigned)at, (unsigned)field);
        fake_disk_restore(f.disk, image);
        f.extent = extent;
        (void)fake_disk_peek(f.disk, fixture_segment(1), at, bytes, sizeof bytes);
        bytes_put_u32(bytes + field, INT32_MAX);
        seal(bytes);
        fake_disk_overwrite(f.disk, fixture_segment(1), at, bytes_of(bytes, sizeof bytes));
        open_and_read_all();
    }
}

static void seal_record(uint8_t *bytes)
{
    bytes_put_u32(bytes, crc32c(0, bytes + 4, WAL_RECORD_HEADER_SIZE - 4));
}

static void seal_segment(uint8_t *bytes)
{
    bytes_put_u32(bytes + WAL_SEGMENT_HEADER_SIZE - 4,
                  crc32c(0, bytes, WAL_SEGMENT_HEADER_SIZE - 4));
}

/* The first identifier of a page. The records that they name have lost their headers. */
static void seal_identifier(uint8_t *bytes)
{
    uint32_t seed = wal_identifier_seed(1, wal_log_key(f.options.directory_id, f.options.role));
    bytes_put_u32(bytes + WAL_IDENTIFIER_SIZE - 4, crc32c(seed, bytes, WAL_IDENTIFIER_SIZE - 4));
}

TEST(wal_faults, a_length_of_two_gigabytes_takes_no_memory)
{
    for (int role = WAL_RAFT; role <= WAL_LOCAL; role++) {
        fixture_init(&f, (enum wal_role)role);
        REQUIRE_OK(fixture_open(&f));
        fixture_fill(&f, 1, RECORDS, 1, SIZE);
        REQUIRE_OK(wal_close(f.wal, &f.err));
        f.wal = NULL;
        struct fake_disk_image *image = fake_disk_snapshot(f.disk);
        plant_lengths(image, fixture_offset(3, SIZE), WAL_RECORD_HEADER_SIZE, seal_record);
        plant_lengths(image, 0, 64, seal_segment);
        fake_disk_restore(f.disk, image);
        fake_disk_image_free(image);
        fake_disk_zero(f.disk, fixture_segment(1), fixture_offset(0, SIZE), WAL_RECORD_HEADER_SIZE);
        image = fake_disk_snapshot(f.disk);
        plant_lengths(image, WAL_SEGMENT_HEADER_SIZE, WAL_IDENTIFIER_SIZE, seal_identifier);
        fake_disk_image_free(image);
        fixture_deinit(&f);
    }
}

/* --- DF14: several faults around the end of a segment --- */

/* Each of HURT segments is full: so many entries, and two records that replace the last two. */
enum { HURT = 3, ENTRIES = 10, LAST = HURT * ENTRIES + 1, LARGE = 4200 };

enum fault { END_ZERO, IDENTIFIERS_ZERO, FIRST_HEADER, SECOND_HEADER, SEGMENT_HEADER, FAULTS };

static uint64_t true_term(uint64_t index)
{
    return (index + 1) / ENTRIES + 1;
}

static void write_replaced_ends(void)
{
    open_new();
    for (uint64_t segment = 1; segment <= HURT; segment++) {
        uint64_t last = segment * ENTRIES;
        fixture_fill(&f, last - ENTRIES + 1, last, segment, LARGE);
        fixture_fill(&f, last - 1, last, segment + 1, LARGE);
        REQUIRE_UINT(f.extent.segment_last, segment);
    }
    fixture_fill(&f, LAST, LAST, HURT + 1, LARGE);
    REQUIRE_UINT(f.extent.segment_last, HURT + 1);
    fail_power_keeping(0);
}

static void hurt(uint64_t segment, enum fault fault)
{
    const char *path = fixture_segment(segment);
    uint64_t end = fixture_offset(ENTRIES, LARGE);
    switch (fault) {
    case END_ZERO:
        fake_disk_zero(f.disk, path, end, FIXTURE_SEGMENT_SIZE - end);
        return;
    case IDENTIFIERS_ZERO:
        fake_disk_zero(f.disk, path, WAL_SEGMENT_HEADER_SIZE, WAL_IDENTIFIER_PAGE_SIZE);
        return;
    case FIRST_HEADER:
    case SECOND_HEADER:
        fake_disk_flip_bit(f.disk, path, fixture_offset(fault == SECOND_HEADER, LARGE), 3);
        return;
    case SEGMENT_HEADER:
        fake_disk_flip_bit(f.disk, path, 0, 3);
        return;
    case FAULTS:
        break;
    }
    PANIC("no such fault");
}

/* What the log says of an entry, if it says anything, is true. */
static void expect_no_replaced_entry(void)
{
    REQUIRE_UINT(wal_index_last(f.wal), LAST);
    for (uint64_t index = 1; index <= LAST; index++) {
        const struct wal_hole *hole = wal_hole_at(f.wal, index);
        REQUIRE(hole != NULL ? hole->term == 0 || hole->term == true_term(index)
                             : fixture_reads(&f, index, true_term(index), LARGE));
    }
}

/* An end of zeros without identifiers looks as if nothing had been written there. Only the number
 * of the next record tells, and that may have lost its header. */
TEST(wal_faults, no_faults_around_the_ends_of_segments_bring_back_a_replaced_entry)
{
    int faults_max = test_is_full() ? HURT * FAULTS : 3;
    for (unsigned set = 0; set < 1U << HURT * FAULTS; set++) {
        if (__builtin_popcount(set) > faults_max) {
            continue;
        }
        test_context("faults %#x", set);
        write_replaced_ends();
        for (unsigned bit = 0; bit < HURT * FAULTS; bit++) {
            if ((set >> bit & 1U) != 0) {
                hurt(1 + bit / FAULTS, (enum fault)(bit % FAULTS));
            }
        }
        REQUIRE_OK(fixture_open(&f));
        expect_no_replaced_entry();
        REQUIRE_OK(fixture_kill_and_open(&f)); /* with the segment headers that it wrote anew */
        expect_no_replaced_entry();
        fixture_deinit(&f);
    }
}

TEST(wal_faults, the_first_record_of_a_segment_that_lost_its_header_puts_no_other_in_doubt)
{
    write_replaced_ends();
    hurt(2, FIRST_HEADER);
    REQUIRE_OK(fixture_open(&f));
    EXPECT_UINT(count_holes(), 1);
    EXPECT(wal_hole_at(f.wal, ENTRIES + 1) != NULL);
    fixture_deinit(&f);
}
