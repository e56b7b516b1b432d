/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/store/blob_part.h"

#include "base/random.h"
#include "tsdb/test/fixture.h"

TEST(blob_part, content_of_several_pieces_reads_back)
{
    struct fixture f = fixture_open(true);
    const struct part_info info = {
        .vgroup = PART_GROUP_LIST, .index_from = 1, .index_until = 2, .index_deletes = 2};
    struct random r = random_seeded(1);
    struct buf content = {0};
    struct buf loaded = {0};
    struct part *file = NULL;
    while (content.size <= (size_t)2 * LIMIT_STRING_SIZE_MAX) {
        buf_put_u8(&content, (uint8_t)random_below(&r, 256));
    }
    REQUIRE_OK(blob_part_write(f.io, "tsdb", &info, buf_bytes(&content), &file, &f.err));
    EXPECT_UINT(part_info(file)->row_count, 3);
    EXPECT_OK(blob_part_load(file, &loaded, &f.err));
    EXPECT(bytes_equal(buf_bytes(&loaded), buf_bytes(&content)));
    part_close(file);
    buf_deinit(&content);
    buf_deinit(&loaded);
    fixture_close(&f);
}
