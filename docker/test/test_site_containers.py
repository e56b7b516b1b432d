# SPDX-License-Identifier: Apache-2.0
"""Starts docker/sites/compose.yaml, and types the commands of docs/disaster-recovery.md.

cluster-tests/run docker/test/test_site_containers.py PROGRAMS
"""

import unittest

from harness import ROOT, take_programs, wait_until
from test_compose import Cluster, compose_command, docker

PROGRAMS = take_programs()
COMPOSE = compose_command()
PAGE = (ROOT / "docs/disaster-recovery.md").read_text().splitlines()
SITE_A, SITE_B = ("a1", "a2", "a3"), ("b1", "b2", "b3")


def from_page(words):
    (command,) = [line.strip() for line in PAGE if line.startswith("    ") and words in line]
    return command


class Containers(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(COMPOSE, PROGRAMS)
        self.addCleanup(self.cluster.remove)
        self.cluster.build(full=False)
        self.cluster.file = ROOT / "docker/sites/compose.yaml"
        self.cluster.compose("up", "-d", "--no-build")
        self.b1 = self.cluster.container("b1")

    def shell(self, command, check=True):
        return docker("exec", self.b1, "sh", "-ec", command, check=check).stdout

    def await_word(self, command, word):
        wait_until(f"three times '{word}' from {command}",
                   lambda: self.shell(command, check=False).count(f",{word},") == 3, 120)

    def test_a_site_is_lost_returns_and_rejoins(self):
        self.await_word("tidemark node list --endpoints a1", "spare")
        for node in SITE_B:
            self.shell(from_page("promote b1 --read-replica").replace("b1", node))
        self.shell("tidemark sql --endpoints a1 -e 'CREATE TABLE t (id serial PRIMARY KEY)'")
        wait_until("the table",
                   lambda: self.shell("tidemark sql -e 'SELECT count(*) FROM t'", False))
        self.shell(from_page("--dry-run"))

        insert = ("tidemark", "sql", "-e", "INSERT INTO t DEFAULT VALUES")
        self.cluster.compose("kill", *SITE_B)
        docker("exec", self.cluster.container("a1"), *insert)
        self.cluster.compose("kill", *SITE_A)
        self.cluster.compose("start", *SITE_B)
        self.shell(from_page("--backup '") + " --yes")
        docker("exec", self.b1, *insert)

        self.cluster.compose("start", *SITE_A)
        self.await_word(from_page("tidemark status"), "fenced")
        self.shell(from_page("tidemark backup"))
        self.shell(from_page("RESTORE"))
        self.assertEqual(self.shell("tidemark sql -e 'SELECT count(*) FROM t'").split()[-1], "2")
        for node in SITE_A:
            self.shell(from_page("node rejoin").replace("a1", node) + " --yes")
        self.await_word("tidemark node list", "spare")
        self.shell(from_page("promote $n --read-replica"))
        self.await_word("tidemark node list", "standby")


if __name__ == "__main__":
    unittest.main()
