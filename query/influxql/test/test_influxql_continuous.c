/* SPDX-License-Identifier: Apache-2.0 */
#include "influxql/influxql_continuous.h"

#include "influxql/test/into_fixture.h"

#define SUMS "BEGIN SELECT sum(f) INTO x FROM cpu GROUP BY "

/* Times are seconds. */
struct run_case {
    const char *body;
    int64_t last, due, now;
    int64_t first, end, next;
};

static struct influxql_step step_of(struct session_fixture *f, struct run_case c, const char *fault)
{
    struct influxql_step step = {.database = "d",
                                 .body = c.body,
                                 .now = c.now * SQL_SECOND,
                                 .runs_max = 4,
                                 .progress = {c.last * SQL_SECOND, c.due * SQL_SECOND}};
    struct sql_language_call call = {.session = f->client.session};
    const struct sql_language_work work = {bytes_str(c.body), true, influxql_continuous_step,
                                           &step};
    struct sql_error error = {0};
    test_context("%s", c.body);
    into_lines[0] = '\0';
    EXPECT(sql_language_run(&call, &work, &error) == (fault[0] == '\0'));
    EXPECT_CONTAINS(error.message, fault);
    return step;
}

TEST(influxql_continuous, a_step_covers_the_buckets_of_its_runs)
{
    static const struct run_case cases[] = {
        {SUMS "time(1m) END", 0, 610, 611, 600, 600, 660},
        {SUMS "time(1m) END", 611, 660, 661, 600, 660, 720},
        {SUMS "time(1m) END", 611, 660, 9999, 600, 840, 900},
        {SUMS "time(1m, 15s) END", 615, 675, 675, 615, 675, 735},
        {"RESAMPLE EVERY 30s " SUMS "time(1m) END", 600, 630, 630, 600, 660, 660},
        {"RESAMPLE EVERY 30s " SUMS "time(1m) END", 630, 660, 660, 600, 660, 690},
        {"RESAMPLE EVERY 2m " SUMS "time(1m) END", 600, 720, 720, 600, 720, 840},
        {"RESAMPLE FOR 3m " SUMS "time(1m) END", 600, 660, 660, 480, 660, 720},
        {"RESAMPLE EVERY 50s " SUMS "time(1m) END", 650, 700, 700, 600, 660, 750},
    };
    struct session_fixture f;
    into_fixture_open(&f);
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        struct influxql_step step = step_of(&f, cases[i], "");
        EXPECT_INT(step.range.first, cases[i].first * SQL_SECOND);
        EXPECT_INT(step.range.last + 1, cases[i].end * SQL_SECOND);
        EXPECT_INT(step.progress.due, cases[i].next * SQL_SECOND);
    }
    session_fixture_close(&f);
}

TEST(influxql_continuous, only_a_subquery_keeps_its_times_and_now_is_that_of_the_run)
{
    struct session_fixture f;
    into_fixture_open(&f);
    const char *body = "BEGIN SELECT sum(f) INTO x FROM (SELECT f FROM cpu WHERE time > now() - "
                       "45s) WHERE time > 1d GROUP BY time(1m) END";
    struct influxql_step step = step_of(&f, (struct run_case){body, 1, 60, .now = 999}, "");
    EXPECT_STR(into_lines, "x sum=11 0\n");
    EXPECT_INT(step.progress.due, 120 * SQL_SECOND);
    session_fixture_close(&f);
}

TEST(influxql_continuous, a_query_that_cannot_run_is_refused)
{
    static const char *const cases[][2] = {
        {SUMS "host END", "GROUP BY time()"},
        {"BEGIN SELECT f INTO x FROM cpu GROUP BY time(1m) END", "aggregate"},
        {"BEGIN SELECT sum(f) FROM cpu GROUP BY time(1m) END", "needs INTO"},
        {"RESAMPLE FOR 1s " SUMS "time(1m) END", "FOR duration"},
        {"RESAMPLE " SUMS "time(1m) END", "EVERY, FOR"},
        {SUMS "time(9000w) END", "ten years"},
        {SUMS "time(1m) END; DROP MEASUREMENT cpu", "expected EOF"},
    };
    struct session_fixture f;
    into_fixture_open(&f);
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        (void)step_of(&f, (struct run_case){.body = cases[i][0]}, cases[i][1]);
    }
    session_fixture_close(&f);
}
