# SPDX-License-Identifier: Apache-2.0
"""'tidemark influx copy' from a real InfluxDB (influxd) to a real node.

influx_copy.py PROGRAMS Small  values, names, logins, TLS, refusals, statements, and a killed copy
influx_copy.py PROGRAMS Large  10 million values, with a killed copy
"""

import contextlib
import json
import os
import pathlib
import random
import signal
import struct
import subprocess
import tempfile
import time
import unittest
import urllib.parse

import influxd
from harness import SqlCluster, free_ports, take_programs

PROGRAMS = take_programs()
SECOND = 10**9
WEEK = 7 * 86400 * SECOND
START = 1_700_000_000 * SECOND
PASSWORD = "p&ss: wörd"
FIELDS = [f"f{i}" for i in range(5)] + [f"n{i}" for i in range(5)]


@unittest.skipIf(influxd.MISSING, influxd.MISSING)
class WithServers(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(SqlCluster(PROGRAMS, tls=True, password="of the node"))
        cls.folder = pathlib.Path(cls.node.folder)
        certs = [cls.folder / "certs" / name for name in ("node.crt", "node.key", "ca.crt")]
        cls.peer = cls.enterClassContext(influxd.Influxd(
            login=("ann", PASSWORD), tls=certs, settings={"http": {"max-row-limit": 100000}}))
        cls.login = ["--source-user=ann", f"--source-ca-file={certs[2]}"]

    def setUp(self):
        self.cwd = pathlib.Path(tempfile.mkdtemp(dir=self.folder))
        self.state = self.cwd / "tidemark-influx-copy.state"

    def start(self, *arguments, login=None, password=PASSWORD, url=None, output=("--format=json",)):
        command = self.node.command("influx", "copy", url or self.peer.url, *output,
                                    *(self.login if login is None else login), *arguments)
        process = subprocess.Popen(
            command, cwd=self.cwd, text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
            stderr=subprocess.PIPE, env={"TIDEMARK_SOURCE_PASSWORD": password} | {
                name: value for name, value in os.environ.items() if "SAN_OPTIONS" in name})
        self.addCleanup(process.kill)
        return process

    def copy(self, *arguments, code=0, **options):
        """Returns the output and the messages."""
        process = self.start(*arguments, **options)
        output, messages = process.communicate(timeout=1200)
        self.assertEqual(process.returncode, code, messages)
        return json.loads(output or "{}"), messages

    def fill(self, database, lines):
        self.peer.query(f'CREATE DATABASE "{database}"')
        self.peer.write(database, lines)

    def rows(self, database, table, *flags):
        """By time, and without nulls."""
        done = self.node.run("scan", "--database", database, "--format=json",
                             "--time-format=epoch", *flags, "--", table)
        rows = json.loads(done.stdout, parse_int=lambda t: -0.0 if t == "-0" else int(t))["rows"]
        return sorted(({name: value for name, value in row.items() if value is not None}
                       for row in rows), key=lambda row: row["time"])

    def sql(self, database, statement):
        done = self.node.run("sql", "--database", database, "--format=csv", "-e", statement)
        return done.stdout.splitlines()[1:]

    def post(self, path, body="", **parameters):
        target = f"{path}?{urllib.parse.urlencode(parameters)}"
        with contextlib.closing(self.node.http_post(target, body)) as connection:
            return connection.getresponse().read().decode()

    def run_script(self, output):
        (self.cwd / "script.sql").write_text("".join(d["script"] for d in output["databases"]))
        self.node.run("sql", str(self.cwd / "script.sql"))

    def check_killed_copy(self, hosts, times, *flags):
        """Each host has ten values at each time."""
        chance = random.Random(1)
        self.peer.query("CREATE DATABASE fleet")
        lines = []
        for step in range(times):
            for host in range(hosts):
                fields = ",".join(f"{name}={chance.uniform(-100, 100)!r}" if name[0] == "f" else
                                  f"{name}={chance.getrandbits(64) - 2**63}i" for name in FIELDS)
                lines.append(f"cpu,host=h{host} {fields} {START + step * 100 * SECOND + host}")
            if len(lines) >= 10000 or step == times - 1:
                self.peer.write("fleet", "\n".join(lines))
                lines = []

        def is_a_third_saved():
            saved = self.state.read_bytes() if self.state.exists() else bytes(32)
            return struct.unpack("<8xQq8x", saved)[1] > START + times * 100 * SECOND // 3

        began = time.monotonic()
        first = self.start("fleet", *flags)
        self.node.wait("a third", lambda: first.poll() is not None or is_a_third_saved(), 600)
        first.kill()
        messages = first.communicate()[1]
        self.assertEqual(first.returncode, -signal.SIGKILL, messages)
        stored = int(self.sql("fleet", "SELECT count(*) FROM cpu")[0])
        self.assertLess(stored, hosts * times)

        output, messages = self.copy("fleet", *flags)
        print(f"killed at {stored} rows; both runs took {time.monotonic() - began:.1f} s")
        self.assertIn("fleet.cpu: continuing at", messages)
        self.assertLess(int(messages.split("copied ")[1].split()[0]), hosts * times * 0.7)
        count = hosts * times * len(FIELDS)
        self.assertEqual(output["tables"], [{"database": "fleet", "table": "cpu", "equal": True,
                                             "source_values": count, "values": count}])
        self.assertFalse(self.state.exists())
        query = "count(f0), min(n0), max(n1) FROM cpu GROUP BY host"
        groups = self.peer.query(f"SELECT {query}", "fleet")
        self.assertCountEqual(
            self.sql("fleet", f"SELECT host, {query}"),
            [",".join(map(str, [g["tags"]["host"], *g["values"][0][1:]])) for g in groups])
        for host in range(hosts):
            series, = self.peer.query(f"SELECT * FROM cpu WHERE host = 'h{host}'", "fleet")
            self.assertEqual(len(series["values"]), times)
            self.assertTrue(self.rows("fleet", "cpu", f"--tags=host=h{host}") ==
                            [dict(zip(series["columns"], row)) for row in series["values"]], host)


class Large(WithServers):
    def test_ten_million_values_arrive_although_the_command_is_killed(self):
        self.check_killed_copy(100, 10000)


class Small(WithServers):
    def test_a_killed_copy_continues(self):
        self.check_killed_copy(3, 1500, "--step-values=120")

    def test_values_and_times_are_exact(self):
        rows = [{"time": -2**63 + 2, "i": -2**63, "f": 5e-324, "b": False, "s": "", "oldest": 1},
                {"time": -1, "i": 2**63 - 1, "f": 1.7976931348623157e308, "s": 'a"\\\n,= \\'},
                {"time": 0, "i": 2**53 + 1, "f": -0.0, "b": True, "s": "<é😀\u2028\ufffd\0\\u0000"},
                {"time": START + 1, "f": 1e20},
                {"time": 2**63 - 2, "f": 0.1 + 0.2, "newest": 1}]

        def written(value):
            if isinstance(value, str):
                return '"' + value.replace("\\", "\\\\").replace('"', '\\"') + '"'
            return repr(value) + ("i" if type(value) is int else "")

        self.fill("exact", "\n".join(
            "m " + ",".join(f"{k}={written(v)}" for k, v in row.items() if k != "time") +
            f" {row['time']}" for row in rows))
        messages = self.copy("exact")[1]
        self.assertNotIn("UTF-8", messages)
        copied = self.rows("exact", "m")
        self.assertEqual(copied, rows)
        self.assertEqual(repr(copied[2]["f"]), "-0.0")

    def test_odd_names_stay(self):
        self.fill("Odd one.x", 'a\\ b\\,c\'d;é,t\\ \\=\\,"=v\\ \\=\\,"\\x f\\ \\,\\=\\"\\y=1i 1\n'
                               '°C,select=a from=2 2\nntp s=1i 1\nntp,s=ok s=2i,s_field=3i 2')
        self.copy("Odd one.x")
        self.assertEqual(self.rows("Odd one.x", "a b,c'd;é"),
                         [{"time": 1, 't =,"': 'v =,"\\x', 'f ,="\\y': 1}])
        self.assertEqual(self.rows("Odd one.x", "°C"), [{"time": 2, "select": "a", "from": 2}])
        self.assertEqual(self.rows("Odd one.x", "ntp"), [
            {"time": 1, "s_field_field": 1},
            {"time": 2, "s": "ok", "s_field_field": 2, "s_field": 3}])

    def test_a_field_with_the_name_of_a_tag_joins_the_column_of_the_collectors(self):
        self.fill("roles", 'm,s=a,t=b s=1i,t="x" 1')
        self.node.write_lines("roles", f"m s=2i,t=3 {START // SECOND}")
        self.copy("roles", f"--until={START}")
        self.assertEqual(self.rows("roles", "m"), [
            {"time": 1, "s": 1, "s_tag": "a", "t_field": "x", "t_tag": "b"},
            {"time": START, "s": 2, "t": 3}])

    def test_a_field_keeps_the_values_of_every_shard(self):
        values = ["7i", "1.5", '"x"', "true", f"{2**53 + 1}i", "1e19", f"{-2**63}i",
                  f"{2**63 - 1}i"]
        self.fill("mixed", "\n".join(f"m v={v} {i * WEEK}" for i, v in enumerate(values)))
        output = self.copy("mixed")[0]
        self.assertEqual(output["tables"][0]["source_values"], len(values))
        self.assertIn("'v_string'", output["databases"][0]["script"])
        self.assertEqual([{k: v for k, v in row.items() if k != "time"}
                          for row in self.rows("mixed", "m")],
                         [{"v": 7}, {"v": 1.5}, {"v_string": "x"}, {"v_boolean": True},
                          {"v": 2.0**53, "v_integer": 2**53 + 1}, {"v": 1e19}, {"v": -2.0**63},
                          {"v": 2.0**63, "v_integer": 2**63 - 1}])

    def test_a_range_is_exact_to_the_nanosecond(self):
        self.fill("part", "\n".join(f"m v={i} {START + i}" for i in range(5)))
        self.copy("part", f"--from={START + 1}", f"--until={START + 4}", "--map=part=piece")
        self.assertEqual([row["v"] for row in self.rows("piece", "m")], [1, 2, 3])
        output = self.copy("part", f"--from={START + 2}", f"--until={START + 3}",
                           "--map=part=piece")[0]
        self.assertEqual(output["tables"][0]["values"], 1)

    def test_every_loss_is_reported(self):
        self.fill("lossy", b'm,h=a s="two\nlines" 1\nm,h=a s="' + b"x" * 70000 + b'" 2\n'
                           b'm,h=a s="\xff" 3\nok v=1 1')
        messages = self.copy("lossy", code=1)[1]
        self.assertIn("lossy/autogen m,h=a at 2: ", messages)
        self.assertIn("--max-rejects", messages)
        output, messages = self.copy("lossy", "--max-rejects=1", "--rejects=rejects.csv", code=1)
        self.assertIn("1 rows have text that is not UTF-8", messages)
        self.assertIn("'s' has 3 values in InfluxDB and 2 here", messages)
        self.assertEqual([table["equal"] for table in output["tables"]], [False, True])
        self.assertIn("m,h=a at 2", (self.cwd / "rejects.csv").read_text())
        self.peer.write("lossy", 'm,h=a s="short" 2')
        messages = self.copy("lossy")[1]
        self.assertIn("lossy.m: copied 3 rows", messages)
        self.assertIn("lossy.ok: copied 0 rows", messages)

    def test_an_unreadable_name_does_not_stop_the_others(self):
        self.fill("noise", b"bad\0 v=1 1\ngood v=1 1")
        output, messages = self.copy("noise", code=1)
        self.assertEqual([(t["table"], t["values"]) for t in output["tables"]], [("good", 1)])
        self.assertIn('"bad\\u0000"', messages)

    def test_the_statements_replace_policies_and_continuous_queries(self):
        hour = (time.time_ns() // (3600 * SECOND) - 5) * 3600 * SECOND
        self.peer.query("CREATE DATABASE plant WITH DURATION 30d NAME month")
        self.peer.query("CREATE RETENTION POLICY year ON plant DURATION 52w REPLICATION 1")
        self.peer.write("plant", f'cpu,h=a v=1,s="x" {hour}\ncpu,h=a v=2 {hour + 1}\n'
                                 f"cpu,h=b v=9 {hour}\ncpu v=5 {hour}")
        self.peer.write("plant", "old v=4 %d" % hour, rp="year")
        for name, query in {
                "a": "mean(v), max(v) AS top, mean(v) INTO year.hourly FROM cpu "
                     "WHERE (h != 'b' OR h = '') GROUP BY time(1h), h fill(none)",
                "b": "sum(*) INTO year.:MEASUREMENT FROM /.*/ GROUP BY time(1w), *",
                "c": "last(*) INTO daily FROM cpu GROUP BY time(1d) tz('Europe/Berlin')",
                "chain": "max(top) INTO year.tops FROM year.hourly GROUP BY time(1d)",
                "d\\ne": "median(v) INTO middle FROM cpu GROUP BY time(1h)"}.items():
            self.peer.query(f'CREATE CONTINUOUS QUERY "{name}" ON plant BEGIN SELECT {query} END')
        planned = self.copy("plant", "--plan")[0]
        self.assertNotIn("plant", self.node.run("db", "list").stdout)
        output = self.copy("plant")[0]
        self.assertEqual(output["databases"], planned["databases"])
        scripts = {d["database"]: d["script"] for d in output["databases"]}
        self.assertEqual(list(scripts), ["plant", "plant_year"])
        self.assertIn("'d?e' is NOT replaced", scripts["plant"])
        self.assertIn("Later measurements and fields are NOT downsampled", scripts["plant"])
        self.assertIn("'chain' is NOT replaced: it reads the results", scripts["plant"])
        (self.cwd / "script.sql").write_text("".join(scripts.values()))
        for database in ("plant_year", "plant"):
            self.node.run("sql", "--database", database, str(self.cwd / "script.sql"))
        self.assertEqual(self.sql("plant", "SELECT h, mean, top, mean_1 FROM hourly ORDER BY h"),
                         ["a,1.5,2,1.5", ",5,5,5"])
        self.assertEqual(self.sql("plant", "SELECT sum(sum_v), min(extract(dow FROM time))::int "
                                           "FROM cpu_7d"), ["17,4"])
        self.assertEqual(self.sql("plant", "SELECT count(last_v) FROM daily"), ["1"])
        self.assertIn("cannot keep the first or last string", scripts["plant"])
        self.assertEqual(self.rows("plant_year", "old"), [{"time": hour, "v": 4}])
        self.assertIn("plant_year,364d", self.node.run("db", "list", "--retention").stdout)
        self.assertIn("would both go", self.copy("plant", "--map=plant/year=plant", code=1)[1])

    def test_the_steps_of_the_manual_keep_the_policies_apart(self):
        now = time.time_ns()
        self.fill("farm", "air v=1 1\nold v=1 1")
        self.peer.query("CREATE RETENTION POLICY week ON farm DURATION 7d REPLICATION 1 DEFAULT")
        self.peer.query("CREATE RETENTION POLICY empty ON farm DURATION 52w REPLICATION 1")
        self.peer.write("farm", f"air v=2 {now - 1}")
        self.copy("farm", "--policies", "--prepare")
        self.assertEqual(self.sql("farm", "SHOW TABLES"), [])
        for policy, value in (("autogen", 10), ("", 20), ("empty", 40)):
            self.assertEqual(self.post("/write", f"air v={value} {now}", db="farm", rp=policy), "")
        self.node.write_lines("farm", "recent v=1")
        self.copy("farm", "--policies", f"--until={now}")
        plan = self.start("farm", "--policies", "--plan", output=()).communicate(timeout=60)[0]
        (self.cwd / "move.sql").write_text(plan)
        notices = self.node.run("sql", str(self.cwd / "move.sql")).stderr
        self.assertIn('"recent" of "farm" keeps its rows for ever', notices)
        self.assertIn('"air" of "farm_empty" keeps its rows for ever', notices)
        self.assertEqual(notices.count("for ever"), 2)
        for policy, total in (("autogen", 11), ("week", 22), ("empty", 40)):
            self.assertIn(f",{total}]]",
                          self.post("/query", db="farm", q=f"SELECT sum(v) FROM {policy}.air"))
        self.assertIn("7d", "".join(self.sql("farm", "SHOW CREATE TABLE air")))
        self.assertNotIn("7d", "".join(self.sql("farm_autogen", "SHOW CREATE TABLE air")))

    def test_a_collector_may_create_the_database_and_its_columns_first(self):
        self.peer.query("CREATE DATABASE home WITH DURATION INF NAME ever")
        self.peer.write("home", f'm n=1.5,s="on",t=1,u="on" 0\nm n=2i,s=true,t="x",u=true {WEEK}')
        self.node.write_lines("home", 'm n=3i,s=false,t=7')
        self.run_script(self.copy("home", f"--until={START}")[0])
        self.node.write_lines("home", "m n=4i,u=false")
        self.assertEqual(self.rows("home", "m")[:2], [
            {"time": 0, "n": 1.5, "s_string": "on", "t": 1, "u_string": "on"},
            {"time": WEEK, "n": 2, "s": True, "t_string": "x", "u": True}])
        self.assertIn(",1.5]]", self.post("/query", db="home", q="SELECT min(n) FROM ever.m"))

    def test_a_column_is_not_widened_if_that_would_round_it(self):
        self.fill("large", f"m n=1.5 0\nm n=2i {WEEK}")
        self.node.write_lines("large", f"m n={2**53 + 1}i")
        self.assertIn("TYPE float8", self.copy("large", code=1)[1])
        self.assertEqual(self.sql("large", "SELECT n FROM m"), [str(2**53 + 1)])

    def test_a_reader_copies_all_that_it_may_read(self):
        self.fill("shared", "m v=1 1")
        self.peer.query("CREATE DATABASE private")
        self.peer.query(f"CREATE USER bob WITH PASSWORD '{PASSWORD}'")
        self.peer.query("GRANT READ ON shared TO bob")
        login = ["--source-user=bob", self.login[1]]
        output = self.copy(login=login)[0]
        self.assertEqual([(t["database"], t["values"]) for t in output["tables"]], [("shared", 1)])
        self.assertIn("--source-user", self.copy("private", login=login, code=1)[1])

    def test_mistakes_get_advice(self):
        self.fill("some", "m v=1 1")
        self.assertIn("--source-user", self.copy("some", password="wrong", code=1)[1])
        self.assertIn("--source-ca-file", self.copy("some", login=self.login[:1], code=1)[1])
        self.assertIn("database not found", self.copy("none", code=1)[1])
        self.assertIn("--map 'other=x'", self.copy("some", "--map=other=x", code=1)[1])
        with_login = self.peer.url.replace("//", "//ann:secret@")
        self.assertNotIn("secret", self.copy(url=with_login, code=2)[1])
        self.assertIn("not one of InfluxDB 1", self.copy(url=self.peer.url + "/x", code=1)[1])
        unused = f"https://127.0.0.1:{free_ports(1, self)[0]}"
        self.assertIn("cannot reach InfluxDB", self.copy(url=unused, code=3)[1])
        self.state.write_text("my notes")
        self.assertIn("not the state of a copy", self.copy("some", code=1)[1])
        self.assertEqual(self.state.read_text(), "my notes")


if __name__ == "__main__":
    if influxd.MISSING:
        print(f"skipped: {influxd.MISSING}")
    unittest.main()
