/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/ended/id_selection.h"
#include "tsdb/ended/id_selection_draft.h"
#include "tsdb/test/fixture_ended.h"

TEST(id_selection_draft, neighbours_share_a_run_in_whatever_order_they_come)
{
    struct fixture f = open_hosts(1, 0);
    struct id_selection_draft draft = {0};
    for (uint64_t i = 1; i < 5003; i++) {
        const struct series s = {.id = i * 7 % 5003};
        if (s.id != 100) {
            id_selection_draft_add(&draft, &s, (struct bytes){0});
        }
    }
    struct buf encoded = {0};
    struct id_selection ids;
    id_selection_draft_encode(&draft, &encoded);
    REQUIRE_OK(id_selection_init(&ids, table_m(&f), buf_bytes(&encoded), &f.err));
    EXPECT_UINT(ids.run_count, 2);
    EXPECT_UINT(ids.series_count, 5001);
    EXPECT(!id_selection_has(&ids, 100));
    id_selection_deinit(&ids);
    encoded.size--;
    EXPECT_ERR(id_selection_init(&ids, table_m(&f), buf_bytes(&encoded), &f.err), ERR_INVALID);
    buf_deinit(&encoded);
    id_selection_draft_deinit(&draft);
    fixture_close(&f);
}

TEST(id_selection_draft, many_distinct_values_take_little_memory_and_keep_their_series)
{
    enum { COUNT = 250000, PERIOD = 200000 };
    struct id_selection_draft draft = {0};
    for (uint64_t id = 1; id <= COUNT; id++) {
        uint64_t value = id % PERIOD;
        id_selection_draft_add(&draft, &(struct series){.id = id}, bytes_of(&value, sizeof value));
    }
    EXPECT(id_selection_draft_size(&draft) / COUNT < 60);
    struct buf encoded = {0};
    id_selection_draft_encode(&draft, &encoded);
    struct cursor in = cursor_of(buf_bytes(&encoded));
    (void)cursor_u64(&in);
    size_t count = cursor_varint(&in);
    struct bytes *values = mem_array(count, sizeof *values);
    for (size_t i = 0; i < count; i++) {
        values[i] = cursor_blob(&in);
    }
    size_t right = 0;
    for (uint64_t id = 1; id <= COUNT; id++) {
        uint64_t value = id % PERIOD;
        (void)cursor_varint(&in);
        (void)cursor_varint(&in);
        size_t number = cursor_varint(&in);
        right += number < count && bytes_equal(values[number], bytes_of(&value, sizeof value));
    }
    EXPECT_UINT(right, COUNT);
    mem_free(values);
    buf_deinit(&encoded);
    id_selection_draft_deinit(&draft);
}
