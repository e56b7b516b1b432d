/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/query/series_groups.h"

#include "tsdb/test/request_reader.h"
#include "tsdb/test/scan_table.h"

/* "host/rack host/rack | ..." of the groups by a tag; NULL: all are one. */
static const char *group_text(struct fixture *f, const char *tag, const char *host)
{
    static char text[200];
    struct buf b = {0};
    struct scan_request r;
    struct series_groups g;
    scan_of(&b, "m");
    put_aggregate(&b, AGGREGATE_COUNT, "");
    if (tag != NULL) {
        wire_put_str(&b, 15, tag);
    }
    if (host != NULL) {
        size_t mark = wire_begin(&b, 8);
        wire_put_str(&b, 1, "host");
        wire_put_item(&b, 2, bytes_str(host));
        wire_end(&b, mark);
    }
    struct tsdb_view *v = tsdb_view_pin(f->db);
    REQUIRE_OK(scan_request_read(&r, v->version->catalog, buf_bytes(&b), &f->err));
    series_groups_init(&g, v, &r);
    size_t at = 0;
    text[0] = '\0';
    for (size_t group = 0, i = 0; group < g.count; group++) {
        for (; i < g.ends[group]; i++) {
            struct bytes name = {0};
            EXPECT(tags_find(series_tags(g.series[i], r.index), 0, &name));
            at += (size_t)snprintf(text + at, sizeof text - at, "%.*s", (int)name.size,
                                   (const char *)name.data);
        }
        at += (size_t)snprintf(text + at, sizeof text - at, "|");
    }
    series_groups_deinit(&g);
    scan_request_deinit(&r);
    tsdb_view_unpin(v);
    buf_deinit(&b);
    return text;
}

TEST(series_groups, are_in_the_order_of_their_first_series)
{
    struct fixture f = fixture_open(false);
    EXPECT_STR(group_text(&f, NULL, NULL), "");
    EXPECT_OK(put(&f, "z 2", "1 1 - - -"));
    EXPECT_OK(put(&f, "a", "1 1 - - -"));
    EXPECT_OK(put(&f, "b 1", "1 1 - - -"));
    EXPECT_OK(put(&f, "c 2", "1 1 - - -"));
    EXPECT_OK(put(&f, "d", "1 1 - - -"));
    EXPECT_OK(put(&f, "z 1", "1 1 - - -"));
    EXPECT_STR(group_text(&f, NULL, NULL), "zabcdz|");
    EXPECT_STR(group_text(&f, "rack", NULL), "zc|ad|bz|");
    EXPECT_STR(group_text(&f, "host", NULL), "zz|a|b|c|d|");
    EXPECT_STR(group_text(&f, "rack", "z"), "z|z|");
    EXPECT_STR(group_text(&f, "rack", "nobody"), "");
    fixture_close(&f);
}
