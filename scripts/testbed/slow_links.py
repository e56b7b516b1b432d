# SPDX-License-Identifier: Apache-2.0
"""A proxy on loopback that delays, limits and cuts TCP connections, and a cluster that uses it.

    with DistantCluster(programs) as cluster:
        cluster.links.shape(round_trip_ms=30, bytes_per_second=10_000_000)

The proxy is a process of its own, so that it shares no interpreter with a load. The limit applies
to each direction of each connection.
"""

import collections
import contextlib
import json
import pathlib
import select
import socket
import subprocess
import sys
import time
from collections.abc import Sequence
from typing import Any

from nodes import WAIT_SECONDS, Failure
from testbed.sql_nodes import SqlCluster

HOST = "127.0.0.1"
READ_SIZE = 1 << 18
HELD_SIZE_MAX = 16 << 20  # stands for TCP's window
PACKETS_PER_SECOND = 200  # on a limited link


class Direction:
    """The bytes that are on their way from one socket to another."""

    def __init__(self, source: socket.socket, target: socket.socket) -> None:
        self.source, self.target = source, target
        # Each packet has its time of arrival. An empty one ends the connection.
        self.packets: collections.deque[tuple[float, bytes]] = collections.deque()
        self.size = 0
        self.busy_until = 0.0
        self.has_ended = False
        self.is_cut = False  # nothing is read, so the sender notices only silence
        self.extra_delay = 0.0

    def receive(self, delay: float, rate: float) -> None:
        try:
            data = self.source.recv(int(rate / PACKETS_PER_SECOND) + 1 if rate else READ_SIZE)
        except ConnectionError:
            data = b""
        self.busy_until = max(self.busy_until, time.monotonic()) + (len(data) / rate if rate else 0)
        self.packets.append((self.busy_until + delay + self.extra_delay, data))
        self.size += len(data)
        self.has_ended = not data

    def deliver(self) -> bool:
        """Returns False once the connection has ended."""
        while self.packets and self.packets[0][0] <= time.monotonic():
            due, data = self.packets[0]
            try:
                sent = self.target.send(data)
            except BlockingIOError:
                break
            except OSError:
                return False
            if not data:
                return False
            self.size -= sent
            self.packets.popleft()
            if sent < len(data):
                self.packets.appendleft((due, data[sent:]))
        return True


def accept(listener: socket.socket, port: int) -> dict[socket.socket, Direction]:
    near, _ = listener.accept()
    try:
        far = socket.create_connection((HOST, port))
    except ConnectionError:
        near.close()
        return {}
    for end in (near, far):
        end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        end.setblocking(False)
    return {near: Direction(near, far), far: Direction(far, near)}


def has_dialed(pid: int, near: socket.socket) -> bool:
    """Whether that process has the other end of an accepted connection."""
    ends = [f"0100007F:{port:04X}" for _, port in (near.getpeername(), near.getsockname())]
    rows = map(str.split, pathlib.Path("/proc/net/tcp").read_text().splitlines())
    names = {f"socket:[{row[9]}]" for row in rows if row[1:3] == ends}
    for descriptor in pathlib.Path(f"/proc/{pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            if str(descriptor.readlink()) in names:
                return True
    return False


def is_among(near: socket.socket, target: int, links: list[list[int]]) -> bool:
    """A link is a process id and a target's port."""
    with contextlib.suppress(OSError):  # the connection or the process has ended
        return any(port == target and has_dialed(pid, near) for pid, port in links)
    return False


def apply_faults(ways: dict[socket.socket, Direction], targets: dict[int, int],
                 settings: dict[str, Any]) -> None:
    """'targets' maps the proxy's ports to theirs."""
    for near, way in ways.items():
        if (target := targets.get(near.getsockname()[1])) is not None:
            back = ways[way.target]
            way.is_cut = back.is_cut = is_among(near, target, settings["cuts"])
            is_delayed = is_among(near, target, settings["delayed"])
            way.extra_delay = back.extra_delay = settings["extra_delay"] if is_delayed else 0.0


def serve(ports: list[int]) -> None:
    """Prints its own ports, and takes settings in JSON from each line until the input ends."""
    listeners = {socket.create_server((HOST, 0)): port for port in ports}
    targets = {listener.getsockname()[1]: port for listener, port in listeners.items()}
    print(*targets, flush=True)
    ways: dict[socket.socket, Direction] = {}
    settings: dict[str, Any] = {"delay": 0.0, "rate": 0.0, "cuts": [], "delayed": []}
    while True:
        now = time.monotonic()
        waits = {way.target: way.packets[0][0] - now for way in ways.values() if way.packets}
        sources = [s for s, way in ways.items()
                   if not way.has_ended and not way.is_cut and way.size < HELD_SIZE_MAX]
        readable, _, _ = select.select(
            [sys.stdin, *listeners, *sources], [s for s, wait in waits.items() if wait <= 0], [],
            min((wait for wait in waits.values() if wait > 0), default=None))
        for source in readable:
            if source in ways:
                ways[source].receive(settings["delay"], settings["rate"])
            elif source in listeners:
                accepted = accept(source, listeners[source])
                apply_faults(accepted, targets, settings)
                ways |= accepted
            elif line := sys.stdin.readline():
                settings |= json.loads(line)
                apply_faults(ways, targets, settings)
                print(flush=True)
            else:
                return
        breaks = settings.pop("breaks", False)
        for way in [way for way in ways.values() if breaks or not way.deliver()]:
            for end in (way.source, way.target):
                ways.pop(end, None)
                end.close()


class SlowLinks(contextlib.AbstractContextManager["SlowLinks"]):
    """addresses[i] leads to the loopback address targets[i], at first without a delay."""

    def __init__(self, targets: Sequence[str]) -> None:
        ports = [target.rpartition(":")[2] for target in targets]
        self.process = subprocess.Popen([sys.executable, "-Bm", __name__, *ports], text=True,
                                        cwd=pathlib.Path(__file__).resolve().parents[1],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.addresses = [f"{HOST}:{port}" for port in self.read_line().split()]

    def read_line(self) -> str:
        if self.process.stdout is None or not (line := self.process.stdout.readline()):
            raise Failure("the proxy has ended")
        return str(line)

    def configure(self, **settings: object) -> None:
        print(json.dumps(settings), file=self.process.stdin, flush=True)
        self.read_line()

    def shape(self, round_trip_ms: float, bytes_per_second: float = 0) -> None:
        self.configure(delay=round_trip_ms / 2000, rate=bytes_per_second)

    def cut(self, links: Sequence[tuple[int, str]]) -> None:
        """Silences the connections that each process id dials to its target, and no others."""
        self.configure(cuts=[(pid, int(target.rpartition(":")[2])) for pid, target in links])

    def delay(self, links: Sequence[tuple[int, str]], round_trip_ms: float) -> None:
        """Adds to the round trip of these links, which are given as for cut()."""
        self.configure(delayed=[(pid, int(target.rpartition(":")[2])) for pid, target in links],
                       extra_delay=round_trip_ms / 2000)

    def break_connections(self) -> None:
        self.configure(breaks=True)

    def peer_flags(self, i: int) -> list[str]:
        return [f"--peers={','.join(self.addresses)}", f"--advertise-peer={self.addresses[i]}"]

    def __exit__(self, *_: object) -> None:
        self.process.communicate(timeout=WAIT_SECONDS)


class DistantCluster(SqlCluster):
    """Three nodes that reach each other through 'links'. Clients reach them directly."""

    def __init__(self, programs: str, **options: Any) -> None:
        super().__init__(programs, 3, **options)
        self.links = SlowLinks(self.peers)

    def peer_flags(self, i: int) -> list[str]:
        return self.links.peer_flags(i)

    def __enter__(self) -> "DistantCluster":
        super().__enter__()
        return self

    def __exit__(self, *_: object) -> None:
        with self.links:
            super().__exit__()


if __name__ == "__main__":
    serve([int(port) for port in sys.argv[1:]])
