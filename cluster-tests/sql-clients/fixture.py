# SPDX-License-Identifier: Apache-2.0
"""The base of the tests with real PostgreSQL clients.

    test_psql.py PROGRAMS [unittest arguments]

A test file starts three nodes, and its clients connect to a follower. Each test has a database of
its own with the table below.
"""

import datetime
import importlib.util
import itertools
import os
import pathlib
import shutil
import subprocess
import sys
import unittest

from harness import SKIPPED, WAIT_SECONDS, SqlCluster, take_programs

HERE = pathlib.Path(__file__).resolve().parent

TABLE = """
CREATE TABLE readings (
    ts timestamptz(6) NOT NULL, temp float8, level int4, ok bool, note text
) TAGS (host text NOT NULL, rack int8) PRIMARY TAGS (host);
"""
INSERT = """
INSERT INTO readings VALUES
    ('2024-01-01 00:00:00Z', 1.5, 10, true, 'first', 'a', 1),
    ('2024-01-01 00:00:30Z', 2.5, 20, false, 'it''s ü', 'a', 1),
    ('2024-01-01 00:01:00.000001Z', NULL, NULL, NULL, NULL, 'a', 1),
    ('2024-01-01 00:00:00Z', -4, 40, true, '', 'b', 2);
"""
COLUMNS = ["ts", "temp", "level", "ok", "note", "host", "rack"]
SELECT = "SELECT * FROM readings ORDER BY host, ts"


def at(seconds, microseconds=0):
    start = datetime.datetime(2024, 1, 1, tzinfo=datetime.timezone.utc)
    return start + datetime.timedelta(seconds=seconds, microseconds=microseconds)


ROWS = [
    (at(0), 1.5, 10, True, "first", "a", 1),
    (at(30), 2.5, 20, False, "it's ü", "a", 1),
    (at(60, 1), None, None, None, None, "a", 1),
    (at(0), -4.0, 40, True, "", "b", 2),
]


def new_rows(count, host="c"):
    return [(at(i, i), i / 4, i, i % 2 == 0, f"n\t{i}", host, 3) for i in range(count)]


def need(condition, package):
    """Ends a test file whose client is missing."""
    if not condition:
        print(f"skipped: {package} is not installed (scripts/setup --clients)")
        sys.exit(SKIPPED)


def need_modules(*names):
    for name in names:
        need(importlib.util.find_spec(name), f"python3-{name}")


class ClientTest(unittest.TestCase):
    maxDiff = None
    numbers = itertools.count()
    cluster = None
    node = None

    def setUp(self):
        self.database = f"d{next(self.numbers)}"
        self.port = self.cluster.sql_ports[self.node]
        self.dsn = self.cluster.dsn(self.node, self.database)
        self.cluster.psql(f"CREATE DATABASE {self.database};\n\\c {self.database}\n{TABLE}{INSERT}",
                          self.node)

    def query(self, text):
        """The rows as 'a|b' lines, read by psql on another connection."""
        return self.cluster.psql(text, self.node, self.database)

    def run_program(self, *command, stdin="", code=0):
        done = subprocess.run(command, input=stdin, capture_output=True, encoding="utf-8",
                              timeout=WAIT_SECONDS)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done


def main():
    need(shutil.which("psql"), "postgresql")
    for name in [name for name in os.environ if name.startswith("PG")]:
        del os.environ[name]
    os.environ.update(LC_ALL="C.UTF-8", TZ="UTC")
    # Debian's wrapper for psql is a Perl program that takes longer than most tests.
    folders = sorted(pathlib.Path("/usr/lib/postgresql").glob("*/bin"))
    if folders and shutil.which("psql") == "/usr/bin/psql":
        os.environ["PATH"] = f"{folders[-1]}:{os.environ['PATH']}"
    with SqlCluster(take_programs(), count=3) as cluster:
        # These clients do not repeat a transaction that an election on a busy machine has ended.
        cluster.run("settings", "set", "raft.election_timeout", "5s")
        ClientTest.cluster = cluster
        ClientTest.node = cluster.followers()[0]
        unittest.main()
