/* SPDX-License-Identifier: Apache-2.0 */
/* Rows that expire: for readers at once, on disk with the checkpoints. */
#include "base/random.h"
#include "testkit/test.h"
#include "tsdb/state/db.h"
#include "tsdb/test/fixture.h"

/* Table d.m keeps 1,000 ms. */
static struct fixture retention_open(void)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(retain(&f, 1000));
    return f;
}

TEST(retention, rows_before_the_floor_are_gone_for_readers_at_once)
{
    struct fixture f = retention_open();
    EXPECT_OK(put(&f, "a", "100 1 - - -\n2000 2 - - -"));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_OK(put(&f, "a", "1499 3 - - -\n1500 4 - - -"));
    expire(&f, 2500);
    EXPECT_STR(scan_all(&f), "a,-,- 1500 4 - - -\na,-,- 2000 2 - - -\n");
    fixture_close(&f);
}

TEST(retention, one_that_reaches_back_before_1970_lets_rows_go_as_well)
{
    struct fixture f = retention_open();
    EXPECT_OK(put(&f, "a", "-2000 1 - - -\n-100 2 - - -"));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT(tsdb_retention_due(f.db, 500));
    expire(&f, 500);
    EXPECT_STR(scan_all(&f), "a,-,- -100 2 - - -\n");
    fixture_close(&f);
}

/* Who sends a backlog after an outage must not be stuck on rows that nobody wants. */
TEST(retention, rows_that_come_too_late_are_accepted_and_never_seen)
{
    struct fixture f = retention_open();
    expire(&f, 2500);
    EXPECT_OK(put(&f, "a", "1499 1 - - -\n1500 2 - - -"));
    EXPECT_UINT(f.result.rows, 2);
    EXPECT_STR(scan_all(&f), "a,-,- 1500 2 - - -\n");
    fixture_close(&f);
}

/* Rows that come after the retention was changed count by the new one. */
TEST(retention, what_has_expired_stays_gone)
{
    struct fixture f = retention_open();
    EXPECT_OK(put(&f, "a", "100 1 - - -\n2000 2 - - -"));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_OK(put(&f, "a", "200 1 - - -"));
    expire(&f, 2500);
    expire(&f, 1500); /* a clock was put back */
    expire(&f, UINT64_MAX);
    EXPECT_OK(retain(&f, 0));
    EXPECT_ERR(retain(&f, 0), ERR_EXISTS);
    expire(&f, 1000000);
    EXPECT_STR(scan_all(&f), "a,-,- 2000 2 - - -\n");
    EXPECT_OK(put(&f, "a", "300 3 - - -"));
    EXPECT_OK(put(&f, "new", "100 3 - - -"));
    const char *rows = "a,-,- 300 3 - - -\na,-,- 2000 2 - - -\nnew,-,- 100 3 - - -\n";
    EXPECT_STR(scan_all(&f), rows);
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_STR(scan_all(&f), rows);
    tsdb_close(f.db);
    REQUIRE_OK(open_at(&f, f.index));
    EXPECT_STR(scan_all(&f), rows);
    EXPECT_OK(put(&f, "a", "100 4 - - -"));
    EXPECT_STR(scan_all(&f), "a,-,- 100 4 - - -\na,-,- 300 3 - - -\na,-,- 2000 2 - - -\n"
                             "new,-,- 100 3 - - -\n");
    fixture_close(&f);
}

static size_t count_deletes(const struct fixture *f)
{
    return tombstones_count(f->db->versions.current->tombstones);
}

static enum err_code ask_to_retain(struct fixture *f, uint64_t ms)
{
    struct buf request = {0};
    struct tsdb_load load;
    make_retention_request(&request, ms);
    struct command c = {.kind = COMMAND_ALTER_TABLE, .body = buf_bytes(&request)};
    enum err_code code = tsdb_validate(f->db, &c, &load, &f->err);
    buf_deinit(&request);
    return code;
}

/* As after a start with a clock that was years ahead. */
TEST(retention, a_longer_one_leaves_a_delete_only_where_rows_may_have_expired)
{
    struct fixture f = retention_open();
    expire(&f, 1000000);
    EXPECT_OK(retain(&f, 2000));
    EXPECT_UINT(count_deletes(&f), 0);
    EXPECT_OK(put(&f, "a", "4999 1 - - -\n5000 2 - - -"));
    expire(&f, 7000); /* what it says counts from now on */
    EXPECT_STR(scan_all(&f), "a,-,- 5000 2 - - -\n");
    EXPECT_OK(retain(&f, 1000));
    EXPECT_UINT(count_deletes(&f), 0);
    EXPECT_OK(retain(&f, 2000));
    EXPECT_UINT(count_deletes(&f), 1);
    for (int i = 0; i < 2; i++) { /* the first one leaves the row out */
        EXPECT_OK(checkpoint(&f, NULL));
        EXPECT_STR(scan_all(&f), "a,-,- 5000 2 - - -\n");
    }
    EXPECT_UINT(count_deletes(&f), 0);
    fixture_close(&f);
}

TEST(retention, a_longer_one_is_refused_while_too_many_deletes_wait)
{
    struct fixture f = retention_open();
    EXPECT_OK(put(&f, "a", "100 1 - - -\n2000 2 - - -"));
    for (int i = 0; i < LIMIT_TOMBSTONES; i++) {
        EXPECT_OK(delete_rows(&f, "host", "a", i, i + 1));
    }
    EXPECT_OK(ask_to_retain(&f, 2000));
    EXPECT_OK(retain(&f, 2000)); /* nothing has expired */
    expire(&f, 4000);
    const char *why =
        "a longer retention counts as one more delete: 1024 deletes wait for the next";
    EXPECT_ERR(ask_to_retain(&f, 0), ERR_FULL);
    EXPECT_CONTAINS(f.err.text, why);
    EXPECT_ERR(retain(&f, 0), ERR_FULL);
    EXPECT_CONTAINS(f.result.text, why);
    EXPECT_OK(ask_to_retain(&f, 1000));
    EXPECT_OK(retain(&f, 1000));
    fixture_close(&f);
}

TEST(retention, a_part_whose_rows_have_all_expired_is_left_out_unread)
{
    struct fixture f = retention_open();
    EXPECT_OK(put(&f, "a", "100 1 - - -\n1000 2 - - -"));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_OK(put(&f, "a", "1800 3 - - -"));
    EXPECT_OK(checkpoint(&f, NULL));
    expire(&f, 2500);
    struct hash128 hash = state_hash(&f);
    const struct part_set *parts = f.db->versions.current->parts;
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        for (size_t j = 1; j < parts->counts[i]; j++) {
            part_set_damaged(parts->items[i][j]); /* the older one */
        }
    }
    EXPECT_OK(put(&f, "a", "2000 4 - - -"));
    struct tsdb_checkpoint c = {0};
    EXPECT_OK(checkpoint(&f, &c));
    EXPECT_UINT(c.parts_kept, 1);
    EXPECT_UINT(c.parts_written, 1);
    EXPECT(hash.low != state_hash(&f).low);
    EXPECT_STR(scan_all(&f), "a,-,- 1800 3 - - -\na,-,- 2000 4 - - -\n");
    fixture_close(&f);
}

TEST(retention, the_state_is_the_same_before_and_after_expired_rows_leave_the_disk)
{
    struct fixture f = retention_open();
    EXPECT_OK(put(&f, "a", "100 1 - - -\n1000 2 - - -\n1600 3 - - -"));
    EXPECT_OK(put(&f, "b", "100 1 - - -"));
    expire(&f, 2500);
    struct hash128 hash = state_hash(&f);
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_SAME_HASH(state_hash(&f), hash);
    uint64_t rows = 0;
    const struct part_set *parts = f.db->versions.current->parts;
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        for (size_t j = 0; j < parts->counts[i]; j++) {
            rows += part_info(parts->items[i][j])->row_count;
        }
    }
    EXPECT_UINT(rows, 1);
    fixture_close(&f);
}

/* The log is told the time only if that takes rows away. */
TEST(retention, is_due_when_rows_in_parts_have_expired_and_not_again)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(put(&f, "a", "100 1 - - -\n2000 2 - - -"));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT(!tsdb_retention_due(f.db, 1000000)); /* no table has a retention */
    EXPECT_OK(retain(&f, 1000));
    EXPECT(!tsdb_retention_due(f.db, 500));
    EXPECT(!tsdb_retention_due(f.db, 1100));
    EXPECT(tsdb_retention_due(f.db, 1200));
    expire(&f, 2500);
    EXPECT(!tsdb_retention_due(f.db, 2501)); /* too little for an entry */
    EXPECT(tsdb_retention_due(f.db, 3010));
    expire(&f, 3010);
    EXPECT(!tsdb_retention_due(f.db, 1000000)); /* nothing is left */
    fixture_close(&f);
}

/* --- many tables --- */

enum { TABLES = 7 };

static const char *const names[TABLES] = {"z", "b", "y", "c", "x", "d", "w"}; /* not as by id */

static void retain_table(struct fixture *f, const char *name, uint64_t ms)
{
    struct buf body = {0};
    wire_put_str(&body, 1, "d");
    wire_put_str(&body, 2, name);
    size_t retention = wire_begin(&body, 12);
    wire_put_uint(&body, 1, ms);
    wire_end(&body, retention);
    EXPECT_OK(apply_body(f, COMMAND_ALTER_TABLE, buf_bytes(&body)));
    buf_deinit(&body);
}

/* Some part has rows of the table that would expire, and the floor rises by a 256th of the
 * retention at least. */
static bool is_table_due(const struct version *v, const struct table *t, uint64_t now_ms)
{
    bool far = table_floor_at(t, now_ms - t->retention_ms / 256) > t->time_floor;
    bool any = false;
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        for (size_t j = 0; j < v->parts->counts[i]; j++) {
            const struct extent *x = extents_find(part_extents(v->parts->items[i][j]), t->id);
            any = any || (x != NULL && x->time_first < table_floor_at(t, now_ms) &&
                          x->time_last >= t->time_floor);
        }
    }
    return t->retention_ms > 0 && far && any;
}

TEST(retention, is_due_when_it_is_for_one_of_many_tables)
{
    enum { ROUNDS = 30, TIMES = 50, TIME_MAX = 20000 };
    struct fixture f = fixture_open(false);
    struct random r = random_seeded(1);
    unsigned answers[2] = {0};
    for (size_t i = 0; i < TABLES; i++) {
        EXPECT_OK(create_table(&f, names[i]));
        retain_table(&f, names[i], 1000 * (i + 1));
    }
    for (unsigned round = 0; round < ROUNDS; round++) {
        for (unsigned i = 0; i < 2; i++) { /* few tables in each part */
            char row[32];
            (void)snprintf(row, sizeof row, "%u 1 - - -", (unsigned)random_below(&r, TIME_MAX));
            EXPECT_OK(put_in(&f, names[random_below(&r, TABLES)], "a", row));
        }
        EXPECT_OK(checkpoint(&f, NULL));
        for (unsigned i = 0; i < TIMES; i++) {
            uint64_t now_ms = 1000 + random_below(&r, TIME_MAX);
            const struct version *v = f.db->versions.current;
            bool due = false;
            for (size_t k = 0; k < catalog_table_count(v->catalog); k++) {
                due = due || is_table_due(v, catalog_table(v->catalog, k), now_ms);
            }
            EXPECT(tsdb_retention_due(f.db, now_ms) == due);
            answers[due ? 1 : 0]++;
        }
        expire(&f, random_below(&r, (uint64_t)TIME_MAX / ROUNDS * (round + 1)));
    }
    EXPECT(answers[0] > 100 && answers[1] > 100);
    fixture_close(&f);
}
