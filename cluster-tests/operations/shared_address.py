# SPDX-License-Identifier: Apache-2.0
"""Nodes that all advertise n1's client address: shared_address.py PROGRAMS [unittest options]"""

import subprocess
import unittest

from harness import WAIT_SECONDS, SqlCluster, take_programs

PROGRAMS = take_programs()


class SharedAddress(unittest.TestCase):
    def test_the_log_the_status_and_the_client_name_the_address(self):
        c = SqlCluster(PROGRAMS, 3)
        address = c.clients[0]
        c.flags.append(f"--advertise-client={address}")
        self.enterContext(c)
        self.assertIn(f"n1, n2, n3 advertise the same client address {address}",
                      c.run("status", "--check").stderr)
        self.assertTrue(c.log_lines(1, 0, f"client-address-shared client={address} peer=n1 "))

        if (leader := c.await_leader()) == 0:
            c.run("node", "transfer", "n2")
            leader = 1
        c.wait("a healthy cluster", c.healthy)
        for command in (["checkpoint"], ["backup", f"{c.folder}/backup"], ["hash"]):
            done = subprocess.run(
                [f"{PROGRAMS}/tidemark", f"--endpoints={address}", "--timeout=2s", *command],
                capture_output=True, text=True, timeout=WAIT_SECONDS)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(f"reached n1 at n{leader + 1}'s address {address}", done.stderr)


if __name__ == "__main__":
    unittest.main()
