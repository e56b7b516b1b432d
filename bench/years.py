# SPDX-License-Identifier: Apache-2.0
"""What a node's age costs: the same work after a month and after three years. This file has the
loads that grow in keys, columns and tables instead of days."""

import itertools
import json
import re
import sys

from fleet import MIB
from nodes import Failure
from peers import memory_of
from report import Report, chosen, run, value_of
from series import progress
from years_history import measure_keep
from years_node import Bench, Node, Refused, cpu_ms, cpu_ms_in_turns, expect, request, started
from years_parts import measure_parts, measure_space, measure_trickle
from years_series import measure_crowd, measure_names, measure_pods

QUICK_SCALE = 0.03
KEYS_MIB, KEYS_MIB_MIN = 512, 64
STATEMENT_ROWS = 250_000
UNUSED_COLUMNS, RECORDS = 4000, 5000
REQUEST_TABLES = 256


def load_keys(node: Node, count: int) -> None:
    """The keys have even numbers, in a scattered order."""
    progress(f"loading {count:,} keys")
    node.sql("CREATE TABLE keyed (k text NOT NULL, v bigint)")
    for first in range(0, count, STATEMENT_ROWS):
        node.sql(f"INSERT INTO keyed SELECT 'key-' || i * 2654435761 % {2**32} * 2, i FROM "
                 f"generate_series({first}::bigint, {min(count, first + STATEMENT_ROWS) - 1}) i")
    node.sql("ALTER TABLE keyed ADD PRIMARY KEY (k)")
    node.rest()


def measure_keys(b: Bench) -> None:
    few, many = b.scaled(1_000_000), b.scaled(40_000_000)
    mib = max(KEYS_MIB_MIN, b.scaled(KEYS_MIB))
    keys = (f"('key-{i * 2654435761 % 2**32 * 2 + 1}', 0)" for i in itertools.count())

    def insert(node: Node, rows: int = 1) -> None:
        node.sql(f"INSERT INTO keyed VALUES {', '.join(itertools.islice(keys, rows))}")

    def add(case: str, unit: str, pair: list[float], target: float | None = None) -> None:
        b.report.add(f"keys: {case}, {many:,} keys in {mib} MiB", unit, pair[1], pair[0],
                     f"{few:,} keys", target, at_most=True)

    with started(b, "few-keys") as small, started(b, "many-keys") as large:
        nodes, first = [small, large], []
        for node, count in zip(nodes, (few, many)):
            load_keys(node, count)
            node.cluster.run("settings", "set", "ts.scrub.rate", "0")
            node.memory_mib = mib
            node.restart()
            first.append(cpu_ms(node, insert))
        add("first INSERT after a start", "CPU ms", first)
        times = 20 if cpu_ms(large, insert) < 10 else 1  # a node that scans would take hours
        add("INSERT of one row", "CPU ms", cpu_ms_in_turns(nodes, insert, times), 3)
        add("INSERT of 20 rows", "CPU ms",
            cpu_ms_in_turns(nodes, lambda node: insert(node, 20), times), 3)
        expect("inserted duplicates", large.sql(
            "INSERT INTO keyed VALUES ('key-0', 0) ON CONFLICT DO NOTHING RETURNING k"), [])
        add("peak memory", "MiB", [memory_of(node.process.pid) / MIB for node in nodes])


def measure_columns(b: Bench) -> None:
    path = "/api/v1/json?db=bench&table=events&tags=k&time=time"
    times = itertools.count(b.now_s - 1_000_000)

    def write(node: Node) -> None:
        request(node.address, path, b"".join(b'{"time": %d, "k": "k1", "v": 1}\n' % time_s
                                             for time_s in itertools.islice(times, RECORDS)))
        node.sql("CHECKPOINT")

    with started(b, "narrow") as narrow, started(b, "wide") as wide:
        stray = {"time": next(times), "k": "k1", "v": 1,
                 "seen": {f"id{i}": 1 for i in range(UNUSED_COLUMNS)}}
        request(wide.address, path, json.dumps(stray).encode())
        expect("columns", len(wide.sql("SELECT * FROM events")[0]), UNUSED_COLUMNS + 3)
        ours, plain = cpu_ms_in_turns([wide, narrow], write, 1)
        name = f"columns: {RECORDS:,} rows and a checkpoint, {UNUSED_COLUMNS:,} unused columns"
        b.report.add(name, "CPU ms", ours, plain, "none", 2, at_most=True)
        b.report.add("columns: peak memory", "MiB", memory_of(wide.process.pid) / MIB,
                     memory_of(narrow.process.pid) / MIB, "none")


def create_tables(node: Node, b: Bench, count: int) -> int:
    """Returns the number of tables that the node took before it refused a request."""
    for first in range(0, count, REQUEST_TABLES):
        try:
            node.write(b"".join(b"t%d,host=a v=1 %d\n" % (i, b.now_s)
                                for i in range(first, min(count, first + REQUEST_TABLES))))
        except Refused as e:
            progress(f"refused after {first:,} tables: {e}")
            return first
    return count


def measure_tables(b: Bench) -> None:
    wanted = min(b.scaled(65_536), 65_536)
    progress(f"creating {wanted:,} tables")
    with started(b, "few-tables") as few, started(b, "many-tables") as many:
        create_tables(few, b, REQUEST_TABLES)
        count = create_tables(many, b, wanted)
        b.report.add("tables: created", "tables", count, target=wanted)
        against = f"{REQUEST_TABLES} tables"
        b.report.add(f"tables: start, {count:,} tables", "s", many.restart(), few.restart(),
                     against)
        ours, base = cpu_ms_in_turns([many, few], lambda node: node.write(b"t0,host=a v=2"), 20)
        b.report.add(f"tables: write of one line, {count:,} tables", "CPU ms", ours, base, against)


LOADS = {"pods": measure_pods, "crowd": measure_crowd, "names": measure_names,
         "parts": measure_parts, "space": measure_space, "trickle": measure_trickle,
         "keys": measure_keys, "columns": measure_columns, "tables": measure_tables,
         "history": measure_keep}


def measure_all(report: Report, programs: str, folder: str, quick: bool) -> None:
    scale = value_of("--scale") or str(QUICK_SCALE if quick else 1)
    if not re.fullmatch(r"\d*\.?\d+", scale) or float(scale) == 0:
        raise Failure("--scale takes a positive number")
    bench = Bench(report, programs, folder, quick, float(scale))
    for name in chosen(list(LOADS)):
        LOADS[name](bench)


if __name__ == "__main__":
    sys.exit(run("years", measure_all))
