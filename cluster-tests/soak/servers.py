# SPDX-License-Identifier: Apache-2.0
"""The nodes of the soak: their clocks, their kills and their measurements.

n1 to n3 are the voters. n4 is a read replica from the start, and n5 and n6 join it at the end.
"""

import contextlib
import itertools
import os
import pathlib
import re
import shutil
import signal
import threading
import time

from harness import WAIT_SECONDS, web
from harness.clock_cluster import ClockCluster
from testbed.sick_nodes import SickCluster

FIRST_SITE, SECOND_SITE = (0, 1, 2), (3, 4, 5)
REPLICA = SECOND_SITE[0]
ROUND_TRIP_MS = 5
DAYS_MAX = 3600  # the certificates last no longer
DOWN_SECONDS = 3
START_SECONDS = 300
POLL_SECONDS = 0.5
LEADS = 'tidemark_role{role="leader"}'
APPLIED = "tidemark_applied_index"
# Kept checkpoints hold several hundred young files, whose number swings by more than a leak adds.
COUNTED_AGE_SECONDS = 180
LOG_TAIL_SIZE = 256 * 1024


class Servers(SickCluster, ClockCluster):
    def __init__(self, programs, store, receiver):
        flags = [
            "--wal-segment-size=4MiB", "--metrics-without-login", f"--object-store={store}",
            "--object-cache-size=8MiB", "--memory=1GiB", f"--webhook=soak={receiver.url}",
            # By the test clock, a failover is a long outage, after which alerts wait two minutes.
            "--test-alert-speed=10",
            # An object is deleted after a day of claims, which the test clock does not advance.
            "--test-claim-seconds=3"]
        self.site = FIRST_SITE  # which has the voters
        super().__init__(programs, len(FIRST_SITE), has_links=True, replicas=len(SECOND_SITE),
                         tls=True, password="password of the soak", flags=flags)
        self.links.shape(ROUND_TRIP_MS)
        for variables in self.variables.values():
            del variables["FAKETIME_NO_CACHE"]  # it would read a file for each look at the clock
            variables["FAKETIME_CACHE_DURATION"] = "0"  # until the next second
            variables["NO_FAKE_STAT"] = "1"  # or the certificates would seem to change each day
        self.days = 0  # that the test clock is ahead
        self.receiver = receiver
        self.backup = os.path.join(self.folder, "backup")
        os.makedirs(self.archive)
        self.serving = set(FIRST_SITE)  # replaced, never changed: the lanes read it
        self.pause = threading.Lock()  # while it is held, no lane starts an operation
        self.kills = {"leader": 0, "follower": 0}
        self.wipes = 0
        self.transfers = 0
        self.sick = None  # the node that has a fault now
        self.sick_handovers = set()  # the log lines of leaders that had one

    def launcher(self, i):
        return super().launcher(i) if i in FIRST_SITE else []

    def peer_flags(self, i):
        addresses = self.links.addresses
        return [f"--peers={','.join(addresses[node] for node in sorted({*FIRST_SITE, i}))}",
                f"--advertise-peer={addresses[i]}"]

    def command(self, *arguments):
        command = super().command(*arguments)
        command[command.index("--endpoints") + 1] = ",".join(self.clients[i] for i in self.site)
        return command

    def start_all(self):
        for node in FIRST_SITE:
            self.start(node)
        self.await_health()
        self.add_replica(REPLICA)

    def add_replica(self, node):
        self.start(node)
        self.mark_replica(f"n{node + 1}")

    def poll(self, what, condition, seconds=WAIT_SECONDS):
        """As wait(), but too rarely to add to the load."""
        return self.wait(what, lambda: condition() or time.sleep(POLL_SECONDS), seconds)

    def await_health(self):
        def is_healthy():
            status = self.status()
            voters = [node["name"] for node in status.get("nodes", []) if node["kind"] == "voter"]
            return sorted(voters) == [f"n{i + 1}" for i in self.site] and status["healthy"]

        self.poll("three healthy voters", is_healthy, START_SECONDS)

    def automatic_transfers(self):
        """Only those of leaders without a fault."""
        lines = [(i, line) for i in range(self.count) if os.path.exists(self.log(i))
                 for line in self.handovers(i)]
        return [line for i, line in lines if i != self.sick and line not in self.sick_handovers]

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
                "leads": metrics[LEADS]}

    def measure_copies(self):
        """The files leave out the parts that the backup lists. Their number is that of one
        checkpoint, and count_parts() gives far more samples of it."""
        try:
            description = pathlib.Path(self.backup, "description").read_bytes()
        except FileNotFoundError:  # before the first backup
            description = b""
        listed = {name.decode() for name in re.findall(rb"part-[0-9a-f]{32}", description)}
        return measure_folders(self.backup, self.archive, age_seconds=COUNTED_AGE_SECONDS,
                               uncounted=listed)

    def count_parts(self, node):
        """Those of the last checkpoint, also the cold ones. None if the end of the log has none."""
        with open(self.log(node), "rb") as log:
            log.seek(max(0, os.fstat(log.fileno()).st_size - LOG_TAIL_SIZE))
            found = re.findall(rb"parts-written=(\d+) parts-kept=(\d+) ", log.read())
        return sum(map(int, found[-1])) if found else None

    def ended(self):
        """The nodes that have ended by themselves."""
        processes = list(self.processes)
        return [i for i, process in enumerate(processes)
                if process is not None and process.poll() is not None
                and i in self.serving | {REPLICA}]

    def leads(self, node):
        return self.metrics(node)[LEADS]

    def make_leader(self, node):
        self.await_health()
        if not self.leads(node):
            self.run("--timeout=40s", "node", "transfer", f"n{node + 1}")
            self.poll(f"n{node + 1} to lead after a transfer", lambda: self.leads(node))
            self.transfers += 1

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
        self.await_health()
        self.serving = self.serving | {node}
        self.await_backlog(node)

    def await_backlog(self, node):
        """A node can count as healthy while it applies the entries that it has missed. As a leader
        it would then lag, and hand over before it gets its fault. The node must already serve the
        lanes: they then wait for it, which lets it catch up on a machine without spare time."""
        def has_applied_all():
            applied = min(self.metrics(i)[APPLIED] for i in self.site if i != node)
            return self.metrics(node)[APPLIED] >= applied

        self.poll(f"n{node + 1} to apply its backlog", has_applied_all, START_SECONDS)


def measure_folders(*folders, age_seconds, uncounted=()):
    """Counts the files of at least this age, and the disk space of all."""
    files = []
    for parent, _, names in itertools.chain(*map(os.walk, folders)):
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                files.append((name, os.stat(os.path.join(parent, name))))
    return {"files": sum(file.st_mtime <= time.time() - age_seconds and name not in uncounted
                         for name, file in files),
            "disk MiB": sum(file.st_blocks * 512 for _, file in files)}
