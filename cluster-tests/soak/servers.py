# SPDX-License-Identifier: Apache-2.0
"""The three nodes of the soak: their clocks, their kills and their measurements.

A restart would hide a leak, so the nodes have different fates:

    n1  is never killed, and leads in the second half
    n2  is killed only in the first quarter, and follows in the second half
    n3  is killed until the end, and sometimes loses its data directory

Before the second half, every other kill hits the leader.
"""

import contextlib
import itertools
import os
import shutil
import signal
import subprocess
import threading
import time

from harness import web
from harness.clock_cluster import ClockCluster
from testbed.slow_links import DistantCluster

ROUND_TRIP_MS = 5
DAYS_MAX = 3600  # the certificates last no longer
DOWN_SECONDS = 3
START_SECONDS = 300
KILL_PERIOD_SECONDS = 90
KILLS_MIN = 8  # a short soak has a shorter period
# Kept checkpoints hold several hundred young files, whose number swings by more than a leak adds.
COUNTED_AGE_SECONDS = 180


class Servers(DistantCluster, ClockCluster):
    def __init__(self, programs, store, receiver):
        super().__init__(programs, tls=True, password="password of the soak", flags=[
            "--wal-segment-size=4MiB", "--metrics-without-login", f"--object-store={store}",
            "--object-cache-size=8MiB", "--memory=1GiB", f"--webhook=soak={receiver.url}",
            # By the test clock, a failover is a long outage, after which alerts wait two minutes.
            "--test-alert-speed=10",
            # An object is deleted after a day of claims, which the test clock does not advance.
            "--test-claim-seconds=3"])
        self.links.shape(ROUND_TRIP_MS)
        for variables in self.variables.values():
            del variables["FAKETIME_NO_CACHE"]  # it would read a file for each look at the clock
            variables["FAKETIME_CACHE_DURATION"] = "0"  # until the next second
            variables["NO_FAKE_STAT"] = "1"  # or the certificates would seem to change each day
        self.days = 0  # that the test clock is ahead
        self.receiver = receiver
        self.backup = os.path.join(self.folder, "backup")
        os.makedirs(self.archive)
        self.serving = {0, 1, 2}  # replaced, never changed: the lanes read it
        self.pause = threading.Lock()  # while it is held, no lane starts an operation
        self.kills = {"leader": 0, "follower": 0}
        self.wipes = 0

    def create_certificates(self):
        super().create_certificates(f"--days={DAYS_MAX + 1}")

    def set_day(self, days):
        self.days = days
        self.set_clocks(f"+{days}d")

    def metrics(self, node):
        return web.metrics(self.https[node], ca_file=self.ca_file, timeout=20)

    def measure(self, node):
        """Raises OSError if the node is down or does not answer."""
        metrics = self.metrics(node)
        process = self.processes[node]
        if process is None:
            raise ProcessLookupError
        return {"resident MiB": metrics["process_resident_memory_bytes"],
                "allocated MiB": metrics["tidemark_memory_in_use_bytes"],
                "active series": metrics["tidemark_series_active"],
                "open files": metrics["process_open_fds"],
                "threads": len(os.listdir(f"/proc/{process.pid}/task")),
                **measure_folders(self.data(node), age_seconds=COUNTED_AGE_SECONDS),
                "cold parts": metrics["tidemark_tier_cold_parts"],
                "cold MiB": metrics["tidemark_tier_cold_bytes"],
                "leads": metrics['tidemark_role{role="leader"}']}

    def ended(self):
        """The nodes that have ended by themselves."""
        processes = list(self.processes)
        return [i for i, process in enumerate(processes)
                if process is not None and process.poll() is not None and i in self.serving]

    def make_leader(self, node):
        """A failure is left to the checks of who was killed and who has led."""
        with contextlib.suppress(subprocess.TimeoutExpired):
            if self.leader() != node:
                self.run("node", "transfer", f"n{node + 1}", check=False)

    def kill(self, node, clock, wipes):
        role = "leader" if self.leader() == node else "follower"
        if self.ended():
            return
        self.serving = self.serving - {node}
        self.stop(node, signal.SIGKILL)
        self.kills[role] += 1
        if wipes:
            shutil.rmtree(self.data(node))
            self.wipes += 1
        clock.stopped.wait(DOWN_SECONDS)
        self.start(node)
        self.wait(f"n{node + 1} to rejoin", lambda: clock.stopped.wait(1) or self.healthy(),
                  START_SECONDS)
        self.serving = self.serving | {node}

    def run_kills(self, clock):
        period = min(KILL_PERIOD_SECONDS, clock.seconds / KILLS_MIN)
        for turn in itertools.count():
            if not clock.wait_until(clock.now() + period):
                return
            share = clock.now() / clock.seconds
            victim = 1 if share < 0.25 and turn % 4 < 2 else 2
            self.make_leader(victim if share < 0.4 and turn % 2 == 0 else 0)
            # A wipe removes the kept checkpoints, so none falls where growth.py compares disks.
            may_wipe = victim == 2 and (not self.wipes or share < 0.4 or 0.67 < share < 0.78)
            self.kill(victim, clock, wipes=may_wipe and turn % 3 == 2)
            if share >= 0.3:
                self.make_leader(0)


def measure_folders(*folders, age_seconds=0):
    """Counts the files of at least this age, and the disk space of all."""
    files = []
    for parent, _, names in itertools.chain(*map(os.walk, folders)):
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                files.append(os.stat(os.path.join(parent, name)))
    return {"files": sum(file.st_mtime <= time.time() - age_seconds for file in files),
            "disk MiB": sum(file.st_blocks * 512 for file in files)}
