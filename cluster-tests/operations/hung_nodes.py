# SPDX-License-Identifier: Apache-2.0
"""What clients and the other nodes do about a node that is stopped with SIGSTOP.

The clients' timeout is longer than any wait of these tests, so only the watch for hangs can help.
"""

import contextlib
import os
import pathlib
import signal
import subprocess
import tempfile
import unittest

import psycopg

from harness import SqlCluster, take_programs
from testbed.mqtt_nodes import MOSQUITTO, Broker, Subscriber

PROGRAMS = take_programs()
PATIENCE_SECONDS = 40  # less than the keepalive of a connection needs


class Case(unittest.TestCase):
    OPTIONS = {}

    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(SqlCluster(PROGRAMS, 3, **cls.OPTIONS))

    def setUp(self):
        self.c.wait("a healthy cluster", self.c.healthy)

    @contextlib.contextmanager
    def hung(self, node=0):
        self.c.processes[node].send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.c.processes[node].pid, os.WSTOPPED)
        try:
            yield
        finally:
            self.c.processes[node].send_signal(signal.SIGCONT)

    def start(self, *arguments):
        """Returns the process, and a function that gives its output so far."""
        file = self.enterContext(tempfile.NamedTemporaryFile())
        process = self.enterContext(subprocess.Popen(
            self.c.command("--timeout=10m", *arguments), stdout=file, stderr=file))
        self.addCleanup(process.kill)
        return process, pathlib.Path(file.name).read_text

    def finish(self, process, output):
        self.assertEqual(process.wait(PATIENCE_SECONDS), 0, output())

    def await_text(self, output, text):
        self.c.wait(text, lambda: text in output(), PATIENCE_SECONDS)

    def await_event(self, node, since, pattern):
        self.c.wait(pattern, lambda: bool(self.c.log_lines(node, since, pattern)))


class Clients(Case):
    def import_line(self, line):
        path = pathlib.Path(self.c.folder, line.split()[0])
        path.write_text(line + "\n")
        return self.start("import", path, "--lines=defaultdb")

    def test_a_repeatable_write_leaves_and_does_not_land_later(self):
        self.c.write_lines("defaultdb", "air v=0 1")
        self.c.run("node", "transfer", "n2", check=False)
        with self.hung():
            self.finish(*self.import_line("air v=1 1000000000"))
            self.assertEqual(self.c.psql("SELECT v FROM air", 1), "1")
            self.c.psql("UPDATE air SET v = 2", 1)
        self.c.psql("CHECKPOINT")
        self.assertEqual(self.c.psql("SELECT v FROM air"), "2")

    def test_what_cannot_be_repeated_reports_the_hang_and_takes_effect_once(self):
        """An import leaves a node that hangs from the start, so a lock holds up its write."""
        self.c.run("node", "transfer", "n2", check=False)
        self.c.psql("CREATE TABLE visits (id bigint)")
        sleeper = "FROM pg_stat_activity WHERE query LIKE 'SELECT pg_sleep%'"
        statement = self.start("sql", "-e", "SELECT pg_sleep(600)")
        self.c.wait("the statement", lambda: self.c.psql(f"SELECT count(*) {sleeper}") == "1")
        with contextlib.closing(psycopg.connect(self.c.dsn(1))) as holder:
            holder.execute("LOCK TABLE visits")
            write = self.import_line("visits id=1i")
            self.c.wait("the write", lambda: self.c.psql(
                "SELECT count(*) FROM pg_locks WHERE NOT granted") != "0")
            with self.hung():
                for _, output in (statement, write):
                    self.await_text(output, f"{self.c.clients[0]} does not respond; waiting")
        self.finish(*write)
        self.assertEqual(self.c.psql("SELECT count(*) FROM visits"), "1")
        self.assertIsNone(statement[0].poll())

    def test_a_slow_node_is_not_left(self):
        self.c.psql("CREATE TABLE gate (id bigint PRIMARY KEY)")
        holder = self.start("sql", "-e", "BEGIN; LOCK TABLE gate; SELECT pg_sleep(2); COMMIT")
        self.c.wait("the lock", lambda: holder[0].poll() is not None or self.c.psql(
            "SELECT count(*) FROM pg_locks WHERE mode = 'AccessExclusiveLock'") != "0")
        for process, output in (self.import_line("gate id=1i"), holder):
            self.finish(process, output)
            self.assertNotIn("does not respond", output())

    @unittest.skipUnless(MOSQUITTO, "there is no Mosquitto")
    def test_the_subscriber_and_the_benchmark_leave_a_hung_leader(self):
        self.c.run("node", "transfer", "n1", check=False)
        broker = self.enterContext(Broker(self.c))
        subscriber = self.enterContext(Subscriber(
            self.c, f"--broker={broker.url}", "--topic=d/{device}", "--table=defaultdb.m",
            "--timeout=10m"))
        subscriber.start()
        subscriber.await_metrics(broker_up=1)
        broker.publish([("d/a", '{"v": 1}')])
        subscriber.await_metrics(messages_stored=1)
        self.start("bench", "--table=defaultdb.b", "--hosts=1", "--rows=1", "--rate=50",
                   "--duration=100h")

        def count():
            exists = self.c.psql("SELECT to_regclass('b')", 1)
            return int(self.c.psql("SELECT count(*) FROM b", 1)) if exists else 0

        self.c.wait("the benchmark", lambda: count() > 1)
        with self.hung():
            broker.publish([("d/a", '{"v": 2}')])
            subscriber.await_metrics(PATIENCE_SECONDS, messages_stored=2)
            before = count()
            self.c.wait("more rows", lambda: count() > before, PATIENCE_SECONDS)
        self.assertEqual(self.c.psql("SELECT v FROM m ORDER BY v").split(), ["1", "2"])


class Secured(Case):
    OPTIONS = {"tls": True, "password": "a long secret"}

    def test_a_hung_handshake_is_left_and_the_losses_are_logged_by_name(self):
        self.await_event(2, 0, r" leader=[0-9a-f]{16} leader_name=n\d")
        since = self.c.log_size(2)
        with self.hung():
            for client in (self.start("checkpoint"), self.start("sql", "-e", "SELECT 1")):
                self.finish(*client)
            self.c.stop(1, signal.SIGKILL)
            for event in ("warn .*voter-lost name=n1", "warn .*voter-lost name=n2",
                          "warn .*majority-lost missing=n.,n. .*1 of 3 voters connected, 2 needed"):
                self.await_event(2, since, event)
            backup = self.c.run("backup", f"{self.c.folder}/backup", "--timeout=300ms", check=False)
            self.assertIn("stop a node and copy its data directory", backup.stderr)
        self.await_event(2, since, "voter-back name=n1")
        self.await_event(2, since, "majority-back")


if __name__ == "__main__":
    unittest.main()
