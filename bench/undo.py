# SPDX-License-Identifier: Apache-2.0
"""RESTORE against the COPY of the same rows, and what kept checkpoints cost other work.

Each side of a comparison is a standalone node. One has ts.checkpoint.keep = 0. They run in turns.
"""

import os
import pathlib
import statistics
import sys
import time

from nodes import Failure
from report import Report, run
from sql_clients import run_program
from testbed.sql_nodes import SqlCluster
from tables import CLIENTS, pgbench_rate

FIELDS = 10
HOSTS = 100
COLUMNS = "ts timestamptz NOT NULL, " + ", ".join(f"v{i} float8" for i in range(FIELDS))
KINDS = {"replacing table": f"({COLUMNS}) TAGS (host text NOT NULL) PRIMARY TAGS (host)",
         "hypertable": f"({COLUMNS}, host text) WITH (tsdb.hypertable, tsdb.segmentby = 'host')"}
FILE_ROWS = 250_000  # one COPY is one transaction
DIGEST = "SELECT count(*), sum((v0 * 100)::int8), max(ts) FROM fleet"
SCRATCH = """CREATE TABLE scratch (id int PRIMARY KEY);
INSERT INTO scratch VALUES (1);
DROP TABLE scratch;
"""


def psql(node: SqlCluster, text: str) -> str:
    return run_program(["psql", "-XAtq", "-v", "ON_ERROR_STOP=1", node.dsn()], text)


def seconds_of(node: SqlCluster, text: str) -> float:
    begin = time.monotonic()
    psql(node, text)
    return time.monotonic() - begin


def write_files(node: SqlCluster, folder: str, row_count: int) -> list[str]:
    values = ", ".join(["floor(random() * 10000) / 100"] * FIELDS)
    paths = []
    for first in range(0, row_count, FILE_ROWS):
        paths.append(os.path.join(folder, f"rows-{first}"))
        psql(node, f"\\copy (SELECT to_timestamp(1700000000 + i / {HOSTS} * 10), {values},"
                   f" 'host-' || i % {HOSTS} FROM generate_series({first},"
                   f" {min(first + FILE_ROWS, row_count) - 1}) i) TO '{paths[-1]}'")
    return paths


def measure_restore(report: Report, node: SqlCluster, folder: str, row_count: int) -> None:
    load = "".join(f"\\copy fleet FROM '{path}'\n" for path in write_files(node, folder, row_count))
    for kind, definition in KINDS.items():
        psql(node, f"CREATE TABLE fleet {definition}")
        copying = seconds_of(node, load)
        digest = psql(node, f"{DIGEST}; DROP TABLE fleet; CHECKPOINT")
        restoring = seconds_of(node, "RESTORE TABLE fleet")
        if psql(node, f"{DIGEST}; DROP TABLE fleet; CHECKPOINT") != digest:
            raise Failure(f"the restored {kind} differs")
        report.add(f"restore {row_count * FIELDS:,} values, {kind}", "s", restoring, copying,
                   "COPY", 2, at_most=True)


def measure_costs(report: Report, dsns: list[str], folder: str, quick: bool) -> None:
    scale, rounds, seconds = (1, 1, 1) if quick else (10, 6, 3)
    script = pathlib.Path(folder, "scratch.sql")
    script.write_text(SCRATCH)
    for dsn in dsns:
        run_program(["pgbench", "--initialize", f"--scale={scale}", dsn])
        run_program(["psql", "-Xc", "CHECKPOINT", dsn])
    for case, options in ((f"pgbench, {CLIENTS} clients", [f"--client={CLIENTS}", "--jobs=2"]),
                          ("create, fill and drop a table", [f"--file={script}"])):
        rates: dict[str, list[float]] = {dsn: [] for dsn in dsns}
        for i in range(rounds):
            for dsn in dsns[::-1] if i % 2 else dsns:
                rates[dsn].append(pgbench_rate(dsn, seconds, *options))
        # A median would hide the first round, which has the forced checkpoints.
        ours, without = (statistics.mean(rates[dsn]) for dsn in dsns)
        report.add(case, "runs/s", ours, without, "none kept", 0.9)


def measure(report: Report, programs: str, folder: str, quick: bool) -> None:
    with SqlCluster(programs) as node:
        measure_restore(report, node, folder, 20_000 if quick else 5_000_000)
    with SqlCluster(programs) as ours, SqlCluster(programs) as without:
        psql(without, "SET CLUSTER SETTING ts.checkpoint.keep = 0")
        measure_costs(report, [ours.dsn(), without.dsn()], folder, quick)


if __name__ == "__main__":
    sys.exit(run("undo", measure))
