# SPDX-License-Identifier: Apache-2.0
"""Certificates that other CAs have issued: loading, renewal and expiry, with psql and curl.

    certificates.py PROGRAMS [unittest arguments]
"""

import os
import pathlib
import shutil
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import time
import unittest

from harness import SKIPPED, WAIT_SECONDS, Cluster, take_programs

PROGRAMS = take_programs()
DAY = 86400
NODE = {"name": "tidemark-node", "hosts": "IP:127.0.0.1,DNS:inner",
        "usage": "serverAuth,clientAuth"}
CONFIG = """[ca]
default_ca = own
[own]
database = index
new_certs_dir = .
rand_serial = yes
unique_subject = no
default_md = sha256
policy = names
[names]
commonName = supplied
"""


def run(*command, **options):
    return subprocess.run([str(each) for each in command], capture_output=True, text=True,
                          timeout=WAIT_SECONDS, **options)


class Authority:
    """A root CA, or with 'parent' an intermediate CA. 'pem' is its certificate."""

    def __init__(self, test, name, parent=None, usage=None):
        self.dir = test.folder()
        (self.dir / "config").write_text(CONFIG)
        (self.dir / "index").touch()
        extensions = "basicConstraints=critical,CA:true\nkeyUsage=critical,keyCertSign\n"
        self.pem, key = (parent or self).sign(name, extensions, usage, 900 * DAY, parent is None)
        self.file = self.dir / "ca.crt"
        self.file.write_text(self.pem)
        (self.dir / "ca.key").write_text(key)

    def sign(self, name, extensions, usage, seconds, own=False):
        (self.dir / "extensions").write_text(
            extensions + (f"extendedKeyUsage={usage}\n" if usage else ""))
        run("openssl", "req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
            "-nodes", "-keyout", "key", "-out", "request", "-subj", f"/CN={name}", cwd=self.dir,
            check=True)
        signer = ["-selfsign", "-keyfile", "key"] if own else ["-cert", "ca.crt", "-keyfile",
                                                               "ca.key"]
        end = time.strftime("%y%m%d%H%M%SZ", time.gmtime(time.time() + seconds))
        pem = run("openssl", "ca", "-batch", "-notext", "-config", "config", *signer, "-enddate",
                  end, "-extfile", "extensions", "-in", "request", cwd=self.dir, check=True).stdout
        return pem, (self.dir / "key").read_text()

    def issue(self, name="localhost", hosts="DNS:localhost", usage="serverAuth", seconds=90 * DAY):
        """A certificate and its key."""
        return self.sign(name, f"subjectAltName={hosts}\n", usage, seconds)


def mount_secret(folder, pair, ca=None):
    """Lays out files as Kubernetes does, and switches to them by replacing one symbolic link."""
    files = {"tls.crt": pair[0], "tls.key": pair[1], **({"ca.crt": ca} if ca else {})}
    version = pathlib.Path(tempfile.mkdtemp(prefix="..", dir=folder))
    for name, text in files.items():
        (version / name).write_text(text)
        if not (folder / name).is_symlink():
            (folder / name).symlink_to(f"..data/{name}")
    (folder / "..next").symlink_to(version.name)
    os.replace(folder / "..next", folder / "..data")
    return folder


def shown(address, name=None):
    """The certificate that a client gets when it asks for this name."""
    host, port = address.split(":")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    with socket.create_connection((host, int(port)), WAIT_SECONDS) as link, \
            context.wrap_socket(link, server_hostname=name) as secure:
        return ssl.DER_cert_to_PEM_cert(secure.getpeercert(binary_form=True))


class Test(unittest.TestCase):
    def setUp(self):
        self.root = Authority(self, "Root")

    def folder(self):
        return pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def nodes(self, count, *flags):
        c = Cluster(PROGRAMS, self.folder(), count, flags)
        self.addCleanup(c.end)
        for node in range(count):
            c.start(node)
        return c

    def check(self, c, node=0):
        return run(f"{PROGRAMS}/tidemark", "status", "--check", "--local", "--endpoints",
                   c.clients[node])

    def start(self, count, *flags):
        c = self.nodes(count, *flags)
        for node in range(count):
            c.wait("a healthy node", lambda: self.check(c, node).returncode == 0)
        return c

    def expect_clients_verify(self, c, host, ca):
        """Each of the three ports for clients."""
        grpc, web = (each[0].split(":")[1] for each in (c.clients, c.https))
        for command, text in (
                (["psql", "-XAt", "-c", "SELECT 41 + 1", f"host={host} hostaddr=127.0.0.1 "
                  f"port={c.sql_ports[0]} dbname=defaultdb sslmode=verify-full sslrootcert={ca}"],
                 "42"),
                (["curl", "-sS", "--noproxy", "*", "-4", "--cacert", ca,
                  f"https://{host}:{web}/livez"], "ok"),
                ([f"{PROGRAMS}/tidemark", "--endpoints", f"{host}:{grpc}", "--ca-file", ca,
                  "sql", "-e", "SELECT 41 + 1"], "42")):
            done = run(*command)
            self.assertIn(text, done.stdout, done.stderr)

    def expect_peer_refusal(self, c, pair):
        folder = mount_secret(self.folder(), pair)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        context.load_cert_chain(folder / "tls.crt", folder / "tls.key")
        host, port = c.peers[0].split(":")
        with self.assertRaisesRegex(ssl.SSLError, "UNKNOWN_CA"), context.wrap_socket(
                socket.create_connection((host, int(port)), WAIT_SECONDS)) as link:
            link.recv(1)


class Standalone(Test):
    def test_a_certificate_for_the_host_is_enough_and_admits_no_peer(self):
        issuer = Authority(self, "Issuer", self.root, "serverAuth")
        pem, key = issuer.issue(usage=None)
        certs = self.folder()
        (certs / "fullchain.pem").write_text(pem + issuer.pem)
        (certs / "privkey.pem").write_text(key)
        c = self.start(1, f"--certs-dir={certs}")
        self.expect_clients_verify(c, "localhost", self.root.file)
        self.assertEqual(self.check(c).stderr, "")

        (certs / "ca.crt").write_text(self.root.pem)
        c.wait("a reload", lambda: len(c.log_lines(0, 0, "tls-loaded.*peers=0")) == 2)
        self.expect_peer_refusal(c, self.root.issue(**NODE))

    def test_a_half_written_pair_keeps_the_old_certificate_in_service(self):
        certs, old, new = self.folder(), self.root.issue(), self.root.issue()
        (certs / "node.crt").write_text(old[0])
        (certs / "node.key").write_text(old[1])
        c = self.start(1, f"--certs-dir={certs}")
        for text, reason in ((new[0][:200], "does not contain"), (new[0], "belong together")):
            (certs / "node.crt").write_text(text)
            c.wait(reason, lambda: bool(c.log_lines(0, 0, f"tls-reload-failed.*{reason}")))
            self.assertEqual(shown(c.https[0]), old[0])
        (certs / "node.key").write_text(new[1])
        c.wait("the new certificate", lambda: shown(c.https[0]) == new[0])
        self.assertEqual(c.stop(0, signal.SIGTERM), 0)

    def test_expiry_is_announced_and_then_fails_the_health_check_until_the_renewal(self):
        certs = mount_secret(self.folder(), self.root.issue(seconds=3 * DAY))
        c = self.start(1, f"--certs-dir={certs}")
        self.assertIn("the node certificate expires at", self.check(c).stderr)
        self.assertEqual(len(c.log_lines(0, 0, "tls-expiring")), 1)

        for seconds in (4, 12, 36):  # a slow machine may find the first one expired already
            since, pair = c.log_size(0), self.root.issue(seconds=seconds)
            mount_secret(certs, pair)
            c.wait("a reload", lambda: bool(c.log_lines(0, since, "tls-(loaded|reload-failed)")))
            if shown(c.https[0]) == pair[0]:
                break
        c.wait("the expiry", lambda: bool(c.log_lines(0, 0, "tls-expired")))
        done = self.check(c)
        self.assertEqual(done.returncode, 4)
        self.assertIn("the node certificate expired at", done.stdout)
        self.assertEqual(run("curl", "-sk", "--noproxy", "*",
                             f"https://{c.https[0]}/readyz").stdout, "ok\n")

        mount_secret(certs, self.root.issue())
        c.wait("health", lambda: self.check(c).returncode == 0)
        self.assertEqual(self.check(c).stderr, "")


class Members(Test):
    def test_clients_and_peers_get_separate_certificates_that_renew_without_a_signal(self):
        own_root = Authority(self, "Own root")
        own = Authority(self, "Cluster", own_root)
        inner, outer = own.issue(**NODE), self.root.issue()
        certs = mount_secret(self.folder(), inner, own.pem)
        server = mount_secret(self.folder(), outer, self.root.pem)
        c = self.start(3, f"--certs-dir={certs}", f"--server-certs-dir={server}")
        self.expect_clients_verify(c, "localhost", self.root.file)
        for name, pair in ((None, outer), ("localhost", outer), ("inner", inner), ("else", outer)):
            self.assertEqual(shown(c.https[0], name), pair[0])
        self.expect_peer_refusal(c, self.root.issue(**NODE))

        inner, outer = own.issue(**NODE), self.root.issue()
        mount_secret(certs, inner, own.pem)
        mount_secret(server, outer, self.root.pem)
        for address in c.clients:
            c.wait("both new certificates",
                   lambda: (shown(address, "inner"), shown(address)) == (inner[0], outer[0]))

        # Only ca.crt has the intermediate CA, and the clients know only its root.
        c.stop(0, signal.SIGTERM)
        c.flags.pop()
        c.start(0)
        c.wait("the node to rejoin", lambda: self.check(c).returncode == 0)
        self.expect_clients_verify(c, "127.0.0.1", own_root.file)

    def test_a_certificate_that_peers_would_reject_stops_only_a_member(self):
        limited = Authority(self, "Only servers", self.root, "serverAuth")
        for pair, reason in ((self.root.issue(), "--server-certs-dir"),
                             (limited.issue(**NODE), "its CA /CN=Only servers: .*clientAuth")):
            flag = f"--certs-dir={mount_secret(self.folder(), pair, limited.pem)}"
            c = self.nodes(2, flag)
            self.assertEqual(c.processes[0].wait(WAIT_SECONDS), 1)
            self.assertTrue(c.log_lines(0, 0, reason))
            self.start(1, flag)


if __name__ == "__main__":
    for program in ("openssl", "psql", "curl"):
        if not shutil.which(program):
            print(f"skipped: {program} is not installed")
            sys.exit(SKIPPED)
    unittest.main()
