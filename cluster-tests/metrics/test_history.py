# SPDX-License-Identifier: Apache-2.0
"""PromQL over expired samples, compared with a database whose samples never expire.

test_history.py PROGRAMS [unittest options]
"""

import base64
import json
import math
import re
import signal
import time
import unittest

from harness import SqlCluster, messages, take_programs, web
from harness.messages import STALE, Series
from history_panels import HOUR, PANELS, Owed, cluster_series

PROGRAMS = take_programs()
START = (int(time.time()) // (24 * HOUR) - 4) * 24 * HOUR
END = START + 12 * HOUR
TIMES = range(START + 30, END, 60)
KEEP = "ALTER DATABASE {} KEEP ROWS FOR 30d, 1h FOR 5y"
VIEW = """CREATE MATERIALIZED VIEW hours AS SELECT time_bucket('1 hour', time), __name__, labels,
          job, instance, last(value, time) %s FROM samples GROUP BY 1, 2, 3, 4, 5"""
USUAL = ", first(value, time), min(value), max(value), sum(value)"


def series(name, value_at, times=TIMES, **labels):
    return Series({"__name__": name, **labels}, [(t * 1000, value_at(t - START)) for t in times])


def pods(name, ends_stale):
    """A new pod every 20 minutes."""
    return [series(name, lambda t, at=at: 100 if t + START < at + 1200 else STALE,
                   range(at + 30, at + 1200 + 60 * ends_stale, 60), pod=str(at - START))
            for at in range(START, END, 1200)]


STEADY = series("steady_total", lambda t: t)
LOOP = series("loop_total", lambda t: t % 1200)


class History(unittest.TestCase):
    count = 0

    @classmethod
    def setUpClass(cls):
        cls.nodes = cls.enterClassContext(
            SqlCluster(PROGRAMS, flags=["--test-parallel"], password="secret-word"))

    def sql(self, text):
        return self.nodes.psql(text, database=self.kept)

    def write(self, database, data):
        response = messages.write(self.nodes.https[0], database, data, headers=self.login)
        self.assertEqual(response.status, 204, response.body)

    def load(self, data, statement=KEEP, hours=8):
        History.count += 1
        self.kept, self.copy = f"kept{self.count}", f"copy{self.count}"
        self.login = self.nodes.login_headers()
        self.tables = ["samples"] + ["histograms"] * any(s.histograms for s in data)
        for database in self.kept, self.copy:
            self.write(database, data)
        self.sql(statement.format(self.kept))
        self.expire(hours)

    def expire(self, hours):
        cutoff = f"to_timestamp({START + hours * HOUR})"
        for table in self.tables:
            self.sql(f"SELECT drop_chunks('{table}', {cutoff})")
            self.assertEqual(self.sql(f"SELECT count(*) FROM {table} WHERE time < {cutoff}"), "0")

    def ask(self, database, route, **query):
        body = web.get(self.nodes.https[0], f"/prometheus/{database}/api/v1/{route}", query=query,
                       headers=self.login).check().json()
        self.warnings = " ".join(body.get("warnings", []))
        return body["data"]

    def points(self, database, query, step=HOUR, start=START + HOUR):
        data = self.ask(database, "query_range", query=query, start=start, end=END, step=step)
        return {(json.dumps(s["metric"]), at): float(value)
                for s in data["result"] for at, value in s["values"]}

    def expect_close(self, query, got, want, error=1e-9):
        self.assertTrue(want, query)
        self.assertEqual(set(got), set(want), query)
        for key, value in want.items():
            self.assertTrue(math.isclose(got[key], value, rel_tol=error) or
                            str(got[key]) == str(value), (query, key, got[key], value))

    def expect_same(self, query, error=1e-9, **steps):
        want = self.points(self.copy, query, **steps)
        self.expect_close(query, self.points(self.kept, query, **steps), want, error)
        self.assertIn("whose resolution is", self.warnings)

    def test_panels_keep_their_values_or_warn(self):
        self.load(list(cluster_series(START, END)))
        self.assertEqual(sum(map(len, PANELS.values())), 35)
        for owed, queries in PANELS.items():
            for query in queries:
                with self.subTest(query):
                    self.expect_same(query, owed.value)
                    self.assertEqual("sees only" in self.warnings, owed == Owed.WARNING)
                    self.assertNotIn("estimate", self.warnings)
                    if "topk" not in query:  # which may choose other series within a bucket
                        self.assertLessEqual(set(self.points(self.copy, query, 437)),
                                             set(self.points(self.kept, query, 437)))

    def test_instant_and_range_queries_agree(self):
        self.load(list(cluster_series(START, END)))
        self.sql("CHECKPOINT")
        for query in sum(PANELS.values(), []):
            alone = {(json.dumps(s["metric"]), at): float(s["value"][1])
                     for at in range(START + HOUR, END + 1, 5060)
                     for s in self.ask(self.kept, "query", query=query, time=at)["result"]}
            self.expect_close(query, alone, self.points(self.kept, query, 5060))

    def test_three_resets_an_hour_count(self):
        for statement in KEEP, VIEW % (USUAL + ", counter_agg(time, value)"):
            self.load([LOOP], statement)
            for hours in 1, 4:
                self.expect_same(f"increase(loop_total[{hours}h])")
                self.assertNotIn("estimate", self.warnings)

    def test_a_view_says_what_it_has_to_estimate(self):
        self.load([LOOP], VIEW % "")
        for name in "max_over_time", "sum_over_time", "increase":
            self.expect_same(f"{name}(loop_total[2h])", math.inf, start=START + 2 * HOUR)
            self.assertIn(f"{name} is an estimate", self.warnings)

    def test_short_lived_pods_add_up(self):
        for statement in KEEP, VIEW % USUAL:
            self.load(pods("marked", True) + pods("silent", False), statement)
            for query in "sum(marked)", "sum(silent)", "sum(count_over_time(marked[7m]))":
                self.expect_same(query, step=70)
            self.assertEqual(self.ask(self.kept, "label/pod/values", start=START + 1300,
                                      end=START + 1400), ["1200"])

    def test_short_rates_have_a_value_at_every_step(self):
        for statement in KEEP, VIEW % USUAL, VIEW % "":
            self.load([STEADY], statement)
            for name in "rate", "irate", "increase", "delta":
                for width in "5m", "11m", "1h":
                    self.expect_same(f"{name}(steady_total[{width}])", 1e-6, step=290,
                                     start=START + 2 * HOUR)

    def test_samples_on_the_edges_of_buckets_count_once(self):
        self.load([series("m", lambda t: t * t % 1013, range(START, END, 60))])
        for name in "sum", "count", "avg", "last":
            self.expect_same(f"{name}_over_time(m[2h])")

    def test_a_spike_shows_and_odd_values_stay_in_their_buckets(self):
        odd = {HOUR + 630: 180, 3 * HOUR + 90: math.nan, 5 * HOUR + 90: math.inf}
        self.load([series("m", lambda t: odd.get(t, 55))])
        for name in "sum", "min", "max":
            self.expect_same(f"{name}_over_time(m[1h])")
        self.assertIn("NaN", self.warnings)
        self.assertIn(180, self.points(self.kept, "max_over_time(m[5m])").values())

    def test_only_a_query_that_needs_a_part_of_a_bucket_is_called_inexact(self):
        self.load([series("m", lambda t: t * t % 1013, pod=pod) for pod in "ab"])
        for query in "m", "sum(rate(m[2h]))", "max_over_time(m[1h])", "max_over_time(m[3h:1h])":
            self.expect_same(query)
            self.assertNotIn("inexact", self.warnings, query)
        for query in ("m offset 10m", "sum(rate(m[5m]))", "sum_over_time(m[50m] offset 10m)",
                      "irate(m[1h])", "max_over_time(m[1h:1m])"):
            self.points(self.kept, query)
            self.assertIn("may be inexact", self.warnings, query)

    def test_a_new_rule_gives_the_warning_of_its_query(self):
        self.load([series("m", lambda t: t, pod=pod) for pod in "ab"])
        for query, words in (("quantile_over_time(0.9, m[10y])", "may be wrong"),
                             (f"m @ {START + 600}", "may be inexact")):
            _, body = self.nodes.http_sql(f"CREATE OR REPLACE ALERT a AS PROMQL '{query} < 0'",
                                          database=self.kept)
            self.assertIn(words, str(body["notices"]))

    def test_samples_that_are_sent_again_count_once(self):
        self.load([STEADY])
        self.write(self.kept, [Series(STEADY.labels, STEADY.samples[30:200])])
        for name in "count_over_time", "sum_over_time", "increase":
            self.expect_same(f"{name}(steady_total[3h])")

    def test_each_time_comes_from_the_finest_source(self):
        self.load([STEADY, series("m", lambda t: t % 977)], VIEW % USUAL, hours=3)
        self.sql(f"ALTER DATABASE {self.kept} KEEP ROWS FOR 30d, 2h FOR 5y")
        self.expire(6)
        self.sql(f"ALTER DATABASE {self.kept} KEEP ROWS FOR 30d, 10m FOR 90d, 2h FOR 5y")
        self.expire(10)
        self.expect_same("rate(steady_total[5m])", step=290)
        self.expect_same("sum_over_time(m[12h])", step=2 * HOUR, start=START)
        for width in "2h", "10m":
            self.assertIn(f'"samples", whose resolution is {width}', self.warnings)
        self.expect_same("max_over_time(m[10m])", step=600, start=START + 6 * HOUR + 600)
        self.assertNotIn("2h", self.warnings)

    def test_an_older_view_with_a_condition_hides_no_history(self):
        self.load([LOOP], (VIEW % USUAL).replace("GROUP", "WHERE value > 600 GROUP"), hours=2)
        self.sql(KEEP.format(self.kept))
        self.expire(8)
        counts = self.points(self.kept, "count_over_time(loop_total[1h])")
        self.assertEqual(list(counts.values()), [30] * 2 + [60] * 10)
        self.assertIn("WHERE", self.warnings)

    def test_history_from_a_view_gives_what_the_view_gave(self):
        queries = ("sum(mem)", "rate(steady_total[5m])", "avg_over_time(steady_total[2h])",
                   "sum(count_over_time(mem[2h]))", "increase(reset_total[2h])")
        data = [STEADY, series("reset_total", lambda t: t % 10_000), *pods("mem", True)]
        for aggregates in USUAL, "":
            self.load(data, VIEW % aggregates)
            before = [self.points(self.kept, query, 700) for query in queries]
            self.sql(KEEP.format(self.kept))
            self.sql("ALTER TABLE samples LOAD HISTORY FROM hours")
            self.sql("DROP MATERIALIZED VIEW hours")
            for query, want in zip(queries, before):
                with self.subTest(query, aggregates=aggregates):
                    self.expect_close(query, self.points(self.kept, query, 700), want)

    def test_sql_can_refuse_a_short_answer_of_promql(self):
        self.load([STEADY])
        self.sql(f"ALTER DATABASE {self.kept} SET on_short_history = 'error'")
        query = "stddev_over_time(steady_total[9d])"
        _, body = self.nodes.http_sql(f"SELECT value FROM promql('{query}')", database=self.kept)
        self.assertIn("55000", str(body))
        self.assertTrue(self.points(self.kept, query))

    def test_a_session_can_turn_history_off(self):
        self.load([STEADY])
        query = f"SELECT value FROM promql('count_over_time(steady_total[1d] @ {END})')"
        self.assertEqual(self.sql(query), "720")
        self.assertEqual(self.sql(f"SET read_history = off; {query}").split()[-1], "240")

    def test_ended_series_keep_their_history_through_a_restart(self):
        self.nodes = self.enterContext(SqlCluster(PROGRAMS, password="secret-word"))
        self.load(pods("mem", True) + [LOOP])
        for name, value in ("min_count", "0"), ("interval", "10ms"), ("after", "1h"):
            self.nodes.run("settings", "set", f"ts.series.retire_{name}", value)

        def have_ended():
            self.sql("CHECKPOINT")
            page = web.get(self.nodes.https[0], "/metrics", headers=self.login).body.decode()
            return int(re.search(r"^tidemark_series_ended (\d+)", page, re.MULTILINE)[1]) >= 2 * 37

        self.nodes.wait("ended series", have_ended)
        self.nodes.stop(0, signal.SIGTERM)
        self.nodes.start_all()
        for query in "sum(mem)", "sum(count_over_time(mem[7m]))":
            self.expect_same(query, step=70, start=START + HOUR + 2000)
        self.expect_same("increase(loop_total[2h])")

    def test_the_right_to_read_the_tables_includes_their_history(self):
        self.load(list(cluster_series(START, START + HOUR)))
        want = self.ask(self.copy, "series", **{"match[]": '{__name__=~".+"}'})
        self.sql("CREATE USER viewer PASSWORD 'long-enough';"
                 "GRANT SELECT ON samples, histograms TO viewer")
        self.login = {"Authorization": "Basic " + base64.b64encode(b"viewer:long-enough").decode()}
        self.assertEqual(self.ask(self.kept, "series", **{"match[]": '{__name__=~".+"}'}), want)
        self.assertEqual(self.ask(self.kept, "labels", start=START + 2 * HOUR), [])
        self.assertEqual(list(self.points(self.kept, "count(up)").values()), [2])

    def test_histograms_without_history_warn(self):
        self.load(list(cluster_series(START, END)), VIEW % USUAL)
        self.points(self.kept, "histogram_count(ingress_duration_seconds)")
        self.assertIn("native histograms", self.warnings)

    def test_delete_series_removes_history_or_says_that_it_stays(self):
        self.load([STEADY, LOOP])
        path = f"/prometheus/{self.kept}/api/v1/admin/tsdb/delete_series?match[]=loop_total"
        response = web.request(self.nodes.https[0], "POST", f"{path}&end={END}", b"", self.login)
        self.assertIn("history", response.json()["warnings"][0])
        for metric, is_stale in ("loop_total", True), ("steady_total", False):
            reply = web.request(self.nodes.https[0], "GET", f"/prometheus/{self.kept}/api/v1/query"
                                f"?query=max_over_time({metric}[9d])", b"", self.login)
            self.assertEqual("counts deleted rows" in str(reply.json()), is_stale, reply.body)
        response = web.request(self.nodes.https[0], "POST", path, b"", self.login)
        self.assertEqual(response.status, 204, response.body)
        self.assertEqual(self.ask(self.kept, "label/__name__/values"), ["steady_total"])


if __name__ == "__main__":
    unittest.main()
