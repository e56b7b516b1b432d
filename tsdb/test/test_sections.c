/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/state/sections.h"

#include "tsdb/checkpoint/manifest.h"
#include "tsdb/test/fixture.h"

static struct hash128 hash_now(struct fixture *f)
{
    struct hash128 hash = {0};
    struct tsdb_view *v = tsdb_view_pin(f->db);
    EXPECT_OK(tsdb_view_hash(v, &hash, &f->err));
    tsdb_view_unpin(v);
    return hash;
}

static unsigned manifest_format(struct fixture *f, uint64_t index)
{
    char name[TSDB_NAME_SIZE];
    char path[IO_PATH_MAX];
    struct buf file = {0};
    tsdb_manifest_name(index, name);
    REQUIRE_OK(io_join(path, "tsdb", name, &f->err));
    REQUIRE_OK(io_read_file(f->io, path, 1 << 20, &file, &f->err));
    unsigned format = bytes_get_u16(file.data + 4);
    buf_deinit(&file);
    return format;
}

TEST(sections, a_checkpoint_keeps_the_cluster_version_and_the_sections)
{
    struct fixture f = fixture_open(false);
    EXPECT_UINT(tsdb_cluster_version(f.db), 1);
    EXPECT_OK(put(&f, "a", "1 1 1 true x"));
    EXPECT_OK(raise_cluster_version(&f, 2));
    uint64_t raised = f.index;
    EXPECT_OK(create_table(&f, "later"));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_UINT(manifest_format(&f, f.index), 7);
    struct hash128 before = hash_now(&f);
    tsdb_close(f.db);
    REQUIRE_OK(open_at(&f, f.index));
    EXPECT_UINT(tsdb_cluster_version(f.db), 2);
    EXPECT_UINT(tsdb_cluster_version_index(f.db), raised);
    EXPECT(hash128_equal(hash_now(&f), before));
    fixture_close(&f);
}

TEST(sections, version_3_is_reached_from_each_earlier_version_and_has_its_own_format)
{
    for (uint32_t from = CLUSTER_VERSION_1; from < CLUSTER_VERSION_3; from++) {
        struct fixture f = fixture_open(false);
        EXPECT_OK(raise_cluster_version(&f, from));
        EXPECT_OK(put(&f, "a", "1 1 1 true x"));
        EXPECT_OK(checkpoint(&f, NULL));
        EXPECT_UINT(manifest_format(&f, f.index), 5 + from);
        EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_3));
        EXPECT_OK(checkpoint(&f, NULL));
        EXPECT_UINT(manifest_format(&f, f.index), 8);
        struct hash128 before = hash_now(&f);
        tsdb_close(f.db);
        REQUIRE_OK(open_at(&f, f.index));
        EXPECT_UINT(tsdb_cluster_version(f.db), CLUSTER_VERSION_3);
        EXPECT(hash128_equal(hash_now(&f), before));
        fixture_close(&f);
    }
}

TEST(sections, a_checkpoint_frozen_before_the_raise_is_written_at_version_1)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(freeze(&f));
    uint64_t frozen = f.index;
    EXPECT_OK(raise_cluster_version(&f, 2));
    EXPECT_OK(finish_frozen(&f, NULL));
    EXPECT_UINT(tsdb_cluster_version(f.db), 2);
    EXPECT_UINT(manifest_format(&f, frozen), 6);
    tsdb_close(f.db);
    REQUIRE_OK(open_at(&f, frozen));
    EXPECT_UINT(tsdb_cluster_version(f.db), 1);
    EXPECT_UINT(tsdb_cluster_version_index(f.db), 0);
    fixture_close(&f);
}

TEST(sections, the_version_only_rises_and_an_unknown_one_stops_the_node)
{
    struct fixture f = fixture_open(false);
    struct hash128 at_1 = hash_now(&f);
    EXPECT_OK(raise_cluster_version(&f, 2));
    struct hash128 at_2 = hash_now(&f);
    EXPECT(!hash128_equal(at_1, at_2));
    EXPECT_OK(raise_cluster_version(&f, 1));
    EXPECT_OK(raise_cluster_version(&f, 2));
    EXPECT(hash128_equal(hash_now(&f), at_2));
    uint64_t applied = f.index;
    EXPECT_ERR(raise_cluster_version(&f, CLUSTER_VERSION_MAX + 1), ERR_UNSUPPORTED);
    EXPECT_UINT(tsdb_applied_index(f.db), applied);
    fixture_close(&f);
}

TEST(sections, bad_framing_and_unknown_sections_are_refused)
{
    EXPECT_OK(sections_check((struct bytes){0}, NULL));
    EXPECT_OK(sections_check(bytes_of("\x01\x01\x05", 3), NULL));
    EXPECT_ERR(sections_check(bytes_of("\x01\x02\x05", 3), NULL), ERR_CORRUPT);
    EXPECT_ERR(sections_check(bytes_of("\x01\x00", 2), NULL), ERR_CORRUPT);
    EXPECT_ERR(sections_check(bytes_of("\x01\x01\x05\x01\x01\x05", 6), NULL), ERR_CORRUPT);
    EXPECT_ERR(sections_check(bytes_of("\x7f\x01\x05", 3), NULL), ERR_UNSUPPORTED);
    struct fixture f = fixture_open(true);
    EXPECT_OK(raise_cluster_version(&f, 2));
    EXPECT_ERR(sections_load(f.db, bytes_of("\x01\x02\x05\x05", 4), &f.err), ERR_CORRUPT);
    EXPECT_CONTAINS(f.err.text, "section \"upgrade\"");
    fixture_close(&f);
}
