/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/core/id_list.h"
#include "tsdb/test/fixture_ended.h"

TEST(id_list, runs_decode_to_the_same_ids_within_the_bound)
{
    static const uint64_t ids[] = {9, 3, 4, 5, 1000};
    struct id_list l = {0};
    struct id_list back = {0};
    struct buf b = {0};
    for (size_t i = 0; i < 5; i++) {
        id_list_add(&l, ids[i]);
    }
    id_list_sort(&l);
    id_list_encode(&l, &b);
    struct cursor in = cursor_of(buf_bytes(&b));
    id_list_decode(&back, &in, 5);
    REQUIRE(cursor_done(&in) && back.count == 5);
    EXPECT(memcmp(l.items, back.items, sizeof ids) == 0);
    EXPECT(id_list_has_between(&l, 6, 9));
    EXPECT(!id_list_has_between(&l, 6, 8));
    back.count = 0;
    in = cursor_of(buf_bytes(&b));
    id_list_decode(&back, &in, 4);
    EXPECT(in.bad);
    id_list_deinit(&l);
    id_list_deinit(&back);
    buf_deinit(&b);
}
