# SPDX-License-Identifier: Apache-2.0
"""Installs a build into a temporary prefix and gives each file to the tool that will read it.

    test_installed_files.py BUILD_DIRECTORY
"""

import pathlib
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import unittest

BUILD = pathlib.Path(sys.argv.pop(1)).resolve()


def run(*command):
    """The output of a command that must succeed without a warning."""
    done = subprocess.run(command, capture_output=True, text=True, timeout=100, check=False,
                          env={"PATH": "/usr/bin:/bin"})
    if done.returncode != 0 or done.stderr:
        raise AssertionError(f"{command}: exit code {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout


class Installed(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.prefix = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        run(shutil.which("cmake"), "--install", BUILD, "--prefix", cls.prefix)
        cls.unit = cls.prefix / "lib/systemd/system/tidemark.service"
        cls.mqtt_unit = cls.unit.with_name("tidemark-mqtt.service")
        cls.backup_unit = cls.unit.with_name("tidemark-backup.service")

    def help_of(self, program, *words):
        return run(self.prefix / "bin" / program, *words, "--help")

    def page_of(self, program):
        return run("groff", "-man", "-Tascii", "-ww", "-P-cbou",
                   self.prefix / f"share/man/man1/{program}.1")

    def completions(self, *words):
        script = self.prefix / "share/bash-completion/completions" / words[0]
        return run("bash", "-c", 'source "$0"; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); '
                   '"_$1"; echo "${COMPREPLY[*]}"', script, *words).split()

    def test_only_the_two_programs_are_installed(self):
        self.assertEqual({path.name for path in (self.prefix / "bin").iterdir()},
                         {"tidemark", "tidemarkd"})

    def test_the_node_page_and_completion_have_every_option_of_help(self):
        options = re.findall(r"^  (--[\w-]+)", self.help_of("tidemarkd"), re.MULTILINE)
        self.assertIn("--data-dir", options)
        page = self.page_of("tidemarkd")
        for option in options:
            self.assertRegex(page, rf"\n +{option}\s")
        first_of_restore = options.index("--archive")
        self.assertEqual(self.completions("tidemarkd", "--"), options[:first_of_restore])
        self.assertEqual(self.completions("tidemarkd", "restore", "from", "to", "--"),
                         ["--name", "--wal-segment-size", *options[first_of_restore:]])

    def test_the_client_page_has_every_command_with_its_flags(self):
        sections = re.split(r"^   tidemark ", self.page_of("tidemark"), flags=re.MULTILINE)[1:]
        overview = self.help_of("tidemark", "help", "--all")
        listed = overview.split("Common commands:")[1].split("\nFlags for")[0]
        commands = re.findall(r"^  ([a-z-]+(?: [a-z-]+)?)\s", listed, re.MULTILINE)
        self.assertIn("table create", commands)
        self.assertEqual(len(sections), len(commands))
        for command, section in zip(sorted(commands), sorted(sections)):
            self.assertTrue(section.startswith(command), command)
            own = self.help_of("tidemark", *command.split()).rsplit("\n\n", 1)[0]
            for flag in re.findall(r"^  (--[\w-]+)", own, re.MULTILINE):
                self.assertIn(flag, section)

    def test_completion_offers_commands_and_values(self):
        self.assertEqual(self.completions("tidemark", "table", "cr"), ["create"])
        self.assertEqual(self.completions("tidemarkd", "sal"), ["salvage"])
        self.assertEqual(self.completions("tidemarkd", "--log-format", ""), ["text", "json"])
        self.assertEqual(self.completions("tidemarkd", "--data-dir", ""), [])
        self.assertEqual(self.completions("tidemarkd", "salvage", "a", "b", "--u"), ["--until"])

    def test_the_proto_files_compile(self):
        run("protoc", "-I", self.prefix / "include", "-o", self.prefix / "descriptors",
            "tidemark/v1/admin.proto", "tidemark/v1/data.proto")

    def test_the_sample_configuration_is_valid_with_and_without_its_cluster_lines(self):
        sample = self.prefix / "share/tidemark/tidemark.toml"
        cluster = self.prefix / "cluster.toml"
        cluster.write_text(re.sub(r"^#(?=\w)", "", sample.read_text(), flags=re.MULTILINE))
        for path, peers in ((sample, ""), (cluster, "n1:7071,n2:7071,n3:7071")):
            printed = run(self.prefix / "bin/tidemarkd", "--config", path, "--print-config")
            self.assertRegex(printed, r"data-dir = /var/lib/tidemark ")
            self.assertRegex(printed, rf"peers = {peers} +#")
            self.assertNotRegex(printed, r"listen-.*# default")

    def test_the_unit_starts_the_installed_program(self):
        self.assertIn(f"\nExecStart={self.prefix}/bin/tidemarkd ", self.unit.read_text())
        self.assertIn(f"\nExecStart={self.prefix}/bin/tidemark mqtt ", self.mqtt_unit.read_text())
        self.assertIn(f"\nExecStart={self.prefix}/bin/tidemark backup ",
                      self.backup_unit.read_text())

    def test_the_alert_rules_are_valid(self):
        self.assertIn("SUCCESS",
                      run("promtool", "check", "rules", self.prefix / "share/tidemark/alerts.yaml"))

    def test_a_backup_that_finds_no_node_says_so_and_fails_in_a_way_that_systemd_repeats(self):
        with socket.socket() as closed:
            closed.bind(("127.0.0.1", 0))
            done = subprocess.run(
                [self.prefix / "bin/tidemark", "backup", self.prefix / "backup", "--timeout=10m",
                 f"--endpoints=127.0.0.1:{closed.getsockname()[1]}"],
                capture_output=True, text=True, timeout=100)
        self.assertIn("check that a node is running", done.stderr)
        self.assertNotIn("--timeout", done.stderr)
        self.assertEqual(done.returncode, 3)
        self.assertIn("\nRestart=on-failure\n", self.backup_unit.read_text())

    def test_data_archives_and_backups_are_refused_in_a_private_tmp(self):
        if subprocess.run(["unshare", "-rm", "true"], capture_output=True).returncode != 0:
            self.skipTest("this user cannot create a mount namespace")
        private, mounted = self.prefix / "systemd-private-1-a.service-b/tmp", self.prefix / "tmp"
        private.mkdir(parents=True)
        mounted.mkdir()
        (self.prefix / "link").symlink_to(mounted)
        for command in ("tidemarkd --data-dir=tmp/a/b", f"tidemarkd --archive-dir={mounted}",
                        "tidemark backup link/new"):
            done = subprocess.run(
                ["unshare", "-rm", "sh", "-c", f'mount --bind "$0" tmp && exec bin/{command}',
                 private], cwd=self.prefix, capture_output=True, text=True, timeout=30)
            self.assertEqual(done.returncode, 2, done.stderr)
            self.assertIn("PrivateTmp", done.stderr)
        self.assertEqual(list(private.iterdir()), [])

    @unittest.skipUnless(shutil.which("systemd-analyze"), "systemd-analyze is not installed")
    def test_systemd_accepts_the_unit_and_rates_it_as_hardened(self):
        run("systemd-analyze", "verify", "--man=no", "--recursive-errors=no",
            self.backup_unit.with_suffix(".timer"))
        for unit in (self.unit, self.mqtt_unit, self.backup_unit):
            run("systemd-analyze", "verify", "--man=no", "--recursive-errors=no", unit)
            run("systemd-analyze", "security", "--offline=yes", "--threshold=20", unit)


if __name__ == "__main__":
    unittest.main(verbosity=2)
