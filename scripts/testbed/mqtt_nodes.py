# SPDX-License-Identifier: Apache-2.0
"""Mosquitto on loopback, a publisher, and 'tidemark mqtt', for tests and benchmarks."""

import contextlib
import getpass
import http.client
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import tempfile
from collections.abc import Sequence

from nodes import WAIT_SECONDS, Cluster, Failure, free_ports

MOSQUITTO = shutil.which("mosquitto", path=os.environ["PATH"] + ":/usr/sbin")
WINDOW = 1000  # messages that the publisher sends before it reads their acknowledgements
Message = tuple[str, str | bytes]


def packet(kind: int, body: bytes) -> bytes:
    head, size = bytearray([kind]), len(body)
    while size > 127:
        head.append(size & 127 | 128)
        size >>= 7
    return bytes(head) + bytes([size]) + body


def string(text: str) -> bytes:
    return len(text.encode()).to_bytes(2, "big") + text.encode()


class Broker:
    """Keeps its sessions across a restart. 'settings' follow those of its anonymous listener."""

    def __init__(self, cluster: Cluster, settings: str = "") -> None:
        self.cluster = cluster
        self.port = free_ports(1, self)[0]
        self.url = f"mqtt://127.0.0.1:{self.port}"
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="broker-", dir=cluster.folder))
        (self.folder / "conf").write_text(
            f"per_listener_settings true\nuser {getpass.getuser()}\nmax_queued_messages 0\n"
            f"persistence true\npersistence_location {self.folder}/\n"
            f"listener {self.port} 127.0.0.1\nallow_anonymous true\n{settings}\n")
        self.process: subprocess.Popen[bytes] | None = None

    def __enter__(self) -> "Broker":
        try:
            self.start()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.stop(signal.SIGKILL)

    def start(self) -> None:
        log = self.folder / "log"
        with log.open("wb") as file:
            self.process = process = subprocess.Popen(
                [str(MOSQUITTO), "-c", self.folder / "conf"], stdout=file, stderr=file)
        self.cluster.wait("the broker",
                          lambda: process.poll() is not None or " running" in log.read_text())
        if process.poll() is not None:
            raise Failure(f"mosquitto: {log.read_text()}")

    def stop(self, number: int = signal.SIGTERM) -> None:
        """Only SIGTERM saves the sessions."""
        if self.process is not None:
            self.process.send_signal(number)
            self.process.wait(WAIT_SECONDS)
            self.process = None

    def publish(self, messages: Sequence[Message], retain: bool = False) -> None:
        """With MQTT 3.1.1 and QoS 1. Returns when the broker has acknowledged all messages."""
        with (socket.create_connection(("127.0.0.1", self.port), WAIT_SECONDS) as connection,
              connection.makefile("rb") as answers):
            connection.sendall(packet(0x10, string("MQTT") + b"\4\2\0\0" + string("")))
            if answers.read(4) != b"\x20\2\0\0":
                raise Failure("the broker refuses the publisher")
            for first in range(0, len(messages), WINDOW):
                part = messages[first:first + WINDOW]
                connection.sendall(b"".join(
                    packet(0x32 | retain, string(topic) + n.to_bytes(2, "big")
                           + (payload.encode() if isinstance(payload, str) else payload))
                    for n, (topic, payload) in enumerate(part, 1)))
                if len(answers.read(4 * len(part))) != 4 * len(part):
                    raise Failure("the broker has closed the publisher's connection")


class Subscriber:
    """'tidemark mqtt' with metrics, in a folder of its own."""

    def __init__(self, cluster: Cluster, *flags: str) -> None:
        self.cluster = cluster
        self.port = free_ports(1, self)[0]
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="subscriber-", dir=cluster.folder))
        self.command = cluster.command("mqtt", f"--listen-metrics=127.0.0.1:{self.port}", *flags)
        self.command[0] = os.path.abspath(self.command[0])
        self.process: subprocess.Popen[bytes] | None = None

    def __enter__(self) -> "Subscriber":
        return self

    def __exit__(self, *_: object) -> None:
        self.stop(signal.SIGKILL)

    def start(self) -> None:
        with (self.folder / "log").open("wb") as log:
            self.process = subprocess.Popen(self.command, stdout=log, stderr=log, cwd=self.folder)

    def stop(self, number: int | None = signal.SIGTERM) -> int | None:
        """Returns the exit code. Without a signal, waits for the end."""
        if self.process is None:
            return None
        if number is not None:
            self.process.send_signal(number)
        code = self.process.wait(WAIT_SECONDS)
        self.process = None
        return code

    def log(self) -> str:
        return (self.folder / "log").read_text(errors="replace")

    def metrics(self) -> dict[str, int]:
        """Without the prefix and the suffix of their names. Empty while nobody listens."""
        if self.process is None or self.process.poll() is not None:
            raise Failure(f"the subscriber has ended:\n{self.log()}")
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=WAIT_SECONDS)
        with contextlib.closing(connection), contextlib.suppress(ConnectionError):
            connection.request("GET", "/metrics")
            lines = connection.getresponse().read().decode().splitlines()
            return {name.removeprefix("tidemark_mqtt_").removesuffix("_total"): int(value)
                    for name, value in (line.split() for line in lines if line[0] != "#")}
        return {}

    def await_metrics(self, seconds: float = WAIT_SECONDS, **wanted: int) -> None:
        try:
            self.cluster.wait(str(wanted), lambda: wanted.items() <= self.metrics().items(),
                              seconds)
        except Failure as e:
            raise Failure(f"{e}\n{self.metrics()}\n{self.log()}") from None

    def peak_memory(self) -> int:
        """In bytes."""
        assert self.process is not None
        status = pathlib.Path(f"/proc/{self.process.pid}/status").read_text()
        return int(status.split("VmHWM:")[1].split()[0]) * 1024
