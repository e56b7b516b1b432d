# SPDX-License-Identifier: Apache-2.0
"""The load of promql.py and its queries: hosts that live for 30 days, and pods that live
for an hour. The queries have long windows, or many series that have ended."""

import hashlib
import itertools
import os
import random
import struct
import time
from collections.abc import Iterator, Sequence

import fleet
from load import field, varint
from metrics_load import DAY_S, INTERVAL_S, NAMESPACES, encode_labels
from metrics_queries import Query, make_query

HOUR_S = 3600
DAYS = 30
HOSTS = 150
PODS = 50  # at any time
POD_INTERVAL_S = 300
DELAY_S = 7  # keeps the samples off the edges of windows
BOUNDS = ("0.1", "0.5", "1", "5", "+Inf")
STALE = struct.pack("<Q", 0x7FF0000000000002)
VALUE_OFFSET = 3  # in an encoded sample

# VictoriaMetrics needs memory for series times steps, so most queries select a tenth of the pods.
TEAM = '{namespace="team-1"}'
MEMORY = f"memory_bytes{TEAM}"
POD_GRAPHS = {
    "sum by pod": "count(sum by (pod) (memory_bytes))",
    "join": "sum by (team) (memory_bytes * on (pod) group_left (team) pod_info)",
    "share of a node": f"max({MEMORY} / on (node) group_left sum by (node) ({MEMORY}))",
    "unless": f'count({MEMORY} unless on (pod) pod_info{{node="node-3"}})',
    "rate": "sum by (namespace) (rate(cpu_seconds_total[20m]))",
    "topk": f"sum(topk(2, {MEMORY}))",
    "quantile": f"quantile(0.9, {MEMORY})",
    "count_values": f'sum(count_values("size", floor({MEMORY} / 1000)))',
    "subquery": f"sum(max_over_time(({MEMORY} * 2)[30m:10m]))",
    "histogram_quantile":
        f"max(histogram_quantile(0.9, sum by (pod, le) (rate(latency_bucket{TEAM}[20m]))))",
    "label_replace": f'sum by (app) (label_replace({MEMORY}, "app", "$1", "pod", "(.*)-.*"))',
    "each pod": MEMORY,
}
HOST_GRAPHS = {
    "predict_linear": "predict_linear(free_bytes[6h], 4 * 3600)",
    "deriv": "max(deriv(free_bytes[6h]))",
    "stddev": "stddev_over_time(free_bytes[1d])",
    "mean and stddev": "avg_over_time(free_bytes[1d]) + 3 * stddev_over_time(free_bytes[1d])",
    "quantile of an hour": "quantile_over_time(0.5, free_bytes[1h])",
    "quantile of 6 hours": "quantile_over_time(0.95, free_bytes[6h])",
    "maximum": "max_over_time(free_bytes[1d])",
    "increase with resets": "increase(requests_total[1d])",
    "changes": "changes(free_bytes[1d])",
    "subquery": "max_over_time(rate(requests_total[5m])[1d:5m])",
}
HOST_INSTANTS = {
    "quantile of the month": "quantile_over_time(0.99, free_bytes[30d])",
    "stddev of the month": "stddev_over_time(free_bytes[30d])",
}
LISTS = {
    "pods": ("label/pod/values", None),
    "namespaces": ("label/namespace/values", None),
    "metrics": ("label/__name__/values", None),
    "labels": ("labels", None),
    "pods of a metric": ("label/pod/values", "pod_info"),
    "namespaces of a metric": ("label/namespace/values", "pod_info"),
    "pods of a metric and namespace": ("label/pod/values", 'pod_info{namespace="team-1"}'),
    "pods of a namespace": ("label/pod/values", '{namespace="team-1"}'),
    "labels of a metric": ("labels", "latency_bucket"),
    "series of a metric and namespace": ("series", 'pod_info{namespace="team-1"}'),
}


def pod_name(hour: int, number: int) -> str:
    return f"app-{number % 20}-{hashlib.sha256(b'%d %d' % (hour, number)).hexdigest()[:14]}"


def encode_times(times_s: Sequence[int]) -> bytes:
    """Samples of equal size, whose values encode_series() fills in."""
    return b"".join(field(2, b"\x09" + bytes(8) + field(2, t * 1000)) for t in times_s)


def encode_series(labels: dict[str, str], times: bytes, values: Sequence[int],
                  last: bytes = b"") -> bytes:
    packed, samples = struct.pack(f"<{len(values)}d", *values) + last, bytearray(times)
    for byte in range(8):
        samples[VALUE_OFFSET + byte::len(times) * 8 // len(packed)] = packed[byte::8]
    return bytes(field(1, b"".join(encode_labels(dict(sorted(labels.items()))).values()) + samples))


class Month(fleet.Lines):
    """A request for each hour, in a file. Hour 0 is 30 days before 'end_s'."""

    def __init__(self, folder: str, scale: float, end_s: int | None = None,
                 hours: range = range(DAYS * 24)) -> None:
        self.path = os.path.join(folder, f"month-{hours.start}")
        self.end_s = end_s or (int(time.time()) // DAY_S - 7) * DAY_S
        self.start_s = self.end_s - DAYS * DAY_S
        self.pod_count = max(2, round(PODS * scale))
        self.counters = [0] * max(2, round(HOSTS * scale))
        self.random = random.Random(hours.start)
        self.noise = self.random.choices(range(1000), k=100_000)
        self.values = len(hours) * (2 * len(self.counters) * HOUR_S // INTERVAL_S
                                    + (3 + len(BOUNDS)) * self.pod_count * HOUR_S // POD_INTERVAL_S)
        self.offsets = [0]
        with open(self.path, "wb") as file:
            for hour in hours:
                body = b"".join([*self.hosts(hour), *self.pods(hour)])
                snappy_literal = varint(len(body)) + b"\xfc" + struct.pack("<I", len(body) - 1)
                self.offsets.append(self.offsets[-1] + file.write(snappy_literal + body))

    def draw(self, count: int) -> list[int]:
        first = self.random.randrange(len(self.noise) - count)
        return self.noise[first:first + count]

    def times_of(self, hour: int, interval_s: int) -> range:
        begin_s = self.start_s + hour * HOUR_S
        return range(begin_s + DELAY_S, begin_s + HOUR_S, interval_s)

    def hosts(self, hour: int) -> Iterator[bytes]:
        """A disk fills slowly, and a counter is reset every 50 hours."""
        times_s = self.times_of(hour, INTERVAL_S)
        times, free = encode_times(times_s), 100_000 - 50 * hour
        for host, count in enumerate(self.counters):
            labels = {"job": "node", "instance": f"host-{host}:9100"}
            counts = list(itertools.accumulate(self.draw(len(times_s)),
                                               initial=count if (hour + host) % 50 else 0))[1:]
            self.counters[host] = counts[-1]
            yield encode_series(labels | {"__name__": "requests_total"}, times, counts)
            yield encode_series(labels | {"__name__": "free_bytes"}, times,
                                [free + value for value in self.draw(len(times_s))])

    def pods(self, hour: int) -> Iterator[bytes]:
        times_s = self.times_of(hour, POD_INTERVAL_S)
        times, count = encode_times([*times_s, times_s[0] + HOUR_S]), len(times_s)
        for pod in range(self.pod_count):
            labels = {"job": "pods", "namespace": f"team-{pod % NAMESPACES}",
                      "node": f"node-{pod // 3}", "pod": pod_name(hour, pod)}
            rising = list(itertools.accumulate(self.draw(count)))
            series = [({"__name__": "memory_bytes"}, [4096 * (1 + v) for v in self.draw(count)]),
                      ({"__name__": "pod_info", "team": f"t{pod % 5}"}, [1] * count),
                      ({"__name__": "cpu_seconds_total"}, rising),
                      *(({"__name__": "latency_bucket", "le": le}, [v * min(i, 4) for v in rising])
                        for i, le in enumerate(BOUNDS, 1))]
            for own, values in series:
                yield encode_series(labels | own, times, values, STALE)


def month_queries(end_s: int) -> list[Query]:
    month = {"start": end_s - DAYS * DAY_S + HOUR_S, "end": end_s, "step": 1800}
    week = {"start": end_s - 7 * DAY_S, "end": end_s, "step": 600}
    # VictoriaMetrics lists by whole days.
    weeks = {"start": end_s - 21 * DAY_S, "end": end_s - 1}
    one_pod = f'{{pod="{pod_name(500, 1)}"}}'
    graphs = POD_GRAPHS | {"one pod": f"memory_bytes{one_pod}"}
    lists = LISTS | {"series of a pod": ("series", one_pod)}
    return [*(make_query(f"pods: {name}", "query_range", {"query": text, **month})
              for name, text in graphs.items()),
            *(make_query(f"windows: {name}", "query_range", {"query": text, **week})
              for name, text in HOST_GRAPHS.items()),
            *(make_query(f"windows: {name}", "query", {"query": text, "time": end_s})
              for name, text in HOST_INSTANTS.items()),
            *(make_query(f"lists: {name}", path, {"match[]": match, **weeks} if match else weeks)
              for name, (path, match) in lists.items())]
