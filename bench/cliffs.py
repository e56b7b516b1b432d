# SPDX-License-Identifier: Apache-2.0
"""Everyday queries that a poor plan or algorithm makes many times slower, beside DuckDB.

Each subject has its own node and its own DuckDB file, with the same rows and default settings.
Both sides must give the same answer to each query.
"""

import argparse
import hashlib
import os
import shutil
import statistics
import sys

import cliffs_ranges
import cliffs_reports
import cliffs_scans
from cliffs_subject import Subject
from nodes import Failure
from report import Report, chosen, run
from sql_clients import SqlClient
from testbed.sql_nodes import SqlCluster
from versus_duckdb import answer_of, compare, copy_table, loading, progress, running_duckdb, usual
from versus_states import Stored, measure_states

SUBJECTS = {
    "ranges": cliffs_ranges.subject,
    "reports": cliffs_reports.subject,
    "scans": cliffs_scans.subject,
}
SCALE, SCALE_QUICK = 1.0, 0.03
TARGET_MEAN = 0.5
SECONDS_PER_SCALE, SECONDS_MIN = 20, 20  # after which a query counts as unfinished
UNITS = ("ms", "CPU ms")


def load_both(programs: str, kept: str, subject: Subject) -> Stored:
    """Reuses the data that an earlier run left in 'kept' for the same tables."""
    folder = os.path.join(kept, hashlib.sha256(repr(subject.tables).encode()).hexdigest()[:12])
    stored = Stored(programs, os.path.join(folder, "node"), os.path.join(folder, "cliffs.duckdb"))
    if os.path.exists(stored.data):
        return stored
    shutil.rmtree(folder, ignore_errors=True)
    os.makedirs(folder)
    with running_duckdb(stored.duckdb_file) as duckdb, loading(programs, stored.data) as client:
        for table in subject.tables:
            duckdb.ask(table.duckdb_definition())
            duckdb.ask(f"INSERT INTO {table.name} {table.rows}")
            client.run(table.our_definition())
            copy_table(duckdb, client, table.name)
        duckdb.ask("CHECKPOINT")
    return stored


def ask_all(report: Report, stored: Stored, queries: dict[str, str], target: float,
            seconds: int) -> dict[str, dict[str, float]]:
    """Returns the ratio in each unit for the queries that finished."""
    ratios = {}
    node = SqlCluster(stored.programs)
    shutil.copytree(stored.data, node.data(0))
    with node, running_duckdb(stored.duckdb_file) as duckdb:
        client = SqlClient("Tidemark", node.dsn())
        for name, text in queries.items():
            try:
                rows = answer_of(client, text, seconds)
            except Failure as error:
                progress(f"{name} does not finish: {error}")
                continue
            ours = usual(node.processes[0].pid, lambda: client.milliseconds(text, 1))
            theirs = duckdb.measure(text)
            compare(name, rows, theirs["rows"])
            for unit in UNITS:
                report.add(name, unit, ours[unit], theirs[unit], "DuckDB", target, at_most=True)
            ratios[name] = {unit: ours[unit] / theirs[unit] for unit in UNITS}
    return ratios


def read_options(quick: bool, name: str) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog=f"scripts/bench {name}", add_help=False)
    parser.add_argument("--scale", type=float, default=SCALE_QUICK if quick else SCALE)
    parser.add_argument("--keep")
    parser.add_argument("--cpu-time", action="store_true")
    parser.add_argument("--warm-only", action="store_true")
    options = parser.parse_known_args(sys.argv[2:])[0]
    if not 0.01 <= options.scale <= 100:
        parser.error("--scale must be from 0.01 to 100")
    return options


def measure(report: Report, programs: str, folder: str, quick: bool) -> None:
    options = read_options(quick, "cliffs")
    subjects = {title: make(options.scale) for title, make in SUBJECTS.items()}
    only = chosen([*subjects, *(name for each in subjects.values() for name in each.queries)])
    seconds = max(SECONDS_MIN, round(SECONDS_PER_SCALE * options.scale))
    ratios: list[dict[str, float]] = []
    unfinished = 0
    for title, subject in subjects.items():
        queries = {f"{title}: {name}": text for name, text in subject.queries.items()
                   if title in only or name in only}
        if not queries:
            continue
        stored = load_both(programs, os.path.join(options.keep or folder, title), subject)
        progress(f"asking both sides: {title}")
        finished = ask_all(report, stored, queries, subject.target, seconds)
        ratios += finished.values()
        unfinished += len(queries) - len(finished)
        if not options.warm_only:
            measure_states(report, stored, {name: queries[name] for name in finished},
                           "CPU ms" if options.cpu_time else "ms")
    for unit in UNITS if ratios else ():
        report.add(f"geometric mean of {len(ratios)} queries", f"times DuckDB's {unit}",
                   statistics.geometric_mean(ratio[unit] for ratio in ratios),
                   target=TARGET_MEAN, at_most=True)
    report.add(f"unfinished after {seconds} s, or refused", "queries", unfinished, target=0,
               at_most=True)


if __name__ == "__main__":
    sys.exit(run("cliffs", measure))
