# SPDX-License-Identifier: Apache-2.0
"""Panels in the shapes of node exporter and Kubernetes dashboards, and metrics for them.

Each panel says what history owes it at steps of whole buckets."""

import enum
import itertools
import math
import random
from collections.abc import Iterator

from harness.messages import STALE, Series, histogram

HOUR = 3600
SCRAPE = 30


class Owed(enum.Enum):
    EXACT = 1e-9  # the relative error
    INCREASE = 0.01
    SMOOTHED = 0.25  # a range within a bucket gives the mean of that bucket
    WARNING = math.inf


PANELS = {
    Owed.EXACT: [
        "count(count(node_cpu_seconds_total) by (cpu))",
        "100 * (1 - node_memory_MemAvailable_bytes / node_memory_MemTotal_bytes)",
        'node_load1 / on (instance) count by (instance) (node_cpu_seconds_total{mode="idle"})',
        "max_over_time(node_load1[1h])",
        "min_over_time(node_memory_MemAvailable_bytes[3h])",
        "avg_over_time(node_load1[2h])",
        "sum_over_time(up[3h]) / count_over_time(up[3h])",
        "time() - node_boot_time_seconds",
        'last_over_time(node_filesystem_avail_bytes{mountpoint="/"}[10m])',
        "sum by (namespace) (container_memory_working_set_bytes)",
        "count by (node) (kube_pod_info)",
        "sum by (node) (container_memory_working_set_bytes * on (pod) group_left (node) "
        "kube_pod_info)",
        "topk(3, max_over_time(container_memory_working_set_bytes[1h]))",
        "sum(container_memory_working_set_bytes) / sum(node_memory_MemTotal_bytes)",
        'sum(kube_pod_info{namespace="batch"}) or vector(0)',
        "count(present_over_time(kube_pod_info[2h]))",
    ],
    Owed.INCREASE: [
        "increase(node_network_receive_bytes_total[1h])",
        'sum by (mode) (rate(node_cpu_seconds_total{mode!="idle"}[2h]))',
        "delta(node_filesystem_avail_bytes[3h])",
        "sum by (namespace) (increase(container_cpu_usage_seconds_total[1h]))",
        "sum by (code) (increase(apiserver_request_total[3h]))",
        "histogram_quantile(0.9, sum by (le) (rate(apiserver_duration_seconds_bucket[1h])))",
        "histogram_count(increase(ingress_duration_seconds[2h]))",
    ],
    Owed.SMOOTHED: [
        '100 * (1 - avg by (instance) (rate(node_cpu_seconds_total{mode="idle"}[5m])))',
        "sum by (mode) (irate(node_cpu_seconds_total[5m])) / scalar(count(up))",
        "rate(node_network_receive_bytes_total[4m]) * 8",
        "rate(node_disk_read_time_seconds_total[5m]) / rate(node_disk_reads_completed_total[5m])",
        "avg_over_time(node_memory_MemAvailable_bytes[10m])",
        "sum by (pod) (rate(container_cpu_usage_seconds_total[5m]))",
        'sum(rate(apiserver_request_total{code=~"5.."}[5m])) / '
        "sum(rate(apiserver_request_total[5m]))",
        "histogram_quantile(0.99, sum by (le) (rate(apiserver_duration_seconds_bucket[5m])))",
        "histogram_quantile(0.9, sum(rate(ingress_duration_seconds[5m])))",
        "max_over_time(sum(rate(apiserver_request_total[5m]))[1h:5m])",
    ],
    Owed.WARNING: [
        "predict_linear(node_filesystem_avail_bytes[2h], 86400)",
        "quantile_over_time(0.95, node_load1[1h])",
    ],
}


class Target:
    """Makes the series of one scrape target, which end with stale markers."""

    def __init__(self, start: int, end: int, **labels: str) -> None:
        self.draw = random.Random(str(labels))
        self.times = range(start * 1000 + self.draw.randrange(1, SCRAPE * 1000), end * 1000,
                           SCRAPE * 1000)
        self.labels = labels

    def series(self, name: str, values: list[float], **labels: str) -> Series:
        return Series({"__name__": name, **self.labels, **labels},
                      [*zip(self.times, values), (self.times[-1] + SCRAPE * 1000, STALE)])

    def noise(self, mean: float, spread: float = 0.1) -> list[float]:
        return [mean * self.draw.uniform(1 - spread, 1 + spread) for _ in self.times]

    def counts(self, rate: float, life: int = 10**9) -> list[float]:
        """Of a counter that restarts after 'life' samples."""
        gains = self.noise(rate * SCRAPE)
        return [total for at in range(0, len(gains), life)
                for total in itertools.accumulate(gains[at:at + life])]


def node_series(t: Target) -> Iterator[Series]:
    for cpu, (mode, share) in itertools.product("01", [("idle", 0.6), ("user", 0.3), ("irq", 0.1)]):
        yield t.series("node_cpu_seconds_total", t.counts(share), cpu=cpu, mode=mode)
    yield t.series("node_memory_MemTotal_bytes", t.noise(2**34, 0))
    yield t.series("node_memory_MemAvailable_bytes", t.noise(2**32))
    yield t.series("node_load1", t.noise(2, 1))
    yield t.series("node_boot_time_seconds", t.noise(1.5e9, 0))
    yield t.series("up", [float(value > 0.1) for value in t.noise(1, 1)])
    yield t.series("node_filesystem_avail_bytes", [1e11 - n for n in t.counts(1e5)], mountpoint="/")
    yield t.series("node_network_receive_bytes_total", t.counts(1e6, 333), device="eth0")
    yield t.series("node_disk_read_time_seconds_total", t.counts(0.2))
    yield t.series("node_disk_reads_completed_total", t.counts(90))


def pod_series(t: Target) -> Iterator[Series]:
    yield t.series("kube_pod_info", t.noise(1, 0), node=f"node-{t.draw.randrange(2)}")
    yield t.series("container_memory_working_set_bytes", t.noise(2**28))
    yield t.series("container_cpu_usage_seconds_total", t.counts(0.3))


def server_series(t: Target) -> Iterator[Series]:
    for code, rate in ("200", 50), ("503", 1):
        yield t.series("apiserver_request_total", t.counts(rate, 41), code=code)
    buckets = list(zip(*(t.counts(rate, 290) for rate in (30, 15, 8, 0.1))))
    for count, bound in enumerate(("0.1", "0.5", "2", "+Inf"), 1):
        yield t.series("apiserver_duration_seconds_bucket", [sum(b[:count]) for b in buckets],
                       le=bound)
    yield Series({"__name__": "ingress_duration_seconds"}, (), [
        histogram(ms, [int(n) for n in b], 1.5 * sum(b)) for ms, b in zip(t.times, buckets)])


def cluster_series(start: int, end: int) -> Iterator[Series]:
    for number in range(2):
        yield from node_series(Target(start, end, instance=f"node-{number}"))
    for namespace, life in ("batch", 1400), ("shop", 9100):
        for at in range(start, end - SCRAPE, life):
            yield from pod_series(Target(at, min(at + life, end), namespace=namespace,
                                         pod=f"{namespace}-{at - start}"))
    yield from server_series(Target(start, end, job="apiserver"))
