# SPDX-License-Identifier: Apache-2.0
"""Nodes with SQL ports, for tests and benchmarks.

    with SqlCluster(programs, count=3) as cluster:
        cluster.psql("SELECT 1", node=cluster.followers()[0])
        psycopg.connect(cluster.dsn(0))

The nodes listen on free loopback ports and keep their data in a temporary directory.
"""

import base64
import contextlib
import http.client
import json
import os
import shutil
import ssl
import subprocess
import tempfile
from collections.abc import Sequence
from typing import Any
from urllib.parse import quote

from nodes import WAIT_SECONDS, Cluster, Failure


class SqlCluster(Cluster):
    """One standalone node, or a cluster of 'count'. The nodes are numbered from 0.

    'replicas' more nodes follow them, which start_all() makes read replicas."""

    def __init__(self, programs: str, count: int = 1, flags: Sequence[str] = (),
                 tls: bool = False, password: str | None = None, replicas: int = 0) -> None:
        folder = tempfile.mkdtemp(prefix="tidemark-sql-")
        super().__init__(programs, folder, count + replicas, flags, tls, password)
        self.replica_count = replicas

    @property
    def voter_count(self) -> int:
        return self.count - self.replica_count

    def peer_flags(self, i: int) -> list[str]:
        own = [self.peers[i]] if i >= self.voter_count else []
        return [f"--peers={','.join(self.peers[:self.voter_count] + own)}"]

    def start_all(self) -> None:
        for i in range(self.voter_count):
            self.start(i)
        self.wait("a healthy cluster", self.healthy)
        for i in range(self.voter_count, self.count):
            self.start(i)
            self.mark_replica(f"n{i + 1}")

    def mark_replica(self, name: str) -> None:
        self.wait(f"{name} to join", lambda: name in self.nodes())
        self.run("node", "promote", name, "--read-replica")
        self.wait(f"{name} to catch up", lambda: self.nodes().get(name, {}).get("healthy"))

    def __enter__(self) -> "SqlCluster":
        try:
            self.start_all()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.end()
        shutil.rmtree(self.folder)

    def followers(self) -> list[int]:
        leader = self.await_leader()
        return [i for i in range(self.voter_count) if i != leader]

    def dsn(self, node: int = 0, database: str = "defaultdb") -> str:
        tls = f"?sslmode=verify-full&sslrootcert={self.ca_file}" if self.ca_file else ""
        user = "root" if self.password is None else f"admin:{quote(self.password, safe='')}"
        return f"postgresql://{user}@{self.host}:{self.sql_ports[node]}/{database}{tls}"

    def psql(self, text: str, node: int = 0, database: str = "defaultdb") -> str:
        """Runs a psql script, and returns its rows as 'a|b' lines. An error raises Failure."""
        environment = {k: v for k, v in os.environ.items() if not k.startswith("PG")}
        done = subprocess.run(
            ["psql", "-XAtq", "-v", "ON_ERROR_STOP=1", "-v", "VERBOSITY=verbose",
             self.dsn(node, database)],
            input=text, capture_output=True, text=True, timeout=WAIT_SECONDS, env=environment)
        if done.returncode != 0:
            raise Failure(f"psql: {done.stderr.strip()}")
        return done.stdout.strip()

    def url(self, node: int = 0) -> str:
        return f"{'https' if self.ca_file else 'http'}://{self.https[node]}"

    def http_post(self, path: str, body: str | bytes, node: int = 0,
                  login: tuple[str, str] | None = None,
                  headers: dict[str, str] | None = None) -> http.client.HTTPConnection:
        """Sends a request, by default as the admin. The caller reads the response and closes."""
        headers = {"content-type": "application/json", **self.login_headers(), **(headers or {})}
        if login is not None:
            pair = base64.b64encode(":".join(login).encode()).decode()
            headers["authorization"] = f"Basic {pair}"
        connection = http.client.HTTPConnection(self.https[node], timeout=WAIT_SECONDS)
        if self.ca_file:
            connection = http.client.HTTPSConnection(
                self.https[node], timeout=WAIT_SECONDS,
                context=ssl.create_default_context(cafile=self.ca_file))
        connection.request("POST", path, body.encode() if isinstance(body, str) else body, headers)
        return connection

    def http_sql(self, text: str, node: int = 0, login: tuple[str, str] | None = None,
                 **options: object) -> tuple[int, Any]:
        """Returns the status and the body of POST /api/v1/sql."""
        body = json.dumps({"sql": text, **options})
        with contextlib.closing(self.http_post("/api/v1/sql", body, node, login)) as connection:
            response = connection.getresponse()
            return response.status, json.load(response)

    def write_lines(self, database: str, lines: str, node: int = 0) -> None:
        """Writes line protocol with times in seconds."""
        path = f"/write?precision=s&db={quote(database, safe='')}"
        with contextlib.closing(self.http_post(path, lines, node)) as connection:
            response = connection.getresponse()
            if response.status != 204:
                raise Failure(f"write: {response.read().decode()}")
