# SPDX-License-Identifier: Apache-2.0
"""Measures what fast paths gain, for scripts/bench NAME --without PATH,... and --fast-paths.

Both sides run the trial of one build in alternating rounds, as in baseline.py.
"""

import argparse
import json
import os
import sys
import tempfile
from typing import Any
from unittest import mock

from baseline import ROUNDS, compare, print_table, run_rounds
from nodes import Failure
from testbed import fast_paths
from trials import Figures, Trial, complete_trial, prepare


def find_used(trial: Trial, programs: str) -> list[str]:
    with (tempfile.TemporaryDirectory(prefix="tidemark-bench-") as folder,
          tempfile.NamedTemporaryFile("r") as used,
          mock.patch.dict(os.environ, {fast_paths.OFF: "", fast_paths.USED: used.name})):
        trial(programs, folder)
        return sorted(set(used.read().split()))


def measure(trial: Trial, programs: str, paths: str, rounds: int) -> list[dict[str, Any]]:
    def run_side(off: str, folder: str) -> Figures:
        with mock.patch.dict(os.environ, {fast_paths.OFF: off}):
            return trial(programs, folder)

    return compare(*run_rounds(run_side, ["", paths], rounds))


def print_gains(trial: Trial, options: argparse.Namespace) -> int:
    """Without a path, a query may exceed a limit. The other paths are still measured."""
    rounds = options.rounds or (1 if options.quick else ROUNDS)
    choices = find_used(trial, options.programs) if options.without == "each" else [options.without]
    if not choices:
        raise Failure(f"{options.name} takes no fast path")
    exit_code = 0
    for paths in choices:
        title = f"without {paths}"
        try:
            lines = measure(trial, options.programs, paths, rounds)
        except Failure as e:
            print(f"bench: could not measure {title}: {e}", file=sys.stderr)
            exit_code = 1
            continue
        if options.json:
            for line in lines:
                print(json.dumps({"bench": options.name, **line, "baseline_name": title}))
        else:
            print_table(lines, title)
        sys.stdout.flush()
    return exit_code


def main() -> int:
    parser = argparse.ArgumentParser(allow_abbrev=False)
    parser.add_argument("name")
    parser.add_argument("programs")
    task = parser.add_mutually_exclusive_group(required=True)
    task.add_argument("--without")
    task.add_argument("--fast-paths", action="store_true")
    parser.add_argument("--rounds", type=int)
    parser.add_argument("--json", action="store_true")
    parser.add_argument("--quick", action="store_true")
    options, own_flags = parser.parse_known_args()
    if options.without not in (None, "all", "each"):
        for name in set(options.without.split(",")) - set(fast_paths.names()):
            parser.error(f"there is no fast path '{name}'; see docs/internals/fast-paths.md")
    try:
        with tempfile.TemporaryDirectory(prefix="tidemark-bench-") as inputs:
            # The short trials do not know the options of their benchmarks.
            trial = (complete_trial(options.name, options.quick, *own_flags) if own_flags
                     else prepare(options.name, options.programs, inputs, options.quick))
            if options.without:
                return print_gains(trial, options)
            for path in find_used(trial, options.programs):
                print(json.dumps({"bench": options.name, "path": path}) if options.json else path)
    except Failure as e:
        print(f"bench: could not measure: {e}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
