# SPDX-License-Identifier: Apache-2.0
"""What the benchmarks against DuckDB share: its client, loading, timing and comparing answers."""

import contextlib
import json
import math
import os
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any

from load import settle
from nodes import Failure
from peers import go_peer
from sql_clients import SqlClient
from testbed.sql_nodes import SqlCluster

TIMES_MAX, SECONDS = 9, 0.5  # of the repetitions of one query on one side
TOLERANCE = 1e-9  # sums of doubles depend on their order

Rows = list[list[str | None]]


def progress(text: str) -> None:
    print(f"bench: {text}", file=sys.stderr, flush=True)


def cpu_milliseconds(pid: int) -> float:
    """Reads the clock that clock_getcpuclockid() gives for the process."""
    return 1000 * time.clock_gettime(~pid << 3 | 2)


def timed(pid: int, once: Callable[[], float]) -> dict[str, float]:
    """once() runs a query in the process 'pid' and returns its milliseconds."""
    before = cpu_milliseconds(pid)
    return {"ms": once(), "CPU ms": cpu_milliseconds(pid) - before}


def usual(pid: int, once: Callable[[], float]) -> dict[str, float]:
    """The medians of several timed() runs. A slow query runs only once."""
    runs: list[dict[str, float]] = []
    while len(runs) < TIMES_MAX and sum(run["ms"] for run in runs) < 1000 * SECONDS:
        runs.append(timed(pid, once))
    return {unit: statistics.median(run[unit] for run in runs) for unit in runs[0]}


class DuckDB:
    """The program of bench/go/duckdb."""

    def __init__(self, program: str, path: str) -> None:
        self.process = subprocess.Popen([program, path], stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, text=True)

    def ask(self, sql: str) -> Any:
        assert self.process.stdin is not None and self.process.stdout is not None
        print(json.dumps({"sql": sql}), file=self.process.stdin, flush=True)
        answer = json.loads(self.process.stdout.readline() or '{"error": "it has stopped"}')
        if "error" in answer:
            raise Failure(f"DuckDB: {sql[:200]}: {answer['error']}")
        return answer

    def measure(self, sql: str) -> dict[str, Any]:
        rows = self.ask(sql)["rows"]
        return {"rows": rows, **usual(self.process.pid, lambda: self.ask(sql)["milliseconds"])}

    def close(self) -> None:
        self.process.kill()
        self.process.communicate()


def running_duckdb(path: str) -> contextlib.closing[DuckDB]:
    program = go_peer("duckdb")
    if program is None:
        raise Failure("DuckDB is not built: install Go, and run scripts/setup --bench")
    return contextlib.closing(DuckDB(program, path))


def finish_load(node: SqlCluster) -> None:
    settle(node)
    for name in ("checkpoint_completion_target", "ts.wal.checkpoint_interval"):
        node.psql(f"RESET CLUSTER SETTING {name}")


@contextlib.contextmanager
def loading(programs: str, data: str) -> Iterator[SqlClient]:
    """Runs a new node. If the load succeeds, the node's data directory is saved as 'data'."""
    with SqlCluster(programs) as node:
        yield SqlClient("Tidemark", node.dsn())
        finish_load(node)
        node.stop(0, signal.SIGTERM)
        shutil.rmtree(f"{data}.new", ignore_errors=True)
        shutil.copytree(node.data(0), f"{data}.new")
    os.rename(f"{data}.new", data)
    os.sync()


def copy_table(duckdb: DuckDB, client: SqlClient, table: str) -> None:
    progress(f"loading {table}")
    with tempfile.TemporaryDirectory(prefix="tidemark-bench-") as folder:
        duckdb.ask(f"COPY {table} TO '{folder}/rows.csv' (HEADER false)")
        client.run(f"SET atomic_copy = off;\n\\copy {table} FROM '{folder}/rows.csv' CSV\n")


def answer_of(client: SqlClient, text: str, timeout_seconds: int | None = None) -> Rows:
    if timeout_seconds is not None:
        text = f"SET statement_timeout = '{timeout_seconds}s';\n{text}"
    return [list(line.split("\t")) for line in client.run(text).splitlines()]


def comparable(value: str | None) -> tuple[str, float]:
    try:
        return "", float(value or "")
    except ValueError:
        return (value or "NULL").removesuffix("+00").removesuffix(" 00:00:00"), 0


def compare(name: str, ours: Rows, theirs: Rows) -> None:
    if len(ours) != len(theirs) or not ours:
        raise Failure(f"{name}: {len(ours)} rows from Tidemark, {len(theirs)} from DuckDB")
    sides = (sorted([comparable(value) for value in row] for row in rows)
             for rows in (ours, theirs))
    for mine, other in zip(*sides):
        if not all(a[0] == b[0] and math.isclose(a[1], b[1], rel_tol=TOLERANCE)
                   for a, b in zip(mine, other, strict=True)):
            raise Failure(f"{name}: {mine} from Tidemark, {other} from DuckDB")
