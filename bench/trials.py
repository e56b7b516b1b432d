# SPDX-License-Identifier: Apache-2.0
"""The trials of baseline.py: one short run of a benchmark on one build, without its peers.

Each function below prepares the inputs that both builds share, and returns the trial.
"""

import contextlib
import importlib
import json
import os
import statistics
import subprocess
import sys
from collections.abc import Callable, Iterator

import fleet
import replication
import wal
from nodes import Cluster, Failure
from peers import memory_of, processor_seconds, size_of

Figures = dict[tuple[str, str], float]  # by case and unit
Trial = Callable[[str, str], Figures]  # takes the folder of the programs, and an empty folder


@contextlib.contextmanager
def started(programs: str, folder: str, count: int, *flags: str,
            secure: bool = False) -> Iterator[Cluster]:
    """'secure': with TLS, and with a user whose password every request carries."""
    place = os.path.join(folder, f"nodes-{len(os.listdir(folder))}")
    os.mkdir(place)
    cluster = Cluster(programs, place, count, flags, secure, "benchmark" if secure else None)
    try:
        cluster.start_all()
        yield cluster
    finally:
        cluster.end()


def output_of(command: list[str]) -> str:
    done = subprocess.run(command, capture_output=True, text=True, timeout=3600, check=False)
    if done.returncode != 0:
        raise Failure(f"{' '.join(command)}: {done.stderr.strip()}")
    return done.stdout


def replication_trial(quick: bool, secure: bool) -> Trial:
    write = (replication.WRITE, replication.single_write(), "writes")
    batch = (replication.WRITE, replication.batch_write(), "writes")
    read = (replication.SCAN, replication.scan_request("one", "web-17"), "reads")

    def rate(cluster: Cluster, load: tuple[str, bytes, str], count: int, in_flight: int) -> float:
        count = max(count // 10, in_flight) if quick else count
        path, message, counter = load
        return float(replication.ours(cluster, cluster.folder, path, message, count, in_flight,
                                      counter)["rate"])

    def trial(programs: str, folder: str) -> Figures:
        figures = {}
        with started(programs, folder, 3, secure=secure) as cluster:
            replication.prepare(cluster)
            rate(cluster, write, 64, 1)  # warms up, and stores the row that is read
            for name, load, in_flight, count in (
                    ("linearizable read", read, 1, 2000), ("linearizable read", read, 64, 16000),
                    ("write", write, 1, 1500), ("write", write, 64, 20000),
                    ("write", write, 512, 40000), ("batches of 1,000 rows x 10", batch, 16, 800)):
                figures[f"{name}, {in_flight} in flight", "1/s"] = rate(
                    cluster, load, count, in_flight)
        for level in ("sync", "flush"):
            with started(programs, folder, 1, f"--wal-level={level}", secure=secure) as node:
                replication.prepare(node)
                figures[f"one node at level {level}, 64 in flight", "1/s"] = rate(
                    node, write, 30000, 64)
        return figures

    return trial


def wal_trial(quick: bool) -> Trial:
    def trial(programs: str, folder: str) -> Figures:
        values: dict[tuple[str, str], list[float]] = {}
        for program in ("wal_load", "wal_cost"):
            place = os.path.join(folder, program)
            os.mkdir(place)
            size = "small" if quick else "full"
            lines = output_of([os.path.join(programs, program), place, "1", size, "no-rocksdb"])
            for figure in map(json.loads, lines.splitlines()):
                if figure["side"] == "ours":
                    values.setdefault((figure["case"], figure["unit"]), []).append(figure["value"])
        values[wal.REDO_CASE] = [wal.redo_rate(programs, folder, quick)]
        return {key: statistics.median(each) for key, each in values.items()}

    return trial


def fleet_trial(programs: str, inputs: str, values: int, secure: bool) -> Trial:
    lines = fleet.Lines(programs, inputs, values)

    def post_lines(cluster: Cluster) -> float:
        return float(lines.post(cluster.https[cluster.leader()], fleet.Tidemark.write_path,
                                cluster.ca_file, cluster.login_headers()))

    def trial(programs: str, folder: str) -> Figures:
        figures = {}
        synced = "--wal-level=sync"  # A baseline may have another default.
        with started(programs, folder, 1, synced, secure=secure) as node:
            figures[f"line protocol, {fleet.ALONE}", "values/s"] = post_lines(node)
            pid = node.processes[0].pid
            figures["processor time", "ns/value"] = processor_seconds(pid) / values * 1e9
            figures["memory", "MiB"] = memory_of(pid) / fleet.MIB
            node.run("--timeout=60s", "checkpoint")
            stored = size_of(os.path.join(node.data(0), "tsdb"))
            figures["on disk, before compaction", "bytes/value"] = stored / values
        with started(programs, folder, 3, secure=secure) as cluster:
            figures[f"line protocol, {fleet.THREE}", "values/s"] = post_lines(cluster)
        for name, count, queries in ((fleet.THREE, 3, 0), (fleet.ALONE, 1, 40)):
            with started(programs, folder, count, synced, secure=secure) as cluster:
                report = json.loads(output_of(cluster.command(
                    "--format=json", "--timeout=60s", "bench", "--keep", f"--queries={queries}",
                    "--in-flight=4", f"--connections={fleet.CONNECTIONS}", f"--rows={fleet.ROWS}",
                    *fleet.fleet_flags(values))))
            figures[f"gRPC, {name}", "values/s"] = report["values_per_second"]
            for query in report.get("queries", []):
                figures[f"query {query['query']}", "ms mean"] = query["latency_us_mean"] / 1000
        return figures

    return trial


def complete_trial(name: str, quick: bool, *flags: str) -> Trial:
    """Runs a benchmark that has no trial of its own as a whole, and takes our figures."""
    script = os.path.join(os.path.dirname(__file__), f"{name}.py")

    def trial(programs: str, _folder: str) -> Figures:
        command = [sys.executable, script, programs, "--json", "--rounds=1",
                   *(["--quick"] if quick else [])]
        figures = map(json.loads, output_of([*command, *flags]).splitlines())
        return {(figure["case"], figure["unit"]): figure["ours"] for figure in figures}

    return trial


def prepare(name: str, programs: str, inputs: str, quick: bool, secure: bool = False,
            fleet_values: int = 8_000_000) -> Trial:
    """'inputs' is a folder that lasts for all rounds. Only replication and fleet use 'secure'."""
    if name == "replication":
        return replication_trial(quick, secure)
    if name == "wal":
        return wal_trial(quick)
    if name == "fleet":
        return fleet_trial(programs, inputs, 1_000_000 if quick else fleet_values, secure)
    if name == "import":  # a keyword, so no import statement can name the module
        return importlib.import_module(name).prepare(inputs, quick)
    if name == "sql":  # only this benchmark needs psycopg
        return importlib.import_module(name).prepare(programs, inputs, quick)
    return complete_trial(name, quick)
