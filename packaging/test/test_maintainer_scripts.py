# SPDX-License-Identifier: Apache-2.0
"""Runs the package's maintainer scripts in dpkg's order, with stand-ins for the system's tools."""

import pathlib
import re
import subprocess
import tempfile
import unittest

PACKAGING = pathlib.Path(__file__).resolve().parents[1]
QUIET_TOOLS = ("getent", "adduser", "install", "systemctl", "deb-systemd-helper")


class Scripts(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.root / "run/systemd/system").mkdir(parents=True)

    def actions(self, *calls):
        """What the scripts ask of deb-systemd-invoke, which starts only an enabled service."""
        tools = self.root / "bin"
        tools.mkdir(exist_ok=True)
        bodies = {"deb-systemd-invoke": f'echo "$1" >>{self.root}/actions',
                  **dict.fromkeys(QUIET_TOOLS, ":")}
        for name, body in bodies.items():
            (tools / name).write_text(f"#!/bin/sh\n{body}\n")
            (tools / name).chmod(0o755)
        (self.root / "actions").write_text("")
        for name, *arguments in (call.split() for call in calls):
            text = re.sub(r"(?<=[ =])/(run|var)/", rf"{self.root}/\1/",
                          (PACKAGING / "debian" / name).read_text())
            subprocess.run(["sh", "-c", text, name, *arguments], check=True, timeout=60,
                           stdout=subprocess.DEVNULL, env={"PATH": f"{tools}:/usr/bin:/bin"})
        return (self.root / "actions").read_text().split()

    def test_the_first_installation_starts_nothing(self):
        self.assertEqual(self.actions("preinst install", "postinst configure"), [])

    def test_a_reinstallation_starts_the_service_and_an_upgrade_restarts_only_a_running_one(self):
        self.assertEqual(self.actions("prerm remove", "postrm remove", "preinst install 1 2",
                                      "postinst configure 1"), ["stop", "start"])
        self.assertEqual(self.actions("prerm upgrade 3", "preinst upgrade 2 3", "postrm upgrade 3",
                                      "postinst configure 2"), ["try-restart"])

    def test_a_failed_removal_starts_the_service_again(self):
        self.assertEqual(self.actions("prerm remove", "postinst abort-remove"), ["stop", "start"])

    def test_the_package_names_the_source_of_the_libraft_that_it_links(self):
        fetched = (PACKAGING.parent / "scripts/fetch-libraft").read_text()
        version = re.search(r"^name=raft_(.*)\.orig", fetched, re.MULTILINE)[1]
        self.assertRegex((PACKAGING / "debian/control").read_text(),
                         rf"\nBuilt-Using:.* raft \(= {version}-")


if __name__ == "__main__":
    unittest.main(verbosity=2)
