# SPDX-License-Identifier: Apache-2.0
"""What the loads of years.py share: their sizes, a standalone node, and timing by CPU time."""

import contextlib
import dataclasses
import http.client
import os
import shutil
import signal
import statistics
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any

import psycopg

from load import settle
from metrics import Ours
from nodes import Failure
from peers import processor_seconds, size_of
from report import Report
from tpch import sized_for

DAY_S = 86400
MONTH_DAYS = 30
LIMIT_SECONDS = 1800
ROUNDS = 9


@dataclasses.dataclass
class Bench:
    report: Report
    programs: str
    folder: str
    quick: bool
    scale: float
    now_s: int = dataclasses.field(default_factory=lambda: int(time.time()) // 60 * 60 - 60)

    @property
    def ages(self) -> tuple[int, int]:
        """The days of the youngest and of the oldest load."""
        return MONTH_DAYS, 120 if self.quick else 1100

    def scaled(self, count: int) -> int:
        return max(1, round(count * self.scale))

    def add_growth(self, case: str, unit: str, pair: Sequence[float],
                   target: float | None = None) -> None:
        """Reports a cost of the oldest load against that of the youngest."""
        self.report.add(f"{case}, {self.ages[1]:,} days", unit, pair[1], pair[0],
                        f"{MONTH_DAYS} days", target, at_most=True)


class Refused(Failure):
    pass


def request(address: str, path: str, body: bytes | None = None,
            headers: dict[str, str] | None = None) -> bytes:
    with contextlib.closing(http.client.HTTPConnection(address, timeout=LIMIT_SECONDS)) as line:
        line.request("GET" if body is None else "POST", path, body, headers or {})
        response = line.getresponse()
        answer = response.read()
    if response.status >= 300:
        raise Refused(f"{path}: {response.status} {answer[:300]!r}")
    return answer


class Node(Ours):
    """A standalone node with the database 'bench'."""

    memory_mib: int | None = None  # from the next start on
    connection: psycopg.Connection[Any]

    def start(self) -> None:
        is_new = not os.path.exists(self.cluster.data(0))
        with sized_for(self.memory_mib):
            self.cluster.start(0)
        self.cluster.wait("a healthy node", self.cluster.healthy, LIMIT_SECONDS)
        self.address = self.cluster.https[0]
        if is_new:
            self.cluster.run("sql", "-e", "CREATE DATABASE bench")
        self.connection = psycopg.connect(
            host="127.0.0.1", port=self.cluster.sql_ports[0], dbname="bench", user="bench",
            sslmode="disable", autocommit=True, prepare_threshold=None)

    def stop(self) -> None:
        self.connection.close()
        self.cluster.stop(0, signal.SIGTERM)

    def restart(self) -> float:
        """Returns the seconds from the start until the node is ready."""
        self.stop()
        begin = time.monotonic()
        self.start()
        return time.monotonic() - begin

    def sql(self, text: str) -> list[Any]:
        try:
            cursor = self.connection.execute(text.encode())
        except psycopg.Error as e:
            raise Refused(f"{text[:80]}: {e}") from e
        return list(cursor.fetchall()) if cursor.description else []

    def write(self, lines: bytes) -> None:
        request(self.address, self.write_path + "&precision=s", lines)

    def rest(self) -> None:
        """Shortens the pauses between background jobs until those jobs have nothing left to do."""
        self.cluster.run("settings", "set", "autovacuum_naptime", "1s")
        settle(self.cluster)
        for name in ("autovacuum_naptime", "checkpoint_completion_target",
                     "ts.wal.checkpoint_interval"):
            self.cluster.run("settings", "reset", name)

    def stored_size(self) -> int:
        return int(size_of(os.path.join(self.cluster.data(0), "tsdb")))


@contextlib.contextmanager
def started(b: Bench, name: str, memory_mib: int | None = None,
            copy_of: str | None = None) -> Iterator[Node]:
    node = Node(os.path.join(b.folder, name), b.programs)
    node.memory_mib = memory_mib
    try:
        if copy_of is not None:
            shutil.copytree(copy_of, node.cluster.data(0))
        node.start()
        yield node
    finally:
        node.end()
        shutil.rmtree(node.folder, ignore_errors=True)


def expect(what: str, found: object, wanted: object) -> None:
    if found != wanted:
        raise Failure(f"{what}: got {str(found)[:200]}, expected {str(wanted)[:200]}")


def cpu_ms(side: Any, work: Callable[[Any], object], times: int = 1) -> float:
    """The server's CPU time for one call of 'work'."""
    begin = processor_seconds(side.process.pid)
    for _ in range(times):
        work(side)
    return float(processor_seconds(side.process.pid) - begin) * 1000 / times


def cpu_ms_in_turns(sides: Sequence[Any], work: Callable[[Any], object],
                    times: int = 3) -> list[float]:
    """The median of the rounds, for each side."""
    rounds = [[cpu_ms(side, work, times) for side in sides] for _ in range(ROUNDS)]
    return [statistics.median(each) for each in zip(*rounds)]
