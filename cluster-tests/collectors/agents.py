# SPDX-License-Identifier: Apache-2.0
"""Runs the programs of bench/go/collectors with the files of docker/collectors, on loopback."""

import contextlib
import json
import pathlib
import re
import socket
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from typing import Any

from harness import ROOT, WAIT_SECONDS, await_server, free_ports

sys.path.append(str(ROOT / "bench"))
from peers import go_peer  # noqa: E402

FILES = ROOT / "docker/collectors"
TELEGRAF, OTELCOL, GO_CLIENTS = (go_peer(f"collectors/{name}") or ""
                                 for name in ("telegraf", "otelcol", "go-clients"))
MISSING = "skipped: run scripts/build-go-peers collectors"
AGENT = """
[agent]
  flush_interval = "500ms"
  omit_hostname = true
  skip_processors_after_aggregators = true
[[inputs.socket_listener]]
  service_address = "tcp://127.0.0.1:{port}"
[[outputs.file]]
  files = ["{folder}/judge"]
  data_format = "json"
"""


def output(name: str, **variables: str) -> str:
    """A shipped output with all its variables set, so that one agent can have several."""
    return re.sub(r"\$\{TIDEMARK_(\w+):-[^}]*\}", lambda found: variables[found[1].lower()],
                  (FILES / f"{name}.conf").read_text())


@contextlib.contextmanager
def server(command: list[str], port: int, log: pathlib.Path, **environment: str) -> Iterator[None]:
    def listens() -> bool:
        with socket.create_connection(("127.0.0.1", port)):
            return True

    with log.open("w") as file, subprocess.Popen(command, stdout=file, stderr=file,
                                                 env=environment) as process:
        try:
            await_server(command[0], process, log, listens)
            yield
        finally:
            process.kill()


class Telegraf(contextlib.ExitStack):
    """Passes lines to 'outputs', and to a file that is the judge."""

    def start(self, outputs: str) -> "Telegraf":
        self.folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory()))
        port, = free_ports(1, self)
        config = self.folder / "telegraf.conf"
        config.write_text(AGENT.format(port=port, folder=self.folder) + outputs)
        self.enter_context(server([TELEGRAF, "--config", str(config)], port, self.folder / "log"))
        self.input = self.enter_context(socket.create_connection(("127.0.0.1", port), WAIT_SECONDS))
        return self

    def send(self, line: str) -> None:
        self.input.sendall(f"{line}\n".encode())

    def written(self) -> list[dict[str, Any]]:
        return [json.loads(line) for line in (self.folder / "judge").read_text().split("\n")[:-1]]

    def errors(self) -> list[str]:
        return [line for line in (self.folder / "log").read_text().splitlines() if " E! " in line]


@contextlib.contextmanager
def collector(exporter: str, **variables: str) -> Iterator[str]:
    """Yields the address of a Collector's receiver."""
    folder = tempfile.TemporaryDirectory()
    port, = free_ports(1, folder)
    command = [OTELCOL, f"--config=file:{FILES}/otelcol.yaml", f"--config=file:{folder.name}/more"]
    with folder:
        pathlib.Path(folder.name, "more").write_text(json.dumps({"service": {
            "telemetry": {"metrics": {"level": "none"}},
            "pipelines": {"metrics": {"exporters": [exporter]}}}}))
        with server(command, port, pathlib.Path(folder.name, "log"),
                    OTLP_LISTEN=f"127.0.0.1:{port}",
                    **{f"TIDEMARK_{name.upper()}": value for name, value in variables.items()}):
            yield f"127.0.0.1:{port}"
