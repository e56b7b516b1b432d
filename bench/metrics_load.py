# SPDX-License-Identifier: Apache-2.0
"""The loads of metrics.py: real scrapes of a node exporter and of Prometheus, copied to the pods of
an invented Kubernetes cluster, as remote write requests in a file."""

import concurrent.futures
import contextlib
import dataclasses
import decimal
import hashlib
import http.client
import itertools
import json
import math
import os
import pathlib
import re
import shutil
import struct
import subprocess
import threading
import time
from collections.abc import Iterator

import fleet
from load import field, varint
from nodes import Failure
from peers import Peer

INTERVAL_S = 30  # as in kube-prometheus
REQUEST_SAMPLES = 10_000  # as vmagent sends them
RECORDING_PAUSE_S = 0.05
NAMESPACES = 10
ARRIVING_PER_S = 100_000
SEQUEL_SAMPLES = 3_000_000
DAY_S = 86400
HEADERS = {"content-type": "application/x-protobuf", "content-encoding": "snappy",
           "x-prometheus-remote-write-version": "0.1.0"}

Recording = dict[str, dict[str, list[float]]]  # by job, and by the series as it was scraped


class Exporter(Peer):
    ready_path = "/metrics"

    def start(self, program: str, *flags: str) -> None:
        self.name = program
        if not shutil.which(program):
            raise Failure(f"{program} is not installed: run scripts/setup --bench")
        self.run([program, f"--web.listen-address={self.address}", *flags])

    def scrape(self, into: dict[str, list[float]]) -> None:
        for line in self.get("/metrics").decode().splitlines():
            if not line.startswith("#"):
                series, _, value = line.rpartition(" ")
                into.setdefault(series, []).append(float(value))


def record(folder: str, count: int) -> Recording:
    """Prometheus stands for an application. It scrapes itself and answers queries meanwhile."""
    kept = pathlib.Path(folder, f"scrapes-{count}.json")
    if kept.exists():
        return dict(json.loads(kept.read_text()))
    node, app = (Exporter(os.path.join(folder, name)) for name in ("node-exporter", "prometheus"))
    app.ready_path = "/-/ready"
    settings = pathlib.Path(folder, "prometheus.yml")
    settings.write_text(json.dumps({"scrape_configs": [{
        "job_name": "self", "scrape_interval": "200ms",
        "static_configs": [{"targets": [app.address]}]}]}))
    jobs: Recording = {"node-exporter": {}, "app": {}}
    try:
        node.start("prometheus-node-exporter", "--no-collector.systemd")
        app.start("prometheus", f"--config.file={settings}", f"--storage.tsdb.path={app.folder}")
        app.wait_until("a scrape", lambda: b'"value"' in app.get("/api/v1/query", query="up"))
        for _ in range(count):
            app.get("/api/v1/query", query="rate(prometheus_http_requests_total[5s])")
            app.get("/api/v1/labels")
            node.scrape(jobs["node-exporter"])
            app.scrape(jobs["app"])
            time.sleep(RECORDING_PAUSE_S)
    finally:
        node.end()
        app.end()
    for job, series in jobs.items():  # VictoriaMetrics would not store a NaN
        jobs[job] = {name: values for name, values in (series | {"up": [1.0] * count}).items()
                     if len(values) == count and all(map(math.isfinite, values))}
    kept.write_text(json.dumps(jobs))
    return jobs


def target_labels(number: int) -> dict[str, str]:
    """Each machine has a node exporter and two pods of applications."""
    machine, place = divmod(number, 3)
    suffix = hashlib.sha256(str(number).encode()).hexdigest()
    address = f"10.{machine // 250}.{machine % 250}.{place + 1}"
    if place == 0:
        return {"job": "node-exporter", "instance": f"{address}:9100", "namespace": "monitoring",
                "node": f"node-{machine}", "pod": f"node-exporter-{suffix[:8]}"}
    return {"job": "app", "instance": f"{address}:9090", "namespace": f"team-{number % NAMESPACES}",
            "node": f"node-{machine}", "pod": f"app-{number % 40}-{suffix[:9]}-{suffix[9:14]}"}


def encode_labels(labels: dict[str, str]) -> dict[str, bytes]:
    return {name: field(1, field(1, name) + field(2, value)) for name, value in labels.items()}


@dataclasses.dataclass
class Track:
    """A recorded series, in the encodings of metrics_requests_main.c."""

    job: str
    labels: dict[str, bytes]
    encoded: bytes


def make_track(job: str, series: str, values: list[float]) -> Track:
    name, _, rest = series.partition("{")
    labels = {k: v for k, v in re.findall(r'(\w+)="((?:[^"\\]|\\.)*)"', rest) if v}
    is_counter = name.endswith(("_total", "_sum", "_count", "_bucket")) and values == sorted(values)
    exponent = min(int(decimal.Decimal(repr(v)).normalize().as_tuple().exponent) for v in values)
    return Track(job, encode_labels(labels | {"__name__": name}),
                 varint(is_counter) + varint(max(0, -exponent))
                 + struct.pack(f"<{len(values)}d", *values))


def targets_of(tracks: list[Track], series_count: int) -> Iterator[list[bytes]]:
    """Whole targets, until they have so many series."""
    for labels in map(target_labels, itertools.count()):
        own, series = encode_labels(labels), []
        for number, track in enumerate(tracks):
            if track.job == labels["job"]:
                merged = track.labels | own
                encoded = b"".join([merged[name] for name in sorted(merged)])
                series.append(varint(number) + varint(len(encoded)) + encoded)
        yield series
        series_count -= len(series)
        if series_count <= 0:
            return


def recent_start_s(seconds: int) -> int:
    """The samples lie within a day, as VictoriaMetrics indexes each series again for each day."""
    end = int(time.time()) // 60 * 60 - 60
    return (end if end % DAY_S >= seconds else end - end % DAY_S - 60) - seconds


class Requests(fleet.Lines):
    """One load in a file. If the folder has that file already, it is used again."""

    header_size = 4

    def __init__(self, programs: str, folder: str, recording: Recording, series: int,
                 seconds: int) -> None:
        self.path = os.path.join(folder, f"requests-{series}-{seconds}")
        self.seconds = seconds
        facts = pathlib.Path(f"{self.path}.json")
        if not facts.exists():
            self.start_s = self.choose_start_s()
            facts.write_text(json.dumps([self.start_s, self.generate(programs, recording, series)]))
        self.start_s, self.series = json.loads(facts.read_text())
        self.end_s = self.start_s + seconds
        self.values = self.series * (seconds // INTERVAL_S)
        self.offsets = [0]
        with open(self.path, "rb") as file:
            while size := os.pread(file.fileno(), self.header_size, self.offsets[-1]):
                self.offsets.append(self.offsets[-1] + len(size) + int.from_bytes(size, "little"))

    def choose_start_s(self) -> int:
        return recent_start_s(self.seconds)

    def generate(self, programs: str, recording: Recording, series: int) -> int:
        """Returns the exact number of series."""
        generator = os.path.join(programs, "metrics_requests")
        if not os.path.exists(generator):
            raise Failure(f"{generator} is missing: this build is older than the benchmark")
        tracks = [make_track(job, *each) for job in recording for each in recording[job].items()]
        targets = list(targets_of(tracks, series))
        # A sender never has two samples of a series in flight.
        request_samples = min(REQUEST_SAMPLES, series // (2 * fleet.CONNECTIONS))
        head = (self.start_s * 1000, INTERVAL_S * 1000, self.seconds // INTERVAL_S,
                request_samples, len(recording["app"]["up"]), len(tracks))
        plan = [*map(varint, head), *(track.encoded for track in tracks), varint(len(targets)),
                *(varint(len(target)) + b"".join(target) for target in targets)]
        with open(self.path, "wb") as file:
            subprocess.run([generator], input=b"".join(plan), stdout=file, check=True)
        return sum(map(len, targets))


class Sequel(Requests):
    """Later scrapes of the series of a load."""

    def __init__(self, programs: str, recording: Recording, load: Requests) -> None:
        self.load = load
        os.makedirs(folder := f"{load.path}-sequel", exist_ok=True)
        seconds = min(load.seconds, math.ceil(SEQUEL_SAMPLES / load.series) * INTERVAL_S)
        super().__init__(programs, folder, recording, load.series, seconds)

    def choose_start_s(self) -> int:
        return int(self.load.end_s) + INTERVAL_S


@contextlib.contextmanager
def arriving(address: str, path: str, load: fleet.Lines) -> Iterator[None]:
    """Sends the load at a fixed rate meanwhile, and begins again at its end."""
    has_ended = threading.Event()
    interval_s = load.values / (len(load.offsets) - 1) / ARRIVING_PER_S

    def send() -> None:
        connection = http.client.HTTPConnection(address, timeout=fleet.LOAD_SECONDS)
        due = time.monotonic()
        with contextlib.closing(connection), open(load.path, "rb") as file:
            for begin, end in itertools.cycle(itertools.pairwise(load.offsets)):
                body = os.pread(file.fileno(), end - begin, begin)[load.header_size:]
                status, text = fleet.post(connection, path, body, HEADERS)
                if status != 204:
                    raise Failure(f"{address}{path}: {status} {text[:200]}")
                due += interval_s
                if has_ended.wait(due - time.monotonic()):
                    return

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        sender = pool.submit(send)
        try:
            yield
        finally:
            has_ended.set()
        sender.result()
