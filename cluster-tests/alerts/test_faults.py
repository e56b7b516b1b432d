# SPDX-License-Identifier: Apache-2.0
"""Alerts through killed and paused leaders, a lost majority, full disks and wrong clocks.

    test_faults.py PROGRAMS [unittest arguments]
"""

import os
import pathlib
import signal
import tempfile
import time
import unittest

from alert_case import HOT, PROGRAMS, AlertCase, seconds_of
from harness import FULL, SqlCluster
from harness.clock_cluster import ClockCluster
from harness.receiver import Receiver

DEVICES = 50
ROOM_IN_RESERVE = 768 * 1024  # free bytes: too few for a write, but enough for a checkpoint


class Failover(AlertCase):
    def depose(self, number):
        """Kills or pauses the leader. Returns it once another node runs the rules."""
        old = self.nodes.await_leader()
        if number == signal.SIGKILL:
            self.nodes.stop(old, number)
        else:
            self.nodes.processes[old].send_signal(number)
        self.node = self.wait("a new leader", lambda: [
            i for i in range(3) if i != old and self.metric("tidemark_rules", i)])[0]
        return old

    def test_a_failover_keeps_timers_and_messages_and_a_minority_reports(self):
        self.start(3, "--notify-health=chat")
        self.other.status = 503
        self.put("a", 90)
        self.sql(f"CREATE ALERT slow EVERY 100ms FOR 2500ms NOTIFY chat {HOT}")
        self.sql(f"CREATE ALERT unsent EVERY 100ms NOTIFY other {HOT}")
        self.wait("a committed alert", lambda: self.other.refused)
        since = self.shown("SHOW ALERTS", name="slow")["since"]
        self.wait("four fifths", lambda: time.time() > seconds_of(since) + 2)
        old = self.depose(signal.SIGKILL)
        self.other.recover()
        self.assertEqual(self.message("unsent", receiver=self.other),
                         self.other.refused[0]["alerts"][0])
        self.wait("a run at the end of FOR", lambda: seconds_of(since) + 2.5 < seconds_of(
            self.shown("SHOW RULES", name="slow", state="ok")["last_run"]))
        row = self.shown("SHOW ALERTS", name="slow")
        self.assertEqual((row["state"], row["since"]), ("firing", since))
        self.assertGreater(seconds_of(self.message("slow")["startsAt"]), seconds_of(since) + 2.499)

        self.message("TidemarkDown", instance=f"n{old + 1}")
        self.nodes.stop(self.node, signal.SIGKILL)
        self.message("TidemarkNoLeader", instance=f"n{4 - old - self.node}")
        self.message("TidemarkDown", instance=f"n{self.node + 1}")

    def test_each_transition_is_delivered_and_no_other(self):
        """The leader goes before it has seen a change, or between its commit and the delivery."""
        self.start(3)
        self.sql(f"INSERT INTO t SELECT n::text, 0 FROM generate_series(1, {DEVICES}) n")
        self.sql(f"CREATE ALERT hot EVERY 100ms NOTIFY chat {HOT}")
        rounds = 20 if FULL else 2
        for i in range(rounds):
            self.chat.refused.clear()
            self.chat.status = 503 if i % 3 == 1 else 200
            self.sql(f"UPDATE t SET value = {0 if i % 2 else 90}")
            self.wait("an attempt", lambda: self.chat.status == 200 or self.chat.refused)
            pauses = i % 4 in (1, 2)
            old = self.depose(signal.SIGSTOP if pauses else signal.SIGKILL)
            self.chat.recover()
            self.wait("the messages", lambda: len(self.chat.alerts("hot")) >= (i + 1) * DEVICES)
            if pauses:
                self.nodes.processes[old].send_signal(signal.SIGCONT)
            else:
                self.nodes.start(old)
            self.wait("a healthy cluster", self.nodes.healthy)
        self.wait("no alert", lambda: not self.sql("SHOW ALERTS"))
        for device in range(1, DEVICES + 1):
            self.assertEqual([a["status"] for a in self.chat.alerts("hot", device=str(device))],
                             ["firing", "resolved"] * (rounds // 2))

    def test_a_leader_that_was_frozen_repeats_no_alert_that_has_ended(self):
        def ends():
            return [a["endsAt"] for body in list(manager.bodies) for a in body]

        manager = self.enterContext(Receiver())
        self.start(3, f"--alertmanager=ops={manager.url}")
        self.put("a", 90)
        self.sql(f"CREATE ALERT hot EVERY 100ms NOTIFY ops {HOT}")
        self.wait("a repeat", lambda: len(ends()) > 1)
        old = self.depose(signal.SIGSTOP)
        frozen = time.time()
        self.put("a", 0)
        self.wait("the end", lambda: seconds_of(ends()[-1]) < time.time())
        self.wait("a freeze that counts as an outage", lambda: time.time() > frozen + 2)
        thawed, known = time.time(), len(ends())
        self.nodes.processes[old].send_signal(signal.SIGCONT)
        self.wait("a healthy cluster", self.nodes.healthy)
        count = len(ends())
        self.wait("a repeat of the end", lambda: len(ends()) > count)
        # A firing alert is valid for four minutes from its request.
        self.assertLess(max(map(seconds_of, ends()[known:])), thawed + 239)


class Disks(AlertCase):
    def start_faulty(self, count, *flags, segment="64KiB"):
        programs = self.enterContext(tempfile.TemporaryDirectory())
        os.symlink(f"{PROGRAMS}/tidemarkd-faulty", f"{programs}/tidemarkd")
        os.symlink(f"{PROGRAMS}/tidemark", f"{programs}/tidemark")
        self.start(count, "--test-small-segments", f"--wal-segment-size={segment}", *flags,
                   nodes=SqlCluster(programs, count))
        return [pathlib.Path(f"{self.nodes.data(i)}.fault") for i in range(count)]

    def fill(self, faults, room=0):
        for fault in faults:
            fault.write_text(f"room {room}")
        self.wait("a refused write", lambda: self.nodes.http_sql(
            f"INSERT INTO t VALUES ('{os.urandom(400).hex()}')")[0] != 200)

    def watch_sleepers(self):
        self.sql("CREATE ALERT busy EVERY 100ms NOTIFY chat AS SELECT DISTINCT 1 AS value "
                 "FROM pg_stat_activity WHERE query = 'SELECT pg_sleep(600)'")

    def start_sleeper(self):
        sleeper = self.nodes.http_post("/api/v1/sql", '{"sql": "SELECT pg_sleep(600)"}',
                                       self.nodes.await_leader())
        self.addCleanup(sleeper.close)
        self.message("busy")
        return sleeper

    def test_an_alert_that_fired_on_full_disks_ends_after_a_restart(self):
        faults = self.start_faulty(3, segment="256KiB")
        self.watch_sleepers()
        self.fill(faults, room=ROOM_IN_RESERVE)
        self.start_sleeper()
        for i in range(3):
            self.nodes.stop(i, signal.SIGKILL)
        for fault in faults:
            fault.unlink()
        self.nodes.start_all()
        self.message("busy", "resolved")

    def test_no_alert_ends_on_a_full_disk_and_its_missed_times_are_recorded(self):
        faults = self.start_faulty(1)
        self.watch_sleepers()
        self.sql("CREATE RULES f (GROUP g EVERY 500ms (RECORD r OFFSET 0 AS PROMQL '1'))")
        self.shown("SHOW RULES", name="r", state="ok")
        sleeper = self.start_sleeper()
        self.fill(faults)
        full = time.time()
        sleeper.close()
        self.wait("an outage", lambda: time.time() > full + 4)
        freed = time.time()
        faults[0].unlink()
        self.assertGreater(seconds_of(self.message("busy", "resolved")["endsAt"]), freed + 1)
        self.assertGreaterEqual(int(self.shown(
            f"SELECT value FROM promql('count_over_time(r[3s] @ {freed})')")["value"]), 6)

    def test_rules_wait_after_a_stalled_disk(self):
        (fault,) = self.start_faulty(1)
        self.watch_sleepers()
        sleeper = self.start_sleeper()
        fault.write_text("hang 600000")
        self.addCleanup(self.nodes.http_post(
            "/api/v1/sql", '{"sql": "INSERT INTO t VALUES (1)"}').close)
        self.wait("a stall", lambda: self.metric("tidemark_disk_stalled"))
        stalled = time.time()
        sleeper.close()
        self.wait("an outage", lambda: time.time() > stalled + 3)
        freed = time.time()
        fault.unlink()
        self.assertGreater(seconds_of(self.message("busy", "resolved")["endsAt"]), freed + 1)

    def test_full_disks_silence_nothing(self):
        faults = self.start_faulty(3, "--notify-health=chat")
        self.watch_sleepers()
        self.fill(faults)
        self.message("TidemarkDiskFull")
        sleeper = self.start_sleeper()
        self.message("TidemarkRuleStoreFailing")
        for fault in faults:
            fault.unlink()
        self.message("TidemarkRuleStoreFailing", "resolved")
        sleeper.close()
        self.message("busy", "resolved")


class Nodes(AlertCase):
    def test_the_trial_run_of_a_new_rule_has_the_time_limit_of_its_runs(self):
        self.start()
        create = ("CREATE ALERT a EVERY 1s PAUSED AS SELECT count(*) AS value "
                  "FROM generate_series(1, 1000000000000) n WHERE md5(n::text) = ''")
        self.sql("ALTER DATABASE defaultdb SET statement_timeout = 100")
        self.refused(create, "statement timeout")
        self.sql("SET statement_timeout = 0; ALTER DATABASE defaultdb RESET statement_timeout")
        self.sql(create)
        self.assertEqual(self.notices, 'rule "a" will fail while its query takes more than 10 s; '
                                       "narrow the query")
        self.shown("SHOW RULES", name="a")

    def test_a_restart_records_no_sample_between_the_regular_ones(self):
        def load(value):
            self.sql("CREATE OR REPLACE RULES f ("
                     f"GROUP g EVERY 365d (RECORD r OFFSET 0 AS PROMQL '{value}'), "
                     "GROUP h EVERY 365d (RECORD s OFFSET 0 AS PROMQL 'time()', "
                     "ALERT fresh OFFSET 0 NOTIFY chat AS PROMQL 's == time()'))")

        self.start()
        load("1")
        self.shown("SELECT value FROM promql('r')", value="1")
        self.message("fresh")
        self.assertEqual(self.nodes.stop(0, signal.SIGTERM), 0)
        self.nodes.start_all()
        for name in ("r", "fresh"):
            self.shown("SHOW RULES", name=name, state="ok")
        self.assertEqual([row["state"] for row in self.sql("SHOW ALERTS")], ["firing"])
        before = self.shown("SHOW RULES", name="r")["last_run"]
        load("2")
        self.wait("a run", lambda: self.shown("SHOW RULES", name="r")["last_run"]
                  not in (None, before))
        self.assertEqual(self.sql("SELECT value FROM promql('sum_over_time(r[1h])')"),
                         [{"value": "1"}])
        self.assertEqual(self.sql("SELECT value FROM promql('count_over_time(s[1h])')"),
                         [{"value": "1"}])

    def test_a_changed_rule_records_at_its_next_regular_time(self):
        def load(group, value):
            self.sql(f"CREATE OR REPLACE RULES f (GROUP {group} (RECORD r OFFSET 0 AS PROMQL "
                     f"'{value}', ALERT a OFFSET 0 NOTIFY chat AS PROMQL 'r != {value}'))")

        self.start()
        changes = (("g EVERY 365d", 1), ("g EVERY 364d", 1), ("h EVERY 364d", 1))
        for i, change in enumerate(changes):
            load(*change)
            self.wait("a run", lambda i=i: self.metric("tidemark_rule_runs_total") >= 2 * i + 2)
            self.assertEqual(self.sql("SELECT value FROM promql('count_over_time(r[1h])')"),
                             [{"value": "1"}], change)
        for value in "234":
            load("h EVERY 1s", value)
            self.shown("SELECT value FROM promql('r')", value=value)
        self.assertEqual(self.sql("SELECT count(DISTINCT time - date_trunc('second', time)) AS n "
                                  "FROM samples WHERE __name__ = 'r' AND value > 1"), [{"n": "1"}])
        self.assertEqual(self.chat.alerts("a"), [])

    def test_no_alert_resolves_while_the_table_of_samples_is_gone(self):
        self.start()
        self.sql("CREATE RULES f (GROUP g EVERY 100ms (RECORD r OFFSET 0 AS PROMQL '1', "
                 "ALERT a OFFSET 0 NOTIFY chat AS PROMQL 'r'))")
        self.sql("CREATE ALERT b EVERY 100ms NOTIFY chat AS SELECT value FROM promql('r')")
        for name in "ab":
            self.message(name)
        # A write that is under way would create the table again.
        self.sql("CREATE OR REPLACE RULES f (GROUP g EVERY 365d (RECORD r OFFSET 0 AS PROMQL '2', "
                 "ALERT a OFFSET 0 NOTIFY chat AS PROMQL 'r', ALERT z AS PROMQL 'none'))")
        self.shown("SHOW RULES", name="z", state="ok")
        self.sql("ALTER TABLE samples RENAME TO old")
        self.assertIn("was dropped", self.shown("SHOW RULES", name="b", state="failing")["error"])
        self.sql("CREATE ALERT gone EVERY 100ms NOTIFY chat AS PROMQL 'absent(r)'")
        self.message("gone")
        self.assertEqual(self.nodes.stop(0, signal.SIGTERM), 0)
        self.nodes.start_all()
        for name in "rab":
            self.shown("SHOW RULES", name=name, state="failing")
        self.sql("ALTER TABLE old RENAME TO samples")
        self.shown("SHOW RULES", name="b", state="ok")
        self.assertEqual([self.chat.alerts(name, "resolved") for name in "ab"], [[], []])

    def test_the_status_warns_of_different_receivers(self):
        nodes = SqlCluster(PROGRAMS, 3, ["--test-alert-speed=100"])
        nodes.variables[0] = {"TIDEMARK_WEBHOOK": f"lone=http://{nodes.https[0]}/"}
        with nodes:
            nodes.wait("a warning", lambda: "different receivers" in nodes.run("status").stdout)


class Clocks(AlertCase):
    def restart(self, offset):
        self.assertEqual(self.nodes.stop(0, signal.SIGTERM), 0)
        self.nodes.set_clocks(offset)
        self.nodes.start_all()

    def test_a_jump_of_the_clock_neither_ends_nor_stops_a_timer(self):
        self.start(nodes=ClockCluster(PROGRAMS, 1))
        self.put("a", 90)
        self.sql(f"CREATE ALERT hot EVERY 100ms FOR 30m {HOT}")
        self.shown("SHOW ALERTS", state="pending")
        for offset, seconds in (("+2d", 2 * 86400), ("-1d", -86400)):
            self.nodes.set_clocks(offset)
            self.await_runs()
            (row,) = self.sql("SHOW ALERTS")
            self.assertEqual(row["state"], "pending")
            self.assertAlmostEqual(seconds_of(row["since"]), time.time() + seconds, delta=600)

    def test_a_short_outage_holds_the_states_and_a_long_one_restarts_the_timers(self):
        self.start(nodes=ClockCluster(PROGRAMS, 1))
        self.put("a", 90)
        for name, duration in (("long", "1h"), ("short", "5m"), ("now", "0")):
            self.sql(f"CREATE ALERT {name} EVERY 100ms FOR {duration} NOTIFY chat {HOT}")
        self.wait("three alerts", lambda: len(self.sql("SHOW ALERTS")) == 3)
        self.put("b", 90)
        self.message("now", device="b")
        begin = time.time() + 600
        self.restart("+10m")
        self.assertGreater(seconds_of(self.message("short")["startsAt"]), begin + 1)
        self.restart("+3h")
        self.shown("SHOW RULES", name="long", state="ok")
        self.await_runs(6)
        self.assertEqual(self.shown("SHOW ALERTS", name="long")["state"], "pending")

    def test_rules_run_although_the_node_keeps_restarting(self):
        def is_sent_within(seconds):
            end = time.time() + seconds
            self.wait("the next outage",
                      lambda: self.chat.alerts("late") or time.time() > end)
            return self.chat.alerts("late")

        self.start(nodes=ClockCluster(PROGRAMS, 1), speed=1)
        self.sql("CREATE RULES f (GROUP g EVERY 100ms (RECORD r OFFSET 0 AS PROMQL 'time()', "
                 f"ALERT late OFFSET 0 NOTIFY chat AS PROMQL 'r > {time.time() + 170}', "
                 "ALERT first NOTIFY chat AS PROMQL '1'))")
        self.sql(f"CREATE ALERT hot EVERY 100ms NOTIFY chat {HOT}")
        self.message("first")
        for count in range(1, 10):
            self.restart(f"+{3 * count}m")
            if is_sent_within(count * count / 4):
                break
        self.assertTrue(self.chat.alerts("late"))
        self.assertGreater(count, 2)
        self.restart(f"+{3 * count + 3}m")
        self.put("a", 90)
        begin = time.time()
        self.message("hot")
        self.assertLess(time.time(), begin + 100)  # a wait would take two minutes

    def test_a_series_that_vanishes_between_two_leaders_gets_a_stale_marker(self):
        self.start(nodes=ClockCluster(PROGRAMS, 1))
        self.sql("CREATE RULES f (GROUP g EVERY 100ms (RECORD r OFFSET 0 "
                 f"AS PROMQL 'vector(time()) < {time.time() + 100}'))")
        self.wait("a sample", lambda: self.sql("SELECT * FROM promql('r')"))
        self.restart("+2m")
        self.wait("a stale marker", lambda: not self.sql("SELECT * FROM promql('r')"))


unittest.main()
