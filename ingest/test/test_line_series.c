/* SPDX-License-Identifier: Apache-2.0 */
#include "ingest/lines/line_series.h"

#include "ingest/test/line_catalog.h"
#include "testkit/test.h"

static struct err err;

TEST(line_series, a_series_is_found_by_its_text_and_shared_by_other_spellings)
{
    struct catalog *c = line_catalog();
    struct line_tables set = {0};
    struct line_series_map map = {0};
    struct line_series first;
    struct line_series second;
    struct bytes text = bytes_str("m,a=1,b=2");
    line_tables_begin(&set, c, bytes_str("plant"), true, NULL, 100);
    REQUIRE_OK(line_series_read(&map, &set, text, &first, &err));
    EXPECT(line_series_find(&map, text) == NULL);
    line_series_keep(&map, &set, text, &first);
    EXPECT(line_series_find(&map, text) != NULL);
    REQUIRE_OK(line_series_read(&map, &set, bytes_str("m,b=2,a=1"), &second, &err));
    EXPECT(second.draft == first.draft);
    REQUIRE_OK(line_series_read(&map, &set, bytes_str("m,a=1"), &second, &err));
    EXPECT_UINT(second.draft->count, 1);
    line_series_clear(&map);
    line_tables_deinit(&set);
    catalog_unref(c);
}

TEST(line_series, the_tags_of_a_refused_line_are_taken_back)
{
    struct catalog *c = line_catalog();
    struct line_tables set = {0};
    struct line_series_map map = {0};
    struct line_series s;
    line_tables_begin(&set, c, bytes_str("plant"), true, NULL, 100);
    EXPECT_ERR(line_series_read(&map, &set, bytes_str("m,a=1,a=2"), &s, &err), ERR_INVALID);
    EXPECT(row_draft_find_tag(&s.table->draft, bytes_str("a"), 0) != SIZE_MAX);
    line_series_forget(&map, &s);
    EXPECT(row_draft_find_tag(&s.table->draft, bytes_str("a"), 0) == SIZE_MAX);
    line_tables_deinit(&set);
    catalog_unref(c);
}
