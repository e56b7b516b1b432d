# SPDX-License-Identifier: Apache-2.0
"""The same samples and queries on one, two and four shards behind vmagent and Thanos Query: the CPU
time and the memory of a shard, and the bytes that reach Thanos. Each shard is one node."""

import contextlib
import json
import pathlib
import statistics
import sys
import time
import urllib.parse

import metrics_queries
from testbed import shard_nodes
from metrics_load import HEADERS, Requests, record
from nodes import Failure
from peers import forget_peak, go_peer, memory_of, processor_seconds
from report import Report, run, value_of
from testbed.shard_nodes import API, MODES, Server, Shard

SERIES, SECONDS = 1_000_000, 600
QUICK_SCALE = 0.03
RECORDED_SCRAPES = 30
QUERY_RUNS = 3
DELIVERY_SECONDS = 600

Figures = dict[tuple[str, str], float]  # by case and unit


def program(name: str) -> str:
    if found := go_peer(name):
        return found
    raise Failure(f"{name} is missing: run scripts/build-go-peers thanos vmagent")


def mean_cpu_ms(nodes: list[Server]) -> float:
    return 1000 * statistics.fmean(processor_seconds(node.pid) for node in nodes)


def bytes_read(server: Server) -> int:
    return int(pathlib.Path(f"/proc/{server.pid}/io").read_text().split()[1])


def stored_samples(node: Server, load: Requests) -> int:
    total = 'sum(count_over_time(up[1d]) * on (pod) count by (pod) ({job!=""}))'
    _, body = node.get(f"{API}query?" + urllib.parse.urlencode({"query": total,
                                                                "time": load.end_s + 1}))
    return sum(int(float(row["value"][1])) for row in json.loads(body)["data"]["result"])


def ingest(shards: list[Shard], nodes: list[Server], load: Requests) -> None:
    def written(node: Server) -> float:
        return sum(float(line.split()[1]) for line in node.get("/metrics")[1].splitlines()
                   if line.startswith(b"tidemark_metric_samples_stored_total"))

    with shard_nodes.vmagent(program("vmagent"), shards) as agent:
        load.post(agent.address, "/api/v1/write", headers=HEADERS)
        end = time.monotonic() + DELIVERY_SECONDS
        while sum(map(written, nodes)) < load.values:
            if time.monotonic() > end:
                raise Failure(f"vmagent has not delivered all samples in {DELIVERY_SECONDS} s")
            time.sleep(0.5)


def ask_all(querier: Server, load: Requests) -> None:
    for query in metrics_queries.dashboards(load):
        status, body = querier.get("/api/v1/" + query.path)
        if status != 200 or not json.loads(body)["data"]["result"]:
            raise Failure(f"{query.name}: {body[:300]!r}")


def measure_queries(shards: list[Shard], nodes: list[Server], load: Requests, mode: str) -> Figures:
    with shard_nodes.thanos(program("thanos"), shards, mode) as querier:
        shards[0].wait("Thanos to know the shards", lambda: shard_nodes.knows_all(querier, shards))

        def counters() -> Figures:
            return {(f"{mode} queries, a shard", "CPU ms"): mean_cpu_ms(nodes),
                    (f"{mode} queries, Thanos", "CPU ms"): mean_cpu_ms([querier]),
                    (f"{mode} queries, to Thanos", "kB"): bytes_read(querier) / 1000}

        ask_all(querier, load)
        before = counters()
        for _ in range(QUERY_RUNS):
            ask_all(querier, load)
        return {key: (value - before[key]) / QUERY_RUNS for key, value in counters().items()}


def measure(programs: str, load: Requests, count: int) -> Figures:
    with contextlib.ExitStack() as stack:
        shards = [Shard(programs, f"s{i}") for i in range(count)]
        for shard in shards:
            stack.enter_context(shard)
        nodes = [Server(shard.http_address, shard.processes[0].pid) for shard in shards]
        ingest(shards, nodes, load)
        for shard in shards:
            shard.psql("CHECKPOINT")
        figures = {("ingest, a shard", "CPU ms"): mean_cpu_ms(nodes)}
        for mode in MODES:
            figures |= measure_queries(shards, nodes, load, mode)
        figures["peak memory, a shard", "MiB"] = statistics.fmean(
            memory_of(node.pid) for node in nodes) / 2**20
        figures["memory after the queries, a shard", "MiB"] = statistics.fmean(
            forget_peak(node.pid) for node in nodes) / 2**20
        stored = [stored_samples(node, load) for node in nodes]
    if sum(stored) != load.values:
        raise Failure(f"the shards have {stored} of {load.values} samples")
    return figures | {("the fullest shard", "samples"): max(stored)}


def measure_all(report: Report, programs: str, folder: str, quick: bool) -> None:
    scale = float(value_of("--scale") or (QUICK_SCALE if quick else 1))
    load = Requests(programs, folder, record(folder, RECORDED_SCRAPES), int(SERIES * scale),
                    SECONDS)
    single = measure(programs, load, 1)
    for count in (2, 4):
        for (case, unit), value in measure(programs, load, count).items():
            report.add(f"{count} shards: {case}", unit, value, single[case, unit], "one shard")


if __name__ == "__main__":
    sys.exit(run("shards", measure_all))
