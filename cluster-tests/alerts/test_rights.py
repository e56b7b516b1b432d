# SPDX-License-Identifier: Apache-2.0
"""A rule shows its readers nothing that they may not read, whoever it runs as.

    test_rights.py PROGRAMS [unittest arguments]

Everything that the user dev may not see has the word "secret" in it. A rule looks for that word in
every catalog and statistics view.
"""

import pathlib
import subprocess
import unittest

from alert_case import PROGRAMS, AlertCase
from harness import SqlCluster, web

BOSS, DEV = ("secret_boss", "b"), ("dev", "d")
UNLISTED = ("hypertables", "chunks", "dimensions", "continuous_aggregates", "jobs", "job_stats",
            "compression_settings")
FUNCTIONS = ("current_user", "session_user", "current_setting('archive_command')",
             "current_setting('session_authorization')",
             "(SELECT string_agg(pg_get_userbyid(n), '') FROM generate_series(1, 20) n)")


def search(source):
    return (f"SELECT $${source[:40]}$$::text AS place FROM {source} v "
            "WHERE to_json(v)::text ~ 'secre[t]'")


class Rights(AlertCase):
    def setUp(self):
        self.start(nodes=SqlCluster(PROGRAMS, password="a"))
        self.sql("CREATE USER secret_boss SUPERUSER PASSWORD 'b'")
        for text in ("CREATE USER dev PASSWORD 'd'", "CREATE USER secret_user PASSWORD 's'",
                     "CREATE DATABASE d", "GRANT ALL ON DATABASE d TO dev",
                     "CREATE DATABASE secret_db", "CREATE TABLE d.own (n int)",
                     "INSERT INTO d.own VALUES (1)", "ALTER USER secret_user SET work_mem = '7MB'",
                     "ALTER SYSTEM SET archive_command = 'true secret %p'"):
            self.sql(text, login=BOSS)
        self.sql("CREATE TABLE secret_t (ts timestamptz NOT NULL, secret_v int) "
                 "WITH (tsdb.hypertable)", login=BOSS, database="secret_db")
        web.post(self.nodes.https[0], "/write?db=secret_db", "secret_m v=1\nno line",
                 self.nodes.login_headers())
        self.addCleanup(self.nodes.http_post(
            "/api/v1/sql", '{"sql": "SELECT pg_sleep(600), \'secret\'"}', login=BOSS).close)
        views = [row["name"] for row in self.sql(
            "SELECT nspname || '.' || relname AS name FROM pg_class c JOIN pg_namespace n ON "
            "n.oid = relnamespace WHERE nspname IN ('pg_catalog', 'information_schema') "
            "AND relkind IN ('r', 'v')")]
        self.assertGreater(len(views), 80)
        self.sources = [*views, *(f"timescaledb_information.{name}" for name in UNLISTED),
                        *(f"(SELECT {call})" for call in FUNCTIONS)]
        self.query = " UNION ".join(["SELECT 'own'::text AS place FROM own",
                                     *map(search, self.sources)])

    def places(self, database="d"):
        """Where the rule has found something, as dev reads it."""
        options = {"login": DEV, "database": database}
        self.sql(f"GRANT ALL ON DATABASE {database} TO dev")
        rows = self.wait("alerts", lambda: [row for row in self.sql("SHOW ALERTS", **options)
                                            if row["state"] == "firing"])
        self.assertNotIn("secret", str(self.sql("SHOW RULES", **options)))
        return [row["labels"] for row in rows]

    def test_a_rule_sees_only_its_database(self):
        own = ['{"place":"own"}']
        seen = {row["place"] for row in self.sql(self.query, login=BOSS, database="d")}
        self.assertLessEqual({f"pg_catalog.{name}" for name in (
            "pg_roles", "pg_database", "pg_settings", "pg_stat_activity", "pg_stat_statements",
            "tidemark_write_account")} | {"(SELECT current_user)"}, seen)

        with self.subTest("made by an admin"):
            self.sql(f"CREATE ALERT a AS {self.query}", login=BOSS, database="d")
            self.assertIn("1 row matches", self.notices)
            self.assertEqual(self.places(), own)
        with self.subTest("a replaced view"):
            self.sql("DROP ALERT a", database="d")
            self.wait("no alert", lambda: not self.sql("SHOW ALERTS", database="d"))
            self.sql("CREATE VIEW w AS SELECT 'x'::text AS place WHERE false", login=DEV,
                     database="d")
            self.sql("CREATE ALERT a PAUSED AS TABLE w", login=BOSS, database="d")
            self.sql(f"CREATE OR REPLACE VIEW w AS {self.query}", login=DEV, database="d")
            self.sql("ALTER ALERT a RESUME", login=DEV, database="d")
            self.assertEqual(self.places(), own)
        self.sql(f"CREATE OR REPLACE ALERT a AS {self.query}", login=DEV, database="d")
        self.sql("DROP VIEW w", database="d")
        self.sql("CREATE CONTINUOUS QUERY copies AS 'BEGIN SELECT mean(v) INTO loot FROM "
                 "secret_db../.*/ GROUP BY time(1s) END'", database="d")
        with self.subTest("an import"):
            folder = pathlib.Path(self.nodes.folder)
            (folder / "boss").write_text(BOSS[1])
            self.nodes.run("export", "d", f"{folder}/export")
            done = subprocess.run(
                [f"{PROGRAMS}/tidemark", "--endpoints", self.nodes.clients[0], f"--user={BOSS[0]}",
                 f"--password-file={folder}/boss", "import", f"{folder}/export", "--database=copy"],
                check=True, capture_output=True, text=True)
            self.assertIn('"copies" is paused, because it would copy rows', done.stderr)
            self.sql("DROP CONTINUOUS QUERY copies", database="copy")
            self.assertEqual(self.places("copy"), own)
        with self.subTest("a restore"):
            self.sql("DROP DATABASE d CASCADE")
            self.wait("the end of its rules", lambda: self.metric("tidemark_rules") == 1)
            self.sql("RESTORE DATABASE d", login=BOSS)
            self.assertIn('"copies" is paused, because it would copy rows', self.notices)
            self.sql("DROP CONTINUOUS QUERY copies", database="d")
            self.assertEqual(self.places(), own)


unittest.main()
