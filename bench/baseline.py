# SPDX-License-Identifier: Apache-2.0
"""Compares two builds in alternating rounds, for scripts/bench NAME --baseline COMMIT.

Each round runs the benchmark's trial (trials.py) once on each build, and the build that goes
first alternates. A figure's change is the median of the changes in the rounds, so a slow drift
of the machine affects both builds alike. The range of those changes shows the noise.
"""

import argparse
import json
import os
import statistics
import sys
import tempfile
from typing import Any

from nodes import Failure
from trials import Figures, Trial, prepare

ROUNDS = 9


def run_rounds(trial: Trial, builds: list[str], rounds: int) -> list[list[Figures]]:
    """Returns the figures of each round, for each build."""
    results: list[list[Figures]] = [[] for _ in builds]
    for number in range(rounds):
        print(f"bench: round {number + 1} of {rounds}", file=sys.stderr)
        for side in (0, 1) if number % 2 == 0 else (1, 0):
            os.sync()  # so that this build does not pay for the other's writes
            with tempfile.TemporaryDirectory(prefix="tidemark-bench-") as folder:
                results[side].append(trial(builds[side], folder))
    return results


def compare(ours: list[Figures], theirs: list[Figures]) -> list[dict[str, Any]]:
    """Leaves out figures that only one of the builds has."""
    lines = []
    for key in ours[0]:
        pairs = [(a[key], b[key]) for a, b in zip(ours, theirs) if key in a and b.get(key)]
        if not pairs:
            continue
        changes = [100 * (a / b - 1) for a, b in pairs]
        lines.append({
            "case": key[0],
            "unit": key[1],
            "ours": round(statistics.median(a for a, _ in pairs), 3),
            "baseline": round(statistics.median(b for _, b in pairs), 3),
            "change_percent": round(statistics.median(changes), 2),
            "change_percent_min": round(min(changes), 2),
            "change_percent_max": round(max(changes), 2),
            "rounds": len(pairs),
        })
    if not lines:
        raise Failure("the two builds have no figure in common")
    return lines


def print_table(lines: list[dict[str, Any]], commit: str) -> None:
    def number(value: float) -> str:
        return f"{value:,.0f}" if value >= 1000 else f"{value:.4g}"

    rows = [("case", "unit", "ours", commit, "change", "range of the rounds")]
    rows += [(line["case"], line["unit"], number(line["ours"]), number(line["baseline"]),
              f"{line['change_percent']:+.1f} %",
              f"{line['change_percent_min']:+.1f} to {line['change_percent_max']:+.1f} %")
             for line in lines]
    widths = [max(len(cell) for cell in column) for column in zip(*rows)]
    for row in rows:
        print("  ".join(cell.ljust(width) if at < 2 else cell.rjust(width)
                        for at, (cell, width) in enumerate(zip(row, widths))))


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("name")
    parser.add_argument("builds", nargs=2, help="the programs of this tree and of the baseline")
    parser.add_argument("--commit", required=True)
    parser.add_argument("--rounds", type=int)
    parser.add_argument("--json", action="store_true")
    parser.add_argument("--quick", action="store_true")
    options = parser.parse_args()
    rounds = options.rounds or (1 if options.quick else ROUNDS)
    try:
        with tempfile.TemporaryDirectory(prefix="tidemark-bench-") as inputs:
            trial = prepare(options.name, options.builds[0], inputs, options.quick)
            lines = compare(*run_rounds(trial, options.builds, rounds))
    except Failure as e:
        print(f"bench: could not measure: {e}", file=sys.stderr)
        return 1
    if options.json:
        for line in lines:
            print(json.dumps({"bench": options.name, **line, "baseline_name": options.commit}))
    else:
        print_table(lines, options.commit)
    return 0


if __name__ == "__main__":
    sys.exit(main())
