# SPDX-License-Identifier: Apache-2.0
"""What must have the oracle's rows when the runs of a batch have ended.

An entry of END_CHECKS is a context manager. It prepares what all runs of a cluster share, such as
a restored backup, and gives a function that checks one run.
"""

import collections
import contextlib
import datetime
import json
import os
import subprocess

import answers
from harness.change_replica import Replica, float32
from harness import WAIT_SECONDS, SqlCluster
from runner import (FLAGS, SLOT, Difference, connect, expect_answers, expect_no_report, expect_rows,
                    shut_down, succeed)
from tables import UTC

# For each type's oid, what turns both PostgreSQL's text and a Replica's value into one value.
BOOL, TIMESTAMPTZ = 16, 1184
CANONICAL = {
    BOOL: lambda value: value in ("t", True),
    TIMESTAMPTZ: lambda value: datetime.datetime.fromisoformat(str(value)).astimezone(UTC),
    answers.FLOAT4: lambda value: float32(float(value)),
    answers.FLOAT8: float,
}


def expect_tables(place, connection, run, database):
    succeed(connection, f"SET TIME ZONE '{run.zone}'")
    listed = succeed(connection, f"SHOW TABLES FROM {database}").rows
    if sorted(row[0].decode() for row in listed) != sorted(run.tables):
        raise Difference(f"other tables {place}", f"{listed}, the oracle has {list(run.tables)}")
    for name, expected in run.tables.items():
        expect_rows(place, answers.ask(connection, f"SELECT * FROM {database}.{name}"), expected)
    succeed(connection, f"USE {database}")
    expect_answers(place, connection, run.definitions)


@contextlib.contextmanager
def every_node(cluster):
    def check(run):
        for node in range(cluster.count):
            with connect(cluster, node) as connection:
                expect_tables("on a node", connection, run, run.database)
    yield check


def canonical(types, rows):
    return [tuple(None if value is None else str(CANONICAL.get(oid, str)(value)).encode()
                  for oid, value in zip(types, row)) for row in rows]


@contextlib.contextmanager
def change_stream(cluster):
    changes = collections.defaultdict(list)
    output = cluster.run(f"--timeout={WAIT_SECONDS}s", "changes", SLOT).stdout
    for line in output.splitlines():
        change = json.loads(line, parse_int=lambda text: -0.0 if text == "-0" else int(text))
        changes[change.get("database") if "table" in change else None].append(change)

    def check(run):
        replica = Replica()
        try:
            for change in changes[run.database]:
                replica.apply_to_tables(change)
        except (AssertionError, KeyError) as error:
            raise Difference("a change that does not apply", repr(error)) from error
        if sorted(name for _, name in replica.tables) != sorted(run.tables):
            raise Difference("other tables in the change stream", list(replica.tables))
        for name, expected in run.tables.items():
            if replica.tables[run.database, name] is None:
                continue
            replayed = [[row.get(column) for column in expected.names]
                        for row in replica.rows(run.database, name)]
            wanted = [[None if value is None else value.decode() for value in row]
                      for row in expected.rows]
            expect_rows("in the change stream", *(
                answers.Answer(expected.names, expected.types, canonical(expected.types, rows))
                for rows in (replayed, wanted)))
    yield check


@contextlib.contextmanager
def restored_backup(cluster):
    folder = os.path.join(cluster.folder, "backup")
    cluster.run(f"--timeout={WAIT_SECONDS}s", "backup", folder)
    restored = SqlCluster(cluster.programs, flags=FLAGS)
    done = subprocess.run([f"{cluster.programs}/tidemarkd", "restore", folder, restored.data(0),
                           "--name=n1", *FLAGS], capture_output=True, text=True,
                          timeout=WAIT_SECONDS)
    if done.returncode != 0:
        restored.__exit__()
        raise Difference("the restore failed", done.stderr)
    with restored:
        try:
            with connect(restored, 0) as connection:
                yield lambda run: expect_tables("in a backup", connection, run, run.database)
        finally:
            expect_no_report(restored)
        shut_down(restored)


@contextlib.contextmanager
def export_and_import(cluster):
    def check(run):
        copy = f"{run.database}_copy"
        with connect(cluster, run.seed % cluster.count) as connection:
            if run.seed % 4 == 0:
                folder = os.path.join(cluster.folder, run.database)
                cluster.run("export", run.database, folder)
                cluster.run("import", folder, "--database", copy)
            else:
                url = f"'nodelocal://1/{run.database}'"
                succeed(connection, f"EXPORT INTO CSV {url} FROM DATABASE {run.database}")
                succeed(connection, f"IMPORT DATABASE CSV DATA ({url}) WITH into_db = '{copy}'")
            expect_tables("after an export and import", connection, run, copy)
    yield check


@contextlib.contextmanager
def clean_shutdown(cluster):
    """It concerns all runs together, and must be the last entry."""
    shut_down(cluster)
    yield lambda run: None


END_CHECKS = [every_node, change_stream, restored_backup, export_and_import, clean_shutdown]
