/* SPDX-License-Identifier: Apache-2.0 */
/* Compares the answers from the label index and the gaps of series with those of plain scans. */
#include <stdarg.h>

#include "base/random.h"
#include "promql/test/promql_fixture.h"
#include "tsdb/metrics/label_index.h"
#include "tsdb/test/fixture_ended.h"

enum { SEEDS = 12, STEPS = 120, TEXT_SIZE = 1500 };

/* No index serves a label in this form. */
#define LABEL(name) "coalesce((labels || ' ')::jsonb->>'" name "', '')"

static const struct {
    const char *matcher, *indexed, *plain;
} conditions[] = {
    {"pod=\"p3\"", "labels::jsonb->>'pod' = 'p3'", LABEL("pod") " = 'p3'"},
    {"pod=~\"p1|p8|no\"", "labels::json->>'pod' IN ('p1', 'p8', NULL)",
     LABEL("pod") " ~ '^p[18]$'"},
    {"pod=~\"p1.*\"", "labels::jsonb->>'pod' LIKE 'p1%'", LABEL("pod") " LIKE 'p1%'"},
    {"zone=\"\\\"\"", "labels::jsonb @> '{\"zone\": \"\\\"\"}'", LABEL("zone") " = '\"'"},
    {"zone=\"z\"", "'z' = labels::jsonb->>'zone'", LABEL("zone") " = 'z'"},
    {"zone=~\"z|\"", "labels::jsonb->>'zone' IN ('z', '')", LABEL("zone") " IN ('z', '')"},
    {"zone!=\"\"", "labels::jsonb->>'zone' <> ''", LABEL("zone") " <> ''"},
    {"zone!~\"z.*\"", "NOT labels::jsonb @> '{\"zone\": \"z\"}'", LABEL("zone") " <> 'z'"},
    {"job=\"j1\"", "job = 'j1'", "job || '' = 'j1'"},
    {"job=\"\"", "job IS NULL", "job IS NULL"},
    {"job=~\"j.\"", "job IN ('j1', 'j2')", "job IS NOT NULL"},
};

struct world {
    struct promql_fixture f;
    struct session_client old; /* in a transaction, with an earlier snapshot */
    struct random random;
    unsigned now; /* seconds */
    size_t found_count;
    bool retires;
};

static unsigned draw(struct world *w, size_t end)
{
    return (unsigned)random_below(&w->random, end);
}

static const char *run(struct session_client *c, const char *format, ...) ERR_FORMAT(2, 3);

static const char *run(struct session_client *c, const char *format, ...)
{
    char text[TEXT_SIZE];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    const char *output = session_run(c, text);
    EXPECT_STR(c->message, "");
    return output;
}

static void begin_old(struct world *w)
{
    session_connect(&w->old, &w->f.session.node);
    run(&w->old, "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM samples");
}

/* Pods come and go with the time. Some samples are late, and some are of a pod that had ended. */
static void insert(struct world *w, struct session_client *c)
{
    unsigned time = draw(w, 5) == 0 ? draw(w, w->now) : w->now;
    unsigned pod = draw(w, 5) == 0 ? draw(w, 12) : (w->now / 12) + draw(w, 2);
    run(c,
        "INSERT INTO samples (time, value, __name__, job, labels) SELECT to_timestamp(%u), 1,"
        " 'm' || i %% 2, nullif('j' || i %% 3, 'j0'), '{\"pod\":\"p%u\",\"zone\":\"' ||"
        " (ARRAY['z', '', '\\\"'])[1 + i / 6] || '\"}' FROM generate_series(%u, 17, 5) i",
        time, pod, draw(w, 5));
}

/* A node that installs a snapshot also opens its state anew from a checkpoint. */
static void reopen(struct world *w)
{
    session_disconnect(&w->old);
    session_disconnect(w->f.client);
    remove_empty_series(&w->f.session.node.store);
    expect_same_after_restart(&w->f.session.node.store);
    session_connect(w->f.client, &w->f.session.node);
    begin_old(w);
}

static void change(struct world *w)
{
    unsigned choice = draw(w, 40);
    if (choice == 0) {
        reopen(w);
    } else if (choice < 3) {
        session_disconnect(&w->old);
        begin_old(w);
    } else if (choice < 5) {
        remove_empty_series(&w->f.session.node.store);
    } else if (choice < 9) {
        unsigned pod = draw(w, (w->now / 12) + 1);
        run(w->f.client,
            "DELETE FROM samples WHERE labels::jsonb->>'pod' = 'p%u' AND time > to_timestamp(%u)",
            pod, draw(w, w->now) / 2);
    } else if (choice < 18) {
        EXPECT_OK(checkpoint(&w->f.session.node.store, NULL));
        if (w->retires && choice < 13) {
            retire_with(&w->f.session.node.store, make_retirement(&w->f.session.node.store));
        }
    } else {
        insert(w, w->f.client);
    }
}

#define COUNTS "SELECT labels::jsonb->>'pod' AS pod, count(*) AS n FROM samples"
#define PERIOD " WHERE time BETWEEN to_timestamp(%u) AND to_timestamp(%u)"

static void compare_selection(struct world *w, struct session_client *c, unsigned from, unsigned to)
{
    size_t a = draw(w, SQL_COUNT(conditions));
    size_t b = draw(w, 2) == 0 ? a : draw(w, SQL_COUNT(conditions));
    char *plain =
        mem_strdup(run(c, COUNTS PERIOD " AND __name__ = 'm1' AND %s AND %s GROUP BY 1 ORDER BY 1",
                       from, to, conditions[a].plain, conditions[b].plain));
    w->found_count += strchr(plain, '|') != NULL ? 1 : 0;
    EXPECT_STR(run(c, COUNTS PERIOD " AND __name__ = 'm1' AND %s AND %s GROUP BY 1 ORDER BY 1",
                   from, to, conditions[a].indexed, conditions[b].indexed),
               plain);
    EXPECT_STR(
        run(c,
            "SELECT labels->>'pod' AS pod, sum(value)::int8 AS n FROM promql('count_over_time("
            "m1{%s,%s}[%us])', to_timestamp(%u)) GROUP BY 1 ORDER BY 1",
            conditions[a].matcher, conditions[b].matcher, to - from + 1, to),
        plain);
    mem_free(plain);
}

static void compare_list(struct world *w, unsigned from, unsigned to)
{
    static const char *const lists[][2] = {
        {"label/pod/values", LABEL("pod")},
        {"label/job/values", "job"},
        {"labels", "unnest(ARRAY['__name__', 'pod', CASE WHEN job <> '' THEN 'job' END,"
                   " CASE WHEN " LABEL("zone") " <> '' THEN 'zone' END])"}};
    size_t i = draw(w, SQL_COUNT(lists));
    char start[16];
    char end[16];
    (void)snprintf(start, sizeof start, "%u", from);
    (void)snprintf(end, sizeof end, "%u", to);
    size_t k = draw(w, SQL_COUNT(conditions));
    bool matches = draw(w, 2) == 0;
    const char *metric = matches && draw(w, 2) == 0 ? "m1" : "m.";
    char selector[64];
    (void)snprintf(selector, sizeof selector, "{__name__=~'%s',%s}", metric, conditions[k].matcher);
    const char *got = PROMQL_ASK(&w->f, lists[i][0], {"start", start}, {"end", end},
                                 {matches ? "match[]" : NULL, selector});
    const char *plain =
        run(w->f.client,
            "SELECT concat('{''status'':''success'',''data'':[', string_agg(quote_literal(x), ','"
            " ORDER BY x), ']}') FROM (SELECT DISTINCT %s AS x FROM samples" PERIOD
            " AND __name__ ~ '%s' AND %s) s",
            lists[i][1], from, to, metric, matches ? conditions[k].plain : "true");
    EXPECT_STR(got, plain);
}

static void compare(struct world *w)
{
    unsigned to = draw(w, 2) == 0 ? w->now : draw(w, w->now);
    unsigned from = draw(w, to + 1);
    compare_list(w, from, to);
    compare_selection(w, w->f.client, from, to);
    compare_selection(w, &w->old, from, to);
    if (draw(w, 4) == 0) {
        run(w->f.client, "BEGIN; DELETE FROM samples WHERE job = 'j1'");
        insert(w, w->f.client);
        compare_selection(w, w->f.client, from, to);
        run(w->f.client, "ROLLBACK");
    }
}

static void open_empty(struct promql_fixture *f)
{
    promql_fixture_open(f);
    run(f->client, "DROP TABLE samples, histograms");
    (void)session_run(f->client, promql_tables);
}

TEST(promql_index, answers_equal_those_of_plain_scans)
{
    for (unsigned seed = 1; seed <= (test_is_full() ? 20 * SEEDS : SEEDS); seed++) {
        struct world w = {.random = random_seeded(seed), .retires = seed % 2 == 0};
        open_empty(&w.f);
        if (w.retires) {
            allow_retiring(&w.f.session.node.store);
        }
        begin_old(&w);
        for (w.now = 1; w.now <= STEPS; w.now++) {
            test_context("seed %u, step %u", seed, w.now);
            change(&w);
            compare(&w);
        }
        EXPECT(w.found_count > STEPS / 4);
        session_disconnect(&w.old);
        promql_fixture_close(&w.f);
    }
}

TEST(promql_index, ended_series_are_found_on_every_page_of_their_file)
{
    struct world w = {.random = random_seeded(1), .now = STEPS};
    struct fixture *store = &w.f.session.node.store;
    open_empty(&w.f);
    allow_retiring(store);
    run(w.f.client,
        "INSERT INTO samples (time, value, __name__, job, labels) SELECT to_timestamp(i / 10), 1,"
        " 'm' || i %% 4, nullif('j' || i %% 3, 'j0'), '{\"pod\":\"p' || i / 12 || '\",\"zone\":\"' "
        "||"
        " CASE WHEN i %% 7 = 0 THEN 'z' ELSE '' END || '\"}' FROM generate_series(0, 1199) i");
    EXPECT_OK(checkpoint(store, NULL));
    retire_with(store, make_retirement(store));
    EXPECT_UINT(count_ended_files(store), 1);
    begin_old(&w);
    for (size_t i = 0; i < STEPS / 2; i++) {
        compare(&w);
    }
    EXPECT(w.found_count > STEPS / 4);
    session_disconnect(&w.old);
    promql_fixture_close(&w.f);
}

static bool has_index(struct promql_fixture *f)
{
    struct catalog *c = tsdb_catalog(f->session.node.store.db);
    bool has = false;
    for (size_t i = 0; i < catalog_table_count(c); i++) {
        const struct table *t = catalog_table(c, i);
        has |= strcmp(t->name, "samples") == 0 &&
               label_index_newest_name(label_index_of(t->series, t->tags[3].id, true, 0,
                                                      (struct scan_stop){0})) != NULL;
    }
    catalog_unref(c);
    return has;
}

TEST(promql_index, sql_uses_the_index_and_finds_other_json_too)
{
    static const char *const tests[] = {"l->>'n' = '1'", "l->>'n' IN ('1', '3')",
                                        "l @> '{\"a\":\"x\"}'"};
    for (size_t i = 0; i < SQL_COUNT(tests); i++) {
        struct promql_fixture f;
        open_empty(&f);
        run(f.client,
            "INSERT INTO samples (time, __name__, labels) SELECT now(), 'm', unnest(ARRAY["
            "'{\"a\":\"x\",\"n\":\"1\"}', '{\"a\":\"x\",\"n\":1}', '{\"n\":\"2\"}', '[1]'])");
        run(f.client, "CREATE VIEW v AS SELECT labels::jsonb AS l FROM samples");
        EXPECT(!has_index(&f));
        EXPECT_STR(run(f.client, "SELECT count(*) FROM v WHERE %s", tests[i]), "2");
        EXPECT(has_index(&f));
        promql_fixture_close(&f);
    }
}
