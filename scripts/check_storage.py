# SPDX-License-Identifier: Apache-2.0
"""Other components include only the headers of tsdb/ that scripts/storage.txt gives them."""

from check_code import INCLUDE
from check_tree import Tree

TABLE = "scripts/storage.txt"
USERS = ("query", "ingest", "node")
PRIVATE = "private"


def read_rows(tree: Tree) -> dict[tuple[str, str], int]:
    """The line of each pair of a header and a user."""
    table = tree.by_path.get(TABLE)
    rows: dict[tuple[str, str], int] = {}
    for number, line in enumerate(table.lines if table else [], 1):
        header, _, users = line.split("#")[0].partition(":")
        rows.update(((f"tsdb/{header}", user), number) for user in users.split())
    return rows


def check_leaks(tree: Tree, public: set[str], private: set[str]) -> None:
    """A private header must not come along with a public one."""
    seen, left = set(public), sorted(public)
    while left:
        file = tree.by_path.get(left.pop())
        if file is None:
            continue
        for found in INCLUDE.finditer(file.text):
            if found[2] in private:
                tree.report(file.path, file.line_of(found.start(2)), "storage",
                            f"this gives other components {found[2]}: include it in the sources")
            elif found[2] not in seen:
                seen.add(found[2])
                left.append(found[2])


def check(tree: Tree) -> None:
    rows = read_rows(tree)
    private = {header for header, user in rows if user == PRIVATE}
    used = {(header, PRIVATE) for header in private if header in tree.by_path}
    for file in tree.c_files():
        user = file.parts[0]
        if user not in USERS or file.is_test:
            continue
        for found in INCLUDE.finditer(file.text):
            used.add((found[2], user))
            if found[2].startswith("tsdb/") and (found[2], user) not in rows:
                tree.report(file.path, file.line_of(found.start(2)), "storage",
                            f"{user}/ may not include {found[2]}: use a header of {TABLE}")
    for header, user in rows.keys() - used:
        tree.report(TABLE, rows[header, user], "storage",
                    f'"{user}" no longer applies to {header}: take it out')
    check_leaks(tree, {header for header, user in rows if user != PRIVATE}, private)
