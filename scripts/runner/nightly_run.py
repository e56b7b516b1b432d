# SPDX-License-Identifier: Apache-2.0
"""Runs the long suites, and prints a table of their results.

Each part has a time budget, in which builds do not count, and a minimum of cases. Seeds and
sampled tests run until the budget or their full count, and differ from night to night.
The results and a log for each part are in build/nightly.
"""

import argparse
import json
import os
import pathlib
import signal
import subprocess
import sys
import time
from collections.abc import Sequence
from typing import NamedTuple

from nightly_job import Failed
from nightly_parts import FUZZ_SECONDS, PARTS, SOAK_SECONDS
from nightly_steps import Account, Part

FOLDER = pathlib.Path("build/nightly")
RESULTS = FOLDER / "results.json"
SEEDS_A_NIGHT = 20001  # more than it plays; odd, because what a seed does depends on seed % 4
VARIABLES = f"""variables, of which the last three also change their part's budget:
  TIDEMARK_SIM_FIRST      the first seed; by default it follows from the date
  TIDEMARK_SIM_SEEDS      the number of simulated clusters in dev
  TIDEMARK_SOAK_SECONDS   the length of the soak ({SOAK_SECONDS:.0f})
  TIDEMARK_FUZZ_SECONDS   the time for each fuzz target ({FUZZ_SECONDS})"""


class Row(NamedTuple):
    commit: str = ""
    result: str = "not run"
    cases: str = ""
    seconds: int = 0


def parse_arguments(parts: Sequence[Part], arguments: Sequence[str]) -> argparse.Namespace:
    listing = "".join(f"  {part.name:12}{part.minutes:3.0f}  {part.purpose}\n" for part in parts)
    parser = argparse.ArgumentParser(
        prog="scripts/nightly", description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
        epilog=f"parts and their minutes, {sum(part.minutes for part in parts):.0f} in all:\n"
               f"{listing}\n{VARIABLES}")
    parser.add_argument("names", nargs="*", metavar="PART",
                        help="default: all; check includes check-start, and dev includes dev-long")
    parser.add_argument("--continue", dest="resume", action="store_true",
                        help="leave out the parts whose last run has passed, on any commit")
    parser.add_argument("--table", action="store_true", help="only print the last results")
    parser.add_argument("--budget-factor", type=float, default=1, metavar="X",
                        help="multiply the budgets, for more cases or a slower machine")
    options = parser.parse_intermixed_args(arguments)
    if not 0 < options.budget_factor <= 1000:
        parser.error("--budget-factor must be above 0 and at most 1000")
    known = [part.name for part in parts]
    for name in options.names:
        if name not in known:
            parser.error(f"'{name}' is none of {', '.join(known)}")
    return options


def load_rows() -> dict[str, Row]:
    stored = json.loads(RESULTS.read_text()) if RESULTS.exists() else {}
    return {name: Row(**fields) for name, fields in stored.items()}


def save_row(name: str, row: Row) -> None:
    rows = {**load_rows(), name: row}
    FOLDER.mkdir(parents=True, exist_ok=True)
    new = RESULTS.with_suffix(".new")
    new.write_text(json.dumps({key: value._asdict() for key, value in rows.items()}, indent=1))
    new.replace(RESULTS)


def has_passed(part: Part) -> bool:
    return load_rows().get(part.name, Row()).result == "passed"


def duration(seconds: int) -> str:
    return f"{seconds // 3600}:{seconds // 60 % 60:02}:{seconds % 60:02}"


def print_table(parts: Sequence[Part]) -> None:
    stored = load_rows()
    rows = {part.name: stored.get(part.name, Row()) for part in parts}
    lines = [("part", "commit", "result", "count", "duration"), ("---",) * 5,
             *((name, row.commit, row.result, row.cases, duration(row.seconds))
               for name, row in rows.items()),
             ("total", "", "", "", duration(sum(row.seconds for row in rows.values())))]
    widths = [max(map(len, column)) for column in zip(*lines)]
    for line in lines:
        print("|", " | ".join(map(str.ljust, line, widths)), "|")


def run_part(part: Part, first_seed: int, budget_factor: float) -> None:
    commit = subprocess.run(["git", "describe", "--always", "--dirty", "--exclude=*"],
                            capture_output=True, text=True).stdout.strip()
    path = FOLDER / f"{part.name}.log"
    print(f"== nightly: {part.name}", flush=True)
    save_row(part.name, Row(commit, "unfinished"))
    with open(path, "w") as log:
        account = Account(log, first_seed, 60 * part.minutes * budget_factor, time.monotonic())
        try:
            part.run(account)
            result = "passed"
        except Failed as failure:
            result = f"failed: {failure.args[0]}"
            print(*failure.args[1:], f"The full log is {path}", sep="\n")
    cases = ", ".join(f"{count:,} {unit}" for unit, count in account.counts.items())
    row = Row(commit, result, cases or "no case", round(account.used()))
    save_row(part.name, row)
    print(f"{part.name} {result}; {row.cases} in {duration(row.seconds)}", flush=True)


def run_parts(parts: Sequence[Part], budget_factor: float) -> None:
    first_seed = int(os.environ.get("TIDEMARK_SIM_FIRST") or time.time() // 86400 * SEEDS_A_NIGHT)
    os.environ.update(TIDEMARK_SIM_FIRST=str(first_seed), TIDEMARK_ROUNDS="tenth")
    for part in parts:
        save_row(part.name, Row())
    try:
        for part in parts:
            run_part(part, first_seed, budget_factor)
    except KeyboardInterrupt:
        print("nightly was stopped; --continue runs the remaining parts")


def main(parts: Sequence[Part], arguments: Sequence[str]) -> int:
    options = parse_arguments(parts, arguments)
    chosen = [part for part in parts if not options.names
              or {part.name, part.name.partition("-")[0]} & set(options.names)]
    if not options.table:
        run_parts([part for part in chosen if not (options.resume and has_passed(part))],
                  options.budget_factor)
    print_table(chosen)
    if failed := [part.name for part in chosen if not has_passed(part)]:
        sys.stdout.flush()
        print("nightly failed:", *failed, file=sys.stderr)
        return 1
    print("nightly passed:", *(part.name for part in chosen))
    return 0


if __name__ == "__main__":
    for number in (signal.SIGTERM, signal.SIGHUP):
        if signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, signal.default_int_handler)
    sys.exit(main(PARTS, sys.argv[1:]))
