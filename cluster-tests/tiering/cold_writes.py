# SPDX-License-Identifier: Apache-2.0
"""Changes of cold rows and the SQL of tiering, on three nodes with a real S3 server:
cold_writes.py PROGRAMS [unittest options]

Each test has a database of its own, and talks to a follower. The nodes have no cache.
"""

import contextlib
import os
import subprocess
import sys
import unittest

import psycopg

from harness import SqlCluster, s3_server, take_programs, web

PROGRAMS = take_programs()
FLAGS = ["--wal-segment-size=4MiB", "--object-store=s3://cold/data", "--object-cache-size=0"]
ROWS = "SELECT to_timestamp(i), 'a', i, -i FROM generate_series(1, 9) i"
WARNING = "the only live copy of old rows, and a copy of a data directory is no longer a backup"
server = cluster = None


def setUpModule():
    global server, cluster
    server = unittest.enterModuleContext(s3_server.S3Server())
    s3_server.clear_environment(server.folder)
    os.environ.update(server.variables())
    server.start()
    server.request("PUT", "/cold")
    cluster = unittest.enterModuleContext(SqlCluster(PROGRAMS, 3, FLAGS))
    cluster.psql("SET CLUSTER SETTING ts.dedup.rule = 'merge';"
                 "SET CLUSTER SETTING ts.tier.cold_after = '1d'")


class ColdWrites(unittest.TestCase):
    count = 0

    def setUp(self):
        ColdWrites.count += 1
        self.database, self.node = f"d{self.count}", cluster.followers()[0]
        cluster.psql(f"CREATE DATABASE {self.database}", self.node)
        self.connection = self.enterContext(
            psycopg.connect(cluster.dsn(self.node, self.database), autocommit=True))
        self.sql = self.connection.execute
        self.sql("CREATE TABLE m (ts timestamptz, host text, a int8, b int8,"
                 " PRIMARY KEY (host, ts))")
        self.sql(f"INSERT INTO m {ROWS}")

    def value(self, query):
        return self.sql(query).fetchone()[0]

    def cool(self):
        self.assertGreater(self.value("SELECT tier_now()"), 0)

    def rows(self):
        return self.sql("SELECT a, b FROM m WHERE ts < '1971-01-01' ORDER BY ts").fetchall()

    def post(self, lines):
        path = f"/write?db={self.database}&precision=s"
        return web.post(cluster.https[self.node], path, lines).status

    def assert_fails(self, state, statement):
        with self.assertRaises(psycopg.Error, msg=statement) as caught:
            self.sql(statement)
        self.assertEqual(caught.exception.sqlstate, state, caught.exception)

    @contextlib.contextmanager
    def outage(self):
        server.stop()
        try:
            yield
        finally:
            server.start()

    def test_every_protocol_keeps_the_other_columns(self):
        self.cool()
        insert = "INSERT INTO m (ts, host, a) VALUES (to_timestamp({0}), 'a', {0}0)"
        self.assertEqual(self.sql(insert.format(1)).rowcount, 1)
        with self.connection.transaction():
            self.assertEqual(self.value("SELECT count(*) FROM m"), 9)
            self.sql(insert.format(2))
        with self.connection.cursor().copy("COPY m (ts, host, a) FROM STDIN") as copy:
            copy.write("1970-01-01 00:00:03+00\ta\t30\n")
        self.assertEqual(self.post("m,host=a a=40i 4"), 204)
        subprocess.run(cluster.command("import", f"--table={self.database}.m", "-"), check=True,
                       input=b"ts,host,a\n1970-01-01T00:00:05Z,a,50\n", capture_output=True)
        folder = os.path.join(cluster.data(self.node), "extern")
        os.makedirs(folder, exist_ok=True)
        with open(f"{folder}/late.csv", "w") as file:
            file.write("1970-01-01 00:00:06+00,a,60\n")
        self.sql("IMPORT INTO m (ts, host, a) CSV DATA ('nodelocal://1/late.csv')")
        self.sql("CHECKPOINT")
        self.assertEqual(self.rows(), [(i * 10 if i <= 6 else i, -i) for i in range(1, 10)])
        self.assertGreaterEqual(int(cluster.psql("SELECT recalled_writes FROM pg_stat_tier",
                                                 cluster.await_leader())), 6)

    def test_later_lines_of_a_large_request_win(self):
        self.sql("ALTER TABLE m ADD note text")
        self.cool()
        filler = "".join(f'm,host=a note="{i:0900}" {2 * 10**9 + i}\n' for i in range(1, 2500))
        now = f"m,host=a b={{}}i {2 * 10**9}\n"
        self.assertEqual(self.post(f"m,host=a a=0i 1\n{now.format(1)}{filler}{now.format(2)}"), 204)
        self.assertEqual(self.value(f"SELECT b FROM m WHERE ts = to_timestamp({2 * 10**9})"), 2)
        self.sql("DROP TABLE m")  # its rows of the future would keep other parts local
        self.sql("VACUUM FULL")

    def test_an_outage_fails_only_what_needs_cold_rows(self):
        self.sql("CREATE TABLE hosts (name text PRIMARY KEY); INSERT INTO hosts VALUES ('a')")
        self.sql("CREATE TABLE h (ts timestamptz NOT NULL, host text REFERENCES hosts, a int8,"
                 " b int8, UNIQUE (host, ts))")
        self.sql("SELECT create_hypertable('h', 'ts')")
        self.sql(f"INSERT INTO h {ROWS}")
        self.sql("CREATE TABLE gone (ts timestamptz PRIMARY KEY, a int8);"
                 "INSERT INTO gone VALUES (to_timestamp(1), 1)")
        self.cool()
        late = ["INSERT INTO m VALUES (now(), 'a', 0, 0), (to_timestamp(1), 'a', 0, NULL)",
                "UPDATE m SET a = 0 WHERE b = -2",
                "INSERT INTO h VALUES (to_timestamp(1), 'a', 0, 0)", "DELETE FROM hosts"]
        with self.outage():
            for statement in late:
                self.assert_fails("57P03", statement)
            self.assertEqual(self.post("m,host=a a=0i 3"), 503)
            self.assertEqual(self.value("SELECT count(*) FROM m WHERE ts > '2000-01-01'"), 0)
            requests = self.value("SELECT failed_requests FROM pg_stat_tier")
            for table in ("m", "h"):
                self.sql(f"INSERT INTO {table} SELECT now() + i * interval '1 s', 'a', i, i"
                         " FROM generate_series(1, 50) i")
            self.sql("SELECT drop_chunks('h', older_than => to_timestamp(1))")
            self.sql("TRUNCATE gone")
            self.sql("INSERT INTO gone VALUES (to_timestamp(1), NULL)")
            self.sql("CHECKPOINT")
            self.assertEqual(self.value("SELECT failed_requests FROM pg_stat_tier"), requests)
        self.sql(late[0])
        self.sql(late[1])
        self.assert_fails("23505", late[2])
        self.assert_fails("23503", late[3])
        self.assertEqual(self.rows()[:3], [(0, -1), (0, -2), (3, -3)])
        self.assertIsNone(self.value("SELECT a FROM gone"))
        self.sql("DROP TABLE m, h")  # their current rows would keep other parts local
        self.sql("VACUUM FULL")

    def test_an_outage_keeps_the_current_lines_if_a_repeat_adds_no_rows(self):
        self.sql("CREATE TABLE h (ts timestamptz NOT NULL, a int8) WITH (tsdb.hypertable)")
        self.assertEqual(self.post("other v=0i 1"), 204)
        self.cool()
        now = int(self.value("SELECT extract(epoch FROM now())"))
        late = "m,host=a a=0i 3\n"
        mixed = f"m,host=a a=1i {now}\n{late}other v=1i {now}\nfresh v=1i {now}\n"
        mixed += f"h a=1i {now}\n"  # a repeat would add its row again, so it waits

        def count_current():
            return [self.value(f"SELECT count(*) FROM {table} WHERE {time} > '2000-01-01'")
                    for table, time in (("m", "ts"), ("other", "time"), ("h", "ts"))]

        with self.outage():
            for first in ("other v=1i", f'other v="refused" {now}', "m,host=a a=1i"):
                self.assertEqual(self.post(f"{first}\nm,host=a a=1i {now}\n{late}"), 503)
                self.assertEqual(count_current(), [0, 0, 0], first)
            for _ in range(2):
                self.assertEqual(self.post(mixed), 503)
                self.assertEqual(count_current(), [1, 1, 0])
                self.assertEqual(self.value("SELECT count(*) FROM fresh"), 1)
        self.assertEqual(self.rows()[2], (3, -3))
        self.assertEqual(self.post(mixed), 204)
        self.assertEqual(self.rows()[2], (0, -3))
        self.assertEqual(count_current(), [1, 1, 1])
        self.sql("DROP TABLE m, other, fresh, h")  # their current rows would keep other parts local
        self.sql("VACUUM FULL")

    def test_the_newest_row_needs_no_store_beside_a_series_with_only_cold_rows(self):
        self.sql("INSERT INTO m VALUES (to_timestamp(20), 'retired', 20, 0)")
        self.cool()
        newest = "SELECT a FROM m {} ORDER BY ts DESC LIMIT 1"
        self.assertEqual(self.value(newest.format("")), 20)
        self.sql("INSERT INTO m VALUES (to_timestamp(30), 'a', 30, 0)")
        self.assertEqual(self.value(newest.format("WHERE a < 20")), 9)
        self.assertEqual(self.value("SELECT a FROM m ORDER BY host DESC, ts DESC LIMIT 1"), 20)
        self.assertEqual(self.sql("SELECT max(host), last(a, ts) FROM m").fetchone(),
                         ("retired", 30))
        self.node = cluster.followers()[1]  # it has nothing in its caches
        with self.outage():
            for query in (newest.format(""), newest.format("WHERE host <> 'b'"),
                          "SELECT extract(epoch FROM max(ts))::int FROM m",
                          "SELECT last(a, ts) FROM m"):
                self.assertEqual(cluster.psql(query, self.node, self.database), "30")

    def test_old_rows_that_a_current_one_keeps_local_are_reported(self):
        notices = []
        self.connection.add_notice_handler(lambda n: notices.append(n.message_primary))
        self.sql("INSERT INTO m VALUES (now(), 'a', 0, 0)")
        self.sql("SELECT tier_now()")
        self.assertRegex(" ".join(notices), "also have newer rows: 1; they move within 24 h")
        cluster.wait("the report", lambda: self.value("SELECT held_parts FROM pg_stat_tier") == 1)
        self.assertEqual(self.value("SELECT held_detail FROM pg_stat_tier")[:20], notices[0][:20])
        self.sql("DROP TABLE m")  # its current row would keep other parts local
        self.sql("VACUUM FULL")

    def test_a_view_over_cold_rows_follows_their_changes(self):
        self.cool()
        self.sql("CREATE MATERIALIZED VIEW v AS SELECT time_bucket('1 hour', ts) AS hour,"
                 " sum(a) AS a, sum(b) AS b FROM m GROUP BY 1")
        for change, sums in ((None, (45, -45)),
                             ("INSERT INTO m VALUES (to_timestamp(1), 'a', 11, NULL)", (55, -45)),
                             ("DELETE FROM m WHERE a = 9", (46, -36))):
            if change:
                self.sql(change)
            self.sql("REFRESH MATERIALIZED VIEW v")
            self.assertEqual(self.sql("SELECT a, b FROM v").fetchall(), [sums])
            self.sql("SELECT tier_now()")

    def test_only_vacuum_cold_rewrites_cold_parts_and_sizes_count_them(self):
        self.sql("CHECKPOINT")
        written = max(n["checkpoint_index"] for n in cluster.nodes().values())
        cluster.wait("the follower's part",
                     lambda: cluster.nodes()[f"n{self.node + 1}"]["checkpoint_index"] >= written)
        size = self.value("SELECT hypertable_size('m')")
        self.cool()
        self.assertEqual(self.value("SELECT hypertable_size('m')"), size)
        self.sql("DELETE FROM m WHERE a > 3")
        for statement, stored in (("VACUUM m", 9), ("VACUUM (COLD) m", 3)):
            self.sql(statement)
            self.assertEqual(self.value("SELECT approximate_row_count('m')"), stored)
        self.assertEqual(self.rows(), [(1, -1), (2, -2), (3, -3)])

    def test_a_cold_vacuum_in_an_outage_blocks_no_other_vacuum(self):
        self.cool()
        self.sql("DELETE FROM m WHERE a > 3")
        self.sql("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1), (2)")
        self.sql("CHECKPOINT")
        self.sql("DELETE FROM t WHERE id = 1")
        cold = self.enterContext(
            psycopg.connect(cluster.dsn(self.node, self.database), autocommit=True)).pgconn
        with self.outage():
            cold.send_query(b"VACUUM (COLD) m")
            cluster.wait("the thaw", lambda: self.value("SELECT thaw_due_parts FROM pg_stat_tier"))
            self.sql("SET statement_timeout = '60s'")
            self.sql("VACUUM t")
            self.assertEqual(self.value("SELECT approximate_row_count('t')"), 1)
            cold.consume_input()
            self.assertTrue(cold.is_busy())
        self.assertEqual(cold.get_result().status, psycopg.pq.ExecStatus.COMMAND_OK)
        self.assertIsNone(cold.get_result())
        self.assertEqual(self.value("SELECT approximate_row_count('m')"), 3)

    def test_turning_it_on_warns_and_mistakes_are_refused(self):
        notices = []
        self.connection.add_notice_handler(
            lambda n: notices.append((n.severity, WARNING in n.message_primary)))
        self.sql("ALTER SYSTEM SET ts.tier.cold_after = '2d'")
        self.assertEqual(notices, [("WARNING", True)])
        self.assertIn(WARNING, cluster.run("settings", "set", "ts.tier.cold_after", "1d").stderr)
        self.assert_fails("22023", "ALTER SYSTEM SET ts.tier.cold_after = 30")
        self.assert_fails("25001", "SELECT tier_now() FROM m")
        self.assert_fails("22023", "SELECT tier_dismiss_claim('12')")
        self.assert_fails("42704", "SELECT tier_dismiss_claim('0123456789abcdef')")
        self.assertEqual(self.sql("SELECT store, foreign_claims FROM pg_stat_tier").fetchall(),
                         [("s3://cold/data", [])])


if __name__ == "__main__":
    if reason := s3_server.missing():
        print(f"skipped: {reason}")
        sys.exit(0)
    unittest.main()
