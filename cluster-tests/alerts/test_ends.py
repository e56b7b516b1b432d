# SPDX-License-Identifier: Apache-2.0
"""No false end and no missed one: limits, expired rows, slow rules, and two clusters.

    test_ends.py PROGRAMS [unittest arguments]
"""

import json
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import time
import unittest

from alert_case import HOT, PROGRAMS, AlertCase
from harness import ROOT, SqlCluster, messages, web
from harness.receiver import Receiver


class Results(AlertCase):
    def api(self, route="rules", **query):
        return web.get(self.nodes.https[0], f"/prometheus/defaultdb/api/v1/{route}", query=query)

    def test_what_fits_fires_and_keeps_its_place(self):
        self.start()
        self.sql("INSERT INTO t SELECT 'm' || n, 90 FROM generate_series(1, 1001) n")
        self.sql(f"CREATE ALERT hot EVERY 200ms NOTIFY chat {HOT}")
        self.assertIn("gives 1001 alerts, and new ones beyond 1000 are left out", self.notices)
        self.message("TidemarkRuleFailing", rule="hot")
        self.wait("1000 alerts", lambda: len(self.chat.alerts("hot")) == 1000)
        self.put("a", 90)  # it sorts before all that fire
        self.wait("a run", lambda: "1002" in self.shown("SHOW RULES", alerts="1000")["error"])
        self.put("m1", 0)
        self.message("hot", device="a")
        self.assertEqual([a["labels"]["device"] for a in self.chat.alerts("hot", "resolved")],
                         ["m1"])
        self.sql(f"CREATE OR REPLACE ALERT hot EVERY 200ms LIMIT 5000 NOTIFY chat {HOT}")
        self.shown("SHOW RULES", alerts="1001", state="ok")
        self.message("TidemarkRuleFailing", "resolved")

        self.sql("INSERT INTO t SELECT 'b' || n, 90 FROM generate_series(1, 15000) n")
        self.wait("a cut", lambda: "none resolves" in (self.shown("SHOW RULES")["error"] or ""))
        self.sql("DELETE FROM t")
        self.wait("the end", lambda: [b for b in self.chat.bodies if b["status"] == "resolved"
                                      and b["groupLabels"]["alertname"] == "hot"])
        self.assertEqual((len(self.chat.alerts("hot", "firing")),
                          len(self.chat.alerts("hot", "resolved"))), (5001, 5001))

    def test_an_alert_that_is_too_large_hides_no_other(self):
        self.start()
        self.sql("CREATE ALERT a EVERY 100ms NOTIFY chat AS "
                 "SELECT repeat(device, value::int) AS text FROM t")
        self.sql("INSERT INTO t VALUES ('a', 20000), ('b', 1)")
        self.message("a", text="b")
        self.assertIn("shorten them",
                      self.shown("SHOW RULES", state="failing", alerts="1")["error"])

    def test_the_api_has_right_states_and_says_that_it_is_short(self):
        self.start()
        for name in "abc":
            self.sql(f"CREATE ALERT {name} LABELS (team = '{name}', host = '{{{{ $labels.n }}}}') "
                     f"ANNOTATIONS (text = '{'x' * 1500}') "
                     "AS SELECT generate_series(1, 1000)::text AS n")
            self.shown("SHOW RULES", name=name, alerts="1000")

        def rules(**query):
            body = self.api(**query).check().json()
            return body.get("warnings"), {r["name"]: (r["state"], len(r["alerts"]) > 0)
                                          for g in body["data"]["groups"] for r in g["rules"]}

        warnings = ["the list is incomplete, because it exceeds 2 MiB"]
        self.assertEqual(rules(), (warnings, {"a": ("firing", True), "b": ("firing", True),
                                              "c": ("firing", False)}))
        self.assertEqual(self.api("alerts").json()["warnings"], warnings)
        self.assertEqual(rules(exclude_alerts="true", **{"match[]": '{team=~"b|c", host=""}'}),
                         (None, {"b": ("firing", False), "c": ("firing", False)}))
        for query in ({"exclude_alerts": "perhaps"}, {"match[]": "{"}, {"type": "alerting"}):
            self.assertEqual(self.api(**query).status, 400, query)

    def test_an_alert_does_not_resolve_because_its_rows_have_expired(self):
        self.start()
        self.sql("CREATE TABLE u (ts timestamptz NOT NULL, v float8) TAGS (id text NOT NULL) "
                 "PRIMARY TAGS (id); ALTER TABLE u KEEP ROWS FOR 100y, 1h FOREVER")
        self.sql("INSERT INTO u VALUES ('2025-01-01 10:05', 1, 'a'), ('2025-01-01 10:50', 2, 'a'), "
                 "('2025-01-05 10:00', 3, 'a')")
        rule = ("CREATE OR REPLACE ALERT spread EVERY 100ms NOTIFY chat AS SELECT id, stddev(v) AS "
                "value FROM u WHERE ts >= '{}' GROUP BY id HAVING stddev(v) > 0")
        self.sql(rule.format("2025-01-01"))
        self.message("spread", id="a")
        self.sql("ALTER DATABASE defaultdb SET on_short_history = 'error'")  # rules ignore it
        self.sql("SELECT drop_chunks('u', timestamptz '2025-01-02')")
        failure = self.message("TidemarkRuleFailing", rule="spread")
        self.assertIn("leaves out the expired rows", failure["annotations"]["summary"])
        self.sql("INSERT INTO u VALUES ('2025-01-05 10:00', 1, 'b'), ('2025-01-05 11:00', 9, 'b')")
        self.message("spread", id="b")
        self.assertEqual(self.chat.alerts("spread", "resolved"), [])
        self.sql(rule.format("2025-01-05"))
        self.message("spread", "resolved", id="a")
        self.shown("SHOW RULES", state="ok")

    def test_an_alert_resolves_although_its_range_cuts_a_bucket_of_history(self):
        self.start()
        self.sql("CREATE TABLE u (ts timestamptz PRIMARY KEY, v float8);"
                 "ALTER TABLE u KEEP ROWS FOR 100y, 1h FOREVER")
        self.sql("INSERT INTO u VALUES ('2025-01-01 10:05', 1), ('2025-01-01 11:05', 1)")
        self.sql("SELECT drop_chunks('u', timestamptz '2025-01-02')")
        self.sql("CREATE ALERT low EVERY 100ms NOTIFY chat AS SELECT max(v) AS value FROM u "
                 "WHERE ts > '2025-01-01 10:01' HAVING max(v) < 5")
        self.assertIn("may be inexact", self.notices)
        self.message("low")
        self.sql("INSERT INTO u VALUES (now(), 9)")
        self.message("low", "resolved")
        self.shown("SHOW RULES", state="ok")

    def test_a_promql_alert_does_not_resolve_because_its_samples_have_expired(self):
        self.start()
        hour = (int(time.time()) // 3600 - 72) * 3600
        messages.write(self.nodes.https[0], "defaultdb", [messages.Series(
            {"__name__": "g"}, [((hour + 60 * i) * 1000, i % 2 * 9) for i in range(3)])]).check()
        self.sql("ALTER TABLE samples KEEP ROWS FOR 100y, 1h FOREVER")
        self.sql("CREATE ALERT a EVERY 100ms NOTIFY chat AS PROMQL 'stddev_over_time(g[9d]) > 1'")
        self.message("a")
        self.sql("SELECT drop_chunks('samples', now() - interval '1 day')")
        self.message("TidemarkRuleFailing", rule="a")
        self.assertEqual(self.chat.alerts("a", "resolved"), [])
        # A query that only cuts a bucket lacks no samples.
        self.sql("CREATE OR REPLACE ALERT a EVERY 100ms NOTIFY chat AS "
                 "PROMQL 'max_over_time(g[9d:1m]) > 9'")
        self.assertIn("may be inexact", self.notices)
        self.message("a", "resolved")

    def test_the_rules_of_the_manual_see_past_a_row_in_the_future_and_into_history(self):
        self.start()
        for table, value, tags in (("cpu", "usage", ["host"]),
                                   ("readings", "temperature", ["site", "device"])):
            self.sql(f"CREATE TABLE {table} (ts timestamptz NOT NULL, {value} float8) TAGS "
                     f"({' text NOT NULL, '.join(tags)} text NOT NULL) PRIMARY TAGS "
                     f"({', '.join(tags)}); ALTER TABLE {table} KEEP ROWS FOR 100y, 1h FOREVER")
            for shift, number, name in (("1 year", 20, "hot"), ("-1 hour", 150, "hot"),
                                        ("-1 year", 20, "retired")):
                self.sql(f"INSERT INTO {table} VALUES (now() + interval '{shift}', {number}"
                         + f", '{name}'" * len(tags) + ")")
            self.sql(f"SELECT drop_chunks('{table}', now() - interval '100 days')")
        text = "".join((ROOT / "docs" / page).read_text() for page in ("alerts.md", "devices.md"))
        queries = re.findall(r"^AS (SELECT [^;]*);", text.replace("\n> ", "\n"), re.MULTILINE)
        self.assertEqual(len(queries), 3)
        for i, query in enumerate(queries):
            self.sql(f"CREATE ALERT a{i} NOTIFY chat AS {query}")
            self.wait(query, lambda: [a for a in self.chat.alerts(f"a{i}")
                                      if "hot" in a["labels"].values()])
            self.shown("SHOW RULES", name=f"a{i}", state="ok")

    @unittest.skipUnless(shutil.which("node"), "Node.js is not installed")
    def test_the_rule_of_a_chart_sees_past_a_row_in_the_future(self):
        self.start()
        folder = self.enterContext(tempfile.TemporaryDirectory())
        shutil.copytree(ROOT / "node/console", folder, dirs_exist_ok=True)
        pathlib.Path(folder, "package.json").write_text('{"type": "module"}')
        now = int(time.time())
        for i, (kind, unit, times) in enumerate((
                *((kind, None, ("now() - interval '1 day'", "now() + interval '1 year'"))
                  for kind in ("timestamptz", "timestamp", "date")),
                ("int8", 1000, (now - 60, now + 10**7)),
                ("int8", 1e-6, ((now - 60) * 10**9, (now + 10**7) * 10**9)))):
            self.sql(f"CREATE TABLE u{i} (ts {kind}, v float8); "
                     f"INSERT INTO u{i} VALUES ({times[0]}, 150), ({times[1]}, 20)")
            view = {"show": "chart", "value": "v", "tags": [], "filters": [], "table": {
                "database": "defaultdb", "name": f"u{i}", "unit": unit,
                "time": {"name": "ts", "type": kind}}}
            query = subprocess.check_output(
                ["node", "--input-type=module", "-e", "import { alertOf } from './table_query.js';"
                 f"console.log(alertOf({json.dumps(view)}).queryOf('> 100'))"],
                cwd=folder, text=True)
            self.sql(f"CREATE ALERT a{i} AS {query}")
            self.assertIn("1 row matches", self.notices, query)

    def test_a_stale_marker_replaces_no_sample_of_another_rule(self):
        self.start()
        switch = time.time() + 2
        first, second = (f"AS PROMQL 'vector(1) and vector(time()) {sign} {switch}'"
                         for sign in (">=", "<"))
        self.sql(f"CREATE RULES f (GROUP g EVERY 100ms (RECORD x OFFSET 0 {first}, "
                 f"RECORD x OFFSET 0 {second}, ALERT y OFFSET 0 {first}, "
                 f"ALERT y OFFSET 0 {second}, RECORD seen OFFSET 0 AS PROMQL "
                 "'count({__name__=~\"x|ALERTS\"}) or vector(0)'))")
        self.wait("later runs", lambda: self.sql(
            f"SELECT * FROM promql('timestamp(seen) > {switch + 0.5}')"))
        self.assertEqual(self.sql("SELECT value FROM promql('min_over_time(seen[1h])')"),
                         [{"value": "2"}])

    def test_a_raised_offset_records_no_time_twice_and_its_series_still_end(self):
        self.start()
        for offset in ("0s", "1h"):
            self.sql(f"CREATE OR REPLACE RULES f (GROUP g EVERY 100ms (RECORD r OFFSET {offset} "
                     f"AS PROMQL '1', ALERT a OFFSET {offset} AS PROMQL '1'))")
            self.shown(f"SELECT FROM promql('count_over_time(ALERTS[5m] offset {offset}1ms) > 2')")
        self.assertEqual(self.sql("SELECT * FROM promql('r offset 1h')"), [])
        self.sql("DROP RULES f")
        self.wait("stale markers", lambda: not self.sql("SELECT * FROM promql('r or ALERTS')"))

    def test_a_rule_that_moves_to_another_group_or_file_ends_no_alert(self):
        def load(file, group, value=1, wait="1h"):
            self.sql(f"CREATE OR REPLACE RULES {file} (GROUP {group} EVERY 100ms "
                     f"(ALERT a FOR {wait} NOTIFY chat AS PROMQL 'vector({value}) > 0'))")
            self.assertNotIn("removed", self.notices)

        def last_statuses():
            return {body["groupKey"]: body["status"] for body in list(self.chat.bodies)}

        self.start()
        load("f", "g", wait="0s")
        self.message("a")
        for value in (1, 2):
            load("f", "renamed", value)
            self.shown("SHOW ALERTS", state="firing", value=str(value))
        self.assertEqual(len(self.chat.alerts("a")), 1)
        load("copy", "g", 2)
        self.wait("both groups", lambda: len(last_statuses()) == 2)
        self.sql("DROP RULES f")
        self.shown("SHOW ALERTS", state="resolved")
        self.sql("CREATE ALERT later NOTIFY chat AS SELECT 1 AS value")
        self.message("later")
        self.assertEqual(self.chat.alerts("a", "resolved"), [])
        self.sql("DROP ALERT later")
        load("copy", "g", 0)
        self.wait("the end of all groups", lambda: set(last_statuses().values()) == {"resolved"})
        self.sql("ALTER ALERT a PAUSE")
        load("third", "g", 0)
        self.assertIn("stays paused", self.notices)
        self.shown("SHOW RULES", file="third", state="paused")

    def test_a_copy_goes_on_with_the_series_and_a_longer_for_starts_anew(self):
        def load(file, wait, receiver):
            self.sql(f"CREATE RULES {file} (GROUP g EVERY 1h (RECORD r OFFSET 0 AS PROMQL "
                     f"'vector(1)', ALERT a FOR {wait} OFFSET 0 NOTIFY {receiver} AS PROMQL 'r'))")
            self.shown("SHOW RULES", file=file, name="a", state="ok")

        self.start()
        load("f", "0s", "chat")
        self.message("a")
        load("copy", "0s", "chat")
        load("later", "1h", "other")
        self.shown("SHOW ALERTS", state="pending")
        self.sql("DROP RULES f")
        self.sql("CREATE RULES last (GROUP g EVERY 100ms (RECORD x OFFSET 0 AS PROMQL "
                 "'count(r) + count(ALERTS{alertstate=\"firing\"}) or vector(0)'))")
        self.wait("runs", lambda: self.sql("SELECT * FROM promql('count_over_time(x[1h]) > 3')"))
        self.assertEqual(self.sql("SELECT value FROM promql('min_over_time(x[1h])')"),
                         [{"value": "2"}])
        self.assertEqual(self.other.bodies, [])

    def test_slow_rules_delay_no_other_database(self):
        self.start()
        slow = ("EVERY 1h AS SELECT count(*) AS value FROM generate_series(1, "
                "(SELECT max(value)::int8 FROM t)) n WHERE md5(n::text) = ''")
        self.put("a", 1)
        for name in "abc":
            self.sql(f"CREATE ALERT {name} PAUSED {slow}")
        self.sql("CREATE DATABASE d")
        self.put("a", 1e12)
        for name in "abc":
            self.sql(f"ALTER ALERT {name} RESUME")
        running = ("SELECT count(*) AS n FROM pg_stat_activity "
                   "WHERE application_name = 'rule' AND query ~ 'md5'")
        self.shown(running, n="2")
        self.sql("CREATE ALERT quick NOTIFY chat AS SELECT 1 AS value", database="d")
        self.message("quick")
        self.assertEqual({row["state"] for row in self.sql("SHOW RULES")}, {"waiting"})


class Moves(AlertCase):
    """The alert a fires, p is pending, and the rule broken fails."""

    def load(self, file, value=1, before=""):
        self.sql(f"CREATE OR REPLACE RULES {file} (GROUP g EVERY 100ms ({before}"
                 f"ALERT a FOR 300ms NOTIFY chat AS PROMQL 'vector({value}) > 0', "
                 f"ALERT p FOR 1h AS PROMQL 'vector({value}) > 0', ALERT broken NOTIFY chat "
                 "LABELS (a = '{{ index $value 1 }}') AS PROMQL '1'))")

    def timers(self):
        return {(row["name"], row["labels"], row["state"], row["since"])
                for row in self.sql("SHOW ALERTS") if row["state"] != "resolved"}

    def begin(self, speed):
        self.start(speed=speed)
        self.load("f")
        self.message("a")
        self.message("TidemarkRuleFailing")
        self.before = self.timers()

    def check(self, file):
        self.shown("SHOW RULES", file=file, name="broken", state="failing")
        self.await_runs(9)
        self.wait("one copy of each alert", lambda: len(self.before) == sum(
            row["state"] != "resolved" for row in self.sql("SHOW ALERTS")))
        self.assertEqual(self.timers(), self.before)
        sent = {(a["status"], a["labels"]["alertname"], a["fingerprint"], a["startsAt"])
                for body in list(self.chat.bodies) for a in body["alerts"]}
        self.assertEqual([status for status, *_ in sent], ["firing"] * 3, sent)

    def drop(self, file):
        self.sql(f"DROP RULES {file}")
        self.wait("no rules", lambda: self.metric("tidemark_rules") == 0)

    def test_a_rule_may_leave_its_file_first_and_change_its_query(self):
        self.begin(speed=1)
        for file, value in (("f", 1), ("new", 2)):
            self.drop("f")
            self.load(file, value)
            self.check(file)
        self.load("new", 0)
        self.message("a", "resolved")

    def test_a_changed_copy_goes_on_with_the_timers_and_the_failure(self):
        self.begin(speed=20)  # the copy has 3 s to take over the alerts
        self.load("f", before="RECORD first AS PROMQL '1', ")
        self.shown("SHOW RULES", name="first", state="ok")
        self.check("f")
        self.sql("CREATE RULES copy (GROUP g EVERY 1h (ALERT a FOR 300ms NOTIFY chat AS PROMQL "
                 "'2', ALERT p FOR 1h AS PROMQL '2'), GROUP h EVERY 100ms (ALERT broken NOTIFY "
                 "chat LABELS (a = '{{ index $value 1 }}') AS PROMQL '1'))")
        self.shown("SHOW RULES", file="copy", name="p", state="ok")
        self.sql("DROP RULES f")
        self.check("copy")

    def test_a_stop_right_after_a_rename_ends_nothing_but_a_removal_does(self):
        self.begin(speed=100)
        self.load("f (), new")
        self.nodes.stop(0, signal.SIGKILL)
        self.nodes.start_all()
        self.check("new")
        self.drop("new")
        self.message("a", "resolved")
        self.message("TidemarkRuleFailing", "resolved")
        self.wait("no alert", lambda: not self.sql("SHOW ALERTS"))


class Senders(AlertCase):
    def test_two_clusters_share_no_labels_and_no_group(self):
        manager = self.enterContext(Receiver())
        self.start(1, f"--alertmanager=ops={manager.url}")
        twin = self.enterContext(SqlCluster(PROGRAMS, 1, self.nodes.flags))
        for nodes in (self.nodes, twin):
            nodes.psql("CREATE ALERT a NOTIFY chat, ops AS SELECT 1 AS value")
        self.wait("both alerts", lambda: len({str(b[0]["labels"]) for b in manager.bodies}) == 2)
        self.wait("both groups", lambda: len({b["groupKey"] for b in self.chat.bodies}) == 2)
        self.assertEqual(len({a["fingerprint"] for a in self.chat.alerts("a")}), 2)
        self.assertIn("tidemark_cluster", self.chat.bodies[0]["commonLabels"])

    def test_two_nodes_share_no_group_of_health_alerts(self):
        self.start(3, "--notify-health=chat")
        for node in (0, 1):
            web.post(self.nodes.https[node], "/write?db=d", "m v=1\nno line")
            self.message("TidemarkRecordsLost", instance=f"n{node + 1}")
        self.assertEqual(len({b["groupKey"] for b in self.chat.bodies
                              if b["groupLabels"]["alertname"] == "TidemarkRecordsLost"}), 2)


unittest.main()
