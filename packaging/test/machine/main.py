# SPDX-License-Identifier: Apache-2.0
"""Installs a package in a new guest, and runs this folder's tests for scripts/test-machine.

    main.py IMAGE PACKAGE.deb [TEST ...]
"""

import pathlib
import signal
import subprocess
import sys
import tempfile
import unittest

import power_cuts
import protocol_cuts
import units
from guest import PACKAGE, Guest, GuestTest
from nodes import Failure


class Result(unittest.TextTestResult):
    passed = 0

    def addSuccess(self, test: unittest.TestCase) -> None:
        super().addSuccess(test)
        self.passed += 1


def main(image: str, package: str, *names: str) -> int:
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    loader = unittest.TestLoader()
    loader.testNamePatterns = [f"*{name}*" for name in names] or None
    suite = unittest.TestSuite(map(loader.loadTestsFromModule, (units, power_cuts, protocol_cuts)))
    if suite.countTestCases() == 0:
        print(f"test-machine: no test has {' or '.join(names)} in its name", file=sys.stderr)
        return 2
    with tempfile.TemporaryDirectory(prefix="tidemark-machine-") as folder:
        guest = GuestTest.guest = Guest(
            pathlib.Path(image), pathlib.Path(folder),
            [*(node.name for node in power_cuts.NODES), *protocol_cuts.PORTS],
            [*(node.port for node in power_cuts.NODES),
             *(port for ports in protocol_cuts.PORTS.values() for port in ports)])
        subprocess.run(["dpkg-deb", "--extract", package, f"{folder}/package"], check=True)
        GuestTest.programs = pathlib.Path(folder, "package/usr/bin")
        try:
            guest.boot()
            guest.write(PACKAGE, pathlib.Path(package).read_bytes())
            print(guest.run(f"uname -sr; dpkg-query -W systemd; dpkg -i {PACKAGE}"), flush=True)
            result = unittest.TextTestRunner(sys.stdout, verbosity=2, resultclass=Result).run(suite)
        except Failure as error:
            print(f"{error}\n0 passed, 1 failed, {suite.countTestCases()} skipped")
            return 1
        finally:
            guest.cut_power()
    failed = len(result.failures) + len(result.errors)
    print(f"{result.passed} passed, {failed} failed, {len(result.skipped)} skipped")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
