# SPDX-License-Identifier: Apache-2.0
"""Finds the components whose tests the changes since the base commit can affect.

Prints two lines: the build targets of those components, and the names of all other components.
The base commit is that of scripts/check.
"""

import os
import pathlib
import subprocess

from check_changes import changed_files
from check_tidy import default_base
from check_tree import File, Tree

# These tests run the programs, so the table of includes does not show all that they depend on.
RUN_PROGRAMS = {"cluster-tests", "bench"}
SIMULATORS = ("build/dev/cluster-tests/sim/simulator", "build/dev/test/unit_sim")


def may_reach_simulator(tree: Tree, files: list[File]) -> bool:
    """The simulator has the longest tests, and links only a part of the components that it uses.
    The symbol tables of its dev programs name the sources in that part."""
    if any(file.suffix != ".c" or file.room == "sim" for file in files):
        return True
    listed = subprocess.run(["nm", "--debug-syms", "--just-symbols", *SIMULATORS], cwd=tree.root,
                            capture_output=True, text=True, check=False)
    names = set(listed.stdout.split())
    # Every simulator links member.c. Without that name, the table does not list single sources.
    if listed.returncode != 0 or "member.c" not in names:
        return True
    return any(file.name in names for file in files)


def affected_by(tree: Tree, files: list[File]) -> set[str]:
    components = {name for name in tree.rooms if "/" not in name}
    changed = set()
    for file in files:
        if file.room not in components or file.room == "testkit":
            return components
        changed.add(file.room)
    affected = set(changed)
    while users := {name for name in components - affected if tree.rooms[name] & affected}:
        affected |= users
    affected |= {name for name in components if tree.rooms.get(f"{name}/test", set()) & changed}
    if not may_reach_simulator(tree, files):
        affected.discard("sim")
    return affected | RUN_PROGRAMS


def base_commit(tree: Tree) -> str:
    """Empty if there is none."""
    return str(os.environ.get("TIDEMARK_CHECK_BASE") or default_base(tree))


def changed_since_base(tree: Tree) -> list[File]:
    """Leaves out the files that no test depends on."""
    base = base_commit(tree)
    paths = changed_files(tree, base) if base else set(tree.by_path)
    if tree.findings:
        raise SystemExit(str(tree.findings[0]))
    return [file for file in tree.files if file.path in paths
            and file.suffix != ".md" and file.path != "scripts/passed.txt"]


def main() -> None:
    tree = Tree(pathlib.Path(__file__).parents[2])
    affected = affected_by(tree, changed_since_base(tree))
    folders = {file.room: file.room_folder for file in tree.c_files()}
    print(*sorted(f"{folders[name]}/all" for name in affected if name in folders))
    print(*sorted(set(folders) - affected), sep="|")


if __name__ == "__main__":
    main()
