# SPDX-License-Identifier: Apache-2.0
"""Compares TLS with logins to a plain cluster, for scripts/bench NAME --secure.

Both sides run the trial of one build in alternating rounds, as in baseline.py.
"""

import argparse
import sys
import tempfile

from baseline import compare, run_rounds
from nodes import Failure
from report import Report
from trials import prepare

ROUNDS = 9
FLEET_VALUES = 50_000_000  # the larger load of fleet.py
RATE_RATIO_MIN = 0.8


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("name", choices=("replication", "fleet"))
    parser.add_argument("programs")
    parser.add_argument("--rounds", type=int)
    parser.add_argument("--json", action="store_true")
    parser.add_argument("--quick", action="store_true")
    options = parser.parse_args()
    rounds = options.rounds or (1 if options.quick else ROUNDS)
    try:
        with tempfile.TemporaryDirectory(prefix="tidemark-bench-") as inputs:
            trials = {side: prepare(options.name, options.programs, inputs, options.quick,
                                    secure=side == "secure", fleet_values=FLEET_VALUES)
                      for side in ("secure", "plain")}
            lines = compare(*run_rounds(lambda side, folder: trials[side](options.programs, folder),
                                        list(trials), rounds))
    except Failure as e:
        print(f"bench: could not measure: {e}", file=sys.stderr)
        return 1
    report = Report(f"{options.name} with TLS and logins", options.json)
    for line in lines:
        report.add(line["case"], line["unit"], line["ours"], line["baseline"], "plain",
                   target=RATE_RATIO_MIN if line["unit"].endswith("/s") else None,
                   ratio=1 + line["change_percent"] / 100)
    report.end()
    return 0


if __name__ == "__main__":
    sys.exit(main())
