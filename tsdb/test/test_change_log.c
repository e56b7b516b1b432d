/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/state/db.h"
#include "tsdb/test/changes_fixture.h"

static bool has_table(const struct fixture *f)
{
    return catalog_internal_table(f->db->versions.current->catalog) != NULL;
}

TEST(change_log, a_slot_needs_cluster_version_2_and_keeps_the_level_logical)
{
    struct fixture f = fixture_open(false);
    EXPECT_ERR(change_slot(&f, SLOT_CREATE, "s", 0), ERR_STATE);
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_2));
    EXPECT_ERR(change_slot(&f, SLOT_CREATE, "s", 0), ERR_STATE);
    EXPECT_OK(set_setting(&f, "wal_level", "logical"));
    EXPECT(!has_table(&f));
    EXPECT_OK(change_slot(&f, SLOT_CREATE, "s", 0));
    EXPECT(has_table(&f));
    EXPECT_UINT(catalog_table_count(f.db->versions.current->catalog), 1);
    EXPECT_ERR(set_setting(&f, "wal_level", NULL), ERR_STATE);
    EXPECT_OK(change_slot(&f, SLOT_DROP, "s", 0));
    EXPECT(!has_table(&f));
    EXPECT_OK(set_setting(&f, "wal_level", NULL));
    fixture_close(&f);
}

TEST(change_log, a_node_that_opens_a_checkpoint_continues_like_one_that_ran_on)
{
    struct fixture nodes[] = {changes_open(), changes_open()};
    EXPECT_OK(set_setting(&nodes[0], "ts.series.per_file", "2"));
    EXPECT_OK(set_setting(&nodes[1], "ts.series.per_file", "2"));
    for (int round = 0; round < 12; round++) {
        for (size_t i = 0; i < 2; i++) {
            put_many(&nodes[i], round * 100);
            uint64_t first = nodes[i].index;
            put_many(&nodes[i], round * 100 + 50);
            if (round % 5 == 4) {
                EXPECT_OK(change_slot(&nodes[i], SLOT_ADVANCE, "s", first));
            }
            put_many(&nodes[i], round);
            EXPECT_OK(checkpoint(&nodes[i], NULL));
        }
        tsdb_close(nodes[1].db);
        REQUIRE_OK(open_at(&nodes[1], nodes[1].index));
        expect_same_manifest(&nodes[0], &nodes[1]);
    }
    EXPECT_SAME_HASH(state_hash(&nodes[0]), state_hash(&nodes[1]));
    EXPECT_UINT(count_lines(peek(&nodes[0], "s")), (2 + 2 * 3) * 102);
    EXPECT_STR(peek(&nodes[0], "s"), peek(&nodes[1], "s"));
    EXPECT_OK(change_slot(&nodes[1], SLOT_DROP, "s", 0));
    EXPECT_OK(checkpoint(&nodes[1], NULL));
    tsdb_close(nodes[1].db);
    REQUIRE_OK(open_at(&nodes[1], nodes[1].index));
    EXPECT_STR(scan_all(&nodes[1]), scan_all(&nodes[0]));
    fixture_close(&nodes[0]);
    fixture_close(&nodes[1]);
}

TEST(change_log, checkpoints_free_what_the_slots_have_confirmed)
{
    struct fixture f = changes_open();
    for (int i = 0; i < 40; i++) {
        put_many(&f, 0);
    }
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_UINT(tsdb_storage(f.db).rows, 100 + 40);
    EXPECT_UINT(count_lines(consume(&f)), 40 * 102);
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_UINT(tsdb_storage(f.db).rows, 100);
    fixture_close(&f);
}

TEST(change_log, a_slot_above_the_limit_says_that_it_lost_changes)
{
    struct fixture f = changes_open();
    EXPECT_OK(set_setting(&f, "max_slot_wal_keep_size", "8KiB"));
    put_many(&f, 0);
    EXPECT_OK(change_slot(&f, SLOT_CREATE, "later", 0));
    put_many(&f, 100);
    EXPECT_STR(peek(&f, "s"),
               "replication slot \"s\" has lost its changes after 0/5, because it exceeded "
               "max_slot_wal_keep_size or the WAL was corrupt at 0/9: drop it, create it again and "
               "copy the tables");
    EXPECT_UINT(count_lines(peek(&f, "later")), 102);
    put_many(&f, 200);
    EXPECT(!has_table(&f));
    EXPECT_OK(checkpoint(&f, NULL));
    tsdb_close(f.db);
    REQUIRE_OK(open_at(&f, f.index));
    EXPECT(strstr(peek(&f, "later"), "has lost") != NULL);
    EXPECT_OK(change_slot(&f, SLOT_CREATE, "again", 0));
    put_many(&f, 300);
    EXPECT_UINT(count_lines(peek(&f, "again")), 102);
    fixture_close(&f);
}
