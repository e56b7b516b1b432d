# SPDX-License-Identifier: Apache-2.0
"""Tests the faults and the open load of scripts/bench sick, without a node."""

import itertools
import os
import pathlib
import select
import socket
import subprocess
import sys
import tempfile
import threading
import time
import types
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True
sys.path[:0] = [str(ROOT / "bench"), str(ROOT / "scripts")]

from open_load import OpenLoad, Refused  # noqa: E402
from testbed.sick_nodes import starved  # noqa: E402
from testbed.slow_disk import HANG, SlowDisk  # noqa: E402
from testbed.slow_links import SlowLinks  # noqa: E402

WAIT_SECONDS = 60
SILENCE_SECONDS = 0.1  # a slow machine can only make a check for silence pass
# Runs each line of its input, and prints an empty line after it.
INTERPRETER = [sys.executable, "-uc", "import os, sys\nfor line in sys.stdin: exec(line); print()"]
SYNCS = ["os.fsync(f)", "os.fdatasync(f)", "os.pwritev(f, [b'x'], 0, os.RWF_DSYNC)",
         "os.pwritev(f, [b'x'], 0, os.RWF_SYNC)"]


def is_readable(source, seconds=WAIT_SECONDS):
    return bool(select.select([source], [], [], seconds)[0])


class Faults(unittest.TestCase):
    def start(self, launcher=()):
        self.child = self.enterContext(subprocess.Popen(
            [*launcher, *INTERPRETER], stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0))
        self.addCleanup(self.child.kill)

    def begin(self, line):
        self.child.stdin.write(f"{line}\n".encode())

    def finish(self):
        self.assertTrue(is_readable(self.child.stdout))
        self.assertEqual(self.child.stdout.readline(), b"\n")

    def execute(self, line):
        self.begin(line)
        self.finish()

    def test_every_kind_of_sync_waits_and_plain_writes_do_not(self):
        if tuple(map(int, os.uname().release.split(".")[:2])) < (5, 19):
            self.skipTest("it needs Linux 5.19")
        folder = self.enterContext(tempfile.TemporaryDirectory())
        disk = SlowDisk(f"{folder}/delay")
        self.start(disk.launcher())
        self.execute(f"assert os.getpid() == {self.child.pid}")
        self.execute(f"f = os.open('{folder}/file', os.O_RDWR | os.O_CREAT)")
        for sync in SYNCS:
            with disk.slowed(HANG):
                self.execute("os.pwritev(f, [b'x'], 0, os.RWF_APPEND)")
                self.begin(sync)
                self.assertFalse(is_readable(self.child.stdout, SILENCE_SECONDS), sync)
            self.finish()
        with disk.slowed(0.2):
            begin = time.monotonic()
            self.execute(SYNCS[0])
            self.assertGreaterEqual(time.monotonic() - begin, 0.2)

    def test_a_starved_process_is_stopped_and_runs_afterwards(self):
        self.start()
        with starved(types.SimpleNamespace(processes=[self.child]), 0):
            os.waitid(os.P_PID, self.child.pid, os.WSTOPPED)
            self.execute("pass")
        self.execute("pass")

    def test_a_cut_silences_only_the_connections_of_one_process(self):
        server = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        server.settimeout(WAIT_SECONDS)
        target = f"127.0.0.1:{server.getsockname()[1]}"
        links = self.enterContext(SlowLinks([target]))
        address = links.addresses[0].split(":")
        self.start()
        self.execute(f"import socket; old = socket.create_connection({address})")
        old = self.enterContext(server.accept()[0])
        links.cut([(self.child.pid, target)])
        self.execute(f"new = socket.create_connection({address}); old.send(b'x'); new.send(b'x')")
        new = self.enterContext(server.accept()[0])
        self.enterContext(socket.create_connection(address)).send(b"x")
        self.assertTrue(is_readable(self.enterContext(server.accept()[0])))
        self.assertFalse(is_readable(old, SILENCE_SECONDS) or is_readable(new, 0))
        links.cut([])
        self.assertTrue(is_readable(old) and is_readable(new))


class Load(unittest.TestCase):
    def test_a_request_that_waits_for_an_earlier_one_counts_from_when_it_was_due(self):
        fifth_is_due = threading.Event()

        def numbers():
            for number in itertools.count():
                if number == 5:
                    fifth_is_due.set()
                yield number

        def send(number, _):
            fifth_is_due.wait(WAIT_SECONDS)
            if number == 2:
                raise Refused("no")

        load = OpenLoad(send, numbers(), 100, WAIT_SECONDS, in_flight_max=1)
        self.assertTrue(fifth_is_due.wait(WAIT_SECONDS))
        load.close()
        self.assertGreater(load.outcomes[1].seconds, 0.039)
        self.assertEqual((load.errors(), load.outcomes[2].seconds), (["no"], WAIT_SECONDS))
        self.assertEqual(load.acknowledged() & {0, 1, 2, 3}, {0, 1, 3})


if __name__ == "__main__":
    unittest.main()
