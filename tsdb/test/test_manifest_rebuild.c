/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/repair/manifest_rebuild.h"

#include "testkit/fake_disk_damage.h"
#include "testkit/test.h"
#include "tsdb/test/fixture.h"

static struct fixture open_with_checkpoint(struct buf *manifest)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(put(&f, "a", "1 1 1.5 true x"));
    EXPECT_OK(checkpoint(&f, NULL));
    read_manifest(&f, manifest);
    return f;
}

TEST(manifest_rebuild, finds_the_newest_manifest_only_if_it_is_corrupt)
{
    struct buf right = {0};
    struct buf found = {0};
    struct fixture f = open_with_checkpoint(&right);
    char name[TSDB_NAME_SIZE];
    char path[IO_PATH_MAX];
    EXPECT_UINT(manifest_rebuild_find(f.io, "tsdb", &found), 0);
    EXPECT_UINT(manifest_rebuild_find(f.io, "missing", &found), 0);
    tsdb_manifest_name(f.index, name);
    REQUIRE_OK(io_join(path, "tsdb", name, &f.err));
    fake_disk_flip_bit(f.disk, path, 30, 0);
    right.data[30] ^= 1;
    EXPECT_UINT(manifest_rebuild_find(f.io, "tsdb", &found), f.index);
    EXPECT(bytes_equal(buf_bytes(&found), buf_bytes(&right)));
    buf_deinit(&found);
    buf_deinit(&right);
    fixture_close(&f);
}

TEST(manifest_rebuild, merges_copies_of_any_size_into_the_manifest_that_was_asked_for)
{
    struct buf right = {0};
    struct buf out = {0};
    struct buf copies[4] = {0}; /* the last one is empty */
    struct fixture f = open_with_checkpoint(&right);
    uint64_t term = 0;
    for (size_t i = 0; i < 3; i++) {
        buf_put_bytes(&copies[i], buf_bytes(&right));
    }
    copies[0].size -= 30;
    copies[1].data[9] ^= 1;
    copies[2].data[50] ^= 1;
    buf_put_zeros(&copies[2], 100);
    EXPECT(!manifest_rebuild(f.index, &copies[2], 2, &out, &term));
    EXPECT(!manifest_rebuild(f.index + 1, copies, 4, &out, &term));
    EXPECT(manifest_rebuild(f.index, copies, 4, &out, &term));
    EXPECT(bytes_equal(buf_bytes(&out), buf_bytes(&right)));
    EXPECT_UINT(term, tsdb_applied_term(f.db));
    for (size_t i = 0; i < 4; i++) {
        buf_deinit(&copies[i]);
    }
    buf_deinit(&out);
    buf_deinit(&right);
    fixture_close(&f);
}
