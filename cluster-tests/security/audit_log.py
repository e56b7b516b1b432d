# SPDX-License-Identifier: Apache-2.0
"""What each protocol leaves in the audit log: audit_log.py PROGRAMS [unittest options]"""

import contextlib
import re
import subprocess
import unittest
from urllib.parse import quote

from harness import SqlCluster, messages, take_programs

PROGRAMS = take_programs()
SECRET = "xyzzy-secret"


class Audit(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        n = cls.nodes = cls.enterClassContext(
            SqlCluster(PROGRAMS, 3, ["--wal-segment-size=4MiB"], password=SECRET))
        cls.node = n.followers()[0]
        n.psql(f"""CREATE USER guest PASSWORD '{SECRET}'; CREATE DATABASE metrics;
                   CREATE TABLE t (v text); GRANT SELECT ON t TO guest;
                   CREATE TABLE m (time timestamptz, host text, v float8, PRIMARY KEY (host, time));
                   GRANT UPDATE ON m TO guest; TABLE t""", cls.node)

    def sql(self, user, text, database="defaultdb"):
        dsn = self.nodes.dsn(self.node, database).replace("admin:", f"{user}:")
        subprocess.run(["psql", "-X", dsn, "-c", text], capture_output=True, timeout=60)

    def http_sql(self, user, text):
        self.nodes.http_sql(text, self.node, (user, SECRET))

    def post(self, user, path, body=""):
        with contextlib.closing(self.nodes.http_post(path, body, self.node, (user, SECRET))) as c:
            c.getresponse().read()

    def influxql(self, user, text):
        self.post(user, f"/query?db=defaultdb&q={quote(text)}")

    def client(self, user, text):
        n = self.nodes
        subprocess.run([f"{PROGRAMS}/tidemark", f"--endpoints={n.clients[self.node]}",
                        f"--user={user}", n.client_flags[-1], *text.split()],
                       capture_output=True, stdin=subprocess.DEVNULL, timeout=60)

    def lines(self, send, *request):
        since = self.nodes.log_size(self.node)
        send(*request)
        text = "\n".join(self.nodes.log_lines(self.node, since, "audit .*address="))
        self.assertNotIn(SECRET, text)
        return text

    def check(self, send, request, action, users=("guest", "admin")):
        for user in users:
            with self.subTest(request=request, user=user):
                self.assertRegex(self.lines(send, user, request),
                                 rf'user="{user}" address="127.0.0.1:\d+" '
                                 f'allowed={"yes" if user == "admin" else "no"} .*({action})')

    def test_statements_are_logged_without_their_values(self):
        for send in (self.sql, self.http_sql):
            for text in (
                    "DELETE FROM t", f"UPDATE t SET v = '{SECRET}'", "TRUNCATE t",
                    "WITH d AS (DELETE FROM t RETURNING v) INSERT INTO t TABLE d",
                    "EXPLAIN ANALYZE DELETE FROM t", "CREATE TABLE u (n int)", "DROP TABLE u",
                    "RESTORE TABLE t", "CREATE ALERT a AS SELECT v FROM t", "ALTER ALERT a PAUSE",
                    "DROP ALERT a", f"CREATE USER other PASSWORD '{SECRET}'",
                    "GRANT ALL ON t TO other", "DROP USER other", "VACUUM",
                    f"ALTER SYSTEM SET archive_command = '{SECRET}'",
                    "SELECT drop_chunks('m', now())"):
                self.check(send, text, re.escape(text.partition("'")[0]))
        self.check(self.sql, "PREPARE p AS DELETE FROM t; EXECUTE p", "DELETE FROM t")
        self.check(self.sql, "SELECT pg_drop_replication_slot('s')", "pg_drop_replication_slot")

    def test_reads_and_inserts_are_logged_only_if_refused(self):
        for send, request, action in (
                (self.sql, "TABLE m", "TABLE m"), (self.sql, "INSERT INTO t TABLE t", "INSERT"),
                (self.client, "scan defaultdb.m", "Scan m"),
                (lambda user, path: self.post(user, path, "m,host=a v=1"), "/write?db=defaultdb",
                 "/write"),
                (lambda user, name: self.sql(user, "SELECT 1", name),
                 "defaultdb?options=-clog_min_duration_statement%3D1h", "permission denied")):
            self.check(send, request, action, ["guest"])
            self.assertEqual(self.lines(send, "admin", request), "")

    def test_grpc_calls_are_logged(self):
        self.nodes.write_lines("defaultdb", "g,host=a v=1 1", self.node)
        self.check(self.client, "delete defaultdb.g --tags host=a", "Delete g", ["admin"])
        self.check(self.client, "table drop defaultdb.g", "DropTable g")
        self.check(self.client, "user grant guest select defaultdb.t", "Grant")
        self.check(self.client, "settings set archive_timeout 7s", "SetSetting")
        self.assertTrue(any(self.nodes.log_lines(i, 0, 'audit.*archive_timeout.* value="7s"')
                            for i in range(3)))

    def test_the_statements_of_influxdb_and_prometheus_are_logged(self):
        self.nodes.write_lines("defaultdb", "i,host=a v=1 1", self.node)
        self.nodes.psql("GRANT SELECT ON i TO guest; TABLE i", self.node)
        messages.write(self.nodes.https[self.node], "metrics",
                       [messages.Series({"__name__": "up"}, [(1000, 1)])],
                       headers=self.nodes.login_headers()).check()
        self.check(self.post, "/prometheus/metrics/api/v1/admin/tsdb/delete_series?match[]=up",
                   "DELETE|delete_series")
        for text in ("DELETE FROM i", "DROP MEASUREMENT i", "CREATE DATABASE x",
                     "ALTER RETENTION POLICY autogen ON x DURATION 1d", "DROP DATABASE x"):
            self.check(self.influxql, text, text.split()[0])


if __name__ == "__main__":
    unittest.main()
