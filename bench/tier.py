# SPDX-License-Identifier: Apache-2.0
"""Tiering, on a standalone node and a store that answers after 30 ms: what it costs ingest, and how
fast cold rows are read. tier_load measures a state with very many cold parts, without a node.

Each ingest first loads half of the fleet as history. The other half is timed. With tiering, half
of the history is cold by then, and the node is told to move the rest meanwhile.
"""

import concurrent.futures
import copy
import json
import os
import shutil
import signal
import statistics
import sys
import time

from backup import progress
from fleet import Lines
from load import settle
from nodes import Cluster, Failure
from peers import processor_seconds
from report import Report, rounds_or, run
from rollups import WRITE_PATH, client_of
from slow_store import slow_store
from sql_clients import run_program
from trials import output_of, started

LATENCY_SECONDS = 0.030
STORE = "--object-store=s3://bench/tier"
PARTS, QUICK_PARTS = 100_000, 2_000
VALUES, QUICK_VALUES = 40_000_000, 1_000_000
HOSTS, QUICK_HOSTS = 200, 10  # of the days that are read
DAYS = 2
ROUNDS = 3
PARTS_TARGETS = {"s": 5, "MB": 300, "ms": 50}  # by unit
INGEST_TARGET, HOUR_TARGET_MS, SCAN_TARGET = 0.95, 150, 1.2
PLAIN, MOVING, OUTAGE = "no tiering", "ingest while parts move", "ingest during an outage"
SCAN = "SELECT count(*), max(usage_user + usage_system) FROM cpu"


def measure_parts(report: Report, programs: str, folder: str, count: int) -> None:
    progress(f"{count:,} cold parts")
    command = [os.path.join(programs, "tier_load"), os.path.join(folder, "parts")]
    index = output_of([*command, "fill", str(count)]).strip()
    for line in output_of([*command, "open", index]).splitlines():
        figure = json.loads(line)
        target = None if "last rows" in figure["case"] else PARTS_TARGETS[figure["unit"]]
        report.add(f"{count:,} cold parts: {figure['case']}", figure["unit"], figure["value"],
                   target=target, at_most=True)


def tier_figure(node: Cluster, column: str) -> int:
    return int(client_of(node).run(f"SELECT {column} FROM pg_stat_tier"))


# --- ingest ---


def share_of(lines: Lines, first: float, end: float) -> Lines:
    count = len(lines.offsets) - 1
    share = copy.copy(lines)
    share.offsets = lines.offsets[int(first * count):int(end * count) + 1]
    share.values = lines.values * (len(share.offsets) - 1) // count
    return share


def age_of(lines: Lines) -> int:
    """Seconds since the first line."""
    with open(lines.path, "rb") as file:
        file.seek(lines.offsets[0])
        return int(time.time()) - int(file.readline().split()[-1]) // 10**9


def ingest(programs: str, folder: str, lines: Lines, case: str) -> tuple[float, float]:
    """Returns values a second, and the node's processor seconds."""
    timed = share_of(lines, 0.5, 1)
    move = "CHECKPOINT" if case == PLAIN else "SELECT tier_now()"
    with slow_store(LATENCY_SECONDS) as store, \
            started(programs, folder, 1, *([] if case == PLAIN else [STORE])) as node, \
            concurrent.futures.ThreadPoolExecutor() as beside:
        share_of(lines, 0, 0.25).post(node.https[0], WRITE_PATH)
        if case != PLAIN:
            node.run("settings", "set", "ts.tier.cold_after", f"{age_of(timed)}s")
        client_of(node).run(move)
        share_of(lines, 0.25, 0.5).post(node.https[0], WRITE_PATH)
        client_of(node).run("CHECKPOINT")
        cold_count = tier_figure(node, "cold_parts")
        if case == OUTAGE:
            store.outage.set()
        before = processor_seconds(node.processes[0].pid)
        moving = beside.submit(client_of(node).run, move)
        rate = timed.post(node.https[0], WRITE_PATH)
        seconds = processor_seconds(node.processes[0].pid) - before
        if case == OUTAGE:
            node.wait("a failed request", lambda: tier_figure(node, "failed_requests") > 0)
            store.outage.clear()
            moving.exception()
        else:
            moving.result()
        if case == MOVING and not 0 < cold_count < tier_figure(node, "cold_parts"):
            raise Failure("no part has moved during the ingest")
    shutil.rmtree(node.data(0))
    return rate, seconds


def compare_ingest(report: Report, programs: str, folder: str, lines: Lines, rounds: int) -> None:
    cases = [PLAIN, MOVING, OUTAGE]
    found = []
    for number in range(rounds):
        progress(f"ingest, round {number + 1}")
        order = cases[number % 3:] + cases[:number % 3]
        found.append({case: ingest(programs, folder, lines, case) for case in order})
    for case in (MOVING, OUTAGE):
        for at, name, unit, target in ((0, case, "values/s", INGEST_TARGET),
                                       (1, f"{case}, processor time", "s", None)):
            report.add(name, unit, statistics.median(r[case][at] for r in found),
                       statistics.median(r[PLAIN][at] for r in found), PLAIN, target,
                       ratio=statistics.median(r[case][at] / r[PLAIN][at] for r in found))


# --- reads ---


def load_days(node: Cluster, hosts: int) -> None:
    run_program(node.command("--timeout=60s", "bench", "--keep", "--queries=0", "--rows=10000",
                             "--in-flight=4", f"--hosts={hosts}", f"--duration={DAYS * 86400}s"))
    settle(node)


def cold_hour_ms(cold: Cluster, local: Cluster, host: int) -> float:
    """A restart empties the caches."""
    start = client_of(local).run(f"SELECT min(ts) + interval '{3 + 4 * host} hours' FROM cpu")
    query = (f"SELECT * FROM cpu WHERE hostname = 'host-{host}' AND ts >= '{start.strip()}' "
             f"AND ts < timestamptz '{start.strip()}' + interval '1 hour'")
    cold.stop(0, signal.SIGTERM)
    cold.start_all()
    milliseconds = client_of(cold).milliseconds(query, 1)
    rows = client_of(cold).run(query)
    if not rows or rows != client_of(local).run(query) or tier_figure(cold, "fetched_bytes") == 0:
        raise Failure(f"the rows differ, or did not come from the store: {query}")
    return milliseconds


def compare_reads(report: Report, programs: str, folder: str, hosts: int, rounds: int) -> None:
    progress(f"{DAYS} days of {hosts} hosts")
    with slow_store(LATENCY_SECONDS), started(programs, folder, 1) as local, \
            started(programs, folder, 1, STORE) as cold:
        load_days(local, hosts)
        load_days(cold, hosts)
        cold.run("settings", "set", "ts.tier.cold_after", "1s")
        client_of(cold).run("SELECT tier_now()")
        hour_ms = statistics.median(cold_hour_ms(cold, local, host) for host in range(rounds))
        first_ms = client_of(cold).milliseconds(SCAN, 1)
        if client_of(cold).run(SCAN) != client_of(local).run(SCAN):
            raise Failure("a scan of cold rows gives another result")
        pairs = [(client_of(cold).milliseconds(SCAN, 5), client_of(local).milliseconds(SCAN, 5))
                 for _ in range(3 * rounds)]
    local_ms = statistics.median(theirs for _, theirs in pairs)
    report.add("one series' cold hour", "ms", hour_ms, target=HOUR_TARGET_MS, at_most=True)
    report.add("a scan of cold rows, not cached", "ms", first_ms, local_ms, PLAIN)
    report.add("a scan of cold rows, cached", "ms", statistics.median(ours for ours, _ in pairs),
               local_ms, PLAIN, SCAN_TARGET, at_most=True,
               ratio=statistics.median(ours / theirs for ours, theirs in pairs))


def measure(report: Report, programs: str, folder: str, quick: bool) -> None:
    rounds = rounds_or(1 if quick else ROUNDS)
    measure_parts(report, programs, folder, QUICK_PARTS if quick else PARTS)
    lines = Lines(programs, folder, QUICK_VALUES if quick else VALUES)
    compare_ingest(report, programs, folder, lines, rounds)
    compare_reads(report, programs, folder, QUICK_HOSTS if quick else HOSTS, min(rounds, 9))


if __name__ == "__main__":
    sys.exit(run("tier", measure))
