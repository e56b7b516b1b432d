# SPDX-License-Identifier: Apache-2.0
"""Follows the resident memory of the nodes.

A node returns freed memory every 30 seconds, and the load takes a third of it again within three
seconds. So only frequent samples find the low points, which show whether memory leaks.
"""

import collections
import contextlib
import pathlib
import resource
import threading

POLL_SECONDS = 0.1
WINDOW_SECONDS = 35


def private_size(pid):
    """Without the pages of the program's files, which the kernel may drop at any time."""
    _, resident, shared, *_ = map(int, pathlib.Path(f"/proc/{pid}/statm").read_text().split())
    return (resident - shared) * resource.getpagesize()


class ResidentMemory(threading.Thread):
    def __init__(self, cluster, clock):
        super().__init__(daemon=True)
        self.cluster = cluster
        self.clock = clock
        self.lows = [0] * cluster.count  # of the last WINDOW_SECONDS
        self.peak = 0  # of any node

    def run(self):
        windows = [collections.deque(maxlen=int(WINDOW_SECONDS / POLL_SECONDS)) for _ in self.lows]
        while self.clock.wait_until(self.clock.now() + POLL_SECONDS):
            for node, process in enumerate(self.cluster.processes):
                with contextlib.suppress(OSError):
                    if process is not None and (size := private_size(process.pid)):
                        windows[node].append(size)
                        self.lows[node] = min(windows[node])
                        self.peak = max(self.peak, size)
