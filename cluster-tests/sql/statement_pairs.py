# SPDX-License-Identifier: Apache-2.0
"""Runs pairs of concurrent statements at READ COMMITTED, here and in PostgreSQL.

statement_pairs.py PROGRAMS

Each statement has a transaction block of its own. The second begins while the first is open, and
commits first unless it has to wait. The SQLSTATEs and the rows must equal PostgreSQL's, except for
the differences in docs/reference/sql-concurrency.md. The gate runs the pairs with an INSERT on one
node, and TIDEMARK_ROUNDS=full all pairs on two followers.
"""

import concurrent.futures
import itertools
import sys
import time
import unittest

from harness import FULL, SKIPPED, WAIT_SECONDS, Failure, SqlCluster, take_programs
from testbed import postgres

try:
    import psycopg
except ModuleNotFoundError as missing:
    print(f"skipped: {missing}; scripts/setup installs it")
    sys.exit(SKIPPED)

PROGRAMS = take_programs()
COLUMNS = "ts timestamptz NOT NULL, k text, v int, w int"
KEY = ", PRIMARY KEY (ts, k)"
HYPER = " WITH (tsdb.hypertable, tsdb.segmentby = 'k')"
KINDS = {"ordinary": ("", ""), "ordinary with a key": (", UNIQUE (ts, k)", ""),
         "hypertable": ("", HYPER), "hypertable with a key": (KEY, HYPER),
         "replacing": (KEY, ""), "replacing with a check": (KEY + ", CHECK (v > -9)", "")}
INSERT = "INSERT INTO t (ts, k, v, w) VALUES ('2026-01-02Z', 'a', 7, 7)"
INSERTS = {"insert": INSERT, "copy": "COPY t (ts, k, v, w) FROM STDIN",
           "insert after a query": f"SELECT FROM other; {INSERT}",
           "insert at an old time": INSERT.replace("01-02", "01-01")}
CHANGES = {"upsert": f"{INSERT} ON CONFLICT (ts, k) DO UPDATE SET v = t.v + 1",
           "update": "UPDATE t SET v = v + 1 WHERE v < 5", "delete": "DELETE FROM t WHERE v < 5",
           "for update": "SELECT FROM t FOR UPDATE"}
DEFINITIONS = {
    "truncate": "TRUNCATE t", "lock": "LOCK t", "add column": "ALTER TABLE t ADD x float8",
    "add with default": "ALTER TABLE t ADD y int DEFAULT 3", "drop column": "ALTER TABLE t DROP w",
    "rename column": "ALTER TABLE t RENAME w TO z", "widen": "ALTER TABLE t ALTER w TYPE bigint",
    "rewrite": "ALTER TABLE t ALTER w TYPE numeric", "check": "ALTER TABLE t ADD CHECK (v < 6)",
    "not null": "ALTER TABLE t ALTER v SET NOT NULL", "index": "CREATE INDEX i ON t (v)",
    "default": "ALTER TABLE t ALTER v SET DEFAULT 1", "comment": "COMMENT ON COLUMN t.v IS 'c'",
    "rename": "ALTER TABLE t RENAME TO u", "drop": "DROP TABLE t"}
STATEMENTS = INSERTS | CHANGES | DEFINITIONS
# Both servers refuse the second statement, but find another reason first.
OTHER_CODES = {("42P10", "42703"), ("42P10", "42P01"), ("42P07", "23505")}


def attempt(connection, *texts):
    """Returns the SQLSTATE of the first error, or None."""
    try:
        for text in texts:
            if text.startswith("COPY"):
                with connection.cursor().copy(text) as copy:
                    copy.write("2026-01-03Z\ta\t8\t8\n")
            else:
                connection.execute(text)
    except psycopg.Error as error:
        connection.execute("ROLLBACK")
        return error.sqlstate
    return None


def is_documented(kind, first, second, ours, theirs):
    names = {first, second}
    if ours[0::2] == theirs[0::2] and (ours[1], theirs[1]) in OTHER_CODES:
        return True
    meet_in_a_key = names <= {*INSERTS, "upsert"}
    meet_in_a_row = first in ("update", "delete") and second == "insert at an old time"
    if kind.startswith("hypertable"):
        return meet_in_a_row or (meet_in_a_key and "key" in kind and any(ours[:2]))
    if not kind.startswith("replacing"):
        return False
    if names & {"lock", "for update"}:
        return "0A000" in ours
    if kind == "replacing" and second == "add column" and first in DEFINITIONS:
        return ours[1] is None
    if meet_in_a_key or "insert at an old time" in names:  # the row is replaced
        return "23505" in theirs or "upsert" in names or first in ("delete", "truncate")
    if kind == "replacing" and "truncate" in names:
        return True
    return bool(names & {"update", "delete"}) and not names & {*INSERTS}


class Pairs(unittest.TestCase):
    def connect(self, *dsns):
        return [self.enterContext(psycopg.connect(dsn, autocommit=True, prepare_threshold=None))
                for dsn in dsns]

    def setUp(self):
        self.pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(1))
        nodes = self.enterContext(SqlCluster(PROGRAMS, 3 if FULL else 1))
        server = self.enterContext(postgres.Postgres({"fsync": "off", "jit": "off"}))
        # A busy machine must not cause an election of its own, or end a lease.
        nodes.psql("SET CLUSTER SETTING raft.election_timeout = '3s'")
        one, two = nodes.followers() if FULL else (0, 0)
        self.ours = self.connect(nodes.dsn(one), nodes.dsn(two), nodes.dsn(one))
        self.theirs = self.connect(*[server.dsn] * 3)
        for connections in self.ours, self.theirs:
            connections[0].execute("CREATE TABLE other (n int)")

    def start(self, watcher, connection, *texts):
        """Returns when the statements have ended, or wait for a lock."""
        running = self.pool.submit(attempt, connection, *texts)
        end = time.monotonic() + WAIT_SECONDS
        while (concurrent.futures.wait([running], 0.004).not_done
               and not watcher.execute("SELECT 1 FROM pg_locks WHERE NOT granted").fetchall()):
            if time.monotonic() > end:
                raise Failure(f"{texts} neither ends nor waits for a lock")
        return running

    def play(self, connections, definition, first, second):
        a, b, watcher = connections
        watcher.execute("DROP TABLE IF EXISTS t, u")
        watcher.execute(definition)
        b.execute("SELECT FROM t; INSERT INTO t VALUES ('2026-01-01Z', 'a', 1, 1)")
        state = attempt(a, "BEGIN", STATEMENTS[first])
        running = self.start(watcher, b, "BEGIN", STATEMENTS[second], "COMMIT")
        states = state or attempt(a, "COMMIT"), running.result(WAIT_SECONDS)
        names = watcher.execute("SELECT relname FROM pg_class WHERE relname IN ('t', 'u')")
        return *states, [row for name, in names.fetchall() for row in watcher.execute(
            f"SELECT extract(day FROM ts)::int, v FROM {name} ORDER BY 1, 2")]

    def test_only_the_documented_pairs_differ(self):
        pairs = [pair for pair in itertools.product(STATEMENTS, repeat=2)
                 if FULL or "insert" in pair]
        differences = []
        for (kind, (key, options)), pair in itertools.product(KINDS.items(), pairs):
            definition = f"CREATE TABLE t ({COLUMNS}{key})"
            ours = self.play(self.ours, definition + options, *pair)
            theirs = self.play(self.theirs, definition, *pair)
            fails_insert = any(name in INSERTS and state in ("40001", "40P01")
                               for name, state in zip(pair, ours))
            if fails_insert or (ours != theirs and not is_documented(kind, *pair, ours, theirs)):
                differences.append(f"{kind}: {pair}: {ours}, PostgreSQL {theirs}")
        print(f"{len(KINDS) * len(pairs)} pairs", *differences, sep="\n")
        self.assertEqual(len(differences), 0)

    def test_ddl_waits_for_a_copy_outside_a_block_and_for_all_its_batches(self):
        a, b, watcher = self.ours
        for options, is_atomic in (HYPER, "on"), (HYPER, "off"), ("", "off"):
            a.execute(f"SET atomic_copy = {is_atomic}; DROP TABLE IF EXISTS t;"
                      f"CREATE TABLE t ({COLUMNS}, note text){options}")
            with a.cursor().copy("COPY t (ts, note) FROM STDIN") as copy:
                running = self.start(watcher, b, DEFINITIONS["add column"])
                for i in range(2000):
                    copy.write(f"2026-01-03Z\t{i:010000}\n")
            self.assertIsNone(running.result(WAIT_SECONDS))
            self.assertEqual(a.execute("SELECT count(*), count(x) FROM t").fetchone(), (2000, 0))


if __name__ == "__main__":
    if postgres.program_folder() is None:
        print("skipped: PostgreSQL is not installed; scripts/setup installs it")
        sys.exit(SKIPPED)
    unittest.main()
