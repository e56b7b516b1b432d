# SPDX-License-Identifier: Apache-2.0
"""A real Prometheus, and a target for it."""

import contextlib
import http.server
import json
import math
import os
import pathlib
import shutil
import subprocess
import tempfile
import threading
import time
import urllib.parse
from collections.abc import Iterator
from typing import Any

from harness import await_server, free_ports, web


def go_peer(name: str) -> str | None:
    """The program that scripts/build-go-peers has built, if it has."""
    cache = os.environ.get("TIDEMARK_CACHE") or os.path.expanduser("~/.cache/tidemark")
    return shutil.which(os.path.join(cache, "peers", name))


def query(base: str, text: str, time_ms: int) -> dict[str, float]:
    """The result of an instant query by labels. 'base' is the URL before /api/v1/."""
    url = urllib.parse.urlsplit(base)
    response = web.get(url.netloc, f"{url.path}/api/v1/query",
                       query={"query": text, "time": time_ms / 1000}).check()
    return {json.dumps(row["metric"], sort_keys=True): float(row["value"][1])
            for row in response.json()["data"]["result"]}


class Prometheus:
    def __init__(self, program: str, *flags: str) -> None:
        self.address = f"127.0.0.1:{free_ports(1, self)[0]}"
        self.url = f"http://{self.address}"
        self.command = [program, f"--web.listen-address={self.address}", *flags]

    @contextlib.contextmanager
    def running(self, configuration: dict[str, Any]) -> Iterator["Prometheus"]:
        with tempfile.TemporaryDirectory(prefix="tidemark-prometheus-") as folder:
            pathlib.Path(folder, "config.yml").write_text(json.dumps(configuration))
            self.log = pathlib.Path(folder, "log")
            with self.log.open("wb") as log:
                self.process = subprocess.Popen(
                    [*self.command, "--config.file=config.yml", "--storage.tsdb.path=data"],
                    cwd=folder, stderr=log)
            try:
                self.await_readiness()
                yield self
            finally:
                self.process.kill()
                self.process.wait()

    def await_readiness(self) -> None:
        await_server("Prometheus", self.process, self.log,
                     lambda: web.get(self.address, "/-/ready").check())


class Page(http.server.BaseHTTPRequestHandler):
    """Its series come and go, and have all kinds of values."""

    def do_GET(self) -> None:
        now = time.time()
        lines = ["# HELP work_total Work.", "# TYPE work_total counter",
                 *(f'work_total{{pod="p{i}",note="é\\"\\n"}} {now * (i + 1)}' for i in range(20)),
                 f'visitor{{id="{int(now)}"}} {math.sin(now)}',
                 f"odd {['NaN', '+Inf', '-0', '5e-324'][int(now * 5) % 4]}"]
        self.send_response(200)
        self.send_header("Content-Type", "text/plain; version=0.0.4")
        self.end_headers()
        self.wfile.write("\n".join([*lines, ""]).encode())

    def log_message(self, *_: object) -> None:
        pass


@contextlib.contextmanager
def target() -> Iterator[str]:
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Page) as server:
        threading.Thread(target=server.serve_forever, args=[0.05]).start()
        try:
            yield f"127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()
