# SPDX-License-Identifier: Apache-2.0
"""What a node refuses without --insecure: safe_defaults.py PROGRAMS [unittest arguments]"""

import base64
import os
import pathlib
import shutil
import signal
import subprocess
import unittest

import grpc

from harness import WAIT_SECONDS, Failure, SqlCluster, free_ports, own_network, take_programs, web
from harness.own_network import OUTSIDE

own_network.enter()
PROGRAMS = take_programs()
PASSWORD = "a long one"
CREATE_ADMIN = f"CREATE USER admin PASSWORD '{PASSWORD}'"
NO_USERS = "serves only clients on loopback; retry.*--insecure"
ROWS = "CREATE TABLE pay (n int); INSERT INTO pay VALUES (42)"


def run(*command, **variables):
    return subprocess.run(command, capture_output=True, text=True, timeout=WAIT_SECONDS,
                          stdin=subprocess.DEVNULL, env=os.environ | variables)


def basic(user, password):
    return {"Authorization": "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()}


class Nodes(SqlCluster):
    """They have the default options, and the test starts them."""

    def __init__(self, *arguments, **options):
        super().__init__(PROGRAMS, *arguments, **options)
        self.insecure = False

    def __enter__(self):
        return self

    def log_in(self, password):
        self.password = password
        self.client_flags += ["--user=admin", f"--password-file={self.folder}/password"]
        pathlib.Path(self.folder, "password").write_text(password)

    def await_log(self, node, pattern):
        self.wait(pattern, lambda: self.log_lines(node, 0, pattern))

    def await_exit(self, node):
        """The exit code, and the log."""
        code = self.processes[node].wait(WAIT_SECONDS)
        self.processes[node] = None
        return code, pathlib.Path(self.log(node)).read_text()


class OutsideNodes(Nodes):
    host = OUTSIDE


class Clients(unittest.TestCase):
    def start(self, *flags, wildcard="0.0.0.0"):
        c = self.c = self.enterContext(Nodes())
        self.ports = {"client": c.clients[0].split(":")[1], "http": c.https[0].split(":")[1],
                      "sql": c.sql_ports[0], "thanos": free_ports(1, c)[0]}
        c.flags += [f"--listen-{name}={wildcard}:{port}" for name, port in self.ports.items()]
        c.flags += ["--thanos-database=defaultdb", *flags]
        c.start_all()
        c.psql(ROWS)
        return c

    def outside(self, name):
        return f"{OUTSIDE}:{self.ports[name]}"

    def select(self):
        return run("psql", "-XAt", f"postgresql://admin@{self.outside('sql')}/defaultdb", "-c",
                   "SELECT n FROM pay", PGPASSWORD=PASSWORD)

    def client(self, *arguments):
        return run(f"{PROGRAMS}/tidemark", f"--endpoints={self.outside('client')}", *arguments)

    def write(self):
        return web.post(self.outside("http"), "/write?db=defaultdb", b"m v=1",
                        basic("admin", PASSWORD))

    def expect_served(self):
        self.assertEqual(self.select().stdout, "42\n")
        self.assertEqual(self.write().status, 204)

    def test_without_users_an_outsider_is_told_to_retry_until_there_is_one(self):
        c = self.start()
        self.assertRegex(self.select().stderr, NO_USERS)
        for response in (self.write(), web.get(self.outside("http"), "/metrics"),
                         web.post(self.outside("http"), "/api/v1/sql", b'{"sql": "SELECT 1"}')):
            self.assertEqual(response.status, 503)
            self.assertRegex(response.text, NO_USERS)
        for arguments in (["db", "list"], ["status"], ["sql", "-e", "SELECT n FROM pay"]):
            done = self.client("--timeout=2s", *arguments)
            self.assertEqual(done.returncode, 3, done.stderr)
            self.assertRegex(done.stderr, NO_USERS)
        for port, method in (
                ("client", "opentelemetry.proto.collector.metrics.v1.MetricsService/Export"),
                ("thanos", "thanos.info.Info/Info")):
            with grpc.insecure_channel(self.outside(port), [("grpc.enable_http_proxy", 0)]) as link:
                with self.assertRaises(grpc.RpcError) as refusal:
                    link.unary_unary(f"/{method}")(b"", timeout=WAIT_SECONDS)
            self.assertEqual(refusal.exception.code(), grpc.StatusCode.UNAVAILABLE)
            self.assertRegex(refusal.exception.details(), NO_USERS)
        self.assertEqual(len(c.log_lines(0, 0, f"client-refused address={OUTSIDE}")), 1)
        c.psql(CREATE_ADMIN)
        self.expect_served()

    def test_probes_answer_an_outsider(self):
        self.start()
        for path in ("/livez", "/readyz", "/health", "/ping"):
            self.assertIn(web.get(self.outside("http"), path).status, (200, 204))
        done = self.client("status", "--check", "--local")
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_a_socket_of_both_families_tells_loopback_from_outside(self):
        if not os.path.exists("/proc/net/if_inet6"):
            self.skipTest("this system has no IPv6")
        self.start(wildcard="[::]").write_lines("defaultdb", "m v=1")
        self.assertRegex(self.select().stderr, NO_USERS)
        self.assertEqual(self.write().status, 503)

    def test_insecure_serves_an_outsider_and_the_status_says_so(self):
        self.start("--insecure")
        self.expect_served()
        self.assertIn("anyone who can connect", self.client("status").stderr)


class Peers(unittest.TestCase):
    def expect_refused_start(self, c, node, code, reason):
        c.start(node)
        found, log = c.await_exit(node)
        self.assertEqual(found, code, log)
        self.assertRegex(log, f"{reason}.*--certs-dir.*--insecure")

    def join(self, c, *flags, host="127.0.0.1"):
        """Starts an empty node without a password or a certificate."""
        other = self.enterContext(Nodes())
        other.peers[0] = other.peers[0].replace("127.0.0.1", host)
        peers = [peer.replace("127.0.0.1", host) for peer in c.peers] + other.peers
        other.flags += ["--name=n4", f"--peers={','.join(peers)}", "--insecure", *flags]
        other.start(0)
        return other

    def test_a_new_cluster_without_certificates_needs_loopback_and_no_users(self):
        for c, reason in ((OutsideNodes(3), "beyond loopback"),
                          (Nodes(3, password=PASSWORD), "with users needs certificates")):
            with c:
                self.expect_refused_start(c, 0, 2, reason)
                self.assertFalse(os.path.exists(c.data(0)))

    def test_a_cluster_without_certificates_refuses_its_first_user(self):
        c = self.enterContext(Nodes(3))
        c.start_all()
        reason = "cannot create the first user.*--certs-dir.*--insecure"
        for node in range(3):
            for text in (CREATE_ADMIN, f"BEGIN; CREATE TABLE t{node} (n int); {CREATE_ADMIN}; END"):
                self.assertRaisesRegex(Failure, reason, c.psql, text, node)
        pathlib.Path(c.folder, "new").write_text(PASSWORD)
        self.assertRaisesRegex(Failure, reason, c.run, "user", "create", "admin",
                               f"--new-password-file={c.folder}/new")
        c.psql("ALTER DATABASE defaultdb SET statement_timeout = '1h'")
        self.assertTrue(c.healthy())

    def test_a_member_of_a_cluster_with_users_does_not_start_without_certificates(self):
        c = self.enterContext(Nodes(3))
        c.insecure = True
        c.start_all()
        c.psql(CREATE_ADMIN)
        c.log_in(PASSWORD)
        c.wait("the user on n3", lambda: os.path.exists(f"{c.data(2)}/has-users"))
        c.stop(2, signal.SIGTERM)
        c.insecure = False
        self.expect_refused_start(c, 2, 2, "with users needs certificates")
        c.peer_flags = lambda node: []  # it still knows the other members
        self.expect_refused_start(c, 2, 1, "fail-stop.*with users needs certificates")
        c.insecure = True
        c.start(2)
        c.wait("a healthy cluster", c.healthy)

    def test_an_empty_node_under_a_members_name_gets_nothing_without_a_certificate(self):
        c = self.enterContext(Nodes(3, ["--tls-mode=optional"], tls=True, password=PASSWORD))
        c.start_all()
        c.psql(ROWS)
        c.stop(2, signal.SIGTERM)
        shutil.rmtree(c.data(2))
        flags, c.flags = c.flags, ["--insecure"]
        since = c.log_size(2)
        c.start(2)
        c.await_log(2, "refused-by-peer.*admits no peer without a certificate")
        for node in (0, 1):
            c.await_log(node, "peer-refused.*admits no peer without a certificate")
        self.assertEqual(c.log_lines(2, since, "link-up"), [])
        c.stop(2, signal.SIGTERM)
        c.flags = flags
        c.start(2)
        c.wait("the replacement", c.all_vote)
        self.assertEqual(c.psql("SELECT n FROM pay", 2), "42")

    def test_a_standalone_node_admits_no_peer_from_outside(self):
        c = self.enterContext(Nodes(1, ["--wal-level=byrl"]))
        c.flags.append(f"--listen-peer=0.0.0.0:{c.peers[0].split(':')[1]}")
        c.start_all()
        self.join(c, host=OUTSIDE).await_log(0, "refused-by-peer.*beyond loopback.*--insecure")
        self.assertEqual(c.log_lines(0, 0, "link-up"), [])
        self.join(c).await_log(0, "link-up")

    def test_the_first_user_of_a_standalone_node_ends_its_links(self):
        c = self.enterContext(Nodes())
        c.start_all()
        other = self.join(c)  # below WAL level 3 it cannot become a member
        c.await_log(0, "link-up")
        c.psql(CREATE_ADMIN)
        c.await_log(0, "link-down.*admits no peer without a certificate")
        other.await_log(0, "refused-by-peer.*admits no peer without a certificate")
        c.log_in(PASSWORD)
        self.assertNotIn("warning", c.run("status", "--check").stderr)


class GeneratedPassword(unittest.TestCase):
    def setUp(self):
        c = self.c = self.enterContext(Nodes())
        self.file = pathlib.Path(c.folder, "generated")
        self.option = {"TIDEMARK_GENERATED_PASSWORD_FILE": str(self.file)}
        c.variables[0] = self.option
        c.clients[0] = "127.0.0.1:7070"

    def client(self, *arguments):
        return run(f"{PROGRAMS}/tidemark", *arguments, **self.option)

    def start(self):
        self.c.start(0)
        self.c.wait("the node", lambda: self.client("status", "--check", "--local").returncode == 0)

    def test_the_first_start_makes_a_password_that_only_the_nodes_own_client_finds(self):
        c = self.c
        self.start()
        password = self.file.read_text().strip()
        self.assertRegex(password, "^[0-9a-f]{32}$")
        self.assertEqual(self.file.stat().st_mode & 0o777, 0o600)
        self.assertIn("no password supplied", run("psql", "-Xw", c.dsn(), "-c", "SELECT 1").stderr)
        self.assertIn("admin,true", self.client("user", "list").stdout)
        self.assertIn("log in", self.client("--endpoints=localhost:7070", "user", "list").stderr)
        self.assertEqual(self.client("sql", "-e", "ALTER USER admin PASSWORD 'x'").returncode, 0)
        c.stop(0, signal.SIGTERM)
        self.start()
        self.assertEqual(self.file.read_text().strip(), password)
        self.assertIn("login failed", self.client("user", "list").stderr)
        self.assertEqual(c.log_lines(0, 0, password), [])
        c.stop(0, signal.SIGTERM)
        self.file.unlink()
        self.start()
        self.assertFalse(self.file.exists())

    def test_an_interrupted_first_start_still_gets_its_admin(self):
        self.c.variables[0] = {}
        self.start()
        self.c.stop(0, signal.SIGKILL)
        self.file.write_text(PASSWORD)  # as if the kill had come before the user was created
        self.c.variables[0] = self.option
        self.start()
        self.assertIn("admin,true", self.client("user", "list").stdout)

    def test_an_insecure_node_and_an_existing_directory_get_none(self):
        for self.c.insecure in (True, False):
            self.start()
            self.assertEqual(self.c.psql("SELECT 1"), "1")
            self.assertFalse(self.file.exists())
            self.c.stop(0, signal.SIGTERM)

    def test_a_node_with_peers_gets_none(self):
        c = self.enterContext(Nodes(3, [f"--generated-password-file={self.file}"]))
        c.start_all()
        self.assertFalse(self.file.exists())


class Metrics(unittest.TestCase):
    def test_a_reader_gets_only_the_views_and_slots_that_its_privileges_cover(self):
        c = self.enterContext(Nodes(password=PASSWORD))
        c.start_all()
        c.psql("""CREATE DATABASE hr; ALTER SYSTEM SET wal_level = logical;
            SELECT pg_create_logical_replication_slot('payroll', 'json');
            CREATE USER idle PASSWORD 'idle'; CREATE USER ann PASSWORD 'ann';
            GRANT SELECT ON DATABASE defaultdb TO ann""")
        for database, name in (("hr", "layoffs"), ("defaultdb", "air")):
            c.psql(f"""CREATE TABLE {name} (ts timestamptz NOT NULL) TAGS (h int NOT NULL)
                    PRIMARY TAGS (h);
                CREATE MATERIALIZED VIEW {name}_1d AS
                    SELECT time_bucket('1 day', ts), count(*) FROM {name} GROUP BY 1""",
                   database=database)
        names = ['view="defaultdb.air_1d"', 'view="hr.layoffs_1d"', 'slot="payroll"']

        def seen(headers):
            text = web.get(c.https[0], "/metrics", headers=headers).check().text
            self.assertIn("tidemark_slots_lost 0", text)
            return [name for name in names if name in text]

        self.assertEqual(seen(basic("admin", PASSWORD)), names)
        self.assertEqual(seen(basic("ann", "ann")), names[:1])
        self.assertEqual(seen(basic("idle", "idle")), [])
        c.stop(0, signal.SIGTERM)
        c.flags.append("--metrics-without-login")
        c.start_all()
        self.assertEqual(seen({}), [])


if __name__ == "__main__":
    unittest.main()
