/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/store/extent.h"

#include "testkit/test.h"
#include "tsdb/test/fixture.h"

static void add(struct extents *x, uint64_t table_id, int64_t first, int64_t last, uint64_t rows)
{
    struct extent e = {table_id, first, last, rows, rows * 10};
    extents_add(x, &e);
}

static struct extents example(void)
{
    struct extents x = {0};
    add(&x, 5, 10, 20, 1);
    add(&x, 2, -7, -7, 2);
    add(&x, 5, 3, 12, 4);
    add(&x, 9, 0, 1, 8);
    return x;
}

TEST(extent, what_is_added_of_a_table_becomes_one)
{
    struct extents x = example();
    EXPECT_UINT(x.count, 3);
    EXPECT(extents_find(&x, 3) == NULL);
    const struct extent *e = extents_find(&x, 5);
    REQUIRE(e != NULL);
    EXPECT_INT(e->time_first, 3);
    EXPECT_INT(e->time_last, 20);
    EXPECT_UINT(e->row_count, 5);
    EXPECT_UINT(e->size, 50);
    extents_deinit(&x);
}

TEST(extent, is_read_as_it_was_written)
{
    struct extents x = example();
    struct extents read;
    struct buf b = {0};
    struct buf again = {0};
    extents_encode(&x, &b);
    struct cursor in = cursor_of(buf_bytes(&b));
    extents_decode(&in, 15, &read);
    EXPECT(cursor_done(&in));
    extents_encode(&read, &again);
    EXPECT(bytes_equal(buf_bytes(&b), buf_bytes(&again)));
    extents_deinit(&read);
    extents_deinit(&x);
    buf_deinit(&b);
    buf_deinit(&again);
}

TEST(extent, one_that_does_not_match_its_part_is_refused)
{
    struct extents x = example();
    struct buf b = {0};
    extents_encode(&x, &b);
    for (uint64_t rows = 0; rows < 20; rows++) {
        struct extents read;
        struct cursor in = cursor_of(buf_bytes(&b));
        extents_decode(&in, rows, &read);
        EXPECT(in.bad == (rows != 15));
        extents_deinit(&read);
    }
    for (size_t size = 0; size < b.size; size++) { /* cut short anywhere */
        struct extents read;
        struct cursor in = cursor_of(bytes_of(b.data, size));
        extents_decode(&in, 15, &read);
        EXPECT(in.bad);
        extents_deinit(&read);
    }
    extents_deinit(&x);
    buf_deinit(&b);
}

/* Three parts with a block each, of three ranges of time: a scan reads the one it needs. */
TEST(extent, a_scan_of_a_range_of_time_reads_no_other_part)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(put(&f, "a", "1 1 - - -\n9 2 - - -"));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_OK(put(&f, "a", "10 3 - - -\n19 4 - - -"));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_OK(put(&f, "a", "20 5 - - -"));
    EXPECT_OK(checkpoint(&f, NULL));
    struct buf request = {0};
    scan_of(&request, "m");
    wire_put_uint(&request, 4, 1);
    wire_put_fixed64(&request, 5, 10);
    wire_put_uint(&request, 6, 1);
    wire_put_fixed64(&request, 7, 20);
    uint64_t before = fake_disk_calls_of(f.disk, FAKE_DISK_READ);
    EXPECT_STR(scan_text(&f, buf_bytes(&request)), "a,-,- 10 3 - - -\na,-,- 19 4 - - -\n");
    EXPECT_UINT(fake_disk_calls_of(f.disk, FAKE_DISK_READ) - before, 2); /* index and block */
    before = fake_disk_calls_of(f.disk, FAKE_DISK_READ);
    (void)scan_all(&f);
    EXPECT_UINT(fake_disk_calls_of(f.disk, FAKE_DISK_READ) - before, 5); /* one index is cached */
    buf_deinit(&request);
    fixture_close(&f);
}
