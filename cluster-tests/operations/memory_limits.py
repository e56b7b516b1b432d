# SPDX-License-Identifier: Apache-2.0
"""Nodes under 'ulimit -v' refuse what does not fit, stay up, and restart under the same limit.

memory_limits.py PROGRAMS [SANITIZER]
"""

import contextlib
import resource
import signal
import sys
import threading
import time
import unittest

from harness import SKIPPED, WAIT_SECONDS, SqlCluster, take_programs, web

try:
    import psycopg
except ImportError:
    psycopg = None

PROGRAMS = take_programs()
MIB = 1024 * 1024


class LimitedCluster(SqlCluster):
    def __init__(self, limits_mib):
        super().__init__(PROGRAMS, len(limits_mib))
        self.limits_mib = limits_mib

    def start(self, i):
        """The node inherits the limit, which this process has only for a moment."""
        before = resource.getrlimit(resource.RLIMIT_AS)
        resource.setrlimit(resource.RLIMIT_AS, (self.limits_mib[i] * MIB, before[1]))
        try:
            super().start(i)
        finally:
            resource.setrlimit(resource.RLIMIT_AS, before)


class Writer(threading.Thread):
    """Inserts numbered rows, and remembers those that were acknowledged."""

    def __init__(self, connection):
        super().__init__(daemon=True)
        self.connection = connection
        self.acknowledged = []
        self.error = None
        self.ending = threading.Event()
        connection.execute("CREATE TABLE steady (ts timestamptz PRIMARY KEY, n int)")
        self.start()

    def run(self):
        for n in range(1000000):
            if self.ending.wait(0.02):
                return
            try:
                self.connection.execute("INSERT INTO steady VALUES (to_timestamp(%s), %s)", (n, n))
                self.acknowledged.append(n)
            except psycopg.errors.OutOfMemory:  # other statements hold the node's share for SQL
                pass
            except psycopg.Error as error:
                self.error = error
                return


def wide_table(name, count, key="PRIMARY KEY (ts)"):
    columns = ", ".join(f"v{i} bigint, b{i} bool" for i in range(count // 2))
    return f"CREATE TABLE {name} (ts timestamptz, {columns}, {key})"


def padding(name):
    """Names and nulls for the booleans. A write of over half the columns takes memory for all."""
    places = range({"wide": 1000, "medium": 100}[name] // 2)
    return "".join(f", b{i}" for i in places), ", NULL" * len(places)


def sparse_rows(name, count, first=0):
    columns, nulls = padding(name)
    return (f"INSERT INTO {name} (ts, v7{columns}) SELECT to_timestamp(n), 1{nulls} "
            f"FROM generate_series({first + 1}, {first + count}) n")


NUMBERS = ", ".join(str(n) for n in range(60000))
ARMS = " ".join(f"WHEN n = -{n} THEN {n}" for n in range(1, 55000))
ROWS = " FROM generate_series(1, 2000) n"
HUGE_ARRAY = "array_fill(repeat('y', 1000000), ARRAY[{}])"
GREEDY_QUERIES = [
    f"SELECT array_length({HUGE_ARRAY.format(2000)}, 1)",
    f"SELECT {HUGE_ARRAY.format('1999 + n')}" + ROWS,
    f"COPY (SELECT {HUGE_ARRAY.format('1999 + n')}{ROWS}) TO STDOUT",
    f"SELECT -n IN (n, {NUMBERS})" + ROWS,
    f"SELECT greatest(n, {NUMBERS})" + ROWS,
    f"SELECT cardinality(ARRAY[n, {NUMBERS}])" + ROWS,
    f"SELECT ROW(n, {NUMBERS}) IS NULL" + ROWS,
    f"SELECT CASE {ARMS} END" + ROWS,
]
SLOW_QUERY = ("SELECT count(('[' || repeat('7,', 3000000) || '7]')::json ->> -n) "
              "FROM generate_series(1, 2000) n")


class Limits(unittest.TestCase):
    def start(self, *limits_mib):
        self.nodes = self.enterContext(LimitedCluster(limits_mib))

    def connect(self, node):
        return self.enterContext(psycopg.connect(self.nodes.dsn(node), autocommit=True))

    @contextlib.contextmanager
    def fails_with(self, state, text=""):
        with self.assertRaises(psycopg.Error) as caught:
            yield
        self.assertEqual(caught.exception.sqlstate, state, caught.exception)
        self.assertIn(text, str(caught.exception))

    def run_greedy(self, connection, query):
        with self.fails_with("53200"):
            if query.startswith("COPY"):
                with connection.cursor().copy(query) as copy:
                    list(copy)
            else:
                connection.execute(query)

    def kill_and_restart(self):
        self.assertEqual([p.poll() for p in self.nodes.processes], [None] * self.nodes.count)
        for node in range(self.nodes.count):
            self.nodes.stop(node, signal.SIGKILL)
        self.nodes.start_all()

    def check_upserts(self, c):
        c.execute("CREATE TABLE use (ts timestamptz, host text, n bigint, PRIMARY KEY (ts, host))")
        c.execute("INSERT INTO use VALUES ('2026-03-01', 'db1', 7) ON CONFLICT DO NOTHING")
        c.execute("CREATE TABLE pair (ts timestamptz, id int, n int, PRIMARY KEY (ts, id))")
        c.execute("INSERT INTO pair VALUES ('2026-03-01', 1, 30), ('2026-03-01', 2, 40) "
                  "ON CONFLICT DO NOTHING")
        c.execute("INSERT INTO pair VALUES ('2026-03-01', 1, 0) "
                  "ON CONFLICT (ts, id) DO UPDATE SET n = 2")
        self.assertEqual(c.execute("SELECT host, n FROM use").fetchall(), [("db1", 7)])
        self.assertEqual(c.execute("SELECT id, n FROM pair ORDER BY 1").fetchall(),
                         [(1, 2), (2, 40)])

    def check_large_writes(self, c):
        c.execute(wide_table("wide", 1000))
        c.execute(wide_table("medium", 100))
        with self.fails_with("54000", "smaller transactions"):
            c.execute(sparse_rows("wide", 60000))
        with self.fails_with("54000", "smaller transactions"):
            c.execute(sparse_rows("medium", 600000))
        with self.fails_with("53200", "do not fit"), c.transaction():
            c.execute(sparse_rows("wide", 120000))
            c.execute("SELECT count(*) FROM wide")
        # Each fits alone. The second waits for the checkpoint of the first.
        c.execute(sparse_rows("wide", 30000))
        self.nodes.wait("room for the second write",
                        lambda: self.try_write(c, sparse_rows("wide", 30000, 30000)))
        c.execute("CHECKPOINT")  # a snapshot would keep these rows in memory, and be evicted
        with self.fails_with("54000", "smaller transactions"):
            c.execute("UPDATE wide SET v8 = 2")

    def try_write(self, connection, statement):
        try:
            connection.execute(statement)
        except psycopg.errors.OutOfMemory as error:  # the checkpoint is slow on a busy machine
            self.assertIn("checkpoint", str(error))
            return False
        return True

    def check_greedy_queries(self, node):
        connection = self.connect(node)
        for query in GREEDY_QUERIES:
            self.run_greedy(connection, query)
        failures = []

        def compete(own):
            try:
                own.execute("SELECT mode() WITHIN GROUP (ORDER BY repeat(n::text, 999)) "
                            "FROM generate_series(1, 999999) n")
            except psycopg.Error as error:
                failures.append(error.sqlstate)

        rivals = [threading.Thread(target=compete, args=(self.connect(node),)) for _ in range(12)]
        for rival in rivals:
            rival.start()
        for rival in rivals:
            rival.join(WAIT_SECONDS)
        self.assertEqual(failures, ["53200"] * len(rivals))

    def check_timeout(self, c):
        c.execute("SET statement_timeout = 300")
        start = time.monotonic()
        with self.fails_with("57014"):
            c.execute(SLOW_QUERY)
        self.assertLess(time.monotonic() - start, 10)  # the whole query takes many minutes

    def test_three_nodes_survive_greedy_statements_and_restart(self):
        self.start(1024, 1024, 1024)
        first, second = self.nodes.followers()
        leader = 3 - first - second
        writer = Writer(self.connect(second))
        self.check_upserts(self.connect(first))
        self.check_greedy_queries(leader)
        self.check_timeout(self.connect(leader))
        count = len(writer.acknowledged)
        self.nodes.wait("more writes", lambda: writer.error or len(writer.acknowledged) > count)
        self.check_large_writes(self.connect(first))
        writer.ending.set()
        writer.join(WAIT_SECONDS)
        self.assertIsNone(writer.error)
        self.kill_and_restart()
        for node in range(3):
            c = self.connect(node)
            stored = [n for n, in c.execute("SELECT n FROM steady ORDER BY n")]
            self.assertEqual(stored, writer.acknowledged)
            self.assertEqual(c.execute("SELECT count(v7), count(v8) FROM wide").fetchone(),
                             (60000, 0))
            self.assertEqual(c.execute("SELECT count(*) FROM medium").fetchone(), (0,))

    def test_the_smallest_voter_sets_the_limit_for_every_protocol(self):
        self.start(4096, 4096, 256)

        def first_leads():
            self.nodes.run("node", "transfer", "n1", check=False)
            return self.nodes.leader() == 0

        self.nodes.wait("the large node to lead", first_leads)
        c = self.connect(0)
        c.execute(wide_table("wide", 1000, "host text, PRIMARY KEY (ts, host)"))
        columns, nulls = padding("wide")
        with self.fails_with("54000", "least memory"):
            c.execute(f"INSERT INTO wide (ts, host{columns}) SELECT to_timestamp(n), 'a'{nulls} "
                      "FROM generate_series(1, 12000) n")
        lines = "".join(f"wide,host=h{n} v7=1i,b{n % 500}=t 1000000000\n" for n in range(850))
        with self.assertRaisesRegex(web.StatusError, "least memory"):
            web.post(self.nodes.https[0], "/write?db=defaultdb", lines).check()
        c.execute("INSERT INTO wide (ts, host) VALUES ('2026-03-01', 'a')")
        self.kill_and_restart()
        self.assertEqual(self.nodes.psql("SELECT count(*) FROM wide", 2), "1")

    def test_a_running_function_does_not_spoil_a_clean_stop(self):
        self.start(1024)
        c = self.connect(0)
        c.pgconn.send_query(SLOW_QUERY.encode())
        running = "SELECT count(*) FROM pg_stat_activity WHERE query LIKE 'SELECT count((%'"
        self.nodes.wait("the query to run", lambda: self.nodes.psql(running) == "1")
        self.assertEqual(self.nodes.stop(0, signal.SIGTERM), 0)
        c.close()


if __name__ == "__main__":
    if sys.argv[1:] in (["address"], ["thread"]):
        print("skipped: the sanitizers reserve terabytes of address space")
        sys.exit(SKIPPED)
    if psycopg is None:
        print("skipped: psycopg is not installed")
        sys.exit(SKIPPED)
    unittest.main()
