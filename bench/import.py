# SPDX-License-Identifier: Apache-2.0
"""Imports a clean CSV file of 5 million rows into a standalone node with tidemark import.

A row has an RFC 3339 time, a host as its tag, three decimals and an integer. The peer is
Python's csv module, which only splits the same file into fields.
"""

import csv
import datetime
import os
import random
import resource
import statistics
import sys
import time

from nodes import Failure
from report import Report, run
from trials import Figures, Trial, output_of, started

ROWS, ROWS_QUICK = 5_000_000, 100_000
HOSTS = 100
ROUNDS = 3
FILE = "rows.csv"


def write_file(path: str, rows: int) -> None:
    numbers = random.Random(1)
    values = [f"{numbers.uniform(0, 100):.2f},{numbers.uniform(0, 100):.2f},"
              f"{numbers.uniform(-20, 40):.1f},{numbers.randrange(100_000)}" for _ in range(65536)]
    start = datetime.datetime(2025, 1, 1)
    with open(path, "w", encoding="ascii") as file:
        file.write("time,host,cpu,memory,temperature,requests\n")
        for step in range(rows // HOSTS):
            stamp = (start + datetime.timedelta(seconds=10 * step)).isoformat()
            file.writelines(f"{stamp}Z,host-{host},{fields}\n"
                            for host, fields in enumerate(numbers.choices(values, k=HOSTS)))


def seconds_of_children() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def prepare(inputs: str, quick: bool) -> Trial:
    rows = ROWS_QUICK if quick else ROWS
    path = os.path.join(inputs, FILE)
    write_file(path, rows)

    def trial(programs: str, folder: str) -> Figures:
        with started(programs, folder, 1) as node:
            begin, used = time.monotonic(), seconds_of_children()
            output_of(node.command("import", "--create", "--table=bench.rows", "--tags=host", path))
            seconds, used = time.monotonic() - begin, seconds_of_children() - used
            # Not the node's counter of written rows: that counts a retried request twice.
            counted = output_of(node.command("scan", "bench.rows", "--aggregate=count(cpu)"))
            stored = int(counted.split()[-1])
        if stored != rows:
            raise Failure(f"the node stored {stored} of {rows} rows")
        return {(f"{rows:,} rows of CSV", "rows/s"): rows / seconds,
                ("processor time of the client", "ns/row"): used / rows * 1e9}

    return trial


def split_rate(path: str) -> float:
    begin = time.monotonic()
    with open(path, newline="", encoding="ascii") as file:
        rows = sum(1 for _ in csv.reader(file))
    return rows / (time.monotonic() - begin)


def measure(report: Report, programs: str, folder: str, quick: bool) -> None:
    trial = prepare(folder, quick)
    rounds = [(trial(programs, folder), split_rate(os.path.join(folder, FILE)))
              for _ in range(1 if quick else ROUNDS)]
    for case, unit in rounds[0][0]:
        ours = statistics.median(figures[case, unit] for figures, _ in rounds)
        if unit == "rows/s":
            report.add(case, unit, ours, statistics.median(rate for _, rate in rounds),
                       "Python csv, no storing")
        else:
            report.add(case, unit, ours)


if __name__ == "__main__":
    sys.exit(run("import", measure))
