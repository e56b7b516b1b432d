/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/write_builder.h"
#include "tsdb/ended/series_cursor.h"
#include "tsdb/query/table_statistics.h"
#include "tsdb/test/fixture_ended.h"

static void put_crowd(struct fixture *f, unsigned first, unsigned end)
{
    struct write_builder b;
    struct buf request = {0};
    write_builder_init(&b, 1);
    write_builder_set_table(&b, bytes_str("d"), bytes_str("m"), 0);
    write_builder_add_tag(&b, bytes_str("host"));
    struct built_column *time = write_builder_add_column(&b, bytes_str("time"), VALUE_TIMESTAMP);
    for (unsigned i = first; i < end; i++) {
        char host[16];
        (void)snprintf(host, sizeof host, "%u", i);
        write_builder_put_tag(&b, bytes_str(host));
        write_builder_put_word(&b, time, 1);
        write_builder_end_row(&b);
    }
    write_builder_encode(&b, &request);
    EXPECT_OK(apply_body(f, COMMAND_WRITE, buf_bytes(&request)));
    write_builder_deinit(&b);
    buf_deinit(&request);
}

TEST(series_cursor, series_of_all_kinds_come_by_id_across_windows_and_files)
{
    enum { COUNT = 270000, BATCH = 10000 };
    struct fixture f = fixture_open(false);
    allow_retiring(&f);
    for (unsigned i = 0; i < COUNT; i += BATCH) {
        put_crowd(&f, i, i + BATCH);
    }
    retire_all(&f);
    EXPECT_UINT(count_ended_files(&f), 2);
    const struct ended_head *h = series_set_ended(table_m(&f)->series)->files[0].head;
    EXPECT(h->encoded.size < 5 * h->count);
    put_crowd(&f, 70000, 70010);
    EXPECT_OK(checkpoint(&f, NULL));
    put_crowd(&f, COUNT - 5, COUNT + 5);
    struct tsdb_view *v = tsdb_view_pin(f.db);
    struct series_cursor *c = series_cursor_open(v, table_m(&f), series_all());
    uint64_t id = 100;
    series_cursor_seek(c, id);
    for (const struct series *s; (s = series_cursor_next(c)) != NULL; id++) {
        REQUIRE(s->id == id);
    }
    EXPECT_UINT(id, COUNT + 6);
    EXPECT_OK(series_cursor_close(c, ERR_OK, &f.err));
    uint64_t counts[3];
    EXPECT_OK(table_count_tag_values(v, table_m(&f), (struct scan_stop){0}, counts, &f.err));
    EXPECT(counts[0] > COUNT - COUNT / 100 && counts[0] < COUNT + COUNT / 100);
    tsdb_view_unpin(v);
    fixture_close(&f);
}
