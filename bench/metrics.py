# SPDX-License-Identifier: Apache-2.0
"""Prometheus metrics beside VictoriaMetrics: remote write at full speed to one node and to three,
peak memory while they ingest, disk space after compaction, and PromQL."""

import contextlib
import http.client
import json
import math
import os
import shutil
import signal
import statistics
import sys
import time
import urllib.parse
from collections.abc import Callable, Iterator
from typing import NamedTuple

import fleet
import metrics_queries
from metrics_load import HEADERS, Requests, Sequel, arriving, record
from metrics_queries import FIND_POD, Query
from nodes import Failure
from peers import VictoriaMetrics, installed, memory_of, processor_seconds
from report import Report, chosen, rounds_or, run, value_of

LOADS = {"million": (1_000_000, 600), "hours": (100_000, 6 * 3600)}  # series, seconds
QUICK_SCALE = 0.03
RECORDED_SCRAPES = 150
QUERY_RUNS = 9
RATE_TARGETS = {1: 2.0, 3: 1.0}  # by the number of nodes
MEAN_TARGET = 0.7
QUERY_TARGET = 2.0
CPU_TIME = "--cpu-time" in sys.argv
WARM_ONLY = "--warm-only" in sys.argv
ARRIVAL_RUNS = 3
REPEATED_SECONDS_MAX = 0.5


class Ours(fleet.Tidemark):
    api = "/prometheus/bench/api/v1/"

    def pids(self) -> list[int]:
        return [process.pid for process in self.cluster.processes]

    def stop(self) -> None:
        for i in range(self.cluster.count):
            self.cluster.stop(i, signal.SIGTERM)


class Theirs(VictoriaMetrics):
    api = "/api/v1/"
    flags = ("-search.disableCache", "-search.maxUniqueTimeseries=100000000",
             "-search.maxQueryDuration=10m")

    def pids(self) -> list[int]:
        return [self.process.pid]


Side = Ours | Theirs


class Figures:
    """What the rounds have measured on both sides."""

    def __init__(self) -> None:
        self.pairs: dict[tuple[str, str, float | None], list[tuple[float, float]]] = {}

    def add(self, case: str, unit: str, target: float | None, ours: float, theirs: float) -> None:
        self.pairs.setdefault((case, unit, target), []).append((ours, theirs))

    def report(self, report: Report, load: str) -> None:
        for (case, unit, target), pairs in self.pairs.items():
            ours, theirs = map(statistics.median, zip(*pairs))
            report.add(f"{load}: {case}", unit, ours, theirs, Theirs.name, target,
                       at_most=not unit.startswith("samples/"))


@contextlib.contextmanager
def running(side: Side) -> Iterator[Side]:
    try:
        os.sync()  # so that this side does not pay for the other's writes
        side.start()
        yield side
    finally:
        side.end()
        shutil.rmtree(side.folder, ignore_errors=True)


def cpu_seconds(side: Side) -> float:
    return float(sum(map(processor_seconds, side.pids())))


class Timing(NamedTuple):
    wall_ms: float
    cpu_ms: float
    answer: bytes

    @property
    def ms(self) -> float:
        return self.cpu_ms if CPU_TIME else self.wall_ms


def time_path(side: Side, path: str, runs: int, seconds_max: float = math.inf) -> Timing:
    """The medians of the runs. They end early once they have taken that long."""
    times = []
    connection = http.client.HTTPConnection(side.address, timeout=fleet.LOAD_SECONDS)
    with contextlib.closing(connection):
        for _ in range(runs):
            cpu, begin = cpu_seconds(side), time.perf_counter()
            connection.request("GET", side.api + path)
            response = connection.getresponse()
            answer = response.read()
            times.append((time.perf_counter() - begin, cpu_seconds(side) - cpu))
            if response.status != 200:
                raise Failure(f"{side.name}: {path}: {answer[:300]!r}")
            if sum(wall_s for wall_s, _ in times) > seconds_max:
                break
    wall_s, cpu_s = (statistics.median(each[i] for each in times) for i in (0, 1))
    return Timing(wall_s * 1000, cpu_s * 1000, answer)


def ask(side: Side, path: str, runs: int = 1) -> tuple[float, bytes]:
    """The median of the milliseconds, and the answer."""
    timing = time_path(side, path, runs)
    return timing.ms, timing.answer


def ingest(side: Side, load: Requests) -> tuple[float, float, float]:
    """Samples a second, CPU time for each in ns, and the peak memory of a node in MiB."""
    rate = load.post(side.address, side.api + "write", headers=HEADERS)
    cpu = cpu_seconds(side) / load.values
    ask(side, "labels")  # the first query builds our label index, whose memory must count
    return 1 / cpu if CPU_TIME else rate, cpu * 1e9, max(map(memory_of, side.pids())) / fleet.MIB


def check_samples(side: Side, load: Requests) -> None:
    total = 'sum(count_over_time(up[1d]) * on (pod) count by (pod) ({job!=""}))'
    path = "query?" + urllib.parse.urlencode({"query": total, "time": load.end_s + 1})
    count = sum(float(row["value"][1]) for row in json.loads(ask(side, path)[1])["data"]["result"])
    if count != load.values:
        raise Failure(f"{side.name} has {count:.0f} of {load.values} samples")


def time_query(figures: Figures, sides: list[Side], query: Query,
               target: float | None) -> tuple[float, float]:
    (ours, our_answer), (theirs, their_answer) = (ask(s, query.path, QUERY_RUNS) for s in sides)
    metrics_queries.compare(query, our_answer, their_answer)
    figures.add(query.name, "ms", target, ours, theirs)
    return ours, theirs


def time_queries(figures: Figures, sides: list[Side], load: Requests) -> None:
    times = [time_query(figures, sides, q, QUERY_TARGET) for q in metrics_queries.dashboards(load)]
    figures.add(f"geometric mean of {len(times)} queries", "ms", MEAN_TARGET,
                *map(statistics.geometric_mean, zip(*times)))
    for query in metrics_queries.lookups(load):
        time_query(figures, sides, query, 1.0 if query.name == FIND_POD else None)


def time_pass(figures: Figures, sides: list[Side], queries: list[Query], when: str,
              ask_all: Callable[[Side], list[Timing]]) -> None:
    results = [ask_all(side) for side in sides]
    for query, ours, theirs in zip(queries, *results):
        metrics_queries.compare(query, ours.answer, theirs.answer)
        figures.add(f"{query.name}, {when}", "ms", None, ours.ms, theirs.ms)
    figures.add(f"geometric mean, {when}", "ms", None,
                *(statistics.geometric_mean(t.ms for t in each) for each in results))


def time_disturbed(figures: Figures, sides: list[Side], queries: list[Query],
                   sequel: fleet.Lines) -> None:
    """Times each query's first run after one restart, and its runs while the sequel arrives."""
    def after_start(side: Side) -> list[Timing]:
        side.stop()
        side.start()
        return [time_path(side, query.path, 1) for query in queries]

    def beside_writes(side: Side) -> list[Timing]:
        with arriving(side.address, side.api + "write", sequel):
            return [time_path(side, q.path, ARRIVAL_RUNS, REPEATED_SECONDS_MAX) for q in queries]

    for side in sides:
        if isinstance(side, Ours):  # settle() has made checkpoints frequent
            side.cluster.run("settings", "reset", "checkpoint_completion_target")
            side.cluster.run("settings", "reset", "ts.wal.checkpoint_interval")
    time_pass(figures, sides, queries, "first after a start", after_start)
    time_pass(figures, sides, queries, "while samples arrive", beside_writes)


def add_ingest(figures: Figures, count: int, ours: tuple[float, ...],
               theirs: tuple[float, ...]) -> None:
    nodes = "one node" if count == 1 else "three nodes"
    figures.add(f"ingest, {nodes}", "samples/CPU s" if CPU_TIME else "samples/s",
                RATE_TARGETS[count], ours[0], theirs[0])
    figures.add(f"processor time, {nodes}", "ns/sample", None, ours[1], theirs[1])
    figures.add(f"peak memory, {nodes}", "MiB", 1.0 if count == 1 else None, ours[2], theirs[2])


def run_round(figures: Figures, programs: str, folder: str, load: Requests,
              sequel: Requests | None, three: bool) -> None:
    with running(Theirs(os.path.join(folder, "peer"))) as peer:
        theirs, their_size = ingest(peer, load), peer.settle()
        with running(Ours(os.path.join(folder, "one"), programs)) as node:
            add_ingest(figures, 1, ingest(node, load), theirs)
            figures.add("on disk", "bytes/sample", 1.0, node.settle() / load.values,
                        their_size / load.values)
            time_queries(figures, [node, peer], load)
            check_samples(node, load)
            if sequel:
                queries = metrics_queries.dashboards(load) + metrics_queries.lookups(load)
                time_disturbed(figures, [node, peer], queries, sequel)
    if three:
        with running(Ours(os.path.join(folder, "three"), programs, 3)) as cluster:
            add_ingest(figures, 3, ingest(cluster, load), theirs)
            check_samples(cluster, load)


def measure_all(report: Report, programs: str, folder: str, quick: bool) -> None:
    if not installed((VictoriaMetrics,))[0]:
        raise Failure("VictoriaMetrics is not installed: run scripts/setup --bench")
    parts = chosen([*LOADS, "three"])
    scale = float(value_of("--scale") or (QUICK_SCALE if quick else 1))
    inputs = value_of("--keep") or folder
    os.makedirs(inputs, exist_ok=True)
    recording = record(inputs, RECORDED_SCRAPES // 5 if quick else RECORDED_SCRAPES)
    for name in [part for part in parts if part in LOADS] or list(LOADS):
        series, seconds = LOADS[name]
        load = Requests(programs, inputs, recording, int(series * scale), seconds)
        sequel = None if WARM_ONLY else Sequel(programs, recording, load)
        figures = Figures()
        for number in range(rounds_or(1)):
            print(f"bench: {name}, {load.series:,} series, {load.values:,} samples, "
                  f"round {number + 1}", file=sys.stderr)
            run_round(figures, programs, folder, load, sequel, "three" in parts)
        figures.report(report, name)


if __name__ == "__main__":
    sys.exit(run("metrics", measure_all))
