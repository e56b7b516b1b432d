# SPDX-License-Identifier: Apache-2.0
"""Three voters and a read replica: its ports, what shows it, and its reads through faults.

read_replicas.py PROGRAMS

TIDEMARK_ROUNDS=full repeats the faults ten times.
"""

import contextlib
import http.client
import shutil
import signal
import subprocess
import sys
import threading
import unittest

from harness import FULL, SKIPPED, WAIT_SECONDS, Failure, SqlCluster, take_programs, web

try:
    import psycopg
except ImportError:
    psycopg = None

PROGRAMS = take_programs()
ROUNDS = 10 if FULL else 1
REPLICA, NAME = 3, "n4"
TABLE = "CREATE TABLE m (ts timestamptz NOT NULL, v int8) TAGS (k text NOT NULL) PRIMARY TAGS (k)"
NEWEST = "SELECT max(v) FROM m"


def insert(value):
    return f"INSERT INTO m (ts, k, v) VALUES (to_timestamp({value}), 'a', {value})"


class Loop(threading.Thread):
    """Repeats a step, which returns whether it has succeeded."""

    def __init__(self, step):
        super().__init__(daemon=True)
        self.step, self.count, self.error, self.ending = step, 0, None, threading.Event()
        self.start()

    def run(self):
        try:
            while not self.ending.wait(0.01):
                self.count += self.step()
        except Exception as error:
            self.error = error


class WithReplica(unittest.TestCase):
    def setUp(self):
        self.nodes = self.enterContext(SqlCluster(PROGRAMS, 3, replicas=1))
        self.nodes.psql(TABLE)

    def connect(self, node):
        return self.enterContext(psycopg.connect(self.nodes.dsn(node), autocommit=True))

    def tidemark(self, node, *arguments, given=""):
        return subprocess.run(
            [f"{PROGRAMS}/tidemark", "--endpoints", self.nodes.clients[node], "--format=csv",
             *arguments], input=given, capture_output=True, text=True, timeout=WAIT_SECONDS)

    def get(self, node, path):
        response = web.get(self.nodes.https[node], path)
        return response.status, response.text

    def metrics(self, node, *names):
        values = web.metrics(self.nodes.https[node])
        return [values[f"tidemark_{name}"] for name in names]

    def members(self):
        listed = self.nodes.status()["nodes"]
        return sorted((node["name"], node["kind"], node["read_replica"]) for node in listed)

    @contextlib.contextmanager
    def paused(self, *nodes):
        for node in nodes:
            self.nodes.processes[node].send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            for node in nodes:
                self.nodes.processes[node].send_signal(signal.SIGCONT)

    def read_sql(self):
        """This and the next two return None if the replica gives no answer."""
        try:
            with psycopg.connect(self.nodes.dsn(REPLICA), autocommit=True) as connection:
                return connection.execute(NEWEST).fetchone()[0] or 0
        except psycopg.OperationalError:
            return None

    def read_http(self):
        try:
            status, body = self.nodes.http_sql(NEWEST, REPLICA)
        except (OSError, http.client.HTTPException):
            return None
        return int(body["rows"][0][0] or 0) if status == 200 else None

    def read_grpc(self):
        done = self.tidemark(REPLICA, "scan", "defaultdb.m", "--aggregate", "max(v)")
        return int(done.stdout.splitlines()[1]) if done.returncode == 0 else None


class Role(WithReplica):
    VOTERS = [(f"n{i}", "voter", False) for i in (1, 2, 3)]

    def test_every_port_writes_and_reads(self):
        c = self.nodes
        before = self.metrics(REPLICA, "scans_total")[0]
        writers = [
            lambda v: c.psql(insert(v), REPLICA),
            lambda v: self.assertEqual(c.http_sql(insert(v), REPLICA)[0], 200),
            lambda v: c.write_lines("defaultdb", f"m,k=a v={v}i {v}", REPLICA),
            lambda v: self.tidemark(REPLICA, "import", "--lines", "defaultdb", "-",
                                    given=f"m,k=a v={v}i {v}000000000\n").check_returncode(),
        ]
        for value, write in enumerate(writers, 1):
            write(value)
            self.assertEqual([self.read_sql(), self.read_http(), self.read_grpc()], [value] * 3)
            self.assertEqual(c.psql(NEWEST), str(value))
        self.assertGreaterEqual(self.metrics(REPLICA, "scans_total")[0], before + 3 * len(writers))
        self.assertEqual(c.psql(
            "CREATE TABLE o (id serial PRIMARY KEY, n int); INSERT INTO o (n) VALUES (1); BEGIN; "
            "SELECT n FROM o FOR UPDATE; UPDATE o SET n = 2; COMMIT; CHECKPOINT; SELECT n FROM o",
            REPLICA), "1\n2")
        c.run("hash")

        # The replica is no part of a majority. It still serves stale reads.
        for voter in c.followers():
            c.stop(voter, signal.SIGKILL)
        c.wait("a replica that is not ready", lambda: self.get(REPLICA, "/readyz")[0] == 503)
        self.assertEqual(self.metrics(REPLICA, "has_leader", "voters_unreachable"), [0, 2])
        self.assertEqual(c.http_sql(NEWEST, REPLICA, stale=True)[0], 200)
        with self.assertRaisesRegex(Failure, "57014"):
            c.psql(f"SET statement_timeout = 300; {NEWEST}", REPLICA)

    def test_a_lost_replica_does_not_look_like_a_lost_voter_and_can_become_one(self):
        c = self.nodes
        self.assertEqual(self.members(), [*self.VOTERS, (NAME, "standby", True)])
        rows = [line.split("|") for line in c.psql("SHOW NODES").splitlines()]
        self.assertEqual([(row[0], row[2]) for row in rows if row[-1] == "read replica"],
                         [(NAME, "standby")])
        self.assertEqual([self.metrics(n, "read_replica") for n in (0, REPLICA)], [[0], [1]])
        c.run("node", "promote", NAME, "--read-replica")
        self.assertIn("is a voter", c.run("node", "promote", "n1", "--read-replica",
                                          check=False).stderr)
        self.assertIn("no voter is named", c.run("node", "transfer", NAME, check=False).stderr)

        # A status waits 2 s for a member that is paused.
        writer = self.connect(0)
        writer.execute("SET synchronous_commit = remote_apply; SET statement_timeout = 1900")
        notices = []
        writer.add_notice_handler(lambda notice: notices.append(notice.message_primary))
        with self.paused(REPLICA):
            writer.execute(insert(1))
        self.assertEqual(notices, [])

        c.stop(REPLICA, signal.SIGKILL)
        c.wait("its loss", lambda: self.metrics(
            0, "voters_unreachable", "read_replicas_unreachable") == [0, 1])
        self.assertTrue(c.healthy())
        lost = c.nodes()[NAME]
        self.assertEqual((lost["reachable"], lost["read_replica"]), (False, True))
        self.assertIn("do not wait for it", lost["message"])

        c.start(REPLICA)
        c.run("node", "promote", NAME)
        c.wait("four voters", lambda: self.members() == [*self.VOTERS, (NAME, "voter", False)])


class Faults(WithReplica):
    """One writer stores rising values. A read must see the last one acknowledged before it."""

    def setUp(self):
        super().setUp()
        self.acknowledged = self.sent = 0
        self.voters = [0, 1, 2]  # that the writer may use
        self.write()

    def write(self):
        self.sent += 1
        try:
            status, _ = self.nodes.http_sql(insert(self.sent), self.voters[0])
        except (OSError, http.client.HTTPException):
            return False
        self.acknowledged = self.sent if status == 200 else self.acknowledged
        return status == 200

    def check(self, read):
        floor = self.acknowledged
        value = read()
        if value is not None:
            self.assertGreaterEqual(value, floor, f"a stale answer of {read.__name__}")
        return value is not None

    def await_progress(self, loops, steps):
        goals = [loop.count + steps for loop in loops]

        def is_reached():
            for loop in loops:
                if loop.error is not None:
                    raise loop.error
            return all(loop.count >= goal for loop, goal in zip(loops, goals))

        self.nodes.wait("progress", is_reached)

    def test_no_read_is_stale_while_nodes_are_paused_killed_and_wiped(self):
        c = self.nodes
        writer = Loop(self.write)
        loops = [writer] + [Loop(lambda read=read: self.check(read))
                            for read in (self.read_sql, self.read_http, self.read_grpc)]
        for loop in loops:
            self.addCleanup(loop.ending.set)
        for _ in range(ROUNDS):
            self.await_progress(loops, 10)
            with self.paused(REPLICA):
                self.await_progress([writer], 20)
            self.await_progress(loops, 10)

            for wipes in (False, True):
                c.stop(REPLICA, signal.SIGKILL)
                if wipes:
                    shutil.rmtree(c.data(REPLICA))
                self.await_progress([writer], 20)
                c.run("checkpoint")
                c.start(REPLICA)
                self.await_progress(loops, 10)
            c.wait("its mark", lambda: self.members()[3:] == [(NAME, "standby", True)])

            leader = c.await_leader()
            self.voters = [voter for voter in range(3) if voter != leader]
            c.stop(leader, signal.SIGKILL)
            self.await_progress(loops, 10)
            c.start(leader)
            c.wait("a healthy cluster", c.healthy)
        self.await_progress(loops, 10)
        print(f"{writer.count} writes, {sum(loop.count for loop in loops[1:])} reads")

    def test_a_replica_does_not_believe_a_deposed_leader(self):
        """Both sleep through an election and a write, and the query is there when they wake."""
        c = self.nodes
        for _ in range(2 * ROUNDS):
            leader = c.await_leader()
            self.voters = [voter for voter in range(3) if voter != leader]
            reader = self.connect(REPLICA)
            with self.paused(REPLICA, leader):
                c.wait("a write under a new leader", self.write)
                reader.pgconn.send_query(NEWEST.encode())
                reader.pgconn.flush()
            result = reader.pgconn.get_result()
            self.assertEqual(result.error_message, b"")
            self.assertGreaterEqual(int(result.get_value(0, 0)), self.acknowledged)
            reader.close()
            c.wait("a healthy cluster", c.healthy)


if __name__ == "__main__":
    if psycopg is None or shutil.which("psql") is None:
        print("skipped: psql or python3-psycopg is missing; scripts/setup installs them")
        sys.exit(SKIPPED)
    unittest.main()
