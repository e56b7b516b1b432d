# SPDX-License-Identifier: Apache-2.0
"""Reads the scripts of Prometheus's promqltest: their series, samples and commands."""

import ast
import dataclasses
import math
import re
from collections.abc import Iterator

from harness.messages import STALE, field, repeated, zigzag

CUSTOM = -53
HINTS = ["unknown", "reset", "not_reset", "gauge"]
UNITS_MS = {"ms": 1, "s": 1000, "m": 60_000, "h": 3_600_000, "d": 86_400_000, "w": 604_800_000,
            "y": 31_536_000_000}
STRING = r'''"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|`[^`]*`'''
NUMBER = r"[-+]?(?:inf|nan|[\d.]+(?:e[-+]?\d+)?)"
VALUE = r"\{\{.*?\}\}|" + NUMBER
Labels = frozenset[tuple[str, str]]


@dataclasses.dataclass
class Histogram:
    """'totals' has count, sum and z_bucket. A bucket's key is its sign and its index."""
    schema: int
    threshold: float
    bounds: list[float]
    hint: int
    totals: dict[str, float]
    buckets: dict[tuple[int, int], float]

    def plus(self, other: "Histogram", sign: int) -> "Histogram":
        schema = min(self.schema, other.schema)
        buckets: dict[tuple[int, int], float] = {}
        for h, factor in (self, 1), (other, sign):
            for (side, index), count in h.buckets.items():
                key = side, -(-index >> h.schema - schema)
                buckets[key] = buckets.get(key, 0) + factor * count
        totals = {name: value + sign * other.totals[name] for name, value in self.totals.items()}
        return dataclasses.replace(self, schema=schema, totals=totals, buckets=buckets)

    def bound(self, index: int) -> float:
        if self.schema == CUSTOM:
            return [-math.inf, *self.bounds, math.inf][index + 1]
        return float(2 ** (index / 2 ** self.schema))

    def ranges(self) -> list[tuple[float, float, float]]:
        """The ends and the count of each bucket that the HTTP API shows, rising."""
        found = [(-self.threshold, self.threshold, max(0.0, self.totals["z_bucket"]))]
        for (side, index), count in self.buckets.items():
            lower, upper = self.bound(index - 1), self.bound(index)
            lower = lower if self.schema == CUSTOM else max(lower, self.threshold)
            found.append((lower, upper, count) if side > 0 else (-upper, -lower, count))
        return sorted(bucket for bucket in found if bucket[2] != 0)

    def encode(self, time_ms: int) -> bytes:
        """As in remote write."""
        out = (field(2, self.totals["count"]) + field(3, self.totals["sum"]) +
               field(4, zigzag(self.schema)) + field(5, self.threshold) +
               field(7, self.totals["z_bucket"]) + field(14, self.hint) + field(15, time_ms) +
               repeated(16, self.bounds))
        for side, number in (-1, 8), (1, 11):
            if indexes := [index for sign, index in self.buckets if sign == side]:
                span = range(min(indexes), max(indexes) + 1)
                out += field(number, field(1, zigzag(span[0])) + field(2, len(span)))
                out += repeated(number + 2, (self.buckets.get((side, i), 0.0) for i in span))
        return out


Sample = float | Histogram


def read_duration(text: str) -> int:
    if re.fullmatch(NUMBER, text):
        return round(float(text) * 1000)
    total = sum(int(count) * UNITS_MS[unit] for count, unit in re.findall(r"(\d+)([a-z]+)", text))
    return -total if text.startswith("-") else total


def read_string(text: str) -> str:
    return text[1:-1] if text[0] == "`" else str(ast.literal_eval(text))


def read_value(text: str) -> Sample:
    if not text.startswith("{{"):
        return float(text)
    given = dict(re.findall(r"(\w+):\s*(\[.*?\]|[^\s}]+)", text))

    def numbers(name: str) -> list[float]:
        return [float(item) for item in given.get(name, "").strip("[]").split()]

    buckets = {(side, int(given.get(f"{prefix}offset", 0)) + i): count
               for side, prefix in ((1, ""), (-1, "n_"))
               for i, count in enumerate(numbers(f"{prefix}buckets"))}
    return Histogram(int(given.get("schema", 0)), float(given.get("z_bucket_w", 0)),
                     numbers("custom_values"),
                     HINTS.index(given.get("counter_reset_hint", "unknown")),
                     {name: float(given.get(name, 0)) for name in ("count", "sum", "z_bucket")},
                     buckets)


def read_samples(text: str) -> Iterator[Sample | None]:
    """Expands the notation 1+2x3. None is a missing sample."""
    pattern = rf"(_|stale|{VALUE})(?:(?:([-+])({VALUE}))?x(\d+))?(?:\s+|$)"
    at = 0
    while at < len(text):
        if not (match := re.compile(pattern, re.I).match(text, at)):
            raise ValueError(f"cannot read the samples {text[at:]}")
        at = match.end()
        first, sign, step, count = match.groups()
        if first in ("_", "stale"):
            yield from [None if first == "_" else STALE] * int(count or 1)
            continue
        value, change = read_value(first), read_value(step) if step else None
        for _ in range(int(count or 0) + 1):
            yield value
            if isinstance(value, Histogram) and isinstance(change, Histogram):
                value = value.plus(change, int(sign + "1"))
            elif isinstance(value, float) and isinstance(change, float):
                value += change * int(sign + "1")


def read_series(line: str) -> tuple[Labels, list[Sample | None]]:
    match = re.fullmatch(rf"([^\s{{]*)(?:\s*\{{(?!\{{)((?:{STRING}|[^}}])*)\}})?\s*(.*)", line)
    if not match:
        raise ValueError(f"cannot read the series {line}")
    labels = {"__name__": match[1]}
    for name, value in re.findall(rf"({STRING}|[^\s,=]+)\s*(?:=\s*({STRING}))?", match[2] or ""):
        name = read_string(name) if re.fullmatch(STRING, name) else name
        labels |= {name: read_string(value)} if value else {"__name__": name}
    return frozenset(pair for pair in labels.items() if pair[1]), list(read_samples(match[3]))


def native_of_classic(series: dict[Labels, list[Sample | None]]
                      ) -> dict[Labels, list[Sample | None]]:
    """The histograms with custom buckets that load_with_nhcb adds."""
    parts: dict[Labels, dict[int, dict[str | float, float]]] = {}
    for labels, samples in series.items():
        own = dict(labels)
        name, _, suffix = own["__name__"].rpartition("_")
        if suffix == "bucket" and re.fullmatch(NUMBER, own.get("le", ""), re.I):
            part: str | float = float(own.pop("le"))
        elif suffix in ("sum", "count"):
            part = suffix
        else:
            continue
        steps = parts.setdefault(frozenset((own | {"__name__": name}).items()), {})
        for i, sample in enumerate(samples):
            if isinstance(sample, float) and part == part:
                steps.setdefault(i, {}).setdefault(part, sample)
    return {labels: [histogram_of(steps[i]) if i in steps else None for i in range(max(steps) + 1)]
            for labels, steps in parts.items() if steps}


def histogram_of(parts: dict[str | float, float]) -> Histogram:
    levels = dict(sorted((le, n) for le, n in parts.items() if isinstance(le, float)))
    total = levels.setdefault(math.inf, parts.get("count", max(levels.values(), default=0.0)))
    counts = [0.0, *levels.values()]
    return Histogram(CUSTOM, 0.0, list(levels)[:-1], 0,
                     {"count": total, "sum": parts.get("sum", 0.0), "z_bucket": 0.0},
                     {(1, i): counts[i + 1] - counts[i] for i in range(len(levels))})


def read_commands(text: str) -> Iterator[tuple[int, str, list[str]]]:
    """The line number of each command, its line, and the lines that belong to it."""
    command: tuple[int, str, list[str]] | None = None
    for number, line in enumerate([*map(str.strip, text.split("\n")), "clear"], 1):
        if re.match(r"(clear$|load\w* |eval\w* )", line):
            if command:
                yield command
            command = number, line, []
        elif command and line and not line.startswith("#"):
            command[2].append(line)
