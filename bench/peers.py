# SPDX-License-Identifier: Apache-2.0
"""Time-series databases that take line protocol, started beside us on loopback,
in folders of their own, ended by pid."""

import functools
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import time
import urllib.error
import urllib.parse
import urllib.request

from nodes import Failure, free_ports, tail

STARTED_SECONDS = 60
SETTLED_SECONDS = 180

INFLUXDB_SETTINGS = """
reporting-disabled = true
bind-address = "127.0.0.1:{backup}"
[meta]
dir = "{folder}/meta"
[data]
dir = "{folder}/data"
wal-dir = "{folder}/wal"
cache-snapshot-write-cold-duration = "{cold}"
compact-full-write-cold-duration = "{cold}"
query-log-enabled = false
[coordinator]
write-timeout = "120s"
[http]
bind-address = "127.0.0.1:{http}"
log-enabled = false
max-body-size = 0
[monitor]
store-enabled = false
"""


def go_peer(name: str) -> str | None:
    """The program that scripts/build-go-peers has built from bench/go/NAME, if it has."""
    cache = os.environ.get("TIDEMARK_CACHE") or os.path.expanduser("~/.cache/tidemark")
    return shutil.which(os.path.join(cache, "peers", name))


@functools.cache
def newest_program(name: str) -> str | None:
    """The Go module's program if it was built, else the installed one. Says once which it is."""
    built, program = go_peer(name), go_peer(name) or shutil.which(name)
    if program:
        origin = (f"the version in bench/go/{name}/go.mod" if built else
                  "the installed version; scripts/setup --bench builds a current one with Go")
        print(f"bench: the peer {name} is {program}, {origin}", file=sys.stderr)
    return program


def size_of(folder):
    """Bytes of all files below."""
    total = 0
    for place, _, names in os.walk(folder):
        for name in names:
            try:
                total += os.stat(os.path.join(place, name)).st_size
            except FileNotFoundError:  # merged away meanwhile
                pass
    return total


def memory_of(pid):
    """The most memory that the process ever had resident, in bytes."""
    with open(f"/proc/{pid}/status") as file:
        for line in file:
            if line.startswith("VmHWM:"):
                return int(line.split()[1]) * 1024
    raise Failure(f"process {pid} has no VmHWM")


def forget_peak(pid):
    """What memory_of() gives begins again with what is resident now, which this returns."""
    with open(f"/proc/{pid}/clear_refs", "w") as file:
        file.write("5")
    return memory_of(pid)


def processor_seconds(pid):
    """What the process used so far, all threads; of a busy machine the steadier figure."""
    return time.clock_gettime(~pid << 3 | 2)  # the clock that clock_getcpuclockid() gives


class Peer:
    """start ──► ready for lines at (address, path) ──► settle ──► end"""

    def __init__(self, folder):
        self.folder = folder
        self.port = free_ports(1)[0]
        self.address = f"127.0.0.1:{self.port}"
        self.process = None

    def run(self, command):
        os.makedirs(self.folder, exist_ok=True)
        with open(os.path.join(self.folder, "log"), "ab") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log)
        end = time.monotonic() + STARTED_SECONDS
        while not self.is_ready():
            if self.process.poll() is not None or time.monotonic() > end:
                raise Failure(f"{self.name} did not start: {tail(os.path.join(self.folder, 'log'))}")
            time.sleep(0.05)

    def is_ready(self):
        try:
            self.get(self.ready_path)
            return True
        except OSError:
            return False

    def get(self, path, **parameters):
        query = f"?{urllib.parse.urlencode(parameters)}" if parameters else ""
        with urllib.request.urlopen(f"http://{self.address}{path}{query}", timeout=600) as answer:
            return answer.read()

    def wait_until(self, what, condition):
        end = time.monotonic() + SETTLED_SECONDS
        while not condition():
            if time.monotonic() > end:
                raise Failure(f"{self.name}: waited {SETTLED_SECONDS} s for {what}")
            time.sleep(0.5)

    def stop(self):
        self.process.send_signal(signal.SIGTERM)
        self.process.wait(120)
        self.process = None

    def end(self):
        if self.process is not None:
            self.process.kill()
            self.process.wait()
            self.process = None


class InfluxDB(Peer):
    """It syncs each write; a delay of that would only let writes wait for it."""

    name = "InfluxDB"
    program = "influxd"
    ready_path = "/ping"
    write_path = "/write?db=bench"

    def start(self, cold="10m"):
        os.makedirs(self.folder, exist_ok=True)
        settings = os.path.join(self.folder, "influxdb.conf")
        with open(settings, "w") as file:
            file.write(INFLUXDB_SETTINGS.format(folder=self.folder, http=self.port, cold=cold,
                                                backup=free_ports(1)[0]))
        self.run([shutil.which(self.program), "-config", settings])
        self.query("CREATE DATABASE bench")

    def query(self, text):
        """Series of the answer."""
        data = urllib.parse.urlencode({"db": "bench", "epoch": "ms", "q": text}).encode()
        with urllib.request.urlopen(f"http://{self.address}/query", data, timeout=600) as answer:
            result = json.loads(answer.read())["results"][0]
        if "error" in result:
            raise Failure(f"InfluxDB: {result['error']}")
        return result.get("series", [])

    def settle(self):
        """Bytes of the data once all is in its own files, merged. It does that when
        writes have been silent, which a start with other settings brings on at once."""
        self.stop()
        self.start(cold="1s")
        data = os.path.join(self.folder, "data")
        sizes = []

        def is_settled():
            sizes.append((size_of(os.path.join(self.folder, "wal")), size_of(data)))
            return len(sizes) > 10 and len(set(sizes[-10:])) == 1
        self.wait_until("its files to settle", is_settled)
        return sum(sizes[-1])


class VictoriaMetrics(Peer):
    name = "VictoriaMetrics"
    program = "victoria-metrics"
    ready_path = "/health"
    write_path = "/write"
    flags: tuple[str, ...] = ()

    def start(self):
        self.run([
            newest_program(self.program),
            f"-httpListenAddr={self.address}",
            f"-storageDataPath={self.folder}/data",
            "-retentionPeriod=100y",
            "-loggerLevel=ERROR",
            "-selfScrapeInterval=0",
            *self.flags,
        ])

    def settle(self):
        """One forced merge can leave several parts, so it is repeated while it saves space."""
        before = self.merge()
        while (size := self.merge()) < 0.999 * before:
            before = size
        return min(before, size)

    def merge(self) -> int:
        self.get("/internal/force_flush")
        self.get("/internal/force_merge")
        sizes = []

        def is_settled():
            merges = re.findall(r"^vm_active_merges{.*} (\d+)$", self.get("/metrics").decode(), re.M)
            sizes.append(None if any(int(n) for n in merges)
                         else size_of(os.path.join(self.folder, "data")))
            return len(sizes) > 10 and len(set(sizes[-10:])) == 1 and sizes[-1] is not None
        self.wait_until("its files to settle", is_settled)
        return sizes[-1]


def installed(peers=(InfluxDB, VictoriaMetrics)):
    """Those that are there, and what to say of the others."""
    there = [p for p in peers if go_peer(p.program) or shutil.which(p.program)]
    missing = [f"{p.name}: {p.program} is not installed, left out" for p in peers if p not in there]
    return there, missing
