# SPDX-License-Identifier: Apache-2.0
"""Runs the demo, which checks its own claims, and then tests what --keep leaves running.

    demo_keep.py PROGRAMS
"""

import json
import os
import re
import signal
import subprocess
import sys
import time
import unittest

from harness import ROOT, WAIT_SECONDS, take_programs, wait_until, web

DEMO = ROOT / "scripts/demo.py"
PROGRAMS = take_programs()


def ask(address, method, path, body=None):
    return web.request(address, method, path, body, web.JSON).text


class Demo(unittest.TestCase):
    def await_row(self, address, after):
        body = json.dumps({"sql": f"SELECT 1 FROM fleet.cpu WHERE time > to_timestamp({after})"})
        wait_until("a new row of the load",
                   lambda: web.post(address, "/api/v1/sql", body, web.JSON).json().get("rows"))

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
