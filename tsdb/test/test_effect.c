/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/effect/effect.h"

#include "tsdb/core/id_list.h"
#include "tsdb/query/scan_protobuf.h"
#include "tsdb/test/fixture_steps.h"
#include "tsdb/test/rollup_fixture.h"

TEST(effect, filters_and_keys_find_the_same_series)
{
    struct fixture f = open_source();
    struct buf request = {0};
    struct buf change = {0};
    struct scan_request r;
    struct id_list found = {0};
    put_value(&f, "a", 1, 1);
    put_value(&f, "b", 1, 1);
    make_delete_request(&request, "host", "b", 0, 9);
    REQUIRE_OK(scan_protobuf_read_delete(&r, f.db->versions.current->catalog, buf_bytes(&request),
                                         false, &f.err));
    struct effect x = {.kind = EFFECT_DELETE_RANGE,
                       .table = r.table,
                       .series = {.form = SERIES_BY_FILTERS, .filters = &r}};
    effect_list_series(f.db, &x, &found);
    EXPECT_UINT(found.count, 1);

    struct bytes keys[2] = {bytes_str("of no series")};
    const int64_t lasts[2] = {9, 9};
    put_series_change(&change, "b", 0, 9);
    struct cursor in = cursor_of(buf_bytes(&change));
    REQUIRE(transaction_next_key(&in, &keys[1]));
    x.series = (struct series_selection){.count = 2, .keys = keys, .lasts = lasts};
    struct id_list named = {0};
    effect_list_series(f.db, &x, &named);
    REQUIRE(named.count == 1);
    EXPECT_UINT(named.items[0], found.items[0]);
    id_list_deinit(&named);
    id_list_deinit(&found);
    scan_request_deinit(&r);
    buf_deinit(&request);
    buf_deinit(&change);
    fixture_close(&f);
}
