# SPDX-License-Identifier: Apache-2.0
"""Loads in the shapes of the Time Series Benchmark Suite (tsbs_lines_main.c), sent as line protocol
by four workers to one node and to VictoriaMetrics in turns: rate, CPU time and bytes on disk."""

import dataclasses
import os
import shutil
import statistics
import subprocess
import sys

import fleet
from nodes import Failure
from peers import VictoriaMetrics, installed, processor_seconds
from report import Report, chosen, rounds_or, run
from sql_clients import SqlClient

LINES = 10_000  # of one request, as TSBS sends them
ROUNDS = 3
RATE_TARGET = 3.5
DISK_TARGETS = {"cpu-only": 0.75}
SIZES = {"cpu-only": (500, 4320), "devops": (100, 2160), "iot": (500, 2880)}  # sources, steps


class Lines(fleet.Lines):
    """One load in a file."""

    def __init__(self, programs: str, folder: str, name: str, quick: bool) -> None:
        sources, steps = SIZES[name]
        generator = os.path.join(programs, "tsbs_lines")
        if not os.path.exists(generator):
            raise Failure(f"{generator} is missing: this build is older than the benchmark")
        self.path = os.path.join(folder, f"{name}.lines")
        self.offsets = [0]
        self.rows = self.values = 0
        self.tables: set[str] = set()
        with open(self.path, "w+b") as file:
            subprocess.run([generator, name, str(sources), str(steps // 20 if quick else steps)],
                           stdout=file, check=True)
            file.seek(0)
            at = 0
            for line in file:
                at += len(line)
                self.rows += 1
                self.values += line.count(b"=", line.index(b" "))
                if self.rows <= LINES:
                    self.tables.add(line[:line.index(b",")].decode())
                if self.rows % LINES == 0:
                    self.offsets.append(at)
        if self.offsets[-1] != at:
            self.offsets.append(at)


@dataclasses.dataclass
class Load:
    rate: float  # values a second
    cpu_ns: float  # for each value
    disk: float  # bytes for each value; 0: not measured


def check_rows(node: fleet.Tidemark, lines: Lines) -> None:
    client = SqlClient("Tidemark", f"host=127.0.0.1 port={node.cluster.sql_ports[0]} "
                                   "dbname=bench user=bench")
    rows = sum(int(client.run(f"SELECT count(*) FROM {table}")) for table in lines.tables)
    if rows != lines.rows:
        raise Failure(f"the node has {rows} of {lines.rows} rows")


def load(side: fleet.Tidemark | VictoriaMetrics, lines: Lines, with_disk: bool) -> Load:
    try:
        os.sync()  # so that this side does not pay for the other's writes
        side.start()
        rate = lines.post(side.address, side.write_path)
        cpu_ns = processor_seconds(side.process.pid) / lines.values * 1e9
        if isinstance(side, fleet.Tidemark):
            check_rows(side, lines)
        return Load(rate, cpu_ns, side.settle() / lines.values if with_disk else 0)
    finally:
        side.end()
        shutil.rmtree(side.folder, ignore_errors=True)


def report_load(report: Report, name: str, ours: list[Load], theirs: list[Load]) -> None:
    peer = VictoriaMetrics.name if theirs else ""
    for what, unit, key, target in (("ingest", "values/s", "rate", RATE_TARGET),
                                    ("processor time", "ns/value", "cpu_ns", None),
                                    ("on disk", "bytes/value", "disk", DISK_TARGETS.get(name))):
        mine, other = (statistics.median([getattr(each, key) for each in side
                                          if getattr(each, key)] or [0]) for side in (ours, theirs))
        report.add(f"{name}: {what}", unit, mine, other or None, peer, target if theirs else None,
                   at_most=key != "rate")


def measure_all(report: Report, programs: str, folder: str, quick: bool) -> None:
    peers, missing = installed((VictoriaMetrics,))
    for line in missing:
        print(f"bench: {line}", file=sys.stderr)
    rounds = rounds_or(1 if quick else ROUNDS)
    for name in chosen(list(SIZES)):
        lines = Lines(programs, folder, name, quick)
        ours, theirs = [], []
        for number in range(rounds):
            print(f"bench: {name}, {lines.values:,} values, round {number + 1} of {rounds}",
                  file=sys.stderr)
            ours.append(load(fleet.Tidemark(os.path.join(folder, "ours"), programs,
                                            flags=["--wal-level=flush"]), lines,
                             number == 0))
            theirs += [load(p(os.path.join(folder, "peer")), lines, number == 0) for p in peers]
        os.unlink(lines.path)
        report_load(report, name, ours, theirs)


if __name__ == "__main__":
    sys.exit(run("tsbs", measure_all))
