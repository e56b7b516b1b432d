# SPDX-License-Identifier: Apache-2.0
"""Makes nodes sick: slow or stalled disks, little CPU time, and cut or delayed links.

    with SickCluster(programs, 3, has_links=True) as cluster:
        with slow_syncs(cluster, [0], 1.5): ...    # or slow_disk.HANG
        with starved(cluster, 0): ...
        with cut_link(cluster, 0, 1): ...

The faults work from outside a process, so they apply to any program.
"""

import contextlib
import signal
import subprocess
import threading
import time
from collections.abc import Iterable, Iterator
from typing import Any, Protocol

from testbed.slow_disk import SlowDisk
from testbed.slow_links import SlowLinks
from testbed.sql_nodes import SqlCluster

PERIOD_SECONDS = 0.1  # the default of a cgroup's CPU quota


class Nodes(Protocol):
    processes: list[Any]
    peers: list[str]
    disks: list[SlowDisk]
    links: SlowLinks | None


@contextlib.contextmanager
def slow_syncs(nodes: Nodes, which: Iterable[int], seconds: float) -> Iterator[None]:
    with contextlib.ExitStack() as stack:
        for i in which:
            stack.enter_context(nodes.disks[i].slowed(seconds))
        yield


@contextlib.contextmanager
def starved(nodes: Nodes, i: int, share: float = 0.1) -> Iterator[None]:
    """The node runs only for that share of each period."""
    process: subprocess.Popen[bytes] = nodes.processes[i]
    ending = threading.Event()

    def throttle() -> None:
        while not ending.wait(PERIOD_SECONDS * share):
            process.send_signal(signal.SIGSTOP)
            time.sleep(PERIOD_SECONDS * (1 - share))
            process.send_signal(signal.SIGCONT)

    thread = threading.Thread(target=throttle, daemon=True)
    thread.start()
    try:
        yield
    finally:
        ending.set()
        thread.join()


@contextlib.contextmanager
def cut_link(nodes: Nodes, a: int, b: int) -> Iterator[None]:
    """Nothing passes between the two nodes, and neither is told."""
    assert nodes.links is not None, "the nodes need has_links"
    nodes.links.cut([(nodes.processes[a].pid, nodes.peers[b]),
                     (nodes.processes[b].pid, nodes.peers[a])])
    try:
        yield
    finally:
        nodes.links.cut([])


@contextlib.contextmanager
def delayed_links(nodes: Nodes, i: int, round_trip_ms: float) -> Iterator[None]:
    """Delays the links between one node and all others that run."""
    assert nodes.links is not None, "the nodes need has_links"
    nodes.links.delay([(process.pid, peer) for a, process in enumerate(nodes.processes)
                       for b, peer in enumerate(nodes.peers) if process and i in (a, b)],
                      round_trip_ms)
    try:
        yield
    finally:
        nodes.links.delay([], 0)


class SickCluster(SqlCluster):
    """With 'has_links', the nodes reach each other through a proxy."""

    def __init__(self, programs: str, count: int = 3, has_links: bool = False,
                 **options: Any) -> None:
        super().__init__(programs, count, **options)
        self.disks = [SlowDisk(f"{self.data(i)}.delay") for i in range(self.count)]
        self.links = SlowLinks(self.peers) if has_links else None

    def launcher(self, i: int) -> list[str]:
        return self.disks[i].launcher()

    def peer_flags(self, i: int) -> list[str]:
        return super().peer_flags(i) if self.links is None else self.links.peer_flags(i)

    def __exit__(self, *_: object) -> None:
        with self.links or contextlib.nullcontext():
            super().__exit__()
