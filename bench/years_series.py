# SPDX-License-Identifier: Apache-2.0
"""The loads of years.py with ended series: remote write from pods that are replaced every day."""

import contextlib
import functools
import json
import os
import pathlib
import random
import struct
import urllib.parse
from collections.abc import Callable, Iterator
from typing import Any

from fleet import MIB
from load import field, varint
from metrics import Theirs, running
from metrics_load import HEADERS, encode_labels
from peers import installed, memory_of
from series import metric, progress
from years_node import (DAY_S, Bench, Node, Refused, cpu_ms, cpu_ms_in_turns, expect, request,
                        started)

METRICS = 50
REQUEST_PODS = 200
SAMPLE_AGES_S = (210, 150, 90, 30)  # before the end of a pod's day
CHECKPOINT_DAYS = 10
CHECKPOINT_SERIES = 500_000
CROWD_MIB = 2048
GROUP_MARK = "GGGGGGGG"
ENDED_GROUP = 7  # PART_GROUP_ENDED of tsdb/store/part.h
NAME_LETTERS = "bcdfghjklmnpqrstvwxz2456789"
NAMES_DAYS = 100


def encode_samples(end_s: int, count: int) -> bytes:
    return b"".join(field(2, b"\x09" + struct.pack("<d", i + 1) + field(2, (end_s - age) * 1000))
                    for i, age in enumerate(SAMPLE_AGES_S[-count:]))


@functools.cache
def series_heads(pods: int, samples_size: int) -> list[bytes]:
    """The series of one request, each up to where its samples begin."""
    heads = []
    for pod in range(pods):
        for number in range(METRICS):
            labels = b"".join(encode_labels({
                "__name__": f"app_metric_{number}_total", "cluster": "eu-1", "container": "server",
                "instance": f"10.0.0.{pod}:9090", "job": "app", "namespace": f"team-{pod % 10}",
                "node": f"node-{pod // 3}", "pod": f"app-{GROUP_MARK}-{pod:05}"}).values())
            heads.append(b"\x0a" + varint(len(labels) + samples_size) + labels)
    return heads


def send(side: Any, body: bytes) -> None:
    snappy_literal = varint(len(body)) + b"\xfc" + struct.pack("<I", len(body) - 1)
    request(side.address, side.api + "write", snappy_literal + body, HEADERS)


def write_day(side: Any, b: Bench, days_ago: int, pods: int, sample_count: int) -> None:
    samples = encode_samples(b.now_s - days_ago * DAY_S, sample_count)
    for first in range(0, pods, REQUEST_PODS):
        # An odd factor scatters the names, and gives no two requests the same one.
        group = ((days_ago << 16) + first // REQUEST_PODS) * 0x9E3779B1 % 2**32
        heads = series_heads(min(REQUEST_PODS, pods - first), len(samples))
        body = (samples.join(heads) + samples).replace(GROUP_MARK.encode(), b"%08x" % group)
        send(side, body)


def speed_up_retirement(node: Node) -> None:
    """A day of the load takes a fraction of a second. Older builds lack the setting."""
    node.cluster.run("settings", "set", "ts.series.retire_interval", "100ms", check=False)
    node.cluster.run("settings", "set", "ts.series.retire_after", "1d", check=False)


def load_pods(side: Any, b: Bench, days: int, pods: int) -> None:
    progress(f"{side.name}: loading {days * pods * METRICS:,} series over {days:,} days")
    for days_ago in reversed(range(days)):
        write_day(side, b, days_ago, pods, len(SAMPLE_AGES_S))
        if isinstance(side, Node) and days_ago % CHECKPOINT_DAYS == 0:
            side.sql("CHECKPOINT")


def ask(side: Any, path: str, **parameters: object) -> Any:
    query = urllib.parse.urlencode(parameters)
    return json.loads(request(side.address, f"{side.api}{path}?{query}"))["data"]


def recent_queries(b: Bench, pods: int) -> dict[str, Callable[[Any], None]]:
    """Each function checks its answer."""
    hour = {"start": b.now_s - 3600, "end": b.now_s}

    def rate(side: Any) -> None:
        found = ask(side, "query_range", query="rate(app_metric_7_total[5m])", step=60, **hour)
        expect("rates", len(found["result"]), pods)

    def values(side: Any) -> None:
        expect("pods", len(ask(side, "label/pod/values", **hour)), pods)

    def count(side: Any) -> None:
        found = ask(side, "query", query='count({job="app"})', time=b.now_s)
        expect("series", [each["value"][1] for each in found["result"]], [str(pods * METRICS)])

    def rows(side: Any) -> None:
        found = side.sql(f"SELECT count(*) FROM samples WHERE time > to_timestamp({hour['start']})")
        expect("rows", found, [(pods * METRICS * len(SAMPLE_AGES_S),)])

    return {"rate() of one metric": rate, "values of a label": values, "count of a job": count,
            "SQL count(*)": rows}


def add_memory(b: Bench, nodes: list[Node], pods: int, when: str) -> None:
    young, old = (metric(node, "tidemark_memory_in_use_bytes") for node in nodes)
    b.add_growth(f"pods: heap {when}", "MB", (young / 1e6, old / 1e6))
    b.report.add(f"pods: memory for each ended series, {when}", "bytes",
                 (old - young) / ((b.ages[1] - b.ages[0]) * pods * METRICS), target=10,
                 at_most=True)


def add_disk(b: Bench, node: Node, load: str) -> None:
    """Counts whole ended files, with both copies of their pages."""
    size = 0
    for path in pathlib.Path(node.cluster.data(0), "tsdb").glob("part-*"):
        with contextlib.suppress(FileNotFoundError), path.open("rb") as part:
            if part.read(8)[6:] == struct.pack("<H", ENDED_GROUP):
                size += path.stat().st_size
    count = metric(node, "tidemark_series_ended")
    expect("ended files", size > 0, count > 0)
    if count > 0:  # the series of a small table stay active
        b.report.add(f"{load}: disk for each ended series", "bytes", size / count, target=40,
                     at_most=True)


def measure_history(b: Bench, node: Node, age: int, pods: int) -> None:
    days = min(age, 365)

    def daily_sums(side: Any) -> None:
        found = ask(side, "query_range", query="sum(sum_over_time(app_metric_7_total[1d]))",
                    start=b.now_s - (days - 1) * DAY_S, end=b.now_s, step=DAY_S)
        sums = [float(value) for each in found["result"] for _, value in each["values"]]
        expect(f"{side.name}'s sums", sums, [pods * sum(range(len(SAMPLE_AGES_S) + 1))] * days)

    case = f"pods: one metric over {days} of {age:,} days"
    if missing := installed((Theirs,))[1]:
        progress(missing[0])
        b.report.add(case, "CPU ms", cpu_ms_in_turns([node], daily_sums, 1)[0])
        return
    peer = Theirs(os.path.join(b.folder, "peer"))
    with running(peer):
        load_pods(peer, b, age, pods)
        peer.settle()
        ours, theirs = cpu_ms_in_turns([node, peer], daily_sums, 1)
    b.report.add(case, "CPU ms", ours, theirs, peer.name, 1, at_most=True)


def measure_pods(b: Bench) -> None:
    pods = b.scaled(30)
    with contextlib.ExitStack() as stack:
        nodes = [stack.enter_context(started(b, f"pods-{days}")) for days in b.ages]
        for node, days in zip(nodes, b.ages):
            speed_up_retirement(node)
            load_pods(node, b, days, pods)
            node.rest()
        b.add_growth("pods: start", "s", [node.restart() for node in nodes])
        add_memory(b, nodes, pods, "after a start")
        add_disk(b, nodes[1], "pods")
        for name, query in recent_queries(b, pods).items():
            b.add_growth(f"pods: last hour, {name}, first", "CPU ms",
                         [cpu_ms(node, query) for node in nodes])
            b.add_growth(f"pods: last hour, {name}", "CPU ms", cpu_ms_in_turns(nodes, query), 1.5)
        add_memory(b, nodes, pods, "after queries")
        for node, days in zip(nodes, b.ages):
            measure_history(b, node, days, pods)


def named_series(rng: random.Random, pods: int, day_end_s: int) -> Iterator[bytes]:
    """Pods with names as in Kubernetes, three to a deployment. Each ends at a time of its own.
    Half of a pod's metrics belong to its application, and a fifth have one more label."""
    for pod in range(pods):
        if pod % 3 == 0:
            app, template = rng.randrange(20), "".join(rng.choices(NAME_LETTERS, k=10))
        samples = encode_samples(day_end_s - rng.randrange(DAY_S // 2), len(SAMPLE_AGES_S))
        labels = encode_labels({
            "cluster": "eu-1", "container": f"app{app}", "job": "pods",
            "instance": f"10.2.{rng.randrange(256)}.{rng.randrange(256)}:9090",
            "namespace": f"team-{app % 7}", "node": f"node-{rng.randrange(200)}",
            "pod": f"app{app}-{template}-{''.join(rng.choices(NAME_LETTERS, k=5))}"})
        for number in range(METRICS):
            owner = f"app{app}" if number % 2 else "process"
            own = encode_labels({"__name__": f"{owner}_metric_{number}_total"} if number >= 10 else
                                {"__name__": f"{owner}_seconds_bucket", "le": str(2**number)})
            yield field(1, b"".join(text for _, text in sorted((labels | own).items())) + samples)


def measure_names(b: Bench) -> None:
    pods, rng = max(6, b.scaled(100)), random.Random(1)
    with started(b, "names") as node:
        speed_up_retirement(node)
        for days_ago in reversed(range(NAMES_DAYS)):
            series = list(named_series(rng, pods, b.now_s - days_ago * DAY_S))
            rng.shuffle(series)  # as the shards of a sender do
            send(node, b"".join(series))
            if days_ago % CHECKPOINT_DAYS == 0:
                node.sql("CHECKPOINT")
        node.rest()
        node.restart()
        add_disk(b, node, "names")


def load_crowd(node: Node, b: Bench, days: int, pods: int) -> int:
    """Returns the number of series that the node took before it refused any."""
    count = checkpointed = 0
    try:
        for days_ago in range(days + 1, 1, -1):
            write_day(node, b, days_ago, pods, 1)
            count += pods * METRICS
            if count - checkpointed >= CHECKPOINT_SERIES:
                node.sql("CHECKPOINT")
                checkpointed = count
        node.rest()
        write_day(node, b, 0, 10 * pods, 1)
        count += 10 * pods * METRICS
    except Refused as e:
        progress(f"refused after {count:,} series: {e}")
    return count


def measure_crowd(b: Bench) -> None:
    """A tenth of the active series ends each day. An ended series has one sample."""
    pods = b.scaled(200)
    for days in (min(age, 1000) for age in b.ages):
        active, ended = 10 * pods * METRICS, days * pods * METRICS
        name = f"crowd: {active:,} active and {ended:,} ended series"
        progress(name)
        with started(b, "crowd", CROWD_MIB) as node:
            speed_up_retirement(node)
            count = load_crowd(node, b, days, pods)
            b.report.add(f"{name}, accepted", "series", count, target=active + ended)
            if count < active + ended:
                continue
            node.rest()
            peak = memory_of(node.process.pid)
            b.report.add(f"{name}, start", "s", node.restart(), target=5, at_most=True)
            recent_queries(b, 10 * pods)["values of a label"](node)
            b.report.add(f"{name}, peak memory", "MiB",
                         max(peak, memory_of(node.process.pid)) / MIB, target=CROWD_MIB,
                         at_most=True)
