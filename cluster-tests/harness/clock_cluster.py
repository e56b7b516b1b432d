# SPDX-License-Identifier: Apache-2.0
"""Nodes whose wall clocks a test moves with libfaketime."""

import glob
import os
import pathlib

from nodes import Failure
from sql_nodes import SqlCluster


class ClockCluster(SqlCluster):
    def __init__(self, programs, count):
        super().__init__(programs, count)
        libraries = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")
        if not libraries:
            self.__exit__()
            raise Failure("libfaketime is missing: run scripts/setup")
        self.flags.append(f"--archive-dir={self.folder}/archive")
        self.set_clocks("+0")
        for i in range(count):
            self.variables[i] = {
                "LD_PRELOAD": libraries[0], "FAKETIME_TIMESTAMP_FILE": f"{self.folder}/clock{i}",
                "FAKETIME_NO_CACHE": "1", "FAKETIME_DONT_FAKE_MONOTONIC": "1",
                "FAKETIME_FORCE_MONOTONIC_FIX": "0"}

    def end(self):
        """A node that is killed leaves the shared memory of libfaketime behind."""
        pids = [process.pid for process in self.processes if process is not None]
        super().end()
        for pid in pids:
            for name in (f"faketime_shm_{pid}", f"sem.faketime_sem_{pid}"):
                pathlib.Path("/dev/shm", name).unlink(missing_ok=True)

    def set_clocks(self, offset, *nodes):
        for i in nodes or range(self.count):
            pathlib.Path(self.folder, "clock").write_text(offset)
            os.replace(f"{self.folder}/clock", f"{self.folder}/clock{i}")
