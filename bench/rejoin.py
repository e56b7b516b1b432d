# SPDX-License-Identifier: Apache-2.0
"""What writers feel while a node comes back that needs a checkpoint of the others: it
was down while they made some, or its disk was wiped. The gap is the longest time between two
acknowledgements from its start until it is in step; beside it, the longest one of as
much time before. And how much memory it takes to send a checkpoint."""

import os
import shutil
import signal
import struct
import sys
import threading
import time

import grpc

from failover import Tidemark, Writer, raw
from load import settle, write_request
from nodes import Failure
from peers import forget_peak, memory_of, size_of
from report import run

LIMIT_MS = 500  # no write may wait longer for a node that comes back
ROWS = 200  # of a write
NOISE_ROWS = 13000  # of one that is to be large
MIB = 1 << 20
SENT = 10 * 1000**3  # bytes of a checkpoint that is sent
STEADY_SECONDS = 35  # a node looks at least every 30 s whether it can give memory back


def gap_between(writer, begin, end):
    times = [t for t in writer.times if begin <= t <= end]
    return max((b - a for a, b in zip(times, times[1:])), default=end - begin) * 1000


def in_step(cluster):
    nodes = cluster.status().get("nodes", [])  # an old self that still votes has the same name
    return len(nodes) == 3 and all(n["kind"] == "voter" and n["healthy"] and not n["snapshot"] for n in nodes)


def come_back(cluster, away):
    cluster.start(away)
    cluster.wait("three voters in step", lambda: in_step(cluster), 900)


def rejoin(cluster, writer, load_seconds, wipe):
    """The gaps before and while a follower comes back, and how long that takes."""
    away = next(i for i in range(3) if i != cluster.wait_leader())
    cluster.stop(away, signal.SIGKILL)
    time.sleep(load_seconds)
    cluster.run("checkpoint")
    if wipe:
        shutil.rmtree(cluster.data(away))
    begin = time.monotonic()
    come_back(cluster, away)
    end = time.monotonic()
    return gap_between(writer, begin - (end - begin), begin), gap_between(writer, begin, end), end - begin


def wait_steady(pids):
    """Until they take as much memory as they need: what a start leaves is given back after a while."""
    since = time.monotonic()
    before = None
    while time.monotonic() < since + STEADY_SECONDS:
        now = [forget_peak(pid) // MIB for pid in pids]
        if now != before:
            before, since = now, time.monotonic()
        time.sleep(1)


def write_noise(cluster, size):
    """So many bytes that can't be packed, into bench.noise."""
    columns = [f"c{i}" for i in range(10)]
    cluster.run("table", "create", "bench.noise", *[f"--column={c}:double" for c in columns], "--tag=host:string:primary")
    numbers = iter(range(size // (NOISE_ROWS * len(columns) * 8)))
    address = cluster.clients[cluster.wait_leader()]
    failures = []

    def send():
        write = raw(grpc.insecure_channel(address), "/tidemark.v1.Data/Write")
        try:
            for n in numbers:
                times = range(n * NOISE_ROWS, (n + 1) * NOISE_ROWS)
                values = {c: struct.unpack(f"<{NOISE_ROWS}d", os.urandom(8 * NOISE_ROWS)) for c in columns}
                write(write_request("noise", f"h{n % 50}", times, values), timeout=60)
        except grpc.RpcError as e:
            failures.append(e.details())
    threads = [threading.Thread(target=send) for _ in range(4)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    if failures:
        raise Failure(f"writing {size} bytes: {failures[0]}")


def measure_memory(report, cluster, quick):
    """What the nodes take more while one of them sends all it has."""
    room = shutil.disk_usage(cluster.data(0)).free // 6  # three nodes, their logs, and merges
    write_noise(cluster, min(100 * MIB if quick else SENT, room))
    settle(cluster)
    for i in range(3):  # what the load took must not hide what sending takes
        cluster.stop(i, signal.SIGTERM)
    cluster.start_all()
    away = next(i for i in range(3) if i != cluster.wait_leader())
    others = [p.pid for i, p in enumerate(cluster.processes) if i != away]
    wait_steady(others)
    before = [forget_peak(pid) for pid in others]
    cluster.stop(away, signal.SIGKILL)
    shutil.rmtree(cluster.data(away))
    come_back(cluster, away)
    more = max(memory_of(pid) - b for pid, b in zip(others, before))
    sent = size_of(os.path.join(cluster.data(away), "tsdb"))
    report.add(f"memory, more while {sent // MIB} MiB are sent", "MiB", more / MIB, target=32, at_most=True)


def measure_all(report, programs, folder, quick):
    load_seconds = 5 if quick else 60
    cluster = Tidemark(programs, folder)
    try:
        cluster.start_all()
        cluster.run("settings", "set", "max_slot_wal_keep_size", "0")
        cluster.run("db", "create", "bench")
        cluster.run("table", "create", "bench.one", "--column=v:double", "--tag=host:string:primary")
        writer = Writer(
            cluster.clients,
            "/tidemark.v1.Data/Write",
            lambda n: write_request(
                "one", f"web-{n % 100}", [n * ROWS + i for i in range(ROWS)], {"v": [n + i / 7 for i in range(ROWS)]}
            ),
        )
        writer.start()
        for case, wipe in (("down for a checkpoint", False), ("wiped", True)):
            before, gap, seconds = rejoin(cluster, writer, load_seconds, wipe)
            report.add(f"write gap, a node comes back, {case}", "ms", gap, target=LIMIT_MS, at_most=True)
            report.add(f"write gap before, as long a time, {case}", "ms", before)
            report.add(f"until it is in step, {case}", "s", seconds)
        writer.end()
        measure_memory(report, cluster, quick)
    finally:
        cluster.end()


if __name__ == "__main__":
    sys.exit(run("rejoin", measure_all))
