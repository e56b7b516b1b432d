# SPDX-License-Identifier: Apache-2.0
"""Directories that commit alone, behind one --peers: one_cluster.py PROGRAMS [unittest options]"""

import json
import pathlib
import shutil
import signal
import subprocess
import unittest

from harness import Failure, SqlCluster, take_programs, web

PROGRAMS = take_programs()
SMALL_LOGS = ["--wal-segment-size=4MiB"]
SEPARATE = "the nodes of --peers have separate data"
WAITS = "serves only once most of its --peers have joined it"


class Machines(SqlCluster):
    """The nodes in 'alone' start without --peers."""

    def __init__(self):
        super().__init__(PROGRAMS, 3, SMALL_LOGS)
        self.alone = set()

    def peer_flags(self, i):
        return [] if i in self.alone else super().peer_flags(i)

    def at(self, i, *arguments):
        command = self.command(*arguments)
        command[command.index("--endpoints") + 1] = self.clients[i]
        return subprocess.run(command, capture_output=True, text=True, timeout=60)

    def run_alone(self, i):
        self.alone.add(i)
        self.start(i)
        self.alone.remove(i)
        self.await_service(i)

    def await_service(self, i):
        self.wait(f"n{i + 1} to serve",
                  lambda: self.at(i, "status", "--local", "--check").returncode == 0)

    def await_message(self, i, text):
        self.wait(f"n{i + 1} to say '{text}'",
                  lambda: text in self.at(i, "status", "--local").stdout)

    def rows(self, i):
        return self.psql("SELECT count(*) FROM m", i, "d")


class OneCluster(unittest.TestCase):
    def setUp(self):
        self.c = Machines()
        self.addCleanup(self.c.__exit__)

    def fill_alone(self, i, rows):
        self.c.run_alone(i)
        self.c.write_lines("d", "".join(f"m v=1 {time}\n" for time in range(1, rows + 1)), i)

    def expect_refusal(self, i, text):
        c = self.c
        c.await_message(i, text)
        written = web.request(c.https[i], "POST", "/write?db=d&precision=s", "m v=1 99")
        self.assertEqual(written.status, 503)
        self.assertIn(text, written.text)
        self.assertEqual(web.request(c.https[i], "GET", "/readyz").status, 503)
        with self.assertRaisesRegex(Failure, text):
            c.rows(i)

    def expect_two_clusters(self, text):
        status = self.c.run("status", "--check", check=False)
        self.assertEqual(status.returncode, 4)
        self.assertIn(f"the endpoints are not one cluster: {self.c.clients[1]} {text}",
                      status.stderr)
        self.assertFalse(self.c.status()["healthy"])
        self.assertIn("TidemarkTwoClusters", self.c.run("doctor", check=False).stdout)

    def grow(self, rows):
        c = self.c
        for i in (1, 2):
            shutil.rmtree(c.data(i), ignore_errors=True)
            c.start(i)
            c.await_service(0)
            c.at(0, "settings", "set", "ts.wal.wal_level", "3").check_returncode()
            c.wait("a spare", lambda: f"n{i + 1}" in c.at(0, "node", "list").stdout)
            c.at(0, "node", "promote", f"n{i + 1}").check_returncode()
        c.wait("three voters", c.all_vote)
        self.assertEqual([c.rows(i) for i in range(3)], [str(rows)] * 3)

    def test_nodes_that_ran_alone_serve_nobody_until_one_is_chosen(self):
        c = self.c
        for i in range(3):
            self.fill_alone(i, i + 1)
        self.expect_two_clusters("belongs to another cluster")
        for i in range(3):
            c.stop(i, signal.SIGTERM)
        c.start(0)
        self.expect_refusal(0, WAITS)
        c.start(1)
        c.start(2)
        for i in range(3):
            self.expect_refusal(i, SEPARATE)
        self.assertTrue(c.log_lines(0, 0, "error .* other-history"))
        for i in (1, 2):
            c.stop(i, signal.SIGTERM)
        c.run_alone(2)
        self.assertEqual(c.rows(2), "3")
        c.stop(2, signal.SIGTERM)
        self.grow(1)

    def test_copies_of_one_directory_serve_nobody(self):
        c = self.c
        self.fill_alone(0, 2)
        c.stop(0, signal.SIGTERM)
        shutil.copytree(c.data(0), c.data(1))
        for i in (0, 1):
            c.run_alone(i)
        self.expect_two_clusters("runs on a copy of a data directory")
        for i in (0, 1):
            c.stop(i, signal.SIGTERM)
            c.start(i)
        c.start(2)
        for i in (0, 1):
            self.expect_refusal(i, "so this node does not serve")

    def test_a_node_that_is_restored_beside_its_cluster_serves_nobody(self):
        c = self.c
        c.start_all()
        c.write_lines("d", "m v=1 1")
        backup = pathlib.Path(c.folder, "backup")
        c.run("backup", str(backup))
        c.write_lines("d", "m v=1 2")
        for i in range(3):
            c.stop(i, signal.SIGTERM)
        shutil.rmtree(c.data(0))
        subprocess.run([f"{PROGRAMS}/tidemarkd", "restore", backup, c.data(0), *SMALL_LOGS],
                       check=True, capture_output=True)
        c.start(0)
        self.expect_refusal(0, WAITS)
        c.start(1)
        c.start(2)
        self.expect_refusal(0, "belongs to cluster")
        c.await_service(1)
        self.assertEqual(c.rows(1), "2")
        others = json.loads(c.run("status", "--format=json").stdout)["endpoints_of_other_clusters"]
        self.assertEqual([other["address"] for other in others], c.clients[1:])

    def test_a_copy_from_before_the_growth_serves_nobody(self):
        c = self.c
        self.fill_alone(0, 2)
        c.stop(0, signal.SIGTERM)
        old = shutil.copytree(c.data(0), f"{c.folder}/old")
        c.start(0)
        self.grow(2)
        c.stop(0, signal.SIGTERM)
        shutil.rmtree(c.data(0))
        shutil.move(old, c.data(0))
        c.start(0)
        self.expect_refusal(0, "another copy of the directory may have later writes")

    def test_a_copy_of_a_running_member_does_not_evict_it(self):
        c = self.c
        c.start_all()
        c.write_lines("d", "m v=1 1")
        c.stop(1, signal.SIGKILL)
        c.stop(2, signal.SIGTERM)
        shutil.rmtree(c.data(1))
        shutil.copytree(c.data(2), c.data(1))
        c.start(2)
        c.await_service(2)
        c.stop(0, signal.SIGKILL)
        c.start(1)
        c.await_message(1, f"is a copy of that of the member at {c.peers[2]}")
        c.start(0)
        c.await_service(0)
        c.write_lines("d", "m v=1 2", 2)
        self.assertEqual(c.rows(0), "2")
        self.assertEqual([list(pathlib.Path(c.data(i)).glob("lost/*")) for i in (1, 2)], [[], []])

    def test_a_used_directory_does_not_disturb_the_node_that_it_should_join(self):
        c = self.c
        self.fill_alone(1, 1)
        c.stop(1, signal.SIGTERM)
        self.fill_alone(0, 2)
        c.start(1)
        self.expect_refusal(1, SEPARATE)
        written = web.request(c.https[0], "POST", "/write?db=d&precision=s", "m v=1 3")
        self.assertEqual((written.status, c.rows(0)), (204, "3"))

    def test_the_last_node_of_a_cluster_does_not_wait_for_the_removed_ones(self):
        c = self.c
        c.start_all()
        c.write_lines("d", "m v=1 1")
        last = c.await_leader()
        for i in c.followers():
            c.run("node", "remove", f"n{i + 1}")
            c.stop(i, signal.SIGTERM)
        c.stop(last, signal.SIGTERM)
        c.start(last)
        c.await_service(last)
        self.assertEqual(c.rows(last), "1")


if __name__ == "__main__":
    unittest.main()
