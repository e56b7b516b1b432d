# SPDX-License-Identifier: Apache-2.0
"""No statement or write on a follower or a read replica waits for the leader's heartbeat.

The heartbeat interval is 20 s, and each append restarts it. A step that waits for a heartbeat
therefore exceeds its time limit, which is half of that.

follower_waits.py PROGRAMS [unittest options]
"""

import contextlib
import subprocess
import time
import unittest

from harness import SqlCluster, messages, take_programs
import psycopg

PROGRAMS = take_programs()
LIMIT_SECONDS = 10
COLUMNS = "time timestamptz NOT NULL, k text NOT NULL, v float8"
HYPERTABLE = "SELECT create_hypertable('{t}', 'time')"
KINDS = {
    "heap": [f"CREATE TABLE {{t}} ({COLUMNS})"],
    "keyed": [f"CREATE TABLE {{t}} (id serial PRIMARY KEY, {COLUMNS})"],
    "hyper": [f"CREATE TABLE {{t}} ({COLUMNS})", HYPERTABLE],
    "hyper_key": [f"CREATE TABLE {{t}} ({COLUMNS}, UNIQUE (time, k))", HYPERTABLE],
    "replacing": ["CREATE TABLE {t} (time timestamptz NOT NULL, v float8) "
                  "TAGS (k text NOT NULL) PRIMARY TAGS (k)"],
}
INSERT = "INSERT INTO {t} (time, k, v) VALUES (clock_timestamp(), 'a', 1)"
ON_EVERY_KIND = [
    INSERT, INSERT, "SELECT * FROM {t}", "UPDATE {t} SET v = v + 1", INSERT + " RETURNING v",
    "BEGIN", INSERT, "SAVEPOINT s", "DELETE FROM {t} WHERE v = 2", "COMMIT",
    "BEGIN ISOLATION LEVEL REPEATABLE READ", "LOCK TABLE heap", INSERT, "COMMIT",
    "SET synchronous_commit = remote_apply", INSERT, "RESET synchronous_commit",
    "SET stale_reads = on", INSERT, "SELECT * FROM {t}", "RESET stale_reads",
    "ALTER TABLE {t} ADD COLUMN w int", "ALTER TABLE {t} ALTER COLUMN w TYPE bigint",
    "CREATE INDEX ON {t} (k, time)", "COMMENT ON TABLE {t} IS 'note'", "ANALYZE {t}",
    "CREATE VIEW plain AS SELECT k FROM {t}", "DROP VIEW plain", "VACUUM {t}", "TRUNCATE {t}",
    INSERT,
]
OTHERS = [
    "INSERT INTO keyed VALUES (1, now(), 'a', 1) ON CONFLICT (id) DO UPDATE SET v = 2",
    "SELECT * FROM keyed FOR UPDATE", "SELECT pg_advisory_xact_lock(1)",
    "CREATE TABLE child (id int REFERENCES keyed ON DELETE CASCADE)",
    "INSERT INTO child VALUES (1)", "DELETE FROM keyed", "CREATE TABLE twin AS SELECT * FROM heap",
    "CREATE SEQUENCE s", "SELECT nextval('s')", "SELECT setval('s', 500)", "SELECT nextval('s')",
    "CREATE MATERIALIZED VIEW m AS SELECT time_bucket('1 hour', time), max(v) FROM hyper "
    "GROUP BY 1",
    "INSERT INTO hyper VALUES ('2020-01-01', 'a', 1)", "REFRESH MATERIALIZED VIEW m",
    "SELECT drop_chunks('hyper', interval '30 days')", "ALTER TABLE replacing SET RETENTIONS = 9d",
    "CHECKPOINT", "SET CLUSTER SETTING ts.dedup.rule = 'merge'", "VACUUM (ERASE) heap",
    "ALTER SYSTEM SET wal_level = logical",
    "SELECT pg_create_logical_replication_slot('slot', 'json')", INSERT.format(t="heap"),
    "SELECT * FROM pg_logical_slot_get_changes('slot', NULL, NULL)",
    "SELECT pg_drop_replication_slot('slot')",
    "CREATE USER reader", "GRANT SELECT ON heap TO reader", "DROP TABLE heap", "DROP USER reader",
]


def has_caught_up(node):
    with contextlib.suppress(psycopg.OperationalError):
        with psycopg.connect(NODES.dsn(node), autocommit=True) as connection:
            return connection.execute("CHECKPOINT").statusmessage == "CHECKPOINT"
    return False


def setUpModule():
    global NODES
    NODES = unittest.enterModuleContext(
        SqlCluster(PROGRAMS, count=3, replicas=1, password="secret-word"))
    # A node that misses the leader's first append gets the next one only with a heartbeat.
    NODES.wait("all nodes to follow", lambda: all(map(has_caught_up, range(NODES.count))))
    NODES.run("settings", "set", "raft.election_timeout", "60s")
    NODES.run("settings", "set", "raft.heartbeat_interval", "20s")


class Follower(unittest.TestCase):
    def choose_node(self):
        return NODES.followers()[0]

    def setUp(self):
        self.node = self.choose_node()
        self.database = "_".join(self.id().lower().split(".")[1:])[:50]
        NODES.psql(f"CREATE DATABASE {self.database}", self.node)
        self.connection = self.enterContext(
            psycopg.connect(NODES.dsn(self.node, self.database), autocommit=True))
        for table, statements in KINDS.items():
            self.execute(statements, table)

    @contextlib.contextmanager
    def step(self, name):
        began = time.monotonic()
        yield
        self.assertLess(time.monotonic() - began, LIMIT_SECONDS, name)

    def execute(self, statements, table=""):
        for statement in statements:
            with self.step(f"{statement}; t is {table}"):
                self.connection.execute(statement.format(t=table))

    def count(self, table):
        return self.connection.execute(f"SELECT count(*) FROM {table}").fetchone()[0]

    def post(self, path, body, content_type="text/plain"):
        with self.step(path):
            response = messages.post(NODES.https[self.node], path, body,
                                     NODES.login_headers() | {"Content-Type": content_type})
        self.assertIn(response.status, (200, 204), response.body)

    def test_statements(self):
        for table in KINDS:
            self.execute(ON_EVERY_KIND, table)
            self.assertEqual(self.count(table), 1)
        self.execute(OTHERS)

    def test_writers_of_rows(self):
        for table in ["created", *KINDS]:
            target = f"db={self.database}&table={table}"
            self.post(f"/write?db={self.database}", f"{table},k=line v=1".encode())
            self.post(f"/api/v1/json?{target}&tags=k", b'{"k": "json", "v": 1}')
            self.post(f"/api/v1/csv?{target}", b"time,k,v\n2026-01-01T00:00:00Z,csv,1\n")
            with self.step(f"COPY {table}"):
                with self.connection.cursor().copy(f"COPY {table} (time, k) FROM STDIN") as copy:
                    copy.write("2026-01-01\tcopy\n")
            command = NODES.command("import", f"--table={self.database}.{table}", "-")
            command[2] = NODES.clients[self.node]
            subprocess.run(command, input=b"time,k,v\n2026-01-01T00:00:00Z,import,1\n",
                           check=True, capture_output=True, timeout=LIMIT_SECONDS)
            self.assertEqual(self.count(table), 5)

    def test_writers_of_metrics(self):
        now_ms = int(time.time() * 1000)
        with self.step("remote write"):
            messages.write(NODES.https[self.node], self.database,
                           [messages.Series({"__name__": "up"}, [(now_ms, 1.0)])], 1,
                           NODES.login_headers())
        self.assertEqual(self.count("samples"), 1)
        self.post(f"/prometheus/{self.database}/api/v1/otlp/v1/metrics",
                  messages.otlp_of_every_kind(now_ms), "application/x-protobuf")
        self.assertGreater(self.count("samples"), 1)

    def test_stale_reads_follow_the_writes_of_other_nodes(self):
        self.connection.execute("SET stale_reads = on")
        NODES.psql(INSERT.format(t="replacing"), NODES.await_leader(), self.database)
        NODES.wait("the row", lambda: self.count("replacing") == 1, LIMIT_SECONDS)


class ReadReplica(Follower):
    def choose_node(self):
        return NODES.voter_count


if __name__ == "__main__":
    unittest.main()
