# SPDX-License-Identifier: Apache-2.0
"""Materialized views whose rows have expired: refreshes, exports, dumps, backups and restores."""

import datetime
import json
import os
import re
import shutil
import subprocess
import tempfile

import fixture
from harness import WAIT_SECONDS, Failure, SqlCluster, web

SMALL_LOGS = "--wal-segment-size=4MiB"
TODAY = f"timestamptz '{datetime.datetime.now(datetime.timezone.utc).date()} 00:00Z'"
# Ten days of rows. One host has only old ones, so that its series exists only for its buckets.
SCHEMA = f"""
CREATE TABLE cpu (ts timestamptz(3) NOT NULL, usage float8, n int8, price numeric(7, 2))
    TAGS (host text NOT NULL, rack text) PRIMARY TAGS (host);
INSERT INTO cpu SELECT {TODAY} - i * interval '20 minutes', nullif(i % 9, 0) / 4.0,
        i * 9007199254740993, i / 100.0, host, nullif(left(host, 1), 'b')
    FROM generate_series(1, 720) i, unnest('{{a1,a2,b,"gone, ü"}}'::text[]) host
    WHERE host NOT LIKE 'gone%' OR i > 500;
CREATE MATERIALIZED VIEW hourly RETENTIONS 5y AS
    SELECT time_bucket('1 hour', ts) AS hour, host, rack, avg(usage), sum(n) AS total, count(*),
        min(price), last(usage, ts) FROM cpu GROUP BY 1, 2, 3;
CREATE MATERIALIZED VIEW daily AS
    SELECT time_bucket('1 day', hour) AS day, rack, sum(total) AS total, sum(count) AS count
    FROM hourly GROUP BY 1, 2;
COMMENT ON MATERIALIZED VIEW daily IS 'for ever';
CREATE TABLE events (at timestamp, kind text, ok bool)
    WITH (tsdb.hypertable, tsdb.segmentby = 'kind');
INSERT INTO events SELECT ts, rack, n % 2 = 0 FROM cpu;
CREATE MATERIALIZED VIEW "Monthly events" WITH (timescaledb.continuous) AS
    SELECT time_bucket('1 month', at), kind, count(*), bool_or(ok) FROM events GROUP BY 1, 2;
"""
VIEWS = ("hourly", "daily", '"Monthly events"')
BUCKETS = "".join(f"SELECT * FROM {view} ORDER BY 1, 2;" for view in VIEWS)
DEFINITIONS = "".join(f"SHOW CREATE MATERIALIZED VIEW {view};" for view in VIEWS)
REFRESH = "".join(f"REFRESH MATERIALIZED VIEW {view};"
                  f" CALL refresh_continuous_aggregate('{view}', NULL, NULL, force => true);"
                  for view in VIEWS)
# The cutoff of three days may be late, and then moves back to the start of a day.
OLD_ROWS = (f"SELECT (SELECT count(*) FROM cpu WHERE ts < {TODAY} - interval '4 days')"
            f" + (SELECT count(*) FROM events WHERE at < {TODAY} - interval '4 days')")


def expire(cluster, database):
    cluster.psql("ALTER TABLE cpu SET RETENTIONS 3d;"
                 " SELECT add_retention_policy('events', interval '3 days'); CHECKPOINT",
                 0, database)
    cluster.wait("the expiry", lambda: cluster.psql(OLD_ROWS, 0, database) == "0")
    cluster.psql("CHECKPOINT; CHECKPOINT", 0, database)


class WithViews(fixture.ClientTest):
    def setUp(self):
        super().setUp()
        self.folder = self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-views-"))
        self.query(SCHEMA)
        self.buckets = self.query(BUCKETS)
        self.assertGreater(self.buckets.count("\n"), 3 * 240)

    def new_database(self):
        name = f"d{next(self.numbers)}"
        self.query(f"CREATE DATABASE {name}")
        return name

    def expect_copy(self, database):
        self.assertEqual(self.cluster.psql(BUCKETS, self.node, database), self.buckets)
        self.assertEqual(self.cluster.psql(REFRESH + BUCKETS, self.node, database), self.buckets)

    def restore_script(self, script, *options):
        copy = self.new_database()
        self.run_program("psql", "-XAtq", "-vON_ERROR_STOP=1", *options, "-f-",
                         self.cluster.dsn(self.node, copy), stdin=script)
        return copy


class AfterExpiry(WithViews):
    def setUp(self):
        super().setUp()
        expire(self.cluster, self.database)

    def test_no_refresh_and_no_change_of_the_table_alters_a_frozen_bucket(self):
        self.expect_copy(self.database)
        self.query(f"""ALTER TABLE cpu SET RETENTIONS 0;
            INSERT INTO cpu VALUES ({TODAY} - interval '8 days', 1, 1, 1, 'a1', 'a');
            DELETE FROM events WHERE at < {TODAY} - interval '4 days'""")
        self.expect_copy(self.database)
        self.assertEqual(self.query(f"""
            SELECT count(*) FROM cpu WHERE ts < {TODAY} - interval '4 days'
            GROUP BY time_bucket('1 day', ts)"""), "1")

        day = self.query(f"SELECT {TODAY} - interval '8 days'")
        end = self.query(f"SELECT {TODAY} - interval '7 days'")
        self.query(f"REFRESH MATERIALIZED VIEW hourly RECOMPUTE FROZEN FROM '{day}' TO '{end}'")
        self.assertEqual(self.query(f"""SELECT host, count FROM hourly
            WHERE hour >= '{day}' AND hour < '{end}'"""), "a1|1")

    def test_delete_removes_only_the_selected_frozen_buckets(self):
        where = f"hour < {TODAY} - interval '8 days' AND host LIKE '%2'"
        kept = self.query(f"SELECT * FROM hourly WHERE NOT ({where}) ORDER BY 1, 2")
        with self.assertRaisesRegex(Failure, "55000.*not frozen"):
            self.query("DELETE FROM hourly WHERE host = 'a2'")
        self.query(f"BEGIN; DELETE FROM hourly WHERE {where}; ROLLBACK")
        self.assertEqual(self.query(BUCKETS), self.buckets)
        done = self.run_program("psql", "-X", self.dsn, "-c", f"DELETE FROM hourly WHERE {where}")
        self.assertEqual(done.stdout, "DELETE 48\n")
        self.assertEqual(self.query(REFRESH + "SELECT * FROM hourly ORDER BY 1, 2"), kept)
        self.assertEqual(self.query(f"""
            DELETE FROM hourly WHERE hour < {TODAY} - interval '6 days';
            SELECT {TODAY} - min(day) FROM daily; DROP MATERIALIZED VIEW daily;
            SELECT drop_chunks('hourly', {TODAY} - interval '5 days');
            SELECT {TODAY} - min(hour) FROM hourly"""), "6 days\n5 days")

    def test_an_export_and_each_form_of_a_dump_keep_the_buckets(self):
        copies = [f"d{next(self.numbers)}", self.new_database()]
        self.cluster.run("export", self.database, f"{self.folder}/export")
        self.cluster.run("import", f"{self.folder}/export", "--database", copies[0])
        self.assertIn("views of \"cpu\" are left out", self.cluster.run(
            "export", f"{self.database}.cpu", f"{self.folder}/table").stderr)
        self.run_program("pg_dump", "-Fc", "-f", f"{self.folder}/dump", self.dsn)
        for options in (["-j3"], ["--clean", "--if-exists"]):
            self.run_program("pg_restore", "--exit-on-error", *options, "-d",
                             self.cluster.dsn(self.node, copies[1]), f"{self.folder}/dump")
        for options, more in (([], ["-1"]), (["--rows-per-insert=500"], []),
                              ([f"-t{name}" for name in ("cpu", "events", *VIEWS)], [])):
            script = self.run_program("pg_dump", *options, self.dsn).stdout
            copies.append(self.restore_script(script, *more))
        for copy in copies:
            with self.subTest(copies.index(copy)):
                self.expect_copy(copy)
                self.assertEqual(self.cluster.psql(DEFINITIONS, self.node, copy),
                                 self.query(DEFINITIONS))

    def test_a_stacked_view_outlives_the_buckets_of_its_source(self):
        days = self.query("SELECT * FROM daily ORDER BY 1, 2")
        self.query("ALTER MATERIALIZED VIEW hourly SET RETENTIONS 6d; CHECKPOINT")
        self.cluster.wait("the expiry", lambda: "t" == self.query(
            f"SELECT {TODAY} - min(hour) <= interval '7 days' FROM hourly"))
        self.buckets = self.query(REFRESH + BUCKETS)
        self.assertIn(days, self.buckets)
        self.expect_copy(self.restore_script(self.run_program("pg_dump", self.dsn).stdout))


class BeforeExpiry(WithViews):
    def test_a_row_that_a_view_cannot_compute_stops_no_export_and_no_dump(self):
        self.query("""CREATE TABLE t (ts timestamptz NOT NULL, v text) TAGS (k text NOT NULL)
                PRIMARY TAGS (k);
            CREATE MATERIALIZED VIEW m AS
                SELECT time_bucket('1 hour', ts), k, max(v::int) FROM t GROUP BY 1, 2;
            INSERT INTO t VALUES ('2020-01-01', 'n/a', 'faulty'), ('2020-02-01', '1', 'good')""")
        imported = f"d{next(self.numbers)}"
        export = self.cluster.run("export", self.database, f"{self.folder}/export")
        self.cluster.run("import", f"{self.folder}/export", "--database", imported)
        dump = self.run_program("pg_dump", "--verbose", self.dsn)
        for copy in imported, self.restore_script(dump.stdout):
            self.assertEqual(self.cluster.psql(
                "UPDATE t SET v = '2' WHERE v = 'n/a'; SELECT sum(max) FROM m", self.node, copy),
                "3")
        for done in dump, export:
            self.assertRegex(done.stderr, 'buckets of "m".*k=faulty')
        parquet = "export", "--format", "parquet", self.database
        self.assertIn('"m" gets no Parquet file',
                      self.cluster.run(*parquet, f"{self.folder}/without").stderr)
        self.query("INSERT INTO t VALUES ('2019-01-01', '1', 'faulty')")
        self.query("SELECT drop_chunks('t', timestamptz '2019-01-01 01:00')")
        with self.assertRaisesRegex(Failure, 'cannot write materialized view "m"'):
            self.cluster.run(*parquet, f"{self.folder}/frozen")

    def test_a_dump_keeps_the_buckets_whose_rows_have_expired_by_its_restore(self):
        self.query("ALTER TABLE cpu SET RETENTIONS 33d")
        script = self.run_program("pg_dump", self.dsn).stdout
        self.assertEqual(script.count("'33d'"), 1)
        copy = self.restore_script(script.replace("'33d'", "'3d'"))
        self.expect_copy(copy)
        expire(self.cluster, copy)
        self.expect_copy(copy)

    def test_a_view_that_keeps_less_than_its_table_is_restored_and_can_be_extended(self):
        self.query("ALTER TABLE cpu SET RETENTIONS 9y")
        self.expect_copy(self.restore_script(self.run_program("pg_dump", self.dsn).stdout))
        self.query("ALTER MATERIALIZED VIEW hourly SET RETENTIONS 6d; CHECKPOINT")
        self.cluster.wait("the expiry", lambda: "t" == self.query(
            f"SELECT {TODAY} - min(hour) <= interval '7 days' FROM hourly"))
        self.assertIn("RECOMPUTE FROZEN", self.run_program(
            "psql", "-X", self.dsn, "-c", "ALTER MATERIALIZED VIEW hourly SET RETENTIONS 0").stderr)
        self.query("REFRESH MATERIALIZED VIEW hourly RECOMPUTE FROZEN"
                   " FROM '-infinity' TO 'infinity'")
        self.expect_copy(self.database)

    def test_a_longer_retention_through_grpc_deletes_the_rest_of_a_bucket_or_warns(self):
        origin = self.query(f"SELECT {TODAY} - interval '9 days'")
        for view, width in (("ended", "6 days"), ("running", "60 days")):
            self.query(f"""CREATE MATERIALIZED VIEW {view} AS SELECT count(*) AS n,
                time_bucket('{width}', ts, 'Asia/Tokyo', timestamptz '{origin}') AS b
                FROM cpu GROUP BY 2""")
        self.query("""CREATE MATERIALIZED VIEW above AS SELECT sum(n) AS n FROM ended
                GROUP BY time_bucket('1 year', b, 'Asia/Tokyo');
            REFRESH MATERIALIZED VIEW ended; REFRESH MATERIALIZED VIEW running;
            REFRESH MATERIALIZED VIEW above; ALTER MATERIALIZED VIEW ended SET RETENTIONS 7d;
            ALTER MATERIALIZED VIEW running SET RETENTIONS 7d; CHECKPOINT""")
        self.cluster.wait("the expiry", lambda: "1|0" == self.query(
            "SELECT (SELECT count(*) FROM ended), count(*) FROM running"))
        whole = self.query("TABLE ended")
        copy = self.restore_script(self.run_program("pg_dump", self.dsn).stdout)
        both = "TABLE ended; TABLE above"
        self.assertEqual(self.cluster.psql(both, self.node, copy), self.query(both))
        alter = ("table", "alter", "--retention=0")
        self.assertNotIn("warning", self.cluster.run(*alter, f"{self.database}.ended").stderr)
        self.assertEqual(self.query("TABLE ended"), whole)
        self.assertEqual(self.query("SELECT sum(n) FROM above"),
                         self.query("SELECT count(*) FROM cpu"))
        self.assertIn('warning: the oldest bucket of "running" is incomplete',
                      self.cluster.run(*alter, f"{self.database}.running").stderr)

    def test_drop_chunks_keeps_the_buckets_of_dirty_and_stacked_views(self):
        self.query(REFRESH + "UPDATE cpu SET usage = 7 WHERE host = 'b'")
        self.buckets = self.query(BUCKETS)
        oldest = f"SELECT {TODAY} - min(ts) FROM cpu;"
        drop = f"SELECT drop_chunks('cpu', {TODAY} - interval '4 days' + interval '30 min');"
        self.assertEqual(self.query(f"BEGIN; {drop} {oldest} {BUCKETS} ROLLBACK; {oldest}"),
                         f"4 days\n{self.buckets}\n10 days")
        self.assertEqual(self.query("SELECT count(frozen_until) FROM pg_stat_materialized_views"),
                         "0")
        done = self.run_program("psql", "-XAtq", self.dsn, "-c", drop, "-c", oldest, "-c",
                                "SELECT count(*) FROM drop_chunks('events', 'infinity')")
        self.assertEqual(done.stdout, "4 days\n0\n")
        deletes = r"NOTICE: .* deletes the rows before .*\n"
        self.assertRegex(done.stderr,
                         rf'\A{deletes}NOTICE: .* expired times .* "hourly" .*\n{deletes}\Z')
        self.expect_copy(self.database)
        self.expect_copy(self.restore_script(self.run_program("pg_dump", self.dsn).stdout))

        days = self.query("SELECT * FROM daily ORDER BY 1, 2")
        self.query(f"SELECT drop_chunks('hourly', {TODAY} - interval '5 days 1 hour')")
        self.assertEqual(self.query(f"SELECT {TODAY} - min(hour) FROM hourly"), "6 days")
        self.assertEqual(self.query(REFRESH + "SELECT * FROM daily ORDER BY 1, 2"), days)

    def test_a_policy_is_dumped_and_exported_and_keeps_the_buckets_of_a_purge(self):
        self.query("SELECT add_continuous_aggregate_policy('hourly', interval '2 days', NULL,"
                   " interval '1 hour')")
        copies = [self.restore_script(self.run_program("pg_dump", self.dsn).stdout),
                  f"d{next(self.numbers)}"]
        self.cluster.run("export", self.database, f"{self.folder}/export")
        self.cluster.run("import", f"{self.folder}/export", "--database", copies[1])
        for copy in copies:
            self.cluster.psql(f"DELETE FROM cpu WHERE ts < {TODAY} - interval '4 days 30 min'",
                              self.node, copy)
            self.expect_copy(copy)
        self.assertIn("older than its start_offset", self.cluster.run(
            "delete", f"{self.database}.cpu", "--tags", "host=b").stderr)

    def test_drop_chunks_spares_a_bucket_that_has_not_ended(self):
        origin = self.query(f"SELECT {TODAY} - interval '30 days'")
        self.query(f"""CREATE MATERIALIZED VIEW ages AS SELECT count(*) FROM cpu
            GROUP BY time_bucket('400 days', ts, timestamptz '{origin}')""")
        rows = self.query("SELECT count(*) FROM cpu")
        self.query("SELECT drop_chunks('cpu', 'infinity')")
        self.assertEqual(self.query("SELECT count(*) FROM cpu"), rows)

    def test_the_change_stream_has_definitions_and_no_buckets(self):
        self.query("""ALTER SYSTEM SET wal_level = logical;
            SELECT pg_create_logical_replication_slot('views', 'json')""")
        self.addCleanup(self.query, "SELECT pg_drop_replication_slot('views')")
        self.query(f"""{REFRESH}
            CREATE MATERIALIZED VIEW more RETENTIONS 9d AS
                SELECT sum(n) FROM cpu GROUP BY time_bucket('1 day', ts);
            INSERT INTO hourly ("stored buckets") SELECT export_buckets('hourly');
            REFRESH MATERIALIZED VIEW more; DROP MATERIALIZED VIEW more""")
        changes = [change for change in map(json.loads, self.query(
            "SELECT data FROM pg_logical_slot_get_changes('views', NULL, NULL)").splitlines())
            if change.get("database") == self.database]
        self.assertEqual([change["kind"] for change in changes], ["create_view", "drop_view"])
        self.assertIn('"retention_ms": 777600000, "materialized": true', json.dumps(changes[0]))

    def test_queries_on_the_table_use_the_widest_view_that_fits(self):
        self.query(REFRESH)
        for items, ending, used in (
                ("avg(usage)", "GROUP BY time_bucket('2 days', ts), rack", ["daily"]),
                ("sum(usage), count(usage), count(*)", "GROUP BY date_trunc('hour', ts)",
                 ["hourly"]),
                ("avg(n)", "WHERE host = 'b'", ["daily"]),
                ("max(usage)", "GROUP BY time_bucket('1 day', ts)", []),
                ("avg(usage)", "GROUP BY time_bucket('90 minutes', ts)", []),
                ("avg(usage)", "WHERE n > 0 GROUP BY time_bucket('1 day', ts)", [])):
            plan = self.query(f"EXPLAIN ANALYZE SELECT {items} FROM cpu {ending}")
            self.assertEqual(re.findall(r"view: (\w+)  \(buckets: [1-9]", plan), used, plan)

    def test_the_statistics_the_metrics_and_psql_show_a_view(self):
        self.assertEqual(self.query(REFRESH + """CHECKPOINT;
            SELECT relname, source, bucket_width, retention, size_bytes > 0, dirty_buckets,
                frozen_until, fill_series_done FROM pg_stat_materialized_views
            WHERE relname LIKE '%ly' ORDER BY 1"""),
                         "daily|hourly|1 day||t|0||\nhourly|cpu|01:00:00|1825 days|t|0||")
        self.assertIn("|hourly|materialized view|", self.query(r"\dm+"))
        self.assertIn("retentions=1825d", self.run_program(
            "psql", "-X", self.dsn, "-c", r"\d+ hourly").stdout)
        page = web.get(self.cluster.https[self.node], "/metrics").check().text
        metrics = dict(re.findall(rf'tidemark_view_(\w+){{view="{self.database}.hourly"}} (.*)',
                                  page))
        self.assertGreater(int(metrics["size_bytes"]), 0)
        self.assertEqual((metrics["dirty_buckets"], float(metrics["expiry_delay_seconds"])),
                         ("0", 0))
        self.assertIn("lag_seconds", metrics)


class Restores(fixture.ClientTest):
    def restored(self, *arguments):
        node = SqlCluster(self.cluster.programs, 1, [SMALL_LOGS])
        self.addCleanup(shutil.rmtree, node.folder, ignore_errors=True)
        subprocess.run([f"{node.programs}/tidemarkd", "restore", arguments[0], node.data(0),
                        *arguments[1:], "--name=n1", SMALL_LOGS],
                       check=True, capture_output=True, timeout=WAIT_SECONDS)
        return self.enterContext(node)

    def test_a_backup_and_a_point_in_time_have_the_frozen_buckets(self):
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-views-"))
        archive, early, late = (os.path.join(folder, name) for name in ("archive", "early", "late"))
        node = self.enterContext(
            SqlCluster(self.cluster.programs, 1, [SMALL_LOGS, f"--archive-dir={archive}"]))
        node.psql("ALTER SYSTEM SET archive_mode = on;"
                  " ALTER SYSTEM SET checkpoint_completion_target = 0; CREATE TABLE first (n int)")
        node.run("--timeout=60s", "backup", early)
        buckets = node.psql(SCHEMA + BUCKETS)
        expire(node, "defaultdb")
        node.run("--timeout=60s", "backup", late)
        node.psql("SELECT pg_create_restore_point('frozen'); DROP MATERIALIZED VIEW hourly CASCADE")
        stored = f"SELECT last_archived_lsn >= '{node.psql('SELECT pg_switch_wal()')}'"
        node.wait("the archive", lambda: node.psql(f"{stored} FROM pg_stat_archiver") == "t")
        for arguments in ([late], [early, f"--archive={archive}", "--target-name=frozen"]):
            restored = self.restored(*arguments)
            self.assertEqual(restored.psql(OLD_ROWS), "0")
            self.assertEqual(restored.psql(BUCKETS), buckets)
            self.assertEqual(restored.psql(REFRESH + BUCKETS), buckets)


if __name__ == "__main__":
    fixture.main()
