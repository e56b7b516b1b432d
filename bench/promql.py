# SPDX-License-Identifier: Apache-2.0
"""PromQL's worst cases beside VictoriaMetrics: a month of short-lived series, long windows, and
lists of labels over weeks."""

import concurrent.futures
import os
import statistics
import sys
import time

from metrics import WARM_ONLY, Figures, Ours, Side, Theirs, running, time_disturbed, time_path
from metrics_load import HEADERS
from metrics_month import DAYS, Month, month_queries
from metrics_queries import Query, compare
from nodes import Failure
from peers import installed
from report import Report, chosen, run, value_of
from series import metric, progress

QUICK_SCALE = 0.05
QUERY_RUNS = 5
QUERY_SECONDS_MAX = 1
QUERY_TARGET = 1.5
MEAN_TARGET = 0.5
PANELS = 8
SEQUEL_HOURS = range(DAYS * 24, (DAYS + 6) * 24)


def time_warm(figures: Figures, sides: list[Side], queries: list[Query], state: str) -> None:
    times: dict[str, list[tuple[float, float]]] = {"ms": [], "CPU ms": []}
    for query in queries:
        ours, theirs = (time_path(s, query.path, QUERY_RUNS, QUERY_SECONDS_MAX) for s in sides)
        compare(query, ours.answer, theirs.answer)
        times["ms"].append((ours.wall_ms, theirs.wall_ms))
        times["CPU ms"].append((ours.cpu_ms, theirs.cpu_ms))
        for unit, pairs in times.items():
            figures.add(f"{query.name}, {state}", unit, QUERY_TARGET, *pairs[-1])
    for unit, pairs in times.items():
        figures.add(f"geometric mean of {len(pairs)} queries, {state}", unit, MEAN_TARGET,
                    *map(statistics.geometric_mean, zip(*pairs)))


def time_at_once(side: Side, queries: list[Query]) -> float:
    begin = time.perf_counter()
    with concurrent.futures.ThreadPoolExecutor(len(queries)) as pool:
        list(pool.map(lambda query: time_path(side, query.path, 1), queries))
    return (time.perf_counter() - begin) * 1000


def retire(node: Ours) -> None:
    """Waits until the pods that ended more than a day ago have left memory."""
    count = metric(node, "tidemark_series_active")
    node.cluster.run("settings", "set", "ts.series.retire_interval", "100ms")
    node.cluster.run("settings", "set", "ts.series.retire_after", "1d")

    def has_retired() -> bool:
        node.cluster.run("checkpoint")
        return bool(metric(node, "tidemark_series_active") < count / 4)
    node.cluster.wait("ended series to retire", has_retired)
    node.settle()
    node.cluster.run("settings", "reset", "ts.series.retire_interval")


def measure_all(report: Report, programs: str, folder: str, quick: bool) -> None:
    if not installed((Theirs,))[0]:
        raise Failure("VictoriaMetrics is not installed: run scripts/setup --bench")
    kinds = tuple(chosen(["pods", "windows", "lists"]))
    scale = float(value_of("--scale") or (QUICK_SCALE if quick else 1))
    load, figures = Month(folder, scale), Figures()
    queries = [query for query in month_queries(load.end_s) if query.name.startswith(kinds)]
    node = Ours(os.path.join(folder, "node"), programs)
    with running(Theirs(os.path.join(folder, "peer"))) as peer, running(node):
        sides = [node, peer]
        node.cluster.run("settings", "set", "ts.series.retire_after", "0")
        for side in sides:
            progress(f"{side.name}: loading {load.values:,} samples")
            load.post(side.address, side.api + "write", headers=HEADERS)
            side.settle()
        if lists := [query for query in queries if query.name.startswith("lists")]:
            time_warm(figures, sides, lists, "series in memory")
        retire(node)
        time_warm(figures, sides, queries, "series retired")
        for join in (query for query in queries if query.name == "pods: join"):
            report.add(f"month: {PANELS} joins at once", "ms", time_at_once(node, [join] * PANELS))
        if not WARM_ONLY:
            time_disturbed(figures, sides, queries, Month(folder, scale, load.end_s, SEQUEL_HOURS))
    figures.report(report, "month")


if __name__ == "__main__":
    sys.exit(run("promql", measure_all))
