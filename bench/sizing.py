# SPDX-License-Identifier: Apache-2.0
"""The figures of the manual's advice on sizing: the memory that one node allocates for series,
their indexes, tables and columns, and the CPU time that more memory for new rows saves."""

import sys

from metrics import ask, ingest
from metrics_load import HEADERS, INTERVAL_S, Requests, record
from report import Report, run
from series import LINES, metric
from years_node import Bench, Node, expect, started

SERIES = 1_000_000
RACK_HOSTS = 1000
TABLES = 2000
COLUMNS = 50
SCRAPES = 20
ROW_LIMITS_MIB = (96, 384)


class Meter:
    """Reports how much the node's allocated memory has grown since the last report."""

    def __init__(self, b: Bench, node: Node) -> None:
        self.report, self.node = b.report, node
        self.size = self.size_at_rest()

    def size_at_rest(self) -> float:
        self.node.rest()
        return metric(self.node, "tidemark_memory_in_use_bytes")

    def add(self, case: str, thing: str, count: int) -> None:
        before, self.size = self.size, self.size_at_rest()
        self.report.add(case, f"bytes/{thing}", (self.size - before) / count)


def measure_lines(b: Bench, case: str, host_count: int) -> None:
    count = b.scaled(SERIES)
    with started(b, "lines") as node:
        meter = Meter(b, node)
        for first in range(0, count, LINES):
            node.write("".join(f"m,host=host-{i % host_count},rack=rack-{i // RACK_HOSTS},"
                               f"region=region-{i % 7} value=1\n"
                               for i in range(first, first + LINES)).encode())
        expect("the series", metric(node, "tidemark_series"), count)
        meter.add(case, "series", count)


def measure_tables(b: Bench) -> None:
    count = b.scaled(TABLES)
    fields = ",".join(f"field_{i}=1" for i in range(COLUMNS))
    with started(b, "tables") as node:
        meter = Meter(b, node)
        for i in range(count):
            node.write(f"table_{i},host=a value=1".encode())
        meter.add("table with one row", "table", count)
        for i in range(count):
            node.write(f"table_{i},host=a {fields}".encode())
        meter.add("further column", "column", count * COLUMNS)


def measure_labels(b: Bench, load: Requests) -> None:
    with started(b, "labels") as node:
        meter = Meter(b, node)
        load.post(node.address, node.api + "write", headers=HEADERS)
        meter.add("series of Prometheus", "series", load.series)
        ask(node, "labels")
        meter.add("label index", "series", load.series)


def measure_row_limits(b: Bench, load: Requests) -> None:
    times = []
    for limit_mib in ROW_LIMITS_MIB:
        with started(b, "limit") as node:
            node.sql(f"ALTER SYSTEM SET ts.mem_segment_size.max_limit = '{b.scaled(limit_mib)}MiB'")
            times.append(ingest(node, load)[1])
    low, high = ROW_LIMITS_MIB
    b.report.add(f"remote write with {high} MiB for a million series", "ns/sample", times[1],
                 times[0], f"{low} MiB")


def measure_all(report: Report, programs: str, folder: str, quick: bool) -> None:
    b = Bench(report, programs, folder, quick, 0.1 if quick else 1)
    measure_lines(b, "series with three shared tag values", RACK_HOSTS)
    measure_lines(b, "series with two shared tag values and a unique one", SERIES)
    measure_tables(b)
    load = Requests(programs, folder, record(folder, SCRAPES), b.scaled(SERIES),
                    SCRAPES * INTERVAL_S)
    measure_labels(b, load)
    measure_row_limits(b, load)


if __name__ == "__main__":
    sys.exit(run("sizing", measure_all))
