# SPDX-License-Identifier: Apache-2.0
"""SQL on the fleet, beside PostgreSQL, ClickHouse and Tidemark's own gRPC scans.

All sides load the same files, whose rows are in the order of time. Tidemark runs as one node at
level sync. PostgreSQL syncs its commits too, and has an index on host and time.

--table hypertable leaves out the peers, and compares a hypertable with a replacing table. All tags
of a hypertable are primary, so those of the replacing table are too.
"""

import argparse
import contextlib
import functools
import os
import signal
import statistics
import sys
import time
from collections.abc import Callable

from fleet import FIGURES as FIGURE_COUNT
from fleet import HOSTS, MIB, STEP, fleet_flags
from fleet_queries import FIGURES, SECOND, START, Ours
from load import settle
from nodes import Failure
from peers import forget_peak, memory_of
from testbed.postgres import Postgres
from report import Report, run
from sql_clients import ClickHouse, SqlClient, run_program
from testbed.sql_nodes import SqlCluster
from sql_queries import (TAGS, Query, Row, compare, computed_queries, fleet_queries, parse_rows,
                         scan_rows, time_text, usual_milliseconds)
from trials import Figures, Trial

PARTS = ("fleet", "computed", "copy", "insert", "reader")
COPY_ROWS = 100_000  # of one file and one COPY
VALUES, VALUES_QUICK = 50_000_000, 2_000_000
INSERT_CONNECTIONS = 64
INSERTS, INSERTS_QUICK = 2000, 200  # of each connection
INSERT_CASE = f"prepared INSERT of one row, {INSERT_CONNECTIONS} connections"
READER_PAUSE_SECONDS, READER_RATE = 2, 100 * MIB
POSTGRES_SETTINGS = {"shared_buffers": "2GB", "work_mem": "256MB", "max_wal_size": "8GB",
                     "random_page_cost": "1.1"}
KIND_ROUNDS, KIND_MARGIN = 3, 0.1


def declarations(names: list[str], kind: str) -> str:
    return ", ".join(f"{name} {kind}" for name in names)


def create_table(client: SqlClient, table: str, kind: str | None) -> None:
    values, tags = declarations(FIGURES, "float8"), declarations(TAGS[1:], "text")
    if kind is not None:
        client.run(f"CREATE TABLE {table} (ts timestamptz NOT NULL, {values}, hostname text, "
                   f"{tags}) WITH (kind = {kind}, time = ts, "
                   f"primary_tags = '{', '.join(TAGS)}')")
    elif client.name == "PostgreSQL":
        client.run(f"CREATE TABLE {table} (ts timestamptz NOT NULL, {values}, "
                   f"hostname text NOT NULL, {tags}); CREATE INDEX ON {table} (hostname, ts DESC)")
    else:  # with nanoseconds, like the table that the fleet benchmark's lines create
        client.run(f"CREATE TABLE {table} (ts timestamptz(9) NOT NULL, {values}) "
                   f"TAGS (hostname text NOT NULL, {tags}) PRIMARY TAGS (hostname)")


def write_files(programs: str, folder: str, values: int) -> list[str]:
    """Lets "tidemark bench" load another node, and exports the rows in COPY's text format."""
    seconds = COPY_ROWS // HOSTS * STEP
    starts = range(START, START + values // FIGURE_COUNT // HOSTS * STEP, seconds)
    paths = [os.path.join(folder, f"rows-{start}.tsv") for start in starts]
    with SqlCluster(programs) as node:
        run_program(node.command("--timeout=60s", "bench", "--keep", "--queries=0", "--rows=10000",
                                 "--in-flight=4", *fleet_flags(values)))
        SqlClient("Tidemark", node.dsn(0, "bench")).run("".join(
            f"\\copy (SELECT ts::timestamp, {', '.join(FIGURES + TAGS)} FROM cpu "
            f"WHERE ts >= '{time_text(start * SECOND)}' "
            f"AND ts < '{time_text((start + seconds) * SECOND)}' ORDER BY ts) TO '{path}'\n"
            for start, path in zip(starts, paths)))
    return paths


def check_count(client: SqlClient, table: str, wanted: int) -> None:
    count = int(client.run(f"SELECT count(*) FROM {table}"))
    if count != wanted:
        raise Failure(f"{client.name} has {count} rows in {table}, not {wanted}")


class Loads:
    """The writes of the benchmark, which need no peer."""

    def __init__(self, folder: str, values: int, node: SqlCluster,
                 kind: str | None = None) -> None:
        self.folder = folder
        self.kind = kind
        self.rows = values // FIGURE_COUNT // HOSTS * HOSTS
        self.node = node
        self.ours = SqlClient("Tidemark", node.dsn(0, "bench"))
        node.psql("CREATE DATABASE bench")

    def copy(self, client: SqlClient, paths: list[str]) -> float:
        """Returns rows a second. The server then finishes its background work."""
        progress(f"loading {client.name}")
        create_table(client, "cpu", self.kind)
        os.sync()
        begin = time.monotonic()
        client.run("".join(f"\\copy cpu FROM '{path}'\n" for path in paths))
        rate = self.rows / (time.monotonic() - begin)
        if client is self.ours:
            settle(self.node)
            for name in ("checkpoint_completion_target", "ts.wal.checkpoint_interval"):
                client.run(f"RESET CLUSTER SETTING {name}")
        else:
            client.run("VACUUM ANALYZE cpu; CHECKPOINT")
        check_count(client, "cpu", self.rows)
        return rate

    def insert(self, client: SqlClient, count: int) -> float:
        """Each connection writes 'count' rows of one host. Returns rows a second."""
        progress(f"inserting into {client.name}")
        create_table(client, "live", self.kind)
        path = os.path.join(self.folder, "insert.sql")
        values = ["to_timestamp(:time)", *[":value"] * len(FIGURES), ":client_id",
                  *(f"'{tag}-1'" for tag in TAGS[1:])]
        with open(path, "w") as file:
            file.write(f"\\set n :n + 1\n\\set time {START} + {STEP} * :n\n"
                       "\\set value random(0, 10000) / 100.0\n"
                       f"INSERT INTO live VALUES ({', '.join(values)});\n")
        rate = client.insert(path, INSERT_CONNECTIONS, count)
        check_count(client, "live", INSERT_CONNECTIONS * count)
        return rate


class Benchmark(Loads):
    def __init__(self, report: Report, folder: str, values: int, node: SqlCluster,
                 postgres: Postgres) -> None:
        super().__init__(folder, values, node)
        self.report = report
        self.postgres = SqlClient("PostgreSQL", postgres.dsn)
        self.clickhouse: ClickHouse | None = None

    def load_clickhouse(self, server: ClickHouse, paths: list[str]) -> None:
        progress("loading ClickHouse")
        server.start()
        server.ask(f"CREATE TABLE cpu (ts DateTime, {declarations(FIGURES, 'Float64')}, "
                   f"{declarations(TAGS, 'String')}) ENGINE = MergeTree ORDER BY (hostname, ts)")
        for path in paths:
            with open(path, "rb") as file:
                server.ask("INSERT INTO cpu FORMAT TabSeparated", file.read())
        server.ask("OPTIMIZE TABLE cpu FINAL")
        os.sync()
        self.clickhouse = server

    def ask(self, query: Query, scans: Ours) -> None:
        progress(query.name)
        rows = parse_rows(query, self.ours.run(query.sql))
        ours = usual_milliseconds(functools.partial(self.ours.milliseconds, query.sql))
        add = functools.partial(self.report.add, query.name, "ms", ours, at_most=True)
        if query.scan is not None:
            theirs = usual_milliseconds(lambda times: scans.time(query.scan, times)["p50_ms"])
            compare(query, rows, scan_rows(query, scans.ask(query.scan)), "gRPC")
            add(theirs, "gRPC scan", round(1.3 + 0.2 / theirs, 2))
        compare(query, rows, parse_rows(query, self.postgres.run(query.sql)), "PostgreSQL")
        add(usual_milliseconds(functools.partial(self.postgres.milliseconds, query.sql)),
            "PostgreSQL", query.postgres_target)
        if self.clickhouse is not None and query.clickhouse is not None:
            text = query.clickhouse
            compare(query, rows, parse_rows(query, self.clickhouse.ask(text)), "ClickHouse")
            add(usual_milliseconds(functools.partial(self.clickhouse.milliseconds, text)),
                "ClickHouse", query.clickhouse_target)

    def read_slowly(self) -> None:
        progress("reading all rows slowly")
        self.node.stop(0, signal.SIGTERM)  # memory that earlier work has freed would hide growth
        self.node.start_all()
        pid = self.node.processes[0].pid
        with self.ours.connect() as line:
            before = forget_peak(pid)
            due = time.monotonic() + READER_PAUSE_SECONDS
            last = 0
            for size in self.ours.receive(line, "SELECT * FROM cpu", bytearray(1 << 18)):
                due += last / READER_RATE
                time.sleep(max(0, due - time.monotonic()))
                last = size
        if last != self.rows:
            raise Failure(f"SELECT * gave {last} rows, not {self.rows}")
        self.report.add(f"SELECT * of {self.rows:,} rows to a slow reader: growth of memory", "MiB",
                        (memory_of(pid) - before) / MIB, target=64, at_most=True)


def progress(text: str) -> None:
    print(f"bench: {text}", file=sys.stderr, flush=True)


def read_options(quick: bool) -> tuple[int, set[str], str | None]:
    parser = argparse.ArgumentParser(prog="scripts/bench sql", add_help=False)
    parser.add_argument("--values", type=int, default=VALUES_QUICK if quick else VALUES)
    parser.add_argument("--only", default=",".join(PARTS))
    parser.add_argument("--table", choices=["hypertable"])
    options = parser.parse_known_args(sys.argv[2:])[0]
    parts = set(options.only.split(","))
    if not parts <= set(PARTS):
        parser.error(f"--only takes some of {','.join(PARTS)}")
    if options.values < 100 * HOSTS * FIGURE_COUNT:
        parser.error(f"--values must be at least {100 * HOSTS * FIGURE_COUNT}")
    return options.values, parts, options.table


def ask_all(bench: Benchmark, queries: list[Query], paths: list[str]) -> None:
    with contextlib.ExitStack() as stack:
        if os.path.exists(ClickHouse.program):
            server = ClickHouse(os.path.join(bench.folder, "clickhouse"))
            stack.callback(server.end)
            bench.load_clickhouse(server, paths)
        else:
            progress("ClickHouse is not installed, and is left out")
        scans = stack.enter_context(contextlib.closing(Ours(bench.node.clients[0], bench.folder)))
        for query in queries:
            bench.ask(query, scans)


def chosen_queries(rows: int, parts: set[str]) -> list[Query]:
    return (list(fleet_queries(HOSTS, rows // HOSTS * STEP, 0)) * ("fleet" in parts) +
            list(computed_queries()) * ("computed" in parts))


def try_kind(loads: Loads, paths: list[str], parts: set[str], inserts: int,
             answers: dict[str, list[Row]]) -> Figures:
    """'answers' keeps the first answer to each query, which all later ones must repeat."""
    figures = {}
    if paths:
        figures["COPY", "rows/s"] = loads.copy(loads.ours, paths)
        size = int(loads.ours.run("SELECT hypertable_size('cpu')"))
        figures["size", "bytes/value"] = size / loads.rows / FIGURE_COUNT
    for query in chosen_queries(loads.rows, parts):
        rows = parse_rows(query, loads.ours.run(query.sql))
        compare(query, rows, answers.setdefault(query.name, rows), "the first table")
        figures[query.name, "ms"] = usual_milliseconds(
            functools.partial(loads.ours.milliseconds, query.sql))
    if "insert" in parts:
        figures[INSERT_CASE, "rows/s"] = loads.insert(loads.ours, inserts)
    return figures


def compare_kinds(report: Report, run_kind: Callable[[str], Figures], rounds: int) -> None:
    pairs = [(run_kind("replacing"), run_kind("hypertable")) for _ in range(rounds)]
    for case, unit in pairs[0][0]:
        theirs, ours = (statistics.median(figures[case, unit] for figures in side)
                        for side in zip(*pairs))
        is_cost = unit != "rows/s"
        report.add(case, unit, ours, theirs, "replacing table",
                   1 + KIND_MARGIN if is_cost else 1 - KIND_MARGIN, at_most=is_cost)


def measure(report: Report, programs: str, folder: str, quick: bool) -> None:
    values, parts, table = read_options(quick)
    paths = write_files(programs, folder, values) if parts != {"insert"} else []
    answers: dict[str, list[Row]] = {}

    def run_kind(kind: str) -> Figures:
        with SqlCluster(programs, flags=["--wal-level=sync"]) as node:
            return try_kind(Loads(folder, values, node, kind), paths, parts,
                            INSERTS_QUICK if quick else INSERTS, answers)

    if table is not None:
        compare_kinds(report, run_kind, 1 if quick else KIND_ROUNDS)
        return
    with (SqlCluster(programs, flags=["--wal-level=sync"]) as node,
          Postgres(POSTGRES_SETTINGS) as postgres):
        bench = Benchmark(report, folder, values, node, postgres)
        queries = chosen_queries(bench.rows, parts)
        ours = bench.copy(bench.ours, paths) if paths else 0
        theirs = bench.copy(bench.postgres, paths) if queries or "copy" in parts else 0
        if "copy" in parts:
            report.add("COPY", "rows/s", ours, theirs, "PostgreSQL", 4)
        if queries:
            ask_all(bench, queries, paths)
        if "reader" in parts:
            bench.read_slowly()
        if "insert" in parts:
            count = INSERTS_QUICK if quick else INSERTS
            ours, theirs = bench.insert(bench.ours, count), bench.insert(bench.postgres, count)
            report.add(INSERT_CASE, "rows/s", ours, theirs, "PostgreSQL", 1)


def prepare(first_programs: str, inputs: str, quick: bool) -> Trial:
    """The trial of --baseline: the same rows, queries and inserts, without the peers."""
    values = VALUES_QUICK if quick else VALUES
    paths = write_files(first_programs, inputs, values)

    def trial(programs: str, folder: str) -> Figures:
        with SqlCluster(programs, flags=["--wal-level=sync"]) as node:
            loads = Loads(folder, values, node)
            figures = {("COPY", "rows/s"): loads.copy(loads.ours, paths)}
            os.sync()
            for query in (*fleet_queries(HOSTS, loads.rows // HOSTS * STEP, 0),
                          *computed_queries()):
                figures[query.name, "ms"] = usual_milliseconds(
                    functools.partial(loads.ours.milliseconds, query.sql))
            count = INSERTS_QUICK if quick else INSERTS
            figures[INSERT_CASE, "rows/s"] = loads.insert(loads.ours, count)
        return figures

    return trial


if __name__ == "__main__":
    sys.exit(run("sql", measure))
