/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/metrics/metric_pairs.h"

#include "tsdb/test/fixture.h"
#include "tsdb/test/metric_rows.h"

static void store(struct fixture *f, const struct metric_write *w)
{
    struct metric_points points;
    metric_points_init(&points, w);
    const struct line_options options = {.database = bytes_str("d"),
                                         .unit_ns = METRIC_UNIT_NS,
                                         .create = true,
                                         .source = points.first};
    struct line_batch *b = line_batch_open();
    for (size_t change_count = 1; change_count > 0;) {
        struct catalog *c = tsdb_catalog(f->db);
        REQUIRE_OK(line_batch_read(b, c, &options, bytes_of("", points.text_size), &f->err));
        const struct line_command *commands = line_batch_changes(b, &change_count);
        size_t count = change_count;
        commands = count > 0 ? commands : line_batch_writes(b, &count);
        for (size_t i = 0; i < count; i++) {
            REQUIRE_OK(apply_body(f, commands[i].kind, buf_bytes(&commands[i].body)));
        }
        catalog_unref(c);
    }
    line_batch_close(b);
}

/* A sample of that second, which arrives in second 'now' at a node that shows 'v'. */
static enum metric_verdict offer_to(struct fixture *f, struct tsdb_view *v, const char *replica,
                                    int64_t second, int64_t now)
{
    struct metric_write w = {.now_ms = now * 1000};
    enum metric_verdict verdict = METRIC_WAIT;
    METRIC_ROWS_BEGIN(&w, "__name__", "up", "cluster", "eu", "__replica__", replica);
    metric_write_add_sample(&w, second * 1000, 0);
    REQUIRE(metric_pairs_applies(&w));
    REQUIRE_OK(metric_pairs_decide(v, bytes_str("d"), &w, &verdict, &f->err));
    tsdb_view_unpin(v);
    if (verdict == METRIC_STORE) {
        store(f, &w);
    }
    metric_write_deinit(&w);
    return verdict;
}

static enum metric_verdict offer(struct fixture *f, const char *replica, int64_t second,
                                 int64_t now)
{
    return offer_to(f, tsdb_view_pin(f->db), replica, second, now);
}

static struct fixture open_with_a_until(int64_t last)
{
    struct fixture f = fixture_open(false);
    for (int64_t second = 100; second <= last; second += 5) {
        EXPECT_INT(offer(&f, "a", second, second), METRIC_STORE);
    }
    return f;
}

TEST(metric_pairs, the_other_sender_is_discarded_only_well_behind_the_chosen_one)
{
    struct fixture f = open_with_a_until(200);
    EXPECT_INT(offer(&f, "b", 185, 201), METRIC_DISCARD);
    EXPECT_INT(offer(&f, "b", 186, 201), METRIC_WAIT);
    EXPECT_INT(offer(&f, "b", 99, 201), METRIC_STORE);
    EXPECT_INT(offer(&f, "b", 9999, 201), METRIC_STORE); /* it would wait for hours */
    EXPECT_INT(offer(&f, "b", 150, 201), METRIC_DISCARD);
    fixture_close(&f);
}

TEST(metric_pairs, the_other_sender_takes_over_from_one_that_has_stalled)
{
    struct fixture f = open_with_a_until(200);
    EXPECT_INT(offer(&f, "b", 186, 230), METRIC_WAIT);
    EXPECT_INT(offer(&f, "b", 186, 231), METRIC_STORE);
    EXPECT_INT(offer(&f, "a", 232, 232), METRIC_WAIT);
    fixture_close(&f);
}

TEST(metric_pairs, the_other_sender_fills_the_gap_of_a_restart)
{
    struct fixture f = open_with_a_until(200);
    EXPECT_INT(offer(&f, "a", 225, 225), METRIC_STORE);
    EXPECT_INT(offer(&f, "b", 205, 226), METRIC_STORE);
    EXPECT_INT(offer(&f, "b", 225, 226), METRIC_WAIT);
    fixture_close(&f);
}

TEST(metric_pairs, of_two_senders_that_are_chosen_at_once_one_stays)
{
    struct fixture f = fixture_open(false);
    struct tsdb_view *old = tsdb_view_pin(f.db);
    EXPECT_INT(offer(&f, "b", 100, 100), METRIC_STORE);
    EXPECT_INT(offer_to(&f, old, "a", 100, 100), METRIC_STORE);
    EXPECT_INT(offer(&f, "b", 105, 105), METRIC_WAIT);
    EXPECT_INT(offer(&f, "a", 105, 105), METRIC_STORE);
    fixture_close(&f);
}
