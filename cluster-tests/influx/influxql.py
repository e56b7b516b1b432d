# SPDX-License-Identifier: Apache-2.0
"""InfluxQL against a real standalone node.

influxql.py PROGRAMS Tables      every kind of table, views, limits, refusals and browsers
influxql.py PROGRAMS Comparison  dashboards, clients and 300 generated queries, beside InfluxDB
influxql.py PROGRAMS Long        10,000 generated queries

TIDEMARK_SEED chooses other points and queries.
"""

import csv
import json
import math
import os
import shutil
import subprocess
import sys
import unittest
import urllib.parse

import influxd
import influxql_panels as panels
import influxql_queries as generated
from harness import WAIT_SECONDS, SqlCluster, take_programs, web

PROGRAMS = take_programs()
SEED = int(os.environ.get("TIDEMARK_SEED", 1))
CSV = {"Accept": "application/csv"}
HOUR = 3600


def request(address, path="/query", method="POST", body=b"", headers=None, **parameters):
    response = web.request(address, method, path, body, headers, parameters)
    return response.status, response.text


def difference(ours, theirs):
    """The first one, apart from the last digits of floats; None if there is none."""
    kinds = {type(ours), type(theirs)}
    if kinds == {dict} and ours.keys() == theirs.keys():
        return difference([ours[key] for key in theirs], list(theirs.values()))
    if kinds == {list} and len(ours) == len(theirs):
        return next(filter(None, map(difference, ours, theirs)), None)
    if kinds in ({float}, {float, int}):
        same = math.isclose(ours, theirs, rel_tol=1e-9, abs_tol=1e-9)
    else:
        same = len(kinds) == 1 and ours == theirs
    return None if same else f"ours {str(ours)[:300]}, InfluxDB's {str(theirs)[:300]}"


def has_python_client():
    found = subprocess.run([sys.executable, "-I", "-c", "import influxdb"], capture_output=True)
    return found.returncode == 0


class WithNode(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(SqlCluster(PROGRAMS))
        cls.address = cls.node.https[0]


class Tables(WithNode):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.node.psql("CREATE DATABASE d")

    def sql(self, text):
        return self.node.psql(text, database="d")

    def results(self, text, **parameters):
        status, body = request(self.address, db="d", epoch="s", q=text, **parameters)
        self.assertEqual(status, 200, body)
        return json.loads(body)["results"]

    def rows(self, text, **parameters):
        result, = self.results(text, **parameters)
        self.assertNotIn("error", result)
        return [[*series.get("tags", {}).values(), *row]
                for series in result.get("series", []) for row in series["values"]]

    def test_every_kind_of_table_is_a_measurement(self):
        day = 24 * HOUR
        for name, time, value, more in (
                ("replacing", "timestamptz", "to_timestamp(t)", "PRIMARY KEY (time, host)"),
                ("hyper", "timestamptz", "to_timestamp(t)", "CHECK (true)"),
                ("hyper_local", "timestamp", "to_timestamp(t)", "CHECK (true)"),
                ("hyper_date", "date", "to_timestamp(t)::date", "CHECK (true)"),
                ("hyper_count", "int8", "t * 1000000000::int8", "CHECK (true)"),
                ("ordinary", "timestamptz", "to_timestamp(t)", "CHECK (true)")):
            self.sql(f"CREATE TABLE {name} (time {time} NOT NULL, host text NOT NULL, "
                     f"v numeric(5, 1), r real, j jsonb, {more});"
                     + f"SELECT create_hypertable('{name}', 'time');" * name.startswith("hyper")
                     + f"INSERT INTO {name} SELECT {value}, host, v, 0.1, '[1]' FROM (VALUES "
                     "(0, 'a', "
                     f"1.5), ({day}, 'a', 2.5), ({4 * day}, 'a', 4), ({day}, 'b', NULL)) x (t, "
                     "host, v)")
        self.sql("CREATE VIEW viewed AS SELECT * FROM ordinary")
        for name in ("viewed", "replacing", "hyper", "hyper_local", "hyper_date", "hyper_count",
                     "ordinary"):
            with self.subTest(name):
                self.assertEqual(
                    self.rows(f"SELECT mean(v), last(v) FROM {name} WHERE time < 6d "
                              "GROUP BY time(2d), host"),
                    [["a", 0, 2, 2.5], ["a", 2 * day, None, None], ["a", 4 * day, 4, 4]])
                self.assertEqual(self.rows(f"SELECT v, r, j FROM {name} WHERE time > 1h AND host = "
                                           "'a' GROUP BY host LIMIT 1"), [["a", day, 2.5, 0.1,
                                                                           "[1]"]])
                self.assertEqual(self.rows(f"SELECT last(v) FROM {name}"), [[4 * day, 4]])
                self.assertEqual(self.rows(f"SHOW TAG VALUES FROM {name} WITH KEY = host"),
                                 [["host", "a"], ["host", "b"]])
                if name != "viewed":
                    self.rows(f"DELETE FROM {name} WHERE host = 'a' AND time <= 1d")
                    self.assertEqual(self.sql(f"SELECT count(*) FROM {name}").strip(), "2")

    def test_a_pattern_deletes_from_no_ordinary_table(self):
        self.sql("CREATE TABLE kept_users (name text); INSERT INTO kept_users VALUES ('ann')")
        self.node.write_lines("d", "kept_not v=1 1")
        self.assertEqual(self.rows("SELECT * FROM /^kept/"), [[1, None, 1], [0, "ann", None]])
        self.rows("DELETE FROM /^kept/")
        self.assertEqual(self.rows("SELECT name, v FROM /^kept/"), [[0, "ann", None]])

    def test_unsigned_values_keep_all_digits(self):
        self.node.write_lines("d", f"large u={2**64 - 2}u 1\nlarge u=1u 2")
        self.assertEqual(self.rows("SELECT u FROM large WHERE u > 1"), [[1, 2**64 - 2]])
        self.assertEqual(self.rows("SELECT sum(u), spread(u), min(u) FROM large"),
                         [[0, 2**64 - 1, 2**64 - 3, 1]])

    def test_a_table_and_a_subquery_agree_on_extreme_values(self):
        top = 2**63 - 1
        self.node.write_lines("d", f"extreme,k=u u={2**64 - 1}u 0\nextreme,k=u u={2**64 - 1}u 1\n"
                                   "extreme,k=plain f=1,n=1i 0")
        groups = {"nan": ("f", "'NaN'", 1, 3, "'NaN'"), "only": ("f", "'NaN'"),
                  "inf": ("f", "'inf'", 1, "'-inf'"), "huge": ("f", 1e308, 1e308),
                  "far": ("f", -1e308, 1e308), "high": ("n", top, top), "low": ("n", -top, -top),
                  "wide": ("n", top, -top - 1), "back": ("n", top, top, -top)}
        self.sql("".join(f"INSERT INTO extreme (time, k, {x}) "
                         f"VALUES (to_timestamp({t}), '{k}', {v});"
                         for k, (x, *values) in groups.items() for t, v in enumerate(values)))
        calls = [f"{name}(X)" for name in "count sum mean spread min max first last median mode "
                 "stddev distinct integral difference cumulative_sum".split()]
        calls += ["percentile(X, 90)", "top(X, 2)", "bottom(X, 2)", "sample(X, 9)",
                  "count(distinct(X))", "min(X), max(X), sum(X), count(X)"]
        for k, (x, *_) in {**groups, "u": "u"}.items():
            texts = [f"SELECT {call.replace('X', x)} FROM {{0}} WHERE k = '{k}' {more}"
                     for call in calls
                     for more in ("", "AND time >= 0 AND time < 6s GROUP BY time(2s)")
                     if not (more and call.startswith(("diff", "cum")))]
            answers = (self.results(";".join(texts).format(source))
                       for source in ("extreme", f"(SELECT {x} FROM extreme GROUP BY k)"))
            for text, of_table, of_subquery in zip(texts, *answers, strict=True):
                self.assertNotIn("error", of_table, text)
                self.assertEqual(of_table, of_subquery, text)
        for k, columns, wanted in (
                ("nan", "max(f), mean(f), first(f), last(f), count(f)", [3, 2, 1, 3, 4]),
                ("huge", "sum(f), max(f)", [None, 1e308]), ("far", "median(f)", [0]),
                ("high", "sum(n) / 2", [2.0**63]), ("back", "sum(n)", [top]),
                ("wide", "spread(n), mean(n), median(n)", [2.0**64, -0.5, -0.5]),
                ("u", "sum(u)", [2.0**65])):
            (_, *row), = self.rows(f"SELECT * FROM (SELECT {columns} FROM extreme WHERE k = '{k}')")
            row = [float(v) if isinstance(v, int) and v > top else v for v in row]
            self.assertCountEqual(row, wanted, columns)

    def test_first_and_last_take_the_largest_value_of_one_time(self):
        for name, key, option in (("tied", ", PRIMARY KEY (time, nic)", ""),
                                  ("tied_states", ", PRIMARY KEY (time, nic)",
                                   "WITH (computed_by = 'sql')"),
                                  ("tied_hyper", "", None)):
            self.sql(f"CREATE TABLE {name} (time timestamptz NOT NULL, nic text, v int8{key});"
                     + f"SELECT create_hypertable('{name}', 'time');" * (not key)
                     + f"INSERT INTO {name} SELECT to_timestamp(t), {'v' if key else 0}, v + t "
                     "FROM generate_series(0, 1799) t, unnest('{-5,7,2}'::int[]) v")
            query = f"SELECT first(v), last(v) FROM {name} WHERE time < 1h {{}} GROUP BY time(1h)"
            for _ in ("in memory", "in parts"):
                for condition in ("", "AND v + 0 > -9"):
                    self.assertEqual(self.rows(query.format(condition)), [[0, 7, 1806]], name)
                self.node.run("checkpoint")
            self.assertIn("Partial aggregates", str(self.rows("EXPLAIN " + query.format(""))))
            if option is None:
                continue
            self.sql(f"CREATE MATERIALIZED VIEW {name}_1h {option} AS SELECT time_bucket('1h', "
                     f"time), first(v), last(v) FROM {name} GROUP BY 1;"
                     f"REFRESH MATERIALIZED VIEW {name}_1h")
            self.assertRegex(str(self.rows("EXPLAIN ANALYZE " + query.format(""))), "3 stored")
            self.assertEqual(self.rows(query.format("")), [[0, 7, 1806]])
            self.assertEqual(self.rows(f"SELECT sum(last) FROM {name}_1h"),
                             [[0, int(self.sql(f"SELECT last FROM {name}_1h"))]])
        self.assertEqual(self.sql("SELECT first(v), last(v) FROM tied"), "-5|1794")

    def test_hourly_buckets_come_from_a_materialized_view(self):
        self.node.write_lines("d", "\n".join(f"load,host=h{i % 2} v={i} {i * 30}"
                                             for i in range(480)))
        query = "SELECT mean(v), max(v) FROM load WHERE time < 4h GROUP BY time(1h), host"
        from_rows = self.rows(query)
        self.sql("CREATE MATERIALIZED VIEW load_1h AS SELECT time_bucket('1 hour', time) AS hour, "
                 "host, avg(v), max(v) FROM load GROUP BY 1, 2")
        self.sql("REFRESH MATERIALIZED VIEW load_1h")
        self.assertRegex(str(self.rows(f"EXPLAIN ANALYZE {query}")),
                         r"Materialized view: load_1h  \(buckets: 8 stored, 0 computed")
        self.assertEqual(self.rows(query), from_rows)
        self.assertEqual(self.rows("SELECT avg, max FROM load_1h GROUP BY *"), from_rows)

        self.sql("SELECT drop_chunks('load', to_timestamp(3600))")
        self.assertIn("load_1h", self.results("DELETE FROM load")[0]["messages"][0]["text"])

    def test_selectors_and_distinct_values_of_a_large_bucket(self):
        values = [i * 7919 % 10007 for i in range(10007)]
        self.node.write_lines("d", "\n".join(f'many,k=k{v % 3} v={v}i,s="s{v % 50}" {i}'
                                             for i, v in enumerate(values)))
        self.assertEqual(self.rows("SELECT bottom(v, k, 2), s FROM many"),
                         [[0, 0, "k0", "s0"], [values.index(1), 1, "k1", "s1"]])
        self.assertEqual(self.rows("SELECT max(v), s FROM many"), [[values.index(10006), 10006,
                                                                    "s6"]])
        self.assertEqual(self.rows("SELECT count(distinct(s)), median(v), mode(s) FROM many"),
                         [[0, 50, 5003, "s0"]])
        sample = self.rows("SELECT sample(v, 20) FROM many")
        self.assertEqual([values[time] for time, _ in sample], [value for _, value in sample])
        self.assertEqual((len(sample), sample[-1][0] > 20), (20, True))

    def test_names_and_bound_values_stay_text(self):
        text = "x'); DROP TABLE t; -- \\ \" $v"
        self.sql('CREATE TABLE "q""t" (time timestamptz, "a\'""b" text, v int, '
                 'PRIMARY KEY (time, "a\'""b"));'
                 f"""INSERT INTO "q""t" VALUES ('epoch', $${text}$$, 1), ('epoch', 'other', 2)""")
        values = json.dumps({"v": text, "m": {"identifier": 'q"t'}, "all": "' OR ''='"})
        self.assertEqual(self.rows('SELECT v FROM $m WHERE "a\'\\"b" = $v', params=values), [[0,
                                                                                              1]])
        self.rows('DELETE FROM $m WHERE "a\'\\"b" = $all', params=values)
        self.assertEqual(self.rows("SELECT count(v) FROM $m", params=values), [[0, 2]])

    def test_long_lists_work_or_are_refused(self):
        self.node.write_lines("d", "listed,host=h999 v=1 1")
        hosts = [f"host = 'h{i}'" for i in range(2100)]
        for where, status in ((" OR ".join(hosts[:1500]), 200), (" OR ".join(hosts), 400),
                              ("(" * 200 + "v = 1" + ")" * 200, 400)):
            form = urllib.parse.urlencode({"q": f"SELECT count(v) FROM listed WHERE {where}"})
            answer = request(self.address, body=form, db="d", epoch="s")
            self.assertEqual(answer[0], status)
            self.assertIn('"values":[[0,1]]' if status == 200 else "levels of nesting", answer[1])

    def test_what_is_lacking_is_refused_by_name(self):
        self.node.write_lines("d", "m v=1 1")
        for text, status, part in (
                ("CREATE CONTINUOUS QUERY c ON d BEGIN", 400, "found EOF, expected SELECT"),
                ('from(bucket: "d")', 400, "Flux is not supported"),
                ("SHOW USERS", 400, "SHOW USERS is not supported"),
                ("SELECT v FROM one_year.m", 200, "retention policy not found: one_year"),
                ("SELECT holt_winters(mean(v), 1, 1) FROM m", 200,
                 "holt_winters() is not supported"),
                ("SELECT mean(v) FROM m GROUP BY time(1s)", 200, "more than 10000000 buckets"),
                ("DELETE FROM m WHERE v = 1", 200, "fields not supported")):
            answer = request(self.address, db="d", q=text)
            self.assertEqual(answer[0], status, answer)
            self.assertIn(part, answer[1])

    def test_a_result_beyond_the_memory_limit_fails_as_a_whole(self):
        self.node.write_lines("wide", f'm s="{"x" * 60000}" 1')
        text = "SELECT last(s) FROM m WHERE time < 1d GROUP BY time(1s) fill(previous)"
        _, body = request(self.address, db="wide", q=f"SHOW FIELD KEYS; {text}; SHOW SERIES")
        first, failed, last = json.loads(body)["results"]
        self.assertEqual((list(first), list(failed), last["error"]),
                         (["statement_id", "series"], ["statement_id", "error"], "not executed"))
        self.assertIn("memory", failed["error"])

    def test_only_a_post_from_a_program_deletes(self):
        self.node.write_lines("d", "safe v=1 1")
        browser = {"Referer": "http://page.example/"}
        for text in ("DELETE FROM safe", "DROP SERIES FROM safe",
                     "SHOW SERIES; DROP MEASUREMENT safe"):
            for method, headers, status in (("GET", {}, 400), ("POST", browser, 403)):
                self.assertEqual(request(self.address, method=method, headers=headers, db="d",
                                         q=text)[0], status)
        self.assertEqual(self.rows("SELECT v FROM safe", method="GET", headers=browser), [[1, 1]])


@unittest.skipIf(influxd.MISSING, f"skipped: {influxd.MISSING}")
class WithPeer(WithNode):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.peer = cls.enterClassContext(influxd.Influxd())
        cls.addresses = cls.address, cls.peer.address

    def load(self, database, lines, shards="1w", **parameters):
        self.peer.query(f"CREATE DATABASE {database} WITH SHARD DURATION {shards} NAME autogen")
        for address in self.addresses:
            self.assertEqual(request(address, "/write", body=lines.encode(), db=database,
                                     **parameters), (204, ""))

    def compare(self, statements, **parameters):
        """Returns how many of them have rows."""
        differences, with_rows = [], 0
        for text in statements:
            ours, theirs = (
                [status, *map(json.loads, body.splitlines())]
                for status, body in (request(a, q=text, **parameters) for a in self.addresses))
            with_rows += "values" in str(theirs)
            if found := difference(ours, theirs):
                differences.append(f"{text}\n    {found}")
        if differences:
            self.fail(f"{len(differences)} differences:\n" + "\n".join(differences[:20]))
        return with_rows

    def compare_generated(self, seed, count):
        """SLIMIT counts within a shard, so InfluxDB gets one. Half of the queries read parts."""
        with self.subTest(TIDEMARK_SEED=seed):
            for address in self.addresses:
                request(address, q="DROP DATABASE generated")
            self.load("generated", generated.lines(seed), "5200w")
            queries = generated.Queries(seed)
            for _ in range(2):
                texts = [queries.statement() for _ in range(count // 2)]
                self.assertGreater(self.compare(texts, db="generated"), count // 4)
                self.node.run("checkpoint")


class Long(WithPeer):
    def test_generated_queries(self):
        for seed in range(SEED, SEED + 10):
            self.compare_generated(seed, 1000)


class Comparison(WithPeer):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls().load("panels", panels.lines(), precision="s")

    def test_generated_queries(self):
        self.compare_generated(SEED, 300)

    def test_selectors_among_rows_of_one_time(self):
        self.load("ties", "\n".join(f'm,h={h} f={v},n={-v}i,s="{v}",up={v > 5},down={v < 9} {t}'
                                    for h, v in zip("abc", (1, 9, 5)) for t in (0, 60)),
                  precision="s")
        texts = [f"SELECT {call} FROM m WHERE time >= 0 AND time < 2m {more} GROUP BY time(1m)"
                 for call in ("first(*)", "last(*)", "first(down), last(up)", "first(f), last(n)",
                              "bottom(f, h, 3)", "bottom(n, 2)", "top(f, 3)")
                 for more in ("", "AND f + 0 > 0")]
        self.assertEqual(self.compare(texts, db="ties"), len(texts))

    def test_dashboards(self):
        texts = panels.EDITOR + panels.TELEGRAF + panels.HOME_ASSISTANT
        self.assertEqual(self.compare(texts, method="GET", db="panels", epoch="ms"), len(texts) - 1)

    def test_forms_of_the_response(self):
        text = ('SELECT last(*) FROM system WHERE time < 1767225700s GROUP BY time(30s), host; '
                'SELECT * FROM "°C" LIMIT 5; SELECT v FROM absent; SHOW TAG KEYS FROM net, disk')
        for epoch in ("ns", "u", "ms", "s", "m", "h"):
            self.compare([text], db="panels", epoch=epoch)
        self.compare([text.rpartition(";")[0]], db="panels", chunked="true")
        self.compare(['SELECT * FROM "°C" GROUP BY * LIMIT 5; SELECT v FROM absent'], db="panels",
                     chunked="true", chunk_size=2)
        for options in ({"headers": CSV}, {"headers": CSV, "epoch": "s"}, {"pretty": "true"}):
            ours, theirs = (request(a, q=text, db="panels", **options) for a in self.addresses)
            self.assertEqual(ours, theirs)
        listed = request(self.address, q="SHOW DATABASES", headers=CSV)[1]
        self.assertIn(["databases", "", "panels"], csv.reader(listed.splitlines()))

    def test_errors(self):
        self.compare([
            "SELECT ", "SELECT v ", "SELECT v FROM cpu x", "SELECT v FROM cpu WHERE v =",
            "SELECT v FROM cpu WHERE v = $absent", "SELECT v FROM cpu ORDER BY v",
            "SELECT foo(v) FROM cpu", "SELECT mean(v, 2) FROM cpu",
            "SELECT mean(v), v FROM cpu", "SELECT max(v), min(v), v FROM cpu",
            "SELECT time FROM cpu",
            "SELECT v FROM cpu GROUP BY time(1m)", "SELECT derivative(mean(v)) FROM cpu",
            "SELECT derivative(v) FROM cpu GROUP BY time(1m)", "SELECT mean(v * 2) FROM cpu",
            "SELECT top(v, 2), max(v) FROM cpu", "SELECT v FROM cpu WHERE time != 0",
            "SELECT 1 FROM cpu", "SELECT v FROM cpu fill(none)"], db="panels")
        self.compare(["SELECT v FROM cpu"], db="absent")
        self.compare(["SELECT v FROM cpu"])

    def test_deletes(self):
        self.load("deleted", generated.lines(SEED))
        for text in (f"DELETE FROM cpu WHERE time < {generated.START + 9 * generated.HOUR}",
                     "DELETE WHERE region = '' AND time >= '2024-04-01'",
                     "DROP SERIES FROM /^[cm]/ WHERE host =~ /a|,/ OR rack = 'r1'",
                     "DROP SERIES WHERE absent = 'x'", 'DELETE FROM "disk io"',
                     "DROP MEASUREMENT mem", "DROP MEASUREMENT absent"):
            self.compare([text, "SELECT f, n, host, region FROM /./", "SHOW SERIES"], db="deleted")

    @unittest.skipUnless(shutil.which("influx"), "the influx shell is not installed")
    def test_the_influx_shell(self):
        script = ("USE panels\nINSERT shell,k=a v=1.5 5\nSELECT * FROM shell\nprecision rfc3339\n"
                  "format csv\nSELECT max(load1) FROM system GROUP BY host\nSHOW TAG KEYS FROM "
                  "net\n"
                  "DROP MEASUREMENT shell\nSELECT * FROM shell")
        ours, theirs = (
            subprocess.run(["influx", "-host", "127.0.0.1", "-port", address.split(":")[1],
                            "-execute", script], stdout=subprocess.PIPE, text=True, check=True,
                           env={"PATH": os.environ["PATH"]}, timeout=WAIT_SECONDS).stdout
            for address in self.addresses)
        self.assertEqual(ours, theirs)
        self.assertIn("system,host=db.1,2026-01-01T", ours)

    @unittest.skipUnless(has_python_client(), "python3-influxdb is not installed")
    def test_python3_influxdb(self):
        """In a process of its own, because influxdb.py of this folder hides the package."""
        script = """if True:
            import influxdb, sys
            c = influxdb.InfluxDBClient("127.0.0.1", int(sys.argv[1]), database="python")
            c.create_database("python")
            c.write_points([{"measurement": "m", "tags": {"k": k}, "fields": {"v": 1.0 * i},
                             "time": i}
                            for i, k in enumerate(["a", "it's", "a"])], time_precision="s")
            print(c.query("SELECT v FROM m WHERE k = $k AND v > $v",
                          bind_params={"k": "it's", "v": 0}))
            # InfluxDB's own chunks fail in the client's default format.
            plain = influxdb.InfluxDBClient("127.0.0.1", int(sys.argv[1]), database="python",
                                            headers={"Accept": "application/json"})
            print(list(plain.query("SELECT v FROM m", chunked=True, chunk_size=2)))
            print(c.query("SELECT sum(v) FROM m GROUP BY k; SHOW FIELD KEYS", epoch="s"))
            c.delete_series(measurement="m", tags={"k": "a"})
            print(c.get_list_measurements(), c.get_list_series())
            c.drop_measurement("m")
            print(c.get_list_measurements())"""
        ours, theirs = (
            subprocess.run([sys.executable, "-I", "-c", script, address.split(":")[1]], text=True,
                           stdout=subprocess.PIPE, check=True, env={}, timeout=WAIT_SECONDS).stdout
            for address in self.addresses)
        self.assertEqual(ours, theirs)
        self.assertIn("m,k=it's", ours)


if __name__ == "__main__":
    unittest.main(verbosity=2)
