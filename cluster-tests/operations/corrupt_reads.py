# SPDX-License-Identifier: Apache-2.0
"""The first read of a corrupt part, on every route. With replicas it gets an error that clients
repeat, and starts the repair.

corrupt_reads.py PROGRAMS [unittest options]
"""

import csv
import pathlib
import signal
import sys
import time
import unittest

from harness import SKIPPED, Failure, SqlCluster, messages, take_programs, web

try:
    import grpc
    from harness import thanos_client
except ImportError as error:
    print(f"skipped: {error}; scripts/setup installs it")
    sys.exit(SKIPPED)

PROGRAMS = take_programs()
NOW = int(time.time()) - 3600
ROWS = 2000
VALUES = [i**3 % 100003 for i in range(ROWS)]  # they do not compress to almost nothing
TOTAL = sum(VALUES)
REPAIRED = "a corrupt part is being repaired"


def fill(nodes):
    nodes.psql("CREATE DATABASE w; CREATE DATABASE p; CREATE TABLE o (id int PRIMARY KEY, v int);"
               f"INSERT INTO o VALUES {', '.join(map(str, enumerate(VALUES)))}")
    nodes.write_lines("w", "".join(f"m,h=a v={v} {NOW + i}\n" for i, v in enumerate(VALUES)))
    samples = [((NOW + i) * 1000 + i**3 % 997, value) for i, value in enumerate(VALUES)]
    messages.write(nodes.https[0], "p", [messages.Series({"__name__": "g"}, samples)]).check()
    nodes.run("checkpoint")


def read_parts(nodes, node):
    """Those with the rows. Files of series and of keys are small."""
    parts = pathlib.Path(nodes.data(node), "tsdb").glob("part-*")
    return {part: part.read_bytes() for part in parts if part.stat().st_size > ROWS}


def corrupt(parts):
    for part, content in parts.items():
        flipped = bytearray(content)
        for at in range(200, len(content) - 400, 100):
            flipped[at] ^= 1
        with part.open("r+b") as file:
            file.write(flipped)


class Replicated(unittest.TestCase):
    NODE = 2

    @classmethod
    def setUpClass(cls):
        nodes = SqlCluster(PROGRAMS, 3)
        cls.thanos = thanos_client.listen(nodes, "p", "site=a")[cls.NODE]
        cls.nodes = cls.enterClassContext(nodes)
        nodes.psql("SET CLUSTER SETTING ts.wal.checkpoint_interval = '1d';"
                   "SET CLUSTER SETTING ts.scrub.rate = 0")
        fill(nodes)
        nodes.wait("the parts", lambda: all(len(read_parts(nodes, i)) >= 3 for i in range(3)))
        cls.intact = read_parts(nodes, cls.NODE)

    def setUp(self):
        """The restart empties the caches."""
        self.nodes.stop(self.NODE, signal.SIGTERM)
        for part, content in self.intact.items():
            part.write_bytes(content)
        self.nodes.start(self.NODE)
        self.nodes.wait("a healthy cluster", self.nodes.healthy)
        corrupt(self.intact)
        self.http = self.nodes.https[self.NODE]

    def expect_repair(self, read, refusal):
        """read() returns the sum of all values, or the text of its error."""
        first = read()
        self.assertIn(refusal, str(first))
        self.assertIn(REPAIRED, first)

        def is_repaired():
            result = read()
            self.assertTrue(result == TOTAL or refusal in result, result)
            return result == TOTAL

        self.nodes.wait("the repair", is_repaired)

    def expect_http_repair(self, request, total_of):
        def read():
            response = request()
            return (total_of(response) if response.status == 200 and b'"error"' not in response.body
                    else f"status {response.status} {response.body}")

        self.expect_repair(read, "status 503")

    def expect_sql_repair(self, query, database):
        def read():
            try:
                return int(self.nodes.psql(query, self.NODE, database))
            except Failure as failure:
                return str(failure)

        self.expect_repair(read, "57P03")

    def test_sql_on_a_time_series_table(self):
        self.expect_sql_repair("SELECT sum(v) FROM m WHERE v::int % 1 = 0", "w")

    def test_sql_on_an_ordinary_table(self):
        self.expect_sql_repair("SELECT sum(v) FROM o WHERE v % 1 = 0", "defaultdb")

    def test_sql_with_a_lost_index(self):
        for part, content in self.intact.items():
            with part.open("r+b") as file:
                file.seek(len(content) - 200)
                file.write(bytes(120))
        self.test_sql_on_an_ordinary_table()

    def test_sql_over_http(self):
        body = '{"sql": "SELECT sum(v)::int FROM w.m WHERE v::int % 1 = 0"}'
        self.expect_http_repair(lambda: web.post(self.http, "/api/v1/sql", body, web.JSON),
                                lambda r: int(r.json()["rows"][0][0]))

    def test_grpc(self):
        def read():
            done = self.nodes.run("scan", "w.m", "--columns=v", "--format=csv", "--timeout=5s",
                                  f"--endpoints={self.nodes.clients[self.NODE]}", check=False)
            return done.stderr or sum(
                float(row["v"]) for row in csv.DictReader(done.stdout.splitlines()))

        self.assertEqual(read(), TOTAL)  # the command repeats the scan

    def test_influxql(self, **options):
        query = {"db": "w", "q": "SELECT v FROM m", **options}
        self.expect_http_repair(
            lambda: web.get(self.http, "/query", query=query),
            lambda r: sum(v for _, v in r.json()["results"][0]["series"][0]["values"]))

    def test_influxql_in_chunks(self):
        self.test_influxql(chunked="true")

    def test_promql(self):
        query = {"query": "sum_over_time(g[1d])", "time": NOW + ROWS}
        self.expect_http_repair(
            lambda: web.get(self.http, "/prometheus/p/api/v1/query", query=query),
            lambda r: int(r.json()["data"]["result"][0]["value"][1]))

    def test_remote_read(self):
        def read():
            try:
                (series,) = messages.read(self.http, "/prometheus/p").values()
                return TOTAL if len(series) == ROWS else None
            except OSError as error:
                return str(error)

        self.expect_repair(read, "status 503")

    def test_thanos(self):
        def read():
            try:
                with thanos_client.Client([self.thanos]) as client:
                    (series,) = client.series([("__name__", "=", "g")]).values()
                return TOTAL if len(series) == ROWS else None
            except grpc.RpcError as error:
                return f"{error.code()} {error.details()}"

        self.expect_repair(read, "UNAVAILABLE")


class Standalone(unittest.TestCase):
    def test_without_a_replica_no_client_is_told_to_repeat(self):
        with SqlCluster(PROGRAMS) as nodes:
            fill(nodes)
            nodes.stop(0, signal.SIGTERM)
            corrupt(read_parts(nodes, 0))
            nodes.start(0)
            nodes.wait("the node", nodes.nodes)
            with self.assertRaisesRegex(Failure, "XX001"):
                nodes.psql("SELECT sum(v) FROM o WHERE v % 1 = 0")


if __name__ == "__main__":
    unittest.main()
