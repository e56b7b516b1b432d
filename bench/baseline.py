# SPDX-License-Identifier: Apache-2.0
"""Compares two builds in alternating rounds, for scripts/bench NAME --baseline COMMIT.

Each round runs the benchmark's trial (trials.py) once on each build, and the build that goes
first alternates. A figure's change is the median of the changes in the rounds, so a slow drift
of the machine affects both builds alike. The range of those changes shows the noise.
"""

import argparse
import collections
import json
import os
import re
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


def align(figures: Figures) -> dict[tuple[str, str, int], tuple[str, float]]:
    """The name of a case may hold a measured number, as in "backup of 326 MiB". So a figure is
    known by its name without numbers, its unit, and its place among figures that share both."""
    seen: collections.Counter[tuple[str, str]] = collections.Counter()
    aligned = {}
    for (case, unit), value in figures.items():
        form = re.sub(r"\d[\d,.]*", "", case), unit
        aligned[*form, seen[form]] = case, value
        seen[form] += 1
    return aligned


def change_percent(ours: float, theirs: float) -> float:
    """A rise from zero, as in a count of errors, counts as 100%."""
    if theirs == 0:
        return 0 if ours == 0 else 100
    return 100 * (ours / theirs - 1)


def compare(ours: list[Figures], theirs: list[Figures]) -> list[dict[str, Any]]:
    """Leaves out figures that the baseline lacks, but fails if we lack one that it has."""
    rounds = [(align(a), align(b)) for a, b in zip(ours, theirs)]
    for a, b in rounds:
        if missing := [case for key, (case, _) in b.items() if key not in a]:
            raise Failure(f"only the baseline has a figure for: {'; '.join(missing)}")
    lines = []
    for key, (case, _) in rounds[0][0].items():
        pairs = [(a[key][1], b[key][1]) for a, b in rounds if key in b]
        if not pairs:
            continue
        changes = [change_percent(a, b) for a, b in pairs]
        lines.append({
            "case": case,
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
    parser.add_argument("--secure", action="store_true")
    options = parser.parse_args()
    rounds = options.rounds or (1 if options.quick else ROUNDS)
    try:
        with tempfile.TemporaryDirectory(prefix="tidemark-bench-") as inputs:
            trial = prepare(options.name, options.builds[0], inputs, options.quick,
                            options.secure)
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
