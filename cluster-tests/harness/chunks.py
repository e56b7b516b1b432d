# SPDX-License-Identifier: Apache-2.0
"""Decodes Prometheus's chunks. Samples have the form that messages.read_sample() gives them."""

import struct
from typing import Any

from harness.messages import unzigzag

FLOAT_TIME_WIDTHS = 0, 14, 17, 20, 64
HISTOGRAM_WIDTHS = 0, 3, 6, 9, 12, 18, 25, 56, 64
CUSTOM_SCHEMA = -53


class Bits:
    def __init__(self, data: bytes) -> None:
        self.number, self.left = int.from_bytes(data, "big"), 8 * len(data)
        self.floats: dict[object, tuple[int, int, int]] = {}  # the last value and its window

    def take(self, width: int) -> int:
        self.left -= width
        return self.number >> self.left & (1 << width) - 1

    def varint(self) -> int:
        byte = self.take(8)
        return byte if byte < 128 else byte - 128 | self.varint() << 7

    def integer(self, widths: tuple[int, ...] = HISTOGRAM_WIDTHS, signed: bool = True) -> int:
        width = next(width for width in widths if width == 64 or not self.take(1))
        value = self.take(width)
        return value - (1 << width) if signed and 2 * value > 1 << width else value

    def raw(self, sequence: object) -> bytes:
        """The next float of a sequence."""
        value, leading, length = self.floats.get(sequence, (0, 0, 0))
        if sequence not in self.floats:
            value = self.take(64)
        elif self.take(1):
            if self.take(1):
                leading, length = self.take(5), self.take(6) or 64
            value ^= self.take(length) << 64 - leading - length
        self.floats[sequence] = value, leading, length
        return struct.pack("<Q", value)

    def value(self, sequence: object) -> Any:
        return struct.unpack("<d", self.raw(sequence))[0]

    def indexes(self) -> list[int]:
        found: list[int] = []
        for _ in range(self.integer(signed=False)):
            length = self.integer(signed=False)
            first = self.integer() + (found[-1] + 1 if found else 0)
            found += range(first, first + length)
        return found


def floats(data: bytes) -> dict[int, Any]:
    bits = Bits(data)
    count, ms, distance = bits.take(16), unzigzag(bits.varint()), 0
    samples = {ms: bits.raw(0)}
    for i in range(1, count):
        distance += bits.varint() if i == 1 else bits.integer(FLOAT_TIME_WIDTHS)
        ms += distance
        samples[ms] = bits.raw(0)
    assert bits.left < 8
    return samples


def histograms(data: bytes) -> dict[int, Any]:
    """Knows only the long forms of the threshold and of custom bounds."""
    bits = Bits(data)
    count, _, form = bits.take(16), bits.take(8), bits.take(8)
    assert form == 255
    threshold, schema = bits.raw("threshold"), bits.integer()
    layout = bits.indexes(), bits.indexes()
    if schema == CUSTOM_SCHEMA:
        bits.take(65 * bits.integer(signed=False))
    samples, ms, distance = {}, bits.integer(), 0
    for i in range(count):
        distance += bits.integer() if i else 0
        ms += distance
        totals = {"count": bits.value("count"), "zeros": bits.value("zero"), "sum": bits.raw("sum")}
        sides = [{index: value for index in indexes if (value := bits.value((side, index)))}
                 for side, indexes in enumerate(layout)]
        samples[ms] = totals | {"schema": schema, "sides": sides[::-1],
                                "threshold": threshold if any(threshold) else None}
    assert bits.left < 8
    return samples
