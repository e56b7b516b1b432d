# SPDX-License-Identifier: Apache-2.0
"""New features beside nodes of release 0.3.0: upgrade_features.py PROGRAMS [unittest options]

A feature that needs cluster version 4 says so, and works after the finalization. Any other feature
works at once, and the old nodes apply and read what it writes. upgrade_0_3.py has the policies.
"""

import json
import signal
import unittest
from urllib.parse import urlencode

from harness import Failure, messages, take_programs
from harness.upgrade_cluster import UpgradeCluster, released

NEW = take_programs()
OLD = released("0.3.0")
SCHEMA = """
CREATE USER ann PASSWORD 'a long passphrase';
CREATE TABLE sites (id int PRIMARY KEY, name text);
CREATE TABLE ranges (ts timestamptz, k int, low int, high int, PRIMARY KEY (ts, k));
CREATE TABLE tagged (ts timestamptz NOT NULL, v int) TAGS (id int NOT NULL, site text)
    PRIMARY TAGS (id);
CREATE TABLE aging (ts timestamptz NOT NULL) WITH (tsdb.hypertable);
SELECT add_retention_policy('aging', interval '7 days');
CREATE TABLE meter (ts timestamptz NOT NULL, kwh int) WITH (tsdb.hypertable);
INSERT INTO meter VALUES ('2020-01-01Z', 1);
CREATE MATERIALIZED VIEW daily AS
    SELECT time_bucket('1 day', ts) AS day, sum(kwh) AS kwh FROM meter GROUP BY 1;
CREATE TABLE past AS SELECT timestamptz '2019-01-01Z' AS day, 5::bigint AS kwh;
"""
REFUSED_STATEMENTS = [
    "VACUUM (ERASE) sites",
    "SELECT alter_job(job_id, scheduled => false) FROM timescaledb_information.jobs "
    "WHERE hypertable_name = 'aging'",
    "CREATE MATERIALIZED VIEW later WITH (retentions = '1y', retention_start = '2200-01-01') AS "
    "SELECT time_bucket('1 day', ts), count(*) FROM meter GROUP BY 1",
    "GRANT BACKUP TO ann",
    "ALTER DATABASE defaultdb SET work_mem = '8MB'",
    "ALTER DATABASE defaultdb RESET work_mem",
    "ALTER SYSTEM SET statement_timeout = '1h'",
    "ALTER USER ann SET statement_timeout = '1h'",
    "ALTER USER ann SET max_statement_time = '1h'",
    "ALTER USER ann SET max_user_memory = '256MB'",
    "ALTER USER ann SET max_running_statements = 4",
    "ALTER USER ann CONNECTION LIMIT 5",
    "ALTER USER ann VALID UNTIL '2200-01-01'",
    "CREATE TOKEN wall FOR ann VALID UNTIL '2200-01-01'",
    "ALTER USER ann NOLOGIN",
    "CREATE UNIQUE INDEX ON sites (name) WHERE id > 0",
    "CREATE TABLE sketches (s uddsketch)",
    "CREATE TABLE sketched AS SELECT percentile_agg(1)",
    "CREATE VIEW sketch AS SELECT percentile_agg(kwh) FROM meter",
    "ALTER TABLE ranges ADD CHECK (low <= high)",
    "CREATE TABLE numbered (ts timestamptz PRIMARY KEY, n serial TAG)",
    "CREATE TABLE counted (t bigint) WITH (tsdb.hypertable, tsdb.partition_column = t)",
    "CREATE TABLE dated (t date) WITH (tsdb.hypertable, tsdb.partition_column = t)",
    "REFRESH MATERIALIZED VIEW daily LOAD FROZEN FROM past",
    "ALTER TABLE meter ADD phase int DEFAULT 1",
    "CREATE MATERIALIZED VIEW medians AS "
    "SELECT time_bucket('1 day', ts), percentile_agg(kwh) FROM meter GROUP BY 1",
    "CREATE MATERIALIZED VIEW averages AS "
    "SELECT time_bucket('7 days', day), avg(kwh) FROM daily GROUP BY 1",
]
REFUSED_SETTINGS = [
    "ALTER SYSTEM SET ts.future_rows.after = '2d'",
    "SET CLUSTER SETTING ts.future_rows.refuse = true",
]
GRANT_BACKUP = ["user", "grant", "ann", "backup"]
SET_FUTURE = ["settings", "set", "ts.future_rows.after", "3d"]
UNMARK_TAG = "COMMENT ON COLUMN tagged.site IS NULL"
ACTIVITY = "SELECT count(*) FROM pg_stat_cluster_activity"
# Release 0.3.0 refuses the changes, but must apply them.
NEW_SQL = """
CREATE TABLE keyed (ts timestamptz(0), k int, v int, PRIMARY KEY (ts, k));
CREATE MATERIALIZED VIEW sums AS SELECT time_bucket('1 day', ts), sum(v) FROM keyed GROUP BY 1;
CREATE TEMPORARY TABLE staged AS SELECT generate_series(1, 3) AS k;
INSERT INTO keyed SELECT to_timestamp(k), k, k FROM staged;
UPDATE keyed SET k = keyed.k + 10, ts = ts + '1 day' FROM staged s WHERE keyed.k = s.k + 2;
SELECT k INTO moved FROM staged WHERE false;
WITH gone AS (DELETE FROM keyed WHERE k = 1 RETURNING k) INSERT INTO moved TABLE gone;
ALTER TABLE keyed RENAME v TO w;
CREATE TABLE checked (time timestamptz NOT NULL, n numeric CHECK (n > 0), unit text DEFAULT 'm')
    WITH (tsdb.hypertable);
"""
STORED = {
    "SELECT labels->>'zone', value FROM metrics WHERE __name__ = 'up' ORDER BY time": "a|1\na|2",
    "SELECT job, value FROM samples WHERE __name__ = 'load'": "shop|0.5",
    "SELECT DISTINCT help FROM metadata WHERE name = 'up'": "Up.",
    "SELECT device, temp, wifi_rssi FROM air ORDER BY ts": "hall|20|\nhall|22|-60",
    "SELECT to_regclass('dropped') IS NULL": "t",
    "SELECT k, w FROM keyed ORDER BY k": "2|2\n13|3",
    "SELECT sum FROM sums ORDER BY time_bucket": "2\n3",
    "SELECT k FROM moved": "1",
    "SELECT n, unit FROM checked": "1.5|m",
}


class Features(unittest.TestCase):
    """Node 0 runs the new programs, and gets all requests."""

    def start(self, password=None):
        self.cluster = self.enterContext(UpgradeCluster(OLD, NEW, password=password))
        self.cluster.psql("ALTER SYSTEM SET checkpoint_completion_target = 0")
        return self.cluster

    def post(self, path, body, content_type):
        response = messages.post(self.cluster.https[0], path, body, {"Content-Type": content_type})
        self.assertIn(response.status, (200, 204), response.body)
        return response.body

    def ask(self, path, **form):
        body = self.post(path, urlencode(form).encode(), "application/x-www-form-urlencoded")
        self.assertNotIn(b'"error"', body)
        return json.loads(body)

    def write_histogram(self):
        c = self.cluster
        series = messages.Series({"__name__": "wait"}, (), [messages.histogram(5, [1, 2], 4.5)])
        return messages.write(c.https[0], "defaultdb", [series], headers=c.login_headers())

    def check_refusals(self):
        c = self.cluster
        for statement in REFUSED_STATEMENTS:
            with self.subTest(statement), self.assertRaisesRegex(Failure, "cluster version 4"):
                c.psql(statement)
        self.assertRegex(c.messages(UNMARK_TAG), "WARNING.*cluster version 4")
        response = self.write_histogram()
        self.assertEqual(response.status, 400)
        self.assertIn(b"cluster version 4", response.body)
        self.assertRaisesRegex(Failure, "cluster version 4", c.run, *GRANT_BACKUP)
        # The client sends this to the leader, which may not know the method.
        self.assertRaisesRegex(Failure, "(cluster version 4|older release).*upgrade finalize",
                               c.run, "node", "promote", "n3", "--read-replica")
        c.check_agreement()

    def check_settings_are_refused(self):
        for statement in REFUSED_SETTINGS:
            self.assertRaisesRegex(Failure, "cluster version 4", self.cluster.psql, statement)
        self.assertRaisesRegex(Failure, "cluster version 4", self.cluster.run, *SET_FUTURE)

    def test_a_setting_of_version_4_says_so_under_an_old_leader(self):
        c = self.start()
        c.restart(0, NEW)
        c.lead(1)
        self.check_settings_are_refused()

    def test_each_feature_of_version_4_says_so_until_the_finalization(self):
        c = self.start("the admin's passphrase")
        c.psql(SCHEMA)
        c.restart(0, NEW)
        for leader in (1, 0):
            c.lead(leader)
            with self.subTest(leader=leader):
                self.check_refusals()
        self.check_settings_are_refused()
        self.assertRegex(c.messages(ACTIVITY), "WARNING.*n2, because it runs a release before")

        for node in (1, 2):
            c.restart(node, NEW)
        self.assertEqual(c.messages(ACTIVITY), "")
        c.finalize()
        c.psql(";\n".join(REFUSED_STATEMENTS + REFUSED_SETTINGS))
        for command in (GRANT_BACKUP, SET_FUTURE):
            c.run(*command)
        self.assertEqual(c.messages(UNMARK_TAG), "")
        self.assertEqual(self.write_histogram().status, 204)
        self.assertEqual(c.psql("SELECT kwh FROM daily ORDER BY day"), "5\n1")
        c.check_agreement()

    def write_metrics(self, database):
        for version in (1, 2):
            series = messages.Series({"__name__": "up", "zone": "a"}, [(1000 * version, version)],
                                     description=(2, "Up."))
            response = messages.write(self.cluster.https[0], database, [series], version)
            self.assertEqual(response.status, 204, response.body)
        point = messages.fixed(3, 10**9) + messages.field(4, 0.5)
        gauge = messages.otlp_metric("load", "", 5, [point])
        self.post(f"/prometheus/{database}/api/v1/otlp/v1/metrics",
                  messages.otlp_request({"service.name": "shop"}, [gauge]),
                  "application/x-protobuf")

    def write(self, database):
        c = self.cluster
        self.write_metrics(database)
        for record in ({"ts": 1, "device": "hall", "temp": 99},
                       {"ts": 2, "device": "hall", "temp": 20},
                       {"ts": 3, "device": "hall", "temp": 22, "wifi": {"rssi": -60}},
                       {"ts": 4, "device": "shed", "temp": 99}):
            self.post(f"/api/v1/json?db={database}&table=air&tags=device&time=ts&precision=s",
                      json.dumps(record).encode(), "application/json")
        c.psql(NEW_SQL, database=database)
        c.write_lines(database, "checked n=1.5 1\ndropped n=1 1")
        self.ask("/query", db=database, q="DELETE FROM air WHERE time < 2s; "
                 "DROP SERIES FROM air WHERE device = 'shed'; DROP MEASUREMENT dropped")

    def check_stored(self, database):
        c = self.cluster
        c.psql("CHECKPOINT")
        for node in range(c.count):
            self.assertEqual(c.psql(";".join(STORED), node, database), "\n".join(STORED.values()))
        c.check_agreement()

    def check_queries(self, database):
        influx = self.ask("/query", db=database, epoch="s", q="SELECT mean(temp) FROM air")
        self.assertEqual(influx["results"][0]["series"][0]["values"], [[0, 21]])
        prom = self.ask(f"/prometheus/{database}/api/v1/query", time=2,
                        query='sum_over_time(up{zone="a"}[1m])')
        self.assertEqual(prom["data"]["result"], [{"metric": {"zone": "a"}, "value": [2, "3"]}])

    def test_the_other_features_work_in_a_mixed_cluster(self):
        c = self.start()
        c.restart(0, NEW)
        leaders = {"old_leader": 1, "new_leader": 0}
        for database, leader in leaders.items():
            c.lead(leader)
            self.write(database)
            self.check_stored(database)
            self.check_queries(database)

        c.restart(0, OLD, signal.SIGKILL)
        for database in leaders:
            self.check_stored(database)

        for node in range(c.count):
            c.restart(node, NEW)
        c.finalize()
        for database in leaders:
            self.write_metrics(database)  # the same samples, now in the newer format
            self.check_stored(database)
            self.check_queries(database)


if __name__ == "__main__":
    unittest.main()
