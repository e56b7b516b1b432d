/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/test/fixture_vacuum.h"

static struct fixture with_dead_rows(void)
{
    struct fixture f = fixture_open_two();
    EXPECT_OK(put(&f, "a 1 -", "1 1\n2 2\n3 3\n4 4\n"));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_OK(change_rows(&f, "a 1 -", "1 1\n3 3\n", NULL));
    EXPECT_OK(change_rows(&f, "a 1 -", "4 4\n", "4 40\n"));
    return f;
}

TEST(vacuum, a_run_frees_rows_marks_and_undo_while_a_view_keeps_its_files)
{
    struct fixture f = with_dead_rows();
    struct tsdb_view *old = tsdb_view_pin(f.db);
    struct hash128 before = state_hash(&f);
    struct hash128 after = {0};
    EXPECT_UINT(undo_list_total(f.db->versions.current->undo, id_of_m(&f)).row_count, 3);
    (void)run_vacuum(&f, false);
    const struct version *v = f.db->versions.current;
    EXPECT_UINT(stored_rows(&f), 2);
    EXPECT_UINT(vacuum_state_find(v->vacuum, id_of_m(&f))->freed.row_count, 3);
    EXPECT_UINT(row_tombstones_count(tombstones_of_rows(v->tombstones)), 0);
    EXPECT_UINT(undo_list_count(v->undo), 0);
    EXPECT(tsdb_held_size(f.db) > 0);
    EXPECT_OK(tsdb_view_hash(old, &after, NULL));
    EXPECT_SAME_HASH(after, before);
    tsdb_view_unpin(old);
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_UINT(tsdb_held_size(f.db), 0);
    fixture_close(&f);
}

static void take_random_step(struct fixture *f, uint64_t seed)
{
    struct random r = random_seeded(seed);
    char tags[16];
    char row[32];
    int64_t time = (int64_t)random_below(&r, 12);
    (void)snprintf(tags, sizeof tags, "%c 1 -", (char)('a' + random_below(&r, 3)));
    (void)snprintf(row, sizeof row, "%d %d\n", (int)time, (int)random_below(&r, 99));
    uint64_t choice = random_below(&r, 16);
    if (choice < 7) {
        EXPECT_OK(put(f, tags, row));
    } else if (choice < 11) {
        EXPECT_OK(change_rows(f, tags, row, choice < 9 ? row : NULL));
    } else if (choice < 13) {
        EXPECT_OK(delete_rows(f, NULL, NULL, time, time + 2));
    } else if (choice == 13) {
        start_vacuum(f, false);
    }
}

static void write_checkpoint(struct fixture *f, bool postpones_merge)
{
    EXPECT_OK(postpones_merge ? freeze_beside(f) : freeze(f));
    EXPECT_OK(finish_frozen(f, NULL));
}

TEST(vacuum, a_node_that_restarts_at_every_checkpoint_writes_the_same_files)
{
    for (uint64_t seed = 1; seed <= 6; seed++) {
        struct fixture nodes[] = {fixture_open_two(), fixture_open_two()};
        struct random r = random_seeded(seed);
        for (uint64_t step = 0; step < 240; step++) {
            test_context("seed %d, step %d", (int)seed, (int)step);
            bool postpones = random_chance(&r, 1, 2);
            for (size_t i = 0; i < 2; i++) {
                take_random_step(&nodes[i], seed * 1000 + step);
            }
            if (step % 6 == 5) {
                write_checkpoint(&nodes[0], postpones);
                write_checkpoint(&nodes[1], postpones);
                expect_same_manifest(&nodes[0], &nodes[1]);
                restart(&nodes[1]);
            }
        }
        char *rows = mem_strdup(scan_all(&nodes[0]));
        (void)run_vacuum(&nodes[1], false);
        EXPECT_STR(scan_all(&nodes[1]), rows);
        mem_free(rows);
        fixture_close(&nodes[0]);
        fixture_close(&nodes[1]);
    }
}

TEST(vacuum, autovacuum_is_due_above_the_threshold_and_not_during_a_run)
{
    struct fixture f = with_dead_rows();
    struct buf body = {0};
    EXPECT(!tsdb_autovacuum_body(f.db, 5, &body));
    EXPECT_OK(set_setting(&f, "autovacuum_vacuum_threshold", "2"));
    EXPECT(tsdb_autovacuum_body(f.db, 5, &body));
    EXPECT_OK(apply_body(&f, COMMAND_VACUUM, buf_bytes(&body)));
    EXPECT(!tsdb_autovacuum_body(f.db, 6, &body));
    EXPECT_ERR(apply_body(&f, COMMAND_VACUUM, bytes_str("\x78\x01")), ERR_INVALID);
    buf_deinit(&body);
    fixture_close(&f);
}

/* Writes rows of about 'size' bytes at the times from 1 to 'count'. */
static void put_long_rows(struct fixture *f, const char *table, unsigned count, size_t size)
{
    struct random r = random_seeded(f->index);
    struct buf row = {0};
    for (unsigned i = 1; i <= count; i++) {
        buf_reset(&row);
        buf_printf(&row, "%u 1 - - ", i);
        uint8_t *text = buf_extend(&row, size + 1);
        for (size_t j = 0; j < size; j++) {
            text[j] = (uint8_t)random_between(&r, '0', '~');
        }
        text[size] = '\0';
        REQUIRE_OK(put_in(f, table, "a 1 -", (const char *)row.data));
    }
    buf_deinit(&row);
}

static void delete_until(struct fixture *f, const char *table, int64_t until)
{
    struct buf body = {0};
    make_delete_request(&body, NULL, NULL, 0, until);
    wire_put_str(&body, 3, table);
    EXPECT_OK(apply_body(f, COMMAND_DELETE, buf_bytes(&body)));
    buf_deinit(&body);
}

static size_t count_due(struct fixture *f)
{
    struct buf body = {0};
    (void)tsdb_autovacuum_body(f->db, 5, &body);
    struct cursor c = cursor_of(buf_bytes(&body));
    size_t count = 0;
    for (uint64_t id = 0, rows = 0; vacuum_next_table(&c, &id, &rows);) {
        count++;
    }
    buf_deinit(&body);
    return count;
}

TEST(vacuum, autovacuum_waits_until_the_dead_rows_of_all_tables_are_worth_a_large_rewrite)
{
    struct fixture f = fixture_open_two();
    EXPECT_OK(create_table(&f, "second"));
    EXPECT_OK(create_table(&f, "stays"));
    put_long_rows(&f, "m", 200, 10000);
    put_long_rows(&f, "second", 200, 10000);
    put_long_rows(&f, "stays", 1400, 10000);
    EXPECT_OK(checkpoint(&f, NULL));
    delete_until(&f, "m", 180);
    EXPECT_UINT(count_due(&f), 0);
    EXPECT_OK(set_setting(&f, "autovacuum_vacuum_scale_factor", "0.05"));
    EXPECT_UINT(count_due(&f), 1);
    EXPECT_OK(set_setting(&f, "autovacuum_vacuum_scale_factor", "0.2"));
    delete_until(&f, "second", 100);
    delete_until(&f, "second", 180);
    EXPECT_UINT(count_due(&f), 2);
    fixture_close(&f);
}

/* One part with 100 rows, of which the table d.m has 'count'. */
static struct fixture with_shared_part(unsigned count)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_4));
    EXPECT_OK(create_table(&f, "stays"));
    put_long_rows(&f, "m", count, 200);
    put_long_rows(&f, "stays", 100 - count, 200);
    EXPECT_OK(checkpoint(&f, NULL));
    return f;
}

static uint64_t rows_after_compaction(struct fixture *f, uint64_t table_id)
{
    EXPECT_OK(checkpoint(f, NULL));
    EXPECT_OK(checkpoint(f, NULL));
    EXPECT_UINT(tsdb_compaction_index(f->db), 0);
    return vacuum_stored_amount(f->db->versions.current->parts, table_id).row_count;
}

TEST(vacuum, a_dropped_or_expired_table_with_an_eighth_of_a_part_needs_none_from_version_5_on)
{
    for (unsigned i = 0; i < 4; i++) {
        unsigned count = i < 2 ? 20 : 5;
        struct fixture f = with_shared_part(count);
        uint64_t id = id_of_m(&f);
        EXPECT_OK(i % 2 == 0 ? drop_table(&f, "m") : retain(&f, 1000));
        expire(&f, 1000000);
        EXPECT_UINT(rows_after_compaction(&f, id), count);
        EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_5));
        EXPECT_OK(checkpoint(&f, NULL));
        restart(&f); /* the upgrade alone rewrites no part, before or after this */
        EXPECT_UINT(rows_after_compaction(&f, id), i < 2 ? 0 : count);
        EXPECT_UINT(rows_after_compaction(&f, id + 1), 100 - count);
        fixture_close(&f);
    }
}
