# SPDX-License-Identifier: Apache-2.0
"""The messages of remote write, remote read and OTLP, without a library."""

import dataclasses
import struct
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from harness import web

STALE = struct.unpack("<d", struct.pack("<Q", 0x7FF0000000000002))[0]
VERSION_2 = {"Content-Type": "application/x-protobuf;proto=io.prometheus.write.v2.Request"}


def varint(number: int) -> bytes:
    number &= 2**64 - 1
    out = bytearray()
    while number > 127:
        out.append(number & 127 | 128)
        number >>= 7
    return bytes(out + bytes([number]))


def zigzag(number: int) -> int:
    return number << 1 ^ number >> 63


def field(number: int, value: int | float | str | bytes) -> bytes:
    if isinstance(value, int):
        return varint(number << 3) + varint(value)
    if isinstance(value, float):
        return varint(number << 3 | 1) + struct.pack("<d", value)
    data = value.encode() if isinstance(value, str) else value
    return varint(number << 3 | 2) + varint(len(data)) + data


def fixed(number: int, value: int) -> bytes:
    return varint(number << 3 | 1) + struct.pack("<q", value)


def repeated(number: int, values: Iterable[int | float | str | bytes]) -> bytes:
    return b"".join(field(number, value) for value in values)


def take_varint(data: bytes, at: int) -> tuple[int, int]:
    number = shift = 0
    while data[at] > 127:
        number |= (data[at] & 127) << shift
        at, shift = at + 1, shift + 7
    return number | data[at] << shift, at + 1


def fields(data: bytes) -> Iterator[tuple[int, Any]]:
    """A varint is given as a number, and every other value as bytes."""
    at = 0
    while at < len(data):
        tag, at = take_varint(data, at)
        size, at = (8, at) if tag & 7 == 1 else take_varint(data, at)
        yield tag >> 3, size if tag & 7 == 0 else data[at:at + size]
        at += size if tag & 7 else 0


def snappy(data: bytes) -> bytes:
    """One literal."""
    return varint(len(data)) + (b"\xfc" + struct.pack("<I", len(data) - 1) + data if data else b"")


def unsnappy(block: bytes) -> bytes:
    out = bytearray()
    _, at = take_varint(block, 0)
    while at < len(block):
        kind, code = block[at] & 3, block[at] >> 2
        width = (max(0, code - 59), 1, 2, 4)[kind]
        number = int.from_bytes(block[at + 1:at + 1 + width], "little")
        at += 1 + width
        if kind == 0:
            size = 1 + (number if width else code)
            out += block[at:at + size]
            at += size
        else:
            distance = number | (code >> 3 << 8 if kind == 1 else 0)
            for _ in range(4 + (code & 7) if kind == 1 else 1 + code):
                out.append(out[-distance])
    return bytes(out)


def histogram(time_ms: int, counts: Sequence[int], total: float, schema: int = 0) -> bytes:
    """The buckets are those from index 0 on."""
    deltas = (zigzag(count - before) for before, count in zip([0, *counts], counts))
    return (field(1, sum(counts)) + field(3, total) + field(4, zigzag(schema)) +
            field(11, field(2, len(counts))) + field(12, b"".join(map(varint, deltas))) +
            field(15, time_ms))


@dataclasses.dataclass
class Series:
    labels: Mapping[str, str]
    samples: Sequence[tuple[int, float]] = ()
    histograms: Sequence[bytes] = ()
    description: tuple[int, str] | None = None  # the type and the help

    def encoded_samples(self) -> bytes:
        return repeated(2, (field(1, float(value)) + field(2, ms) for ms, value in self.samples))


def request_1(series: Iterable[Series]) -> bytes:
    parts = []
    for s in series:
        labels = repeated(1, (field(1, name) + field(2, text) for name, text in s.labels.items()))
        parts.append(field(1, labels + s.encoded_samples() + repeated(4, s.histograms)))
        if s.description:
            kind, text = s.description
            parts.append(field(3, field(1, kind) + field(2, s.labels["__name__"]) + field(4, text)))
    return b"".join(parts)


def request_2(series: Iterable[Series]) -> bytes:
    symbols = {"": 0}

    def reference(text: str) -> int:
        return symbols.setdefault(text, len(symbols))

    parts = []
    for s in series:
        labels = b"".join(varint(reference(text)) for pair in s.labels.items() for text in pair)
        kind, text = s.description or (0, "")
        parts.append(field(1, labels) + s.encoded_samples() + repeated(3, s.histograms) +
                     field(5, field(1, kind) + field(3, reference(text))))
    return repeated(4, symbols) + repeated(5, parts)


def any_value(value: Any) -> bytes:
    if isinstance(value, list):
        return field(5, repeated(1, map(any_value, value)))
    if isinstance(value, dict):
        return field(6, attributes(1, value))
    return field({str: 1, bool: 2, int: 3, float: 4, bytes: 7}[type(value)], value)


def attributes(number: int, pairs: Mapping[str, Any]) -> bytes:
    return repeated(number, (field(1, key) + field(2, any_value(v)) for key, v in pairs.items()))


def otlp_metric(name: str, unit: str, kind: int, points: Iterable[bytes],
                temporality: int = 2) -> bytes:
    """'kind' is the field of the data. A sum is monotonic."""
    flags = field(2, temporality) + field(3, 1) if kind in (7, 9, 10) else b""
    return field(1, name) + field(2, "Help.") + field(3, unit) + field(kind,
                                                                       repeated(1, points) + flags)


def otlp_request(resource: Mapping[str, Any], metrics: Iterable[bytes]) -> bytes:
    return field(1, field(1, attributes(1, resource)) + field(2, repeated(2, metrics)))


def otlp_of_every_kind(time_ms: int) -> bytes:
    at = fixed(3, time_ms * 10**6)
    labels = {"a.b": [1, "x", {"k": 0.5}], "on": True, "raw": b"hi"}
    return otlp_request({"service.name": "shop", "service.instance.id": "i", "host.name": "h"}, [
        otlp_metric("load", "1", 5, [at + field(4, 0.5) + attributes(7, labels)]),
        otlp_metric("sent", "By", 7, [at + fixed(6, 7) + field(5, b"")]),
        otlp_metric("wait", "s", 9, [at + fixed(4, 3) + field(5, 2.5) + fixed(6, 1) + fixed(6, 2) +
                                     field(7, 0.5)]),
        otlp_metric("size", "", 10, [at + fixed(4, 4) + field(5, 9.0) + field(6, zigzag(9)) +
                                     field(8, field(1, zigzag(-1)) + field(2, b"\1\0\3"))]),
        otlp_metric("gc", "", 11, [at + fixed(4, 2) + field(5, 3.0) +
                                   field(6, field(1, 0.5) + field(2, 1.0))])])


def post(address: str, path: str, body: bytes,
         headers: Mapping[str, str] | None = None) -> web.Response:
    return web.post(address, path, body,
                    {"Content-Type": "application/x-protobuf", **(headers or {})})


def write(address: str, database: str, series: Iterable[Series], version: int = 1,
          headers: Mapping[str, str] | None = None) -> web.Response:
    body = snappy(request_1(series) if version == 1 else request_2(series))
    return post(address, f"/prometheus/{database}/api/v1/write", body,
                {"Content-Encoding": "snappy", **(VERSION_2 if version == 2 else {}),
                 **(headers or {})})


def unzigzag(number: int) -> int:
    return number >> 1 ^ -(number & 1)


def buckets_of(spans: list[bytes], deltas: bytes) -> dict[int, int]:
    """Those that are not empty, by index."""
    buckets, index, at, count = {}, 0, 0, 0
    for span in map(dict, map(fields, spans)):
        index += unzigzag(span.get(1, 0))
        for _ in range(span.get(2, 0)):
            delta, at = take_varint(deltas, at)
            count += unzigzag(delta)
            buckets[index] = count
            index += 1
    return {index: count for index, count in buckets.items() if count}


def read_sample(number: int, message: bytes) -> tuple[int, Any]:
    """A float is given as its bytes, and so is a stale marker."""
    single = dict(fields(message))
    if number == 2 or single.get(3) == struct.pack("<d", STALE):
        time, value = single.get(2 if number == 2 else 15, 0), single.get(1 if number == 2 else 3)
        return time - (time >> 63 << 64), value or bytes(8)
    sides = [buckets_of([span for n, span in fields(message) if n == side],
                        single.get(side + 1, b"")) for side in (8, 11)]
    return single.get(15, 0), {"count": single.get(1, 0), "sum": single.get(3, bytes(8)),
                               "schema": unzigzag(single.get(4, 0)), "threshold": single.get(5),
                               "zeros": single.get(6, 0), "sides": sides}


def read_request(matchers: Iterable[tuple[str, str, str]], from_ms: int, to_ms: int) -> bytes:
    encoded = (field(1, ["=", "!=", "=~", "!~"].index(symbol)) + field(2, name) + field(3, value)
               for name, symbol, value in matchers)
    return field(1, field(1, from_ms) + field(2, to_ms) + repeated(3, encoded))


Stored = dict[tuple[tuple[str, str], ...], dict[int, Any]]  # by labels and time


def read(address: str, prefix: str, matchers: Iterable[tuple[str, str, str]] = (),
         period: tuple[int, int] = (0, 2**50), headers: Mapping[str, str] | None = None) -> Stored:
    """Remote read, also from Prometheus. 'prefix' is the path before /api/v1/."""
    request = read_request(list(matchers) or [("__name__", "=~", ".+")], *period)
    response = post(address, f"{prefix}/api/v1/read", snappy(request),
                    {"Content-Encoding": "snappy", **(headers or {})})
    if response.status != 200:
        raise OSError(f"status {response.status}: {response.body!r}")
    return read_response(response.body)


def read_response(body: bytes) -> Stored:
    ((_, result),) = fields(unsnappy(body))
    stored = {}
    for _, series in fields(result):
        parts = list(fields(series))
        labels = (dict(fields(label)) for number, label in parts if number == 1)
        samples = dict(read_sample(number, part) for number, part in parts if number in (2, 4))
        if samples:
            stored[tuple((label[1].decode(), label[2].decode()) for label in labels)] = samples
    return stored
