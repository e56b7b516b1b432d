/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/metrics/ended_labels.h"
#include "tsdb/test/fixture_ended.h"

enum { HOST_COUNT = 300 }; /* several pages */

static void begin_scan(struct ended_scan *scan, struct fixture *f, const struct tsdb_view *v)
{
    ended_scan_init(scan, v, table_m(f), series_all());
    ended_scan_keep_to(scan, 0);
}

/* The table's first tag stands for the label "instance". */
static struct ended_labels load(struct fixture *f, const struct tsdb_view *v)
{
    struct ended_labels l = {{UINT32_MAX, UINT32_MAX, table_m(f)->tags[0].id, UINT32_MAX},
                             {bytes_str("instance"), bytes_str("job")},
                             .count = 2};
    struct ended_scan scan;
    begin_scan(&scan, f, v);
    REQUIRE_OK(ended_labels_load(&l, &scan, &f->err));
    return l;
}

TEST(ended_labels, a_cached_index_leads_from_each_value_to_its_series)
{
    struct fixture f = open_hosts(HOST_COUNT, 0);
    retire_all(&f);
    struct tsdb_view *v = tsdb_view_pin(f.db);
    struct ended_labels l = load(&f, v);
    struct ended_labels again = load(&f, v);
    const struct ended_label *x = l.indexes[0];
    EXPECT(again.indexes[0] == x);
    EXPECT_UINT(x->values.count, HOST_COUNT);
    EXPECT_UINT(l.indexes[1]->values.count, 0);
    for (size_t i = 0; i < x->values.count; i++) {
        const struct ended_value *value = x->sorted[i];
        struct ended_place place = {0};
        struct ended_scan scan;
        EXPECT(ended_label_find(x, value->text) == value);
        EXPECT(i == 0 || x->sorted[i - 1]->series_id < value->series_id);
        ended_label_locate(x, value->last, &place);
        begin_scan(&scan, &f, v);
        const struct series *s = ended_scan_fetch(&scan, place);
        EXPECT(s != NULL && s->id == value->series_id);
        EXPECT_OK(ended_scan_end(&scan, &f.err));
    }
    ended_labels_release(&again);
    ended_labels_release(&l);
    tsdb_view_unpin(v);
    fixture_close(&f);
}
