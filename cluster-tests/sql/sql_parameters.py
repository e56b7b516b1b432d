# SPDX-License-Identifier: Apache-2.0
"""PostgreSQL's parameters and statistics on real nodes.

sql_parameters.py PROGRAMS
"""

import signal
import sys
import unittest

from harness import FULL, SKIPPED, SqlCluster, take_programs

try:
    import psycopg
except ImportError:
    psycopg = None

PROGRAMS = take_programs()
ROUNDS = 500 if FULL else 10

# KingbaseES's defaults, and the ends of the ranges that it suggests.
SUGGESTED = {
    "wal_level": "replica logical",
    "fsync": "on",
    "synchronous_commit": "on off local remote_write remote_apply",
    "wal_sync_method": "fdatasync",
    "wal_writer_delay": "200ms 100ms 500ms",
    "checkpoint_timeout": "5min 15min",
    "max_wal_size": "1GB 8GB",
    "min_wal_size": "80MB 512MB",
    "wal_keep_segments": "0 1000",
    "max_wal_senders": "10 5 32",
    "checkpoint_completion_target": "0.5 0.9",
}


def value(connection, text, *parameters):
    return connection.execute(text, parameters or None).fetchone()[0]


class Case(unittest.TestCase):
    def start(self, count, *flags):
        self.nodes = self.enterContext(SqlCluster(PROGRAMS, count, flags))
        self.rows = 0
        self.connect(0).execute("CREATE TABLE t (ts TIMESTAMPTZ NOT NULL, v INT) "
                                "TAGS (k INT NOT NULL) PRIMARY TAGS (k)")

    def connect(self, node):
        connection = psycopg.connect(self.nodes.dsn(node), autocommit=True)
        self.addCleanup(connection.close)
        return connection

    def insert(self, connection):
        self.rows += 1
        connection.execute("INSERT INTO t VALUES (to_timestamp(%s), 1, 1)", [self.rows])

    def accept_suggestions(self, connection):
        for name, texts in SUGGESTED.items():
            for text in texts.split():
                connection.execute(f"ALTER SYSTEM SET {name} = '{text}'")
                self.assertEqual(value(connection, f"SHOW {name}"), text)
        connection.execute("ALTER SYSTEM SET wal_buffers = '64kB'")
        connection.execute("ALTER SYSTEM SET wal_buffers = -1")
        self.assertEqual(value(connection, "SHOW wal_buffers"), "1MB")
        connection.execute("ALTER SYSTEM RESET ALL")
        self.assertEqual(value(connection, "SELECT count(*) FROM sys_settings WHERE source = "
                                           "'configuration file' AND name NOT LIKE '%.%'"), 0)


class Standalone(Case):
    def test_commits_follow_the_level_and_the_connection(self):
        self.start(1, "--wal-segment-size=4MiB")
        c = self.connect(0)
        self.accept_suggestions(c)
        self.assertEqual(value(c, "SHOW wal_segment_size"), "4MB")
        for level, shown in [(1, "on"), (3, "on"), (0, "off"), (2, "off")]:
            c.execute(f"SET CLUSTER SETTING ts.wal.wal_level = {level}")
            self.assertEqual(value(c, "SHOW synchronous_commit"), shown)
            self.insert(c)
            self.assertRegex(value(c, "SELECT pg_walfile_name(pg_current_wal_lsn())"), r"^\w{24}$")

        c.execute("ALTER SYSTEM SET wal_writer_delay = '10s'")
        for _ in range(ROUNDS):
            with c.transaction():
                c.execute("SET LOCAL synchronous_commit = on")
                self.insert(c)
            self.assertTrue(value(c, "SELECT pg_current_wal_flush_lsn() = pg_current_wal_lsn()"))

        c.execute("SET synchronous_commit = on")
        c.execute("SET CLUSTER SETTING ts.wal.wal_level = 0")
        self.assertRaisesRegex(psycopg.errors.InvalidParameterValue, "synchronous_commit",
                               self.insert, c)
        self.assertRaises(psycopg.errors.ObjectNotInPrerequisiteState, self.connect(0).execute,
                          "SET synchronous_commit = local")
        c.execute("RESET synchronous_commit")
        self.insert(c)

        self.nodes.run("settings", "set", "checkpoint_timeout", "10min")
        self.assertIn("10m", self.nodes.run("settings", "get", "checkpoint_timeout").stdout)
        c.execute("ALTER SYSTEM SET fsync = off")
        self.assertIn("fsync is off", self.nodes.run("status").stdout)
        self.assertTrue(self.nodes.healthy())

    def test_statements_are_counted_without_their_constants(self):
        self.start(1)
        c = self.connect(0)
        records = value(c, "SELECT wal_records FROM sys_stat_wal")
        c.execute("SELECT sys_stat_statements_reset()")
        for _ in range(3):
            self.insert(c)
        self.nodes.psql("SELECT 'secret', v FROM t \\; SELECT 'other', v FROM t -- secret")
        self.assertEqual(c.execute("SELECT query, calls, rows FROM pg_stat_statements WHERE query "
                                   "LIKE '% t%' GROUP BY name ORDER BY calls").fetchall(),
                         [("SELECT $1, v FROM t", 2, 6),
                          ("INSERT INTO t VALUES (to_timestamp($1), $2, $3)", 3, 3)])
        self.assertRaises(psycopg.errors.GroupingError, c.execute,
                          "SELECT calls FROM pg_stat_statements GROUP BY query")
        self.assertGreaterEqual(value(c, "SELECT wal_records FROM sys_stat_wal"), records + 3)
        self.assertNotIn("secret", value(c, "SELECT query AS password FROM pg_stat_activity WHERE "
                                            "pid = pg_backend_pid() AND query <> 'secret'"))


class Cluster(Case):
    def test_replicas_are_awaited_and_shown(self):
        self.start(3)
        first, second = self.nodes.followers()
        leader, writer, reader = map(self.connect, (3 - first - second, first, second))
        self.accept_suggestions(writer)
        self.assertEqual(value(writer, "SHOW synchronous_commit"), "on")
        self.assertRaisesRegex(psycopg.errors.ObjectNotInPrerequisiteState, "fsync",
                               writer.execute, "ALTER SYSTEM SET fsync = off")
        writer.execute("ALTER SYSTEM SET wal_level = minimal; ALTER SYSTEM SET max_wal_senders = 0")
        writer.execute("SET synchronous_commit = remote_apply")
        reader.execute("SET stale_reads = on")
        for _ in range(ROUNDS):
            self.insert(writer)
            self.assertEqual(value(reader, "SELECT count(*) FROM t"), self.rows)

        written = value(writer, "SELECT pg_current_wal_lsn()::text")
        self.assertEqual(
            leader.execute("SELECT application_name, client_port, sync_state FROM "
                           "sys_stat_replication WHERE least(flush_lsn, replay_lsn) >= %s::pg_lsn "
                           "ORDER BY 1", [written]).fetchall(),
            [(f"n{i + 1}", int(self.nodes.peers[i].split(":")[1]), "quorum")
             for i in (first, second)])
        self.assertEqual(value(writer, "SELECT count(*) FROM pg_stat_replication"), 0)
        self.assertEqual(value(writer, "SELECT status || ' ' || sender_host || ':' || sender_port "
                                       "FROM pg_stat_wal_receiver"),
                         "streaming " + self.nodes.peers[3 - first - second])

        self.nodes.stop(second, signal.SIGKILL)
        self.insert(writer)
        self.nodes.stop(3 - first - second, signal.SIGKILL)
        self.nodes.wait("the loss of the leader", lambda: value(
            writer, "SELECT status FROM sys_stat_wal_receiver") == "waiting")
        self.assertEqual(value(writer, "SHOW wal_level"), "minimal")
        writer.execute("SET synchronous_commit = off; SET statement_timeout = 200")
        self.assertRaises(psycopg.Error, self.insert, writer)


if __name__ == "__main__":
    if psycopg is None:
        print("skipped: python3-psycopg is missing; scripts/setup installs it")
        sys.exit(SKIPPED)
    unittest.main()
