# SPDX-License-Identifier: Apache-2.0
"""TLS of real nodes: certificates, the four ports, unwanted peers, reloading and migration.

    tls.py PROGRAMS [unittest arguments]
"""

import os
import pathlib
import re
import shutil
import signal
import socket
import ssl
import subprocess
import tempfile
import time
import unittest

from harness import FULL, WAIT_SECONDS, Cluster, SqlCluster, take_programs, web

PROGRAMS = take_programs()
DAY = 86400
TABLE = ("CREATE TABLE t (ts timestamptz NOT NULL, v int8, note text) "
         "TAGS (host text NOT NULL) PRIMARY TAGS (host)")


def run(*command, stdin=""):
    return subprocess.run([str(each) for each in command], input=stdin, capture_output=True,
                          errors="replace", timeout=WAIT_SECONDS)


def tidemark(*arguments):
    return run(f"{PROGRAMS}/tidemark", *arguments)


def connect(address):
    host, port = address.split(":")
    return socket.create_connection((host, int(port)), WAIT_SECONDS)


def https(cluster, node=0):
    return web.connect(cluster.https[node], cluster.ca_file)


def get(connection, path):
    connection.request("GET", path)
    response = connection.getresponse()
    return response.status, response.read().decode()


class Test(unittest.TestCase):
    def folder(self):
        return pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def expect(self, done, code, text=""):
        self.assertEqual(done.returncode, code, done.stderr)
        self.assertIn(text, done.stderr + done.stdout)

    def wait_for_log(self, cluster, node, pattern, since=0):
        cluster.wait(pattern, lambda: bool(cluster.log_lines(node, since, pattern)))


class Certificates(Test):
    def test_only_the_owner_reads_keys_and_nothing_is_replaced_unasked(self):
        certs = self.folder() / "certs"
        self.expect(tidemark("cert", "create", certs, "--hosts", "a,b,c"), 0, "--certs-dir")
        self.assertEqual({each.name: each.stat().st_mode & 0o777 for each in certs.iterdir()},
                         {"ca.crt": 0o644, "ca.key": 0o600, "node.crt": 0o644, "node.key": 0o600})
        before = {each.name: each.read_bytes() for each in certs.iterdir()}

        def changed():
            return {name for name, text in before.items() if (certs / name).read_bytes() != text}

        self.expect(tidemark("cert", "create", certs, "--hosts", "d"), 1, "--renew")
        self.expect(tidemark("cert", "create", certs, "--hosts", "d:1", "--renew"), 2, "ports")
        self.assertEqual(changed(), set())
        self.expect(tidemark("cert", "create", certs, "--hosts", "d", "--renew"), 0)
        self.assertEqual(changed(), {"node.crt", "node.key"})

    def test_a_renewal_names_the_hosts_that_it_drops(self):
        certs = self.folder()

        def renew(hosts):
            done = tidemark("cert", "create", certs, "--hosts", hosts, "--renew")
            self.expect(done, 0)
            return done.stderr

        self.assertNotIn("warning", renew("db1,a.db.test,127.0.0.1,::1"))
        self.assertNotIn("warning", renew("DB1,*.db.test,127.0.0.1,0::1"))
        self.assertNotIn("warning", renew("db1,lb,*.db.test,127.0.0.1,::1"))
        self.assertIn("warning: the new certificate drops the hosts db1,*.db.test,127.0.0.1,::1;",
                      renew("lb,a.db.test"))
        self.assertNotIn("warning", renew("lb,a.db.test"))
        (certs / "node.crt").write_text("corrupt")
        self.assertNotIn("warning", renew("db1"))

    def test_a_node_of_its_own_gets_no_key_of_the_ca(self):
        ca, own = self.folder(), self.folder()
        self.expect(tidemark("cert", "create", ca), 2, "--hosts is required")
        self.expect(tidemark("cert", "create", ca, "--hosts", "a"), 0)
        self.expect(tidemark("cert", "create", own, "--hosts", "b", "--ca", ca), 0)
        self.assertEqual(sorted(os.listdir(own)), ["ca.crt", "node.crt", "node.key"])
        self.expect(tidemark("cert", "create", own, "--hosts", "b", "--renew"), 1, "--ca")

    def test_a_node_does_not_start_without_the_tls_that_was_asked_for(self):
        node = [f"{PROGRAMS}/tidemarkd", f"--data-dir={self.folder()}", "--listen-http=off",
                "--listen-sql=off", "--listen-client=127.0.0.1:0", "--listen-peer=127.0.0.1:0"]
        self.expect(run(*node, "--tls-mode=require"), 2, "needs certs-dir")
        self.expect(run(*node, f"--certs-dir={self.folder()}"), 1, "node.crt: No such file")


class Ports(Test):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(SqlCluster(PROGRAMS, count=3, tls=True))
        cls.cluster.run("sql", "-e", TABLE)
        cls.endpoint = f"--endpoints={cls.cluster.clients[0]}"

    def test_large_data_passes_through_every_port(self):
        c = self.cluster
        rows = "".join(f"2024-01-01 00:00:00Z,{i},{'x' * 900},h{i}\n" for i in range(2000))
        self.expect(run(*c.command("sql", "-e", "COPY t FROM STDIN (FORMAT csv)"), stdin=rows), 0)
        link = https(c, c.followers()[0])
        self.addCleanup(link.close)
        link.request("POST", "/write?db=web", "".join(f"m v={i}i {i}\n" for i in range(50000)))
        self.assertEqual(link.getresponse().status, 204)
        self.assertEqual(c.run("scan", "web.m").stdout.count("\n"), 50001)
        self.assertEqual(c.run("sql", "-e", "SELECT note FROM t").stdout.count("x"), 2000 * 900)
        self.expect(c.run("sql", "-e", "SELECT ssl, version FROM pg_stat_ssl"), 0, "true,TLSv1.3")
        for node in range(3):
            self.assertEqual(c.log_lines(node, 0, "link-up.*tls=0"), [])

    def test_plain_clients_are_told_to_use_tls(self):
        done = tidemark(self.endpoint, "db", "list")
        self.expect(done, 3, "requires TLS")
        self.assertNotIn("check that a node is running", done.stderr)
        self.expect(tidemark(self.endpoint, "status", "--local"), 3, "--ca-file")
        self.expect(tidemark(self.endpoint, "sql", "-e", "SELECT 1"), 1, "requires TLS")
        response = web.get(self.cluster.https[0], "/metrics")
        self.assertEqual(response.status, 400)
        self.assertIn("https://", response.text)

    def test_the_health_check_needs_no_ca_file(self):
        self.cluster.wait("a healthy node", lambda: tidemark(
            self.endpoint, "status", "--check", "--local").returncode == 0)

    def test_the_client_verifies_the_ca_and_the_host(self):
        other = self.folder()
        tidemark("cert", "create", other, "--hosts", "127.0.0.1")
        by_name = self.endpoint.replace("127.0.0.1", "localhost")
        for command in (["status"], ["db", "list"], ["sql", "-e", "SELECT 1"]):
            self.expect(tidemark(self.endpoint, f"--ca-file={other}/ca.crt", *command), 3,
                        "not signed by a trusted CA")
            self.expect(tidemark(by_name, f"--ca-file={self.cluster.ca_file}", *command), 3,
                        "not valid for the host localhost")
        self.expect(tidemark(self.endpoint, f"--ca-file={other}/none", "status"), 2, "--ca-file")

    @unittest.skipUnless(shutil.which("openssl"), "openssl is not installed")
    def test_the_oldest_version_is_1_2(self):
        for address in (self.cluster.clients[0], self.cluster.https[0]):
            client = ["openssl", "s_client", "-connect", address, "-cipher", "ALL:@SECLEVEL=0"]
            self.expect(run(*client, "-tls1_1"), 1, "alert protocol version")
            self.assertIn("New, TLSv1.2", run(*client, "-tls1_2").stdout)

    def unwanted_directories(self):
        """Directories for --certs-dir, with why a node refuses them and why its peers do."""
        foreign, ours = self.folder(), self.cluster.certs
        tidemark("cert", "create", foreign, "--hosts", "127.0.0.1")
        shutil.copy(self.cluster.ca_file, foreign)
        yield foreign, "cannot be verified", "UNKNOWN_CA"
        for name, usage, days, own_reason, alert in (
                ("tidemark-node", "serverAuth,clientAuth", 0, "expired", "CERTIFICATE_EXPIRED"),
                ("alice", "clientAuth", 1, "serverAuth", "UNSUPPORTED_CERTIFICATE")):
            d = self.folder()
            shutil.copy(self.cluster.ca_file, d)
            (d / "extensions").write_text(f"extendedKeyUsage={usage}\n")
            request = run("openssl", "req", "-new", "-newkey", "ed25519", "-nodes", "-keyout",
                          d / "node.key", "-subj", f"/CN={name}").stdout
            self.expect(run("openssl", "x509", "-req", "-CA", f"{ours}/ca.crt", "-CAkey",
                            f"{ours}/ca.key", "-days", days, "-extfile", d / "extensions",
                            "-out", d / "node.crt", stdin=request), 0)
            self.cluster.wait("the expiry", lambda: days > 0 or run(
                "openssl", "verify", "-CAfile", d / "ca.crt", d / "node.crt").returncode != 0)
            yield d, own_reason, alert

    def peer_alert(self, certs):
        context = ssl.create_default_context(cafile=self.cluster.ca_file)
        if certs:
            context.load_cert_chain(certs / "node.crt", certs / "node.key")
        with self.assertRaises(ssl.SSLError) as raised, context.wrap_socket(
                connect(self.cluster.peers[0]), server_hostname="127.0.0.1") as link:
            link.recv(1)
        return raised.exception.reason

    @unittest.skipUnless(shutil.which("openssl"), "openssl is not installed")
    def test_a_bad_certificate_neither_starts_a_node_nor_opens_the_peer_port(self):
        self.assertIn("CERTIFICATE_REQUIRED", self.peer_alert(None))
        for certs, own_reason, alert in self.unwanted_directories():
            self.assertIn(alert, self.peer_alert(certs))
            node = Cluster(PROGRAMS, self.folder(), count=1, flags=[f"--certs-dir={certs}"])
            self.addCleanup(node.end)
            node.start(0)
            self.assertEqual(node.processes[0].wait(WAIT_SECONDS), 1)
            self.assertTrue(node.log_lines(0, 0, own_reason))

    def test_a_node_without_tls_or_of_another_ca_cannot_join_and_learns_nothing(self):
        self.cluster.run("db", "create", "confidential")
        for tls, reason in ((False, "the cluster requires TLS"), (True, "not signed by a trusted")):
            node = Cluster(PROGRAMS, self.folder(), count=1, flags=["--name=n4"], tls=tls)
            self.addCleanup(node.end)
            node.flags.append(f"--peers={','.join(self.cluster.peers + node.peers)}")
            node.start(0)
            self.wait_for_log(node, 0, reason)
            self.assertEqual(sorted(self.cluster.nodes()), ["n1", "n2", "n3"])
            node.stop(0, signal.SIGTERM)
            self.assertEqual(node.log_lines(0, 0, "link-up|hello"), [])
            self.expect(run("grep", "-rl", "confidential", node.folder), 1)
        self.expect(run("grep", "-rl", "confidential", self.cluster.folder), 0)

    @unittest.skipUnless(FULL, "it takes 10 s; TIDEMARK_ROUNDS=full runs it")
    def test_an_unfinished_handshake_is_ended(self):
        c = self.cluster
        sql = f"127.0.0.1:{c.sql_ports[0]}"
        links = {each: connect(each) for each in (c.clients[0], c.https[0], c.peers[0], sql)}
        links[sql].sendall((8).to_bytes(4) + (80877103).to_bytes(4))
        self.assertEqual(links[sql].recv(1), b"S")
        for link in links.values():
            link.sendall(b"\x16\x03\x01\x02")
        for link in links.values():
            with link:
                self.assertEqual(link.recv(100), b"")


class Reload(Test):
    def days_left(self, connection, certificate):
        found = re.search(rf'expiry_timestamp_seconds{{certificate="{certificate}"}} (\d+)',
                          get(connection, "/metrics")[1])
        return round((int(found[1]) - time.time()) / DAY)

    def test_sighup_takes_good_files_and_keeps_connections(self):
        c = self.enterContext(SqlCluster(PROGRAMS, tls=True))
        link = https(c)
        self.addCleanup(link.close)
        self.assertEqual((self.days_left(link, "node"), self.days_left(link, "ca")), (730, 3650))
        by_name = [f"--endpoints={c.clients[0].replace('127.0.0.1', 'localhost')}",
                   f"--ca-file={c.ca_file}", "sql", "-e", "SELECT 1"]
        self.expect(tidemark(*by_name), 3)

        c.create_certificates("--renew", "--days=5", "--hosts=127.0.0.1,localhost")
        c.processes[0].send_signal(signal.SIGHUP)
        c.wait("the new certificate", lambda: self.days_left(link, "node") == 5)
        self.expect(tidemark(*by_name), 0)

        os.truncate(f"{c.certs}/node.crt", 100)
        c.processes[0].send_signal(signal.SIGHUP)
        self.wait_for_log(c, 0, "tls-reload-failed.*node.crt")
        self.expect(tidemark(*by_name), 0)
        self.assertEqual(c.stop(0, signal.SIGTERM), 0)


class Migration(Test):
    def test_a_plain_cluster_moves_to_tls_by_rolling_restarts(self):
        c = self.enterContext(SqlCluster(PROGRAMS, count=3))
        c.create_certificates()
        for command in (["db", "list"], ["sql", "-e", "SELECT 1"]):
            self.expect(c.run(f"--ca-file={c.certs}/ca.crt", *command, check=False), 3,
                        "--certs-dir")
        for mode in ("optional", "require"):
            c.flags = [f"--certs-dir={c.certs}", f"--tls-mode={mode}"]
            for node in range(3):
                self.assertEqual(c.stop(node, signal.SIGTERM), 0)
                c.start(node)
                c.wait("a healthy cluster", c.healthy)
                c.run("sql", "-e", f"CREATE DATABASE {mode}{node}")
            if mode == "optional":
                c.use_tls_in_clients()
        self.assertEqual(len(re.findall(r"(optional|require)\d", c.run("db", "list").stdout)), 6)


if __name__ == "__main__":
    unittest.main()
