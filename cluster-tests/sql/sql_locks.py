# SPDX-License-Identifier: Apache-2.0
"""Locks on three real nodes: waiting, its ends, and what a failover does to holders and waiters.

sql_locks.py PROGRAMS
"""

import concurrent.futures
import select
import signal
import subprocess
import sys
import unittest

from harness import SKIPPED, WAIT_SECONDS, SqlCluster, take_programs

try:
    import psycopg
except ImportError:
    psycopg = None

PROGRAMS = take_programs()
ROUNDS = 30


def value(connection, text):
    """The first value of the result, or the SQLSTATE of the error."""
    try:
        cursor = connection.execute(text)
        return cursor.fetchone()[0] if cursor.description else "ok"
    except psycopg.Error as error:
        return error.sqlstate or "closed"


class Locks(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.pool = cls.enterClassContext(concurrent.futures.ThreadPoolExecutor(6))
        cls.nodes = cls.enterClassContext(SqlCluster(PROGRAMS, 3))
        cls.nodes.psql("CREATE TABLE t (ts timestamptz NOT NULL, n int8) TAGS (k text NOT NULL) "
                       "PRIMARY TAGS (k)")

    def connect(self, node):
        connection = psycopg.connect(self.nodes.dsn(node), autocommit=True)
        self.addCleanup(connection.close)
        return connection

    def start_waiting(self, connection, text):
        """Returns the statement's future once the leader has it in a queue."""
        future = self.pool.submit(value, connection, text)
        waits = "SELECT count(*) FROM pg_locks WHERE NOT granted"
        self.nodes.wait("a waiter", lambda: self.nodes.psql(waits) == "1")
        return future

    def test_a_draw_waits_for_the_restart_of_its_sequence_on_another_node(self):
        restarter, drawer = (self.connect(node) for node in self.nodes.followers())
        restarter.execute("CREATE SEQUENCE numbers START 100")
        restarter.execute("BEGIN; ALTER SEQUENCE numbers RESTART WITH 1 INCREMENT 3")
        draw = "SELECT nextval('numbers')"
        cancelled = self.start_waiting(drawer, draw)
        drawer.cancel()
        self.assertEqual(cancelled.result(WAIT_SECONDS), "57014")
        waiting = self.start_waiting(drawer, draw)
        self.assertEqual(value(restarter, draw), 1)
        restarter.execute("COMMIT")
        self.assertEqual(waiting.result(WAIT_SECONDS), 4)

    def count_up(self, node):
        connection = self.connect(node)
        connection.execute("SET stale_reads = on")
        for _ in range(ROUNDS):
            with connection.transaction():
                connection.execute("SELECT pg_advisory_xact_lock(1)")
                n = value(connection, "SELECT coalesce(max(n), 0) FROM t WHERE k = 'count'")
                connection.execute("INSERT INTO t VALUES ('2024-01-01', %s, 'count')", [n + 1])

    def test_each_holder_sees_what_the_one_before_it_committed(self):
        list(self.pool.map(self.count_up, [0, 1, 2] * 2))
        self.assertEqual(self.nodes.psql("SELECT n FROM t WHERE k = 'count'"), str(6 * ROUNDS))

    def test_a_try_succeeds_as_soon_as_the_client_has_seen_the_release(self):
        connections = [self.connect(node) for node in range(3)]
        for i in range(10 * ROUNDS):
            holder, other = connections[i % 3], connections[(i + 2) % 3]
            self.assertIs(value(holder, "SELECT pg_try_advisory_lock(2)"), True)
            if i % 10 == 0:
                self.assertIs(value(other, "SELECT pg_try_advisory_lock(2)"), False)
            self.assertIs(value(holder, "SELECT pg_advisory_unlock(2)"), True)

    def test_a_wait_ends_with_a_timeout_a_cancel_a_deadlock_or_the_holders_connection(self):
        a, b = (self.connect(node) for node in self.nodes.followers())
        a.execute("SELECT pg_advisory_lock(3)")
        b.execute("SELECT pg_advisory_lock(4)")
        wait = "SELECT pg_advisory_lock(3)"
        for setting, state in (("lock_timeout", "55P03"), ("statement_timeout", "57014")):
            b.execute(f"SET {setting} = 50")
            self.assertEqual(value(b, wait), state)
            # The timeout also applies to the statement that resets it.
            self.nodes.wait("the reset", lambda: value(b, f"RESET {setting}") == "ok")
        waiter = self.start_waiting(b, wait)
        b.cancel()
        self.assertEqual(waiter.result(WAIT_SECONDS), "57014")
        waiter = self.start_waiting(b, wait)
        self.assertEqual(
            a.execute("SELECT objid, granted, pid = pg_backend_pid() FROM pg_locks "
                      "WHERE objid IN (3, 4) ORDER BY 1, 2").fetchall(),
            [(3, False, None), (3, True, True), (4, True, None)])
        self.assertEqual(value(a, "SELECT pg_advisory_lock(4)"), "40P01")
        a.close()
        self.assertEqual(waiter.result(WAIT_SECONDS), "")

    def test_a_lost_lease_closes_or_fails_the_holders_and_serves_the_waiter(self):
        near, far = self.nodes.followers()
        idle, block, waiting = self.connect(near), self.connect(near), self.connect(far)
        idle.execute("SELECT pg_advisory_lock(5)")
        block.execute("BEGIN; LOCK t IN ROW EXCLUSIVE MODE; INSERT INTO t VALUES (1, 1, 'lost')")
        waiter = self.start_waiting(waiting, "SELECT pg_advisory_lock(5)")
        self.nodes.processes[near].send_signal(signal.SIGSTOP)
        try:
            self.assertEqual(waiter.result(WAIT_SECONDS), "")
        finally:
            self.nodes.processes[near].send_signal(signal.SIGCONT)
        self.assertTrue(select.select([idle], [], [], WAIT_SECONDS)[0])
        self.assertIn(value(idle, "SELECT 1"), ("40001", "closed"))
        self.assertTrue(idle.closed)
        self.assertEqual(value(block, "COMMIT"), "40001")
        self.assertEqual(value(block, "SELECT count(*) FROM t WHERE k = 'lost'"), 0)
        self.nodes.wait("a healthy cluster", self.nodes.healthy)

    def test_a_transfer_keeps_the_holders_and_the_waiter(self):
        near, far = self.nodes.followers()
        idle, block, waiting = self.connect(3 - near - far), self.connect(near), self.connect(far)
        idle.execute("SELECT pg_advisory_lock(8)")
        block.execute("BEGIN; LOCK t IN ROW EXCLUSIVE MODE; INSERT INTO t VALUES (1, 1, 'kept')")
        waiter = self.start_waiting(waiting, "SELECT pg_advisory_lock(8)")
        self.nodes.run("node", "transfer", f"n{far + 1}")
        self.assertIs(value(block, "SELECT pg_try_advisory_lock(8)"), False)
        self.assertEqual(value(block, "COMMIT"), "ok")
        self.assertIs(value(idle, "SELECT pg_advisory_unlock(8)"), True)
        self.assertEqual(waiter.result(WAIT_SECONDS), "")

    def test_a_paused_holder_loses_its_lock_and_commits_nothing(self):
        paused, other = self.nodes.followers()
        block = self.connect(paused)
        block.execute("BEGIN; SELECT pg_advisory_xact_lock(6); INSERT INTO t VALUES (1, 1, 'late')")
        process = self.nodes.processes[paused]
        process.send_signal(signal.SIGSTOP)
        try:
            commit = self.pool.submit(value, block, "COMMIT")
            self.assertEqual(value(self.connect(other), "SELECT pg_advisory_xact_lock(6)"), "")
        finally:
            process.send_signal(signal.SIGCONT)
        self.assertEqual(commit.result(WAIT_SECONDS), "40001")
        self.assertEqual(value(block, "SELECT count(*) FROM t WHERE k = 'late'"), 0)

    def test_a_restored_node_grants_what_was_held_during_the_backup(self):
        self.connect(0).execute("SELECT pg_advisory_lock(7)")
        folder = f"{self.nodes.folder}/backup"
        self.nodes.run("backup", folder)
        restored = SqlCluster(PROGRAMS)
        self.addCleanup(restored.__exit__)
        subprocess.run([f"{PROGRAMS}/tidemarkd", "restore", folder, restored.data(0), "--name=n1"],
                       check=True, capture_output=True)
        restored.start_all()
        self.assertEqual(restored.psql("SELECT pg_try_advisory_lock(7)"), "t")


if __name__ == "__main__":
    if psycopg is None:
        print("skipped: python3-psycopg is missing; scripts/setup installs it")
        sys.exit(SKIPPED)
    unittest.main()
