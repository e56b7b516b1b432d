# SPDX-License-Identifier: Apache-2.0
"""PromQL on a real node: HTTP, rights, cancellation, threads and materialized views.

test_promql.py PROGRAMS [unittest options]
"""

import base64
import contextlib
import json
import math
import random
import time
import unittest
import urllib.parse

from harness import SqlCluster, messages, take_programs, web
from harness.messages import STALE, Series

PROGRAMS = take_programs()
HOUR = 3600
START = (int(time.time()) // HOUR - 48) * HOUR
# The quantile alternates between 0 and 1, so each step moves all values of its window.
ENDLESS = "quantile_over_time(time() % 2, vector(time())[5d:1s])[5d:1s]"
RUNNING = "FROM pg_stat_activity WHERE application_name = 'promql' AND state = 'active'"
HOURS = """CREATE MATERIALIZED VIEW hours AS
    SELECT time_bucket('1 hour', time) AS hour, __name__, job, instance, labels,
           first(value, time), last(value, time), min(value), max(value), sum(value)
    FROM samples GROUP BY 1, 2, 3, 4, 5"""


class Promql(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.nodes = cls.enterClassContext(
            SqlCluster(PROGRAMS, flags=["--test-parallel"], password="secret-word"))

    def setUp(self):
        self.database = self.id().rpartition(".")[2][:50]
        self.login = self.nodes.login_headers()
        self.write(Series({"__name__": "up"}, [(START * 1000, 1)]))

    def sql(self, text):
        return self.nodes.psql(text, database=self.database)

    def write(self, *series):
        response = messages.write(self.nodes.https[0], self.database, series,
                                  headers=self.nodes.login_headers())
        self.assertEqual(response.status, 204, response.body)

    def log_in_as_new_user(self, name, grant):
        self.sql(f"CREATE USER {name} PASSWORD 'long-enough'; GRANT {grant} TO {name}")
        pair = base64.b64encode(f"{name}:long-enough".encode()).decode()
        self.login = {"Authorization": f"Basic {pair}"}

    def send(self, route, method="POST", **parameters):
        connection = web.connect(self.nodes.https[0])
        path = route if route[0] == "/" else f"/prometheus/{self.database}/api/v1/{route}"
        form = urllib.parse.urlencode(parameters)
        connection.request(method, *([path, form] if method == "POST" else [f"{path}?{form}"]),
                           headers=self.login |
                           {"Content-Type": "application/x-www-form-urlencoded; charset=utf-8"})
        return contextlib.closing(connection)

    def ask(self, route, method="POST", status=200, **parameters):
        with self.send(route, method, **parameters) as connection:
            response = connection.getresponse()
            body = json.load(response)
        self.assertEqual(response.status, status, body)
        return body

    def values(self, query, at):
        """By the label 'pod', and the warnings."""
        body = self.ask("query", query=query, time=at)
        return ({s["metric"].get("pod"): float(s["value"][1]) for s in body["data"]["result"]},
                body.get("warnings", []))

    def test_parameters_come_from_the_url_and_from_a_form(self):
        self.write(Series({"__name__": "up", "a/b c": "x"}, [(START * 1000, 2)]))
        for route, method in ("query", "GET"), ("query", "POST"), ("query?limit=5", "POST"):
            body = self.ask(route, method, query='sum(up) + 0.5', time=START)
            self.assertEqual(body["data"]["result"], [{"metric": {}, "value": [START, "3.5"]}])
        self.assertEqual(self.ask("label/a%2Fb%20c/values", "GET")["data"], ["x"])
        self.assertEqual(self.ask("status/buildinfo", "GET")["data"]["version"], "3.16.0")
        self.database = "missing"
        self.assertIn("missing", self.ask("labels", status=400)["error"])

    def test_what_clients_send_besides_queries(self):
        self.assertEqual(self.ask("labels", start="-292273086-05-16T16:47:06Z",
                                  end="292277025-08-18T07:12:54.999999999Z")["data"], ["__name__"])
        self.assertIn("POST or PUT",
                      self.ask("admin/tsdb/delete_series", "GET", status=404)["error"])
        self.database = "unwritten"
        self.ask("status/buildinfo", "GET")
        body = self.ask("query", query="1+1", time=4)
        self.assertEqual(body["data"]["result"], [4, "2"])
        self.assertIn('"unwritten" does not exist', body["warnings"][0])
        self.ask("query", query="up", status=400)

    def test_a_variable_may_list_thousands_of_hosts(self):
        hosts = [f"web-{i:05}.example.internal" for i in range(4000)]
        self.write(*(Series({"__name__": "m", "instance": f"{host}:80"}, [(START * 1000, 1)])
                     for host in hosts))
        pattern = "(" + "|".join(hosts[1:]).replace(".", r"\.") + "):.*"
        listed = self.ask("label/instance/values", "GET",
                          **{"match[]": f"m{{instance=~`{pattern}`}}"})
        self.assertEqual(listed["data"], [f"{host}:80" for host in hosts[1:]])
        plain = "|".join(listed["data"]).replace(".", r"\.")
        for method, test, count in (("GET", f"=~ /^{pattern}$/", 3999),
                                    ("POST", f"!~ /^{pattern}$/", 2),
                                    ("GET", f"=~ /^({plain})$/", 3999)):
            body = self.ask("/query", method, db=self.database,
                            q=f"SELECT count(value) FROM samples WHERE instance {test}")
            self.assertEqual(body["results"][0]["series"][0]["values"][0][1], count)
        self.assertIn("1 MiB", self.ask("query", "GET", status=414, query="1" * 2**20)["error"])
        self.assertIn("4194304", self.ask("/query", status=413, q="1" * 2**22)["error"])

    def test_a_user_needs_select_on_each_table_that_exists(self):
        self.log_in_as_new_user("viewer", "SELECT ON samples")
        self.assertEqual(self.values("up", START), ({None: 1}, []))
        self.write(Series({"__name__": "h"}, [], [messages.histogram(START * 1000, [1], 1.0)]))
        self.assertIn("histograms", self.ask("query", status=403, query="up")["error"])

    def test_a_timeout_a_cancel_and_a_closed_connection_end_a_query(self):
        body = self.ask("query", status=503, query=ENDLESS, timeout="50ms")
        self.assertEqual(body["errorType"], "timeout")
        for cancels in True, False:
            with self.send("query", query=ENDLESS) as connection:
                self.nodes.wait("the query", lambda: self.sql(f"SELECT query {RUNNING}") == ENDLESS)
                if cancels:
                    self.sql(f"SELECT pg_cancel_backend(pid) {RUNNING}")
                    self.assertIn("user request", json.load(connection.getresponse())["error"])
            self.nodes.wait("its end", lambda: self.sql(f"SELECT count(*) {RUNNING}") == "0")

    def test_threads_give_the_results_of_one_thread(self):
        draw = random.Random(48)
        self.write(*(
            Series({"__name__": "m", "pod": str(i % 3), "n": str(i)},
                   [((START + 60 * k) * 1000, draw.choice([STALE, 1.5e308, *[draw.random()] * 9])
                     if i % 3 else draw.random()) for k in range(draw.randrange(20), 40)])
            for i in range(40)))
        # Only a selector is divided, also with a function or numbers, or under an aggregation.
        for operand in "-m", "rate(m[4m])", "(0.5 * m > 0.1)":
            divided, alone = (self.ask("query_range", query=operand + more, start=START, step=200,
                                       end=START + HOUR) for more in ("", " * scalar(vector(1))"))
            self.assertEqual(divided, alone)
            self.assertGreater(len(divided["data"]["result"]), 30)
        for name in "sum", "avg", "min", "max", "count", "group", "stddev", "stdvar":
            for operand in "m", "rate(m[4m])", "(0.5 * m > 0.1)":
                divided, alone = (
                    self.ask("query_range", query=f"{name} by (pod) ({operand}{more})", start=START,
                             end=START + HOUR, step=200) for more in ("", " * scalar(vector(1))"))
                self.assertEqual(divided.get("infos"), alone.get("infos"))
                # Only pod 0 has no values whose variance overflows.
                got, want = ([(s["metric"]["pod"], at, float(value)) for s in body["data"]["result"]
                              if not name.startswith("std") or s["metric"]["pod"] == "0"
                              for at, value in s["values"]]
                             for body in (divided, alone))
                self.assertEqual([point[:2] for point in got], [point[:2] for point in want])
                self.assertGreater(len(got), 10)
                for (*_, x), (*_, y) in zip(got, want):
                    self.assertTrue(math.isclose(x, y) or (math.isnan(x) and math.isnan(y)),
                                    (name, operand, x, y))

    def test_frozen_buckets_stand_for_rows_that_are_gone(self):
        times = range(START + 30, START + 8 * HOUR, 60)
        self.write(
            Series({"__name__": "c_total", "pod": "steady"},
                   [(t * 1000, t - START) for t in times]),
            Series({"__name__": "c_total", "pod": "restarts"},
                   [(t * 1000, (t - START) % 10_000) for t in times]),
            Series({"__name__": "c_total", "pod": "ended"},
                   [(t * 1000, t % 7) for t in times[:100]] + [(times[100] * 1000, STALE)]))
        self.write(Series({"__name__": "g"},
                          [(t * 1000, math.nan if t == times[9] else t) for t in times[:60]]))
        queries = [(f"{name}_over_time(c_total[{hours}h])", START + hours * HOUR)
                   for name in ("min", "max", "sum", "avg", "count") for hours in (3, 8)]
        queries += [('increase(c_total{pod!="ended"}[8h] anchored)', START + 8 * HOUR),
                    ("sum(last_over_time(c_total{pod='steady'}[2h]))", START + 2 * HOUR),
                    ("max_over_time(g[1h])", START + HOUR),
                    ("c_total", START + 3 * HOUR)]
        before = [self.values(*query) for query in queries]
        self.sql(HOURS)
        self.sql(f"SELECT drop_chunks('samples', to_timestamp({START + 6 * HOUR}))")
        self.assertEqual(self.sql("SELECT count(*) FROM samples"), "240")
        for query, (want, no_warnings) in zip(queries, before):
            got, warnings = self.values(*query)
            self.assertEqual((got, no_warnings), (want, []), query)
            self.assertRegex(" ".join(warnings), 'view "hours", whose resolution is 1h')
        self.assertEqual(self.values("c_total", START + 2.5 * HOUR)[0].keys(),
                         {"steady", "restarts"})
        self.assertEqual(self.values("c_total{pod='steady'}", START + 7 * HOUR),
                         ({"steady": 7 * HOUR - 30}, []))
        self.assertEqual(self.ask("label/pod/values", end=START + HOUR)["data"],
                         ["ended", "restarts", "steady"])
        self.log_in_as_new_user("recent", "SELECT ON samples")
        got, (warning,) = self.values("c_total", START + 3 * HOUR)
        self.assertEqual(got, {})
        self.assertIn("cannot read a materialized view, because the user lacks SELECT", warning)
        self.assertNotIn("hours", warning)

    def test_threads_read_a_view_that_sql_computes(self):
        self.write(*(Series({"__name__": "m", "n": str(i)}, [(START * 1000, i)]) for i in range(9)))
        self.sql(HOURS.replace("sum(value)", "counter_agg(time, value)")
                 .replace("hour', time", "hour', time, 'Europe/Berlin'"))
        self.sql(f"SELECT drop_chunks('samples', to_timestamp({START + HOUR}))")
        got, warnings = self.values("sum(m)", START)
        self.assertEqual((got, len(warnings)), ({None: 36}, 1))
        self.sql("DELETE FROM hours WHERE labels::jsonb->>'n' = '8'")
        self.assertEqual(self.values("sum(m)", START)[0], {None: 28})

    def test_a_steady_counter_has_a_steady_rate_in_frozen_buckets(self):
        for pod, first, period in ("aligned", 0, 8), ("shifted", 7, 8), ("restarts", 7, 7):
            self.write(Series({"__name__": "c_total", "pod": pod},
                              [((START + t) * 1000, t % (period * HOUR))
                               for t in range(first, 8 * HOUR, 60)]))
        self.sql(HOURS)
        self.sql(f"SELECT drop_chunks('samples', to_timestamp({START + 6 * HOUR}))")
        for hours in 2, 4:
            result = self.ask("query_range", query=f"rate(c_total[{hours}h])", step=600,
                              start=START + 4 * HOUR, end=START + 8 * HOUR)["data"]["result"]
            self.assertEqual([len(series["values"]) for series in result], [25] * 3)
            for series in result:
                for at, value in series["values"]:
                    self.assertAlmostEqual(float(value), 1, delta=0.02, msg=(series["metric"], at))

    def freeze_four_hours(self):
        self.write(Series({"__name__": "m"},
                          [(t * 1000, 1) for t in range(START + 30, START + 8 * HOUR, 60)]))
        self.sql(HOURS)
        self.sql(f"SELECT drop_chunks('samples', to_timestamp({START + 4 * HOUR}))")

    def test_a_newer_view_serves_only_the_times_that_it_has(self):
        self.freeze_four_hours()
        self.sql(HOURS.replace("hours", "fine").replace("1 hour", "10 min"))
        self.sql(f"SELECT drop_chunks('samples', to_timestamp({START + 6 * HOUR}))")
        for _ in range(2):
            for hours, view in (8, "hours"), (3, "fine"):
                got, warnings = self.values(f"count_over_time(m[{hours}h])", START + 8 * HOUR)
                self.assertEqual(got, {None: 60 * hours})
                self.assertIn(f'view "{view}"', " ".join(warnings))
            self.sql("CHECKPOINT")

    def test_the_frozen_buckets_of_two_spellings_are_one_series(self):
        self.write(Series({"__name__": "m"},
                          [(t * 1000, 1) for t in range(START + 30, START + 5 * HOUR, 60)]))
        self.sql("INSERT INTO samples (time, value, __name__, labels) "
                 "SELECT time + interval '3 hours', 2, 'm', '{ }' FROM samples "
                 "WHERE __name__ = 'm'")
        self.sql(HOURS)
        self.sql(f"SELECT drop_chunks('samples', to_timestamp({START + 4 * HOUR}))")
        for name, want in ("count", 480), ("sum", 780), ("min", 1):
            got, warnings = self.values(f"sum({name}_over_time(m[8h]))", START + 8 * HOUR)
            self.assertEqual((got, len(warnings)), ({None: want}, 1))

    def test_late_samples_hide_no_frozen_bucket(self):
        self.freeze_four_hours()
        late = [(START - 20, 5), (START - 10, STALE), (START + HOUR + 5, 9)]
        self.write(Series({"__name__": "m"}, [(t * 1000, value) for t, value in late]))
        self.assertEqual(self.sql("SELECT count(*) FROM samples"), "243")
        for name, want in ("count", 481), ("sum", 485), ("max", 5):
            self.assertEqual(self.values(f"{name}_over_time(m[9h])", START + 8 * HOUR)[0],
                             {None: want})

    def delete(self, *selectors, method="POST", status=204, headers=None, **times):
        query = urllib.parse.urlencode({"match[]": selectors, **times}, doseq=True)
        response = web.request(
            self.nodes.https[0], method,
            f"/prometheus/{self.database}/api/v1/admin/tsdb/delete_series?{query}", b"",
            self.login | (headers or {}))
        self.assertEqual(response.status, status, response.body)
        return response

    def listed(self, selector='{__name__=~".+"}'):
        return {json.dumps(s) for s in self.ask("series", **{"match[]": selector})["data"]}

    def test_delete_series_removes_what_its_selectors_list(self):
        labels = [{"__name__": name, "job": job, "pod": pod} for name in "mn"
                  for job in ("", "a", "it's\\") for pod in ("", "p1", "p2", 'ü"')]
        for selectors in (["m"], ['{job="a"}'], ['m{job=""}', '{pod=~"p.*",job!="a"}'], ["absent"],
                          ['n{pod!~"p1|"}'], ['{job=~"a|i.*",pod!="p1"}'], ['{__name__=~".+"}']):
            self.write(*(Series(each, [(START * 1000, 1)]) for each in labels),
                       Series({"__name__": "m", "pod": "ph"},
                              histograms=[messages.histogram(START * 1000, [1, 2], 3.0)]))
            self.sql("INSERT INTO samples (time, value, __name__, labels) "
                     """VALUES (now(), 1, 'o', '{"job": "a"}')""")
            kept = self.listed().difference(*map(self.listed, selectors))
            self.delete(*selectors)
            self.assertEqual(self.listed(), kept, selectors)

    def test_delete_series_takes_many_series(self):
        self.write(*(Series({"__name__": "m", "pod": f"{i:0100}"}, [(START * 1000, 1)])
                     for i in range(5000)))
        self.delete('{pod=~".*[1-9]"}')
        self.assertEqual(len(self.listed("m")), 500)

    def test_delete_series_includes_both_ends(self):
        self.write(Series({"__name__": "m"}, [(START * 1000 + i, i) for i in range(5)]))
        self.delete("m", method="PUT", start=f"{START}.001", end=f"{START}.003")
        self.assertEqual(self.sql("SELECT value FROM samples WHERE __name__ = 'm'"), "0\n4")
        self.delete("m", start="0001-01-01T00:00:00Z", end="9999-12-31T23:59:59Z")
        self.assertEqual(self.listed("m"), set())

    def test_delete_series_refuses_bad_requests_other_sites_and_readers(self):
        for selectors in [], ["{}"], ["up", "rate(up[1m])"]:
            self.delete(*selectors, status=400)
        self.delete("up", start=2, end=1, status=400)
        self.delete("up", method="GET", status=404)
        for method in "POST", "PUT":
            self.delete("up", method=method, headers={"Origin": "http://other.test"}, status=403)
        self.log_in_as_new_user("cleaner", "SELECT ON samples")
        self.delete("up", status=403)
        self.assertEqual(len(self.listed()), 1)
        self.sql("GRANT DELETE ON samples TO cleaner")
        self.delete("up")
        self.assertEqual(self.listed(), set())

    def test_delete_series_warns_of_frozen_buckets(self):
        self.freeze_four_hours()
        self.assertIn("frozen buckets", self.delete("m", status=200).json()["warnings"][0])
        self.assertEqual(self.sql("SELECT count(*) FROM samples"), "0")

    def test_the_status_ranks_metrics_and_labels(self):
        self.write(*(Series({"__name__": "m", "pod": pod}, [(START * 1000, 1)]) for pod in "abc"))
        self.assertEqual(self.ask("status/tsdb", "GET", limit=1)["data"], {
            "headStats": {"numSeries": 4, "numLabelPairs": 5},
            "seriesCountByMetricName": [{"name": "m", "value": 3}],
            "labelValueCountByLabelName": [{"name": "pod", "value": 3}],
            "memoryInBytesByLabelName": [{"name": "__name__", "value": 37}],
            "seriesCountByLabelValuePair": [{"name": "__name__=m", "value": 3}]})
        self.log_in_as_new_user("counter", "INSERT ON samples")
        self.ask("status/tsdb", "GET", status=403)


if __name__ == "__main__":
    unittest.main()
