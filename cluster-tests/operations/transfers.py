# SPDX-License-Identifier: Apache-2.0
"""Planned changes of the leader under four writers of each protocol. No writer repeats a request,
so each error fails the test. A killed leader fails no transaction on the other nodes.

transfers.py PROGRAMS [unittest options]

With TIDEMARK_ROUNDS=full, there are 100 transfers, 20 restarts and 20 kills.
"""

import contextlib
import json
import signal
import struct
import sys
import threading
import time
import unittest

from harness import FULL, SKIPPED, WAIT_SECONDS, SqlCluster, messages, take_programs, web
from harness.messages import field

try:
    import grpc
    import psycopg
except ImportError as error:
    print(f"skipped: {error}; scripts/setup installs it")
    sys.exit(SKIPPED)

PROGRAMS = take_programs()
WRITERS = 4
START_MS = int(time.time() - 3600) * 1000
SCHEMA = """
CREATE DATABASE w;
CREATE DATABASE remote;
CREATE DATABASE otlp;
CREATE TABLE plain (writer text, n int8);
CREATE TABLE parent (writer text, n int8, PRIMARY KEY (writer, n));
CREATE TABLE child (id serial PRIMARY KEY, writer text, n int8,
                    FOREIGN KEY (writer, n) REFERENCES parent);
CREATE TABLE hyper (ts timestamptz NOT NULL, writer text, n int8) WITH (tsdb.hypertable);
CREATE TABLE counter (id int PRIMARY KEY, n int8);
INSERT INTO counter VALUES (1, 0);
CREATE TABLE tickets (writer text, n int8, ticket int8);
"""


class Writer(threading.Thread):
    """Writes the numbers 1, 2, 3 and so on, through each node in turn."""

    def __init__(self, case, number):
        super().__init__(name=f"{type(self).__name__}{number}", daemon=True)
        self.case = case
        self.nodes = case.nodes
        self.number = number
        self.count = 0
        self.busy = threading.Lock()
        self.links = {}

    def run(self):
        while not self.case.ending and not self.case.errors:
            with self.busy:
                node = (self.number + self.count) % 3
                node = (node + 1) % 3 if node == self.case.away else node
                try:
                    self.write(node, self.count + 1)
                    self.count += 1
                except Exception as error:
                    self.case.errors.append(f"{self.name} at n{node + 1}: {error!r}")
            time.sleep(0.002)  # lets leave() have the lock

    def link(self, node):
        if node not in self.links:
            self.links[node] = self.connect(node)
        return self.links[node]

    def leave(self, node):
        with self.busy:
            if node in self.links:
                self.links.pop(node).close()

    def select(self, text, database="defaultdb"):
        with psycopg.connect(self.nodes.dsn(0, database)) as connection:
            return sorted(int(row[0]) for row in connection.execute(text, [self.name]))

    def samples(self, database):
        found = messages.read(self.nodes.https[0], f"/prometheus/{database}",
                              [("writer", "=", self.name)])
        return sorted(int(struct.unpack("<d", value)[0])
                      for series in found.values() for value in series.values())


class Lines(Writer):
    """A new field needs a read barrier and a change of the table, besides the write."""

    def write(self, node, n):
        web.post(self.nodes.https[node], "/write?db=w&precision=ms",
                 f"lines,writer={self.name} n={n},f{n // 8 % 64}=1 {START_MS + n}").check()

    def stored(self):
        return [self.select("SELECT n FROM lines WHERE writer = %s", "w")]


class Json(Writer):
    def write(self, node, n):
        at = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime((START_MS + n) // 1000))
        record = {"ts": f"{at}.{n % 1000:03}Z", "writer": self.name, "n": n}
        web.post(self.nodes.https[node], "/api/v1/json?db=w&table=records&tags=writer&time=ts",
                 json.dumps(record)).check()

    def stored(self):
        return [self.select("SELECT n FROM records WHERE writer = %s", "w")]


class RemoteWrite(Writer):
    def write(self, node, n):
        series = messages.Series({"__name__": "n", "writer": self.name}, [(START_MS + n, n)])
        messages.write(self.nodes.https[node], "remote", [series]).check()

    def stored(self):
        return [self.samples("remote")]


class Otlp(Writer):
    def write(self, node, n):
        point = (messages.fixed(3, (START_MS + n) * 10**6) + field(4, float(n)) +
                 messages.attributes(7, {"writer": self.name}))
        body = messages.otlp_request({}, [messages.otlp_metric("n", "", 5, [point])])
        messages.post(self.nodes.https[node], "/prometheus/otlp/api/v1/otlp/v1/metrics",
                      body).check()

    def stored(self):
        return [self.samples("otlp")]


class Grpc(Writer):
    """Without a request id."""

    def connect(self, node):
        return grpc.insecure_channel(self.nodes.clients[node], [
            ("grpc.enable_http_proxy", 0), ("grpc.use_local_subchannel_pool", 1)])

    def write(self, node, n):
        request = (field(2, "w") + field(3, "calls") + field(4, "writer") +
                   field(5, field(1, self.name)) +
                   field(7, field(1, "ts") + field(2, struct.pack("<q", n))) +
                   field(7, field(1, "n") + field(3, struct.pack("<d", n))))
        self.link(node).unary_unary("/tidemark.v1.Data/Write")(request, timeout=WAIT_SECONDS)

    def stored(self):
        return [self.select("SELECT n FROM calls WHERE writer = %s", "w")]


class Inserts(Writer):
    def connect(self, node):
        return psycopg.connect(self.nodes.dsn(node), autocommit=True)

    def write(self, node, n):
        connection = self.link(node)
        with connection.transaction(), connection.cursor() as cursor:
            cursor.execute("INSERT INTO parent VALUES (%s, %s)", [self.name, n])
            cursor.execute("INSERT INTO child (writer, n) VALUES (%s, %s)", [self.name, n])
            cursor.execute("INSERT INTO hyper VALUES (now(), %s, %s)", [self.name, n])
            with cursor.copy("COPY plain FROM STDIN") as copy:
                copy.write_row([self.name, n])

    def stored(self):
        return [self.select(f"SELECT n FROM {table} WHERE writer = %s")
                for table in ("plain", "parent", "child", "hyper")]


class Lockers(Inserts):
    """Draws tickets under each kind of lock. Two holders of one lock would draw the same."""

    def write(self, node, n):
        connection = self.link(node)
        with connection.transaction():
            if n % 3 == 0:
                connection.execute("LOCK counter IN EXCLUSIVE MODE")
            elif n % 3 == 1:
                connection.execute("SELECT pg_advisory_xact_lock(1)")
            ticket = connection.execute("SELECT n + 1 FROM counter FOR UPDATE").fetchone()[0]
            connection.execute("UPDATE counter SET n = %s WHERE id = 1", [ticket])
            connection.execute("INSERT INTO tickets VALUES (%s, %s, %s)", [self.name, n, ticket])

    def stored(self):
        return [self.select("SELECT n FROM tickets WHERE writer = %s")]


ALL = (Lines, Json, RemoteWrite, Otlp, Grpc, Inserts, Lockers)


class Transfers(unittest.TestCase):
    def setUp(self):
        self.nodes = self.enterContext(SqlCluster(PROGRAMS, 3))
        # A busy machine must not cause an election of its own, or end a lease.
        self.nodes.psql("SET CLUSTER SETTING raft.election_timeout = '3s';" + SCHEMA)
        self.nodes.run("table", "create", "w.calls", "--column=n:double",
                       "--tag=writer:string:primary")
        self.errors = []
        self.ending = False
        self.away = None
        self.writers = []

    @contextlib.contextmanager
    def writing(self, kinds):
        self.writers = [kind(self, number) for kind in kinds for number in range(WRITERS)]
        for writer in self.writers:
            writer.start()
        try:
            self.await_writes()
            yield
        finally:
            self.ending = True
            for node in range(3):
                self.leave(node)
        self.assertEqual(self.errors, [])
        for writer in self.writers:
            for numbers in writer.stored():
                self.assertEqual(numbers, list(range(1, writer.count + 1)), writer.name)
        drawn = sum(writer.count for writer in self.writers if isinstance(writer, Lockers))
        self.assertEqual(self.nodes.psql("SELECT count(DISTINCT ticket) FROM tickets"), str(drawn))

    def await_writes(self):
        before = [writer.count for writer in self.writers]
        self.nodes.wait("a write of each writer", lambda: self.errors or all(
            writer.count > count for writer, count in zip(self.writers, before)))
        self.assertEqual(self.errors, [])

    def leave(self, node):
        self.away = node
        for writer in self.writers:
            writer.leave(node)

    def replace_leader(self, number):
        leader = self.nodes.await_leader()
        self.leave(leader)
        self.nodes.stop(leader, number)
        self.await_writes()
        self.nodes.start(leader)
        self.nodes.wait("a healthy cluster", self.nodes.healthy)
        self.away = None
        self.await_writes()

    def test_a_transfer_fails_nothing(self):
        with self.writing(ALL):
            leader = self.nodes.await_leader()
            for i in range(100 if FULL else 6):
                leader = (leader + 1 + i // 3 % 2) % 3
                self.nodes.run("--timeout=60s", "node", "transfer", f"n{leader + 1}")
                self.await_writes()

    def test_a_restart_of_the_leader_fails_nothing_on_the_other_nodes(self):
        with self.writing(ALL):
            for _ in range(20 if FULL else 2):
                self.replace_leader(signal.SIGTERM)

    def test_a_killed_leader_fails_no_transaction_on_the_other_nodes(self):
        with self.writing([Inserts, Lockers]):
            for _ in range(20 if FULL else 2):
                self.replace_leader(signal.SIGKILL)

    def test_inserts_commit_after_a_failover_that_outlasts_the_lease(self):
        self.nodes.psql("SET CLUSTER SETTING raft.election_timeout = '500ms'")
        near, far = self.nodes.followers()
        leader = 3 - near - far
        inserts, locker, outdated = (
            self.enterContext(psycopg.connect(self.nodes.dsn(near), autocommit=True))
            for _ in range(3))
        self.nodes.psql("CREATE TABLE altered (id int PRIMARY KEY)")
        outdated.execute("BEGIN; INSERT INTO altered VALUES (1)")
        inserts.execute("BEGIN; CREATE TABLE new (id int PRIMARY KEY); INSERT INTO new VALUES (1);"
                        "INSERT INTO parent VALUES ('a', 1); INSERT INTO plain VALUES ('a', 1)")
        locker.execute("BEGIN; SELECT * FROM counter FOR UPDATE")
        since = self.nodes.log_size(near)
        self.nodes.stop(far, signal.SIGKILL)
        self.nodes.stop(leader, signal.SIGKILL)
        self.nodes.wait("the end of the lease",
                        lambda: self.nodes.log_lines(near, since, "lease-lost"))
        self.nodes.start(far)
        inserts.execute("INSERT INTO child (writer, n) VALUES ('a', 1); COMMIT")
        self.assertEqual(self.nodes.psql("SELECT count(*) FROM new, child, plain", near), "1")
        self.assertRaises(psycopg.errors.SerializationFailure, locker.execute, "COMMIT")
        self.nodes.psql("ALTER TABLE altered ADD z int NOT NULL DEFAULT 7", near)
        self.assertRaises(psycopg.errors.SerializationFailure, outdated.execute, "COMMIT")


if __name__ == "__main__":
    unittest.main()
