/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/store/grouped_batch.h"

#include "ingest/test/line_fixture.h"

enum { SERIES = 3, ROWS = 300 };

/* The series take turns. Times repeat, and every fifth row has a bool. */
static struct lines read_batch(struct write_batch *w)
{
    struct lines l = begin();
    struct buf text = {0};
    for (int i = 0; i < ROWS; i++) {
        buf_printf(&text, "m,h=%d a=%di,s=\"%c\"%s %d\n", i % SERIES, i, 'a' + i % 26,
                   i % 5 != 0   ? ""
                   : i % 2 == 0 ? ",b=t"
                                : ",b=f",
                   i % 11);
    }
    buf_put_u8(&text, 0);
    (void)read_lines(&l, (const char *)text.data);
    (void)read_lines(&l, (const char *)text.data);
    EXPECT_STR(changes(&l), "");
    EXPECT_CONTAINS(rows(&l), "m h=0 time=0 a=0 s='a' b=t;m h=1 time=1 a=1 s='b' b=-;");
    size_t count = 0;
    const struct line_command *writes = line_batch_writes(l.batch, &count);
    REQUIRE(count == 1);
    REQUIRE_OK(write_batch_read(w, l.catalog, buf_bytes(&writes[0].body), &l.err));
    buf_deinit(&text);
    return l;
}

TEST(grouped_batch, the_rows_of_each_series_keep_their_order_and_values)
{
    struct write_batch w = {0};
    struct lines l = read_batch(&w);
    struct grouped_batch g;
    REQUIRE(grouped_batch_init(&g, &w));
    struct buf have = {0};
    struct buf want = {0};
    for (size_t i = 0; i < ROWS; i++) {
        size_t row = i % (ROWS / SERIES) * SERIES + i / (ROWS / SERIES);
        EXPECT(write_batch_series(&g.batch, i) == write_batch_series(&w, row));
        for (size_t column = 0; column < w.column_count; column++) {
            put_value(&have, &g.batch.columns[column], i);
            put_value(&want, &w.columns[column], row);
        }
    }
    EXPECT(bytes_equal(buf_bytes(&have), buf_bytes(&want)));
    struct grouped_batch again;
    EXPECT(!grouped_batch_init(&again, &g.batch));
    buf_deinit(&have);
    buf_deinit(&want);
    grouped_batch_deinit(&g);
    write_batch_deinit(&w);
    end(&l);
}

TEST(grouped_batch, a_request_that_names_a_series_twice_keeps_its_order)
{
    struct write_batch w = {0};
    struct lines l = read_batch(&w);
    struct grouped_batch g;
    w.series[2] = w.series[0];
    EXPECT(!grouped_batch_init(&g, &w));
    write_batch_deinit(&w);
    end(&l);
}
