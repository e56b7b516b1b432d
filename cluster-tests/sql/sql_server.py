# SPDX-License-Identifier: Apache-2.0
"""The SQL server of real nodes, through psql, psycopg and tidemark sql.

sql_server.py PROGRAMS Cluster     three nodes: followers, leader kills, lost majorities
sql_server.py PROGRAMS Standalone  one node: the client, limits, long statements, slow readers

TIDEMARK_ROUNDS=full kills the leader 20 times, reads 5 million rows and adds the slow cases.
"""

import contextlib
import gzip
import json
import os
import pathlib
import re
import resource
import shutil
import signal
import socket
import struct
import subprocess
import sys
import threading
import unittest

from harness import FULL, SKIPPED, WAIT_SECONDS, SqlCluster, take_programs, web

try:
    import psycopg
except ImportError:
    psycopg = None

PROGRAMS = take_programs()
MIB = 1024 * 1024
READY = b"Z\0\0\0\5I"
SLOW = "needs TIDEMARK_ROUNDS=full"


def table(name, columns="v BIGINT"):
    return (f"CREATE TABLE {name} (ts TIMESTAMPTZ NOT NULL, {columns}) "
            "TAGS (host INT NOT NULL) PRIMARY TAGS (host);")


def at(number):
    return f"'2026-01-01'::timestamptz + {number} * interval '1 second'"


class WithNodes(unittest.TestCase):
    def start(self, count, *flags):
        self.nodes = self.enterContext(SqlCluster(PROGRAMS, count, flags))

    def connect(self, node=0):
        connection = psycopg.connect(self.nodes.dsn(node), autocommit=True)
        self.addCleanup(connection.close)
        return connection

    def raw(self, query=None):
        """A connection that reads only when the test does."""
        connection = socket.create_connection(("127.0.0.1", self.nodes.sql_ports[0]), WAIT_SECONDS)
        self.addCleanup(connection.close)
        startup = b"\0\3\0\0user\0root\0database\0defaultdb\0\0"
        connection.sendall(struct.pack(">i", len(startup) + 4) + startup)
        greeting = read_to_end(connection)
        if query is not None:
            connection.sendall(b"Q" + struct.pack(">i", len(query) + 5) + query.encode() + b"\0")
        return connection, greeting

    def metric(self, name, node=0):
        return web.metrics(self.nodes.https[node])[name]

    def process_file(self, name):
        return pathlib.Path(f"/proc/{self.nodes.processes[0].pid}/{name}")

    @contextlib.contextmanager
    def fails_with(self, *states):
        with self.assertRaises(psycopg.Error) as caught:
            yield
        self.assertIn(caught.exception.sqlstate, states, caught.exception)


def read_to_end(connection):
    """The last bytes up to ReadyForQuery, or up to the end of the connection."""
    tail = b""
    while not tail.endswith(READY) and (piece := connection.recv(MIB)):
        tail = (tail + piece)[-1000:]
    return tail


class Worker(threading.Thread):
    """Repeats a step on one connection, which is never opened again."""

    def __init__(self, connection, step):
        super().__init__(daemon=True)
        self.connection, self.step = connection, step
        self.count = 0
        self.error = None
        self.ending = False
        self.start()

    def run(self):
        try:
            while not self.ending:
                self.step(self.connection, self.count)
                self.count += 1
        except Exception as error:
            self.error = error

    def end(self):
        self.ending = True
        self.join(WAIT_SECONDS)


class Cluster(WithNodes):
    def test_a_follower_serves_definitions_writes_reads_and_checkpoints(self):
        self.start(3)
        first, second = self.nodes.followers()
        self.nodes.psql(table("t") + f"INSERT INTO t VALUES ({at(0)}, 7, 1); CHECKPOINT;", first)
        self.assertGreater(self.metric("tidemark_checkpoint_index", first), 0)
        for node in range(3):
            self.assertEqual(self.nodes.psql("SELECT v, host FROM t", node), "7|1")
        self.assertEqual(len(self.nodes.psql("SHOW NODES", second).splitlines()), 3)

        connection = self.connect(first)
        self.assertEqual(self.nodes.stop(first, signal.SIGTERM), 0)
        with self.assertRaisesRegex(psycopg.OperationalError, "shutting down"):
            connection.execute("SELECT 1")
        self.assertEqual(self.nodes.run("sql", "-e", "SELECT v FROM t").stdout, "v\n7\n")

    def test_clients_on_followers_do_not_notice_that_the_leader_is_killed(self):
        self.start(3)
        followers = self.nodes.followers()
        leader = 3 - sum(followers)
        self.nodes.psql(table("t") + table("counted"))

        def insert(host):
            return lambda c, n: c.execute(f"INSERT INTO t VALUES ({at('%s')}, %s, %s)",
                                          (n, n, host), prepare=True)

        def define(c, n):  # An insert that is applied twice leaves one row, but this would fail.
            c.execute(table(f"once{n}"))
            c.execute(f"DROP TABLE once{n}")

        def read(c, n):
            c.execute(f"INSERT INTO counted VALUES ({at(n)}, 1, 1)")
            self.assertEqual(c.execute("SELECT count(*) FROM counted").fetchone(), (n + 1,))

        steps = [insert(0), insert(1), insert(2), insert(3), define, read]
        workers = [Worker(self.connect(followers[i % 2]), s) for i, s in enumerate(steps)]

        def all_go_on():
            marks = [w.count + 2 for w in workers]
            self.nodes.wait("progress", lambda: all(
                w.error or w.count >= mark for w, mark in zip(workers, marks)))
            self.assertEqual([w.error for w in workers if w.error], [])

        def lead_again():
            self.nodes.run("node", "transfer", f"n{leader + 1}", check=False)
            return self.nodes.leader() == leader

        try:
            for _ in range(20 if FULL else 3):
                self.nodes.wait("the old leader to lead", lead_again)
                all_go_on()
                self.nodes.stop(leader, signal.SIGKILL)
                all_go_on()
                self.nodes.start(leader)
                self.nodes.wait("a healthy cluster", self.nodes.healthy)
        finally:
            for worker in workers:
                worker.end()
        self.assertEqual([w.error for w in workers if w.error], [])
        expected = "\n".join(f"{host}|{w.count}|{w.count * (w.count - 1) // 2}"
                             for host, w in enumerate(workers[:4]))
        for node in range(3):
            found = self.nodes.psql("SELECT host, count(*), sum(v) FROM t GROUP BY 1 ORDER BY 1",
                                    node)
            self.assertEqual(found, expected)
        print(f"steps of each connection: {[w.count for w in workers]}")

    def test_without_a_majority_an_error_says_whether_a_write_may_have_happened(self):
        self.start(3)
        leader = 3 - sum(self.nodes.followers())
        connection = self.connect(leader)
        connection.execute(table("t"))
        connection.execute(f"INSERT INTO t VALUES ({at(0)}, 0, 1)")
        connection.execute("SET statement_timeout = 500")
        others = [p for i, p in enumerate(self.nodes.processes) if i != leader]
        for process in others:
            process.send_signal(signal.SIGSTOP)
        with self.assertRaises(psycopg.Error) as caught:
            connection.execute(f"INSERT INTO t VALUES ({at(1)}, 1, 1)")
        with self.fails_with("57014"):
            connection.execute("SELECT count(*) FROM t")
        for process in others:
            process.send_signal(signal.SIGCONT)
        connection.execute("RESET statement_timeout")
        count = connection.execute("SELECT count(*) FROM t").fetchone()[0]
        self.assertIn((caught.exception.sqlstate, count),
                      [("40003", 1), ("40003", 2), ("57014", 1)])

    @unittest.skipUnless(FULL, SLOW)
    def test_an_idle_transaction_does_not_keep_a_snapshot_out(self):
        self.start(3, "--test-small-segments", "--wal-segment-size=64KiB")
        behind, other = self.nodes.followers()
        writer, idle = self.connect(other), self.connect(behind)
        writer.execute(table("t"))
        writer.execute("SET CLUSTER SETTING max_slot_wal_keep_size = '0'")
        idle.execute("BEGIN; SELECT count(*) FROM t")
        self.nodes.processes[behind].send_signal(signal.SIGSTOP)
        for n in range(8000):
            writer.execute(f"INSERT INTO t VALUES ({at(n)}, 1, 1)")
            if n % 2000 == 1999:
                writer.execute("CHECKPOINT")
        self.nodes.processes[behind].send_signal(signal.SIGCONT)
        self.assertEqual(self.nodes.psql("SELECT count(*) FROM t", behind), "8000")
        with self.assertRaisesRegex(psycopg.Error, "must install a snapshot"):
            idle.execute("SELECT 1")


class Standalone(WithNodes):
    def setUp(self):
        self.start(1)

    def sql(self, *arguments, given=b""):
        done = subprocess.run(self.nodes.command("sql", *arguments), input=given,
                              capture_output=True, timeout=WAIT_SECONDS)
        return done.returncode, done.stdout.decode(), done.stderr.decode()

    def is_sanitized(self):
        return re.search(rb"__[at]san_init", self.process_file("exe").read_bytes()) is not None

    def test_the_client_runs_arguments_files_and_standard_input(self):
        script = pathlib.Path(self.nodes.folder) / "script.sql"
        script.write_bytes(gzip.compress(
            f"{table('t', 'v TEXT')}\r\nCOPY t FROM STDIN (FORMAT csv);\r\n2026-01-01,=ä;,1\r\n"
            "\\.\r\nSELECT v\r\n  FROM t;\r\nSELECT 1,\r\n  nope; DROP TABLE t;".encode("utf-16")))
        self.assertIn("probably utf-16: set --encoding", self.sql(str(script))[2])
        code, out, err = self.sql("--encoding=utf-16", str(script))
        self.assertEqual((code, out), (1, "v\n=ä;\n"), err)
        self.assertRegex(err, r'script.sql: line 8: column "nope" does not exist \(SQLSTATE 42703')

        self.assertEqual(self.sql("-e", "COPY t FROM STDIN", given=b"2026-01-02\tb\t1\n")[0], 0)
        self.assertEqual(self.sql("--escape-formulas", given=b"SELECT v, -1 AS n FROM t")[1],
                         "v,n\n'=ä;,-1\nb,-1\n")
        out = self.sql("--format", "json", "-e", "SELECT count(*), true AS t FROM t")[1]
        self.assertEqual(json.loads(out)["rows"], [{"count": 2, "t": True}])
        code, _, err = self.sql("-e", "BEGIN", "-e", f"INSERT INTO t VALUES ({at(9)}, 'c', 1)")
        self.assertEqual(code, 1)
        self.assertIn("no COMMIT", err)
        self.assertEqual(self.sql("-e", "COPY t (v) TO STDOUT")[1], "=ä;\nb\n")
        self.assertIn("put -e before it", self.sql("SELECT 1")[2])
        self.assertIn("no statement", self.sql(given=b"-- nothing")[2])
        self.assertRegex(self.sql("-e", "COPY t FROM STDIN", given=b"bad\n" * MIB)[2],
                         "COPY t, line 1")
        self.assertIn("3D000", self.sql("--database", "missing", "-e", "SELECT 1")[2])
        self.nodes.stop(0, signal.SIGTERM)
        self.assertEqual(self.sql("-e", "SELECT 1")[0], 3)

    def test_a_definition_survives_a_crash_without_a_wal(self):
        self.nodes.psql("SET CLUSTER SETTING ts.wal.wal_level = 0;" + table("t"))
        self.nodes.stop(0, signal.SIGKILL)
        self.nodes.start_all()
        self.assertEqual(self.nodes.psql("SELECT count(*) FROM t"), "0")

    def test_a_crash_is_logged(self):
        resource.prlimit(self.nodes.processes[0].pid, resource.RLIMIT_CORE, (0, 0))
        self.assertEqual(self.nodes.stop(0, signal.SIGABRT), -signal.SIGABRT)
        self.assertRegex("\n".join(self.nodes.log_lines(0, 0, " error ")),
                         r'fatal-signal signal=SIGABRT statement="none"\n'
                         r'.* fatal-backtrace frames=".* tidemarkd\+0x')

    def test_an_idle_transaction_is_ended(self):
        connection = self.connect()
        connection.execute("SET idle_in_transaction_session_timeout = 100; BEGIN")
        self.nodes.wait("its end", lambda: self.metric("tidemark_sql_connections") == 0)
        with self.assertRaisesRegex(psycopg.Error, "idle-in-transaction timeout"):
            connection.execute("SELECT 1")

    def test_a_long_transaction_is_ended_while_it_waits_or_runs(self):
        connection = self.connect()
        connection.execute("SET transaction_timeout = 300; BEGIN")
        self.nodes.wait("its end", lambda: self.metric("tidemark_sql_connections") == 0)
        with self.assertRaisesRegex(psycopg.Error, "due to transaction timeout"):
            connection.execute("SELECT 1")
        with self.assertRaisesRegex(psycopg.Error, "due to transaction timeout"):
            self.connect().execute("SET transaction_timeout = 50; SELECT pg_sleep(60)")

    def test_a_violation_names_its_column(self):
        with self.assertRaises(psycopg.errors.NotNullViolation) as raised:
            self.connect().execute("CREATE TABLE t (n int NOT NULL); INSERT INTO t VALUES (NULL)")
        diag = raised.exception.diag
        self.assertEqual((diag.schema_name, diag.table_name, diag.column_name),
                         ("public", "t", "n"))

    def test_old_snapshots_that_hold_too_much_memory_are_ended(self):
        writer, bystander = self.connect(), self.connect()
        writer.execute(table("t", "v TEXT"))
        writer.execute("SET CLUSTER SETTING ts.mem_segment_size.max_limit = '8MiB'")
        readers = []
        for n in range(18):
            writer.execute(f"INSERT INTO t SELECT {at('i')}, repeat('x', 1000), {n} "
                           "FROM generate_series(1, 1500) i")
            readers.append(self.connect())
            readers[-1].execute("BEGIN; SELECT count(*) FROM t")
            writer.execute("CHECKPOINT")

        def one_has_ended():
            writer.execute(f"INSERT INTO t VALUES ({at(0)}, '', 0)")
            return self.metric("tidemark_sql_errors_total") > 0

        self.nodes.wait("an eviction", one_has_ended)
        with self.assertRaisesRegex(psycopg.Error, "snapshot is old"):
            readers[0].execute("SELECT 1")
        self.assertEqual(bystander.execute("SELECT count(*) FROM t").fetchone(), (27001,))

    def test_a_change_in_batches_outlives_the_checkpoints_that_it_causes(self):
        writer = self.connect()
        writer.execute("CREATE TABLE t (ts timestamptz NOT NULL, body text, seen bool) "
                       "WITH (tsdb.hypertable)")
        writer.execute("SET CLUSTER SETTING ts.mem_segment_size.max_limit = '8MiB'")
        fill = f"INSERT INTO t SELECT {at('i')}, repeat('x', 500) FROM generate_series(%s, %s) i"
        writer.execute(fill % (1, 40000))
        writer.execute("CHECKPOINT")
        writer.execute(fill % (40001, 53000))
        writer.execute("SET atomic_changes = off; SET change_batch_rows = 1000")
        self.assertEqual(writer.execute("UPDATE t SET seen = false").rowcount, 53000)
        self.assertEqual(writer.execute("SELECT count(seen) FROM t").fetchone(), (53000,))

    @unittest.skipUnless(FULL, SLOW)
    def test_a_row_or_a_group_that_is_too_large_fails_alone(self):
        connection = self.connect()
        with self.fails_with("54000"):
            connection.execute("SELECT x, x, x, x, x, x, x, x, x "
                               "FROM (SELECT repeat('x', 30000000) OFFSET 0) v(x)")
        with self.fails_with("53200"):
            connection.execute("SELECT mode() WITHIN GROUP (ORDER BY repeat('x', 10000) || n) "
                               "FROM generate_series(1, 1000000) n")
        self.assertEqual(connection.execute("SELECT 1").fetchone(), (1,))
        self.assertLess(self.metric("tidemark_sql_memory_bytes"), MIB)

    @unittest.skipUnless(FULL, SLOW)
    def test_a_client_that_never_starts_is_ended(self):
        with socket.create_connection(("127.0.0.1", self.nodes.sql_ports[0]), WAIT_SECONDS) as c:
            self.assertIn(b"C08P01", read_to_end(c))

    def test_a_connection_above_the_limit_is_refused_until_one_closes(self):
        connections = []
        for _ in range(1025):
            connection, greeting = self.raw()
            if not greeting.endswith(READY):
                break
            connections.append(connection)
        self.assertIn(b"C53300", greeting)
        self.assertEqual(self.metric("tidemark_sql_connections_refused_total"), 1)
        connections.pop().close()
        self.nodes.wait("room", lambda: self.raw()[1].endswith(READY))

    def test_a_long_statement_yields_to_others_and_ends_with_its_client(self):
        def nicer_threads():
            values = []
            for thread in self.process_file("task").iterdir():
                with contextlib.suppress(OSError):
                    values.append(int((thread / "stat").read_text().rpartition(")")[2].split()[16]))
            return sum(value > min(values) for value in values)

        if os.nice(0) == 19:
            self.skipTest("the test runs at the lowest priority already")
        endless = "SELECT sum(a - b) FROM generate_series(1, 1000000) a, generate_series(1, a) b"
        raw, _ = self.raw(endless)
        self.nodes.wait("a lower priority", lambda: nicer_threads() == 1)
        raw.close()
        self.nodes.wait("its end", lambda: self.metric("tidemark_sql_connections") == 0)

        connection = self.connect()
        connection.execute("SET statement_timeout = 500")
        with self.fails_with("57014"):
            connection.execute(endless)
        self.assertEqual(connection.execute("SHOW statement_timeout").fetchone(), ("500ms",))
        self.nodes.wait("the usual priority", lambda: nicer_threads() == 0)

    def test_a_slow_reader_costs_little_memory(self):
        rows, step = (5_000_000, 250_000) if FULL else (500_000, 100_000)
        connection = self.connect()
        connection.execute(table("t", "v BIGINT, w FLOAT8, note TEXT"))
        for first in range(0, rows, step):
            connection.execute(
                f"INSERT INTO t SELECT {at('(n / 100)')}, n, n / 8.0::float8, repeat('x', 200), "
                f"n % 100 FROM generate_series({first}, {first + step - 1}) n")
        self.nodes.stop(0, signal.SIGTERM)  # freed memory would hide a growth
        self.nodes.start_all()

        def memory(name):
            status = self.process_file("status").read_text()
            return int(re.search(rf"{name}:\s*(\d+) kB", status)[1]) * 1024

        def is_blocked():
            """The node's socket has held the same unsent bytes for ten looks."""
            unsent = [line.split()[4].split(":")[0] for line in
                      self.process_file("net/tcp").read_text().splitlines()
                      if line.split()[1].endswith(f":{self.nodes.sql_ports[0]:04X}")]
            sizes.append(max(int(size, 16) for size in unsent))
            return sizes[-1] > 0 and sizes[-10:] == [sizes[-1]] * 10

        before, sizes = memory("VmRSS"), []
        raw, _ = self.raw("SELECT * FROM t")
        self.nodes.wait("a full socket", is_blocked)
        self.assertEqual(self.metric("tidemark_sql_statements_total"), 0)
        self.assertEqual(self.nodes.psql(f"INSERT INTO t VALUES ({at(-1)}, 0, 0, '', 0)"), "")
        self.assertIn(f"SELECT {rows}\0".encode(), read_to_end(raw))
        growth = memory("VmHWM") - before
        print(f"{rows} rows to a slow reader: the memory grew by {growth / MIB:.1f} MiB")
        if not self.is_sanitized():  # a sanitizer keeps freed memory
            self.assertLess(growth, 64 * MIB)


if __name__ == "__main__":
    if psycopg is None or shutil.which("psql") is None:
        print("skipped: psql or python3-psycopg is missing; scripts/setup installs them")
        sys.exit(SKIPPED)
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    unittest.main()
