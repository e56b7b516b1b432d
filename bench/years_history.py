# SPDX-License-Identifier: Apache-2.0
"""The load of years.py for KEEP: a year's panels from history against VictoriaMetrics on the raw
samples, and what history costs in ingest rate and in space."""

import array
import contextlib
import functools
import itertools
import math
import os
import random
import statistics
import struct
from collections.abc import Iterator
from typing import Any

import fleet
from load import field, varint
from metrics import Theirs, running
from metrics_load import HEADERS, INTERVAL_S, encode_labels
from peers import installed
from series import progress
from years_node import DAY_S, MONTH_DAYS, Bench, Node, cpu_ms_in_turns, expect, request, started
from years_series import CHECKPOINT_DAYS, ask

KEEP = f"ALTER DATABASE bench KEEP ROWS FOR {MONTH_DAYS}d, 1h FOREVER"
YEAR_DAYS = 365
HOSTS = 24
DAY_SAMPLES = DAY_S // INTERVAL_S
STEP_S = 8 * 3600  # about 1,100 points, as on a wide panel
PANELS = ("sum(rate(bytes_total[8h]))", "avg(load)", "max(max_over_time(load[8h]))")
VALUE_OFFSET = 3  # in an encoded sample
INGEST_VALUES, INGEST_ROUNDS = 20_000_000, 5
SPACE_HOSTS = 10


def encode_series(name: str, host: int, samples: bytearray, values: list[float]) -> bytes:
    """Puts the values into a day's encoded samples, which all have one size."""
    packed = array.array("d", values).tobytes()
    for byte in range(8):
        samples[VALUE_OFFSET + byte::len(samples) // DAY_SAMPLES] = packed[byte::8]
    labels = encode_labels({"__name__": name, "instance": f"10.0.0.{host}:9100", "job": "node"})
    return bytes(field(1, b"".join(labels.values()) + samples))


def daily_requests(start_s: int, days: int, hosts: int) -> Iterator[bytes]:
    draw = random.Random(1)
    gains = [float(draw.randrange(100_000)) for _ in range(10 * DAY_SAMPLES)]
    loads = [draw.randrange(400) / 100 for _ in gains]
    totals = [0.0] * hosts
    for day_s in range(start_s, start_s + days * DAY_S, DAY_S):
        samples = bytearray().join(field(2, b"\x09" + bytes(8) + field(2, time_s * 1000))
                                   for time_s in range(day_s + 7, day_s + DAY_S, INTERVAL_S))
        parts = []
        for host in range(hosts):
            at = draw.randrange(len(gains) - DAY_SAMPLES)
            *counts, totals[host] = itertools.accumulate(gains[at:at + DAY_SAMPLES],
                                                         initial=totals[host])
            parts += [encode_series("bytes_total", host, samples, counts),
                      encode_series("load", host, samples, loads[at:at + DAY_SAMPLES])]
        body = b"".join(parts)
        yield varint(len(body)) + b"\xfc" + struct.pack("<I", len(body) - 1) + body


def panel(query: str, end_s: int, side: Any) -> list[float]:
    found = ask(side, "query_range", query=query, start=end_s - YEAR_DAYS * DAY_S + STEP_S,
                end=end_s, step=STEP_S)
    values = [float(value) for each in found["result"] for _, value in each["values"]]
    expect(f"{side.name}'s steps of {query}", len(values), YEAR_DAYS * DAY_S // STEP_S)
    return values


def load_year(node: Node, sides: list[Any], end_s: int, hosts: int) -> None:
    """Leaves the node with a year of history, followed by a month of rows."""
    days = YEAR_DAYS + MONTH_DAYS
    progress(f"loading {2 * hosts * days * DAY_SAMPLES:,} samples over {days} days")
    node.sql(KEEP)
    for day, body in enumerate(daily_requests(end_s - days * DAY_S, days, hosts), 1):
        for side in sides:
            request(side.address, side.api + "write", body, HEADERS)
        if day % CHECKPOINT_DAYS == 0:
            node.sql('REFRESH MATERIALIZED VIEW "samples@1h"')
            node.sql("CHECKPOINT")
    node.sql(f"SELECT drop_chunks('samples', to_timestamp({end_s - MONTH_DAYS * DAY_S}))")
    expect("rows", node.sql("SELECT count(*) FROM samples"),
           [(2 * hosts * MONTH_DAYS * DAY_SAMPLES,)])
    node.rest()
    for peer in sides[1:]:
        peer.settle()


def measure_panels(b: Bench) -> None:
    end_s = (b.now_s // DAY_S - 1) * DAY_S
    with contextlib.ExitStack() as stack:
        node = stack.enter_context(started(b, "history"))
        sides: list[Any] = [node]
        if missing := installed((Theirs,))[1]:
            progress(missing[0])
        else:
            sides.append(stack.enter_context(running(Theirs(os.path.join(b.folder, "peer")))))
        load_year(node, sides, end_s, b.scaled(HOSTS))
        for row_days, query in itertools.product((0, MONTH_DAYS), PANELS):
            work = functools.partial(panel, query, end_s - (MONTH_DAYS - row_days) * DAY_S)
            expect(f"other values of {query}", [pair for pair in zip(work(node), work(sides[-1]))
                                                if not math.isclose(*pair, rel_tol=0.01)], [])
            case = f"history: a year with {row_days} days of rows, {query}"
            ours, *theirs = cpu_ms_in_turns(sides, work, 1)
            if theirs:
                b.report.add(case, "CPU ms", ours, theirs[0], Theirs.name,
                             None if row_days else 0.1, at_most=True)
            else:
                b.report.add(case, "CPU ms", ours)


@contextlib.contextmanager
def loaded(b: Bench, lines: fleet.Lines, keeps: bool) -> Iterator[tuple[Node, float]]:
    """A new node with the lines, and the values a second at which it took them."""
    os.sync()
    with started(b, "fleet") as node:
        if keeps:
            node.sql(KEEP)
        yield node, lines.post(node.address, node.write_path)


def measure_ingest(b: Bench) -> None:
    lines = fleet.Lines(b.programs, b.folder, max(b.scaled(INGEST_VALUES), 100_000))
    rates: dict[bool, list[float]] = {True: [], False: []}
    for _, keeps in itertools.product(range(1 if b.quick else INGEST_ROUNDS), rates):
        with loaded(b, lines, keeps) as (_node, rate):
            rates[keeps].append(rate)
    os.remove(lines.path)
    b.report.add("history: ingest of the fleet with KEEP", "values/s",
                 statistics.median(rates[True]), statistics.median(rates[False]), "without", 0.85)


def measure_size(b: Bench) -> None:
    hosts = b.scaled(SPACE_HOSTS)
    lines = fleet.Lines(b.programs, b.folder,
                        hosts * fleet.FIGURES * MONTH_DAYS * DAY_S // fleet.STEP, hosts)
    sizes = []
    for keeps in False, True:
        with loaded(b, lines, keeps) as (node, _):
            if keeps:
                node.sql('REFRESH MATERIALIZED VIEW "cpu@1h"')
            node.rest()
            sizes.append(node.stored_size() / 1e3)
    os.remove(lines.path)
    b.report.add("history: space of a month of the fleet's hours", "kB", sizes[1] - sizes[0],
                 sizes[0], "rows", 0.1, at_most=True)


def measure_keep(b: Bench) -> None:
    measure_panels(b)
    measure_ingest(b)
    measure_size(b)
