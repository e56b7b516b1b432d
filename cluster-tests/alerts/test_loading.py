# SPDX-License-Identifier: Apache-2.0
"""tidemark rules load: what it removes, how it names files, and what it accepts.

    test_loading.py PROGRAMS [unittest arguments]
"""

import os
import pathlib
import shutil
import subprocess
import unittest

from alert_case import PROGRAMS, AlertCase

ALERT = "{alert: A, expr: up}"


def group(name, *rules, more=""):
    return f"groups: [{{name: {name}, {more}rules: [{', '.join(rules)}]}}]"


def alerts(name, *names):
    return group(name, *(f"{{alert: {alert}, expr: up}}" for alert in names))


class Loading(AlertCase):
    def setUp(self):
        self.start()
        self.folder = pathlib.Path(self.nodes.folder, "files")

    def write(self, path, text):
        (self.folder / path).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / path).write_text(text + "\n")

    def load(self, *arguments, code=0, stdin=subprocess.DEVNULL):
        done = subprocess.run(
            [os.path.abspath(f"{PROGRAMS}/tidemark"), f"--endpoints={self.nodes.clients[0]}",
             "rules", "load", "defaultdb", *arguments],
            cwd=self.folder, stdin=stdin, capture_output=True, text=True, timeout=300)
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stderr

    def stored(self):
        return sorted(f"{row['file']}:{row['name']}" for row in self.sql("SHOW RULES"))

    def test_each_removed_rule_is_named(self):
        self.write("pg/rules.yml", alerts("pg", "Down", "Slow", "Slow"))
        self.write("redis/rules.yml", group("redis", "{alert: Down, expr: redis_up}"))
        self.assertNotIn("removed", self.load("pg/rules.yml"))
        self.assertEqual(self.load("redis/rules.yml", "--dry-run").count("would be removed"), 3)
        self.write("pg/rules.yml", group("pg", "{alert: Down, expr: up, labels: {a: b}}",
                                         "{alert: Slow, expr: up}"))
        self.assertEqual(self.load("pg/rules.yml", "--quiet"), 'tidemark: WARNING: alert "Slow" of '
                         'group "pg" is removed, because the new "rules.yml" lacks it\n')
        self.assertRegex(self.load("redis/rules.yml"),
                         '"Down" of group "pg" is removed.*\n.*"Slow"')
        self.sql("CREATE OR REPLACE RULES 'rules.yml' ()")
        self.assertIn('"Down" of group "redis" is removed', self.notices)

    def test_rules_that_move_between_the_files_of_a_load_are_not_removed(self):
        self.write("d/a.yml", alerts("g", "A", "Both"))
        self.write("d/b.yml", alerts("g", "B", "Both"))
        self.load("d")
        self.sql('ALTER ALERT "A" PAUSE')
        self.write("d/a.yml", alerts("g", "B", "Both"))
        self.write("d/b.yml", group("g", "{alert: A, expr: up > 0}"))
        for flags in (["--dry-run"], []):
            (warning,) = [line for line in self.load("d", *flags).splitlines() if "remov" in line]
            self.assertRegex(warning, '"Both" .* "d/b.yml" lacks it')
        self.assertEqual(self.stored(), ["d/a.yml:B", "d/a.yml:Both", "d/b.yml:A"])
        self.shown("SHOW RULES", name="A", state="paused")
        self.refused("CREATE RULES f (), f ()", "two files named")

    def test_a_terminal_is_asked_if_the_files_share_no_group(self):
        keyboard, terminal = os.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        self.write("a/rules.yml", alerts("a", "A"))
        self.write("b/rules.yml", alerts("b", "B"))
        for _ in range(2):
            self.assertNotIn("[y/N]", self.load("a/rules.yml", stdin=terminal))
        for answer, code, name in ((b"n\n", 1, "A"), (b"y\n", 0, "B")):
            os.write(keyboard, answer)
            self.assertIn("[y/N]", self.load("b/rules.yml", stdin=terminal, code=code))
            self.assertEqual(self.stored(), [f"rules.yml:{name}"])
        self.assertNotIn("[y/N]", self.load("a/rules.yml", "--yes", stdin=terminal))

    def test_files_of_equal_names_stay_apart_however_they_are_loaded(self):
        self.write("all/pg/rules.yml", alerts("g", "PgDown"))
        self.write("all/redis/rules.yml", alerts("g", "RedisDown"))
        self.write("all/.old/rules.yml", alerts("g", "Hidden"))
        self.write("all/README.md", "text")
        for paths in (("all/pg/rules.yml", "all/redis/rules.yml"), ("all/",), (".",), ("all/pg",),
                      ("all/redis/rules.yml",), ("all", f"{self.folder}/all/pg/rules.yml")):
            self.assertNotIn("WARNING", self.load(*paths))
            self.assertEqual(self.stored(), ["pg/rules.yml:PgDown", "redis/rules.yml:RedisDown"])
        for name in "ab":
            self.write(f"{name}/x.yaml", alerts("g", name))
            self.assertIn(f"has the name '{name}/x.yaml'", self.load(name))
        self.assertEqual(len(self.stored()), 4)
        self.load("all", "--name=x", code=2)

    def test_a_copy_under_another_path_is_pointed_out(self):
        self.write("v1/a.yml", alerts("g", "A"))
        (self.folder / "current").symlink_to("v1")
        self.assertNotIn("WARNING", self.load("current"))
        self.assertIn("also run in the stored file 'current/a.yml'", self.load("v1"))

    def test_a_mistake_in_one_file_loads_none(self):
        self.write("d/a.yml", alerts("g", "A"))
        for text in ("groups: [", group("g", "{alert: B, expr: 'up('}")):
            self.write("d/b.yml", text)
            self.assertIn("d/b.yml: ", self.load("d", code=1))
            self.assertEqual(self.stored(), [])
        self.write("none/a.txt", "")
        self.assertIn("no file whose name ends in .yml", self.load("none", code=1))

    def test_an_empty_file_removes_nothing(self):
        self.write("a.yml", "")
        self.assertIn("has no rules", self.load("a.yml"))
        self.sql("CREATE RULES 'a.yml' (GROUP g (ALERT a AS PROMQL 'up'))")
        self.assertIn("DROP RULES", self.load("a.yml", code=1))
        self.assertEqual(self.stored(), ["a.yml:a"])

    def test_what_an_earlier_release_took_can_be_imported_and_loaded_again(self):
        self.write("a.yml", group("g", "{alert: A, expr: '1', labels: {s: '{{ old }}'}}",
                                  "{record: 'a{b}', expr: '1'}"))
        self.assertIn("there is no function old", self.load("a.yml", code=1))
        self.sql("CREATE DATABASE d")
        self.sql("CREATE RULES 'a.yml' (GROUP g (ALERT \"A\" LABELS (s = 'X') AS PROMQL '1', "
                 "RECORD \"a_b_\" AS PROMQL '1'))", database="d")
        self.nodes.run("export", "d", f"{self.folder}/export")
        for path in (self.folder / "export").glob("*.sql"):
            path.write_text(path.read_text().replace("'X'", "'{{ old }}'")
                            .replace("a_b_", '"a{b}"').replace('""', '"'))
        imported = self.nodes.run("import", f"{self.folder}/export", "--database=defaultdb").stderr
        for warnings in (imported, self.load("a.yml")):
            self.assertRegex(warnings, "(?s)no function old.*cannot have braces")
        self.assertIn("{{ old }}", self.shown("SHOW ALERTS", name="A")["labels"])
        self.assertIn("no function old", self.shown("SHOW RULES", state="failing")["error"])

    @unittest.skipUnless(shutil.which("promtool"), "promtool is not installed")
    def test_it_accepts_and_refuses_as_promtool_does(self):
        groups = ["interval: 0s", "interval: 0", "interval: x", "limit: -1", "limit: 0x10",
                  "limit: 1_000", "limit: 5.0", "limit: 99999999999", "limit: many", "rule: 1"]
        rules = ["{alert: A, expr: up, labels: Null}", "{alert: A, expr: up, labels: []}", "~",
                 "{alert: A, record: '', expr: 1}", "{alert: '', record: a, expr: up}",
                 "{alert: A, record: a, expr: up}", "{record: a, expr: up, for: 0s}",
                 "{record: a, expr: up, for: 1s}", "{record: a, expr: up, annotations: {}}",
                 "{record: a, expr: up, annotations: {a: b}}", "{record: 'a{b=\"c\"}', expr: up}",
                 "{record: a, expr: up, labels: {a: '{{ if }}'}}", "{alert: A}", "{expr: up}",
                 "{alert: A, expr: up, labels: {a: '{{ if 1 }}'}}",
                 "{alert: A, expr: up, labels: {a: '{{ gt $value 1 }}'}}",
                 "{alert: A, expr: up, labels: {__name__: a}}",
                 "&a {alert: A, expr: up}, &b {alert: B, expr: up, for: 1m}, {<<: [*a, *b]}"]
        for text in ([group("g", ALERT, more=f"{more}, ") for more in groups] + ["", "groups: [~]"]
                     + [group("g", rule) for rule in rules]):
            with self.subTest(text):
                self.write("a.yml", text)
                theirs = subprocess.run(["promtool", "check", "rules", self.folder / "a.yml"],
                                        capture_output=True)
                self.load("a.yml", "--dry-run", code=theirs.returncode)


unittest.main()
