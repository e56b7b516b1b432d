# SPDX-License-Identifier: Apache-2.0
"""The templates of labels and annotations, alone and beside promtool.

    [TIDEMARK_SEED=N] [TIDEMARK_TEMPLATES=N] test_templates.py PROGRAMS [unittest arguments]
"""

import json
import os
import pathlib
import re
import shutil
import subprocess
import time
import unittest

from alert_case import AlertCase
from harness import messages
from template_maker import Maker

SEED = int(os.environ.get("TIDEMARK_SEED", 1))
COUNT = int(os.environ.get("TIDEMARK_TEMPLATES", 200))
REPLAY = f"replay with TIDEMARK_SEED={SEED} TIDEMARK_TEMPLATES={COUNT}"
SERIES = [({"__name__": "m", "job": "api", "instance": "db-1.example.org:9100",
            "note": "{{ $value }} é\""}, 1234567.891),
          ({"__name__": "m", "job": "web", "instance": "[::1]:80", "note": "a b"}, -0.00042),
          ({"__name__": "m", "job": "cron", "instance": "c"}, 61),
          *(({"__name__": "other", "k": k, "job": job}, value)
            for k, job, value in (("b", "x", 0.5), ("a", "y", 2048), ("c", "x", 95)))]
QUOTED = r'"(?:[^"\\]|\\.)*"'


def unquote(text):
    """Reads a string as Go prints it, with U+FFFD for each byte that is not UTF-8."""
    def meaning(match):
        if match[0][1] == "x" and int(match[0][2:], 16) > 127:
            return "\ufffd"
        return match[0].encode().decode("unicode_escape")
    return re.sub(r"\\(x..|u....|U.{8}|.)", meaning, text[1:-1])


def literal(text):
    return "'" + text.replace("'", "''") + "'"


class TemplateCase(AlertCase):
    def write_series(self, database="defaultdb", series=SERIES):
        now = int(time.time() * 1000) - 1000
        messages.write(self.nodes.https[0], database, [
            messages.Series(labels, [(now, value)]) for labels, value in series]).check()

    def annotations(self, name):
        return json.loads(self.shown("SHOW ALERTS", name=name)["annotations"])


@unittest.skipUnless(shutil.which("promtool"), "promtool is not installed")
class Promtool(TemplateCase):
    def write_rules(self, templates):
        path = pathlib.Path(self.nodes.folder, "rules.yml")
        path.write_text(json.dumps({"groups": [{"name": "g", "rules": [
            {"alert": "A", "expr": "m", "labels": {"n": str(n)}, "annotations": {"t": text}}
            for n, text in enumerate(templates)]}]}))
        return path

    def expand_there(self, templates):
        """promtool prints the alerts that it gets when a test expects none."""
        path = self.write_rules(templates).with_name("test.yml")
        path.write_text(json.dumps({"rule_files": ["rules.yml"], "tests": [{
            "input_series": [
                {"series": "{" + ",".join(f"{k}={json.dumps(v)}" for k, v in labels.items()) + "}",
                 "values": f"{value}"} for labels, value in SERIES],
            "alert_rule_test": [{"eval_time": "0s", "alertname": "A", "exp_alerts": []}]}]}))
        done = subprocess.run(["promtool", "test", "rules", path], capture_output=True, text=True)
        found = re.findall(
            rf'Labels:.* job="(\w+)", n="(\d+)".*\n *Annotations:{{(?:t=({QUOTED}))?',
            done.stdout + done.stderr)
        self.assertEqual(len(found), 3 * len(templates), (done.stdout + done.stderr)[:2000])
        return {(int(n), job): unquote(text) for job, n, text in found}

    def expand_here(self, templates, name):
        self.sql("CREATE OR REPLACE RULES f (GROUP g EVERY 1h (" + ", ".join(
            f"ALERT {name} OFFSET 0 LABELS (n = '{n}') ANNOTATIONS (t = {literal(text)}) "
            "AS PROMQL 'm'" for n, text in enumerate(templates)) + "))")
        rules = self.wait("the runs", lambda: all(
            row["last_run"] for row in self.sql("SHOW RULES")) and self.sql("SHOW RULES"))
        self.assertEqual({row["state"] for row in rules}, {"ok"})
        alerts = [(json.loads(row["labels"]), json.loads(row["annotations"]))
                  for row in self.sql("SHOW ALERTS") if row["name"] == name]
        return ({(int(labels["n"]), labels["job"]): texts.get("t", "") for labels, texts in alerts},
                [row["error"] for row in rules])

    def test_generated_templates_expand_as_in_prometheus(self):
        self.start()
        maker, wrong, failed_count = Maker(SEED), [], 0
        for first in range(0, COUNT, 400):
            templates = [maker.template() for _ in range(min(400, COUNT - first))]
            theirs = self.expand_there(templates)
            self.write_series()
            ours, errors = self.expand_here(templates, f"a{first}")
            self.assertEqual(ours.keys(), theirs.keys())
            for (n, job), text in theirs.items():
                fails = text.startswith("<error expanding template")
                failed_count += fails
                if not (errors[n] and "{{" in ours[n, job] if fails else ours[n, job] == text):
                    wrong.append((templates[n], text, ours[n, job], errors[n]))
        wrong.sort(key=lambda case: len(case[0]))
        self.assertFalse(len(wrong), "\n".join([REPLAY, *map(repr, wrong[:12])]))
        self.assertTrue(0 < failed_count < COUNT, failed_count)

    def test_a_label_is_refused_if_promtool_refuses_it(self):
        self.start()
        maker, wrong = Maker(SEED), []
        templates = [maker.damaged() for _ in range(COUNT)]
        done = subprocess.run(["promtool", "check", "rules", self.write_rules(templates)],
                              capture_output=True, text=True)
        refused = {int(n) - 1: why for n, why in re.findall(r'rule (\d+), "A": (.*)', done.stderr)}
        self.assertTrue(COUNT / 4 < len(refused) < COUNT, done.stderr[:2000])
        for n, text in enumerate(templates):
            status, body = self.nodes.http_sql(
                f"CREATE RULES f (GROUP g (ALERT a LABELS (a = {literal(text)}) AS PROMQL 'm')) "
                "DRY RUN", 0)
            # Stored rules may have blanks around a comment.
            if (status != 200) != (n in refused) and not re.search(r"{{-? +/\*.*\*/", text):
                wrong.append((text, refused.get(n), body.get("message")))
        wrong.sort(key=lambda case: len(case[0]))
        self.assertFalse(len(wrong), "\n".join([REPLAY, *map(repr, wrong[:12])]))


class Faults(TemplateCase):
    def test_a_condition_chooses_the_label(self):
        self.start()
        self.sql("CREATE ALERT a NOTIFY chat LABELS (severity = '{{ if gt $value 90.0 }}call"
                 "{{ else if gt $value 5.0 }}page{{ else }}mail{{ end }}') AS PROMQL 'vector(9)'")
        self.assertEqual(self.notices, "1 row matches now")
        self.message("a", severity="page")
        self.assertIsNone(self.shown("SHOW RULES", state="ok")["error"])

    def test_every_unsupported_action_is_reported(self):
        self.start()
        self.refused("CREATE ALERT a LABELS (s = '{{ lower 1 }}') AS PROMQL '1'",
                     'label "s": {{ lower 1 }}: there is no function lower')
        self.sql("CREATE ALERT a PAUSED ANNOTATIONS (a = '{{ one }} {{ $value }} {{ $two }}', "
                 "b = '{{ if $labels.x }}{{ gt $value 3 }}{{ query `four(` }}{{ end }}', "
                 "c = '{{ range $labels }}{{ match `five(` . }}{{ (toTime .).Six }}{{ end }}') "
                 "AS PROMQL '7'")
        for text in (self.notices, self.shown("SHOW RULES", state="paused")["error"]):
            self.assertRegex(text, "(?s)one.*two.*write a float as 5.0.*four.*five.*Six")
        self.sql("ALTER ALERT a RESUME")
        self.assertEqual(self.annotations("a")["a"], "{{ one }} 7 {{ $two }}")
        self.assertEqual(self.shown("SHOW RULES", state="ok")["error"].count("function one"), 1)

    def test_a_label_that_fails_with_the_data_fires_and_fails_its_rule(self):
        self.start()
        self.sql("CREATE ALERT a EVERY 100ms NOTIFY chat "
                 "LABELS (s = '{{ slice $labels.device 2 }}') AS SELECT device FROM t")
        self.put("x", 1)
        self.message("a", s="{{ slice $labels.device 2 }}")
        self.assertIn('label "s"', self.message("TidemarkRuleFailing")["annotations"]["summary"])
        self.assertIn("out of range", self.shown("SHOW RULES", state="failing")["error"])
        self.sql("DELETE FROM t")
        self.message("TidemarkRuleFailing", "resolved")

    def test_query_reads_only_the_database_of_the_rule(self):
        self.start()
        self.write_series("d", [({"__name__": "secret"}, 5)])
        rule = ("CREATE ALERT a ANNOTATIONS (all = '{{ range query `{__name__=~\".+\"}` }}"
                "{{ .Labels.__name__ }} {{ end }}.', one = '{{ query `secret` | first | value }}') "
                "AS SELECT 1 AS value")
        self.sql(rule)
        self.assertEqual(self.annotations("a")["all"], ".")
        self.assertIn("gives no series", self.shown("SHOW RULES", state="ok")["error"])
        self.sql(rule, database="d")
        rows = self.wait("the alert", lambda: self.sql("SHOW ALERTS", database="d"))
        self.assertEqual(json.loads(rows[0]["annotations"]), {"all": "secret .", "one": "5"})

    def test_query_has_only_the_privileges_of_the_rule(self):
        self.start()
        self.write_series()
        self.sql("CREATE USER admin PASSWORD 'secret'")
        self.nodes.password = "secret"
        self.sql("CREATE USER ann PASSWORD 'ann'; GRANT ALL ON DATABASE defaultdb TO ann")
        text = "{{ query `other` | len }}"
        self.sql(f"CREATE ALERT a EVERY 100ms ANNOTATIONS (n = '{text}') AS SELECT 1 AS value",
                 login=("ann", "ann"))
        self.assertEqual(self.annotations("a"), {"n": "3"})
        self.sql("REVOKE ALL ON DATABASE defaultdb FROM ann")
        self.wait("the refusal", lambda: "permission denied" in str(self.sql("SHOW RULES")))

    def test_an_annotation_beyond_the_limits_stops_no_alert(self):
        self.start()
        endless = "{{ range 1000000000000 }}{{ end }}"
        self.sql("CREATE ALERT a ANNOTATIONS (long = '{{ range 99999 }}é{{ end }}', summary = 's', "
                 f"slow = '{endless}') AS SELECT 1 AS value")
        texts = self.annotations("a")
        self.assertEqual((set(texts["long"]), texts["slow"], texts["summary"]),
                         ({"é"}, endless, "s"))
        self.assertIn("too many steps", self.shown("SHOW RULES", state="ok")["error"])


unittest.main()
