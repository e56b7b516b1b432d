# SPDX-License-Identifier: Apache-2.0
"""Other projects' clients over TLS, with the right password and with a wrong one.

    tls_clients.py PROGRAMS [unittest arguments]

The clients connect to a follower. Each test is skipped without its client.
"""

import importlib.util
import json
import os
import pathlib
import shutil
import socket
import ssl
import struct
import subprocess
import unittest

from harness import ROOT, WAIT_SECONDS, SqlCluster, free_ports, take_programs, web

PROGRAMS = take_programs()
PASSWORD = "correct-horse"
JDBC = "/usr/share/java/postgresql.jar"
WHO = ("SELECT current_user || ' ' || version FROM pg_stat_ssl "
       "WHERE ssl AND pid = pg_backend_pid()")


def needs_program(name):
    return unittest.skipUnless(shutil.which(name), f"{name} is not installed")


def needs_module(name):
    return unittest.skipUnless(importlib.util.find_spec(name), f"python3-{name} is not installed")


def run(*command):
    return subprocess.run(command, capture_output=True, text=True, timeout=WAIT_SECONDS)


class Clients(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        for name in list(os.environ):
            if name.startswith("PG") or name.lower().endswith(("_proxy", "_ca_bundle")):
                del os.environ[name]
        cls.cluster = cls.enterClassContext(SqlCluster(PROGRAMS, 3, tls=True, password=PASSWORD))
        cls.node = cls.cluster.followers()[0]
        cls.ca_file = cls.cluster.ca_file
        cls.dsn = cls.cluster.dsn(cls.node)
        cls.http = cls.cluster.https[cls.node]

    def count(self, database):
        return self.cluster.run("sql", f"--database={database}", "-e",
                                "SELECT count(*) FROM m").stdout.split()[1]

    @needs_program("psql")
    def test_psql(self):
        self.assertIn("sslmode=verify-full", self.dsn)
        self.assertEqual(self.cluster.psql(WHO, self.node), "admin TLSv1.3")
        for old, new, refusal in ((PASSWORD, "wrong", "authentication failed"),
                                  ("verify-full", "disable", "requires TLS"),
                                  ("127.0.0.1", "localhost", "does not match host name")):
            self.assertIn(refusal, run("psql", "-Xwc", WHO, self.dsn.replace(old, new)).stderr)

    def test_psql_binds_its_login_to_the_certificate(self):
        dsn = self.dsn + ("&" if "://" in self.dsn else " ") + "channel_binding=require"
        done = run("psql", "-XwAtc", WHO, dsn)
        self.assertEqual(done.stdout, "admin TLSv1.3\n", done.stderr)
        self.assertIn("authentication failed",
                      run("psql", "-Xwc", WHO, dsn.replace(PASSWORD, "wrong")).stderr)

    def test_tls_may_begin_at_once_with_alpn(self):
        """libpq has sslnegotiation=direct only from version 17 on."""
        startup = struct.pack("!I", 3 << 16) + b"user\0admin\0\0"
        for protocols, answer in ((["postgresql"], b"SCRAM-SHA-256-PLUS\0"), ([], b"ALPN")):
            context = ssl.create_default_context(cafile=self.ca_file)
            if protocols:
                context.set_alpn_protocols(protocols)
            plain = socket.create_connection(("127.0.0.1", self.cluster.sql_ports[self.node]), 30)
            with context.wrap_socket(plain, server_hostname="127.0.0.1") as connection:
                connection.sendall(struct.pack("!I", 4 + len(startup)) + startup)
                self.assertIn(answer, connection.recv(4096))

    @needs_module("psycopg")
    def test_psycopg(self):
        import psycopg
        with psycopg.connect(self.dsn) as connection:
            self.assertEqual(connection.execute(WHO).fetchall(), [("admin TLSv1.3",)])
            text = "x" * 500_000
            self.assertEqual(connection.execute("SELECT %s::text", [text]).fetchone(), (text,))
        with self.assertRaisesRegex(psycopg.OperationalError, "authentication failed"):
            psycopg.connect(self.dsn.replace(PASSWORD, "wrong")).close()

    @needs_program("javac")
    @unittest.skipUnless(os.path.exists(JDBC), "libpostgresql-jdbc-java is not installed")
    def test_jdbc(self):
        url = (f"jdbc:postgresql://127.0.0.1:{self.cluster.sql_ports[self.node]}/defaultdb"
               f"?sslmode=verify-full&sslrootcert={self.ca_file}&user=admin&password=")
        done = run("java", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-cp", JDBC,
                   ROOT / "cluster-tests/sql-clients/JdbcLogin.java",
                   WHO, url + PASSWORD, url + "wrong")
        self.assertEqual(done.stdout.splitlines(), ["admin TLSv1.3", "28P01"], done.stderr)

    @needs_module("grpc")
    def test_grpcio(self):
        import grpc
        self.cluster.run("db", "create", "listed")
        credentials = grpc.ssl_channel_credentials(pathlib.Path(self.ca_file).read_bytes())
        with grpc.secure_channel(self.cluster.clients[self.node], credentials) as channel:
            call = channel.unary_unary("/tidemark.v1.Admin/ListDatabases")
            login = list(self.cluster.login_headers().items())
            self.assertIn(b"listed", call(b"", timeout=WAIT_SECONDS, metadata=login))
            with self.assertRaises(grpc.RpcError) as raised:
                call(b"", timeout=WAIT_SECONDS)
            self.assertEqual(raised.exception.code(), grpc.StatusCode.UNAUTHENTICATED)

    @needs_module("influxdb")
    def test_influxdb(self):
        import influxdb
        host, port = self.http.split(":")
        client = influxdb.InfluxDBClient(host, int(port), "admin", PASSWORD, "influx", ssl=True,
                                         verify_ssl=self.ca_file)
        self.addCleanup(client.close)
        points = [{"measurement": "m", "time": i, "fields": {"v": i}} for i in range(1, 1001)]
        client.create_database("influx")
        client.write_points(points)
        self.assertEqual(self.count("influx"), "1000")
        client.switch_user("admin", "wrong")
        with self.assertRaisesRegex(influxdb.exceptions.InfluxDBClientError, "^401"):
            client.write_points(points)

    @needs_program("curl")
    def test_curl(self):
        def status(path, *more):
            return run("curl", "-qso", os.devnull, "-w", "%{http_code}", "--cacert", self.ca_file,
                       f"https://{self.http}{path}", *more).stdout

        self.assertEqual(status("/write?db=curl", "-dm v=1 1", f"-uadmin:{PASSWORD}"), "204")
        self.assertEqual(status("/write?db=curl", "-dm v=2 2", "-uadmin:wrong"), "401")
        self.assertEqual(self.count("curl"), "1")
        self.assertEqual((status("/readyz"), status("/metrics")), ("200", "401"))

    @needs_program("prometheus")
    def test_prometheus(self):
        folder = pathlib.Path(self.cluster.folder)
        (folder / "prometheus.yaml").write_text(json.dumps({"scrape_configs": [{
            "job_name": "tidemark", "scrape_interval": "1s", "scheme": "https",
            "tls_config": {"ca_file": self.ca_file},
            "basic_auth": {"username": "admin", "password": PASSWORD},
            "static_configs": [{"targets": self.cluster.https}]}]}))
        address = f"127.0.0.1:{free_ports(1, self)[0]}"
        prometheus = subprocess.Popen(
            ["prometheus", f"--config.file={folder}/prometheus.yaml", "--log.level=error",
             f"--storage.tsdb.path={folder}/prometheus", f"--web.listen-address={address}",
             "--scrape.discovery-reload-interval=100ms"])
        self.addCleanup(prometheus.wait)
        self.addCleanup(prometheus.kill)

        def has_all_expiries():
            try:
                answer = web.get(address, "/api/v1/query?query="
                                 "tidemark_certificate_expiry_timestamp_seconds").check()
                return len(answer.json()["data"]["result"]) == 2 * self.cluster.count
            except OSError:
                return False

        self.cluster.wait("Prometheus to scrape every node", has_all_expiries)


if __name__ == "__main__":
    unittest.main()
