/* SPDX-License-Identifier: Apache-2.0 */
/* The bytes that checkpoints and merges make of it are looked at in test_checkpoint.c and
 * test_compaction.c. */
#include "tsdb/checkpoint/part_build.h"

#include "testkit/test.h"
#include "tsdb/db.h"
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
