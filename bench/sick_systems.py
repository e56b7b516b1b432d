# SPDX-License-Identifier: Apache-2.0
"""Tidemark and etcd with the same methods, for sick.py.

A writer stores the number of each request. An updater changes one row that all updaters share.
No client repeats a request.
"""

import base64
import contextlib
import http.client
import json
import shutil
import tempfile
import threading
import urllib.request
from collections.abc import Callable
from typing import Any

import grpc
import psycopg

from failover import EtcdServers, raw
from load import put_request, write_request
from nodes import WAIT_SECONDS, Failure
from open_load import Refused, Send
from testbed.sick_nodes import SickCluster
from testbed.slow_disk import SlowDisk
from testbed.slow_links import SlowLinks

SCHEMA = """
CREATE TABLE plain (v bigint PRIMARY KEY);
CREATE TABLE hot (id int PRIMARY KEY, v bigint);
INSERT INTO hot VALUES (1, 0);
"""


def grpc_sender(stack: contextlib.ExitStack, address: str, path: str,
                make: Callable[[int], bytes]) -> Send:
    options = [("grpc.enable_retries", 0), ("grpc.use_local_subchannel_pool", 1)]
    call = raw(stack.enter_context(grpc.insecure_channel(address, options)), path)

    def send(number: int, seconds: float) -> None:
        try:
            call(make(number), timeout=seconds)
        except grpc.RpcError as error:
            raise Refused(f"{error.code().name}: {error.details()}") from None
    return send


class Tidemark(SickCluster):
    name = "Tidemark"
    protocols = ("gRPC", "HTTP", "SQL statements", "SQL transactions")

    def start_all(self) -> None:
        super().start_all()
        self.run("db", "create", "bench")
        self.run("table", "create", "bench.one", "--column=v:double", "--tag=host:string:primary")
        self.psql(SCHEMA, database="bench")
        self.write_lines("bench", "lines v=0 0")

    def writer(self, stack: contextlib.ExitStack, node: int, protocol: str = "gRPC") -> Send:
        if protocol == "gRPC":
            return grpc_sender(stack, self.clients[node], "/tidemark.v1.Data/Write",
                               lambda n: write_request("one", "web-17", [n], {"v": [float(n)]}))
        if protocol == "HTTP":
            return lambda number, _: self.write_line(node, number)
        insert = "INSERT INTO plain VALUES ({})"
        steps = [insert] if protocol == "SQL statements" else ["BEGIN", insert, "COMMIT"]
        return self.sql_sender(stack, node, steps)

    def updater(self, stack: contextlib.ExitStack, node: int) -> Send:
        return self.sql_sender(stack, node, ["UPDATE hot SET v = v + 1 WHERE id = 1"])

    def write_line(self, node: int, number: int) -> None:
        try:
            self.write_lines("bench", f"lines v={number} {number}", node)
        except (Failure, OSError, http.client.HTTPException) as error:
            raise Refused(str(error)) from None

    def sql_sender(self, stack: contextlib.ExitStack, node: int, steps: list[str]) -> Send:
        own = threading.local()

        def send(number: int, _: float) -> None:
            try:
                if not hasattr(own, "connection") or own.connection.closed:
                    own.connection = psycopg.connect(self.dsn(node, "bench"), autocommit=True)
                    stack.callback(own.connection.close)
                for step in steps:
                    own.connection.execute(step.format(number).encode(), prepare=False)
            except psycopg.Error as error:
                if hasattr(own, "connection"):
                    own.connection.close()
                raise Refused(f"{error.sqlstate}: {error}") from None
        return send

    def term(self) -> int:
        return max(int(node["term"]) for node in self.nodes().values())

    def transfer(self, _leader: int, successor: int) -> bool:
        return bool(self.run("node", "transfer", f"n{successor + 1}", check=False).returncode == 0)

    def start_again(self, i: int) -> None:
        self.start(i)

    def wait_whole(self) -> None:
        self.wait("a healthy cluster", self.healthy)

    def stored(self) -> set[int]:
        query = ";".join(f"SELECT v::bigint FROM {table}" for table in ("one", "lines", "plain"))
        return set(map(int, self.psql(query, database="bench").split()))

    def update_count(self) -> int:
        return int(self.psql("SELECT v FROM hot", database="bench"))


class Etcd(EtcdServers):
    name = "etcd"
    protocols = ("gRPC",)

    def __init__(self, count: int, has_links: bool = False) -> None:
        super().__init__(tempfile.mkdtemp(prefix="tidemark-etcd-"), count)
        self.disks = [SlowDisk(f"{self.folder}/e{i + 1}.delay") for i in range(count)]
        self.links = SlowLinks(self.peers) if has_links else None
        self.advertised = self.links.addresses if self.links else self.peers

    def __enter__(self) -> "Etcd":
        try:
            self.start_all()
            self.wait_whole()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        with self.links or contextlib.nullcontext():
            self.end()
            shutil.rmtree(self.folder)

    def launcher(self, i: int) -> list[str]:
        return self.disks[i].launcher()

    def ask(self, node: int, path: str, **request: object) -> Any:
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://{self.clients[node]}/v3/{path}", json.dumps(request).encode(),
                         WAIT_SECONDS) as response:
            return json.load(response)

    def await_leader(self) -> int:
        return int(self.wait_leader())

    def writer(self, stack: contextlib.ExitStack, node: int, _protocol: str = "gRPC") -> Send:
        return grpc_sender(stack, self.clients[node], "/etcdserverpb.KV/Put",
                           lambda n: put_request(f"row-{n}", "x" * 100))

    def updater(self, stack: contextlib.ExitStack, node: int) -> Send:
        return grpc_sender(stack, self.clients[node], "/etcdserverpb.KV/Put",
                           lambda n: put_request("hot", str(n)))

    def term(self) -> int:
        return max(int(self.ask(i, "maintenance/status")["raftTerm"]) for i in range(self.count))

    def transfer(self, leader: int, successor: int) -> bool:
        target = self.ask(successor, "maintenance/status")["header"]["member_id"]
        try:
            self.ask(leader, "maintenance/transfer-leadership", targetID=target)
            return True
        except OSError:
            return False

    def keys(self, prefix: bytes) -> list[Any]:
        first, end = (base64.b64encode(key).decode() for key in (prefix, prefix + b"\xff"))
        found = self.ask(self.await_leader(), "kv/range", key=first, range_end=end, keys_only=True)
        return list(found.get("kvs", []))

    def stored(self) -> set[int]:
        return {int(base64.b64decode(each["key"]).removeprefix(b"row-"))
                for each in self.keys(b"row-")}

    def update_count(self) -> int:
        return sum(int(each["version"]) for each in self.keys(b"hot"))
