# SPDX-License-Identifier: Apache-2.0
"""Remote write, remote read and OTLP, with messages that the test makes.

test_protocols.py PROGRAMS [unittest options]
"""

import base64
import concurrent.futures
import gzip
import json
import math
import re
import signal
import socket
import struct
import tempfile
import time
import unittest

from harness import ROOT, SqlCluster, messages, take_programs, web
from harness.messages import STALE, Series, histogram, snappy

PROGRAMS = take_programs()
UP = {"__name__": "up", "job": "node", "instance": "a:9100"}
MS = "(extract(epoch FROM time) * 1000)::bigint"
HOUR_MS = 3600 * 1000
WRITTEN = "X-Prometheus-Remote-Write-{}-Written"


def now_ms():
    return int(time.time() * 1000)


class Case(unittest.TestCase):
    """The requests go to a follower."""

    @classmethod
    def setUpClass(cls):
        cls.nodes = cls.enterClassContext(SqlCluster(PROGRAMS, count=3, password="secret-word"))
        cls.node = cls.nodes.followers()[0]
        cls.address = cls.nodes.https[cls.node]

    def setUp(self):
        self.database = self.id().rpartition(".")[2][:50]
        self.login = self.nodes.login_headers()

    def sql(self, text):
        return self.nodes.psql(text, self.node, self.database).splitlines()

    def create_database(self):
        self.nodes.psql(f"CREATE DATABASE {self.database}", self.node)

    def post(self, route, body, **headers):
        return messages.post(self.address, f"/prometheus/{self.database}/api/v1/{route}", body,
                             self.login | {k.replace("_", "-"): v for k, v in headers.items()})

    def write(self, *series, version=1, status=204):
        response = messages.write(self.address, self.database, series, version, self.login)
        self.assertEqual(response.status, status, response.body)
        return response

    def change_setting(self, name, value):
        self.addCleanup(self.await_setting, name, self.nodes.psql(f"SHOW {name}", self.node))
        self.addCleanup(self.nodes.run, "settings", "reset", name)
        self.nodes.run("settings", "set", name, value)
        self.await_setting(name, value)

    def await_setting(self, name, value):
        # A follower that has the old limits passes on a write that the leader refuses with 503.
        self.nodes.wait("the setting on the follower",
                        lambda: self.nodes.psql(f"SHOW {name}", self.node) == value)

    def counter(self, name):
        samples = web.metrics(self.address, headers=self.login)
        return next(value for key, value in samples.items() if key.startswith(f"tidemark_{name}"))


class Protocols(Case):
    def test_the_first_write_creates_the_database_and_its_tables(self):
        for version in (1, 2):
            labels = {"zone": 'b"\n', **UP, "env": "é", "empty": ""}
            response = self.write(
                Series(labels, [(1, 0.1), (2, math.nan), (3, STALE), (-4, -0.0)], (), (2, "Up.")),
                Series({"__name__": "wait"}, (), [histogram(5, [1, 2], 4.5),
                                                  histogram(6, [], STALE)]), version=version)
            self.assertEqual([response.headers[WRITTEN.format(kind)]
                              for kind in ("Samples", "Histograms", "Exemplars")], ["4", "2", "0"])
            self.assertEqual(self.sql(f"SELECT {MS}, value FROM samples ORDER BY 1"),
                             ["-4|-0", "1|0.1", "2|NaN", "3|"])
            self.assertEqual(self.sql("SELECT DISTINCT __name__, job, instance, labels "
                                      "FROM samples"),
                             ['up|node|a:9100|{"env":"é","zone":"b\\"\\n"}'])
            self.assertEqual(self.sql("SELECT count, sum, buckets IS NULL, job IS NULL, labels "
                                      "FROM histograms ORDER BY time"),
                             ["3|4.5|f|t|{}", "||t|t|{}"])
            self.assertEqual(self.sql("SELECT DISTINCT name, type, unit, help FROM metadata"),
                             ["up|gauge||Up."])
            self.assertEqual(self.sql("SELECT sum(value) FROM metrics WHERE labels->>'env' = 'é' "
                                      "AND value < 1"), ["0.1"])
            self.sql("DROP TABLE samples, histograms, metadata CASCADE")

    def test_a_bad_body_is_refused_and_stores_nothing(self):
        good = messages.request_1([Series(UP, [(1, 1)])])
        repeats = messages.request_2([Series({"__name__": "m", "a": "x" * 60000}, [(1, 1)])] * 3000)
        for status, words, body, headers in (
                (400, "Snappy", good, {}),
                (400, "Snappy", snappy(good)[:-1], {}),
                (400, "WriteRequest", snappy(good + b"\x0a\x05"), {}),
                (400, "zstd", good, {"Content_Encoding": "zstd"}),
                (400, "remote write 2", snappy(messages.request_2([Series(UP, [(1, 1)])])), {}),
                (413, "unpacked", messages.varint(2**31) + good, {}),
                (413, "smaller batches", snappy(repeats), messages.VERSION_2),
                (415, "encoding", good, {"Content_Encoding": "br"}),
                (415, "content type", snappy(good), {"Content_Type": "text/plain"}),
                (415, "content type", snappy(good),
                 {"Content_Type": "application/x-protobuf;proto=io.prometheus.write.v3.Request"})):
            with self.subTest(words=words, headers=headers):
                response = self.post("write", body, **headers)
                self.assertEqual(response.status, status)
                self.assertIn(words, response.body.decode())
        self.assertNotIn(self.database, self.nodes.psql("SELECT datname FROM pg_database"))
        response = self.post("write", gzip.compress(good), Content_Encoding="gzip")
        self.assertEqual(response.status, 204)

    def test_dropped_samples_are_counted_and_reported(self):
        before = self.counter("metric_samples_dropped_total")
        response = self.write(Series(UP, [(1, 1)]), Series({"job": "a"}, [(1, 1), (2, 2)]),
                              Series(UP, (), [histogram(1, [1], 1.0, schema=-9)]), status=400)
        self.assertEqual(response.body,
                         b"dropped 3 of 4 samples: a series lacks the label __name__\n")
        self.assertEqual(response.headers[WRITTEN.format("Samples")], "1")
        self.sql("ALTER TABLE samples SET RETENTIONS = 1d")
        response = self.write(Series(UP, [(2, 1), (now_ms(), 2)]), status=400)
        self.assertIn(b"dropped 1 of 2 samples: they are older than", response.body)
        self.change_setting("ts.future_rows.refuse", "on")
        response = self.write(Series(UP, [(2 * now_ms(), 3)]), status=400)
        self.assertIn(b"dropped 1 of 1 samples: up: the row is more than", response.body)
        self.assertEqual(self.sql("SELECT value FROM samples WHERE time > '2000-01-01'"), ["2"])
        self.assertEqual(self.counter("metric_samples_dropped_total") - before, 5)

    def test_at_a_series_limit_the_known_series_are_stored(self):
        self.write(Series(UP, [(1, 1)]))
        self.change_setting("ts.series.max_per_table", "1")
        response = self.write(Series({"__name__": "new"}, [(2, 5)]), Series(UP, [(2, 2)]),
                              status=400)
        self.assertRegex(response.body, b"dropped 1 of 2 samples: new: .*series")
        self.assertEqual(self.sql("SELECT value FROM samples ORDER BY time"), ["1", "2"])

    def test_a_table_of_the_user_keeps_its_rules(self):
        self.create_database()
        self.sql("CREATE TABLE samples (time timestamptz NOT NULL, value float8 CHECK (value < 9),"
                 " note text DEFAULT 'x', __name__ text, job text, instance text, labels jsonb)")
        response = self.write(Series(UP | {"a": "b"}, [(1, 1), (2, 10), (3, STALE)],
                                     [histogram(1, [1], 1.0)]), status=400)
        self.assertIn(b"dropped 1 of 4 samples: up: ", response.body)
        self.assertEqual(self.sql(f"SELECT {MS}, value, note, labels->>'a' FROM samples "
                                  "ORDER BY 1"),
                         ["1|1|x|b", "3||x|b"])
        self.assertEqual(self.sql("SELECT count(*) FROM histograms"), ["1"])

    def test_writing_needs_insert_on_every_table(self):
        self.write(Series(UP, [(1, 1)]))
        self.sql("CREATE USER sender PASSWORD 'sender-word'; GRANT INSERT ON samples TO sender")
        self.login = {"authorization": "Basic " + base64.b64encode(b"sender:sender-word").decode()}
        self.write(Series(UP, [(2, 2)]))
        self.write(Series(UP, [(3, 3)], [histogram(1, [1], 1.0)]), status=403)
        self.assertEqual(self.sql("SELECT count(*) FROM samples"), ["2"])
        self.nodes.run("user", "grant", "sender", "insert", self.database)
        self.sql("SELECT FROM samples")  # waits until this node knows the grant
        self.write(Series(UP, [(3, 3)], [histogram(1, [1], 1.0)]))
        self.sql("DROP TABLE samples CASCADE")
        self.write(Series(UP, [(4, 4)]))  # it may create the table, but not the view
        self.assertEqual(self.sql("SELECT value, to_regclass('metrics') FROM samples"), ["4|"])

    def test_without_automatic_creation_a_missing_database_is_an_error(self):
        self.change_setting("ts.line_protocol.auto_create", "off")
        self.assertIn(b"database not found", self.write(Series(UP, [(1, 1)]), status=404).body)

    def test_one_sender_of_a_pair_is_stored(self):
        start = now_ms() - 60_000

        def send(replica, second):
            labels = UP | {"cluster": "eu", "__replica__": replica}
            self.write(Series(labels, [(start + second * 1000, ord(replica))]))

        def reaches(second):
            send("a", second)
            return self.sql("SELECT extract(epoch FROM max(reached)) * 1000 = "
                            f"{start + second * 1000} FROM replicas") == ["t"]

        send("a", 0)
        self.sql("SELECT FROM samples")  # waits until this node has applied it
        before = self.counter("metric_samples_duplicate_total")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            held = pool.submit(send, "b", 1)
            self.nodes.wait("a row for second 10", lambda: reaches(10))
            self.assertFalse(held.done())
            self.nodes.wait("a row for second 20", lambda: reaches(20))
            held.result()
        self.assertEqual(self.counter("metric_samples_duplicate_total") - before, 1)
        self.assertTrue(reaches(50))
        send("b", 35)  # fills the gap
        self.sql("DELETE FROM replicas")  # as if 'a' had stalled
        send("b", 55)
        self.assertEqual(self.sql("SELECT chr(value::int) FROM samples ORDER BY time"),
                         list("aaabab"))
        self.assertEqual(self.sql("SELECT DISTINCT labels FROM samples"), ['{"cluster":"eu"}'])
        self.assertEqual(self.sql("SELECT replica FROM replicas"), ["b"])

    def test_the_log_holds_the_labels_compressed(self):
        series = [Series(UP | {"pod": f"{'shop-' * 20}{i}"}, [(1, 1)]) for i in range(2000)]
        written = 'log_written_bytes_total{log="raft"}'
        self.write(series[0])
        before = self.counter(written)
        self.write(*series)
        self.sql("SELECT FROM samples")  # waits until this node has the entry
        self.assertIn(self.counter(written) - before, range(2000, 20 * 2000))

    def test_large_writes_to_the_leader_reach_every_node(self):
        """The leader compresses them before it proposes them, unless zstd is chosen."""
        self.address = self.nodes.https[self.nodes.await_leader()]
        for ms in range(3):
            if ms == 2:
                self.change_setting("wal_compression", "zstd")
            self.write(*(Series({**UP, "pod": f"{i:0500}"}, [(ms, i)]) for i in range(3000)))
        for self.node in range(self.nodes.count):
            self.assertEqual(self.sql("SELECT count(*) FROM metrics "
                                      "WHERE value = (labels->>'pod')::int"), ["9000"])

    def test_remote_read_returns_the_bits_that_were_written(self):
        odd = struct.unpack("<d", struct.pack("<Q", 0xFFF8000000000123))[0]
        samples = [(-1, 0.1), (0, -0.0), (1, odd), (2, STALE), (3, 5e-324), (4, 9.0)]
        self.write(Series(UP | {"a": "x"}, samples), Series(UP | {"a": "y"}, samples),
                   Series(UP, [(1, 0.0)], [histogram(2, [1, 0, 2], 4.5)]))
        self.nodes.psql("CHECKPOINT")
        stored = messages.read(self.address, f"/prometheus/{self.database}",
                               [("job", "=~", "no.*"), ("a", "!=", "y")], (-1, 3), self.login)
        self.assertEqual(stored.pop(tuple(sorted((UP | {"a": "x"}).items()))),
                         {ms: struct.pack("<d", value) for ms, value in samples[:-1]})
        (mixed,) = stored.values()
        self.assertEqual((mixed[1], mixed[2]["sides"]), (bytes(8), [{}, {0: 1, 2: 2}]))
        for body in (b"\5", snappy(b"\x0a\x05"),
                     snappy(messages.read_request([("a", "=~", "(")], 0, 1))):
            self.assertEqual(self.post("read", body, Content_Encoding="snappy").status, 400)

    def test_the_manual_defines_samples_as_the_first_write_does(self):
        self.create_database()
        self.write(Series(UP, [(5, 1)]))
        created = self.sql("SHOW CREATE TABLE samples")
        page = (ROOT / "docs/prometheus.md").read_text()
        self.sql("DROP TABLE samples CASCADE")
        self.sql(re.search(r"CREATE TABLE samples [^;]*", page)[0])
        self.assertEqual(self.sql("SHOW CREATE TABLE samples"), created)
        self.write(Series({"__name__": "without_a_job"}, [(5, 1)]))

    def test_otlp_gives_the_series_of_prometheus(self):
        response = self.post("otlp/v1/metrics", gzip.compress(messages.otlp_of_every_kind(5)),
                             Content_Encoding="gzip")
        self.assertEqual((response.status, response.body), (200, b""))
        self.assertEqual(self.sql("SELECT __name__, labels, value FROM samples ORDER BY 1, 2"), [
            'gc|{"quantile":"0.5"}|1', "gc_count|{}|2", "gc_sum|{}|3",
            r'load_ratio|{"a_b":"[1,\"x\",{\"k\":0.5}]","on":"true","raw":"aGk="}|0.5',
            "sent_bytes_total|{}|7", 'target_info|{"host_name":"h"}|1',
            'wait_seconds_bucket|{"le":"+Inf"}|3', 'wait_seconds_bucket|{"le":"0.5"}|1',
            "wait_seconds_count|{}|3", "wait_seconds_sum|{}|2.5"])
        self.assertEqual(self.sql(f"SELECT __name__, job, instance, {MS}, count FROM histograms"),
                         ["size|shop|i|5|4"])
        self.assertEqual(self.sql("SELECT type, unit, help FROM metadata WHERE name LIKE 'sent%'"),
                         ["counter|bytes|Help."])

    def test_otlp_reports_deltas_and_refuses_a_bad_body(self):
        point = messages.fixed(3, 10**6) + messages.fixed(6, 1)
        body = messages.otlp_request({}, [messages.otlp_metric("a", "", 7, [point] * 2, 1),
                                          messages.otlp_metric("b", "", 7, [point])])
        self.assertEqual(self.post("otlp/v1/metrics", body[:-1]).status, 400)
        self.assertEqual(self.post("otlp/v1/metrics", body, Content_Type="text/json").status, 415)
        response = self.post("otlp/v1/metrics", body)
        partial = dict(messages.fields(dict(messages.fields(response.body))[1]))
        self.assertEqual((response.status, partial[1]), (200, 2))
        self.assertIn(b"a_total: the temporality is not cumulative", partial[2])
        self.assertEqual(self.sql("SELECT __name__ FROM samples"), ["b_total"])

    def copy(self, target, from_ms, *flags):
        """Four hours of the test's database. Gives the exit code, the samples and the messages."""
        base = f"http://{self.address}/prometheus"
        with tempfile.NamedTemporaryFile("w") as password:
            print("secret-word", file=password, flush=True)
            done = self.nodes.run(
                "prometheus", "copy", f"{base}/{self.database}", f"{base}/{target}",
                "--source-user=admin", f"--source-password-file={password.name}", "--format=json",
                f"--from={from_ms}", f"--until={from_ms + 4 * HOUR_MS}", *flags, check=False)
        self.assertTrue(done.stdout, done.stderr)
        return done.returncode, json.loads(done.stdout)["samples"], done.stderr

    def test_the_guide_keeps_the_history_of_a_later_copy(self):
        start = now_ms() - 100 * 24 * HOUR_MS
        self.write(Series(UP, [(start + i * HOUR_MS // 10, i) for i in range(30)]))
        guide = (ROOT / "docs/prometheus.md").read_text()
        self.sql("CREATE DATABASE metrics")
        self.sql(re.search(r"ALTER DATABASE metrics KEEP[^;]*", guide)[0])
        self.assertEqual(self.copy("metrics", start), (0, 30, ""))
        self.nodes.psql("SELECT drop_chunks('samples', interval '90 days')", self.node, "metrics")
        self.assertEqual(self.nodes.psql("SELECT value FROM promql('count_over_time(up[1y])')",
                                         self.node, "metrics"), "30")
        field = messages.field
        query = field(2, now_ms()) + field(3, field(2, "__name__") + field(3, "up"))
        response = messages.post(self.address, "/prometheus/metrics/api/v1/read",
                                 messages.snappy(field(1, query)), self.login)
        self.assertIn("expired samples", response.headers["X-Tidemark-Warning"])

    def test_a_view_keeps_history_and_a_later_copy_reports_its_losses(self):
        def sql(text):
            return self.nodes.psql(text, self.node, "guide")

        start = now_ms() - 100 * 24 * HOUR_MS
        samples = [(start + i * HOUR_MS // 10, i) for i in range(30)]
        self.write(Series(UP, samples), Series(UP | {"__name__": "late"}, samples))
        counted = "SELECT sum(count) FROM samples_1h"
        guide = (ROOT / "docs/prometheus.md").read_text()
        self.assertEqual(self.copy("guide", start, "--metrics=up"), (0, 30, ""))
        statements = re.findall(r"^((?:SELECT|ALTER TABLE|CREATE MAT)[^;]*;)", guide, re.MULTILINE)
        self.assertEqual(len(statements), 1)
        sql(statements[0] + """CREATE MATERIALIZED VIEW samples_1h RETENTIONS 5y AS
            SELECT time_bucket('1 hour', time), __name__, count(value), last(value, time)
            FROM samples GROUP BY 1, 2; ALTER TABLE samples SET RETENTIONS = 90d""")
        sql("REFRESH MATERIALIZED VIEW samples_1h")
        self.nodes.wait("expiry", lambda: sql("CHECKPOINT; SELECT count(*) FROM samples") == "0")
        self.assertEqual(sql(counted), "30")
        self.assertEqual(messages.read(self.address, "/prometheus/guide", headers=self.login), {})

        code, stored, text = self.copy("guide", start)
        self.assertEqual((code, stored), (1, 0))
        self.assertRegex(text, "(?s)retention: 60. Extend.*dropped 60 of 60 samples")
        self.assertNotIn("refused", text)

        sql("ALTER TABLE samples SET RETENTIONS = 200d")
        code, stored, text = self.copy("guide", start)
        self.assertEqual((code, stored, sql(counted)), (1, 60, "30"))
        self.assertRegex(text, "materialized view: 60. .*RECOMPUTE FROZEN")
        day = time.strftime("%Y-%m-%d", time.gmtime(start // 1000 + 2 * 86400))
        sql(f"REFRESH MATERIALIZED VIEW samples_1h RECOMPUTE FROZEN FROM '2020-01-01' TO '{day}'")
        self.assertEqual(sql(counted), "60")

    def test_a_copy_reports_refused_and_future_samples_and_an_empty_source(self):
        start = now_ms() + 48 * HOUR_MS
        self.write(Series(UP, [(start + i * HOUR_MS, i) for i in range(3)]),
                   Series({"__name__": "wait"}, histograms=[histogram(start, [1], 1.0)]))
        code, stored, text = self.copy("ahead", start)
        self.assertEqual((code, stored), (0, 4))
        self.assertIn("far in the future: 4.", text)

        code, stored, text = self.copy("ahead", start, "--metrics=u")
        self.assertEqual((code, stored), (0, 0))
        self.assertIn("--metrics matches whole names", text)

        self.change_setting("ts.future_rows.refuse", "on")
        code, stored, text = self.copy("ahead", start)
        self.assertEqual((code, stored), (1, 0))
        self.assertRegex(text, "(?s)for one write.*samples refused: 4.*dropped 4 of 4 samples")


class Shutdown(unittest.TestCase):
    def test_a_node_that_stops_answers_the_requests_that_it_holds(self):
        nodes = self.enterContext(SqlCluster(PROGRAMS))
        ms = now_ms()
        first, other = ([Series(UP | {"cluster": "eu", "__replica__": name}, [(ms, 1)])]
                        for name in "ab")
        self.assertEqual(messages.write(nodes.https[0], "m", first).status, 204)
        left, held = (web.connect(nodes.https[0], timeout=10) for _ in range(2))
        for connection in (left, held):
            self.addCleanup(connection.close)
            connection.request("POST", "/prometheus/m/api/v1/write",
                               snappy(messages.request_1(other)))
        self.assertEqual(nodes.psql("SELECT count(*) FROM samples", 0, "m"), "1")
        left.sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        left.close()
        self.assertEqual(nodes.stop(0, signal.SIGTERM), 0)
        self.assertEqual(held.getresponse().status, 503)


if __name__ == "__main__":
    unittest.main()
