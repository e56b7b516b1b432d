/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/store/column_cache.h"

#include <pthread.h>

#include "tsdb/query/scan.h"
#include "tsdb/test/keyed_fixture.h"

enum { ROW_COUNT = 10 * 1024 }; /* 40 blocks */

struct reading {
    struct tsdb_view *view;
    int64_t id_max;
    enum err_code code;
    int64_t count; /* of the rows up to id_max whose name is s7 */
    int64_t id_sum;
    uint64_t row_id_sum;
};

static void *read_rows(void *argument)
{
    struct reading *r = argument;
    const struct query_range ids = {.low = 0, .high = r->id_max};
    const struct query_column_filter filters[] = {
        {bytes_str("id"), COMPARISON_EQUAL, .range = &ids},
        {bytes_str("name"), COMPARISON_EQUAL, bytes_str("s7"), &ids}};
    const struct tsdb_query query = {.database = bytes_str("d"),
                                     .table = bytes_str("k"),
                                     .column_filters = filters,
                                     .column_filter_count = 2,
                                     .shares_strings = true};
    struct tsdb_scan *scan = NULL;
    struct err e;
    r->code = tsdb_scan_open_query(r->view, &query, &scan, &e);
    for (const struct scan_batch *b = NULL; r->code == ERR_OK && (b == NULL || !b->done);) {
        r->code = tsdb_scan_next_batch(scan, 100000, &b, &e);
        for (size_t i = 0; r->code == ERR_OK && i < b->row_count; i++) {
            r->count++;
            r->id_sum += (int64_t)b->columns[1].words[i];
            r->row_id_sum += b->columns[0].words[i];
        }
    }
    tsdb_scan_close(scan);
    return NULL;
}

static void expect_rows(const struct reading *r)
{
    int64_t count = (r->id_max - 7) / 100 + 1;
    EXPECT_OK(r->code);
    EXPECT_INT(r->count, count);
    EXPECT_INT(r->id_sum, 7 * count + 50 * count * (count - 1));
}

static struct reading read_up_to(struct fixture *f, int64_t id_max)
{
    struct reading r = {.view = tsdb_view_pin(f->db), .id_max = id_max};
    (void)read_rows(&r);
    tsdb_view_unpin(r.view);
    return r;
}

static uint64_t count_disk_calls(struct fixture *f, int64_t id_max)
{
    uint64_t before = fake_disk_calls(f->disk);
    struct reading r = read_up_to(f, id_max);
    expect_rows(&r);
    return fake_disk_calls(f->disk) - before;
}

static struct fixture open_filled(int64_t count)
{
    struct fixture f = fixture_open_keyed();
    for (int64_t first = 0; first < count; first += 1024) {
        insert_numbered(&f, "k", first, first + 1024);
    }
    EXPECT_OK(checkpoint(&f, NULL));
    return f;
}

TEST(column_cache, a_long_scan_reads_many_blocks_at_once_and_the_next_one_reads_none)
{
    struct fixture f = open_filled(ROW_COUNT);
    EXPECT(count_disk_calls(&f, ROW_COUNT - 1) < 20);
    EXPECT_UINT(count_disk_calls(&f, ROW_COUNT - 1), 0);
    EXPECT_UINT(count_disk_calls(&f, 5000), 0);
    fixture_close(&f);
}

TEST(column_cache, a_short_scan_caches_nothing)
{
    struct fixture f = open_filled(1024);
    EXPECT(count_disk_calls(&f, 1023) > 0);
    EXPECT_UINT(part_cache_size(f.db->column_cache), 0);
    fixture_close(&f);
}

TEST(column_cache, a_cache_without_space_changes_no_result)
{
    struct fixture f = open_filled(ROW_COUNT);
    part_cache_close(f.db->column_cache);
    f.db->column_cache = part_cache_new(1024);
    EXPECT(count_disk_calls(&f, ROW_COUNT - 1) > 0);
    EXPECT(count_disk_calls(&f, ROW_COUNT - 1) > 0);
    fixture_close(&f);
}

TEST(column_cache, a_deleted_row_stays_hidden_and_its_part_leaves_the_cache_with_the_table)
{
    struct fixture f = open_filled(ROW_COUNT);
    struct reading before = read_up_to(&f, ROW_COUNT);
    struct keyed_row row = numbered_row(9007);
    commit_keyed(&f, "k", &row, NULL, 1);
    EXPECT_INT(read_up_to(&f, ROW_COUNT).id_sum, before.id_sum - 9007);
    EXPECT(part_cache_size(f.db->column_cache) > 0);
    struct buf steps = {0};
    step_exchange(&steps, table_named(&f, "k"), NULL);
    EXPECT_OK(commit_steps(&f, &steps));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_UINT(part_cache_size(f.db->column_cache), 0);
    fixture_close(&f);
}

TEST(column_cache, row_ids_are_right_with_and_without_gaps)
{
    struct fixture f = fixture_open_keyed();
    insert_numbered(&f, "k", 0, 256); /* a gap between blocks, and one within a block */
    insert_numbered(&f, "k", 260, 1100);
    insert_numbered(&f, "k", 1101, 2048);
    for (int64_t first = 2048; first < ROW_COUNT; first += 1024) {
        insert_numbered(&f, "k", first, first + 1024);
    }
    uint64_t sum = read_up_to(&f, ROW_COUNT).row_id_sum;
    EXPECT(sum > 0);
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_UINT(read_up_to(&f, ROW_COUNT).row_id_sum, sum);
    EXPECT_UINT(read_up_to(&f, ROW_COUNT).row_id_sum, sum);
    fixture_close(&f);
}

static void fail_next_read(struct fixture *f, uint64_t skipped)
{
    fake_disk_fail(f->disk, (struct fake_disk_fault){
                                .call = FAKE_DISK_READ, .code = ERR_IO, .nth = skipped + 1});
}

TEST(column_cache, a_failed_read_gives_an_error_or_all_rows)
{
    size_t passed_count = 0;
    struct fixture f = open_filled(ROW_COUNT);
    for (uint64_t skipped = 1; skipped < 5; skipped++) {
        restart(&f);
        fail_next_read(&f, skipped);
        uint64_t seen = fake_disk_faults_seen(f.disk);
        struct reading r = read_up_to(&f, ROW_COUNT - 1);
        if (r.code != ERR_IO) {
            expect_rows(&r);
            passed_count += fake_disk_faults_seen(f.disk) > seen ? 1 : 0;
        }
        fake_disk_clear_faults(f.disk);
    }
    EXPECT(passed_count > 0); /* the read of a stripe has failed */
    fixture_close(&f);
}

/* The fake disk is for one thread, so the cache is filled first. */
TEST(column_cache, threads_share_the_stripes)
{
    enum { THREADS = 3 };
    struct fixture f = open_filled(ROW_COUNT);
    (void)count_disk_calls(&f, ROW_COUNT - 1);
    struct tsdb_view *view = tsdb_view_pin(f.db);
    struct reading readings[THREADS];
    pthread_t threads[THREADS];
    for (size_t i = 0; i < THREADS; i++) {
        readings[i] = (struct reading){.view = view, .id_max = 3000 * ((int64_t)i + 1)};
        REQUIRE(pthread_create(&threads[i], NULL, read_rows, &readings[i]) == 0);
    }
    for (size_t i = 0; i < THREADS; i++) {
        REQUIRE(pthread_join(threads[i], NULL) == 0);
        expect_rows(&readings[i]);
    }
    tsdb_view_unpin(view);
    fixture_close(&f);
}
