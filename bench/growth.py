# SPDX-License-Identifier: Apache-2.0
"""Finds the queries whose CPU time grows faster than their input and their result.

Each query of growth_shapes.py runs on small tables, and on tables with ten times the rows.
"""

import sys
from typing import Any

import psycopg

import growth_shapes
from nodes import Failure
from report import Report, chosen, run
from sql_nodes import SqlCluster
from versus_duckdb import cpu_milliseconds

SIZES, SIZES_QUICK = (1000, 10000), (400, 4000)
GROWTH_MAX = 30  # linear work grows 10 times, and quadratic work 100 times
NOISE_MS = 10  # a faster query is not judged

Connection = psycopg.Connection[Any]


def load(dsn: str, kind: str, rows: int) -> Connection:
    """Returns a connection to a new database with the tables."""
    database = f"{kind}_{rows}"
    with psycopg.connect(dsn, autocommit=True) as first:
        first.execute(f"CREATE DATABASE {database}")
    connection = psycopg.connect(dsn, dbname=database, autocommit=True)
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


def measure(report: Report, programs: str, _folder: str, quick: bool) -> None:
    with SqlCluster(programs) as node:
        for kind in chosen(list(growth_shapes.KINDS)):
            measure_kind(report, node, kind, SIZES_QUICK if quick else SIZES)


if __name__ == "__main__":
    sys.exit(run("growth", measure))
