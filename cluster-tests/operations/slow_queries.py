# SPDX-License-Identifier: Apache-2.0
"""What an operator of three nodes uses to find a slow query, and to see what uses the disk.

    slow_queries.py PROGRAMS [unittest arguments]
"""

import contextlib
import json
import pathlib
import re
import signal
import sys
import unittest

from harness import SKIPPED, SqlCluster, take_programs

try:
    import psycopg
except ImportError:
    print("skipped: python3-psycopg is not installed")
    sys.exit(SKIPPED)

PROGRAMS = take_programs()
ANN, BOB = ("ann", "secret-of-ann"), ("bob", "secret-of-bob")
SLEEP = "SELECT pg_sleep(600)"
SLEEPERS = f"SELECT node, usename, pid FROM pg_stat_cluster_activity WHERE query = '{SLEEP}'"


class Operator(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.nodes = cls.enterClassContext(SqlCluster(PROGRAMS, 3, password="secret-of-admin"))
        cls.nodes.run("sql", "-e", "; ".join(f"CREATE USER {name} PASSWORD '{password}'"
                                             for name, password in (ANN, BOB)))
        for node in range(3):
            cls.nodes.wait("the users", lambda: cls.nodes.http_sql("SELECT", node, BOB)[0] == 200)

    def sql(self, text, node=0, login=None, **options):
        status, body = self.nodes.http_sql(text, node, login, **options)
        self.assertEqual(status, 200, body)
        return body

    def sleep_on(self, node, login):
        """Returns the request and its pid."""
        request = self.nodes.http_post("/api/v1/sql", json.dumps({"sql": SLEEP}), node, login)
        self.addCleanup(request.close)
        rows = self.nodes.wait("the statement", lambda: self.sql(
            f"{SLEEPERS} AND node = 'n{node + 1}'")["rows"] or None)
        return request, rows[0][2]

    def events(self, node, since):
        """A line follows the response, so another request may overtake it."""
        return self.nodes.wait("a line", lambda: self.nodes.log_lines(
            node, since, " sql statement-") or None)

    def test_one_node_lists_and_cancels_the_statements_of_all(self):
        since = self.nodes.log_size(1)
        of_ann, pid_of_ann = self.sleep_on(1, ANN)
        of_bob, pid_of_bob = self.sleep_on(2, BOB)
        self.assertEqual(self.sql(f"{SLEEPERS} ORDER BY 1")["rows"],
                         [["n2", "ann", pid_of_ann], ["n3", "bob", pid_of_bob]])
        self.assertEqual(self.sql(SLEEPERS, login=BOB)["rows"], [["n3", "bob", pid_of_bob]])
        _, refusal = self.nodes.http_sql(f"SELECT pg_cancel_backend({pid_of_ann})", 0, BOB)
        self.assertEqual(refusal["sqlstate"], "42501")
        self.assertEqual(len(self.sql(SLEEPERS)["rows"]), 2)

        self.assertEqual(self.sql(f"SELECT pg_cancel_backend({pid_of_ann}), pg_cancel_backend(0)")
                         ["rows"], [["t", "f"]])
        self.sql(f"SELECT pg_terminate_backend({pid_of_bob})", login=BOB)
        self.assertEqual([json.load(each.getresponse())["sqlstate"] for each in (of_ann, of_bob)],
                         ["57014", "57P01"])
        self.assertRegex(self.events(1, since)[0],
                         rf'statement-failed duration_ms=[\d.]+ pid={pid_of_ann} user="ann" .*'
                         rf'sqlstate="57014" .* statement="{re.escape(SLEEP)}"$')

    def test_a_node_that_does_not_answer_gives_a_warning(self):
        paused = self.nodes.followers()[0]
        asked = (paused + 1) % 3
        self.nodes.processes[paused].send_signal(signal.SIGSTOP)
        self.addCleanup(self.nodes.wait, "a healthy cluster", self.nodes.healthy)
        self.addCleanup(self.nodes.processes[paused].send_signal, signal.SIGCONT)
        body = self.sql("SELECT node FROM pg_stat_cluster_activity WHERE pid = pg_backend_pid()",
                        asked)
        self.assertEqual(body["rows"], [[f"n{asked + 1}"]])
        self.assertIn(f"lacks the connections of node n{paused + 1}, because", str(body["notices"]))
        body = self.sql("SELECT pg_cancel_backend(0)", asked)
        self.assertIn(f"may still run on node n{paused + 1}", str(body["notices"]))

    def test_slow_and_timed_out_statements_of_the_extended_protocol_are_logged(self):
        with psycopg.connect(self.nodes.dsn(), autocommit=True) as connection:
            connection.execute("SET log_min_duration_statement = '1h'")
            since = self.nodes.log_size(0)
            connection.execute("SELECT pg_sleep(%s)", [0.01])
            connection.execute("SET log_min_duration_statement = 50")
            connection.execute("SELECT pg_sleep(%s) AS slow", [0.06])
            connection.execute("SET statement_timeout = 300")
            with self.assertRaises(psycopg.errors.QueryCanceled):
                connection.execute("SELECT pg_sleep(%s) AS late", [600])
            with contextlib.suppress(psycopg.Error):
                connection.execute("ALTER USER ann PASSWORD secret_of_ann")
        slow, late = [line for line in self.events(0, since) if "pg_sleep" in line]
        self.assertRegex(slow, r'statement-slow .* user="admin" .*pg_sleep\(\$1\) AS slow"')
        self.assertRegex(late, r'statement-failed .* due to statement timeout" .* AS late"')
        self.assertGreaterEqual(float(re.search(r"duration_ms=(\S+)", late)[1]), 299)
        self.assertEqual(self.nodes.log_lines(0, 0, "secret.of"), [])

    def test_only_an_admin_changes_the_default_of_the_threshold(self):
        name = "log_min_duration_statement"
        self.addCleanup(self.sql, "ALTER SYSTEM RESET ALL")
        self.addCleanup(self.sql, "ALTER USER ann RESET ALL")
        self.sql(f"ALTER SYSTEM SET {name} = '2h'")
        self.sql(f"ALTER USER ann SET {name} = '1h'")
        for change in (f"SET {name} = -1", f"RESET {name}", "RESET ALL"):
            _, body = self.nodes.http_sql(f"ALTER USER ann {change}", 0, ANN)
            self.assertEqual(body.get("sqlstate"), "42501", change)
        self.assertEqual([self.sql(f"SHOW {name}", login=login)["rows"] for login in (ANN, BOB)],
                         [[["1h"]], [["2h"]]])

    def test_the_kinds_add_up_to_the_data_directory(self):
        self.sql("CREATE TABLE m (ts timestamptz PRIMARY KEY, v float8); "
                 "CREATE TABLE o (id int PRIMARY KEY); CREATE VIEW plain AS TABLE o")
        self.sql("INSERT INTO m SELECT to_timestamp(n), random() FROM generate_series(1, 20000) n")
        self.sql("INSERT INTO o VALUES (1); GRANT SELECT ON o TO ann")
        self.sql("CREATE MATERIALIZED VIEW mv AS SELECT time_bucket('1 min', ts), avg(v) FROM m "
                 "GROUP BY 1")
        self.sql("REFRESH MATERIALIZED VIEW mv")
        self.sql("CHECKPOINT")
        sizes = {name: int(size) for name, size in self.sql(
            "SELECT concat_ws(' ', kind, relname), bytes FROM pg_stat_disk")["rows"]}
        self.assertEqual([name for name in sizes if "table" in name or "view" in name],
                         ["table m", "materialized view mv", "table o"])
        self.assertGreater(sizes["table m"], 100000)
        self.assertTrue(sizes["raft log"] > sizes["materialized view mv"] > sizes["table o"] > 0)
        self.assertEqual(self.sql("SELECT relname FROM pg_stat_disk WHERE datname IS NOT NULL",
                                  login=ANN)["rows"], [["o"]])

        def on_disk():
            with contextlib.suppress(FileNotFoundError):
                return str(sum(path.stat().st_blocks * 512 for path
                               in pathlib.Path(self.nodes.data(0)).rglob("*") if path.is_file()))
        self.nodes.wait("equal sums", lambda: self.sql(
            "SELECT sum(bytes) FROM pg_stat_disk")["rows"] == [[on_disk()]])

    def test_spill_files_count_while_their_statement_holds_them(self):
        spill = "SELECT bytes > 0 FROM pg_stat_disk WHERE kind = 'spill'"
        with psycopg.connect(self.nodes.dsn(2)) as connection:
            connection.execute("SET work_mem = '64kB'; DECLARE c CURSOR FOR SELECT n FROM "
                               "generate_series(1, 200000) n ORDER BY -n; FETCH c")
            self.assertEqual(self.sql(spill, 2)["rows"], [["t"]])
            self.assertGreater(self.nodes.nodes()["n3"]["storage"]["spill_bytes"], 0)
        self.nodes.wait("the end of the spill files", lambda: self.sql(spill, 2)["rows"] == [["f"]])


if __name__ == "__main__":
    unittest.main()
