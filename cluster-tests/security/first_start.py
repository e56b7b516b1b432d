# SPDX-License-Identifier: Apache-2.0
"""A newcomer's first steps: the help, `tidemark cluster init`, and the log line "ready".

    first_start.py PROGRAMS [unittest arguments]
"""

import os
import pathlib
import re
import subprocess
import tempfile
import unittest

from harness import WAIT_SECONDS, await_server, free_ports, take_programs

ENVIRONMENT = {**os.environ, "PATH": take_programs() + ":" + os.environ["PATH"]}


class FirstStart(unittest.TestCase):
    def setUp(self):
        self.dir = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(suffix=' "a"')))
        self.out = self.dir / "out"
        self.ports = dict(zip(("sql", "http", "client", "peer"), free_ports(4, self)))

    def shell(self, script, code=0):
        done = subprocess.run(["sh", "-ec", script], cwd=self.dir, env=ENVIRONMENT, text=True,
                              stdin=subprocess.DEVNULL, capture_output=True, timeout=WAIT_SECONDS)
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stdout + done.stderr

    def start(self, name, command):
        log = self.dir / f"{name}.log"
        with log.open("w") as file:
            process = subprocess.Popen(command.split(), cwd=self.out, env=ENVIRONMENT, stderr=file)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process, log

    def ready_line(self, process, log):
        def lines():
            return re.findall(r" ready (sql=.*)\n", log.read_text())
        await_server("a node", process, log, lines)
        self.assertEqual(len(lines()), 1)
        return lines()[0]

    def files(self):
        return {path: path.read_bytes() for path in self.out.rglob("*") if path.is_file()}

    def test_the_printed_steps_start_a_secured_cluster(self):
        steps = self.shell("tidemark cluster init out --hosts 127.0.0.1,127.0.0.2,127.0.0.3"
                           + "".join(f" --{key}-port {port}" for key, port in self.ports.items()))
        nodes = [self.start(*each) for each in enumerate(re.findall(r"(tidemarkd .*) &", steps))]
        self.assertEqual(len(nodes), 3)
        for i, node in enumerate(nodes, 1):
            addresses = " ".join(f"{key}=127.0.0.{i}:{port}" for key, port in self.ports.items())
            self.assertIn(f'{addresses} tls=require durability="Raft', self.ready_line(*node))
        login = "cd out\n" + "".join(re.findall(r"export .*\n", steps))
        self.assertRegex(self.shell(login + "tidemark status"), r"(?s)n1.*n2.*n3")
        self.shell(login + "tidemark sql -e 'CREATE DATABASE plant'")
        self.shell(login + "unset TIDEMARK_USER TIDEMARK_PASSWORD_FILE; tidemark db list", 1)

    def test_each_host_gets_its_own_files_and_nothing_is_overwritten(self):
        command = "tidemark cluster init out --hosts db1.example,db2.example,2001:db8::3"
        steps = self.shell(command)
        self.assertIn("scp -rp nodes/db2.example db2.example:", steps)
        self.assertNotIn((self.out / "admin-password").read_text().strip(), steps)
        files = self.files()
        self.assertEqual(list(self.out.rglob("ca.key")), [self.out / "ca/ca.key"])
        self.assertEqual(len({files[path] for path in self.out.rglob("*.key")}), 4)
        for path in (self.out, *self.out.rglob("*.key"), *self.out.rglob("admin-password")):
            self.assertEqual(path.stat().st_mode & 0o077, 0, path)
        for host, listen in (("db1.example", "0.0.0.0"), ("2001:db8::3", "[::]")):
            config = self.shell(f"tidemarkd --config out/nodes/{host}/tidemark.toml --print-config")
            self.assertIn(f"listen-sql = {listen}:26257 ", config)
            self.assertIn("certs-dir = /etc/tidemark/certs ", config)
        self.assertIn("exists already", self.shell(command, 1))
        self.assertEqual(self.files(), files)

    def test_wrong_flags_write_nothing(self):
        for hosts, message in (("a,b", "3 to 7"), ("a,b,c,d,e,f,g,h", "3 to 7"), ("a,b,A", "twice"),
                               ("a,b,c:1", "without ports"), ("a,b,../c", "identify"),
                               ("a,b,0.0.0.0", "identify"), ("a,b,127.0.0.1", "loopback"),
                               ("a" * 300, "characters"), ("a,b,c --sql-port 8080", "differ")):
            self.assertIn(message, self.shell(f"tidemark cluster init out --hosts {hosts}", 2))
            self.assertFalse(self.out.exists())

    def test_a_standalone_node_names_its_wal_level(self):
        self.out.mkdir()
        for level in ("off", "sync", "flush"):
            client, peer = free_ports(2, self)
            node = self.start(level, f"tidemarkd --data-dir {level} --wal-level {level} "
                              f"--listen-client 127.0.0.1:{client} --listen-peer 127.0.0.1:{peer} "
                              "--listen-sql off --listen-http off")
            self.assertRegex(self.ready_line(*node),
                             f'^sql=off http=off .* tls=off durability="WAL level {level}:')

    def test_help_begins_with_examples_and_what_is_common(self):
        self.assertRegex(self.shell("tidemarkd --help"),
                         r"(?s)Examples:.*Common options:\n  --data-dir.*--peers.*Buckets:")
        summary = self.shell("tidemark --help")
        self.assertLess(len(summary.splitlines()), 24)
        self.assertLessEqual(max(map(len, summary.splitlines())), 80)
        commands = ", ".join(re.findall(r"\n  ([a-z, ]+?)  ", summary)).split(", ")
        self.assertIn("cluster init", commands)
        for command in commands:
            self.assertIn(command, self.shell(f"tidemark help {command}"))
        overview = self.shell("tidemark help --all")
        self.assertRegex(overview, r"(?s)Examples:.*Common commands:\n  status")
        others = overview.split("Other commands:")[1].split("\n\n")[0]
        self.assertEqual(re.findall(r"\n  (\S+)", others), ["version", "completion", "man-page"])
        self.assertEqual(self.shell("tidemark help db list"), self.shell("tidemark db list -h"))
        self.assertIn("'tidemarkd restore'", self.shell("tidemark restore", 2))


if __name__ == "__main__":
    unittest.main()
