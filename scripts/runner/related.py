# SPDX-License-Identifier: Apache-2.0
"""Finds the unit tests of C files, for scripts/test --for.

    related.py BUILD FILE...

Prints two lines: the build targets, and a regular expression for the names of the tests.
A file's tests have its name or that of its folder, call its functions, or have changed in the same
commits. The last rule finds the tests that reach a file only through SQL text.
A file without any gets all unit tests of its component.
"""

import collections
import pathlib
import re
import subprocess
import sys

from check_tree import File, Tree

TESTS_MAX = 12  # for each file and rule, because nearly all tests call the basic modules
COMMITS_MAX = 30
COMMIT_FILES_MAX = 80  # a larger commit is a move or a clean-up, and relates nothing
PUBLIC_FUNCTION = re.compile(r"^(?!static\b)\w[\w *]*[ *]([a-z]\w+)\(", re.MULTILINE)
PAIRED_SEED = "cluster.features.paired"


def is_unit_test(file: File) -> bool:
    return bool(file.is_test and file.name.startswith("test_") and file.suffix == ".c")


def callers_of(file: File, tests: list[File]) -> collections.Counter[str]:
    functions = PUBLIC_FUNCTION.findall(file.code)
    return +collections.Counter(
        {test.name: sum(f"{name}(" in test.code for name in functions) for test in tests})


def companions_of(tree: Tree, file: File, tests: list[File]) -> collections.Counter[str]:
    """Tests are matched by their names, which are unique and survive a move."""
    names = {test.name for test in tests}
    found: collections.Counter[str] = collections.Counter()
    commits = tree.git("log", "--follow", "--format=%H", f"-n{COMMITS_MAX}", "--", file.path)
    for commit in (commits or "").split():
        paths = tree.git("show", "--name-only", "--no-renames", "--format=", commit).split()
        if len(paths) <= COMMIT_FILES_MAX:
            found.update(names & {pathlib.PurePath(path).name for path in paths})
    return found


def tests_of(tree: Tree, file: File) -> list[File]:
    if is_unit_test(file):
        return [file]
    tests = [test for test in tree.files if is_unit_test(test) and test.room == file.room]
    names = {f"test_{file.stem}.c"}
    namesakes = collections.Counter(test.name for test in tests if file.parts[-2] in test.name)
    for counts in namesakes, callers_of(file, tests), companions_of(tree, file, tests):
        names.update(name for name, _ in counts.most_common(TESTS_MAX))
    return [test for test in tests if test.name in names] or tests


def find_file(tree: Tree, path: str) -> File:
    place = pathlib.Path(path).resolve()
    if not place.is_relative_to(tree.root) or str(place.relative_to(tree.root)) not in tree.by_path:
        sys.exit(f"test: {path} is no file of this project; give its path from the project's root")
    return tree.by_path[str(place.relative_to(tree.root))]


def main(build: str, paths: list[str]) -> None:
    tree = Tree(pathlib.Path(__file__).parents[2])
    tests = []
    for file in (find_file(tree, path) for path in paths):
        if not file.is_c or not (found := tests_of(tree, file)):
            sys.exit(f"test: {file.path} has no unit tests, because it is no C file of a "
                     "component; run scripts/check, and scripts/test --tier rest")
        tests += found
    listed = subprocess.check_output(["ninja", "-C", build, "-t", "targets", "all"], text=True)
    wanted = {f"unit_{test.room}{suffix}" for test in tests for suffix in ("", "_threaded")}
    print("tidemarkd tidemark", *sorted(wanted & set(re.findall(r"^(\w+):", listed, re.MULTILINE))))
    names = {f"unit.{test.room}.{test.stem.removeprefix('test_')}" for test in tests}
    print(f"^({'|'.join([*sorted(names), PAIRED_SEED])})$")


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2:])
