# SPDX-License-Identifier: Apache-2.0
"""The clients of the SQL benchmark: one for Tidemark and PostgreSQL, and one for ClickHouse.

A client reads an answer once to compare it. For timing, it discards the bytes without parsing.
"""

import contextlib
import os
import re
import socket
import struct
import subprocess
import time
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Iterator

import psycopg

from load import post_again
from nodes import Failure
from peers import Peer

LIMIT_SECONDS = 1800
READY = b"Z\0\0\0\5I"  # ReadyForQuery, outside a transaction

CLICKHOUSE_SETTINGS = """<yandex>
<logger><level>warning</level><console>1</console></logger>
<listen_host>127.0.0.1</listen_host>
<http_port>{port}</http_port>
<path>{folder}/data/</path>
<timezone>UTC</timezone>
<mark_cache_size>5368709120</mark_cache_size>
<profiles><default><max_threads>{threads}</max_threads></default></profiles>
<users><default><password/><networks><ip>127.0.0.1</ip></networks>
<profile>default</profile><quota>default</quota></default></users>
<quotas><default/></quotas>
</yandex>
"""


def run_program(command: list[str], text: str = "") -> str:
    environment = {k: v for k, v in os.environ.items() if not k.startswith("PG")}
    done = subprocess.run(command, input=text, capture_output=True, text=True,
                          timeout=LIMIT_SECONDS, env=environment)
    if done.returncode != 0:
        raise Failure(f"{command[0]}: {done.stderr.strip()}")
    return done.stdout


class SqlClient:
    """Speaks the PostgreSQL protocol, with simple queries and values as text."""

    def __init__(self, name: str, dsn: str) -> None:
        self.name = name
        self.dsn = dsn

    def run(self, script: str) -> str:
        """Runs a psql script, and returns its rows with tabs between the values."""
        return run_program(["psql", "-XAtq", "-F", "\t", "-v", "ON_ERROR_STOP=1", self.dsn], script)

    @contextlib.contextmanager
    def connect(self) -> Iterator[socket.socket]:
        with psycopg.connect(self.dsn, sslmode="disable") as connection:
            with socket.socket(fileno=os.dup(connection.fileno())) as line:
                line.setblocking(True)
                yield line

    def receive(self, line: socket.socket, query: str, space: bytearray) -> Iterator[int]:
        """Sends a query. Yields the size of each piece of the answer, and at last its row count."""
        body = query.encode() + b"\0"
        line.sendall(b"Q" + struct.pack(">I", len(body) + 4) + body)
        end = b""
        while not end.endswith(READY):
            size = line.recv_into(space)
            if size == 0:
                raise Failure(f"{self.name} closed the connection during: {query}")
            end = end[-256:] + space[max(0, size - 256):size]
            yield size
        tag = end[end.rfind(b"SELECT ") + 7:-len(READY) - 1]
        if not tag.isdigit():
            raise Failure(f"{self.name}: {query}: {end!r}")
        yield int(tag)

    def milliseconds(self, query: str, times: int) -> float:
        """The median."""
        space = bytearray(1 << 18)
        found = []
        with self.connect() as line:
            for _ in range(times):
                begin = time.perf_counter()
                for _ in self.receive(line, query, space):
                    pass
                found.append(1000 * (time.perf_counter() - begin))
        return sorted(found)[times // 2]

    def insert(self, script: str, connections: int, count: int) -> float:
        """Runs a pgbench script 'count' times on each connection. Returns runs a second."""
        text = run_program(["pgbench", "--no-vacuum", "--protocol=prepared", "--jobs=2",
                            f"--client={connections}", f"--transactions={count}", "--define=n=0",
                            f"--file={script}", self.dsn])
        rate = re.search(r"tps = ([0-9.]+)", text)
        if rate is None:
            raise Failure(f"pgbench printed no rate: {text}")
        return float(rate[1])


class ClickHouse(Peer):
    name = "ClickHouse"
    program = "/usr/sbin/clickhouse-server"

    def start(self) -> None:
        os.makedirs(self.folder)
        path = os.path.join(self.folder, "config.xml")
        with open(path, "w") as file:
            file.write(CLICKHOUSE_SETTINGS.format(port=self.port, folder=self.folder,
                                                  threads=len(os.sched_getaffinity(0))))
        self.run([self.program, f"--config-file={path}"])

    def is_ready(self) -> bool:
        try:
            self.get("/ping")
            return True
        except OSError:
            return False

    def ask(self, query: str, data: bytes = b"") -> str:
        """Returns the rows with tabs between the values."""
        url = f"http://{self.address}/?query={urllib.parse.quote(query)}"
        try:
            with urllib.request.urlopen(url, data, LIMIT_SECONDS) as answer:
                return str(answer.read().decode())
        except urllib.error.HTTPError as error:
            raise Failure(f"ClickHouse: {query}: {error.read().decode()}") from error

    def milliseconds(self, query: str, times: int) -> float:
        url = f"http://{self.address}/"
        return float(post_again(self.folder, url, query.encode(), ["--h1"], times, 1)["p50_ms"])
