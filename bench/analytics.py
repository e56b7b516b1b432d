# SPDX-License-Identifier: Apache-2.0
"""Analysts' queries on the fleet, beside DuckDB with the same rows in a database file.

Tidemark runs as one node with its default settings. DuckDB has its default settings too, and its
rows are in the order of time, in which they arrive. Both must give the same answer to each query.
The last figures are the latency of single-row writes while queries use all cores.
"""

import argparse
import contextlib
import json
import os
import shutil
import signal
import statistics
import sys
import threading
import time
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

import psycopg

from analytics_queries import QUERIES, Query
from fleet import HOSTS, STEP, fleet_flags
from fleet_queries import FIGURES, SECOND, START
from nodes import Failure
from peers import go_peer
from report import Report, run
from sql_clients import SqlClient, run_program
from testbed.sql_nodes import SqlCluster
from sql_queries import TAGS, time_text
from versus_duckdb import DuckDB, answer_of, compare, finish_load, progress, usual
from versus_states import Stored, measure_states

VALUES, VALUES_QUICK = 50_000_000, 2_000_000
TARGET_MEAN, TARGET_EACH = 0.7, 1.5
INSERT_SECONDS = 1000  # of the fleet's time, in one INSERT
WRITES, WRITE_PAUSE_SECONDS = 500, 0.002
LONG_QUERY = "value-pairs"
DUCKDB_FILE = "fleet.duckdb"

HOSTS_TABLE = [
    "CREATE TABLE hosts (hostname text PRIMARY KEY, owner text, cores int, tier int)",
    "INSERT INTO hosts VALUES " + ", ".join(
        f"('host-{i}', 'owner-{i % 20}', {4 << i % 7}, {i % 3})" for i in range(HOSTS))]
# The other time-series tables, each with its column and its rows.
DERIVED_TABLES = [
    ("memory", "used", "SELECT ts, usage_guest * 160 AS used, hostname FROM cpu WHERE true"),
    ("limits", "cap", "SELECT ts + interval '3 seconds' AS ts, usage_nice AS cap, hostname "
                      "FROM cpu WHERE ts = date_trunc('minute', ts)")]


def load_ours(node: SqlCluster, values: int) -> None:
    progress("loading Tidemark")
    run_program(node.command("--timeout=60s", "bench", "--keep", "--queries=0", "--rows=10000",
                             "--in-flight=4", *fleet_flags(values)))
    client = SqlClient("Tidemark", node.dsn(0, "bench"))
    end = START + values // len(FIGURES) // HOSTS * STEP
    statements = list(HOSTS_TABLE)
    for table, column, rows in DERIVED_TABLES:
        statements.append(f"CREATE TABLE {table} (ts timestamptz(3) NOT NULL, {column} float8) "
                          "TAGS (hostname text NOT NULL) PRIMARY TAGS (hostname)")
        statements += (f"INSERT INTO {table} {rows} AND ts >= '{time_text(start * SECOND)}' "
                       f"AND ts < '{time_text((start + INSERT_SECONDS) * SECOND)}'"
                       for start in range(START, end, INSERT_SECONDS))
    client.run(";\n".join(statements))
    finish_load(node)


def load_theirs(duckdb: DuckDB, client: SqlClient, folder: str) -> None:
    progress("loading DuckDB")
    rows, tags = os.path.join(folder, "rows.csv"), os.path.join(folder, "tags.csv")
    client.run(f"\\copy (SELECT ts::timestamp, {', '.join(FIGURES)}, hostname FROM cpu) "
               f"TO '{rows}' CSV HEADER\n"
               f"\\copy (SELECT DISTINCT {', '.join(TAGS)} FROM cpu) TO '{tags}' CSV HEADER\n")
    types = ", ".join(f"'{name}': 'DOUBLE'" for name in FIGURES)
    for sql in (f"CREATE TABLE cpu AS SELECT * FROM read_csv('{rows}', types = {{{types}}}) r "
                f"JOIN read_csv('{tags}', all_varchar = true) t USING (hostname) "
                "ORDER BY ts, hostname",
                *(f"CREATE TABLE {table} AS {select}" for table, _, select in DERIVED_TABLES),
                *HOSTS_TABLE, "CHECKPOINT"):
        duckdb.ask(sql)
    os.unlink(rows)


def text_of(query: Query, values: int) -> str:
    return query.sql.format(last=values // len(FIGURES) // HOSTS * HOSTS - 10)


def measure_peer(kept: str, texts: Iterable[str]) -> dict[str, Any]:
    """Returns DuckDB's answer and times for each text. Those that 'kept' has are not repeated."""
    program, results = go_peer("duckdb"), Path(kept, "duckdb.json")
    found: dict[str, Any] = json.loads(results.read_text()) if results.exists() else {}
    missing = [text for text in texts if text not in found]
    if program is None or not os.path.exists(os.path.join(kept, DUCKDB_FILE)):
        progress("DuckDB is left out: scripts/setup --bench builds it where Go is installed")
    elif missing:
        with contextlib.closing(DuckDB(program, os.path.join(kept, DUCKDB_FILE))) as duckdb:
            progress(f"asking DuckDB {duckdb.ask('SELECT version()')['rows'][0][0]}")
            found |= {text: duckdb.measure(text) for text in missing}
        results.write_text(json.dumps(found))
    return found


def ask_all(report: Report, node: SqlCluster, texts: dict[Query, str], peer: dict[str, Any],
            unit: str) -> dict[str, str]:
    """Returns the queries that both sides answered, by name."""
    client = SqlClient("Tidemark", node.dsn(0, "bench"))
    ratios, refused, answered = [], 0, {}
    for query, text in texts.items():
        try:
            rows = answer_of(client, text)
        except Failure as error:
            progress(f"{query.name} is refused: {error}")
            refused += 1
            continue
        ours = usual(node.processes[0].pid, lambda: client.milliseconds(text, 1))[unit]
        case = f"{query.kind}: {query.name}"
        if text in peer:
            compare(query.name, rows, peer[text]["rows"])
            answered[query.name] = text
            ratios.append(ours / peer[text][unit])
            report.add(case, unit, ours, peer[text][unit], "DuckDB", TARGET_EACH, at_most=True)
        else:
            report.add(case, unit, ours)
    if ratios:
        report.add(f"geometric mean of {len(ratios)} queries", "times DuckDB's",
                   statistics.geometric_mean(ratios), target=TARGET_MEAN, at_most=True)
    report.add("refused", "queries", refused, target=0, at_most=True)
    return answered


@contextlib.contextmanager
def repeating(client: SqlClient, text: str) -> Iterator[None]:
    done = threading.Event()
    failures: list[Failure] = []

    def repeat() -> None:
        try:
            while not done.is_set():
                client.milliseconds(text, 1)
        except Failure as error:
            failures.append(error)

    thread = threading.Thread(target=repeat)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()
    if failures:
        raise failures[0]


def write_latencies(dsn: str, host: str, count: int) -> list[float]:
    found = []
    with psycopg.connect(dsn, autocommit=True) as connection:
        for i in range(count):
            begin = time.perf_counter()
            connection.execute("INSERT INTO live VALUES (to_timestamp(%s), 1, %s)",
                               (START + i, host))
            found.append(1000 * (time.perf_counter() - begin))
            time.sleep(WRITE_PAUSE_SECONDS)
    return sorted(found)


def measure_writes(report: Report, client: SqlClient, count: int) -> None:
    progress("writing beside long queries")
    client.run("CREATE TABLE live (ts timestamptz NOT NULL, used float8) "
               "TAGS (hostname text NOT NULL) PRIMARY TAGS (hostname)")
    idle = write_latencies(client.dsn, "idle", count)
    with repeating(client, next(q.sql for q in QUERIES if q.name == LONG_QUERY)):
        busy = write_latencies(client.dsn, "busy", count)
    for name, index in (("median", count // 2), ("99th percentile", count * 99 // 100)):
        report.add(f"INSERT of one row beside long queries: {name}", "ms", busy[index],
                   idle[index], "without queries")


def read_options(quick: bool) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="scripts/bench analytics", add_help=False)
    parser.add_argument("--values", type=int, default=VALUES_QUICK if quick else VALUES)
    parser.add_argument("--only", type=lambda text: set(text.split(",")))
    parser.add_argument("--keep")
    parser.add_argument("--cpu-time", action="store_true")
    parser.add_argument("--warm-only", action="store_true")
    options = parser.parse_known_args(sys.argv[2:])[0]
    known = {"writes", *(q.kind for q in QUERIES), *(q.name for q in QUERIES)}
    options.only = options.only or known
    if not options.only <= known:
        parser.error(f"--only takes some of {','.join(sorted(known))}")
    if options.values < 100 * HOSTS * len(FIGURES):
        parser.error(f"--values must be at least {100 * HOSTS * len(FIGURES)}")
    return options


def load_both(programs: str, folder: str, kept: str, values: int) -> None:
    """Leaves a node's data directory and DuckDB's file in 'kept'."""
    os.makedirs(kept, exist_ok=True)
    with SqlCluster(programs) as node:
        load_ours(node, values)
        if program := go_peer("duckdb"):
            with contextlib.closing(DuckDB(program, os.path.join(kept, DUCKDB_FILE))) as duckdb:
                load_theirs(duckdb, SqlClient("Tidemark", node.dsn(0, "bench")), folder)
        node.stop(0, signal.SIGTERM)
        shutil.copytree(node.data(0), os.path.join(kept, "node"))
    Path(kept, "values").write_text(str(values))
    os.sync()


def measure(report: Report, programs: str, folder: str, quick: bool) -> None:
    options = read_options(quick)
    kept = options.keep or folder
    if not Path(kept, "values").exists():
        if options.keep and os.path.exists(kept) and os.listdir(kept):
            raise Failure(f"{kept} has other files, or a load that did not finish: empty it")
        load_both(programs, folder, kept, options.values)
    values = int(Path(kept, "values").read_text())
    texts = {q: text_of(q, values) for q in QUERIES if {q.kind, q.name} & options.only}
    peer = measure_peer(kept, texts.values())
    node = SqlCluster(programs)
    shutil.copytree(os.path.join(kept, "node"), node.data(0))
    unit = "CPU ms" if options.cpu_time else "ms"
    with node:
        progress("asking Tidemark")
        answered = ask_all(report, node, texts, peer, unit)
        if "writes" in options.only:
            measure_writes(report, SqlClient("Tidemark", node.dsn(0, "bench")),
                           WRITES // 5 if quick else WRITES)
    if not options.warm_only:
        stored = Stored(programs, f"{kept}/node", f"{kept}/{DUCKDB_FILE}", "bench")
        measure_states(report, stored, answered, unit)


if __name__ == "__main__":
    sys.exit(run("analytics", measure))
