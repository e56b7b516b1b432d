# SPDX-License-Identifier: Apache-2.0
"""Reads scripts/gate.txt, which names the slow tests that .ci/run has for each folder, and checks
that every folder has a row and that the rows fit the gate's time."""

import collections
from collections.abc import Iterable
from typing import NamedTuple

from check_cache import text_of
from check_tree import File, Tree

TABLE = "scripts/gate.txt"
TIMES = "scripts/test-times.txt"
# Both are sums of recorded times. The tests run four at a time.
ROW_SECONDS_MAX = 120
TABLE_SECONDS_MAX = 1300


class Row(NamedTuple):
    line: int
    tests: list[str]


def read_rows(tree: Tree) -> dict[str, Row]:
    """By folder."""
    rows = {}
    row = Row(0, [])
    for number, line in enumerate(text_of(tree, TABLE).splitlines(), 1):
        folders, colon, tests = line.split("#")[0].rpartition(":")
        if colon:
            row = Row(number, [])
            rows.update(dict.fromkeys(folders.split(), row))
        row.tests.extend(tests.split())
    return rows


def read_times(tree: Tree) -> dict[str, int]:
    """A test that is not listed takes a second at most."""
    lines = (line.split() for line in text_of(tree, TIMES).splitlines() if not line.startswith("#"))
    return collections.defaultdict(lambda: 1, {name: int(seconds) for seconds, name in lines})


def folder_of(file: File, folders: Iterable[str]) -> str:
    """The folder whose row applies to a file. A row covers the subfolders too, unless another row
    names one of them. Tests belong to the folder above theirs."""
    divided = {folder.rpartition("/")[0] for folder in folders} | {""}
    folder = ""
    for part in file.parts[:-1]:
        if folder not in divided or part == "test":
            break
        folder = f"{folder}/{part}".lstrip("/")
    return folder or "."


def check(tree: Tree) -> None:
    if TABLE not in tree.by_path:
        return
    rows = read_rows(tree)
    times = read_times(tree)
    used = {folder_of(file, rows) for file in tree.files if file.suffix != ".md"}
    for folder in sorted(used - set(rows)):
        tree.report(TABLE, 0, "gate", f"{folder} has no row: name the tests that its changes need")
    for folder in sorted(set(rows) - used):
        tree.report(TABLE, rows[folder].line, "gate", f"{folder} has no files: remove it")
    for line, tests in {row.line: row.tests for row in rows.values()}.items():
        if (seconds := sum(times[test] for test in tests)) > ROW_SECONDS_MAX:
            tree.report(TABLE, line, "gate", f"these tests take {seconds} s by {TIMES}, and a row "
                                             f"has {ROW_SECONDS_MAX} s")
    every_test = {test for row in rows.values() for test in row.tests}
    if (seconds := sum(times[test] for test in every_test)) > TABLE_SECONDS_MAX:
        tree.report(TABLE, 0, "gate", f"all tests take {seconds} s by {TIMES}, and the table has "
                                      f"{TABLE_SECONDS_MAX} s")
