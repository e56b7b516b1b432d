/* SPDX-License-Identifier: Apache-2.0 */
/* The bytes that checkpoints and merges make of it are looked at in test_checkpoint.c and
 * test_compaction.c. */
#include "tsdb/checkpoint/part_build.h"

#include "base/cpu.h"
#include "base/random.h"
#include "io/io_posix.h"
#include "testkit/test.h"
#include "tsdb/catalog/active_series.h"
#include "tsdb/state/db.h"
#include "tsdb/store/part_source.h"
#include "tsdb/test/fixture.h"

/* The VGroup whose memory table has rows. */
static unsigned vgroup_with_rows(const struct fixture *f)
{
    const struct memory *m = f->db->versions.current->active;
    unsigned i = 0;
    while (i < VGROUP_COUNT && memtable_row_count(m->tables[i]) == 0) {
        i++;
    }
    REQUIRE(i < VGROUP_COUNT);
    return i;
}

static struct part_build *build_open(struct fixture *f)
{
    const struct version *v = f->db->versions.current;
    const struct part_info info = {
        .vgroup = vgroup_with_rows(f), .index_from = 1, .index_until = f->index};
    const struct part_content content = {
        .index = f->index,
        .catalog = v->catalog,
        .tombstones = v->tombstones,
        .memory = v->active->tables[info.vgroup],
        .parts = v->parts->items[info.vgroup],
        .part_count = v->parts->counts[info.vgroup],
    };
    struct part_build *b = NULL;
    REQUIRE_OK(part_build_open(f->io, "tsdb", &info, &content, &b, &f->err));
    return b;
}

TEST(part_build, has_the_rows_that_deletes_have_left)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(put(&f, "a", "1 1 - - -\n2 2 - - -\n3 3 - - -"));
    EXPECT_OK(delete_rows(&f, NULL, NULL, 2, 3));
    struct part_build *b = build_open(&f);
    struct part *p = NULL;
    uint64_t budget = 1000000;
    bool whole = false;
    EXPECT_OK(part_build_step(b, &budget, &whole, &f.err));
    EXPECT(whole);
    EXPECT(budget < 1000000);
    EXPECT_UINT(part_build_rows(b), 2);
    EXPECT_OK(part_build_finish(b, &p, &f.err));
    REQUIRE(p != NULL);
    EXPECT_UINT(part_info(p)->row_count, 2);
    EXPECT_OK(part_verify(p, &f.err));
    part_close(p);
    part_build_close(b);
    EXPECT_UINT(count_files(&f, ""), 1);
    fixture_close(&f);
}

TEST(part_build, leaves_no_file_without_rows_or_when_it_is_closed)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(put(&f, "a", "1 1 - - -"));
    struct part_build *b = build_open(&f);
    EXPECT_UINT(count_files(&f, ""), 1);
    part_build_close(b);
    EXPECT_UINT(count_files(&f, ""), 0);
    EXPECT_OK(drop_table(&f, "m"));
    b = build_open(&f);
    struct part *p = NULL;
    uint64_t budget = 1000000;
    bool whole = false;
    EXPECT_OK(part_build_step(b, &budget, &whole, &f.err));
    EXPECT(whole);
    EXPECT_OK(part_build_finish(b, &p, &f.err));
    EXPECT(p == NULL);
    part_build_close(b);
    EXPECT_UINT(count_files(&f, ""), 0);
    fixture_close(&f);
}

static size_t count_beneath(struct fixture *f)
{
    struct part_build *b = build_open(f);
    size_t count = part_build_beneath(b);
    part_build_close(b);
    return count;
}

/* Else a checkpoint of a table whose rows join would look up each series in each part. */
TEST(part_build, looks_only_at_older_parts_that_have_rows_of_the_new_times)
{
    enum { PARTS = 20 };
    struct fixture f = fixture_open(false);
    EXPECT_OK(set_setting(&f, "ts.dedup.rule", "merge"));
    EXPECT_OK(checkpoint(&f, NULL)); /* it holds for what comes now */
    for (int i = 0; i < PARTS; i++) {
        char rows[60];
        (void)snprintf(rows, sizeof rows, "%d 1 - - -\n%d 1 - - -", i * 10, i * 10 + 5);
        EXPECT_OK(put(&f, "a", rows));
        EXPECT_OK(freeze_beside(&f));
        EXPECT_OK(finish_frozen(&f, NULL));
    }
    EXPECT_UINT(part_set_count(f.db->versions.current->parts), PARTS);
    EXPECT_OK(put(&f, "a", "200 - 1 - -"));
    EXPECT_UINT(count_beneath(&f), 0);
    EXPECT_OK(put(&f, "a", "187 - 1 - -"));
    EXPECT_UINT(count_beneath(&f), 1);
    EXPECT_OK(put(&f, "a", "185 - 1 - -\n165 - 1 - -"));
    EXPECT_UINT(count_beneath(&f), 4);
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_CONTAINS(scan_all(&f), "a,-,- 185 1 1 - -\n");
    fixture_close(&f);
}

/* --- small steps --- */

/* A checkpoint with one part: a full block and a short one, of a gauge, a decimal and nulls. */
static struct fixture with_walks(uint32_t cluster_version)
{
    struct fixture f = fixture_open(false);
    for (uint32_t version = CLUSTER_VERSION_2; version <= cluster_version; version++) {
        EXPECT_OK(raise_cluster_version(&f, version));
    }
    struct random random = random_seeded(1);
    int level = 5000;
    for (int from = 0; from < LIMIT_BLOCK_ROWS_MAX + 100; from += 100) {
        struct buf rows = {0};
        for (int i = from; i < from + 100; i++) {
            int reach = random_chance(&random, 1, 4) ? 3 : 1;
            level += (int)random_between(&random, 0, 2 * (uint64_t)reach) - reach;
            buf_printf(&rows, "%d %d %d.%d %s -\n", i * 10, level, level / 10, level % 10,
                       i % 7 == 0 ? "true" : "-");
        }
        buf_put_u8(&rows, 0);
        EXPECT_OK(put(&f, "a", (const char *)rows.data));
        buf_deinit(&rows);
    }
    EXPECT_OK(checkpoint(&f, NULL));
    return f;
}

static struct part *const *only_part(const struct fixture *f)
{
    const struct part_set *parts = f->db->versions.current->parts;
    REQUIRE(part_set_count(parts) == 1);
    unsigned vgroup = 0;
    while (parts->counts[vgroup] == 0) {
        vgroup++;
    }
    return parts->items[vgroup];
}

static struct buf read_part(struct fixture *f, const struct part *p)
{
    char name[PART_NAME_SIZE];
    char path[IO_PATH_MAX];
    struct buf bytes = {0};
    part_name(part_info(p)->hash, name);
    REQUIRE_OK(io_join(path, "tsdb", name, &f->err));
    REQUIRE_OK(io_read_file(f->io, path, LIMIT_MIB, &bytes, &f->err));
    return bytes;
}

/* Version 4 has no small steps, because release 0.2.0 must read it and write the same bytes. */
TEST(part_build, writes_the_kept_bytes_of_each_version_with_and_without_vector_instructions)
{
    static const char *const paths[] = {TEST_DATA_DIR "/golden/walks/part-version-4",
                                        TEST_DATA_DIR "/golden/walks/part-version-5"};
    for (unsigned i = 0; i < 4; i++) {
        test_context("%s, vector instructions %s", paths[i / 2], i % 2 == 0 ? "off" : "on");
        cpu_allow_vectors(i % 2 != 0);
        struct fixture f = with_walks(CLUSTER_VERSION_2 + i / 2);
        struct buf written = read_part(&f, *only_part(&f));
        struct buf golden = {0};
        REQUIRE_OK(io_read_file(io_posix(), paths[i / 2], LIMIT_MIB, &golden, &f.err));
        EXPECT(bytes_equal(buf_bytes(&written), buf_bytes(&golden)));
        buf_deinit(&golden);
        buf_deinit(&written);
        fixture_close(&f);
    }
}

TEST(part_build, merging_an_older_part_gives_the_blocks_of_the_newer_version)
{
    struct fixture old = with_walks(CLUSTER_VERSION_2);
    struct fixture new = with_walks(CLUSTER_VERSION_3);
    EXPECT_OK(raise_cluster_version(&old, CLUSTER_VERSION_3));
    const struct version *v = old.db->versions.current;
    const struct part_content content = {.index = old.index,
                                         .catalog = v->catalog,
                                         .tombstones = v->tombstones,
                                         .parts = only_part(&old),
                                         .part_count = 1};
    const struct part_info *want = part_info(*only_part(&new));
    EXPECT(want->size < part_info(*only_part(&old))->size / 8 * 7);
    struct part_build *b = NULL;
    struct part *merged = NULL;
    uint64_t budget = UINT64_MAX;
    bool whole = false;
    REQUIRE_OK(part_build_open(old.io, "tsdb", want, &content, &b, &old.err));
    EXPECT_OK(part_build_step(b, &budget, &whole, &old.err));
    REQUIRE_OK(part_build_finish(b, &merged, &old.err));
    EXPECT_SAME_HASH(part_info(merged)->hash, want->hash);
    part_close(merged);
    part_build_close(b);
    fixture_close(&old);
    fixture_close(&new);
}

TEST(part_build, rows_in_small_steps_read_like_packed_ones)
{
    struct fixture old = with_walks(CLUSTER_VERSION_2);
    struct fixture new = with_walks(CLUSTER_VERSION_3);
    struct rows rows[2];
    struct part_source sources[2];
    const struct fixture *both[] = {&old, &new};
    size_t total = 0;
    for (size_t i = 0; i < 2; i++) {
        static const uint32_t places[] = {1, 2};
        const struct table *t = catalog_table(both[i]->db->versions.current->catalog, 0);
        rows_init(&rows[i], t, places, 2);
        part_source_init(&sources[i], *only_part(both[i]), active_series_at(t->series, 0)->id,
                         INT64_MIN, INT64_MAX);
    }
    for (size_t block = 0; block < 2; block++) {
        REQUIRE_OK(part_source_next(&sources[0], &rows[0], &old.err));
        REQUIRE_OK(part_source_next(&sources[1], &rows[1], &new.err));
        REQUIRE(rows[0].count == rows[1].count);
        EXPECT_MEM(rows[0].columns[0].words, rows[1].columns[0].words, rows[0].count * 8);
        EXPECT_MEM(rows[0].columns[1].words, rows[1].columns[1].words, rows[0].count * 8);
        total += rows[0].count;
    }
    EXPECT_UINT(total, 4200);
    for (size_t i = 0; i < 2; i++) {
        part_source_deinit(&sources[i]);
        rows_deinit(&rows[i]);
    }
    fixture_close(&old);
    fixture_close(&new);
}
