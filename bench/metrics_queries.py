# SPDX-License-Identifier: Apache-2.0
"""The queries of metrics.py, in the shapes of the usual dashboards for the node exporter and for
Kubernetes. The metrics of each pod's process stand for those of its container."""

import dataclasses
import json
import math
import urllib.parse
from typing import Any

from metrics_load import INTERVAL_S, Requests, target_labels
from nodes import Failure

WINDOW_S = 300
STEPS_MAX = 360
DIGITS_TOLERANCE = 1e-9  # VictoriaMetrics keeps 12 digits
RATE_TOLERANCE = 0.25  # it does not extrapolate, and uses the sample before a window
RATES = ("rate", "increase", "changes")

NODE = f'instance="{target_labels(3)["instance"]}",job="node-exporter"'
POD = f'pod="{target_labels(4)["pod"]}"'
TEAM = f'namespace="{target_labels(4)["namespace"]}"'

GRAPHS = {
    "node: CPU by mode":
        f"sum by (mode) (irate(node_cpu_seconds_total{{{NODE}}}[5m])) "
        f"/ scalar(count(count by (cpu) (node_cpu_seconds_total{{{NODE}}})))",
    "node: memory used":
        f"node_memory_MemTotal_bytes{{{NODE}}} - node_memory_MemFree_bytes{{{NODE}}} "
        f"- (node_memory_Cached_bytes{{{NODE}}} + node_memory_Buffers_bytes{{{NODE}}})",
    "node: network traffic": f"rate(node_network_receive_bytes_total{{{NODE}}}[5m]) * 8",
    "node: disk space used":
        f'100 - 100 * node_filesystem_avail_bytes{{{NODE},fstype!="rootfs"}} '
        f"/ (node_filesystem_size_bytes{{{NODE}}} > 0)",
    "node: context switches": f"rate(node_context_switches_total{{{NODE}}}[5m])",
    "nodes: CPU busy":
        'sum by (instance) (rate(node_cpu_seconds_total{mode!~"idle|iowait|steal"}[5m]))',
    "nodes: load for each core":
        'node_load1 / on (instance) count by (instance) (node_cpu_seconds_total{mode="idle"})',
    "nodes: memory utilisation":
        "1 - sum(node_memory_MemAvailable_bytes) / sum(node_memory_MemTotal_bytes)",
    "nodes: network by kernel":
        'sum by (release) (rate(node_network_transmit_bytes_total{device!~"veth.*"}[5m]) '
        "* on (instance) group_left (release) node_uname_info)",
    "cluster: CPU by namespace": "sum by (namespace) (rate(process_cpu_seconds_total[5m]))",
    "cluster: memory by namespace": 'sum by (namespace) (process_resident_memory_bytes{pod!=""})',
    "cluster: requests by code": "sum by (code) (rate(prometheus_http_requests_total[5m]))",
    "cluster: 99th percentile of latency":
        "histogram_quantile(0.99, sum by (le) "
        "(rate(prometheus_http_request_duration_seconds_bucket[5m])))",
    "namespace: CPU by pod": f"sum by (pod) (rate(process_cpu_seconds_total{{{TEAM}}}[5m]))",
    "namespace: share of errors":
        f'sum(rate(promhttp_metric_handler_requests_total{{{TEAM},code=~"5.."}}[5m])) '
        f"/ sum(rate(promhttp_metric_handler_requests_total{{{TEAM}}}[5m]))",
    "workload: peak memory by pod":
        'max by (pod) (max_over_time(go_memstats_heap_inuse_bytes{pod=~"app-4-.*"}[5m]))',
    "pod: requests by handler":
        f"sum by (handler) (rate(prometheus_http_requests_total{{{TEAM},{POD}}}[5m]))",
}
INSTANTS = {
    "cluster: targets that are up": "count by (job, namespace) (up == 1)",
    "cluster: memory of the ten largest pods": "sum(topk(10, process_resident_memory_bytes))",
    "nodes: mean free memory of six hours": "avg_over_time(node_memory_MemFree_bytes[6h])",
}
FIND_POD = "find the series of one pod"


@dataclasses.dataclass
class Query:
    name: str
    path: str  # after /api/v1/
    has_rate: bool


def make_query(name: str, endpoint: str, parameters: dict[str, Any]) -> Query:
    return Query(name, f"{endpoint}?{urllib.parse.urlencode(parameters)}",
                 any(f"{name}(" in parameters.get("query", "") for name in RATES))


def dashboards(load: Requests) -> list[Query]:
    steps = {"start": load.start_s + WINDOW_S, "end": load.end_s - INTERVAL_S,
             "step": max(INTERVAL_S, load.seconds // STEPS_MAX)}
    return [*(make_query(n, "query_range", {"query": q, **steps}) for n, q in GRAPHS.items()),
            *(make_query(n, "query", {"query": q, "time": load.end_s})
              for n, q in INSTANTS.items())]


def lookups(load: Requests) -> list[Query]:
    period = {"start": load.start_s, "end": load.end_s}
    return [make_query(FIND_POD, "series", {"match[]": f"{{{POD}}}", **period}),
            make_query("list the pods", "label/pod/values", period),
            make_query("list the metrics", "label/__name__/values", period),
            make_query("list the labels", "labels", period)]


def points_of(answer: bytes) -> dict[tuple[str, float], float]:
    """By labels and time. VictoriaMetrics keeps a metric's name through more functions."""
    data = json.loads(answer)["data"]
    if isinstance(data, list):
        return {(json.dumps(item, sort_keys=True), 0): 0 for item in data}
    points: dict[tuple[str, float], float] = {}
    for row in data["result"]:
        labels = json.dumps(row["metric"] | {"__name__": ""}, sort_keys=True)
        points |= {(labels, t): float(v) for t, v in row.get("values") or [row["value"]]}
    return points


def compare(query: Query, our_answer: bytes, their_answer: bytes) -> None:
    """Both must have the same series and times. Rates are compared by the sum of all points."""
    ours, theirs = points_of(our_answer), points_of(their_answer)
    if not ours or ours.keys() != theirs.keys():
        raise Failure(f"{query.name}: {len(ours)} points here and {len(theirs)} there; only one "
                      f"side has {sorted(ours.keys() ^ theirs.keys())[:3]}")
    pairs = ([(sum(ours.values()), sum(theirs.values()))] if query.has_rate
             else [(value, theirs[key]) for key, value in ours.items()])
    for a, b in pairs:
        if not math.isclose(a, b, rel_tol=RATE_TOLERANCE if query.has_rate else DIGITS_TOLERANCE):
            raise Failure(f"{query.name}: {a} here and {b} there")
