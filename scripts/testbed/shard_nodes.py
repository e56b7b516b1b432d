# SPDX-License-Identifier: Apache-2.0
"""Clusters as the shards of vmagent and Thanos Query, for tests and benchmarks.

Both programs get the configuration of docker/shards/, with addresses on loopback."""

import contextlib
import dataclasses
import http.client
import json
import pathlib
import subprocess
import tempfile
import time
from collections.abc import Iterator, Sequence

import yaml  # type: ignore[import]  # Debian has no stubs for it

from nodes import WAIT_SECONDS, Failure, free_ports, tail
from testbed.sql_nodes import SqlCluster

SHIPPED = pathlib.Path(__file__).resolve().parents[2] / "docker/shards"
DATABASE = "metrics"
API = f"/prometheus/{DATABASE}/api/v1/"
MODES = ("local", "distributed")


class Shard(SqlCluster):
    """Senders use 'http_address' and Thanos 'thanos_address': the first node, or a balancer."""

    def __init__(self, programs: str, name: str, count: int = 1) -> None:
        super().__init__(programs, count, [f"--thanos-database={DATABASE}",
                                           f"--thanos-labels=shard={name}"])
        self.thanos = [f"127.0.0.1:{port}" for port in free_ports(count, self)]
        self.variables = {i: {"TIDEMARK_LISTEN_THANOS": self.thanos[i]} for i in range(count)}
        self.http_address, self.thanos_address = self.https[0], self.thanos[0]


@dataclasses.dataclass
class Server:
    address: str
    pid: int

    def get(self, path: str) -> tuple[int, bytes]:
        connection = http.client.HTTPConnection(self.address, timeout=5 * WAIT_SECONDS)
        with contextlib.closing(connection):
            connection.request("GET", path)
            response = connection.getresponse()
            return response.status, response.read()


def free_address() -> str:
    return f"127.0.0.1:{free_ports(1)[0]}"


@contextlib.contextmanager
def serving(command: Sequence[str], address: str, ready_path: str) -> Iterator[Server]:
    """Runs a program in a temporary folder, and waits until 'ready_path' answers with 200."""
    with tempfile.TemporaryDirectory(prefix="tidemark-shards-") as folder:
        with open(f"{folder}/log", "wb") as log:
            process = subprocess.Popen(command, cwd=folder, stdout=log, stderr=log)
        try:
            server, end = Server(address, process.pid), time.monotonic() + WAIT_SECONDS
            while True:
                with contextlib.suppress(OSError):
                    if server.get(ready_path)[0] == 200:
                        break
                if process.poll() is not None or time.monotonic() > end:
                    raise Failure(f"{command[0]} did not start: {tail(log.name)}")
                time.sleep(0.05)
            yield server
        finally:
            process.kill()
            process.wait()


def shipped_command(service: str, *replaced: str) -> list[str]:
    """The arguments of a service of the compose file, without the flags named in 'replaced'."""
    command = yaml.safe_load((SHIPPED / "compose.yaml").read_text())["services"][service]["command"]
    return [word for word in command if word.partition("=")[0] not in replaced]


def vmagent(program: str, shards: Sequence[Shard]) -> contextlib.AbstractContextManager[Server]:
    address = free_address()
    flags = shipped_command("vmagent", "-remoteWrite.url", "-remoteWrite.tmpDataPath",
                            "-promscrape.config")
    urls = [f"-remoteWrite.url=http://{shard.http_address}{API}write" for shard in shards]
    return serving([program, *flags, *urls, f"-httpListenAddr={address}"], address, "/health")


def thanos(program: str, shards: Sequence[Shard], mode: str,
           *more: str) -> contextlib.AbstractContextManager[Server]:
    address = free_address()
    endpoint = yaml.safe_load((SHIPPED / "endpoints.yaml").read_text())["endpoints"][0]
    endpoints = [endpoint | {"address": shard.thanos_address} for shard in shards]
    flags = shipped_command("thanos", "--endpoint.sd-config-file", "--query.mode")
    return serving([program, *flags, f"--endpoint.sd-config={json.dumps({'endpoints': endpoints})}",
                    f"--query.mode={mode}", f"--http-address={address}",
                    "--grpc-address=127.0.0.1:0", *more], address, "/-/ready")


def knows_all(querier: Server, shards: Sequence[Shard]) -> bool:
    """Whether Thanos has had an answer from the Info service of each shard."""
    stores = json.loads(querier.get("/api/v1/stores")[1])["data"].get("store", [])
    return sum(store["lastError"] is None for store in stores) == len(shards)
