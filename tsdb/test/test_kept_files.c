/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/checkpoint/kept_files.h"

#include "testkit/fake_disk_damage.h"
#include "tsdb/test/fixture.h"
#include "tsdb/vacuum/vacuum.h"

/* Each of two checkpoints has one part of its own, and the newest has none. */
static struct fixture open_dropped(struct kept_candidate items[2])
{
    struct fixture f = fixture_open(false);
    for (size_t i = 0; i < 2; i++) {
        EXPECT_OK(put(&f, "a,1,-", "10 1 - - -\n"));
        EXPECT_OK(checkpoint(&f, NULL));
        items[i] = (struct kept_candidate){.index = f.index};
        EXPECT_OK(drop_table(&f, "m"));
        EXPECT_OK(create_table(&f, "m"));
    }
    EXPECT_OK(checkpoint(&f, NULL));
    return f;
}

static uint64_t clean(struct fixture *f, struct kept_candidate items[2], uint64_t size_max,
                      uint64_t reserve)
{
    struct kept_plan plan = {kept_files_open(), items, 2, .size_max = size_max, .reserve = reserve};
    EXPECT_OK(tsdb_clean_keeping(f->db, &f->index, 1, &plan, &f->err));
    kept_files_close(plan.files);
    return plan.size;
}

TEST(kept_files, the_cap_takes_the_less_valuable_and_a_full_disk_takes_all)
{
    struct kept_candidate items[2];
    struct fixture f = open_dropped(items);
    uint64_t size = clean(&f, items, 0, 0);
    EXPECT_UINT(size, items[0].size + items[1].size);
    EXPECT_UINT(count_files(&f, "part-"), 2);
    EXPECT_UINT(tsdb_cleaned_index(f.db), items[0].index);
    EXPECT(clean(&f, items, size - 1, 0) < size);
    EXPECT(items[1].fate == KEPT_EXCEEDS_CAP);
    EXPECT_UINT(count_files(&f, "part-"), 1);
    EXPECT_UINT(clean(&f, items, 0, UINT64_MAX), 0);
    EXPECT(items[0].fate == KEPT_LACKS_SPACE);
    EXPECT_UINT(count_files(&f, ""), 1);
    fixture_close(&f);
}

TEST(kept_files, a_corrupt_manifest_stays_and_does_not_stop_the_cleanup)
{
    struct kept_candidate items[2];
    struct fixture f = open_dropped(items);
    char name[TSDB_NAME_SIZE];
    char path[IO_PATH_MAX];
    tsdb_manifest_name(items[0].index, name);
    REQUIRE_OK(io_join(path, "tsdb", name, NULL));
    fake_disk_flip_bit(f.disk, path, 40, 1);
    (void)clean(&f, items, 0, 0);
    EXPECT_UINT(count_files(&f, "checkpoint-"), 3);
    EXPECT_UINT(count_files(&f, "part-"), 1);
    fixture_close(&f);
}
