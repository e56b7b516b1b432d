# SPDX-License-Identifier: Apache-2.0
"""A client that reads slowly, sends slowly or waits for a lock hurts only itself."""

import contextlib
import http.client
import json
import resource
import select
import socket
import subprocess
import unittest

from harness import FULL, WAIT_SECONDS, SqlCluster, take_programs, web

PROGRAMS = take_programs()
SECRET = "a long secret"
LARGE = "SELECT repeat('x', 60000) FROM generate_series(1, 250)"  # more than sockets hold
CONNECTIONS_MAX = 1024


class Case(unittest.TestCase):
    PASSWORD = None

    def setUp(self):
        self.c = self.enterContext(SqlCluster(PROGRAMS, password=self.PASSWORD))

    def post(self, path, body, **options):
        return self.enterContext(contextlib.closing(self.c.http_post(path, body, **options)))

    def unread(self, text, path="/api/v1/sql", **options):
        response = self.post(path, json.dumps({"sql": text}), **options).getresponse()
        return self.enterContext(response)

    def await_count(self, source, count):
        self.c.wait(f"{count} of {source}",
                    lambda: self.c.psql(f"SELECT count(*) FROM {source}") == str(count))


class Readers(Case):
    PASSWORD = SECRET
    SLOW, OTHER = ("slow", SECRET), ("other", SECRET)
    UNSENT = "pg_stat_activity WHERE usename = 'slow' AND query LIKE 'sending%'"

    def setUp(self):
        super().setUp()
        for name in ("slow", "other"):
            self.c.psql(f"CREATE USER {name} PASSWORD '{SECRET}';"
                        f"GRANT SELECT ON DATABASE defaultdb TO {name}")

    def status(self, login):
        return self.c.http_sql("SELECT 1", login=login)[0]

    def test_unsent_responses_count_toward_the_caps_and_can_be_ended(self):
        self.c.psql("ALTER USER slow SET max_running_statements = 2")
        first, second = (self.unread(LARGE, login=self.SLOW) for _ in range(2))
        self.await_count(self.UNSENT, 2)
        self.assertIn("max_running_statements", str(self.c.http_sql("SELECT 1", login=self.SLOW)))
        self.assertEqual(self.status(self.OTHER), 200)
        first.read()
        self.assertEqual(self.status(self.SLOW), 200)
        self.c.psql(f"SELECT pg_terminate_backend(pid) FROM {self.UNSENT}")
        self.await_count(self.UNSENT, 0)
        self.assertRaises((http.client.IncompleteRead, ConnectionError), second.read)

    @unittest.skipUnless(FULL, "it needs 300 MB of responses")
    def test_a_user_without_caps_cannot_fill_the_node(self):
        for _ in range(20):
            self.unread(LARGE, login=self.SLOW)
            self.assertEqual(self.status(self.OTHER), 200)
        self.c.wait("stalled responses to give way", lambda: self.status(self.SLOW) == 200)


class Waiters(Case):
    def lock_table(self):
        self.c.psql("CREATE TABLE u (id bigint PRIMARY KEY); CREATE DATABASE e;"
                    "CREATE TABLE e.air (time timestamptz NOT NULL, v float8 CHECK (v > 0))")
        holder = self.enterContext(subprocess.Popen(
            ["psql", "-Xq", self.c.dsn()], stdin=subprocess.PIPE, text=True))
        print("BEGIN; LOCK TABLE u;", file=holder.stdin, flush=True)
        self.await_count("pg_locks WHERE mode = 'AccessExclusiveLock'", 1)

    def crowd(self, address, request):
        """Fills the port with connections that have sent this."""
        _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
        host, port = address.split(":")
        with contextlib.ExitStack() as stack:
            for _ in range(CONNECTIONS_MAX + 20):
                client = stack.enter_context(socket.create_connection((host, port), WAIT_SECONDS))
                with contextlib.suppress(ConnectionError):
                    client.sendall(request)
            return stack.pop_all()

    def test_a_locked_table_delays_only_its_own_writes(self):
        self.lock_table()
        writes = [self.post("/write?db=defaultdb", f"u id={i}i") for i in range(12)]
        self.await_count("pg_locks WHERE NOT granted", 12)
        self.c.write_lines("e", "air v=1")
        self.assertEqual(select.select([w.sock for w in writes], [], [], 0)[0], [])

    @unittest.skipUnless(FULL, "it waits for 10 s")
    def test_a_write_that_waits_long_learns_of_the_lock(self):
        self.lock_table()
        response = self.post("/write?db=defaultdb", "u id=1i").getresponse()
        self.assertEqual(response.status, 503)
        self.assertIn('lock on relation "u"', json.load(response)["error"])

    def test_writes_that_wait_leave_connections_to_the_probes(self):
        self.lock_table()
        with self.crowd(self.c.https[0], b"POST /write?db=defaultdb HTTP/1.1\r\nHost: 127.0.0.1\r\n"
                                         b"Content-Length: 7\r\n\r\nu id=1i"):
            web.get(self.c.https[0], "/livez").check()

    def test_unread_downloads_keep_no_query_out(self):
        for _ in range(9):
            self.assertEqual(self.unread("SELECT repeat('x', 1000) FROM generate_series(1, 900000)",
                                         "/api/v1/sql/stream").status, 200)
        web.get(self.c.https[0], "/query", query={"db": "defaultdb", "q": "SHOW SERIES"}).check()

    def test_stalled_uploads_give_way(self):
        head = b"POST /write?db=d HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: 1000\r\n\r\n"
        for request in (head + b"x", head[:20]):
            with self.crowd(self.c.https[0], request):
                web.get(self.c.https[0], "/livez").check()
                self.c.write_lines("d", "air v=1")

    def test_stalled_grpc_requests_give_way(self):
        fields = {":method": "POST", ":scheme": "http", ":path": "/tidemark.v1.Data/Write",
                  ":authority": "127.0.0.1", "content-type": "application/grpc"}
        block = "".join(f"\0{chr(len(k))}{k}{chr(len(v))}{v}" for k, v in fields.items()).encode()
        preface = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
        settings = bytes([0, 0, 0, 4, 0, 0, 0, 0, 0])
        headers = bytes([0, 0, len(block), 1, 4, 0, 0, 0, 1]) + block
        with self.crowd(self.c.clients[0], preface + settings + headers):
            self.c.wait("a place, before the requests time out", self.c.healthy, 20)


if __name__ == "__main__":
    unittest.main()
