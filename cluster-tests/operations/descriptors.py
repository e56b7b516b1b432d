# SPDX-License-Identifier: Apache-2.0
"""A node with few file descriptors: descriptors.py PROGRAMS [unittest options]"""

import concurrent.futures
import contextlib
import resource
import socket
import unittest

import psycopg

from harness import WAIT_SECONDS, SqlCluster, free_ports, take_programs, web

PROGRAMS = take_programs()
FILES_MAX = 256
SCHEMA = "CREATE TABLE m (ts timestamptz NOT NULL, v int) TAGS (h int NOT NULL) PRIMARY TAGS (h)"


class Limited(SqlCluster):
    def launcher(self, i):
        return ["prlimit", f"--nofile={FILES_MAX}"]


class Descriptors(unittest.TestCase):
    def test_idle_connections_on_every_port_leave_descriptors_for_files(self):
        resource.setrlimit(resource.RLIMIT_NOFILE, (8 * FILES_MAX, 8 * FILES_MAX))
        thanos = f"127.0.0.1:{free_ports(1, self)[0]}"
        c = self.enterContext(Limited(PROGRAMS, flags=[f"--listen-thanos={thanos}",
                                                       "--thanos-database=defaultdb"]))
        sql = self.enterContext(psycopg.connect(c.dsn(), autocommit=True))
        sql.execute(SCHEMA)
        for address in (c.clients[0], thanos, f"127.0.0.1:{c.sql_ports[0]}"):
            for _ in range(FILES_MAX):
                self.enterContext(socket.create_connection(address.split(":"), WAIT_SECONDS))
        for i in range(FILES_MAX):
            connection = c.http_post("/write?db=defaultdb", f"air v={i} {i}")
            self.enterContext(contextlib.closing(connection))
            self.assertEqual(connection.getresponse().status, 204)
        self.assertLess(web.metrics(c.https[0])["process_open_fds"], FILES_MAX * 7 / 8)
        sql.execute("CHECKPOINT")
        self.assertEqual(sql.execute("SELECT count(*) FROM air").fetchone(), (FILES_MAX,))
        self.assertEqual(sql.execute("SHOW max_connections").fetchone(), (str(FILES_MAX // 6),))
        self.assertTrue(c.healthy())
        self.assertEqual(c.log_lines(0, 0, "open-waits"), [])
        self.assertEqual(len(c.log_lines(0, 0, f"file-limit-low files={FILES_MAX} ")), 1)

    def test_a_checkpoint_waits_for_a_descriptor(self):
        pool = self.enterContext(concurrent.futures.ThreadPoolExecutor())
        c = self.enterContext(SqlCluster(PROGRAMS))
        sql = self.enterContext(psycopg.connect(c.dsn(), autocommit=True))
        sql.execute(SCHEMA)
        sql.execute("INSERT INTO m VALUES (now(), 7, 1)")
        pid = c.processes[0].pid
        limits = resource.prlimit(pid, resource.RLIMIT_NOFILE)
        resource.prlimit(pid, resource.RLIMIT_NOFILE, (4, limits[1]))  # these four are in use
        checkpoint = pool.submit(sql.execute, "CHECKPOINT")
        c.wait("an open to wait", lambda: c.log_lines(0, 0, r"open-waits path=\S*/tsdb"))
        resource.prlimit(pid, resource.RLIMIT_NOFILE, limits)
        checkpoint.result(WAIT_SECONDS)
        self.assertEqual(sql.execute("SELECT v FROM m").fetchall(), [(7,)])
        self.assertTrue(c.healthy())


if __name__ == "__main__":
    unittest.main()
