# SPDX-License-Identifier: Apache-2.0
"""The 22 queries of TPC-H, beside DuckDB with the same rows in a database file.

DuckDB generates the rows and the queries. Neither side has a key, an index or ANALYZE, and both
have their default settings. Both must give the same answer to each query.
"""

import argparse
import contextlib
import os
import re
import resource
import shutil
import statistics
import subprocess
import sys
import threading
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from nodes import Failure
from peers import go_peer
from report import Report, run
from sql_clients import SqlClient
from testbed.sql_nodes import SqlCluster
from versus_duckdb import DuckDB, answer_of, compare, copy_table, loading, progress, usual
from versus_states import Stored, measure_states

SCALE, SCALE_QUICK = 1.0, 0.01
QUERY_COUNT = 22
TARGET_MEAN, TARGET_EACH = 1.5, 5
SECONDS_PER_SCALE, SECONDS_MIN = 10, 10  # after which a query counts as unfinished
WATCH_SECONDS = 0.02
MIB = 1 << 20
DUCKDB_FILE = "tpch.duckdb"
TABLES = ["region", "nation", "supplier", "customer", "part", "partsupp", "orders", "lineitem"]
TIMES = {"orders": "o_orderdate", "lineitem": "l_shipdate"}  # of the hypertables


def open_duckdb(kept: str, scale: float) -> DuckDB:
    program, path = go_peer("duckdb"), os.path.join(kept, DUCKDB_FILE)
    if program is None:
        raise Failure("DuckDB generates the rows: install Go, and run scripts/setup --bench")
    if not os.path.exists(path):
        progress(f"generating the rows of scale {scale:g}")
        if subprocess.run([program, f"{path}.new", "--generate-tpch", str(scale)]).returncode != 0:
            raise Failure("DuckDB could not generate the rows")
        os.rename(f"{path}.new", path)
    return DuckDB(program, path)


def definition(duckdb: DuckDB, table: str, has_hypertables: bool) -> str:
    columns = duckdb.ask("SELECT column_name, data_type FROM information_schema.columns "
                         f"WHERE table_name = '{table}' ORDER BY ordinal_position")["rows"]
    text = f"CREATE TABLE {table} ({', '.join(f'{n} {t} NOT NULL' for n, t in columns)});\n"
    if has_hypertables and table in TIMES:
        text += f"SELECT create_hypertable('{table}', '{TIMES[table]}');\n"
    return text


def own_memory(pid: int) -> int:
    """The bytes that the system cannot take from the process without swapping."""
    with contextlib.suppress(OSError):
        if found := re.search(r"RssAnon:\s*(\d+) kB", Path(f"/proc/{pid}/status").read_text()):
            return int(found[1]) * 1024
    return 0


@contextlib.contextmanager
def sized_for(mib: int | None) -> Iterator[None]:
    """A node that starts meanwhile takes this for its memory, as docs/deployment.md describes."""
    before = resource.getrlimit(resource.RLIMIT_DATA)
    if mib is not None:
        resource.setrlimit(resource.RLIMIT_DATA, ((2 * mib + 80) * MIB, before[1]))
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_DATA, before)


@contextlib.contextmanager
def limited(report: Report, process: subprocess.Popen[bytes], mib: int | None) -> Iterator[None]:
    """Kills the node when it exceeds the limit, as the limit of a container would."""
    done, peak = threading.Event(), [0]

    def watch(limit: int) -> None:
        while peak[0] <= limit and not done.wait(WATCH_SECONDS):
            peak[0] = max(peak[0], own_memory(process.pid))
        if peak[0] > limit:
            progress(f"the node has {peak[0] // MIB} MiB, and is killed")
            process.kill()

    if mib is None:
        yield
        return
    thread = threading.Thread(target=watch, args=(mib * MIB,))
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()
    report.add("peak memory of the node during the queries", "MiB", peak[0] / MIB, target=mib,
               at_most=True)


def ask_all(report: Report, node: SqlCluster, peer: dict[int, Any],
            options: argparse.Namespace) -> dict[str, str]:
    """Returns the queries that finished, by name."""
    client = SqlClient("Tidemark", node.dsn())
    unit = "CPU ms" if options.cpu_time else "ms"
    seconds = max(SECONDS_MIN, round(SECONDS_PER_SCALE * options.scale))
    ratios, unfinished, answered = [], 0, {}
    for number, theirs in peer.items():
        name, text = f"query {number}", theirs["text"]
        try:
            rows = answer_of(client, text, seconds)
        except Failure as error:
            progress(f"{name} does not finish: {error}")
            unfinished += 1
            continue
        answered[name] = text
        if rows or theirs["rows"]:  # a small scale leaves some queries without rows
            compare(name, rows, theirs["rows"])
        ours = usual(node.processes[0].pid, lambda: client.milliseconds(text, 1))[unit]
        ratios.append(ours / theirs[unit])
        report.add(name, unit, ours, theirs[unit], "DuckDB", TARGET_EACH, at_most=True)
    if ratios:
        report.add(f"geometric mean of {len(ratios)} queries", "times DuckDB's",
                   statistics.geometric_mean(ratios), target=TARGET_MEAN, at_most=True)
    report.add(f"unfinished after {seconds} s, or refused", "queries", unfinished, target=0,
               at_most=True)
    return answered


def read_options(quick: bool) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="scripts/bench tpch", add_help=False)
    parser.add_argument("--scale", type=float, default=SCALE_QUICK if quick else SCALE)
    parser.add_argument("--table", choices=["ordinary", "hypertable"], default="ordinary")
    parser.add_argument("--memory", type=int)
    parser.add_argument("--only")
    parser.add_argument("--keep")
    parser.add_argument("--cpu-time", action="store_true")
    parser.add_argument("--warm-only", action="store_true")
    options = parser.parse_known_args(sys.argv[2:])[0]
    known = [str(number) for number in range(1, QUERY_COUNT + 1)]
    options.only = options.only.split(",") if options.only else known
    if not set(options.only) <= set(known):
        parser.error(f"--only takes numbers of queries, from 1 to {QUERY_COUNT}")
    if not SCALE_QUICK <= options.scale <= 1000:
        parser.error(f"--scale must be from {SCALE_QUICK} to 1000")
    if options.memory is not None and options.memory < 64:
        parser.error("--memory takes a number of MiB, at least 64")
    return options


def measure(report: Report, programs: str, folder: str, quick: bool) -> None:
    options = read_options(quick)
    kept = os.path.join(options.keep or folder, f"scale-{options.scale:g}")
    loaded = os.path.join(kept, options.table)
    os.makedirs(kept, exist_ok=True)
    with contextlib.closing(open_duckdb(kept, options.scale)) as duckdb:
        if not os.path.exists(loaded):
            with loading(programs, loaded) as client:
                for table in TABLES:
                    client.run(definition(duckdb, table, options.table == "hypertable"))
                    copy_table(duckdb, client, table)
        progress(f"asking DuckDB {duckdb.ask('SELECT version()')['rows'][0][0]}")
        peer = {int(number): {"text": text, **duckdb.measure(text)}
                for number, text in duckdb.ask("FROM queries ORDER BY query_nr")["rows"]
                if number in options.only}
    node = SqlCluster(programs)
    shutil.copytree(loaded, node.data(0))
    with sized_for(options.memory), node, limited(report, node.processes[0], options.memory):
        progress("asking Tidemark")
        answered = ask_all(report, node, peer, options)
    if not options.warm_only and options.memory is None:
        measure_states(report, Stored(programs, loaded, os.path.join(kept, DUCKDB_FILE)), answered,
                       "CPU ms" if options.cpu_time else "ms")


if __name__ == "__main__":
    sys.exit(run("tpch", measure))
