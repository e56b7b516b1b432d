# SPDX-License-Identifier: Apache-2.0
"""A client of --listen-thanos, which calls a node as Thanos Query does. It needs python3-grpcio."""

import json
import pathlib
import tempfile
from collections.abc import Iterable, Sequence
from typing import Any

import grpc

from harness import WAIT_SECONDS, Cluster, chunks, free_ports
from harness.messages import Stored, field, fields, repeated

RETRIES = {"loadBalancingPolicy": "round_robin", "methodConfig": [{"name": [{}], "retryPolicy": {
    "maxAttempts": 5, "initialBackoff": "0.1s", "maxBackoff": "1s", "backoffMultiplier": 2,
    "retryableStatusCodes": ["UNAVAILABLE"]}}]}
ALWAYS = -2**63, 2**63 - 1

Matchers = Iterable[tuple[str, str, str]]


def listen(cluster: Cluster, database: str, labels: str) -> list[str]:
    """Gives the nodes the port from their next start on, and returns its addresses."""
    addresses = [f"127.0.0.1:{port}" for port in free_ports(cluster.count, cluster)]
    cluster.flags += [f"--thanos-database={database}", f"--thanos-labels={labels}"]
    for node, address in enumerate(addresses):
        cluster.variables.setdefault(node, {})["TIDEMARK_LISTEN_THANOS"] = address
    return addresses


def certify(cluster: Cluster, user: str, own_ca: bool = False) -> pathlib.Path:
    """Returns the folder of a new client certificate."""
    folder = tempfile.mkdtemp(dir=cluster.folder)
    signer = [] if own_ca else [f"--ca={cluster.certs}"]
    cluster.run("cert", "create", folder, f"--client={user}", *signer)
    return pathlib.Path(folder)


def selection(first: int, last: int, matchers: Matchers, period: tuple[int, int] = ALWAYS) -> bytes:
    """The times are the field 'first' and the next one, and the matchers are the field 'last'."""
    encoded = (field(1, ["=", "!=", "=~", "!~"].index(symbol)) + field(2, name) + field(3, value)
               for name, symbol, value in matchers)
    return field(first, period[0]) + field(first + 1, period[1]) + repeated(last, encoded)


def items(message: bytes, number: int) -> list[Any]:
    return [value for found, value in fields(message) if found == number]


def labels_of(series: bytes) -> tuple[tuple[str, str], ...]:
    labels = (dict(fields(label)) for label in items(series, 1))
    return tuple((label[1].decode(), label[2].decode()) for label in labels)


def decode_chunk(message: bytes) -> dict[int, Any]:
    """Takes the message of Thanos, or that of remote read."""
    chunk = dict(fields(message))
    raw = {1: chunk[3] - 1, 2: chunk[4]} if 4 in chunk else dict(fields(chunk[3]))
    samples = {0: chunks.floats, 2: chunks.histograms}[raw.get(1, 0)](raw[2])
    assert (chunk.get(1, 0), chunk.get(2, 0)) == (min(samples) % 2**64, max(samples) % 2**64)
    return samples


def decode_series(stream: Sequence[bytes]) -> Stored:
    order = [labels_of(series) for series in stream]
    assert order == sorted(order), order
    stored: Stored = {labels: {} for labels in order}
    for labels, series in zip(order, stream):
        for chunk in items(series, 2):
            stored[labels] |= decode_chunk(chunk)
    return stored


class Client:
    """With several addresses, it takes them in turn, and retries after UNAVAILABLE."""

    def __init__(self, addresses: Sequence[str], ca_file: str | None = None,
                 login: pathlib.Path | None = None, host: str = "127.0.0.1") -> None:
        options: list[tuple[str, object]] = [
            ("grpc.enable_http_proxy", 0), ("grpc.use_local_subchannel_pool", 1),
            ("grpc.http2.bdp_probe", 0),  # small windows, so that a slow reader holds the node back
            ("grpc.service_config", json.dumps(RETRIES if len(addresses) > 1 else {}))]
        target = "ipv4:" + ",".join(addresses)
        self.warnings: list[bytes] = []  # of the last call
        if ca_file is None:
            self.channel = grpc.insecure_channel(target, options)
            return
        files = [pathlib.Path(ca_file)]
        files += [login / "client.key", login / "client.crt"] if login else []
        credentials = grpc.ssl_channel_credentials(*(file.read_bytes() for file in files))
        options.append(("grpc.ssl_target_name_override", host))
        self.channel = grpc.secure_channel(target, credentials, options)

    def __enter__(self) -> "Client":
        return self

    def __exit__(self, *_: object) -> None:
        self.channel.close()

    def start(self, method: str, request: bytes = b"", **options: object) -> Any:
        call = self.channel.unary_stream(f"/thanos.{method}")
        return call(request, timeout=WAIT_SECONDS, **options)

    def call(self, method: str, request: bytes) -> list[bytes]:
        """Returns the series or texts of all responses."""
        merged = b"".join(self.start(method, request))
        results, warnings = (2, 1) if method.startswith("Query") else (1, 2)
        self.warnings = items(merged, warnings)
        return items(merged, results)

    def series(self, matchers: Matchers, period: tuple[int, int] = ALWAYS,
               more: bytes = b"") -> Stored:
        return decode_series(self.call("Store/Series", selection(1, 3, matchers, period) + more))

    def names(self, matchers: Matchers, period: tuple[int, int] = ALWAYS,
              more: bytes = b"") -> list[str]:
        request = selection(3, 6, matchers, period) + more
        return [name.decode() for name in self.call("Store/LabelNames", request)]

    def values(self, name: str, matchers: Matchers, more: bytes = b"") -> list[str]:
        request = field(1, name) + selection(4, 7, matchers) + more
        return [value.decode() for value in self.call("Store/LabelValues", request)]

    def query(self, text: str, *seconds: int, more: bytes = b"") -> list[bytes]:
        """Takes a time, or a start, an end and a step."""
        times = b"".join(field(2 + i, value) for i, value in enumerate(seconds))
        method = "Query/Query" if len(seconds) == 1 else "Query/QueryRange"
        return self.call(method, field(1, text) + times + more)
