/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/state/state_audit.h"

#include "testkit/fake_disk_damage.h"
#include "tsdb/catalog/catalog_state.h"
#include "tsdb/rollup/rollup_compute.h"
#include "tsdb/rollup/rollup_twins.h"
#include "tsdb/test/fixture_series.h"
#include "tsdb/test/keep_fixture.h"

static void expect_fault(struct fixture *f, const char *text)
{
    EXPECT_ERR(state_audit(f->db, NULL, &f->err), ERR_STATE);
    EXPECT_CONTAINS(f->err.text, text);
    fixture_close(f);
}

TEST(state_audit, finds_a_change_that_was_not_announced_to_a_view)
{
    enum { REPLACED, ADDED, DELETED };
    for (int change = REPLACED; change <= DELETED; change++) {
        struct fixture f = open_views();
        put_value(&f, "a", 5, 1);
        advance(&f, 10000);
        (void)refresh(&f);
        f.audits = false;
        f.db->weaken = TSDB_WEAKEN_ROLLUP_LEVELS;
        if (!db_is_weakened(f.db, TSDB_WEAKEN_ROLLUP_LEVELS)) {
            fixture_close(&f);
            test_skip("a release build has no test switches");
            return;
        }
        if (change == DELETED) {
            EXPECT_OK(delete_rows(&f, "host", "a", 0, 10));
        } else {
            put_value(&f, change == ADDED ? "b" : "a", 5, 2);
        }
        expect_fault(&f, "coarse: the clean bucket at 0 ");
    }
}

TEST(state_audit, finds_a_twin_without_its_series)
{
    struct fixture f = open_views();
    const struct table *store = relation(&f, FINE)->store;
    uint8_t room[ROLLUP_TWIN_KEY_SIZE];
    struct bytes key = rollup_twin_key(store, 77, room);
    (void)series_set_add(store->series, f.db->series_id_next++, f.index, key, key);
    expect_fault(&f, "fine: a twin has no series");
}

TEST(state_audit, finds_a_series_in_two_places)
{
    struct fixture f = open_keeping();
    const struct table *store = finest_level(&f)->store;
    uint64_t id = f.db->series_id_next - 1;
    uint8_t room[ROLLUP_TWIN_KEY_SIZE];
    struct bytes key = rollup_twin_key(store, id, room);
    (void)series_set_add(store->series, id, f.index, key, key);
    expect_fault(&f, "in two places");
}

TEST(state_audit, finds_a_level_that_has_not_followed_its_table)
{
    struct fixture f = open_keeping();
    relation(&f, SOURCE_ID)->columns[1].declared.lacks_history = true;
    expect_fault(&f, "m@1s: it does not match its table");
}

TEST(state_audit, finds_wrong_counts)
{
    struct fixture f = open_keeping();
    f.db->versions.current->catalog->shares[0].columns++;
    expect_fault(&f, "its columns are miscounted");
    f = open_keeping();
    f.db->series_count++;
    expect_fault(&f, "the active series are miscounted");
}

struct failing_engine {
    struct rollup_engine base;
    enum err_code code;
};

static enum err_code fail_task(struct rollup_engine *engine, const struct rollup_task *task,
                               const struct rollup_bucket **buckets, size_t *count, struct err *e)
{
    (void)task;
    *buckets = NULL;
    *count = 0;
    return err_set(e, ((struct failing_engine *)engine)->code, "injected");
}

static enum err_code audit_failing(struct fixture *f, enum err_code code)
{
    struct failing_engine engine = {{.run = fail_task}, code};
    return state_audit(f->db, (struct rollup_engine *[]){&engine.base, &engine.base}, &f->err);
}

TEST(state_audit, finds_a_failed_read_that_no_part_explains)
{
    struct fixture f = open_state_view();
    put_value(&f, "a", 5, 1);
    advance(&f, 10000);
    EXPECT_OK(audit_failing(&f, ERR_INVALID));
    EXPECT_ERR(audit_failing(&f, ERR_UNAVAILABLE), ERR_STATE);
    EXPECT_ERR(audit_failing(&f, ERR_IO), ERR_STATE);
    EXPECT_ERR(audit_failing(&f, ERR_CORRUPT), ERR_STATE);
    EXPECT_CONTAINS(f.err.text, "fine: injected");
    fixture_close(&f);
}

TEST(state_audit, skips_the_buckets_of_a_corrupt_part)
{
    struct fixture f = open_views();
    put_value(&f, "a", 5, 1);
    EXPECT_OK(checkpoint(&f, &(struct tsdb_checkpoint){0}));
    const struct part_set *parts = f.db->versions.current->parts;
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        if (parts->counts[i] > 0) {
            char path[IO_PATH_MAX];
            path_of_part(parts->items[i][0], path);
            fake_disk_flip_bit(f.disk, path, PART_HEADER_SIZE, 1);
        }
    }
    advance(&f, 10000);
    EXPECT_OK(state_audit(f.db, NULL, &f.err));
    struct tsdb_damage damage[TSDB_DAMAGE_MAX];
    EXPECT(tsdb_damaged(f.db, damage) == 1);
    fixture_close(&f);
}
