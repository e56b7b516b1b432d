# SPDX-License-Identifier: Apache-2.0
"""clang-tidy, on what changed or on everything.

A file that passed is not read again until it, a header it sees, or the
configuration differs: check_cache.py keeps the hash of each preprocessed source
that had no finding."""

import concurrent.futures
import json
import os
import re
import shlex
import shutil
import subprocess
import time

from check_cache import Passed, text_of
from check_changes import changed_files, source_for

TOOL = "clang-tidy-19"
DAY_SECONDS = 86400
FOUND = re.compile(r"^(\S+?):(\d+):\d+: (?:error|warning): (.*)$", re.MULTILINE)


def check(tree, everything, seconds=None):
    """Reports findings; returns in words what was looked at."""
    if shutil.which(TOOL) is None:
        tree.report("scripts/check", 0, "tidy", f"{TOOL} is missing: run scripts/setup")
        return "no file"
    commands = compile_commands(tree)
    if commands is None:
        return "no file"
    chosen = sorted(commands) if everything else changed_sources(tree, commands)
    if everything:
        for file in tree.files:
            if file.suffix == ".c" and file.path not in commands:
                tree.report(file.path, 1, "tidy", "no target compiles this file")
    passed = Passed(TOOL, text_of(tree, ".clang-tidy"))
    deadline = None if seconds is None else time.monotonic() + seconds
    with concurrent.futures.ThreadPoolExecutor(min(4, os.cpu_count() or 1)) as pool:
        jobs = [pool.submit(tidy_one, tree, commands[path], path, passed, deadline)
                for path in newest_first(tree, chosen)]
    results = [job.result() for job in jobs if job.result() is not None]
    for finding in sorted({f for result in results for f in result}):
        tree.report(*finding)
    left = len(chosen) - len(results)
    if left:
        tree.report("scripts/check", 0, "tidy", f"{left} changed sources were not read in time")
    return (f"{len(results)} of {len(commands)} sources"
            + (f" ({left} more changed, but were not read within {seconds} s)" if left else ""))


def newest_first(tree, paths):
    """Uncommitted files, then the others by the last commit that changed more than the path."""
    names = (tree.git("diff", "--name-only", "HEAD") or "").split("\n")
    names += (tree.git("log", "-1000", "--format=", "--name-only", "-M100%",
                       "--diff-filter=AM") or "").split("\n")
    rank = {name: at for at, name in reversed(list(enumerate(names)))}
    return sorted(paths, key=lambda path: rank.get(path, len(names)))


def compile_commands(tree):
    """path -> (directory, arguments) of our own sources; configures when needed."""
    build = tree.root / "build" / "dev"
    steps = (["cmake", "--preset", "dev"], ["cmake", "--build", str(build), "--target", "generated"])
    for step in steps:
        run = subprocess.run(step, cwd=tree.root, capture_output=True, text=True, check=False)
        if run.returncode != 0:
            tree.report("CMakeLists.txt", 0, "tidy", (run.stdout + run.stderr).strip()[-800:])
            return None
    commands = {}
    for entry in json.loads((build / "compile_commands.json").read_text()):
        for source, arguments in sources_of(entry):
            path = os.path.relpath(os.path.join(entry["directory"], source), tree.root)
            if path in tree.by_path:
                commands[path] = (entry["directory"], arguments)
    return commands


def sources_of(entry: dict[str, str]) -> list[tuple[str, list[str]]]:
    """Pairs of a source and its command. Each source of a group is read by itself, so that a
    missing #include or a shadowed name is found."""
    arguments = shlex.split(entry["command"])
    if "/Unity/" not in entry["file"]:
        return [(entry["file"], arguments)]
    with open(entry["file"], encoding="utf-8") as group:
        sources = re.findall(r'^#include "(.*)"', group.read(), re.MULTILINE)
    return [(source, [*arguments[:-1], "-Werror=shadow", source]) for source in sources]


def changed_sources(tree, commands):
    base = os.environ.get("TIDEMARK_CHECK_BASE") or default_base(tree)
    if not base:
        return sorted(commands)
    names = changed_files(tree, base)
    if ".clang-tidy" in names:
        return sorted(commands)
    return sorted({source for name in names if (source := source_for(tree, name, commands))})


def default_base(tree):
    """Where the work left main. A clean checkout of main has no such point, and any number of
    commits may have been merged at once: it takes the last day's, because the nightly run has
    read the rest, or only those after scripts/passed.txt.
    Returns "" if the history does not go back that far."""
    def git(*arguments):
        return (tree.git(*arguments) or "").strip()

    left = git("merge-base", "origin/main", "HEAD") or git("merge-base", "main", "HEAD")
    if left and (left != git("rev-parse", "HEAD") or git("status", "--porcelain", "*.[ch]")):
        return left
    committed = git("log", "-1", "--format=%ct")
    day_old = committed and git("rev-list", "-1", "--first-parent",
                                f"--min-age={int(committed) - DAY_SECONDS}", "HEAD")
    passed = git("show", "HEAD:scripts/passed.txt").rpartition("\n")[2]
    return passed if day_old and passed in git("rev-list", f"{day_old}..HEAD").split() else day_old


def tidy_one(tree, command, path, passed, deadline):
    """The findings, or None if there is no time left to read the file."""
    source = preprocessed(tree, *command)
    if source and passed.has(source):
        return []
    if deadline is not None and time.monotonic() >= deadline:
        return None
    run = subprocess.run([TOOL, "--quiet", path, "--", *command[1][1:-1],
                          "-Wno-unknown-warning-option", "-Wno-unused-command-line-argument"],
                         cwd=tree.root, capture_output=True, text=True, check=False)
    findings = [(os.path.relpath(f[1], tree.root), int(f[2]), "tidy",
                 f[3] if f[1].endswith(path) else f"{f[3]}, in {path}")
                for f in FOUND.finditer(run.stdout)]
    if run.returncode != 0 and not findings:
        findings = [(path, 0, "tidy", (run.stdout + run.stderr).strip()[-500:])]
    if not findings and source and source == preprocessed(tree, *command):  # not edited meanwhile
        passed.add(source)
    return findings


def preprocessed(tree, directory, arguments):
    """All that decides the outcome, without the path of the checkout. That includes macro
    definitions, and comments, as they may hold NOLINT."""
    preprocess = [a for a in arguments if not a.endswith("ccache")]
    for option in ("-o", "-MF", "-MT"):
        if option in preprocess:
            at = preprocess.index(option)
            del preprocess[at:at + 2]
    preprocess = [a for a in preprocess if a not in ("-c", "-MD")]
    run = subprocess.run([*preprocess, "-E", "-CC", "-dD"], cwd=directory, capture_output=True,
                         check=False)
    if run.returncode != 0:
        return None
    return (shlex.join(preprocess).encode() + run.stdout).replace(os.fsencode(tree.root), b"")
