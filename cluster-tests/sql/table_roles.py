# SPDX-License-Identifier: Apache-2.0
"""Creates a relation of each role (tsdb/catalog/table_role.h), and looks where each one shows.

table_roles.py PROGRAMS [unittest options]

With TIDEMARK_PRINT=1, it prints each listing in full, for a comparison of two builds.
"""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

from harness import SKIPPED, WAIT_SECONDS, SqlCluster, take_programs, web

try:
    import psycopg
except ImportError:
    psycopg = None

PROGRAMS = take_programs()
TABLE = """
CREATE TABLE plain (ts timestamptz NOT NULL, v int) TAGS (k text NOT NULL) PRIMARY TAGS (k);
CREATE MATERIALIZED VIEW rollup AS SELECT time_bucket('1d', ts), count(*) FROM plain GROUP BY 1;
INSERT INTO plain VALUES ('2024-01-01Z', 1, 'a'), ('2024-03-01Z', 2, 'a');
"""
FREEZE = "SELECT drop_chunks('plain', older_than => timestamptz '2024-02-01Z');"
# The slot makes the change log, each view and level a store, and the alert the hidden tables.
SCHEMA = f"""
ALTER SYSTEM SET wal_level = 'logical';
SELECT pg_create_logical_replication_slot('slot', 'json');
{TABLE}
ALTER TABLE plain KEEP ROWS FOR 100y, 1h FOR 200y;
{FREEZE}
CREATE ALERT never AS SELECT 1 AS value WHERE false;
"""
DEFINED = ["plain", "rollup"]


def shown(value):
    if os.environ.get("TIDEMARK_PRINT"):
        print(value)
    return value


def created_in(script):
    pattern = r'(?m)^CREATE [A-Z ]*(?:TABLE|VIEW) (?:public\.)?"?([^ "]+)'
    return sorted(re.findall(pattern, shown(script)))


class Roles(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.extern = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.nodes = cls.enterClassContext(
            SqlCluster(PROGRAMS, 1, [f"--external-dir={cls.extern}"]))
        cls.nodes.psql(f"CREATE DATABASE d;\n\\c d\n{SCHEMA}")
        cls.sql = cls.enterClassContext(psycopg.connect(cls.nodes.dsn(0, "d"), autocommit=True))
        cls.sql.execute("CREATE TEMP TABLE scratch AS SELECT 1 AS v")

    def setUp(self):
        self.rewriter = self.begin_rewrite("d")

    def begin_rewrite(self, database):
        """With frozen buckets, the table, its view and its level get unfinished copies."""
        rewriter = self.enterContext(psycopg.connect(self.nodes.dsn(0, database)))
        self.addCleanup(rewriter.rollback)
        rewriter.execute("ALTER TABLE plain ALTER v TYPE float8")
        return rewriter

    def column(self, query, name):
        cursor = self.sql.execute(query)
        place = [column.name for column in cursor.description].index(name)
        return sorted(row[place] for row in shown(cursor.fetchall()))

    def test_sql_lists(self):
        own = "IN ('public', 'pg_temp')"
        for query, name, expected in (
                ("SHOW TABLES", "table_name", ["plain"]),
                ("SHOW CARDINALITY", "table_name", ["plain"]),
                (f"TABLE pg_class WHERE relnamespace::regnamespace::text {own}", "relname",
                 ["plain", "plain_pkey", "rollup", "scratch"]),
                (f"TABLE information_schema.tables WHERE table_schema {own}", "table_name",
                 [*DEFINED, "scratch"]),
                ("TABLE pg_constraint", "conname", ["plain_pkey"]),
                ("TABLE pg_matviews", "matviewname", ["rollup"]),
                ("TABLE timescaledb_information.jobs", "hypertable_name", ["plain"]),
                ("TABLE pg_stat_disk WHERE relname <> ''", "relname",
                 ["plain", "plain@1h", "rollup"])):
            with self.subTest(query):
                self.assertEqual(self.column(query.replace("TABLE ", "SELECT * FROM "), name),
                                 expected)

    def test_grpc_lists(self):
        lines = shown(self.nodes.run("table", "list").stdout).splitlines()[1:]
        self.assertEqual([line.split(",")[1] for line in lines], DEFINED)

    def test_influxql_lists(self):
        answer = web.get(self.nodes.https[0], "/query", query={"db": "d", "q": "SHOW MEASUREMENTS"})
        self.assertEqual(shown(answer.json())["results"][0]["series"][0]["values"],
                         [[name] for name in DEFINED])

    def test_a_new_retention_names_no_unfinished_table(self):
        self.nodes.psql(f"CREATE DATABASE e;\n\\c e\n{TABLE}{FREEZE}")
        self.addCleanup(self.nodes.psql, "DROP DATABASE e CASCADE")
        self.begin_rewrite("e")
        other = self.enterContext(psycopg.connect(self.nodes.dsn(0, "e"), autocommit=True))
        notices = []
        other.add_notice_handler(lambda notice: notices.append(notice.message_primary))
        other.execute("ALTER DATABASE e SET RETENTIONS 30d")
        self.assertEqual(re.findall(r'table "(.*?)"', shown(" ".join(notices))), ["plain"])

    def test_quotas_count(self):
        rows = shown(self.sql.execute("SHOW QUOTAS").fetchall())
        self.assertIn(("d", 2, None, 5, None, 1, None), rows)  # tables, columns and series

    def test_pg_dump_defines(self):
        self.rewriter.rollback()  # pg_dump would wait for its lock
        dump = subprocess.run(["pg_dump", self.nodes.dsn(0, "d")], check=True, text=True,
                              stdout=subprocess.PIPE, timeout=WAIT_SECONDS)
        self.assertEqual(created_in(dump.stdout), DEFINED)

    def test_an_export_defines(self):
        self.sql.execute("EXPORT INTO CSV 'nodelocal://1/export' FROM DATABASE d")
        self.assertEqual(created_in((self.extern / "export/meta.sql").read_text()), DEFINED)

    def test_restore_creates(self):
        self.nodes.run("backup", f"{self.extern}/backup")
        self.addCleanup(self.sql.execute, "DROP DATABASE IF EXISTS copy CASCADE")
        self.sql.execute("RESTORE DATABASE d AS copy FROM BACKUP 'nodelocal://1/backup'")
        self.assertEqual(
            self.column("SELECT relname FROM pg_stat_disk WHERE datname = 'copy'", "relname"),
            ["plain", "plain@1h", "rollup"])

    def test_the_stream_reports(self):
        changes = self.column("SELECT data FROM pg_logical_slot_peek_changes('slot', NULL, NULL)",
                              "data")
        self.assertEqual(sorted(set(re.findall(r'"table": ?"(.*?)"', "".join(changes)))), DEFINED)


if __name__ == "__main__":
    if psycopg is None or not shutil.which("pg_dump"):
        print("skipped: python3-psycopg or pg_dump is missing; scripts/setup installs them")
        sys.exit(SKIPPED)
    unittest.main()
