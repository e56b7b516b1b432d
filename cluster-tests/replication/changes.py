# SPDX-License-Identifier: Apache-2.0
"""The change stream on real nodes, through psycopg and tidemark changes.

changes.py PROGRAMS

TIDEMARK_ROUNDS=full kills the leader ten times instead of twice. TIDEMARK_SEED repeats the
statements of a run.
"""

import itertools
import json
import os
import random
import shutil
import signal
import subprocess
import sys
import threading
import unittest

from harness.change_replica import Replica
from harness import FULL, SKIPPED, WAIT_SECONDS, SqlCluster, take_programs, web

try:
    import psycopg
    import psycopg.rows
except ImportError:
    psycopg = None

PROGRAMS = take_programs()
KILLS = 10 if FULL else 2
SEED = int(os.environ.get("TIDEMARK_SEED", random.randrange(2**32)))
DEFINITION = ("(ts TIMESTAMPTZ NOT NULL, v BIGINT, s TEXT) "
              "TAGS (host INT NOT NULL, rack INT) PRIMARY TAGS (host)")
ACTIVE = "SELECT active FROM pg_replication_slots"
GET = "SELECT lsn, xid, data FROM pg_logical_slot_get_changes(%s, NULL, NULL)"


class Writer(threading.Thread):
    """Runs random statements on random nodes. Each may fail, or have an unknown outcome."""

    def __init__(self, nodes, seed):
        super().__init__(daemon=True)
        self.nodes, self.random, self.count, self.ending = nodes, random.Random(seed), 0, False
        self.start()

    def time(self):
        return f"'2026-01-01 00:00:{self.random.randrange(40):02}Z'"

    def insert(self, table):
        r = self.random
        rows = (f"({self.time()}, {r.choice(['NULL', r.randrange(1000)])}, "
                f"{r.choice(['NULL', repr(str(r.random()))])}, {r.randrange(6)}, {r.randrange(3)})"
                for _ in range(r.randrange(1, 12)))
        return f"INSERT INTO {table} (ts, v, s, host, rack) VALUES {', '.join(rows)}"

    def statement(self):
        r, table = self.random, self.random.choice("ab")
        host = f"host = {r.randrange(6)}"
        return r.choice([self.insert(table)] * 8 + [
            f"DELETE FROM {table} WHERE {host} AND ts >= {self.time()} AND ts < {self.time()}",
            f"DELETE FROM {table} WHERE rack = 2 AND ts > {self.time()}",
            f"DELETE FROM {table} WHERE v % 7 = {r.randrange(7)}",
            f"UPDATE {table} SET v = v + 1, s = NULL WHERE {host} AND ts < {self.time()}",
            f"UPDATE {table} SET rack = {r.randrange(3)} WHERE {host}",
            self.insert(table) + " ON CONFLICT DO NOTHING",
            f"INSERT INTO {table} (ts, v, host) VALUES ({self.time()}, 1, {r.randrange(6)}) "
            f"ON CONFLICT (ts, host) DO UPDATE SET v = {table}.v + 1"])

    def run(self):
        while not self.ending:
            try:
                with psycopg.connect(self.nodes.dsn(self.random.randrange(3)),
                                     autocommit=True) as connection:
                    for _ in itertools.takewhile(lambda _: not self.ending, range(20)):
                        count = self.random.choice([1, 1, 3])
                        connection.execute("; ".join(self.statement() for _ in range(count)))
                        self.count += 1
            except psycopg.Error:
                pass


class Follower(threading.Thread):
    """Collects the output of tidemark changes --follow."""

    def __init__(self, nodes, *arguments):
        super().__init__(daemon=True)
        self.changes = []
        self.process = subprocess.Popen(nodes.command("changes", "--follow", "--quiet", *arguments),
                                        stdout=subprocess.PIPE)
        self.start()

    def run(self):
        with self.process.stdout as lines:
            self.changes.extend(json.loads(line) for line in lines)

    def end(self, number=signal.SIGKILL):
        self.process.send_signal(number)
        code = self.process.wait(WAIT_SECONDS)
        self.join(WAIT_SECONDS)
        return code


class Changes(unittest.TestCase):
    def start(self, count):
        self.nodes = self.enterContext(SqlCluster(PROGRAMS, count))
        self.nodes.run("settings", "set", "wal_level", "logical")
        self.nodes.run("slot", "create", "s")
        for name in "ab":
            self.sql(f"CREATE TABLE {name} {DEFINITION}")

    def sql(self, text, *parameters, node=0, rows=None):
        with psycopg.connect(self.nodes.dsn(node), autocommit=True, row_factory=rows) as connection:
            cursor = connection.execute(text, parameters or None)
            return cursor.fetchall() if cursor.description else None

    def refused(self, state, text, *parameters):
        with self.assertRaises(psycopg.Error) as caught:
            self.sql(text, *parameters)
        self.assertEqual(caught.exception.sqlstate, state, caught.exception)

    def follow(self, *arguments):
        follower = Follower(self.nodes, *arguments)
        self.addCleanup(follower.end)
        return follower

    def printed(self, *arguments):
        output = self.nodes.run("changes", *arguments).stdout
        return [json.loads(line) for line in output.splitlines()]

    def expect_rows(self, changes):
        replica = Replica()
        for change in changes:
            replica.apply(change)
        for name in "ab":
            stored = self.sql(f"SELECT * FROM {name} ORDER BY host, ts", rows=psycopg.rows.dict_row)
            rows = replica.rows("defaultdb", name)
            self.assertEqual(sorted(rows, key=lambda row: (row["host"], row["ts"])), stored)
            self.assertTrue(stored)
        return replica.kinds

    def fail_over(self, number, writers):
        done = sum(w.count for w in writers)
        self.nodes.wait("writes", lambda: sum(w.count for w in writers) > done + 60)
        [leader] = {0, 1, 2} - set(self.nodes.followers())
        self.nodes.stop(leader, signal.SIGKILL)
        other = (leader + 1) % 3
        self.sql(["ALTER TABLE a ADD COLUMN extra INT", "ALTER TABLE a RENAME extra TO more",
                  "ALTER TABLE a DROP COLUMN more"][number % 3], node=other)
        self.sql("INSERT INTO b (ts, host) VALUES ('2027-01-01Z', 9)", node=other)
        self.nodes.run("settings", "set", "ts.dedup.rule",
                       ["merge", "discard", "override"][number % 3])
        self.nodes.run("delete", "defaultdb.a", "--yes", f"--tags=rack={number % 3}",
                       "--until=2026-01-01T00:00:20Z")
        self.nodes.run("checkpoint")
        self.nodes.start(leader)
        self.nodes.wait("a healthy cluster", self.nodes.healthy)

    def test_a_consumer_ends_with_the_rows_of_the_cluster_after_failovers(self):
        print(f"TIDEMARK_SEED={SEED}")
        self.start(3)
        self.sql("SELECT pg_create_logical_replication_slot('polled', 'json')")
        self.nodes.run("slot", "create", "unread")
        self.nodes.run("settings", "set", "xact_logged_delete_rows", "3")
        follower = self.follow("s")
        writers = [Writer(self.nodes, SEED + i) for i in range(3)]
        polled = []
        try:
            for number in range(KILLS):
                self.fail_over(number, writers)
                polled += self.sql(GET, "polled", node=number % 3)
        finally:
            for writer in writers:
                writer.ending = True
                writer.join(WAIT_SECONDS)
        self.sql("INSERT INTO a (ts, host) VALUES ('2027-01-01Z', 9); CREATE DATABASE last")
        self.sql("DROP DATABASE last")
        self.nodes.wait("the last change", lambda: any(
            c["kind"] == "drop_database" for c in follower.changes[-2:]))
        self.assertEqual(follower.end(signal.SIGINT), 0)
        self.assertEqual(self.printed("s"), [])
        self.nodes.run("hash")
        self.assertLessEqual({"insert", "update", "delete", "delete_range", "set_tags",
                              "alter_table"}, self.expect_rows(follower.changes))
        polled = [json.loads(data) for _, _, data in polled + self.sql(GET, "polled")]
        self.assertEqual(polled, follower.changes[-len(polled):])
        wiped = self.nodes.followers()[0]
        self.nodes.stop(wiped, signal.SIGKILL)
        shutil.rmtree(self.nodes.data(wiped))
        self.nodes.start(wiped)
        self.nodes.wait("three voters", self.nodes.all_vote)
        self.assertEqual([json.loads(data) for _, _, data in self.sql(GET, "unread", node=wiped)],
                         polled)
        print(f"{len(follower.changes)} changes through {KILLS} failovers")

    def test_sql_peeks_gets_and_advances(self):
        self.start(1)
        create = "SELECT * FROM sys_create_logical_replication_slot(%s, 'test_decoding')"
        peek = "SELECT lsn, xid, data FROM pg_logical_slot_peek_changes('t', %s, %s)"
        self.sql(create, "t")
        self.refused("42710", create, "t")
        self.refused("22023", create, "No name")
        self.refused("42704", GET, "none")
        self.refused("55000", "ALTER SYSTEM SET wal_level = replica")
        self.refused("55000", "SET CLUSTER SETTING ts.wal.wal_level = 0")
        for v in range(3):
            self.sql(f"INSERT INTO a VALUES ('2026-01-01Z', {v}, 'it''s', 1, NULL)")
        self.sql("BEGIN; DELETE FROM a; ROLLBACK")
        changes = self.sql(peek, None, None)
        self.assertEqual([data for _, _, data in changes[:3]], [
            f"BEGIN {changes[0][1]}",
            "table defaultdb.a: INSERT: ts[timestamp with time zone]:'2026-01-01T00:00:00.000000Z' "
            "v[bigint]:0 s[text]:'it''s' host[integer]:1 rack[integer]:null",
            f"COMMIT {changes[0][1]}"])
        self.assertEqual(self.sql(peek, None, 4), changes[:6])
        self.assertEqual(self.sql("SELECT * FROM pg_logical_slot_peek_changes('t')"), changes)
        self.assertEqual(self.sql(peek, changes[0][0], None), changes[:3])
        self.assertEqual(self.sql("SELECT data FROM pg_logical_slot_peek_changes('t', NULL, 1, "
                                  "'include-xids', '0') LIMIT 1"), [("BEGIN",)])
        self.assertEqual(self.sql("SELECT * FROM pg_replication_slot_advance('t', %s)",
                                  changes[0][0]), [("t", changes[0][0])])
        self.nodes.stop(0, signal.SIGKILL)
        self.nodes.start_all()
        self.assertEqual(self.sql(GET, "t"), changes[3:])
        self.assertEqual(self.sql(GET, "t"), [])
        self.assertEqual(self.sql(
            "SELECT plugin, active, confirmed_flush_lsn, wal_status, retained_bytes "
            "FROM sys_replication_slots WHERE slot_name = 't'"),
            [("test_decoding", False, changes[-1][0], "reserved", 0)])
        self.sql("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots")
        self.sql("SET CLUSTER SETTING ts.wal.wal_level = 0")
        self.refused("55000", create, "t")

    def test_sql_takes_the_options_of_test_decoding_and_gives_bytes(self):
        self.start(1)
        self.sql("SELECT pg_create_logical_replication_slot('t', 'test_decoding')")
        self.sql("INSERT INTO a VALUES ('2026-01-01Z', 1, 'ü', 1, NULL)")
        call = "SELECT data FROM pg_logical_slot_{}_changes('t', NULL, NULL{})".format
        plain = self.sql(call("peek", ""))
        for name in ("skip-empty-xacts", "only-local", "include-rewrites", "stream-changes"):
            for value in ("0", "Yes"):
                self.assertEqual(self.sql(call("peek", f", '{name}', '{value}'")), plain)
        for values, first in ((("OFF", "of", "n", "False"), ("BEGIN",)), (("T", "y"), plain[0])):
            for value in values:
                self.assertEqual(self.sql(call("peek", f", 'include-xids', '{value}'"))[0], first)
        timed = self.sql(call("peek", ", 'include-timestamp', 'on'"))
        self.assertEqual(timed[:-1], plain[:-1])
        commit, time = timed[-1][0].removesuffix(")").split(" (at ")
        self.assertEqual(commit, plain[-1][0])
        self.assertEqual(self.sql(f"SELECT now() - '{time}'::timestamptz BETWEEN '0' AND '5 min'"),
                         [(True,)])
        for options, state, named in ((", 'pretty-print', '1'", "22023", '"pretty-print"'),
                                      (", 'only-local', 'o'", "22023", '"only-local"'),
                                      (", 'force-binary', '1'", "0A000", '"force-binary"')):
            with self.assertRaisesRegex(psycopg.Error, named) as refusal:
                self.sql(call("get", options))
            self.assertEqual(refusal.exception.sqlstate, state)
        encoded = [(data.encode(),) for data, in plain]
        self.assertEqual(self.sql(call("peek_binary", "")), encoded)
        self.assertEqual(self.sql(call("get_binary", ", 'force-binary', '1'")), encoded)
        self.assertEqual(self.sql(call("peek", "")), [])

    def test_streams_and_slots_keep_their_limits(self):
        self.start(1)
        self.sql("ALTER SYSTEM SET max_wal_senders = 1")
        follower = self.follow("s", "--peek")
        self.nodes.wait("the definitions", lambda: len(follower.changes) >= 6)
        self.assertEqual(self.sql(ACTIVE), [(True,)])
        self.assertIn("max_wal_senders", self.nodes.run("changes", "s", check=False).stderr)
        self.sql("ALTER SYSTEM SET max_slot_wal_keep_size = '1MB'")
        self.sql("INSERT INTO a SELECT to_timestamp(i), i, repeat('x', 1000), 1, 1 "
                 "FROM generate_series(1, 2000) i")
        self.assertEqual(follower.process.wait(WAIT_SECONDS), 1)
        self.assertEqual(self.sql("SELECT wal_status FROM pg_replication_slots"), [("lost",)])
        self.refused("55000", GET, "s")
        self.assertIn("has lost its changes", self.nodes.run("changes", "s", check=False).stderr)
        self.assertEqual(web.metrics(self.nodes.https[0])["tidemark_slots_lost"], 1)

    def test_large_changes_and_expiry_arrive_whole_and_a_restore_has_no_slots(self):
        self.start(1)
        names = [f"c{i}" for i in range(12)]
        for name in names:
            self.sql(f"ALTER TABLE b ADD COLUMN {name} TEXT")
        self.sql(f"INSERT INTO b (ts, host, {', '.join(names)}) "
                 f"VALUES (now(), 1{', repeat(chr(1), 65000)' * len(names)})")
        self.sql("INSERT INTO a SELECT date_trunc('second', now()) - i * interval '1 minute', i, "
                 "'x', i % 7, 1 FROM generate_series(0, 20000) i")
        self.nodes.run("checkpoint")
        self.nodes.run("table", "alter", "defaultdb.a", "--retention", "1d")
        self.nodes.wait("expiry", lambda: self.sql("SELECT count(*) FROM a")[0][0] < 20000)
        self.nodes.run("table", "alter", "defaultdb.a", "--retention", "0")
        self.assertIn("expire", self.expect_rows(self.printed("s")))
        backup = os.path.join(self.nodes.folder, "backup")
        self.nodes.run("backup", backup)
        follower = self.follow("s")
        self.nodes.wait("a stream", lambda: self.sql(ACTIVE) == [(True,)])
        self.assertEqual(self.nodes.stop(0, signal.SIGTERM), 0)
        follower.end()
        os.rename(self.nodes.data(0), self.nodes.data(0) + ".old")
        subprocess.run([os.path.join(PROGRAMS, "tidemarkd"), "restore", backup, self.nodes.data(0),
                        "--name=n1"], check=True, capture_output=True, timeout=WAIT_SECONDS)
        self.nodes.start_all()
        self.assertEqual(self.sql("SELECT count(*) FROM pg_replication_slots"), [(0,)])


if __name__ == "__main__":
    if psycopg is None:
        print("skipped: python3-psycopg is missing; scripts/setup installs it")
        sys.exit(SKIPPED)
    unittest.main()
