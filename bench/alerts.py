# SPDX-License-Identifier: Apache-2.0
"""250 rules every 30 s over 100,000 series: their CPU time beside vmalert with VictoriaMetrics,
and the rate of ingest beside them. The samples that the rules read are stored beforehand."""

import contextlib
import json
import os
import pathlib
import sys
import time
import urllib.parse
import urllib.request
from typing import Any

from metrics import Ours, Side, Theirs, ask, running
from metrics_load import HEADERS, Requests, record
from nodes import Failure
from peers import Peer, go_peer, processor_seconds
from report import Report, run

GROUPS = 25
HISTORY_S, FUTURE_S = 600, 360
RECORDED_SCRAPES = 30
RECORDED = '{__name__=~"group.*"}'
FIRING = 'ALERTS{alertstate="firing"}'


class Victoria(Theirs):
    flags = ()  # type: ignore[assignment]  # it keeps its caches


class Vmalert(Peer):
    name = "vmalert"
    ready_path = "/health"


class CurrentRequests(Requests):
    def choose_start_s(self) -> int:
        return int(time.time()) - HISTORY_S


def rules_of(n: int) -> list[dict[str, Any]]:
    """Four recording and six alerting rules, in the shapes of kube-prometheus's. No two groups
    have the same query."""
    over = f'{{pod!="gone-{n}"}}'
    records = {
        "cpu": f"sum by (instance, mode) (rate(node_cpu_seconds_total{over}[5m]))",
        "memory": f"1 - node_memory_MemAvailable_bytes{over} / node_memory_MemTotal_bytes",
        "requests": f"sum by (namespace, code) (rate(prometheus_http_requests_total{over}[5m]))",
        "latency": "histogram_quantile(0.99, sum by (namespace, le) "
                   f"(rate(prometheus_http_request_duration_seconds_bucket{over}[5m])))"}
    alerts = {
        "TargetDown": f"count by (job) (up{over} == 0) / count by (job) (up) > 0.1",
        "Watchdog": f"count by (job) (up{over})",
        "MemoryFull": f"group{n}:memory > 1",
        "NetworkErrors": f"rate(node_network_receive_errs_total{over}[2m]) "
                         "/ rate(node_network_receive_packets_total[2m]) > 0.5",
        "FileLimit": f"predict_linear(process_open_fds{over}[10m], 600) > process_max_fds",
        "Leak": f"max_over_time(go_goroutines{over}[5m]) "
                "* on (pod) group_left (version) go_info > 1e5"}
    summary = {"summary": "{{ $labels.job }} has {{ $value | humanize }}"}
    return [*({"record": f"group{n}:{name}", "expr": text} for name, text in records.items()),
            *({"alert": f"{name}{n}", "expr": text, "annotations": summary}
              for name, text in alerts.items())]


def total(address: str, *names: str) -> float:
    with urllib.request.urlopen(f"http://{address}/metrics", timeout=60) as page:
        lines = page.read().decode().splitlines()
    return sum(float(line.split()[-1]) for line in lines if line.startswith(names))


def count(side: Side, selector: str) -> int:
    path = "query?" + urllib.parse.urlencode({"query": f"count({selector})", "nocache": 1})
    return sum(int(row["value"][1]) for row in json.loads(ask(side, path)[1])["data"]["result"])


def ingest_rate(node: Side, load: Requests, seconds: int) -> float:
    """Posts the load at full speed to another database, again and again."""
    begin, samples = time.monotonic(), 0
    while time.monotonic() < begin + seconds:
        load.post(node.address, "/prometheus/other/api/v1/write", headers=HEADERS)
        samples += load.values
    return samples / (time.monotonic() - begin)


def check_rules(node: Side) -> None:
    for group in json.loads(ask(node, "rules")[1])["data"]["groups"]:
        for rule in group["rules"]:
            if rule["health"] != "ok":
                raise Failure(f"{rule['name']}: {rule.get('lastError', 'it has not run')}")


def compare_cpu(node: Side, peer: Side, rules: pathlib.Path, interval: int) -> list[float]:
    """The CPU milliseconds of each side for one run of all rules."""
    vmalert = Vmalert(os.path.join(peer.folder, "vmalert"))
    with contextlib.ExitStack() as stack:
        stack.callback(vmalert.end)
        vmalert.run([go_peer("vmalert"), f"-httpListenAddr={vmalert.address}", f"-rule={rules}",
                     f"-datasource.url=http://{peer.address}", "-notifier.blackhole",
                     f"-remoteWrite.url=http://{peer.address}"])

        def counters() -> list[tuple[float, float]]:
            return [(sum(map(processor_seconds, pids)), total(address, runs))
                    for pids, address, runs in (
                        (node.pids(), node.address, "tidemark_rule_runs_total"),
                        ([*peer.pids(), vmalert.process.pid], vmalert.address,
                         "vmalert_execution_total"))]

        time.sleep(interval + 3)  # the first runs create the recorded series
        before = counters()
        time.sleep(2 * interval)
        after = counters()
        check_rules(node)
        if total(vmalert.address, "vmalert_execution_errors_total"):
            raise Failure("rules of vmalert have failed")
    for selector in (RECORDED, FIRING):
        ours, theirs = count(node, selector), count(peer, selector)
        if ours != theirs or ours == 0:
            raise Failure(f"{selector}: we have {ours} series, and the peer has {theirs}")
    return [1000 * GROUPS * len(rules_of(0)) * (b[0] - a[0]) / (b[1] - a[1])
            for a, b in zip(before, after)]


def measure_all(report: Report, programs: str, folder: str, quick: bool) -> None:
    if not go_peer("vmalert"):
        raise Failure("vmalert is missing: run scripts/build-go-peers victoria-metrics vmalert")
    series, interval = (3000, 3) if quick else (100_000, 30)
    rules = pathlib.Path(folder, "rules.yml")
    rules.write_text(json.dumps({"groups": [
        {"name": f"group{n}", "interval": f"{interval}s", "rules": rules_of(n)}
        for n in range(GROUPS)]}))
    load = CurrentRequests(programs, folder, record(folder, RECORDED_SCRAPES), series,
                           HISTORY_S + FUTURE_S)
    node = Ours(os.path.join(folder, "one"), programs)

    def ingest() -> float:
        rate = ingest_rate(node, load, interval)
        node.cluster.run("db", "drop", "other", "--cascade", "--yes")
        return rate

    with running(node):
        load.post(node.address, node.api + "write", headers=HEADERS)
        alone = ingest()
        with running(Victoria(os.path.join(folder, "peer"))) as peer:
            load.post(peer.address, peer.api + "write", headers=HEADERS)
            peer.settle()
            node.settle()
            node.cluster.run("rules", "load", "bench", str(rules))
            ours, theirs = compare_cpu(node, peer, rules, interval)
        beside = ingest() + ingest()
        check_rules(node)
        if time.time() > load.end_s:
            raise Failure("the rules have run past the last samples")
        missed = total(node.address, "tidemark_rule_runs_missed_total")
        node.cluster.run("sql", "--database=bench", "-e", "DROP RULES 'rules.yml'")
        alone += ingest()
    report.add("one run of 250 rules", "CPU ms", ours, theirs, "vmalert with VictoriaMetrics", 1.0,
               at_most=True)
    report.add("ingest beside the rules", "samples/s", beside / 2, alone / 2, "without rules", 0.9)
    report.add("skipped runs", "runs", missed)


if __name__ == "__main__":
    sys.exit(run("alerts", measure_all))
