# SPDX-License-Identifier: Apache-2.0
"""Data in and out over HTTP: uploads of CSV, streamed results, and requests without effects.

    http_files.py PROGRAMS [unittest arguments]
"""

import gzip
import json
import pathlib
import signal
import unittest

from harness import SqlCluster, take_programs, web

PROGRAMS = take_programs()
ENDLESS = "SELECT n, repeat('x', 1000) FROM generate_series(1, 100000000) n"


class Files(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.nodes = cls.enterClassContext(SqlCluster(PROGRAMS))

    def sql(self, text):
        status, body = self.nodes.http_sql(text)
        self.assertEqual(status, 200, body)
        return body["rows"]

    def post(self, path, body):
        """Returns the status and the lines of the response."""
        response = web.post(self.nodes.https[0], path, body, web.JSON)
        return response.status, [json.loads(line) for line in response.body.splitlines()]

    def upload(self, table, body, time_format=""):
        return self.post(f"/api/v1/csv?db=defaultdb&table={table}&time_format={time_format}", body)

    def stream(self, text, **options):
        return self.post("/api/v1/sql/stream", json.dumps({"sql": text, **options}))

    def start_endless(self):
        connection = self.nodes.http_post("/api/v1/sql/stream", json.dumps({"sql": ENDLESS}))
        self.addCleanup(connection.close)
        response = connection.getresponse()
        self.addCleanup(response.close)
        self.assertTrue(json.loads(response.readline())["more"])
        return response

    def test_an_upload_and_the_client_store_the_same_in_every_kind_of_table(self):
        text = ("ts;k;v;note\n13.02.2026 08:00;a;1,5;\"x;\"\"y\"\n13.02.2026 08:01;a;-1;bad\n"
                "13.02.2026 08:02;b;n/a;\nnever;b;2;\n13.02.2026 08:03;b;3;\"\"\n")
        file = pathlib.Path(self.nodes.folder, "rows.csv")
        file.write_text(text)
        columns = "ts timestamptz NOT NULL, k text NOT NULL, note text"
        checked = f"({columns}, v numeric CHECK (v > 0), d int DEFAULT 7)"
        kinds = {"plain": (f"({columns}, v float8, PRIMARY KEY (k, ts))", [5]),
                 "ordinary": (checked, [3, 5]),
                 "hyper": (checked + "; SELECT create_hypertable('{}', 'ts')", [3, 5])}
        for kind, (definition, refused) in kinds.items():
            with self.subTest(kind):
                for table in (kind, kind + "2"):
                    self.sql(f"CREATE TABLE {table} {definition.format(table)}")
                status, (report,) = self.upload(kind, gzip.compress(text.encode()), "dmy")
                self.assertEqual((status, report["stored"]), (200, 5 - len(refused)))
                self.assertEqual([each["line"] for each in report["refusals"]], refused)
                self.nodes.run("import", "--max-rejects=9", "--time-format=dmy",
                               f"--table=defaultdb.{kind}2", str(file))
                self.assertEqual(self.sql(f"SELECT * FROM {kind} ORDER BY ts"),
                                 self.sql(f"SELECT * FROM {kind}2 ORDER BY ts"))

    def test_an_upload_reports_losses_a_damaged_file_and_a_wrong_table(self):
        self.sql("CREATE TABLE brief (ts timestamptz PRIMARY KEY, v int) RETENTIONS 1d; "
                 "CREATE TABLE numbers (n int); CREATE VIEW seen AS SELECT 1 AS n")
        _, (report,) = self.upload("brief", "ts,v\n2020-01-01,1\n")
        self.assertRegex(report["notes"][-1], "^warning: .*retention")
        packed = gzip.compress(b"n\n" + b"".join(b"%0500d\n" % n for n in range(5000)))
        _, (report,) = self.upload("numbers", packed[:-20])
        self.assertEqual(self.sql("SELECT count(*) FROM numbers"), [[str(report["stored"])]])
        self.assertRegex(report["refusals"][0]["reason"], "gzip|compressed")
        for table, body, status, cause in (("none", "n\n1\n", 404, "none"),
                                           ("seen", "n\n1\n", 400, "stores no rows"),
                                           ("numbers", "", 400, "empty")):
            found, (error,) = self.upload(table, body)
            self.assertEqual(found, status, error)
            self.assertIn(cause, error["message"])

    def test_an_upload_stores_nothing_until_its_encoding_is_named(self):
        self.sql("CREATE TABLE towns (town text)")
        for route, text in (("csv", "town\nOslo\nŁódź\n"),
                            ("json", '{"town": "Oslo"}\n{"town": "Łódź"}')):
            for encoding in ("windows-1250", "utf-16"):
                for path in ("preview", route):
                    url = f"/api/v1/{path}?db=defaultdb&table=towns&progress=true"
                    status, lines = self.post(url, text.encode(encoding))
                    self.assertEqual(status, 400, lines)
                    self.assertRegex(lines[-1]["message"], f"probably .*{encoding}.*--encoding")
                    status, lines = self.post(f"{url}&encoding={encoding}", text.encode(encoding))
                    self.assertEqual((status, lines[-1]["refused"]), (200, 0), lines)
        self.assertEqual(self.sql("SELECT town, count(*) FROM towns GROUP BY 1 ORDER BY 1"),
                         [["Oslo", "4"], ["Łódź", "4"]])

    def test_a_stream_has_all_rows_or_ends_with_the_error(self):
        status, lines = self.stream("SELECT n FROM generate_series(1, $1::int) n",
                                    parameters=[100000])
        self.assertEqual([int(n) for line in lines for n, in line["rows"]], [*range(1, 100001)])
        self.assertEqual([line.get("more") for line in lines[-2:]], [True, None])
        self.assertEqual((status, lines[-1]["commands"]), (200, ["SELECT 100000"]))
        _, lines = self.stream("SELECT n, 1 / (90000 - n) FROM generate_series(1, 100000) n")
        self.assertEqual((lines[0]["more"], lines[-1]["sqlstate"]), (True, "22012"))
        for text, state in (("SELECT repeat('x', 17000000)", "54000"), ("CHECKPOINT", "25006")):
            status, (error,) = self.stream(text)
            self.assertEqual((status, error["sqlstate"]), (400, state))

    def test_a_stream_that_nobody_reads_ends_by_a_cancel_a_close_or_a_shutdown(self):
        where = "FROM pg_stat_activity WHERE query LIKE 'SELECT n, repeat%'"
        response = self.start_endless()
        self.assertEqual(self.sql(f"SELECT pg_cancel_backend(pid) {where}"), [["t"]])
        self.assertEqual(json.loads(response.readlines()[-1])["sqlstate"], "57014")
        self.start_endless().close()
        self.nodes.wait("its end", lambda: self.sql(f"SELECT 1 {where}") == [])
        self.start_endless()
        self.assertEqual(self.nodes.stop(0, signal.SIGTERM), 0)
        self.nodes.start_all()

    def test_a_request_without_effects_runs_only_harmless_statements(self):
        self.sql("CREATE TABLE t (id serial PRIMARY KEY); INSERT INTO t DEFAULT VALUES; "
                 "CREATE VIEW resets AS SELECT pg_stat_statements_reset()::text")
        for text in ("DELETE FROM t", "WITH d AS (DELETE FROM t RETURNING id) SELECT * FROM d",
                     "EXPLAIN ANALYZE DELETE FROM t", "SELECT * INTO copied FROM t",
                     "SELECT * FROM t FOR UPDATE", "SELECT nextval('t_id_seq')", "TABLE resets",
                     "SELECT 1 WHERE EXISTS (SELECT pg_cancel_backend(1))", "SELECT txid_current()",
                     "EXPLAIN ANALYZE SELECT pg_advisory_lock(1)", "VALUES (pg_switch_wal())",
                     "SELECT * FROM pg_create_logical_replication_slot('s')",
                     "WITH r AS MATERIALIZED (SELECT pg_reload_conf()) SELECT * FROM r",
                     "SELECT set_config('transaction_read_only', 'off', false)", "CHECKPOINT",
                     "VACUUM", "ALTER SYSTEM SET wal_level = logical", "CREATE USER u",
                     "EXPORT INTO CSV 'nodelocal://1/t' FROM TABLE t"):
            with self.subTest(text):
                _, body = self.nodes.http_sql(text, no_effects=True, read_only=False)
                self.assertEqual(body.get("sqlstate"), "25006", body)
        for text in ("SELECT random(), now(), * FROM t", "EXPLAIN ANALYZE SELECT * FROM t",
                     "EXPLAIN DELETE FROM t", "SHOW TABLES"):
            self.assertEqual(self.nodes.http_sql(text, no_effects=True)[0], 200, text)
        self.assertEqual(self.sql("SELECT id, nextval('t_id_seq') FROM t"), [["1", "2"]])


unittest.main()
