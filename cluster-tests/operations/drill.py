# SPDX-License-Identifier: Apache-2.0
"""'tidemark drill', and 'tidemark hash' under load, on a cluster with TLS and users."""

import contextlib
import json
import os
import re
import signal
import subprocess
import unittest

from harness import WAIT_SECONDS, SqlCluster, take_programs

PROGRAMS = take_programs()


class Drill(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(SqlCluster(PROGRAMS, 3, tls=True, password="a long secret"))
        cls.c.client_flags.append("--timeout=50s")

    def setUp(self):
        self.c.wait("a healthy cluster", self.c.healthy)

    def tearDown(self):
        self.assertNotIn("drill_", self.c.run("db", "list").stdout)

    def start(self, *arguments, stdin=subprocess.DEVNULL):
        process = self.enterContext(subprocess.Popen(
            self.c.command(*arguments), stdin=stdin, stdout=subprocess.PIPE,
            stderr=subprocess.PIPE, text=True))
        self.addCleanup(process.kill)
        return process

    def await_note(self, drill, pattern):
        for line in drill.stderr:
            if found := re.search(pattern, line):
                return found
        self.fail(f"the drill has ended without '{pattern}'")

    def watch(self):
        drill = self.start("drill", "--yes", "--watch=60s", "--format=json")
        database = self.await_note(drill, r"drill_\w+")[0]
        self.await_note(drill, "watching")
        return drill, database

    def end(self, drill, code, number=signal.SIGINT):
        drill.send_signal(number)
        out, notes = drill.communicate(timeout=WAIT_SECONDS)
        self.assertEqual(drill.returncode, code, notes)
        return json.loads(out)

    def test_each_voter_leads_and_the_hashes_meet_under_other_load(self):
        load = self.start("bench", "--hosts=10", "--duration=300h", "--rows=1", "--rate=1000")
        report = json.loads(self.c.run("drill", "--yes", "--format=json").stdout)
        self.assertEqual([report[key] for key in ("passed", "rows_lost", "rows_doubled",
                                                  "nodes_agree", "nodes_compared")],
                         [True, 0, 0, True, 3])
        self.assertEqual({e["node"] for e in report["events"] if e["event"] == "leader"},
                         {"n1", "n2", "n3"})
        self.assertGreaterEqual(min(n["rows_acknowledged"] for n in report["nodes"]), 80)
        hashes = [json.loads(self.c.run("hash", "--format=json").stdout) for _ in range(3)]
        self.assertLess(hashes[0]["nodes"][0]["index"], hashes[-1]["nodes"][0]["index"])
        self.assertIsNone(load.poll())

    def test_a_watch_reports_a_killed_leader_and_the_next_drill_is_refused(self):
        drill, _ = self.watch()
        leader = self.c.await_leader()
        name = f"n{leader + 1}"
        self.c.stop(leader, signal.SIGKILL)
        self.addCleanup(self.c.start, leader)
        self.await_note(drill, f"{name} takes no writes")
        report = self.end(drill, 0)
        self.assertEqual((report["rows_lost"], report["nodes_compared"]), (0, 2))
        self.assertIn(("stopped", name), [(e["event"], e["node"]) for e in report["events"]])
        self.assertGreaterEqual(report["nodes"][leader]["gap_ms_max"], 1000)
        refused = self.c.run("drill", "--yes", check=False)
        self.assertEqual(refused.returncode, 4)
        self.assertIn(f"node {name}: no response", refused.stderr)

    def test_nodes_that_refuse_to_hash_are_not_called_equal(self):
        self.c.psql("CREATE USER bob PASSWORD 'a long secret'")
        command = [re.sub(r"^(--user=)?admin$", r"\1bob", str(word))
                   for word in self.c.command("hash", "--format=json")]
        refused = subprocess.run(command, capture_output=True, text=True, timeout=WAIT_SECONDS,
                                 check=False)
        self.assertIn("only an admin may", refused.stderr)
        self.assertEqual((refused.returncode, json.loads(refused.stdout)["equal"]), (3, False))

    def test_a_removed_row_and_a_doubled_one_fail_it(self):
        for key, change in (
                ("rows_lost", "DELETE FROM writes WHERE n = {}"),
                ("rows_doubled", "INSERT INTO writes (ts, n, node) VALUES (now(), {}, 'x')")):
            drill, database = self.watch()
            number = self.c.psql("SELECT min(n) FROM writes", database=database)
            self.c.psql(change.format(number), database=database)
            report = self.end(drill, 1)
            self.assertEqual((report["passed"], report[key]), (False, 1))

    def test_a_signal_leaves_no_database(self):
        for number in (signal.SIGTERM, signal.SIGHUP):
            with contextlib.ExitStack() as stack:  # the drill would inherit an ignored signal
                stack.callback(signal.signal, number, signal.signal(number, signal.SIG_DFL))
                drill, _ = self.watch()
            report = self.end(drill, 1, number)
            self.assertEqual((report["failure"], report["rows_lost"]), ("interrupted", None))

    def test_it_asks_first(self):
        self.assertEqual(self.start("drill").wait(WAIT_SECONDS), 2)
        keyboard, terminal = os.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        for answer, code in ((b"n\n", 1), (b"y\n", 0)):
            os.write(keyboard, answer)
            drill = self.start("drill", "--watch=50ms", stdin=terminal)
            self.assertIn("[y/N]", drill.communicate(timeout=WAIT_SECONDS)[1])
            self.assertEqual(drill.returncode, code)


if __name__ == "__main__":
    unittest.main()
