# SPDX-License-Identifier: Apache-2.0
"""Runs the demo, which checks its own claims, and then tests what --keep leaves running.

    demo_keep.py PROGRAMS
"""

import contextlib
import http.client
import json
import os
import re
import signal
import subprocess
import sys
import time
import unittest

from harness import ROOT, WAIT_SECONDS, take_programs

DEMO = ROOT / "scripts/demo.py"
PROGRAMS = take_programs()


def ask(address, method, path, body=None):
    with contextlib.closing(http.client.HTTPConnection(address, timeout=WAIT_SECONDS)) as client:
        client.request(method, path, body, {"Content-Type": "application/json"})
        return client.getresponse().read().decode()


class Demo(unittest.TestCase):
    def await_row(self, address, after):
        body = json.dumps({"sql": f"SELECT 1 FROM fleet.cpu WHERE time > to_timestamp({after})"})
        end = time.monotonic() + WAIT_SECONDS
        while not json.loads(answer := ask(address, "POST", "/api/v1/sql", body)).get("rows"):
            self.assertLess(time.monotonic(), end, answer)
            time.sleep(0.2)

    def test_the_load_survives_a_killed_node_and_a_signal_ends_all_nodes(self):
        demo = self.enterContext(subprocess.Popen(
            [sys.executable, "-B", DEMO, PROGRAMS, "--keep"], stdout=subprocess.PIPE, text=True))
        self.addCleanup(demo.terminate)
        nodes = []
        while len(nodes) < 3 and (line := demo.stdout.readline()):
            print(line, end="")
            nodes += re.findall(r"process (\d+): http://(\S+)/console/$", line)
        self.assertEqual(len(nodes), 3)
        for _, address in nodes:
            self.assertIn("<title>Tidemark</title>", ask(address, "GET", "/console/"))
        self.await_row(nodes[0][1], 0)
        os.kill(int(nodes[0][0]), signal.SIGKILL)
        self.await_row(nodes[1][1], time.time())
        demo.terminate()
        self.assertEqual(demo.wait(WAIT_SECONDS), 128 + signal.SIGTERM)
        self.assertEqual([pid for pid, _ in nodes if os.path.exists(f"/proc/{pid}")], [])


unittest.main()
