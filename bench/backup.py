# SPDX-License-Identifier: Apache-2.0
"""Backup, restore, archiving, export and import, on a standalone node with the fleet's rows.

Backup and restore take turns with cp and sync of the same files. All three read from the page
cache. Ingest runs in turns with and without the archive, and its time ends when the archive has
every write. Each copy, export and import also runs at a tenth of its size, to compare the peaks of
memory.
"""

import contextlib
import json
import os
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from dataclasses import dataclass

from fleet import CONNECTIONS, FIGURES, MIB, ROWS, fleet_flags
from load import settle
from nodes import Cluster, Failure
from peers import forget_peak, memory_of, processor_seconds, size_of
from report import Report, run
from trials import output_of, started

SAMPLE_SECONDS = 0.005
COMMAND_SECONDS = 1800
MEMORY_RATIO_MAX = 1.5
# An import fills the node's memory for rows up to this limit, at any size.
ROW_MEMORY = "32MiB"


@dataclass(frozen=True)
class Sizes:
    """In values, except the rounds."""

    backup: int
    archive: int
    export: int
    rounds: int


FULL = Sizes(backup=300_000_000, archive=150_000_000, export=40_000_000, rounds=5)
QUICK = Sizes(backup=2_000_000, archive=1_000_000, export=1_000_000, rounds=1)


@dataclass
class Cost:
    seconds: float
    memory: int  # the program's peak, in bytes
    node_memory: int = 0
    node_seconds: float = 0  # of processor time


def progress(text: str) -> None:
    print(f"bench: {text}", file=sys.stderr, flush=True)


def cost_of(command: list[str]) -> Cost:
    """The peak is sampled, because the one from wait() includes this interpreter's memory."""
    peak = 0
    ended = threading.Event()

    def sample(pid: int) -> None:
        nonlocal peak
        with contextlib.suppress(OSError, Failure):  # the process has ended
            while not ended.wait(SAMPLE_SECONDS):
                peak = memory_of(pid)

    os.sync()
    with tempfile.TemporaryFile("w+") as output:
        begin = time.monotonic()
        with subprocess.Popen(command, stdout=output, stderr=output) as process:
            sampler = threading.Thread(target=sample, args=[process.pid])
            limit = threading.Timer(COMMAND_SECONDS, process.kill)
            sampler.start()
            limit.start()
            try:
                code = process.wait()  # with a timeout it would poll, and end late
                seconds = time.monotonic() - begin
            finally:
                limit.cancel()
                ended.set()
                sampler.join()
        output.seek(0)
        if code != 0:
            raise Failure(f"{' '.join(command)}: {output.read().strip()}")
    return Cost(seconds, peak)


def cost_with_node(node: Cluster, *arguments: str) -> Cost:
    """Restarts the node first, because memory that earlier work has freed would hide growth."""
    node.stop(0, signal.SIGTERM)
    node.start_all()
    pid = node.processes[0].pid
    forget_peak(pid)
    before = processor_seconds(pid)
    cost = cost_of(node.command("--timeout=60s", *arguments))
    cost.node_memory, cost.node_seconds = memory_of(pid), processor_seconds(pid) - before
    return cost


def sql(node: Cluster, statement: str) -> list[dict[str, object]]:
    output = output_of(node.command("--format=json", "sql", "-e", statement))
    rows: list[dict[str, object]] = json.loads(output)["rows"]
    return rows


def load(node: Cluster, values: int) -> float:
    """Returns the seconds of the writes."""
    figures = json.loads(output_of(node.command(
        "--format=json", "--timeout=60s", "bench", "--keep", "--queries=0", "--in-flight=4",
        f"--connections={CONNECTIONS}", f"--rows={ROWS}", *fleet_flags(values))))
    return values / float(figures["values_per_second"])


@contextlib.contextmanager
def loaded(programs: str, folder: str, values: int) -> Iterator[Cluster]:
    with started(programs, folder, 1) as node:
        load(node, values)
        settle(node)
        for name in ("checkpoint_completion_target", "ts.wal.checkpoint_interval"):
            node.run("settings", "reset", name)
        yield node
    shutil.rmtree(node.folder)


def expect_rows(node: Cluster, database: str, values: int) -> None:
    count = sql(node, f"SELECT count(*) FROM {database}.cpu")[0]["count"]
    if count != values // FIGURES:
        raise Failure(f"{database}.cpu has {count} rows, not {values // FIGURES}")


def add_memory(report: Report, case: str, large: int, small: int) -> None:
    if large > 0 and small > 0:  # else a program ended before its first sample
        report.add(f"{case}: peak memory", "MiB", large / MIB, small / MIB, "a tenth of the size",
                   MEMORY_RATIO_MAX, at_most=True)


# --- backup and restore ---


def copy_round(node: Cluster, values: int, verifies: bool) -> tuple[dict[str, Cost], int]:
    """Returns the costs by name, and the bytes of the backup."""
    backup, copy = (os.path.join(node.folder, name) for name in ("backup", "copy"))
    restored = Cluster(node.programs, os.path.join(node.folder, "restored"), 1)
    os.mkdir(restored.folder)
    cached(os.path.join(node.data(0), "tsdb"))
    costs = {"backup": cost_with_node(node, "backup", "--no-checkpoint", backup)}
    size = size_of(backup)
    costs["cp"] = cost_of(["sh", "-c", 'cp -r --reflink=never "$1" "$2" && sync -f "$2"', "sh",
                           cached(backup), copy])
    costs["restore"] = cost_of([os.path.join(node.programs, "tidemarkd"), "restore",
                                cached(backup), restored.data(0)])
    if verifies:
        try:
            restored.start_all()
            expect_rows(restored, "bench", values)
        finally:
            restored.end()
    for path in (backup, copy, restored.folder):
        shutil.rmtree(path)
    return costs, size


def cached(folder: str) -> str:
    for place, _, names in os.walk(folder):
        for name in names:
            # A running node removes the files that a checkpoint has replaced.
            with (contextlib.suppress(FileNotFoundError),
                  open(os.path.join(place, name), "rb", buffering=0) as file):
                while file.read(MIB):
                    pass
    return folder


def measure_backup(report: Report, programs: str, folder: str, sizes: Sizes) -> None:
    progress("backup and restore")
    with loaded(programs, folder, sizes.backup // 10) as node:
        small = copy_round(node, sizes.backup // 10, False)[0]
    with loaded(programs, folder, sizes.backup) as node:
        rounds = [copy_round(node, sizes.backup, number == 0) for number in range(sizes.rounds)]

    def rates(name: str) -> list[float]:
        return [size / MIB / costs[name].seconds for costs, size in rounds]

    large, size = rounds[0]
    for name in ("backup", "restore"):
        report.add(f"{name} of {size / MIB:,.0f} MiB", "MiB/s", statistics.median(rates(name)),
                   statistics.median(rates("cp")), "cp and sync", 0.5,
                   ratio=statistics.median(a / b for a, b in zip(rates(name), rates("cp"))))
    add_memory(report, "backup, client", large["backup"].memory, small["backup"].memory)
    add_memory(report, "backup, node", large["backup"].node_memory, small["backup"].node_memory)
    add_memory(report, "restore", large["restore"].memory, small["restore"].memory)


# --- the archive ---


def ingest_rate(programs: str, folder: str, values: int, archives: bool) -> float:
    archive = os.path.join(folder, "archive")
    os.mkdir(archive)
    with started(programs, folder, 1, f"--archive-dir={archive}") as node:
        node.run("settings", "set", "archive_mode", "on" if archives else "off")
        os.sync()
        seconds = load(node, values)
        if archives:
            begin = time.monotonic()
            end = sql(node, "SELECT pg_switch_wal() AS lsn")[0]["lsn"]
            stored = f"SELECT 1 AS done FROM pg_stat_archiver WHERE last_archived_lsn >= '{end}'"
            node.wait("the archive", lambda: len(sql(node, stored)) > 0)
            seconds += time.monotonic() - begin
            if size_of(archive) < values:
                raise Failure(f"the archive has only {size_of(archive)} bytes")
    shutil.rmtree(node.folder)
    shutil.rmtree(archive)
    return values / seconds


def measure_archive(report: Report, programs: str, folder: str, sizes: Sizes) -> None:
    progress("ingest with and without the archive")
    rates: dict[bool, list[float]] = {True: [], False: []}
    for number in range(sizes.rounds):
        for archives in (number % 2 == 0, number % 2 == 1):
            rates[archives].append(ingest_rate(programs, folder, sizes.archive, archives))
    report.add("gRPC ingest with the archive", "values/s", statistics.median(rates[True]),
               statistics.median(rates[False]), "without the archive", 0.9,
               ratio=statistics.median(a / b for a, b in zip(rates[True], rates[False])))


# --- export and import ---


def transfer_costs(programs: str, folder: str, values: int) -> dict[str, Cost]:
    """The statement writes the files that the command imports, and the reverse."""
    extern = os.path.join(folder, "extern")
    costs = {}
    with started(programs, folder, 1, f"--external-dir={extern}") as node:
        load(node, values)
        node.run("--timeout=60s", "checkpoint")
        costs["EXPORT"] = cost_with_node(
            node, "sql", "-e", 'EXPORT INTO CSV "nodelocal://1/a" FROM DATABASE bench')
        costs["tidemark export"] = cost_with_node(node, "export", "bench", f"{extern}/b")
    shutil.rmtree(node.folder)
    for name, arguments in (
            ("IMPORT", ["sql", "-e", 'IMPORT DATABASE CSV DATA ("nodelocal://1/b")']),
            ("tidemark import", ["import", f"{extern}/a"])):
        with started(programs, folder, 1, f"--external-dir={extern}") as node:
            node.run("settings", "set", "ts.mem_segment_size.max_limit", ROW_MEMORY)
            costs[name] = cost_with_node(node, *arguments)
            expect_rows(node, "bench", values)
        shutil.rmtree(node.folder)
    shutil.rmtree(extern)
    return costs


def measure_transfer(report: Report, programs: str, folder: str, sizes: Sizes) -> None:
    progress("export and import")
    small = transfer_costs(programs, folder, sizes.export // 10)
    large = transfer_costs(programs, folder, sizes.export)
    for name, cost in large.items():
        report.add(f"{name} of {sizes.export / 1e6:g} M values", "values/s",
                   sizes.export / cost.seconds, target=5e6)
    for name, cost in large.items():
        report.add(f"{name}: processor time of the node", "ns/value",
                   cost.node_seconds / sizes.export * 1e9)
    for name, cost in large.items():
        add_memory(report, f"{name}, node", cost.node_memory, small[name].node_memory)
        if name.startswith("tidemark"):
            add_memory(report, f"{name}, client", cost.memory, small[name].memory)


def measure(report: Report, programs: str, folder: str, quick: bool) -> None:
    for part in (measure_backup, measure_archive, measure_transfer):
        part(report, programs, folder, QUICK if quick else FULL)


if __name__ == "__main__":
    sys.exit(run("backup", measure))
