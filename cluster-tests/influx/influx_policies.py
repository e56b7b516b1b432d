# SPDX-License-Identifier: Apache-2.0
"""InfluxDB's retention policies as linked databases, on a follower of a cluster with users.

influx_policies.py PROGRAMS
"""

import contextlib
import json
import pathlib
import signal
import subprocess
import time
import unittest
import urllib.parse

from harness import SqlCluster, take_programs

PROGRAMS = take_programs()
PASSWORD = "long enough"


class Policies(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(SqlCluster(PROGRAMS, count=3, password=PASSWORD))
        cls.follower = cls.cluster.followers()[0]

    def post(self, path, body="", user="admin", **parameters):
        target = f"{path}?{urllib.parse.urlencode(parameters)}"
        connection = self.cluster.http_post(target, body, self.follower, (user, PASSWORD))
        with contextlib.closing(connection):
            response = connection.getresponse()
            self.warning = response.getheader("X-Tidemark-Warning")
            return response.status, response.read().decode()

    def write(self, lines, **parameters):
        self.assertEqual(self.post("/write", lines, **parameters), (204, ""))

    def rows(self, database, text, **parameters):
        """Those of the last statement."""
        status, body = self.post("/query", db=database, q=text, epoch="ns", **parameters)
        self.assertEqual(status, 200, body)
        result = json.loads(body)["results"][-1]
        self.assertNotIn("error", result, body)
        return [row for series in result.get("series", []) for row in series["values"]]

    def create(self, name):
        """A database whose two policies each have a row of one series and time."""
        self.cluster.psql(f"CREATE DATABASE {name};"
                          f"ALTER DATABASE {name} SET separate_policies = on")
        self.rows(name, f"CREATE RETENTION POLICY daily ON {name} DURATION INF REPLICATION 1")
        self.write("e,h=b w=5 0", db=name)
        self.write("e,h=b w=1200 0", db=name, rp="daily")
        self.assertIsNone(self.warning)

    def check_apart(self, name, **parameters):
        self.assertEqual(self.rows(name, "SELECT w FROM e", **parameters), [[0, 5]])
        self.assertEqual(self.rows(name, "SELECT w FROM daily.e", **parameters), [[0, 1200]])

    def add_user(self, name, rights):
        self.cluster.psql(f"CREATE USER {name} PASSWORD '{PASSWORD}'; GRANT {rights} TO {name}")

    def test_each_policy_has_its_own_rows_and_retention(self):
        self.create("own")
        self.check_apart("own", params="null")
        self.cluster.psql("CREATE TABLE c (time timestamptz, v float8 CHECK (v > 0))",
                          database="own_daily")
        self.assertEqual(self.post("/api/v2/write", "c v=1 0", bucket="own/daily")[0], 204)
        self.assertEqual(self.rows("own", "SELECT v FROM c", rp="daily"), [[0, 1]])
        self.rows("own", "ALTER RETENTION POLICY autogen ON own DURATION 7d;"
                         "ALTER RETENTION POLICY daily ON own DURATION 10000w")
        self.assertEqual([row[:2] + row[4:] for row in self.rows("own", "SHOW RETENTION POLICIES")],
                         [["autogen", "168h0m0s", True], ["daily", "1680000h0m0s", False]])
        self.assertIn("70000d", self.cluster.psql("SHOW CREATE TABLE own_daily.e"))

    def defaults(self, name: str) -> list[str]:
        return [row[0] for row in self.rows(name, "SHOW RETENTION POLICIES") if row[4]]

    def test_a_new_default_gets_what_names_no_policy(self):
        self.create("filled")
        self.rows("", "ALTER RETENTION POLICY daily ON filled DEFAULT")
        new = "CREATE RETENTION POLICY fresh ON filled DURATION INF REPLICATION 1 DEFAULT"
        self.assertIn("in the database filled_fresh", self.post("/query", q=new)[1])
        self.rows("", new)
        self.add_user("dan", "ALL ON DATABASE filled")
        for at, path in enumerate(("/write", "/api/v2/write", "/api/v3/write_lp")):
            self.assertEqual(self.post(path, f"e,h=b w=1 {at}", "dan", db="filled")[0], 204)
        self.rows("filled", "SELECT w INTO k FROM autogen.e; SELECT sum(w) INTO autogen.k FROM e")
        self.assertEqual(self.cluster.psql("SELECT w FROM filled_fresh.k"), "5")
        self.assertEqual(self.cluster.psql("SELECT sum FROM filled.k"), "3")
        for policy, total in ("autogen", 5), ("daily", 1200), ("fresh", 3):
            self.rows("", f"ALTER RETENTION POLICY {policy} ON filled DEFAULT")
            self.assertEqual(self.defaults("filled"), [policy])
            self.assertEqual(self.rows("filled", "SELECT sum(w) FROM e"), [[0, total]])

    def test_sql_finds_the_rows_of_a_new_default_in_the_tables_that_it_reads(self):
        self.create("watched")
        self.replace_default("watched")
        self.write("e,h=b w=100 1", db="watched")
        self.assertEqual(self.cluster.psql("SELECT sum(w) FROM watched.e"), "107")
        for text, refusal in (("SELECT sum(w) AS w INTO p.e FROM autogen.e", "overwrite its"),
                              ("DELETE FROM p.e", "RESET shared_tables")):
            self.assertIn(refusal, self.post("/query", db="watched", q=text)[1])

    def test_a_default_that_loses_its_database_falls_back(self):
        for name, text in (("gone", "DROP DATABASE gone_daily CASCADE"),
                           ("cut", "ALTER DATABASE cut_daily RESET policy_of")):
            self.create(name)
            self.rows("", f"ALTER RETENTION POLICY daily ON {name} DEFAULT")
            self.cluster.psql(text)
            self.write("e,h=b w=6 1", db=name)
            self.assertIn("policy is ignored", self.warning)
            self.assertEqual(self.rows(name, "SELECT w FROM e"), [[0, 5], [1, 6]])
            self.rows("", f"CREATE RETENTION POLICY daily ON {name} DURATION INF")
            self.assertEqual(self.defaults(name), ["autogen"])

    def test_continuous_queries_run_between_policies(self):
        self.create("apart")
        create = ("CREATE CONTINUOUS QUERY q ON {} RESAMPLE FOR 1m BEGIN SELECT {} "
                  "INTO :MEASUREMENT FROM autogen./e/ GROUP BY time(1s), * END")
        self.rows("", "CREATE RETENTION POLICY p ON apart DURATION INF")
        self.replace_default("apart")
        self.replace_default("both")
        self.assertIn("overwrite its source",
                      self.post("/query", q=create.format("both", "mean(w) AS w"))[1])
        for name in "apart", "both":
            self.rows(name, create.format(name, "mean(*)"))
            for value in 3, 4:
                self.write(f"e,h={value} w={value}", db=name, rp="autogen")
                text = f"SELECT mean_w FROM p.e WHERE mean_w = {value}"
                self.cluster.wait("a run", lambda name=name, text=text: self.rows(name, text))
            self.rows(name, f"DROP CONTINUOUS QUERY q ON {name}")

    def test_a_database_without_tables_holds_its_new_default(self):
        new = "CREATE RETENTION POLICY fresh ON {} DURATION INF REPLICATION 1 DEFAULT"
        self.cluster.psql("CREATE DATABASE bare; ALTER DATABASE bare SET separate_policies = on")
        self.rows("bare", new.format("bare"))
        self.write("e w=2 0\ne w=4 1", db="bare", rp="autogen")
        self.rows("bare", "SELECT sum(w) AS w INTO fresh.e FROM autogen.e")
        self.assertEqual(self.rows("bare", "SELECT w FROM autogen.e"), [[0, 2], [1, 4]])
        self.assertEqual(self.rows("bare", "SELECT w FROM e"), [[0, 6]])

    def test_into_another_policy_never_overwrites_its_source(self):
        self.write("e w=2 0\ne w=4 1", db="one")
        self.rows("one", "CREATE RETENTION POLICY sums ON one DURATION INF REPLICATION 1 DEFAULT")
        for rest in ("sums.e FROM autogen.e", "sums.:MEASUREMENT FROM autogen./e/",
                     "e FROM (SELECT w FROM autogen.e)"):
            self.assertIn("overwrite its source",
                          self.post("/query", db="one", q=f"SELECT sum(w) AS w INTO {rest}")[1])
        self.rows("one", "SELECT sum(w) INTO sums.total FROM autogen.e")
        self.assertEqual(self.rows("one", "SELECT w FROM e"), [[0, 2], [1, 4]])

    def test_into_another_policy_may_copy_rows_and_add_fields(self):
        self.replace_default("added", "e,h=a w=2.5,x=7 1\nk,g=b y=1i 1")
        self.write("later w=1,x=2", db="added")
        for text in ("* INTO p.e FROM autogen.e", "* INTO p.:MEASUREMENT FROM autogen./.*/",
                     "sum(w) INTO p.e FROM autogen.e") * 2:
            self.rows("added", f"SELECT {text} GROUP BY *")
        for text in ("w INTO p.e FROM autogen.e", "w::integer INTO p.e FROM autogen.e GROUP BY *",
                     "sum(w) AS w INTO p.e FROM autogen.e GROUP BY *",
                     "w AS x, x AS w INTO p.later FROM autogen.later"):
            self.assertIn("overwrite its source",
                          self.post("/query", db="added", q=f"SELECT {text}")[1], text)
        self.assertEqual(self.rows("added", "SELECT w, x, sum FROM e"),
                         [[0, None, None, 2.5], [1, 2.5, 7, None]])

    def replace_default(self, name, lines="e,h=a w=2 0"):
        self.write(lines, db=name)
        self.rows(name, f"CREATE RETENTION POLICY p ON {name} DURATION INF REPLICATION 1 DEFAULT")

    def test_the_rows_of_a_former_default_are_protected_until_a_reset(self):
        harmful = ("DELETE FROM p.e", "DROP SERIES FROM p./e/",
                   "ALTER RETENTION POLICY p ON {} DURATION 1h")
        for name, count in ("few", 0), ("unlisted", 10):
            self.replace_default(name, "e,h=a w=2 0\ne,g=b w=3 1" +
                                 "".join(f"\nd{i:059} w=1" for i in range(count)))
            for text in harmful:
                self.assertIn("RESET shared_tables",
                              self.post("/query", db=name, q=text.format(name))[1], text)
            self.assertEqual(self.rows(name, "SELECT w FROM autogen.e"), [[0, 2], [1, 3]])
            self.cluster.psql(f"ALTER DATABASE {name} RESET shared_tables")
            for text in harmful:
                self.rows(name, text.format(name))

    def test_rows_that_may_be_the_present_policys_are_not_protected(self):
        for at, text in enumerate(("DROP MEASUREMENT e", "DELETE FROM e",
                                   "CREATE RETENTION POLICY autogen ON {} DURATION INF DEFAULT")):
            name = f"unsure{at}"
            self.replace_default(name)
            self.rows(name, text.format(name))
            self.write("e,h=a w=3 0", db=name)
            self.rows(name, "SELECT w * 2 AS w INTO e FROM e GROUP BY *")
            self.assertEqual(self.rows(name, "SELECT w FROM e"), [[0, 6]])
            self.rows("", f"ALTER RETENTION POLICY {self.defaults(name)[0]} ON {name} DURATION 1h")

    def test_a_bucket_from_before_a_new_default_can_be_recomputed(self):
        self.replace_default("again", "e w=2,sum=1 0\nx sum=1 0")
        for target in "x", "e":
            self.rows("again", f"SELECT sum(w) INTO {target} FROM autogen.e")
            self.assertEqual(self.rows("again", f"SELECT sum FROM {target}"), [[0, 2]])

    def test_what_spares_the_rows_of_a_former_default_is_allowed(self):
        self.replace_default("spared")
        self.write(f"k,h=b w=5 0\nk,h=a w=6 1\ne,h=a w=7 {time.time_ns() + 10**9}", db="spared")
        for text in ("SELECT w INTO e FROM k", "SELECT w INTO e FROM k",
                     "SELECT w + 1 AS x INTO e FROM e", "SELECT w + 1 AS w INTO k FROM k",
                     "SELECT w + 1 AS w INTO e FROM e WHERE time > 1"):
            self.rows("spared", f"{text} GROUP BY *")
        self.assertEqual(self.rows("spared", "SELECT sum(w) FROM e"), [[0, 21]])
        self.rows("spared", "DELETE FROM p.k; DELETE FROM p.e WHERE time > now(); DELETE FROM e")
        self.rows("", "CREATE DATABASE unused;"
                      "CREATE RETENTION POLICY p ON unused DURATION INF DEFAULT")
        self.write("e w=1", db="unused")
        self.rows("", "ALTER RETENTION POLICY p ON unused DURATION 1h")

    def test_into_within_one_policy_updates_in_place_as_in_influxdb(self):
        self.write("e w=2 0\ne w=4 1", db="same")
        self.rows("same", "SELECT w * 10 AS w INTO e FROM e GROUP BY *")
        self.rows("same", "SELECT sum(w) INTO autogen.e FROM e")
        self.assertEqual(self.rows("same", "SELECT w, sum FROM e"), [[0, 20, 60], [1, 40, None]])

    def test_a_longer_default_extends_the_tables_of_the_old_one(self):
        self.rows("", "CREATE DATABASE brief WITH DURATION 1d")
        self.write("e w=1", db="brief")
        self.rows("", "CREATE RETENTION POLICY ever ON brief DURATION INF REPLICATION 1 DEFAULT")
        self.write("e w=2 5", db="brief", rp="ever")
        self.cluster.psql("CHECKPOINT")
        self.assertEqual(self.rows("brief", "SELECT w FROM e LIMIT 1"), [[5, 2]])
        self.rows("", "ALTER RETENTION POLICY ever ON brief DURATION 10000w")
        self.assertIn("70000d", self.cluster.psql("SHOW CREATE TABLE brief.e"))

    def test_a_follower_that_lags_finds_a_new_link(self):
        leader, late = self.cluster.await_leader(), self.cluster.followers()[0]
        self.cluster.psql("CREATE DATABASE late; CREATE DATABASE other")
        self.cluster.write_lines("late", "e w=5 0", late)
        self.cluster.processes[late].send_signal(signal.SIGSTOP)
        try:
            self.cluster.psql("ALTER DATABASE other SET policy_of = 'late/daily'", leader)
            connection = self.cluster.http_post("/write?db=late&rp=daily", "e w=1200 0", late)
        finally:
            self.cluster.processes[late].send_signal(signal.SIGCONT)
        with contextlib.closing(connection):
            self.assertEqual(connection.getresponse().status, 204)
        self.check_apart("late")

    def test_lists_and_deletes_cover_all_policies(self):
        self.create("every")
        self.write("e,h=a w=1 0\nlone w=1 0", db="every", rp="daily")
        self.assertEqual(self.rows("every", "SHOW MEASUREMENTS"), [["e"], ["lone"]])
        self.assertEqual(self.rows("every", "SHOW TAG VALUES WITH KEY = h"),
                         [["h", "a"], ["h", "b"]])
        self.assertEqual(self.rows("every", "SHOW SERIES FROM autogen.e"), [["e,h=b"]])
        self.assertEqual(self.rows("every", "DELETE FROM e WHERE h = 'b'; SHOW SERIES FROM e"),
                         [["e,h=a"]])
        self.assertNotIn(["every_daily"], self.rows("every", "DROP DATABASE every; SHOW DATABASES"))

    def test_an_undeclared_policy_shares_tables_and_a_renamed_default_keeps_its_name(self):
        self.create("named")
        self.assertEqual(self.post("/write", "t w=1 0", db="named/typo")[0], 400)
        self.write("t w=1 0", db="named", rp="typo")
        self.assertIn("check the policy's name", self.warning)
        self.cluster.psql("CREATE DATABASE joined")
        self.write("t w=1 0", db="joined", rp="typo")
        self.assertIn("separate_policies", self.warning)
        log = pathlib.Path(self.cluster.log(self.follower))
        self.cluster.wait("the account's line", lambda: "shared_policy" in log.read_text())
        self.assertEqual(self.rows("joined", "CREATE RETENTION POLICY month ON joined DURATION INF "
                                             "DEFAULT; SELECT w FROM autogen.t"), [[0, 1]])

    def test_rights_follow_a_link_and_only_an_owner_of_both_makes_one(self):
        self.create("held")
        self.add_user("ann", "ALL ON DATABASE held")
        self.add_user("bob", "SELECT ON held.e")
        self.cluster.psql("CREATE DATABASE held_old; GRANT ALL ON DATABASE held_old TO bob")
        self.check_apart("held", user="bob")
        self.assertEqual(self.post("/write", "e w=1", "bob", db="held", rp="daily")[0], 403)
        self.rows("held", "CREATE RETENTION POLICY new ON held DURATION 1d", user="ann")
        self.write("n w=1", user="ann", db="held", rp="new")
        self.assertEqual(self.cluster.psql("SELECT w FROM held_new.n"), "1")
        adopt = "CREATE RETENTION POLICY old ON held DURATION INF"
        link = "ALTER DATABASE held_old SET policy_of = 'held/old'"
        for user in ("ann", "bob"):
            self.assertEqual(self.post("/query", user=user, q=adopt)[0], 403)
            self.assertEqual(self.cluster.http_sql(link, login=(user, PASSWORD))[0], 403)
        self.assertIn("an existing database", self.post("/query", q=adopt)[1])
        self.write("o w=1", user="ann", db="held_old")
        self.cluster.psql("ALTER DATABASE held_old RESET policy_of")
        self.assertEqual(self.post("/write", "o w=1", "ann", db="held_old")[0], 403)

    def test_links_survive_an_export_and_a_dump_in_either_order(self):
        self.create("moved")
        self.rows("", "ALTER RETENTION POLICY daily ON moved DEFAULT")
        names = ("moved_daily", "moved")
        dumps = [subprocess.check_output(["pg_dump", "--create", self.cluster.dsn(0, name)],
                                         text=True) for name in names]
        notes = [self.cluster.run("export", name, f"{self.cluster.folder}/{name}").stderr
                 for name in names]
        self.assertIn('"moved_daily"', notes[1])
        self.rows("", "DROP DATABASE moved")
        self.cluster.psql("".join(dumps))
        self.check_apart("moved", rp="autogen")
        self.assertEqual(self.defaults("moved"), ["daily"])
        self.rows("", "DROP DATABASE moved")
        for name in reversed(names):
            self.cluster.run("import", f"{self.cluster.folder}/{name}")
        self.check_apart("moved", rp="autogen")
        self.assertEqual(self.defaults("moved"), ["daily"])

    def test_links_and_their_rights_survive_a_restart_and_a_backup(self):
        self.create("kept")
        self.add_user("cat", "SELECT ON DATABASE kept")
        backup = f"{self.cluster.folder}/backup"
        self.cluster.run("backup", backup)
        self.cluster.stop(self.follower, signal.SIGTERM)
        self.cluster.start(self.follower)
        self.cluster.wait("a healthy cluster", self.cluster.healthy)
        self.check_apart("kept", user="cat")
        restored = SqlCluster(PROGRAMS, password=PASSWORD)
        subprocess.run([f"{PROGRAMS}/tidemarkd", "restore", backup, restored.data(0)], check=True,
                       capture_output=True)
        self.cluster = self.enterContext(restored)
        self.follower = 0
        self.check_apart("kept", user="cat")

    def test_one_request_lists_the_policies_of_many_databases(self):
        self.rows("", "CREATE DATABASE many")
        self.assertEqual(len(self.rows("many", "SHOW RETENTION POLICIES;" * 101)), 1)


class WithoutQueries(unittest.TestCase):
    def test_databases_are_managed_although_sql_is_off(self):
        with SqlCluster(PROGRAMS, flags=["--listen-sql=off"]) as node:
            for text, status in (("CREATE+DATABASE+d", 200), ("SHOW+DATABASES", 200),
                                 ("SHOW+DATABASES%3BSHOW+SERIES", 403)):
                with contextlib.closing(node.http_post(f"/query?db=d&q={text}", "")) as connection:
                    self.assertEqual(connection.getresponse().status, status, text)


if __name__ == "__main__":
    unittest.main()
