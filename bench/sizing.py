# SPDX-License-Identifier: Apache-2.0
"""The figures of the manual's advice on sizing: the memory that one node allocates for series,
their indexes, tables and columns, and the CPU time that more memory for new rows saves."""

import sys
import time

from metrics import ask, ingest
from metrics_load import HEADERS, INTERVAL_S, Requests, record
from report import Report, run
from series import make_requests, metric
from years_node import Bench, Node, expect, request, started

SERIES = 1_000_000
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


def measure_lines(b: Bench) -> None:
    count = b.scaled(SERIES)
    with started(b, "lines") as node:
        meter = Meter(b, node)
        for body in make_requests(count, 2 * count, int(time.time()) - 60):
            request(node.address, node.write_path, body)
        meter.add("series with three tags", "series", count)
        expect("the rows of a host", node.sql("SELECT count(*) FROM m WHERE host = 'host-1'"),
               [(2,)])
        meter.add("index of a unique tag", "series", count)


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
    measure_lines(b)
    measure_tables(b)
    load = Requests(programs, folder, record(folder, SCRAPES), b.scaled(SERIES),
                    SCRAPES * INTERVAL_S)
    measure_labels(b, load)
    measure_row_limits(b, load)


if __name__ == "__main__":
    sys.exit(run("sizing", measure_all))
