# SPDX-License-Identifier: Apache-2.0
"""Real Telegraf against one node: its rows' history, and the settings that the manual gives.

test_telegraf.py PROGRAMS
"""

import random
import time
import unittest

from agents import MISSING, TELEGRAF, Telegraf, output
from harness import Failure, SqlCluster, take_programs

PROGRAMS = take_programs()
DAY_S = 86400
FIELDS = ("used", "total", "change", "used_percent")


@unittest.skipUnless(TELEGRAF, MISSING)
class Case(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(SqlCluster(PROGRAMS))
        self.node.psql("CREATE DATABASE d")

    def sql(self, text):
        return self.node.psql(text, database="d")

    def output(self, name):
        return output(name, database="d", url=self.node.url(),
                      sql=f"host=127.0.0.1 port={self.node.sql_ports[0]} user=root")

    def start(self, outputs):
        return self.enterContext(Telegraf()).start(outputs)

    def await_answer(self, query, wanted):
        def has_it():
            try:
                return self.sql(query) == wanted
            except Failure as failure:
                if "42P01" not in str(failure):
                    raise
                return False

        self.node.wait(f"{wanted} from {query}", has_it)


class History(Case):
    def check_ten_days(self, name, series):
        agent, r = self.start(self.output(name)), random.Random(1)
        today = int(time.time()) // DAY_S * DAY_S
        times = range(today - 10 * DAY_S, today, 1200)
        for at in times:
            for host in "abc":
                sparse = f",change={r.randrange(-99, 99)}i" * (r.random() < 0.7)
                agent.send(f"mem,host={host} used={r.randrange(2**36)}u,total={r.randrange(2**53)}u"
                           f",used_percent={r.randrange(6400) / 64}{sparse} {at * 10**9}")
        self.await_answer("SELECT count(*) FROM mem", str(3 * len(times)))
        self.sql("CREATE TABLE copied AS SELECT * FROM mem;"
                 "ALTER TABLE mem KEEP ROWS FOR 2d, 1h FOR 5y;"
                 'REFRESH MATERIALIZED VIEW "mem@1h";'
                 "ALTER TABLE mem SET (retention_start = '2020-01-01Z')")
        self.await_answer("CHECKPOINT; SELECT time > now() - interval '4d' FROM mem"
                          " ORDER BY time LIMIT 1", "t")
        for f in FIELDS:
            with self.subTest(field=f):
                query = (f"SELECT time_bucket('1 day', time), {series}, avg({f}), min({f}),"
                         f" max({f}), count({f}), count(*) FROM {{}} GROUP BY 1, 2 ORDER BY 1, 2")
                wanted = self.sql(query.format("copied")).splitlines()
                self.assertEqual(len(wanted), 30)
                self.assertEqual(self.sql(query.format("mem")).splitlines(), wanted)

    def test_ten_days_through_influxdb_outlast_their_rows(self):
        self.check_ten_days("influxdb", "host")

    def test_ten_days_through_postgresql_outlast_their_rows(self):
        self.check_ten_days("postgresql", "tag_id")


class Settings(Case):
    def test_a_refused_sample_does_not_stall_remote_write(self):
        self.sql("ALTER DATABASE d KEEP ROWS FOR 1d")
        agent = self.start(self.output("remote_write"))
        agent.send(f"m,host=old v=1 {time.time_ns() - 9 * DAY_S * 10**9}")
        self.node.wait("the refusal", agent.errors)
        agent.send("m,host=new v=2")
        self.await_answer("SELECT value FROM promql('m_v')", "2")
        self.assertEqual(len(agent.errors()), 1)

    def test_a_tag_outside_the_key_is_refused_until_it_is_primary(self):
        self.sql("CREATE TABLE m (time timestamptz PRIMARY KEY, host text, v float8)"
                 " WITH (joins_rows)")
        agent = self.start(self.output("postgresql").replace("keys = true", "keys = false"))
        agent.send("m,host=a v=1 1000000000")
        self.await_answer("SELECT host FROM m", "a")
        agent.send("m,host=b v=2 1000000000")
        self.node.wait("the write", lambda: agent.errors() or self.sql("SELECT v FROM m") == "2")
        self.assertIn("would replace each other", str(agent.errors()))
        self.sql("BEGIN; ALTER TABLE m RENAME host TO old_host;"
                 "ALTER TABLE m ADD PRIMARY TAG host text; COMMIT")
        self.sql("UPDATE m SET host = old_host WHERE old_host IS NOT NULL")
        agent.send("m,host=b v=2 1000000000")
        self.await_answer("SELECT host, v FROM m ORDER BY v", "a|1\nb|2")

    def test_a_view_with_a_suffix_replaces_a_second_schema(self):
        with self.assertRaisesRegex(Failure, r"(?s)0A000.*schema public.*suffix"):
            self.sql("CREATE SCHEMA telegraf")
        view = ('CREATE VIEW {{ .table.WithSuffix "_view" }} AS'
                " SELECT * FROM {{ .table }} JOIN {{ .tagTable }} USING (tag_id)")
        agent = self.start(self.output("postgresql").replace("  ]", f"'''{view}''']"))
        agent.send("m,host=a v=2")
        self.await_answer("SELECT host, v FROM m_view", "a|2")


if __name__ == "__main__":
    unittest.main(verbosity=2)
