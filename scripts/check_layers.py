# SPDX-License-Identifier: Apache-2.0
"""The folders of a component include each other in the order of scripts/layers.txt."""

import pathlib

from check_code import INCLUDE
from check_tree import File, Tree

TABLE = "scripts/layers.txt"


def read_rows(tree: Tree) -> dict[str, int]:
    """The line of each entry. A higher layer has a higher line."""
    rows: dict[str, int] = {}
    table = tree.by_path.get(TABLE)
    if table is None:
        tree.report(TABLE, 0, "layer", "no table of layers")
        return rows
    for number, line in enumerate(table.lines, 1):
        for entry in line.split("#")[0].split():
            if rows.setdefault(entry, number) != number:
                tree.report(TABLE, number, "layer", f"{entry} has two rows")
    return rows


def entry_of(path: str, patterns: list[str]) -> str:
    """The first pattern that fits the file, or else its folder."""
    absolute = pathlib.PurePosixPath("/", path)
    return next((p for p in patterns if absolute.match("/" + p)), path.rpartition("/")[0])


def check_includes(tree: Tree, file: File, entries: dict[str, str], rows: dict[str, int]) -> None:
    own = entries[file.include_name]
    for found in INCLUDE.finditer(file.text):
        other = entries.get(found[2], "")
        if found[2].startswith(file.room + "/") and rows.get(other, 0) > rows[own]:
            tree.report(file.path, file.line_of(found.start(2)), "layer",
                        f"{own} may not include {other}, which comes later in {TABLE}")


def check(tree: Tree) -> None:
    rows = read_rows(tree)
    rooms = {entry.split("/")[0] for entry in rows}
    patterns = [entry for entry in rows if "." in entry]
    files = [f for f in tree.c_files() if f.room in rooms and not f.is_test]
    entries = {f.include_name: entry_of(f.include_name, patterns) for f in files}
    for folder in set(entries.values()) - set(rows):
        tree.report(folder, 0, "layer", f"give the folder a row in {TABLE}")
    for entry in set(rows) - set(entries.values()):
        tree.report(TABLE, rows[entry], "layer", f"{entry} has no C file: take it out")
    for file in files:
        if entries[file.include_name] in rows:
            check_includes(tree, file, entries, rows)
