# SPDX-License-Identifier: Apache-2.0
"""Ordinary tables against PostgreSQL: pgbench's built-in script, and lookups by key.

Tidemark has three nodes, and its clients use the leader. PostgreSQL has a synchronous standby. So
both acknowledge a commit once two disks have it. Both run in turns, and a figure is the median.
"""

import re
import statistics
import sys

from nodes import Failure
from testbed.postgres import Postgres
from report import Report, run
from sql_clients import SqlClient, run_program
from testbed.sql_nodes import SqlCluster

ROWS_PER_SCALE = 100000
CLIENTS = 8
JOIN_TABLES = """
CREATE TABLE devices (id int PRIMARY KEY, site text);
INSERT INTO devices SELECT i, 'site ' || i % 10 FROM generate_series(1, 100) i;
CREATE TABLE readings (ts timestamptz, device int, v float8, PRIMARY KEY (ts, device));
INSERT INTO readings SELECT to_timestamp(t), d, t % 97
  FROM generate_series(1, 100) d, generate_series(1, {times}) t;
CHECKPOINT;
"""
JOINS = (
    ("mean by site",
     "SELECT site, avg(v) FROM readings JOIN devices ON id = device GROUP BY site",
     "SELECT device, avg(v) FROM readings GROUP BY device"),
    ("mean of one site",
     "SELECT avg(v) FROM readings JOIN devices ON id = device WHERE site = 'site 3'",
     "SELECT avg(v) FROM readings WHERE device IN (3, 13, 23, 33, 43, 53, 63, 73, 83, 93)"),
)


def pgbench_rate(dsn: str, seconds: int, *options: str) -> float:
    text = run_program(["pgbench", "--no-vacuum", f"--time={seconds}", *options, dsn])
    rate = re.search(r"tps = ([0-9.]+)", text)
    if rate is None or re.search(r"failed transactions: [1-9]", text):
        raise Failure(f"pgbench printed no rate, or transactions failed: {text}")
    return float(rate[1])


def in_turns(dsns: list[str], rounds: int, seconds: int, *options: str) -> list[float]:
    rates = [[pgbench_rate(dsn, seconds, *options) for dsn in dsns] for _ in range(rounds)]
    return [statistics.median(side) for side in zip(*rates)]


def measure_joins(report: Report, client: SqlClient, quick: bool) -> None:
    client.run(JOIN_TABLES.format(times=1000 if quick else 20000))
    for case, joined, plain in JOINS:
        report.add(f"{case}, joined with 100 devices", "ms", client.milliseconds(joined, 21),
                   client.milliseconds(plain, 21), "without the join")


def measure(report: Report, programs: str, folder: str, quick: bool) -> None:
    scale, rounds, seconds = (1, 1, 1) if quick else (10, 3, 5)
    with (SqlCluster(programs, 3) as nodes, SqlCluster(programs, 1) as alone,
          Postgres({"shared_buffers": "1GB"}) as primary, primary.synchronous_standby()):
        dsns = [nodes.dsn(nodes.await_leader()), primary.dsn]
        for dsn in [alone.dsn(), *dsns]:
            print(f"bench: loading {scale * ROWS_PER_SCALE:,} accounts", file=sys.stderr)
            run_program(["pgbench", "--initialize", f"--scale={scale}", dsn])
            SqlClient("the server", dsn).run("CHECKPOINT")
        *rates, theirs = in_turns([alone.dsn(), *dsns], rounds, seconds, "--select-only")
        for where, ours in zip(("one node", "three nodes"), rates):
            report.add(f"lookup by key in {scale * ROWS_PER_SCALE:,} rows, {where}", "ms",
                       1000 / ours, 1000 / theirs, "PostgreSQL", 2, at_most=True)
        ours, theirs = in_turns(dsns, rounds, seconds, f"--client={CLIENTS}", "--jobs=2")
        report.add(f"pgbench, {CLIENTS} clients", "transactions/s", ours, theirs,
                   "PostgreSQL with a standby", 0.5)
        measure_joins(report, SqlClient("Tidemark", dsns[0]), quick)


if __name__ == "__main__":
    sys.exit(run("tables", measure))
