/* SPDX-License-Identifier: Apache-2.0 */
#include "testkit/test.h"
#include "tsdb/catalog/twin_index.h"

TEST(twin_index, finds_exactly_its_entries_and_refuses_a_truncated_encoding)
{
    enum { COUNT = 1000 };
    struct twin_entry entries[COUNT];
    struct buf encoded = {0};
    struct twin_index x;
    for (uint64_t i = 0; i < COUNT; i++) {
        entries[i] = (struct twin_entry){2 * (COUNT - i), 5000 + i, i / 100};
    }
    twin_index_encode(entries, COUNT, &encoded);
    EXPECT(encoded.size / COUNT < 4);
    REQUIRE(twin_index_init(&x, buf_bytes(&encoded)));
    for (uint64_t id = 0; id / 2 <= COUNT + 1; id++) {
        struct twin_entry found = {0};
        bool has = twin_index_find(&x, id, &found);
        EXPECT(has == (id > 0 && id % 2 == 0 && id / 2 <= COUNT));
        EXPECT(!has || found.id == 5000 + COUNT - id / 2);
        EXPECT(!has || found.index_created == (COUNT - id / 2) / 100);
    }
    twin_index_deinit(&x);
    EXPECT(!twin_index_init(&x, bytes_of(encoded.data, encoded.size - 1)));
    twin_index_deinit(&x);
    buf_deinit(&encoded);
}
