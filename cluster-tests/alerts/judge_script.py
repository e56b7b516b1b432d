# SPDX-License-Identifier: Apache-2.0
"""The scripts of the judge, and the sender of their samples.

A script has a rule file and its own series. It also knows which alerts should fire. The judge uses
that only to learn when a round is over."""

import json
import math
import random
import threading
import time
from collections.abc import Callable, Sequence
from typing import Any

from harness.messages import Series

INTERVAL = 1  # seconds, as are all times here
STEP = 0.5  # between the samples of a counter
WINDOW = 4  # of its rate
LEAD = 3  # a sender is this far ahead of the clock, so that a busy machine seldom makes it late
FLAPPING = ("h0", "h1", "h2", "h3")
CROWD = 1001

Span = tuple[float, float]
Key = tuple[str, str]  # the name of an alert, and its host or ""


class Script:
    def __init__(self, seed: int) -> None:
        self.seed = seed
        self.random = random.Random(seed)
        self.name = f"s{seed}"
        self.heat = {host: self.random.choice((10, 70, 90)) for host in FLAPPING} | {"h0": 90}
        if seed % 40 == 0:
            self.heat |= {f"c{i}": 90 for i in range(CROWD)}
        self.has_primary = False
        self.version = 0
        self.threshold = 50
        self.has_extra = self.random.random() < 0.5
        self.timers = self.random.choice(({}, {}, {"for": "3s"}, {"keep_firing_for": "3s"}))
        self.is_sending = True
        self.next_sample = math.floor(time.time()) - 2.0 * WINDOW

    def rule_file(self, **more: str) -> str:
        s, own = self.name, f'{{script="{self.name}"}}'
        records = [("version", f"vector({self.version})"),
                   ("heat", f"sum(heat{own})"),
                   ("chosen", f"primary{own} > 0"),
                   ("chosen", f"spare{own} unless primary{own} > 0"),
                   *[("extra", "vector(7)")] * self.has_extra,
                   ("count", f"count({s}:chosen or {s}:extra) or vector(0)"),
                   ("rate", f"sum(rate(work{own}[{WINDOW}s])) or vector(0)")]
        rules: list[dict[str, Any]] = [
            *({"record": f"{s}:{name}", "expr": text} for name, text in records),
            {"alert": f"{s}_hot", "expr": f"heat{own} > {self.threshold}", **self.timers,
             "labels": {"severity": "page"},
             "annotations": {"summary": "{{ $labels.host }} has {{ $value }}"}},
            {"alert": f"{s}_slow", "expr": f"{s}:rate < 0.5"},
            # Its samples of ALERTS show when the alerts of the group were evaluated.
            {"alert": f"{s}_beat", "expr": "vector(1)", "for": "1d"}]
        return json.dumps({"groups": [
            {"name": s, "interval": f"{INTERVAL}s", "limit": 5000, **more, "rules": rules}]})

    def flap(self) -> None:
        for host in self.random.sample(FLAPPING, self.random.choice((1, 1, 2, 4))):
            is_hot = self.heat[host] > self.threshold
            self.heat[host] = 10 if is_hot else self.random.choice((70, 90, 90))
        self.has_primary ^= self.random.random() < 0.7
        if self.random.random() < 0.25:
            self.is_sending = False
        else:
            self.resume()

    def edit(self) -> None:
        self.version += 1
        self.threshold = 130 - self.threshold
        self.has_extra ^= self.random.random() < 0.7

    def resume(self) -> None:
        """The gap fills a window. Otherwise the rate could cross its threshold twice."""
        if not self.is_sending:
            self.next_sample = max(self.next_sample + WINDOW + 1, math.ceil(time.time()) + 1)
            self.is_sending = True

    def firing(self) -> set[Key]:
        hot = {(f"{self.name}_hot", host) for host, n in self.heat.items() if n > self.threshold}
        return hot if self.is_sending else hot | {(f"{self.name}_slow", "")}

    def series(self, name: str, samples: Sequence[tuple[float, float]], **labels: str) -> Series:
        return Series({"__name__": name, **labels, "script": self.name},
                      [(round(at * 1000), value) for at, value in samples])

    def gauges(self, at: float) -> list[Series]:
        return [self.series("primary", [(at, self.has_primary)]), self.series("spare", [(at, 2)]),
                *(self.series("heat", [(at, n)], host=host) for host, n in self.heat.items())]

    def counter(self, until: float) -> list[Series]:
        """The samples that are new. The counter grows by 1 a second."""
        count = math.ceil((until - self.next_sample) / STEP) if self.is_sending else 0
        times = [self.next_sample + i * STEP for i in range(count)]
        self.next_sample += len(times) * STEP
        return [self.series("work", [(at, at) for at in times])] if times else []


class Sender:
    """Delivers samples to one side in order, and keeps them while that side is down."""

    def __init__(self, write: Callable[[list[Series]], object]) -> None:
        self.write = write
        self.waiting: list[Series] = []
        self.is_paused = False
        self.late: list[Span] = []  # the side may have lacked samples of these times
        self.has_ended = threading.Event()
        self.thread = threading.Thread(target=self.run)

    def __enter__(self) -> "Sender":
        self.thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.has_ended.set()
        self.thread.join()

    def run(self) -> None:
        while not self.has_ended.wait(0.1):
            batch = self.waiting[:]
            if self.is_paused or not batch:
                continue
            try:
                self.write(batch)
            except OSError:
                continue
            first, now = min(s.samples[0][0] for s in batch) / 1000, time.time()
            if first < now:
                self.late.append((first, now))
            del self.waiting[:len(batch)]
