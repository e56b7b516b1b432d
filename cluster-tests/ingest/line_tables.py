# SPDX-License-Identifier: Apache-2.0
"""Lines and files for tables that are not plain: rights, gRPC, and the settings of their database.

line_tables.py PROGRAMS [unittest options]
"""

import concurrent.futures
import contextlib
import pathlib
import sys
import unittest

from harness import SKIPPED, SqlCluster, take_programs

try:
    import psycopg
    from harness.login_client import Grpc, basic
except ImportError:
    psycopg = None

PROGRAMS = take_programs()
PASSWORD = "a long passphrase"
DAY = 1704067200  # 2024-01-01, in seconds
CHECKED = ("CREATE TABLE t (ts timestamptz, host text, low int, high int, PRIMARY KEY (ts, host),"
           " CHECK (low <= high)) WITH (joins_rows)")


class Tables(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.nodes = cls.enterClassContext(SqlCluster(PROGRAMS, password=PASSWORD))
        cls.admin = cls.enterClassContext(psycopg.connect(cls.nodes.dsn(), autocommit=True))
        cls.grpc = cls.enterClassContext(Grpc(cls.nodes, 0))
        cls.grpc.learn(basic("admin", PASSWORD))

    def setUp(self):
        self.database = self.id().rpartition(".")[2][:40]
        self.admin.execute(f"CREATE DATABASE {self.database}")
        self.sql = self.enterContext(
            psycopg.connect(self.nodes.dsn(0, self.database), autocommit=True))

    def rows(self, query):
        return self.sql.execute(query).fetchall()

    def post(self, lines, user="admin"):
        path = f"/write?precision=s&db={self.database}"
        with contextlib.closing(self.nodes.http_post(path, lines, 0, (user, PASSWORD))) as request:
            response = request.getresponse()
            return response.status, response.read().decode()

    def request(self, lines):
        return {"database": self.database, "lines": lines.encode(), "precision": "s"}

    def import_file(self, text, *flags):
        path = pathlib.Path(self.nodes.folder, "rows.csv")
        path.write_text(text)
        return self.nodes.run("import", str(path), f"--table={self.database}.t", *flags)

    def test_lines_need_the_right_to_insert_and_no_other(self):
        self.sql.execute("CREATE TABLE hosts (name text PRIMARY KEY)")
        self.sql.execute("INSERT INTO hosts VALUES ('a')")
        self.sql.execute(CHECKED)
        self.sql.execute("ALTER TABLE t ADD FOREIGN KEY (host) REFERENCES hosts")
        for user, rights in ("reader", "SELECT, UPDATE, DELETE"), ("writer", "INSERT"):
            self.sql.execute(f"CREATE USER {user} PASSWORD '{PASSWORD}'")
            self.sql.execute(f"GRANT {rights} ON TABLE t TO {user}")
        line = f"t,host=a low=1i {DAY}"
        self.assertEqual(self.post(line, "reader")[0], 403)
        self.assertEqual(
            self.grpc.code("WriteLines", basic("reader", PASSWORD), **self.request(line)),
            "PERMISSION_DENIED")
        self.assertEqual(self.rows("TABLE t"), [])
        self.assertEqual(self.post(line, "writer"), (204, ""))
        self.assertEqual(self.rows("SELECT host, low FROM t"), [("a", 1)])

    def test_grpc_and_files_report_each_row_that_breaks_a_check(self):
        self.sql.execute(CHECKED)
        self.sql.execute("INSERT INTO t VALUES ('2024-01-01Z', 'a', 1, 5)")
        lines = (f"t,host=a low=6i {DAY}\nt,host=b low=6i {DAY}\nt,host=c low=2i,high=1i {DAY}\n"
                 f"t,host=b high=7i {DAY}\n")
        answer = self.grpc.call("WriteLines", basic("admin", PASSWORD), **self.request(lines))
        self.assertEqual((answer.lines, [r.line for r in answer.refusals]), (4, [1, 3]))
        for refusal in answer.refusals:
            self.assertIn('check constraint "t_check"', refusal.reason)
        done = self.import_file("ts,host,high\n2024-01-01T00:00:00Z,a,3\n"
                                "2024-01-01T00:00:00Z,b,3\n", "--max-rejects=1")
        self.assertRegex(done.stderr, "line 3: .*check constraint")
        self.assertEqual(self.rows("SELECT host, low, high FROM t ORDER BY 1"),
                         [("a", 1, 3), ("b", 6, 7)])

    def test_lines_join_by_the_stored_key(self):
        self.sql.execute("CREATE TABLE t (ts timestamptz DEFAULT now(), id int DEFAULT 7,"
                         " v int DEFAULT 0, w int, PRIMARY KEY (ts, id))")
        self.sql.execute("CREATE TABLE u (ts timestamptz, id uuid DEFAULT gen_random_uuid(), v int,"
                         " PRIMARY KEY (ts, id))")
        lines = ["t id=1i,v=10i 100", "t id=2i,v=20i 100", "t id=3i,w=30i 100", "t,id=01 w=11i 100",
                 "t v=70i 100", "t,id=7 w=71i 100", "t,id=8 v=80i", "t,id=8 w=81i",
                 "u v=1i", "u v=2i", "u v=3i 100", "u v=4i 100"]
        self.assertEqual(self.post("\n".join(lines)), (204, ""))
        self.assertEqual(self.rows("SELECT id, v, w FROM t ORDER BY 1"),
                         [(1, 10, 11), (2, 20, None), (3, 0, 30), (7, 70, 71), (8, 80, 81)])
        self.assertEqual(self.rows("SELECT count(*) FROM u"), [(4,)])

    def test_only_the_line_that_breaks_a_joined_row_is_refused(self):
        self.sql.execute(CHECKED)
        self.sql.execute("ALTER TABLE t ADD v int, ADD CHECK (low > 0)")
        self.sql.execute("INSERT INTO t VALUES (to_timestamp(1), 'c', 1, 5)")
        lines = ["t,host=a low=1i 1", "t,host=a low=-1i,high=2i 1", "t,host=b low=-1i 1",
                 "t,host=b v=2i 1", "t,host=c low=6i 1", "t,host=c v=3i 1"]
        answer = self.grpc.call("WriteLines", basic("admin", PASSWORD),
                                **self.request("\n".join(lines)))
        self.assertEqual([r.line for r in answer.refusals], [2, 3, 5])
        self.assertEqual(self.rows("SELECT host, low, high, v FROM t ORDER BY 1"),
                         [("a", 1, None, None), ("b", None, None, 2), ("c", 1, 5, 3)])

    def test_a_default_does_not_replace_the_value_of_a_joined_row(self):
        self.assertEqual(self.post("t,host=a a=1i 1"), (204, ""))
        self.sql.execute("ALTER TABLE t ADD q int NOT NULL DEFAULT 0, ADD CHECK (a < 3 OR q > 0)")
        for lines in ("t,host=a q=5i 1", "t,host=b q=6i 1\nt,host=b a=1i 2\nt,host=b a=4i 1"):
            self.assertEqual(self.post(lines), (204, ""))
        status, text = self.post("t,host=a a=9i 2\nt,host=a a=3i 1")
        self.assertEqual(status, 400)
        self.assertRegex(text, "line 1: .* dropped=1")
        self.assertEqual(self.rows("SELECT host, a, q FROM t ORDER BY 1, time"),
                         [("a", 3, 5), ("b", 4, 6), ("b", 1, 0)])

    def test_the_default_of_a_tag_is_no_dropped_value(self):
        self.sql.execute("CREATE TABLE t (ts timestamptz, v int)"
                         " TAGS (host text NOT NULL, rack text DEFAULT 'none') PRIMARY TAGS (host)")
        for lines, count in (("t,host=a,rack=r1 v=1i 1", 0), ("t,host=a v=1i 2", 0),
                             ("t,host=a,rack=r2 v=1i 3", 1),
                             ("t,host=b,rack=r1 v=1i 1\nt,host=b,rack=r2 v=2i 1", 1)):
            answer = self.grpc.call("WriteLines", basic("admin", PASSWORD), **self.request(lines))
            self.assertEqual(answer.dropped_tag_values, count, lines)
        self.assertEqual(self.rows("SELECT DISTINCT rack FROM t"), [("r1",)])

    def test_a_time_is_not_rounded_to_the_seconds_of_a_key(self):
        self.sql.execute("CREATE TABLE t (ts timestamptz(0) PRIMARY KEY, v int DEFAULT 0, w int)")
        path = pathlib.Path(self.nodes.folder, "rows.txt")
        path.write_text("t w=1i 1700000000600000000\nt w=2i 1700000001000000000\n")
        done = self.nodes.run("import", "--lines", self.database, str(path), "--max-rejects=1")
        self.assertRegex(done.stderr, "line 1: .*more digits")
        done = self.import_file("ts,w\n2024-01-01T00:00:00.000Z,3\n2024-01-01T00:00:00.400Z,4\n",
                                "--max-rejects=1")
        self.assertRegex(done.stderr, "line 3: .*more digits")
        self.assertEqual(self.rows("SELECT v, w FROM t ORDER BY ts"), [(0, 2), (0, 3)])

    def test_a_transaction_that_has_read_rewrites_a_table_under_stacked_views(self):
        for statement in (
                "CREATE TABLE t (ts timestamptz PRIMARY KEY, v int)",
                "INSERT INTO t VALUES ('2024-01-01Z', 1), ('2024-03-01Z', 2)",
                "CREATE MATERIALIZED VIEW days AS SELECT time_bucket('1 day', ts) b, sum(v) s"
                " FROM t GROUP BY 1",
                "CREATE MATERIALIZED VIEW weeks AS SELECT time_bucket('7 days', b) b, sum(s) s"
                " FROM days GROUP BY 1",
                "SELECT drop_chunks('t', older_than => timestamptz '2024-02-01Z')",
                "REFRESH MATERIALIZED VIEW days", "REFRESH MATERIALIZED VIEW weeks",
                "BEGIN", "TABLE t", "ALTER TABLE t ADD c int DEFAULT 1", "COMMIT"):
            self.sql.execute(statement)
        self.assertEqual(self.rows("SELECT sum(s), (SELECT c FROM t) FROM weeks"), [(3, 1)])

    def test_a_line_outlives_the_column_that_its_default_has_filled(self):
        def alter():
            for _ in range(40):
                self.sql.execute("ALTER TABLE t ADD c int DEFAULT 1")
                self.sql.execute("ALTER TABLE t DROP c")

        self.sql.execute("CREATE TABLE t (ts timestamptz PRIMARY KEY, v int)")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            altering = pool.submit(alter)
            answers = list(pool.map(self.post, (f"t v=1i {i}" for i in range(200))))
            altering.result()
        for status, text in answers:
            self.assertTrue(status == 204 or "validates or rewrites" in text, text)
        self.assertEqual(self.rows("SELECT count(*) FROM t"), [(answers.count((204, "")),)])

    def test_joins_rows_asks_for_a_replacing_table(self):
        self.sql.execute("SET ordinary_keys = on")
        self.sql.execute(CHECKED)
        self.assertEqual(self.post("t,host=a low=1i 1\nt,host=a high=2i 1"), (204, ""))
        self.assertEqual(self.rows("SELECT low, high FROM t"), [(1, 2)])

    def test_a_hypertable_with_an_integer_time(self):
        self.sql.execute("CREATE TABLE t (clock bigint NOT NULL, item int, v float8 CHECK (v > 0))")
        self.sql.execute("SELECT create_hypertable('t', 'clock', chunk_time_interval => 86400)")
        self.assertEqual(self.post("t,item=1 clock=-5i,v=1"), (204, ""))
        status, text = self.post(f"t,item=2 v=2 {DAY}\nt,item=9 v=9")
        self.assertEqual(status, 400)
        self.assertIn("without a unit", text)
        self.sql.execute("ALTER TABLE t SET (time_unit = 'ms')")
        status, text = self.post(f"t,item=3 v=3 {DAY}\nt,item=4 v=-1 {DAY}")
        self.assertEqual(status, 400)
        self.assertIn("check constraint", text)
        self.assertEqual(self.rows("TABLE t ORDER BY 1"),
                         [(-5, 1, 1), (DAY, 2, 2), (DAY * 1000, 3, 3)])

    def test_a_taken_name_of_a_level_refuses_only_the_lines_of_its_table(self):
        self.sql.execute(
            f"ALTER DATABASE {self.database} KEEP ROWS FOR 30d, 1h FOR 60d, 1d FOREVER")
        self.assertEqual(self.post("x@1h v=1"), (204, ""))
        for number, lines in enumerate(("x v=1", "y@1d v=1\ny v=1", "z v=1\nz@1h v=1")):
            with self.subTest(lines):
                self.assertEqual(self.post(f"{lines}\nother,n={number} v=1")[0], 400)
                self.assertEqual(self.rows(f"SELECT v FROM other WHERE n = '{number}'"), [(1,)])
        self.sql.execute('ALTER TABLE "x@1h" RENAME TO hourly')
        self.assertEqual(self.post("x v=1"), (204, ""))

    def test_the_zone_of_the_database_counts_but_not_its_limits(self):
        self.sql.execute("CREATE TABLE t (local timestamp, v int, zone text DEFAULT"
                         " current_setting('TimeZone'), slow text DEFAULT pg_sleep(0.02)::text)")
        for setting in ("TimeZone = 'Asia/Tokyo'", "statement_timeout = 1",
                        "default_transaction_read_only = on"):
            self.sql.execute(f"ALTER DATABASE {self.database} SET {setting}")
        self.assertEqual(self.post(f"t v=1i {DAY}"), (204, ""))
        self.import_file("local,v\n2024-01-01 08:00:00,2\n")
        folder = str(pathlib.Path(self.nodes.folder, "export"))
        self.nodes.run("export", f"{self.database}.t", folder)
        self.sql.execute("TRUNCATE t")
        self.nodes.run("import", folder, f"--table={self.database}.t", "--data-only")
        self.assertEqual(self.rows("SELECT local::text, zone FROM t ORDER BY v"),
                         [("2024-01-01 00:00:00", "Asia/Tokyo"),
                          ("2024-01-01 08:00:00", "Asia/Tokyo")])


if __name__ == "__main__":
    if psycopg is None:
        print("skipped: python3-psycopg or python3-grpcio is missing; scripts/setup installs them")
        sys.exit(SKIPPED)
    unittest.main()
