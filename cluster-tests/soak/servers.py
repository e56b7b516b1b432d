# SPDX-License-Identifier: Apache-2.0
"""The three nodes of the soak: how they are killed, and how they are measured.

A restart would hide a leak, so the nodes have different fates:

    n1  is never killed, and leads in the second half
    n2  is killed only in the first quarter, and follows in the second half
    n3  is killed until the end

Before the second half, every other kill hits the leader.
"""

import contextlib
import itertools
import os
import signal
import subprocess
import threading

from harness import SqlCluster, web

DOWN_SECONDS = 3
START_SECONDS = 300
KILL_PERIOD_SECONDS = 90
KILLS_MIN = 8  # a short soak has a shorter period


class Servers(SqlCluster):
    def __init__(self, programs, store):
        super().__init__(programs, 3, password="password of the soak", flags=[
            "--wal-segment-size=4MiB", "--metrics-without-login", f"--object-store={store}",
            "--object-cache-size=8MiB"])
        self.copies = os.path.join(self.folder, "copies")
        self.archive = os.path.join(self.copies, "archive")
        self.backup = os.path.join(self.copies, "backup")
        os.makedirs(self.archive)
        self.flags.append(f"--archive-dir={self.archive}")
        self.serving = {0, 1, 2}  # replaced, never changed: the lanes read it
        self.pause = threading.Lock()  # while it is held, no lane starts an operation
        self.kills = {"leader": 0, "follower": 0}

    def metrics(self, node):
        return web.metrics(self.https[node], timeout=20)

    def measure(self, node):
        """Raises OSError if the node is down or does not answer."""
        metrics = self.metrics(node)
        process = self.processes[node]
        if process is None:
            raise ProcessLookupError
        return {"resident MiB": metrics["process_resident_memory_bytes"],
                "allocated MiB": metrics["tidemark_memory_in_use_bytes"],
                "open files": metrics["process_open_fds"],
                "threads": len(os.listdir(f"/proc/{process.pid}/task")),
                **measure_folder(self.data(node)),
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

    def kill(self, node, clock):
        role = "leader" if self.leader() == node else "follower"
        if self.ended():
            return
        self.serving = self.serving - {node}
        self.stop(node, signal.SIGKILL)
        self.kills[role] += 1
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
            self.kill(victim, clock)
            if share >= 0.3:
                self.make_leader(0)


def measure_folder(folder):
    sizes = []
    for parent, _, names in os.walk(folder):
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                sizes.append(os.stat(os.path.join(parent, name)).st_blocks * 512)
    return {"files": len(sizes), "disk MiB": sum(sizes)}
