# SPDX-License-Identifier: Apache-2.0
"""Sixteen clients on three real nodes compete for keys, parents, a lock and a row.

sql_constraints.py PROGRAMS

TIDEMARK_ROUNDS=full kills or pauses the leader 20 times instead of twice.
"""

import collections
import concurrent.futures
import random
import signal
import sys
import threading
import unittest

from harness import FULL, SKIPPED, SqlCluster, take_programs

try:
    import psycopg
except ImportError:
    psycopg = None

PROGRAMS = take_programs()
FAULTS = 20 if FULL else 2
CLIENTS, INCREMENTS, KEYS = 16, 15, 12
TABLES = """
CREATE TABLE account (id bigserial PRIMARY KEY, email int UNIQUE);
CREATE TABLE parent (id int PRIMARY KEY);
CREATE TABLE child (parent int NOT NULL REFERENCES parent);
CREATE TABLE reading (ts timestamptz, parent int REFERENCES parent, PRIMARY KEY (ts, parent));
CREATE TABLE turn (holder bigint, number bigint);
CREATE SEQUENCE holder;
CREATE TABLE counter (id int PRIMARY KEY, n int);
INSERT INTO counter VALUES (1, 0);
"""
VIOLATIONS = """
SELECT (SELECT count(*) - count(DISTINCT email) FROM account),
       (SELECT count(*) - count(DISTINCT id) FROM parent),
       (SELECT count(*) FROM child WHERE parent NOT IN (SELECT id FROM parent)),
       (SELECT count(*) FROM reading WHERE parent NOT IN (SELECT id FROM parent))
"""
# Refusals by a constraint or a rival, and what a failover or a shutdown may cause.
EXPECTED = {"23505", "23503", "40001", "40P01", "40003", "57P01", "57P03", "57014", None}


def compete_for_a_key(connection, chance):
    with connection.transaction():
        connection.execute("DELETE FROM account WHERE email = %s", [chance.randrange(KEYS)])
        connection.execute("INSERT INTO account (email) VALUES (%s)", [chance.randrange(KEYS)])


def replace_a_parent(connection, chance):
    key = chance.randrange(KEYS)
    connection.execute("INSERT INTO parent VALUES (%s)", [chance.randrange(KEYS)])
    with connection.transaction():
        for text in ("child WHERE parent", "reading WHERE parent", "parent WHERE id"):
            connection.execute(f"DELETE FROM {text} = %s", [key])


def delete_a_parent(connection, chance):
    key = chance.randrange(KEYS)
    for text in ("child WHERE parent", "reading WHERE parent", "parent WHERE id"):
        connection.execute(f"DELETE FROM {text} = %s", [key])


def add_a_child(connection, chance):
    text = chance.choice(["child VALUES (%s)", "reading VALUES (clock_timestamp(), %s)"])
    connection.execute(f"INSERT INTO {text}", [chance.randrange(KEYS)])


def take_a_turn(connection, _):
    """Holders are numbered as they get the lock. Each reads the last turn and adds the next. One
    that commits after its successor's grant repeats a number, or has a later one."""
    connection.execute("SELECT pg_advisory_lock(1)")
    holder = connection.execute("SELECT nextval('holder')").fetchone()[0]
    number = connection.execute("SELECT count(*) FROM turn").fetchone()[0]
    connection.execute("INSERT INTO turn VALUES (%s, %s)", [holder, number])
    connection.execute("SELECT pg_advisory_unlock(1)")


def look(connection, _):
    assert connection.execute(VIOLATIONS).fetchone() == (0, 0, 0, 0)


WORK = (compete_for_a_key, replace_a_parent, delete_a_parent, add_a_child, take_a_turn, look)


class Constraints(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.pool = cls.enterClassContext(concurrent.futures.ThreadPoolExecutor(CLIENTS))
        cls.nodes = cls.enterClassContext(SqlCluster(PROGRAMS, 3))
        cls.nodes.psql(TABLES)

    def connect(self, number):
        return psycopg.connect(self.nodes.dsn(number % 3), autocommit=True)

    def increment(self, number):
        with self.connect(number) as connection:
            for _ in range(INCREMENTS):
                with connection.transaction():
                    connection.execute("UPDATE counter SET n = n + 1 WHERE id = 1")

    def test_all_increment_one_row_without_a_failure(self):
        list(self.pool.map(self.increment, range(CLIENTS)))
        self.assertEqual(self.nodes.psql("SELECT n FROM counter"), str(CLIENTS * INCREMENTS))

    def test_a_follower_skips_no_value_of_a_sequence_after_a_definition(self):
        with self.connect(self.nodes.followers()[0]) as connection:
            connection.execute("CREATE TABLE ticket (id serial, n int)")
            for number in range(1, 6):
                connection.execute(f"ALTER TABLE ticket ALTER n SET DEFAULT {number}")
                row = connection.execute("INSERT INTO ticket DEFAULT VALUES RETURNING *").fetchone()
                self.assertEqual(row, (number, number))

    def work(self, number, stop, done):
        chance = random.Random(number)
        while not stop.is_set():
            try:
                with self.connect(number) as connection:
                    self.work_on(connection, chance, stop, done)
            except psycopg.Error as error:
                self.assertIn(error.sqlstate, EXPECTED, error)
                stop.wait(0.02)

    @staticmethod
    def work_on(connection, chance, stop, done):
        """Any other error ends the connection, and with it an advisory lock."""
        while not stop.is_set():
            job = chance.choice(WORK)
            try:
                job(connection, chance)
                done[job.__name__] += 1
            except psycopg.IntegrityError as error:
                done[error.sqlstate] += 1

    def await_progress(self, clients, counts):
        """Until every client has finished a job, and every kind of job was finished."""
        before = [counts[i].copy() for i in range(CLIENTS)]

        def has_progress():
            for client in clients:
                self.assertFalse(client.done() and client.result())
            gains = [counts[i].copy() - before[i] for i in range(CLIENTS)]
            return all(gains) and all(any(g[job.__name__] for g in gains) for job in WORK)
        self.nodes.wait("commits of all clients", has_progress)

    def disturb_the_leader(self, pauses):
        leader = self.nodes.await_leader()
        if not pauses:
            self.nodes.stop(leader, signal.SIGKILL)
            self.nodes.start(leader)
            return
        process = self.nodes.processes[leader]
        process.send_signal(signal.SIGSTOP)
        try:
            self.nodes.psql("SELECT pg_advisory_lock(1)", (leader + 1) % 3)
        finally:
            process.send_signal(signal.SIGCONT)

    def test_constraints_and_a_lock_hold_through_leader_faults(self):
        stop = threading.Event()
        counts = [collections.Counter() for _ in range(CLIENTS)]
        clients = [self.pool.submit(self.work, i, stop, counts[i]) for i in range(CLIENTS)]
        try:
            for fault in range(FAULTS):
                self.await_progress(clients, counts)
                self.disturb_the_leader(pauses=fault % 2 == 1)
                self.nodes.wait("a healthy cluster", self.nodes.healthy)
            self.await_progress(clients, counts)
            self.nodes.wait("a violation of a key and of a reference", lambda: all(
                any(count[state] for count in counts) for state in ("23505", "23503")))
        finally:
            stop.set()
        for client in clients:
            client.result()
        total = sum(counts, collections.Counter())
        print(dict(total))
        self.assertGreater(min(total["23505"], total["23503"]), 0)
        for node in range(3):
            self.assertEqual(self.nodes.psql(VIOLATIONS, node), "0|0|0|0")
        turns = self.nodes.psql("SELECT number FROM turn ORDER BY holder").split()
        self.assertEqual(turns, [str(i) for i in range(len(turns))])
        self.assertGreaterEqual(len(turns), total["take_a_turn"])


if __name__ == "__main__":
    if psycopg is None:
        print("skipped: python3-psycopg is not installed (scripts/setup)")
        sys.exit(SKIPPED)
    unittest.main()
