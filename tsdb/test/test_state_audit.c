/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/state/state_audit.h"

#include "tsdb/catalog/catalog_state.h"
#include "tsdb/rollup/rollup_twins.h"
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
