# SPDX-License-Identifier: Apache-2.0
"""Chooses the tests of .ci/run, for scripts/test --tier gate.

    gate.py BUILD [--whole-quick-tier]

Prints their numbers in the form that ctest -I takes. For the changes since the base commit of
scripts/check, these are:

- the quick tier of the changed components, and the shorter tests of the others that they affect,
- the tests that scripts/gate.txt names for the changed folders, and
- as far as they fit the time of a row, the tests of changed test files, and those that were
  committed together with the lines that the change replaces.
"""

import json
import pathlib
import re
import subprocess
import sys
from typing import NamedTuple

from affected import affected_by, base_commit, changed_since_base
from check_gate import ROW_SECONDS_MAX, TABLE, folder_of, read_rows, read_times
from check_tree import File, Tree
from related import COMMIT_FILES_MAX

NOT_QUICK = {"cluster", "check", "slow", "nightly", "sanitized"}
AFFECTED_SECONDS_MAX = 6
NEVER = {"nightly", "sanitized"}
COMPONENT = re.compile(r"(?:(?:unit|fuzz|scenario)\.)?([^.]+)")
REPLACED_LINES = re.compile(r"^@@ -(\d+)(?:,([1-9]\d*))? ", re.MULTILINE)
BLAMED_FILES_MAX = 20  # git blame takes up to a second, and a larger change reaches many rows


class Test(NamedTuple):
    name: str
    labels: set[str]
    command: list[str]


def list_tests(build: str) -> list[Test]:
    """In the order of their numbers."""
    listed = subprocess.check_output(["ctest", "--test-dir", build, "--show-only=json-v1"])
    return [Test(test["name"], {label for found in test.get("properties", [])
                                if found["name"] == "LABELS" for label in found["value"]},
                 test.get("command", []))
            for test in json.loads(listed)["tests"]]


def quick_tests(tree: Tree, tests: list[Test], files: list[File]) -> set[str]:
    times = read_times(tree)
    unchanged = {file.room for file in tree.c_files()} - {file.room for file in files}
    unaffected = unchanged - affected_by(tree, files)
    return {test.name for test in tests if not test.labels & NOT_QUICK
            and COMPONENT.findall(test.name)[0]
            not in (unchanged if times[test.name] > AFFECTED_SECONDS_MAX else unaffected)}


def row_tests(tree: Tree, tests: list[Test], files: list[File]) -> set[str]:
    rows = read_rows(tree)
    named = {name for row in rows.values() for name in row.tests}
    if unknown := named - {test.name for test in tests}:
        sys.exit(f"test: {TABLE} names tests that do not exist: {' '.join(sorted(unknown))}")
    folders = {folder_of(file, rows) for file in files}
    return {name for folder in folders & set(rows) for name in rows[folder].tests}


def is_test_of(test: Test, file: File) -> bool:
    """A script is an argument of the command, and so is the source of a unit test. Any other C test
    is a program that has the name of its source."""
    if file.room == "cluster-tests" and file.suffix == ".c":
        return test.name.endswith(f".{file.stem}")
    return any(word.endswith(f"/{file.path}") or word == file.name for word in test.command)


def committed_with(tree: Tree, files: list[File]) -> list[File]:
    """The files of the commits that wrote the replaced lines. A fix comes with its test."""
    base = base_commit(tree)
    commits = set()
    for file in [file for file in files if file.is_c and base][:BLAMED_FILES_MAX]:
        difference = tree.git("diff", "--unified=0", base, "--", file.path)
        if ranges := [f"-L{first},+{count or 1}"
                      for first, count in REPLACED_LINES.findall(difference)]:
            blamed = tree.git("blame", "--incremental", *ranges, base, "--", file.path)
            commits.update(re.findall(r"^[0-9a-f]{40}", blamed, re.MULTILINE))
    listings = (tree.git("show", "--name-only", "--format=", commit).split() for commit in commits)
    paths = {path for listing in listings if len(listing) <= COMMIT_FILES_MAX for path in listing}
    return [file for file in tree.files if file.path in paths]


def tests_that_fit(tree: Tree, tests: list[Test], files: list[File]) -> set[str]:
    """The slow tests that those files hold, the shortest first."""
    times = read_times(tree)
    found = [test.name for test in tests if test.labels & NOT_QUICK and not test.labels & NEVER
             and any(is_test_of(test, file) for file in files)]
    chosen = set()
    seconds = 0
    for name in sorted(found, key=times.__getitem__):
        seconds += times[name]
        if seconds <= ROW_SECONDS_MAX:
            chosen.add(name)
    if left := sorted(set(found) - chosen):
        print("related, but left to .ci/full:", *left, file=sys.stderr)
    return chosen


def main(build: str, *options: str) -> None:
    tree = Tree(pathlib.Path(__file__).parents[2])
    tests = list_tests(build)
    files = changed_since_base(tree)
    names = quick_tests(tree, tests, tree.files if "--whole-quick-tier" in options else files)
    names |= row_tests(tree, tests, files)
    names |= tests_that_fit(tree, [test for test in tests if test.name not in names],
                            files + committed_with(tree, files))
    print("0,0,0", *(n for n, test in enumerate(tests, 1) if test.name in names), sep=",")


if __name__ == "__main__":
    main(*sys.argv[1:])
