# SPDX-License-Identifier: Apache-2.0
"""Pipelines, large writes and a snapshot on nodes whose links are slow.

distance.py PROGRAMS [unittest options]
"""

import os
import shutil
import signal
import unittest

from harness import take_programs
import psycopg
from testbed.slow_links import DistantCluster

PROGRAMS = take_programs()
OK, SKIPPED = "COMMAND_OK", "PIPELINE_ABORTED"


def setUpModule():
    global NODES
    NODES = unittest.enterModuleContext(DistantCluster(PROGRAMS))
    NODES.run("settings", "set", "raft.election_timeout", "2s")


def connect(node):
    return psycopg.connect(NODES.dsn(node), autocommit=True)


def inserts(*rows):
    return [f"INSERT INTO t VALUES ({row})" for row in rows]


class Pipelines(unittest.TestCase):
    def setUp(self):
        NODES.links.shape(4)
        self.own = self.enterContext(connect(NODES.followers()[0]))
        self.rival = self.enterContext(connect(NODES.await_leader()))
        self.own.execute("DROP TABLE IF EXISTS t")
        self.own.execute("CREATE TABLE t (id int PRIMARY KEY CHECK (id > 0), up int REFERENCES t)")

    def send(self, statements):
        self.own.pgconn.enter_pipeline_mode()
        for statement in statements:
            self.own.pgconn.send_query_params(statement.encode(), None)
        self.own.pgconn.pipeline_sync()

    def expect(self, outcomes):
        results = [self.own.pgconn.get_result() for _ in range(2 * len(outcomes) + 1)]
        self.assertEqual([(r.error_field(ord("C")) or b"").decode()
                          or psycopg.pq.ExecStatus(r.status).name for r in results if r],
                         [*outcomes, "PIPELINE_SYNC"])
        self.own.pgconn.exit_pipeline_mode()

    def ids(self):
        return [row[0] for row in self.own.execute("SELECT id FROM t ORDER BY id")]

    def await_waiter(self):
        NODES.wait("a waiter", lambda: self.rival.execute(
            "SELECT true FROM pg_locks WHERE NOT granted").fetchone())

    def test_a_long_pipeline_stores_every_row(self):
        self.send(inserts(1, *(f"{i}, {i - 1}" for i in range(2, 301))))
        self.expect([OK] * 300)
        self.assertEqual(self.ids(), list(range(1, 301)))

    def test_the_first_failing_statement_gets_the_error(self):
        for third, state in ((2, "23505"), ("3, 4", "23503"), (0, "23514")):
            for last in (*inserts(5, 0, "'x'"), "SELECT 1", "COMMIT", "nonsense"):
                self.send([*inserts("1, 1", 2, third, 4), last])
                self.expect([OK, OK, state, SKIPPED, SKIPPED])
                self.assertEqual(self.ids(), [])

    def test_a_savepoint_keeps_the_inserts_before_it(self):
        self.send(["BEGIN", *inserts(1, 2, 3), "SAVEPOINT s", *inserts(4, 3, 5)])
        self.expect([OK] * 6 + ["23505", SKIPPED])
        self.own.execute("ROLLBACK TO s; INSERT INTO t VALUES (5); COMMIT")
        self.assertEqual(self.ids(), [1, 2, 3, 5])

    def test_a_pipeline_waits_for_the_holder_of_a_key(self):
        for change, outcomes in (("INSERT INTO t VALUES (3)", [OK, OK, "23505", SKIPPED]),
                                 ("DELETE FROM t WHERE id = 3", [OK] * 4)):
            with self.rival.transaction():
                self.rival.execute(change)
                self.send(inserts(1, 2, 3, 4))
                self.await_waiter()
            self.expect(outcomes)
        self.assertEqual(self.ids(), [1, 2, 3, 4])

    def test_the_inserts_after_the_first_all_run_before_their_lock_request(self):
        self.own.execute("ALTER TABLE t ADD COLUMN ran timestamptz DEFAULT clock_timestamp()")
        with self.rival.transaction(force_rollback=True):
            self.rival.execute("INSERT INTO t VALUES (2)")
            self.send(inserts(*range(1, 11)))
            self.await_waiter()
            waited = self.rival.execute("SELECT clock_timestamp()").fetchone()
        self.expect([OK] * 10)
        self.assertLess(self.own.execute("SELECT max(ran) FROM t").fetchone(), waited)

    def test_a_cancelled_wait_acknowledges_no_unchecked_insert(self):
        with self.rival.transaction():
            self.rival.execute("INSERT INTO t VALUES (2)")
            self.send(inserts(1, 2, 3))
            self.await_waiter()
            self.own.cancel()
            self.expect([OK, "57014", SKIPPED])


class Transfers(unittest.TestCase):
    def test_a_slow_write_and_a_refill_cause_no_election(self):
        leader, node = NODES.await_leader(), NODES.followers()[0]
        since = NODES.log_size(leader)
        with connect(leader) as connection:
            connection.execute("CREATE TABLE noise (v bytea)")
            for rate in (180_000, 0, 0, 0, 0, 0):
                NODES.links.shape(30 if rate else 0, rate)
                connection.execute("INSERT INTO noise SELECT substring(%b::bytea, n * 9000, 9000) "
                                   "FROM generate_series(0, 99) n", [os.urandom(900_000)])
                connection.execute("CHECKPOINT")
            connection.execute("VACUUM (ERASE) noise")  # truncates the log
        NODES.stop(node, signal.SIGKILL)
        shutil.rmtree(NODES.data(node))
        NODES.links.shape(30, 5_000_000)
        NODES.start(node)
        NODES.wait("a snapshot", lambda: NODES.log_lines(node, 0, " installed ") or None)
        NODES.wait("three voters", NODES.all_vote)
        digests = "SELECT md5(v) FROM noise ORDER BY 1"
        self.assertEqual(NODES.psql(digests, node), NODES.psql(digests, leader))
        self.assertEqual(NODES.log_lines(leader, since, "role=(follower|candidate)"), [])


if __name__ == "__main__":
    unittest.main()
