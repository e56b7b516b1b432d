# SPDX-License-Identifier: Apache-2.0
"""Wide events with long text, beside DuckDB: a web log in three layouts, and a shop's orders.

Both sides have default settings, load the same CSV files, and must give the same answers.
"""

import argparse
import os
import shutil
import statistics
import sys
import time
from pathlib import Path

import events_orders
import events_web
from cliffs import ask_all, read_options
from cliffs_subject import Subject, Table
from events_writes import measure_writes
from peers import size_of
from report import Report, chosen, run
from versus_duckdb import loading, progress, running_duckdb
from versus_states import Stored, measure_states

BY_SITE, BY_TIME = "site, day, user_id, ts, hit_id", "ts, hit_id"
TARGET_WEB, TARGET_ORDERS, TARGET_COPY, TARGET_WEB_DISK = 0.7, 0.4, 1.5, 0.8
TARGETS_FIRST = (1.0, 4.0)
SECONDS_PER_SCALE = 60  # after which a query counts as unfinished
MIB = 1 << 20


def csv_file(folder: str, table: Table) -> str:
    path = os.path.join(folder, f"{table.name}.csv")
    if not os.path.exists(path):
        progress(f"generating {table.name}")
        with running_duckdb("") as duckdb:
            duckdb.ask(f"COPY ({table.rows}) TO '{path}.new' (FORMAT csv, HEADER false)")
        os.rename(f"{path}.new", path)
    return path


def load_theirs(stored: Stored, files: dict[Table, str]) -> float:
    """Returns the seconds until the rows were committed, as load_ours() does."""
    Path(stored.duckdb_file).unlink(missing_ok=True)
    with running_duckdb(stored.duckdb_file) as duckdb:
        seconds = 0.0
        for table, path in files.items():
            duckdb.ask(table.duckdb_definition())
            seconds += duckdb.ask(f"COPY {table.name} FROM '{path}' (HEADER false, "
                                  "ALLOW_QUOTED_NULLS false)")["milliseconds"] / 1000
        duckdb.ask("CHECKPOINT")
    return seconds


def load_ours(stored: Stored, files: dict[Table, str]) -> float:
    with loading(stored.programs, stored.data) as client:
        client.run(";\n".join(table.our_definition() for table in files))
        begin = time.monotonic()
        for table, path in files.items():
            client.run(f"SET atomic_copy = off;\n\\copy {table.name} FROM '{path}' CSV\n")
        return time.monotonic() - begin


def measure_load(report: Report, title: str, subject: Subject, stored: Stored) -> None:
    """Skips the load if an earlier run has left its result."""
    folder = os.path.dirname(stored.data)
    if not os.path.exists(stored.data):
        os.makedirs(folder, exist_ok=True)
        files = {table: csv_file(folder, table) for table in subject.tables}
        progress(f"loading both sides: {title}")
        theirs = load_theirs(stored, files)
        report.add(f"{title}: COPY", "s", load_ours(stored, files), theirs, "DuckDB", TARGET_COPY,
                   at_most=True)
    report.add(f"{title}: on disk", "MiB", size_of(os.path.join(stored.data, "tsdb")) / MIB,
               os.path.getsize(stored.duckdb_file) / MIB, "DuckDB",
               None if title == "orders" else TARGET_WEB_DISK, at_most=True)


def measure_queries(report: Report, title: str, subject: Subject, stored: Stored,
                    options: argparse.Namespace) -> None:
    unit = "CPU ms" if options.cpu_time else "ms"
    progress(f"asking both sides: {title}")
    ratios = ask_all(report, stored, subject.queries, subject.target,
                     round(SECONDS_PER_SCALE * max(1, options.scale)))
    report.add(f"{title}: unfinished or refused", "queries", len(subject.queries) - len(ratios),
               target=0, at_most=True)
    if ratios:
        report.add(f"{title}: geometric mean of {len(ratios)} queries", "times DuckDB's",
                   statistics.geometric_mean(ratio[unit] for ratio in ratios.values()),
                   target=TARGET_ORDERS if title == "orders" else TARGET_WEB, at_most=True)
    if not options.warm_only:
        measure_states(report, stored, {name: subject.queries[name] for name in ratios}, unit,
                       TARGETS_FIRST)


def all_subjects(scale: float) -> dict[str, Subject]:
    return {
        "by-site": events_web.subject(scale, BY_SITE, segment="site"),
        "by-time": events_web.subject(scale, BY_TIME, segment="site"),
        "untagged": events_web.subject(scale, BY_SITE, segment=""),
        "orders": events_orders.subject(scale),
    }


def measure(report: Report, programs: str, folder: str, quick: bool) -> None:
    options = read_options(quick, "events")
    subjects = all_subjects(options.scale)
    only = chosen([*subjects, "writes", *events_web.QUERIES, *events_orders.QUERIES])
    for title, whole in subjects.items():
        queries = {f"{title}: {name}": text for name, text in whole.queries.items()
                   if title in only or name in only}
        if not queries:
            continue
        subject = Subject(whole.tables, queries, whole.target)
        kept = os.path.join(options.keep or folder, f"scale-{options.scale:g}", title)
        stored = Stored(programs, os.path.join(kept, "node"), os.path.join(kept, "peer.duckdb"))
        measure_load(report, title, subject, stored)
        measure_queries(report, title, subject, stored, options)
        if not options.keep:
            shutil.rmtree(kept)
    if "writes" in only:
        table = events_web.hits(options.scale / 20, BY_TIME, segment="site")
        measure_writes(report, programs, table, csv_file(folder, table), quick)


if __name__ == "__main__":
    sys.exit(run("events", measure))
