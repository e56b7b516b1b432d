/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/test/fixture_ended.h"

TEST(ended_scan, each_value_of_the_first_tag_is_found_among_many_pages)
{
    struct fixture f = open_ended(400, 0);
    for (unsigned i = 0; i < 410; i++) {
        char host[16];
        (void)snprintf(host, sizeof host, "h%u", i);
        EXPECT_UINT(count_lines(scan_between(&f, host, 0, 100)), i < 400 ? 1 : 0);
    }
    EXPECT_OK(put_hosts(&f, 0, 400, 10));
    EXPECT_UINT(tsdb_series_woken(f.db), 400);
    EXPECT_UINT(count_all(&f), 400);
    fixture_close(&f);
}

TEST(ended_scan, a_corrupt_file_fails_only_the_scans_of_its_times)
{
    struct fixture f = open_ended(3, 0);
    (void)flip_ended(&f, 2);
    EXPECT_OK(put_hosts(&f, 7, 8, 50));
    EXPECT_STR(scan_between(&f, NULL, 11, 100), "h7,1,true 50 7 - - -\n");
    EXPECT(strstr(scan_all(&f), "reading ended series") != NULL);
    struct tsdb_view *v = tsdb_view_pin(f.db);
    EXPECT_ERR(tsdb_view_hash(v, &(struct hash128){0}, &f.err), ERR_CORRUPT);
    tsdb_view_unpin(v);
    fixture_close(&f);
}

TEST(ended_scan, a_view_reads_no_file_for_a_table_that_it_lacks)
{
    struct fixture f = open_ended(3, 0);
    struct table *dropped = table_ref(table_m(&f));
    EXPECT_OK(drop_table(&f, "m"));
    EXPECT_OK(create_table(&f, "m"));
    EXPECT_OK(put_hosts(&f, 5, 8, 10));
    retire_all(&f);
    struct tsdb_view *v = tsdb_view_pin(f.db);
    struct ended_scan scan;
    ended_scan_init(&scan, v, dropped, series_all());
    EXPECT(ended_scan_next(&scan) == NULL);
    EXPECT_ERR(ended_scan_end(&scan, &f.err), ERR_UNAVAILABLE);
    tsdb_view_unpin(v);
    table_unref(dropped);
    fixture_close(&f);
}

/* Fetches records 5 and 6 of the first page, as far as 'count' goes, and hashes them. */
static enum err_code fetch(struct fixture *f, size_t count, struct hash128 *hash)
{
    struct tsdb_view *v = tsdb_view_pin(f->db);
    struct ended_scan scan;
    ended_scan_init(&scan, v, table_m(f), series_all());
    ended_scan_keep_to(&scan, 0);
    *hash = (struct hash128){0};
    for (size_t i = 0; i < count; i++) {
        const struct series *s = ended_scan_fetch(&scan, (struct ended_place){0, 5 + i});
        if (s != NULL) {
            hash->low += s->id;
            *hash = hash128_chain(hash128_chain(*hash, s->key), scan.record.tags);
        }
    }
    enum err_code code = ended_scan_end(&scan, &f->err);
    tsdb_view_unpin(v);
    return code;
}

TEST(ended_scan, only_the_first_record_fetched_from_a_page_is_cached)
{
    struct fixture f = open_hosts(20, 0);
    struct hash128 from_file;
    struct hash128 from_cache;
    retire_all(&f);
    EXPECT_OK(fetch(&f, 2, &from_file));
    EXPECT_OK(fetch(&f, 2, &from_cache));
    EXPECT(hash128_equal(from_file, from_cache));
    (void)flip_ended(&f, 2);
    EXPECT_OK(fetch(&f, 1, &from_cache));
    EXPECT_ERR(fetch(&f, 2, &from_cache), ERR_CORRUPT);
    fixture_close(&f);
}
