# SPDX-License-Identifier: Apache-2.0
"""A fleet of hosts loaded into Tidemark and into the time-series databases that are
installed, in turns: values a second, memory, bytes on disk, then questions. All get the same
bytes from the same client (tidemark bench --lines); two decimals, ten figures and ten tags a host."""

import http.client
import json
import os
import shutil
import socket
import ssl
import statistics
import subprocess
import sys
import threading
import time

from fleet_queries import Ours, Theirs, ask_all
from load import settle
from nodes import Cluster, Failure
from peers import InfluxDB, VictoriaMetrics, installed, memory_of, processor_seconds, size_of
from report import chosen, rounds_or, run

HOSTS, FIGURES, STEP = 1000, 10, 10
CONNECTIONS = 4
LINES = 5000  # of one request
ROWS = 10000  # of one gRPC request
MIB = 1 << 20
LOAD_SECONDS = 1800
PAUSE_SECONDS = 0.05
ROUNDS = 3
ALONE, THREE = "one node at level sync", "three nodes in byrl"  # the defaults
FLUSHING = "one node at level flush"
SYNC_SHARE = 0.8  # what is wanted of the rate at level flush
# What is wanted: values a second, and times the faster peer, which takes lines only.
TARGETS = {
    f"line protocol, {ALONE}": (None, 2.0),
    f"line protocol, {FLUSHING}": (None, 2.0),
    f"line protocol, {THREE}": (None, 1.0),
    f"gRPC, {ALONE}": (10e6, None),
    f"gRPC, {THREE}": (None, None),
}


def fleet_flags(values, hosts=HOSTS):
    return [f"--hosts={hosts}", f"--duration={values // FIGURES // hosts * STEP}s"]


def send_request(connection: http.client.HTTPConnection, path: str, body: bytes,
                 headers: dict[str, str]) -> None:
    """The kernel enforces the timeout. Python would poll the socket before every TLS record,
    which takes processor time from the server."""
    if connection.sock is None:
        connection.connect()
        connection.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, LOAD_SECONDS * 1000)
    connection.sock.settimeout(None)
    connection.request("POST", path, body, headers)
    connection.sock.settimeout(connection.timeout)


def post(connection, path, body, headers={}):
    """Again while the server says "not now", as clients of line protocol do."""
    end = time.monotonic() + LOAD_SECONDS
    while True:
        send_request(connection, path, body, headers)
        answer = connection.getresponse()
        text = answer.read()
        if answer.status != 503 or time.monotonic() > end:
            return answer.status, text
        time.sleep(PAUSE_SECONDS)


class Lines:
    """The fleet as line protocol in a file, and where each request begins."""

    header_size = 0  # in the file, before each request

    def __init__(self, programs, folder, values, hosts=HOSTS):
        self.path = os.path.join(folder, f"fleet-{values}.lines")
        self.values = values
        self.offsets = [0]
        command = [os.path.join(programs, "tidemark"), "bench", "--lines",
                   *fleet_flags(values, hosts)]
        with open(self.path, "wb") as file:
            subprocess.run(command, stdout=file, check=True, timeout=LOAD_SECONDS)
        at = 0
        with open(self.path, "rb") as file:
            for number, line in enumerate(file, 1):
                at += len(line)
                if number % LINES == 0:
                    self.offsets.append(at)
        if self.offsets[-1] != at:
            self.offsets.append(at)

    def post(self, address, path, ca_file=None, headers={}):
        """All of it over some connections. Returns values a second."""
        numbers = iter(range(len(self.offsets) - 1))
        failures = []
        tls = ssl.create_default_context(cafile=ca_file) if ca_file else None

        def send():
            connection = (http.client.HTTPSConnection(address, timeout=LOAD_SECONDS, context=tls) if tls
                          else http.client.HTTPConnection(address, timeout=LOAD_SECONDS))
            with open(self.path, "rb") as file:
                for i in numbers:
                    begin, end = self.offsets[i] + self.header_size, self.offsets[i + 1]
                    body = os.pread(file.fileno(), end - begin, begin)
                    try:
                        status, text = post(connection, path, body, headers)
                    except (OSError, http.client.HTTPException) as error:
                        status, text = "no answer:", repr(error)
                    if status != 204:
                        failures.append(f"{address}{path}: {status} {text[:200]}")
                    if failures:
                        return
            connection.close()

        begin = time.monotonic()
        threads = [threading.Thread(target=send) for _ in range(CONNECTIONS)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        if failures:
            raise Failure(failures[0])
        return self.values / (time.monotonic() - begin)


class Tidemark:
    """A node of ours, as one of peers.py; or three."""

    name = "Tidemark"
    write_path = "/write?db=bench"

    def __init__(self, folder, programs, count=1, flags=()):
        os.mkdir(folder)
        self.folder = folder
        self.cluster = Cluster(programs, folder, count, flags)
        self.address = None

    @property
    def process(self):
        return self.cluster.processes[0]

    def start(self):
        self.cluster.start_all()
        self.address = self.cluster.https[self.cluster.leader()]

    def settle(self):
        """Bytes of the data once all is in its own files, merged: the peers are given time for it too."""
        settle(self.cluster)
        return size_of(os.path.join(self.cluster.data(0), "tsdb"))

    def end(self):
        self.cluster.end()


def load(side, lines):
    """One start, one load: what came of it. The side goes on, settled."""
    side.start()
    rate = lines.post(side.address, side.write_path)
    memory, seconds = memory_of(side.process.pid), processor_seconds(side.process.pid)
    return {
        "rate": rate,
        "memory": memory,
        "processor": seconds / lines.values,
        "disk": side.settle() / lines.values,
    }


def grpc_rate(nodes, values):
    """The same over gRPC."""
    command = nodes.cluster.command("--format=json", "--timeout=60s", "bench", "--keep", "--queries=0",
                                    "--in-flight=4", f"--connections={CONNECTIONS}", f"--rows={ROWS}",
                                    *fleet_flags(values))
    done = subprocess.run(command, capture_output=True, text=True, timeout=LOAD_SECONDS)
    if done.returncode != 0:
        raise Failure(f"tidemark bench: {done.stderr.strip()}")
    return json.loads(done.stdout)["values_per_second"]


def rate_of(nodes, post):
    """Values a second into new nodes."""
    try:
        nodes.start()
        return post(nodes)
    finally:
        nodes.end()
        shutil.rmtree(nodes.folder, ignore_errors=True)


def ask(node, peer, folder, values, seed):
    """The questions, as ask_all() gives them; both hold the same lines."""
    ours = Ours(node.cluster.clients[0], folder)
    try:
        sides = {"": ours, ", in InfluxQL": Theirs(node.address, folder)}
        return ask_all(sides, Theirs(peer.address, folder), HOSTS, values // FIGURES // HOSTS * STEP, seed)
    finally:
        ours.close()


class Round:
    """All sides once, one after the other; who has loaded waits until the end."""

    def __init__(self, programs, folder, peers, lines, seed):
        flushing = rate_of(Tidemark(os.path.join(folder, "nodes"), programs, 1, ["--wal-level=flush"]),
                           lambda n: lines.post(n.address, n.write_path))
        sides = [Tidemark(os.path.join(folder, "ours"), programs)]
        sides += [p(os.path.join(folder, p.name)) for p in peers]
        self.answers = {}
        try:
            self.loads = {side.name: load(side, lines) for side in sides}
            for peer in sides:
                if peer.name == "InfluxDB":
                    self.answers = ask(sides[0], peer, folder, lines.values, seed)
        finally:
            for side in sides:
                side.end()
                shutil.rmtree(side.folder, ignore_errors=True)
        self.rates = {f"line protocol, {ALONE}": self.loads["Tidemark"]["rate"],
                      f"line protocol, {FLUSHING}": flushing}
        for case, count, post in (
                (f"line protocol, {THREE}", 3, lambda n: lines.post(n.address, n.write_path)),
                (f"gRPC, {ALONE}", 1, lambda n: grpc_rate(n, lines.values)),
                (f"gRPC, {THREE}", 3, lambda n: grpc_rate(n, lines.values))):
            self.rates[case] = rate_of(Tidemark(os.path.join(folder, "nodes"), programs, count), post)


def measure(report, programs, folder, peers, values, rounds):
    lines = Lines(programs, folder, values)
    done = [Round(programs, folder, peers, lines, seed) for seed in range(rounds)]
    os.unlink(lines.path)
    size = f"{values // 1_000_000} M values"
    report_rates(report, size, done, [p.name for p in peers])
    report_costs(report, size, done, [p.name for p in peers])
    for name in done[0].answers:
        times = [pair for r in done for pair in r.answers[name]]
        ours, theirs = (statistics.median(t) for t in zip(*times))
        report.add(f"{size}: {name}", "ms", ours, theirs, "InfluxDB", target=3.0,
                   ratio=theirs / ours)


def median(rounds, name, key):
    return statistics.median(r.loads[name][key] for r in rounds)


def report_rates(report, size, rounds, peers):
    rates = {p: median(rounds, p, "rate") for p in peers}
    for case, (enough, times) in TARGETS.items():
        ours = statistics.median(r.rates[case] for r in rounds)
        if enough or not peers:
            report.add(f"{size}: {case}", "values/s", ours, target=enough)
        for peer, theirs in rates.items():
            report.add(f"{size}: {case}", "values/s", ours, theirs, peer,
                       target=times if theirs == max(rates.values()) else None)
    synced, flushed = (statistics.median(r.rates[f"line protocol, {case}"] for r in rounds)
                       for case in (ALONE, FLUSHING))
    report.add(f"{size}: lines at level sync", "values/s", synced, flushed, "level flush", SYNC_SHARE)


def report_costs(report, size, rounds, peers):
    for key, unit, scale, name in (("processor", "ns/value", 1e-9, "processor time"),
                                   ("disk", "bytes/value", 1, "on disk"),
                                   ("memory", "MiB", MIB, "memory")):
        ours = median(rounds, "Tidemark", key) / scale
        least = min((median(rounds, p, key) / scale for p in peers), default=None)
        if least is None:
            report.add(f"{size}: {name}", unit, ours)
        for peer in peers:
            theirs = median(rounds, peer, key) / scale
            target = {"processor": None, "disk": 0.75, "memory": round((theirs + 64) / theirs, 2)}[key]
            report.add(f"{size}: {name}", unit, ours, theirs, peer,
                       target if theirs == least else None, at_most=True)


def measure_all(report, programs, folder, quick):
    named = {"influxdb": InfluxDB, "victoria-metrics": VictoriaMetrics}
    peers, missing = installed([named[name] for name in chosen(list(named))])
    for line in missing:
        print(f"bench: {line}", file=sys.stderr)
    measure(report, programs, folder, peers, 5_000_000, rounds_or(1 if quick else ROUNDS))
    if not quick:
        measure(report, programs, folder, peers, 50_000_000, rounds_or(ROUNDS))


if __name__ == "__main__":
    sys.exit(run("fleet", measure_all))
