/* SPDX-License-Identifier: Apache-2.0 */
/* sql/test/test_cached_scans.c compares the rows after deletes and changes, also of hypertables. */
#include "tsdb/query/run_reader.h"

#include "tsdb/codec/flat_column.h"
#include "tsdb/query/scan.h"
#include "tsdb/test/keyed_fixture.h"

enum { ROW_COUNT = 10 * 1024 };

struct outcome {
    uint64_t id_sum;
    uint64_t batches; /* a checksum of their lengths */
};

static struct fixture open_filled(void)
{
    struct fixture f = fixture_open_keyed();
    for (int64_t first = 0; first < ROW_COUNT; first += 1024) {
        insert_numbered(&f, "k", first, first + 1024);
    }
    EXPECT_OK(checkpoint(&f, NULL));
    return f;
}

static struct outcome scan_with(struct fixture *f, const struct query_sieve *sieves, size_t count)
{
    const struct tsdb_query query = {.database = bytes_str("d"),
                                     .table = bytes_str("k"),
                                     .shares_strings = true,
                                     .sieves = sieves,
                                     .sieve_count = count};
    struct tsdb_view *view = tsdb_view_pin(f->db);
    struct tsdb_scan *scan = NULL;
    struct outcome o = {0};
    enum err_code code = tsdb_scan_open_query(view, &query, &scan, &f->err);
    for (const struct scan_batch *b = NULL; code == ERR_OK && (b == NULL || !b->done);) {
        code = tsdb_scan_next_batch(scan, 30000, &b, &f->err);
        o.batches = o.batches * 10007 + b->row_count;
        for (size_t i = 0; i < b->row_count; i++) {
            o.id_sum += b->columns[1].words[i];
        }
    }
    EXPECT_OK(code);
    tsdb_scan_close(scan);
    tsdb_view_unpin(view);
    return o;
}

TEST(run_reader, sieves_leave_out_the_other_rows)
{
    const struct word_set ids = {.bits = &(uint64_t){0xb}, .first = 9006, .count = 4};
    const struct bytes names[] = {bytes_str("s7"), bytes_str("s9"), bytes_str("none")};
    const struct query_sieve sieves[] = {{.column = 0, .words = &ids},
                                         {.column = 1, .texts = names, .text_count = 3}};
    struct fixture f = open_filled();
    EXPECT_UINT(scan_with(&f, sieves, 1).id_sum, 9006 + 9007 + 9009);
    EXPECT_UINT(scan_with(&f, sieves, 2).id_sum, 9007 + 9009);
    fixture_close(&f);
}

TEST(run_reader, the_batches_do_not_depend_on_what_is_cached)
{
    struct fixture f = open_filled();
    struct outcome cold = scan_with(&f, NULL, 0);
    struct outcome warm = scan_with(&f, NULL, 0);
    EXPECT_UINT(cold.id_sum, (uint64_t)ROW_COUNT * (ROW_COUNT - 1) / 2);
    EXPECT_UINT(warm.id_sum, cold.id_sum);
    EXPECT_UINT(warm.batches, cold.batches);
    fixture_close(&f);
}
