/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/checkpoint/compaction_task.h"

#include "testkit/test.h"
#include "tsdb/test/fixture.h"
#include "tsdb/test/rollup_fixture.h"

/* With the tables d.m and d.n, which have the ids 1 and 2. */
static struct catalog *two_tables(struct fixture *f)
{
    EXPECT_OK(create_table(f, "n"));
    return tsdb_catalog(f->db);
}

TEST(compaction_task, is_valid_while_its_tables_are_what_they_were)
{
    struct fixture f = fixture_open(false);
    struct catalog *c = two_tables(&f);
    struct merge_table tables[] = {{.id = 1, .version = 1}, {.id = 2, .version = 1}};
    struct compaction_task t = {.index = 9, .tables = tables, .table_count = 2};
    EXPECT(compaction_task_is_valid(&t, c));
    tables[1].version = 2;
    EXPECT(!compaction_task_is_valid(&t, c));
    t.table_count = 1;
    EXPECT(compaction_task_is_valid(&t, c));
    tables[0].id = 3; /* dropped */
    EXPECT(!compaction_task_is_valid(&t, c));
    catalog_unref(c);
    fixture_close(&f);
}

TEST(compaction_task, has_the_parts_between_its_first_and_its_last)
{
    const struct compaction_task t = {
        .index = 90, .vgroup = 2, .index_from = 10, .index_until = 50};
    struct part_info p = {.vgroup = 2, .index_from = 10, .index_until = 20};
    EXPECT(compaction_task_has(&t, &p));
    p.vgroup = 1;
    EXPECT(!compaction_task_has(&t, &p));
    p = (struct part_info){.vgroup = 2, .index_from = 51, .index_until = 60};
    EXPECT(!compaction_task_has(&t, &p));
    p = (struct part_info){.vgroup = 2, .index_from = 1, .index_until = 9};
    EXPECT(!compaction_task_has(&t, &p));
    const struct compaction_task none = {0};
    p.vgroup = 0;
    EXPECT(!compaction_task_has(&none, &p));
}

TEST(compaction_task, is_read_as_it_was_written_and_refused_when_cut)
{
    struct merge_table tables[] = {{1, 300, INT64_MIN}, {500, 1, -7}};
    const struct compaction_task t = {.index = 1000,
                                      .vgroup = 3,
                                      .index_from = 5,
                                      .index_until = 999,
                                      .tables = tables,
                                      .table_count = 2};
    struct buf b = {0};
    compaction_task_encode(&t, &b);
    for (size_t size = 0; size <= b.size; size++) {
        struct compaction_task read;
        struct cursor in = cursor_of(bytes_of(b.data, size));
        compaction_task_decode(&in, &read);
        EXPECT(in.bad == (size < b.size));
        if (size == b.size) {
            struct buf again = {0};
            compaction_task_encode(&read, &again);
            EXPECT(bytes_equal(buf_bytes(&b), buf_bytes(&again)));
            buf_deinit(&again);
        }
        compaction_task_deinit(&read);
    }
    buf_deinit(&b);
}

TEST(compaction_task, a_restart_still_awaits_the_merge_of_a_quiet_vgroup)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_5));
    for (unsigned parts = 1; parts <= 4; parts++) {
        for (size_t first = 0; first < 500000; first += 50000) {
            put_many_from(&f, "a", first, 50000, 1);
        }
        EXPECT_OK(checkpoint(&f, NULL));
        tsdb_close(f.db);
        REQUIRE_OK(open_at(&f, f.index));
        EXPECT(tsdb_compaction_awaits_quiet(f.db) == (parts == 4));
    }
    fixture_close(&f);
}
