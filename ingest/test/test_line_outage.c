/* SPDX-License-Identifier: Apache-2.0 */
#include "ingest/lines/line_outage.h"

#include "ingest/test/line_fixture.h"

static bool is_repeatable(struct lines *l, const char *text)
{
    return line_outage_is_repeatable(l->catalog, &l->options, bytes_str(text));
}

TEST(line_outage, only_lines_with_times_for_replacing_tables_can_be_repeated)
{
    struct lines l = begin();
    (void)read_lines(&l, "a v=1i 1\nb v=1i 1\n");
    EXPECT(is_repeatable(&l, "a v=1i 1\nb v=2i 2\nnew v=3i 3\n"));
    EXPECT(!is_repeatable(&l, "a v=1i 1\nb v=2i\n"));
    EXPECT(!is_repeatable(&l, "a v=1i 1\nnot a line\n"));
    end(&l);
}

TEST(line_outage, a_batch_leaves_out_the_cold_times_of_each_table)
{
    struct lines l = begin();
    struct table *a = NULL;
    struct extents times = {0};
    (void)read_lines(&l, "a,h=x v=1i 1\nb v=1i 1\n");
    REQUIRE_OK(catalog_find(l.catalog, bytes_str("plant"), bytes_str("a"), &a, NULL));
    extents_add(&times, &(struct extent){
                            .table_id = a->id, .time_first = 10, .time_last = 20, .row_count = 1});
    l.options.left_out = &times;
    EXPECT_STR(read_lines(&l, "a,h=x v=1i 10\na,h=x v=2i 21\na,h=y v=3i 20\nb v=4i 15\n"), "");
    EXPECT_STR(rows(&l), "a h=x time=21 v=2;b time=15 v=4;");
    EXPECT_STR(changes(&l), "");
    extents_deinit(&times);
    end(&l);
}
