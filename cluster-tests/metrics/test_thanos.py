# SPDX-License-Identifier: Apache-2.0
"""The port for Thanos and the chunks of remote read, with a client of our own.

test_thanos.py PROGRAMS [unittest options]
"""

import base64
import contextlib
import http.client
import itertools
import random
import shutil
import signal
import struct
import sys
import time
import unittest

from harness import SKIPPED, SqlCluster, messages, take_programs, web
from harness.messages import STALE, Series, field, fields, histogram, zigzag

try:
    import grpc
except ImportError as missing:
    print(f"skipped: {missing}")
    sys.exit(SKIPPED)
from harness import thanos_client as thanos
from harness.thanos_client import Client, items, labels_of, selection

PROGRAMS = take_programs()
EXTERNAL = {"shard": "a", "area": "eu"}
HOUR = 3600_000
SUM, MIN, MAX, COUNTER = (field(5, bytes([number])) for number in (2, 3, 4, 5))
SKIP_CHUNKS, ABORT = field(8, 1), field(7, 1)
READ = "/prometheus/m/api/v1/read"


def named(name):
    return [("__name__", "=", name)]


def key(labels):
    return tuple(sorted((dict(labels) | EXTERNAL).items()))


def number(data):
    return struct.unpack("<d", data)[0]


def chunk_request(*names):
    queries = b"".join(messages.read_request(named(name), *thanos.ALWAYS) for name in names)
    return messages.snappy(queries + field(2, b"\1\0"))


def frames(body):
    at = 0
    while at < len(body):
        size, at = messages.take_varint(body, at)
        at += 4 + size
        yield dict(fields(body[at - size:at]))


class Case(unittest.TestCase):
    options = {}

    @classmethod
    def setUpClass(cls):
        cls.nodes = SqlCluster(PROGRAMS, **cls.options)
        cls.addresses = thanos.listen(cls.nodes, "m", "shard=a,area=eu")
        cls.enterClassContext(cls.nodes)
        cls.client = cls.enterClassContext(Client(cls.addresses, cls.nodes.ca_file))

    @classmethod
    def sql(cls, text):
        return cls.nodes.psql(text, database="m")

    @classmethod
    def write(cls, *series, database="m"):
        web.post(cls.nodes.https[0], f"/prometheus/{database}/api/v1/write",
                 messages.snappy(messages.request_1(series)), cls.nodes.login_headers(),
                 ca_file=cls.nodes.ca_file).check()

    @contextlib.contextmanager
    def refused(self, code, text=""):
        with self.assertRaises(grpc.RpcError) as caught:
            yield
        self.assertEqual(caught.exception.code().name, code, caught.exception.details())
        self.assertIn(text, caught.exception.details())


class Services(Case):
    options = {"flags": ["--test-parallel"]}

    def setUp(self):
        self.nodes.psql("DROP DATABASE IF EXISTS m CASCADE")

    def expect_chunks_like_samples(self, name):
        want = messages.read(self.nodes.https[0], "/prometheus/m", named(name), thanos.ALWAYS)
        self.assertTrue(want)
        self.assertEqual(self.client.series(named(name)), {key(k): v for k, v in want.items()})
        response = web.post(self.nodes.https[0], READ, chunk_request("none", name)).check()
        self.assertEqual({frame[2] for frame in frames(response.body)}, {1})
        self.assertEqual(thanos.decode_series([f[1] for f in frames(response.body)]), want)

    def test_info_has_the_labels_and_all_times(self):
        (info,) = map(dict, map(fields, self.client.start("info.Info/Info")))
        self.assertEqual((labels_of(info[1]), info[2], info[8]), (key({}), b"store", b""))
        self.assertEqual(dict(fields(info[3])),
                         {2: 2**63 - 1, 5: 1, 6: field(1, info[1]) + field(3, 2**63 - 1)})

    def test_floats_keep_their_bits(self):
        draw = random.Random(71)
        edges = [1 + 2**width + off for width in (13, 16, 19, 30) for off in (-1, 0, 1)]
        data = []
        for count in 1, 2, 3, 120, 121, 1000:
            steps = (draw.choice(edges) if draw.random() < 0.4 else 1 for _ in range(count - 1))
            values = [STALE, -0.0, 5e-324, 1, 1, 2, 3, number(draw.randbytes(8)), draw.random()]
            data.append(Series({"__name__": "f", draw.choice("Aapz"): str(count)}, [
                (ms, draw.choice(values)) for ms in itertools.accumulate(steps, initial=-5)]))
        self.write(*data)
        self.expect_chunks_like_samples("f")

    def test_a_long_series_continues_in_the_next_message(self):
        self.write(Series({"__name__": "f"}, [(ms, (ms + 0.1) ** 9 % 1e9 / 7 - 5e7)
                                              for ms in range(40000)]))
        self.assertGreater(len(self.client.call("Store/Series", selection(1, 3, []))), 1)
        self.expect_chunks_like_samples("f")

    def test_a_reset_or_another_layout_begins_a_chunk_of_histograms(self):
        negative = (field(5, 0.25) + field(8, field(1, zigzag(-40)) + field(2, 1)) +
                    field(8, field(1, zigzag(4)) + field(2, 1)) + field(9, b"\2\2") + field(1, 4))
        gauge, bounds = field(14, 3), field(16, struct.pack("<d", 0.5))
        self.write(Series({"__name__": "h"}, [(8, STALE), (9, 1)], [
            histogram(1, [1, 2], 3.0), histogram(2, [2, 2], 4.0), histogram(3, [2, 7], 9.0),
            histogram(4, [1, 9], 9.5), histogram(5, [1, 9, 1], 9.5),
            histogram(6, [1], 1.0, 3) + negative, histogram(7, [1], 2.0, 3) + negative,
            histogram(10, [5], 1.0) + gauge, histogram(11, [4], 1.0) + gauge,
            histogram(12, [1, 2], 1.0, -53) + bounds, histogram(999, [2, 2], 1.0, -53) + bounds]))
        self.expect_chunks_like_samples("h")
        (series,) = self.client.call("Store/Series", selection(1, 3, []))
        self.assertEqual([list(thanos.decode_chunk(chunk)) for chunk in items(series, 2)],
                         [[1, 2, 3], [4], [5], [6, 7], [8, 9], [10, 11], [12, 999]])

    def test_series_follow_the_options_of_the_request(self):
        both = [{"__name__": "up"}, {"__name__": "up", "pod": "x"}]
        self.write(*(Series(labels, [(ms, 0) for ms in range(5)]) for labels in both))
        series = self.client.series
        self.assertEqual(series([("shard", "=~", "a|b")], (1, 2)),
                         {key(labels): {1: bytes(8), 2: bytes(8)} for labels in both})
        self.assertEqual(series([("shard", "=", "")]) | series([], (2, 1)) | series([], (5, 9)), {})
        self.assertEqual(series([], more=SKIP_CHUNKS + field(15, 1)), {key(both[1]): {}})
        self.assertEqual(list(series([], more=field(14, "shard") + field(14, "pod"))),
                         [(("__name__", "up"), ("area", "eu"))])

    def test_lists_have_the_external_labels_if_a_series_matches(self):
        self.write(Series({"__name__": "up", "pod": "x", "zone": "1"}, [(1, 0)]),
                   Series({"__name__": "down", "pod": "w", "shard": "a"}, [(9, 0)]))
        names, values = self.client.names, self.client.values
        self.assertEqual(names([]), ["__name__", "area", "pod", "shard", "zone"])
        self.assertEqual(names([], (5, 9), field(7, "area")), ["__name__", "pod", "shard"])
        self.assertEqual(names([], more=field(8, 2)), ["__name__", "area"])
        self.assertEqual(values("pod", [("area", "=", "eu")]), ["w", "x"])
        self.assertEqual(values("area", named("up")), ["eu"])
        self.assertEqual(names(named("none")) + values("area", named("none")) +
                         values("pod", [("area", "!=", "eu")]) +
                         values("area", [], field(8, "area")), [])

    def test_queries_equal_those_on_series_that_store_the_labels(self):
        for database, more in ("m", {}), ("copy", EXTERNAL):
            self.write(*(Series({"__name__": name, "pod": str(pod), **more},
                                [(s * 1000, s * pod) for s in range(pod, 600, 30)])
                         for name in ("a_total", "b") for pod in range(1, 40)), database=database)
        for text in ("sum by (shard) (rate(a_total[2m]))", "max without (pod) (b)", "time()",
                     'a_total / on (pod, area) b{shard="a"}', 'absent(b{shard="b"})',
                     'count({area=~"e."})', "max_over_time(b[3m:1m])", "sum(b)"):
            query = {"query": text, "start": 0, "end": 1200, "step": 100}
            want = web.get(self.nodes.https[0], "/prometheus/copy/api/v1/query_range", query=query)
            got = {labels_of(s): [messages.read_sample(2, sample) for sample in items(s, 2)]
                   for s in self.client.query(text, 0, 1200, 100)}
            self.assertTrue(got, text)
            self.assertEqual(
                {k: [(ms, round(number(v), 6)) for ms, v in samples] for k, samples in got.items()},
                {tuple(s["metric"].items()): [(at * 1000, round(float(v), 6))
                                              for at, v in s["values"]]
                 for s in want.json()["data"]["result"]}, text)

    def test_lists_of_labels_need_no_quotes(self):
        labels = {"k8s.pod": "p", "9/é-x": "q"}
        self.write(Series({"__name__": "g", **labels}, [(1000, 3)]))
        for text in ("sum by (k8s.pod, 9/é-x) (g)*2", 'sum(g*2) by ("k8s.pod", 9/é-x)',
                     "sum by (k8s.pod) (g) + on (k8s.pod) group_left (9/é-x) g"):
            (series,) = self.client.query(text, 2)
            self.assertEqual(dict(labels_of(series)), labels)
            self.assertEqual(number(messages.read_sample(2, items(series, 2)[0])[1]), 6)
            other = web.get(self.nodes.https[0], "/prometheus/m/api/v1/query",
                            query={"query": text})
            self.assertIn("parse error", other.json()["error"])

    def test_an_instant_query_has_float_histograms_a_lookback_and_warnings(self):
        self.write(Series({"__name__": "h"}, histograms=[histogram(1, [1, 2], 3.0)]))
        (series,) = self.client.query("h", 100)
        sample = dict(fields(items(series, 4)[0]))
        self.assertEqual((number(sample[2]), sample[13]), (3, struct.pack("<2d", 1, 2)))
        self.assertEqual(self.client.query("h", 100, more=field(12, 60)), [])
        self.client.query("histogram_quantile(2, h)", 100)
        self.assertIn(b"between 0 and 1", self.client.warnings[0])

    def test_history_keeps_the_aggregate_that_is_asked_for(self):
        start = (int(time.time()) * 1000 // HOUR - 100) * HOUR
        values = [(minute + 7) % 20 + 1 for minute in range(240)]
        samples = [(start + i * 60000, value) for i, value in enumerate(values)]
        self.write(Series({"__name__": "c"}, samples),
                   Series({"__name__": "gone"}, [(start, 0), (start + 9, STALE)]))
        self.sql("ALTER DATABASE m KEEP ROWS FOR 30d, 1h FOR 5y")
        self.sql(f"SELECT drop_chunks('samples', to_timestamp({(start + 3 * HOUR) // 1000}))")

        def increase(numbers):
            return sum(b - a if b >= a else b for a, b in itertools.pairwise(numbers))

        for hours, (more, function) in itertools.product(
                (2, 4), [(SUM, sum), (MIN, min), (MAX, max), (COUNTER, increase)]):
            (got,) = self.client.series(named("c"), (0, start + hours * HOUR - 1), more).values()
            self.assertEqual(function(map(number, got.values())), function(values[:hours * 60]))
            self.assertIn(b"resolution", self.client.warnings[0])
        self.assertEqual(list(self.client.series(named("gone"), more=ABORT).values()),
                         [{start: bytes(8), start + 9: struct.pack("<d", STALE)}])
        self.assertIn(b"max_source_resolution", self.client.warnings[0])
        for more in ABORT + field(4, HOUR), SKIP_CHUNKS:
            self.assertEqual(len(self.client.series([], more=more)), 2)
            self.assertEqual(self.client.warnings, [])
        self.assertEqual(self.client.values("__name__", []), ["c", "gone"])
        response = web.post(self.nodes.https[0], READ, chunk_request("gone")).check()
        self.assertEqual(response.body, b"")
        self.assertIn("x-streamed-protobuf", response.headers["Content-Type"])
        self.assertIn("expired", response.headers["X-Tidemark-Warning"])

    def test_ended_series_are_read_in_the_order_of_their_labels(self):
        self.write(*(Series({"__name__": "old", "pod": str(pod)}, [(pod, pod)])
                     for pod in range(50)))
        self.sql("SET CLUSTER SETTING ts.series.retire_min_count = 0;"
                 "SET CLUSTER SETTING ts.series.retire_interval = '10ms';"
                 "SET CLUSTER SETTING ts.series.retire_after = '1h'")

        def have_ended():
            self.write(Series({"__name__": "old", "pod": "25a"}, [(int(time.time() * 1000), 1)]))
            self.sql("CHECKPOINT")
            return web.metrics(self.nodes.https[0])["tidemark_series_ended"] >= 50

        self.nodes.wait("ended series", have_ended)
        self.sql("RESET CLUSTER SETTING ts.series.retire_min_count")
        self.expect_chunks_like_samples("old")
        self.assertEqual(len(self.client.values("pod", [])), 51)

    def test_errors_say_what_to_do(self):
        with self.refused("NOT_FOUND", "--thanos-database"):
            self.client.names([])
        self.write(Series({"__name__": "up", "shard": "7"}, [(1, 0)]))
        with self.refused("INVALID_ARGUMENT", "--thanos-labels"):
            self.client.series([])
        with self.refused("INVALID_ARGUMENT", "not a valid message"):
            self.client.call("Store/Series", field(3, field(1, 9)))
        with self.refused("INVALID_ARGUMENT", "step"):
            self.client.query("1", 0, 9, 0)


class Users(Case):
    """security/test_login.py has the matrix of rights."""

    options = {"tls": True, "password": "secret-word"}
    RUNNING = "FROM pg_stat_activity WHERE usename = 'ann'"

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.write(Series({"__name__": "up"}, [(1, 1)]))
        cls.sql("INSERT INTO samples (time, value, __name__, job, labels) SELECT to_timestamp(i),"
                " random() - 0.5, 'big', j::text, '{}' FROM generate_series(1, 200) j,"
                " generate_series(1, 3000) i; CHECKPOINT")
        cls.login = thanos.certify(cls.nodes, "ann")

    def setUp(self):
        self.sql("DROP USER IF EXISTS ann; CREATE USER ann PASSWORD 'secret-word';"
                 "GRANT SELECT ON DATABASE m TO ann")
        self.ann = self.connect(self.login)

    def connect(self, login, **options):
        return self.enterContext(Client(self.addresses, self.nodes.ca_file, login, **options))

    def stall(self):
        """Returns a stream whose statement waits for the client."""
        stream = self.ann.start("Store/Series", selection(1, 3, named("big")))
        next(stream)
        self.assertEqual(self.sql(f"SELECT query {self.RUNNING}"), "Thanos Series")
        return stream

    def await_end(self):
        self.nodes.wait("the statement to end", lambda: not self.sql(f"SELECT 1 {self.RUNNING}"))

    def read(self, count):
        connection = web.connect(self.nodes.https[0], self.nodes.ca_file)
        self.addCleanup(connection.close)
        login = {"Authorization": b"Basic " + base64.b64encode(b"ann:secret-word")}
        connection.request("POST", READ, chunk_request(*["big"] * count), login)
        return self.enterContext(connection.getresponse())

    def test_a_stream_may_be_larger_than_the_memory_of_its_user(self):
        self.sql("ALTER USER ann SET max_user_memory = '4MB'")
        self.assertGreater(sum(map(len, self.stall())), 4 * 2**20)
        self.assertEqual(len(list(frames(self.read(1).read()))), 200)
        with self.refused("RESOURCE_EXHAUSTED", "max_user_memory"):
            self.ann.query("big", 1, 3000, 1)

    def test_a_stream_counts_as_a_statement_until_its_client_leaves(self):
        self.sql("ALTER USER ann SET max_running_statements = 1")
        stream = self.stall()
        with self.refused("RESOURCE_EXHAUSTED", "max_running_statements"):
            self.ann.names([])
        stream.cancel()
        self.await_end()
        self.assertTrue(self.ann.names([]))

    def test_an_admin_can_end_a_stream(self):
        for statement, code in [(f"SELECT pg_cancel_backend(pid) {self.RUNNING}",
                                 "DEADLINE_EXCEEDED"),
                                ("REVOKE SELECT ON DATABASE m FROM ann", "PERMISSION_DENIED"),
                                ("ALTER USER ann NOLOGIN", "UNAUTHENTICATED")]:
            self.sql("GRANT SELECT ON DATABASE m TO ann")
            stream = self.stall()
            self.sql(statement)
            with self.refused(code):
                list(stream)
            self.await_end()

    def test_a_remote_read_that_fails_midway_is_incomplete(self):
        response = self.read(100)
        self.sql("REVOKE SELECT ON DATABASE m FROM ann")
        self.assertRaises(http.client.IncompleteRead, response.read)

    def test_the_certificate_of_a_dropped_user_is_no_login(self):
        self.assertTrue(self.ann.names([]))
        self.sql("DROP USER ann")
        with self.refused("UNAUTHENTICATED", "does not exist"):
            self.ann.names([])

    def test_a_password_is_no_login(self):
        with self.refused("UNAUTHENTICATED", "client certificate"):
            login = list(self.nodes.login_headers().items())
            list(self.client.start("info.Info/Info", metadata=login))


class Authorities(unittest.TestCase):
    def test_the_cas_for_clients_replace_those_of_the_nodes_under_each_host_name(self):
        nodes = SqlCluster(PROGRAMS, tls=True, password="secret-word")
        server = f"{nodes.folder}/server"
        nodes.run("cert", "create", server, "--hosts=127.0.0.1", f"--ca={nodes.certs}")
        nodes.run("cert", "create", nodes.certs, "--hosts=localhost", "--renew")
        nodes.flags.append(f"--server-certs-dir={server}")
        addresses = thanos.listen(nodes, "m", "shard=a")
        self.enterContext(nodes)
        logins = [thanos.certify(nodes, "admin", own_ca) for own_ca in (False, True)]

        def is_admitted(login, host):
            with Client(addresses, nodes.ca_file, login, host) as client:
                with contextlib.suppress(grpc.RpcError):
                    return bool(list(client.start("info.Info/Info")))
            return False

        def admitted():
            return [is_admitted(*pair)
                    for pair in itertools.product(logins, ("127.0.0.1", "localhost"))]

        self.assertEqual(admitted(), [True, True, False, False])
        shutil.move(logins[1] / "ca.crt", f"{nodes.certs}/client-ca.crt")
        nodes.processes[0].send_signal(signal.SIGHUP)
        nodes.wait("the other CA", lambda: admitted() == [False, False, True, True])


class Failover(Case):
    options = {"count": 3}

    def test_a_killed_leader_fails_no_call_and_info_needs_no_leader(self):
        self.write(Series({"__name__": "up"}, [(1, 0)]))
        leader = self.nodes.await_leader()
        for turn in range(12):
            if turn == 3:
                self.nodes.stop(leader, signal.SIGKILL)
            self.assertEqual(self.client.series([]), {key({"__name__": "up"}): {1: bytes(8)}})
            self.assertEqual(len(self.client.query("sum(up)", 1)), 1)
        self.assertEqual(self.nodes.stop((leader + 1) % 3, signal.SIGTERM), 0)
        self.assertTrue(list(self.client.start("info.Info/Info")))


if __name__ == "__main__":
    unittest.main()
