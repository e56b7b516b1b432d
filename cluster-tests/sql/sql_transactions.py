# SPDX-License-Identifier: Apache-2.0
"""Transactions on real nodes, through psycopg.

sql_transactions.py PROGRAMS

TIDEMARK_ROUNDS=full kills the leader 20 times instead of twice.
"""

import signal
import sys
import threading
import unittest

from harness import FULL, SKIPPED, WAIT_SECONDS, SqlCluster, take_programs

try:
    import psycopg
except ImportError:
    psycopg = None

PROGRAMS = take_programs()
KILLS = 20 if FULL else 2
DEFINITION = ("(ts TIMESTAMPTZ NOT NULL, v BIGINT, s TEXT) "
              "TAGS (host INT NOT NULL, last BIGINT) PRIMARY TAGS (host)")
TOTALS = "SELECT count(*), sum(v), max(last) FROM "


class Repeater(threading.Thread):
    def __init__(self, step):
        super().__init__(daemon=True)
        self.step, self.count, self.error, self.ending = step, 0, None, False
        self.start()

    def run(self):
        try:
            while not self.ending:
                self.step(self.count + 1)
                self.count += 1
        except Exception as error:
            self.error = error


class Transactions(unittest.TestCase):
    def start(self, count):
        self.nodes = self.enterContext(SqlCluster(PROGRAMS, count))
        with self.connect(0).transaction() as block:
            for name in "ab":
                block.connection.execute(f"CREATE TABLE {name} {DEFINITION}")

    def connect(self, node):
        connection = psycopg.connect(self.nodes.dsn(node), autocommit=True)
        self.addCleanup(connection.close)
        return connection

    def totals(self, connection):
        with connection.transaction():
            return [connection.execute(TOTALS + name).fetchone() for name in "ab"]

    def insert_large(self, connection, rows):
        """Rows of 64,000 bytes in each table."""
        for name in "ab":
            connection.execute(f"INSERT INTO {name} SELECT i, 1, repeat(lpad(i::text, 8), 8000), "
                               f"i % 7, 0 FROM generate_series(1, {rows}) i")

    def test_no_transaction_is_seen_in_part_or_applied_twice_while_leaders_are_killed(self):
        self.start(3)
        followers = self.nodes.followers()
        leader = 3 - sum(followers)
        writer, reader = map(self.connect, followers)

        def write(k):
            with writer.transaction():
                for name in "ab":
                    writer.execute(f"INSERT INTO {name} VALUES (0, 1, '', 1), (%s, 0, '', 2) "
                                   f"ON CONFLICT (ts, host) DO UPDATE SET v = {name}.v + 1", [k])
                    writer.execute(f"INSERT INTO {name} VALUES (%s, 1000, '', %s)", [k, 2 + k])
                    self.assertEqual(writer.execute(
                        f"DELETE FROM {name} WHERE host = %s", [2 + k]).rowcount, 1)
                    self.assertEqual(writer.execute(
                        f"UPDATE {name} SET last = %s", [k]).rowcount, k + 1)

        def read(_):
            a, b = self.totals(reader)
            self.assertEqual(a, b)
            self.assertIn(a, [(0, None, None), (a[0], a[0] - 1, a[0] - 1)])

        workers = [Repeater(write), Repeater(read)]

        def wait_for_progress():
            goals = [worker.count + 10 for worker in workers]
            self.nodes.wait("transactions", lambda: any(w.error for w in workers) or all(
                w.count >= goal for w, goal in zip(workers, goals)))
            self.assertEqual([worker.error for worker in workers], [None, None])

        def lead_again():
            self.nodes.run("node", "transfer", f"n{leader + 1}", check=False)
            return self.nodes.leader() == leader

        for _ in range(KILLS):
            self.nodes.wait("the old leader to lead", lead_again)
            wait_for_progress()
            self.nodes.stop(leader, signal.SIGKILL)
            wait_for_progress()
            self.nodes.start(leader)
            self.nodes.wait("a healthy cluster", self.nodes.healthy)
        for worker in workers:
            worker.ending = True
            worker.join(WAIT_SECONDS)
            self.assertIsNone(worker.error)
        k = workers[0].count
        for node in range(3):
            self.assertEqual(self.totals(self.connect(node)), [(k + 1, k, k)] * 2)

    def test_a_follower_commits_more_than_64_mib_although_the_leader_dies_meanwhile(self):
        self.start(3)
        followers = self.nodes.followers()
        leader = 3 - sum(followers)
        connection = self.connect(followers[0])
        connection.execute("BEGIN")
        self.insert_large(connection, 560)

        def last_index():
            return max(node.get("last_index", 0) for node in self.nodes.nodes().values())

        before = last_index()
        commit = threading.Thread(target=connection.execute, args=["COMMIT"], daemon=True)
        commit.start()
        self.nodes.wait("the parts in a log", lambda: last_index() > before + 10)
        self.nodes.stop(leader, signal.SIGKILL)
        commit.join(WAIT_SECONDS)
        self.assertEqual(self.totals(connection), [(560, 560, 0)] * 2)
        self.nodes.start(leader)
        self.nodes.wait("a healthy cluster", self.nodes.healthy)
        self.assertEqual(self.totals(self.connect(leader)), [(560, 560, 0)] * 2)

    def test_a_standalone_node_replays_a_transaction_and_forgets_an_open_one(self):
        self.start(1)
        connection = self.connect(0)
        with connection.transaction():
            self.insert_large(connection, 40)
            with self.assertRaises(psycopg.errors.DivisionByZero), connection.transaction():
                connection.execute("TRUNCATE a")
                connection.execute("SELECT 1 / count(*) FROM a")
        with connection.transaction():
            connection.execute("DELETE FROM a WHERE host = 0; DELETE FROM b WHERE host = 0")
        connection.execute("BEGIN; TRUNCATE a; DROP TABLE b")
        self.nodes.stop(0, signal.SIGKILL)
        dump = self.nodes.run("wal", "dump", f"{self.nodes.data(0)}/wal", "--type", "transaction")
        self.assertIn("defaultdb.a, defaultdb.b", dump.stdout)
        self.nodes.start(0)
        self.nodes.wait("a healthy node", self.nodes.healthy)
        self.assertEqual(self.totals(self.connect(0)), [(35, 35, 0)] * 2)


if __name__ == "__main__":
    if psycopg is None:
        print("skipped: python3-psycopg is missing; scripts/setup installs it")
        sys.exit(SKIPPED)
    unittest.main()
