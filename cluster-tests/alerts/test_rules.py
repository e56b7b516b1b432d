# SPDX-License-Identifier: Apache-2.0
"""The statements of alerts, their rights and their delivery, on one node.

    test_rules.py PROGRAMS [unittest arguments]
"""

import base64
import json
import pathlib
import re
import signal
import subprocess
import tempfile
import unittest

from alert_case import HOT, PROGRAMS, AlertCase, seconds_of
from harness import SqlCluster, web
from harness.receiver import Receiver

RULES = str(pathlib.Path(__file__).with_name("rules.yml"))


class Statements(AlertCase):
    def test_an_alert_fires_follows_its_rule_and_resolves(self):
        self.start()
        device = "a'\"\\ é {{ $value }} <!channel>\nx"
        rule = ("CREATE OR REPLACE ALERT hot NOTIFY chat FOR 300ms EVERY 100ms LABELS (a = 'b') "
                "ANNOTATIONS (summary = '{{ $labels.device }} has {{ $value }}{{ $labels.x }}') ")
        self.put(device, 90)
        self.sql(rule + HOT)
        self.assertRegex(self.notices, 'label "x", which the query does not give\n1 row matches')
        alert = self.message("hot", device=device, a="b", tidemark_database="defaultdb")
        self.assertEqual(alert["annotations"], {"summary": f"{device} has 90"})
        self.assertNotRegex(self.chat.bodies[0]["text"], "[<\n]")
        self.put(device, 95.5)
        row = self.shown("SHOW ALERTS", value="95.5", delivery="chat: sent")
        self.assertIn("has 95.5", row["annotations"])
        self.assertGreater(seconds_of(alert["startsAt"]) - seconds_of(row["since"]), 0.299)
        self.sql(rule + "KEEP FIRING FOR 1h AS SELECT device, 7 AS value FROM t")
        self.shown("SHOW ALERTS", value="7", since=row["since"])
        self.sql("DELETE FROM t")
        self.await_runs()
        api = web.get(self.nodes.https[0], "/prometheus/defaultdb/api/v1/rules").check().json()
        self.assertEqual([(r["name"], r["state"], r["health"], len(r["alerts"]))
                          for r in api["data"]["groups"][0]["rules"]], [("hot", "firing", "ok", 1)])
        self.sql("ALTER ALERT hot PAUSE")
        self.assertEqual(self.message("hot", "resolved")["startsAt"], alert["startsAt"])
        self.put("b", 1)
        self.sql("ALTER ALERT hot RESUME")
        self.message("hot", device="b")
        self.sql("DROP ALERT hot")
        self.message("hot", "resolved", device="b")
        self.assertEqual(self.sql("SHOW RULES"), [])
        self.assertEqual(self.nodes.stop(0, signal.SIGTERM), 0)

    def test_wrong_statements_are_refused_and_log_nothing(self):
        self.start()
        self.sql("CREATE DATABASE d; CREATE TABLE d.u (n int)")
        index = self.metric("tidemark_last_index")
        for text, part in (
                (f"NOTIFY chta {HOT}", '"chta" does not exist; this node has chat, other'),
                (f"NOTIFY '{self.chat.url}' {HOT}", "takes the name of a receiver"),
                (f"{HOT} NOTIFY chat", "The query comes last"),
                (f"{HOT} FOR 5m", "The query comes last"),
                (f"EVERY 1ms {HOT}", "at most every 100ms"),
                (f"LABELS (tidemark_database = 'd') {HOT}", "cannot set"),
                ("AS SELECT 'd' AS tidemark_database", "reserved"),
                ("AS SELECT now()", "cannot be a label"),
                ("AS SELECT value AS v FROM t", "cannot be a label"),
                ("AS SELECT 'x' AS value", "must be a number"),
                ("AS SELECT interval '1h' AS value", "extract(epoch"),
                ("AS SELECT value > 80 AS value FROM t", "WHERE or HAVING"),
                ("AS DELETE FROM t", "cannot change rows"),
                ("AS SELECT n FROM d.u", "only its own database"),
                ("AS SELECT test_receiver('chat')", "changes something"),
                ("AS SELECT generate_series(1, 2) AS value", "same labels"),
                ("AS SELECT repeat('x', 20000) AS n", "shorten them"),
                ("AS PROMQL 'up[5m]'", "instant vector")):
            self.refused(f"CREATE ALERT a {text}", part)
        self.refused(f"BEGIN; CREATE ALERT a {HOT}", "transaction block")
        self.refused('CREATE DATABASE "/rules"', "slash")
        self.refused(f"CREATE ALERT d.a {HOT}", "run USE first")
        self.refused(f"CREATE ALERT IF NOT EXISTS a {HOT}", "CREATE OR REPLACE")
        self.refused("DROP RULES rules.yml", "needs quotes")
        self.refused("DROP ALERT a", "does not exist")
        many = ", ".join(["ALERT a AS PROMQL '1'"] * 2001)
        self.refused(f"CREATE RULES f (GROUP g ({many}))", "at most 2000 rules")
        self.nodes.run("rules", "load", "d", RULES, "--dry-run")
        self.assertEqual(self.sql("SHOW RULES", database="d") + self.sql("SHOW ALERTS"), [])
        self.assertEqual(self.metric("tidemark_last_index"), index)

    def test_a_computed_integer_as_a_label_gets_a_warning(self):
        self.start()
        self.sql("CREATE TABLE u (ts timestamptz NOT NULL, v int) TAGS (id int NOT NULL) "
                 "PRIMARY TAGS (id)")
        for columns, warns in (("id, count(*) AS n", True), ("id, last(v, ts) AS n", True),
                               ("id AS n", False), ("id + 1 AS n, count(*) AS value", False)):
            self.sql(f"CREATE OR REPLACE ALERT a AS SELECT {columns} FROM u GROUP BY id")
            self.assertEqual('column "n" is a label' in self.notices, warns, columns)

    def test_a_message_does_not_wait_for_100_continue(self):
        self.start()
        self.sql("SELECT test_receiver('chat')")
        self.assertEqual(self.chat.header_names & {"content-type", "expect"}, {"content-type"})

    def test_no_client_reaches_the_store(self):
        self.start()
        self.sql("ALTER SYSTEM SET wal_level = 'logical'")
        self.nodes.run("slot", "create", "s")
        self.sql(f"CREATE ALERT a {HOT}")
        listings = [self.sql("SHOW DATABASES"), self.sql("TABLE pg_database"),
                    self.sql("SELECT * FROM pg_logical_slot_peek_changes('s', NULL, NULL)"),
                    self.nodes.run("db", "list").stdout, self.nodes.run("table", "list").stdout,
                    web.get(self.nodes.https[0], "/metrics").text]
        views = self.sql("SELECT relname FROM pg_class WHERE relname ~ '^(pg_stat|tidemark_)'")
        listings += [self.sql(f"TABLE {view['relname']}") for view in views]
        listings.append(self.sql("SHOW CARDINALITY"))
        for listing in listings:
            self.assertNotIn("/rules", str(listing))
        for text in ('TABLE "/rules".rules', 'DELETE FROM "/rules".rules', 'USE "/rules"',
                     'DROP TABLE "/rules".marks', 'TRUNCATE "/rules".rules',
                     "INSERT INTO \"/rules\".rules VALUES (1, '', '')",
                     'ALTER TABLE "/rules".marks ADD x int', 'DROP DATABASE "/rules" CASCADE'):
            self.refused(text, "")
        self.assertNotEqual(self.nodes.run("scan", "/rules.rules", check=False).returncode, 0)
        self.assertGreater(web.post(self.nodes.https[0], "/write?db=/rules", "m v=1").status, 299)
        self.sql("VACUUM FULL")
        self.shown("SHOW RULES", name="a", state="ok")

    def test_rules_read_every_kind_of_table_and_end_with_their_database(self):
        self.start()
        columns = "ts timestamptz NOT NULL, k text NOT NULL, v float8"
        self.sql("CREATE DATABASE d")
        for text in (f"CREATE TABLE r ({columns}, PRIMARY KEY (ts, k))",
                     f"CREATE TABLE h ({columns}) WITH (tsdb.hypertable)",
                     "CREATE VIEW w AS TABLE h",
                     "CREATE MATERIALIZED VIEW m AS SELECT time_bucket('1h', ts), k, max(v) AS v "
                     "FROM r GROUP BY 1, 2",
                     *(f"INSERT INTO {t} VALUES (now(), 'a', 1)" for t in "rh"),
                     *(f"CREATE ALERT {t} NOTIFY chat AS SELECT k, v AS value FROM {t}"
                       for t in "rhwm")):
            self.sql(text, database="d")
        for name in "rhwm":
            self.message(name, k="a", tidemark_database="d")
        self.assertEqual(self.sql("SHOW ALERTS"), [])
        self.nodes.run("db", "drop", "d", "--cascade", "--yes")
        for name in "rhwm":
            self.message(name, "resolved")
        self.sql("CREATE DATABASE d")
        self.sql("CREATE ALERT a AS PROMQL 'up'", database="d")
        self.nodes.psql("DROP DATABASE d; CREATE DATABASE d")
        self.assertEqual(self.sql("SHOW RULES", database="d"), [])

    def test_an_erasure_reaches_the_labels_of_resolved_alerts(self):
        def is_on_disk():
            return subprocess.call(["grep", "-rqs", "Qx7-customer", self.nodes.data(0)]) == 0

        self.start(1, "--test-small-segments", "--wal-segment-size=64KiB")
        self.put("Qx7-customer", 90)
        self.sql("INSERT INTO t SELECT n::text, 90 FROM generate_series(1, 20) n")
        self.sql(f"CREATE ALERT hot EVERY 100ms NOTIFY chat {HOT}")
        self.message("hot")
        self.sql("CHECKPOINT")
        self.sql("DELETE FROM t WHERE device LIKE 'Q%'")
        self.wait("its end", lambda: len(self.sql("SHOW ALERTS")) == 20)
        self.put("later", 90)
        self.message("hot", device="later")
        self.assertTrue(is_on_disk())
        self.sql("VACUUM (ERASE, VERBOSE) t")
        self.assertIn("/rules.alerts", self.notices)
        self.assertFalse(is_on_disk())

    def test_rules_survive_a_backup_and_an_export(self):
        self.start()
        self.put("a", 90)
        self.sql(f"CREATE ALERT \"It's\" EVERY 1h30m NOTIFY chat {HOT} -- comment")
        self.nodes.run("rules", "load", "defaultdb", RULES, "--notify=chat,other")
        self.sql('ALTER ALERT "TargetDown" PAUSE')
        self.message("It's")
        since = self.shown("SHOW ALERTS", name="It's")["since"]

        def rules(**options):
            return [[row[key] for key in ("file", "group_name", "every", "definition")]
                    for row in self.sql("SHOW RULES", **options)]

        before, folder = rules(), self.nodes.folder
        self.nodes.run("export", "defaultdb", f"{folder}/export")
        self.nodes.run("backup", f"{folder}/backup")
        self.nodes = SqlCluster(PROGRAMS)
        subprocess.run([f"{PROGRAMS}/tidemarkd", "restore", f"{folder}/backup", self.nodes.data(0)],
                       check=True, capture_output=True)
        self.enterContext(self.nodes)
        self.assertEqual(rules(), before)
        self.shown("SHOW ALERTS", name="It's", since=since, delivery="unknown receiver")
        done = self.nodes.run("import", f"{folder}/export", "--database=copy")
        self.assertIn('names the receiver "chat", which this node lacks', done.stderr)
        self.assertEqual(rules(database="copy"), before)

    def test_restore_doubles_no_rule_and_names_those_that_it_leaves_out(self):
        def load(file, *names):
            rules = ", ".join(f"RECORD {name} AS PROMQL 'up'" for name in names)
            return f"CREATE OR REPLACE RULES {file} (GROUP g ({rules}))"

        self.start()
        self.put("a", 0)
        for text in (load("old", "moved"), load("f", "stays", "removed"),
                     *(f"CREATE ALERT {name} {HOT}" for name in ("paused", "changed", "dropped")),
                     "DROP TABLE t", load("new", "moved"), "DROP RULES old", load("f", "stays"),
                     "ALTER ALERT paused PAUSE", "CREATE OR REPLACE ALERT changed AS PROMQL 'up'",
                     "DROP ALERT dropped", "CREATE CONTINUOUS QUERY dropped AS "
                     "'BEGIN SELECT mean(v) INTO b FROM a GROUP BY time(1h) END'"):
            self.sql(text)
        for mode in ("DRY RUN", ""):
            self.sql(f"RESTORE DATABASE defaultdb {mode}")
            self.assertCountEqual(re.findall(r'rule "(\w+)" is not restored', self.notices),
                                  ["changed", "removed"], mode)
        self.assertCountEqual([row["name"] for row in self.sql("SHOW RULES")],
                              ["moved", "stays", "paused", "changed", "dropped", "dropped"])


class Failures(AlertCase):
    def empty_listings(self, **options):
        """Returns the warnings of Prometheus's two routes."""
        bodies = [web.get(self.nodes.https[self.node], f"/prometheus/defaultdb/api/v1/{route}",
                          **options).check().json() for route in ("rules", "alerts")]
        self.assertEqual([body["data"] for body in bodies], [{"groups": []}, {"alerts": []}])
        return [warning for body in bodies for warning in body.get("warnings", [])]

    def test_a_rule_creates_a_dropped_table_of_samples_again(self):
        self.start()
        for name in "rs":
            self.sql(f"CREATE RULES {name} (GROUP g EVERY 365d "
                     f"(RECORD {name} OFFSET 0 AS PROMQL '1'))")
            self.wait("a run", lambda: all(row["last_run"] for row in self.sql("SHOW RULES")))
            self.assertEqual(self.sql(f"SELECT value FROM promql('{name}')"), [{"value": "1"}])
            self.sql("DROP TABLE samples CASCADE")

    def test_no_write_of_a_rule_creates_a_dropped_database(self):
        self.start()
        rules = ", ".join(f"RECORD r{i} OFFSET 0 AS PROMQL '1'" for i in range(100))
        for _ in range(5):
            self.sql("CREATE DATABASE d")
            self.sql(f"CREATE RULES f (GROUP g EVERY 100ms ({rules}), "
                     f"GROUP h EVERY 100ms ({rules}))", database="d")
            self.await_runs()
            self.nodes.run("db", "drop", "d", "--cascade", "--yes")
            self.wait("no rules", lambda: self.metric("tidemark_rules") == 0 or self.assertEqual(
                self.sql("SELECT datname FROM pg_database WHERE datname = 'd'"), []))

    def test_a_reader_of_one_table_gets_empty_listings(self):
        self.start()
        self.sql("CREATE ALERT a NOTIFY chat AS SELECT 1 AS value")
        self.message("a")
        self.sql("CREATE USER admin PASSWORD 'secret'")
        self.nodes.password = "secret"
        self.sql("CREATE USER ann PASSWORD 'ann'; GRANT SELECT ON t TO ann")
        login = {"Authorization": "Basic " + base64.b64encode(b"ann:ann").decode()}
        self.assertEqual(str(self.empty_listings(headers=login)).count("need SELECT"), 2)

    def test_a_cluster_without_rules_lists_them_without_a_leader(self):
        self.start(3)
        for node in {0, 1, 2} - {self.node}:
            self.nodes.stop(node, signal.SIGKILL)
        self.assertEqual(self.empty_listings(), [])

    def test_an_https_receiver_needs_a_certificate_of_the_named_ca(self):
        folder, hooks = self.enterContext(tempfile.TemporaryDirectory()), {}
        for name in ("trusted", "unknown"):
            subprocess.run([f"{PROGRAMS}/tidemark", "cert", "create", f"{folder}/{name}",
                            "--hosts=127.0.0.1"], check=True, capture_output=True)
            hooks[name] = self.enterContext(Receiver(f"{folder}/{name}"))
        self.start(1, f"--notify-ca-file={folder}/trusted/ca.crt",
                   *(f"--webhook={name}={hook.url}" for name, hook in hooks.items()))
        self.sql("CREATE ALERT a NOTIFY trusted AS SELECT 1 AS value")
        self.message("a", receiver=hooks["trusted"])
        self.refused("SELECT test_receiver('unknown')", "--notify-ca-file")

    def test_a_failing_rule_says_so_and_resolves_nothing(self):
        self.start()
        self.put("a", 90)
        self.sql(f"CREATE ALERT early EVERY 100ms NOTIFY chat {HOT}")
        self.sql("CREATE USER admin PASSWORD 'secret'")
        self.nodes.password = "secret"
        self.sql("CREATE USER ann PASSWORD 'ann'")
        ann, rule = {"login": ("ann", "ann")}, f"CREATE ALERT hot EVERY 100ms NOTIFY chat {HOT}"
        for text in (rule, "DROP ALERT early", "SHOW RULES", "SHOW ALERTS", "SHOW HEALTH ALERTS",
                     "SELECT test_receiver('chat')"):
            self.refused(text, "permission denied", **ann)
        self.sql("GRANT ALL ON DATABASE defaultdb TO ann")
        self.sql(rule, **ann)
        self.message("hot")
        self.sql("REVOKE ALL ON DATABASE defaultdb FROM ann")
        failure = self.message("TidemarkRuleFailing", rule="hot")
        self.assertIn("permission denied", failure["annotations"]["summary"])
        self.put("a", 0)
        self.message("early", "resolved")
        self.await_runs()
        self.assertEqual(self.shown("SHOW RULES", name="hot", state="failing")["alerts"], "1")
        self.sql("GRANT ALL ON DATABASE defaultdb TO ann")
        self.message("hot", "resolved")
        self.message("TidemarkRuleFailing", "resolved", rule="hot")
        for text in ("ALTER TABLE t RENAME TO u", "ALTER TABLE u RENAME TO t; DROP TABLE t"):
            self.sql(text)
            self.assertIn('rule "early" reads "t"', self.notices)
        self.message("TidemarkRuleFailing", rule="early")
        self.sql("DROP USER IF EXISTS nobody, ann")
        self.assertIn('rule "hot" of database "defaultdb" runs as "ann"', self.notices)
        self.assertNotIn("early", self.notices)

    def test_a_hanging_receiver_delays_no_other_and_misses_nothing(self):
        self.start()
        self.other.status = None
        self.sql(f"CREATE ALERT hot EVERY 100ms NOTIFY other, chat {HOT}")
        for count, value in enumerate([90, 0, 90, 0], 1):
            self.put("a", value)
            self.wait("a message", lambda: len(self.chat.alerts("hot")) == count)
        self.other.recover()
        self.wait("the same messages", lambda: self.other.alerts("hot") == self.chat.alerts("hot"))

    def test_a_failing_receiver_is_reported_without_its_url(self):
        self.start(1, "--notify-health=chat", "--test-alert-speed=500")
        self.sql("SELECT test_receiver('chat')")
        self.message("TidemarkTest")
        self.other.status = 307
        self.refused("SELECT test_receiver('other')", "HTTP status 307")
        self.assertEqual(len(self.other.refused), 1)
        self.sql("CREATE ALERT a NOTIFY other AS SELECT 1 AS value")
        self.message("TidemarkReceiverFailing")
        rows = json.dumps(self.sql("SHOW RECEIVERS") + self.sql("SHOW ALERTS"))
        self.assertIn("HTTP status 307", rows)
        options = subprocess.check_output(
            [f"{PROGRAMS}/tidemarkd", "--print-config", *self.nodes.flags], text=True)
        self.assertNotIn("/secret", rows + options + pathlib.Path(self.nodes.log(0)).read_text())

    def test_a_lone_node_without_http_reports_that_it_has_no_leader(self):
        self.chat, self.nodes = self.enterContext(Receiver()), SqlCluster(PROGRAMS, 3)
        self.addCleanup(self.nodes.__exit__)
        self.nodes.flags += [f"--webhook=chat={self.chat.url}", "--notify-health=chat",
                             "--listen-http=off", "--listen-sql=off", "--test-alert-speed=1000"]
        self.nodes.start(0)
        self.message("TidemarkNoLeader")
        self.assertEqual(self.nodes.stop(0, signal.SIGTERM), 0)

    def test_a_restarted_node_resolves_its_health_alerts(self):
        self.start(1, "--notify-health=chat")
        web.post(self.nodes.https[0], "/write?db=d", "m v=1\nno line")
        fired = self.message("TidemarkRecordsLost", instance="n1")
        self.shown("SHOW HEALTH ALERTS", name="TidemarkRecordsLost", delivery="chat: sent")
        self.assertEqual(self.nodes.stop(0, signal.SIGTERM), 0)
        self.nodes.start(0)
        self.assertEqual(self.message("TidemarkRecordsLost", "resolved")["startsAt"],
                         fired["startsAt"])


unittest.main()
