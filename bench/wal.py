# SPDX-License-Identifier: Apache-2.0
"""The log alone, beside a bare loop of the same system calls and, where its library
is installed, RocksDB: rounds in turns (wal_load), compared round by round. Then a
node that is killed with a gigabyte of log: how soon it serves again; and one whose
first entry of 30,000 is damaged: how soon the others have repaired it."""

import datetime
import json
import os
import re
import shutil
import signal
import statistics
import subprocess
import sys
import time

from load import h2load, write_request
from nodes import Cluster, Failure
from report import run

ROUNDS, ROUNDS_QUICK = 15, 3
WRITE = "/tidemark.v1.Data/Write"
ROWS, COLUMNS, WRITES = 1000, 10, 500
SEGMENT_SIZE = 16 << 20
ENTRIES, ENTRIES_QUICK, ENTRY_ROWS = 30_000, 1_000, 11  # of 1 KB each
REDO_WRITES, REDO_LOADS = 200_000, 4
REDO_CASE = ("redo of single-row writes", "1/s")

# What ours is compared with in a case: (case, other side, target for the ratio).
# Without an other side the target is for the figure itself.
COMPARED = (
    ("sync, 1 outstanding", "bare loop", 0.7),
    ("sync, 1 outstanding", "RocksDB", 1.0),
    ("sync, 16 outstanding", "bare loop", None),
    ("sync, 16 outstanding", "bare batches", None),
    ("sync, 16 outstanding", "RocksDB", 1.0),
    ("sync, 256 outstanding", "bare loop", 40),
    ("sync, 256 outstanding", "bare batches", None),
    ("sync, 256 outstanding", "RocksDB", 1.0),
    ("flush, 1 KiB one by one", "bare loop", 0.6),
    ("flush, 1 KiB one by one", "RocksDB", 1.0),
    ("sync method, 16 outstanding", "fsync", None),
    ("sync method, 16 outstanding", "open_datasync", None),
    ("sync method, 16 outstanding", "open_sync", None),
    ("buffer, 256 of 1 KiB at once", "64 KiB", None),
    ("sync, 64 in flight", "without facts", 0.96),
    ("flush, 64 in flight", "without facts", None),
    ("replay, 1000 bytes", None, 1.0),
    ("replay, 1000 bytes", "bare reads", None),
    ("replay, 1000 bytes", "RocksDB", 1.0),
    ("replay, 100 bytes", None, 5.0),
    ("replay, 100 bytes", "bare reads", None),
    ("replay, 100 bytes", "RocksDB", 1.0),
    ("read back, 1000 bytes", None, 1.0),
    ("read back, 100 bytes", None, 5.0),
)


def loads(programs, folder, quick):
    """case -> (unit, side -> figures, a round each)."""
    cases = {}
    for program in ("wal_load", "wal_cost"):
        place = os.path.join(folder, program)
        os.mkdir(place)
        command = [os.path.join(programs, program), place]
        command += [str(ROUNDS_QUICK), "small"] if quick else [str(ROUNDS)]
        done = subprocess.run(command, capture_output=True, text=True, timeout=1800)
        shutil.rmtree(place)
        if done.returncode != 0:
            raise Failure(f"{program}: {done.stderr.strip()}")
        for line in done.stdout.splitlines():
            figure = json.loads(line)
            _, sides = cases.setdefault(figure["case"], (figure["unit"], {}))
            sides.setdefault(figure["side"], []).append(figure["value"])
    return cases


def compare(report, cases):
    measured = 0
    for case, other, target in COMPARED:
        unit, sides = cases[case]
        mine = sides["ours"]
        if other is None:
            report.add(case, unit, statistics.median(mine), target=target)
        elif other in sides:
            ratios = [a / b for a, b in zip(mine, sides[other], strict=True)]
            report.add(case, unit, statistics.median(mine), statistics.median(sides[other]), other,
                       target, ratio=statistics.median(ratios))
        measured += other is None or other in sides
    if measured < len(COMPARED) // 2:
        raise Failure("too few figures were measured")


def batch(number):
    times = [1700000000000 + (number * ROWS + i) * 1000 for i in range(ROWS)]
    columns = {
        f"v{c}": [round(50 + (i * 7 + c * 13 + number) % 100 / 4, 2) for i in range(ROWS)]
        for c in range(COLUMNS)
    }
    return write_request("many", f"host-{number % 16}", times, columns)


def held(node):
    """Bytes in full segments; an eighth of each is for identifiers."""
    wal = os.path.join(node.data(0), "wal")
    return (sum(name[0] == "0" for name in os.listdir(wal)) - 1) * SEGMENT_SIZE * 7 // 8


def prepare(node):
    """A table, and no checkpoint that could cut the log."""
    flags = [f"--column=v{i}:double" for i in range(COLUMNS)]
    for setting in ("ts.wal.checkpoint_interval=365d", "max_wal_size=16TiB",
                    "ts.mem_segment_size.max_limit=16TiB"):
        node.run("settings", "set", *setting.split("="))
    node.run("db", "create", "bench")
    node.run("table", "create", "bench.many", *flags, "--tag=host:string:primary")


def restart(report, programs, folder, size):
    node = Cluster(programs, folder, 1)
    try:
        node.start_all()
        prepare(node)
        number = 0
        while held(node) < size:  # all of it is to be replayed
            h2load(folder, node.clients[0], WRITE, batch(number), WRITES, 16)
            number += 1
        size = held(node)
        node.stop(0, signal.SIGKILL)
        begin = time.monotonic()
        node.start(0)
        node.wait("the node to serve", node.healthy)
        report.add(f"killed with {size / 1e9:.2f} GB of log, until it serves", "s",
                   time.monotonic() - begin, target=5, at_most=True)
    finally:
        node.end()


def redo_rate(programs: str, folder: str, quick: bool) -> float:
    """Single-row writes a second that a killed node applies again; the median of three starts."""
    writes = REDO_WRITES // 20 if quick else REDO_WRITES
    place = os.path.join(folder, "redo")
    os.mkdir(place)
    node = Cluster(programs, place, 1)
    try:
        node.start_all()
        prepare(node)
        for number in range(REDO_LOADS):
            row = {f"v{c}": [number + c / 4] for c in range(COLUMNS)}
            h2load(place, node.clients[0], WRITE,
                   write_request("many", f"host-{number}", [1700000000000], row),
                   writes // REDO_LOADS, 16)
        took_ms = []
        for _ in range(3):
            node.stop(0, signal.SIGKILL)
            since = node.log_size(0)
            node.start(0)
            node.wait("the node to serve", node.healthy)
            found = re.search(r" redo_ms=(\d+)", "".join(node.log_lines(0, since, " recovered ")))
            if found is None:
                raise Failure("the node did not log the end of its recovery")
            took_ms.append(max(int(found[1]), 1))
        return writes / statistics.median(took_ms) * 1000
    finally:
        node.end()


def damage_first(node, i):
    """One byte of the first write in the Raft log of a node that is down."""
    folder = os.path.join(node.data(i), "raft")
    path = os.path.join(folder, min(name for name in os.listdir(folder) if name[0] == "0"))
    with open(path, "r+b") as file:
        at = file.read().index(b"host-0")
        file.seek(at)
        file.write(b"H")


def log_time(line):
    return datetime.datetime.fromisoformat(line.split()[0].replace("Z", "+00:00")).timestamp()


def repair(report, programs, folder, entries, rounds):
    """From the moment at which a node knows its hole and reaches the first other one until
    the entry is fetched, written, synced and read back."""
    cluster = Cluster(programs, folder, 3)
    try:
        cluster.start_all()
        prepare(cluster)
        leader = cluster.leader()
        if leader is None:
            raise Failure("a healthy cluster without a leader")
        times = [1700000000000 + i for i in range(ENTRY_ROWS)]
        columns = {f"v{c}": [i + c / 4 for i in range(ENTRY_ROWS)] for c in range(COLUMNS)}
        h2load(folder, cluster.clients[leader], WRITE,
               write_request("many", "host-0", times, columns), entries, 1)
        damaged = (leader + 1) % 3
        took = []
        for _ in range(rounds):
            cluster.stop(damaged, signal.SIGKILL)
            damage_first(cluster, damaged)
            since = cluster.log_size(damaged)
            cluster.start(damaged)
            done = cluster.wait("the repair", lambda: cluster.log_lines(damaged, since, " raft repaired ") or None)
            if "filled=1 " not in done[0]:
                raise Failure(f"not one entry was repaired: {done[0]}")
            begin = max(log_time(cluster.log_lines(damaged, since, word)[0])
                        for word in (" raft hole ", " node peer-up "))
            took.append((log_time(done[0]) - begin) * 1000)
            cluster.wait("a healthy cluster", cluster.healthy)
        report.add(f"repair of the first of {entries:,} entries of 1 KB", "ms",
                   statistics.median(took), target=10, at_most=True)
    finally:
        cluster.end()


def log_of(node):
    return next(log for log in node.nodes()["n1"]["logs"] if log["name"] == "local")


def settings(report, programs, folder, rounds):
    """What settings of the log make of a node at level flush, against their defaults."""
    choices = {
        "wal_compression": ("off", "lz4", "zstd"),
        "wal_writer_delay": ("200ms", "10ms", "10s"),
    }
    place = os.path.join(folder, "settings")
    os.mkdir(place)
    node = Cluster(programs, place, 1, ["--wal-level=flush"])
    try:
        node.start_all()
        prepare(node)
        for name, values in choices.items():
            rates, sizes = {v: [] for v in values}, {v: [] for v in values}
            for _ in range(rounds):
                for value in values:
                    node.run("settings", "set", name, value)
                    before = log_of(node)["bytes"]
                    figures = h2load(place, node.clients[0], WRITE, batch(1), WRITES // 5, 16)
                    rates[value].append(figures["rate"])
                    sizes[value].append((log_of(node)["bytes"] - before) / (WRITES // 5))
            node.run("settings", "set", name, values[0])
            for value in values[1:]:
                ratios = [a / b for a, b in zip(rates[value], rates[values[0]], strict=True)]
                report.add(f"{name} {value}: batches of {ROWS} rows x {COLUMNS}", "1/s",
                           statistics.median(rates[value]), statistics.median(rates[values[0]]),
                           values[0], ratio=statistics.median(ratios))
                if name == "wal_compression":
                    report.add(f"{name} {value}: log of such a batch", "bytes",
                               statistics.median(sizes[value]),
                               statistics.median(sizes[values[0]]), values[0])
    finally:
        node.end()


def measure_all(report, programs, folder, quick):
    compare(report, loads(programs, folder, quick))
    settings(report, programs, folder, ROUNDS_QUICK if quick else ROUNDS)
    restart(report, programs, folder, 50_000_000 if quick else 1_000_000_000)
    report.add(*REDO_CASE, redo_rate(programs, folder, quick))
    place = os.path.join(folder, "repair")
    os.mkdir(place)
    repair(report, programs, place, ENTRIES_QUICK if quick else ENTRIES,
           ROUNDS_QUICK if quick else ROUNDS)


if __name__ == "__main__":
    sys.exit(run("wal", measure_all))
