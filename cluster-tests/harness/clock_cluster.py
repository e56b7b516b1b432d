# SPDX-License-Identifier: Apache-2.0
"""Nodes whose wall clocks a test moves with libfaketime."""

import glob
import os
import pathlib

from nodes import Failure
from testbed.sql_nodes import SqlCluster


def remove_shared_memory(pid):
    """A node that is killed leaves that of libfaketime behind."""
    for name in (f"faketime_shm_{pid}", f"sem.faketime_sem_{pid}"):
        pathlib.Path("/dev/shm", name).unlink(missing_ok=True)


class FakeClocks:
    """A mixin for a cluster, whose nodes then read their clocks from files."""

    def __init__(self, *arguments, **options):
        libraries = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")
        if not libraries:
            raise Failure("libfaketime is missing: run scripts/setup")
        super().__init__(*arguments, **options)
        self.set_clocks("+0")
        for i in range(self.count):
            self.variables[i] = {
                "LD_PRELOAD": libraries[0], "FAKETIME_TIMESTAMP_FILE": f"{self.folder}/clock{i}",
                "FAKETIME_NO_CACHE": "1", "FAKETIME_DONT_FAKE_MONOTONIC": "1",
                "FAKETIME_FORCE_MONOTONIC_FIX": "0"}

    def stop(self, i, number):
        pid = self.processes[i].pid
        code = super().stop(i, number)
        remove_shared_memory(pid)
        return code

    def end(self):
        pids = [process.pid for process in self.processes if process is not None]
        super().end()
        for pid in pids:
            remove_shared_memory(pid)

    def set_clocks(self, offset, *nodes):
        for i in nodes or range(self.count):
            pathlib.Path(self.folder, "clock").write_text(offset)
            os.replace(f"{self.folder}/clock", f"{self.folder}/clock{i}")


class ClockCluster(FakeClocks, SqlCluster):
    def __init__(self, programs, count, **options):
        super().__init__(programs, count, **options)
        self.archive = f"{self.folder}/archive"
        self.flags.append(f"--archive-dir={self.archive}")
