# SPDX-License-Identifier: Apache-2.0
"""Finds the queries whose CPU time grows faster than their input and their result.

Each query of growth_shapes.py runs on small tables, and on tables with ten times the rows.
The part "ranges" does the same for growth_ranges.py, with larger tables and a stricter limit.
"""

import statistics
import sys
from typing import Any

import psycopg

import growth_ranges
import growth_shapes
from nodes import Failure
from report import Report, chosen, run
from testbed.sql_nodes import SqlCluster
from versus_duckdb import cpu_milliseconds

SIZES, SIZES_QUICK = (1000, 10000), (400, 4000)
GROWTH_MAX = 30  # linear work grows 10 times, and quadratic work 100 times
NOISE_MS = 10  # a faster query is not judged
PERIODS, PERIODS_QUICK = (300, 3000), (30, 300)
RANGE_GROWTH_MAX = 15
RANGE_RUNS = 5

Connection = psycopg.Connection[Any]


def create_database(dsn: str, database: str) -> Connection:
    with psycopg.connect(dsn, autocommit=True) as first:
        first.execute(f"CREATE DATABASE {database}")
    return psycopg.connect(dsn, dbname=database, autocommit=True)


def load(dsn: str, kind: str, rows: int) -> Connection:
    """Returns a connection to a new database with the tables."""
    connection = create_database(dsn, f"{kind}_{rows}")
    for table in "ab":
        definition = growth_shapes.KINDS[kind].format(table=table, columns=growth_shapes.COLUMNS)
        for statement in definition.split(";"):
            connection.execute(statement)
        connection.execute(growth_shapes.ROWS.format(table=table, rows=rows))
    connection.execute("SET statement_timeout = '1s'")
    return connection


def cost(pid: int, connection: Connection, query: str) -> tuple[float, bool]:
    """Returns the node's CPU milliseconds, and whether the query finished."""
    before = cpu_milliseconds(pid)
    try:
        connection.execute(query)
    except (psycopg.errors.QueryCanceled, psycopg.errors.OutOfMemory):
        return cpu_milliseconds(pid) - before, False
    except psycopg.Error as error:
        raise Failure(f"{query}: {error}") from error
    return cpu_milliseconds(pid) - before, True


def measure_kind(report: Report, node: SqlCluster, kind: str, sizes: tuple[int, int]) -> None:
    pid = node.processes[0].pid
    queries = growth_shapes.queries()
    steep = 0
    with load(node.dsn(), kind, sizes[0]) as small, load(node.dsn(), kind, sizes[1]) as large:
        for name, query in queries.items():
            small_ms, _ = cost(pid, small, query)
            large_ms, finished = cost(pid, large, query)
            allowed_ms = max(NOISE_MS, GROWTH_MAX * small_ms)
            if finished and large_ms > allowed_ms:  # the clock also counts background work
                large_ms, finished = cost(pid, large, query)
            if not finished or large_ms > allowed_ms:
                steep += 1
                report.add(f"{kind}: {name}{'' if finished else ' (unfinished)'}", "CPU ms",
                           large_ms, small_ms, "a tenth of the rows")
    report.add(f"{kind}: grow over {GROWTH_MAX} times or do not finish, of {len(queries)}",
               "queries", steep, target=0, at_most=True)


def usual_cost(pid: int, connection: Connection, query: str) -> float:
    runs = [cost(pid, connection, query) for _ in range(RANGE_RUNS)]
    if not all(finished for _, finished in runs):
        raise Failure(f"{query} does not finish")
    return statistics.median(ms for ms, _ in runs)


def range_costs(node: SqlCluster, periods: int) -> dict[str, float]:
    pid = node.processes[0].pid
    queries = growth_ranges.QUERIES
    with create_database(node.dsn(), f"ranges_{periods}") as connection:
        for statement in growth_ranges.statements(periods):
            connection.execute(statement)
        connection.execute("SET statement_timeout = '1min'")
        costs = {name: usual_cost(pid, connection, query) for name, query in queries.items()}
        connection.execute(f"SET work_mem = '{growth_ranges.SPILLING_WORK_MEM}'")
        for name in growth_ranges.SPILLING:
            costs[f"{name}, on disk"] = usual_cost(pid, connection, queries[name])
    return costs


def measure_ranges(report: Report, node: SqlCluster, sizes: tuple[int, int]) -> None:
    small, large = (range_costs(node, periods) for periods in sizes)
    for name, large_ms in large.items():
        report.add(f"ranges: {name}", "CPU ms", large_ms, small[name], "a tenth of the rows",
                   RANGE_GROWTH_MAX, at_most=True)


def measure(report: Report, programs: str, _folder: str, quick: bool) -> None:
    with SqlCluster(programs) as node:
        for part in chosen([*growth_shapes.KINDS, "ranges"]):
            if part == "ranges":
                measure_ranges(report, node, PERIODS_QUICK if quick else PERIODS)
            else:
                measure_kind(report, node, part, SIZES_QUICK if quick else SIZES)


if __name__ == "__main__":
    sys.exit(run("growth", measure))
