# SPDX-License-Identifier: Apache-2.0
"""SELECT INTO and continuous queries on real nodes.

continuous_queries.py PROGRAMS Statements  rows, rights, failures, exports and a failover
continuous_queries.py PROGRAMS Comparison  chained queries, copied from a running InfluxDB
continuous_queries.py PROGRAMS Expiry      rows that expire before their bucket ends
"""

import base64
import pathlib
import signal
import time
import unittest

import influxd
from harness import SqlCluster, take_programs, web

PROGRAMS = take_programs()
HOUR = 3600
ANN = {"Authorization": "Basic " + base64.b64encode(b"ann:ann").decode()}


def create(name, source, target, resample="", width="1s"):
    return (f"CREATE CONTINUOUS QUERY {name} ON d {resample} BEGIN SELECT sum(v) AS v "
            f"INTO {target} FROM {source} GROUP BY time({width}), * END")


class Case(unittest.TestCase):
    maxDiff = None

    def start(self, count=1):
        self.nodes = SqlCluster(PROGRAMS, count)
        self.nodes.flags.append("--test-alert-speed=100")
        self.enterContext(self.nodes)
        self.node = self.nodes.followers()[0] if count > 1 else 0
        self.ask("CREATE DATABASE d")

    def post(self, path, body="", headers=None, **parameters):
        return web.request(self.nodes.https[self.node], "POST", path, body.encode(),
                           headers or self.nodes.login_headers(), {"db": "d", **parameters})

    def write(self, lines):
        self.post("/write", "\n".join(lines), precision="s").check()

    def text(self, statement, headers=None):
        return self.post("/query", headers=headers, q=statement).text

    def ask(self, statement, headers=None, epoch="s"):
        results = self.post("/query", "", headers, q=statement, epoch=epoch).check().json()
        self.assertNotIn("error", results["results"][-1], results)
        return results["results"][-1].get("series", [])

    def values(self, statement):
        return [row for series in self.ask(statement) for row in series["values"]]

    def sql(self, text, database="d"):
        status, body = self.nodes.http_sql(text, self.node, database=database)
        self.assertEqual(status, 200, body)
        return [dict(zip(body["columns"], row)) for row in body["rows"]]

    def wait(self, what, condition):
        return self.nodes.wait(what, condition)

    def await_trouble(self, part):
        self.wait(part, lambda: part in self.text("SHOW CONTINUOUS QUERIES"))

    def write_seconds(self):
        now = int(time.time())
        self.write(f"m v=1 {second}" for second in range(now - 60, now + HOUR))

    def await_now(self, name):
        """Waits for the result of the last second, and checks that no earlier one is missing."""
        now = int(time.time())
        self.wait(name, lambda: self.values(f"SELECT v FROM {name} WHERE time >= {now - 1}s"))
        rows = self.values(f"SELECT v FROM {name}")
        self.assertEqual(rows, [[rows[0][0] + i, 1] for i in range(len(rows))])


class Statements(Case):
    def test_select_into_keeps_values_and_reports_losses(self):
        self.start()
        self.write([r'm,a\ b=x\,\=\ y,q="z f=1e300,i=-5i,u=18446744073709551615u,b=t 1',
                    'm,q=a\\\\ b\\\\,c\td s="a\\"\\\\\nb",x\\\\\\ \\"y=0.1 1'])
        self.assertEqual(self.values("SELECT * INTO n FROM m GROUP BY *"), [[0, 2]])
        self.assertEqual(self.ask("SELECT * FROM n GROUP BY *"),
                         [s | {"name": "n"} for s in self.ask("SELECT * FROM m GROUP BY *")])
        self.assertIn("GROUP BY * keeps", self.text("SELECT * INTO flat FROM m"))
        self.assertIn("browser", self.text("SELECT * INTO n FROM m", {"Referer": "x"}))

        self.write(f'big,k={i % 7} v={i},s="{"x" * 500}" {i}' for i in range(5000))
        self.assertEqual(self.values("SELECT * INTO copy FROM big GROUP BY *"), [[0, 5000]])
        self.assertEqual(self.values("SELECT count(s) FROM copy"), [[0, 5000]])
        self.sql("CREATE TABLE checked (time timestamptz, k text, v numeric CHECK (v < 3))")
        self.assertRegex(self.text("SELECT v INTO checked FROM big WHERE v < 5 GROUP BY k"),
                         "at least 3 rows were written.*partial write.*dropped=2")
        self.sql("ALTER DATABASE d POLICY week; ALTER TABLE copy SET RETENTIONS = 7d")
        self.assertIn("former name", self.text("SELECT v INTO autogen.big FROM big"))
        self.assertIn("retention", self.text("SELECT v INTO copy FROM big LIMIT 1"))

    def test_queries_are_listed_exported_and_dropped(self):
        self.start()
        self.sql("CREATE ALERT a AS SELECT 1 AS value WHERE false")
        self.ask(";".join([create('"z\'s"', "m", "x"), *[create("a", "x", "d..y")] * 2]))
        self.assertIn("already exists", self.text(create("a", "x", "z")))
        self.assertIn("separate_policies", self.text(create("b", "x", "year.x")))
        self.sql("DROP ALERT a")
        listed = self.values("SHOW CONTINUOUS QUERIES")
        self.assertEqual([name for name, _ in listed], ["z's", "a"])
        self.nodes.run("export", "d", f"{self.nodes.folder}/export")
        self.assertEqual(self.ask("DROP DATABASE d; CREATE DATABASE d; SHOW CONTINUOUS QUERIES"),
                         [])
        self.ask(";".join(text for _, text in listed) + "; DROP CONTINUOUS QUERY a ON d" * 2)
        self.assertEqual(self.values("SHOW CONTINUOUS QUERIES"), listed[:1])
        self.nodes.run("import", f"{self.nodes.folder}/export", "--database=copy")
        self.assertEqual([(r["name"], r["state"] == "paused")
                          for r in self.sql("SHOW RULES", "copy")], [("z's", False), ("a", True)])

    def test_a_chain_catches_up_when_its_author_has_rights_again(self):
        self.start()
        self.write_seconds()
        self.sql("CREATE USER admin PASSWORD 'secret'")
        self.nodes.password = "secret"
        self.sql("CREATE DATABASE other; CREATE USER ann PASSWORD 'ann'")
        self.sql("GRANT SELECT ON DATABASE d TO ann")
        first = create("a", "m", "x")
        for text in (first, "SELECT v INTO x FROM m", "DROP CONTINUOUS QUERY a ON d"):
            self.assertIn("permission denied", self.text(text, ANN))
        self.sql("GRANT ALL ON DATABASE d TO ann")
        for text in (create("a", "m", "other..x"), create("a", "other..m", "x")):
            self.assertIn("permission denied", self.text(text, ANN))
        self.ask(first, ANN)
        self.ask(create("b", "x", "y"))
        self.await_now("y")
        self.sql("REVOKE ALL ON DATABASE d FROM ann")
        self.await_trouble("permission denied")
        self.wait("an alert", lambda: [row for row in self.sql("SHOW ALERTS")
                                       if row["state"] == "firing"])
        self.sql("GRANT ALL ON DATABASE d TO ann")
        self.await_now("y")

    def test_results_that_are_not_stored_are_reported(self):
        self.start()
        self.write_seconds()
        self.write(['words v="text" 1'])
        self.sql("CREATE TABLE keyless (time timestamptz, v float8)")
        for name in ("keyless", "words"):
            self.ask(create(name, "m", name, "RESAMPLE FOR 5s"))
        errors = self.wait("two errors", lambda: all(
            found := [row["error"] for row in self.sql("SHOW RULES")]) and found)
        self.assertRegex(errors[0], "results from .* are missing.*not a replacing table")
        self.assertIn("rows were refused", errors[1])

    def test_only_select_into_reads_history(self):
        self.start()
        hour = (int(time.time()) // HOUR - 9) * HOUR
        self.write(f"m v=1 {hour + i * 600}" for i in range(24))
        self.sql("ALTER TABLE m KEEP ROWS FOR 30d, 1h FOR 5y")
        self.sql(f"SELECT drop_chunks('m', to_timestamp({hour + HOUR}))")
        self.ask(create("a", "m", "x", "RESAMPLE FOR 1d", f"2h, {hour}s"))
        self.assertEqual(self.wait("a result", lambda: self.values("SELECT v FROM x")),
                         [[hour + 2 * HOUR, 12]])
        self.ask("SELECT sum(v) INTO y FROM m WHERE time > now() - 1d GROUP BY time(1h)")
        self.assertEqual([v for _, v in self.values("SELECT * FROM y")], [6] * 4)
        self.assertIn('"warning"', self.text("SELECT v INTO z FROM m WHERE time > now() - 1d"))

    def test_a_new_leader_fills_the_time_without_a_majority(self):
        self.start(3)
        self.write_seconds()
        self.assertEqual(self.values("SELECT v INTO n FROM m LIMIT 9"), [[0, 9]])
        self.ask(create("a", "m", "x") + ";" + create("b", "x", "y"))
        self.await_now("y")
        leader = self.nodes.await_leader()
        self.node, other = {0, 1, 2} - {leader}
        for node in (leader, other):
            self.nodes.stop(node, signal.SIGKILL)
        end = int(time.time()) + 2
        self.wait("two missed runs", lambda: time.time() > end)
        self.nodes.start(other)
        self.node = self.nodes.await_leader()
        self.await_now("y")


class Expiry(Case):
    def test_a_bucket_with_expired_rows_is_skipped(self):
        self.start()
        self.write_seconds()
        self.ask(create("a", "m", "x", "RESAMPLE EVERY 1s FOR 20s", "10s"))
        self.wait("a result", lambda: self.values("SELECT v FROM x"))
        self.sql("ALTER TABLE m SET RETENTIONS = 1s")
        self.wait("a report", lambda: not self.sql("CHECKPOINT")
                  and "expired before" in self.text("SHOW CONTINUOUS QUERIES"))
        self.assertEqual({v for _, v in self.values("SELECT v FROM x")}, {10})


@unittest.skipIf(influxd.MISSING, influxd.MISSING)
class Comparison(Case):
    QUERIES = (
        "mean(*) INTO hourly.:MEASUREMENT FROM /.*/ GROUP BY time(1h), * fill(linear)",
        "integral(w) / 3600 AS wh INTO hourly.e FROM (SELECT v * 2 AS w FROM e WHERE k = 'a') "
        "GROUP BY time(1h)",
        "count(v), median(v) INTO hourly.e FROM e GROUP BY time(1h), k",
        "top(v, k, 2) INTO hourly.best FROM e GROUP BY time(1h, 30m)",
        "sum(wh) AS wh, max(mean_v) AS mean_v INTO daily.e FROM hourly.e GROUP BY time(1d), *",
        "sum(count) INTO daily.local FROM hourly.e GROUP BY time(1d) tz('Asia/Kolkata')")

    def test_copied_queries_give_the_results_of_influxdb(self):
        peer = self.enterContext(influxd.Influxd(settings={
            "continuous_queries": {"enabled": True}}))
        self.start()
        shards = "SHARD DURATION 5200w"  # so that the day of the week does not matter
        peer.query(f"CREATE DATABASE d WITH {shards} NAME raw")
        for policy in ("hourly", "daily"):
            peer.query(f"CREATE RETENTION POLICY {policy} ON d DURATION INF REPLICATION 1 {shards}")
        day = (int(time.time()) // (24 * HOUR) - 3) * 24 * HOUR
        lines = [f"{name},k={k} v={i * step % 101} {day + i * 900}" for i in range(120)
                 for name, k, step in (("e", "a", 7), ("e", "b", 13), ("water", "c", 3))
                 if k == "a" or i // 4 != 5]
        self.write(lines)
        peer.write("d", "\n".join(lines), precision="s")
        for i, query in enumerate(self.QUERIES):
            peer.query(f'CREATE CONTINUOUS QUERY "q {9 - i}" ON d RESAMPLE EVERY 1s FOR 6d '
                       f"BEGIN SELECT {query} END")
        self.nodes.run("influx", "copy", peer.url, "--policies", "--prepare")
        script = pathlib.Path(self.nodes.folder, "move.sql")
        script.write_text(self.nodes.run("influx", "copy", peer.url, "--policies", "--plan").stdout)
        self.nodes.run("sql", str(script))

        for name in ("e", "hourly.e", "hourly.water", "hourly.best", "daily.e", "daily.local"):
            query = f"SELECT * FROM {name} GROUP BY *"
            self.wait(f"equal rows in {name}",
                      lambda: [] != peer.query(query, "d") == self.ask(query, epoch="ns"))


if __name__ == "__main__":
    if influxd.MISSING:
        print(f"skipped: {influxd.MISSING}")
    unittest.main()
