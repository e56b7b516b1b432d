# SPDX-License-Identifier: Apache-2.0
"""Many series on one node, beside VictoriaMetrics: ingest, memory, checkpoints, queries, a restart
and churn. A line has three tags and two fields, and one connection sends 5,000 lines at a time."""

import dataclasses
import http.client
import os
import random
import re
import shutil
import signal
import statistics
import sys
import time
import urllib.request

from fleet import MIB, Tidemark
from load import settle
from nodes import Failure
from peers import VictoriaMetrics, installed, memory_of, size_of
from report import Report, chosen, rounds_or, run
from sql_clients import SqlClient

LINES = 5000
LIMIT_SECONDS = 600
START_SECONDS = 1_700_000_000
RETENTION_SECONDS = 5
SHORT_ROUNDS = 5  # of the load with few series, which takes about two seconds
AVERAGE = "SELECT rack, avg(a) FROM m GROUP BY rack"


@dataclasses.dataclass
class Load:
    rate: float  # lines a second
    slowest: float  # seconds
    memory: float  # MiB


@dataclasses.dataclass
class Queries:
    average_ms: float
    newest_ms: float


def progress(text: str) -> None:
    print(f"bench: {text}", file=sys.stderr, flush=True)


def make_lines(first: int, end: int, time_ns: int, values: list[str]) -> bytes:
    offset = random.randrange(len(values) - LINES)
    return "".join(f"m,host=host-{i},rack=rack-{i % 100},region=region-{i % 7} "
                   f"{values[offset + i - first]} {time_ns}\n" for i in range(first, end)).encode()


def make_values() -> list[str]:
    random.seed(1)
    return [f"a={random.uniform(0, 100):.2f},b={random.uniform(0, 100):.2f}"
            for _ in range(4 * LINES)]


def make_requests(series: int, rows: int) -> list[bytes]:
    values = make_values()
    times = [(START_SECONDS + 10 * step) * 10**9 for step in range(rows // series)]
    return [make_lines(first, min(first + LINES, series), time_ns, values)
            for time_ns in times for first in range(0, series, LINES)]


def post(connection: http.client.HTTPConnection, path: str, body: bytes) -> float:
    """Returns the seconds that it took. Any refusal ends the benchmark."""
    begin = time.perf_counter()
    connection.request("POST", path, body)
    answer = connection.getresponse()
    text = answer.read()
    if answer.status != 204:
        raise Failure(f"{path}: {answer.status} {text[:300]!r}")
    return time.perf_counter() - begin


def load(side: Tidemark | VictoriaMetrics, requests: list[bytes], rows: int) -> Load:
    side.start()
    connection = http.client.HTTPConnection(side.address, timeout=LIMIT_SECONDS)
    seconds = [post(connection, side.write_path, body) for body in requests]
    connection.close()
    if isinstance(side, VictoriaMetrics):
        side.get("/internal/force_flush")
    else:
        side.cluster.run("--timeout=60s", "checkpoint")
    return Load(rows / sum(seconds), max(seconds), memory_of(side.process.pid) / MIB)


def metric(node: Tidemark, name: str) -> float:
    with urllib.request.urlopen(f"http://{node.address}/metrics", timeout=LIMIT_SECONDS) as answer:
        found = re.search(rf"^{name} (\S+)$", answer.read().decode(), re.M)
    if found is None:
        raise Failure(f"the node has no metric {name}")
    return float(found[1])


def client_of(node: Tidemark) -> SqlClient:
    return SqlClient("Tidemark", f"host=127.0.0.1 port={node.cluster.sql_ports[0]} "
                                 "dbname=bench user=bench")


def ask(node: Tidemark, series: int, rows: int) -> Queries:
    client = client_of(node)
    counted = int(client.run("SELECT count(a) FROM m"))
    if counted != rows:
        raise Failure(f"the node has {counted} of {rows} rows")
    newest = sorted(client.milliseconds(f"SELECT * FROM m WHERE host = 'host-{i}' "
                                        "ORDER BY time DESC LIMIT 1", 1)
                    for i in random.sample(range(series), 101))
    return Queries(client.milliseconds(AVERAGE, 5), newest[50])


def checkpoint_size(node: Tidemark) -> float:
    """Of a checkpoint after one new row, in MB."""
    connection = http.client.HTTPConnection(node.address, timeout=LIMIT_SECONDS)
    post(connection, node.write_path, make_lines(0, 1, 2 * START_SECONDS * 10**9, make_values()))
    connection.close()
    node.cluster.run("--timeout=60s", "checkpoint")
    return metric(node, "tidemark_checkpoint_size_bytes") / 1e6


def restart_seconds(node: Tidemark) -> float:
    node.cluster.stop(0, signal.SIGKILL)
    begin = time.monotonic()
    node.start()
    client_of(node).run("SELECT * FROM m WHERE host = 'host-1'")
    return time.monotonic() - begin


def load_peer(folder: str, requests: list[bytes], rows: int) -> Load | None:
    there, missing = installed((VictoriaMetrics,))
    if not there:
        progress(missing[0])
        return None
    peer = VictoriaMetrics(os.path.join(folder, "peer"))
    try:
        return load(peer, requests, rows)
    finally:
        peer.end()
        shutil.rmtree(peer.folder, ignore_errors=True)


def load_both(programs: str, folder: str, requests: list[bytes],
              rows: int) -> tuple[Load, Load | None]:
    theirs = load_peer(folder, requests, rows)
    node = Tidemark(os.path.join(folder, "ours"), programs)
    try:
        return load(node, requests, rows), theirs
    finally:
        node.end()
        shutil.rmtree(node.folder, ignore_errors=True)


def median_of(loads: list[Load]) -> Load:
    """The slowest request is that of all rounds."""
    return Load(statistics.median(each.rate for each in loads), max(each.slowest for each in loads),
                statistics.median(each.memory for each in loads))


def measure_size(report: Report, programs: str, folder: str, series: int, rows: int,
                 rounds: int) -> Queries:
    progress(f"loading {rows:,} rows in {series:,} series")
    requests = make_requests(series, rows)
    earlier = [load_both(programs, folder, requests, rows) for _ in range(rounds - 1)]
    last = load_peer(folder, requests, rows)
    theirs = last and median_of([last, *(each for _, each in earlier if each)])
    node = Tidemark(os.path.join(folder, "ours"), programs)
    name, peer = f"{series:,} series", VictoriaMetrics.name if theirs else ""
    try:
        ours = median_of([load(node, requests, rows), *(each for each, _ in earlier)])
        report.add(f"{name}: ingest", "lines/s", ours.rate, theirs and theirs.rate, peer,
                   theirs and (3 if series <= 10_000 else 2.5))
        report.add(f"{name}: slowest request", "s", ours.slowest, target=1, at_most=True)
        report.add(f"{name}: peak memory", "MiB", ours.memory, theirs and theirs.memory, peer,
                   0.8 if theirs and series >= 1_000_000 else None, at_most=True)
        settle(node.cluster)
        report.add(f"{name}: on disk", "bytes/value",
                   size_of(os.path.join(node.cluster.data(0), "tsdb")) / rows / 2)
        queries = ask(node, series, rows)
        node.cluster.run("settings", "set", "ts.wal.checkpoint_interval", "1h")
        report.add(f"{name}: checkpoint after one row", "MB", checkpoint_size(node), target=1,
                   at_most=True)
        report.add(f"{name}: restart", "s", restart_seconds(node), target=10, at_most=True)
        return queries
    finally:
        node.end()
        shutil.rmtree(node.folder, ignore_errors=True)


def resident_size(pid: int) -> int:
    with open(f"/proc/{pid}/statm") as file:
        return int(file.read().split()[1]) * os.sysconf("SC_PAGE_SIZE")


def run_churn(node: Tidemark, total: int, alive: int) -> list[tuple[float, float, float]]:
    """Each series gets one row. Returns samples of memory, disk space and the number of series."""
    node.start()
    node.cluster.run("settings", "set", "ts.wal.checkpoint_interval", f"{RETENTION_SECONDS}s")
    node.cluster.run("sql", "-e", f"CREATE DATABASE bench RETENTIONS {RETENTION_SECONDS}s")
    connection = http.client.HTTPConnection(node.address, timeout=LIMIT_SECONDS)
    values = make_values()
    samples = []
    begin = time.monotonic()
    for first in range(0, total, LINES):
        time.sleep(max(0, begin + first * RETENTION_SECONDS / alive - time.monotonic()))
        post(connection, node.write_path, make_lines(first, first + LINES, time.time_ns(), values))
        if first % (alive // 10) == 0:
            samples.append((resident_size(node.process.pid) / MIB,
                            size_of(os.path.join(node.cluster.data(0), "tsdb")) / MIB,
                            metric(node, "tidemark_series")))
    connection.close()
    return samples


def measure_churn(report: Report, programs: str, folder: str, total: int, alive: int) -> None:
    progress(f"passing {total:,} series through a table, {alive:,} of them alive")
    node = Tidemark(os.path.join(folder, "ours"), programs)
    try:
        samples = run_churn(node, total, alive)
    finally:
        node.end()
    third = len(samples) // 3
    for i, (what, unit) in enumerate((("memory", "MiB"), ("disk", "MiB"), ("series", "series"))):
        report.add(f"churn of {total:,} series: peak {what}, last third", unit,
                   max(s[i] for s in samples[2 * third:]),
                   max(s[i] for s in samples[third:2 * third]), "middle third", 1.25, at_most=True)


def measure_all(report: Report, programs: str, folder: str, quick: bool) -> None:
    scale = 10 if quick else 1
    sizes = ((10_000, 4_000_000 // scale, rounds_or(1 if quick else SHORT_ROUNDS)),
             (1_000_000 // scale, 4_000_000 // scale, 1),
             (10_000_000 // scale, 20_000_000 // scale, 1))
    parts = chosen(["few", "many", "churn"])
    if "many" in parts:  # its queries are compared with those on few series
        few, many, most = (measure_size(report, programs, folder, *size) for size in sizes)
        report.add(f"{sizes[1][0]:,} series: average by one tag", "ms", many.average_ms,
                   few.average_ms, "10,000 series", 10, at_most=True)
        report.add(f"{sizes[2][0]:,} series: newest row of one", "ms", most.newest_ms,
                   few.newest_ms, "10,000 series", 2, at_most=True)
    elif "few" in parts:
        measure_size(report, programs, folder, *sizes[0])
    if "churn" in parts:
        measure_churn(report, programs, folder, 30_000_000 // scale**2 * (4 if quick else 1),
                      1_000_000 // scale)


if __name__ == "__main__":
    sys.exit(run("series", measure_all))
