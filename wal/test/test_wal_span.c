/* SPDX-License-Identifier: Apache-2.0 */
#include "wal/wal_span.h"

#include "wal/test/wal_fixture.h"

enum { SIZE = 1000 };

struct reading {
    struct fixture *fixture;
    uint64_t count;
    uint64_t spans;
};

static enum err_code take(void *context, const struct wal_span_entry *entry, struct bytes payload,
                          struct err *e)
{
    (void)e;
    struct reading *r = context;
    EXPECT(bytes_equal(payload, fixture_payload(r->fixture, entry->index, entry->term, SIZE)));
    r->count++;
    return ERR_OK;
}

static enum err_code read_range(struct reading *r, struct wal_span_query query)
{
    struct wal_span *span = mem_alloc(sizeof *span);
    enum err_code code = ERR_OK;
    *r = (struct reading){.fixture = r->fixture};
    for (; query.index_first <= query.index_last && code == ERR_OK; r->spans++) {
        code = wal_span_find(r->fixture->wal, &query, span, NULL);
        if (code == ERR_OK) {
            code = wal_span_read(fake_disk_io(r->fixture->disk), span, take, r, NULL);
        }
        query.index_first = span->index_next;
    }
    mem_free(span);
    return code;
}

static struct reading open_log(struct fixture *f, enum wal_role role)
{
    fixture_init(f, role);
    REQUIRE_OK(fixture_open(f));
    return (struct reading){.fixture = f};
}

TEST(wal_span, spans_cover_a_range_across_segments_and_replaced_entries)
{
    struct fixture f;
    struct reading r = open_log(&f, WAL_RAFT);
    fixture_fill(&f, 1, 150, 1, SIZE);
    fixture_fill(&f, 120, 200, 2, SIZE);
    EXPECT_OK(read_range(&r, (struct wal_span_query){5, 190, SIZE_MAX}));
    EXPECT_UINT(r.count, 186);
    EXPECT(r.spans > 2 && r.spans < 8);
    EXPECT_OK(read_range(&r, (struct wal_span_query){5, 10, (size_t)2 * SIZE}));
    EXPECT_UINT(r.spans, 3);
    fixture_deinit(&f);
}

TEST(wal_span, a_raft_log_refuses_what_it_does_not_hold)
{
    struct fixture f;
    struct reading r = open_log(&f, WAL_RAFT);
    fixture_fill(&f, 1, 20, 1, SIZE);
    EXPECT_OK(wal_cut(f.wal, 10, 1, &f.err));
    EXPECT_ERR(read_range(&r, (struct wal_span_query){10, 20, SIZE_MAX}), ERR_NOT_FOUND);
    EXPECT_ERR(read_range(&r, (struct wal_span_query){11, 21, SIZE_MAX}), ERR_NOT_FOUND);
    EXPECT_UINT(r.count, 10);
    fixture_deinit(&f);
}

TEST(wal_span, a_local_wal_skips_indexes)
{
    struct fixture f;
    struct reading r = open_log(&f, WAL_LOCAL);
    fixture_fill(&f, 3, 5, 1, SIZE);
    fixture_fill(&f, 9, 10, 1, SIZE);
    EXPECT_OK(read_range(&r, (struct wal_span_query){1, 12, SIZE_MAX}));
    EXPECT_UINT(r.count, 5);
    fixture_deinit(&f);
}

TEST(wal_span, a_corrupt_entry_ends_the_read_and_a_repaired_one_is_found)
{
    struct fixture f;
    struct reading r = open_log(&f, WAL_RAFT);
    fixture_fill(&f, 1, 5, 1, SIZE);
    EXPECT_OK(wal_sync(f.wal, &f.err));
    fake_disk_flip_bit(f.disk, fixture_segment(1),
                       wal_lsn_at(f.wal, 3) % FIXTURE_SEGMENT_SIZE + 200, 0);
    const struct wal_span_query all = {1, 5, SIZE_MAX};
    EXPECT_ERR(read_range(&r, all), ERR_CORRUPT);
    EXPECT_UINT(r.count, 2);
    EXPECT_OK(fixture_close_and_open(&f));
    EXPECT_ERR(read_range(&r, all), ERR_NOT_FOUND);
    struct wal_entry entry = fixture_entry(&f, 3, 1, SIZE);
    EXPECT_OK(wal_repair(f.wal, &entry, 1, &f.err));
    EXPECT_OK(read_range(&r, all));
    EXPECT_UINT(r.count, 5);
    fixture_deinit(&f);
}
