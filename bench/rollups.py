# SPDX-License-Identifier: Apache-2.0
"""Materialized views on the fleet, on a standalone node: what they cost ingest, and how much faster
they make a query of the table. Storage computes two stacked views of means, and SQL's executor
computes one of candles and one of percentiles.

Each ingest runs with and without the views, in turns. Its rows lie in the past, so every write
marks buckets and the refresher works during the load.
"""

import copy
import math
import random
import shutil
import statistics
import sys
import time

from backup import progress
from fleet import STEP, Lines
from load import settle
from nodes import Cluster, Failure
from peers import processor_seconds
from report import Report, rounds_or, run
from sql_clients import SqlClient, run_program
from trials import started

VALUES, QUICK_VALUES = 30_000_000, 5_000_000
HOSTS, QUICK_HOSTS = 100, 10  # of the 30 days
DAYS = 30
ROUNDS = 5
LATE_SHARE, LATE_SECONDS = 0.01, 3600
IN_ORDER_TARGET, LATE_TARGET, QUERY_TARGET = 0.95, 0.9, 20
STATES_INGEST_TARGET, STATES_QUERY_TARGET = 0.85, 10
WRITE_PATH = "/write?db=bench"

VIEWS = """
CREATE MATERIALIZED VIEW cpu_10m AS
SELECT time_bucket('10 minutes', {time}) AS start, hostname, sum(usage_user) AS total,
       count(usage_user) AS samples, max(usage_system) AS peak
FROM cpu GROUP BY 1, 2;
CREATE MATERIALIZED VIEW cpu_1h AS
SELECT time_bucket('1 hour', start) AS hour, hostname, sum(total) / sum(samples) AS mean,
       max(peak) AS peak
FROM cpu_10m GROUP BY 1, 2;
REFRESH MATERIALIZED VIEW cpu_10m; REFRESH MATERIALIZED VIEW cpu_1h;
"""
STATE_VIEWS = """
CREATE MATERIALIZED VIEW candles AS
SELECT time_bucket('1 hour', {time}) AS hour, hostname,
       candlestick_agg({time}, usage_user, usage_system)
FROM cpu GROUP BY 1, 2;
CREATE MATERIALIZED VIEW percentiles AS
SELECT time_bucket('1 hour', {time}) AS hour, hostname, percentile_agg(usage_user)
FROM cpu GROUP BY 1, 2;
REFRESH MATERIALIZED VIEW candles; REFRESH MATERIALIZED VIEW percentiles;
"""
STATE_QUERIES = {
    "candles": "SELECT hour, open(c), high(c), low(c), close(c), vwap(c) FROM (SELECT time_bucket("
               "'1 hour', ts) AS hour, candlestick_agg(ts, usage_user, usage_system) AS c "
               "FROM cpu GROUP BY 1) q ORDER BY 1",
    "percentiles": "SELECT time_bucket('1 hour', ts), approx_percentile(0.95, "
                   "percentile_agg(usage_user)) FROM cpu GROUP BY 1 ORDER BY 1",
}
QUERY = "SELECT time_bucket('1 hour', ts), avg(usage_user) FROM cpu GROUP BY 1 ORDER BY 1"


def client_of(node: Cluster) -> SqlClient:
    return SqlClient("Tidemark", f"host=127.0.0.1 port={node.sql_ports[0]} dbname=bench")


def with_late_rows(lines: Lines) -> Lines:
    """The times keep their number of digits, so the requests begin where they did."""
    late = copy.copy(lines)
    late.path = lines.path + ".late"
    draws = random.Random(1)
    with open(lines.path, "rb") as source, open(late.path, "wb") as target:
        for line in source:
            if draws.random() < LATE_SHARE:
                head, _, stamp = line.rpartition(b" ")
                seconds = draws.randrange(1, LATE_SECONDS, STEP)
                line = b"%s %d\n" % (head, int(stamp) - seconds * 10**9)
            target.write(line)
    return late


def ingest(programs: str, folder: str, lines: Lines, views: str) -> tuple[float, float]:
    """Returns values a second, and the node's processor seconds."""
    first = copy.copy(lines)
    first.offsets = lines.offsets[:2]
    with started(programs, folder, 1) as node:
        first.post(node.https[0], WRITE_PATH)  # creates the table
        if views:
            client_of(node).run(views.format(time="time"))
        before = processor_seconds(node.processes[0].pid)
        rate = lines.post(node.https[0], WRITE_PATH)
        seconds = processor_seconds(node.processes[0].pid) - before
    shutil.rmtree(node.data(0))
    return rate, seconds


def compare_ingest(report: Report, programs: str, folder: str, case: str, lines: Lines,
                   target: float, rounds: int, views: str = VIEWS) -> None:
    progress(case)
    pairs = []
    for number in range(rounds):
        order = (True, False) if number % 2 == 0 else (False, True)
        found = {has_views: ingest(programs, folder, lines, views * has_views)
                 for has_views in order}
        pairs.append((found[True], found[False]))
    for at, name, unit, goal in ((0, case, "values/s", target),
                                 (1, f"{case}, processor time", "s", None)):
        report.add(name, unit, statistics.median(ours[at] for ours, _ in pairs),
                   statistics.median(plain[at] for _, plain in pairs), "no views", goal,
                   ratio=statistics.median(ours[at] / plain[at] for ours, plain in pairs))


def numbers_of(client: SqlClient, query: str) -> list[float]:
    lines = client.run(query).splitlines()
    if len(lines) != DAYS * 24:
        raise Failure(f"{len(lines)} hours are in the result of: {query}")
    return [float(field) for line in lines for field in line.split("\t")[1:]]


def compare_views(report: Report, node: Cluster, hosts: int, views: str, queries: dict[str, str],
                  target: float) -> float:
    """Returns the seconds that filling the views takes."""
    client = client_of(node)
    wanted = {name: numbers_of(client, query) for name, query in queries.items()}
    plain_ms = {name: client.milliseconds(query, 9) for name, query in queries.items()}
    begin = time.monotonic()
    client.run(views.format(time="ts"))
    fill_seconds = time.monotonic() - begin
    settle(node)
    for name, query in queries.items():
        if not all(map(math.isclose, numbers_of(client, query), wanted[name])):
            raise Failure(f"the hourly {name} differ with the views")
        report.add(f"hourly {name} of {DAYS} days and {hosts} hosts", "queries/s",
                   1000 / client.milliseconds(query, 31), 1000 / plain_ms[name], "no views", target)
    return fill_seconds


def compare_query(report: Report, programs: str, folder: str, hosts: int) -> None:
    progress(f"{DAYS} days of {hosts} hosts")
    with started(programs, folder, 1) as node:
        run_program(node.command("--timeout=60s", "bench", "--keep", "--queries=0", "--rows=10000",
                                 "--in-flight=4", f"--hosts={hosts}",
                                 f"--duration={DAYS * 86400}s"))
        settle(node)
        rows = hosts * DAYS * 86400 // STEP
        seconds = compare_views(report, node, hosts, VIEWS, {"means": QUERY}, QUERY_TARGET)
        report.add("filling both views", "rows/s", rows / seconds)
        seconds = compare_views(report, node, hosts, STATE_VIEWS, STATE_QUERIES,
                                STATES_QUERY_TARGET)
        report.add("filling candles and percentiles", "rows/s", rows / seconds)


def measure(report: Report, programs: str, folder: str, quick: bool) -> None:
    lines = Lines(programs, folder, QUICK_VALUES if quick else VALUES)
    rounds = rounds_or(1 if quick else ROUNDS)
    compare_ingest(report, programs, folder, "ingest in order", lines, IN_ORDER_TARGET, rounds)
    compare_ingest(report, programs, folder, "ingest with 1% late rows", with_late_rows(lines),
                   LATE_TARGET, rounds)
    compare_ingest(report, programs, folder, "ingest with candles and percentiles", lines,
                   STATES_INGEST_TARGET, rounds, STATE_VIEWS)
    compare_query(report, programs, folder, QUICK_HOSTS if quick else HOSTS)


if __name__ == "__main__":
    sys.exit(run("rollups", measure))
