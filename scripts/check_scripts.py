# SPDX-License-Identifier: Apache-2.0
"""Lints scripts: shellcheck for shell, flake8 for Python, mypy for Python that is not a test, and
eslint for JavaScript.

The files listed in scripts/unlinted.txt are exempt.
"""

import os
import pathlib
import re
import shutil
import subprocess

from check_cache import Passed, content_of, text_of
from check_tree import File, Tree

EXEMPT = "scripts/unlinted.txt"
SHELLCHECK = ["shellcheck", "--norc", "--format=gcc", "--external-sources",
              "--source-path=SCRIPTDIR"]
FLAKE8 = ["flake8", "--isolated", "--max-line-length=100"]
MYPY = ["mypy", "--config-file=", "--cache-dir=build/mypy", "--scripts-are-modules",
        "--disallow-untyped-defs", "--ignore-missing-imports", "--follow-imports=silent",
        "--no-error-summary"]
ESLINT_RULES = "node/console/.eslintrc.yaml"
ESLINT = ["eslint", "--no-eslintrc", f"--config={ESLINT_RULES}", "--format=unix", "--no-color"]
# Only Debian's own build of Node.js looks for Debian's modules by itself.
ENVIRONMENT = {"NODE_PATH": "/usr/share/nodejs"}
FOUND = re.compile(r"^(\S+?):(\d+):(?:\d+:)? (.*)$", re.MULTILINE)


def check(tree: Tree) -> None:
    exempt = exempt_paths(tree)
    python = [file for file in tree.text_files() if is_python(file)]
    shell = [file for file in tree.text_files() if is_shell(file)]
    lint_each(tree, SHELLCHECK, [file for file in shell if file.path not in exempt])
    lint_each(tree, FLAKE8, [file for file in python if file.path not in exempt])
    lint_each(tree, ESLINT, [file for file in tree.text_files() if file.suffix == ".js"],
              text_of(tree, ESLINT_RULES))
    typed = [file for file in python if file.path not in exempt and not is_test(file)]
    for folder in sorted({file.parts[:-1] for file in typed}):
        check_types(tree, [file for file in typed if file.parts[:-1] == folder],
                    [file for file in python if file.parts[:len(folder)] == folder])


def exempt_paths(tree: Tree) -> set[str]:
    return {line for line in text_of(tree, EXEMPT).splitlines() if not line.startswith("#")}


def interpreter_line(file: File) -> str:
    return str(file.lines[0]) if file.text.startswith("#!") else ""


def is_python(file: File) -> bool:
    return file.suffix == ".py" or "python" in interpreter_line(file)


def is_shell(file: File) -> bool:
    return file.suffix == ".sh" or bool(re.search(r"\b(?:ba|da)?sh\b", interpreter_line(file)))


def is_test(file: File) -> bool:
    return (file.name.startswith(("test_", "test-"))
            or bool({"test", "tests", "cluster-tests"} & set(file.parts[:-1])))


def is_installed(tree: Tree, tool: str) -> bool:
    if shutil.which(tool) is None:
        tree.report("scripts/check", 0, tool, f"{tool} is missing: run scripts/setup")
        return False
    return True


def lint_each(tree: Tree, command: list[str], files: list[File], *rules: str) -> None:
    """Runs a tool that judges each file by itself on the files that it has not passed yet."""
    if files and is_installed(tree, command[0]):
        passed = Passed(*command, *rules)
        files = passed.missing(files)
        if files:
            passed.add_files(files, failed=run_tool(tree, command, files))


def check_types(tree: Tree, files: list[File], importable: list[File]) -> None:
    """Runs mypy on the files of one folder, because two folders may have modules of one name."""
    if is_installed(tree, MYPY[0]):
        passed = Passed(*MYPY, *(file.path for file in files))
        content = b"\0".join(content_of(file) for file in importable)
        if not passed.has(content) and not run_tool(tree, MYPY, files):
            passed.add(content)


def run_tool(tree: Tree, command: list[str], files: list[File]) -> set[str]:
    """Reports the findings and returns the paths that did not pass."""
    paths = [file.path for file in files]
    run = subprocess.run([*command, *paths], cwd=tree.root, capture_output=True, text=True,
                         check=False, env={**os.environ, **ENVIRONMENT})
    if run.returncode == 0:
        return set()
    failed = set()
    for found in FOUND.finditer(run.stdout):
        path = str(pathlib.PurePosixPath(found[1])).removeprefix(f"{tree.root}/")
        failed.add(path)
        tree.report(path, int(found[2]), command[0], found[3])
    if not failed:
        tree.report("scripts/check", 0, command[0], (run.stdout + run.stderr).strip()[-500:])
    return failed or set(paths)
