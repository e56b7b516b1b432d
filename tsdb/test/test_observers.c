/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/changes/change_log.h"
#include "tsdb/test/fixture_steps.h"
#include "tsdb/test/keep_fixture.h"

static void start_streaming(struct fixture *f)
{
    struct buf body = {0};
    REQUIRE_OK(set_setting(f, "wal_level", "logical"));
    slot_change_put(&body, &(struct slot_change){.action = SLOT_CREATE, .name = bytes_str("s")});
    REQUIRE_OK(apply_body(f, COMMAND_SLOT, buf_bytes(&body)));
    buf_deinit(&body);
}

static uint64_t hash_after(struct fixture *f, uint64_t before)
{
    struct hash128 hash = {0};
    struct tsdb_view *v = tsdb_view_pin(f->db);
    EXPECT_OK(tsdb_view_hash(v, &hash, &f->err));
    tsdb_view_unpin(v);
    uint64_t sum = (before * 31) + hash.low;
    for (size_t kind = 0; kind <= WRITE_LOSS_ROWS_IN_1970; kind++) {
        sum = (sum * 31) + f->result.losses.of[kind].count + f->result.losses.of[kind].table_id;
    }
    return sum;
}

/* Applies a command, or adds a step. A purge may be refused. */
static void change_at_random(struct fixture *f, struct random *r, int64_t now, struct buf *steps)
{
    const char host[] = {(char)('a' + random_below(r, 5)), 0};
    const char *up = random_chance(r, 1, 2) ? "true" : "false";
    int64_t time = now - (int64_t)(250 * random_below(r, 36));
    int64_t first = random_chance(r, 1, 3) ? INT64_MIN : time - 2000;
    int64_t last = random_chance(r, 1, 4) ? INT64_MAX : time;
    bool is_all = random_chance(r, 1, 4);
    char tags[32];
    char row[64];
    (void)snprintf(tags, sizeof tags, "%s 1 %s", host, up);
    (void)snprintf(row, sizeof row, "%" PRId64 " 1 - - -\n", time);
    uint64_t choice = random_below(r, 12);
    if (choice == 0) {
        (void)delete_rows(f, is_all ? NULL : "host", host, first, last);
    } else if (choice == 1) {
        step_delete(steps, is_all ? NULL : host, first, last);
    } else if (choice == 2) {
        EXPECT_OK(set_tag(f, "host", host, "up", up));
    } else if (choice == 3) {
        step_tag(steps, host, "up", up);
    } else if (choice < 6) {
        step_rows(steps, tags, row, choice == 4 ? row : NULL);
    } else if (choice < 9) {
        step_write(steps, "m", tags, row);
    } else {
        EXPECT_OK(put(f, tags, row));
    }
}

/* Nodes of different releases apply one log. The expected value is that of release 0.5.0. */
TEST(observers, random_changes_give_the_released_states_and_warnings)
{
    struct fixture f = open_keeping();
    struct random r = random_seeded(1);
    uint64_t sum = 0;
    add_view(&f, "fine", FINE, SOURCE_ID, 500);
    start_streaming(&f);
    for (int64_t now = 10000; now < 70000; now += 250) {
        struct buf steps = {0};
        for (int i = 0; i < 4; i++) {
            change_at_random(&f, &r, now, &steps);
            sum = hash_after(&f, sum);
        }
        EXPECT_OK(commit_steps(&f, &steps));
        sum = hash_after(&f, sum);
        if (now % 1000 == 0) {
            advance(&f, (uint64_t)now);
            (void)refresh(&f);
            expire(&f, (uint64_t)now);
        }
    }
    EXPECT_UINT(sum, UINT64_C(0xb0867243f4219735));
    fixture_close(&f);
}
