# SPDX-License-Identifier: Apache-2.0
"""Times queries on Tidemark and DuckDB in the two states that repeating a query hides.

First run: each side is started anew for each query. The system's page cache stays warm.

While rows arrive: before each run, both sides commit the same new rows to the query's largest
table. No run thus sees the table as an earlier run did, and the answers can still be compared.
The time of the INSERT is not counted.
"""

import os
import re
import shutil
import signal
import statistics
from collections.abc import Iterator
from dataclasses import dataclass

from report import Report
from sql_clients import SqlClient
from testbed.sql_nodes import SqlCluster
from versus_duckdb import DuckDB, answer_of, compare, progress, running_duckdb, timed

ARRIVING_ROWS = 1000  # in one INSERT
ARRIVALS_MAX, ARRIVALS_MS = 3, 500  # of the repetitions of one query


@dataclass(frozen=True)
class Stored:
    """The same rows on both sides. The passes work on copies."""
    programs: str
    data: str  # a node's data directory
    duckdb_file: str
    database: str = "defaultdb"


def next_insert(duckdb: DuckDB, query: str) -> str | None:
    """Repeats the last rows of the query's largest table that has no key, at later times."""
    tables = duckdb.ask("SELECT table_name FROM duckdb_tables() WHERE index_count = 0 "
                        "ORDER BY estimated_size DESC, table_name")["rows"]
    table = next((name for name, in tables if re.search(rf"\b{name}\b", query)), None)
    if table is None:
        return None
    types = {row[0]: row[1] for row in duckdb.ask(f"DESCRIBE {table}")["rows"]}
    times = [name for name in types if types[name].startswith("TIMESTAMP")]
    order = times[0] if times else "rowid"
    shift = f" + (max({order}) OVER () - min({order}) OVER ()) + interval '10 seconds'"
    columns = ", ".join(f"({name}{shift if name in times else ''})::text" for name in types)
    rows = duckdb.ask(f"SELECT {columns} FROM (FROM {table} ORDER BY {order} DESC "
                      f"LIMIT {ARRIVING_ROWS})")["rows"]
    values = (", ".join("NULL" if v is None else "'" + v.replace("'", "''") + "'" for v in row)
              for row in reversed(rows))
    return f"INSERT INTO {table} ({', '.join(types)}) VALUES ({'), ('.join(values)})"


@dataclass(frozen=True)
class Passes:
    """A pass yields each query's name, Tidemark's time and DuckDB's time."""
    node: SqlCluster
    client: SqlClient
    duckdb_file: str
    queries: dict[str, str]
    unit: str

    def time_both(self, duckdb: DuckDB, text: str) -> tuple[float, float]:
        ours = timed(self.node.processes[0].pid, lambda: self.client.milliseconds(text, 1))
        theirs = timed(duckdb.process.pid, lambda: duckdb.ask(text)["milliseconds"])
        return ours[self.unit], theirs[self.unit]

    def first_runs(self) -> Iterator[tuple[str, float, float]]:
        for name, text in self.queries.items():
            self.node.stop(0, signal.SIGTERM)
            self.node.start_all()
            with running_duckdb(self.duckdb_file) as duckdb:
                duckdb.ask("SELECT 1")  # waits until the file is open
                yield name, *self.time_both(duckdb, text)

    def arrivals(self) -> Iterator[tuple[str, float, float]]:
        with running_duckdb(self.duckdb_file) as duckdb:
            for name, text in self.queries.items():
                # This also warms both sides, and checks the rows that have arrived so far.
                answers = answer_of(self.client, text), duckdb.ask(text)["rows"]
                if any(answers):
                    compare(f"{name}, while rows arrive", *answers)
                runs: list[tuple[float, float]] = []
                while (len(runs) < ARRIVALS_MAX and sum(a + b for a, b in runs) < ARRIVALS_MS
                       and (insert := next_insert(duckdb, text))):
                    duckdb.ask(insert)
                    self.client.run(insert)
                    runs.append(self.time_both(duckdb, text))
                if runs:
                    ours, theirs = (statistics.median(side) for side in zip(*runs))
                    yield name, ours, theirs


def measure_states(report: Report, stored: Stored, queries: dict[str, str], unit: str,
                   first_targets: tuple[float, float] | None = None) -> None:
    """The targets are for the mean of the first runs, and for each."""
    if not queries:
        return
    node = SqlCluster(stored.programs)
    shutil.copytree(stored.data, node.data(0))
    with node:
        copy = shutil.copy(stored.duckdb_file, os.path.join(node.folder, "copy.duckdb"))
        client = SqlClient("Tidemark", node.dsn(0, stored.database))
        passes = Passes(node, client, copy, queries, unit)
        for state, run in ("first run", passes.first_runs), ("while rows arrive", passes.arrivals):
            progress(f"asking both sides: {state}")
            ratios = []
            mean, each = first_targets if first_targets and state == "first run" else (None, None)
            for name, ours, theirs in run():
                report.add(f"{state}: {name}", unit, ours, theirs, "DuckDB", each, at_most=True)
                ratios.append(ours / theirs)
            if ratios:
                report.add(f"{state}: geometric mean of {len(ratios)} queries", "times DuckDB's",
                           statistics.geometric_mean(ratios), target=mean, at_most=True)
