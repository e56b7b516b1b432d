/* SPDX-License-Identifier: Apache-2.0 */
#include "ingest/metrics/metric_pairs.h"

#include "ingest/metrics/series_notes.h"
#include "ingest/test/metric_rows.h"
#include "tsdb/test/fixture.h"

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

enum outcome { STORED, HELD, DISCARDED };

struct pair {
    struct fixture f;
    struct series_notes notes;
    uint64_t node;      /* each number has its own notes */
    const char *series; /* a letter for each series of a request; 'e' has its own cluster */
    uint64_t bits;
    uint64_t stored_count;
};

#define PAIR_OPEN {.f = fixture_open(false), .series = "m"}

static void pair_close(struct pair *p)
{
    series_notes_deinit(&p->notes);
    fixture_close(&p->f);
}

/* Samples of that second, which arrive in second 'now' at a node that shows 'v'. */
static enum outcome offer_to(struct pair *p, struct tsdb_view *v, const char *replica,
                             int64_t second, int64_t now)
{
    struct metric_write w = {
        .now_ms = now * 1000, .notes = &p->notes, .database_hash = p->node << 33};
    enum metric_verdict verdict = METRIC_WAIT;
    for (const char *letter = p->series; *letter != '\0'; letter++) {
        const char name[] = {*letter, '\0'};
        METRIC_ROWS_BEGIN(&w, "__name__", name, "cluster", *letter == 'e' ? "logs" : "eu",
                          "__replica__", replica);
        metric_write_add_sample(&w, second * 1000, p->bits);
    }
    REQUIRE(metric_pairs_applies(&w));
    REQUIRE_OK(metric_pairs_decide(v, bytes_str("d"), &w, &verdict, &p->f.err));
    tsdb_view_unpin(v);
    size_t count = w.tables[METRIC_TABLE_SAMPLES].count;
    EXPECT_UINT(count + metric_write_count(&w, WRITE_REASON_PAIR_DUPLICATE), strlen(p->series));
    enum outcome outcome = HELD;
    if (verdict == METRIC_STORE) {
        store(&p->f, &w);
        p->stored_count += count;
        outcome = count > 0 ? STORED : DISCARDED;
    }
    metric_write_deinit(&w);
    return outcome;
}

static enum outcome offer(struct pair *p, const char *replica, int64_t second, int64_t now)
{
    return offer_to(p, tsdb_view_pin(p->f.db), replica, second, now);
}

static void send_a(struct pair *p, int64_t first, int64_t last)
{
    for (int64_t second = first; second <= last; second += 5) {
        EXPECT_INT(offer(p, "a", second, second), STORED);
    }
}

TEST(metric_pairs, the_other_sender_is_discarded_only_behind_the_chosen_one)
{
    struct pair p = PAIR_OPEN;
    send_a(&p, 100, 200);
    EXPECT_INT(offer(&p, "b", 199, 201), DISCARDED);
    EXPECT_INT(offer(&p, "b", 201, 201), HELD);
    EXPECT_INT(offer(&p, "b", 99, 201), STORED);
    EXPECT_INT(offer(&p, "b", 9999, 201), STORED); /* it would wait for hours */
    EXPECT_INT(offer(&p, "b", 150, 201), DISCARDED);
    pair_close(&p);
}

TEST(metric_pairs, the_other_sender_takes_over_from_one_that_has_stalled)
{
    struct pair p = PAIR_OPEN;
    send_a(&p, 100, 200);
    EXPECT_INT(offer(&p, "b", 201, 235), HELD);
    EXPECT_INT(offer(&p, "b", 201, 236), STORED);
    EXPECT_INT(offer(&p, "b", 196, 236), DISCARDED); /* from a slower queue */
    EXPECT_INT(offer(&p, "a", 237, 237), HELD);
    pair_close(&p);
}

TEST(metric_pairs, the_other_sender_fills_the_gap_of_a_restart)
{
    struct pair p = PAIR_OPEN;
    send_a(&p, 100, 200);
    EXPECT_INT(offer(&p, "a", 225, 225), STORED);
    EXPECT_INT(offer(&p, "b", 200, 226), DISCARDED);
    EXPECT_INT(offer(&p, "b", 205, 226), STORED);
    EXPECT_INT(offer(&p, "b", 226, 226), HELD);
    pair_close(&p);
}

TEST(metric_pairs, of_two_senders_that_are_chosen_at_once_one_stays)
{
    struct pair p = PAIR_OPEN;
    struct tsdb_view *old = tsdb_view_pin(p.f.db);
    EXPECT_INT(offer(&p, "b", 100, 100), STORED);
    EXPECT_INT(offer_to(&p, old, "a", 100, 100), STORED);
    EXPECT_INT(offer(&p, "b", 105, 105), HELD);
    EXPECT_INT(offer(&p, "a", 105, 105), STORED);
    pair_close(&p);
}

TEST(metric_pairs, a_series_of_the_other_sender_alone_waits_once_and_may_come_in_any_order)
{
    struct pair p = PAIR_OPEN;
    send_a(&p, 100, 200);
    p.series = "n";
    EXPECT_INT(offer(&p, "b", 190, 201), HELD);
    EXPECT_INT(offer(&p, "b", 185, 201), STORED);
    EXPECT_INT(offer(&p, "b", 200, 201), STORED);
    EXPECT_INT(offer(&p, "b", 190, 201), STORED);
    pair_close(&p);
}

TEST(metric_pairs, a_series_gets_one_first_sample_and_one_stale_marker)
{
    struct pair p = PAIR_OPEN;
    send_a(&p, 100, 145);
    p.series = "n";
    send_a(&p, 150, 170);
    EXPECT_INT(offer(&p, "b", 148, 171), DISCARDED);
    p.bits = METRIC_STALE_BITS;
    send_a(&p, 175, 175);
    EXPECT_INT(offer(&p, "b", 178, 178), DISCARDED);
    pair_close(&p);
}

/* Like Prometheus, it repeats its oldest scrape until that is acknowledged. */
struct sender {
    const char *replica, *series;
    int64_t first, end; /* its scrapes, in intervals */
};

struct scene {
    const char *name;
    struct sender senders[3];
    uint64_t stored_count;
    uint64_t slack; /* a series that changes its sender may get one sample more or less */
};

static void play(const struct scene *s, int64_t interval, int64_t offset, bool changes_nodes)
{
    test_context("%s, every %d s, offset %d s, changes nodes: %d", s->name, (int)interval,
                 (int)offset, changes_nodes);
    struct pair p = PAIR_OPEN;
    int64_t sent[3] = {0};
    for (int64_t now = 1000; now < 1200 + (24 * interval); now += interval / 5) {
        for (size_t i = 0; i < 3; i++) {
            const struct sender *x = &s->senders[i];
            p.series = x->series;
            for (bool is_taken = true; is_taken && x->first + sent[i] < x->end;) {
                int64_t second =
                    1000 + ((x->first + sent[i]) * interval) + (x->replica[0] == 'b' ? offset : 0);
                p.node += changes_nodes;
                is_taken = second <= now && offer(&p, x->replica, second, now) != HELD;
                sent[i] += is_taken;
            }
        }
    }
    for (size_t i = 0; i < 3; i++) {
        EXPECT_INT(s->senders[i].first + sent[i], s->senders[i].end);
    }
    if (p.stored_count + s->slack < s->stored_count ||
        p.stored_count > s->stored_count + s->slack) {
        EXPECT_UINT(p.stored_count, s->stored_count);
    }
    pair_close(&p);
}

TEST(metric_pairs, each_series_has_one_copy_at_any_interval_and_on_any_node)
{
    static const struct scene scenes[] = {
        {"a pair", {{"a", "m", 0, 20}, {"b", "m", 1, 19}}, 20, 0},
        {"a pair that starts together", {{"a", "m", 0, 20}, {"b", "m", 0, 19}}, 20, 1},
        {"shards", {{"a", "m", 0, 20}, {"b", "n", 0, 20}}, 40, 0},
        {"one more target", {{"a", "m", 0, 20}, {"b", "mn", 1, 19}}, 38, 0},
        {"one more target in its own queue",
         {{"a", "m", 0, 20}, {"b", "m", 1, 19}, {"b", "n", 1, 19}},
         38,
         0},
        {"an own cluster", {{"a", "em", 0, 20}, {"b", "me", 1, 19}}, 40, 0},
        {"an own cluster in its own queue",
         {{"a", "em", 0, 20}, {"b", "e", 1, 19}, {"b", "m", 1, 19}},
         40,
         0},
        {"a takeover", {{"a", "em", 0, 8}, {"b", "em", 1, 20}}, 40, 2},
        {"a restart", {{"a", "m", 0, 6}, {"b", "m", 1, 20}, {"a", "m", 10, 20}}, 20, 2},
        {"a target that a gets later",
         {{"a", "m", 0, 20}, {"b", "n", 0, 19}, {"a", "n", 9, 20}},
         40,
         1},
        {"a target that a loses", {{"a", "m", 0, 20}, {"b", "n", 1, 20}, {"a", "n", 0, 9}}, 40, 1},
    };
    static const int64_t intervals[] = {5, 15, 30, 60, 120, 300};
    for (size_t i = 0; i < sizeof scenes / sizeof scenes[0]; i++) {
        for (size_t k = 0; k < sizeof intervals / sizeof intervals[0]; k++) {
            for (int64_t tenths = 2; tenths < 10; tenths += 3) {
                play(&scenes[i], intervals[k], intervals[k] * tenths / 10, false);
                play(&scenes[i], intervals[k], intervals[k] * tenths / 10, true);
            }
        }
    }
}
